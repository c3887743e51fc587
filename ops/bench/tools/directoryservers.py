"""Real directory servers and postfwd on loopback. Run the trial under `with-package PACKAGES`, as root.

Each server gets a folder of its own below `folder`. Add users and groups after `start()`.
"""
import atexit
import base64
import contextlib
import os
import signal
import socket
import subprocess
import threading
import time
from collections.abc import Iterable
from pathlib import Path

from nodeprocess import wait_for

PACKAGES = "samba+samba-common-bin+postfwd"
BASE = "dc=corp,dc=example"
PASSWORD = "Service-pass-1"


def run(*command: str | Path, text: str = "", **environment: str) -> None:
    result = subprocess.run(command, input=text, text=True, capture_output=True, env=os.environ | environment, check=False)
    if result.returncode:
        raise RuntimeError(f"{command[0]} failed: {result.stderr[-2000:]}")


class Server:
    """A process group that listens at `port`."""

    command: list[str | Path]
    process: subprocess.Popen[bytes] | None = None

    def __init__(self, folder: str | Path, port: int) -> None:
        self.name, self.port = type(self).__name__.lower(), port
        self.folder = Path(folder) / self.name
        self.folder.mkdir(parents=True)
        atexit.register(self.stop)

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def start(self) -> None:
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        wait_for(self.is_listening, 120, f"the port of {self.name}")

    def send(self, number: int) -> None:
        if self.process:
            os.killpg(self.process.pid, number)

    def stop(self) -> None:
        if self.process:
            self.send(signal.SIGKILL)
            self.process.wait()
            self.process = None

    def freeze(self) -> None:
        self.send(signal.SIGSTOP)

    def thaw(self) -> None:
        self.send(signal.SIGCONT)


class Directory(Server):
    """STARTTLS at `port` and LDAPS at `tls_port`, with a certificate for 127.0.0.1."""

    kind: str
    user: str
    tls_port: int

    def __init__(self, folder: str | Path, port: int) -> None:
        super().__init__(folder, port)
        self.certificate, self.key, self.secret = (self.folder / name for name in ("certificate", "key", "password"))
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", self.key, "-out", self.certificate,
            "-subj", f"/CN={self.name}", "-addext", "subjectAltName=IP:127.0.0.1")
        self.secret.touch(0o600)
        self.secret.write_text(PASSWORD)

    def settings(self, port: int | None = None) -> dict[str, object]:
        """The entry in `directories`. `port` is that of an Obstacle."""
        return {"kind": self.kind, "servers": [f"ldap://127.0.0.1:{port or self.port}"], "base": BASE, "user": self.user,
                "authorities": str(self.certificate), "password-file": str(self.secret)}

    def apply(self, ldif: str) -> None:
        run("ldapadd", "-x", "-H", f"ldaps://127.0.0.1:{self.tls_port}", "-D", self.user, "-y", self.secret, text=ldif,
            LDAPTLS_CACERT=str(self.certificate))


def lines(attribute: str, values: Iterable[str]) -> str:
    return "".join(f"{attribute}: {value}\n" for value in values)


class Slapd(Directory):
    """`users` entries exist from the start: user0@openldap.example and so on. Its log has a line for each search."""

    kind, user, tls_port = "openldap", f"cn=admin,{BASE}", 1636

    def __init__(self, folder: str | Path, users: int = 0) -> None:
        super().__init__(folder, 1389)
        conf = self.folder / "conf"
        conf.write_text("".join(f"include /etc/ldap/schema/{name}.schema\n" for name in ("core", "cosine", "inetorgperson")) + f"""
modulepath /usr/lib/ldap
moduleload back_mdb
allow bind_anon_dn
TLSCertificateFile {self.certificate}
TLSCertificateKeyFile {self.key}
database mdb
maxsize 4000000000
suffix {BASE}
rootdn {self.user}
rootpw {PASSWORD}
directory {self.folder}
index objectClass,uid,member eq
index mail eq,pres
access to attrs=mail by users read
access to * by * read
""")
        run("slapadd", "-q", "-f", conf, text=f"dn: {BASE}\nobjectClass: domain\n\n" + "".join(
            self.entry(f"user{n}", PASSWORD, [f"user{n}@openldap.example"]) for n in range(users)))
        self.command = ["slapd", "-d", "stats", "-f", conf, "-h", f"ldaps://127.0.0.1:{self.tls_port} ldap://127.0.0.1:{self.port}"]

    @staticmethod
    def entry(name: str, password: str, addresses: Iterable[str]) -> str:
        return (f"dn: uid={name},{BASE}\nobjectClass: inetOrgPerson\ncn: {name}\nsn: {name}\nuserPassword: {password}\n"
                f"{lines('mail', addresses)}\n")

    def add_user(self, name: str, password: str, addresses: Iterable[str] = ()) -> None:
        self.apply(self.entry(name, password, addresses))

    def add_group(self, name: str, members: Iterable[str]) -> str:
        """Returns its DN."""
        self.apply(f"dn: cn={name},{BASE}\nobjectClass: groupOfNames\n" + lines("member", (f"uid={m},{BASE}" for m in members)))
        return f"cn={name},{BASE}"


class Samba(Directory):
    """A domain controller for corp.example. A password needs seven characters of three kinds."""

    kind, user, tls_port = "active-directory", "Administrator@corp.example", 636

    def __init__(self, folder: str | Path) -> None:
        super().__init__(folder, 389)
        options = {"server services": "ldap", "interfaces": "127.0.0.1", "bind interfaces only": "yes", "tls cafile": "",
                   "tls certfile": self.certificate, "tls keyfile": self.key, "log file": self.folder / "log",
                   "vfs objects": "dfs_samba4 acl_xattr xattr_tdb"}
        run("samba-tool", "domain", "provision", f"--targetdir={self.folder}", "--realm=CORP.EXAMPLE", "--domain=CORP",
            "--host-name=dc", "--host-ip=127.0.0.1", "--dns-backend=NONE", f"--adminpass={PASSWORD}", "--configfile=/dev/null",
            *(f"--option={name}={value}" for name, value in options.items()))
        self.command = ["samba", "-i", "--no-process-group", "-M", "single", "-s", self.folder / "etc/smb.conf",
                        *(f"--option={name}={value}" for name, value in options.items())]

    @staticmethod
    def dn(name: str) -> str:
        return f"CN={name},CN=Users,DC=corp,DC=example"

    def add_user(self, name: str, password: str, addresses: Iterable[str] = ()) -> None:
        encoded = base64.b64encode(f'"{password}"'.encode("utf-16-le")).decode()
        self.apply(f"dn: {self.dn(name)}\nobjectClass: user\nsAMAccountName: {name}\nuserPrincipalName: {name}@corp.example\n"
                   f"unicodePwd:: {encoded}\nuserAccountControl: 512\n"
                   + lines("proxyAddresses", (f"{'smtp' if n else 'SMTP'}:{a}" for n, a in enumerate(addresses))))

    def add_group(self, name: str, members: Iterable[str], addresses: Iterable[str] = ()) -> str:
        """Returns its DN. A member may be a group."""
        self.apply(f"dn: {self.dn(name)}\nobjectClass: group\n" + lines("member", map(self.dn, members)) + lines("mail", addresses))
        return self.dn(name)

    def disable(self, name: str) -> None:
        self.apply(f"dn: {self.dn(name)}\nchangetype: modify\nreplace: userAccountControl\nuserAccountControl: 514\n")


class Postfwd(Server):
    def __init__(self, folder: str | Path, rules: str) -> None:
        super().__init__(folder, 10040)
        (self.folder / "rules").write_text(rules)
        # Its only mode with a port is that of a daemon, which has a process group of its own.
        self.command = ["postfwd1", "--daemon", "--file", self.folder / "rules", "--interface=127.0.0.1", f"--port={self.port}",
                        "--user=root", "--group=root", "--nodns", "--cache=0", f"--pidfile={self.folder}/pid"]

    def start(self) -> None:
        (self.folder / "pid").unlink(missing_ok=True)
        super().start()
        wait_for(lambda: (self.folder / "pid").exists() and (self.folder / "pid").read_text())

    def send(self, number: int) -> None:
        os.kill(int((self.folder / "pid").read_text()), number)


class Obstacle:
    """A TCP proxy at `port` that holds back each piece of the server's replies for `delay` seconds."""

    def __init__(self, target_port: int) -> None:
        self.target_port, self.delay = target_port, 0.0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True).start()

    def serve(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.target_port)) as server:
            threading.Thread(target=self.copy, args=(client, server, False), daemon=True).start()
            self.copy(server, client, True)

    def copy(self, source: socket.socket, target: socket.socket, is_reply: bool) -> None:
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while octets := source.recv(1 << 20):
                time.sleep(self.delay if is_reply else 0)
                target.sendall(octets)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
