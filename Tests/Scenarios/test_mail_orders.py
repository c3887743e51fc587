"""One order stops or moves a tenant's mail on all nodes, and a reply about one sender slows only that sender."""

import time

from harness import HOST, wait_for
from test_customers import DOMAIN, load

BLAME = "421 4.7.28 Gmail has detected an unusual rate of unsolicited mail originating from your DKIM domain [acme.example 15]"


def customers(world, settings="", count=2):
    nodes = world.cluster(count, settings, etcd=False)
    load(nodes[0], [each for name in ("acme", "beta")
                    for each in ({"kind": "tenant", "name": name}, DOMAIN | {"name": f"{name}.example", "tenant": name})])
    wait_for(lambda: nodes[1].get("domains/beta.example"), "the customers on the second node")
    return nodes


def send(node, tenant, to="eve@remote.example", **parts):
    sent = node.send_until_final(to, f"anna@{tenant}.example", source=HOST, **parts)
    assert sent.accepted, sent
    return sent


def await_reason(node, sent, text):
    wait_for(lambda: text in node.run("explain", sent.id).stdout, f"'{text}' as the reason")


def test_a_suspension_a_pause_and_a_cancellation_hold_on_all_nodes(world):
    first, second = nodes = customers(world, count=3)[:2]
    world.remote.defer()
    queued = [send(node, "acme") for node in nodes]
    for node in nodes:
        wait_for(lambda node=node: node.events(kind="deferral"), "a deferral")
    first.must("tenant", "set", "acme", "suspended=true")
    await_reason(second, queued[1], "the tenant acme is suspended")
    world.remote.resume()
    for node in nodes:
        node.retry()
        world.remote.wait(send(node, "beta"))
    assert world.remote.missing(queued) == queued
    first.must("tenant", "set", "acme", "suspended=false")
    for sent in queued:
        world.remote.wait(sent)

    # The second node is down when the order is given.
    world.remote.defer()
    queued = [send(second, "acme")]
    wait_for(lambda: len(second.events(kind="deferral")) == 2, "a second deferral")
    second.stop()
    first.must("tenant", "set", "acme", "paused=true")
    world.remote.resume()
    second.start().retry()
    queued.append(send(first, "acme"))
    for node in nodes:
        world.remote.wait(send(node, "beta"))
    await_reason(first, queued[1], "the mail of the tenant acme is paused")

    first.must("mailing", "set", "*", "--tenant", "acme", "cancelled=true")
    wait_for(lambda: sum(len(node.events(by="cancellation")) for node in nodes) == 2, "two cancelled messages")
    first.must("mailing", "rm", "*", "--tenant", "acme")
    first.must("tenant", "set", "acme", "paused=false")
    world.remote.wait(send(first, "acme"))
    assert world.remote.missing(queued) == queued


def test_a_frozen_node_obeys_a_pause_that_it_has_missed(world):
    first, second = customers(world, count=3)[:2]
    # The mail must become due during the freeze. A slow machine needs a later start time.
    for delay in 4, 16, 64:
        start = int(time.time()) + delay
        field = {"X-Schedule": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start))}
        paused, other = (send(second, name, headers=field) for name in ("acme", "beta"))
        second.freeze()
        if time.time() < start - 1:
            break
        second.thaw()
    # A node notices a freeze of more than three seconds.
    end = max(start, time.time() + 4)
    first.must("tenant", "set", "acme", "paused=true")
    time.sleep(max(0, end - time.time()))
    second.thaw()
    world.remote.wait(other)
    world.remote.wait(send(second, "beta"))
    assert world.remote.missing([paused])
    first.must("tenant", "set", "acme", "paused=false")
    world.remote.wait(paused)


def test_a_new_pool_of_a_tenant_takes_its_queued_mail(world):
    node = world.node()
    load(node, [{"kind": "source", "name": node.host, "pool": "penalty"}, {"kind": "tenant", "name": "acme", "paused": True}, DOMAIN])
    sent = send(node, "acme")
    node.must("tenant", "set", "acme", "pool=penalty", "paused=false")
    world.remote.wait(sent)
    assert wait_for(lambda: node.events(kind="delivery", id=sent.id), "the event")[0]["source"] == node.host


def test_a_reply_about_a_dkim_domain_slows_only_that_domain_on_all_nodes(world):
    first, second = nodes = customers(world)
    world.remote.refuse = lambda recipient: BLAME if "list" in recipient else None
    for number in range(3):
        send(first, "acme", f"list{number}@remote.example")
    for node in nodes:
        wait_for(lambda node=node: node.events(kind="pace", rule="google-domain", source="the domain acme.example of acme"), "the rule")
    blamed = [send(second, "acme") for _ in range(22)]
    await_reason(second, blamed[-1], "from the domain acme.example of acme")
    for node in nodes:
        world.remote.wait(send(node, "beta"))
        assert not node.events(kind="pace", rule="google-rate")
    assert world.remote.missing(blamed)


def test_a_customers_wrong_dns_record_does_not_stop_the_others(world):
    node = customers(world)[0]
    reply = "421 4.7.30 Your email has been rate limited because DKIM authentication didn't pass for this message"
    world.remote.refuse = lambda recipient: reply if "list" in recipient else None
    for number in range(4):
        send(node, "acme", f"list{number}@remote.example")
    wait_for(lambda: node.events(kind="pace", rule="google-authentication"), "the rule")
    world.remote.wait(send(node, "beta"))

    # No rule knows this reply.
    reply = "421 4.7.1 The sender is deferred by local policy"
    refused = send(node, "acme", "list@remote.example")
    wait_for(lambda: node.events(kind="deferral", id=refused.id), "the deferral")
    waiting = send(node, "acme")
    await_reason(node, waiting, "deferred by local policy")
    assert any("acme" in line and "after a 421" in line for line in node.must("dest", "ls").splitlines())
    world.remote.wait(send(node, "beta"))
    assert world.remote.missing([waiting])
