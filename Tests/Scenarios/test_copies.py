"""The death of a node, and what operators do afterwards."""

import base64
import random
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import spaces
from harness import store, wait_for


def copies(node):
    return int(node.metric("chappe_copies_held"))


def queued(node):
    return node.get("status")["queue"]["messages"]


def status_shows(node, text, times=1):
    """Runs `chappe status` only if the node has the problem, so it is cheap to poll."""
    found = sum(text in each["what"] for each in (node.get("status") or {}).get("problems", []))
    return found >= times and node.run("status").stdout.count(text) >= times


def await_deferral(node, *messages):
    """`queue hold` and `queue delete` skip a message during an attempt."""
    wait_for(lambda: all(node.events(id=sent.id, kind="deferral") for sent in messages), "the first attempts")


def queue_copied(world, owner, holders, count=8, **parts):
    """Queues at least this much mail at the owner, until each holder has some of the copies."""
    world.mailboxes.defer()
    sent = []

    def is_spread():
        messages = [owner.send(**parts) for _ in range(max(1, count - len(sent)))]
        sent.extend(each for each in messages if each.accepted)
        return len(sent) >= count and all(map(copies, holders))

    wait_for(is_spread, "copies at each holder")
    await_copies(owner, holders, len(sent))
    return sent


def await_copies(owner, holders, count):
    wait_for(lambda: sum(map(copies, holders)) == count and not owner.metric("chappe_messages_without_copy"), "all copies")


def expect_once(world, sent, nodes):
    world.mailboxes.resume()

    def is_delivered():
        for node in filter(queued, nodes):
            node.retry()
        return not world.mailboxes.missing(sent) and not any(map(queued, nodes))

    wait_for(is_delivered, "all mail")
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1] * len(sent)


def await_coordinators(nodes):
    for node in nodes:
        wait_for(lambda node=node: "etcd keeps its quorum" in node.run("can-stop").stdout, "three coordinators")


def test_large_messages_that_arrive_together_all_get_a_copy_beside_a_full_holder(world):
    owner, holder, full = nodes = [world.node("copies: require", start=False) for _ in range(3)]
    spaces.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=600m,mode=700", "tmpfs", full.data)
    world.cleanup.callback(spaces.run, "umount", "--lazy", full.data)
    world.unite(nodes, etcd=False)
    sent = queue_copied(world, owner, [holder, full], 2)
    spaces.run("mount", "-o", f"remount,size={shutil.disk_usage(full.data).used + (8 << 20)}", full.data)
    owner.await_problem("its disk is full")
    # The owner learns of the full disk from the holder's next answer, which this comparison asks for.
    wait_for(lambda: owner.name in (owner.get("copies?verify=true") or {}).get("members", {}), "the comparison")
    body = base64.encodebytes(random.Random(1).randbytes(300_000)).decode()
    holder.slow_disk(0.2)
    with ThreadPoolExecutor(8) as pool:
        sent += pool.map(lambda _: owner.send(body=body), range(8))
    assert all(each.accepted for each in sent), sent
    await_copies(owner, [holder, full], len(sent))
    held = copies(full)
    holder.slow_disk(0)
    spaces.run("mount", "-o", "remount,size=600m", full.data)
    wait_for(lambda: owner.send().accepted and copies(full) > held, "a copy on the disk that was full")


@pytest.mark.feature("Cluster")
@pytest.mark.parametrize("settings", ["", "copies: require"], ids=["default", "require"])
def test_slow_holders_take_over_with_etcd(world, settings, pytestconfig):
    owner, *holders = nodes = world.cluster(3, settings, etcd=True)
    world.await_etcd(nodes)
    await_coordinators(nodes)
    sent = queue_copied(world, owner, holders, pytestconfig.getoption("messages"))
    for holder in holders:
        holder.slow_disk(1.2)
    end = time.monotonic() + 20
    while time.monotonic() < end:
        sent.append(owner.send())
        time.sleep(1)
    assert all(each.accepted for each in sent)
    await_copies(owner, holders, len(sent))
    assert not owner.events(action="copies-void")
    owner.wipe()
    for holder in holders:
        holder.slow_disk(0)
    expect_once(world, sent, holders)


def test_new_and_upgraded_stores_compress_mail_and_copies(world):
    owner, upgraded, plain = nodes = [world.node(start=False) for _ in range(3)]
    body = "\r\n".join(f"<tr><td>Item {number} of the newsletter</td></tr>" for number in range(1700))
    world.mailboxes.defer()
    for node in upgraded, plain:
        node.start().stop()
        store.set_format(node, 2)
    upgraded.start().must("store", "upgrade", "--yes")
    upgraded.stop()
    world.unite(nodes, etcd=False)
    sent = queue_copied(world, owner, [upgraded, plain], count=2, body=body)
    logs = [b"".join(log.read_bytes() for log in node.data.glob("queue/*.log")) for node in nodes]
    assert [body[:500].encode() in log or body[-500:].encode() in log for log in logs] == [False, False, True]
    # Its copies are made again, from the owner's store.
    plain.wipe()
    world.evict(plain, owner)
    await_copies(owner, [upgraded], len(sent))
    owner.wipe()
    world.evict(owner, upgraded)
    expect_once(world, sent, [upgraded])
    assert all(body.encode() in world.mailboxes.wait(each).content for each in sent)


def test_void_copies_without_a_successor_wait_for_the_operator(world):
    owner, holder = world.cluster(2)
    # The witness lets the owner void the term, and takes no new copies.
    witness = world.witness(owner)
    world.await_etcd([owner, holder, witness])
    sent = queue_copied(world, owner, [holder])
    earlier = len(owner.events(action="copies-void"))
    holder.freeze()
    wait_for(lambda: len(owner.events(action="copies-void")) > earlier, "the end of the term")
    owner.wipe()
    holder.thaw()
    wait_for(lambda: status_shows(holder, "may be out of date"), "the waiting copies")
    world.evict(owner, holder)
    wait_for(lambda: holder.get("status")["queue"]["held"] == len(sent), "the held mail")
    wait_for(lambda: (status := holder.run("status")).returncode and "chappe queue release --held-by take-over" in status.stdout, "the advice")
    holder.must("queue", "release", "--held-by", "take-over", "--yes", "--reason", "scenario")
    expect_once(world, sent, [holder])


def test_a_node_does_not_leave_with_the_copies_of_a_dead_member(world):
    # With etcd, the holders would take the copies over.
    dead, leaver, last = world.cluster(3, etcd=False)
    sent = queue_copied(world, dead, [leaver, last])
    dead.wipe()
    wait_for(lambda: leaver.sees().get(dead.name) == "dead", "the death")
    for refused in leaver.run("can-stop"), leaver.run("leave"), last.run("leave", "--node", leaver.name):
        assert refused.returncode == 2 and f"force-leave {dead.name}" in refused.stdout + refused.stderr
    world.evict(dead, leaver)
    wait_for(lambda: dead.name not in last.sees(), "the eviction")
    leaver.must("leave")
    leaver.wipe()
    expect_once(world, sent, [last])


def test_a_leave_ends_after_the_copies_are_passed_on(world):
    owner, leaver, last = world.cluster(3)
    sent = queue_copied(world, owner, [leaver, last])
    sent += [leaver.send() for _ in range(4)]
    last.slow_disk(0.5)
    leaver.must("leave")
    owner.wipe()
    last.slow_disk(0)
    world.evict(owner, last)
    expect_once(world, sent, [last])
    # The last report of the node that has left names another configuration.
    last.configure("relay: {networks: [127.0.0.1]}")
    last.must("reload")
    assert "configuration differs" not in last.run("status").stdout


def test_a_member_that_missed_a_join_accepts_the_new_node(world):
    away, sponsor = world.cluster(2)
    away.kill()
    new = world.node()
    world.join(new, sponsor)
    world.settle([sponsor, new])
    sponsor.must("leave")
    wait_for(lambda: new.sees().get(sponsor.name) == "left", "the leave")
    sponsor.wipe()
    away.start()
    world.settle([away, new])
    wait_for(lambda: away.sees().get(sponsor.name) == "left", "the news of the leave")
    expect_once(world, queue_copied(world, new, [away], count=1), [new])


def test_a_key_rotation_does_not_close_the_ports_of_other_members(world):
    rotating, other = world.cluster(2)

    def listeners():
        return re.findall(r"ino:\d+", other.shell("ss", "-Hltne", "sport = 7946").stdout)

    before = listeners()
    # Each rotation waits for the confirmation of the one before it.
    for _ in range(3):
        wait_for(lambda: rotating.run("rotate-link-key").returncode == 0, "the next rotation")
    wait_for(lambda: rotating.run("host", "block", "203.0.113.9", "--reason", "scenario").returncode == 0, "a confirmed order")
    assert before and listeners() == before


def test_a_holder_without_own_mail_returns_from_a_snapshot(world):
    owner, holder = nodes = world.cluster(2)
    finished = queue_copied(world, owner, [holder], 2)
    snapshot = holder.snapshot()
    expect_once(world, finished, nodes)
    await_copies(owner, [holder], 0)
    sent = queue_copied(world, owner, [holder], 3)
    holder.revert(snapshot)
    holder.start()
    await_copies(owner, [holder], len(sent))
    owner.stop()
    world.evict(owner, holder)
    expect_once(world, finished + sent, [holder])
