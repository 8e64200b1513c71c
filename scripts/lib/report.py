#!/usr/bin/env python3
"""Reads what test runners have recorded, for the report of scripts/test.

    report.py count FOLDER   prints how many tests have passed, failed and been skipped, and how
                             many of those skips could be avoided
    report.py list FOLDER    names all tests that were slow, have been skipped or have failed

Both read all files in and below the folder: JUnit (*.xml) from nextest and pytest, and output in
the style of `cargo test` (*.txt).

Rust's tests cannot skip themselves, so one that prints a line `SKIPPED: reason` and passes counts
as skipped. A skip can be avoided unless its reason names the processor, or calls the check
optional.
"""

import re
import sys
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

#: The report names each test that takes longer, in seconds.
SLOW_SECONDS = 20


class Test(NamedTuple):
    name: str
    #: One of "passed", "failed" and "skipped".
    outcome: str
    seconds: float = 0.0
    #: Why it was skipped.
    reason: str = ""


def from_junit(file):
    try:
        top = ElementTree.parse(file).getroot()
    except ElementTree.ParseError:
        yield Test(f"a runner has left incomplete results in {file}", "failed")
        return
    for element in top.iter("testcase"):
        name, skipped = f"{element.get('classname')} {element.get('name')}", element.find("skipped")
        seconds = float(element.get("time", 0))
        printed = re.search(r"^SKIPPED: (.*)", element.findtext("system-out", ""), re.M)
        if element.find("failure") is not None or element.find("error") is not None:
            yield Test(name, "failed", seconds)
        elif skipped is not None:
            yield Test(name, "skipped", reason=skipped.get("message", ""))
        elif printed:
            yield Test(name, "skipped", reason=printed[1])
        else:
            yield Test(name, "passed", seconds)


def from_cargo_test(file):
    outcomes = {"ok": "passed", "FAILED": "failed", "ignored": "skipped"}
    line = re.compile(r"^test (.+?) \.\.\. (ok|FAILED|ignored)(?:, (.*)| \((\d+) s\))?", re.M)
    for name, word, reason, seconds in line.findall(file.read_text(errors="replace")):
        yield Test(name, outcomes[word], float(seconds or 0), reason)


def read(folder):
    tests = [test for file in sorted(folder.rglob("*.xml")) for test in from_junit(file)]
    return tests + [
        test for file in sorted(folder.rglob("*.txt")) for test in from_cargo_test(file)
    ]


def count(tests):
    counts = [
        sum(test.outcome == outcome for test in tests)
        for outcome in ("passed", "failed", "skipped")
    ]
    avoidable = sum(
        test.outcome == "skipped" and not re.search(r"processor|\(optional\)", test.reason)
        for test in tests
    )
    print(*counts, avoidable)


def section(title, lines):
    if lines:
        print("", title, *(f"  {line}" for line in lines), sep="\n")


def name_tests(tests):
    slow = sorted(
        (test for test in tests if test.seconds > SLOW_SECONDS), key=lambda test: -test.seconds
    )
    section(
        f"Tests that took over {SLOW_SECONDS} s:",
        [f"{test.seconds:5.0f} s  {test.name}" for test in slow],
    )
    section(
        "Skipped:", [f"{test.name}: {test.reason}" for test in tests if test.outcome == "skipped"]
    )
    section("Failed:", [test.name for test in tests if test.outcome == "failed"])


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in ("count", "list"):
        sys.exit(__doc__)
    {"count": count, "list": name_tests}[sys.argv[1]](read(Path(sys.argv[2])))
