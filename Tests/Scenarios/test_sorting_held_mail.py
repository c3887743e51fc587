"""`chappe queue sort` must never delete the only copy, nor send mail that was stopped."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import HOST, wait_for
from test_backup import deliver
from test_copies import await_copies, await_deferral, copies, queue_copied, queued
from test_restored_state import change, hold


def sort(node, others=()):
    """Returns the ids that it has deleted, and those that it has kept or postponed."""
    done = node.run("queue", "sort", "--yes", "-o", "jsonl", *(each.folder / "events" for each in (node, *others)))
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    deleted, kept = ({row["id"] for row in rows if row["action"] in actions} for actions in (["delete"], ["keep", "postpone"]))
    assert done.returncode == bool(kept), done
    return deleted, kept


def holds(node):
    """The owner of each message's first hold, up to its colon."""
    rows = map(json.loads, node.run("queue", "ls", "--limit", "0", "-o", "jsonl").stdout.splitlines())
    return {row["id"]: row.get("hold", {}).get("by", "").partition(":")[0] for row in rows}


def restore(node, backup, loses_disk=False):
    node.stop()
    if loses_disk:
        shutil.rmtree(node.data / "queue")
    node.must("store", "restore", backup, "--yes")
    node.start()


def back_up(node, name):
    node.must("store", "backup", node.world.path / name)
    return node.world.path / name


def await_drop(node):
    """Also waits until the holders know of the drop. Otherwise the next restore would drop the messages again."""
    wait_for(lambda: not holds(node), "the drop of what was taken over")
    wait_for(lambda: node.name in (node.get("copies?verify=true") or {}).get("members", {}), "the comparison with the holders")


def queue_on_both(nodes, count):
    """The first member has taken the messages over, and the second holds them after a restore."""
    first, second = nodes
    second.world.mailboxes.defer()
    sent = [second.send_until_final() for _ in range(count)]
    await_copies(second, [first], count)
    backup = back_up(second, "backup")
    restore(second, backup)
    wait_for(lambda: len(holds(first)) == count, "the take-over")
    await_drop(second)
    restore(second, backup)
    second.world.settle(nodes)
    return sent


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

    assert sort(node) == ({delivered.id, bounced.id}, set())
    assert node.must("queue", "ls", "--state", "held", "-q").split() == [held.id]
    assert "--held-by restore" not in node.run("status").stdout
    deliver(world, [node], [waiting])


def test_deleted_mail_stays_held_until_an_operator_decides(world):
    node = world.node()
    world.mailboxes.defer()
    wanted, unwanted = node.send_until_final(), node.send_until_final()
    first = back_up(node, "first")
    change(node, "delete", wanted)
    restore(node, first)
    assert sort(node) == (set(), {wanted.id})
    change(node, "release", wanted)
    second = back_up(node, "second")
    change(node, "delete", unwanted)
    restore(node, second)
    assert sort(node) == (set(), {wanted.id, unwanted.id})
    change(node, "release", wanted)
    change(node, "delete", unwanted)
    deliver(world, [node], [wanted])


def test_after_a_lost_disk_mail_that_was_held_or_has_lost_its_bounce_stays_held(world):
    node = world.node()
    world.mailboxes.defer()
    world.remote.defer()
    held, bounced, waiting = all_sent = [node.send_until_final() for _ in range(3)]
    await_deferral(node, *all_sent)
    backup = back_up(node, "backup")
    hold(node, held, "lawsuit")
    change(node, "bounce", bounced)
    wait_for(lambda: node.events(kind="dsn"), "the bounce")
    restore(node, backup, loses_disk=True)

    assert sort(node) == (set(), {held.id, bounced.id})
    assert holds(node) == {held.id: "restore", bounced.id: "restore", waiting.id: ""}


def test_bounces_that_wait_without_an_attempt_are_released(world):
    node = world.node()
    world.mailboxes.defer()
    world.remote.close()
    for _ in range(5):
        change(node, "bounce", node.send_until_final())
    wait_for(lambda: len(node.events(kind="dsn")) == 5, "the bounces")
    restore(node, back_up(node, "backup"))

    assert sort(node) == (set(), set())
    assert list(holds(node).values()) == [""] * 5


def test_a_message_that_has_come_back_by_a_take_over_is_kept(world):
    first, second = nodes = world.cluster(2)
    world.mailboxes.defer()
    sent = second.send_until_final()
    await_copies(second, [first], 1)
    backup = back_up(second, "backup")

    def has(node):
        return sent.id in node.run("queue", "ls", "-q").stdout

    restore(second, backup)
    wait_for(lambda: has(first), "the take-over")
    await_drop(second)
    second.stop()
    assert "kept 1 dropped message that" in second.must("store", "restore", backup, "--yes")
    second.start()
    world.settle(nodes)
    assert sort(second, [first]) == ({sent.id}, set())
    await_copies(first, [second], 1)
    restore(first, back_up(first, "other"))
    wait_for(lambda: has(second) and not has(first), "the second take-over")
    assert sort(second, [first]) == (set(), set())
    deliver(world, nodes, [sent])


def test_a_leave_names_the_member_whose_duplicates_block_it(world):
    first, second = nodes = world.cluster(2)
    (sent,) = queue_on_both(nodes, 1)

    first.run("leave", "--no-wait")
    wait_for(lambda: f"refused by {second.name}" in first.run("status").stdout, "the reason")
    first.must("leave", "--stay")
    wait_for(lambda: "offeredTo" not in first.must("queue", "ls", "-o", "jsonl"), "the end of the offer")
    assert sort(second, [first]) == ({sent.id}, set())
    first.must("leave")
    deliver(world, [second], [sent])


def test_a_hold_and_a_deletion_by_hand_cost_no_message(world):
    first, second = nodes = world.cluster(2)
    held, deleted_there, deleted_here, plain = queue_on_both(nodes, 4)
    hold(second, held, "lawsuit")
    change(first, "delete", deleted_there)
    change(second, "delete", deleted_here)
    wait_for(lambda: first.events(id=deleted_there.id, kind="deletion"), "the first event")
    wait_for(lambda: second.events(id=deleted_here.id, kind="deletion"), "the second event")
    with open(first.folder / "events", "a") as events:
        events.write('{"kind":"cut by a full disk\n')

    assert sort(second, [first]) == ({plain.id}, {held.id, deleted_there.id})
    hold(first, held, "lawsuit")
    assert sort(second, [first]) == ({held.id}, {deleted_there.id})
    assert holds(first)[held.id] == "operator"

    # The deletion of its duplicate must not condemn the real message.
    restore_all(nodes)
    assert deleted_here.id in sort(first, [second])[1]
    second.kill()
    refused = first.run("queue", "sort", "--yes", first.folder / "events")
    assert refused.returncode == 2 and f"{second.name} did not answer" in refused.stderr


def restore_all(nodes):
    backups = [back_up(node, f"backup-{node.name}") for node in nodes]
    for node in nodes:
        node.stop()
    for node, backup in zip(nodes, backups, strict=True):
        node.must("store", "restore", backup, "--yes")
    for node in nodes:
        node.start(ready=False)
    nodes[0].world.settle(nodes)


def test_members_that_sort_at_once_send_a_message_that_both_hold_once(world):
    first, second = nodes = world.cluster(2)
    (sent,) = queue_on_both(nodes, 1)
    restore_all(nodes)
    assert [holds(node) for node in nodes] == [{sent.id: "restore"}] * 2

    assert "postponed 1 message" in first.run("queue", "sort", second.folder / "events").stdout
    with ThreadPoolExecutor() as pool:
        (deleted, _), _ = pool.map(sort, nodes, ([second], [first]))
    assert deleted or sort(first, [second]) == ({sent.id}, set())
    deliver(world, nodes, [sent])


def test_on_a_new_machine_nothing_is_released_without_the_old_events(world):
    node = world.node()
    world.mailboxes.defer()
    deleted, waiting = node.send_until_final(), node.send_until_final()
    backup = back_up(node, "backup")
    change(node, "delete", deleted)
    node.stop()
    old = (node.folder / "events").rename(world.path / "old-events")
    shutil.rmtree(node.data / "queue")
    node.must("store", "restore", backup, "--yes")
    node.start()

    assert sort(node) == (set(), {deleted.id, waiting.id})
    assert node.run("queue", "sort", "--yes", "-q", "-", input=old.read_text()).stdout.split() == [deleted.id]
    assert holds(node) == {deleted.id: "restore", waiting.id: ""}


def die_and_return(node, nodes):
    """The others take its mail over."""
    others = [each for each in nodes if each is not node]
    wait_for(lambda: sum(map(copies, nodes)) == sum(map(queued, nodes))
             and not any(each.metric("chappe_messages_without_copy") for each in nodes), "one copy of each message")

    def taken_over():
        return sum(event["messages"] for each in others for event in each.events(action="take-over", node=node.name))

    # The others may have the same ids already, so their queues do not show the take-over.
    expected = taken_over() + len(holds(node))
    node.kill()
    wait_for(lambda: all(each.sees()[node.name] == "dead" for each in others) and taken_over() >= expected, "the take-over")
    wait_for(lambda: not any(each.metric("chappe_copies_held") > queued(other) for each, other in (others, others[::-1])), "the last copy")
    node.start()
    node.world.settle(nodes)
    await_drop(node)


@pytest.mark.parametrize("deaths", [[0], [1, 2]], ids=["of the restored node", "of the new owners"])
def test_a_death_before_the_sorting_loses_and_repeats_nothing(world, deaths):
    first, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    deleted, *sent = queue_copied(world, first, others)
    held, waiting = sent[::2], sent[1::2]
    await_deferral(first, deleted, *sent)
    backup = back_up(first, "backup")
    change(first, "delete", deleted)
    for each in held:
        hold(first, each, "lawsuit")
    die_and_return(first, nodes)
    restore(first, backup)
    world.settle(nodes)
    wait_for(lambda: list(holds(first).values()) == ["restore"] * (len(sent) + 1), "the old messages")
    for index in deaths:
        die_and_return(nodes[index], nodes)

    for node in nodes:
        if sort(node, [other for other in nodes if other is not node])[1] == {deleted.id}:
            change(node, "delete", deleted)
    found = sorted(item for node in nodes for item in holds(node).items())
    assert found == sorted([(each.id, "operator") for each in held] + [(each.id, "") for each in waiting])
