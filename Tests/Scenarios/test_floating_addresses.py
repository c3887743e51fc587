"""Source addresses that move between members, with the shipped bind command."""

from pathlib import Path

import spaces
from harness import HOST, wait_for

BIND = Path(__file__).parents[2] / "ops/packaging/bind-address"


def address(number):
    return f"{spaces.MAIL}.{70 + number}"


def start(world, count, settings=""):
    """Each node has one address, and it floats."""
    entries = ", ".join(f"{address(each)}: {{node: mx{each}.demo.example, floating: true}}" for each in range(1, count + 1))
    nodes = world.cluster(count, f"outbound: {{bind-command: {BIND}, addresses: {{{entries}}}}}\n{settings}")
    await_homes(world, nodes)
    return nodes


def users(world, nodes, home):
    """The machines that have this node's address. There must never be two."""

    def has(node):
        return f"{address(home.number)}/" in spaces.run("ip", "-n", world.network.name(node.number), "address")

    # The second pass excludes a move between two looks.
    found = list(filter(has, list(filter(has, nodes))))
    assert len(found) < 2, f"{found} have the address of {home}"
    return found


def await_homes(world, nodes):
    def is_home(node):
        return users(world, nodes, node) == [node] and node.metric("chappe_floating_leases") == 1

    wait_for(lambda: all([is_home(node) for node in nodes]), "each address at its own node")


def send(node):
    return wait_for(lambda: (sent := node.send("bob@remote.example", "anna@demo.example", source=HOST)).accepted and sent, "a 250")


def fail_network(world, nodes):
    for node in nodes:
        spaces.run("ip", "link", "set", f"links{node.number}", "nomaster")
    wait_for(lambda: all(list(node.sees().values()).count("dead") == len(nodes) - 1 for node in nodes), "isolation")


def test_an_address_follows_the_majority_and_a_node_without_one_says_why(world):
    first, second, _ = nodes = start(world, 3)
    world.cut(first)
    wait_for(lambda: set(users(world, nodes, first)) - {first}, "the move of the address")
    world.remote.wait(send(second))

    fail_network(world, nodes)
    wait_for(lambda: not any(users(world, nodes, node) for node in nodes), "the end of all leases")
    status = second.await_problem("no answer from mx1, mx3")
    assert "repair the cluster's network" in status
    assert "set `node`" not in status
    assert ".invalid" not in second.run("ip", "ls").stdout
    waiting = send(second)

    for node in nodes:
        world.network.plug(node.number, "links")
    await_homes(world, nodes)
    world.remote.wait(waiting)


def test_two_members_keep_sending_without_their_network(world):
    nodes = start(world, 2)
    fail_network(world, nodes)
    for node in nodes:
        assert world.remote.wait(send(node)).client == address(node.number)
        assert users(world, nodes, node) == [node]


def test_members_that_reach_an_external_etcd_keep_sending_without_their_network(world):
    url = f"http://{HOST}:2379"
    world.spawn("etcd", "--data-dir", world.path / "etcd", "--listen-client-urls", url, "--advertise-client-urls", url)
    nodes = start(world, 3, f"coordinator: etcd\netcd: {{endpoints: ['{url}']}}")
    fail_network(world, nodes)
    for node in nodes:
        assert world.remote.wait(send(node)).client == address(node.number)
        assert users(world, nodes, node) == [node]


def test_a_bind_command_that_fails_leaves_no_address(world):
    node = world.machine()
    node.write("arping", "#!/bin/sh\nexit 2\n", 0o755)
    node.environment["PATH"] = f"{node.etc}:{node.environment['PATH']}"
    assert node.shell(BIND, "add", address(1)).returncode == 1
    assert not users(world, [node], node)
