"""Next hops that refuse the account, miscount their replies or go silent, and limits that outlast a change of members."""

import base64
import contextlib
import socket
import threading

import pytest
from harness.mail import Receiver
from harness.network import HOST, REMOTE
from harness.waiting import PATIENCE, wait_for
from rawsmtp import Talk

PORT = 2525
ROUTE = f'routes: {{default: {{smarthost: "{HOST}:{PORT}"}}}}'


class Hop(Receiver):
    """`script(talk, line)` may return the reply to a command, or to "." for the end of a message. "" is silence."""

    def __init__(self, script):
        self.script = script
        super().__init__(HOST, PORT, offers=("PIPELINING", "CHUNKING", "ENHANCEDSTATUSCODES", "AUTH PLAIN"))

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                peer, (client, _) = self.listener.accept()
                threading.Thread(target=ScriptedTalk(self, peer, client).run, daemon=True).start()


class ScriptedTalk(Talk):
    def command(self):
        line = self.until(b"\r\n")
        reply = self.sink.script(self, line.decode().strip())
        if reply is None and line.startswith(b"AUTH"):
            reply = "235 2.7.0 welcome"
        if reply is None:
            self.buffer = line.replace(b"LHLO", b"EHLO") + self.buffer
            return super().command()
        if reply:
            self.say(reply)
        return True

    def took(self, octets, by):
        if reply := self.sink.script(self, "."):
            self.say(reply)
        else:
            super().took(octets, by)


def hop(world, script=lambda talk, line: None):
    return world.cleanup.enter_context(contextlib.closing(Hop(script)))


def with_login(world, host=HOST):
    node = world.node(start=False)
    node.write("password", "first-secret\n")
    node.configure(f"""
        routes: {{default: {{smarthost: "{host}:{PORT}", tls: none, credentials: hub, allow-clear-credentials: true}}}}
        credentials: {{hub: {{user: relay, password-file: password}}}}
    """)
    return node.start()


def send(node, to="kim@remote.example"):
    sent = node.send(to, sender="anna@demo.example", source=HOST)
    assert sent.accepted, sent
    return sent


def warns(node, text):
    return any(text in problem["what"] for problem in node.get("status")["problems"])


def test_one_reply_too_many_does_not_turn_a_refusal_into_a_delivery(world):
    def script(talk, line):
        if line.startswith("RCPT"):
            talk.say("250 2.1.5 once more")
        if line == ".":
            wait_for(outcomes, "the node's record")
            return "554 5.7.1 refused"

    def outcomes():
        return [event["kind"] for event in node.events() if event["kind"] in ("delivery", "deferral")]

    hop(world, script)
    node = world.node(ROUTE)
    send(node)
    assert wait_for(outcomes, "an attempt") == ["deferral"]


@pytest.mark.parametrize("stage, reply", [
    (".", "554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException; Failed to process message"),
    ("DATA", "550 5.4.5 Daily user sending limit exceeded."),
    ("RCPT", "550 5.1.8 Access denied, bad outbound sender"),
])
def test_a_refused_account_pauses_the_route_and_bounces_nothing(world, stage, reply):
    refusals = []

    def script(talk, line):
        if line.startswith(stage):
            refusals.append(line)
            return reply

    smarthost, node = hop(world, script), with_login(world)
    mail = [send(node)]
    wait_for(lambda: warns(node, "the route is paused"), "a warning")
    mail += [send(node) for _ in range(19)]
    assert node.run("status").returncode != 0
    assert len(refusals) == 1

    smarthost.script = lambda talk, line: None
    wait_for(lambda: node.retry() or not smarthost.missing(mail), "all deliveries")
    assert smarthost.count == 20 and not node.events(kind="bounce")
    wait_for(lambda: not warns(node, "paused"), "the end of the warning")


def test_a_refused_password_rests_and_a_corrected_one_is_tried_at_once(world):
    passwords = []

    def script(talk, line):
        if line.startswith("AUTH"):
            passwords.append(base64.b64decode(line.split()[2]).split(b"\0")[2])
            return None if passwords[-1] == b"second-secret" else "535 5.7.8 wrong"

    smarthost, node = hop(world, script), with_login(world)
    mail = [send(node) for _ in range(3)]
    wait_for(lambda: node.events(kind="deferral"), "the refusal")
    node.must("reload")
    assert warns(node, "refuses the login")
    node.write("password", "second-secret\n")
    node.must("reload")
    wait_for(lambda: not smarthost.missing(mail), "all deliveries")
    assert passwords.count(b"first-secret") == 1


def test_all_destinations_share_the_rest_of_a_proxy_password(world):
    passwords = []
    listener = world.cleanup.enter_context(socket.create_server((HOST, 1080)))
    world.cleanup.callback(listener.shutdown, socket.SHUT_RDWR)

    def refuse_logins():
        with contextlib.suppress(OSError):
            while True:
                with listener.accept()[0] as peer:
                    peer.recv(16)
                    peer.sendall(b"\5\2")
                    login = peer.recv(512)
                    passwords.append(login[3 + login[1]:])
                    peer.sendall(b"\1\1")

    threading.Thread(target=refuse_logins, daemon=True).start()
    domains = [f"site{number}.example" for number in range(5)]
    for domain in domains:
        world.dns[domain] = {"A": [REMOTE]}
    node = world.node(start=False)
    node.write("password", "first-secret\n")
    node.configure(f"""
        outbound: {{addresses: {{{HOST}: {{via: "socks5://{HOST}:1080", credentials: egress}}}}}}
        credentials: {{egress: {{user: relay, password-file: password}}}}
    """)
    send(node.start(), [f"kim@{domain}" for domain in domains])
    wait_for(lambda: len(node.events(kind="deferral")) >= 5, "an attempt for each domain")
    assert passwords == [b"first-secret"] and warns(node, "the proxy")
    node.write("password", "second-secret\n")
    node.must("reload")
    wait_for(lambda: b"second-secret" in passwords, "the new password")


def test_a_login_at_microsoft_has_its_limits(world):
    world.dns["smtp.office365.com"] = {"A": [HOST]}
    smarthost, node = hop(world), with_login(world, "smtp.office365.com")
    smarthost.wait(send(node))
    [row] = node.get("destinations")["rows"]
    assert (row["connectionLimit"], [use["rate"] for use in row["rates"]]) == (3, ["30/m"])


def test_a_bounce_that_cannot_be_delivered_is_kept_and_reported(world):
    world.remote.refuse = world.mailboxes.refuse = lambda recipient: "554 5.7.1 refused"
    node = world.node()
    send(node)
    wait_for(lambda: warns(node, "bounces could not be delivered"), "a warning")
    node.kill()
    node.start()
    wait_for(lambda: warns(node, "bounces could not be delivered"), "the warning after a restart")
    world.mailboxes.resume()
    node.must("quarantine", "release", "--finding", "undeliverable bounce", "--allow-dangerous", "--yes")
    [bounce] = wait_for(lambda: world.mailboxes.messages, "the bounce")
    assert b"kim@remote.example" in bounce.content
    wait_for(lambda: not warns(node, "bounces"), "the end of the warning")


def test_a_crash_repeats_no_delivered_verp_copy(world):
    is_stuck = threading.Event()

    def script(talk, line):
        if smarthost.count == 7:
            is_stuck.set()
            return ""

    smarthost = hop(world, script)
    node = world.node(ROUTE + "\ndelivery: {verp-senders: [anna@demo.example]}")
    send(node, [f"reader{number}@remote.example" for number in range(10)])
    assert is_stuck.wait(PATIENCE)
    node.kill()
    smarthost.script = lambda talk, line: None
    node.start()
    wait_for(lambda: len({message.mail for message in smarthost.messages}) == 10, "all copies")
    assert smarthost.count == 10


@pytest.mark.parametrize("kind", ["smarthost", "lmtp"])
def test_a_kept_connection_that_has_gone_silent_is_replaced(world, kind):
    used = []

    def script(talk, line):
        if talk in used:
            return ""
        if line == ".":
            used.append(talk)

    server, node = hop(world, script), world.node(ROUTE.replace("smarthost", kind))
    server.wait(send(node))
    wait_for(lambda: node.events(kind="delivery"), "the first record")
    server.wait(send(node))
    assert server.count == 2 and not node.events(kind="deferral")


def test_the_next_holder_of_a_daily_rate_sends_what_is_left_of_it(world):
    smarthost = hop(world)
    settings = ROUTE + f"\npace: {{limits: {{{HOST}: {{connections: 2, rates: [8/d]}}}}}}"
    [old], new = world.cluster(1, settings), world.node(settings)
    for _ in range(5):
        smarthost.wait(send(old))
    world.join(new, old)
    world.settle([old, new])
    wait_for(lambda: any("sharedWith" in row for row in old.get("destinations")["rows"]), "the new shares")
    # The old member has sent more than its new share of 4.
    assert smarthost.wait(send(old)).client == new.host

    wait_for(lambda: old.metric("chappe_queue_messages") == 0, "the end of the handover")
    old.stop()
    new.run("force-leave", old.name, "--reason", "scenario", "--yes", "--even-if-alive")
    wait_for(lambda: "sharedWith" not in new.get("destinations")["rows"][0], "the eviction")
    for _ in range(2):
        smarthost.wait(send(new))
    last = send(new)
    wait_for(lambda: "the limit of 3/d" in new.run("explain", last.id).stdout, "the limit")
    assert smarthost.count == 8


def send_to_own_mx(world, node, domain):
    world.dns[domain], world.dns[f"mail.{domain}"] = {"MX": [f"10 mail.{domain}"]}, {"A": [REMOTE]}
    return node.send_until_final(f"sam@{domain}", "anna@demo.example", HOST)


def connections(node):
    return node.shell("ss", "-Htn", "state", "established", "dst", f"{REMOTE}:25").stdout.count("\n")


def test_idle_connections_for_many_domains_do_not_fill_their_one_server(world):
    node = world.node("delivery: {concurrency: {idle-reuse: 5m}}")
    for number in range(40):
        world.remote.wait(send_to_own_mx(world, node, f"shop{number}.example"))
    wait_for(lambda: 0 < connections(node) <= 21, "few connections")


def test_a_refused_connection_closes_the_idle_ones_of_other_domains(world, monkeypatch):
    node = world.node("delivery: {concurrency: {idle-reuse: 5m}}")
    world.remote.wait(send_to_own_mx(world, node, "first.example"))
    assert connections(node) == 1
    monkeypatch.setattr(Talk, "run", lambda talk: (talk.say("421 4.7.0 too many connections"), talk.peer.close()))
    assert send_to_own_mx(world, node, "second.example").accepted
    wait_for(lambda: connections(node) == 0, "the end of the idle connection")
