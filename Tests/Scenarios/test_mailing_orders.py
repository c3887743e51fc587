"""The header fields of a message decide its turn, and which orders apply to it."""

import pytest
from harness import HOST, wait_for
from test_mail_orders import await_reason, customers, send


@pytest.mark.feature("Mailings")
def test_a_reset_passes_a_newsletter_whose_pause_holds_on_all_nodes(world):
    first, second = nodes = customers(world, "pace: {per-node: true, limits: {default: {rates: [2/s]}}}")
    first.must("mailing", "set", "spring", "--tenant", "acme", "paused=true")
    wait_for(lambda: second.get("mailings/spring?tenant=acme"), "the order on the second node")
    fields = {"X-Mailing": "spring", "X-Mail-Kind": "bulk"}
    news = [send(first, "acme", headers=fields) for _ in range(20)] + [send(second, "acme", headers=fields)]
    await_reason(second, news[-1], "the mailing spring is paused")
    for node in nodes:
        world.remote.wait(send(node, "beta", headers=fields))
        world.remote.wait(send(node, "acme", headers={"X-Campaign": "autumn"}))
    assert world.remote.missing(news) == news

    first.must("mailing", "set", "spring", "--tenant", "acme", "paused=false")
    world.remote.wait(news[0])
    world.remote.wait(send(first, "acme", headers={"X-Mail-Kind": "transactional"}))
    assert world.remote.missing(news[:20])

    first.must("mailing", "set", "spring", "--tenant", "acme", "cancelled=true")
    wait_for(lambda: first.get("status")["queue"]["messages"] == 0, "an empty queue")
    assert first.events(by="cancellation") and world.remote.missing(news[:20])

    refused = first.send_until_final("eve@remote.example", "anna@acme.example", source=HOST, headers=fields)
    assert not refused.accepted and "The mailing of this message is cancelled" in str(refused), refused
    world.remote.wait(send(first, "beta", headers=fields))
