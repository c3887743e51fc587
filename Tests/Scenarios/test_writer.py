"""Customers can be changed after the writer has died or left, without a command of the operator."""

import json

import pytest
from harness import HOST, wait_for
from test_customers import ACME, ANNA, LOGIN, export, load


def writer(nodes):
    """Waits until these nodes agree on a working writer among them, and have its changes."""
    def agreed():
        seen = [node.get("customers/status") for node in nodes]
        # An answer leaves out a member that is slow, so compare the answers with each other too.
        heads = {head for each in seen if each for head in each["members"].values()}
        if len(heads) == 1 and all(each and each["members"] and not each.get("obstacle") for each in seen):
            return next((node for node in nodes if all(each.get("writer") == node.name for each in seen)), None)

    return wait_for(agreed, f"a writer among {nodes}")


def put(node, tenant, **fields):
    """A request waits for the next writer, but on a very busy machine not long enough."""
    line = json.dumps({"kind": "tenant", "name": tenant} | fields)
    wait_for(lambda: node.run("customers", "import", "-", input=line).returncode == 0, f"{line} on {node}")


def tenants(node):
    return {each["name"] for each in node.get("tenants")["items"]}


def replace(world, node, line, nodes):
    wait_for(lambda: all(each.sees().get(node.name) == "dead" for each in nodes if each is not node), f"the death of {node}")
    node.start(ready=False).must(*line, "--address", node.link)
    world.settle(nodes)


def replacement_line(node):
    return node.must("join-cmd", "--name", node.name).split()[1:]


def test_customers_change_while_the_writer_is_destroyed_and_replaced(world):
    nodes = world.cluster(3)
    world.await_etcd(nodes)
    load(nodes[2], ACME)
    lost = writer(nodes)
    line = replacement_line(lost)
    (world.path / "operator.key").unlink()
    one, other = [node for node in nodes if node is not lost]
    lost.must("tenant", "add", "before")
    lost.wipe()
    put(one, "acme", suspended=True)
    writer([one, other])
    assert not other.send("sam@remote.example", ANNA, port=587, login=LOGIN).accepted
    replace(world, lost, line, nodes)
    put(lost, "acme", suspended=False)
    world.remote.wait(writer(nodes).send("sam@remote.example", ANNA, port=587, login=LOGIN))
    assert tenants(nodes[0]) == {"acme", "before"}
    assert export(nodes[0]) == export(nodes[1]) == export(nodes[2])


def test_a_writer_that_is_cut_off_confirms_nothing_and_one_that_leaves_hands_over(world):
    first, *others = nodes = world.cluster(3, etcd=False)
    assert writer(nodes) is first
    world.cut(first)
    assert first.run("tenant", "add", "cut-off").returncode != 0
    put(others[0], "a")
    world.heal()
    world.settle(nodes)
    # The links return one after the other. The member in the middle of a detour cannot leave.
    wait_for(lambda: not any("detour" in node.run("members").stdout for node in nodes), "the direct links")
    for name in "b", "c":
        leaving = writer(nodes)
        leaving.must("leave", "--reason", "scenario")
        nodes.remove(leaving)
        assert nodes[0].get("customers/status")["writer"] != leaving.name
        put(nodes[0], name)
    assert tenants(nodes[0]) == {"a", "b", "c"}


@pytest.mark.parametrize("options", [[], ["--witness"]], ids=["member", "witness"])
def test_a_member_that_was_cut_off_defers_a_new_domain_until_it_has_it(world, options):
    other, away = nodes = world.cluster(2)
    third = world.node()
    third.must(*other.must("join-cmd", *options).split()[1:], "--name", third.name, "--address", third.link)
    wait_for(lambda: all(node.metric("chappe_agreement_voters") == 3 for node in [*nodes, third]), "three voters")
    put(other, "acme")
    writer(nodes)
    world.cut(away)
    wait_for(lambda: list(away.sees().values()).count("dead") == 2, "the isolation")
    put(other, "new.example", kind="domain", route=[HOST], recipients=["anna"])
    codes = [away.send("anna@new.example").code]
    # The change is then stored well after the contact has returned.
    away.slow_disk(1)
    world.heal()
    wait_for(lambda: codes.append(away.send("anna@new.example").code) or codes[-1] == 250, "the new domain")
    assert max(codes) == 451
    away.slow_disk(0)
    wait_for(lambda: away.send("anna@unknown.example").code == 550, "the end of the doubt")


def test_a_stopped_writer_stays_parked_and_another_member_writes(world):
    first, *others = nodes = world.cluster(3)
    assert writer(nodes) is first
    first.stop()
    put(others[0], "a")
    wait_for(lambda: any(node.events(action="writer", former=first.name) for node in others), "the event of the fail-over")
    # To notice a freeze takes longer than to notice a stop.
    others[1].freeze()
    wait_for(lambda: others[0].sees().get(others[1].name) == "dead", "the freeze")
    assert others[0].sees()[first.name] == "parked"


def test_the_planned_stop_of_one_of_two_members_raises_no_alert(world):
    first, second = world.cluster(2)
    put(first, "a")
    second.stop()
    first.await_problem("customers cannot be changed")
    assert not [each for each in first.get("status")["problems"] if each.get("alert")]


def test_a_restricted_delegation_passes_only_to_a_replacement_and_warns_of_its_end(world):
    first, second = world.cluster(2, etcd=False)
    first.must("delegate", "--member", "mx2", "--kind", "tenant", "--for", "3d")
    third, line = world.node(), replacement_line(first)
    world.join(third, first)
    nodes = [first, second, third]
    world.settle(nodes)
    world.await_votes(nodes)
    writer(nodes).wipe()
    put(second, "a")
    replace(world, first, line, nodes)
    put(first, "b")
    assert "no delegation" in third.run("tenant", "add", "c").stderr
    assert "does not cover" in first.run("domain", "add", "a.example").stderr

    [ending] = [each for each in third.get("status")["problems"] if each.get("alert", {}).get("kind") == "delegation"]
    third.must(*ending["advice"].split("`")[1].split()[1:])
    status = third.get("customers/status")
    assert (status["delegates"], status["kinds"]) == (["mx1", "mx2"], ["tenant"])
    assert "the delegation" not in third.run("status").stdout


def test_a_witness_lets_one_of_two_members_write_and_gets_no_customer(world):
    first, second = world.cluster(2)
    witness = world.node()
    witness.must(*first.must("join-cmd", "--witness").split()[1:], "--name", witness.name, "--address", witness.link)
    load(second, [*ACME, {"kind": "key", "name": "s1._domainkey.acme.example"}])
    assert "is a witness" in first.run("delegate", "--member", witness.name).stderr
    assert "witness" in witness.run("tenant", "add", "a").stderr
    world.await_etcd([first, second, witness])
    first.kill()
    put(second, "alone")
    first.start()
    writer([first, second])
    assert tenants(first) == {"acme", "alone"}
    witness.kill()
    assert not [path for path in witness.data.rglob("*") if path.is_file() and b"acme" in path.read_bytes()]
