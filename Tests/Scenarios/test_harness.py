"""The harness does what the other scenarios rely on."""

import email.utils
import subprocess
import time
from ctypes import c_size_t
from pathlib import Path

from harness import HOST, PATIENCE, store


def test_a_new_cluster_is_healthy_and_relays_in_both_directions(world):
    first, second = world.cluster(2)
    world.mailboxes.wait(first.send("anna@demo.example"))
    world.remote.wait(second.send("sam@remote.example", "anna@demo.example", source=HOST))
    first.must("await", "healthy", "--timeout", "100s")
    first.must("status")


def test_a_new_machine_does_not_change_the_address_of_the_switch(world):
    def address():
        return subprocess.check_output(["ip", "-br", "link", "show", "mail"], text=True).split()[2]

    before = address()
    world.machine()
    assert address() == before


def test_a_wrong_clock_and_a_slow_disk_reach_the_node(world):
    node = world.node()
    node.set_clock(days=3)
    node.slow_disk(1)
    begun = time.monotonic()
    sent = node.send()
    assert time.monotonic() - begun >= 1
    stamp = world.mailboxes.wait(sent).field("Received").rpartition(";")[2]
    assert round((email.utils.parsedate_to_datetime(stamp).timestamp() - time.time()) / 86400) == 3


def test_a_store_with_a_closed_log_is_read(world, monkeypatch):
    node = world.node()
    node.stop()
    path = bytes(node.data / "queue")
    with monkeypatch.context() as writing:
        writing.setattr(store, "OPTIONS", b"track_and_verify_wals_in_manifest=true")
        close_a_log(path)
    assert ("copy", b"key", b"value") in list(store.read(path))


def close_a_log(path):
    with store.opened(path, is_writable=True) as (database, families):
        for name in "state", "copy":
            store.checked("put_cf", database, store.call("writeoptions_create"), families[name], b"key", c_size_t(3), b"value", c_size_t(5))
        # The flush closes the log, which the other family still needs. After a sync, the manifest lists it.
        store.checked("flush_cf", database, store.call("flushoptions_create"), families["state"])
        store.checked("flush_wal", database, 1)


def test_a_crashed_worker_ends_the_run(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    (tmp_path / "test_crash.py").write_text("import os\ndef test_crash(): os._exit(1)\n")
    words = [Path(__file__).with_name("run"), tmp_path, "-n", "1", "-p", "no:cacheprovider"]
    run = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert run.returncode == 1 and "test_crash" in run.stdout and "replacing crashed worker" not in run.stdout, run.stdout
