"""One tenant cannot fill the queue or the suppression list for the others."""

import contextlib
import http.client
import json
import secrets
import socket

import spaces
from harness import HOST, wait_for
from test_customers import DOMAIN, load

SETTINGS = """
    bounces: {suppress: true, entries: 3}
    tenants: {acme: {max-queued-messages: 2}}
"""


def test_a_tenant_fills_only_its_own_shares(world):
    node = world.node(SETTINGS)
    domains = [DOMAIN | {"name": f"{name}.example", "tenant": name} for name in ("acme", "beta")]
    load(node, [{"kind": "tenant", "name": "beta", "maxQueuedMessages": 2}, *domains])

    def send(tenant, to):
        return node.send(to, f"anna@{tenant}.example", source=HOST)

    def suppress(tenant, *names):
        body = {"addresses": [f"{name}@remote.example" for name in names], "tenant": tenant, "reason": "opt-out"}
        with contextlib.closing(http.client.HTTPConnection("localhost")) as client:
            client.sock = socket.socket(socket.AF_UNIX)
            client.sock.connect(str(node.socket))
            client.request("POST", "/v1/suppressions/add", json.dumps(body), {"Content-Type": "application/json"})
            return client.getresponse().read().decode()

    assert "is full" in suppress("acme", "a", "b", "c", "d")
    assert json.loads(suppress("beta", "e"))["changed"] == 1
    assert len(node.get("suppressions?tenant=acme")["rows"]) == 3
    assert "erase removed tenants" in node.await_problem("the suppression list was full")
    assert send("acme", "a@remote.example").code == send("beta", "e@remote.example").code == 550

    world.mailboxes.defer()
    queued = [send("acme", "anna@beta.example") for _ in range(2)]
    assert send("acme", "eve@remote.example").code == 452
    queued += [node.send("anna@beta.example") for _ in range(2)]
    assert node.send("anna@beta.example").code == 452
    queued += [node.send("anna@acme.example"), node.send("anna@demo.example")]
    assert all(sent.accepted for sent in queued), queued
    world.remote.wait(send("beta", "eve@remote.example"))
    node.await_problem("the tenant acme has filled its share of the queue with 2 outgoing messages")
    wait_for(lambda: node.metric("chappe_queue_shares_full") == 2, "two full shares")

    world.mailboxes.resume()
    wait_for(lambda: node.retry() or not world.mailboxes.missing(queued), "all accepted mail")
    wait_for(lambda: node.metric("chappe_queue_shares_full") == 0, "room in both shares")
    assert send("acme", "eve@remote.example").accepted


def test_the_events_for_a_tenants_dead_webhooks_do_not_fill_the_disk(world):
    node = world.node(start=False)
    spaces.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=40m,mode=700", "tmpfs", node.data)
    world.cleanup.callback(spaces.run, "umount", "--lazy", node.data)
    dead = {"kind": "webhook", "tenant": "acme", "url": f"http://{HOST}:8080/", "internal": True, "secret": "whsec_" + "A" * 32}
    hooks = [dead | {"name": f"w{number}"} for number in range(10)]
    load(node.start(), [{"kind": "tenant", "name": "acme"}, DOMAIN | {"name": "acme.example", "tenant": "acme"}, *hooks])

    # Random addresses, because the store compresses the events.
    mail = (node.send([f"{secrets.token_hex(30)}@remote.example" for _ in range(100)], "anna@acme.example", source=HOST) for _ in range(500))

    def is_reported():
        """The store can free some room after a refusal."""
        assert "for this customer" in next(sent for sent in mail if sent.code == 452).text
        return "the tenant acme has filled its share of the queue with webhook events" in node.run("status").stdout

    wait_for(is_reported, "the full share")
    world.mailboxes.wait(node.send())
    for hook in hooks:
        node.must("webhook", "rm", hook["name"], "--tenant", "acme")
    wait_for(lambda: node.send("eve@remote.example", "anna@acme.example", source=HOST).accepted, "room for the tenant")


def test_suppress_show_points_a_tenant_to_the_providers_entry(world):
    node = world.node(SETTINGS)
    node.must("suppress", "add", "eve@remote.example", "--reason", "opt-out")
    for name, text in ("eve", "the provider's own list suppresses it"), ("bob", "is not on the suppression list"):
        shown = node.run("suppress", "show", f"{name}@remote.example", "--tenant", "acme")
        assert shown.returncode and text in shown.stderr
