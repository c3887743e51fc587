"""A provider brings its customers along from a control panel, and their clients log in as before."""

import base64
import json
import smtplib

from harness import HOST, PATIENCE, letter, wait_for
from test_customers import ACME, ANNA, LOGIN, export, load

# Of the password "pencil", from `doveadm pw`.
HASHES = [
    "$6$kh1pGnfrOdeSAMWP$JKK.7ob.s4mJAh5O5qxYa4Nm5M4uDzkifWXqFz2ZP0Ja/3L.wIrpulHufmysfrGf1ECPDRDHKRjB1KlyLEJMT1",
    "$1$oyqPEPOs$0sfyb1uyPGJfbvhXhxay/.",
    "{SHA512-CRYPT}$6$kh1pGnfrOdeSAMWP$JKK.7ob.s4mJAh5O5qxYa4Nm5M4uDzkifWXqFz2ZP0Ja/3L.wIrpulHufmysfrGf1ECPDRDHKRjB1KlyLEJMT1",
    "{BLF-CRYPT}$2y$05$2/AdU8w8n.4AV7UT1m5tTu4N2yWRk02fUx.9Iq0a9gJy9Zsb/Bf5y",
    "{SSHA256}JcrijbP1e2dk5uGVxGMsw/WCQnTekvf1y4ztPf0HBiPTk8K2",
    "{SCRAM-SHA-256}4096,VTuBjMqt0f3b2htAS91T1g==,8I/naiq5KEdzPjqaDw6On1GT9eSmrQW9/rm6No3g3nQ=,pmiXdrHDKkiV25mkHrG6eGsUWCQZZry7NSkL/TajIAg=",
]


def test_the_tables_of_a_panel_bring_addresses_and_passwords(world):
    first, node = world.cluster(2, etcd=False)
    users = [f"user{number}@acme.example" for number in range(len(HASHES))]
    mailboxes, aliases, message = (node.etc / name for name in ("mailbox.csv", "alias.csv", "my mail.txt"))
    mailboxes.write_text("username,password,active\n" + "".join(f'{user},"{text}",1\n' for user, text in zip(users, HASHES, strict=True))
                         + f"gone@acme.example,{HASHES[0]},0\n{ANNA},{{PLAIN}}grün,1\n", "utf-8")
    command = ("customers", "import", aliases, mailboxes, "--route", HOST, "--tenant", "acme")
    aliases.write_text(f"address,goto,active\ninfo@acme.example,{ANNA},perhaps\n")
    assert "alias.csv, line 2: `active`" in node.run(*command).stderr
    aliases.write_text(f"address,goto,active\ninfo@acme.example,{ANNA},1\n")
    assert "accounts: 8 new" in node.must(*command, "--dry-run") and not export(node)
    node.must(*command)
    node.must("domain", "set", "acme.example", f"recipients=@{mailboxes}")
    world.mailboxes.wait(node.send_until_final("info@acme.example"))
    assert node.send_until_final("gone@acme.example").code == 550

    def submit(user, password="pencil"):
        def attempt():
            code = node.send("sam@remote.example", user, port=587, login=(user, password)).code
            return code not in (451, 454) and code
        return wait_for(attempt, f"a final reply for {user}")

    def offers_scram(source):
        with smtplib.SMTP(node.host, 587, "mail.client.example", PATIENCE, (source, 0)) as client:
            client.starttls()
            return b"SCRAM" in client.ehlo()[1]

    def succeeds(*words):
        wait_for(lambda: node.shell(*words, input="Hello").returncode == 0, f"the mail of {words[0]}")

    settings = node.etc / "muttrc"
    settings.write_text(f"set smtp_url=smtp://{users[0]}@{node.host}:587 smtp_pass=pencil from={users[0]} copy=no\n"
                        f"set ssl_ca_certificates_file={node.etc}/tls.crt ssl_verify_host=no\n")
    mutt = ("mutt", "-n", "-F", settings, "-s", "Hello", "sam@remote.example")
    assert not offers_scram("203.0.113.7")
    wait_for(lambda: offers_scram("203.0.113.7"), "SCRAM for a client that has left without a login")
    assert {submit("gone@acme.example"), submit(users[0], "eraser"), submit(users[1], HASHES[1])} == {535}
    succeeds(*mutt)
    assert {submit(user) for user in users} == {250}
    wait_for(lambda: all(sum("passwordHash" in each for each in export(member)) == 1 for member in (first, node)), "the conversions")
    assert offers_scram("203.0.113.8")
    succeeds(*mutt)
    before = export(node)
    node.must(*command)
    assert [each for each in export(node) if each["kind"] == "account"] == [each for each in before if each["kind"] == "account"]

    # curl greets with the name of its file.
    message.write_bytes(letter(ANNA, ["sam@remote.example"]))
    settings.write_text(f"user = {ANNA}:grün\n", "latin-1")
    succeeds("curl", "-K", settings, "--noproxy", "*", "-k", "--ssl-reqd", f"smtp://{node.host}:587", "-T", message,
             "--mail-from", ANNA, "--mail-rcpt", "sam@remote.example")


def test_alias_domains_receive_mail_and_a_second_import_keeps_a_new_password(world):
    node = world.node()
    encoded = "{SHA512-CRYPT.B64}" + base64.b64encode(HASHES[0].encode()).decode()
    mailboxes = node.write("mailbox.csv", f"email,password\n{ANNA},{encoded}\nown@other.example,\n")
    aliases = node.write("alias.csv", "address,goto\n@other.example,@acme.example\n@any.example,@any.example\n")
    command = ("customers", "import", aliases, mailboxes, "--route", HOST)
    assert "authentication.send-as-aliases" in node.run(*command).stderr
    for address, target in [("anna@other.example", ANNA), ("own@other.example",) * 2, ("who@any.example",) * 2]:
        assert world.mailboxes.wait(node.send_until_final(address)).recipients[0].startswith(f"<{target}>")
    node.must("account", "set", ANNA, "password=a new long password")
    assert "set or used here: 1;" in node.run(*command).stderr
    for password, code in [("a new long password", 250), ("pencil", 535)]:
        assert node.send("sam@remote.example", ANNA, port=587, login=(ANNA, password)).code == code


def test_a_moved_domain_gets_its_earlier_mail_only_for_the_same_customer(world):
    node = world.node()
    load(node, [*ACME, {"kind": "tenant", "name": "beta"}])
    world.mailboxes.defer()
    earlier = node.send_until_final(ANNA)
    node.must("domain", "move", "acme.example", "--to", "beta")

    def is_held():
        node.retry()
        return "removed-domain" in json.dumps(node.json("queue", "ls"))

    wait_for(is_held, "the hold")
    node.must("domain", "move", "acme.example", "--to", "acme")
    node.must("domain", "move", "acme.example", "--to", "beta", "--same-customer")
    node.must("domain", "set", "acme.example", "tagAt=4")
    world.mailboxes.resume()

    def has_arrived():
        node.retry()
        return world.mailboxes.messages

    wait_for(has_arrived, "the earlier mail")
    world.mailboxes.wait(earlier)
    assert node.send_until_final(ANNA, ANNA, port=587, login=LOGIN).code == 250
    node.must("account", "set", ANNA, "password=another password")
    log = node.must("customers", "log", "-o", "wide")
    assert "tenant: acme -> beta" in log and "verifier: secret" in log and "SCRAM" not in log
