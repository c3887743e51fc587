"""Chappe and its peers, set up for the same job, inside `with-package postfix`. A gateway passes spam on like other mail."""

import collections
import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

import builds
import postfix
from background import running
from mailworld import OWN_DOMAIN, RELAY_DOMAIN
from node import Node
from nodeprocess import answers, certificate, wait_for
from trial import Verdict

Job = Literal["relay", "gateway", "sender"]
SLOW_DNS, INSTANT_DNS = "127.0.0.9", "127.0.0.10"
MILTER_PORT, CLUSTER_PORTS = 11332, range(12000, 12320, 10)


@dataclass
class Contender:
    name: str
    job: Job
    port: int
    processes: list[int]
    # After Chappe has stopped: what the filter found or skipped, with the client and Message-ID of the message.
    findings: collections.Counter[tuple[str, str, str]] = field(default_factory=collections.Counter)
    node: Any = None


def cpu_seconds(processes: list[int]) -> float:
    """The CPU time of these processes and their descendants, also of those that have ended."""
    children, seconds = collections.defaultdict(list), {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            # This is the clock of clock_getcpuclockid(3). It is more exact than the ticks in /proc.
            seconds[pid] = time.clock_gettime(~pid << 3 | 2) + (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
            children[int(fields[1])].append(pid)

    def total(pid: int) -> float:
        return seconds[pid] + sum(map(total, children[pid]))

    return sum(map(total, processes))


def milter_listens() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", MILTER_PORT)) == 0


def lists(node: Node) -> list[dict[str, Any]]:
    return [row for row in json.loads(node.chappe("lists", "ls", "-o", "json").stdout)["lists"] if row["state"] != "off"]


def has_tested_lists(node: Node) -> bool:
    time.sleep(0.2)  # Each look starts a command.
    return all(row["state"] != "untested" for row in lists(node))


class Site:
    """What all contenders share: the next hop, the certificate and the DKIM key."""

    def __init__(self, folder: Path, sink_port: int, dkim_key: bytes, verdict: Verdict) -> None:
        self.folder, self.sink_port, self.port, self.verdict = folder, sink_port, sink_port, verdict
        self.data = folder
        self.certificate, self.tls_key = map(str, certificate(folder, "tls", "relay.bench.example"))
        self.dkim_key = folder / "dkim" / OWN_DOMAIN / "bench.key"
        self.dkim_key.parent.mkdir(parents=True)
        self.dkim_key.touch(0o600)
        self.dkim_key.write_bytes(dkim_key)

    @contextlib.contextmanager
    def chappe(self, name: str, job: Job, build: str, dns: str = SLOW_DNS, wrapper: Sequence[str] = (), **settings: Any) -> Iterator[Contender]:
        builds.use(build)
        self.port += 1
        node = Node(f"{self.folder}/{job}-{self.port}", self.port, self.sink_port, f"{self.data}/{job}-{self.port}.data",
                    dns={"forward": [dns], "trust-anchor": "none"}, **settings)
        node.wrapper = list(wrapper)
        if job == "sender":
            node.configure(dkim={"directory": str(self.folder / "dkim")})
        if job == "gateway":
            node.configure(
                listeners=[{"kind": "mx", "address": f"127.0.0.1:{node.port}", "tls": "starttls", "reputation": "note", "verdicts": "note"}],
                tls={"certificates": [{"certificate": self.certificate, "key": self.tls_key}]},
                relay={"domains": {RELAY_DOMAIN: {"recipients": "any"}}},
                filter={"mode": "on", "hosts": {"mode": "on"}, "campaigns": {"mode": "watch"}, "open-relays": {"mode": "watch"},
                        "thresholds": {"incoming": {"quarantine": "off", "reject": "off"}},
                        "hard-reasons": dict.fromkeys(("program", "forged-own-domain", "open-relay", "test"), "tag")})
            if "valgrind" in wrapper:
                # It translates the code during the first message, which takes seconds.
                node.configure(filter=node.settings["filter"] | {"lists": {"timeout": "30s"}})
        node.start(patience=300)
        node.wrapper = []  # Its process has become the node.
        if job == "gateway":
            wait_for(lambda: has_tested_lists(node), 60, "the health test of the lists")
        contender = Contender(name, job, node.port, [node.program_pid], node=node)
        yield contender
        builds.use(build)
        failing = [f"{row['name']}: {row['problem']}" for row in lists(node) if row["state"] != "healthy"] if job == "gateway" else []
        self.verdict.check(not failing, f"{name} has stopped using lists ({'; '.join(failing)})")
        node.stop()
        received = [json.loads(line) for line in Path(node.events).read_bytes().splitlines() if b'"reception"' in line]
        # The age of a Date field depends on the time of the turn.
        contender.findings.update((event["client"], event.get("message_id", ""), re.sub(r"\d+ hours", "N hours", line))
                                  for event in received for key in ("findings", "authentication", "not_checked")
                                  for line in event.get(key, []))
        unanswered = sum("no answer from DNS" in str(event.get("not_checked")) for event in received)
        self.verdict.check(not unanswered, f"{name} filtered {unanswered} messages without the answers of all lists")
        shutil.rmtree(node.data)

    @contextlib.contextmanager
    def member(self, job: Job, build: str, members: Sequence[Contender], wrapper: Sequence[str] = ()) -> Iterator[Contender]:
        """Joins `members`, or founds a cluster if there are none. It has instant DNS answers and no etcd."""
        name, cluster = f"{job}-{len(members) + 1}", {"address": "127.0.0.1", "port": CLUSTER_PORTS[len(members)]}
        with self.chappe(name, job, build, INSTANT_DNS, wrapper, cluster=cluster, coordinator="none") as new:
            os.environ["CHAPPE_OPERATOR_KEY"] = f"{[*members, new][0].node.folder}/operator.key"
            answer = new.node.chappe(*members[0].node.chappe("join-cmd").stdout.split()[1:] if members else ["init"], "--name", name)
            assert answer.returncode == 0, answer.stdout + answer.stderr
            yield new

    @contextlib.contextmanager
    def peer(self, job: Job) -> Iterator[Contender]:
        self.port += 1
        next_hop = f"[127.0.0.1]:{self.sink_port}"
        # What a competent administrator would set for one next hop and many clients.
        settings = ["default_process_limit=300", "in_flow_delay=0", "max_use=10000", "smtputf8_enable=no",
                    "default_destination_concurrency_limit=50", "initial_destination_concurrency=50",
                    f"smtp_connection_cache_destinations={next_hop}"]
        if job == "gateway":
            settings += [f"relay_domains={RELAY_DOMAIN}", "smtpd_relay_restrictions=reject_unauth_destination",
                         "smtpd_peername_lookup=yes", "smtpd_tls_security_level=may", "message_size_limit=52428800",
                         "import_environment=MAIL_CONFIG MAIL_LOGTAG TZ LANG=C POSTLOG_SERVICE POSTLOG_HOSTNAME OPENSSL_CONF",
                         "smtpd_client_event_limit_exceptions=static:all", f"smtpd_tls_chain_files={self.tls_key},{self.certificate}"]
        with contextlib.ExitStack() as stack:
            name, milters = "Postfix", []
            if job != "relay":
                name, milter = ("Postfix + rspamd", self.rspamd) if job == "gateway" else ("Postfix + OpenDKIM", self.opendkim)
                milters.append(stack.enter_context(milter()).pid)
                settings.append(f"smtpd_milters=inet:127.0.0.1:{MILTER_PORT}")
                wait_for(milter_listens, 60, f"the milter of {name}")
            postfix.configure(self.port, next_hop, "/var/spool/postfix.log", sessions=1000)
            subprocess.run(["postconf", "-e", *settings], check=True)
            postfix.start()
            stack.callback(postfix.wipe)
            stack.callback(postfix.stop)
            wait_for(lambda: answers(self.port), 60, "Postfix's greeting")
            yield Contender(name, job, self.port, [postfix.master(), *milters])

    def opendkim(self) -> contextlib.AbstractContextManager[Any]:
        settings = self.folder / "opendkim.conf"
        settings.write_text(f"Socket inet:{MILTER_PORT}@127.0.0.1\nRequireSafeKeys no\n")
        return running("opendkim", "-f", "-x", settings, "-b", "s", "-c", "relaxed/relaxed",
                       "-d", OWN_DOMAIN, "-s", self.dkim_key.stem, "-k", self.dkim_key)

    @contextlib.contextmanager
    def rspamd(self) -> Iterator[Any]:
        """Has its stock rules and DNS checks, but nothing that needs Redis or a server on the Internet."""
        files = dict.fromkeys(("worker-normal.inc", "fuzzy_check.conf", "greylist.conf", "rspamd_update.conf"), "enabled = false;") | {
            "worker-proxy.inc": f'bind_socket = "127.0.0.1:{MILTER_PORT}"; count = {os.cpu_count()}; upstream "local" {{ self_scan = yes; }}',
            "options.inc": f'dns {{ nameserver = ["{SLOW_DNS}"]; }}', "actions.conf": "greylist = null; reject = null;",
            "milter_headers.conf": 'use = ["authentication-results"];'}
        folder, cache = self.folder / "rspamd", Path(os.environ["BENCH"], "rspamd-cache")
        for path in (folder, folder / "local.d", cache):
            path.mkdir(exist_ok=True)
            shutil.chown(path, "_rspamd")
        for name, text in files.items():
            (folder / "local.d" / name).write_text(text + "\n")
        paths = [f"--var=DBDIR={cache}", *(f"--var={name}={folder}" for name in ("RUNDIR", "LOGDIR", "LOCAL_CONFDIR"))]
        with (open(folder / "output", "w") as log,
              running("rspamd", "-f", "-u", "_rspamd", "-g", "_rspamd", *paths, stdout=log, stderr=log) as process):
            def is_idle() -> bool:
                before = cpu_seconds([process.pid])
                time.sleep(4)
                return any(cache.glob("*.hs")) and cpu_seconds([process.pid]) - before < 0.05

            # It is slower until it has compiled its patterns in the background. Later runs find them in the cache.
            wait_for(is_idle, 900, f"the start of rspamd (see {folder})")
            yield process
