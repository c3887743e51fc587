"""One machine with chapped on it."""

import contextlib
import http.client
import json
import os
import resource
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
from pathlib import Path

import admin
import spaces
import yaml
from nodeprocess import program

from . import mail
from .network import HOST
from .waiting import PATIENCE, wait_for

METRICS_PORT = 9125


def merged(settings, changes):
    """Merges maps key by key. `changes` is a dict or YAML, in which null removes a key."""
    result = dict(settings)
    for key, value in ((parse(changes) if isinstance(changes, str) else changes) or {}).items():
        if value in (None, "null"):
            result.pop(key, None)
        elif isinstance(value, dict):
            result[key] = merged(result[key] if isinstance(result.get(key), dict) else {}, value)
        else:
            result[key] = value
    return result


def parse(text):
    """Keeps each value as text, because PyYAML would read `on` as true."""
    return yaml.load(text, yaml.CBaseLoader)


class PlainDumper(yaml.SafeDumper):
    """Writes `on` and `25` without quotes."""

    def resolve(self, kind, value, implicit):
        return self.DEFAULT_SCALAR_TAG if kind is yaml.ScalarNode else super().resolve(kind, value, implicit)

    def represent_scalar(self, tag, value, style=None):
        return super().represent_scalar(self.DEFAULT_SCALAR_TAG, value, style)

    def ignore_aliases(self, data):
        return True


class Node:
    def __init__(self, world, number):
        self.world, self.number, self.name = world, number, f"mx{number}"
        self.host, self.link = f"{spaces.MAIL}.{number}", f"{spaces.LINKS}.{number}"
        self.folder = world.path / self.name
        self.etc, self.data, self.log = self.folder / "etc", self.folder / "data", self.folder / "log"
        self.config, self.socket = self.etc / "chappe.yaml", self.folder / "admin.sock"
        self.etc.mkdir(parents=True)
        self.process = None
        self.memory_limit = None
        self.wrapper = []
        (self.folder / "faults").write_bytes(bytes(32))
        self.environment = os.environ | {
            "LD_PRELOAD": str(world.path / "preloaded.so"),
            "SCENARIO_PATTERNS": str(world.compiled_patterns),
            "SCENARIO_FAULTS": str(self.folder / "faults"),
            "CHAPPE_OPERATOR_KEY": str(world.path / "operator.key"),
            "CHAPPE_SOCKET": str(self.socket),
            # As in the Swift tests: a busy machine can stall a node for longer than `status` usually waits.
            "CHAPPE_TIMEOUT": "60",
        }
        self.settings = parse(Path(os.environ["CHAPPE_SHARE"], "start.yaml").read_text())
        self.write("accounts", "")
        self.configure(f"""
            data-directory: {self.data}
            user: root
            group: root
            admin: {{socket: {self.socket}, group: root, metrics: "0.0.0.0:{METRICS_PORT}"}}
            events: {{file: {self.folder}/events}}
            dns: {{forward: [{HOST}], trust-anchor: none}}
        """)

    def __repr__(self):
        return self.name

    # Files

    def configure(self, changes):
        """Changes the file; see `merged`. It does not reload."""
        self.settings = merged(self.settings, changes)
        self.config.write_text(yaml.dump(self.settings, Dumper=PlainDumper, sort_keys=False))

    def write(self, name, text, mode=0o600):
        """Writes a file beside the configuration."""
        path = self.etc / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return path

    # The process

    def start(self, *arguments, ready=True):
        """Returns when the node is ready for mail. With `ready=False`, it returns when the admin socket answers."""
        self.launch(*arguments)
        return self.await_start(ready)

    def launch(self, *arguments):
        assert not self.is_running
        words = [*self.wrapper, program("chapped"), *(arguments or ("--config", self.config))]
        if self.memory_limit:
            # Only the node sees these files, and the kernel enforces nothing.
            pretend = "mount -t tmpfs none $0 && mkdir $0/memory && echo $1 | tee $0/memory.max > $0/memory/memory.limit_in_bytes"
            words = ["unshare", "--mount", "sh", "-c", pretend + ' && shift && exec "$@"', "/sys/fs/cgroup", self.memory_limit, *words]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.here(words), stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=self.environment)

    def await_start(self, ready=True):
        def has_started():
            assert self.is_running, f"{self} ended with {self.process.returncode}:\n{self.log.read_text()[-2000:]}"
            return (not ready or self.is_ready) and self.get("status")

        wait_for(has_started, f"the start of {self}")
        return self

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def stop(self):
        self.process.terminate()
        return self.process.wait(PATIENCE)

    def signal(self, number):
        """Signals all processes of this machine, etcd too."""
        for each in self.world.network.processes(self.number):
            with contextlib.suppress(ProcessLookupError):
                os.kill(each, number)

    # Faults

    def crash(self):
        """Sends SIGKILL to chapped, and does not wait.

        The last thread that ends closes the sockets. Beside other scenarios, a thread with nice 19 needs many seconds for
        that, and the members would see a freeze.
        """
        if not self.is_running:
            return
        for thread in os.listdir(f"/proc/{self.process.pid}/task"):
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.setpriority(os.PRIO_PROCESS, int(thread), -20)
        self.process.kill()

    def kill(self):
        if self.process:
            self.crash()
            self.process.wait()
        self.signal(signal.SIGKILL)
        wait_for(lambda: not self.world.network.processes(self.number), f"the end of all processes on {self}")

    def freeze(self):
        self.signal(signal.SIGSTOP)

    def thaw(self):
        self.signal(signal.SIGCONT)

    def wipe(self):
        """Kills the node and removes its data directory."""
        self.kill()
        shutil.rmtree(self.data, ignore_errors=True)

    def snapshot(self):
        """Copies the data directory at one instant, as a hypervisor does."""
        copy = Path(tempfile.mkdtemp(prefix="snapshot.", dir=self.folder), "data")
        self.freeze()
        try:
            spaces.run("cp", "-a", "--sparse=always", self.data, copy)
        finally:
            self.thaw()
        return copy

    def revert(self, snapshot):
        """Kills the node and puts the snapshot in place."""
        self.wipe()
        spaces.run("cp", "-a", snapshot, self.data)

    def set_clock(self, days=0, seconds=0):
        """Sets the machine's clock this far ahead of the true time."""
        self.set_fault(0, days * 86400 + seconds)

    def slow_disk(self, seconds):
        """Each sync of chapped takes this long."""
        self.set_fault(1, seconds * 1000)

    def refuse_writes(self, refuses=True):
        """No file of the node can grow, as on a disk that another program fills."""
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (0 if refuses else resource.RLIM_INFINITY, resource.RLIM_INFINITY))

    def refuse_threads(self, is_refusing):
        self.set_fault(2, is_refusing)

    def use_openssl_at_exit(self):
        self.set_fault(3, True)

    def set_fault(self, field, value):
        with open(self.folder / "faults", "r+b") as file:
            os.pwrite(file.fileno(), struct.pack("q", int(value)), 8 * field)

    # Commands

    def here(self, words):
        return ["nsenter", f"--net=/run/netns/{self.world.network.name(self.number)}", *map(str, words)]

    def shell(self, *words, input="", timeout=PATIENCE):
        """Runs any program on this machine."""
        return subprocess.run(self.here(words), input=input, capture_output=True, text=True, timeout=timeout, env=self.environment)

    def run(self, *words, **options):
        """Runs `chappe WORDS`, and returns the finished process."""
        return self.shell(program("chappe"), *words, **options)

    def must(self, *words, **options):
        """Returns the output of a command that must succeed."""
        __tracebackhide__ = True
        done = self.run(*words, **options)
        assert done.returncode == 0, f"{self}: chappe {words} exited with {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def json(self, *words):
        """Returns a command's answer, whatever its exit code."""
        done = self.run(*words, "-o", "json")
        assert done.stdout, f"{self}: chappe {words} exited with {done.returncode}\n{done.stderr}"
        return json.loads(done.stdout)

    def retry(self):
        self.run("queue", "retry", "--all", "--yes", "--reason", "scenario")

    def send(self, *arguments, **options):
        return mail.send(self.host, *arguments, **options)

    def send_until_final(self, *arguments, **options):
        """Repeats mail that gets 451: a lookup can time out, and a member can doubt that it has all customers."""
        return wait_for(lambda: (sent := self.send(*arguments, **options)).code != 451 and sent, f"a final reply of {self} for {arguments}")

    # Observations

    def get(self, resource):
        """GET /v1/RESOURCE on the admin socket, or None if that fails. Much cheaper than a command."""
        return admin.ask(str(self.socket), resource, PATIENCE)

    def post(self, resource, body):
        """POST /v1/RESOURCE on the admin socket. Returns the JSON of the answer, whatever its status."""
        with contextlib.closing(http.client.HTTPConnection("node")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(PATIENCE)
            connection.sock.connect(str(self.socket))
            connection.request("POST", f"/v1/{resource}", json.dumps(body), {"Content-Type": "application/json"})
            return json.load(connection.getresponse())

    def sees(self):
        """The state of each member, by name."""
        return {each["name"]: each["state"] for each in (self.get("cluster/members") or {}).get("members", [])}

    def monitor(self, path):
        with contextlib.closing(http.client.HTTPConnection(self.host, METRICS_PORT, timeout=PATIENCE)) as connection:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    @property
    def is_ready(self):
        try:
            return self.monitor("/healthz/ready")[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    @property
    def is_healthy(self):
        return (self.get("status") or {}).get("health") == "ok"

    def await_problem(self, text):
        """Waits until `chappe status` prints a problem or advice with this text, and returns the output."""
        def output():
            problems = (self.get("status") or {}).get("problems", [])
            is_listed = any(text in f"{each['what']}: {each.get('advice')}" for each in problems)
            return is_listed and text in (page := self.run("status").stdout) and page

        return wait_for(output, f"'{text}' in the status of {self}")

    def metric(self, name):
        """The sum over all labels."""
        values = [line.split()[-1] for line in self.monitor("/metrics")[1].splitlines() if line.startswith((name + " ", name + "{"))]
        assert values, f"{self} has no metric {name}"
        return sum(map(float, values))

    def events(self, **fields):
        """The recorded events that have these fields."""
        found = []
        for line in (self.folder / "events").read_text(errors="replace").splitlines():
            # A kill can leave half a line.
            with contextlib.suppress(ValueError):
                found.append(json.loads(line))
        return [event for event in found if fields.items() <= event.items()]
