"""Debian's Dovecot, for a trial that runs under `with-package PACKAGES`."""
from pathlib import Path

from directoryservers import Server

PACKAGES = "dovecot-core+dovecot-submissiond"
SOCKET = "/run/dovecot/auth-chappe"


class Dovecot(Server):
    """Its authentication service listens at SOCKET and at `port`."""

    def __init__(self, folder: str | Path, settings: str) -> None:
        super().__init__(folder, 12345)
        with open("/etc/passwd", "a") as users, open("/etc/group", "a") as groups:
            for number, name in enumerate(("dovecot", "dovenull"), 870):
                users.write(f"{name}:x:{number}:{number}::/nonexistent:/usr/sbin/nologin\n")
                groups.write(f"{name}:x:{number}:\n")
        (self.folder / "conf").write_text(f"""listen = 127.0.0.1
            log_path = {self.folder}/log
            state_dir = /run/dovecot
            auth_failure_delay = 0
            service auth {{
              unix_listener auth-chappe {{
                mode = 0600
              }}
              inet_listener {{
                port = {self.port}
              }}
            }}
            {settings}
            """)
        self.command = ["dovecot", "-F", "-c", self.folder / "conf"]
