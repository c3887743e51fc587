"""The warm-up of an address that all nodes use through a proxy."""

import contextlib
import socket
import socketserver
import threading

import pytest
from harness import HOST, wait_for

ADDRESS = "198.51.100.77"


class Egress(socketserver.StreamRequestHandler):
    """Connects as the PROXY header (version 2, IPv4) says."""

    def handle(self):
        header = self.rfile.read(16)
        names = self.rfile.read(int.from_bytes(header[14:], "big"))
        target = socket.inet_ntoa(names[4:8]), int.from_bytes(names[10:12], "big")
        with contextlib.suppress(OSError), socket.create_connection(target, source_address=(socket.inet_ntoa(names[:4]), 0)) as onward:
            threading.Thread(target=self.copy, args=(onward.recv, self.request), daemon=True).start()
            self.copy(self.rfile.read1, onward)

    @staticmethod
    def copy(read, to):
        with contextlib.suppress(OSError):
            while octets := read(65536):
                to.sendall(octets)
            to.shutdown(socket.SHUT_WR)


@pytest.mark.parametrize("count", [2, 3], ids=["shares", "etcd"])
def test_a_plan_of_10_sends_10(world, count):
    proxy = world.cleanup.enter_context(socketserver.ThreadingTCPServer((HOST, 2526), Egress))
    proxy.daemon_threads = True
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    world.cleanup.callback(proxy.shutdown)
    nodes = world.cluster(count, f"""
        outbound: {{addresses: {{{ADDRESS}: {{via: "proxy-v2://{HOST}:2526", warm-up: true}}}}}}
        pace: {{warm-up: {{plan: [10, 20]}}}}
    """)
    if count == 3:
        world.await_etcd(nodes)
    for _ in range(8):
        for node in nodes:
            assert node.send_until_final("carl@remote.example", "anna@demo.example", HOST).accepted

    def is_used_up(node):
        rows = [row for row in node.get("destinations?provider=mx.remote.example")["rows"] if row["source"] == ADDRESS]
        return rows and rows[0].get("warmUp") == {"rate": "10/d", "count": 10} and rows[0].get("waitsFor") and rows[0]["ready"] == 0

    wait_for(lambda: all(map(is_used_up, nodes)) and len(world.remote.messages) >= 10, "the end of the first day's mail")
    assert [message.client for message in world.remote.messages] == [ADDRESS] * 10
    assert "day 1, 10 of 10/d on all nodes" in nodes[0].must("dest", "show", "mx.remote.example")
