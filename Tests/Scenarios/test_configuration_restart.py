"""The checks of `chappe config apply --restart`, and settings that do not work."""

import json
import socket

import yaml
from harness import HOST, PATIENCE, wait_for
from harness.node import PlainDumper, merged


def apply(node, changes, *options):
    path = node.write("next.yaml", yaml.dump(merged(node.settings, changes), Dumper=PlainDumper))
    return node.run("config", "apply", path, "--restart", *options, timeout=400)


def versions(node):
    """The state lacks a member that does not answer within two seconds, so this waits for all."""

    def members():
        found = (node.get("config/state") or {}).get("members", {})
        return len(found) == len(node.world.nodes) and found

    return {name: (each["version"], each.get("failure")) for name, each in wait_for(members, "an answer of each member").items()}


def test_a_setting_that_cannot_work_is_found_before_the_switch(world):
    first, _ = world.cluster(2)
    for changes, cause in [
        (f'dns: {{forward: ["{HOST}:5399"]}}', "dns.forward"),
        ("coordinator: etcd", "coordinator"),
        (f'{{coordinator: etcd, etcd: {{endpoints: ["http://{HOST}:2399"]}}}}', "etcd"),
        (f'milters: {{signer: {{address: "{HOST}:8899"}}}}', "milter signer"),
        (f'admin: {{metrics: "{first.host}:9125"}}', "(on mx2)"),
    ]:
        done = apply(first, changes)
        assert done.returncode != 0 and cause in done.stderr and "a new setting does not work" in done.stderr, done
    assert first.get("config/state")["history"] == []
    done = apply(first, f'dns: {{stub-zones: {{corp.example: ["{HOST}"]}}}}')
    assert done.returncode == 0, done


def test_a_check_waits_for_its_proposal_and_is_refused_without_one(world):
    first, _ = world.cluster(2)

    def begin_check(version):
        client = socket.socket(socket.AF_UNIX)
        client.settimeout(PATIENCE)
        client.connect(str(first.socket))
        body = json.dumps({"schema": 1, "version": version})
        client.sendall(f"POST /v1/config/try HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n"
                       f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        return client

    def answer(client):
        with client, client.makefile("rb") as stream:
            return json.loads(stream.read().partition(b"\r\n\r\n")[2])

    assert apply(first, "").returncode == 0
    version = versions(first)["mx1"][0]
    assert apply(first, "relay: {domains: {demo.example: {recipients: [anna, carl]}}}").returncode == 0
    early, unproposed = begin_check(version), begin_check("0" * 64)
    first.must("config", "rollback")
    assert set(answer(early)["members"]) == {"mx1", "mx2"}
    assert "proposal has not reached it" in answer(unproposed)["unanswered"]["mx2"]


def test_a_failure_on_the_second_member_stops_the_change_and_undoes_it(world):
    first, _, third = nodes = world.cluster(3)
    world.await_etcd(nodes)
    assert apply(first, "").returncode == 0
    before, started = versions(first), [node.get("status")["startedAt"] for node in nodes]

    # The second member does not have the first one's address.
    done = apply(first, f'{{event-loops: 1, nodes: {{mx2: {{listeners: {{mx: {{address: "{first.host}:25"}}}}}}}}}}', "--force")
    assert done.returncode == 1 and "mx2: failed" in done.stdout and "stopped and rolled back" in done.stdout, done
    world.settle(nodes)
    assert versions(first) == before
    assert first.get("status")["startedAt"] != started[0] and third.get("status")["startedAt"] == started[2]
    for node in nodes:
        world.mailboxes.wait(node.await_start().send())

    first.must("config", "rollback")
    assert set(versions(first).values()) == {("", None)}
