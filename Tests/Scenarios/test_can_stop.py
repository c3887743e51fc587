"""A script stops a node as soon as `chappe can-stop` agrees, and the machine may never come back."""

from harness import wait_for
from nodeprocess import program
from test_backup import back_up
from test_copies import queue_copied
from test_replacement import GTUBE
from test_store_failure import break_store


def await_consent(node):
    return wait_for(lambda: (done := node.run("can-stop")).returncode == 0 and done.stdout, f"consent on {node}")


def await_refusal(node, text):
    wait_for(lambda: (done := node.run("can-stop")).returncode == 2 and text in done.stdout, f"'{text}' on {node}")


def test_a_holder_stays_until_the_mail_of_a_restored_owner_is_safe(world):
    holder, owner, third = nodes = world.cluster(3)
    world.await_etcd(nodes)
    backup = back_up(owner)
    sent = queue_copied(world, owner, [holder, third])
    holder.must("drain", "--reason", "scenario")
    await_consent(holder)
    third.must("drain", "--reason", "scenario")
    await_refusal(holder, f"`chappe undrain` on {third.name}")
    third.must("undrain")

    owner.wipe()
    owner.must("store", "restore", backup, "--yes")
    owner.launch()
    # Without pauses, because a wrong consent would last only for a moment.
    wait_for(lambda: any(all(each["severity"] == "ok" for each in holder.get("cluster/can-stop")["findings"]) for _ in range(50)), "consent")
    holder.wipe()
    owner.await_start(ready=False)
    world.evict(holder, third)
    world.mailboxes.resume()

    def is_delivered():
        for node in owner, third:
            node.run("queue", "release", "--all", "--yes", "--reason", "scenario")
            node.retry()
        return not world.mailboxes.missing(sent)

    wait_for(is_delivered, "all mail")


def test_it_names_what_two_members_would_lose_or_refuse(world):
    node, other = world.cluster(2, "filter: {hard-reasons: {test: quarantine}}")
    node.environment["CHAPPE_RUNTIME"] = str(node.folder)
    node.must("drain", "--reason", "scenario")
    assert node.shell(program("chappe-sendmail"), "-f", "anna@demo.example", "bob@demo.example", input="Subject: report\n\nDone.\n").returncode == 0
    wait_for(lambda: "1 message from sendmail waits in the spool" in await_consent(node), "the note about the spool")
    node.must("undrain")
    wait_for(lambda: world.mailboxes.messages and "spool" not in await_consent(node), "an empty spool")

    break_store(other, node)
    await_refusal(node, "no other member is available to accept mail")
    assert node.send_until_final(body=GTUBE).accepted
    await_refusal(node, "1 quarantined message has no copy")
    other.refuse_writes(False)
    assert "1 quarantined message is kept" in await_consent(node)


def test_it_warns_that_one_of_two_members_refuses_mail_that_needs_a_copy(world):
    node, _ = world.cluster(2, "copies: require")
    assert "`copies: require` gets 451" in await_consent(node)


def test_it_warns_of_a_tenant_whose_mail_needs_a_copy(world):
    node, _ = world.cluster(2)
    assert "`copies: require`" not in await_consent(node)
    node.must("delegate", "--reason", "scenario")
    node.must("tenant", "add", "acme", "copies=require")
    assert "`copies: require` gets 451" in await_consent(node)
