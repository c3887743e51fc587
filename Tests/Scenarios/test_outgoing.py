"""Mail that leaves: its source, signature and changes, and the reports that come back."""

import http.client
import json
import ssl

import dkim
import pytest
from harness import HOST, PATIENCE, wait_for

SECRET = "0123456789abcdef" * 4


def send_out(node, to="carl@remote.example"):
    return node.send(to, "anna@demo.example", HOST)


def create_key(node):
    """Returns the lookup of its record, for dkimpy."""
    keys = node.json("dkim", "new", "demo.example", "--config", node.config)["keys"]
    records = {f"{key['name']}.".encode(): key["record"].encode() for key in keys}
    return lambda name, timeout=None: records.get(name)


@pytest.mark.feature("Outgoing mail")
def test_a_pool_sends_signed_mail_by_weight_and_avoids_a_listed_address(world):
    heavy, light = "192.0.2.11", "192.0.2.12"
    node = world.node(f"""outbound:
        addresses: [{heavy}, {light}]
        pools: {{default: {{addresses: {{{heavy}: 3, {light}: 1}}}}}}
        watch: {{lists: [zen]}}
    """, start=False)
    for address in heavy, light:
        node.shell("ip", "address", "add", address, "dev", "mail0").check_returncode()
        assert world.spawn("ip", "route", "add", address, "via", node.host).wait() == 0
    lookup = create_key(node)
    node.start()
    arrived = [world.remote.wait(send_out(node)) for _ in range(21)]
    sources = [each.client for each in arrived]
    # The rotation starts at a random place, so a quarter is 4 to 6.
    assert set(sources) == {heavy, light} and 4 <= sources.count(light) <= 6
    assert all(dkim.verify(each.content, dnsfunc=lookup) for each in arrived)

    world.dns["11.2.0.192.zen.spamhaus.org"] = {"A": ["127.0.0.2"]}
    node.run("ip", "check", heavy)
    wait_for(lambda: node.get(f"sources/check?address={heavy}") and node.events(kind="source", address=heavy, state="listed"), "the listing")
    assert {world.remote.wait(send_out(node)).client for _ in range(4)} == {light}


@pytest.mark.feature("For a company")
def test_aliases_the_archive_banners_and_disclaimers_work_together(world):
    archive = world.receiver(HOST, 2526)
    node = world.node(f"""
        relay: {{domains: {{demo.example: {{aliases: {{info: [anna, bob@remote.example]}}}}}}}}
        routes: {{archive.example: {{smarthost: "{HOST}:2526"}}}}
        archive: {{all: {{to: all@archive.example}}}}
        rewrite: {{masquerade: [demo.example]}}
        srs: {{domain: srs.demo.example, secret-file: srs.secret}}
        arc: {{domain: demo.example}}
        changes:
          external: {{direction: [incoming, forwarded], banner: This message is from outside.}}
          legal: {{direction: outgoing, disclaimer: Demo Ltd is registered in Leeds.}}
    """, start=False)
    node.write("srs.secret", SECRET)
    lookup = create_key(node)
    node.start()

    incoming = node.send("info@demo.example")
    inside, forwarded = world.mailboxes.wait(incoming), world.remote.wait(incoming)
    assert inside.recipients[0].startswith("<anna@demo.example>") and inside.body.startswith(b"This message is from outside.")
    assert forwarded.mail.startswith("<SRS0=") and dkim.arc_verify(forwarded.content, dnsfunc=lookup)[0] == b"pass"

    outgoing = node.send("carl@remote.example", "anna@pc7.demo.example", HOST)
    outside = world.remote.wait(outgoing)
    assert outside.mail.startswith("<anna@demo.example>") and b"registered in Leeds" in outside.body
    assert dkim.verify(outside.content, dnsfunc=lookup)
    for sent in incoming, outgoing:
        assert archive.wait(sent).recipients[0].startswith("<all@archive.example>")


def complain(node, feedback_id):
    """Returns the event of the report."""
    before = len(node.events(kind="feedback"))
    body = ("--b\n\nA complaint.\n--b\nContent-Type: message/feedback-report\n\nFeedback-Type: abuse\nVersion: 1\n"
            f"Original-Rcpt-To: carl@remote.example\n\n--b\nContent-Type: text/rfc822-headers\n\nCFBL-Feedback-ID: {feedback_id}\n\n--b--")
    sent = node.send("fbl@demo.example", body=body, headers={"Content-Type": "multipart/report; report-type=feedback-report; boundary=b"})
    assert sent.accepted, sent
    return wait_for(lambda: node.events(kind="feedback")[before:], "the event of the report")[0]


@pytest.mark.feature("Bounces and complaints")
def test_a_bounce_and_a_signed_complaint_suppress_an_address_on_all_nodes(world):
    settings = "bounces: {suppress: true, secret-file: bounces.secret, feedback-addresses: [fbl@demo.example]}"
    first, second = nodes = [world.node(settings, start=False) for _ in range(2)]
    for node in nodes:
        node.write("bounces.secret", SECRET)
    create_key(first)
    # With its list off, the new member cannot fetch it before the scenario has looked.
    second.configure("bounces: {suppress: false}")
    world.unite(nodes)

    def await_refusal(node, address):
        wait_for(lambda: node.run("suppress", "show", address).returncode == 0, f"the suppression of {address}")
        refused = send_out(node, address)
        assert refused.code == 550 and "suppression list" in refused.text

    first.run("suppress", "add", "early@remote.example", "--reason", "scenario")
    second.configure(settings)
    first.freeze()
    second.must("reload")
    deferred = send_out(second, "early@remote.example")
    first.thaw()
    assert deferred.code == 451 and "suppression list" in deferred.text
    assert second.send_until_final("early@remote.example", "anna@demo.example", HOST).code == 550
    world.settle(nodes)

    world.remote.refuse = lambda recipient: "550 5.1.1 No such user" if "gone@" in recipient else None
    send_out(first, "gone@remote.example")
    assert wait_for(lambda: first.events(kind="bounce"), "the bounce")[0]["class"] == "invalid-recipient"
    await_refusal(second, "gone@remote.example")

    signed = world.remote.wait(send_out(first)).field("CFBL-Feedback-ID")
    fields, _, signature = signed.rpartition(":")
    assert not complain(second, f"{fields}:{signature[::-1]}")["verified"]
    world.remote.wait(send_out(second))
    assert complain(second, signed)["verified"]
    await_refusal(first, "carl@remote.example")


@pytest.mark.feature("HTTP injection")
def test_injected_mail_needs_a_token_obeys_its_account_and_survives_a_kill(world):
    node = world.node("authentication: {tokens: tokens}", start=False)
    node.configure({"listeners": [*node.settings["listeners"], {"name": "api", "kind": "submission", "protocol": "http", "address": "0.0.0.0:8443"}]})
    node.write("tokens", f"shop {SECRET}\n")
    node.must("account", "add", "shop", "--sender", "anna@demo.example", "--file", node.etc / "accounts", input="a long password")
    node.start()
    context = ssl.create_default_context(cafile=node.etc / "tls.crt")
    context.check_hostname = False

    def inject(token=SECRET, sender="anna@demo.example"):
        request = {"envelope_sender": sender, "recipients": [{"email": "carl@remote.example", "name": "Carl"}],
                   "content": {"from": {"email": sender}, "subject": "Notes for {{ name }}", "text_body": "They are in the usual folder."}}
        connection = http.client.HTTPSConnection(node.host, 8443, timeout=PATIENCE, context=context)
        connection.request("POST", "/api/inject/v1", json.dumps(request), {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
        answer = connection.getresponse()
        return answer.status, json.load(answer).get("success_count")

    world.remote.defer()
    assert inject(token=SECRET[::-1])[0] == 401
    assert inject(sender="bob@demo.example") == (200, 0)
    assert inject() == (200, 1)
    node.kill()
    node.start()
    world.remote.resume()
    [arrived] = wait_for(lambda: node.retry() or world.remote.messages, "the injected message")
    assert arrived.field("Subject") == "Notes for Carl"
