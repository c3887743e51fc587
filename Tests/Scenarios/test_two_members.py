"""Two members, of which one goes on without the other."""

import time

import pytest
from harness import store, wait_for
from test_copies import await_copies, await_deferral, copies, expect_once, queue_copied, queued, status_shows
from test_replacement import line_for
from test_store_failure import break_store
from test_take_over import cut_off, force_leave, held, start_together

WAITS = "may have taken the mail over"
# A holder trusts the copies of a stopped owner for this many seconds after the last sign.
IDLE_TIME = 30


def has_lapse(node):
    """The keys of these records begin with `RecordKind.lapse`."""
    return any(family == "copy" and key.startswith(b"a") for family, key, _ in store.records(node))


def advice(node, text):
    return "".join(each["advice"] for each in node.get("status")["problems"] if text in each["what"])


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
    wait_for(lambda: status_shows(owner, WAITS) and "delivers the mail within" in owner.run("status").stdout, "the warning")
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


def test_a_running_owner_delivers_its_copied_mail_when_the_holder_dies(world):
    owner, holder = world.cluster(2, "take-over-after: 15m")
    sent = queue_copied(world, owner, [holder])
    holder.kill()
    expect_once(world, sent, [owner])


@pytest.mark.parametrize("holder_is", ["cut off", "stopped"])
def test_the_mail_of_an_owner_that_ran_again_without_its_holder_is_held(world, holder_is):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder])
    owner.stop()
    world.cut(holder) if holder_is == "cut off" else holder.stop()
    owner.start(ready=False)
    expect_once(world, sent, [owner])
    owner.wipe()
    world.heal() if holder_is == "cut off" else holder.start()
    assert f"{len(sent)} messages may be out of date" in force_leave(owner, holder)
    wait_for(lambda: held(holder) == len(sent), "the held mail")
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1] * len(sent)


def test_a_holders_clock_cannot_hide_that_the_owner_had_time_to_run_again(world):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder])
    owner.kill()
    wait_for(lambda: holder.sees()[owner.name] == "dead", "the death")
    holder.kill()
    killed_at = time.monotonic()
    owner.start(ready=False)
    expect_once(world, sent, [owner])
    owner.wipe()
    holder.set_clock(seconds=killed_at - time.monotonic())
    holder.start(ready=False)
    assert f"{len(sent)} messages may be out of date" in force_leave(owner, holder)
    wait_for(lambda: held(holder) == len(sent), "the held mail")


@pytest.mark.parametrize("fault", ["process", "store"])
def test_the_copies_stay_trusted_while_their_owner_is_seen_not_to_work(world, fault):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder])
    owner.kill() if fault == "process" else break_store(owner, holder)
    time.sleep(IDLE_TIME / 2)
    holder.kill()
    holder.set_clock(seconds=2 * IDLE_TIME)
    holder.start()
    time.sleep(IDLE_TIME + 5)
    assert fault == "process" or not status_shows(owner, "no second copy")
    owner.wipe()
    assert "out of date" not in force_leave(owner, holder)
    expect_once(world, sent, [holder])


def test_the_copies_stay_trusted_if_the_owners_store_fails_while_its_holder_restarts(world):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder])
    # A failed store cannot send a change that the holder has missed, and the copies would be doubtful. Verifying sends the changes.
    await_deferral(owner, *sent)
    assert owner.get("copies?verify=true")["members"][owner.name]["copied"] == len(sent)
    holder.stop()
    owner.refuse_writes()
    wait_for(lambda: owner.send() and status_shows(owner, "store cannot write"), "the failure of the store")
    holder.start()
    time.sleep(IDLE_TIME + 5)
    owner.wipe()
    assert "out of date" not in force_leave(owner, holder)
    expect_once(world, sent, [holder])


def test_the_copies_stay_trusted_while_the_holder_cannot_store_the_refusals(world):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder])
    owner.wipe()
    wait_for(lambda: holder.sees()[owner.name] == "dead", "the death")
    holder.refuse_writes()
    holder.await_problem("store cannot write")
    time.sleep(IDLE_TIME + 5)
    holder.refuse_writes(False)
    wait_for(lambda: not status_shows(holder, "store cannot write"), "the recovery")
    assert "out of date" not in force_leave(owner, holder)
    expect_once(world, sent, [holder])


def test_a_replacement_line_says_that_the_mail_of_a_silent_member_is_held(world):
    owner, holder = world.cluster(2)
    line = line_for(owner, holder)
    sent = queue_copied(world, owner, [holder])
    cut_off(world, owner, holder)
    owner.wipe()
    world.heal()
    wait_for(lambda: holder.sees()[owner.name] == "dead", "the death")
    joined = owner.start(ready=False).run(*line)
    assert joined.returncode == 0 and f"mail is held on {holder.name}" in joined.stderr, joined.stderr
    assert held(holder) == len(sent)
    joined = world.node().run(*world.join_line(holder))
    assert joined.returncode == 0 and "mail is held" not in joined.stderr, joined.stderr
    holder.must("queue", "release", "--held-by", "take-over", "--yes", "--reason", "scenario")
    expect_once(world, sent, [holder])


def test_a_reboot_of_the_owner_causes_no_warning_and_leaves_no_doubt(world):
    owner, holder = nodes = world.cluster(2)
    sent = queue_copied(world, owner, [holder])

    def doubtful():
        return holder.get(f"copies/doubtful?node={owner.name}")["holders"]

    owner.stop()
    world.cut(owner)
    wait_for(doubtful, "the end of the trust")
    assert holder.sees()[owner.name] == "parked" and not status_shows(holder, "out of date")
    world.heal()
    owner.start()
    world.settle(nodes)
    wait_for(lambda: not doubtful(), "the comparison")
    owner.wipe()
    world.evict(owner, holder)
    expect_once(world, sent, [holder])


def join_after_death(world, settings, freezes=False):
    owner, holder = world.cluster(2, settings)
    new = world.node(settings, start=False).start(ready=False)
    sent = queue_copied(world, owner, [holder])
    # The owner notices a kill at once, and a freeze only after the join.
    (holder.freeze if freezes else holder.kill)()
    joined = new.run(*world.join_line(owner), "--name", new.name, "--address", new.link)
    assert joined.returncode == 0 and f"mail may wait; start {holder.name}" in joined.stderr, joined.stderr
    return owner, holder, new, sent


def queue_copied_to(owner, holder):
    sent = []
    wait_for(lambda: sent.append(owner.send_until_final()) or copies(holder), "a copy")
    return sent


@pytest.mark.parametrize("patience", ["5s", "15m"])
def test_with_take_over_after_neither_a_new_member_nor_its_death_stops_a_lone_owner(world, patience):
    owner, _, new, sent = join_after_death(world, f"take-over-after: {patience}")
    sent += queue_copied_to(owner, new)
    new.kill()
    # Without a void, the owner would lose its right to deliver within these seconds.
    time.sleep(6)
    expect_once(world, sent, [owner])


@pytest.mark.parametrize("freezes", [False, True])
@pytest.mark.parametrize("restarts", [False, True])
def test_a_member_that_joins_while_the_holder_is_dead_stops_no_mail(world, restarts, freezes):
    owner, _, _, sent = join_after_death(world, "", freezes)
    wait_for(lambda: status_shows(owner, "a new etcd needs an answer from every member; start, repair,"), "the third member")
    if restarts:
        owner.stop()
        owner.start(ready=False)
    # With a take-over by time, the owner would lose its right to deliver within these seconds.
    time.sleep(6)
    expect_once(world, sent, [owner])


def test_the_take_over_by_time_begins_when_the_third_member_votes(world):
    owner, holder, new, sent = join_after_death(world, "")
    holder.start()
    world.await_etcd([owner, holder, new])
    await_copies(owner, [holder, new], len(sent))
    owner.kill()
    expect_once(world, sent, [holder, new])


@pytest.mark.parametrize("settings", ["", "take-over-after: 5s"])
def test_mail_gets_no_second_holder_until_its_first_is_evicted(world, settings):
    owner, holder, new, sent = join_after_death(world, settings)
    # The join has waited 15 s for its vote. An owner looks for another holder after 30 s.
    time.sleep(20)
    assert not copies(new)
    wait_for(lambda: f"force-leave {holder.name}" in advice(owner, "no second copy"), "the advice")
    world.evict(holder, owner)
    await_copies(owner, [new], len(sent))
    expect_once(world, sent, [owner])


@pytest.mark.parametrize("new_member", ["running", "dead"])
def test_force_leave_knows_that_the_owner_has_run_again_while_its_holder_was_stopped(world, new_member):
    owner, holder = world.cluster(2)
    new = world.node(start=False).start(ready=False)
    sent = queue_copied(world, owner, [holder])
    owner.kill()
    world.join(new, holder)
    holder.stop()
    owner.start(ready=False)
    expect_once(world, sent, [owner])
    wait_for(lambda: has_lapse(new), "the owner's report")
    owner.kill()
    if new_member == "dead":
        new.kill()
    holder.start(ready=False)
    wait_for(lambda: holder.sees().get(new.name) == ("dead" if new_member == "dead" else "alive"), "the new member")
    assert f"{len(sent)} messages may be out of date" in force_leave(owner, holder)


def test_the_take_over_by_time_works_as_soon_as_a_third_member_has_joined(world):
    owner, holder = world.cluster(2)
    new = world.node(start=False).start(ready=False)
    sent = queue_copied(world, owner, [holder])
    world.join(new, holder)
    owner.kill()
    expect_once(world, sent, [holder, new])


def test_a_lone_owner_recovers_no_mail_that_its_holder_has_taken_over(world):
    owner, holder = nodes = world.cluster(2, "take-over-after: 5s")
    [message] = sent = queue_copied(world, owner, [holder], count=1)
    await_deferral(owner, message)
    holder.must("queue", "delete", message.id, "--all-nodes", "--yes", "--reason", "scenario")
    world.cut(owner)
    await_take_over(holder, sent)
    assert owner.run("dropped", "recover", message.id).stdout == "0 messages recovered\n"
    world.heal()
    wait_for(lambda: owner.events(action="copies-were-taken-over"), "the meeting")
    holder.must("dropped", "recover", message.id)
    expect_once(world, sent, nodes)


def test_both_crash_while_they_meet_after_a_partition(world):
    first, second = nodes = world.cluster(2, "take-over-after: 5s")
    own, others = queue_copied(world, first, [second]), queue_copied(world, second, [first])
    world.cut(first)
    await_take_over(second, own)
    await_take_over(first, others)
    world.heal()
    wait_for(lambda: min(map(queued, nodes)) < len(own + others), "the first drop")
    for node in nodes:
        node.kill()
    start_together(nodes)
    wait_for(lambda: (queued(first), queued(second)) == (len(others), len(own)), "the drops")
    expect_once(world, own + others, nodes)


def test_the_holder_takes_over_from_an_owner_with_a_failed_store_only_after_its_eviction(world):
    owner, holder = world.cluster(2, "take-over-after: 5s")
    sent = queue_copied(world, owner, [holder])
    break_store(owner, holder)
    wait_for(lambda: "--even-if-alive" in advice(holder, f"cannot take over {len(sent)} messages"), "the advice")
    assert not holder.metric("chappe_messages_taken_over_total")
    assert "out of date" not in force_leave(owner, holder)
    expect_once(world, sent, [holder])


@pytest.mark.parametrize("settings", ["", "take-over-after: 5s"])
def test_an_owner_delivers_although_the_store_of_its_holder_has_failed(world, settings):
    owner, holder = world.cluster(2, settings)
    sent = queue_copied(world, owner, [holder])
    break_store(holder, owner)
    # Without a void, the owner would lose its right to deliver within these seconds.
    time.sleep(6)
    expect_once(world, sent, [owner])
    holder.refuse_writes(False)
    queue_copied_to(owner, holder)
    assert not holder.metric("chappe_messages_taken_over_total")


def test_the_eviction_of_a_witness_warns_of_no_copies(world):
    first, second = world.cluster(2)
    witness = world.witness(first)
    for node in first, witness:
        node.kill()
    wait_for(lambda: second.sees()[first.name] == "dead", "the death")
    assert "held mail" not in force_leave(witness, second)
    assert second.sees().get(witness.name) not in ("alive", "dead")
