"""The etcd that a cluster runs without being asked."""

import shutil
import subprocess
import threading
import time

import spaces
from harness import HOST, wait_for


def limits(rate):
    return f"pace: {{limits: {{default: {{connections: 3, rates: [{rate}]}}}}}}"


def send(node):
    return node.send("sam@remote.example", sender="anna@demo.example", source=HOST)


def problems(node):
    return " ".join(each["what"] for each in node.get("status")["problems"] if "etcd" in each["what"])


def await_limits(nodes, source):
    def last(node):
        return [each["state"] for each in node.events() if str(each.get("state")).startswith("limits-from-")][-1:]

    wait_for(lambda: all(last(node) == [f"limits-from-{source}"] for node in nodes), f"limits from {source}")


def await_listed(node, text):
    wait_for(lambda: text in str(node.get("coordinators")) and text in node.run("coordinator", "ls").stdout, f"'{text}' on {node}")


def await_no_etcd(nodes):
    wait_for(lambda: not any(list(node.data.glob("etcd/data-*")) for node in nodes), "the end of etcd")


def test_coordinators_leave_until_two_members_do_without_etcd(world):
    nodes = world.cluster(4, limits("1000/d"))
    for _ in range(2):
        leaver = world.await_etcd(nodes)[0]
        await_limits(nodes, "grants")
        leaver.must("leave")
        nodes.remove(leaver)
    await_limits(nodes, "shares")
    await_no_etcd(nodes)
    # A node can use its share only after the other member has confirmed it.
    world.remote.wait(send(nodes[0]))
    nodes[1].kill()
    world.remote.wait(send(nodes[0]))
    assert not problems(nodes[0])


def test_a_member_that_has_left_and_joins_again_brings_etcd_back(world):
    first, second, _ = nodes = world.cluster(3)
    world.await_etcd(nodes)
    second.must("leave")
    await_no_etcd([node for node in nodes if node != second])
    world.join(second, first)
    world.await_etcd(nodes)


def test_a_daily_rate_holds_while_etcd_is_turned_on_and_off(world):
    nodes = world.cluster(3, limits("12/d") + "\ncoordinator: none")  # As in the file that 0.2.0 installed.
    for node in nodes:
        world.remote.wait(send(node))
    assert nodes[1].get("coordinators")["coordinators"] == []

    nodes[1].run("coordinator", "auto")
    await_limits(nodes, "grants")
    for _ in range(12):
        assert send(nodes[0]).accepted
    wait_for(lambda: world.remote.count >= 12, "more than one member's share")

    nodes[2].must("coordinator", "none")
    await_limits(nodes, "shares")
    await_no_etcd(nodes)
    for node in nodes:
        assert send(node).accepted
        wait_for(lambda node=node: any(row.get("waitsFor") for row in node.get("destinations")["rows"]), "mail that waits")
    assert world.remote.count == 12


def test_the_only_connection_to_a_provider_is_free_when_its_holder_is_killed(world):
    nodes = world.cluster(3, "pace: {limits: {default: {connections: 1}}}")
    world.await_etcd(nodes)
    await_limits(nodes, "grants")
    end = threading.Event()
    world.cleanup.callback(end.set)
    world.remote.refuse = lambda recipient: end.wait() and None
    assert send(nodes[0]).accepted
    wait_for(lambda: world.remote.connections, "the connection")
    waiting = send(nodes[1])
    wait_for(lambda: "mx1" in str(nodes[1].get("destinations")["rows"]), "mail that waits for the holder")
    nodes[0].kill()
    end.set()
    world.remote.wait(waiting)


def test_a_member_that_was_cut_off_leaves_no_connection_at_the_provider(world):
    owner, *holders = nodes = world.cluster(3, "pace: {limits: {default: {connections: 1}}}")
    await_limits(nodes, "grants")
    first = send(owner)
    assert world.remote.wait(first).client == owner.host
    wait_for(lambda: owner.events(id=first.id, kind="delivery"), "the end of the first transaction")
    spaces.run("nft", f"table ip cut {{ chain in {{ type filter hook input priority 0; ip saddr {owner.host} tcp dport 25 drop; }}; }}")
    sent = send(owner)
    wait_for(lambda: any(each.metric("chappe_copies_held") for each in holders), "the copy")
    world.cut(owner)
    owner.await_problem("may have taken the mail over")
    spaces.run("nft", "delete table ip cut")
    world.heal()
    world.remote.wait(sent)
    listing = ["ss", "-Htn", "state", "established", "sport", "=", ":25", "dst", owner.host]
    wait_for(lambda: not subprocess.check_output(listing), "the end of the connection")


def test_a_connection_that_is_reset_during_a_cut_still_counts_afterwards(world):
    owner, *holders = nodes = world.cluster(3, "pace: {limits: {default: {connections: 1}}}")
    await_limits(nodes, "grants")
    is_asked, may_answer = threading.Event(), threading.Event()

    def answer_late(recipient):
        is_asked.set()
        may_answer.wait()

    world.remote.refuse = answer_late
    sent = send(owner)
    wait_for(lambda: is_asked.is_set() and any(each.metric("chappe_copies_held") for each in holders), "the attempt and the copy")
    spaces.run("nft", f"table ip cut {{ chain in {{ type filter hook input priority 0; ip saddr {owner.host} tcp dport 25 drop; }}; }}")
    cut_at = time.monotonic()
    world.cut(owner)
    wait_for(lambda: owner.events(id=sent.id, kind="deferral"), "the reset")
    spaces.run("nft", "delete table ip cut")
    world.heal()
    may_answer.set()
    # If no holder has taken the message over, it would wait minutes for its next attempt.
    owner.retry()
    assert wait_for(lambda: world.remote.arrivals(sent), "the arrival", 180)[0].at - cut_at >= 60


def test_the_quorum_returns_when_all_addresses_change(world):
    nodes = world.cluster(3, limits("1000/d") + "\ncluster: {lookup: 'link-{name}.demo.example'}")
    world.await_etcd(nodes)
    for node in nodes:
        node.kill()
    for node in nodes:
        old, node.link = node.link, f"{spaces.LINKS}.{100 + node.number}"
        node.shell("ip", "address", "del", f"{old}/24", "dev", "eth0")
        node.shell("ip", "address", "add", f"{node.link}/24", "dev", "eth0")
        node.configure({"cluster": {"address": node.link}})
    hosts = nodes[0].write("hosts", "".join(f"{node.link} link-{node.name}.demo.example\n" for node in nodes), 0o644)
    spaces.run("mount", "--bind", hosts, "/etc/hosts")
    world.cleanup.callback(spaces.run, "umount", "/etc/hosts")
    for node in nodes:
        node.launch()
    wait_for(lambda: any(node.events(state="etcd-reset") for node in nodes), "a new etcd")
    world.await_etcd(nodes)
    await_limits(nodes, "grants")
    world.remote.wait(send(nodes[2]))


def test_a_missing_program_and_closed_ports_are_named_and_stop_no_mail(world):
    nodes = [world.node(limits("1000/d"), start=False) for _ in range(3)]
    last, program = nodes[2], nodes[2].folder / "etcd"
    last.configure({"etcd": {"program": str(program)}})
    world.unite(nodes)
    wait_for(lambda: "apt install etcd-server" in problems(last), "the advice")
    await_listed(nodes[0], "mx3: the program")
    world.remote.wait(send(last))

    program.symlink_to(shutil.which("etcd"))
    world.await_etcd(nodes)
    await_limits(nodes, "grants")
    for side in "sport", "dport":
        assert last.shell("ip", "rule", "add", "ipproto", "tcp", side, "7951-7952", "blackhole").returncode == 0
    await_limits(nodes, "shares")
    world.remote.wait(send(last))
    await_listed(nodes[0], "check the firewall")


def test_nodes_with_neighbouring_ports_on_one_machine(world):
    nodes = [world.node(start=False) for _ in range(3)]
    for index, node in enumerate(nodes):
        node.number, node.link = nodes[0].number, "127.0.0.1"
        node.configure({"cluster": {"port": 7946 + 5 * index}, "admin": {"metrics": None},
                        "listeners": [{"kind": "mx", "address": f"127.0.0.1:{2525 + index}"}]})
        node.launch()
    for node in nodes:
        node.await_start(ready=False)
    nodes[0].must("init", "--name", nodes[0].name, "--address", nodes[0].link)
    for node in nodes[1:]:
        world.join(node, nodes[0])
    world.await_etcd(nodes)
    assert not any("bind" in each["detail"] for node in nodes for each in node.events(state="etcd-failed"))
