"""What surrounds the nodes: DNS with a signed root, a certificate authority, and mail servers. No link leaves the trial's namespaces."""

import email.message
import email.utils
import re
import shutil
import smtplib
import ssl
import uuid
from pathlib import Path

from machines import BRIDGE, GATEWAY, PATIENCE, Machine, wait_for
from nodeprocess import certificate
from rawsmtp import Message, Sink
from scanners import daily_database
from spaces import run

PASSWORD = "Trial-pass-1"
MAILBOXES, REMOTE, STRANGER, PRINTER = "10.0.0.25", "203.0.113.25", "198.19.0.10", "10.0.5.20"
ZONE = f"""$TTL 1
. SOA ns.example. hostmaster.example. 1 60 60 60 1
. NS ns.example.
ns.example. A 198.18.0.53
example.net. MX 10 mail.example.net.
example.net. TXT "v=spf1 ip4:{STRANGER} -all"
mail.example.net. A {REMOTE}
out.example.net. A {STRANGER}
10.0.19.198.in-addr.arpa. PTR out.example.net.
imap.provider.example. A {MAILBOXES}
mail.acme.example. A {MAILBOXES}
; The test entries of the default DNS lists
2.0.0.127.zen.spamhaus.org. A 127.0.0.2
dbltest.com.dbl.spamhaus.org. A 127.0.1.2
test.surbl.org.multi.surbl.org. A 127.0.0.126
test.uribl.com.multi.uribl.com. A 127.0.0.14
2.0.0.127.rep.mailspike.net. A 127.0.0.10
2.0.0.127.psbl.surriel.com. A 127.0.0.2
_dnsbl_.test.fresh15.spameatingmonkey.net. A 127.0.0.2
"""
# The trial starts those that it needs.
SERVERS = "nsd mariadb smbd nmbd samba-ad-dc clamav-freshclam clamav-daemon"


class World:
    def __init__(self, debian: Path, folder: Path) -> None:
        self.folder, self.common, self.layers = folder, folder / "common", [folder / "common", debian]
        self.machines: list[Machine] = []
        self.zone = ZONE
        run("mount", "--mkdir", "-t", "tmpfs", "tmpfs", "/run/systemd/nspawn")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", BRIDGE, "address", "02:00:00:00:00:01", "up", "type", "bridge")
        for address in f"{GATEWAY}/24", "198.18.0.1/24", MAILBOXES, REMOTE, STRANGER, PRINTER:
            run("ip", "address", "add", address, "dev", BRIDGE)
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        self.mailboxes, self.remote = Sink(25, host=MAILBOXES), Sink(25, host=REMOTE)
        self.authority = certificate(folder, "authority", "authority.example")

    def prepare(self, packages: Path) -> None:
        """Gives all machines what an operator has before the first command."""
        root = self.folder / "image"
        for path in root, self.common, self.folder / "work":
            path.mkdir()
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={self.layers[1]},upperdir={self.common},workdir={self.folder}/work", root)
        for package in packages.glob("*.deb"):
            shutil.copy(package, root / "root")
        shutil.copy(self.authority[0], root / "root/company-ca.pem")
        (root / "var/lib/clamav/daily.cud").write_bytes(daily_database())
        run("chroot", root, "sh", "-ec", f"""cd /root
            for name in {SERVERS}; do rm -f /etc/systemd/system/*.wants/$name.*; done
            sed -i 's/^ConditionPathExistsGlob=.*//' /lib/systemd/system/clamav-daemon.*  # They ask for the signed databases.
            echo 'APT::Get::Assume-Yes true;' >/etc/apt/apt.conf.d/yes
            cat company-ca.pem >>/etc/ssl/certs/ca-certificates.crt
            echo nameserver 10.0.0.53 >/etc/resolv.conf
            echo 127.0.0.1 localhost >/etc/hosts
            mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub .ssh/authorized_keys
            echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts
            cd /etc/nsd; cp "$(ldns-keygen -k -a ED25519 .).key" /usr/share/dns/root.key""")
        # The nodes' resolver has these addresses built in. Here they belong to the trial's name server.
        roots = re.findall(r"\sA\s+([\d.]+)", (root / "usr/share/dns/root.hints").read_text())
        run("umount", root)
        self.dns = Machine("ns.example", 53, self.layers, self.folder)
        self.machines.append(self.dns)
        for address in roots:
            run("ip", "-n", self.dns.space, "address", "add", address, "dev", "eth0")
            run("ip", "route", "add", address, "via", self.dns.address)
        listeners = "".join(f" ip-address: {address}\n" for address in [self.dns.address, self.dns.public, *roots])
        self.dns.write("/etc/nsd/nsd.conf", f'server:\n{listeners} rrl-ratelimit: 0\nzone:\n name: "."\n zonefile: root.signed\n')
        wait_for(self.dns.has_booted, "the name server")

    def boot(self, numbers: dict[str, int]) -> list[Machine]:
        for name, number in numbers.items():
            self.machines.append(Machine(name, number, self.layers, self.folder))
        self.publish("".join(f"{name}. IN A 198.18.0.{number}\n{name.split('.')[0]}. IN A 10.0.0.{number}\n"
                             f"{number}.0.18.198.in-addr.arpa. IN PTR {name}.\n" for name, number in numbers.items()))
        new = self.machines[-len(numbers):]
        for machine in new:
            wait_for(machine.has_booted, f"the boot of {machine.name}")
        return new

    def clear(self) -> None:
        while len(self.machines) > 1:
            self.machines.pop().switch_off()
        self.zone = ZONE

    def publish(self, output: str) -> None:
        """Takes the records from a command's output. Those with a placeholder for an address come from `boot`."""
        self.zone += "".join(line + "\n" for line in re.findall(r"\S+\. IN .*", output) if "ADDRESS" not in line)
        self.dns.write("/etc/nsd/root", self.zone)
        self.dns.must("cd /etc/nsd; ldns-signzone -o . root $(basename K*.key .key); systemctl reset-failed; systemctl restart nsd")

    def certify(self, machine: Machine, *names: str, days: int = 60) -> None:
        files = certificate(self.folder, "node", machine.name, *names, authority=self.authority, days=days, rsa=True)
        for file, name in zip(files, ("fullchain.pem", "privkey.pem"), strict=True):
            shutil.copy(file, machine.root / "root" / name)

    def send(self, node: Machine, sender: str, recipient: str, login: tuple[str, str] | None = None, source: str = STRANGER) -> tuple[int, str]:
        """Returns the last reply's code, and the subject. The mail is model-written."""
        mail, subject = email.message.EmailMessage(), f"Minutes {uuid.uuid4().hex[:6]}"
        mail["From"], mail["To"], mail["Subject"] = sender, recipient, subject
        mail["Date"], mail["Message-ID"] = email.utils.formatdate(), email.utils.make_msgid(domain="example.net")
        mail.set_content("Hello,\n\nI have put the minutes of our meeting into the usual folder.\n")
        context = ssl.create_default_context(cafile=self.authority[0])
        context.check_hostname = False
        try:
            with smtplib.SMTP(node.public, 587 if login else 25, "out.example.net", PATIENCE, (source, 0)) as client:
                if login:
                    client.starttls(context=context)
                    client.login(*login)
                client.send_message(mail)
        except smtplib.SMTPRecipientsRefused as refusal:
            return refusal.recipients[recipient][0], subject
        except smtplib.SMTPResponseException as refusal:
            return refusal.smtp_code, subject
        except (ConnectionError, smtplib.SMTPServerDisconnected):
            return 421, subject
        return 250, subject

    def expect(self, code: int, node: Machine, sender: str, recipient: str, login: tuple[str, str] | None = None, source: str = STRANGER) -> str:
        """Repeats the mail after other temporary replies, as a client would. Returns the subject."""
        def attempt() -> str | None:
            reply, subject = self.send(node, sender, recipient, login, source)
            assert reply == code or reply // 100 == 4, f"{node.name} replied {reply} to mail from {sender} to {recipient}, not {code}"
            return subject if reply == code else None
        return wait_for(attempt, f"{code} from {node.name} for mail from {sender} to {recipient}")

    def arrivals(self, subject: str) -> list[Message]:
        return [message for message in self.mailboxes.messages + self.remote.messages if message.field("Subject") == subject]

    def arrival(self, subject: str, recipient: str = "") -> Message:
        return wait_for(lambda: [each for each in self.arrivals(subject) if recipient in str(each.recipients)], f"the mail {subject}")[0]

    def defer(self, word: str | None) -> None:
        """Both mail servers defer the recipients that contain the word."""
        self.mailboxes.refuse = self.remote.refuse = lambda recipient: word and word in recipient and "450 4.2.0 try later"
