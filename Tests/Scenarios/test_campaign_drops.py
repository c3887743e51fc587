"""Mail that the operator has dropped is not sent by a node that missed the command."""

import re

import pytest
from harness import HOST, letter, wait_for
from test_copies import await_copies, await_deferral

TEXT = "Your parcel waits at our depot, because the address on it was incomplete. " * 4


def return_alone(world, node):
    """The node reaches no member until it has delivered new mail."""
    world.cut(node)
    node.start()
    world.mailboxes.wait(node.send(source=HOST, sender="bob@demo.example"))
    world.heal()


@pytest.mark.parametrize("fault", ["kill", "freeze", "loss", "cut"])
def test_a_drop_reaches_the_queue_of_a_node_that_missed_the_whole_campaign(world, fault):
    # With these delays, the mail is due as soon as the node is back. A freeze must not fall into an attempt, which would go on.
    first, away = world.cluster(2, "" if fault == "freeze" else "delivery: {retry: {first: 1s, longest: 1s}}")
    world.mailboxes.defer()
    spam, good = [away.send(body=TEXT) for _ in range(3)], away.send()
    await_deferral(away, *spam)
    await_copies(away, [first], len(spam) + 1)
    away.freeze() if fault == "freeze" else away.kill()
    wait_for(lambda: first.sees().get(away.name) == "dead", "the death")

    sample = first.etc / "sample.eml"
    sample.write_bytes(letter("sam@client.example", ["anna@demo.example"], body=TEXT))
    added = first.run("campaign", "add", "--file", sample, "--reason", "phishing", "--ttl", "1d")
    fingerprints = re.findall(r"^(\w+:[0-9a-f]{64})", added.stdout, re.M)
    assert fingerprints, added
    for command in ("drop", "revoke"):
        for fingerprint in fingerprints:
            done = first.run("campaign", command, fingerprint, "--reason", "phishing")
            assert done.returncode in (0, 1), done

    world.mailboxes.resume()
    {"kill": away.start, "cut": lambda: return_alone(world, away), "freeze": away.thaw, "loss": lambda: world.evict(away, first)}[fault]()
    wait_for(lambda: world.mailboxes.arrivals(good) or (away.is_running and away.retry()), "the good message")
    assert world.mailboxes.missing(spam) == spam
    wait_for(lambda: len(first.json("dropped", "ls")["entries"]) == len(spam), "the drop")
    assert world.mailboxes.missing(spam) == spam
