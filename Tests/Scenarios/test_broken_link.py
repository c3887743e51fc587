"""The link between two members is broken, and both still reach the third."""

import time

from harness import HOST, wait_for
from test_copies import expect_once, queue_copied
from test_customers import ACME, ANNA, LOGIN, load
from test_writer import put, writer


def await_unlinked(one, other):
    wait_for(lambda: all("not connected" in node.run("members").stdout for node in (one, other)), "the end of the link")


def test_the_holder_of_a_living_owner_repeats_no_delivery(world):
    owner, holder, third = nodes = world.cluster(3)
    world.await_etcd(nodes)
    sent = queue_copied(world, owner, [holder, third])
    # The owner then asks for the verdict later than the holder could.
    owner.slow_disk(2)
    world.sever(owner, holder)
    world.mailboxes.resume()
    owner.retry()
    wait_for(lambda: owner.events(action="copies-void") or holder.metric("chappe_messages_taken_over_total"), "the verdict")
    assert not holder.metric("chappe_messages_taken_over_total")
    owner.slow_disk(0)
    world.heal()
    expect_once(world, sent, nodes)


def test_changes_and_quotas_pass_through_the_third_member(world):
    nodes = world.cluster(3)
    world.await_etcd(nodes)
    load(nodes[0], ACME)
    first = writer(nodes)
    apart = next(node for node in nodes if node is not first)
    world.sever(first, apart)

    def change(**fields):
        put(first, "acme", **fields)
        wait_for(lambda: fields.items() <= apart.get("tenants/acme").items(), "the change")

    change(suspended=True)
    assert apart.send("sam@remote.example", ANNA, port=587, login=LOGIN).code == 535
    await_unlinked(first, apart)
    wait_for(lambda: apart.get("customers/status").get("obstacle") == "the writer does not answer", "the obstacle")
    wait_for(lambda: apart.send("anna@unknown.example").code == 451, "the doubt")
    begun = time.monotonic()
    for count in range(1, 5):
        change(maxRecipientsPerDay=count)
        assert first.send_until_final("sam@remote.example", ANNA, source=HOST).accepted
        wait_for(lambda count=count: apart.get("tenants/acme/quotas")["recipientsToday"]["used"] == count, "the usage")
    # The usual comparisons would need a minute for each round.
    assert time.monotonic() - begun < 100


def test_explain_does_not_deny_mail_that_waits_behind_the_link(world):
    owner, apart, _ = world.cluster(3)
    world.mailboxes.defer()
    sent = owner.send()
    world.sever(owner, apart)
    await_unlinked(owner, apart)
    wait_for(lambda: "a member that has answered" in apart.run("explain", sent.id).stdout, "the copied history")


def test_can_stop_objects_only_on_the_member_that_reaches_both(world):
    one, other, middle = nodes = world.cluster(3)
    world.await_etcd(nodes)
    world.sever(one, other)
    await_unlinked(one, other)
    wait_for(lambda: "first repair the broken link" in middle.run("can-stop").stdout, "the objection")
    wait_for(lambda: "has no majority" not in one.run("can-stop").stdout, "the consent")
