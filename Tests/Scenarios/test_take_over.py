"""Whether the copies of a dead node are delivered or held."""

import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import spaces
from attachments import PROGRAM
from generated.promises import copies_at
from harness import PATIENCE, wait_for
from harness.page import SETTINGS, SITE, Page
from test_copies import await_copies, await_deferral, copies, expect_once, queue_copied, status_shows
from test_customers import ACME, ANNA, LOGIN, load
from test_filter import with_file
from test_replacement import GTUBE


def held(node):
    return node.get("status")["queue"]["held"]


def lose_power(nodes):
    for node in nodes:
        node.process.send_signal(signal.SIGSTOP)
    for node in nodes:
        node.kill()


def start_together(nodes):
    for node in nodes:
        node.launch()
    for node in nodes:
        node.await_start()


def test_all_lose_power_and_one_never_returns(world):
    lost, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, lost, others)
    caught = lost.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    await_copies(lost, others, len(sent) + 1)
    sent += [node.send() for node in others for _ in range(3)]
    lose_power(nodes)
    start_together(others)
    expect_once(world, sent, others)
    wait_for(lambda: others[0].run("quarantine", "ls", "-q").stdout.split() == [caught.id], "the quarantine")
    others[0].must("quarantine", "release", caught.id, "--allow-dangerous")


def test_all_lose_power_right_after_a_partition(world):
    apart, lost, last_contact = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, lost, [apart, last_contact])
    world.cut(apart)
    wait_for(lambda: last_contact.sees()[apart.name] == "dead" and apart.sees()[lost.name] == "dead", "the partition")
    wait_for(lambda: copies(last_contact) == len(sent), "the new copies")
    world.heal()
    world.settle(nodes)
    sent.append(last_contact.send())
    lose_power(nodes)
    start_together([apart, last_contact])
    expect_once(world, sent, [apart, last_contact])


def test_a_new_member_dies_right_after_its_join(world):
    members = world.cluster(3)
    world.await_etcd(members)
    new = world.node()
    world.join(new, members[0])
    assert new.get("coordinators")["isAutomatic"]
    sent = queue_copied(world, new, members)
    new.wipe()
    expect_once(world, sent, members)


def test_the_mail_of_an_owner_that_outlived_all_others_is_held(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    stopped, *sent = queue_copied(world, owner, others)
    await_deferral(owner, stopped)
    for node in others:
        node.stop()
    owner.run("queue", "hold", stopped.id, "--reason", "scenario")
    world.mailboxes.resume()
    wait_for(lambda: owner.retry() or not world.mailboxes.missing(sent), "the owner's deliveries")
    owner.wipe()
    start_together(others)
    wait_for(lambda: all(status_shows(node, "may be out of date") for node in others), "the warnings")
    assert f"{len(sent) + 1} messages may be out of date" in force_leave(owner, others[0])
    wait_for(lambda: sum(map(held, others)) == len(sent) + 1, "the held mail")
    assert [len(world.mailboxes.arrivals(each)) for each in [stopped, *sent]] == [0] + [1] * len(sent)


def test_a_witness_confirms_the_copies_of_a_holder_that_was_stopped(world):
    owner, holder = world.cluster(2)
    witness = world.witness(owner)
    world.await_etcd([owner, holder, witness])
    sent = queue_copied(world, owner, [holder])
    holder.stop()
    wait_for(lambda: witness.sees()[holder.name] == "parked" and owner.sees()[holder.name] == "parked", "the stop")
    owner.wipe()
    holder.start()
    world.evict(owner, holder)
    expect_once(world, sent, [holder])


def test_a_member_that_was_cut_off_does_not_confirm_the_copies(world):
    owner, holder, apart = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, [holder, apart])
    world.cut(apart)
    wait_for(lambda: copies(holder) == len(sent) and owner.sees()[apart.name] == "dead", "the new copies")
    holder.stop()
    world.mailboxes.resume()
    wait_for(lambda: owner.retry() or not world.mailboxes.missing(sent), "the owner's deliveries")
    owner.wipe()
    world.heal()
    holder.start()
    wait_for(lambda: status_shows(holder, "may be out of date"), "the warning")
    world.evict(owner, holder)
    wait_for(lambda: held(holder) + held(apart) == len(sent), "the held mail")
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1] * len(sent)


def test_an_owner_that_is_cut_off_does_not_rely_on_a_stopped_holder(world):
    owner, holder, third = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, [holder, third])
    holder.stop()
    world.cut(owner)
    # The stopped holder's promise would end by itself after 120 s.
    wait_for(lambda: status_shows(owner, "may have taken the mail over", times=2), "the end of both promises", seconds=60)
    world.mailboxes.resume()
    owner.retry()
    holder.start()
    world.evict(owner, third)
    expect_once(world, sent, [holder, third])


def test_a_member_with_doubtful_copies_does_not_confirm_those_of_another(world):
    owner, holder, third = world.cluster(3, etcd=False)
    sent = queue_copied(world, owner, [holder, third])
    holder.stop()
    cut_off(world, owner, third)
    world.mailboxes.resume()
    wait_for(lambda: owner.retry() or not world.mailboxes.missing(sent), "the owner's deliveries")
    owner.wipe()
    world.heal()
    holder.start()
    world.evict(owner, holder)
    wait_for(lambda: held(holder) + held(third) == len(sent), "the held mail")
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1] * len(sent)


@pytest.mark.parametrize("count, etcd", [(3, None), (3, False), (2, None)], ids=["default", "without-etcd", "two"])
def test_a_survivor_restarts_after_the_death(world, count, etcd):
    dead, *others = nodes = world.cluster(count, etcd=etcd)
    is_automatic = count == 3 and etcd is None
    if is_automatic:
        world.await_etcd(nodes)
    sent = queue_copied(world, dead, others)
    dead.wipe()
    wait_for(lambda: others[0].sees().get(dead.name) == "dead", "the death")
    others[0].stop()
    others[0].start()
    if not is_automatic:
        world.evict(dead, others[0])
    expect_once(world, sent, others)


def test_a_holder_that_was_down_learns_what_the_dead_owner_did_meanwhile(world):
    owner, holder = world.cluster(2, etcd=False)
    stopped, deleted, *sent = queue_copied(world, owner, [holder])
    await_deferral(owner, stopped, deleted)
    third = world.node()
    world.join(third, owner)
    world.settle([owner, holder, third])
    world.await_votes([owner, holder, third])
    holder.stop()
    for command, message in ("hold", stopped), ("delete", deleted):
        assert holder.name in owner.run("queue", command, message.id, "--yes", "--reason", "scenario").stderr
    # The third member has no copies, so it gets no calls. It must still confirm the holder's copies after such a silence.
    time.sleep(5)
    owner.wipe()
    holder.start()
    world.evict(owner, holder)
    wait_for(lambda: held(holder), "the held message")
    assert holder.must("queue", "ls", "--held-by", "take-over", "-q").split() == [stopped.id]
    holder.must("queue", "delete", stopped.id, "--yes", "--reason", "scenario")
    expect_once(world, sent, [holder, third])
    assert not world.mailboxes.arrivals(stopped) and not world.mailboxes.arrivals(deleted)


def test_a_node_that_is_cut_off_confirms_no_change_of_mail_that_was_taken_over(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, others)
    caught = owner.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    await_copies(owner, others, len(sent) + 1)
    others[0].must("queue", "delete", sent[1].id, "--all-nodes", "--yes", "--reason", "scenario")
    world.cut(owner)
    wait_for(lambda: status_shows(others[0], "has taken over the mail"), "the take-over")
    wait_for(lambda: "has no majority" in others[0].run("can-stop").stdout, "the objection of can-stop")
    wait_for(lambda: status_shows(owner, "may have taken the mail over", times=2), "the owner's warnings")
    for words in (("queue", "hold", sent[0].id), ("queue", "release", sent[0].id),
                  ("quarantine", "release", caught.id, "--allow-dangerous"), ("quarantine", "delete", caught.id)):
        answer = owner.run(*words, "--reason", "scenario")
        assert answer.returncode != 0 and "may have taken" in answer.stderr
    assert owner.run("dropped", "recover", sent[1].id).stdout == "0 messages recovered\n"


def test_a_node_that_has_just_started_confirms_no_deletion_before_its_holder_answers(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, others)
    owner.kill()
    wait_for(lambda: all(status_shows(node, "has taken over the mail") for node in others), "the take-over")
    world.cut(owner)
    owner.start(ready=False)

    def deletion():
        answer = owner.run("queue", "delete", sent[0].id, "--yes", "--reason", "scenario")
        return "still being read" not in answer.stderr and answer

    answer = wait_for(deletion, "the queue")
    assert answer.returncode != 0 and "may have taken" in answer.stderr


@pytest.mark.parametrize("action", ["release", "delete"])
def test_a_change_of_the_quarantine_names_a_holder_that_lacks_it(world, action):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    caught = owner.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    await_copies(owner, others, 1)
    holder = next(filter(copies, others))
    holder.stop()
    answer = owner.run("quarantine", action, caught.id, *["--allow-dangerous"] * (action == "release"))
    assert "1 of 1 message" in answer.stdout and f"the copies at {holder.name} do not have" in answer.stderr


def test_the_page_warns_if_a_holder_lacks_a_change(world):
    owner, holder = world.cluster(2, SETTINGS | {"filter": {"mode": "on", "hard-reasons": {"test": "quarantine"}}})
    load(owner, [*ACME[:2], ACME[2] | {"role": "administrator"}])
    world.mailboxes.defer()
    caught, waiting = owner.send_until_final(ANNA, body=GTUBE), owner.send_until_final(ANNA)
    await_copies(owner, [holder], 2)
    await_deferral(owner, waiting)
    holder.stop()
    page = Page(world, owner)
    page.open(SITE)
    page.log_in(*LOGIN)
    for path, label in (f"quarantined?id={caught.id}", "Release"), (f"message?id={waiting.id}", "Delete"):
        page.open(f"{SITE}/#/{path}")
        page.ask(label)
        assert not page.save(reason="scenario")
        assert "a failure can still undo it" in page.text()


def test_changes_at_the_same_time_wait_together_for_a_slow_holder(world):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder], 8)
    for each in sent:
        await_deferral(owner, each)
    # Eight syncs in a row exceed a command's 10 seconds. Two fit into a call's 4, because the holder may be in another sync.
    holder.slow_disk(1.4)
    with ThreadPoolExecutor(len(sent)) as pool:
        answers = list(pool.map(lambda each: owner.post(f"messages/{each.id}/hold", {"reason": "scenario"}), sent))
    holder.slow_disk(0)
    assert [(each["changed"], each.get("holdersBehind")) for each in answers] == [(1, None)] * len(sent)


def test_the_page_warns_of_a_holder_whose_disk_hangs(world):
    owner, holder = world.cluster(2)
    [sent] = queue_copied(world, owner, [holder], 1)
    await_deferral(owner, sent)
    holder.slow_disk(10 * PATIENCE)
    try:
        answer = owner.post(f"messages/{sent.id}/hold", {"reason": "scenario"})
    finally:
        holder.slow_disk(0)
    assert (answer["changed"], answer["holdersBehind"]) == (1, [holder.name])


def test_a_node_that_was_just_cut_off_releases_nothing(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    caught = owner.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    await_copies(owner, others, 1)
    holder = next(filter(copies, others))
    world.cut(owner)
    answer = owner.post("quarantine/release", {"ids": [caught.id], "reason": "scenario", "allowDangerous": True})
    assert not any(each.get("queuedAs") for each in answer["results"])
    wait_for(lambda: holder.metric("chappe_messages_taken_over_total"), "the take-over")
    world.heal()
    world.settle(nodes)
    holder.must("quarantine", "release", caught.id, "--allow-dangerous")
    expect_once(world, [caught], nodes)


def test_the_page_bounces_no_mail_that_may_be_taken_over(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    world.mailboxes.defer()
    await_deferral(owner, message := owner.send())
    await_copies(owner, others, 1)
    world.cut(owner)
    answer = owner.post(f"messages/{message.id}/bounce", {"reason": "scenario"})
    assert answer["changed"] == 0
    wait_for(lambda: any(node.metric("chappe_messages_taken_over_total") for node in others), "the take-over")
    world.heal()
    world.settle(nodes)
    expect_once(world, [message], nodes)
    assert not world.remote.messages


def test_a_bounce_waits_for_its_holder_although_another_member_holds_the_report(world):
    # With a take-over by time, the owner would void the copy instead of warning.
    owner, *others = world.cluster(3, etcd=False)
    world.mailboxes.defer()
    world.remote.defer()
    await_deferral(owner, message := owner.send())
    await_copies(owner, others, 1)
    holder = max(others, key=copies)
    holder.freeze()
    answer = owner.post(f"messages/{message.id}/bounce", {"reason": "scenario"})
    assert (answer["changed"], answer.get("holdersBehind")) == (1, [holder.name])


def test_a_holder_that_froze_when_the_witness_was_evicted_takes_nothing_over(world):
    owner, holder = nodes = world.cluster(2)
    witness = world.witness(owner)
    world.await_etcd([*nodes, witness])
    sent = queue_copied(world, owner, [holder])
    witness.kill()
    holder.must("force-leave", witness.name, "--reason", "scenario", "--yes", "--even-if-alive")
    holder.freeze()
    # An owner that seems alive has 35 seconds.
    time.sleep(40)
    holder.thaw()
    expect_once(world, sent, nodes)
    assert not holder.metric("chappe_messages_taken_over_total")


@pytest.mark.parametrize("first_vote_fails", [False, True])
def test_one_of_two_that_wakes_takes_nothing_over_from_an_owner_that_went_on(world, first_vote_fails):
    owner, holder = nodes = world.cluster(2, "take-over-after: 5s")
    sent = queue_copied(world, owner, [holder])
    holder.freeze()
    frozen_at = time.monotonic()
    expect_once(world, sent, [owner])
    # An owner that seems alive has 35 seconds.
    time.sleep(max(0, frozen_at + 40 - time.monotonic()))
    if first_vote_fails:
        owner.freeze()
    holder.thaw()
    if first_vote_fails:
        # A vote waits one second for an answer.
        time.sleep(1.5)
        owner.thaw()
    wait_for(lambda: not copies(holder), "the end of the copies")
    assert not holder.metric("chappe_messages_taken_over_total")
    expect_once(world, sent, nodes)


def test_one_of_two_that_wakes_takes_nothing_over_from_an_owner_that_has_returned(world):
    patience = 20
    owner, holder = nodes = world.cluster(2, f"take-over-after: {patience}s")
    sent = queue_copied(world, owner, [holder])
    owner.kill()
    killed_at = time.monotonic()
    wait_for(lambda: holder.sees()[owner.name] != "alive", "the suspicion")
    holder.freeze()
    owner.start()
    expect_once(world, sent, [owner])
    time.sleep(max(0, killed_at + patience + 1 - time.monotonic()))
    holder.thaw()
    wait_for(lambda: not copies(holder), "the end of the copies")
    assert not holder.metric("chappe_messages_taken_over_total")
    expect_once(world, sent, nodes)


def test_a_recovery_says_why_it_skips_mail_that_may_be_taken_over(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    world.mailboxes.defer()
    await_deferral(owner, message := owner.send())
    await_copies(owner, others, 1)
    others[0].must("queue", "delete", message.id, "--all-nodes", "--yes", "--reason", "scenario")
    world.cut(owner)
    wait_for(lambda: all(owner.sees()[node.name] == "dead" for node in others), "the partition")
    answer = owner.run("dropped", "recover", message.id)
    assert answer.stdout == "0 messages recovered\n" and "may have taken it over" in answer.stderr


def test_a_hold_during_a_take_over_says_that_it_is_incomplete(world):
    owner, holder = world.cluster(2)
    sent = queue_copied(world, owner, [holder])
    owner.wipe()
    holder.slow_disk(1)
    world.evict(owner, holder)
    words = "queue", "hold", "--all", "--all-nodes", "--yes", "--reason", "scenario"
    wait_for(lambda: "run the command again" not in holder.run(*words).stderr, "a hold without a warning")
    assert not copies(holder) and holder.get("status")["queue"]["messages"] == len(sent)


def test_recovering_a_mistake_does_not_send_what_a_take_over_has_left(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, others)
    owner.kill()
    wait_for(lambda: all(status_shows(node, "has taken over the mail") for node in others), "the take-over")
    owner.start()
    world.settle(nodes)
    wait_for(lambda: len(owner.run("dropped", "ls", "-q").stdout.split()) == len(sent), "the leftovers")
    owner.must("queue", "delete", sent[0].id, "--all-nodes", "--yes", "--reason", "mistake")
    answer = owner.run("dropped", "recover", "--all")
    assert answer.stdout == "1 message recovered\n" and "stays dropped" in answer.stderr
    expect_once(world, sent, nodes)


@pytest.mark.parametrize("way", ["command", "page"])
def test_a_bounce_from_another_member_names_a_holder_that_lacks_it(world, way):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    world.mailboxes.defer()
    message = owner.send()
    await_copies(owner, others, 1)
    await_deferral(owner, message)
    third, holder = sorted(others, key=copies)
    holder.stop()
    if way == "page":
        answer = third.post(f"messages/{message.id}/bounce", {"reason": "scenario"})
        assert (answer["changed"], answer["holdersBehind"]) == (1, [holder.name])
        return
    answer = third.run("queue", "bounce", message.id, "--all-nodes", "--yes", "--reason", "scenario")
    assert "bounced 1 message" in answer.stdout and f"the copies at {holder.name} do not have" in answer.stderr


def test_a_node_that_was_frozen_releases_no_mail_that_was_taken_over(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    caught = owner.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    await_copies(owner, others, 1)
    holder = next(filter(copies, others))
    owner.freeze()
    wait_for(lambda: status_shows(holder, "has taken over the mail"), "the take-over")
    world.cut(owner)
    owner.thaw()
    # The command lists the quarantine first, and so gives the node time. The page and a digest's link do not.
    answer = owner.post("quarantine/release", {"ids": [caught.id], "reason": "scenario", "allowDangerous": True})
    assert not any(each.get("queuedAs") for each in answer["results"])
    world.heal()
    world.settle(nodes)
    # The first request may still reach the holder when the link returns.
    holder.run("quarantine", "release", caught.id, "--allow-dangerous")
    expect_once(world, [caught], nodes)


def test_no_mail_waits_for_a_member_that_left_while_the_third_was_dead(world):
    last, leaver, dead = nodes = world.cluster(3)
    world.await_etcd(nodes)
    dead.kill()
    wait_for(lambda: all(node.sees().get(dead.name) == "dead" for node in (last, leaver)), "the death")
    sent = queue_copied(world, last, [leaver]) + queue_copied(world, leaver, [last])
    leaver.must("leave")
    leaver.stop()
    wait_for(lambda: last.events(action="copies-void", node=leaver.name), "the end of the term")
    expect_once(world, sent, [last])


def cut_off(world, owner, holder):
    world.cut(owner)
    wait_for(lambda: status_shows(holder, "may be out of date"), "the warning")


def force_leave(dead, member, *options):
    return member.run("force-leave", dead.name, "--reason", "scenario", "--yes", "--even-if-alive", *options).stderr


def test_the_mail_of_an_owner_that_worked_on_behind_a_cut_is_held(world):
    owner, holder = world.cluster(2)
    stopped, *sent = queue_copied(world, owner, [holder])
    await_deferral(owner, stopped)
    cut_off(world, owner, holder)
    owner.run("queue", "hold", stopped.id, "--reason", "scenario")
    world.mailboxes.resume()
    wait_for(lambda: owner.retry() or not world.mailboxes.missing(sent), "the owner's deliveries")
    owner.wipe()
    # The refused connections from now on come too late to prove anything.
    world.heal()
    warnings = force_leave(owner, holder)
    assert f"{len(sent) + 1} messages may be out of date" in warnings and "queue release --held-by take-over" in warnings
    wait_for(lambda: held(holder) == len(sent) + 1, "the held mail")
    wait_for(lambda: holder.run("status").returncode == 1, "the warning about the holds")
    assert [len(world.mailboxes.arrivals(each)) for each in [stopped, *sent]] == [0] + [1] * len(sent)


def test_the_quarantine_marks_a_doubtful_copy(world):
    owner, holder = world.cluster(2, SETTINGS | {"filter": {"mode": "on", "hard-reasons": {"test": "quarantine"}}})
    load(owner, [*ACME[:2], ACME[2] | {"role": "administrator"}])
    doubtful, other = (owner.send_until_final(ANNA, body=GTUBE) for _ in range(2))
    await_copies(owner, [holder], 2)
    certain = holder.send_until_final(ANNA, body=GTUBE)
    cut_off(world, owner, holder)
    owner.wipe()
    world.heal()
    force_leave(owner, holder)
    marks = {doubtful.id: "take-over", other.id: "take-over", certain.id: None}
    wait_for(lambda: {each["id"]: each.get("heldBy") for each in holder.get("quarantine")["entries"]} == marks, "the take-over")
    assert holder.must("quarantine", "ls").count("held by take-over") == 2
    warning = "may have been released or deleted already"
    assert [warning in holder.must("quarantine", "show", each.id) for each in (doubtful, certain)] == [True, False]

    page = Page(world, holder)
    page.open(SITE)
    page.log_in(*LOGIN)
    page.open(f"{SITE}/#/quarantined?id={doubtful.id}")
    page.look("doubtful-message", warning)
    page.open(f"{SITE}/#/quarantine")
    page.look("doubtful-quarantine", "Select all")
    assert page.text().count("held by take-over") == 2
    page.click("label.check", "Select all")
    page.ask("Release selected")
    assert not page.save(reason="scenario")
    page.look("doubtful-release", "3 messages released. 2 still held in the queue.")


def test_a_firewall_that_rejects_is_no_proof_of_a_death(world):
    owner, holder = world.cluster(2)
    queue_copied(world, owner, [holder])
    # The resets end the open links at once, so the holder's next attempt comes in time to count.
    source = f"ip saddr {spaces.LINKS}.{holder.number}"
    spaces.run("ip", "netns", "exec", world.network.name(owner.number), "nft",
               "table ip firewall { chain input { type filter hook input priority 0; "
               f"{source} tcp flags syn reject; {source} meta l4proto tcp reject with tcp reset; }}; }}")
    wait_for(lambda: status_shows(holder, "may be out of date"), "the warning")


def test_force_leave_releases_doubtful_copies_and_keeps_their_other_holds(world):
    owner, holder = world.cluster(2)
    stopped, *sent = queue_copied(world, owner, [holder])
    await_deferral(owner, stopped)
    owner.must("queue", "hold", stopped.id, "--reason", "scenario")
    cut_off(world, owner, holder)
    owner.wipe()
    force_leave(owner, holder, "--release")
    wait_for(lambda: not copies(holder) and held(holder) == 1, "the take-over")
    holder.must("queue", "delete", stopped.id, "--yes", "--reason", "scenario")
    expect_once(world, sent, [holder])


def test_a_node_falls_silent_right_after_its_start(world):
    owner, *others = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, others)
    owner.stop()
    owner.start()
    # Each holder has now had a call, which ends its wait for a parked owner.
    wait_for(lambda: copies_at(owner).get(owner.name, {}).get("copied") == len(sent), "the comparison")
    owner.freeze()
    expect_once(world, sent, others)
