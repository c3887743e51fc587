"""Containers that boot a fresh Debian. Each has a network namespace on the trial's bridge, and writes to an overlay."""

import os
import shlex
import signal
import subprocess
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from spaces import run

BRIDGE, GATEWAY = "company", "10.0.0.1"
PATIENCE = 300
HOME = "/root"
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin", "HOME": HOME, "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive"}
Value = TypeVar("Value")


def wait_for(condition: Callable[[], Value | None], what: str) -> Value:
    """Pauses for long, because most conditions start a program."""
    end = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < end, f"{what} did not come within {PATIENCE} s"
        time.sleep(0.5)
    return value


def new_control_groups() -> list[Path]:
    """Two systemds in one control group would stop each other's services."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    name, groups = f"chappe-guides-{uuid.uuid4().hex[:8]}", []
    for folder, hierarchy in ("", ""), ("unified", ""), ("systemd", "name=systemd"):
        if Path("/sys/fs/cgroup", folder, "cgroup.procs").exists():
            groups.append(Path(f"/sys/fs/cgroup/{folder}{own[hierarchy]}", name))
            groups[-1].mkdir()
    return groups


class Machine:
    """It has the addresses 10.0.0.NUMBER and 198.18.0.NUMBER. Resolvers never ask for the PTR records of documentation addresses."""

    def __init__(self, name: str, number: int, layers: list[Path], folder: Path) -> None:
        self.name, self.address, self.public = name, f"10.0.0.{number}", f"198.18.0.{number}"
        self.space = f"m{uuid.uuid4().hex[:8]}"
        self.history: list[str] = []
        self.leader = ""
        self.root, upper, work = (folder / self.space / part for part in ("root", "upper", "work"))
        for path in self.root, upper, work:
            path.mkdir(parents=True)
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={':'.join(map(str, layers))},upperdir={upper},workdir={work}", self.root)
        self.write("/etc/hostname", name.split(".")[0])
        self.connect(number)
        self.groups = new_control_groups()
        enter = "".join(f"echo $$ >{shlex.quote(str(group))}/cgroup.procs && " for group in self.groups)
        self.log = folder / self.space / "boot"
        self.process = subprocess.Popen(
            ["sh", "-c", enter + 'exec "$@"', "sh", "systemd-nspawn", "--quiet", f"--directory={self.root}", f"--machine={self.space}",
             "--register=no", "--keep-unit", f"--network-namespace-path=/run/netns/{self.space}", "--resolv-conf=off",
             "--link-journal=no", "--console=pipe", "--boot"], stdin=subprocess.DEVNULL, stdout=self.log.open("w"), stderr=subprocess.STDOUT)

    def connect(self, number: int) -> None:
        run("ip", "netns", "add", self.space)
        # A new machine at an old address must not wait for the others' ARP caches.
        run("ip", "link", "add", self.space, "type", "veth", "peer", "name", "eth0", "address", f"02:00:00:00:00:{number:02x}", "netns", self.space)
        run("ip", "link", "set", self.space, "master", BRIDGE, "up")
        for words in ("link set lo up", "link set eth0 up", f"address add {self.address}/24 dev eth0", f"address add {self.public}/24 dev eth0",
                      f"route add default via {GATEWAY} src {self.public}"):
            run("ip", "-n", self.space, *words.split())

    def has_booted(self) -> bool:
        assert self.process.poll() is None, f"systemd-nspawn cannot boot a container:\n{self.log.read_text()[-2000:]}"
        self.leader = subprocess.run(["pgrep", "-x", "-P", str(self.process.pid), "systemd"], capture_output=True, text=True).stdout.strip()
        return bool(self.leader) and self.attempt("systemctl is-active multi-user.target").returncode == 0

    def switch_off(self) -> None:
        """As in a power failure."""
        if not self.groups:
            return
        run("ip", "link", "delete", self.space)
        if self.leader:
            os.kill(int(self.leader), signal.SIGKILL)
        else:
            self.process.terminate()
        self.process.wait()
        run("find", *self.groups, "-depth", "-type", "d", "-delete")
        self.groups = []

    def write(self, path: str, text: str) -> None:
        (self.root / path.lstrip("/")).write_text(text)

    def attempt(self, command: str, typed: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(["nsenter", "--target", self.leader, "--mount", "--uts", "--ipc", "--net", "--pid", "bash", "-ec", f"cd; set -o pipefail; {command}"],
                              input=typed, env=ENVIRONMENT, capture_output=True, text=True, timeout=PATIENCE)

    def must(self, command: str, typed: str = "") -> str:
        done = self.attempt(command, typed)
        assert done.returncode == 0, f"{self.name}: exit code {done.returncode} of: {command}\n{done.stdout[-4000:]}{done.stderr[-4000:]}"
        return done.stdout

    def follow(self, commands: list[str], typed: str = "", on_terminal: bool = False) -> str:
        """Runs commands of a page. Each may read the line `typed`."""
        output = ""
        for command in commands:
            start = time.monotonic()
            output += self.must(f"script -qec {shlex.quote(command)} /dev/null" if on_terminal else command, typed + "\n")
            print(f"{time.monotonic() - start:5.1f} s  {self.name}# {command.splitlines()[0][:100]}")
        self.history += commands
        return output

    def await_success(self, command: str) -> None:
        """For a check that passes when the cluster has settled."""
        end = time.monotonic() + PATIENCE / 5
        while self.attempt(command).returncode and time.monotonic() < end:
            time.sleep(2)
        self.follow([command])
