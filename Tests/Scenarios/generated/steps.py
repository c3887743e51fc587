"""The faults and commands. A command may refuse; only what it acknowledges becomes a promise."""

import re
import shlex
import shutil
import subprocess
import time

import spaces

from .promises import TENANT, configuration_at, holds_soon

SLOW_SYNC, SLOW_SECONDS = 1.2, 20
LEAVE_SECONDS = 40
MACHINES_MOST = 20


class Steps:
    def __init__(self, world, promises, etcd):
        self.world, self.promises = world, promises
        self.etcd, self.coordinator = etcd, ["--coordinator"] * bool(etcd)
        # All that have neither left nor been evicted, and of these the stopped ones and those without their disk.
        self.members, self.down, self.empty = [], set(), set()
        self.slow, self.wrong_clock = set(), set()
        self.snapshots, self.backups = {}, {}
        # After the loss of a disk, some data is on only one other.
        self.is_exposed = True
        self.applied = 0
        self.first = world.node("coordinator: etcd" if etcd else "", start=False)
        # mx2 has no source address, so all its outgoing mail moves.
        owners = {f"{spaces.MAIL}.{number}": {"node": f"mx{number}.demo.example"} for number in (1, *range(3, MACHINES_MOST))}
        self.first.configure({"outbound": {"addresses": owners, "pools": {"default": {"addresses": list(owners)}}}})

    @property
    def running(self):
        return [node for node in self.members if node not in self.down]

    @property
    def working(self):
        return [node for node in self.running if node not in self.empty]

    def command(self, node, *words, **options):
        """Returns the exit code, or None if the operator has lost patience."""
        try:
            done = node.run(*words, **options)
        except subprocess.TimeoutExpired:
            done = subprocess.CompletedProcess(words, None, "", "")
        lines = [line for line in (done.stdout + done.stderr).splitlines() if "warning: " not in line]
        print(f"    {node}: chappe {shlex.join(map(str, words))[:70]} -> {done.returncode} {' | '.join(lines)[:400]}")
        return done.returncode

    def init(self, size, delegates):
        """Follows the provider's guide of 0.3.0. Only the first members are delegates."""
        self.members = self.world.unite([self.first], self.etcd)
        self.apply(self.first)
        while len(self.members) < delegates:
            assert self.join(self.first)
        self.first.must("delegate", *(f"--member={node}" for node in self.members))
        self.add_customer()
        while len(self.members) < size:
            assert self.join(self.first)
        self.world.settle(self.members)

    def add_customer(self):
        """An unconfirmed `tenant add` may take effect, and the next one then fails. The domain proves that the tenant exists."""
        def attempt():
            self.command(self.first, "tenant", "add", TENANT)
            return self.promises.add_domain(self.first, self.members)

        assert holds_soon(attempt, 60)

    # Faults

    def kill(self, node):
        node.kill()
        self.down.add(node)

    def start(self, node):
        self.down.discard(node)
        node.start(ready=False)
        self.promises.send(node)
        if node not in self.empty:
            holds_soon(lambda: node.is_ready, 10)

    def restart(self, node):
        node.stop()
        self.start(node)

    def wipe(self, node):
        self.kill(node)
        node.wipe()
        self.empty.add(node)
        self.is_exposed = True
        self.promises.disk_is_lost(node)

    def snapshot(self, node):
        self.snapshots[node] = node.snapshot()

    def revert(self, node):
        self.wipe(node)
        node.revert(self.snapshots[node])
        self.empty.remove(node)
        self.start(node)

    def slow_disk(self, *nodes):
        """The disks stay slow during the next step."""
        self.slow |= set(nodes)
        for node in nodes:
            node.slow_disk(SLOW_SYNC)
        end = time.monotonic() + SLOW_SECONDS
        while time.monotonic() < end:
            self.promises.send(min(self.running, key=nodes.count))
            time.sleep(2)

    def fast_disks(self):
        while self.slow:
            self.slow.pop().slow_disk(0)

    def clock_ahead(self, node):
        self.kill(node)
        node.set_clock(days=30)
        self.wrong_clock.add(node)
        self.start(node)

    def clock_right(self, node):
        node.set_clock()
        self.wrong_clock.remove(node)

    # Members

    def join(self, at, node=None):
        node = node or self.world.machine().start(ready=False)
        if self.promises.domains:
            self.promises.send(node)
        if line := at.run("join-cmd").stdout.split()[1:]:
            self.command(node, *line, "--name", node.name, "--address", node.link, *self.coordinator)
        if node.name not in at.sees():
            node.kill()
            return False
        self.members.append(node.await_start(ready=False))
        holds_soon(lambda: node.is_ready, 10)
        # It has joined with the unedited start file, and needs its name for its source address.
        node.configure(f"hostname: {node.name}.demo.example")
        self.command(node, "reload")
        return True

    def leave(self, node):
        if self.coordinator and self.command(node, "coordinator", "remove"):
            return
        code = self.command(node, "leave", timeout=LEAVE_SECONDS)
        if code not in (0, 2) and self.command(node, "leave", "--stay"):
            code = self.command(node, "leave")
        if code == 0:
            self.wipe(node)
            self.forget(node)
        elif self.coordinator:
            self.command(node, "coordinator", "add")

    def evict(self, node, at):
        """A machine that runs with an empty disk joins again."""
        holds_soon(lambda: at.sees().get(node.name) in ("dead", "parked"), 20)
        if self.command(at, "force-leave", node.name, "--reason", "disk lost", "--yes", "--even-if-alive") in (0, 1):
            self.forget(node)
            if node.is_running:
                self.join(at, node)

    def forget(self, node):
        self.members.remove(node)
        self.down.discard(node)
        self.empty.discard(node)
        self.snapshots.pop(node, None)
        self.backups.pop(node, None)

    # Customers, configuration and backups

    def delegate(self, at):
        self.command(at, "delegate")

    def add_domain(self, at):
        self.promises.add_domain(at, self.working)

    def remove_domain(self, at):
        self.promises.remove_domain(at, self.working)

    def apply(self, at):
        self.first.configure(f"relay: {{domains: {{demo.example: {{recipients: [anna, bob, user{self.applied}]}}}}}}")
        self.applied += self.switch(at, "apply", self.first.config)

    def rollback(self, at):
        self.switch(at, "rollback")

    def switch(self, at, *words):
        succeeded = self.command(at, "config", *words, "--skip-down", "--reason", "scenario") == 0
        self.promises.configuration = configuration_at(at) if succeeded else None
        return succeeded

    def backup(self, node):
        path = node.folder / f"backup-{next(self.promises.numbers)}"
        if self.command(node, "store", "backup", path) == 0:
            self.backups[node] = path

    def restore(self, node):
        self.wipe(node)
        if re.search(r"(?m)^ +restore", node.must("store", "--help")):
            node.must("store", "restore", self.backups[node], "--config", node.config, "--yes")
        else:
            # The runbook of 0.3.0.
            shutil.copytree(self.backups[node], node.data / "queue")
        self.empty.remove(node)
        self.start(node)

    def deliver(self, at):
        self.world.mailboxes.resume()
        at.retry()
        holds_soon(lambda: (status := at.get("status")) and status["queue"]["messages"] == status["queue"]["held"], 5)
        self.world.mailboxes.defer()

    # Advice

    def advice(self, node):
        """Runs each command that `chappe status` advises there."""
        for problem in (node.get("status") or {}).get("problems", []):
            print(f"    {node}: {problem['severity']}: {problem['what']}: {problem.get('advice')}")
            for line in re.findall(r"`((?:chappe|systemctl) [^`]+)`", problem.get("advice", "")):
                if node in self.running:
                    self.follow(node, shlex.split(re.sub("…|TEXT", "advice", line))[1:])

    def follow(self, node, words):
        match words:
            case ["restart", "chappe"]:
                self.restart(node)
            case ["force-leave", *_] | ["join", *_]:
                # The advice says: only if the disk is lost.
                for lost in sorted(self.empty, key=str) * bool(self.working):
                    self.evict(lost, node if node in self.working else self.working[0])
            case ["init" | "leave", *_]:
                pass  # The advice offers these to an operator who wants the node outside of this cluster.
            case ["config", "apply", *_]:
                self.apply(node)
            case ["config", "rollback"] if self.applied > 1:
                self.rollback(node)
            case ["queue", "release", *selection]:
                self.command(node, "queue", "release", *(["--all"] if "ID" in selection else selection), "--reason", "advice")
            case _ if words[0] != "config" and not any(word.isupper() for word in words):
                self.command(node, *words)
