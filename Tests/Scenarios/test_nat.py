"""Source addresses behind real NAT."""

from harness import HOST, wait_for

PUBLIC, SPARE, OTHER = "192.0.2.11", "192.0.2.12", "192.0.2.21"
LOCAL, SPARE_LOCAL = "10.0.5.1", "10.0.5.2"


def translate(world, node, local, public):
    """The machine has only the local address, and its packets leave with the public one."""
    node.shell("ip", "address", "add", local, "dev", "mail0").check_returncode()
    rules = f"add table ip nat; add chain ip nat out {{ type nat hook postrouting priority 100; }}; add rule ip nat out ip saddr {local} snat to {public}"
    node.shell("nft", rules).check_returncode()
    assert world.spawn("ip", "route", "add", public, "via", node.host).wait() == 0


def send(node):
    return node.send_until_final("carl@remote.example", "anna@demo.example", HOST)


def test_lists_and_block_replies_apply_to_the_public_address(world):
    first, second = nodes = [world.node(f"""outbound:
        addresses:
          {PUBLIC}: {{node: mx1.demo.example, local: {LOCAL}}}
          {SPARE}: {{node: mx1.demo.example, local: {SPARE_LOCAL}}}
        watch: {{lists: [zen], confirm-after: 1s}}
    """, start=False) for _ in range(2)]
    translate(world, first, LOCAL, PUBLIC)
    translate(world, first, SPARE_LOCAL, SPARE)
    translate(world, second, LOCAL, OTHER)
    world.unite(nodes)
    first.must("source", "add", OTHER, "node=mx2.demo.example", f"local={LOCAL}")

    def clients(count):
        return {world.remote.wait(send(node)).client for node in nodes for _ in range(count)}

    wait_for(lambda: len(second.get("sources")["addresses"]) == 3, "the stored address on the second node")
    wait_for(lambda: clients(4) == {PUBLIC, SPARE, OTHER}, "mail from each address")
    assert first.json("ip", "show", SPARE_LOCAL)["address"] == SPARE
    assert f"{PUBLIC}, {OTHER}" in first.run("ip", "suspend", LOCAL, "--reason", "scenario").stderr

    # Yahoo's reply counts as a block only if it names the client.
    replies = [f"553 5.7.1 [BL21] Connections will not be accepted from {SPARE}, because the ip is in Spamhaus's list"]
    world.dns["11.2.0.192.zen.spamhaus.org"] = {"A": ["127.0.0.2"]}
    first.run("ip", "check", PUBLIC)
    wait_for(lambda: first.events(kind="source", address=PUBLIC, state="listed"), "the listing")
    wait_for(lambda: second.events(kind="source", address=PUBLIC, state="listed"), "the listing on the second node")
    used = set()
    wait_for(lambda: used.update(clients(3)) or used >= {SPARE, OTHER}, "mail from both clean addresses")
    assert used == {SPARE, OTHER}
    first.must("ip", "suspend", OTHER, "--reason", "scenario")
    wait_for(lambda: first.events(kind="source", address=OTHER, state="suspended"), "the suspension")
    world.remote.refuse = lambda recipient: replies.pop() if replies else None
    send(first)
    wait_for(lambda: first.events(kind="source", address=SPARE, state="refused"), "the block")
    assert not first.events(kind="bounce")
    assert {event["source"] for event in first.events(kind="delivery")} <= {PUBLIC, SPARE}


def test_doctor_asks_for_the_public_address_and_then_advises_it_for_spf(world):
    node = world.node(f"{{check-records: [demo.example], outbound: {{addresses: [{LOCAL}]}}}}", start=False)
    translate(world, node, LOCAL, PUBLIC)
    before = node.start().run("doctor").stdout
    assert f"`local: {LOCAL}`" in before and f"ip4:{LOCAL}" not in before

    node.configure({"outbound": {"addresses": {PUBLIC: {"local": LOCAL}}}})
    node.must("reload")
    after = node.run("doctor").stdout
    assert f"ip4:{PUBLIC}" in after and "11.2.0.192.in-addr.arpa" in after and LOCAL not in after
