"""Three members with one fault at a time. Nobody follows any advice, and no mail may wait for a person."""

from harness import PATIENCE, wait_for

from .promises import holds_soon
from .run import Run
from .steps import Steps


class UnattendedSteps(Steps):
    def __init__(self, world, promises):
        super().__init__(world, promises, etcd=None)
        self.frozen, self.cut_off = set(), set()
        self.lines = {}

    @property
    def running(self):
        return [node for node in super().running if node not in self.frozen]

    @property
    def working(self):
        return [node for node in super().working if node not in self.cut_off]

    def form_cluster(self, size, etcd=None):
        self.members = self.world.unite([self.first], etcd)
        self.apply(self.first)
        while len(self.members) < size:
            assert self.join(self.first)
        self.world.settle(self.members)

    def init(self, size):
        """Follows the provider's guide."""
        self.form_cluster(size)
        self.world.await_votes(self.members)
        self.world.await_etcd(self.members)
        self.lines = {node: self.first.must("join-cmd", "--name", node.name).split()[1:] for node in self.members}
        self.add_customer()

    def freeze(self, node):
        node.freeze()
        self.frozen.add(node)

    def thaw(self, node):
        node.thaw()
        self.frozen.remove(node)

    def cut(self, node):
        self.world.cut(node)
        self.cut_off.add(node)

    def heal(self, node):
        self.world.heal()
        self.cut_off.remove(node)

    def power_cut(self, lost=None):
        """All machines stop, and `lost` loses its disk. The others start again, unless they were down before."""
        for node in self.members:
            node.freeze()
        for node in self.members:
            node.kill()
        self.frozen.clear()
        if lost:
            self.wipe(lost)
        for node in self.running:
            node.launch()
        for node in self.running:
            node.await_start(ready=False)

    def replace(self, node):
        self.start(node)
        assert self.command(node, *self.lines[node], "--address", node.link) == 0
        self.empty.remove(node)
        wait_for(lambda: node.is_ready, f"the return of {node}")

    def advice(self, node):
        """Only prints it."""
        for problem in (node.get("status") or {}).get("problems", []):
            print(f"    {node}: {problem['severity']}: {problem['what']}")

    def repairs(self):
        faults = {"start": self.down - self.empty, "replace": self.empty, "thaw": self.frozen, "heal": self.cut_off}
        return [(name, node) for name, nodes in faults.items() for node in nodes]

    def morning(self):
        """With the fault still there, all copied mail must arrive, and customers can be changed."""
        promises = self.promises
        self.world.mailboxes.resume()
        if not holds_soon(lambda: not self.waiting(), PATIENCE):
            for node in self.running:
                self.advice(node)
            promises.report("waits", f"mail waits for a person: {self.waiting()[:5]}")
        self.world.mailboxes.defer()
        if not holds_soon(lambda: promises.add_domain(self.working[0], self.working), PATIENCE):
            promises.report("waits", "changes of customers wait for a person")

    def waiting(self):
        """A retry only shortens the pause after the next hop's 451. It releases nothing."""
        busy = [node for node in self.working if not (status := node.get("status")) or status["queue"]["messages"]]
        for node in busy:
            node.retry()
        return busy + [sent.id for sent in self.promises.missing(self.promises.copied)]


class UnattendedRun(Run):
    # Each fault begins in a whole cluster.
    losses = ("kill", "wipe", "freeze", "cut", "power-cut")

    def first_step(self, seed, chance):
        return "unattended"

    def set_up(self, step):
        self.steps = UnattendedSteps(self.world, self.promises)
        self.steps.init(3)

    def possible(self):
        steps = self.steps
        always = [(2, "add-domain", steps.working), (1, "remove-domain", steps.working)]
        if repairs := steps.repairs():
            return [*always, *((7, name, [node]) for name, node in repairs), (5, "morning", [""] * (self.step != "morning")),
                    (2, "restart", steps.working if steps.down else [])]
        return [*always, *((3, name, steps.members) for name in self.losses), (2, "restart", steps.members), (1, "apply", steps.members)]

    def await_two_disks(self):
        self.world.settle(self.steps.members)
        self.world.await_votes(self.steps.members)
        self.steps.is_exposed = True
        return super().await_two_disks()

    def finish(self):
        for name, node in self.steps.repairs():
            self.announce("morning")
            self.steps.morning()
            self.announce(f"{name} {node}")
            getattr(self.steps, name)(node)
        super().finish()
