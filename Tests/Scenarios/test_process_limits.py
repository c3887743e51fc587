"""A node that runs out of threads, open files or memory, or exits while a thread works."""

import os
import resource
import threading

from harness import HOST, REMOTE, wait_for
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


def test_a_check_of_dns_records_does_not_end_a_node_with_few_free_files(world):
    node = world.node()
    add_customer(node)
    process = node.process.pid
    usual = resource.prlimit(process, resource.RLIMIT_NOFILE)
    for count in range(2, 8):
        free = sorted(set(range(1024)) - set(map(int, os.listdir(f"/proc/{process}/fd"))))
        resource.prlimit(process, resource.RLIMIT_NOFILE, (free[count], usual[1]))
        node.get("domains/acme.example/records")
        assert node.is_running, node.log.read_text()
    resource.prlimit(process, resource.RLIMIT_NOFILE, usual)
    wait_for(lambda: node.get("domains/acme.example/records"), "the records")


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


def test_a_thread_that_uses_openssl_during_the_exit_does_not_crash_the_node(world):
    node = world.node()
    node.use_openssl_at_exit()
    assert node.stop() == 0
