"""Predicts the rate of a cluster from the measured costs of one message, and the machines for a day's mail."""

import math
from dataclasses import astuple, dataclass
from statistics import median
from typing import Any

CORES, NODES_MOST = (2, 4, 8, 16, 32, 64), 32
# The assumptions of ops/runbooks/sizing.md.
PEAK, BUSY_MOST, NODES_LEAST, BACKLOG_DAYS, HISTORY_DAYS, RESERVE = 3, 0.7, 3, 0.25, 14, 2
# With less memory, a node shrinks its buffers: see MemoryLimit.swift.
NODE_MEMORY_OCTETS = 3 << 30
# For each core beyond eight: see ParsingRoom.swift.
CORE_MEMORY_OCTETS = 68 << 20
# The results of `backlog` and `history-search`.
QUEUED_MEMORY_OCTETS, HISTORY_OCTETS = 140, 400
# The store keeps each table of the history open: see MemoryBound.swift.
HISTORY_MESSAGES_MOST, HISTORY_MEMORY_SHARE = 100e6, 1 / 64
# The node's whole CPU time, beside that of its threads and locks.
ALL = "all"
# Begins the line with which `scaling-costs` passes its figures to `scaling`.
RESULT = "result  "


def in_cluster(pair: float, other: float, nodes: int) -> float:
    """A message costs its node and its holder `pair` together, and each further member `other`."""
    return pair + (nodes - 2) * max(0, other)


@dataclass
class Costs:
    """For one message. The first four are CPU seconds, in all and by thread or lock. The others are octets."""

    alone: dict[str, float]
    pair: dict[str, float]
    other: dict[str, float]
    locks: dict[str, float]
    size: float
    written: float
    between: float
    memory: float
    """The peak of a whole node."""

    def rate(self, cores: int, nodes: int) -> float:
        """Messages a second. A node is limited by its cores, or by its busiest thread or lock."""
        seconds = dict(self.alone) if nodes == 1 else {
            name: in_cluster(self.pair.get(name, 0), self.other.get(name, 0), nodes) for name in self.pair | self.other}
        seconds[ALL] /= cores
        return nodes / max([*seconds.values(), *self.locks.values()])

    def machines(self, daily: float) -> list[str]:
        """The fewest nodes, and then the fewest cores, that carry the peak with one node down. The rest is for each node."""
        peak, backlog = PEAK * daily / 86_400, daily * BACKLOG_DAYS
        for working in range(NODES_LEAST - 1, NODES_MOST):
            for cores in CORES:
                if BUSY_MOST * self.rate(cores, working) >= peak:
                    history = HISTORY_OCTETS * min(2 * daily * HISTORY_DAYS / working, HISTORY_MESSAGES_MOST)
                    memory = max(NODE_MEMORY_OCTETS + CORE_MEMORY_OCTETS * max(0, cores - 8), self.memory) + HISTORY_MEMORY_SHARE * history
                    memory += RESERVE * 2 * backlog * QUEUED_MEMORY_OCTETS / working
                    disk = RESERVE * (backlog * self.written / working + history)
                    return [str(working + 1), str(cores), f"{rounded_up(memory / 2**30)} GiB", f"{rounded_up(disk / 1e9)} GB",
                            f"{rounded_up(peak * self.written / working / 1e6)} MB/s",
                            f"{rounded_up(8 * peak * (self.size + self.between) / working / 1e6)} Mbit/s"]
        return [f"over {NODES_MOST}", *[""] * 5]


def median_costs(rounds: list[Costs]) -> Costs:
    """The median of each figure. A thread or lock that a round lacks took no time in it."""
    def middle(values: tuple[Any, ...]) -> Any:
        if not isinstance(values[0], dict):
            return median(values)
        return {name: median(each.get(name, 0) for each in values) for name in sorted(set().union(*values))}

    return Costs(*map(middle, zip(*map(astuple, rounds), strict=True)))


def rounded_up(value: float) -> str:
    """To a whole number with two significant digits."""
    step = 10 ** max(0, len(str(int(value))) - 2)
    return f"{math.ceil(value / step) * step:,}"
