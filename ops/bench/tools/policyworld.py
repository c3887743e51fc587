"""Domains below `trial` with DNSSEC, mail hosts and MTA-STS web servers. It needs a network namespace of its own."""
import datetime, hashlib, http.server, re, socketserver, ssl, subprocess, threading

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

import rawsmtp
from nodeprocess import wait_for

PEM, DER = serialization.Encoding.PEM, serialization.Encoding.DER
WEB = "192.0.2.250"
ZONE = "$ORIGIN {0}.\n$TTL 1\n@ SOA ns hostmaster 1 60 60 60 1\n@ NS ns\nns A 127.0.0.1\n"


class World:
    def __init__(self, folder):
        self.folder, self.count = folder, 0
        self.records = {"trial": []}
        self.policies, self.web_contexts, self.uploads, self.spoiled = {}, {}, {}, {}
        self.issuer = self.issue("Trial CA", None)
        self.authority = folder / "ca.pem"
        folder.write("ca.pem", self.issuer[0].public_bytes(PEM).decode())
        self.key = self.run("ldns-keygen", "-a", "ECDSAP256SHA256", "-k", "trial").strip()
        self.run("ip", "address", "add", "192.0.2.1/24", "dev", "lo")

    def run(self, *command):
        return subprocess.run(command, cwd=self.folder.path, check=True, capture_output=True, text=True).stdout

    # Certificates

    def issue(self, name, issuer, days=30):
        key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.utcnow()
        subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        extension = x509.BasicConstraints(True, None) if " " in name else x509.SubjectAlternativeName([x509.DNSName(name)])
        builder = x509.CertificateBuilder(
            issuer[0].subject if issuer else subject, subject, key.public_key(), x509.random_serial_number(),
            now - datetime.timedelta(60), now + datetime.timedelta(days))
        return builder.add_extension(extension, False).sign(issuer[1] if issuer else key, hashes.SHA256()), key

    def certificate(self, name, kind):
        """The files of a chain and its key. Kinds: right, expired, other-name, self-signed."""
        leaf, key = self.issue("other.example" if kind == "other-name" else name,
                               None if kind == "self-signed" else self.issuer, -1 if kind == "expired" else 30)
        chain = [leaf] + ([] if kind == "self-signed" else [self.issuer[0]])
        self.folder.write(name + ".pem", "".join(each.public_bytes(PEM).decode() for each in chain))
        self.folder.write(name + ".key", key.private_bytes(
            PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode(), 0o600)
        return self.folder / (name + ".pem"), self.folder / (name + ".key")

    def context(self, name, kind):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.certificate(name, kind))
        return context

    def tlsa(self, form, host):
        if form == "wrong":
            return "3 1 1 " + "ab" * 32
        usage, selector, matching = form.split()
        with open(self.authority if usage == "2" else self.folder / (host + ".pem"), "rb") as file:
            certificate = x509.load_pem_x509_certificate(file.read())
        key = certificate.public_key().public_bytes(DER, serialization.PublicFormat.SubjectPublicKeyInfo)
        digest = hashlib.sha256 if matching == "1" else hashlib.sha512
        return f"{form} {digest(key if selector == '1' else certificate.public_bytes(DER)).hexdigest()}"

    # Domains

    def add_records(self, name, signed=True):
        """Gives the domain a mail host. Returns the records of its zone, and the host's address."""
        self.count += 1
        if not signed:
            self.records["trial"] += [f"{name} NS ns"]
        records = self.records.setdefault("trial" if signed else f"{name}.trial", [])
        records += [f"{name}.trial. MX 10 mx.{name}.trial."]
        return records, f"192.0.2.{self.count + 1}"

    def add(self, name, certificate="right", tlsa=None, alias=False, signed=True, signature=None, sts=None,
            listed=True, web=None, upload=False, offers=()):
        """Returns the domain's mail host."""
        (records, address), domain = self.add_records(name, signed), f"{name}.trial"
        host = f"{'real' if alias else 'mx'}.{domain}"
        records += [f"{host}. A {address}"] + ([f"mx.{domain}. CNAME {host}."] if alias else [])
        sink = Host(address, certificate and self.context(host, certificate), offers)
        if tlsa:
            records += [f"_25._tcp.{host}. TLSA {self.tlsa(tlsa, host)}"]
        if signature:
            self.spoiled[f"_25._tcp.{host}."] = signature
        if sts:
            records += [f'_mta-sts.{domain}. TXT "v=STSv1; id=1"', f"mta-sts.{domain}. A {WEB}"]
            self.web_contexts[f"mta-sts.{domain}"] = self.context(f"mta-sts.{domain}", "self-signed" if web == "untrusted" else "right")
            pattern = f"*.{domain}" if listed else "mx.other.example"
            self.policies[domain] = (301 if web == "redirect" else 200, f"version: STSv1\r\nmode: {sts}\r\nmx: {pattern}\r\nmax_age: 86400\r\n")
        target = f"https://mta-sts.{domain}/reports" if upload else "mailto:anna@home.trial" if name == "dane-required" else f"mailto:tls@{domain}"
        records += [f'_smtp._tls.{domain}. TXT "v=TLSRPTv1; rua={target}"']
        return sink

    def add_postfix(self, name):
        records, self.postfix_address = self.add_records(name)
        records += [f"mx.{name}.trial. A {self.postfix_address}"]

    def withdraw_policy(self, name):
        """Removes the TXT record and the policy."""
        del self.policies[f"{name}.trial"]
        self.records["trial"] = [record for record in self.records["trial"] if not record.startswith(f"_mta-sts.{name}.")]
        self.nsd.terminate()
        self.nsd.wait()
        self.start_dns()

    # Servers

    @property
    def dns_settings(self):
        return {"forward": ["127.0.0.1:5300"], "trust-anchor": self.folder / (self.key + ".key")}

    def start(self):
        self.start_dns()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.sni_callback = lambda peer, name, _: setattr(peer, "context", self.web_contexts[name])
        server = socketserver.ThreadingTCPServer((WEB, 443), WebHandler)
        server.socket, server.world = context.wrap_socket(server.socket, server_side=True), self
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def start_dns(self):
        for zone, records in self.records.items():
            self.folder.write(zone + ".zone", ZONE.format(zone) + "\n".join(records) + "\n")
        self.sign()
        zones = "".join(f'zone:\n name: {zone}\n zonefile: {zone}.zone\n' for zone in self.records)
        self.folder.write("nsd.conf", f'server:\n ip-address: 127.0.0.1@5300\n username: ""\n zonesdir: "{self.folder.path}"\n'
                          ' database: ""\n pidfile: ""\n zonelistfile: "zone.list"\n xfrdfile: ""\n logfile: "nsd.log"\n rrl-ratelimit: 0\n'
                          f"remote-control:\n control-enable: no\n{zones}")
        self.nsd = subprocess.Popen(["/usr/sbin/nsd", "-d", "-c", self.folder / "nsd.conf"])
        wait_for(lambda: "hostmaster" in subprocess.getoutput("timeout 1 drill -p 5300 @127.0.0.1 trial SOA"), 30, "the start of NSD")

    def sign(self):
        """A spoiled TLSA record has an expired signature, or is changed after signing."""
        fresh = self.run("ldns-signzone", "-f", "-", "trial.zone", self.key).splitlines()
        old = self.run("ldns-signzone", "-f", "-", "-i", "20200101", "-e", "20200201", "trial.zone", self.key).splitlines()
        lines = []
        for line, old_line in zip(fresh, old):
            how = self.spoiled.get(line.split()[0]) if "TLSA" in line.split()[3:5] else None
            lines.append(old_line if how == "expired" else re.sub(r"[0-9a-f]{64}$", "cd" * 32, line) if how else line)
        self.folder.write("trial.zone", "\n".join(lines) + "\n")


class WebHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, text = self.server.world.policies.get(self.headers["Host"].removeprefix("mta-sts."), (404, ""))
        self.answer(status if self.path == "/.well-known/mta-sts.txt" else 200, text)

    def do_POST(self):
        self.server.world.uploads[self.headers["Host"].removeprefix("mta-sts.")] = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(201 if self.headers["Content-Type"] == "application/tlsrpt+gzip" else 415, "")

    def answer(self, status, text):
        self.send_response(status)
        for name, value in [("Content-Type", "text/plain"), ("Content-Length", len(text)), ("Location", "/moved")]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class Host(rawsmtp.Sink):
    """A mail host. It offers STARTTLS if it has a context."""

    def __init__(self, address, context, offers):
        self.context = context
        super().__init__(25, ("PIPELINING", *offers, *(["STARTTLS"] if context else [])), address)
