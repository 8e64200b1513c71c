"""Judges the history that a `Workload` has recorded. A verdict is a promise, whether it holds, and
what was seen."""

import bisect
import itertools
import json
import subprocess


def staleness(operations, reads):
    """For each read that misses an answered operation: how many seconds before the read that was
    answered. `operations` are in order."""
    ordinals = [call["ordinal"] for call in operations]
    # When somebody first had the answer to this operation or a later one.
    answered = list(itertools.accumulate((call["end"] for call in reversed(operations)), min))[
        ::-1
    ] + [float("inf")]
    ages = (
        read["start"] - answered[bisect.bisect_right(ordinals, read["ordinal"])] for read in reads
    )
    return [age / 1e9 for age in ages if age > 0]


def expect(checker, promise, wanted, history):
    lines = "\n".join(map(json.dumps, history))
    found = subprocess.run(
        [checker], input=lines, stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()
    return promise, found == wanted, f"{len(history)} calls are {found}"


def verdicts(work, checker, epoch_ms):
    operations = sorted(work.operations, key=lambda call: call["ordinal"])
    confirmed = [read for read in work.reads if read["mode"] == "confirmed"]
    refusals = sum(call["answer"] is None for call in operations)
    yield (
        "each operation got a definite answer",
        not work.failures,
        work.failures or f"{len(operations)}, of which {refusals} are refusals",
    )
    yield expect(
        checker,
        "operations and confirmed reads are linearizable",
        "linearizable",
        operations + confirmed,
    )
    # A read with the ordinal of an operation comes after it, because the sort is stable.
    in_order = sorted(operations + work.reads, key=lambda call: call["ordinal"])
    one_by_one = [
        {**call, "start": 2 * place, "end": 2 * place + 1} for place, call in enumerate(in_order)
    ]
    yield expect(
        checker,
        "every answer is that of one run in the order of ordinals",
        "linearizable",
        one_by_one,
    )
    yield (
        "a read with `after` never goes back",
        all(read["ordinal"] >= read["after"] for read in work.reads),
        f"{len(work.reads)} reads",
    )
    # A cut is stamped some time after the reports that it is made of.
    ages, limit = staleness(operations, work.reads), 1.5 * max(10, 5 * epoch_ms / 1000)
    oldest = max(ages, default=0)
    yield (
        "no read is older than a few epochs",
        oldest < limit,
        f"{len(ages)} of {len(work.reads)} are stale, at most by {oldest:.1f} s",
    )
    lost = next(
        call
        for call in operations[len(operations) // 2 :]
        if call["method"] == "swap" and call["answer"] != call["arguments"][1:]
    )
    others = [call for call in operations if call is not lost]
    yield expect(
        checker,
        "control: the checker notices a missing operation",
        "not linearizable",
        others + confirmed,
    )
