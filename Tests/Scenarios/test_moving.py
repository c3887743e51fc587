"""Mail moves to the node with its source address, and queue commands reach all nodes."""

import collections
from concurrent.futures import ThreadPoolExecutor

import pytest
import spaces
from harness import HOST, wait_for


def start(world, count, weights):
    """The pool `out` has the mail address of each node that has a weight. All mail of demo.example uses it."""
    hosts = {number: f"{spaces.MAIL}.{number}" for number in weights}
    nodes = world.cluster(count, {"outbound": {
        "addresses": {host: {"node": f"mx{number}.demo.example"} for number, host in hosts.items()},
        "pools": {"out": {"addresses": {hosts[number]: weight for number, weight in weights.items()}, "sender-domains": ["demo.example"]}},
    }})
    wait_for(lambda: not any("no source address" in node.run("status").stdout for node in nodes), "the offers of the members")
    return nodes


def send(node, count):
    with ThreadPoolExecutor(4) as pool:
        return list(pool.map(lambda _: node.send_until_final("bob@remote.example", "anna@demo.example", source=HOST), range(count)))


def sources(world, sent):
    """Waits for the messages, each of which must arrive once. Counts them by source address."""
    wait_for(lambda: not world.remote.missing(sent), "all messages")
    assert [len(world.remote.arrivals(each)) for each in sent] == [1] * len(sent)
    return collections.Counter(world.remote.arrivals(each)[0].client for each in sent)


def test_mail_leaves_by_the_weights_of_the_cluster_and_avoids_an_unusable_node(world):
    first, second, third = start(world, 3, {1: 3, 2: 1})
    used = sources(world, send(third, 80))
    assert used.keys() == {first.host, second.host} and used[first.host] > used[second.host]

    world.remote.defer()
    sent = send(first, 30)
    wait_for(lambda: sum(node.get("status")["queue"]["deferred"] for node in (first, second)) == 30, "the first attempts")
    wait_for(lambda: sum(len(node.events(kind="deferral")) for node in (first, second)) >= 30, "the deferrals")
    second.must("queue", "hold", "--all", "--reason", "scenario")
    world.remote.resume()
    first.must("ip", "suspend", first.host, "--reason", "scenario")
    wait_for(lambda: first.get("status")["queue"]["messages"] == 0, "the move of the deferred mail")
    second.must("queue", "release", "--state", "held")
    assert sources(world, sent + send(first, 10)) == {second.host: 40}
    first.await_problem("other members send its mail")


def test_mail_moves_after_a_start_with_a_clock_that_was_ahead(world):
    giver, receiver = start(world, 2, {2: 1})
    receiver.stop()
    (sent,) = send(giver, 1)
    giver.stop()
    giver.set_clock(days=30)
    giver.start()
    wait_for(lambda: giver.events(id=sent.id, kind="deferral"), "the end of the message's time")
    giver.set_clock()
    receiver.start()
    wait_for(lambda: giver.retry() or world.remote.arrivals(sent), "the arrival")
    assert sources(world, [sent]) == {receiver.host: 1}


def test_a_kill_during_the_move_loses_nothing(world):
    giver, receiver = start(world, 2, {2: 1})
    wait_for(lambda: "only this node has source addresses for the pool out" in receiver.run("can-stop").stdout, "the warning")
    sent = []
    for victim in giver, receiver:
        receiver.slow_disk(0.3)
        sent += send(giver, 8)
        wait_for(lambda sent=sent: giver.get("status")["queue"]["offered"] or not world.remote.missing(sent), "a move")
        victim.kill()
        receiver.slow_disk(0)
        victim.start()
        world.settle([giver, receiver])
    wait_for(lambda: not world.remote.missing(sent), "all messages")
    assert {arrival.client for each in sent for arrival in world.remote.arrivals(each)} == {receiver.host}
    wait_for(lambda: not any(node.get("status")["queue"]["messages"] for node in (giver, receiver)), "empty queues")


@pytest.mark.parametrize("fault", ["kill", "freeze"])
def test_mail_goes_on_by_itself_and_arrives_once_if_its_receiver_fails_during_the_move(world, fault):
    giver, receiver, _ = nodes = start(world, 3, {1: 1, 2: 1})
    world.await_etcd(nodes)
    giver.must("ip", "suspend", receiver.host, "--reason", "scenario")
    world.remote.defer()
    sent = send(giver, 8)
    wait_for(lambda: giver.get("status")["queue"]["deferred"] == 8, "the first attempts")
    giver.must("ip", "resume", receiver.host)
    receiver.slow_disk(1.5)
    with ThreadPoolExecutor(1) as pool:
        pool.submit(giver.run, "ip", "suspend", giver.host, "--reason", "scenario")
        wait_for(lambda: (queue := giver.get("status")["queue"])["offered"] or not queue["messages"], "the move")
        getattr(receiver, fault)()
    receiver.slow_disk(0)
    giver.run("ip", "resume", giver.host)
    world.remote.resume()
    wait_for(lambda: giver.retry() or not world.remote.missing(sent), "all messages")

    receiver.start() if fault == "kill" else receiver.thaw()
    world.settle(nodes)
    wait_for(lambda: receiver.host in sources(world, send(giver, 4)), "the next move")
    wait_for(lambda: not any(node.retry() or node.get("status")["queue"]["messages"] for node in nodes), "empty queues")
    assert sources(world, sent) == {giver.host: 8}


def test_a_queue_command_says_that_it_means_one_node_and_can_act_on_all(world):
    first, second = nodes = world.cluster(2)
    first.must("tenant", "add", "acme")
    first.must("domain", "add", "acme.example", "--tenant", "acme", f"route={HOST}", "recipients=anna")
    wait_for(lambda: "acme.example" in second.run("domain", "ls").stdout, "the domain")
    world.mailboxes.defer()
    for node in nodes:
        assert all(node.send_until_final(f"anna@{domain}.example").accepted for domain in ("acme", "demo"))
        wait_for(lambda node=node: node.get("status")["queue"]["deferred"] == 2, "the first attempts")

    done = first.run("queue", "hold", "--tenant", "acme", "--reason", "scenario")
    assert done.stdout.startswith("held 1 message") and "add --all-nodes for mx2" in done.stderr
    assert "held 2 messages" in first.must("queue", "hold", "--to", "@demo.example", "--all-nodes", "--reason", "scenario")
    assert [node.get("status")["queue"]["held"] for node in nodes] == [2, 1]
    assert "bounced 2 messages" in first.must("queue", "bounce", "--tenant", "acme", "--all-nodes", "--reason", "scenario")
    assert len(first.must("dropped", "ls", "--tenant", "acme", "-q").split()) == 1

    second.kill()
    done = first.run("queue", "release", "--state", "held", "--all-nodes")
    assert done.returncode == 1 and "no result from mx2" in done.stderr
