"""The mail of `compare` in the format of traffic.c, and the DNS records of its senders in the format of slowdns.c."""

import email.message
import email.policy
import email.utils
import io
import ipaddress
import itertools
import json
import random
import re
import sys
import zipfile
import zlib
from collections.abc import Iterator
from pathlib import Path

import load
import signers
import tinydns
from nodeprocess import TREE

sys.path.insert(0, f"{TREE}/ops/model")
from letters import RECIPIENT, compose, letters

RELAY_DOMAIN, OWN_DOMAIN = RECIPIENT.partition("@")[2], "client.example"
# Filters do not ask the lists about reserved addresses. These public ones are local addresses in the trial's namespace.
CLIENTS = ipaddress.IPv4Network("11.0.0.0/8")
HOSTS_PER_DOMAIN, PROVIDERS = 16, 50
# traffic.c replaces NUMBER in each message of a flood.
NUMBER, FLOOD_TEXTS, FLOOD_ARCHIVE_EVERY = "########", 499, 20
TEST_ENTRIES = {
    "2.0.0.127.zen.spamhaus.org": "127.0.0.2", "dbltest.com.dbl.spamhaus.org": "127.0.1.2",
    "test.surbl.org.multi.surbl.org": "127.0.0.64", "test.uribl.com.multi.uribl.com": "127.0.0.2",
    "2.0.0.127.rep.mailspike.net": "127.0.0.2", "2.0.0.127.psbl.surriel.com": "127.0.0.2",
    "_dnsbl_.test.fresh15.spameatingmonkey.net": "127.0.0.2",
}
AUTHOR = re.compile(rb"^From:(?:[^<\r]*<| *)([\w.+=-]{1,64}@(?:[a-z0-9][a-z0-9-]{0,40}\.){1,4}[a-z]{2,12})>?\r$", re.I | re.M)
EARLIER_PROOF = re.compile(rb"^(DKIM-Signature|ARC-[\w-]+|Authentication-Results):.*\n([ \t].*\n)*", re.I | re.M)


def record(client: str, helo: str, sender: str, message: bytes) -> bytes:
    data = message.replace(b"\n.", b"\n..") + b".\r\n"
    return f"{client} {helo} {sender} {RECIPIENT} {len(data)}\n".encode() + data


def outgoing(octets: int) -> bytes:
    return record("127.0.0.1", OWN_DOMAIN, f"bench@{OWN_DOMAIN}", load.message("figures", octets, RELAY_DOMAIN))


def corpus(listing: Path) -> Iterator[bytes]:
    for line in listing.read_text().splitlines():
        yield (listing.parent / json.loads(line)["file"]).read_bytes()


def model_written() -> Iterator[bytes]:
    written = [letter for path in sorted(Path(TREE, "ops/bench/mail").glob("*.txt")) for letter in letters(path)]
    random.Random(0).shuffle(written)
    for number, letter in enumerate(written):
        yield compose(letter, f"letter-{number}").as_bytes()


def from_new_domains() -> Iterator[bytes]:
    for number in itertools.count():
        links = "".join(f"https://{word}{number}.com/\n" for word in ("agenda", "minutes", "slides"))
        yield (f"From: office@sender{number}.com\nTo: {RECIPIENT}\nSubject: Meeting {number}\nMessage-ID: <{number}@sender{number}.com>\n"
               f"Date: {email.utils.formatdate()}\n\nThe papers for our meeting:\n{links}").encode()


def flood_message(author: str, words: list[str], has_archive: bool) -> bytes:
    text = "".join(" ".join(words[start:start + 10]) + "\n" for start in range(0, len(words), 10))
    message = email.message.EmailMessage(email.policy.SMTP)
    message["From"], message["To"], message["Subject"] = author, RECIPIENT, " ".join(words[:5])
    message["Date"], message["Message-ID"] = email.utils.formatdate(), f"<{NUMBER}.{author}>"
    message.set_content(f"{text}https://agenda{NUMBER}.com/\n", cte="7bit")
    if has_archive:
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("minutes.txt", text)
        message.add_attachment(packed.getvalue(), "application", "zip", filename="minutes.zip")
    return message.as_bytes()


class World:
    """Each author's domain signs its mail, and publishes what SPF, DKIM and DMARC need. The lists contain only test entries."""

    def __init__(self) -> None:
        self.key = signers.Key(2048)
        self.records = {"./6": tinydns.SOA}
        for name, code in TEST_ENTRIES.items():
            self.publish(name, "A", code)

    def incoming(self, mail: Iterator[bytes], count: int) -> bytes:
        """If `mail` has fewer than `count` messages, they come again from other hosts."""
        choice = random.Random(0)
        return b"".join(record(*self.host(author.partition("@")[2], choice.randrange(HOSTS_PER_DOMAIN)), author, message)
                        for author, message in itertools.islice(itertools.cycle(self.signed(mail)), count))

    def flood(self) -> bytes:
        """Each message gets new domains for its sender and its link. It passes SPF and DMARC, but has no signature."""
        domain, choice = f"sender{NUMBER}.com", random.Random(0)
        address, _ = self.host(domain, 0)
        self.publish(domain, "A", address)
        words, author = re.findall(r"\b[a-z]+\b", Path(TREE, "ops/bench/mail/good-en.txt").read_text()), f"office@{domain}"
        return b"".join(record(address, domain, author, flood_message(author, choice.choices(words, k=500), number % FLOOD_ARCHIVE_EVERY == 0))
                        for number in range(FLOOD_TEXTS))

    def zone(self) -> bytes:
        return b"".join(f"{key} {len(data)}\n".encode() + data for key, data in self.records.items())

    def signed(self, mail: Iterator[bytes]) -> Iterator[tuple[str, bytes]]:
        """Leaves out the messages that have no plain address in From, and those that OpenDKIM cannot sign."""
        for message in mail:
            header, _, body = (b"\r\n".join(message.splitlines()) + b"\r\n").partition(b"\r\n\r\n")
            header = EARLIER_PROOF.sub(b"", header + b"\r\n")
            if found := AUTHOR.search(header):
                author = found[1].decode().lower()
                try:
                    yield author, signers.opendkim(header + b"\r\n" + body, author.partition("@")[2], self.key, ("relaxed", "relaxed"))
                except AssertionError:
                    continue

    def host(self, domain: str, number: int) -> tuple[str, str]:
        """Publishes a domain and one of its hosts. Returns the host's address and name."""
        name, provider = f"mail{number}.{domain}", f"_spf.provider{zlib.crc32(domain.encode()) % PROVIDERS}.com"
        address = CLIENTS[zlib.crc32(name.encode()) % CLIENTS.num_addresses]
        self.publish(name, "A", str(address))
        self.publish(address.reverse_pointer, "PTR", name)
        self.publish(domain, "MX", f"10 {name}")
        self.publish(domain, "TXT", f"v=spf1 include:{provider} ~all")
        self.publish(provider, "TXT", f"v=spf1 ip4:192.0.2.0/24 ip6:2001:db8::/32 ip4:{CLIENTS} ~all")
        self.publish(f"{self.key.selector}._domainkey.{domain}", "TXT", self.key.record)
        self.publish(f"_dmarc.{domain}", "TXT", "v=DMARC1; p=none")
        return str(address), name

    def publish(self, name: str, kind: str, value: str) -> None:
        self.records[f"{name}./0"] = b""
        self.records[f"{name}./{tinydns.TYPES[kind]}"] = tinydns.octets(kind, value)
