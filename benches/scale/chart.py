"""The chart of the book: how each column grows with the number of shards, on logarithmic axes."""

import math

from model import LEVELS, rounded

LEFT, BOTTOM, LEVEL_WIDTH, DECADE_HEIGHT = 78, 345, 52, 72
LINES = {
    "payments/s": ("payments a second", "#1a7f4b"),
    "cores for proofs": ("cores for proofs", "#8250df"),
    "received, bytes/s": ("bytes of a replica", "#0969da"),
    "CPU, ms/s": ("CPU of a replica", "#bc4c00"),
    "delay of a proof, s": ("delay of a proof", "#57606a"),
}
LABELS_APART = 16


def svg(rows):
    """`rows`: those of `model.row`, by level."""
    parts, label_y = list(_axes()), 0
    growth = {
        name: {level: row[name].value / rows[1][name].value for level, row in rows.items()}
        for name in LINES
    }
    for name in sorted(LINES, key=lambda name: -growth[name][LEVELS[-1]]):
        (label, colour), last = LINES[name], growth[name][LEVELS[-1]]
        points = " ".join(f"{_x(level)},{_y(factor)}" for level, factor in growth[name].items())
        parts.append(
            f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2"/>'
        )
        for level, factor in growth[name].items():
            fill = colour if rows[level][name].mark == "M" else "#fff"
            parts.append(
                f'<circle cx="{_x(level)}" cy="{_y(factor)}" r="3.5" fill="{fill}" stroke="{colour}" stroke-width="1.5"/>'
            )
        label_y = max(_y(last) + 4, label_y + LABELS_APART)
        parts.append(
            _text(_x(LEVELS[-1]) + 12, label_y, f"{label} × {rounded(last)}", "start", colour)
        )
    head = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 400" font-family="system-ui, sans-serif" font-size="13">'
    return "\n".join(
        [head, '<rect width="720" height="400" rx="8" fill="#fff"/>', *parts, "</svg>\n"]
    )


def _axes():
    yield _text(
        LEFT,
        30,
        "Growth over a network of 3 shards. Filled points are measured, hollow ones derived.",
        "start",
    )
    for factor in (10**decade for decade in range(5)):
        yield f'<path d="M{LEFT} {_y(factor)}H{_x(LEVELS[-1])}" stroke="#d8dee4"/>'
        yield _text(LEFT - 10, _y(factor) + 4, f"× {factor:,}", "end")
    for level in LEVELS:
        yield _text(_x(level), BOTTOM + 22, f"{3**level:,}", "middle")
    yield _text(_x(5), BOTTOM + 42, "shards", "middle")


def _x(level):
    return LEFT + (level - 1) * LEVEL_WIDTH


def _y(factor):
    return round(BOTTOM - math.log10(factor) * DECADE_HEIGHT)


def _text(x, y, text, anchor, colour="#24292f"):
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}" fill="{colour}">{text}</text>'
