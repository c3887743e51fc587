"""The commands of "Sort the held messages" in runbooks/restore-backup.md must never delete the only copy."""

import textwrap

from harness import HOST, wait_for
from test_backup import deliver
from test_copies import await_copies, await_deferral
from test_restored_state import hold
from test_runbooks import PAGES


def sort(node, others=(), undoes_deletions=False):
    """Returns the ids that the commands have deleted."""
    section = PAGES["restore-backup"].split("## Sort the held messages")[1].split("##")[0]
    lines = [line for line in section.splitlines() if line.startswith("    ") and (others or "others" not in line)]
    script = textwrap.dedent("\n".join(lines)).replace("/var/log/chappe/events.jsonl", f"{node.folder}/events")
    if undoes_deletions:
        script = script.replace('or .operation=="delete"', "")
    (node.folder / "others").mkdir(exist_ok=True)
    for other in others:
        (node.folder / "others" / other.name).write_bytes((other.folder / "events").read_bytes())
    done = node.shell("bash", "-c", f"cd {node.folder}; PATH=$CHAPPE_BIN:$PATH\n{script}")
    assert "jq:" not in done.stderr, done
    return set((node.folder / "duplicates").read_text().split())


def restore(node, backup):
    node.stop()
    node.must("store", "restore", backup, "--yes")
    node.start()


def back_up(node, name):
    node.must("store", "backup", node.world.path / name)
    return node.world.path / name


def change(node, verb, sent):
    wait_for(lambda: node.run("queue", verb, sent.id, "--reason", "scenario", "--yes").returncode == 0, "the end of the attempt")


def test_only_mail_without_a_waiting_recipient_is_deleted_and_a_new_hold_stays(world):
    world.receiver(HOST, 2526)
    node = world.node(f'{{routes: {{archive.example: {{smarthost: "{HOST}:2526"}}}}, archive: {{all: {{to: all@archive.example}}}}}}')
    world.mailboxes.defer()
    waiting, held, bounced = (node.send_until_final("anna@demo.example") for _ in range(3))
    partly, delivered = node.send_until_final(["anna@demo.example", "bob@demo.example"]), node.send_until_final("bob@demo.example")
    await_deferral(node, waiting, held, bounced, partly, delivered)
    wait_for(lambda: len(node.events(kind="delivery")) == 5, "the copies for the archive")
    backup = back_up(node, "backup")
    change(node, "bounce", bounced)
    world.mailboxes.refuse = lambda recipient: "451 4.2.1 Mailbox busy" if "anna" in recipient else None
    wait_for(lambda: node.retry() or not world.mailboxes.missing([partly, delivered]), "the mail for one mailbox")
    restore(node, backup)
    hold(node, held, "lawsuit")

    assert sort(node) == {delivered.id, bounced.id}
    assert node.must("queue", "ls", "--state", "held", "-q").split() == [held.id]
    deliver(world, [node], [waiting])


def test_a_deletion_that_was_undone_does_not_count_again(world):
    node = world.node()
    world.mailboxes.defer()
    wanted, unwanted = node.send_until_final(), node.send_until_final()
    first = back_up(node, "first")
    change(node, "delete", wanted)
    restore(node, first)
    assert not sort(node, undoes_deletions=True)
    second = back_up(node, "second")
    change(node, "delete", unwanted)
    restore(node, second)
    assert sort(node) == {unwanted.id}
    deliver(world, [node], [wanted])


def test_a_message_that_has_come_back_by_a_take_over_is_kept(world):
    first, second = nodes = world.cluster(2)
    world.mailboxes.defer()
    sent = second.send_until_final()
    await_copies(second, [first], 1)
    backup = back_up(second, "backup")

    def has(node):
        return sent.id in node.run("queue", "ls", "-q").stdout

    restore(second, backup)
    wait_for(lambda: has(first) and not has(second), "the take-over")
    restore(second, backup)
    world.settle(nodes)
    assert sort(second, [first]) == {sent.id}
    await_copies(first, [second], 1)
    restore(first, back_up(first, "other"))
    wait_for(lambda: has(second) and not has(first), "the second take-over")
    hold(second, sent, "so that the commands look at it")
    assert not sort(second, [first])
    deliver(world, nodes, [sent])
