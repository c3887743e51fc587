"""The clients, the next hop and the DNS servers around a relay under test. They need a network namespace of their own."""

import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

import mailworld
from background import running
from contenders import Contender, Site
from trial import TOOLS, Folder, Verdict
from trialplan import ENCLOSURE

PROOF = {"relay": "Received:", "gateway": "spf=pass dkim=pass dmarc=pass", "sender": "DKIM-Signature:"}
# A corpus has malformed messages, which a gateway may refuse or fail to verify.
PROVEN_LEAST = {"relay": 1, "gateway": 0.95, "sender": 1}


def enclose(before: Sequence[str] = ()) -> None:
    """Starts the script again in namespaces without a connection to any network. The command `before` still has the network."""
    if os.environ.pop("CHAPPE_STAGE", None):
        return
    if os.geteuid() != 0:
        sys.exit("this trial needs root to make its namespaces")
    if before and (status := subprocess.call(before)):
        sys.exit(status)
    shell = ["bash", "-c", 'ip link set lo up && CHAPPE_STAGE=yes "$@"; exit', "trial"]
    os.execvp(ENCLOSURE[0], [*ENCLOSURE, "--net", *shell, sys.executable, *sys.argv])


class Stage:
    def __init__(self, stack: contextlib.ExitStack, folder: Folder, verdict: Verdict, sink_port: int) -> None:
        self.stack, self.folder, self.verdict, self.work = stack, folder, verdict, Path(folder.path)
        # The machine's openssl.cnf may prefer a slow key exchange. All contenders get the defaults of OpenSSL.
        os.environ["OPENSSL_CONF"] = os.devnull
        subprocess.run(["ip", "route", "add", "local", str(mailworld.CLIENTS), "dev", "lo"], check=True)
        for name in "slowdns", "traffic":
            subprocess.run(["cc", "-O2", "-pthread", "-o", self.work / name, f"{TOOLS}/{name}.c", "-lssl"], check=True)
        self.world = mailworld.World()
        self.site = Site(self.work, sink_port, self.world.key.pem, verdict)
        self.traffic = stack.enter_context(
            running(self.work / "traffic", str(sink_port), cwd=self.work, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.processes = [self.traffic.pid]

    def write_incoming(self, mail: Iterator[bytes], count: int) -> None:
        (self.work / "incoming").write_bytes(self.world.incoming(mail, count))

    def write_outgoing(self, octets: int) -> None:
        (self.work / "outgoing").write_bytes(mailworld.outgoing(octets))

    def start_dns(self, *arguments: str | int) -> None:
        """Takes the arguments of slowdns.c. The server has the senders of the incoming mail that is written by now."""
        server = self.stack.enter_context(running(self.work / "slowdns", *map(str, arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        self.processes.append(server.pid)
        with server.stdin:
            server.stdin.write(self.world.zone())
        if not server.stdout.readline():
            sys.exit("the DNS server did not start")

    def run_when_idle(self, core: int) -> None:
        """Moves the started programs to one core, where they give way to all other work."""
        for process in self.processes:
            for thread in map(int, os.listdir(f"/proc/{process}/task")):
                os.sched_setaffinity(thread, {core})
                os.sched_setscheduler(thread, os.SCHED_IDLE, os.sched_param(0))

    def send(self, to: Contender, first: int, count: int, sessions: int, proof: str = "") -> tuple[float, float]:
        """Returns how many messages arrived, and after how many seconds. `proof` replaces the job's PROOF."""
        strangers, proof = to.job == "gateway", proof or PROOF[to.job]
        print("incoming" if strangers else "outgoing", to.port, first, count, sessions, int(strangers), proof,
              file=self.traffic.stdin, flush=True)
        accepted, arrived, proven, seconds = map(float, self.traffic.stdout.readline().split())
        self.verdict.check(arrived == accepted and proven >= PROVEN_LEAST[to.job] * count,
                           f"{to.name} accepted {accepted:.0f} of {count} messages and delivered {arrived:.0f}, {proven:.0f} with {proof}")
        if not arrived:
            self.verdict.end(self.folder)
        return arrived, seconds
