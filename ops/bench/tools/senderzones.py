"""Generated domains with SPF and DMARC records, nsd to serve them, and pyspf and OpenDMARC to evaluate them."""

import atexit
import ctypes
import ipaddress
import subprocess
from ctypes import c_void_p

import spf

from nodeprocess import wait_for

CLIENTS = ["198.51.100.1", "198.51.100.2", "198.51.100.130", "2001:db8::1", "2001:db8:1::1"]

# @ stands for the domain.
TERMS = """a a/25 a//48 a/30//64 a:sub.@ A:alias.@. a:void.@ mx mx/24 mx:void.@ mx:sub.@ ptr ptr:clients.example
    ip4:198.51.100.1 ip4:198.51.100.128/25 ip6:2001:db8::/48 ip6:2001:DB8:1::1 include:one.@ include:two.@
    exists:%{ir}.%{v}.@ exists:%{l1r-}.%{d2} a:%{h} a:%{p} exists:%{o}.void.@""".split()
RARE_TERMS = """ip4:198.51.100 a/33 a:nodot all:x moo exists:%{z}.@ include:void.@ include:@ mx:many.@
    include:servfail.example a:servfail.example""".split() + [" ".join(["a"] * 9)]


class Zones:
    def __init__(self):
        self.lines = ["$TTL 300", ". SOA ns. admin. 1 300 300 300 300", ". NS ns.", "ns. A 127.0.0.1"]
        for number, client in enumerate(CLIENTS[1:]):
            self.lines.append(f"{ipaddress.ip_address(client).reverse_pointer}. PTR c{number}.clients.example.")
            self.address(f"c{number}.clients.example", client if number % 2 == 0 else CLIENTS[0])

    def address(self, name, address):
        self.lines.append(f"{name}. {'AAAA' if ':' in address else 'A'} {address}")

    def txt(self, name, text):
        self.lines.append(f"{name}. TXT " + " ".join(f'"{text[i:i + 100]}"' for i in range(0, len(text), 100)))

    def generate(self, random, domain):
        """Adds a domain, and returns the tags of its DMARC records by name."""
        for prefix in ("", "sub.", "deep.sub.", "one.", "two."):
            for client in random.sample(CLIENTS, 2):
                self.address(prefix + domain, client)
            for _ in range(random.choices([0, 1, 2], [2, 30, 1])[0]):
                self.txt(prefix + domain, spf_record(random).replace("@", domain))
        self.lines += [f"{domain}. MX 1 one.{domain}.", f"{domain}. MX 2 two.{domain}.",
                       f"alias.{domain}. CNAME one.{domain}."]
        self.lines += [f"many.{domain}. MX {n} two.{domain}." for n in range(random.choice([10, 11]))]
        listed = ipaddress.ip_address(random.choice(CLIENTS)).reverse_pointer.removesuffix("arpa")
        for prefix in (listed, "anna."):
            self.address(prefix + domain, "127.0.0.2")
        records = {name: dmarc_tags(random) for name, share in ((domain, 0.85), (f"sub.{domain}", 0.25))
                   if random.random() < share}
        for name, tags in records.items():
            self.txt(f"_dmarc.{name}", "; ".join(f"{tag}={value}" for tag, value in tags.items()))
        return records

    def serve(self, folder):
        """Starts nsd as the system's resolver. The caller must be in its own network and mount namespaces."""
        files = {"root.zone": "\n".join(self.lines), "resolv.conf": "nameserver 127.0.0.1", "nsd.log": "", "nsd.conf": f"""
            server:
                ip-address: 127.0.0.1
                username: ""
                database: ""
                pidfile: ""
                zonesdir: {folder}
                xfrdir: {folder}
                xfrdfile: xfrd.state
                zonelistfile: zone.list
                logfile: {folder}/nsd.log
                rrl-ratelimit: 0
            remote-control:
                control-enable: no
            zone:
                name: .
                zonefile: root.zone
            zone:
                name: servfail.example"""}
        for name, text in files.items():
            with open(f"{folder}/{name}", "w") as file:
                print(text, file=file)
        subprocess.run(["mount", "--bind", f"{folder}/resolv.conf", "/etc/resolv.conf"], check=True)
        atexit.register(subprocess.Popen(["nsd", "-d", "-c", f"{folder}/nsd.conf"]).terminate)
        wait_for(lambda: "nsd started" in open(f"{folder}/nsd.log").read(), what="the start of nsd")


def spf_record(random):
    terms = [random.choice(["", "", "", "", "+", "-", "~", "?"]) + random.choice(TERMS if random.random() < 0.95 else RARE_TERMS)
             for _ in range(random.randrange(7))]
    return " ".join(["v=spf1", *terms, random.choice(["-all", "-all", "~all", "?all", "", "x=y", "redirect=two.@"])])


def dmarc_tags(random):
    policies = ["none", "quarantine", "reject"]
    optional = {"sp": policies, "aspf": "rs", "adkim": "rs", "rua": ["mailto:r@x.example"], "other": "x"}
    return {"v": "DMARC1", "p": random.choice(policies),
            **{tag: random.choice(values) for tag, values in optional.items() if random.random() < 0.4}}


class CorrectedSPF(spf.query):
    """pyspf with at most one void lookup per term, without counting redirects, and with loops ended by the lookup limit."""

    in_host_list = False

    def dns(self, name, qtype, cnames=None, ignore_void=False):
        ignored = ignore_void or bool(cnames) or (self.in_host_list and qtype in ("A", "AAAA"))
        return super().dns(name, qtype, cnames, ignored)

    def check0(self, record, recursion):
        self.lookups -= "redirect=" in (record or "")
        return super().check0(record, recursion)

    def host_list(self, method, *arguments):
        self.in_host_list = True
        try:
            return method(*arguments)
        finally:
            self.in_host_list = False

    def dns_mx(self, name):
        return self.host_list(super().dns_mx, name)

    def validated_ptrs(self):
        return self.host_list(super().validated_ptrs)

    def getp(self):
        """The macro p is not a term."""
        before, self.void_lookups = self.void_lookups, 0
        name = super().getp()
        self.void_lookups = before
        return name

    def validate_mechanism(self, term):
        if term.lstrip("+-~?") == f"include:{self.d}":
            return term, "include", self.d, None, spf.RESULTS.get(term[0], "pass")
        return super().validate_mechanism(term)


class OpenDMARC:
    """OpenDMARC's library. It does its own DNS lookups."""

    def __init__(self, folder):
        self.library = ctypes.CDLL("libopendmarc.so.2")
        self.library.opendmarc_policy_connect_init.restype = c_void_p
        self.folder = folder

    def use_public_suffix(self, suffix):
        with open(f"{self.folder}/suffixes", "w") as file:
            print("example", suffix, sep="\n", file=file)
        assert self.library.opendmarc_tld_read_file(file.name.encode(), b"//", b"*.", b"!") == 0

    def check(self, author, sender, spf_passed, signer, suffix="example"):
        """The result and, after a failure, the policy."""
        self.use_public_suffix(suffix)
        library, passed, failed, mail_from = self.library, 1, 2, 1
        context = c_void_p(library.opendmarc_policy_connect_init(CLIENTS[0].encode(), 0))
        library.opendmarc_policy_store_from_domain(context, author.encode())
        library.opendmarc_policy_store_spf(context, sender.encode(), passed if spf_passed else failed, mail_from, None)
        if signer:
            library.opendmarc_policy_store_dkim(context, signer.encode(), b"s", passed, None)
        status = library.opendmarc_policy_query_dmarc(context, None) or library.opendmarc_get_policy_to_enforce(context)
        library.opendmarc_policy_connect_shutdown(context)
        return {9: "none", 15: "pass", 16: "fail reject", 17: "fail quarantine", 18: "fail none"}.get(status, f"status {status}")
