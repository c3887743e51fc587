"""Decisions through an etcd that the operator runs."""

from harness import HOST, wait_for

URL = f"http://{HOST}:2379"


def start_etcd(world, folder):
    return world.spawn("etcd", "--data-dir", world.path / folder, "--listen-client-urls", URL, "--advertise-client-urls", URL)


def await_etcd(nodes, voters):
    def has_etcd(node):
        return node.metric("chappe_agreement_by_etcd") and node.metric("chappe_agreement_voters") == voters

    wait_for(lambda: all(map(has_etcd, nodes)), "etcd deciding for all members")


def queue_one(world, owner, others):
    """Returns a message that waits at the owner, and the holder of its copy."""
    world.mailboxes.defer()
    sent = wait_for(lambda: (message := owner.send()).accepted and message, "a 250")
    wait_for(lambda: not owner.metric("chappe_messages_without_copy"), "the copy")
    return sent, wait_for(lambda: next((each for each in others if each.metric("chappe_copies_held")), None), "a holder")


def take_over(world, owner, holder, sent):
    owner.kill()
    world.mailboxes.resume()
    wait_for(lambda: holder.metric("chappe_messages_taken_over_total"), "the take-over")
    holder.retry()
    world.mailboxes.wait(sent)
    wait_for(lambda: not holder.get("status")["queue"]["messages"], "the end of the delivery")


def test_an_empty_etcd_does_not_give_taken_over_mail_back_to_its_owner(world):
    etcd = start_etcd(world, "first")
    owner, *others = nodes = world.cluster(3, f"coordinator: etcd\netcd: {{endpoints: ['{URL}']}}")
    await_etcd(nodes, voters=3)
    sent, holder = queue_one(world, owner, others)
    take_over(world, owner, holder, sent)
    # The third member would deliver its new copy if the holder died before it reported the delivery.
    wait_for(lambda: not any(each.metric("chappe_copies_held") for each in others), "the end of the copies")

    holder.kill()
    etcd.kill()
    etcd.wait()
    start_etcd(world, "second")
    owner.start()
    wait_for(lambda: owner.sees().get(holder.name) == "dead", "the death of the holder")
    await_etcd([owner, *(each for each in others if each is not holder)], voters=3)
    owner.retry()
    world.mailboxes.wait(wait_for(lambda: (message := owner.send()).accepted and message, "a 250"))

    holder.start()
    wait_for(lambda: not owner.get("status")["queue"]["messages"], "an empty queue")
    assert len(world.mailboxes.arrivals(sent)) == 1
    assert not owner.events(action="copies-void", node=holder.name)


def test_an_external_etcd_breaks_the_tie_of_two_members(world):
    start_etcd(world, "etcd")
    owner, holder = nodes = world.cluster(2, f"coordinator: etcd\netcd: {{endpoints: ['{URL}']}}")
    await_etcd(nodes, voters=2)
    sent, _ = queue_one(world, owner, [holder])
    wait_for(lambda: holder.get("status")["cluster"]["queuedMessages"] == 1, "the owner's report")
    take_over(world, owner, holder, sent)
    wait_for(lambda: holder.sees().get(owner.name) == "dead", "the death")
    assert [row["load"]["queuedMessages"] for row in holder.get("status")["cluster"]["members"] if not row["isSelf"]] == [0]
