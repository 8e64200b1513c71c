"""What networks of 3 to 19,683 shards cost and carry. Prints the tables from the figures in
benches/scale/figures.json."""

import argparse
import datetime
import json
import os
import re
from pathlib import Path

import chart
import measure
import model
from model import rounded

FIGURES = Path(__file__).with_name("figures.json")
BOOK = Path(__file__).resolve().parents[2] / "docs"
PARTS = {"simulator": measure.simulator, "idle": measure.idle, "start": measure.start}
START_ROWS = [
    ("genesis file, MB", "genesis_bytes", 1e6),
    ("address book, MB", "book_bytes", 1e6),
    ("`genesis --seed`, CPU-seconds", "founding_cpu_s", 1),
    ("start of a replica, CPU-seconds", "start_cpu_s", 1),
    ("its memory, MB", "memory_bytes", 1e6),
    ("its partners", "partners", 1),
    ("its threads", "threads", 1),
    ("its open files, with two partners running", "files", 1),
]


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/bench scale", description=__doc__, allow_abbrev=False
    )
    parser.add_argument(
        "--measure",
        nargs="*",
        choices=PARTS,
        help="measure these parts anew, or all of them (ten minutes)",
    )
    parser.add_argument(
        "--record", action="store_true", help="write the figures, and the book's tables and chart"
    )
    options = parser.parse_args()
    figures = json.loads(FIGURES.read_text())
    for part in [] if options.measure is None else options.measure or PARTS:
        figures[part] = {str(shards): found for shards, found in PARTS[part]().items()}
        figures["sources"][part] = (
            f"`scripts/bench scale --measure {part}` on {datetime.date.today()}, {machine()}"
        )
    rows = {level: model.row(figures, level) for level in model.LEVELS}
    sections = {
        "costs": costs(figures, rows),
        "simulator": simulator(figures),
        "start": start(figures),
        "sources": sources(figures),
    }
    print("\n\n".join(sections.values()).replace("**", "").replace("`", ""))
    if options.record:
        record(figures, rows, sections)


def costs(figures, rows):
    lines = [
        [f"{3**level:,}", *(f"{rounded(value)} {mark}" for value, mark in row.values())]
        for level, row in rows.items()
    ]
    return f"{table(['shards', *rows[1]], lines)}\n\n{model.formulas(figures)}"


def simulator(figures):
    head = [
        "shards",
        "heard by the formula, D",
        "healthy, S",
        "dead and lying parts, S",
        "ms to the root, S",
        "same root, S",
    ]
    lines = []
    for shards, row in figures["simulator"].items():
        if troubled := row["troubled"]:
            heard = [
                f"{count:,}"
                for count in (row["formula"], row["healthy"]["bytes"], troubled["bytes"])
            ]
            lines.append(
                [
                    shards,
                    *heard,
                    f"{row['healthy']['ms']:,} / {troubled['ms']:,}",
                    f"{row['healthy']['same']} / {troubled['same']} %",
                ]
            )
    return table(head, lines)


def start(figures):
    networks = figures["start"]
    lines = [
        [
            name,
            *(
                rounded(found[key] / unit) if key in found else "not measured"
                for found in networks.values()
            ),
        ]
        for name, key, unit in START_ROWS
    ]
    return table(["measured", *(f"{int(shards):,} shards" for shards in networks)], lines)


def sources(figures):
    return "\n".join(
        f"- **{part.capitalize()}:** {source}." for part, source in figures["sources"].items()
    )


def table(head, lines):
    widths = [max(map(len, column)) for column in zip(head, *lines)]
    rule = ["-" * widths[0], *(":".rjust(width, "-") for width in widths[1:])]
    padded = (
        [first.ljust(widths[0]), *map(str.rjust, rest, widths[1:])]
        for first, *rest in [head, rule, *lines]
    )
    return "\n".join(f"| {' | '.join(cells)} |" for cells in padded)


def machine():
    name = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return f"{os.cpu_count()} cores of {name[1] if name else os.uname().machine}"


def record(figures, rows, sections):
    FIGURES.write_text(json.dumps(figures, indent=1) + "\n")
    (BOOK / "pictures/scale.svg").write_text(chart.svg(rows))
    page = BOOK / "concepts/scale.md"
    marked = re.compile(r"(<!-- scale: (\w+) -->).*?(<!-- end -->)", re.DOTALL)
    page.write_text(
        marked.sub(
            lambda found: f"{found[1]}\n\n{sections[found[2]]}\n\n{found[3]}", page.read_text()
        )
    )


if __name__ == "__main__":
    main()
