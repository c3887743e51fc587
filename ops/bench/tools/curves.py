"""Draws the rates that `scaling` predicts as an SVG image. Both axes are logarithmic."""

import math
from collections.abc import Iterator

from bars import MARGIN, WIDTH, page, text
from capacity import CORES, Costs

NODES = (1, 2, 4, 8, 16, 32)
TOP, BOTTOM, LEFT, PLOT_WIDTH = 80, 360, 85, 230
STYLE = """<style>.grid { stroke: #8c959f; opacity: 0.3 } .curve { fill: none; stroke: #2f81f7; stroke-width: 2 } .single { stroke: #db6d28 }
.ideal { fill: none; stroke: #8c959f; stroke-dasharray: 4 4 } .end { text-anchor: end } .middle { text-anchor: middle }</style>"""


def ideal(costs: Costs, cores: int) -> float:
    return costs.rate(CORES[0], 2) * cores / CORES[0] * NODES[-1] / 2


def panel(title: str, costs: Costs, left: int, powers: range) -> Iterator[str]:
    def y(rate: float) -> int:
        return round(BOTTOM - (BOTTOM - TOP) * (math.log10(rate) - powers[0]) / (len(powers) - 1))

    def line(rates: list[float], style: str) -> str:
        points = " ".join(f"{x},{y(rate)}" for x, rate in zip(columns, rates, strict=True))
        return f'<polyline points="{points}" class="{style}"/>'

    columns = [left + PLOT_WIDTH * index // (len(CORES) - 1) for index in range(len(CORES))]
    yield text(left, TOP - 16, title, "title")
    for rate in (10**power for power in powers):
        yield line([rate] * len(CORES), "grid") + text(left - 8, y(rate) + 4, f"{rate:,}", "note end")
    yield from (text(x, BOTTOM + 18, str(cores), "note middle") for x, cores in zip(columns, CORES, strict=True))
    yield text(left + PLOT_WIDTH / 2, BOTTOM + 36, "cores of each node", "note middle")
    yield line([ideal(costs, cores) for cores in CORES], "ideal")
    label = BOTTOM + 12
    for nodes in sorted(NODES, key=lambda nodes: costs.rate(CORES[-1], nodes)):
        label = min(label - 12, y(costs.rate(CORES[-1], nodes)) + 4)
        yield line([costs.rate(cores, nodes) for cores in CORES], "curve" if nodes > 1 else "curve single")
        yield text(columns[-1] + 8, label, f"{nodes} node{'s' * (nodes > 1)}", "note")


def draw(jobs: dict[str, Costs]) -> str:
    title = "Predicted messages per second"
    ends = [math.log10(rate) for costs in jobs.values() for rate in (costs.rate(CORES[0], 1), ideal(costs, CORES[-1]))]
    parts = [STYLE, text(MARGIN, 30, title, "title")]
    for place, (name, costs) in enumerate(jobs.items()):
        parts += panel(name, costs, LEFT + place * (WIDTH - MARGIN) // 2, range(math.floor(min(ends)), math.ceil(max(ends)) + 1))
    parts += [text(MARGIN, BOTTOM + 64, "A prediction from CPU times on one machine, not a measurement. Orange: a single node, which makes no copies.", "note"),
              text(MARGIN, BOTTOM + 82, f"Dashed: {NODES[-1]} nodes, if the rate grew in proportion to cores and nodes.", "note")]
    return page(title, parts, BOTTOM + 82 + MARGIN)
