"""Finds the instructions of an x86-64 program that run while their function holds a Swift `Mutex` or a pthread mutex."""

import bisect
import re
import struct
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

# Swift inlines the fast path, a `lock cmpxchg`. The call of the slow path shows whether that locks or unlocks.
SLOW_PATH = re.compile(r"_MutexHandleV\d+_(un)?lockSlow")
SLOW_PATH_STEPS_MOST = 30
LOCKS = re.compile(r"_MutexHandleV9_lockSlow|^pthread_mutex_lock@plt")
UNLOCKS = re.compile(r"_MutexHandleV11_unlockSlow|^pthread_mutex_unlock@plt")
WAITS = re.compile(r"^pthread_cond_\w*wait@plt")
NEVER_RETURNS = re.compile(r"__stack_chk_fail|_assertionFailure|fatalError|^abort@")


class Instruction(NamedTuple):
    following: int
    operation: str
    operands: str

    @property
    def target(self) -> int:
        is_direct = self.operation.startswith(("j", "call")) and self.operands.startswith("0x")
        return int(self.operands, 16) if is_direct else 0


class Program:
    """Addresses are offsets in the file, as perf prints them."""

    def __init__(self, path: str) -> None:
        self.octets = Path(path).read_bytes()
        offset, address = re.findall(r"LOAD +(\w+) (\w+) .* R E", subprocess.check_output(["readelf", "-lW", path], text=True))[0]
        shift = int(address, 16) - int(offset, 16)
        symbols = subprocess.check_output(["nm", "--synthetic", "--no-sort", path], text=True)
        self.names = {int(start, 16) - shift: name for start, name in re.findall(r"^(\w+) [tTW] (.*)", symbols, re.M)}
        self.starts = sorted(self.names)
        self.held: dict[int, set[int]] = {}

    def extent(self, address: int) -> tuple[int, int]:
        index = bisect.bisect(self.starts, address)
        return (self.starts[index - 1], self.starts[index]) if 0 < index < len(self.starts) else (0, 0)

    def name(self, address: int) -> str:
        return self.names.get(self.extent(address)[0], "")

    def calls(self, function: int, callee: re.Pattern[str]) -> bool:
        start, end = self.extent(function)
        targets = (start + found.end(1) + int.from_bytes(found[1], "little", signed=True)
                   for found in re.finditer(rb"[\xe8\xe9](?=(....))", self.octets[start:end], re.S))
        return any(callee.search(self.names.get(target, "")) for target in targets)

    def instructions(self, start: int, end: int) -> dict[int, Instruction]:
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            file.write(self.octets[start:end])
            text = subprocess.check_output(
                ["objdump", "-D", "-bbinary", "-mi386:x86-64", "--no-show-raw-insn", f"--adjust-vma={start}", file.name], text=True)
        rows = re.findall(r"^ *(\w+):\t((?:lock )?\S+) *(\S*)", text, re.M)
        addresses = [int(row[0], 16) for row in rows] + [end]
        return {addresses[index]: Instruction(addresses[index + 1], *row[1:]) for index, row in enumerate(rows)}

    def holds_lock(self, address: int) -> bool:
        start, end = self.extent(address)
        if start not in self.held:
            self.held[start] = Function(self, self.instructions(start, end)).held if self.calls(start, LOCKS) else set()
        return address in self.held[start]


class Function:
    """Follows each branch from a lock to its unlock. Waiting for the lock does not count as holding it."""

    def __init__(self, program: Program, code: Mapping[int, Instruction]) -> None:
        self.program, self.code = program, code
        self.held = set[int]()
        for site in code:
            if self.change(site) > 0:
                self.follow(site)

    def callee(self, address: int) -> str:
        return self.program.names.get(self.code[address].target, "")

    def successors(self, address: int) -> list[int]:
        instruction = self.code[address]
        ends = instruction.operation in ("jmp", "ret", "ud2", "int3") or NEVER_RETURNS.search(self.callee(address))
        ways = [instruction.following] * (not ends) + [instruction.target] * instruction.operation.startswith("j")
        if instruction.operation == "jmp" and instruction.operands.startswith("*%"):
            ways = self.switch_cases(address)
        return [way for way in ways if way in self.code]

    def switch_cases(self, jump: int) -> list[int]:
        """A switch loads the address of a table with `lea`, and adds one of its 32-bit entries to it."""
        for address in sorted((each for each in self.code if each < jump), reverse=True):
            if self.code[address].operation == "lea" and "(%rip)" in self.code[address].operands:
                table, cases = self.code[address].following + int(self.code[address].operands.partition("(")[0], 16), list[int]()
                while (case := table + struct.unpack_from("<i", self.program.octets, table + 4 * len(cases))[0]) in self.code:
                    cases.append(case)
                if cases:
                    return cases
        return []

    def change(self, address: int) -> int:
        """Is 1 if the instruction takes a lock, and -1 if it releases one."""
        instruction, callee = self.code[address], self.callee(address)
        if instruction.operation == "lock cmpxchg":
            callee = self.slow_path(address)
        elif SLOW_PATH.search(callee):
            return 0
        elif callee and self.program.calls(instruction.target, UNLOCKS) and not self.program.calls(instruction.target, LOCKS):
            return -1  # A `defer` that is not inlined.
        return bool(LOCKS.search(callee)) - bool(UNLOCKS.search(callee))

    def slow_path(self, address: int) -> str:
        """What the function calls first if the exchange at this address fails."""
        for _ in range(SLOW_PATH_STEPS_MOST):
            if address not in self.code:
                break
            if callee := self.callee(address):
                return callee if SLOW_PATH.search(callee) else ""
            instruction = self.code[address]
            address = instruction.target if instruction.operation in ("jne", "jmp") else instruction.following
        return ""

    def follow(self, site: int) -> None:
        seen, waiting = set[int](), [(self.code[site].following, 1)]
        while waiting:
            address, depth = waiting.pop()
            if depth and address in self.code and address not in seen:
                seen.add(address)
                callee = self.callee(address)
                if not (depth == 1 and (SLOW_PATH.search(callee) or WAITS.search(callee))):
                    self.held.update(range(address, self.code[address].following))
                waiting += [(after, depth + self.change(address)) for after in self.successors(address)]
