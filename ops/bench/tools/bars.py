"""Draws the result of `compare` as an SVG image. It has its own background, so it is readable on any page."""

from html import escape

WIDTH, MARGIN, LINE, BAR_LONGEST = 800, 20, 24, 220
COLUMNS = ((180, "CPU time per message", "less is better", "{:.2f} ms"), (500, "Messages per second", "more is better", "{:,.0f}"))
STYLE = """
text { font: 14px system-ui, sans-serif; fill: #1f2328 } .title { font-weight: 600 } .note { font-size: 12px; fill: #59636e }
.page { fill: #fff; stroke: #d1d9e0 } .first { fill: #0969da } .other { fill: #8c959f }
@media (prefers-color-scheme: dark) {
  text { fill: #f0f6fc } .note { fill: #9198a1 } .page { fill: #0d1117; stroke: #3d444d } .first { fill: #4493f8 } .other { fill: #656c76 }
}
"""


def text(x: float, y: float, words: str, style: str = "label") -> str:
    return f'<text x="{x:.0f}" y="{y}" class="{style}">{escape(words)}</text>'


def draw(groups: dict[str, dict[str, tuple[float, float]]], note: str) -> str:
    """`groups` has the milliseconds and the rate by title and contender. The first contender stands out."""
    parts, y = [], 48
    for x, title, hint, _ in COLUMNS:
        parts += [text(x, y - 18, title, "title"), text(x, y, hint, "note")]
    for title, contenders in groups.items():
        y += LINE + 10
        parts.append(text(MARGIN, y, title, "title"))
        for place, (name, values) in enumerate(contenders.items()):
            y += LINE
            parts.append(text(MARGIN, y, name))
            for column, (x, _, _, form) in enumerate(COLUMNS):
                length = BAR_LONGEST * values[column] / max(each[column] for each in contenders.values())
                parts += [f'<rect x="{x}" y="{y - 13}" width="{length:.1f}" height="16" rx="2" class="{"other" if place else "first"}"/>',
                          text(x + length + 8, y, form.format(values[column]))]
    y += LINE + 10
    parts.append(text(MARGIN, y, f"{note} Each group has its own scale.", "note"))
    return page("CPU time per message, and messages per second", parts, y + MARGIN)


def page(title: str, parts: list[str], height: int) -> str:
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" role="img">',
        f"<title>{title}</title><style>{STYLE}</style>",
        f'<rect x="0.5" y="0.5" width="{WIDTH - 1}" height="{height - 1}" rx="6" class="page"/>',
        *parts, "</svg>\n"])
