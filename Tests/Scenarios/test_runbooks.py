"""The runbooks are short, and their YAML examples are valid."""

import re
import textwrap
from pathlib import Path

from harness.node import merged, parse
from nodeprocess import TREE, certificate

PAGES = {page.stem: page.read_text() for page in sorted(Path(TREE, "ops/runbooks").glob("*.md"))}
WORD_LIMIT = 30_000
# What the text beside a page's examples assumes.
CONTEXTS = {
    "bounces": "bounces: {secret-file: bounces.secret, addresses: [bounces@news.example.org]}",
    "containers": "relay: {domains: null}",
    "logins": "directories: {company: {servers: ['ldaps://dc1.example.org'], base: dc=example}}",
}


def examples(page):
    return [textwrap.dedent(text) for text in re.findall(r"(?s)```yaml\n(.*?)```", PAGES[page])]


def as_settings(node, page, text):
    """Some examples show only a part of the file, or another file."""
    example = parse(text.replace("/etc/chappe/", ""))
    if page == "containers":
        return example["configuration"]
    if "recipients" in example:
        return {"relay": {"domains": {"example.org": example}}}
    if text.startswith("local."):
        node.write("rules/example.yaml", text)
        return "filter: {mode: on, rules: {folder: rules}}"
    return example


def write_files(node, text, identity):
    chain, key = (path.read_text() for path in identity)
    for setting, name in re.findall(r"\b(certificate|authorities|key|[a-z-]*file|path|tokens): ([\w./-]+)", text.replace("/etc/chappe/", "")):
        assert not name.startswith("/"), f"{name} is outside /etc/chappe"
        contents = {"certificate": chain, "authorities": chain, "key": key, "path": "example.net", "tokens": "", "people-file": "Jane Doe"}
        node.write(name, "a@example.org b@example.org" if setting == "file" else contents.get(setting, "0123456789abcdef" * 2))


def test_each_example_passes_config_check(world):
    node = world.machine()
    identity = certificate(node.etc, "tls", "mx.example.org")
    # Loading the shipped rules and the system's authorities would take most of the time.
    node.configure("{filter: null, tls: {certificates: [{certificate: tls.crt, key: tls.key}], server-authorities: tls.crt}}")
    for domain in "example.org", "news.example.org":
        node.must("dkim", "new", domain, "--config", node.config)
    start, failures = node.settings, []
    cases = [(page, text) for page in PAGES for text in examples(page)]
    for page, text in cases:
        context = CONTEXTS.get(page, "")
        write_files(node, text + context, identity)
        is_whole_file = text.startswith("hostname:")
        node.settings = {name: start[name] for name in ("user", "group")} if is_whole_file else merged(start, context)
        node.configure(as_settings(node, page, text))
        done = node.run("config", "check", node.config)
        if done.returncode != 0:
            failures.append(f"{page}.md:\n{text}{done.stdout}{done.stderr}")
    assert cases and not failures, "\n".join(failures)


def test_the_manual_stays_short():
    words = sum(len(text.split()) for text in PAGES.values())
    assert words <= WORD_LIMIT, "shorten the runbooks; leave out what ops/reference already says"
