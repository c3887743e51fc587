"""A stolen mailbox reaches a bounded number of strangers, and good senders learn of mail that has not left. All mail is model-written."""

import email
import email.policy
import itertools

from attachments import PROGRAM
from harness import HOST, letter, wait_for
from test_webhooks_and_usage import Endpoint

ANNA = "anna@demo.example"
numbers = itertools.count()


def strangers(count):
    return [f"reader{next(numbers)}@remote.example" for _ in range(count)]


def reached(world):
    return {recipient for message in list(world.remote.messages) for recipient in message.recipients}


def notice(world, reader, subject):
    def find():
        return [each for each in list(world.mailboxes.messages) if subject in (each.field("Subject") or "") and reader in each.recipients[0]]

    return wait_for(find, f"the notice '{subject}' to {reader}")[0]


def test_only_the_mail_to_further_strangers_waits_until_one_command_releases_it(world):
    first, second = world.cluster(2)
    endpoint = Endpoint(world, first, owner=())
    world.mailboxes.wait(first.send_until_final(ANNA))
    # Contacts are stored once a second, and at a stop. The kill below can come sooner.
    first.stop()
    world.settle([first.start(), second])

    def send(node, to):
        sent = node.send_until_final(to, sender=ANNA, source=HOST)
        assert sent.accepted, sent
        return sent

    for node in (first, second) * 2:
        send(node, strangers(240))
    wait_for(lambda: len(reached(world)) == 960, "the mail within the allowance")
    first.kill()
    world.settle([first.start(), second])
    wait_for(lambda: "960 strangers" in first.run("host", "show", ANNA, "via", HOST).stdout, "the count after the restart")

    last = send(first, [*strangers(50), "sam@client.example", "bob@demo.example"])
    wait_for(lambda: len(reached(world)) == 1001, "40 strangers and the correspondent")
    world.mailboxes.wait(last)
    notice(world, ANNA, "Your mail to new recipients is waiting")
    report = notice(world, "postmaster@", f"Mail from {ANNA} via {HOST} to strangers is held")
    assert f"chappe host release strangers of {ANNA} via {HOST}".encode() in report.body
    wait_for(lambda: [each for each in endpoint.taken() if each["type"] == "sender-restricted"], "the webhook")
    assert first.metric("chappe_hosts_held") == 1 and len(reached(world)) == 1001

    assert "1 queued message released" in second.must("host", "release", ANNA)
    send(second, strangers(200))
    wait_for(lambda: len(reached(world)) == 1211, "the released mail, and the mail after it")


def test_a_drop_deletes_the_mail_before_it_and_no_other_although_the_clocks_differ(world):
    first, fast = world.cluster(2, "filter: {hosts: {strangers: 10}}")
    pauses = itertools.count(0, 5)

    def exceed(node):
        first.set_clock(seconds=(pause := next(pauses)))
        fast.set_clock(seconds=pause + 120)
        before = len(reached(world))
        assert node.send_until_final(strangers(15), sender=ANNA, source=HOST).accepted
        wait_for(lambda: len(reached(world)) == before + 10, "the mail within the allowance")
        wait_for(lambda: all("strangers of" in each.must("host", "top") for each in (first, fast)), "the hold")

    for holder, commander in (fast, first), (first, fast):
        exceed(holder)
        assert "1 message held" in commander.must("host", "show", ANNA)
        assert "1 queued message deleted" in commander.must("host", "release", ANNA, "--drop")
    exceed(first)
    assert "1 queued message released" in first.must("host", "release", ANNA)
    wait_for(lambda: len(reached(world)) == 35, "the released mail alone")
    assert "0 queued messages released" in first.must("host", "release", ANNA)


def test_a_sender_is_told_of_a_stopped_file_and_an_isolation_by_hand_is_announced(world):
    node = world.node()
    endpoint = Endpoint(world, node, owner=())
    for _ in range(6):
        to = strangers(1)
        message = email.message_from_bytes(letter(ANNA, to), policy=email.policy.SMTP)
        message.add_attachment(PROGRAM, "application", "octet-stream", filename="fix.exe")
        stopped = node.send(to, sender=ANNA, source=HOST, content=message.as_bytes())
        assert stopped.accepted
    assert b"it has a program or a script attached" in notice(world, ANNA, "not sent").body
    world.remote.wait(node.send(strangers(1), sender=ANNA, source=HOST))
    assert len(reached(world)) == 1

    node.must("host", "isolate", HOST, "--reason", "scenario")
    wait_for(lambda: [each for each in endpoint.taken() if each["type"] == "sender-restricted"], "the webhook")


def test_dead_addresses_of_one_form_delay_only_its_mail(world):
    node = world.node()
    world.remote.refuse = lambda recipient: "550 5.1.1 no such user" if "nobody" in recipient else None
    welcome = ("Hello, thank you for opening an account with our shop. You can now follow your orders, keep a list of wishes "
               "and change your address. We hope that you will enjoy it.")
    for number in range(50):
        name = "nobody" if number % 5 < 3 else "reader"
        assert node.send(f"{name}{number}@remote.example", sender=ANNA, source=HOST, subject="Welcome", body=welcome).accepted
    notice(world, "postmaster@", f"One kind of mail from {HOST} is held")
    late = node.send(strangers(1), sender=ANNA, source=HOST, subject="Welcome", body=welcome)
    world.remote.wait(node.send(strangers(1), sender=ANNA, source=HOST, subject="Your order"))
    notice(world, ANNA, "Some of your mail is delayed")
    assert not world.remote.arrivals(late)
    node.must("host", "release", HOST)
    world.remote.wait(late)
