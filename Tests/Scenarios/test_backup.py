"""`chappe store backup` and `restore`, as in runbooks/restore-backup.md."""

import itertools
import shutil

from harness import HOST, PATIENCE, wait_for
from test_copies import queue_copied

CUSTOMER = "eve@acme.example"


def provider(world, count, **options):
    """A cluster whose recipients are only in the shared configuration and in the customers."""
    nodes = world.cluster(count, **options)
    nodes[0].configure("relay: {domains: {demo.example: {recipients: [anna, bob, carl]}}}")
    nodes[0].must("config", "apply", nodes[0].config)
    nodes[0].must("delegate", "--reason", "scenario")
    nodes[0].must("domain", "add", "acme.example", "recipients=eve", f"route={HOST}:25")
    for node in nodes:
        wait_for(lambda node=node: node.send(CUSTOMER).accepted, f"the customer on {node}")
    world.mailboxes.defer()
    return nodes


def back_up(node):
    backup = node.world.path / f"backup of {node}"
    node.must("store", "backup", backup)
    return backup


def lose(node):
    node.wipe()
    shutil.rmtree(node.etc)


def accepted(node, recipient):
    def attempt():
        sent = node.send(recipient)
        assert sent.code < 500, sent
        return sent.accepted and sent

    return wait_for(attempt, f"{node} to accept mail for {recipient}")


def deliver(world, nodes, all_sent):
    def have_arrived():
        for node in nodes:
            queue = (node.get("status") or {}).get("queue", {})
            if queue.get("held"):
                node.run("queue", "release", "--all", "--yes", "--reason", "restored")
            if queue.get("messages"):
                node.retry()
        return not world.mailboxes.missing(all_sent)

    world.mailboxes.resume()
    wait_for(have_arrived, "all mail")


def test_a_member_returns_on_an_empty_machine(world):
    nodes = _, second = provider(world, 2, settings="copies: require")
    sent = [accepted(second, "carl@demo.example")]
    backup = back_up(second)
    sent.append(accepted(second, "carl@demo.example"))
    lose(second)
    second.must("store", "restore", backup, "--yes")
    assert (second.etc / "tls.key").stat().st_mode & 0o777 == 0o600 and second.etc.stat().st_mode & 0o777 == 0o755
    second.launch()
    sent.append(accepted(second, "carl@demo.example"))
    accepted(second, CUSTOMER)
    world.settle(nodes)
    wait_for(lambda: second.events(action="copies-were-taken-over"), "the take-over")
    deliver(world, nodes, sent)
    assert [len(world.mailboxes.arrivals(each)) for each in sent] == [1, 1, 1]


def test_a_whole_cluster_returns(world):
    nodes = provider(world, 3, etcd=True)
    sent = [accepted(node, "carl@demo.example") for node in nodes]
    backups = [back_up(node) for node in nodes]
    for node in nodes:
        lose(node)
    for node, backup in zip(nodes, backups, strict=True):
        node.must("store", "restore", backup, "--yes")
    for node in nodes:
        node.launch()
    for node in nodes:
        accepted(node, CUSTOMER)
        sent.append(accepted(node, "carl@demo.example"))
    world.settle(nodes)
    # An unconfirmed change may take effect, so each attempt needs a new name.
    names = (f"later{number}" for number in itertools.count())
    wait_for(lambda: nodes[1].run("tenant", "add", next(names)).returncode == 0, "a change of the customers")
    deliver(world, nodes, sent)


def test_a_restore_holds_the_copies_of_a_lost_member_that_joined_after_the_backup(world):
    (holder,) = world.cluster(1)
    backup = back_up(holder)
    owner = world.node()
    world.join(owner, holder)
    world.settle([holder, owner])
    sent = queue_copied(world, owner, [holder], count=2)
    holder.kill()
    lose(owner)
    assert f"kept {len(sent)} copied messages" in holder.must("store", "restore", backup, "--yes")
    holder.start()
    wait_for(lambda: holder.get("status")["queue"]["held"] == len(sent), "the held copies")
    deliver(world, [holder], sent)


def test_a_restore_keeps_newer_mail_customers_suppressions_and_files(world):
    (node,) = world.cluster(1, "bounces: {suppress: true}")
    node.must("delegate", "--reason", "scenario")
    world.mailboxes.defer()
    sent = [accepted(node, "anna@demo.example")]
    wait_for(lambda: node.run("suppress", "add", "early@remote.example", "--reason", "scenario").returncode == 0, "the list")
    backup = back_up(node)
    node.must("suppress", "remove", "early@remote.example", "--reason", "by mistake")
    node.must("suppress", "add", "late@remote.example", "--reason", "scenario")
    node.must("tenant", "add", "newcomer")
    sent.append(node.send(body="These are the notes of the whole year.\n" * 20_000))
    node.configure("relay: {domains: {demo.example: {recipients: [anna, bob, dora]}}}")
    assert "the node is running" in node.run("store", "restore", backup, "--yes").stderr
    node.stop()
    assert "--yes" in node.run("store", "restore", backup).stderr
    (node.data / "restore.tmp").mkdir()
    node.launch()
    assert node.process.wait(PATIENCE) == 78 and "a restore is running" in node.log.read_text()
    report = node.must("store", "restore", backup, "--yes")
    assert "kept 1 message" in report and "kept 1 newer suppression" in report
    (former,) = node.data.glob("before-restore-*")
    assert node.must("store", "count", former / "queue") == "2\n"
    node.start()
    wait_for(lambda: node.get("status")["queue"]["held"] == 2, "two held messages")
    wait_for(lambda: node.run("status").returncode == 1, "the warning about the holds")
    assert '"reception"' in node.must("explain", sent[1].id, "-o", "json")
    assert "newcomer" in node.must("customers", "export", "--replaced")
    for name, code in ("early", 550), ("late", 550), ("sam", 250):
        assert node.send_until_final(f"{name}@remote.example", "anna@demo.example", HOST).code == code
    deliver(world, [node], [*sent, accepted(node, "dora@demo.example")])
