"""All that one scenario has: a network, two next hops and the nodes."""

import contextlib
import functools
import subprocess
import tempfile
from pathlib import Path

import spaces
from nodeprocess import Folder, certificate

from .mail import Receiver
from .network import HOST, REMOTE, Network
from .node import Node
from .waiting import wait_for


@functools.cache
def preloaded_library():
    with tempfile.TemporaryDirectory() as folder:
        library = Path(folder, "preloaded.so")
        spaces.run("cc", "-shared", "-fPIC", "-o", library, *Path(__file__).parent.glob("*.c"))
        return library.read_bytes()


class World:
    def __init__(self, compiled_patterns):
        self.compiled_patterns = compiled_patterns
        self.folder = Folder("scenario")
        self.path = Path(self.folder.path)
        self.keeps_files = False
        self.cleanup = contextlib.ExitStack()
        self.network = Network()
        self.dns = self.network.zone
        self.nodes = []
        self.mailboxes, self.remote = self.receiver(HOST), self.receiver(REMOTE)
        (self.path / "preloaded.so").write_bytes(preloaded_library())

    def receiver(self, host, port=25, **options):
        return self.cleanup.enter_context(contextlib.closing(Receiver(host, port, **options)))

    def spawn(self, *words, **options):
        """Starts a program that ends with the scenario."""
        process = self.cleanup.enter_context(subprocess.Popen(words, **options))
        self.cleanup.callback(process.kill)
        return process

    def machine(self):
        """A new installation with the unedited start file. It is not started."""
        node = Node(self, len(self.nodes) + 1)
        self.network.add(node.number)
        self.dns[f"{node.name}.demo.example"] = {"A": [node.host]}
        self.nodes.append(node)
        self.cleanup.callback(node.kill)
        return node

    def node(self, settings="", start=True):
        """A node for demo.example, with a certificate and a submission port. HOST may relay."""
        node = self.machine()
        certificate(node.etc, "tls", f"{node.name}.demo.example", days=365)
        node.configure(f"""
            hostname: {node.name}.demo.example
            postmaster: postmaster@demo.example
            tls: {{certificates: [{{certificate: tls.crt, key: tls.key}}]}}
            relay:
              networks: [127.0.0.1, "::1", {HOST}]
              domains:
                example.org: null
                demo.example: {{recipients: [anna, bob], route: {{smarthost: "{HOST}:25"}}}}
        """)
        node.configure({"listeners": [*node.settings["listeners"], {"kind": "submission", "address": "0.0.0.0:587"}]})
        node.configure(settings)
        return node.start() if start else node

    def cluster(self, count, settings="", etcd=None):
        return self.unite([self.node(settings, start=False) for _ in range(count)], etcd)

    def unite(self, nodes, etcd=None):
        """Starts the nodes, and makes them a cluster.

        By default it gets etcd some seconds after its third member. With `etcd=False` it never does. With `etcd=True`, each
        node has `coordinator: etcd` and is made a coordinator by hand.
        """
        options = ["--coordinator"] * bool(etcd)
        for node in nodes:
            node.configure("coordinator: etcd" if etcd else "")
            node.launch()
        for node in nodes:
            node.await_start(ready=False)
        nodes[0].must("init", "--name", nodes[0].name, "--address", nodes[0].link, *options)
        if etcd is False and nodes[0].get("coordinators").get("isAutomatic"):
            nodes[0].must("coordinator", "none")
        for node in nodes[1:]:
            self.join(node, nodes[0], *options)
        self.settle(nodes)
        self.await_votes(nodes)
        return nodes

    def join(self, node, member, *options):
        return node.must(*self.join_line(member), "--name", node.name, "--address", node.link, *options)

    def witness(self, member):
        """A new machine that has joined as a witness."""
        witness = self.machine().start(ready=False)
        witness.must(*member.must("join-cmd", "--witness").split()[1:], "--name", witness.name)
        return witness

    def join_line(self, member):
        return member.must("join-cmd").split()[1:]

    def evict(self, dead, member):
        wait_for(lambda: member.sees().get(dead.name) in ("dead", "parked"), f"the death of {dead}")
        done = member.run("force-leave", dead.name, "--reason", "scenario", "--yes", "--even-if-alive")
        # 1: the order is in force, but a member has not confirmed it yet.
        assert done.returncode in (0, 1), done.stdout + done.stderr

    def settle(self, nodes):
        """Waits until these nodes are ready, and see each other alive."""
        alive = {node.name: "alive" for node in nodes}.items()
        wait_for(lambda: all(alive <= node.sees().items() and node.is_ready for node in nodes), f"agreement of {nodes}")

    def await_votes(self, nodes):
        """`join` waits only 15 s for the new member's vote. Without it, two members of three may have no majority."""
        if len(nodes) > 2:
            wait_for(lambda: not any("\nchappe_agreement_is_voter 0" in node.monitor("/metrics")[1] for node in nodes), f"the votes of {nodes}")

    def await_etcd(self, nodes):
        """Waits until each of these nodes sees three working coordinators among them, and returns those."""
        def coordinators():
            seen = [[(row["name"], row["role"], row.get("problem")) for row in (node.get("coordinators") or {}).get("coordinators", [])]
                    for node in nodes]
            working = [node for node in nodes if all((node.name, "voter", None) in rows and len(rows) == 3 for rows in seen)]
            return len(working) == 3 and working

        return wait_for(coordinators, f"three coordinators among {nodes}")

    def cut(self, *nodes):
        """Drops the packets between these nodes and the others. Mail still reaches all nodes."""
        self.network.cut(*(node.number for node in nodes))

    def sever(self, one, other):
        """Drops the packets between these two nodes. Both still reach all others."""
        self.network.block(one.number, other.number)
        self.network.block(other.number, one.number)

    def heal(self):
        self.network.heal()

    def describe(self):
        logs = [f"{node}:\n" + "\n".join(node.log.read_text().splitlines()[-8:]) for node in self.nodes if node.log.exists()]
        return "\n".join([*logs, f"The files are in {self.path}"])

    def close(self):
        self.cleanup.close()
        if not self.keeps_files:
            self.folder.remove()
