"""Three nodes by the provider's guide. With -rP, the run prints how long each take-over took."""

import collections
import contextlib
import itertools
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from generated.promises import TENANT, Promises, copies_at, domains_at
from generated.unattended import UnattendedSteps
from harness import wait_for
from test_etcd import problems
from test_filter import PROGRAM, with_file


@contextlib.contextmanager
def load(nodes, recipient, rate):
    """Yields the list of accepted messages."""
    accepted, end = [], threading.Event()

    def send(node):
        while not end.wait(len(nodes) / rate):
            if (sent := node.send(recipient)).accepted:
                accepted.append(sent)
            assert sent.code < 500, sent

    with ThreadPoolExecutor(len(nodes)) as pool:
        senders = [pool.submit(send, node) for node in nodes]
        try:
            yield accepted
        finally:
            end.set()
    for sender in senders:
        sender.result()


def seconds_until(conditions):
    begun = time.monotonic()

    def measure(name):
        wait_for(conditions[name], name)
        return name, round(time.monotonic() - begun, 1)

    with ThreadPoolExecutor(len(conditions)) as pool:
        return dict(pool.map(measure, conditions))


def destroy(world, steps, victim, survivor):
    """Returns the messages that waited there, and the one in its quarantine."""
    world.mailboxes.refuse = lambda recipient: "451 4.3.0 try again later" if "bob@" in recipient else None
    queued = [victim.send("bob@demo.example") for _ in range(5)]
    program = victim.send(content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    assert all(sent.accepted for sent in queued)
    wait_for(lambda: victim.name in (counts := copies_at(victim)) and not any(each["uncopied"] for each in counts.values()),
             "a copy of each message")
    victim.crash()
    victim.signal(signal.SIGKILL)
    world.mailboxes.resume()
    names = (f"after-{victim}-{number}.example" for number in itertools.count())
    print(f"seconds after the loss of {victim}:", seconds_until({
        "its mail": lambda: not world.mailboxes.missing(queued),
        "its quarantine": lambda: program.id in survivor.run("quarantine", "ls", "-q").stdout,
        "a new domain": lambda: survivor.run("domain", "add", next(names), "--tenant", TENANT, "recipients=anna").returncode == 0,
    }))
    steps.wipe(victim)
    return queued, program


@pytest.mark.feature("Fail-over")
def test_each_node_in_turn_is_destroyed_under_load_and_replaced_by_its_join_line(world, pytestconfig):
    promises = Promises(world, report=lambda rule, text: findings.append(text))
    steps, findings, quarantined, waited = UnattendedSteps(world, promises), [], set(), []
    steps.init(3)
    nodes = steps.members
    (world.path / "operator.key").unlink()
    with load(nodes, f"anna@{promises.domains[0]}", pytestconfig.getoption("rate")) as accepted:
        for victim, survivor in zip(nodes, nodes[1:] + nodes[:1], strict=True):
            queued, program = destroy(world, steps, victim, survivor)
            waited += queued
            quarantined.add(program.id)
            steps.replace(victim)
            world.settle(nodes)
            world.await_votes(nodes)
            world.await_etcd(nodes)
    wait_for(lambda: not world.mailboxes.missing(accepted), "the arrival of all accepted mail")
    wait_for(lambda: all(quarantined == set(node.run("quarantine", "ls", "-q").stdout.split()) for node in nodes), "the whole quarantine")
    assert accepted and not findings
    assert all(len(world.mailboxes.arrivals(sent)) == 1 for sent in waited)
    wait_for(lambda: all(len(domains_at(node)) >= 4 for node in nodes), "the new domains")
    assert all(not node.must("queue", "ls", "--state", "held", "-q") for node in nodes)
    wait_for(lambda: not any(map(problems, nodes)), "a healthy etcd")
    arrived = world.mailboxes.by_field("Message-ID")
    print("messages by their number of arrivals:", dict(collections.Counter(len(arrived[sent.message_id]) for sent in accepted)))
