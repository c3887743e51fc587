"""The figures of outgoing mail, and the rule for a tenant's complaints and bounces."""

import base64
import collections
import json
import re
import threading

from harness import HOST, PATIENCE, wait_for
from test_administration import PAGE, PASSWORD, Visitor
from test_customers import load

TENANTS = "acme", "beta"
SECOND_PROVIDER = "203.0.113.26"


def add_tenants(node):
    load(node, [each for name in TENANTS for each in (
        {"kind": "tenant", "name": name},
        {"kind": "domain", "name": f"{name}.example", "tenant": name, "route": [HOST], "recipients": ["news"], "proof": "operator"},
        {"kind": "account", "name": f"news@{name}.example", "tenant": name, "password": PASSWORD},
        {"kind": "token", "name": "panel", "tenant": name, "role": "view", "secret": name * 10},
    )])


def send(node, tenant, to, **parts):
    sender = f"news@{tenant}.example"
    return wait_for(lambda: (sent := node.send(to, sender, port=587, login=(sender, PASSWORD), **parts)).accepted and sent, "acceptance")


def test_the_figures_equal_the_receivers_counts_also_after_a_node_was_lost(world):
    # replies.yaml names the provider of this host.
    world.dns["second.example"], world.dns["mx.zoho.eu"] = {"MX": ["10 mx.zoho.eu"]}, {"A": [SECOND_PROVIDER]}
    receivers = {"remote.example": world.remote, "zoho": world.receiver(SECOND_PROVIDER)}
    first, lost, third = nodes = world.cluster(3, PAGE)
    world.await_etcd(nodes)
    add_tenants(first)
    wait_for(lambda: all(node.get("tenants/beta") for node in nodes), "the tenants on all nodes")

    def received():
        """A message that arrived twice counts once."""
        found = {(tenant, provider, each.field("Message-ID")) for provider, receiver in receivers.items()
                 for each in list(receiver.messages) for tenant in TENANTS if tenant in each.field("From")}
        return collections.Counter(each[:2] for each in found)

    def counted(node, name="sent"):
        return {(tenant, group["name"]): group["figures"][name] for tenant in TENANTS
                for group in node.get(f"figures?tenant={tenant}&from={day}")["groups"] if group["figures"][name]}

    day = first.get("figures")["start"][:10]
    world.remote.refuse = lambda recipient: f"550 5.1.1 {recipient} is unknown" if "gone@" in recipient else None
    for node in nodes:
        send(node, "acme", "carl@remote.example")
        send(node, "acme", "carl@second.example")
        send(node, "beta", "carl@remote.example")
    send(lost, "acme", "gone@remote.example")
    world.mailboxes.wait(first.send_until_final("news@acme.example"))
    wait_for(lambda: received().total() == 9 and all(counted(node) == received() for node in nodes), "the same counts on all nodes")
    assert lost.metric("chappe_provider_delivery_seconds_count") == 3

    # The node dies with deferred mail, and while a receiver has a message but has not answered.
    world.remote.defer()
    for _ in range(3):
        send(lost, "beta", "carl@remote.example")
    slow, is_dead = receivers["zoho"], threading.Event()
    slow.took = lambda message, took=slow.took: (took(message), is_dead.wait(PATIENCE))
    in_flight = send(lost, "acme", "carl@second.example")
    slow.wait(in_flight)
    wait_for(lambda: counted(first, "deferred") == {("beta", "remote.example"): 3}, "the deferrals")
    wait_for(lambda: not lost.metric("chappe_messages_without_copy"), "the copies")
    lost.wipe()
    is_dead.set()
    world.remote.resume()

    def has_all():
        for node in first, third:
            node.retry()
        return received().total() == 13 and len(slow.arrivals(in_flight)) == 2 and counted(first) == counted(third) == received()

    wait_for(has_all, "the counts after the take-over")
    page = third.must("figures", "--tenant", "acme", "--provider", "remote.example", "--from", day)
    assert re.search(r"remote\.example +3 +0 +1 +25% ", page) and "550 5.1.1 * is unknown" in page, page

    def ask(query):
        status, text = Visitor(third, "beta" * 10).request("GET", f"/v1/figures?from={day}&{query}")
        return status, json.loads(text)

    for by in "tenant", "mailing", "provider", "pool", "address":
        status, own = ask(f"by={by}")
        assert (status, own["total"]["sent"], own["total"]["bounced"], len(own["groups"])) == (200, 6, 0, 1)
    assert ask("tenant=acme")[0] == 403 and ask("tenants=acme")[0] == 400


def test_a_strangers_mail_to_a_dead_alias_does_not_count_against_the_tenant(world):
    node = world.node("tenant-watch: {min-recipients: 1}")
    add_tenants(node)
    load(node, [{"kind": "domain", "name": "old.example", "tenant": "acme", "aliases": {"anna": "gone@remote.example"}, "proof": "operator"}])
    world.remote.refuse = lambda recipient: "550 5.1.1 unknown" if "gone@" in recipient else None
    sent = node.send_until_final("anna@old.example")
    assert wait_for(lambda: node.events(kind="bounce", id=sent.id), "the bounce")[0]["forwarded"]
    send(node, "acme", "gone@remote.example")
    wait_for(lambda: node.get("figures") and node.events(kind="tenant"), "the warning")
    node.await_problem("(1 of 1 recipients)")


def test_a_late_complaint_names_its_account_and_moves_the_tenant_once(world):
    settings = """
        bounces: {secret-file: bounces.secret, feedback-addresses: [fbl@demo.example]}
        outbound: {addresses: [192.0.2.11], pools: {doubtful: {addresses: {192.0.2.11: 1}}}}
        tenant-watch: {min-recipients: 3, complaints: {move: 50%}, pool: doubtful}
    """
    node, stranger = nodes = [world.node(settings, start=False) for _ in range(2)]
    for each in nodes:
        each.write("bounces.secret", "0123456789abcdef" * 4)
        each.start()
    add_tenants(node)
    headers = {"X-Mailing": "receipts", "X-Mail-Kind": "transactional"}
    arrived = [world.remote.wait(send(node, "acme", "carl@remote.example", headers=headers)) for _ in range(3)]

    def complain(to, message):
        header = message.content.partition(b"\r\n\r\n")[0].decode()
        body = f"--b\nContent-Type: message/feedback-report\n\nFeedback-Type: abuse\n\n--b\nContent-Type: text/rfc822-headers\n\n{header}\n\n--b--"
        sent = to.send_until_final("fbl@demo.example", body=body, headers={"Content-Type": "multipart/report; report-type=feedback-report; boundary=b"})
        return wait_for(lambda: to.events(kind="feedback", report=sent.id), "the event of the report")[0]

    def is_moved():
        return node.get("figures") and any(each.get("pool") == "doubtful" and each.get("locked") for each in node.get("mailings?tenant=acme")["items"])

    # This node has the secret, and no history.
    event = complain(stranger, arrived[0])
    assert (event["tenant"], event["account"], event["mailing"]) == ("acme", "news@acme.example", "receipts")
    assert b"acme" not in base64.b64decode(arrived[0].field("X-Report-Origin").split(":")[1])

    for _ in range(2):
        complain(node, arrived[0])
    wait_for(lambda: not is_moved() and node.events(kind="tenant", action="warn"), "the warning")
    node.await_problem("the tenant acme has 33.333% complaints (1 of 3 recipients)")
    complain(node, arrived[1])
    wait_for(is_moved, "the move")
    wait_for(lambda: node.events(kind="tenant", action="move"), "the event of the move")
    node.await_problem("was moved to the pool doubtful")

    node.must("mailing", "set", "*", "--tenant", "acme", "pool=")
    wait_for(lambda: not any("acme" in each["what"] for each in node.get("status")["problems"]), "the end of the warning")
    assert not is_moved()
    assert [each["action"] for each in node.events(kind="tenant")] == ["warn", "move"]

    assert "receipts" in node.must("figures", "--tenant", "acme", "--by", "mailing", "--from", event["at"][:10])
