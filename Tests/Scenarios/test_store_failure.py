"""A member runs, but its store cannot write."""

import itertools
import shutil

import pytest
import spaces
from harness import HOST, PATIENCE, wait_for
from test_copies import await_deferral
from test_customers import ACME, ANNA, load
from test_writer import put, tenants, writer


def break_store(node, other):
    """The store fails at its next write."""
    node.refuse_writes()
    numbers = itertools.count()

    def has_failed():
        other.run("tenant", "add", f"t{next(numbers)}")
        return any("store cannot write" in each["what"] for each in node.get("status")["problems"])

    wait_for(has_failed, "the failure of the store")


def test_a_store_that_works_again_sends_nothing_of_a_tenant_that_was_suspended_meanwhile(world):
    nodes = world.cluster(3)
    world.await_etcd(nodes)
    load(nodes[0], ACME)
    first = writer(nodes)
    sick = next(node for node in nodes if node is not first)
    world.remote.defer()
    queued = sick.send_until_final("sam@remote.example", ANNA, source=HOST)
    await_deferral(sick, queued)
    break_store(sick, first)
    put(first, "acme", suspended=True)
    wait_for(lambda: f"repair the store of {sick.name}" in first.run("can-stop").stdout, "the objection of can-stop")
    world.remote.resume()
    # The change then needs a second to arrive.
    sick.slow_disk(1)
    sick.refuse_writes(False)

    def answer():
        sent = sick.send("sam@remote.example", ANNA, source=HOST)
        sick.retry()
        return sent.code != 451 and sent

    assert wait_for(answer, "a final answer").code == 550
    assert not world.remote.arrivals(queued)


def test_status_names_a_slow_disk_and_the_member_that_gets_no_vote_because_of_it(world):
    first, slow = world.cluster(2)
    slow.slow_disk(5)
    try:
        new = world.node()
        world.join(new, first)
        slow.await_problem("the disk is slow")
        for node in first, new:
            node.await_problem(f"{new.name} does not vote yet")
        refused = first.run("can-stop")
        assert refused.returncode == 2 and f"wait for the vote of {new.name}" in refused.stdout
    finally:
        slow.slow_disk(0)
    world.await_votes([first, slow, new])
    for node in first, slow, new:
        node.must("await", "healthy")
    wait_for(lambda: first.run("can-stop").returncode == 0, "the consent of can-stop")


def test_a_node_whose_disk_has_hung_accepts_nothing_of_a_tenant_that_was_suspended_meanwhile(world):
    nodes = world.cluster(3)
    world.await_etcd(nodes)
    load(nodes[0], ACME)
    first = writer(nodes)
    hung = next(node for node in nodes if node is not first)
    hung.slow_disk(10 * PATIENCE)
    try:
        put(first, "earlier")
        wait_for(lambda: "the node refuses mail until" in hung.log.read_text(), "the detection of the hang")
        put(first, "acme", suspended=True)
        # The change then arrives after the node has noticed the end of the hang.
        hung.slow_disk(3)
        answer = wait_for(lambda: (sent := hung.send("sam@remote.example", ANNA, source=HOST)).code != 451 and sent, "a final answer")
    finally:
        hung.slow_disk(0)
    assert answer.code == 550


def test_commands_blame_the_failed_store_and_nothing_else(world):
    sick, well = nodes = world.cluster(2)
    load(well, ACME)
    world.remote.defer()
    sent = sick.send_until_final("sam@remote.example", ANNA, source=HOST)
    writer(nodes)
    break_store(sick, well)
    assert "store is not working" in sick.run("store", "backup", sick.data / "backup").stderr
    well.kill()
    assert "of a member that has answered" in sick.run("quarantine", "release", sent.id).stderr


def test_a_full_disk_is_not_blamed_on_a_tenant(world):
    node = world.node(start=False)
    spaces.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=600m,mode=700", "tmpfs", node.data)
    world.cleanup.callback(spaces.run, "umount", "--lazy", node.data)
    node.start()
    load(node, ACME)
    world.remote.defer()
    assert node.send_until_final("sam@remote.example", ANNA, source=HOST).accepted
    node.shell("fallocate", "-l", shutil.disk_usage(node.data).free - 2**20, node.data / "filler")
    assert "its share" not in node.await_problem("the disk is full")


@pytest.mark.parametrize("is_writer", [True, False], ids=["writer", "standby"])
def test_one_of_two_members_with_a_witness_changes_customers_beside_a_failed_store(world, is_writer):
    nodes = world.cluster(2)
    world.await_etcd([*nodes, world.witness(nodes[0])])
    load(nodes[0], ACME)
    first = writer(nodes)
    sick, well = sorted(nodes, key=lambda node: (node is first) != is_writer)
    break_store(sick, well)
    put(well, "alone")
    sick.refuse_writes(False)
    wait_for(lambda: "alone" in tenants(sick), "the change on the repaired member")
    put(sick, "together")
    writer(nodes)
    assert {"alone", "together"} <= tenants(well)


def test_a_leave_names_the_failed_store_that_stops_it(world):
    first, sick = world.cluster(2)
    load(first, ACME)
    break_store(sick, first)
    wait_for(lambda: first.sees()[sick.name] == "sick", "the report of the failure")
    for words in [[], ["--node", first.name]]:
        assert f"repair the store of {sick.name}" in first.run("leave", *words, "--reason", "scenario").stderr
