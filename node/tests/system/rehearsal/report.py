"""The report, in Markdown."""

import datetime
import os
import statistics
import time
import traceback

from . import health, plan

WORDS = {True: "holds", False: "**FAILED**", None: "not judged"}


class Report:
    def __init__(self):
        self._verdicts, self._sections, self.faults = [], [], []

    @property
    def has_passed(self):
        return all(holds is not False for _, holds, _ in self._verdicts)

    def check(self, promise, holds, seen):
        self._verdicts.append((promise, holds, seen))
        print(f"{WORDS[holds].strip('*'):10} {promise}{': ' if seen else ''}{seen}", flush=True)

    def collect(self, name, verdicts):
        """A check that cannot be made has failed."""
        try:
            for verdict in verdicts:
                self.check(*verdict)
        except Exception as error:
            traceback.print_exc()
            self.check(f"{name}: all checks are made", False, repr(error))

    def add_waits(self, waits):
        """`waits` has a name, a beginning and an end for each call of the users."""
        seconds = {}
        for name, start, end in waits:
            seconds.setdefault(name, []).append(end - start)
        kinds = [
            (name, len(times), f"{statistics.median(times):.2f}", f"{max(times):.1f}")
            for name, times in seconds.items()
        ]
        longest = sorted(waits, key=lambda wait: wait[1] - wait[2])[:20]
        self._sections += [
            "## What users waited",
            "A wait includes the client's search for a node that works, and any time in which all "
            "replicas were down.",
            _table(("call", "count", "median, s", "longest, s"), kinds),
            _table(
                ("longest waits", "from second", "seconds"),
                [(name, round(start), f"{end - start:.1f}") for name, start, end in longest],
            ),
        ]

    def add_usage(self, nodes, seconds):
        def peaks(samples, what):
            return ", ".join(
                str(int(max(health.values(part, what), default=0)) >> 20)
                for part in health.quarters(samples, seconds)
            )

        def usage(samples):
            return (
                peaks(samples, "memory"),
                peaks(samples, "disk"),
                f"{health.cpu_seconds(samples) / seconds:.2f}",
            )

        rows = [(name, *usage(samples)) for name, samples in nodes.items()]
        text = f"Sizes are the peak of each quarter, in MiB. The script with its users took {time.process_time() / seconds:.2f} cores."
        self._sections += [
            "## Memory, disk and CPU",
            text,
            _table(("node", "memory", "disk", "cores"), rows),
        ]

    def text(self, seconds, slower, version, previous):
        outcome = "passed" if self.has_passed else "failed"
        too_short = (
            " It was too short to judge growth." if seconds < health.GROWTH_SECONDS_MIN else ""
        )
        setting = [
            ("program", f"`{version}`, upgraded from {f'`{previous}`' if previous else 'itself'}"),
            (
                "machine",
                f"{len(os.sched_getaffinity(0))} cores for all nodes, the prover, the users and the attackers",
            ),
            (
                "network",
                f"3 shards of 4 replicas; epochs of {plan.EPOCH_MS} ms, of which {plan.retained_epochs(seconds)} are kept",
            ),
            ("delay", f"{plan.DELAY_MS} to {plan.DELAY_MS + plan.JITTER_MS} ms each way"),
            ("limits", ", ".join(f"`{name}` {value:,}" for name, value in plan.LIMITS.items())),
            ("payments", f"{plan.payments_per_second(slower)} a second in each shard"),
            (
                "attacks",
                f"on shard {plan.ATTACKED_SHARD}, with requests at 1/{plan.attacks_slower(slower)} of the rate of `scripts/bench hostile`",
            ),
            ("faults", f"a kill, a cut or a wrong clock lasts {plan.fault_seconds(seconds)} s"),
        ]
        parts = [
            "# Report of the rehearsal",
            f"**A rehearsal of {seconds // 60} minutes {outcome}** on {datetime.date.today()}.{too_short}",
            _table(("what", "in this run"), setting),
            "## Checks",
            _table(
                ("promise", "verdict", "seen"),
                [(promise, WORDS[holds], seen) for promise, holds, seen in self._verdicts],
            ),
            "## Faults",
            _table(("second", "fault", "seconds until all nodes were ready"), self.faults),
        ]
        return "\n\n".join(parts + self._sections) + "\n"


def _table(head, rows):
    cells = (
        [" ".join(str(cell).replace("|", "/").split()) for cell in row]
        for row in [head, ["---"] * len(head), *rows]
    )
    return "\n".join(f"| {' | '.join(row)} |" for row in cells)
