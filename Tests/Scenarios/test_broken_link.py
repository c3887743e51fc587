"""The link between two members is broken, and both still reach a third one."""

import re
import time

import spaces
from harness import HOST, store, wait_for
from test_copies import await_copies, copies, expect_once, queue_copied
from test_customers import ACME, ANNA, LOGIN, load
from test_writer import put, writer


def await_detour(one, other):
    wait_for(lambda: one.events(action="detour", node=other.name) and other.events(action="detour", node=one.name), "the detours")


def break_link(world, one, other):
    """Returns when both ends report the broken link and its detour."""
    world.sever(one, other)
    wait_for(lambda: all(re.search("cannot reach .* take a detour", node.run("status").stdout) for node in (one, other)), "the detours")


def with_witness(world, settings=""):
    nodes = world.cluster(2, settings)
    witness = world.witness(nodes[0])
    world.await_etcd([*nodes, witness])
    return nodes, witness


def test_the_holder_of_a_living_owner_repeats_no_delivery(world):
    owner, holder, third = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, [holder, third])
    # The owner then asks for the verdict later than the holder could.
    owner.slow_disk(2)
    world.sever(owner, holder)
    world.mailboxes.resume()
    owner.retry()
    wait_for(lambda: not world.mailboxes.missing(sent), "the deliveries")
    owner.slow_disk(0)
    expect_once(world, sent, nodes)
    await_copies(owner, [holder, third], 0)
    assert not holder.metric("chappe_messages_taken_over_total")


def test_an_owner_in_a_slow_vote_asks_its_holder_on_the_detour(world):
    owner, holder, third = nodes = world.cluster(3, "take-over-after: 5s", etcd=False)
    sent = queue_copied(world, owner, [holder, third])
    # The vote needs this disk, and begins before the detour.
    third.slow_disk(3)
    world.sever(owner, holder)
    wait_for(lambda: owner.events(action="copies-void", node=holder.name), "the end of the term")
    third.slow_disk(0)
    expect_once(world, sent, nodes)
    assert not holder.metric("chappe_messages_taken_over_total")


def test_changes_and_quotas_pass_through_a_witness(world):
    nodes, _ = with_witness(world)
    load(nodes[0], ACME)
    first = writer(nodes)
    apart = next(node for node in nodes if node is not first)
    break_link(world, first, apart)

    def change(on, **fields):
        put(on, "acme", **fields)
        wait_for(lambda: all(fields.items() <= node.get("tenants/acme").items() for node in nodes), "the change")

    change(first, suspended=True)
    assert apart.send("sam@remote.example", ANNA, port=587, login=LOGIN).code == 535
    assert apart.send("anna@unknown.example").code // 100 == 5
    begun = time.monotonic()
    for count in range(1, 5):
        change(apart, maxRecipientsPerDay=count)
        assert first.send_until_final("sam@remote.example", ANNA, source=HOST).accepted
        wait_for(lambda count=count: apart.get("tenants/acme/quotas")["recipientsToday"]["used"] == count, "the usage")
    # The usual comparisons would need a minute for each round.
    assert time.monotonic() - begun < 100


def test_copies_and_their_changes_pass_through_a_witness(world):
    (owner, holder), witness = with_witness(world, "copies: require")
    break_link(world, owner, holder)
    deleted, *sent = queue_copied(world, owner, [holder])
    assert not owner.run("queue", "delete", deleted.id, "--yes", "--reason", "scenario").stderr
    owner.kill()
    wait_for(lambda: holder.metric("chappe_messages_taken_over_total"), "the take-over")
    expect_once(world, sent, [holder])
    assert not world.mailboxes.arrivals(deleted)
    assert not witness.metric("chappe_messages_taken_over_total")


def test_commands_hear_from_the_member_behind_the_link(world):
    one, other, _ = nodes = world.cluster(3)
    world.await_etcd(nodes)
    world.sever(one, other)
    wait_for(lambda: one.events(action="detour", node=other.name), "the detour")
    one.must("quarantine", "ls")
    assert "waiting" not in one.must("host", "block", "198.51.100.77", "--reason", "scenario")


def test_mail_reaches_its_only_source_address(world):
    address = f"{spaces.MAIL}.2"
    pool = {"addresses": {address: 1}, "sender-domains": ["demo.example"]}
    sender, home, _ = nodes = world.cluster(3, {"outbound": {"addresses": {address: {"node": "mx2.demo.example"}}, "pools": {"out": pool}}})
    world.await_etcd(nodes)
    break_link(world, sender, home)
    sent = sender.send_until_final("bob@remote.example", "anna@demo.example", source=HOST)
    world.remote.wait(sent)
    assert [arrival.client for arrival in world.remote.arrivals(sent)] == [address]


def test_a_firewall_that_rejects_is_no_proof_of_a_death_when_the_detour_ends(world):
    # Only without a take-over by time may the owner go on alone.
    owner, holder, middle = world.cluster(3, etcd=False)
    queue_copied(world, owner, [holder, middle])
    world.network.block(holder.number, owner.number, refuses=True)
    await_detour(owner, holder)
    middle.kill()
    wait_for(lambda: f"of {owner.name} may be out of date" in holder.run("status").stdout, "the warning")


def test_new_copies_avoid_the_detour_and_need_no_release_after_a_crash(world):
    owner, apart, middle = world.cluster(3, etcd=False)
    break_link(world, owner, apart)
    sent = queue_copied(world, owner, [middle], 20)
    assert not copies(apart)
    owner.kill()
    world.evict(owner, middle)
    expect_once(world, sent, [middle])


def test_an_etcd_that_cannot_reach_its_leader_is_not_restarted(world):
    nodes = world.cluster(3)
    world.await_etcd(nodes)
    urls = {row["name"]: row["url"] for row in nodes[0].get("coordinators")["coordinators"]}

    def leads(node):
        return "etcd_server_is_leader 1" in node.shell("curl", "-k", "--cert", node.data / "etcd/own.pem", f"{urls[node.name]}/metrics").stdout

    leader = wait_for(lambda: next(filter(leads, nodes), None), "the leader")
    apart = next(node for node in nodes if node is not leader)
    world.sever(leader, apart)
    # A silent etcd has 30 seconds.
    time.sleep(45)
    apart.await_problem("cannot connect to")
    assert not apart.events(state="etcd-failed")


def test_a_member_in_doubt_defers_unknown_recipients_until_the_link_returns(world):
    nodes, witness = with_witness(world)
    load(nodes[0], ACME)
    first = writer(nodes)
    apart = next(node for node in nodes if node is not first)
    world.sever(first, apart)
    await_detour(first, apart)
    witness.kill()
    wait_for(lambda: apart.send("anna@unknown.example").code == 451, "the doubt")
    world.heal()
    wait_for(lambda: apart.send("anna@unknown.example").code // 100 == 5, "the refusal")


def test_explain_does_not_deny_mail_on_a_member_that_cannot_be_reached(world):
    owner, apart = world.cluster(2)
    world.mailboxes.defer()
    sent = owner.send()
    await_copies(owner, [apart], 1)
    # The history is copied up to half a second after the message.
    wait_for(lambda: any(b'"reception"' in value and sent.id.encode() in value for _, _, value in store.records(apart)), "the copied history")
    world.sever(owner, apart)
    wait_for(lambda: "a member that has answered" in apart.run("explain", sent.id).stdout, "the answer without the owner")


def test_only_the_member_in_the_middle_must_stay(world):
    one, other, middle = nodes = world.cluster(3)
    world.await_etcd(nodes)
    break_link(world, one, other)
    assert f"detour through {middle.name}" in one.run("members").stdout
    for command in "can-stop", "leave":
        refusal = middle.run(command)
        assert refusal.returncode and f"reaches {other.name} only through this node" in refusal.stdout + refusal.stderr
    assert one.run("can-stop").stdout.count("broken link") == 0
    unconfirmed = one.run("force-leave", middle.name, "--even-if-alive", "--reason", "scenario")
    assert f"reaches {other.name} through {middle.name}" in unconfirmed.stderr
    one.must("leave")
    assert "cannot reach" not in one.run("status").stdout
