"""What the removal of a tenant does to its queued mail."""

from harness import wait_for
from test_customers import DOMAIN, load
from test_mail_orders import await_reason, customers, send


def test_a_removal_cancels_stopped_mail_and_a_successor_has_no_say_in_the_rest(world):
    first, second = nodes = customers(world, count=3)[:2]
    world.remote.defer()
    stopped, ordinary = [send(node, "acme") for node in nodes], send(first, "beta")
    for node, sent in zip(nodes + [first], stopped + [ordinary], strict=True):
        wait_for(lambda node=node, sent=sent: node.events(kind="deferral", id=sent.id), "a deferral")

    # The second node misses both the suspension and the removal.
    second.stop()
    first.must("tenant", "set", "acme", "suspended=true")
    await_reason(first, stopped[0], "the tenant acme is suspended")
    for name in "acme", "beta":
        first.must("tenant", "rm", name, "--all")
    load(first, [{"kind": "tenant", "name": "beta", "paused": True}, DOMAIN | {"name": "beta.example", "tenant": "beta"}])
    later = send(first, "beta")
    first.must("mailing", "set", "*", "--tenant", "beta", "cancelled=true")
    wait_for(lambda: first.events(by="cancellation", id=later.id), "the cancellation of the successor's mail")

    world.remote.resume()
    second.start().retry()
    for node, sent in zip(nodes, stopped, strict=True):
        wait_for(lambda node=node, sent=sent: node.events(by="cancellation", id=sent.id), "the cancellation")

    def has_arrived():
        first.retry()
        return not world.remote.missing([ordinary])

    wait_for(has_arrived, "the mail of the ordinary tenant")
    assert world.remote.missing(stopped) == stopped


def settings(name, tenant):
    return {"tenants": {name: tenant}, "relay": {"domains": {f"{name}.example": tenant and {"tenant": name, "recipients": ["anna"]}}}}


def test_a_member_that_misses_a_suspension_and_a_deletion_in_the_file_cancels_the_mail_too(world):
    first, second = world.cluster(2, settings("acme", {"title": "Acme"}))
    world.remote.defer()
    queued = send(second, "acme")
    second.stop()
    for tenant in {"suspended": True}, None:
        first.configure(settings("acme", tenant))
        first.must("reload")
    world.remote.resume()
    second.configure(settings("acme", None))
    second.start().retry()
    wait_for(lambda: second.events(by="cancellation", id=queued.id), "the cancellation")
    assert world.remote.missing([queued])


def test_deleting_a_stopped_tenant_from_the_file_cancels_its_mail(world):
    node = world.node(start=False)
    for name in "acme", "beta":
        node.configure(settings(name, {"paused": True}))
    node.start()
    queued = [send(node, name) for name in ("acme", "beta")]
    for tenant in {"paused": False, "suspended": True}, None:
        node.configure(settings("acme", tenant))
        node.must("reload")
    wait_for(lambda: node.events(by="cancellation", id=queued[0].id), "the cancellation after a reload")

    node.stop()
    node.configure(settings("beta", None))
    node.configure(settings("acme", {"title": "A successor"}))
    node.start()
    wait_for(lambda: node.events(by="cancellation", id=queued[1].id), "the cancellation after a start")
    world.remote.wait(send(node, "acme"))
    assert world.remote.missing(queued) == queued


def test_an_order_for_a_removed_tenant_or_an_unknown_pool_names_the_cause(world):
    node = world.node()
    load(node, [{"kind": "tenant", "name": "acme"}])
    assert "there is no pool slwo" in node.run("mailing", "set", "spring", "--tenant", "acme", "pool=slwo").stderr
    node.must("tenant", "rm", "acme")
    assert "there is no tenant acme" in node.run("mailing", "set", "spring", "--tenant", "acme", "paused=true").stderr
