"""What clients may send, and the promise of a 250."""

import ssl
import time

import pytest
import scram
from harness import HOST, PATIENCE, STRANGER, letter, wait_for
from rawsmtp import Client

PASSWORD = "a long password"


def connect(node, port=25, source=STRANGER):
    client = Client(port, node.host, PATIENCE, source=(source, 0))
    client.hello("mail.client.example")
    return client


def note(**parts):
    return letter("sam@client.example", ["anna@demo.example"], **parts)


def with_account(world, *settings):
    node = world.node(*settings, start=False)
    node.must("account", "add", "anna", "--sender", "anna@demo.example", "--file", node.etc / "accounts", input=PASSWORD)
    return node.start()


@pytest.mark.feature("Durable queue")
def test_the_250_waits_for_the_sync_and_the_mail_survives_a_kill(world):
    node = world.node()
    world.mailboxes.defer()
    all_sent = [node.send(body=f"The minutes, part {number}.") for number in range(3)]
    node.slow_disk(2)
    begun = time.monotonic()
    all_sent.append(node.send(body="The minutes, part 3."))
    assert time.monotonic() - begun >= 2
    node.kill()
    node.slow_disk(0)
    node.start()
    wait_for(lambda: node.get("status")["queue"]["deferred"] == 4, "the four messages in the queue")
    world.mailboxes.resume()
    node.retry()
    wait_for(lambda: node.get("status")["queue"]["messages"] == 0, "an empty queue")
    for number, sent in enumerate(all_sent):
        assert [each.body for each in world.mailboxes.arrivals(sent)] == [b"The minutes, part %d.\r\n" % number]


@pytest.mark.feature("No open relay")
def test_only_listed_networks_and_accounts_relay(world):
    node = with_account(world)
    outgoing = {"to": "carl@remote.example", "sender": "anna@demo.example"}
    world.mailboxes.wait(node.send("anna@demo.example"))
    for address in "carl@remote.example", "carl%remote.example@demo.example", '"carl@remote.example"@demo.example':
        assert node.send(address).code == 550, address
    assert node.send(**outgoing).code == 550
    assert node.send(**outgoing, port=587).code == 530
    assert node.send(**outgoing, port=587, login=("anna", "another password")).code == 535
    assert node.send("carl@remote.example", "bob@demo.example", port=587, login=("anna", PASSWORD)).code == 553
    world.remote.wait(node.send(**outgoing, port=587, login=("anna", PASSWORD)))
    world.remote.wait(node.send(**outgoing, source=HOST))
    assert world.remote.count == 2


@pytest.mark.feature("Limits on all input")
def test_input_is_bounded_and_a_bare_line_end_never_ends_a_message(world):
    node = world.node()
    client = connect(node, source=HOST)
    assert client.command("NOOP " + "x" * 5000).code == 500
    assert client.command(f"MAIL FROM:<anna@demo.example> SIZE={(50 << 20) + 1}").code == 552
    assert client.command("MAIL FROM:<anna@demo.example>").code == 250
    assert [client.command(f"RCPT TO:<user{number}@remote.example>").code for number in range(1001)] == [250] * 1000 + [452]
    assert node.send(headers={f"X-Note-{number}": "x" * 900 for number in range(300)}).code == 552
    assert node.send(body="x" * ((1 << 20) + 1)).code // 100 == 5

    client = connect(node)
    for command in "MAIL FROM:<sam@client.example>", "RCPT TO:<anna@demo.example>", "DATA":
        client.command(command)
    rest = b"one\n.\nMAIL FROM:<sam@client.example>\r\nRCPT TO:<bob@demo.example>\r\nDATA\r\ntwo\r\n."
    assert client.command(note(subject="Line ends") + rest).code == 250
    assert client.command("QUIT").code == 221
    [arrived] = wait_for(lambda: world.mailboxes.by_field("Subject").get("Line ends"), "the repaired message")
    assert b"one\r\n.\r\nMAIL FROM:" in arrived.body and arrived.body.endswith(b"two\r\n")
    assert world.mailboxes.faults == []


@pytest.mark.feature("SMTP")
def test_one_session_uses_the_extensions_and_the_next_hop_gets_their_parameters(world):
    node = with_account(world, "authentication: {mechanisms: null}")
    client = connect(node, 587)
    assert "AUTH" not in client.offers
    assert client.command("STARTTLS").code == 220
    client.start_tls(ssl.create_default_context(cafile=node.etc / "tls.crt"), "mx1.demo.example")
    offers = {word for line in client.hello("mail.client.example").splitlines() for word in line[4:].split()}
    assert {"PIPELINING", "SIZE", "8BITMIME", "SMTPUTF8", "CHUNKING", "DSN", "ENHANCEDSTATUSCODES", "LIMITS", "REQUIRETLS",
            "PLAIN", "LOGIN", "SCRAM-SHA-256", "SCRAM-SHA-256-PLUS"} <= offers
    reply, is_server_proven = scram.authenticate(client, "anna", PASSWORD)
    assert reply.startswith("235 2.7.0") and is_server_proven

    def submit(parameters):
        content = letter("anna@demo.example", ["jörg@remote.example"], body="Grüße aus Köln", headers={"Content-Transfer-Encoding": "8bit"})
        envelope = f"MAIL FROM:<anna@demo.example> SMTPUTF8 BODY=8BITMIME {parameters}\r\nRCPT TO:<jörg@remote.example> NOTIFY=FAILURE\r\n"
        client.send(envelope.encode() + b"BDAT 50\r\n%bBDAT %d LAST\r\n%b" % (content[:50], len(content) - 50, content[50:]))
        assert [client.reply()[:6] for _ in range(4)] == ["250 2."] * 4

    submit("ENVID=order7")
    [arrived] = wait_for(lambda: world.remote.messages, "the message")
    assert {"SMTPUTF8", "BODY=8BITMIME", "ENVID=order7"} <= set(arrived.mail.split())
    assert {"<jörg@remote.example>", "NOTIFY=FAILURE"} <= set(arrived.recipients[0].split())
    assert arrived.body.decode() == "Grüße aus Köln\r\n"

    # The next hop offers no TLS.
    submit("ENVID=order8 REQUIRETLS")
    [notice] = wait_for(lambda: world.mailboxes.messages, "the notice")
    assert b"order8" in notice.body and b"Status: 5.7." in notice.body and world.remote.count == 1
