"""Five nodes behind HAProxy, with source addresses on three of them. With -rP, the run prints how long the move took."""

import collections
import time
from concurrent.futures import ThreadPoolExecutor

import spaces
from harness import HOST, mail, wait_for
from test_nat import LOCAL, PUBLIC, translate

PORT = 2500
SECOND, THIRD = (f"{spaces.MAIL}.{number}" for number in (2, 3))
POOLS = {"news": {PUBLIC, SECOND}, "shop": {THIRD}}
SETTINGS = f"""outbound:
  addresses:
    {PUBLIC}: {{node: mx1.demo.example, local: {LOCAL}}}
    {SECOND}: {{node: mx2.demo.example}}
    {THIRD}: {{node: mx3.demo.example}}
  pools:
    news: {{addresses: [{PUBLIC}, {SECOND}], sender-domains: [news.example]}}
    shop: {{addresses: [{THIRD}], sender-domains: [shop.example]}}
  watch: {{lists: [zen], confirm-after: 1s}}
"""


def start(world):
    nodes = [world.node(SETTINGS, start=False) for _ in range(5)]
    translate(world, nodes[0], LOCAL, PUBLIC)
    world.unite(nodes)
    servers = "".join(f"  server {node.name} {node.host}:25 source {HOST}\n" for node in nodes)
    timeouts = "".join(f"  timeout {name} 2m\n" for name in ("connect", "client", "server"))
    config = world.path / "haproxy.cfg"
    config.write_text(f"listen mail\n  mode tcp\n  bind {HOST}:{PORT}\n  balance roundrobin\n  option redispatch\n{timeouts}{servers}")
    world.spawn("haproxy", "-db", "-f", config)
    for node in nodes:
        wait_for(lambda node=node: "no source address" not in node.run("status").stdout, f"the offers on {node}")
    return nodes


def send(pool, count):
    def one(_):
        def attempt():
            sent = mail.send(HOST, "bob@remote.example", f"info@{pool}.example", HOST, PORT)
            assert sent.code < 500, sent
            return sent.accepted and sent

        return wait_for(attempt, "a 250")

    with ThreadPoolExecutor(4) as threads:
        return list(threads.map(one, range(count)))


def sources(world, sent):
    """The source addresses of all arrivals."""
    wait_for(lambda: not world.remote.missing(sent), "all messages")
    arrived = world.remote.by_field("Message-ID")
    return collections.Counter(message.client for each in sent for message in arrived[each.message_id])


def test_each_message_leaves_once_from_its_pool_also_after_a_listing(world, request):
    count = int(20 * request.config.getoption("rate"))
    first, *_ = nodes = start(world)
    for pool, addresses in POOLS.items():
        used = sources(world, send(pool, count))
        assert used.keys() == addresses and used.total() == count

    # The first node's mail is deferred, and then its only address is listed.
    world.remote.defer()
    sent = send("news", count)
    wait_for(lambda: sum(len(node.events(kind="deferral")) for node in nodes) >= count, "the first attempts")
    nodes[1].must("queue", "hold", "--all", "--reason", "scenario", "--yes")
    waiting = first.get("status")["queue"]["messages"]
    world.remote.resume()
    before = world.remote.count
    world.dns["11.2.0.192.zen.spamhaus.org"] = {"A": ["127.0.0.2"]}
    listed_at = time.monotonic()
    first.run("ip", "check", PUBLIC)
    wait_for(lambda: world.remote.count >= before + waiting, "the mail of the listed node")
    print(f"{waiting} messages left from another node {time.monotonic() - listed_at:.1f} s after the listing")
    nodes[1].must("queue", "release", "--state", "held", "--yes")
    assert waiting and sources(world, sent) == {SECOND: count}

    # A node without an address dies while its mail moves.
    with ThreadPoolExecutor(1) as thread:
        before = world.remote.count
        sending = thread.submit(send, "shop", count)
        wait_for(lambda: world.remote.count >= before + count // 4, "the first messages")
        nodes[4].kill()
    nodes[4].start()
    assert sources(world, sending.result()).keys() == {THIRD}
