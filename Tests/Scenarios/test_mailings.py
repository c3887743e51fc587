"""What a client declares about its mail: mailing, kind, times, and the key of an injection."""

import concurrent.futures
import datetime
import http.client
import json
import operator
import smtplib
import ssl
import time

import dkim
import pytest
from harness import HOST, PATIENCE, wait_for
from harness.mail import Sent, letter
from test_customers import load
from test_outgoing import SECRET, complain, create_key
from test_webhooks_and_usage import Endpoint

SHOP, PASSWORD, CARL = "shop@acme.example", "a long password", "carl@remote.example"


def add_customer(node, **fields):
    load(node, [
        {"kind": "tenant", "name": "acme"},
        {"kind": "domain", "name": "acme.example", "tenant": "acme", "route": [HOST], "proof": "operator"},
        {"kind": "account", "name": SHOP, "tenant": "acme", "password": PASSWORD} | fields,
        {"kind": "token", "name": "shop", "tenant": "acme", "account": SHOP, "secret": SECRET},
    ])


def submit(node, to=CARL, **parts):
    return node.send(to, SHOP, port=587, login=(SHOP, PASSWORD), **parts)


def tomorrow():
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)).isoformat()


def session(node):
    client = smtplib.SMTP(node.host, 587, "mail.client.example", PATIENCE)
    client.starttls()
    client.ehlo()
    client.user, client.password = SHOP, PASSWORD
    client.auth("PLAIN", client.auth_plain)
    return client


def submit_with(node, *parameters):
    """Returns the message and the time of its MAIL command, from which the parameters count."""
    with session(node) as client:
        assert all(map(client.has_extn, ("FUTURERELEASE", "DELIVERBY", "MT-PRIORITY")))
        begun = time.monotonic()
        assert client.mail(SHOP, parameters)[0] == client.rcpt(CARL)[0] == 250
        message_id = f"<{len(parameters)}.{parameters[0].partition('=')[0]}@acme.example>"
        code, text = client.data(letter(SHOP, [CARL], headers={"Message-ID": message_id}))
    return Sent(message_id, code, text.decode()), begun


def test_a_message_has_its_mailing_and_keeps_its_start_time_and_its_expiry(world):
    node = world.node()
    add_customer(node, mailing="receipts", mailKind="transactional")
    endpoint, lookup = Endpoint(world, node), create_key(node)

    named = submit(node, headers={"X-Campaign": "spring", "X-Mail-Kind": "bulk"})
    assert b"X-Campaign" not in world.remote.wait(named).content
    wait_for(lambda: named.id in endpoint.messages("delivered"), "the webhook")
    assert {(each["data"]["mailing"], each["data"]["mailing_kind"]) for each in endpoint.taken()} == {("spring", "bulk")}
    assert "mailing=spring" in node.must("explain", named.id)
    for field, kind in ("List-Id", "bulk"), ("List-Unsubscribe", "transactional"):
        sent = submit(node, headers={field: "<news.acme.example>"})
        assert wait_for(lambda sent=sent: node.events(kind="reception", id=sent.id), "the event")[0]["mailing_kind"] == kind
    node.must("reload")
    signed = world.remote.wait(node.send(CARL, "anna@demo.example", HOST, headers={"X-Mailing": "own"}))
    assert dkim.verify(signed.content, dnsfunc=lookup) and b"X-Mailing" not in signed.content

    waiting = submit(node, headers={"X-Schedule": json.dumps({"first_attempt": tomorrow()})})
    node.kill()
    node.start()
    for action in "hold", "release", "retry":
        node.run("queue", action, waiting.id, "--reason", "scenario")
    shown = node.must("queue", "show", waiting.id)
    assert all(word in shown for word in ("receipts", "transactional", "not before")), shown
    for command in ["queue", "ls"], ["queue", "summary", "--by", "state"], ["status"]:
        wait_for(lambda command=command: "scheduled" in node.run(*command).stdout, f"scheduled mail in {command}")
    assert waiting.id in node.must("queue", "ls", "--state", "deferred")

    later, begun = submit_with(node, "HOLDFOR=2", "MT-PRIORITY=4")
    assert world.remote.wait(later).at - begun > 1.9
    wait_for(lambda: node.events(kind="delivery", id=later.id), "the event")
    assert node.events(kind="reception", id=later.id)[0]["priority"] == 4
    assert not world.remote.arrivals(waiting) and not node.events(kind="deferral", id=waiting.id)

    world.remote.defer()
    short, _ = submit_with(node, "BY=3;R")
    wait_for(lambda: node.events(kind="deferral", id=short.id) or node.events(kind="expiration", id=short.id), "the attempt")
    world.remote.resume()
    wait_for(lambda: node.events(kind="expiration", id=short.id), "the expiry")
    report = wait_for(lambda: world.mailboxes.messages, "the bounce")[0]
    assert b"Status: 5.4.7" in report.content and not world.remote.arrivals(short)
    bounce = wait_for(lambda: node.events(kind="dsn"), "the event of the bounce")[0]["report"]
    wait_for(lambda: node.events(kind="delivery", id=bounce), "the event of its delivery")
    assert not any("mailing" in event for event in node.events(id=bounce))

    with session(node) as client:
        node.must("tenant", "set", "acme", "suspended=true")
        assert client.mail(SHOP)[0] == 550
    right, wrong = submit(node), node.send(CARL, SHOP, port=587, login=(SHOP, "another password"))
    assert right.code == wrong.code == 535 and "suspended" in right.text and "suspended" not in wrong.text


@pytest.mark.feature("Bounces and complaints")
def test_a_complaint_spares_transactional_mail_and_suppressed_recipients_are_no_errors(world):
    node = world.node("bounces: {suppress: true, secret-file: bounces.secret, feedback-addresses: [fbl@demo.example]}", start=False)
    node.write("bounces.secret", SECRET)
    add_customer(node.start())
    endpoint = Endpoint(world, node)

    news = world.remote.wait(submit(node, headers={"List-Id": "<news.acme.example>"}))
    assert complain(node, news.field("X-Bounce-ID"))["suppressed"]
    assert node.json("suppress", "show", CARL, "--tenant", "acme")["scope"] == "bulk"
    refused = submit(node)
    assert refused.code == 550 and "suppression list" in refused.text
    world.remote.wait(submit(node, headers={"X-Mail-Kind": "transactional"}))
    [recipient] = world.remote.wait(submit(node, [CARL, "dora@remote.example"])).recipients
    report = wait_for(lambda: world.mailboxes.messages, "the bounce")[0]
    assert "dora@" in recipient and CARL.encode() in report.content and b"Status: 5.7.1" in report.content

    gone = [f"gone{number}@remote.example" for number in range(25)]
    node.must("suppress", "add", *gone, "--tenant", "acme", "--reason", "scenario")
    assert len(node.must("suppress", "ls", "--tenant", "acme", "-q").split()) == 26 and not node.must("suppress", "ls", "-q").strip()
    with session(node) as client:
        assert list(client.sendmail(SHOP, [*gone, "dora@remote.example"], letter(SHOP, ["dora@remote.example"]))) == gone

    node.must("tenant", "set", "acme", "onSuppressed=drop")
    [recipient] = world.remote.wait(submit(node, [*gone, CARL, "dora@remote.example"])).recipients
    assert "dora@" in recipient
    wait_for(lambda: {address for each in endpoint.taken() if each["type"] == "dropped" for address in each["data"]["rcpt_to"]} == {*gone, CARL}, "the report")
    assert node.metric("chappe_suppressed_recipients_total") == 2 + 25 + 26

    node.must("mailing", "set", "late", "--tenant", "acme", "paused=true")
    submit(node, ["dora@remote.example"], headers={"X-Mailing": "late"})
    node.must("mailing", "set", "late", "--tenant", "acme", "cancelled=true")
    [dropped] = wait_for(lambda: [each for each in endpoint.taken() if each["data"].get("by") == "cancellation"], "the last webhook")
    assert (dropped["type"], dropped["data"]["reason"]) == ("dropped", "the mailing late is cancelled")
    assert dropped["data"]["rcpt_to"] == ["dora@remote.example"]


@pytest.mark.feature("HTTP injection")
def test_a_repeated_injection_is_sent_once_at_any_node_and_after_a_death(world):
    nodes = [world.node(start=False) for _ in range(3)]
    for node in nodes:
        node.configure({"listeners": [*node.settings["listeners"], {"name": "api", "kind": "submission", "protocol": "http", "address": "0.0.0.0:8443"}]})
    world.unite(nodes, etcd=False)
    nodes[0].must("delegate")
    add_customer(nodes[0])
    context = ssl.create_default_context()
    context.check_hostname = False
    for node in nodes:
        context.load_verify_locations(node.etc / "tls.crt")
        wait_for(lambda node=node: node.run("token", "show", "shop", "--tenant", "acme").returncode == 0, "the token")

    def inject(node, number, text="They are in the usual folder.", **more):
        request = {"envelope_sender": SHOP, "recipients": [{"email": CARL}], "mailing": "notes", "kind": "transactional",
                   "content": {"from": {"email": SHOP}, "subject": f"Notes {number}", "text_body": text}} | more
        connection = http.client.HTTPSConnection(node.host, 8443, timeout=PATIENCE, context=context)
        fields = {"Authorization": f"Bearer {SECRET}", "Content-Type": "application/json", "Idempotency-Key": f"notes-{number}"}
        connection.request("POST", "/api/inject/v1", json.dumps(request), fields)
        answer = connection.getresponse()
        return answer.status, answer.read()

    def until_final(node, number):
        return wait_for(lambda: (answer := inject(node, number))[0] not in (409, 503) and answer, "a final answer")

    answers = []
    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        for number in range(10):
            [answer] = set(pool.map(until_final, nodes, [number] * len(nodes)))
            assert answer[0] == 200, answer
            answers.append(answer)
    assert inject(nodes[1], 0, "Another text.")[0] == 422
    assert inject(nodes[1], 11, expires="2001-01-01T00:00:00Z")[0] == inject(nodes[1], 12, not_before="2999-01-01T00:00:00Z")[0] == 422
    assert inject(nodes[1], "13, notes-14")[0] == 400
    wait_for(lambda: len(world.remote.by_field("Subject")) == 10, "the mail")

    later = json.loads(inject(nodes[2], 10, mailing="later", not_before=tomorrow(), priority=2)[1])["results"][0]["id"]
    terms = operator.itemgetter("mailing", "mailingKind", "notBefore", "deadline", "priority")
    asked = terms(nodes[2].json("queue", "show", later)["entry"])
    wait_for(lambda: not nodes[2].metric("chappe_messages_without_copy"), "the copy")
    wait_for(lambda: nodes[2].events(kind="reception", id=later), "the last event before the kill")

    nodes[2].kill()
    assert [until_final(nodes[number % 2], number) for number in range(10)] == answers
    receptions = [event for node in nodes for event in node.events(kind="reception", mailing="notes", mailing_kind="transactional")]
    assert len({event["id"] for event in receptions}) == 10
    world.evict(nodes[2], nodes[0])
    [holder] = wait_for(lambda: [node for node in nodes[:2] if later in node.must("queue", "ls", "-q")], "the take-over")
    assert terms(holder.json("queue", "show", later)["entry"]) == asked and "Notes 10" not in world.remote.by_field("Subject")
