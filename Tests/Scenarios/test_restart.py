"""A planned restart, as the clients see it."""

import contextlib
import signal
from pathlib import Path

from harness import HOST, PATIENCE, STRANGER, wait_for
from rawsmtp import Client


def backlog(node):
    """The number of connections that the node has not accepted."""
    rows = [line.split() for line in Path(f"/proc/{node.process.pid}/net/tcp").read_text().splitlines()]
    port_25, listening = "00000000:0019", "0A"
    return sum(int(row[4].split(":")[1], 16) for row in rows if row[1] == port_25 and row[3] == listening)


def test_a_restart_serves_a_connection_whose_proxy_header_is_late(world):
    node = world.node(f'listeners: [{{kind: mx, address: "0.0.0.0:25", proxy-protocol-from: [{HOST}]}}]')
    header = f"PROXY TCP4 {STRANGER} {node.host} 40000 25\r\n".encode()
    started = node.get("status")["startedAt"]

    with contextlib.ExitStack() as clients:

        def connect():
            return clients.enter_context(contextlib.closing(Client(25, node.host, PATIENCE, source=(HOST, 0), greeting=False)))

        def has_stopped_accepting():
            connect().close()
            return backlog(node) >= 2

        late = connect()
        wait_for(lambda: backlog(node) == 0, "the accept")
        node.process.send_signal(signal.SIGUSR2)
        wait_for(has_stopped_accepting, "the pause of the listener")
        waiting = connect()
        for client in late, waiting:
            client.send(header)
            assert client.reply().code == 220
            client.close()
    assert node.await_start().get("status")["startedAt"] != started
