"""Delays the frames between the nodes of `spaces`, on kernels without netem too."""

import collections
import contextlib
import multiprocessing
import select
import socket
import time
from collections.abc import Iterator

import spaces

# packet(7): with this option, a frame keeps the checksum and the segmentation that are still to be done.
SOL_PACKET, PACKET_VNET_HDR, HEADER_OCTETS = 263, 15, 10
# socket(7). With the usual buffer, a burst loses frames.
SO_RCVBUFFORCE, BUFFER_OCTETS = 33, 32 << 20


def switch(wires: list[socket.socket], seconds: float) -> None:
    waiting = collections.deque[tuple[float, socket.socket, bytes]]()
    wire_of: dict[bytes, socket.socket] = {}
    while True:
        for wire in select.select(wires, [], [], max(0, waiting[0][0] - time.monotonic()) if waiting else None)[0]:
            frame, address = wire.recvfrom(1 << 17)
            if address[2] != socket.PACKET_OUTGOING:
                wire_of[frame[HEADER_OCTETS + 6:HEADER_OCTETS + 12]] = wire
                waiting.append((time.monotonic() + seconds, wire, frame))
        while waiting and waiting[0][0] <= time.monotonic():
            _, source, frame = waiting.popleft()
            known = wire_of.get(frame[HEADER_OCTETS:HEADER_OCTETS + 6])
            for wire in [known] if known else [each for each in wires if each is not source]:
                wire.send(frame)


@contextlib.contextmanager
def delayed_links(numbers: list[int], seconds: float) -> Iterator[None]:
    """Each frame between these nodes takes this long."""
    wires = []
    for number in numbers:
        wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        wire.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
        wire.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, BUFFER_OCTETS)
        spaces.run("ip", "link", "set", f"links{number}", "nomaster")
        wire.bind((f"links{number}", 3))
        wires.append(wire)
    process = multiprocessing.get_context("fork").Process(target=switch, args=(wires, seconds), daemon=True)
    process.start()
    try:
        yield
    finally:
        process.kill()
        for number in numbers:
            spaces.Spaces.plug(number, "links")
