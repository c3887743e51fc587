"""Two members with `take-over-after`, which may each go on without the other."""

import time

from harness import wait_for
from test_copies import await_copies, await_deferral, expect_once, queue_copied, queued, status_shows

WAITS = "may have taken the mail over"


def await_take_over(holder, sent):
    wait_for(lambda: holder.metric("chappe_messages_taken_over_total") == len(sent), "the take-over")


def test_an_owner_that_returns_while_its_holder_is_down_waits_for_it(world):
    owner, holder = nodes = world.cluster(2, "take-over-after: 5s")
    kept, deleted, *rest = sent = queue_copied(world, owner, [holder])
    owner.kill()
    await_take_over(holder, sent)
    await_deferral(holder, kept, deleted)
    holder.must("queue", "hold", kept.id, "--reason", "scenario")
    holder.must("queue", "delete", deleted.id, "--yes", "--reason", "scenario")
    world.mailboxes.resume()
    holder.retry()
    wait_for(lambda: queued(holder) == 1, "the deliveries")
    holder.kill()
    # So that a slow start of the holder cannot outlast the wait.
    owner.configure("take-over-after: 15m")
    owner.start()
    # In this time the owner votes alone, which must not let it deliver.
    end = time.monotonic() + 12
    while time.monotonic() < end:
        owner.run("queue", "retry", "--all", "--yes", "--reason", "scenario")
    assert status_shows(owner, WAITS)
    holder.start()
    wait_for(lambda: not queued(owner), "the owner's drops")
    assert not any(map(world.mailboxes.arrivals, (kept, deleted)))
    holder.must("queue", "release", kept.id, "--reason", "scenario")
    expect_once(world, [kept, *rest], nodes)


def test_an_owner_whose_holder_stays_down_delivers_after_its_wait(world):
    owner, holder = nodes = world.cluster(2, "take-over-after: 5s")
    sent = queue_copied(world, owner, [holder])
    owner.freeze()
    holder.kill()
    owner.kill()
    owner.start()
    expect_once(world, sent, [owner])
    holder.start()
    wait_for(lambda: owner.events(action="copies-void"), "the end of the term")
    assert not holder.metric("chappe_messages_taken_over_total")
    expect_once(world, sent, nodes)


def test_after_a_partition_each_message_is_queued_on_one_member_and_has_a_copy(world):
    first, second = nodes = world.cluster(2, "take-over-after: 5s")
    own, others = queue_copied(world, first, [second], count=5), queue_copied(world, second, [first], count=3)
    world.cut(first)
    await_take_over(second, own)
    await_take_over(first, others)
    world.heal()
    wait_for(lambda: (queued(first), queued(second)) == (len(others), len(own)), "the drops")
    await_copies(first, [second], len(others))
    await_copies(second, [first], len(own))
    expect_once(world, own + others, nodes)
