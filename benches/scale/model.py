"""From the recorded figures to the table: every formula is here, beside its description."""

from typing import NamedTuple

LEVELS = range(1, 10)
#: Levels that one Step covers.
SPAN = 3
PROOF_INTERVAL_SECONDS = 300

FORMULAS = """\
**M** is measured, **S** simulated, **D** derived. There are N = 3^h shards of three replicas, and an epoch lasts a second.

- **Heard** is what the global cut brings a replica in a second, each message once: 3 headers, and 6 summaries for each of h − 1 levels.
  Both kinds of message grow by 80 bytes a level. Losses and delays add more, so derived figures have the same surplus as the largest
  simulation.
- **Received** and **CPU** are those of a replica without payments or proofs, with all copies that gossip sends. 9 and 27 shards were
  measured per epoch of {epoch_9} and {epoch_27} s; a long epoch overstates them. Above, both are those of 27 shards × heard(N) / heard(27).
- **Cores** make a global proof every {interval} s if every triangle has changed: (S × {step_s} s + J × {join_s} s) / {interval} s, for S = ⌈N / 27⌉ `Step`s
  and J = (S − 1) / 2 `Join`s.
- **Delay** is the time to prove a cut with one core for each proof: {step_s} s + max(0, h − 3) × {join_s} s. The wait for a proof round and the
  proofs' way between the workers come on top.
- **Hops** are the channels that a payment to a random payee passes, on average: 1 − 1 / min(N, 27) within the payee's district, and two thirds
  for each level above.
- **Payments** a second are for random payees: N × {rate:,} × (1 − 3 × CPU / 2 s) × {local_us} µs / cost. One shard was measured at {rate:,} on two cores,
  and each committee has as many, less its idle load. The cost is {local_us} µs, and {crossing_us:.1f} µs more for each payment that crosses, and {hop_us} µs for each further
  hop. These [four figures are measured](#what-payments-between-shards-cost), and the rates are derived from them.
  They are upper bounds: whole networks of 3 and 9 shards have carried less."""


class Figure(NamedTuple):
    value: float
    #: M, S or D.
    mark: str


def heard(figures, shards):
    own = figures["simulator"][str(shards)]
    if own["healthy"]:
        return Figure(own["healthy"]["bytes"], "S")
    *_, largest = (run for run in figures["simulator"].values() if run["healthy"])
    return Figure(own["formula"] * largest["healthy"]["bytes"] / largest["formula"], "D")


def hops(level):
    """The mean number of hops of a payment to a random payee. A district has as many levels as a
    Step covers."""
    return 1 - 3 ** -min(level, SPAN) + max(0, level - SPAN) * 2 / 3


def payment_us(figures, level):
    """The CPU time of such a payment in all shards that it touches."""
    costs, crossing = figures["crossing"], 1 - 3**-level
    return (
        costs["local_us"]
        + crossing * (costs["payer_us"] + costs["payee_us"])
        + (hops(level) - crossing) * costs["hop_us"]
    )


def row(figures, level):
    """The figures of a network of 3^level shards, by column."""
    shards, proofs = 3**level, figures["proofs"]
    measured = figures["idle"].get(str(shards))
    growth = heard(figures, shards).value / heard(figures, 27).value

    def idle(name):
        return (
            Figure(measured[name], "M")
            if measured
            else Figure(figures["idle"]["27"][name] * growth, "D")
        )

    join_levels = max(0, level - SPAN)
    steps = 3**join_levels
    proving_s = steps * proofs["step_s"] + (steps - 1) // 2 * proofs["join_s"]
    local_rate = figures["payments"]["rate"] * (1 - 3 * idle("cpu_ms").value / 2000)
    return {
        "heard, bytes/s": heard(figures, shards),
        "received, bytes/s": idle("bytes"),
        "CPU, ms/s": idle("cpu_ms"),
        "cores for proofs": Figure(proving_s / PROOF_INTERVAL_SECONDS, "D"),
        "delay of a proof, s": Figure(
            proofs["step_s"] + join_levels * proofs["join_s"], "M" if level == SPAN else "D"
        ),
        "hops": Figure(hops(level), "D"),
        "payments/s": Figure(
            shards * local_rate * figures["crossing"]["local_us"] / payment_us(figures, level), "D"
        ),
    }


def formulas(figures):
    epochs = {f"epoch_{shards}": figures["idle"][shards]["epoch_s"] for shards in ("9", "27")}
    costs = figures["crossing"] | {
        "crossing_us": figures["crossing"]["payer_us"] + figures["crossing"]["payee_us"]
    }
    return FORMULAS.format(
        interval=PROOF_INTERVAL_SECONDS,
        **epochs,
        **costs,
        **figures["proofs"],
        **figures["payments"],
    )


def rounded(value):
    """Two significant digits: no figure here is more exact."""
    short = float(f"{value:.2g}")
    return f"{short:,.0f}" if short >= 10 else f"{short:g}"
