"""What a provider tells its customers, and what it bills."""

import base64
import collections
import hmac
import http.server
import json
import threading
import time

from harness import HOST, wait_for

SECRET = b"a key of twenty-four bytes"
Request = collections.namedtuple("Request", "at id status size events is_signed")


class Endpoint(http.server.ThreadingHTTPServer):
    """Answers 413 above `limit`, and 503 with Retry-After while it is down."""

    RETRY_AFTER = 3

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            server, fields = self.server, self.headers
            body = self.rfile.read(int(fields["Content-Length"]))
            status = 503 if server.is_down else 413 if len(body) > server.limit else 200
            code = hmac.digest(SECRET, f"{fields['webhook-id']}.{fields['webhook-timestamp']}.".encode() + body, "sha256")
            is_signed = fields["webhook-signature"] == "v1," + base64.b64encode(code).decode()
            server.requests.append(Request(time.monotonic(), fields["webhook-id"], status, len(body), json.loads(body)["data"], is_signed))
            self.send_response_only(status)
            if status == 503:
                self.send_header("Retry-After", server.RETRY_AFTER)
            self.send_header("Content-Length", 0)
            self.end_headers()

    def __init__(self, world, node, owner=("--tenant", "acme")):
        super().__init__((HOST, 8080), self.Handler)
        self.requests, self.is_down, self.limit = [], False, 102_400
        threading.Thread(target=self.serve_forever, daemon=True).start()
        world.cleanup.enter_context(self)
        world.cleanup.callback(self.shutdown)
        secret = "secret=whsec_" + base64.b64encode(SECRET).decode()
        node.must("webhook", "add", "shop", *owner, f"url=http://{HOST}:8080/", "internal=true", secret)

    def taken(self):
        return [event for each in self.requests if each.status == 200 for event in each.events]

    def messages(self, kind):
        """The queue ids in the events of this type that it has taken."""
        return {event["data"]["id"] for event in self.taken() if event["type"] == kind}


def add_customer(node):
    node.must("tenant", "add", "acme")
    node.must("domain", "add", "acme.example", "--tenant", "acme", f"route={HOST}", "recipients=anna")


def send(node, count):
    """The queue ids. As a real sender does, it repeats mail that gets 451."""
    return {wait_for(lambda: (sent := node.send("anna@acme.example")).accepted and sent.id, "acceptance") for _ in range(count)}


def received(node):
    return sum(row["counts"]["received"] for row in node.get("usage?from=2000-01-01")["rows"])


def test_a_backlog_reaches_an_endpoint_that_takes_only_small_requests(world):
    node = world.node("events: {webhook-backlog: 1000}")
    add_customer(node)
    endpoint = Endpoint(world, node)
    endpoint.is_down, endpoint.limit = True, 20_000
    ids = send(node, 250)
    alert = {"kind": "webhook", "subjects": ["acme/shop"]}
    wait_for(lambda: alert in [each.get("alert") for each in node.get("status")["problems"]], "the alert at half of the limit")
    wait_for(lambda: len(endpoint.requests) >= 2, "a retry")
    assert endpoint.requests[1].at - endpoint.requests[0].at >= Endpoint.RETRY_AFTER
    node.kill()
    node.configure("events: {webhook-backlog: 100}")
    node.start()
    assert "above 1000 " in node.await_problem("the lower `events.webhook-backlog` applies")
    endpoint.is_down = False
    wait_for(lambda: endpoint.messages("accepted") == ids and endpoint.messages("delivered") == ids, "all events")
    statuses = collections.Counter(each.status for each in endpoint.requests)
    assert len({each.id for each in endpoint.requests[: statuses[503] + 1]}) == 1
    assert 1 <= statuses[413] <= 3
    assert node.metric("chappe_webhook_events_dropped_total") == 0
    assert all(each.is_signed and each.size <= 64_000 for each in endpoint.requests)


def test_usage_outlasts_a_snapshot_a_lost_disk_and_a_leave(world):
    first, second, third = nodes = world.cluster(3)
    world.await_etcd(nodes)
    first.must("delegate")
    add_customer(first)
    send(second, 5)
    wait_for(lambda: received(second) == 5, "the first counts")
    send(second, 1)
    snapshot = second.snapshot()
    send(second, 9)
    wait_for(lambda: received(first) == 15, "the counts of the second node")

    second.revert(snapshot)
    second.start()
    world.settle(nodes)
    send(second, 1)
    received(second)
    assert received(first) >= 15
    wait_for(lambda: [received(node) for node in nodes] == [16] * 3, "the same usage on all nodes")

    second.wipe()
    world.evict(second, first)
    send(third, 2)
    third.must("leave", "--reason", "scenario")
    assert received(first) == 18


def wait_for_copies(nodes, count):
    def total(name):
        return sum(node.metric(f"chappe_webhook_events_{name}") for node in nodes)

    wait_for(lambda: total("waiting") >= count and total("uncopied") == 0, f"{count} events with a copy")


def test_waiting_events_outlast_two_lost_disks_and_keep_their_ids(world):
    nodes = world.cluster(3)
    world.await_etcd(nodes)
    add_customer(nodes[0])
    endpoint = Endpoint(world, nodes[0])
    endpoint.is_down = True
    ids = send(nodes[0], 20)
    wait_for(lambda: endpoint.requests and received(nodes[1]) == 20, "a request, and the usage")
    wait_for(lambda: nodes[0].get("status")["queue"]["messages"] == 0, "the deliveries")
    for _ in range(2):
        wait_for_copies(nodes, 40)
        owner = max(nodes, key=lambda node: node.metric("chappe_webhook_events_waiting"))
        owner.wipe()
        nodes.remove(owner)
    endpoint.is_down = False
    wait_for(lambda: endpoint.messages("accepted") == ids and endpoint.messages("delivered") == ids, "all events")
    assert endpoint.requests[0].id in {each.id for each in endpoint.requests if each.status == 200}
    assert received(nodes[0]) == 20


def test_a_listed_address_is_one_event_for_all_members_and_across_a_restart(world):
    addresses = ["192.0.2.11", "192.0.2.12"]
    nodes = world.cluster(2, {"outbound": {"addresses": addresses, "watch": {"lists": ["zen"]}}})
    endpoint = Endpoint(world, nodes[0], owner=())
    for node in nodes:
        for address in addresses:
            node.shell("ip", "address", "add", address, "dev", "lo").check_returncode()
        node.must("reload")

    def announce(address):
        world.dns[".".join(reversed(address.split("."))) + ".zen.spamhaus.org"] = {"A": ["127.0.0.2"]}
        wait_for(lambda: nodes[0].get(f"sources/check?address={address}")
                 and all(node.events(address=address, state="listed") for node in nodes), "the listing")
        wait_for(lambda: address in [event["data"]["address"] for event in endpoint.taken()], "the event")
        wait_for(lambda: not any(node.metric("chappe_webhook_events_waiting") for node in nodes), "empty outboxes")

    announce(addresses[0])
    nodes[0].stop()
    nodes[0].start()
    world.settle(nodes)
    announce(addresses[1])
    assert [event["data"]["address"] for event in endpoint.taken()] == addresses


def test_mail_without_its_required_copy_is_neither_billed_nor_announced(world):
    owner, holder = world.cluster(2, "copies: require")
    owner.must("delegate")
    add_customer(owner)
    endpoint = Endpoint(world, owner)
    ids = send(owner, 1)
    holder.freeze()
    assert owner.send("anna@acme.example").code == 451
    holder.thaw()
    owner.kill()
    owner.start()
    ids |= send(owner, 1)
    wait_for(lambda: endpoint.messages("delivered") >= ids, "the events of the accepted mail")
    assert endpoint.messages("accepted") == ids
    assert received(owner) == 2
