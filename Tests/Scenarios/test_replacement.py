"""A member that loses its disk replaces itself, and a witness only votes."""

import shutil

import spaces
from harness import HOST, wait_for
from nodeprocess import program
from test_copies import queued

ANNA = "anna@acme.example"
GTUBE = "XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X"


def provider(world, count):
    """A cluster as the provider's guide sets it up."""
    nodes = world.cluster(1, "filter: {mode: on, hard-reasons: {test: quarantine}}")
    nodes[0].must("config", "apply", nodes[0].config, "--reason", "scenario")
    for _ in range(count - 1):
        nodes.append(world.machine().start(ready=False))
        world.join(nodes[-1], nodes[0])
    world.settle(nodes)
    world.await_votes(nodes)
    change(nodes[0], "tenant", "add", "acme")
    change(nodes[0], "domain", "add", "acme.example", "--tenant", "acme", f"route={HOST}", "recipients=anna")
    return nodes


def change(node, kind, verb, name, *words):
    """A change that was not confirmed may still take effect."""
    wait_for(lambda: node.run(kind, verb, name, *words).returncode == 0 or node.run(kind, "show", name).returncode == 0, f"{kind} {name}")


def destroy(world, node):
    """The next hop must accept before the take-over, and a wipe can take longer than that."""
    node.crash()
    world.mailboxes.resume()
    node.wipe()


def release(world, node, sent):
    """A release whose answer came too late has still taken effect."""
    wait_for(lambda: world.mailboxes.arrivals(sent) or node.run("quarantine", "release", sent.id).returncode == 0, "the quarantine")


def line_for(node, member):
    return member.must("join-cmd", "--name", node.name).split()[1:]


def ids(node):
    return {each["name"]: each["node"] for each in (node.get("cluster/members") or {}).get("members", [])}


def agreed_ids(nodes):
    """A replacement has the name of the former member, so `settle` cannot tell the two apart."""
    def agreed():
        first, *others = map(ids, nodes)
        return all(each == first for each in others) and first

    return wait_for(agreed, f"the same members on {nodes}")


def accepted(node, **parts):
    return wait_for(lambda: (sent := node.send(ANNA, **parts)).accepted and sent, f"mail at {node}")


def await_copies(node):
    def is_copied():
        own = (node.get("copies") or {}).get("members", {}).get(node.name, {})
        return own.get("isOn") and own.get("uncopied") == 0

    wait_for(is_copied, f"the copies of {node}")


def assert_refused(world, node, line, member, reason):
    """Does not wait for the command, which repeats its request for a while."""
    def count():
        return sum(reason in event.get("refused", "") for event in member.events(action="door"))

    before, members = count(), ids(member)
    command = world.spawn(*node.here([program("chappe"), *line]), env=node.environment)
    wait_for(lambda: count() > before, f"the refusal: {reason}")
    command.kill()
    node.kill()
    node.start(ready=False)
    assert ids(member) == members


def test_the_founder_is_replaced_at_once_and_twice_with_nothing_but_its_line(world):
    lost, other, _ = nodes = provider(world, 3)
    line = line_for(lost, lost)
    (world.path / "operator.key").unlink()
    all_sent = []
    for turn in range(2):
        world.mailboxes.defer()
        sent, spam = [accepted(lost) for _ in range(5)], accepted(lost, body=GTUBE)
        await_copies(lost)
        former = ids(lost)[lost.name]
        destroy(world, lost)
        lost.start(ready=False)
        lost.must(*line)
        release(world, other, spam)
        change(lost, "tenant", "add", f"t{turn}")
        all_sent.extend([*sent, spam])
        wait_for(lambda: not world.mailboxes.missing(all_sent), "the mail of the lost member")
        world.settle(nodes)
        world.await_votes(nodes)
        members = agreed_ids(nodes)
        assert len(members) == 3 and former not in members.values()
        wait_for(lambda: all(node.is_healthy for node in nodes), "a healthy cluster")
    assert all(len(world.mailboxes.arrivals(sent)) == 1 for sent in all_sent)
    wait_for(lambda: nodes[1].must("tenant", "ls", "-q").split() == ["acme", "t0", "t1"], "all tenants")


def test_a_line_returns_only_when_the_next_member_can_be_lost(world):
    nodes = world.cluster(3)
    lines = [line_for(node, nodes[0]) for node in nodes]
    world.mailboxes.defer()
    sent = [node.send_until_final() for node in nodes for _ in range(20)]
    for node in nodes:
        await_copies(node)
    nodes[0].wipe()
    # The members must not outbid each other in their votes, and the new copies take longer than the join.
    for node in nodes[1:]:
        node.slow_disk(0.5)
    nodes[0].start(ready=False)

    def is_replaced():
        """On a busy machine, the line can give up with a warning. It may then be run again."""
        joined = nodes[0].run(*lines[0])
        return joined.returncode == 0 and "does not vote" not in joined.stderr and "before you stop" not in joined.stderr

    wait_for(is_replaced, "a replacement with new copies")
    members = nodes[2].get("copies")["members"].values()
    assert sum(member["copied"] for member in members) == len(sent), members
    nodes[1].wipe()
    nodes[2].slow_disk(0)
    nodes[1].start(ready=False).must(*lines[1])
    world.mailboxes.resume()

    def is_delivered():
        for node in nodes:
            node.run("queue", "release", "--held-by", "take-over", "--yes", "--reason", "scenario")
            node.retry()
        return not world.mailboxes.missing(sent) and not any(map(queued, nodes))

    wait_for(is_delivered, "all mail")
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1] * len(sent)


def test_a_line_needs_a_majority_that_sees_its_member_dead(world):
    first, second, third = world.cluster(3)
    spare = world.node()
    revoked = line_for(third, first)
    first.must("join-cmd", "--name", third.name, "--revoke")
    line, line_of_first = line_for(third, first), line_for(first, first)
    assert "only for the name mx3" in spare.run(*line, "--name", "mx2").stderr
    assert_refused(world, spare, line, first, "only while it is dead")

    world.cut(third, spare)
    assert_refused(world, spare, line_of_first, third, "too few members")
    world.heal()
    world.cut(third)
    wait_for(lambda: first.sees().get("mx3") == second.sees().get("mx3") == "dead", "the partition")
    assert "was revoked" in spare.run(*revoked).stderr
    spare.must(*line)
    world.heal()
    third.await_problem("this node was evicted")
    assert third.send().code == 451
    agreed_ids([first, second, spare])
    second.kill()
    assert ids(second.start()) == ids(first) == ids(spare)


def test_one_of_two_members_is_replaced_only_with_evidence(world):
    first, second = world.cluster(2)
    earlier = world.join_line(first)
    line, spare = line_for(second, first), world.node()
    world.cut(second)
    wait_for(lambda: first.sees().get(second.name) == "dead", "the partition")
    assert_refused(world, spare, line, first, "too few members")
    second.wipe()
    world.heal()
    spare.must(*line)
    second.start(ready=False).must(*earlier, "--name", "later")
    assert sorted(ids(first)) == ["later", "mx1", "mx2"]


def test_members_join_with_the_operator_key_and_find_each_other_at_new_addresses(world):
    hosts = world.path / "hosts"
    hosts.write_text("")
    spaces.run("mount", "--bind", hosts, "/etc/hosts")
    world.cleanup.callback(spaces.run, "umount", "/etc/hosts")
    nodes = [world.node("cluster: {lookup: '{name}.members'}", start=False) for _ in range(3)]

    def start_at_new_addresses(moved, offset):
        for node in moved:
            node.link = f"{spaces.LINKS}.{offset + node.number}"
            node.shell("ip", "address", "add", node.link, "dev", "lo").check_returncode()
            node.configure({"cluster": {"address": node.link}})
            node.launch()
        for node in moved:
            node.await_start(ready=False)
        hosts.write_text("".join(f"{node.link} {node.name}.members\n" for node in nodes))

    start_at_new_addresses(nodes, 10)
    nodes[0].must("init", "--name", "mx1")
    line_for(nodes[0], nodes[0])
    for node in nodes[1:]:
        node.must("join", "mx1.members:7948", "--name", node.name)
    world.settle(nodes)
    for node in nodes:
        node.kill()
    start_at_new_addresses(nodes, 20)
    world.settle(nodes)

    # It has parked, but its name now leads to the new node.
    nodes[0].stop()
    nodes[0].wipe()
    start_at_new_addresses(nodes[:1], 30)
    nodes[0].must("join", "mx1.members:7948", "--or", "mx3.members:7948", "--name", "mx1")
    world.settle(nodes)
    assert len(agreed_ids(nodes)) == 3


def test_a_replacement_needs_a_real_configuration_and_may_keep_its_key(world):
    first, lost = world.cluster(2)
    change(first, "tenant", "add", "acme")
    line, before = line_for(lost, first), ids(first)
    assert "mx2 is a member" in lost.must(*line) and ids(first) == before
    lost.wipe()
    new = world.machine()
    new.configure({"relay": {"domains": {"example.org": {"route": {"smarthost": f"{HOST}:25"}}}}})
    wait_for(lambda: first.sees().get(lost.name) == "dead", "the death")
    joined = new.start(ready=False).run(*line)
    assert "has the example configuration" in joined.stderr and new.send().code == 451
    new.configure({"relay": {"domains": first.settings["relay"]["domains"]}})
    new.must("reload")
    world.mailboxes.wait(wait_for(lambda: (sent := new.send()).accepted and sent, "mail after the reload"))

    wait_for(lambda: first.metric("chappe_copies_held") == 0, "the end of the copy")
    new.kill()
    shutil.rmtree(new.data / "queue")
    wait_for(lambda: first.sees().get(lost.name) == "dead", "the second death")
    new.start(ready=False).must(*line)
    world.mailboxes.wait(wait_for(lambda: (sent := new.send()).accepted and sent, "mail with a new store"))


def test_a_witness_votes_and_gets_no_mail_and_no_secret(world):
    first, second = provider(world, 2)
    witness = world.witness(first)
    assert "witness" in first.must("members")
    first.configure("relay: {domains: {later.example: {recipients: [anna]}}}")
    first.must("config", "apply", first.config, "--reason", "scenario")
    wait_for(lambda: all(node.is_healthy for node in (first, second, witness)), "a healthy cluster")
    assert witness.send(ANNA).code == 451
    for command in "tenant add other", "tenant ls", "customers export", "customers usage", "quarantine ls":
        refused = witness.run(*command.split())
        assert refused.returncode == 2 and "is a witness" in refused.stderr, command

    line = line_for(first, first)
    world.mailboxes.defer()
    sent = [accepted(first, body="a private letter") for _ in range(10)]
    await_copies(first)
    world.cut(first)
    # This message waits in vain for its copy. From then on, the node must leave the copied mail to its holder.
    first.send(ANNA)
    world.mailboxes.resume()
    first.retry()
    wait_for(lambda: second.get("status")["queue"]["messages"] or not world.mailboxes.missing(sent), "the take-over")
    wait_for(lambda: not world.mailboxes.missing(sent) or second.retry(), "the copied mail")
    assert {arrival.client for each in sent for arrival in world.mailboxes.arrivals(each)} == {second.host}
    first.wipe()
    change(second, "tenant", "add", "other")
    world.heal()
    first.start(ready=False).must("join", f"{witness.link}:7948", *line[2:4])
    world.mailboxes.wait(accepted(first))

    secrets = (first.etc / "tls.key").read_text().splitlines()[1], "acme.example", "later.example", "a private letter"
    for text in secrets:
        assert [node.shell("grep", "-rqF", "-e", text, node.data).returncode == 0 for node in (second, witness)] == [True, False], text
    witness.stop()
    witness.start(ready=False)
    wait_for(lambda: witness.is_healthy and witness.run("status").returncode == 0, "the return of the witness")
    wait_for(lambda: witness.run("leave").returncode == 0, "the leave")
    wait_for(lambda: second.sees().get(witness.name) == "left", "the news of the leave")
