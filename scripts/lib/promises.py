#!/usr/bin/env python3
"""Checks the tables of docs/internals/promises.md, which name a test for each promise.

    promises.py          exits 1 and lists the mistakes if there are any
    promises.py --test   tests itself on a small project with planted mistakes

Each table is about the page whose path is in `code` in the heading above it. It refuses:
- a quotation that is not on that page, apart from line breaks, emphasis and links. In a quotation,
  `…` stands for any text within one paragraph or table row, including the borders of cells.
- a `FILE::TEST` whose file has no such test. In TypeScript, TEST is the test's title.
- a `scripts/test NAME` that is no suite, stage or long test, and a `scripts/bench NAME` that is no
  benchmark.
- a row without a test.
- a row of whose tests `.ci/run` runs none, unless it says "Not in CI, because" and the reason. It
  asks `.ci/run --list` for the selection.
- a line of scripts/lib/samples that names no test, because the runners would ignore it.

It cannot tell whether a test proves its promise, or whether a page has gained a promise.
"""

import re
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

sys.dont_write_bytecode = True
from links import CODE, ROOT  # noqa: E402

PAGE = "docs/internals/promises.md"
SAMPLES = "scripts/lib/samples"
EXCUSE = re.compile(r"Not in CI, because \w")
# How each language declares the test NAME.
DECLARATIONS = {
    ".rs": r"^(?: *#\[.*\n)* *#\[(?:tokio::)?test\b.*\n(?: *(?:#\[|//).*\n)* *(?:async )?fn NAME\(",
    ".py": r"^ *(?:async )?def (?=test_)NAME\(",
    ".ts": r'^ *test\(\s*"NAME",',
}


def plain(text):
    """The text without emphasis and links, and with single spaces."""
    return " ".join(re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", text).replace("*", "").split())


def is_quoted(quotation, text):
    pattern = ".*".join(re.escape(part.strip()) for part in plain(quotation).split("…"))
    passages = re.split(r"\n(?=\n|\||- )", text)
    return bool(pattern.strip(".*")) and any(re.search(pattern, plain(it)) for it in passages)


def commands(root):
    """The names that scripts/test and scripts/bench accept."""
    stages = re.findall(
        r"^ +(\w+) +\| ([\w-]+).*\|.*\|", (root / "scripts/test").read_text("utf-8"), re.M
    )
    long_tests = re.findall(
        r"^([\w-]+) *\|", (root / "scripts/lib/long-tests").read_text("utf-8"), re.M
    )
    benchmarks = re.findall(
        r"^# +scripts/bench (\w+)", (root / "scripts/bench").read_text("utf-8"), re.M
    )
    return {
        "scripts/test": {*long_tests, *(name for row in stages for name in row)},
        "scripts/bench": set(benchmarks),
    }


def fault(root, known, test):
    """What is wrong with the name of a test, or None."""
    if found := re.match(r"(scripts/test|scripts/bench) (\S+)", test):
        return None if found[2] in known[found[1]] else f"{found[1]} has no `{found[2]}`"
    path, _, name = test.partition("::")
    file = root / path
    if not name or file.suffix not in DECLARATIONS:
        return "is neither FILE::TEST nor a command of scripts/test or scripts/bench"
    if not file.is_file():
        return "no such file"
    if declaration(file, name):
        return None
    is_function = re.search(rf"\b(?:fn|def|function) {re.escape(name)}\b", file.read_text("utf-8"))
    return "this function is not a test" if is_function else "no such test"


def declaration(file, name):
    pattern = DECLARATIONS[file.suffix].replace("NAME", re.escape(name))
    return re.search(pattern, file.read_text("utf-8"), re.M)


def selection(root):
    """The lines of `.ci/run --list`, which `selection` in scripts/test explains."""
    listed = subprocess.check_output([root / ".ci/run", "--list"], text=True)
    return set(listed.splitlines())


def is_selected(root, selected, test):
    """Whether continuous integration runs this test, which exists."""
    if test.startswith("scripts/") and "::" not in test:
        return any(f"{line} ".startswith(f"{test} ") for line in selected)
    path, _, name = test.partition("::")
    if selected & {test, f"{path}::*"}:
        return True
    file = root / path
    if file.suffix != ".rs" or "#[ignore" in declaration(file, name)[0]:
        return False
    manifest = next(it / "Cargo.toml" for it in file.parents if (it / "Cargo.toml").is_file())
    package = tomllib.loads(manifest.read_text("utf-8"))["package"]["name"]
    profiles = tomllib.loads((root / ".config/nextest.toml").read_text("utf-8"))["profile"]
    left_out = re.fullmatch(r"not test\(/([^/]*)/\)", profiles["default"]["default-filter"])
    assert left_out, "promises.py does not understand nextest's default filter"
    return f"package {package}" in selected and not re.search(left_out[1], f"{file.stem}::{name}")


def check(root):
    known, selected, page, rows = commands(root), selection(root), None, 0
    for number, line in enumerate((root / SAMPLES).read_text("utf-8").splitlines(), 1):
        if line and not line.startswith("#") and (wrong := fault(root, known, line)):
            yield f"{SAMPLES}:{number}: {line}: {wrong}"
    for number, line in enumerate((root / PAGE).read_text("utf-8").splitlines(), 1):
        at = f"{PAGE}:{number}"
        if line.startswith("## "):
            page = (found := CODE.search(line)) and found[2]
        if not line.startswith("|") or re.fullmatch(r"\| promise \| test \||[-| ]+", line):
            continue
        rows += 1
        quotation, _, cell = (part.strip() for part in line[1:].partition("|"))
        if not page or not (root / page).is_file():
            yield f"{at}: the heading above this row names no page"
        elif not is_quoted(quotation, (root / page).read_text("utf-8")):
            yield f'{at}: {page} no longer says "{quotation}"; check its test, and quote it again'
        tests = [span[2] for span in CODE.finditer(cell)]
        if not tests:
            yield f"{at}: this promise has no test"
        faults = {test: wrong for test in tests if (wrong := fault(root, known, test))}
        for test, wrong in faults.items():
            yield f"{at}: {test}: {wrong}"
        if tests and not faults:
            runs = any(is_selected(root, selected, test) for test in tests)
            if not runs and not EXCUSE.search(cell):
                yield f"{at}: .ci/run runs none of its tests; name a short one, or see {SAMPLES}"
            elif runs and EXCUSE.search(cell):
                yield f"{at}: it says that it is not in CI, but .ci/run runs one of its tests"
    if not rows:
        yield f"{PAGE}:1: there is no promise"


def test():
    sound = {
        "README.md": "It **never\nloses** [money](a.md).\n\n| batch | 1,024 |\n| queue | 10 |\n",
        "scripts/test": "#  suite | stage | needs | contents\n   gate | ids --few | python | ids\n",
        "scripts/lib/long-tests": "crash | node/crash | kills\n",
        "scripts/bench": "#   scripts/bench tps [--short]\n",
        ".ci/run": "#!/bin/sh\necho 'scripts/test ids --few\npackage a\na.py::*\na.rs::pays\n"
        "a.ts::it pays (once)'\n",
        ".config/nextest.toml": "[profile.default]\ndefault-filter = 'not test(/::timed_/)'\n",
        SAMPLES: "# A comment.\n\na.rs::pays\n",
        "Cargo.toml": '[package]\nname = "a"\n',
        "zk/Cargo.toml": '[package]\nname = "zk"\n',
        "zk/src/b.rs": "#[test]\nfn proves() {}\n",
        "a.rs": '#[test]\n#[ignore = "slow"]\nfn pays() {}\nfn helper() {}\n'
        "#[test]\n#[ignore]\nfn slow() {}\n#[ignore]\n#[test]\nfn slower() {}\n"
        "#[test]\nfn timed_pays() {}\n"
        "#[tokio::test]\nasync fn waits() {}\n// #[test]\n// fn old() {}\n",
        "a.py": "def test_pays():\n    pass\ndef helper():\n    pass\n",
        "a.ts": 'test(\n  "it pays (once)",\n  () => {},\n);\ntest("it waits", f);\n',
        PAGE: "## `README.md`\n| promise | test |\n| --- | --- |\n",
    }
    for row, want in [
        ("| never loses money | `a.rs::pays`, `a.rs::waits`, `a.py::test_pays` |", None),
        ("| batch … 1,024 | `a.ts::it pays (once)`, `scripts/bench tps --short` |", None),
        ("| money | `scripts/test gate`, `scripts/test ids`, `scripts/test crash` |", None),
        ("| money | `a.rs::slow`, `a.rs::waits` |", None),
        ("| money | `a.py::test_pays` |", None),
        ("| money | `a.rs::pays` |", None),
        ("| money | `scripts/bench tps`. Not in CI, because it is a time |", None),
        ("| money | `scripts/bench tps`. Not in CI |", "runs none"),
        ("| money | `a.rs::pays`. Not in CI, because it is slow |", "runs one"),
        ("| money | `a.rs::slow`, `a.rs::slower`, `a.rs::timed_pays` |", "runs none"),
        ("| money | `zk/src/b.rs::proves`, `a.ts::it waits` |", "runs none"),
        ("| money | `scripts/test crash`, `scripts/test ids --all` |", "runs none"),
        ("| never loses time | `a.rs::pays` |", ':4: README.md no longer says "never loses time"'),
        ("| batch … 10 | `a.rs::pays` |", "no longer says"),
        ("| | `a.rs::pays` |", "no longer says"),
        ("| money | |", "has no test"),
        ("| money | the simulator |", "has no test"),
        ("| money | `pays` |", "is neither"),
        ("| money | `b.rs::pays` |", "no such file"),
        ("| money | `a.rs::pay` |", "no such test"),
        ("| money | `a.rs::old` |", "not a test"),
        ("| money | `a.rs::helper` |", "not a test"),
        ("| money | `a.py::helper` |", "not a test"),
        ("| money | `a.ts::it pays` |", "no such test"),
        ("| money | `scripts/test stage` |", "scripts/test has no `stage`"),
        ("| money | `scripts/bench crash` |", "scripts/bench has no `crash`"),
        ("## `b.md`\n| money | `a.rs::pays` |", "names no page"),
        ("", "there is no promise"),
    ]:
        found = mistakes({**sound, PAGE: sound[PAGE] + row})
        assert [want in line for line in found] == [True] if want else not found, (row, found)
    renamed = {SAMPLES: "a.rs::paid\n", PAGE: sound[PAGE] + "| money | `a.rs::pays` |"}
    assert mistakes(sound | renamed) == [f"{SAMPLES}:1: a.rs::paid: no such test"]


def mistakes(files):
    """What `check` finds in a project of these files."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        for file, content in files.items():
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            (root / file).write_text(content, "utf-8")
        (root / ".ci/run").chmod(0o755)
        return list(check(root))


def main():
    found = list(check(ROOT))
    for line in found:
        print(line, file=sys.stderr)
    return bool(found)


if __name__ == "__main__":
    sys.exit(test() if sys.argv[1:] == ["--test"] else main())
