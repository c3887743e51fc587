"""What an operator does on one node, and sees on another."""

import http.client
import json
import ssl
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import HOST, PATIENCE, STRANGER, wait_for

PASSWORD = "a long password"
PAGE = "admin: {web: {address: '0.0.0.0:8025'}}"


class Visitor:
    """Uses the web page's server over HTTPS."""

    def __init__(self, node, token=None):
        self.node = node
        self.headers = {"X-Requested-With": "chappe", "Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})

    def request(self, method, path, body=None):
        context = ssl.create_default_context(cafile=self.node.etc / "tls.crt")
        context.check_hostname = False
        connection = http.client.HTTPSConnection(self.node.host, 8025, timeout=PATIENCE, context=context)
        connection.request(method, path, body and json.dumps(body), self.headers)
        answer = connection.getresponse()
        if cookie := answer.headers["Set-Cookie"]:
            self.headers["Cookie"] = cookie.split(";")[0]
        return answer.status, answer.read().decode()

    def log_in(self, name, password=PASSWORD):
        return self.request("POST", "/login", {"name": name, "password": password})[0]


@pytest.mark.feature("Cluster")
def test_an_order_needs_the_operator_key_and_reaches_a_member_that_was_down(world):
    first, second = nodes = world.cluster(2)
    block = ("host", "block", STRANGER, "--reason", "scenario")
    key = (world.path / "operator.key").rename(world.path / "safe.key")
    refused = first.run(*block)
    assert refused.returncode > 1 and "key" in refused.stderr
    world.mailboxes.wait(first.send())

    key.rename(world.path / "operator.key")
    second.kill()
    first.run(*block)
    second.start()
    wait_for(lambda: STRANGER in str(second.get("blocks")), "the order on the returning member")
    world.settle(nodes)
    for node in nodes:
        assert node.send().code // 100 == 5
        world.mailboxes.wait(node.send(source="198.51.100.11"))


@pytest.mark.feature("Customers without files")
def test_a_tenant_changes_its_own_domain_on_all_nodes_and_no_other(world):
    token = "the-token-of-acme-in-this-scenario"
    first, second = world.cluster(2, PAGE)
    first.must("delegate")
    for name in "acme", "beta":
        first.must("tenant", "add", name)
        first.must("domain", "add", f"{name}.example", "--tenant", name, "recipients=dora", f"route={HOST}:25")
    first.must("token", "add", "portal", "--tenant", "acme", "role=administrator", f"secret={token}")
    world.mailboxes.wait(second.send_until_final("dora@acme.example"))
    assert second.send_until_final("erik@acme.example").code == 550

    tenant = Visitor(first, token)
    change = {"recipients": ["erik"]}
    assert tenant.request("PUT", "/v1/domains/acme.example", change)[0] == 200
    assert tenant.request("PUT", "/v1/domains/beta.example", change)[0] in (403, 404)
    assert [each["name"] for each in json.loads(tenant.request("GET", "/v1/domains")[1])["items"]] == ["acme.example"]
    world.mailboxes.wait(second.send_until_final("erik@acme.example"))
    assert [second.send_until_final(each).code for each in ("dora@acme.example", "erik@beta.example")] == [550, 550]


@pytest.mark.feature("Web page")
def test_the_page_finds_mail_of_another_node_and_only_an_administrator_may_hold_it(world):
    first, second = world.node(PAGE, start=False), world.node(PAGE, start=False)
    first.configure("admin: {web: {roles: {anna: administrator, vera: view}}}")
    for name in "anna", "vera":
        first.must("account", "add", name, "--no-sender", "--file", first.etc / "accounts", input=PASSWORD)
    world.unite([first, second])
    world.mailboxes.defer()
    sent = second.send(subject="Shelves for the library")
    wait_for(lambda: second.events(kind="deferral"), "the first attempt")

    visitor = Visitor(first)
    assert "<script" in visitor.request("GET", "/")[1]
    assert visitor.log_in("vera", "another password") == visitor.request("GET", "/v1/messages")[0] == 401
    assert visitor.log_in("vera") == 200
    wait_for(lambda: sent.id in visitor.request("GET", "/v1/messages?text=shelves")[1], "the message in the search")
    wait_for(lambda: sum(json.loads(visitor.request("GET", "/v1/overview/traffic?span=hour")[1])["series"]["accepted"]) == 1, "the plot")
    hold = ("POST", f"/v1/messages/{sent.id}/hold", {"reason": "scenario"})
    assert visitor.request(*hold)[0] == 403
    assert second.get("status")["queue"]["held"] == 0
    assert visitor.log_in("anna") == visitor.request(*hold)[0] == 200
    assert second.get("status")["queue"]["held"] == 1


def test_many_requests_at_once_get_the_answers_of_all_members(world):
    """A member answers only 16 calls from each other member at a time, so further calls must wait."""
    nodes = world.cluster(2)
    wait_for(lambda: nodes[0].get("quarantine")["unanswered"] == [], "the answers of both members")
    with ThreadPoolExecutor(40) as pool:
        pages = list(pool.map(nodes[0].get, ["quarantine"] * 120))
    assert [page["unanswered"] for page in pages] == [[]] * 120
