"""Commands that take the only node of a pool out of use."""

from harness import wait_for
from test_moving import start

WARNING = "only mx2 has source addresses for the pool out"


def test_drain_and_leave_warn_of_the_only_node_of_a_pool(world):
    other, only = nodes = start(world, 2, {2: 1})
    for node in nodes:
        wait_for(lambda node=node: [row["name"] for row in node.json("members")["members"] if row.get("solePools")] == [only.name], "the offers")
    assert "source addresses" not in other.run("drain", "--reason", "scenario").stderr
    other.must("undrain")
    assert WARNING in other.run("drain", "--node", only.name, "--reason", "scenario").stderr
    assert WARNING in only.run("leave", "--no-wait").stderr
