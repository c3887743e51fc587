"""The README is short, and each of its features has a scenario with real nodes."""

import importlib
import inspect
import re
from pathlib import Path

from nodeprocess import TREE

README = Path(TREE, "README.md").read_text()
WORDS_MOST = 900


def listed_features():
    """The bold words at the start of each bullet, or else its first line."""
    section = README.split("\n## Features\n")[1].split("\n## ")[0]
    return {(bold or line).rstrip(".") for bold, line in re.findall(r"(?m)^[-*] (?:\*\*(.+?)\*\*|(.+))", section)}


def shown_features():
    """Reads all files, because this run may have selected only some."""
    modules = [importlib.import_module(path.stem) for path in Path(__file__).parent.glob("test_*.py")]
    tests = [test for module in modules for name, test in inspect.getmembers(module, inspect.isfunction) if name.startswith("test_")]
    marks = [mark for test in tests for mark in getattr(test, "pytestmark", [])]
    return {mark.args[0].rstrip(".") for mark in marks if mark.name == "feature"}


def test_the_readme_is_short():
    assert len(README.split()) <= WORDS_MOST, "move the details to a runbook"


def test_each_feature_has_a_scenario():
    missing = listed_features() - shown_features()
    assert not missing, "write a scenario for each, and mark it with @pytest.mark.feature(NAME)"


def test_each_mark_names_a_feature():
    unknown = shown_features() - listed_features()
    assert not unknown, "the README has no bullet with this name under Features"
