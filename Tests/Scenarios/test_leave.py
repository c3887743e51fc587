"""A member leaves, and the holders of its copies take its mail over."""

import base64
import random
import subprocess

import pytest
from attachments import PROGRAM
from harness import PATIENCE, wait_for
from nodeprocess import program
from test_copies import await_deferral, copies, queued
from test_filter import with_file

SENT = "chappe_cluster_octets_sent_total"


def filler(size):
    """The store does not compress it, so a copy is as large as its message."""
    return base64.encodebytes(random.Random(size).randbytes(size * 3 // 4)).decode()


def queue(world, owner, holders, sizes):
    """Queues a message with about each of these sizes, and waits for the copies."""
    world.mailboxes.defer()
    earlier = queued(owner)
    sent = [owner.send(body=f"Part {number}\n" + filler(size)) for number, size in enumerate(sizes)]
    assert all(each.accepted for each in sent)
    wait_for(lambda: sum(map(copies, holders)) >= earlier + len(sent), "the copies")
    return sent


def expect_once(world, sent, nodes):
    world.mailboxes.resume()

    def is_delivered():
        for node in filter(queued, nodes):
            node.retry()
        is_done = not any(queued(node) or copies(node) for node in nodes)
        return is_done and not world.mailboxes.missing(sent)

    wait_for(is_delivered, "all mail")
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1] * len(sent)


def test_a_leave_does_not_send_copied_mail_again(world):
    *holders, leaver = world.cluster(3)
    sizes = [100_000] * 10 + [700_000]
    sent = queue(world, leaver, holders, sizes)
    await_deferral(leaver, sent[0])
    leaver.must("queue", "hold", sent[0].id, "--reason", "scenario")
    caught = leaver.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    wait_for(lambda: leaver.run("quarantine", "ls", "-q").stdout.split() == [caught.id], "the quarantine")
    wait_for(lambda: leaver.run("can-stop").returncode == 0, "the consent of can-stop")

    wait_for(lambda: leaver.metric(SENT) > sum(sizes), "the count of the copies")
    before = leaver.metric(SENT)
    holders[0].must("leave", "--node", leaver.name)
    wait_for(lambda: leaver.metric(SENT) > before, "the count of the leave")
    assert leaver.metric(SENT) - before < sum(sizes) / 10
    leaver.wipe()

    wait_for(lambda: holders[0].run("quarantine", "ls", "-q").stdout.split() == [caught.id], "the quarantine")
    wait_for(lambda: leaver.name in holders[0].run("explain", sent[1].id).stdout, "the history of the handover")
    (keeper,) = [each for each in holders if each.get("status")["queue"]["held"]]
    keeper.must("queue", "release", sent[0].id, "--reason", "scenario")
    keeper.must("quarantine", "release", caught.id, "--allow-dangerous", "--reason", "scenario")
    expect_once(world, [*sent, caught], holders)


@pytest.mark.parametrize("victim", ["leaver", "holder"])
def test_a_kill_during_a_leave_loses_and_doubles_nothing(world, victim):
    fast, slow, leaver = world.cluster(3)
    sent = []
    while not all(each.metric("chappe_copies_held") for each in (fast, slow)):
        sent += queue(world, leaver, [fast, slow], [100] * 6)
    slow.slow_disk(2)
    wait_for(lambda: leaver.run("leave", "--no-wait").returncode in (0, 1), "the start of the leave")
    wait_for(lambda: leaver.get("leave")["handedOver"], "the first messages")
    if victim == "leaver":
        leaver.wipe()
        slow.slow_disk(0)
        world.evict(leaver, fast)
    else:
        slow.kill()
        slow.slow_disk(0)
        slow.start()
        wait_for(lambda: leaver.get("leave")["phase"] == "left", "the end of the leave")
    expect_once(world, sent, [fast, slow])


def test_a_member_that_cannot_leave_says_why(world):
    first, second = world.cluster(2)
    first.must("drain", "--reason", "scenario")
    wait_for(lambda: second.sees().get(first.name) == "draining", "the drain")
    refused = first.run("leave", "--node", second.name)
    assert refused.returncode == 2 and f"undrain --node {first.name}" in refused.stderr

    first.must("undrain")
    second.kill()
    leave = world.spawn(*first.here([program("chappe"), "leave", "--node", second.name]), env=first.environment, stderr=subprocess.PIPE, text=True)
    assert any("is stalled" in line for line in leave.stderr)
    second.start(ready=False)
    assert leave.wait(PATIENCE) == 0


@pytest.mark.parametrize("is_delivered", [False, True])
def test_a_returning_owner_holds_only_what_no_member_has_of_the_mail_that_a_leaver_took_over(world, is_delivered):
    heir, owner, leaver = world.cluster(3)
    sent = []

    def has_copy_at_leaver():
        sent.extend(queue(world, owner, [heir, leaver], [100]))
        return copies(leaver)

    wait_for(has_copy_at_leaver, "a copy at the leaver")
    owner.kill()
    wait_for(lambda: "has left" in leaver.run("leave", "--no-wait").stdout, "the leave")
    wait_for(lambda: "DL " in heir.run("members").stdout, "the news of the leave")
    leaver.kill()
    wait_for(lambda: {each.id for each in sent} <= set(heir.run("queue", "ls", "-q").stdout.split()), "all mail at the heir")
    if is_delivered:
        world.mailboxes.resume()
        wait_for(lambda: heir.retry() or not queued(heir), "the deliveries")
    owner.start()

    def holds_all():
        held = owner.run("queue", "ls", "-q", "--held-by", "take-over").stdout.split()
        return held and len(held) == queued(owner)

    def has_dropped_all():
        return len(owner.run("dropped", "ls", "-q").stdout.split()) >= len(sent) and not queued(owner)

    wait_for(holds_all if is_delivered else has_dropped_all, "the owner's decision")


def test_a_holder_that_was_down_during_a_leave_takes_nothing_over(world):
    # This is the default, but a new member adopts it only a moment after its join.
    heir, holder, leaver = world.cluster(3, "take-over-after: 5s")
    sent = []

    def has_copy_at_holder():
        sent.extend(queue(world, leaver, [heir, holder], [100]))
        return copies(holder)

    wait_for(has_copy_at_holder, "a copy at the holder")
    holder.kill()
    leaver.must("leave")
    wait_for(lambda: "DL " in heir.run("members").stdout, "the news of the leave")
    wait_for(lambda: leaver.events(action="copies-void", node=holder.name), "the end of the term")
    leaver.kill()
    heir.kill()
    heir.start(ready=False)
    holder.start()
    expect_once(world, sent, [heir, holder])
    assert not holder.metric("chappe_messages_taken_over_total")


def test_members_that_were_cut_off_learn_of_a_leave_from_a_single_member(world):
    heir, *away, leaver = world.cluster(4)
    world.cut(*away)
    wait_for(lambda: all(leaver.sees()[each.name] == "dead" for each in away), "the partition")
    leaver.must("leave")
    wait_for(lambda: heir.sees()[leaver.name] == "left", "the news of the leave")
    leaver.wipe()
    heir.stop()
    heir.start(ready=False)
    world.heal()
    wait_for(lambda: all(each.sees()[leaver.name] == "left" for each in away), "the news on the other side")
