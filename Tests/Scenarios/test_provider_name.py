"""Two tenants behind the provider's signature and return path, on a node that `chappe setup bulk` has configured."""

import dkim
from harness import HOST, wait_for
from harness.node import parse
from nodeprocess import certificate

DOMAIN, PASSWORD = "news.demo.example", "a long password"
RETURN_PATH = f"bounces@{DOMAIN}"


def set_up(world):
    """Returns the node, and the lookup of its DKIM records."""
    node = world.machine()
    own = {name: node.settings[name] for name in ("data-directory", "user", "group", "admin", "events", "dns")}
    certificate(node.folder, "tls", "mx1.demo.example", days=365)
    done = node.run("setup", "bulk", "--into", node.etc, "--replace", "--hostname", "mx1.demo.example", "--domain", DOMAIN, "--scanner", "none",
                    "--postmaster", "ops@remote.example", "--certificate", node.folder / "tls.crt", "--key", node.folder / "tls.key")
    assert done.returncode == 0 and "dkim new" not in done.stdout + done.stderr, done
    node.settings = parse(node.config.read_text())
    node.configure(own)
    assert node.shell("chown", "-R", "root:root", node.etc).returncode == 0
    node.start()
    for name in "acme", "beta":
        node.must("tenant", "add", name)
        node.must("domain", "add", f"{name}.example", "proof=operator", "--tenant", name)
        node.must("account", "add", name, "--sender", f"@{name}.example", "--tenant", name, input=PASSWORD)
    node.must("key", "add", "s._domainkey.acme.example", "--tenant", "acme")
    records = {f"{key['name']}.".encode(): key["record"].encode() for key in node.json("dkim", "ls", "--config", node.config)["keys"]}
    return node, lambda name, timeout=None: records.get(name)


def submit(node, tenant, sender, to="carl@remote.example", **parts):
    headers = {"From": f"news@{tenant}.example"} | parts.pop("headers", {})
    return node.send_until_final(to, sender, HOST, 587, (tenant, PASSWORD), headers=headers, **parts)


def report(node, kind, to, sender, parts):
    """Returns the event of the report."""
    before = len(node.events(kind=kind))
    report_type = "feedback-report" if kind == "feedback" else "delivery-status"
    body = f"--b\n\nA report.\n--b\nContent-Type: message/{report_type}\n\n{parts[0]}\n\n--b\nContent-Type: text/rfc822-headers\n\n{parts[1]}\n\n--b--"
    sent = node.send(to, sender, body=body, headers={"Content-Type": f"multipart/report; report-type={report_type}; boundary=b"})
    assert sent.accepted, sent
    return wait_for(lambda: node.events(kind=kind)[before:], "the event of the report")[0]


def test_tenants_share_the_providers_name_and_each_gets_only_its_own_reports(world):
    node, lookup = set_up(world)
    acme = world.remote.wait(submit(node, "acme", "news@acme.example", headers={"Feedback-ID": "beta:newsdemoexample", "X-Mailing": "spring"}))
    assert acme.mail.startswith("<news@acme.example>") and acme.field("CFBL-Address").startswith(f"fbl@{DOMAIN}")
    assert acme.content.count(b"\nFeedback-ID:") == 1 and acme.field("Feedback-ID") == "acme.spring:acme:newsdemoexample"
    for index, domain in enumerate(["acme.example", DOMAIN]):
        verifier = dkim.DKIM(acme.content)
        assert verifier.verify(index, dnsfunc=lookup) and verifier.domain == domain.encode() and b"feedback-id" in verifier.include_headers

    oversigned = world.remote.wait(submit(node, "acme", "news@acme.example", headers={"DKIM-Signature": "v=1; h=from:feedback-id:cfbl-address; b=abc"}))
    assert b"\nFeedback-ID:" not in oversigned.content and b"\nCFBL-" not in oversigned.content and f"d={DOMAIN}".encode() not in oversigned.content

    beta = world.remote.wait(submit(node, "beta", RETURN_PATH, "dora@remote.example"))
    assert beta.mail.startswith(f"<{RETURN_PATH}>") and dkim.verify(beta.content, dnsfunc=lookup)
    assert b"\nCFBL-" not in beta.content, "RFC 9477 also needs the signature of the author's domain"
    assert submit(node, "beta", f"fbl@{DOMAIN}").code == 553
    assert submit(node, "beta", RETURN_PATH, headers={"From": "news@acme.example"}).code == 550

    def complaint(signed):
        return report(node, "feedback", f"fbl@{DOMAIN}", "sam@client.example", ["Feedback-Type: abuse\nVersion: 1", f"CFBL-Feedback-ID: {signed}"])

    # Beta puts acme's names under its own signature.
    theirs, own = acme.field("CFBL-Feedback-ID").split(":"), beta.field("X-Bounce-ID").split(":")
    forged = complaint(":".join([*theirs[:3], own[3]]))
    assert not forged["verified"] and "tenant" not in forged
    assert complaint(":".join(theirs))["tenant"] == "acme"
    status = "Reporting-MTA: dns; mx.remote.example\n\nFinal-Recipient: rfc822; dora@remote.example\nAction: failed\nStatus: 5.1.1"
    assert report(node, "asyncBounce", RETURN_PATH, "", [status, f"CFBL-Feedback-ID: {':'.join(own)}"])["tenant"] == "beta"
    codes = [submit(node, tenant, RETURN_PATH, f"{name}@remote.example").code for tenant in ("acme", "beta") for name in ("carl", "dora")]
    assert codes == [550, 250, 250, 550]

    for role in "postmaster", "abuse":
        assert world.remote.wait(node.send_until_final(f"{role}@{DOMAIN}")).recipients[0].startswith("<ops@remote.example>")
    assert node.send(f"anna@{DOMAIN}").code == 550
