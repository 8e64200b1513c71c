"""How long users have waited, in each phase of the rehearsal. All times are those of
`time.monotonic`."""

import bisect
import itertools
from typing import NamedTuple


class Wait(NamedTuple):
    """So many payments or calls have waited from `began` to `ended`."""

    what: str
    began: float
    ended: float
    count: int = 1

    def seconds(self, outages=()):
        """Leaves out the `outages`, which are the spans of time without a quorum."""
        overlaps = (min(self.ended, up) - max(self.began, down) for down, up in outages)
        return self.ended - self.began - sum(max(0, overlap) for overlap in overlaps)


class Phase(NamedTuple):
    """An attack, a fault or a calm time. It lasts until the next one begins, so it includes the
    network's recovery."""

    began: float
    name: str
    remark: str = ""


def by_phase(waits, phases):
    """Returns a list for each of these sorted phases. A wait belongs to the last phase that it has
    met, because that is the one which can have made it long."""
    lists, beginnings = [[] for _ in phases], [phase.began for phase in phases]
    for wait in waits:
        lists[max(0, bisect.bisect(beginnings, wait.ended) - 1)].append(wait)
    return lists


def p99(waits):
    """Returns the seconds that 99 % of these waits do not exceed, with any outage in them."""
    waits = sorted(waits, key=Wait.seconds)
    counts = list(itertools.accumulate(wait.count for wait in waits))
    return waits[bisect.bisect_left(counts, 0.99 * counts[-1])].seconds()


def verdict(kind, waits, bound, outages, phases):
    longest = max(waits, key=lambda wait: wait.seconds(outages))
    phase = next(phase for phase, own in zip(phases, by_phase([longest], phases)) if own)
    seconds, count = longest.seconds(outages), sum(wait.count for wait in waits)
    return (
        f"while a quorum is up, no {kind} waits longer than {bound} s",
        seconds <= bound,
        f"at most {seconds:.1f} s among {count:,} ({longest.what}; {phase.name})",
    )
