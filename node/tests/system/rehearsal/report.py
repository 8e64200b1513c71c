"""The report, in Markdown."""

import datetime
import os
import traceback

from . import plan, waits

WORDS = {True: "holds", False: "**FAILED**"}


class Report:
    def __init__(self):
        self._verdicts, self._phases = [], []
        #: What this run was made with, each with its name.
        self.setting = [("machine", f"{len(os.sched_getaffinity(0))} cores for everything")]

    @property
    def has_passed(self):
        return all(holds for _, holds, _ in self._verdicts)

    def check(self, promise, holds, seen):
        self._verdicts.append((promise, holds, seen))
        print(f"{WORDS[holds].strip('*'):10} {promise}{': ' if seen else ''}{seen}", flush=True)

    def collect(self, name, verdicts, prefix=""):
        """A check that cannot be made has failed."""
        try:
            for promise, holds, seen in verdicts:
                self.check(prefix + promise, holds, seen)
        except Exception as error:
            traceback.print_exc()
            self.check(f"{prefix}{name}: all checks are made", False, repr(error))

    def judge_waits(self, phases, payments, calls, outages=(), prefix=""):
        """Checks the bounds on waits, and adds these phases to the table."""
        kinds = [
            ("payment", payments, plan.PAYMENT_SECONDS_MAX),
            ("call", calls, plan.CALL_SECONDS_MAX),
        ]
        self.collect("waits", (waits.verdict(*kind, outages, phases) for kind in kinds), prefix)
        columns = [map(_cells, waits.by_phase(each, phases)) for _, each, _ in kinds]
        for phase, of_payments, of_calls in zip(phases, *columns):
            self._phases.append((phase.name, *of_payments, *of_calls, phase.remark))

    def text(self):
        outcome = "passed" if self.has_passed else "failed"
        checks = [(promise, WORDS[holds], seen) for promise, holds, seen in self._verdicts]
        head = ("phase", "payments", "p99", "longest", "calls", "p99", "longest", "remark")
        parts = [
            "# Report of the rehearsal",
            f"**The rehearsal {outcome}** on {datetime.date.today()}.",
            _table(("what", "in this run"), self.setting),
            "## Checks",
            _table(("promise", "verdict", "seen"), checks),
            "## Waits",
            "A wait is in seconds. It includes the client's search for a node that works, and here "
            "also any time without a quorum.",
            _table(head, self._phases),
        ]
        return "\n\n".join(parts) + "\n"


def _cells(own):
    if not own:
        return 0, "–", "–"
    count, longest = sum(wait.count for wait in own), max(wait.seconds() for wait in own)
    return f"{count:,}", f"{waits.p99(own):.2f}", f"{longest:.2f}"


def _table(head, rows):
    cells = (
        [" ".join(str(cell).replace("|", "/").split()) for cell in row]
        for row in [head, ["---"] * len(head), *rows]
    )
    return "\n".join(f"| {' | '.join(row)} |" for row in cells)
