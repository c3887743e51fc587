"""Chooses steps, performs them, and checks the promises after each one and after a final recovery."""

import random
import time

from harness import PATIENCE

from .promises import Promises, holds_soon
from .steps import Steps

SIZES = {"two": 2, "three": 3, "etcd": 3}


class Run:
    losses = ("wipe", "revert", "restore")

    def __init__(self, world):
        self.world, self.sequence, self.findings = world, [], {}
        self.promises = Promises(world, self.report)
        self.begun, self.step = time.monotonic(), None

    def report(self, rule, text):
        """The run goes on, so that one fault does not hide the next."""
        print(f"    BROKEN: {text}")
        self.findings.setdefault(text, f"{rule}, at `{self.step}`: {text}")

    def generate(self, seed, count):
        chance = random.Random(seed)
        self.begin(self.first_step(seed, chance))
        for _ in range(count):
            kinds = [kind for kind in self.possible() if kind[2]]
            _, name, arguments = chance.choices(kinds, [kind[0] for kind in kinds])[0]
            self.perform(f"{name} {chance.choice(arguments)}".strip())
        self.finish()

    def repeat(self, sequence):
        first, *rest = (step.strip() for step in sequence.split(";"))
        self.begin(first)
        for step in rest:
            self.perform(step)
        self.finish()

    def possible(self):
        """Weight, name and possible arguments of each step. Repairs weigh more, so that a run sees several faults."""
        steps = self.steps
        members, working, empty = steps.members, steps.working, sorted(steps.empty, key=str)
        may_lose = empty or (members if len(members) > 1 and (not steps.is_exposed or working == members) else [])
        spare = working if len(working) > 1 else []
        all_but_one = [" ".join(other.name for other in spare if other != node) for node in spare]
        return [
            (3, "kill", spare),
            (5, "start", sorted(steps.down, key=str)),
            (1, "restart", working),
            (20 if steps.slow else 6, "wipe", [] if empty else [node for node in may_lose if node not in steps.slow]),
            (2, "snapshot", [node for node in working if node not in steps.snapshots]),
            (4, "revert", [node for node in may_lose if node in steps.snapshots]),
            (2, "backup", [node for node in working if node not in steps.backups]),
            (4, "restore", [node for node in may_lose if node in steps.backups]),
            (2, "slow-disk", [] if steps.slow else all_but_one),
            (1, "clock-ahead", [] if steps.wrong_clock else working),
            (5, "clock-right", sorted(steps.wrong_clock, key=str)),
            (20 if len(members) < self.size else 1, "join", working if len(members) <= self.size else []),
            (8 if steps.down else 2, "leave", spare),
            (12, "evict", [f"{node} {at}" for node in empty for at in working]),
            (2, "delegate", working),
            (3, "add-domain", working),
            (1, "remove-domain", working),
            (2, "apply", working),
            (2, "rollback", working if steps.applied > 1 else []),
            (1, "deliver", working),
            (5, "advice", steps.running),
        ]

    def first_step(self, seed, chance):
        shape = list(SIZES)[seed % len(SIZES)]
        return f"{shape} {chance.choice([1, SIZES[shape]])}"

    def set_up(self, step):
        shape, delegates = step.split()
        self.size = SIZES[shape]
        self.steps = Steps(self.world, self.promises, etcd=shape == "etcd")
        self.steps.init(self.size, int(delegates))

    def begin(self, step):
        self.note(step)
        self.world.mailboxes.defer()
        self.set_up(step)
        self.work()
        self.await_two_disks()

    def note(self, step):
        self.sequence.append(step)
        self.announce(step)

    def announce(self, step):
        self.step = step
        print(f"{time.monotonic() - self.begun:.0f} s: {step}", flush=True)

    def perform(self, step):
        self.note(step)
        name, *names = step.split()
        nodes = [self.world.nodes[int(each.removeprefix("mx")) - 1] for each in names]
        if name in self.losses and nodes[0] not in self.steps.empty and not self.await_two_disks():
            return
        getattr(self.steps, name.replace("-", "_"))(*nodes)
        if name != "slow-disk":
            self.steps.fast_disks()
        self.work()

    def work(self):
        for node in self.steps.running:
            assert node.is_running, f"{node} has ended by itself"
            self.promises.send(node)
        self.promises.observe(self.steps.working)

    def await_two_disks(self):
        """Only one disk is lost at a time: before the next loss, all data must be on two disks again."""
        steps = self.steps
        if steps.is_exposed and not self.advise_until(lambda: self.promises.are_on_two_disks(steps.members)):
            self.report("stuck", f"some data stays on one disk: {steps.members[0].get('copies')} {self.promises.undone(steps.members)}")
            return False
        steps.is_exposed = False
        return True

    def advise_until(self, condition):
        end = time.monotonic() + PATIENCE
        while not holds_soon(condition, 8):
            if time.monotonic() > end:
                return False
            for node in reversed(self.steps.running):
                self.steps.advice(node)
        return True

    def finish(self):
        """Ends all faults. From then on, the operator does only what `status` advises."""
        self.announce("recovery")
        steps, promises = self.steps, self.promises
        steps.fast_disks()
        for node in list(steps.wrong_clock):
            steps.clock_right(node)
        for node in sorted(steps.down - steps.empty, key=str):
            steps.start(node)
        self.world.mailboxes.resume()
        if not self.advise_until(self.complete):
            self.report("stuck", "the advice does not make all members ready")
        if not self.advise_until(lambda: any(promises.add_domain(node, steps.working) for node in steps.working)):
            self.report("stuck", "the advice does not let customers be changed")
        self.work()
        if not self.advise_until(lambda: self.flush() and not promises.lost(steps.working) and not promises.undone(steps.working)):
            self.report_remains()

    def complete(self):
        """Adds a member if only the one without a source address is left. Returns whether all members are ready."""
        steps = self.steps
        if [node.name for node in steps.members] == ["mx2"] and not (steps.working and steps.join(steps.working[0])):
            return False
        return not steps.empty and all(node.is_ready for node in steps.members)

    def flush(self):
        """Retries all mail. Returns whether the queues were empty."""
        busy = [node for node in self.steps.working if node.run("queue", "ls", "-q").stdout]
        for node in busy:
            node.retry()
        return not busy

    def report_remains(self):
        working = self.steps.working
        if lost := self.promises.lost(working):
            self.report("lost", f"{len(lost)} messages are nowhere, such as {lost[:3]}")
        if undone := self.promises.undone(working):
            self.report("undone", ", ".join(undone))
        if not self.flush():
            is_silent = all(node.run("status").returncode == 0 for node in working)
            self.report("silent" if is_silent else "stuck", "mail stays queued after all advice was followed")
