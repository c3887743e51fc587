"""A file that cannot be read for a while is neither missing nor empty nor damaged."""

import pytest
from harness import wait_for
from nodeprocess import program
from test_backup import back_up
from test_configuration import add_account, logins

# Without these capabilities, the mode of a file applies to root too.
BOUND_BY_MODES = ["setpriv", "--bounding-set=-dac_override,-dac_read_search"]


def store(node, *words):
    return node.shell(*BOUND_BY_MODES, program("chappe"), "store", *words)


@pytest.mark.parametrize("pattern", [".", "*.sst"])
def test_a_store_that_cannot_be_read_is_not_repaired_replaced_or_called_sound(world, pattern):
    node = world.node()
    world.mailboxes.defer()
    backup = back_up(node)
    assert node.send_until_final().accepted
    node.stop()
    node.start().stop()
    queue = node.data / "queue"
    files = [queue] if pattern == "." else list(queue.glob(pattern))
    for file in files:
        file.chmod(0o300)
    for words in ("verify", queue), ("repair", "--yes", queue), ("restore", backup, "--yes", "--config", node.config):
        done = store(node, *words)
        assert done.returncode > 1 and "Permission denied" in done.stderr and "damage" not in done.stdout, done
    for file in files:
        file.chmod(0o700)
    assert node.must("store", "count", queue) == "1\n"


def test_restored_mail_is_held_although_its_marker_cannot_be_read(world):
    node = world.node()
    world.mailboxes.defer()
    assert node.send_until_final().accepted
    backup = back_up(node)
    node.wipe()
    node.must("store", "restore", backup, "--yes")
    (node.data / "queue/held").chmod(0)
    node.wrapper = BOUND_BY_MODES
    node.start()
    wait_for(lambda: node.get("status")["queue"]["held"] == 1, "the hold")


def test_an_old_account_file_that_becomes_readable_revives_no_account(world):
    nodes = first, second = world.cluster(2)
    for name in "anna", "bob":
        add_account(first, name)
    second.write("accounts", (first.etc / "accounts").read_text())
    first.must("account", "rm", "anna", "--config", first.config)
    second.stop()
    second.wrapper = BOUND_BY_MODES
    second.start()
    world.settle(nodes)
    (second.etc / "accounts").chmod(0)
    first.must("config", "apply", first.config)
    (second.etc / "accounts").chmod(0o600)
    done = second.run("reload")
    assert "the cluster's version differs" in done.stdout + done.stderr
    assert not any(logins(nodes, "anna")) and all(logins(nodes, "bob"))


def test_earlier_configurations_stay_while_their_history_cannot_be_read(world):
    (node,) = world.cluster(1)
    for name in "anna", "bob", "carl":
        node.configure(f"postmaster: {name}@demo.example")
        node.must("config", "apply", node.config)
    shelf = node.data / "configuration"
    versions, history = set(shelf.glob("*.json")), node.must("config", "history", "-q")
    node.stop()
    (shelf / "history").chmod(0)
    node.wrapper = BOUND_BY_MODES
    node.start().must("reload")
    assert set(shelf.glob("*.json")) == versions
    (shelf / "history").chmod(0o600)
    node.must("reload")
    assert node.must("config", "history", "-q") == history
