"""A node that runs out of threads, open files or memory, or exits while a thread works; and how it gets its memory."""

import base64
import contextlib
import ctypes
import email
import email.policy
import io
import itertools
import os
import random
import re
import resource
import smtplib
import threading
import zipfile
from pathlib import Path

import pytest
from harness import HOST, PATIENCE, REMOTE, mail, wait_for
from nodeprocess import program
from test_webhooks_and_usage import Endpoint, add_customer, send


def test_a_webhook_waits_for_a_thread(world):
    node = world.node()
    add_customer(node)
    endpoint = Endpoint(world, node)
    node.refuse_threads(True)
    sent = send(node, 1)
    wait_for(lambda: "raise the limit of threads" in node.log.read_text(), "the warning")
    assert not endpoint.messages("accepted")
    node.refuse_threads(False)
    wait_for(lambda: endpoint.messages("accepted") == sent, "the event")


def test_a_node_stops_while_a_webhook_waits_for_a_thread(world):
    node = world.node()
    add_customer(node)
    endpoint = Endpoint(world, node)
    node.refuse_threads(True)
    sent = send(node, 1)
    wait_for(lambda: "raise the limit of threads" in node.log.read_text(), "the warning")
    assert node.stop() == 0, node.log.read_text()
    node.refuse_threads(False)
    node.start()
    wait_for(lambda: endpoint.messages("accepted") == sent, "the event")


def test_the_store_and_a_new_cluster_wait_for_threads(world):
    node = world.node()
    node.refuse_threads(True)
    assert "limit of threads" in node.run("init", "--name", node.name, "--address", node.link).stderr
    node.refuse_writes()
    assert not node.send().accepted
    node.refuse_writes(False)
    node.await_problem("the system refuses further threads")
    node.refuse_threads(False)
    world.mailboxes.wait(node.send_until_final())
    node.must("init", "--name", node.name, "--address", node.link)


@contextlib.contextmanager
def free_files(node, count):
    process = node.process.pid
    usual = resource.prlimit(process, resource.RLIMIT_NOFILE)
    free = sorted(set(range(1024)) - set(map(int, os.listdir(f"/proc/{process}/fd"))))
    resource.prlimit(process, resource.RLIMIT_NOFILE, (free[count], usual[1]))
    try:
        yield
    finally:
        resource.prlimit(process, resource.RLIMIT_NOFILE, usual)


def test_a_check_of_dns_records_does_not_end_a_node_with_few_free_files(world):
    node = world.node()
    add_customer(node)
    for count in range(2, 8):
        with free_files(node, count):
            node.get("domains/acme.example/records")
            assert node.is_running, node.log.read_text()
    wait_for(lambda: node.get("domains/acme.example/records"), "the records")


def test_a_node_without_free_files_does_not_call_its_store_damaged(world):
    node = world.node()

    def verification():
        with free_files(node, 1):
            return node.run("store", "verify").stdout

    wait_for(lambda: "Too many open files" in verification(), "the failure")
    assert "no damage found" in node.must("store", "verify")


def test_a_repair_with_few_free_files_leaves_nothing_out(world):
    node = world.node()
    world.mailboxes.defer()
    # Each start writes tables and a blob file.
    for number in range(12):
        assert node.send_until_final(body=base64.encodebytes(random.Random(number).randbytes(30_000)).decode()).accepted
        node.stop()
        node.start()
    node.stop()

    def run(limit, *words):
        return node.shell("prlimit", f"--nofile={limit}", program("chappe"), "store", *words, node.data / "queue")

    for limit in itertools.count(5):
        done = run(limit, "repair", "--yes", "--into", world.path / f"new{limit}")
        if done.stdout:
            break
        assert "Too many open files" in done.stderr and "damaged" not in done.stderr, done.stderr
    assert done.returncode == 0 and done.stdout.startswith("12 messages can be read"), done.stdout
    assert run("8:1024", "count").stdout == "12\n"
    assert run("8:1024", "repair", "--yes").stdout.startswith("12 messages can be read")


def test_the_status_names_unused_cores_and_a_limit_of_files_that_is_enough(world):
    node = world.node(start=False)
    node.environment["CHAPPE_CORES"] = "16"
    node.wrapper = ["prlimit", "--nofile=256"]
    node.start()
    node.await_problem("uses only 8 of 16 cores")
    advised = re.search(r"(\d+) open files", node.log.read_text())[1]
    node.stop()
    node.log.write_text("")
    node.wrapper = ["prlimit", f"--nofile={advised}"]
    node.start()
    assert "LimitNOFILE" not in node.log.read_text()


def test_idle_clients_leave_open_files_to_the_store_and_to_deliveries(world):
    node = world.node(start=False)
    node.wrapper = ["prlimit", "--nofile=400"]
    node.start()
    with contextlib.ExitStack() as sessions:
        first = sessions.enter_context(smtplib.SMTP(node.host, 25, "client.example", PATIENCE, (HOST, 0)))
        with pytest.raises(smtplib.SMTPConnectError, match="mx1.demo.example Too many connections"):
            for _ in range(300):
                sessions.enter_context(contextlib.closing(smtplib.SMTP(node.host, 25, "client.example", PATIENCE, (HOST, 0))))
        first.sendmail("anna@demo.example", ["bob@demo.example"], mail.letter("anna@demo.example", ["bob@demo.example"]))
        wait_for(lambda: world.mailboxes.messages, "the delivery")


def test_large_mail_waits_for_memory_while_small_and_incoming_mail_passes(world):
    node = world.node(start=False)
    node.memory_limit = 512 << 20
    node.start()
    domains = [f"shop{number}.example" for number in range(45)]
    for domain in domains:
        world.dns[domain] = {"A": [REMOTE]}
    goes_on = threading.Event()
    world.cleanup.callback(goes_on.set)

    def stall(recipient):
        if "slow@" in recipient:
            goes_on.wait()

    world.remote.refuse = stall
    body = "\n".join(f"Article {number:5} of our catalogue is in stock." for number in range(8000))
    large = node.send_until_final([f"slow@{domain}" for domain in domains], "anna@demo.example", HOST, body=body)
    node.await_problem("wait for memory until others have been sent: 11")
    wait_for(lambda: node.metric("chappe_queue_waiting_for_memory_entries") == 11, "the metric")
    assert "waits behind other large messages" in node.must("queue", "show", large.id)
    world.mailboxes.wait(node.send_until_final(body=body))
    world.remote.wait(node.send_until_final("sam@remote.example", "anna@demo.example", HOST))
    goes_on.set()
    wait_for(lambda: len(world.remote.arrivals(large)) == len(domains), "all large messages")
    assert not node.events(kind="deferral")


def page_faults(node, thread):
    tasks = Path(f"/proc/{node.process.pid}/task").iterdir()
    return next(int((task / "stat").read_text().split()[9]) for task in tasks if (task / "comm").read_text() == f"{thread}\n")


@contextlib.contextmanager
def without_huge_pages():
    """With huge pages, any thread has few page faults. Child processes inherit PR_SET_THP_DISABLE."""
    assert ctypes.CDLL(None).prctl(41, 1, 0, 0, 0) == 0
    try:
        yield
    finally:
        ctypes.CDLL(None).prctl(41, 0, 0, 0, 0)


def test_the_writer_of_the_store_gets_memory_that_is_already_mapped(world):
    with without_huge_pages():
        node = world.node()
    body = base64.encodebytes(random.Random(1).randbytes(150_000)).decode()

    def send_all(count):
        for _ in range(count):
            assert node.send_until_final(body=body).accepted
        return page_faults(node, "store-writer"), page_faults(node, "store-memory")

    before, after = send_all(15), send_all(60)
    assert after[0] - before[0] < 60 * len(body) / resource.getpagesize() / 4
    assert after[1] > before[1]


def heap_kibibytes(node, flag=""):
    """The anonymous memory in the mappings that have this flag."""
    mappings = re.findall(r"^Anonymous: +(\d+).*?^VmFlags:([^\n]*)", Path(f"/proc/{node.process.pid}/smaps").read_text(), re.M | re.S)
    return sum(int(size) for size, flags in mappings if flag in flags)


def test_the_heap_asks_for_huge_pages_and_shrinks_after_a_burst(world):
    node = world.node()
    if Path("/sys/kernel/mm/transparent_hugepage").exists():
        assert heap_kibibytes(node, " hg") > 2000
    before = heap_kibibytes(node)
    with contextlib.ExitStack() as sessions:
        for _ in range(800):
            client = sessions.enter_context(contextlib.closing(smtplib.SMTP(node.host, 25, "client.example", PATIENCE, (HOST, 0))))
            client.ehlo()
            client.mail("anna@demo.example")
            client.rcpt("bob@demo.example")
            assert client.docmd("DATA")[0] == 354
            client.send(b"Subject: Unfinished\r\n\r\n" + (b"x" * 78 + b"\r\n") * 2500)
        wait_for(lambda: heap_kibibytes(node) > before + 120_000, "the memory for the messages")
        peak = heap_kibibytes(node)
    wait_for(lambda: heap_kibibytes(node) < peak - 50_000, "the return of the memory", 30 + PATIENCE)


def test_the_heap_reserves_no_addresses_if_they_are_limited(world):
    node = world.node(start=False)
    node.wrapper = ["prlimit", f"--data={1 << 40}"]
    node.start()
    assert heap_kibibytes(node, " hg") == 0


def test_an_inspection_process_gives_the_memory_of_a_large_file_back(world):
    node = world.node()
    message = email.message_from_bytes(mail.letter("sam@client.example", ["anna@demo.example"]), policy=email.policy.SMTP)
    with zipfile.ZipFile(archive := io.BytesIO(), "w") as stored:
        stored.writestr("notes.txt", b"notes\n" * 2_000_000)
    message.add_attachment(archive.getvalue(), "application", "zip", filename="notes.zip")
    node.send_until_final(content=message.as_bytes())
    children = " ".join(path.read_text() for path in Path(f"/proc/{node.process.pid}/task").glob("*/children")).split()
    worker, = (child for child in children if "--inspect-files" in Path(f"/proc/{child}/cmdline").read_text())

    def freed_kibibytes():
        status = dict(line.split()[:2] for line in Path(f"/proc/{worker}/status").read_text().splitlines() if line.startswith("Vm"))
        return int(status["VmPeak:"]) - int(status["VmSize:"])

    wait_for(lambda: freed_kibibytes() > 10_000, "the return of the memory")


def test_a_thread_that_uses_openssl_during_the_exit_does_not_crash_the_node(world):
    node = world.node()
    node.use_openssl_at_exit()
    assert node.stop() == 0
