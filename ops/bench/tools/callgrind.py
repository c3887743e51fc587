"""Counts with Valgrind's callgrind what a running program does."""

import collections
import contextlib
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

ALLOCATOR = re.compile(r"((tc_)?(malloc|calloc|realloc|posix_memalign|aligned_alloc|memalign)|tc_new.*|operator new.*)(@.*|'\d+)?")


class Profile:
    """Its parts are written to PATH.1, PATH.2 and so on."""

    def __init__(self, path: Path) -> None:
        self.path, self.pid, self.parts, self.sum = path, 0, 0, collections.Counter[str]()
        self.wrapper = ["valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no", "--fair-sched=yes",
                        "--compress-strings=no", f"--callgrind-out-file={path}", f"--vgdb-prefix={path}-pipe"]

    @contextlib.contextmanager
    def counting(self, pid: int) -> Iterator[None]:
        self.pid = pid
        self.command("instrumentation", "on")
        yield
        self.command("instrumentation", "off")

    def totals(self) -> collections.Counter[str]:
        """Writes the next part, and returns the sum of all."""
        self.command("dump")
        self.parts += 1
        self.sum.update(read(Path(f"{self.path}.{self.parts}")))
        return self.sum

    def command(self, *words: str) -> None:
        subprocess.run(["vgdb", f"--vgdb-prefix={self.path}-pipe", f"--pid={self.pid}", *words], check=True, capture_output=True)


def read(dump: Path) -> collections.Counter[str]:
    result = collections.Counter[str]()
    place = dict.fromkeys(("ob", "fn", "cfn"), "")
    with dump.open(errors="replace") as lines:
        for line in lines:
            key, _, value = line.rstrip().partition("=")
            if key in place:
                place[key] = value
            elif key == "calls":
                if ALLOCATOR.fullmatch(place["cfn"]) and not ALLOCATOR.fullmatch(place["fn"]):
                    result["allocations"] += int(value.split()[0])
                next(lines)  # The cost of the call is also listed at the called function.
            elif line[0] in "0123456789+-*":
                instructions = sum(map(int, line.split()[1:]))
                result["instructions"] += instructions
                result["without OpenSSL"] += instructions * ("/libcrypto" not in place["ob"] and "/libssl" not in place["ob"])
    return result
