"""What a new installation meets: a mistyped password, and the certificates of public authorities."""

import contextlib
import json
import smtplib
import ssl

import spaces
from directoryservers import BASE, PASSWORD, Slapd
from harness import HOST, wait_for
from harness.network import STRANGER
from harness.node import parse
from harness.waiting import PATIENCE
from nodeprocess import certificate, program


def issue(folder, name, host, authority, usage="serverAuth"):
    """A certificate for six days, with one usage."""
    chain, key = folder / f"{name}.crt", folder / f"{name}.key"
    kind = "IP" if host[0].isdigit() else "DNS"
    spaces.run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "6", "-keyout", key, "-out", chain, "-subj", f"/CN={name}",
               "-CA", authority[0], "-CAkey", authority[1], "-addext", "basicConstraints=CA:FALSE",
               "-addext", f"subjectAltName={kind}:{host}", "-addext", f"extendedKeyUsage={usage}")
    return chain, key


def relay_reply(node, identity):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(*identity)
    with contextlib.closing(smtplib.SMTP(node.host, 25, "mail.client.example", PATIENCE, (STRANGER, 0))) as client:
        client.starttls(context=context)
        client.ehlo()
        client.mail("sam@client.example")
        return client.rcpt("kim@remote.example")


def test_a_short_lived_server_certificate_identifies_one_node_to_another(world):
    authority = certificate(world.path, "authority", "authority.example")
    hub = world.node(f"""
        listeners: [{{kind: mx, address: "0.0.0.0:25", client-certificates: true}}]
        tls: {{client-authorities: {authority[0]}}}
        relay: {{client-certificates: {{names: [mx2.demo.example]}}}}
    """)
    node = world.node("routes: {default: {smarthost: mx1.demo.example}}\ntls: {present-to: [other.example]}", start=False)
    issue(node.etc, "tls", "mx2.demo.example", authority)
    node.start()
    assert node.send("kim@remote.example", "anna@demo.example", source=HOST).accepted
    wait_for(lambda: hub.events(reply="550 5.7.1 Relay access denied"), "the refusal without a certificate")
    wait_for(lambda: node.get("status")["delivery"]["connections"] == 0, "the end of that connection")
    node.configure("tls: {present-to: [.demo.example]}")
    node.must("reload")
    world.remote.wait(node.send("lee@remote.example", "anna@demo.example", source=HOST))

    assert relay_reply(hub, issue(world.path, "other", "other.example", authority)) == (550, b"5.7.1 Relay access denied")
    for identity, cause in [(issue(world.path, "code", "mx2.demo.example", authority, "codeSigning"), b"purpose"),
                            (certificate(world.path, "own", "mx2.demo.example"), b"self-signed")]:
        code, text = relay_reply(hub, identity)
        assert code == 550 and cause in text

    assert "certificate expires" not in node.run("status").stdout
    assert node.metric("chappe_certificate_expiry_seconds") - node.metric("chappe_certificate_warning_seconds") in (36 * 3600, 36 * 3600 + 1)
    node.set_clock(days=5)
    node.await_problem("a certificate expires")


def test_a_joined_node_shows_and_rotates_the_keys_of_a_provider(world):
    first, second = world.cluster(2, etcd=False)
    records = first.must("setup", "provider", "--into", first.etc, "--replace", "--scanner", "none", "--hostname", "mx1.demo.example",
                         "--domain", "demo.example", "--certificate", first.etc / "tls.crt", "--key", first.etc / "tls.key")
    written = parse(first.config.read_text())
    assert "srs.demo.example. IN MX" in records and written["admin"]["web"] and written["filter"]["quarantine"]["digest"]
    spaces.run("chown", "-R", "root:root", first.etc)
    first.configure({"srs": written["srs"]})
    first.must("config", "apply", first.config)

    def keys(node):
        return sorted((key["use"], key["record"]) for key in node.json("dkim", "ls", "demo.example", "--config", node.config)["keys"])

    rotate = ("dkim", "rotate", "demo.example", "--config", second.config)
    assert keys(second) == keys(first) and "chappe config pull" in second.run(*rotate).stderr
    second.must("config", "pull", "--force")
    second.must(*rotate)
    second.must("reload")
    assert [use for use, _ in keys(first)] == ["next", "signs"]


def test_setup_and_doctor_try_the_logins(world):
    authority = certificate(world.path, "authority", "authority.example")
    provider, node = world.node(start=False), world.machine()
    issue(provider.etc, "tls", provider.host, authority)
    provider.start().must("account", "add", "relay@demo.example", "--shared", input=PASSWORD)
    slapd = Slapd(world.path)
    slapd.command[-1] += " " + (directory := "ldapi://" + f"{world.path}/ldap".replace("/", "%2F"))
    world.cleanup.callback(slapd.stop)
    slapd.start()

    def setup(password, port=587):
        # Only this command sees the authority in place of the system's.
        trusting = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /etc/ssl/certs && cp "$0" /etc/ssl/certs/ca-certificates.crt && exec "$@"', authority[0]]
        return node.shell(*trusting, program("chappe"), "setup", "smarthost", "--into", node.etc, "--replace", "--scanner", "none",
                          "--hostname", "mx2.demo.example", "--domain", "demo.example",
                          "--smarthost", f"{provider.host}:{port}", "--smarthost-user", "relay@demo.example",
                          "--directory", directory, "--directory-kind", "openldap", "--directory-base", BASE, "--directory-user", slapd.user,
                          input=f"{password}\n" * 2)

    done = setup("mistyped")
    assert done.returncode == 1 and "the directory refuses the login" in done.stderr and "it replied 535" in done.stderr, done
    done = setup(PASSWORD, port=588)
    assert done.returncode == 0 and "warning: the login at" in done.stderr, done
    done = setup(PASSWORD)
    assert done.returncode == 0 and "can search the directory" in done.stderr and "accepts the login" in done.stderr, done

    own = {name: node.settings[name] for name in ("data-directory", "user", "group", "admin", "events", "dns")}
    node.settings = parse(node.config.read_text())
    node.configure(own | {"tls": {"server-authorities": str(authority[0])}})
    route, login = node.settings["routes"]["default"], node.settings["credentials"]["provider"]
    node.write("secrets/partner", PASSWORD)
    node.configure({"credentials": {"partner": login | {"password-file": "secrets/partner"}},
                    "routes": {"partner.example": route | {"credentials": "partner"},
                               "unused.example": route | {"credentials": "partner", "smarthost": f"{provider.host}:588"}}})
    spaces.run("chown", "-R", "root:root", node.etc)
    findings = json.loads(node.start().run("doctor", "-o", "json").stdout)["findings"]
    assert sorted(("accepts" in each["what"], each["severity"]) for each in findings if "credentials.partner" in each["what"]) == [
        (False, "ok"), (True, "ok")], findings
    node.configure("routes: {partner.example: null, unused.example: null}")
    node.must("reload")
    page = node.run("doctor").stdout
    assert "accepts the login" in page and "the directory company answers" in page, page
    node.write(node.settings["credentials"]["provider"]["password-file"], "mistyped")
    node.must("reload")
    assert node.run("doctor").stdout.count("535 5.7.8") == 1
    connections = provider.metric("chappe_sessions_total")
    slapd.stop()
    page = node.run("doctor").stdout
    assert "refuses the login" in page and "the directory company has failed" in page, page
    assert provider.metric("chappe_sessions_total") == connections, "the wrong password is not sent again"
