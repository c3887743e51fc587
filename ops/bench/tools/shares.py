"""Which part of a node's CPU time each thread uses, and for which part each lock is held.

A sample of perf counts for a lock if a function of its stack is between lock and unlock. The lock gets the name of that
function's type. All locks of one type are added up, so the share of a divided lock is too high.

This cannot see actors, serial queues, locks in shared libraries (RocksDB, malloc, OpenSSL, ZeroMQ), a lock that a function
still holds when it returns, a holder that sleeps, or the cost of moving memory between many cores.
"""

import collections
import contextlib
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from background import running
from lockcode import Program

# The threads of Dispatch follow the machine's real cores, and any of them can do the work.
POOL = "pool"
# perf sometimes fails to attach to a running node.
PERF_ATTEMPTS = 3


class Thread(NamedTuple):
    name: str
    nanoseconds: int
    waits: int

    @property
    def kind(self) -> str:
        return POOL if "-qos" in self.name else re.sub(r"[-#/\d]+$", "", self.name)


def threads(process: int) -> dict[str, Thread]:
    result = {}
    for task in Path(f"/proc/{process}/task").iterdir():
        with contextlib.suppress(OSError):
            status = dict(line.split(":", 1) for line in (task / "status").read_text().splitlines())
            result[task.name] = Thread(status["Name"].strip(), int((task / "schedstat").read_text().split()[0]),
                                       int(status["voluntary_ctxt_switches"]))
    return result


def owner(function: str) -> str:
    """The type in a demangled name."""
    found = re.search(r"(\w+)(<[^(]*>)?(\.|::)", function.rpartition(" in ")[2])
    return found[1] if found else function.rpartition(" ")[2]


class Samples:
    def __init__(self, process: int, file: Path) -> None:
        self.process, self.file, self.path = process, file, os.readlink(f"/proc/{process}/exe")

    @contextlib.contextmanager
    def recording(self) -> Iterator[None]:
        """Debian's libraries have no frame pointers, so perf copies the stack."""
        for _ in range(PERF_ATTEMPTS):
            with running("perf", "record", "-qNB", "-e", "cpu-clock", "-F", "999", "-m", "16M", "--call-graph", "dwarf,32768", "--control", "fd:0,1",
                         "-o", self.file, "-p", str(self.process), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as perf:
                with contextlib.suppress(BrokenPipeError):
                    perf.stdin.write(b"ping\n")
                if not perf.stdout.readline():
                    continue
                yield
                # It finishes its file only while its pipes are open.
                perf.stdin.write(b"stop\n")
                perf.wait()
                return
        raise SystemExit("perf cannot sample the node; try: perf record -e cpu-clock true")

    def locks(self) -> dict[str, float]:
        stacks = subprocess.check_output(["perf", "script", "-i", self.file, "-F", "tid,ip,dso", "--no-inline", "--no-demangle"], text=True)
        program, frame = Program(self.path), re.compile(rf"(\w+) \({re.escape(self.path)}\)")
        holders = [{program.name(address) for address in (int(each, 16) for each in frame.findall(stack)) if program.holds_lock(address)}
                   for stack in stacks.strip().split("\n\n")]
        names = sorted(set().union(*holders))
        plain = subprocess.check_output(["swift", "demangle", "--simplified"], input="\n".join(names), text=True)
        owners = dict(zip(names, map(owner, subprocess.check_output(["c++filt"], input=plain, text=True).splitlines()), strict=True))
        counts = collections.Counter(lock for functions in holders for lock in {owners[name] for name in functions})
        return {lock: count / len(holders) for lock, count in counts.most_common()}
