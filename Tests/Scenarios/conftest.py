import os

import pytest
from harness import World, network
from nodeprocess import TREE

os.environ.setdefault("CHAPPE_BIN", f"{TREE}/.build/debug")
os.environ.setdefault("CHAPPE_SHARE", f"{TREE}/ops/config")

# The files with the longest scenarios. They run first, so that no core is idle at the end.
LONGEST = ["night", "generated_operator", "balanced_cluster", "replacement", "etcd", "copies", "floating_addresses", "configuration_restart", "take_over",
           "writer", "leave", "clock", "webhooks_and_usage", "paths"]


def pytest_addoption(parser):
    parser.addoption("--no-skips", action="store_true", help="count a skipped scenario as failed")
    parser.addoption("--seeds", help="seeds of the generated operator, such as 1-30 or 4,7")
    parser.addoption("--steps", type=int, default=8, help="steps for each seed")
    parser.addoption("--rate", type=float, default=2, help="messages a second while nodes are destroyed and replaced")
    parser.addoption("--messages", type=int, default=8, help="messages that wait while their holders are slow")
    parser.addoption("--cases", type=int, default=10, help="generated messages between tenants")
    parser.addoption("--sequence", action="append", help="steps that a failed run has printed, instead of seeds")


def pytest_collection_modifyitems(items):
    ranks = {f"test_{name}": rank for rank, name in enumerate(LONGEST)}
    items.sort(key=lambda item: ranks.get(item.path.stem, len(ranks)))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if report.skipped and item.config.getoption("no_skips"):
        report.outcome, report.longrepr = "failed", f"This scenario may not be skipped: {report.longrepr}"
    if report.failed and (world := item.funcargs.get("world")):
        world.keeps_files = True
        report.sections.append(("nodes", world.describe()))


@pytest.fixture(scope="session")
def compiled_patterns(tmp_path_factory):
    return tmp_path_factory.mktemp("patterns")


@pytest.fixture
def world(compiled_patterns):
    try:
        network.isolate()
    except PermissionError:
        pytest.skip("needs root, for network namespaces")
    made = World(compiled_patterns)
    yield made
    made.close()
