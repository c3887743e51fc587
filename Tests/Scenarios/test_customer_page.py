"""A customer sets its domain up with nothing but the page, on a phone."""

import base64
import hmac
import re
import time

from harness import HOST, wait_for
from harness.page import SETTINGS, SITE, Page
from test_customers import load

SHOWN, DOMAIN = "bücher.example", "xn--bcher-kva.example"
BOSS, CLERK, PASSWORD = "boss@acme.example", f"clerk@{SHOWN}", "a password for the scenario"
LOGO = '<svg xmlns="http://www.w3.org/2000/svg" width="40" height="20"><rect width="40" height="20" rx="6" fill="teal"/></svg>'


def test_a_customer_needs_no_manual(world):
    node = world.node(SETTINGS, start=False)
    node.write("logo.svg", LOGO)
    node.configure("admin: {web: {name: Example Mail, logo: logo.svg}}")
    world.dns[DOMAIN] = {"MX": ["10 mx.remote.example"], "TXT": ["v=spf1 ip4:192.0.2.9 -all"]}
    load(node.start(), [
        {"kind": "tenant", "name": "acme", "maxDomains": 5, "maxRecipientsPerDay": 100}, {"kind": "tenant", "name": "beta"},
        {"kind": "domain", "name": DOMAIN, "tenant": "acme", "route": [HOST], "recipients": ["anna"]},
        {"kind": "domain", "name": "beta.example", "tenant": "beta"},
        {"kind": "account", "name": BOSS, "tenant": "acme", "password": PASSWORD, "role": "administrator", "senders": ["*"]},
        {"kind": "account", "name": f"clerk@{DOMAIN}", "tenant": "acme", "password": PASSWORD, "role": "view"},
    ])
    page = Page(world, node)
    page.open(SITE)
    page.look("login", "Example Mail")
    wait_for(lambda: page.run("return document.images[0].naturalWidth") == 40, "the logo")
    page.log_in(BOSS, PASSWORD)
    for path in "domains/beta.example/records", "domains/demo.example/records", "tenants/beta/quotas":
        assert page.status(f"v1/{path}") == 404
    page.follow(SHOWN)
    for step in records, addresses, thresholds, bounce, searches, returned, logins:
        step(page, node)


def submit(node, to="sam@remote.example", **more):
    return node.send_until_final(to, f"anna@{DOMAIN}", port=587, login=(BOSS, PASSWORD), **more)


def publish(page, zone):
    """Copies each record from the page, and returns the selectors of the keys."""
    shown = {}
    for block in page.texts(".part dl:first-of-type"):
        kind, host, value = re.match(r"Type\s+(\w+)\s+Name\s+(\S+).*Value\s+(.*?)\s+Copy", block, re.S).groups()
        name = DOMAIN if host == "@" else f"{host}.{DOMAIN}"
        shown.setdefault(name, {}).setdefault(kind, []).append(f"10 {value}" if kind == "MX" else value)
    zone.update(shown)
    await_states(page, ["ready"] + 4 * ["correct"])
    return [name.split(".")[0] for name in shown if "._domainkey." in name]


def await_states(page, states):
    wait_for(lambda: page.texts(".badge") == states or page.follow("Check again"), states)


def records(page, node):
    def selectors():
        return re.findall(r"\bs=(s\d+-\w+)", node.world.remote.wait(submit(node)).content.decode())

    page.follow("Create key")
    await_states(page, ["not ready", "wrong", "wrong", "missing", "missing", "not proved"])
    page.look("records-new", "v=spf1 a:mx1.demo.example ip4:192.0.2.9 -all", "10 mx.remote.example")
    assert re.fullmatch(r'"v=DKIM1.{248}" "[^"]+"', page.run("return document.querySelector('details code').textContent"))
    assert selectors() == []
    [first] = publish(page, node.world.dns)
    page.look("records-ready", "All records are correct")
    page.run("scrollTo(0, 500)")
    page.follow("Rotate key")
    assert page.run("return scrollY") == 500
    await_states(page, ["not ready", "correct", "correct", "correct", "missing", "correct"])
    assert selectors() == [first]
    _, second = publish(page, node.world.dns)
    assert selectors() == [second]
    page.follow("SMTP settings")
    page.look("smtp", "mx1.demo.example", "587", "STARTTLS")


def addresses(page, node):
    page.follow("Recipients")
    page.ask("Add recipients")
    assert "is not in" in page.save(names="zoe@beta.example")
    assert not page.save(names=f"zoe, Anna; carl@{SHOWN}")
    page.ask("Remove", "tr:nth-child(2)")
    assert not page.save()
    page.ask("Add alias")
    assert "must be in the list of recipients" in page.save(alias="info", targets="zoey")
    assert not page.save(alias="info", targets=f"zoe@{SHOWN}")
    page.look("recipients", f"info@{SHOWN}", "catch-all")
    assert node.get(f"domains/{DOMAIN}")["recipients"] == ["anna", "zoe"]
    assert "zoe@" in node.world.mailboxes.wait(node.send_until_final(f"info@{DOMAIN}")).recipients[0]


def thresholds(page, node):
    page.follow("Spam filter")
    page.ask("Change")
    page.look("thresholds-dialog", "Default: from")
    assert "would never apply" in page.save(quarantineAt="Lenient")
    assert not page.save(tagAt="Strict", rejectAt="Never")
    page.look("thresholds", "Strict: from", "Never")
    assert float(node.get(f"domains/{DOMAIN}")["tagAt"]) < node.get("customers/defaults")["tagAt"]
    page.follow("Settings")
    page.look("domains", SHOWN)
    page.follow("Changes")
    page.look("changes", "your provider", f"Recipients: was carl@{SHOWN}", "Mark as spam: new")


def await_event(node, sent, kind):
    wait_for(lambda: any(each["kind"] == kind for each in (node.get(f"explain/{sent.id}") or {}).get("events", [])), f"the {kind}")


def bounce(page, node):
    node.world.remote.refuse = lambda recipient: "550 5.1.1 User unknown"
    sent = submit(node, "gone@remote.example", subject="Your order")
    await_event(node, sent, "bounce")
    page.follow("Messages")
    page.look("messages", "Your order")
    page.follow("Your order")
    page.look("bounce", "gone@remote.example")
    assert page.text(".card").startswith("The address does not exist.")
    page.follow("Overview")
    page.look("overview", "Domains: 1 of 5", "4 of 100")


def searches(page, node):
    for path, found in (f"messages?text=anna@{SHOWN}", "Your order"), ("customers?match=Bücher", SHOWN), (f"customers?kind=key&match={SHOWN}", SHOWN):
        page.mark()
        page.open(f"{SITE}/#/{path}")
        page.settle()
        page.look("search", found)
    assert not page.texts("[aria-description*=xn--]")
    page.follow("Accounts")
    page.ask("Add account")
    assert not re.search("tenant|verifier", page.text("dialog"))
    assert page.save(objectName=f"zoe@{SHOWN}") == "An account needs a password."
    page.run("history.back()")
    wait_for(lambda: not page.texts("dialog"), "the dialog to close")


def returned(page, node):
    node.world.remote.refuse = lambda recipient: "451 4.2.0 Try again later"
    sent = submit(node, subject="Your invoice")
    await_event(node, sent, "deferral")
    wait_for(lambda: "bounced 1" in node.run("queue", "bounce", sent.id, "--reason", "ticket 42").stdout, "the command")
    await_event(node, sent, "bounce")
    page.follow("Messages")
    page.follow("Your invoice")
    page.look("returned", "It was returned by your provider.")


def code(key):
    """RFC 6238. The code of the next step is valid for a minute at least."""
    digest = hmac.digest(base64.b32decode(key), int(time.time() / 30 + 1).to_bytes(8, "big"), "sha1")
    return f"{(int.from_bytes(digest[digest[19] & 15:][:4], 'big') & 0x7FFFFFFF) % 10**6:06}"


def logins(page, node):
    page.follow("Settings")
    page.follow("Accounts")
    page.look("accounts", CLERK)
    page.ask("Reset password")
    page.look("reset", CLERK)
    given = page.text("dialog code")
    assert not page.save()
    page.follow("Log out")
    page.log_in(CLERK, given)
    page.follow(CLERK, "header")
    page.look("own-login", "off")
    page.ask("Change password")
    assert "is wrong" in page.save(newPassword="my own password", again="my own password", password=PASSWORD)
    assert not page.save(password=given)
    page.log_in(CLERK, "my own password")
    page.ask("Set up second factor")
    page.look("second-factor")
    key = re.fullmatch(r"otpauth://totp/Example%20Mail:clerk%40[^?]+\?secret=(\w+)&issuer=Example%20Mail", page.scan())[1]
    assert "does not fit" in page.save(newCode="12345", password="my own password")
    assert not page.save(newCode=code(key))
    page.log_in(CLERK, "my own password", lambda: code(key))
    assert node.json("account", "show", CLERK)["role"] == "view"
    assert f"account clerk@{DOMAIN} is blocked" in node.must("host", "block", "account", CLERK, "--reason", "scenario")
