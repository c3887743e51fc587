"""Gmail's replies about a sender's domain begin the shipped rule on a node that `chappe setup bulk` has configured."""

import pytest
from harness import wait_for
from rawsmtp import Talk
from test_mail_orders import BLAME, await_reason
from test_provider_name import PASSWORD, RETURN_PATH, set_up, submit

LINES = ("421-4.7.28 Gmail has detected an unusual rate of mail originating from your DKIM\r\n"
         "421-4.7.28 domain [acme.example      15]. To protect our users from spam, mail sent from\r\n"
         "421 4.7.28 your domain has been temporarily rate limited. - gsmtp")


@pytest.mark.parametrize(("reply", "stage", "sender"), [(BLAME, "RCPT", RETURN_PATH), (LINES, "DATA", "news@acme.example")],
                         ids=["RCPT", "DATA"])
def test_three_replies_slow_only_the_authors_domain(world, monkeypatch, reply, stage, sender):
    node, _ = set_up(world)
    if stage == "RCPT":
        world.remote.refuse = lambda recipient: reply if "list" in recipient else None
    else:
        took = Talk.took

        def answer(talk, octets, by):
            return talk.say(reply) if "list" in talk.recipients[0] else took(talk, octets, by)

        monkeypatch.setattr(Talk, "took", answer)
    for number in range(3):
        submit(node, "acme", sender, f"list{number}@remote.example")
    assert wait_for(lambda: node.events(kind="pace", rule="google-domain"), "the rule")[0]["source"] == "the domain acme.example of acme"
    later = [submit(node, "acme", sender) for _ in range(22)]
    await_reason(node, later[-1], "from the domain acme.example of acme")

    node.must("domain", "add", "acme2.example", "proof=operator", "--tenant", "acme")
    node.must("account", "add", "acme2", "--sender", "@acme2.example", "--tenant", "acme", input=PASSWORD)
    world.remote.wait(submit(node, "acme2", RETURN_PATH))
    assert world.remote.missing(later)


def test_replies_about_the_shared_domain_count_together_and_slow_all_tenants(world):
    node, _ = set_up(world)
    world.remote.refuse = lambda recipient: BLAME.replace("acme.example", RETURN_PATH.split("@")[1]) if "list" in recipient else None
    for tenant in "acme", "beta", "acme":
        submit(node, tenant, RETURN_PATH, "list@remote.example")
    assert wait_for(lambda: node.events(kind="pace", rule="google-domain"), "the rule")[0]["source"] == "the shared domain"
    later = [submit(node, tenant, RETURN_PATH) for tenant in ["acme", "beta"] * 12]
    await_reason(node, later[-1], "from the shared domain")
