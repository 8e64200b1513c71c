"""The size of the rehearsal. Ten nodes, a prover, the users and the attackers fit two slow cores
together."""

OPERATORS = ("ada", "bob", "eve")
SHARDS = range(3)
#: The default, which the book's description keeps.
EPOCH_MS = 1000
#: One way between two machines.
DELAY_MS, JITTER_MS = 20, 5
LIMITS = {
    "units": 8192,
    "unit_price": 1000,
    "fee": 10,
    "fuel_per_second": 30_000_000,
    "bytes_per_second": 1 << 20,
}
#: What each application and each developer spends on gas, and the gas a second that an application
#: spends on its callers. No run reaches them.
GAS_AMOUNT, GAS_RATE = 100_000_000, LIMITS["fuel_per_second"]

#: Of the load generator, in each shard.
PAYMENTS_PER_SECOND, PAYERS = 10, 500
#: The accounts that `smt-bench attack` needs, and the balance of every funded account.
ATTACKERS, BALANCE = 32, 1 << 44
ATTACKED_SHARD = 0
#: The attackers' requests come so many times as seldom as in `scripts/bench hostile`. Their
#: scheduled calls take the whole budget anyway.
ATTACKS_SLOWER = 8


def retained_epochs(seconds):
    """In a run of an hour, the ten minutes that the guide asks for. A payment has to be kept until
    it is proven."""
    return max(seconds // 6, 240) * 1000 // EPOCH_MS


def fault_seconds(seconds):
    """Longer than a shard may rest, so that it has to go on during the fault."""
    return max(seconds // 80, 12)
