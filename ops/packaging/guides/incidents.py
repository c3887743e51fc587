"""The runbooks, on the cluster of the provider's guide."""

import re
import shlex

from machines import HOME, Machine, wait_for
from pages import Page
from spaces import run
from starts import OUTSIDER
from world import PASSWORD, World

BOSS, ANNA = "boss@acme.example", "anna@acme.example"


def await_empty_queues(nodes: list[Machine]) -> None:
    def is_empty(node: Machine) -> bool:
        node.attempt("chappe queue retry --all --yes --reason trial")
        return not node.must("chappe queue ls -q").strip()
    wait_for(lambda: all([is_empty(node) for node in nodes]), "empty queues")


def new_machine(world: World, lost: Machine) -> Machine:
    [node] = world.boot({lost.name: int(lost.address.split(".")[-1])})
    node.follow(Page("start-provider").commands())
    return node


def stolen_password(world: World, nodes: list[Machine]) -> None:
    old, new = (BOSS, PASSWORD), (BOSS, "Another-pass-2")
    world.defer("victim")
    spam = [world.expect(250, node, BOSS, "victim@example.net", old) for node in nodes]
    with Page("stolen-password") as page:
        nodes[1].follow(page.commands())
        world.defer(None)
        for node in nodes:
            world.expect(450, node, BOSS, OUTSIDER, old)
        nodes[1].follow(page.commands(), new[1])
        nodes[1].follow(page.commands())
    for node in nodes:
        world.expect(535, node, BOSS, OUTSIDER, old)
        world.arrival(world.expect(250, node, BOSS, OUTSIDER, new))
    await_empty_queues(nodes)
    assert not any(map(world.arrivals, spam))


def certificate(world: World, nodes: list[Machine]) -> None:
    world.certify(nodes[0], *(node.name for node in nodes[1:]), days=90)
    with Page("certificate-expires") as page:
        nodes[0].follow(page.commands())
        verify = page.commands()
    assert {node.follow(verify) for node in nodes} == {nodes[0].must("openssl x509 -noout -enddate -in fullchain.pem")}


def restore(world: World, nodes: list[Machine]) -> None:
    """The whole cluster goes back, and one member is on a new machine. One message was delivered after the backup, and one still waits."""
    world.defer("acme")
    delivered, waiting = (world.expect(250, nodes[0], OUTSIDER, recipient) for recipient in (ANNA, BOSS))
    with Page("restore-backup") as page:
        back_up, check, (stop, put_back, start, status), collect, sort, verify = (page.commands() for _ in range(6))
    for node in nodes:
        node.follow(back_up)
        node.must("cp -r /var/lib/chappe/backup/* /srv/backup; rm -r /var/lib/chappe/backup")
        node.follow(check)
    world.defer("boss")
    wait_for(lambda: nodes[0].attempt("chappe queue retry --all --yes --reason trial") and world.arrivals(delivered), "the first message")
    nodes[0].must("chappe domain rm c7.example --all")
    lost = nodes[2]
    lost.switch_off()
    for node in nodes[:2]:
        node.follow([stop])
    nodes[2] = new_machine(world, lost)
    run("cp", "-r", lost.root / "srv/backup", nodes[2].root / "srv")
    for node in nodes:
        node.follow([put_back], "y", on_terminal=True)
    world.defer(None)
    for node in nodes:
        node.follow([start])
    for node in nodes:
        world.arrival(world.expect(250, node, OUTSIDER, "u7@c7.example"))
    for node in nodes:
        # It warns of the held mail.
        assert node.attempt(status).returncode in (0, 1), node.attempt(status).stdout
        node.must("systemctl is-enabled chappe; mkdir events")
        for other in nodes:
            other.follow(collect)
            node.write(f"{HOME}/events/{other.name}", other.must("cat $(hostname).jsonl"))
        if node.must("chappe queue ls --held-by restore -q").strip():
            node.follow(sort, "y", on_terminal=True)
        node.follow(verify)
    assert any(sort[0] in node.history for node in nodes), "no member has held mail"
    await_empty_queues(nodes)
    assert [len(world.arrivals(subject)) for subject in (delivered, waiting)] == [1, 1]


def dead_node(world: World, nodes: list[Machine]) -> None:
    lost = nodes[0]
    lost.must("chappe await healthy --timeout 2m")
    with Page("replace") as page:
        line = shlex.split(lost.follow(page.commands()))
        world.defer("acme")
        subject = world.expect(250, lost, OUTSIDER, ANNA)
        wait_for(lambda: lost.attempt("chappe can-stop").returncode == 0, "the second copy")
        lost.switch_off()
        world.defer(None)
        nodes[0] = node = new_machine(world, lost)
        node.follow([re.sub(r"\S+…", line[line.index("--token") + 1], command) for command in page.commands()])
        await_empty_queues(nodes)
        world.arrival(subject)
        world.arrival(world.expect(250, node, "u1@c1.example", OUTSIDER, ("u1@c1.example", "pencil")))
        # The operator has kept the key safe.
        run("cp", "-a", lost.root / "root/.config", node.root / "root")
        node.follow(page.commands())
