"""Each check of the samples passes on a healthy hour, and fails on the flaw that it is there
for."""

import unittest

from . import health
from .actor import same

HOUR, SUPPLY, BOUNDS = 3600, 1000, {"memory": 2000, "disk": 9000}
SEATS = ["0-0", "0-1", "1-0", "2-0"]


def healthy(at):
    counters = {
        "cuts": at,
        "operations": 5 * at,
        "payments": 10 * at,
        "fuel": 30e6 * at,
        "bytes": at,
    }
    return {
        "at": at,
        "process": 1,
        "memory": 1000,
        "disk": 1000 + at % 400,
        "money": SUPPLY,
        "convictions": 0,
        **counters,
    }


def failures(seats, flaw, outages=()):
    """`flaw` gives the changes to the samples of the seats that begin with `seats`."""
    nodes = {
        seat: [
            healthy(at) | (flaw(at) if seat.startswith(seats) else {}) for at in range(0, HOUR, 3)
        ]
        for seat in SEATS
    }
    return [
        promise
        for promise, holds, _ in health.verdicts(nodes, HOUR, outages, BOUNDS, SUPPLY)
        if not holds
    ]


def resting(kind, start, end):
    return lambda at: {kind: healthy(start)[kind]} if start < at < end else {}


class Checks(unittest.TestCase):
    def test_each_flaw_fails_its_check_alone(self):
        for words, seats, flaw in [
            ("payments never rest", "1", resting("payments", 300, 312)),
            ("operations never rest", "2", resting("operations", 3588, HOUR)),
            ("cuts never rest", "0", resting("cuts", 0, 12)),
            ("memory stays within", "1-0", lambda at: {"memory": 2001} if at == 30 else {}),
            ("disk stays within", "2-0", lambda at: {"disk": 9001} if at == 30 else {}),
            ("memory no longer grows", "0-1", lambda at: {"memory": 1000 + at / 10}),
            ("disk no longer grows", "0-1", lambda at: {"disk": 1000 + at / 3}),
            ("money of the genesis", "2-0", lambda at: {"money": SUPPLY + (at == 900)}),
            ("conflicting records", "1-0", lambda at: {"convictions": int(at > 900)}),
            ("the attacks use", "0", resting("fuel", 2000, HOUR)),
        ]:
            with self.subTest(words):
                self.assertEqual([words in promise for promise in failures(seats, flaw)], [True])

    def test_one_replica_may_rest(self):
        self.assertEqual(failures("0-0", resting("cuts", 300, 400)), [])

    def test_one_long_wait_fails_unless_an_outage_explains_it(self):
        waits = [("post", 10, 15), ("payment", 100, 107)]
        self.assertTrue(health.wait_verdict(waits[:1], [])[1])
        self.assertFalse(health.wait_verdict(waits, [(106, 120)])[1])
        self.assertTrue(health.wait_verdict(waits, [(101, 104)])[1])

    def test_a_compaction_is_no_growth_and_hides_none(self):
        self.assertEqual(failures("1-0", lambda at: {"disk": 2000} if at == 3000 else {}), [])
        self.assertEqual(
            len(failures("1-0", lambda at: {"disk": 5000 if at == 2100 else 1000 + at})), 1
        )

    def test_an_outage_excuses_only_its_own_time(self):
        self.assertEqual(failures("0", resting("operations", 300, 330), [(301, 322)]), [])
        self.assertEqual(len(failures("0", resting("operations", 300, 330), [(301, 315)])), 1)

    def test_catching_up_is_no_progress(self):
        stuck, late = (
            [healthy(100) | {"at": at} for at in range(20)],
            [healthy(at) for at in range(20)],
        )
        for kind in ("payments", "operations", "cuts"):
            self.assertEqual(list(health.progress([stuck, late], kind)), [])

    def test_restarts_cannot_hide_growth(self):
        self.assertEqual(len(failures("1-0", lambda at: {"process": at // 3000})), 2)

    def test_a_loss_a_repetition_and_an_idle_user_fail(self):
        self.assertTrue(same("", [1, 2], [1, 2], "")[1])
        for expected, found in [([1, 2], [1]), ([1, 2], [1, 1, 2]), (3, 4), ([], []), (0, 0)]:
            self.assertFalse(same("", expected, found, "")[1])
