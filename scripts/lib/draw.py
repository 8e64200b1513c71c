"""Draws functions of the product at random, for the reading test in docs/internals/testing.md.

    python3 scripts/lib/draw.py SEED     20 functions, each as FILE:LINE and its first line
    python3 scripts/lib/draw.py --files  the files from which they are drawn

The same seed draws the same functions at the same commit. A function has to have at least five
lines, because shorter ones are too easy to explain.
"""

import random
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COUNT = 20
LINES_MIN = 5

PRODUCT = re.compile(r"(^|/)src/|^sdk/python/smt_client/|^circuits/lib/")
#: Tests, the tools that serve them, examples and generated files are not part of the product.
NOT_PRODUCT = re.compile(
    r"(^|/)(benches|tests|examples|fixtures|cases|sim|attacks|hostile|harness|fuzz)/"
    r"|tests\.rs$|-constants\.circom$"
)
TYPESCRIPT = (
    r"(export )?(async )?function\b|(export )?const \w+ = (async )?\(.*=>"
    r"|  (private |static |async |get )*(?!if|for|while|switch)#?\w+(<.*>)?\(.*\)(: .*)? \{$"
)
#: The first line of a function, by the suffix of its file.
FIRST_LINES = {
    ".rs": r" *(pub(\(.*?\))? )?(const |async |unsafe )*fn \w+",
    ".py": r" *(async )?def \w+",
    ".ts": TYPESCRIPT,
    ".tsx": TYPESCRIPT,
    ".circom": r"(template|function) \w+",
}


def product_files() -> list[str]:
    names = subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).splitlines()
    return [
        name
        for name in names
        if Path(name).suffix in FIRST_LINES
        and PRODUCT.search(name)
        and not NOT_PRODUCT.search(name)
    ]


def indentation(line: str) -> int:
    return len(line) - len(line.lstrip())


def is_long_enough(lines: list[str]) -> bool:
    """Returns whether the function that begins at `lines[0]` has at least LINES_MIN lines."""
    first, *others = [line for line in lines if line.strip()][: LINES_MIN - 1]
    return len(others) == LINES_MIN - 2 and all(
        indentation(line) > indentation(first) or line.lstrip().startswith((")", "where", "{"))
        for line in others
    )


def functions(name: str) -> list[str]:
    text = (ROOT / name).read_text()
    lines = re.split(r"^(?:pub\S* )?mod tests \{", text, flags=re.MULTILINE)[0].splitlines()
    return [
        f"{name}:{index + 1}: {line.strip()}"
        for index, line in enumerate(lines)
        if re.match(FIRST_LINES[Path(name).suffix], line) and is_long_enough(lines[index:])
    ]


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--files"]:
            print(*product_files(), sep="\n")
        case [seed] if seed.isdigit():
            candidates = [function for name in product_files() for function in functions(name)]
            print(*sorted(random.Random(int(seed)).sample(candidates, COUNT)), sep="\n")
        case _:
            sys.exit(__doc__)
