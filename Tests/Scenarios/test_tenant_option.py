"""`--tenant` of the commands that list."""

from harness import HOST, wait_for


def test_lists_show_only_what_belongs_to_the_tenant(world):
    node = world.node()
    for name, address in ("acme", "192.0.2.11"), ("beta", "192.0.2.12"):
        node.shell("ip", "address", "add", address, "dev", "mail0").check_returncode()
        assert world.spawn("ip", "route", "add", address, "via", node.host).wait() == 0
        node.must("source", "add", address, f"pool={name}")
        node.must("tenant", "add", name, f"pool={name}", "rates=100/h")
        node.must("domain", "add", f"{name}.example", "proof=operator", "--tenant", name)
        node.must("key", "add", f"s._domainkey.{name}.example", "algorithm=ed25519", "--tenant", name)
    sent = {name: node.send_until_final("carl@remote.example", f"anna@{name}.example", HOST) for name in ("acme", "beta")}
    assert [world.remote.wait(each).client for each in sent.values()] == ["192.0.2.11", "192.0.2.12"]

    def listed(*words):
        return node.json(*words, "--tenant", "acme")

    assert [row["address"] for row in listed("ip", "ls")["addresses"]] == ["192.0.2.11"]
    assert [row["name"] for row in listed("source", "ls")["items"]] == ["192.0.2.11"]
    assert [row["domain"] for row in listed("dkim", "ls", "--config", node.config)["keys"]] == ["acme.example"]
    assert [row["source"] for row in listed("dest", "ls")["rows"]] == ["tenant acme"]
    assert [row["id"] for row in wait_for(lambda: listed("find")["messages"], "the history")] == [sent["acme"].id]
    assert listed("quarantine", "ls")["entries"] == [] and listed("learn", "ls")["lessons"] == []
    assert node.run("ip", "ls", "--tenant", "nobody").returncode != 0
    unknown = node.run("figures", "--tenant", "acmee")
    assert unknown.returncode != 0 and "there is no tenant acmee" in unknown.stderr
    assert node.run("find", "--tenant", "").returncode != 0
