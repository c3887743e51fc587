"""Erasing reaches every record of every member, and nothing that was not named."""

import json
import re

from attachments import PROGRAM
from harness import HOST, letter, store, wait_for
from test_administration import PAGE, PASSWORD, Visitor
from test_customers import load
from test_filter import with_file
from test_mail_orders import send
from test_replacement import GTUBE
from test_tenant_views import customer, usage

PERSON, OTHER = "petra@remote.example", "other@remote.example"
# The page and the suppression list are off by default. With the page, the history has subjects.
SETTINGS = f"{PAGE}\nbounces: {{suppress: true}}"


def places(node, *words):
    """The families, and the kinds of notes, that have one of the words. An envelope stores an address in two parts."""
    return {key.split(b"/")[1].decode() if family == "state" else family for family, key, value in store.records(node)
            if any(word.encode() in (key + value).lower() for word in words)}


def await_erased(nodes, *words):
    wait_for(lambda: nodes[0].run("erase", "status").returncode == 0, "the end of the erasure")
    assert not any(word in nodes[0].must("dropped", "ls", "-o", "json").lower() for word in words)

    def is_clean(node):
        # A shared message keeps the address on disk until its delivery, also in its copy on another member.
        for each in nodes:
            each.retry()
        # Without this, the dropped mail stays for 7 days.
        node.run("dropped", "purge", "--asked-by", "erasure", "--reason", "scenario")
        return not places(node, *words)

    for node in nodes:
        wait_for(lambda node=node: is_clean(node), f"a store of {node} without {words}")


def test_an_address_and_a_tenant_are_erased_also_on_a_member_that_was_down(world):
    first, second, third = nodes = world.cluster(3, SETTINGS)
    # Nothing listens for the webhooks, so their events wait.
    load(first, [each for name in ("acme", "beta", "gone") for each in customer(name, recipients=["anna"])])
    for node in nodes:
        wait_for(lambda node=node: node.get("webhooks/all?tenant=gone"), "the customers")
    world.remote.wait(send(second, "acme", PERSON.title(), subject="Diagnosis"))
    world.remote.defer()
    alone = [send(node, "acme", PERSON, subject="Diagnosis") for node in nodes]
    shared = [send(node, "acme", [PERSON, OTHER], headers={"To": OTHER}) for node in (first, third)]
    of_beta, of_gone = send(first, "beta", PERSON), [send(node, "gone", subject="Merger") for node in (first, third)]
    program = with_file("notes.exe", "application/octet-stream", PROGRAM)
    assert third.send_until_final("anna@acme.example", PERSON, content=program).accepted
    assert first.send_until_final("nobody@acme.example", PERSON).code == 550
    first.must("learn", "spam", input=letter(OTHER, [OTHER], subject=f"A prize for {PERSON}").decode())
    first.must("suppress", "add", PERSON, "--tenant", "acme", "--reason", f"{PERSON} has opted out")
    first.must("suppress", "add", "merger@remote.example", "--tenant", "gone", "--reason", "scenario")
    for aliases in {"info": PERSON}, {}:
        load(first, customer("beta", recipients=["anna"], aliases=aliases)[1:2])
    everywhere = {"envelope", "content", "ledger", "outbox", "suppress", "customers", "table"}
    wait_for(lambda: places(third, "petra") >= everywhere, "the address in each kind of record")
    wait_for(lambda: usage(first, "gone")[1] == 2, "the usage")

    beta, request = Visitor(second, "beta" * 10), {"address": PERSON, "reason": "scenario"}
    assert beta.request("POST", "/v1/erasures/address", request | {"tenant": "acme"})[0] == 403
    assert beta.request("POST", "/v1/erasures/tenant", {"tenant": "acme", "reason": "scenario"})[0] == 403
    assert beta.request("POST", "/v1/erasures/address", request)[0] == 200
    wait_for(lambda: first.events(kind="deletion", id=of_beta.id), "the end of beta's message")
    unconfirmed = first.run("erase", "address", PERSON, "--reason", "scenario").stderr
    assert "stored messages: 6" in unconfirmed and "add --yes" in unconfirmed
    assert "still exists" in first.run("erase", "tenant", "gone", "--reason", "scenario", "--yes").stderr
    assert first.json("erase", "address", "anna@acme.example", "--dry-run")["objects"] == ["domain acme.example"]

    third.stop()
    first.must("tenant", "rm", "gone", "--all")
    for words in ("address", PERSON), ("tenant", "gone"):
        erased = second.run("erase", *words, "--reason", f"request of {words[1]}", "--yes")
        assert erased.returncode == 1 and "mx3 did not answer" in erased.stderr, erased
    for node, sent in (first, alone[0]), (second, alone[1]), (first, of_gone[0]):
        wait_for(lambda node=node, sent=sent: node.events(kind="deletion", id=sent.id), "the deletion")
    wait_for(lambda: first.events(kind="amendment", id=shared[0].id), "the end of one recipient")
    world.remote.resume()
    third.start().retry()
    await_erased(nodes, "petra", "diagnosis", "merger", "gone.example")
    for node in nodes:
        for resource in "messages", f"messages?text={PERSON}", "overview/queued", "quarantine", "suppressions?tenant=acme", "customers/changes", "learning":
            answer = node.get(resource)
            assert answer and PERSON not in json.dumps(answer).lower()
    for node in nodes:
        assert node.send_until_final(PERSON, "anna@acme.example", source=HOST).code == 550

    # Later mail and a later tenant outlast another pass.
    load(first, customer("gone", recipients=["anna"]))
    assert usage(first, "gone") == [0] * 4
    first.must("suppress", "rm", PERSON, "--tenant", "acme", "--reason", "scenario")
    world.remote.defer()
    later = [send(first, name, PERSON) for name in ("acme", "gone")]
    first.run("erase", "address", "unknown@remote.example", "--reason", "scenario", "--yes")
    await_erased([first], "unknown@")
    world.remote.resume()

    def have_arrived():
        for node in nodes:
            node.retry()
        return not world.remote.missing(shared + later)

    wait_for(have_arrived, "the mail that was not erased")
    for sent in shared:
        [[recipient]] = [message.recipients for message in world.remote.arrivals(sent)]
        assert OTHER in recipient
    assert world.remote.missing(alone + of_gone + [of_beta]) == alone + of_gone + [of_beta]
    assert PERSON in first.must("explain", later[0].id) and usage(first, "gone")[1] == 1


def test_a_member_that_cannot_fetch_an_erasure_delivers_only_new_mail(world):
    first, second, third = nodes = world.cluster(3)
    first.must("delegate", "--member", first.name)
    load(first, customer("acme", recipients=["anna"])[:2])
    wait_for(lambda: third.get("domains/acme.example"), "the customers")
    world.remote.defer()
    erased, kept = (send(third, "acme", each) for each in (PERSON, OTHER))
    third.stop()
    first.run("erase", "address", PERSON, "--reason", "scenario", "--yes")
    wait_for(lambda: "erase address" in second.must("customers", "log"), "the erasure")
    # Only a delegate hands out changes.
    first.stop()
    third.start(ready=False).await_problem("may have been erased")
    world.remote.resume()
    third.retry()
    world.remote.wait(send(third, "acme"))
    assert world.remote.missing([erased, kept]) == [erased, kept]
    first.start()
    wait_for(lambda: any(node.events(kind="deletion", id=erased.id) for node in nodes), "the deletion")
    wait_for(lambda: third.retry() or not world.remote.missing([kept]), "the mail that was not erased")
    assert world.remote.missing([erased])


def test_mail_that_was_erased_by_mistake_is_recovered_only_on_purpose(world):
    [node] = world.cluster(1, SETTINGS)
    load(node, customer("acme", recipients=["anna"]))
    world.remote.defer()
    sent = send(node, "acme", [PERSON, OTHER])
    node.run("erase", "address", PERSON, "--reason", "scenario", "--yes")
    [entry] = wait_for(lambda: node.json("dropped", "ls")["entries"], "the dropped mail")
    for words in ("explain",), ("queue", "show"), ("quarantine", "show"), ("dropped", "ls"):
        assert PERSON not in node.run(*words, entry["id"]).stdout
    shown = node.must("queue", "show", sent.id, "-o", "json")
    assert OTHER in shown and PERSON not in shown, "the other recipient's mail keeps its id"
    node.run("dropped", "recover", "--all", "--reason", "scenario")
    assert [each["id"] for each in node.json("dropped", "ls")["entries"]] == [entry["id"]]
    world.remote.resume()
    node.must("dropped", "recover", "--asked-by", "erasure", "--to", PERSON, "--reason", "scenario")

    def recipients():
        node.retry()
        return [each for message in world.remote.arrivals(sent) for each in message.recipients]

    wait_for(lambda: len(recipients()) >= 2, "both parts")
    assert sorted(PERSON in each for each in recipients()) == [False, True]


def test_a_tenant_erases_neither_its_changes_nor_a_hold_nor_the_mail_of_a_moved_domain(world):
    [node] = world.cluster(1, SETTINGS + "\nfilter: {mode: on, hard-reasons: {test: quarantine}}")
    boss = "boss@acme.example"
    account = {"kind": "account", "name": boss, "tenant": "acme", "password": PASSWORD, "role": "administrator"}
    load(node, [*customer("gone", recipients=["gus"]), customer("stays", tenant="gone", recipients=["sue"])[1]])
    world.remote.defer()
    world.mailboxes.defer()
    moved = node.send_until_final("gus@gone.example")
    program = node.send_until_final("gus@gone.example", content=with_file("notes.exe", "application/octet-stream", PROGRAM))
    node.must("suppress", "add", OTHER, "--tenant", "gone", "--reason", "scenario")
    for recipients in ["gus@gone.example", "sue@stays.example"], "sue@stays.example":
        assert node.send_until_final(recipients, body=GTUBE).accepted
    load(node, [*customer("acme", recipients=["anna"]), account])
    node.must("domain", "move", "gone.example", "--to", "acme", "--same-customer")
    assert node.send_until_final(OTHER, "gus@gone.example", source=HOST).code == 550
    visitor = Visitor(node)
    visitor.log_in(boss)
    spam, dangerous = entries = json.loads(visitor.request("GET", "/v1/quarantine")[1])["entries"]
    assert [each["recipients"] for each in entries] == [["gus@gone.example"]] * 2
    assert GTUBE in visitor.request("GET", f"/v1/quarantine/{spam['id']}/preview")[1]
    everything = {"ids": node.must("quarantine", "ls", "-q").split(), "reason": "scenario"}
    assert visitor.request("POST", "/v1/quarantine/release", everything)[1].count("queuedAs") == 1
    assert len(node.must("quarantine", "ls", "--to", "sue@stays.example", "-q").split()) == 2
    node.must("tenant", "rm", "gone", "--all")
    node.run("erase", "tenant", "gone", "--reason", "scenario", "--yes")
    wait_for(lambda: node.run("erase", "status").returncode == 0, "the end of the erasure")
    assert "choose another name" in node.run("tenant", "add", "gone").stderr
    assert "the list of gone" in node.run("suppress", "rm", OTHER, "--tenant", "acme", "--reason", "scenario").stderr
    assert node.send_until_final(OTHER, "gus@gone.example", source=HOST).code == 550
    node.must("suppress", "rm", OTHER, "--tenant", "gone", "--reason", "scenario")
    send(node, "gone", OTHER)

    assert visitor.request("PATCH", "/v1/domains/acme.example", {"aliases": {"spy": PERSON}})[0] == 200
    assert node.send_until_final(PERSON, boss, port=587, login=(boss, PASSWORD)).accepted
    node.must("host", "isolate", "account", boss, "--reason", "scenario")
    wait_for(lambda: node.run("queue", "ls", "--held-by", "host", "-q").stdout.strip(), "the hold")
    for address in PERSON, boss:
        assert "ask the provider" in visitor.request("POST", "/v1/erasures/address", {"address": address, "reason": "scenario"})[1]
        wait_for(lambda: node.run("erase", "status").returncode == 0, "the end of the erasure")
    changes = node.get("customers/changes")["changes"][:3]
    assert [each["objects"] for each in changes[:2]] == [["erase address within acme"]] * 2
    assert {each["by"] for each in changes} == {f"web:{boss}"} and PERSON in json.dumps(changes[2])

    # Both erasures cover the message. Undoing the first must not undo the second.
    times = []
    for address in PERSON, boss:
        [entry] = wait_for(lambda: node.json("dropped", "ls", "--tenant", "acme")["entries"], f"the drop for {address}")
        times += re.findall(r"within acme at ([^,]+)", entry["reason"])
        node.must("dropped", "recover", "--asked-by", "erasure", "--matching", times[-1], "--reason", "scenario")
    assert len(times) == 2 and times[0] < times[1]
    assert entry["id"] in node.must("queue", "ls", "--held-by", "before-erasure", "-q")

    world.mailboxes.resume()
    node.must("quarantine", "release", dangerous["id"], "--allow-dangerous", "--reason", "scenario")

    def have_arrived():
        node.retry()
        return len(world.mailboxes.messages) == 3

    assert moved.accepted and program.accepted
    wait_for(have_arrived, "the mail of the moved domain")


def test_held_mail_that_is_recovered_is_dropped_again_if_a_later_erasure_covers_it(world):
    [node] = world.cluster(1)
    sender = "alice@demo.example"
    world.remote.defer()
    sent = node.send_until_final(PERSON, sender, source=HOST)
    wait_for(lambda: node.run("queue", "hold", sent.id, "--reason", "scenario").returncode == 0, "the hold")
    for address in PERSON, sender:
        node.run("erase", "address", address, "--reason", "scenario", "--yes")
        wait_for(lambda: node.run("erase", "status").returncode == 0, "the end of the erasure")
    [first] = node.json("dropped", "ls")["entries"]
    node.must("dropped", "recover", "--asked-by", "erasure", "--reason", "scenario")
    [second] = wait_for(lambda: node.json("dropped", "ls")["entries"], "the second drop")
    assert second["reason"] != first["reason"] and not node.run("queue", "ls", "-q").stdout.strip()
