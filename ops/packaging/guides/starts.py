"""The four guides. Each function does what the sentences between the blocks ask for, and checks the result with mail."""

import json
import re
import shutil

from machines import HOME, Machine, wait_for
from pages import Page
from world import MAILBOXES, PASSWORD, PRINTER, World

CONFIGURATION = "/etc/chappe/chappe.yaml"
OUTSIDER = "bob@example.net"
DOMAINS, MAILBOX_COUNT, COMMANDS_MOST = 5000, 10000, 12
# Of the password "pencil", from `doveadm pw`.
HASHES = [
    "{SHA512-CRYPT}$6$kh1pGnfrOdeSAMWP$JKK.7ob.s4mJAh5O5qxYa4Nm5M4uDzkifWXqFz2ZP0Ja/3L.wIrpulHufmysfrGf1ECPDRDHKRjB1KlyLEJMT1",
    "$1$oyqPEPOs$0sfyb1uyPGJfbvhXhxay/.",
    "{BLF-CRYPT}$2y$05$2/AdU8w8n.4AV7UT1m5tTu4N2yWRk02fUx.9Iq0a9gJy9Zsb/Bf5y",
    "{SSHA256}JcrijbP1e2dk5uGVxGMsw/WCQnTekvf1y4ztPf0HBiPTk8K2",
]


def log_in(node: Machine, url: str, name: str) -> None:
    node.must(f"curl -fsS {url}/login -H 'X-Requested-With: chappe' --json @-", json.dumps({"name": name, "password": PASSWORD}))


def for_all(nodes: list[Machine], records: str) -> str:
    """The records that `chappe setup` has printed for the first node, extended to the others."""
    first = nodes[0].name
    exchangers = [line.replace(first, node.name) for line in records.splitlines() if " IN MX " in line for node in nodes[1:]]
    return "\n".join([records.replace(f"a:{first}", " ".join(f"a:{node.name}" for node in nodes)), *exchangers])


def smarthost(world: World) -> None:
    node, upstream = world.boot({"relay.example.org": 11, "smtp.provider.example": 20})
    world.certify(upstream)
    world.publish("example.org. IN MX 10 mail.example.net.")
    upstream.must("""dpkg -i chappe_*.deb
        chappe setup smarthost --hostname smtp.provider.example --domain provider.example --certificate fullchain.pem --key privkey.pem
        systemctl start chappe""")
    upstream.must("chappe account add relay@example.org --shared --sender @example.org", PASSWORD)
    with Page("start-smarthost") as page:
        *start, doctor = page.commands()
        world.publish(node.follow(start, PASSWORD).replace("SPF-NAME-OF-YOUR-PROVIDER", "example.net"))
        node.await_success(doctor)
        node.write(CONFIGURATION, page.file())
        assert "anna@example.org" in node.follow(page.commands())
    assert b"d=example.org" in world.arrival("Test").content
    assert world.arrival(world.expect(250, node, "scanner@example.org", OUTSIDER, source=PRINTER)).client == upstream.public


def bulk(world: World) -> None:
    [node] = world.boot({"out.example.org": 11})
    world.certify(node)
    with Page("start-bulk") as page:
        world.publish(node.follow(page.commands(), PASSWORD))
        node.write(CONFIGURATION, page.file().replace("192.0.2.10", node.public))
        apply, doctor = page.commands()
        node.follow([apply])
        node.await_success(doctor)
        world.publish(node.follow(page.commands(), PASSWORD))
        node.follow(["\n".join(page.commands())])
        receipt = world.arrival("Order 17")
        assert receipt.client == node.public and b"d=acme.example" in receipt.content, receipt.content
        node.follow(page.commands(), PASSWORD)
    assert b"d=news.example.org" in world.arrival(world.expect(250, node, "bounces@news.example.org", OUTSIDER, ("shop", PASSWORD))).content
    log_in(node, "http://127.0.0.1:8025", "anna")


def start_directory(server: Machine) -> None:
    options = ["server services=ldap", f"tls certfile={HOME}/fullchain.pem", f"tls keyfile={HOME}/privkey.pem", "tls cafile=",
               "vfs objects=dfs_samba4 acl_xattr xattr_tdb"]
    words = " ".join(f"--option='{option}'" for option in options)
    server.must(f"""rm /etc/samba/smb.conf
        samba-tool domain provision --realm=EXAMPLE.ORG --domain=EXAMPLE --dns-backend=NONE {words}
        for name in chappe anna bob archive postmaster; do samba-tool user add $name {PASSWORD} --mail-address=$name@example.org; done
        systemd-run samba --foreground --no-process-group -M single {words}""")
    wait_for(lambda: server.attempt(": </dev/tcp/127.0.0.1/636").returncode == 0, "the directory")


def gateway(world: World) -> None:
    first, second, directory = world.boot({"mx1.example.org": 11, "mx2.example.org": 12, "dc1.example.org": 20})
    world.certify(first, second.name)
    world.certify(directory)
    start_directory(directory)
    with Page("start-gateway") as page:
        records = first.follow(page.commands(), PASSWORD)
        first.write(CONFIGURATION, page.file())
        first.follow(page.commands(), PASSWORD)
        second.follow(page.commands())
        first.follow(page.commands())
        world.publish(for_all([first, second], records))
        [doctor] = page.commands()
    for node in first, second:
        node.await_success(doctor)
        subject = world.expect(250, node, OUTSIDER, "info@old.example")
        for name in "anna", "bob", "archive":
            world.arrival(subject, f"{name}@example.org")
        world.expect(550, node, OUTSIDER, "nobody@example.org")
        world.expect(250, node, "anna@old.example", OUTSIDER, ("anna", PASSWORD))
        sent = world.arrival(world.expect(250, node, "anna@example.org", OUTSIDER, source=MAILBOXES), OUTSIDER).content
        assert b"d=example.org" in sent and b"registered in England" in sent, sent
        assert "old.example" in node.must("chappe dkim ls")
        log_in(node, f"https://{node.name}:8025", "admin")


def fill_panel(panel: Machine) -> None:
    """The main columns of PostfixAdmin's tables."""
    panel.must("systemctl start mariadb; mysql", f"""CREATE DATABASE postfix; USE postfix;
        CREATE TABLE domain SELECT CONCAT('c', seq, '.example') domain, 0 backupmx, 1 active FROM seq_0_to_{DOMAINS - 1};
        CREATE TABLE mailbox SELECT CONCAT('u', seq, '@c', seq % {DOMAINS}, '.example') username, CONCAT('u', seq) local_part,
            ELT(seq % {len(HASHES)} + 1, {", ".join(map(repr, HASHES))}) password, CONCAT('c', seq % {DOMAINS}, '.example') domain, 1 active
            FROM seq_0_to_{MAILBOX_COUNT - 1};
        CREATE TABLE alias SELECT username address, username goto, domain, active FROM mailbox
            UNION SELECT CONCAT('info@', domain), '{OUTSIDER}', domain, 1 FROM domain;
        CREATE TABLE alias_domain (alias_domain TEXT, target_domain TEXT, active INT);""")


def provider(world: World) -> list[Machine]:
    *nodes, panel = world.boot({f"mx{number}.provider.example": 10 + number for number in (1, 2, 3)} | {"panel.provider.example": 20})
    first = nodes[0]
    world.certify(first, *(node.name for node in nodes[1:]))
    fill_panel(panel)
    with Page("move-in") as page:
        export, dry_run = page.commands()
    panel.follow([export])
    for table in panel.root.glob("root/*.tsv"):
        shutil.copy(table, first.root / "root")
    panel.switch_off()
    with Page("start-provider") as page:
        install = page.commands()
        for node in nodes:
            node.follow(install)
        world.publish(for_all(nodes, first.follow(page.commands())))
        *move, doctor = page.commands()
        assert dry_run in move, "move-in.md and the guide import in different ways"
        first.follow(move, PASSWORD)
        first.await_success(doctor)
        count = sum(len(re.split(r"\$\(|&&|[;|]", command)) for node in nodes for command in node.history)
        print(f"{DOMAINS} domains and {MAILBOX_COUNT} mailboxes on three nodes: {count} commands, nested ones included")
        assert count <= COMMANDS_MOST
        check_customers(world, nodes)
        assert "mail.acme.example" in first.follow(page.commands(), PASSWORD)
    return nodes


def check_customers(world: World, nodes: list[Machine]) -> None:
    users = (f"u{number}@c{number % DOMAINS}.example" for number in range(MAILBOX_COUNT - 1, 0, -801))
    for node in nodes:
        assert len(node.must("chappe domain ls -q").split()) == DOMAINS
        assert len(node.must("chappe account ls --shared -q | grep @").split()) == MAILBOX_COUNT
        for _ in HASHES:
            user = next(users)
            world.arrival(world.expect(250, node, user, OUTSIDER, (user, "pencil")))
        world.expect(535, node, user, OUTSIDER, (user, "eraser"))
        world.arrival(world.expect(250, node, OUTSIDER, user))
        world.expect(550, node, OUTSIDER, "nobody@c1.example")
        assert "@srs.provider.example" in world.arrival(world.expect(250, node, "eve@example.net", "info@c1.example")).mail
        log_in(node, f"https://{node.name}:8025", "anna")
        node.must("systemctl is-enabled chappe")
        node.must("bash -c ': </dev/tcp/127.0.0.1/465'")
    print(f"old passwords of {len(HASHES)} schemes work on each node")
