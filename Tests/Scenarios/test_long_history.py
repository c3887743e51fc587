"""From 256 tables of history on, the node reads their files without RocksDB."""

import struct
import time

import ledgerfill

TABLES = 300


def test_a_long_history_explains_old_and_new_mail(world):
    start = int(time.time() - 86_400) * 1000
    ids = [(start + 1000 * number) << 80 for number in range(TABLES)]

    def line(id, later, kind):
        moment = (id >> 80) + later
        text = time.strftime(f'\1{{"at":"%FT%T.000+00:00","kind":"{kind}"}}', time.gmtime(moment // 1000))
        return id.to_bytes(16, "big") + struct.pack(">QI", moment, 0), text.encode()

    def kinds(id):
        return [each["kind"] for each in node.get(f"explain/{id}")["events"]]

    node = world.node()
    node.stop()
    # Each message is delivered 100 tables after its first attempt.
    ledgerfill.fill(str(node.data / "queue"), (
        [line(id, 0, "deferral"), *([line(ids[number - 100], 100_000, "delivery")] if number >= 100 else [])] for number, id in enumerate(ids)))
    node.start()
    for number, expected in (0, ["deferral", "delivery"]), (150, ["deferral", "delivery"]), (TABLES - 1, ["deferral"]):
        assert kinds("".join("0123456789ABCDEFGHJKMNPQRSTVWXYZ"[ids[number] >> shift & 31] for shift in range(125, -1, -5))) == expected
    sent = node.send("anna@demo.example")
    world.mailboxes.wait(sent)
    assert kinds(sent.id)[0] == "reception"
    assert len(list((node.data / "queue").glob("*.sst"))) >= TABLES
