"""Shows whether N shards carry N times the load of one, if each replica has a machine of its own
and payees are chosen at random.

Networks of 1, 3 and 9 shards run at the same time. Each replica gets the same small share of a
core, and all clocks run slower, so that a replica does as much work between two timeouts as on a
real machine. Rates and latencies are by those clocks. Exit code 1 if a check fails or a ratio
misses its bound.
"""

import argparse
import contextlib
import json
import os
import sys
import tempfile
import time
from pathlib import Path

from shares import Shares, cpu_s
from system import launcher

#: For each number of shards, the bound and the goal for its load over that of one shard.
RATIOS = {1: (1, 1), 3: (2.4, 2.85), 9: (6.5, 8.5)}
REPLICAS = 3
ACCOUNTS = 10_000
REPLICA_MEMORY_BYTES = 400e6
#: A new replica's memory grows for its first 100,000 payments or so, and on some virtual machines
#: new memory is very slow.
WARM_UP_S = 7
#: A replica that waits for others may save up its share of so many seconds, as it could within the
#: usual period of a cgroup.
SAVED_S_MAX = 0.1
#: The share counts as a shard's limit if one of its replicas uses so much of it. None may use more
#: than the second part, beside what it has saved.
SHARE_USED_MIN, SHARE_USED_MAX = 0.95, 1.01
#: Above this load, replicas would wait for the machine instead of their shares.
MACHINE_BUSY_MAX = 0.85
#: A payment waits for a cut of its own shard, and then for one of the payee's. A backlog of credits
#: would make that longer.
CREDIT_MS_MAX = 4_000


class Network:
    """Its replicas and its load generator."""

    def __init__(self, shards, folder, options, start):
        self.shards, self.folder, self.options, self.start = shards, folder, options, start
        ports = launcher.reserve_ports(2 * REPLICAS * shards)
        self.urls = [f"http://127.0.0.1:{port}" for port in ports[1::2]]
        shape = [
            "--shards",
            shards,
            "--replicas",
            REPLICAS,
            "--epoch-ms",
            1000,
            "--accounts",
            ACCOUNTS,
        ]
        launcher.smt(
            "genesis",
            "--seed",
            1,
            *shape,
            "--host",
            "127.0.0.1",
            "--base-port",
            ports[0],
            "--out",
            folder,
        )
        self.replicas = [self.start_replica(key) for key in sorted(folder.glob("keys/*.key"))]
        self.began = self.before = self.cores = None

    def start_replica(self, key):
        state = self.folder / key.stem
        launcher.smt("init", "--first-start", "--state", state)
        files = [
            "--genesis",
            self.folder / "genesis.bin",
            "--address-book",
            self.folder / "network.toml",
            "--keys",
            key,
        ]
        return self.start(
            launcher.program(), "run", *files, "--state", state, log=self.folder / f"{key.stem}.log"
        )

    def start_load(self):
        # A payee is in each shard with the same probability, including the payer's own.
        load = [
            "--accounts",
            ACCOUNTS,
            "--closed",
            self.options.closed,
            "--cross-share",
            1 - 1 / self.shards,
            "--live-signed",
        ]
        endpoints = ",".join(url.removeprefix("http://") for url in self.urls)
        self.generator = self.start(
            launcher.program().with_name("smt-bench"),
            "tps",
            "--endpoints",
            endpoints,
            *load,
            "--warm-up",
            WARM_UP_S,
            "--duration",
            self.options.seconds,
            "--json",
            self.folder / "result.json",
            log=self.folder / "generator.log",
        )

    def watch(self, shares):
        """Limits the replicas from the first payment on, and measures what they use in the
        generator's window. Returns whether it runs."""
        for replica in self.replicas:
            replica.check_running()
        if self.began is None:
            # Until then the generator reads its accounts, which would take minutes within the
            # shares.
            if launcher.metrics(self.urls[0]).get("smt_payments_received_total"):
                self.began = time.monotonic()
                for replica in self.replicas:
                    shares.limit(replica)
        elif self.cores is None:
            measured_s = (time.monotonic() - self.began) / self.options.slowdown - WARM_UP_S
            if self.before is None and measured_s >= 0:
                self.before = self.reading()
            elif measured_s >= self.options.seconds:
                seconds, busy, ticks, *used = (
                    after - before for before, after in zip(self.before, self.reading())
                )
                self.machine_busy, self.cores = busy / ticks, [used_s / seconds for used_s in used]
        return self.generator.poll() is None

    def reading(self):
        user, nice, system, idle, waiting, *interrupts_and_steal = map(
            int, Path("/proc/stat").read_text().split()[1:9]
        )
        busy = user + nice + system + sum(interrupts_and_steal)
        return time.monotonic(), busy, busy + idle + waiting, *map(cpu_s, self.replicas)

    def figures(self):
        if self.generator.returncode != 0 or self.cores is None:
            raise launcher.Failed(
                f"the load on {name(self.shards)} has failed:\n{self.generator.log.read_text()[-4000:]}"
            )
        result = json.loads((self.folder / "result.json").read_text())
        rate, used = (
            sum(result["certified_per_second_by_shard"]),
            [cores / self.options.share for cores in self.cores],
        )
        return {
            "shards": self.shards,
            "payments_per_second": rate,
            "cpu_us_per_payment": 1e6 * sum(self.cores) * self.options.slowdown / rate,
            "share_used": [
                used[first : first + REPLICAS] for first in range(0, len(used), REPLICAS)
            ],
            "machine_busy": self.machine_busy,
        } | {key: result[key] for key in ("counts", "latency_ms", "checks", "seconds")}


def measure(options, folder, stack):
    clock = folder / "slow_clock.so"
    constants = [f"-DFACTOR={options.slowdown}", f"-DORIGIN={int(time.time())}LL"]
    launcher.run(
        "cc",
        "-O2",
        "-shared",
        "-fPIC",
        *constants,
        "-o",
        clock,
        Path(__file__).with_name("slow_clock.c"),
        "-ldl",
    )

    def start(*command, log):
        return stack.enter_context(
            launcher.Process(*command, log=log, env=launcher.environment(LD_PRELOAD=clock))
        )

    say(f"starting {REPLICAS * sum(RATIOS)} replicas")
    networks = [Network(shards, folder / str(shards), options, start) for shards in RATIOS]

    def is_ready(network):
        for replica in network.replicas:
            replica.check_running()
        return all(map(launcher.is_ready, network.urls))

    launcher.until("all replicas are ready", lambda: all(map(is_ready, networks)), pause=1)
    load_s = (WARM_UP_S + options.seconds) * options.slowdown
    say(
        f"paying for {load_s} s, which are {WARM_UP_S} s of warm-up and {options.seconds} s of measurement by the replicas' clocks"
    )
    for network in networks:
        network.start_load()
    with Shares(options.share, SAVED_S_MAX * options.slowdown) as shares:
        launcher.until(
            "the generators end",
            lambda: not any([network.watch(shares) for network in networks]),
            0.1,
            4 * load_s + 300,
        )
    return [network.figures() for network in networks]


def complaints(row, options):
    """Why a network's figures do not count, or miss their bound."""
    counts, busiest = row["counts"], [max(shard) for shard in row["share_used"]]
    for check in ("conservation", "equal_roots", "balances"):
        if row["checks"][check]["verdict"] != "pass":
            yield f"the check of {check.replace('_', ' ')} has not passed: {row['checks'][check]['text']}"
    if counts["final"] != counts["offered"]:
        yield f"only {counts['final']} of {counts['offered']} payments became final"
    if counts["credited"] < counts["cross_shard"] or credit_ms(row) > CREDIT_MS_MAX:
        yield f"credits have not kept up: {counts['credited']} of {counts['cross_shard']} arrived, with a p99 of {credit_ms(row):.0f} ms"
    if min(busiest) < SHARE_USED_MIN:
        yield f"a shard's busiest replica used only {min(busiest):.0%} of its share, so that was not the limit; raise --closed"
    if max(busiest) > SHARE_USED_MAX + SAVED_S_MAX / options.seconds:
        yield f"a replica used {max(busiest):.0%} of its share"
    if row["machine_busy"] > MACHINE_BUSY_MAX:
        yield f"the machine was {row['machine_busy']:.0%} busy; stop other work, or lower --share"
    if row["ratio"] < RATIOS[row["shards"]][0]:
        yield f"the ratio {row['ratio']:.2f} misses its bound"


def credit_ms(row):
    return row["latency_ms"].get("credited", {}).get("p99", 0) if row["shards"] > 1 else 0


def report(rows, options):
    print(
        f"Each replica had {options.share:.1%} of a core and a clock that ran {options.slowdown} times slower, "
        f"so it saw {options.share * options.slowdown:.2f} cores."
    )
    print(
        f"The machine's {os.cpu_count()} cores were {max(row['machine_busy'] for row in rows):.0%} busy.\n"
    )
    lines = [
        [
            "shards",
            "crossing",
            "payments/s",
            "ratio",
            "bound",
            "goal",
            "CPU µs/payment",
            "refused",
            "certified, p50",
            "credited, p99",
        ]
    ]
    for row in rows:
        ratios = (
            [f"{row['ratio']:.2f}", *RATIOS[row["shards"]]] if row["shards"] > 1 else ["", "", ""]
        )
        lines.append(
            [
                row["shards"],
                f"{row['counts']['cross_shard'] / row['counts']['offered']:.0%}",
                f"{row['payments_per_second']:,.0f}",
                *ratios,
                f"{row['cpu_us_per_payment']:.0f}",
                f"{sum(row['counts']['refusals'].values()) / row['counts']['offered']:.0%}",
                f"{row['latency_ms']['certified']['p50']:.0f} ms",
                f"{credit_ms(row):.0f} ms" * (row["shards"] > 1),
            ]
        )
    for line in lines:
        print("  ".join(str(cell).rjust(len(head)) for cell, head in zip(line, lines[0])))
    print("\nPer cent of its share that each replica used:")
    for row in rows:
        print(
            f"  {name(row['shards']):8}  "
            + "  ".join(
                "/".join(f"{100 * used:.0f}" for used in shard) for shard in row["share_used"]
            )
        )


def name(shards):
    return f"{shards} shard{'s' * (shards > 1)}"


def say(text):
    print(f"{time.strftime('%H:%M:%S')} {text} ...", file=sys.stderr, flush=True)


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/bench shards", description=__doc__, allow_abbrev=False
    )
    parser.add_argument(
        "--share",
        type=float,
        default=0.03,
        help="each replica's share of a core (default: %(default)s)",
    )
    parser.add_argument(
        "--slowdown",
        type=int,
        default=16,
        metavar="N",
        help="clocks run N times slower (default: %(default)s)",
    )
    parser.add_argument(
        "--seconds",
        type=int,
        default=8,
        metavar="S",
        help="measured seconds, by those clocks (default: %(default)s)",
    )
    parser.add_argument(
        "--closed",
        type=int,
        default=2000,
        metavar="N",
        help="payments in flight in each shard (default: %(default)s)",
    )
    parser.add_argument(
        "--json", type=Path, metavar="FILE", help="also write the figures to this file"
    )
    options = parser.parse_args()
    if not (
        0 < options.share <= 1
        and min(options.slowdown, options.seconds) >= 1
        and 1 <= options.closed <= ACCOUNTS
    ):
        parser.error(
            f"--share has to be above 0 and at most 1, --slowdown and --seconds at least 1, and --closed 1 to {ACCOUNTS}"
        )
    needed = REPLICA_MEMORY_BYTES * REPLICAS * sum(RATIOS)
    if os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") < needed:
        sys.exit(
            f"error: the replicas need about {needed / 1e9:.0f} GB of memory, and this machine has less"
        )

    launcher.exit_on_signals()
    # /tmp is often in memory, where a sync costs nothing.
    with (
        tempfile.TemporaryDirectory(dir=os.environ.get("TMPDIR", "/var/tmp")) as folder,
        contextlib.ExitStack() as stack,
    ):
        rows = measure(options, Path(folder), stack)
    for row in rows:
        row["ratio"] = row["payments_per_second"] / rows[0]["payments_per_second"]
    if options.json:
        options.json.write_text(
            json.dumps({"options": vars(options), "networks": rows}, indent=1, default=str)
        )
    report(rows, options)
    failures = [
        f"FAILED with {name(row['shards'])}: {complaint}"
        for row in rows
        for complaint in complaints(row, options)
    ]
    print(
        "",
        *failures
        or [
            "The shares were the limit, credits kept up, money was conserved, and both bounds hold."
        ],
        sep="\n",
    )
    return bool(failures)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (launcher.Failed, RuntimeError) as error:
        sys.exit(f"error: {error}")
