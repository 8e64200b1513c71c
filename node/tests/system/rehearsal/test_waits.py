"""The rehearsal's checks fail on the flaws that they are there for."""

from .actor import same
from .waits import Phase, Wait, by_phase, p99, verdict

PHASES = [Phase(0, "calm"), Phase(100, "a kill")]


def test_one_long_wait_fails_unless_an_outage_explains_it():
    def holds(waits, outages):
        return verdict("payment", waits, 5, outages, PHASES)[1]

    waits = [Wait("generator", 10, 15, 1000), Wait("wallet", 100, 107)]
    assert holds(waits[:1], [])
    assert not holds(waits, [(106, 120)])
    assert holds(waits, [(101, 104)])


def test_a_wait_belongs_to_the_phase_in_which_it_ends():
    early, late = Wait("post", -1, -0.5), Wait("post", 99, 103)
    assert by_phase([early, late], PHASES) == [[early], [late]]
    assert "a kill" in verdict("call", [early, late], 20, [], PHASES)[2]


def test_the_p99_counts_payments_and_not_their_groups():
    assert p99([Wait("", 0, 9), Wait("", 0, 1, 99)]) == 1
    assert p99([Wait("", 0, 9, 2), Wait("", 0, 1, 98)]) == 9


def test_a_loss_a_repetition_and_an_idle_user_fail():
    assert same("", [1, 2], [1, 2], "")[1]
    for expected, found in [([1, 2], [1]), ([1, 2], [1, 1, 2]), (3, 4), ([], []), (0, 0)]:
        assert not same("", expected, found, "")[1]
