"""The header fields of a message decide its turn, and which orders apply to it."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import HOST, wait_for
from test_administration import PAGE, Visitor
from test_customers import load
from test_mail_orders import await_reason, customers, send


@pytest.mark.feature("Mailings")
def test_a_reset_passes_a_newsletter_whose_pause_holds_on_all_nodes(world):
    first, second = nodes = customers(world, "pace: {per-node: true, limits: {default: {rates: [2/s]}}}")
    first.must("mailing", "set", "spring", "--tenant", "acme", "paused=true")
    wait_for(lambda: second.get("mailings/spring?tenant=acme"), "the order on the second node")
    fields = {"X-Mailing": "spring", "X-Mail-Kind": "bulk"}
    news = [send(first, "acme", headers=fields) for _ in range(60)] + [send(second, "acme", headers=fields)]
    await_reason(second, news[-1], "the mailing spring is paused")
    for node in nodes:
        world.remote.wait(send(node, "beta", headers=fields))
        world.remote.wait(send(node, "acme", headers={"X-Campaign": "autumn"}))
    assert world.remote.missing(news) == news

    first.must("mailing", "set", "spring", "--tenant", "acme", "paused=false")
    world.remote.wait(news[0])
    world.remote.wait(send(first, "acme", headers={"X-Mail-Kind": "transactional"}))
    assert world.remote.missing(news[:-1])

    first.must("mailing", "set", "spring", "--tenant", "acme", "cancelled=true")
    wait_for(lambda: first.get("status")["queue"]["messages"] == 0, "an empty queue")
    wait_for(lambda: first.events(by="cancellation"), "the event")
    assert world.remote.missing(news[:-1])

    refused = first.send_until_final("eve@remote.example", "anna@acme.example", source=HOST, headers=fields)
    assert not refused.accepted and "The mailing of this message is cancelled" in str(refused), refused
    world.remote.wait(send(first, "beta", headers=fields))


@pytest.mark.feature("Mailings")
def test_a_patch_keeps_the_other_fields_and_obeys_the_tenant_in_the_query(world):
    first, second = nodes = customers(world, PAGE)
    load(first, [{"kind": "token", "name": "ops", "role": "administrator", "secret": "ops" * 12},
                 {"kind": "token", "name": "panel", "tenant": "acme", "role": "administrator", "secret": "acme" * 10}])
    wait_for(lambda: second.get("tokens/panel?tenant=acme") and second.get("tokens/ops"), "the tokens on the second node")
    provider, tenant = Visitor(second, "ops" * 12), Visitor(second, "acme" * 10)

    def change(who, method, path, **fields):
        status, text = who.request(method, f"/v1/{path}", fields)
        return json.loads(text) if status == 200 else status

    assert change(provider, "PUT", "mailings/spring?tenant=acme", pool="default")["tenant"] == "acme"
    for method in "PUT", "PATCH":
        assert change(provider, method, "mailings/spring?tenant=acme", tenant="beta") == 400
        assert change(tenant, method, "mailings/spring?tenant=beta", paused=True) == 403
    status, text = tenant.request("DELETE", "/v1/mailings/spring")
    assert status == 403 and "has given the order" in text
    assert change(tenant, "PATCH", "mailings/spring", paused=True)["pool"] == "default"
    order = change(provider, "PATCH", "mailings/spring?tenant=acme", pool=None)
    assert order["paused"] and "pool" not in order
    assert change(tenant, "PATCH", "tenants/acme", paused=False) == 403

    sent = send(second, "acme", headers={"X-Mailing": "spring"})
    for label, ids in ("spring", [sent.id]), ("autumn", []):
        assert [each["id"] for each in second.get(f"overview/queued?mailing={label}")["entries"]] == ids

    def add_alias(number):
        return change(Visitor(nodes[number % 2], "acme" * 10), "PATCH", "domains/acme.example", aliases={f"a{number}": "anna"})

    with ThreadPoolExecutor(8) as pool:
        assert all(isinstance(each, dict) for each in pool.map(add_alias, range(8)))
    assert sorted(change(tenant, "PATCH", "domains/acme.example", aliases={"a0": None})["aliases"]) == [f"a{each}" for each in range(1, 8)]

    second.must("mailing", "set", "spring", "--tenant", "acme", "paused=true")
    assert change(tenant, "PATCH", "mailings/spring", paused=False) == 403
    first.must("tenant", "set", "acme", "suspended=true")
    wait_for(lambda: "customer is suspended" in tenant.request("GET", "/v1/mailings")[1], "the reason of the refusal")
