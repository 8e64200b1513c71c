"""The size of the rehearsal. Fourteen nodes, a prover, the users and the attackers fit two cores
together. The bounds that a run has to keep are in health.py."""

OPERATORS = ("ada", "bob", "eve", "joe")
QUORUM = 3
PREFIX = "smttest"
SHARDS = range(3)
#: The default, which the book's description keeps.
EPOCH_MS = 1000
#: The restarted network has 36 replicas, which need longer epochs on two cores.
RESTARTED_EPOCH_MS = 2000
#: How long the users go on after the restart.
RESTARTED_SECONDS = 60
#: The attackers' scheduled calls go on after the load, until their gas is spent. The restart waits
#: this long for that, because two cores cannot run both those calls and 36 replicas.
ATTACKS_END_SECONDS = 300
#: One way between two machines.
DELAY_MS, JITTER_MS = 20, 5
LIMITS = {
    "units": 11_776,
    "unit_price": 1000,
    "fee": 10,
    "fuel_per_second": 30_000_000,
    "bytes_per_second": 1 << 20,
}
#: What each application and each developer spends on gas, and the gas a second that an application
#: spends on its callers. No run reaches them.
GAS_AMOUNT, GAS_RATE = 100_000_000, LIMITS["fuel_per_second"]
#: The attacked chat gives all its guests together a tenth of that, so that its gas lasts.
GUESTS_RATE = GAS_RATE // 10

#: The number of the load generator's accounts in each shard.
PAYERS = 500
#: The accounts that `smt-bench attack` needs, and the balance of every funded account.
ATTACKERS, BALANCE = 32, 1 << 44
ATTACKED_SHARD, LIARS_SHARD, ARCHIVED_SHARD = 0, 0, 1

#: The nice values by which programs share busy cores. An attacked replica has twice the work of
#: another node, and gets twice the share. The users' script has 0, because it times their calls.
NICE, ATTACKED_NICE = 8, 5

#: All users share one address, and all attackers another. With a rate limit at the replicas, the
#: attack on getters would silence the other attacks.
REPLICA_SETTINGS = {"SMT_RPC_CONNECTIONS_PER_ADDRESS_MAX": "256", "SMT_RPC_RATE_PER_S": "0"}


def payments_per_second(slower):
    """Returns the load generator's rate in each shard."""
    return 10 // slower


def attacks_slower(slower):
    """Returns how many times as seldom the attackers' requests come as in `scripts/bench hostile`.
    Their scheduled calls take the whole budget anyway."""
    return 8 * slower


def settings(seconds):
    """Returns the variables of all nodes."""
    return {
        "SMT_LOG": "info",
        # At these low rates, caches of the default size would take hours to fill.
        "SMT_CACHE_MIB": "32",
        "SMT_RETAIN_EPOCHS": str(retained_epochs(seconds)),
        # The kernel fills up the huge pages of one process after another, for hours. That would
        # look like growth with traffic.
        "MIMALLOC_ALLOW_THP": "0",
    }


def retained_epochs(seconds):
    """In a run of an hour, the ten minutes that the guide asks for. A payment has to be kept until
    it is proven."""
    return max(seconds // 6, 240) * 1000 // EPOCH_MS


def fault_seconds(seconds):
    """Longer than a shard may rest, so that it has to go on during the fault."""
    return max(seconds // 80, 12)
