"""The generated reference, and the manual's site."""

import contextlib
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from browser import ENTER, Browser, BrowserError
from harness import wait_for
from nodeprocess import TREE

OPS = Path(TREE, "ops")
NEW_PAGE = """# A new task

Do this:
1. Feed the `axolotl --now`:

   ```yaml
   food: worms
   ```
2. Wait.

| Field |
| --- |
| `fed=true\\|false` |
"""


def reference(name):
    return (OPS / f"reference/{name}.md").read_text()


def test_the_reference_is_that_of_this_build(world, tmp_path):
    subprocess.run([OPS / "manual/reference", "--into", tmp_path], check=True)
    compared = subprocess.run(["diff", "-rU0", OPS / "reference", tmp_path], capture_output=True, text=True)
    if compared.returncode != 0:
        pytest.fail(f"ops/reference is stale. Run: ops/manual/reference\n{compared.stdout[:4000]}", pytrace=False)


def test_the_reference_has_each_line_of_the_example_configuration():
    missing = set((OPS / "config/chappe.yaml").read_text().splitlines()) - set(reference("settings").splitlines())
    assert not missing, "run ops/manual/reference"


def test_the_reference_has_each_metric_of_the_source():
    """Its single node would lack a metric that only a cluster or a setting adds."""
    names = {name for path in Path(TREE, "Sources").rglob("*.swift") for name in re.findall(r'"(chappe_\w+)",', path.read_text())}
    assert names == set(re.findall(r"(?m)^\| `(\w+)`", reference("metrics"))), "run ops/manual/reference"


@pytest.fixture
def tree(tmp_path):
    """A checkout with one runbook. The gate builds the real manual."""
    tree = tmp_path / "tree"
    for folder in "manual", "config/web":
        shutil.copytree(OPS / folder, tree / "ops" / folder)
    for page in "README.md", "ops/CHANGELOG.md", "ops/packaging/README.md", "ops/runbooks/README.md":
        (tree / page).parent.mkdir(exist_ok=True)
        (tree / page).write_text("# A page\n")
    append(tree, "new.md", NEW_PAGE)
    append(tree, "README.md", "\n## If you have pets\n\n[new](new.md)\n")
    return tree


def append(tree, page, text):
    with open(tree / "ops/runbooks" / page, "a") as file:
        file.write(text)


def build(tree):
    return subprocess.run([tree / "ops/manual/build"], capture_output=True, text=True)


@pytest.mark.parametrize("page, text, errors", [
    ("new.md", "[a](gone.md)", ["new.md links to gone.md"]),
    ("new.md", "[a](README.md#gone) ![b](https://pictures.example/b.png)", ["links to index.html#gone", "b.png from elsewhere"]),
    ("unlisted.md", "# Unlisted", ["unlisted.md is not in the navigation"]),
], ids=["link", "anchor-and-picture", "index"])
def test_a_mistake_fails_the_build(tree, page, text, errors):
    append(tree, page, f"\n{text}\n")
    done = build(tree)
    assert done.returncode == 1 and all(error in done.stderr for error in errors), done.stderr


def test_the_links_of_the_markdown_pages_fit_the_package(tree):
    (tree / "README.md").write_text("[a](ops/runbooks/new.md#a-new-task) [b](ops/manual/build)")
    assert build(tree).returncode == 0
    assert (tree / ".build/manual/README.md").read_text() == "[a](runbooks/new.md#a-new-task) b (`ops/manual/build` in the source)"


def await_page(browser, name):
    def is_loaded():
        with contextlib.suppress(BrowserError):  # the previous page is just going
            return browser.run("return location.pathname.endsWith(arguments[0]) && document.readyState === 'complete'", name)
    wait_for(is_loaded, name)


def test_a_reader_finds_a_new_page_on_a_phone_without_a_server(world, tree, tmp_path):
    done = build(tree)
    assert done.returncode == 0, done.stderr
    browser = Browser(tmp_path, 9515)
    try:
        browser.start()
        browser.resize(360, 740)
        browser.open(Path(done.stdout.strip()).as_uri())
        browser.type("[name=q]", "axolotls:" + ENTER)
        await_page(browser, "search.html")
        browser.click("#results a", "A new task")
        await_page(browser, "new.html")
        assert browser.text("nav [aria-current]") == "A new task"
        assert browser.text("nav [open] summary") == "If you have pets"
        assert len(browser.texts("ol > li")) == 2 and browser.text("li pre").strip() == "food: worms"
        assert browser.text("td") == "fed=true|false"
        assert browser.run("return document.documentElement.scrollWidth") <= 360
        assert browser.errors() == []
    finally:
        browser.stop()
