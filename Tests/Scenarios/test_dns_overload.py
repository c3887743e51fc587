"""A gateway whose lookups have to wait. All mail is model-written."""

import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import tinydns
from harness import HOST, wait_for


class DistantResolver:
    def __init__(self, zone):
        self.zone, self.delay, self.dead = zone, 0, None
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((HOST, 5353))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            query, peer = self.socket.recvfrom(4096)
            if not self.dead or tinydns.name(self.dead) not in query.lower():
                threading.Timer(self.delay, self.socket.sendto, (tinydns.answer(query, self.zone), peer)).start()


def test_a_burst_waits_for_its_checks_but_not_for_a_dead_list(world):
    resolver = DistantResolver(world.dns)
    node = world.node(f'dns: {{forward: ["{HOST}:5353"], lookups: 16}}', start=False)
    node.environment["CHAPPE_CORES"] = "8"
    node.start()
    wait_for(lambda: {row["state"] for row in node.json("lists", "ls")["lists"]} <= {"healthy", "off"}, "the tests of the lists")
    wait_for(lambda: "event-loop-7" in node.shell("sh", "-c", f"cat /proc/{node.process.pid}/task/*/comm").stdout, "eight event loops")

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
