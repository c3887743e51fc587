"""Gmail's replies about a sender's domain begin the shipped rule on a node that `chappe setup bulk` has configured."""

import pytest
from harness import wait_for
from test_mail_orders import BLAME, await_reason
from test_provider_name import set_up, submit

LINES = ("421-4.7.28 Gmail has detected an unusual rate of mail originating from your DKIM\r\n"
         "421-4.7.28 domain [acme.example      15]. To protect our users from spam, mail sent from\r\n"
         "421 4.7.28 your domain has been temporarily rate limited. - gsmtp")


@pytest.mark.parametrize("reply", [BLAME, LINES], ids=["one line", "three lines"])
def test_three_replies_begin_the_rule(world, reply):
    node, _ = set_up(world)
    world.remote.refuse = lambda recipient: reply if "list" in recipient else None
    for number in range(3):
        submit(node, "acme", "news@acme.example", f"list{number}@remote.example")
    print(wait_for(lambda: node.events(kind="pace", rule="google-domain"), "the rule"))
    later = [submit(node, "acme", "news@acme.example") for _ in range(22)]
    await_reason(node, later[-1], "from the domain")
