"""Judges the monitors' samples. `nodes` has those of each node by its name. A verdict of None means
that the run is too short to tell."""

from itertools import pairwise
from statistics import mean

from . import plan

#: The longest call of a client that has several endpoints.
WAIT_SECONDS_MAX = 5
#: The longest time in which a shard makes no progress.
REST_SECONDS_MAX = 10
#: The mean of the last quarter over that of the third. What grows with traffic from the start has
#: 1.4.
GROWTH_MAX = {"memory": 1.05, "disk": 1.15}
#: In a shorter run, quotas and buffers are still filling in the second half.
GROWTH_SECONDS_MIN = 3600


def values(samples, name):
    return [sample[name] for sample in samples if name in sample]


def quarters(samples, seconds):
    return [
        [sample for sample in samples if sample["at"] * 4 // seconds == quarter]
        for quarter in range(4)
    ]


def cpu_seconds(samples):
    return sum(
        now["cpu"] - before["cpu"]
        for before, now in pairwise(samples)
        if now["process"] == before["process"]
    )


def replicas_of(nodes, shard):
    return [samples for name, samples in nodes.items() if name.startswith(f"{shard}-")]


def progress(replicas, kind):
    """The times at which a shard was seen to have advanced. A replica that only catches up does not
    count."""
    pairs = [
        pair
        for samples in replicas
        for pair in pairwise(sample for sample in samples if kind in sample and "cuts" in sample)
    ]
    highest = newest_cut = 0
    for before, now in sorted(pairs, key=lambda pair: pair[1]["at"]):
        # Each process counts payments from its own start, while cuts and operations have the
        # shard's numbers.
        is_new = before["cuts"] + 3 >= newest_cut if kind == "payments" else now[kind] > highest
        if is_new and now[kind] > before[kind]:
            yield now["at"]
        highest, newest_cut = max(highest, now[kind]), max(newest_cut, now["cuts"])


def with_quorum(start, end, outages):
    """Returns the seconds between two times, without those in which all replicas were down."""
    return end - start - sum(max(0, min(end, up) - max(start, down)) for down, up in outages)


def longest_rest(times, seconds, outages):
    """Returns its length and its beginning."""
    spans = pairwise([0, *(time for time in times if time < seconds), seconds])
    return max((with_quorum(start, end, outages), start) for start, end in spans)


def wait_verdict(waits, outages):
    """`waits` has a name, a beginning and an end for each call of the users."""
    longest, name, start = max(
        (with_quorum(start, end, outages), name, start) for name, start, end in waits
    )
    return (
        f"no client with several endpoints waits longer than {WAIT_SECONDS_MAX} s",
        longest <= WAIT_SECONDS_MAX,
        f"at most {longest:.1f} s in {len(waits):,} calls ({name}, from second {start:.0f})",
    )


def growth(samples, seconds):
    """That of memory and disk. None for a node that has restarted in the second half."""
    *_, third, last = quarters(samples, seconds)
    if not (third and last) or third[0]["process"] != last[-1]["process"]:
        return None
    return {
        "memory": mean(values(last, "memory")) / mean(values(third, "memory")),
        # A peak would only tell whether a sample has met the moment in which a compaction has both
        # its old and its new files.
        "disk": mean(values(last, "disk")) / mean(values(third, "disk")),
    }


def rest_verdicts(nodes, seconds, outages):
    for kind in ("payments", "operations", "cuts"):
        rests = [
            (*longest_rest(progress(replicas_of(nodes, shard), kind), seconds, outages), shard)
            for shard in plan.SHARDS
        ]
        rest, start, shard = max(rests)
        seen = f"at most {rest:.1f} s, in shard {shard} from second {start:.0f}"
        yield (
            f"with a quorum, {kind} never rest for more than {REST_SECONDS_MAX} s",
            rest <= REST_SECONDS_MAX,
            seen,
        )


def usage_verdicts(nodes, seconds, bounds):
    steady = {name: grown for name, samples in nodes.items() if (grown := growth(samples, seconds))}
    for what, limit in GROWTH_MAX.items():
        peak = int(max(max(values(samples, what)) for samples in nodes.values()))
        yield (
            f"{what} stays within the guide's bound",
            peak <= bounds[what],
            f"at most {peak >> 20:,} of {bounds[what] >> 20:,} MiB",
        )
        ratio, name = max(
            ((grown[what], name) for name, grown in steady.items()), default=(0, None)
        )
        holds = ratio <= limit and len(steady) == len(nodes)
        seen = (
            f"at most {ratio:.2f} times (bound {limit}), at node {name}"
            if len(steady) == len(nodes)
            else "a node has restarted in it"
        )
        yield (
            f"{what} no longer grows in the second half",
            holds if seconds >= GROWTH_SECONDS_MIN else None,
            seen,
        )


def ledger_verdicts(nodes, seconds, supply):
    samples = [sample for samples in nodes.values() for sample in samples]
    money = values(samples, "money")
    yield (
        "every global cut holds the money of the genesis",
        set(money) == {supply},
        f"{money.count(supply):,} of {len(money):,} samples",
    )
    yield (
        "no replica outside the liar's shard has signed conflicting records",
        {
            count
            for shard in set(plan.SHARDS) - {plan.LIARS_SHARD}
            for samples in replicas_of(nodes, shard)
            for count in values(samples, "convictions")
        }
        == {0},
        "",
    )
    attacked = [
        sample
        for samples in replicas_of(nodes, plan.ATTACKED_SHARD)
        for sample in samples
        if seconds / 2 < sample["at"] < seconds
    ]
    used = {of: max(values(attacked, of)) - min(values(attacked, of)) for of in ("fuel", "bytes")}
    fuel, written = (
        amount / (plan.LIMITS[f"{of}_per_second"] * seconds / 2) for of, amount in used.items()
    )
    yield (
        "the attacks use most of their shard's budget",
        max(fuel, written) > 0.5,
        f"{fuel:.0%} of the fuel and {written:.0%} of the bytes",
    )


def verdicts(nodes, seconds, outages, bounds, supply):
    yield from rest_verdicts(nodes, seconds, outages)
    yield from usage_verdicts(nodes, seconds, bounds)
    yield from ledger_verdicts(nodes, seconds, supply)
