"""The network of one scenario. No packet can leave it."""

import ctypes
import os
from pathlib import Path

import spaces
import tinydns
import yaml
from spaces import run

# The scenario's address in the nodes' own network: for mailbox servers, directories and clients inside.
HOST = spaces.OUTSIDE
# The nodes' default route.
GATEWAY = f"{spaces.MAIL}.253"
# The scenario also has each address of these networks.
INTERNET = ("198.51.100.0/24", "203.0.113.0/24")
# Sends the mail of client.example.
STRANGER = "198.51.100.10"
# Receives the mail of client.example and remote.example.
REMOTE = "203.0.113.25"

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def isolate():
    """Gives the calling thread an empty network. Threads and processes that it starts later are in it too."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    run("mount", "--make-rprivate", "/")
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    keep_one_authority()


def keep_one_authority():
    """Shortens the system's list of certificate authorities in this namespace. A node reads it at each start and reload."""
    system, short = Path("/etc/ssl/certs/ca-certificates.crt"), Path("/run/ca-certificates.crt")
    first, end, _ = system.read_text().partition("-----END CERTIFICATE-----\n")
    short.write_text(first + end)
    run("mount", "--bind", short, system)


def entries_of_healthy_lists():
    """The test entry of each shipped DNS list (RFC 5782 §5)."""
    codes = {"dbltest.com": "127.0.1.2", "test.surbl.org": "127.0.0.64"}
    for each in yaml.load(Path(os.environ["CHAPPE_SHARE"], "lists.yaml").read_text(), yaml.CSafeLoader)["lists"].values():
        if "zone" in each:
            name = each.get("test-listed", "test") if each.get("type") == "domains" else "2.0.0.127"
            yield f"{name}.{each['zone']}", {"A": [codes.get(name, "127.0.0.2")]}


class Network(spaces.Spaces):
    def __init__(self):
        super().__init__(0)
        self.deaf = set()
        run("ip", "address", "add", f"{GATEWAY}/24", "dev", "mail")
        for each in INTERNET:
            run("ip", "route", "add", "local", each, "dev", "lo")
        self.zone = {
            "client.example": {"MX": ["10 mx.remote.example"], "TXT": [f"v=spf1 ip4:{INTERNET[0]} -all"]},
            "mail.client.example": {"A": [STRANGER]},
            ".".join(reversed(STRANGER.split("."))) + ".in-addr.arpa": {"PTR": ["mail.client.example"]},
            "remote.example": {"MX": ["10 mx.remote.example"]},
            "mx.remote.example": {"A": [REMOTE]},
            "demo.example": {"MX": ["10 mx1.demo.example"]},
        } | dict(entries_of_healthy_lists())
        tinydns.serve(self.zone, HOST)

    def add(self, number):
        super().add(number)
        run("ip", "-n", self.name(number), "route", "replace", "default", "via", GATEWAY)

    def block(self, sender, receiver, refuses=False):
        """Drops the packets of one direction between two nodes, or answers them with a reset, until `heal`."""
        verdict = "meta l4proto tcp reject with tcp reset" if refuses else "drop"
        self.deaf.add(receiver)
        run("ip", "netns", "exec", self.name(receiver), "nft",
            f"table ip blocked {{ chain input {{ type filter hook input priority 0; ip saddr {spaces.LINKS}.{sender} {verdict}; }}; }}")

    def heal(self):
        super().heal()
        while self.deaf:
            run("ip", "netns", "exec", self.name(self.deaf.pop()), "nft", "delete table ip blocked")

    def processes(self, number):
        """The ids of all processes on the machine with this number."""
        return [int(each) for each in run("ip", "netns", "pids", self.name(number)).split()]
