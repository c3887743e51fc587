"""Faults that overlap, also between only two members. No mail may be lost or arrive twice."""

import itertools
import time

from harness import PATIENCE, wait_for

from .promises import holds_soon
from .run import Run
from .steps import SLOW_SYNC
from .unattended import UnattendedSteps

# The members that take mail, whether a witness joins them, and the `etcd` of `World.unite`.
SHAPES = {"three": (3, False, None), "witness": (2, True, None), "no-etcd": (3, False, False), "five": (5, False, None)}
# Longer than a holder's promise. What an owner delivers in the first seconds of a partition may be repeated.
PAUSE_SECONDS = 7


class OverlappingSteps(UnattendedSteps):
    def init(self, shape):
        size, has_witness, etcd = SHAPES[shape]
        self.form_cluster(size, etcd)
        self.witnesses = [self.world.witness(self.first)] if has_witness else []
        self.members += self.witnesses
        self.world.await_votes(self.members)
        if etcd is None:
            self.world.await_etcd(self.members)
        self.add_customer()
        self.has_cuts, self.has_lost_disk = False, False
        self.deleted, self.lagging = [], set()
        self.send()

    @property
    def working(self):
        return [node for node in self.running if node not in self.witnesses]

    # Faults

    def stop(self, node):
        node.stop()
        self.down.add(node)

    def start(self, node):
        self.down.discard(node)
        node.start(ready=False)

    def wipe(self, node):
        super().wipe(node)
        self.frozen.discard(node)
        self.has_lost_disk = True

    def cut(self, node):
        """The nodes that are cut off still reach each other."""
        self.cut_off.add(node)
        self.world.cut(*self.cut_off)
        self.has_cuts = True

    def sever(self, one, other):
        self.world.sever(one, other)
        self.has_cuts = True

    def block(self, sender, receiver):
        self.world.network.block(sender.number, receiver.number)
        self.has_cuts = True

    def lag(self, node):
        """The disk stays slow until `heal`."""
        node.slow_disk(SLOW_SYNC)
        self.lagging.add(node)

    def heal(self):
        while self.lagging:
            self.lagging.pop().slow_disk(0)
        self.world.heal()
        self.cut_off, self.has_cuts = set(), False

    def pause(self):
        """Lets the faults last."""
        time.sleep(PAUSE_SECONDS)

    # Work

    def send(self):
        for node in self.working:
            self.promises.send(node)
        self.promises.observe(self.working)

    def deliver(self):
        self.pause()
        hops = self.world.mailboxes, self.world.remote
        for hop in hops:
            hop.resume()
        for node in self.working:
            node.retry()
        holds_soon(lambda: not any(map(self.waiting_at, self.working)), 3)
        for hop in hops:
            hop.defer()
        self.send()

    def delete(self, node):
        """A warning names a holder that has not confirmed it. The message may then arrive."""
        queued = node.run("queue", "ls", "-q").stdout.split()
        for sent in [sent for sent in self.promises.owed if sent.id in queued][-1:]:
            done = node.run("queue", "delete", sent.id, "--yes", "--reason", "scenario")
            self.promises.excuse(sent)
            if not done.returncode and not done.stderr:
                self.deleted.append(sent)

    @staticmethod
    def waiting_at(node):
        queue = (node.get("status") or {}).get("queue", {})
        return queue.get("messages", 0) - queue.get("held", 0)


class OverlappingRun(Run):
    losses = ()

    def first_step(self, seed, chance):
        return f"overlapping {list(SHAPES)[seed % len(SHAPES)]}"

    def set_up(self, step):
        self.world.remote.defer()
        self.steps = OverlappingSteps(self.world, self.promises)
        self.steps.init(step.split()[1])

    def possible(self):
        steps = self.steps
        running, stopped = steps.running, sorted(steps.down - steps.empty, key=str)
        return [
            (3, "stop", running),
            (3, "kill", running),
            (2, "freeze", running),
            (3, "cut", [node for node in running if node not in steps.cut_off]),
            (4, "sever", [f"{one} {other}" for one, other in itertools.combinations(steps.members, 2)]),
            (3, "block", [f"{one} {other}" for one, other in itertools.permutations(steps.members, 2)]),
            (2, "lag", [node for node in running if node not in steps.lagging]),
            (2, "power-cut", [""] * (len(running) > 1)),
            (3, "wipe", [] if steps.has_lost_disk else steps.members),
            (5 * len(stopped), "start", stopped),
            (5 * len(steps.frozen), "thaw", sorted(steps.frozen, key=str)),
            (5, "heal", [""] * bool(steps.has_cuts or steps.lagging)),
            (3, "pause", [""] * (self.step not in ("pause", "deliver"))),
            (2, "send", [""] * bool(steps.working)),
            (5, "deliver", [""] * bool(steps.working and self.step != "deliver")),
            (2, "delete", steps.working),
            # Beside a witness, a change may be on one disk.
            (1, "add-domain", [] if steps.witnesses else steps.working),
            (4, "evict", [f"{node} {at}" for node in steps.empty for at in steps.working]),
            (2, "join", steps.working if len(steps.members) < 5 else []),
            (1, "leave", steps.working if len(steps.members) > 2 and not steps.witnesses else []),
        ]

    def await_two_disks(self):
        relays = self.steps.working
        wait_for(lambda: self.promises.are_on_two_disks(relays), "the first copies")
        self.promises.observe(relays)

    def work(self):
        """Mail comes in steps of its own, so that one fault can follow another at once."""
        for node in self.steps.running:
            assert node.is_running, f"{node} has ended by itself"

    def finish(self):
        self.announce("recovery")
        steps = self.steps
        steps.heal()
        for node in list(steps.frozen):
            steps.thaw(node)
        for node in sorted(steps.down - steps.empty, key=str):
            steps.start(node)
        for node in list(steps.empty):
            self.announce(f"evict {node}")
            if not holds_soon(lambda node=node: steps.evict(node, steps.working[0]) or node not in steps.members, PATIENCE):
                self.report("stuck", f"{node} cannot be evicted")
        # mx2 has no source address.
        if [node.name for node in steps.working] == ["mx2"] and not holds_soon(lambda: steps.join(steps.working[0]), PATIENCE):
            self.report("stuck", "no new member can join")
        self.world.mailboxes.resume()
        self.world.remote.resume()
        if not holds_soon(self.is_finished, PATIENCE):
            for node in steps.running:
                steps.advice(node)
            self.report_remains()
        self.check_mail()

    def is_finished(self):
        steps, promises = self.steps, self.promises
        busy = [node for node in steps.working if steps.waiting_at(node)]
        for node in busy:
            node.retry()
        is_copying = any(node.metric("chappe_copies_held") and not steps.has_lost_disk for node in steps.working)
        return not busy and not is_copying and not promises.lost(steps.working) and not promises.undone(steps.working)

    def check_mail(self):
        steps = self.steps
        if not steps.has_lost_disk and (held := [node for node in steps.working if node.get("status")["queue"]["held"]]):
            self.report("waits", f"{held} hold mail, although no disk was lost")
        for hop in self.world.mailboxes, self.world.remote:
            if returned := [sent.message_id for sent in steps.deleted if hop.arrivals(sent)]:
                self.report("undone", f"deleted mail has arrived: {returned}")
            for name, arrivals in hop.by_field("Message-ID").items():
                if len(arrivals) > 1:
                    self.report("twice", f"{name} arrived " + " and ".join(f"from {each.client} at {each.at - self.begun:.1f} s" for each in arrivals))
