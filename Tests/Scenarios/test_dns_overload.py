"""A gateway whose lookups have to wait. All mail is model-written."""

import smtplib
import socket
import struct
import threading
from concurrent.futures import ThreadPoolExecutor

import tinydns
import yaml
from harness import HOST, PATIENCE, STRANGER, letter, wait_for
from harness.node import PlainDumper, merged
from spaces import run
from test_mailings import add_customer, submit

SO_TIMESTAMP = 29  # socket(7)


class DistantResolver:
    def __init__(self, zone):
        self.zone, self.delay, self.dead, self.dropped_at = zone, 0, None, []
        # Only queries with this text are delayed.
        self.distant, self.delayed = b"", set()
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        self.socket.bind((HOST, 5353))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, [(_, _, arrival)], _, peer = self.socket.recvmsg(4096, 64)
            if b"-dead" not in query and (not self.dead or tinydns.name(self.dead) not in query.lower()):
                is_distant = self.distant in query.lower()
                self.delayed.update([query[12:].lower()] * is_distant)
                threading.Timer(self.delay * is_distant, self.socket.sendto, (tinydns.answer(query, self.zone), peer)).start()
            else:
                seconds, microseconds = struct.unpack("ll", arrival)
                self.dropped_at.append(seconds + microseconds / 1e6)


def test_a_burst_waits_for_its_checks_but_not_for_a_dead_list(world):
    resolver = DistantResolver(world.dns)
    node = world.node(f'dns: {{forward: ["{HOST}:5353"], lookups: 16}}', start=False)
    node.environment["CHAPPE_CORES"] = "8"
    node.start()
    wait_for(lambda: {row["state"] for row in node.json("lists", "ls")["lists"]} <= {"healthy", "off"}, "the tests of the lists")
    wait_for(lambda: "event-loop-5" in node.shell("sh", "-c", f"cat /proc/{node.process.pid}/task/*/comm").stdout, "six event loops")

    def decision(number):
        sent = node.send_until_final(body="\n".join(f"https://site{number}-{link}.example/" for link in range(19)))
        return wait_for(lambda: [each for each in node.events(id=sent.id) if "score" in each], f"the decision about {sent}")[0]

    # The 76 lookups of each message take longer than the timeout of the lists, also if the messages run one by one.
    resolver.delay, resolver.dead = 0.6, "psbl.surriel.com"
    with ThreadPoolExecutor() as pool:
        for each in pool.map(decision, range(2)):
            assert "spf=pass" in str(each["authentication"])
            assert [line for line in each["not_checked"] if "list." in line] == ["list.psbl: no answer from DNS"]
    wait_for(lambda: node.metric("chappe_dns_overloaded_total"), "the metric")


def test_a_full_filter_refuses_strangers_at_the_greeting_and_checks_all_waiting_mail(world):
    resolver = DistantResolver(world.dns)
    run("ip", "route", "add", "local", "198.18.0.0/16", "dev", "lo")
    world.dns["client.example"]["TXT"] = ["v=spf1 ip4:198.0.0.0/8 -all"]
    node = world.node(f'dns: {{forward: ["{HOST}:5353"], lookups: 16}}', start=False)
    node.environment["CHAPPE_CORES"] = "2"
    node.start()

    def connect(source):
        client = smtplib.SMTP(local_hostname="mail.client.example", timeout=4 * PATIENCE, source_address=(source, 0))
        return client, client.connect(node.host)

    def greeting(source):
        client, reply = connect(source)
        client.close()
        return reply

    # 100 messages are checked at once, and 512 may wait.
    clients = [connect(f"198.18.{number % 100}.1")[0] for number in range(750)]
    for client in clients:
        client.ehlo(), client.mail("sam@client.example"), client.rcpt("anna@demo.example")
        assert client.docmd("DATA")[0] == 354
    letters = [letter(f"sam@{number}.client.example", ["anna@demo.example"]) for number in range(len(clients))]
    resolver.delay = 0.6
    for client, content in zip(clients, letters, strict=True):
        client.send(content + b"\r\n.\r\n")
    wait_for(lambda: greeting(STRANGER) == (421, b"4.3.2 mx1.demo.example System overloaded, try later"), "the refusal")
    assert greeting(HOST)[0] == 220

    resolver.delay = 0
    assert {client.getreply()[0] for client in clients} == {250}
    wait_for(lambda: sum("spf=pass" in str(each.get("authentication")) for each in node.events()) == len(clients), "SPF results for all")
    assert greeting(STRANGER)[0] == 220


def test_a_mailing_to_dead_domains_costs_other_mail_no_check_and_no_attempt(world):
    resolver = DistantResolver(world.dns)
    node = world.node(f'dns: {{forward: ["{HOST}:5353"]}}', start=False)
    node.environment["CHAPPE_CORES"] = "2"
    add_customer(node.start())
    for batch in range(16):
        assert submit(node, [f"carl@{batch}-{number}-dead.example" for number in range(100)]).accepted
    wait_for(lambda: len(resolver.dropped_at) > 1500, "a full resolver")

    outgoing, incoming = node.send("carl@remote.example", "anna@demo.example", source=HOST), node.send()
    world.remote.wait(outgoing)
    assert "spf=pass" in str(wait_for(lambda: node.events(id=incoming.id, kind="reception"), "the reception"))


def test_the_slow_lookups_of_one_tenant_do_not_delay_other_mail(world):
    resolver = DistantResolver(world.dns)
    node = world.node(f'dns: {{forward: ["{HOST}:5353"], lookups: 16}}')
    add_customer(node)
    wait_for(lambda: {row["state"] for row in node.json("lists", "ls")["lists"]} <= {"healthy", "off"}, "the tests of the lists")
    resolver.distant, resolver.delay, resolver.delayed = b"slow", 0.8, set()
    bodies = ["\n".join(f"https://slow{number}-{link}.example/" for link in range(19)) for number in range(16)]
    with ThreadPoolExecutor(len(bodies)) as pool:
        burst = [pool.submit(submit, node, body=body) for body in bodies]
        try:
            node.await_problem("the DNS resolver is overloaded")
            before = len(resolver.delayed)
            other = node.send(body="See https://quick.example/")
            meanwhile = len(resolver.delayed) - before
        finally:
            resolver.delay = 0
    assert other.accepted and all(each.result().accepted for each in burst)
    assert meanwhile < (len(resolver.delayed) - before) / 2
    reception = wait_for(lambda: node.events(id=other.id, kind="reception"), "the reception")[0]
    assert "spf=pass" in str(reception) and "list." not in str(reception.get("not_checked"))


def test_a_refused_proposal_does_not_shorten_the_wait_for_the_forwarder(world):
    resolver = DistantResolver(world.dns)
    (node,) = world.cluster(1, f'dns: {{forward: ["{HOST}:5353"]}}')
    # The scenario's network has no way to the root servers.
    proposal = node.write("next.yaml", yaml.dump(merged(node.settings, "dns: {forward: []}"), Dumper=PlainDumper))
    done = node.run("config", "apply", proposal, "--restart")
    assert done.returncode != 0 and "dns.forward: a test lookup" in done.stderr, done

    # The quick answers for the includes bring the timeout down to its minimum.
    for number in range(9):
        world.dns[f"step{number}.example"] = {"A": [STRANGER], "TXT": [f"v=spf1 include:step{number + 1}.example -all"]}
    resolver.dead = "step9.example"
    node.send(sender="sam@step0.example", body="\n".join(f"https://site{link}.example/" for link in range(19)))
    wait_for(lambda: len(resolver.dropped_at) > 1, "a repeated query")
    assert resolver.dropped_at[1] - resolver.dropped_at[0] > 0.7


def test_status_has_one_warning_if_dns_is_down_from_the_start(world):
    node = world.node(f'dns: {{forward: ["{HOST}:5353"]}}')
    with ThreadPoolExecutor(10) as pool:
        assert all(sent.accepted for sent in pool.map(lambda _: node.send_until_final(), range(20)))
    assert node.await_problem("DNS lookups fail").count("SPF") == 1
