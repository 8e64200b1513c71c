"""Shows whether a shard of slow machines goes on under far more payments than it can carry.

Each of four replicas gets a small share of a core. The run measures the shard's capacity in a
closed loop, and then offers a multiple of it. Meanwhile one client reads from all replicas, and
another makes one payment after the other. Exit code 1 if a figure misses its bound.
"""

import argparse
import contextlib
import json
import os
import statistics
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from itertools import pairwise
from pathlib import Path

from shares import Shares
from smt_client import Connection, Key, SmtError, Wallet
from system import launcher

REPLICAS = 4
ACCOUNTS = 20_000
#: A replica that waits for others may save up its share of so many seconds.
SAVED_S_MAX = 0.3
#: The capacity is the best rate with one of these numbers of payments in flight.
IN_FLIGHT = (500, 2_000)
WARM_UP_S, CAPACITY_S, CALM_S = 5, 20, 10

#: The generator resends a refused payment for so long, as it does for `tps --overload`.
GIVE_UP_S = 2

CUT_AGE_S_MAX = 3
FINAL_SHARE_MIN = 0.85
RECOVERY_S = 5
#: Latency counts as normal up to this multiple of the slowest payment before any load.
NORMAL_FACTOR = 2


@dataclass
class Sample:
    """What a client has seen of one replica."""

    at: float
    cut_at: float
    final: float
    received: float
    #: The seconds that a read has taken, or None if it has failed.
    read_s: float | None


class Shard:
    """The replicas, and the clients that watch them."""

    def __init__(self, folder: Path, stack: contextlib.ExitStack) -> None:
        self.folder, self.key = folder, Key.make()
        self.address = self.key.address("smtdev")
        ports = launcher.reserve_ports(2 * REPLICAS)
        self.urls = [f"http://127.0.0.1:{port}" for port in ports[1::2]]
        shape = f"--seed 1 --shards 1 --replicas {REPLICAS} --accounts {ACCOUNTS}"
        more = f"--account {self.address}=1000000 --base-port {ports[0]}"
        launcher.smt("genesis", *shape.split(), *more.split(), "--out", folder / "net")
        keys = sorted(folder.glob("net/keys/*.key"))
        self.replicas = [stack.enter_context(self.start(key)) for key in keys]
        launcher.wait_until_ready(*self.urls)
        self.samples: dict[str, list[Sample]] = {url: [] for url in self.urls}
        #: When each lone payment began, and the seconds that it has taken.
        self.payments: list[tuple[float, float]] = []

    def start(self, key: Path) -> launcher.Process:
        state, net = self.folder / key.stem, self.folder / "net"
        launcher.smt("init", "--first-start", "--state", state)
        files = ["--genesis", net / "genesis.bin", "--address-book", net / "network.toml"]
        command = [launcher.program(), "run", *files, "--keys", key, "--state", state]
        return launcher.Process(*command, log=self.folder / f"{key.stem}.log")

    def sample(self, url: str) -> None:
        began = time.monotonic()
        is_read = launcher.call(url, "smt_getAccount", {"address": self.address})
        read_s = time.monotonic() - began if is_read else None
        metrics, now = launcher.metrics(url), time.monotonic()
        if not metrics:
            # The gap between the samples around this one shows as an old cut.
            return
        cut_at = now - metrics["smt_cut_age_seconds"]
        final = metrics['smt_payments_total{stage="final"}']
        received = metrics["smt_payments_received_total"]
        self.samples[url].append(Sample(now, cut_at, final, received, read_s))

    def pay(self, wallet: Wallet) -> None:
        began = time.monotonic()
        with contextlib.suppress(SmtError):
            wallet.pay(Key.make().address("smtdev"), 1, timeout=60)
        self.payments.append((began, time.monotonic() - began))

    def load(self, seconds: int, *flags: object) -> tuple[float, float]:
        """Runs the generator, and returns when its first and its last payments have arrived."""
        began, result = time.monotonic(), self.folder / "result.json"
        target = ["--endpoints", ",".join(self.urls), "--accounts", ACCOUNTS, "--json", result]
        times = ["--warm-up", 0, "--duration", seconds]
        launcher.attempt(launcher.program().with_name("smt-bench"), "tps", *target, *times, *flags)
        for name, check in json.loads(result.read_text())["checks"].items():
            if check["verdict"] == "fail":
                raise launcher.Failed(f"the generator's check of {name}: {check['text']}")
        samples = pairwise(self.between(began, time.monotonic())[0])
        busy = [(old.at, new.at) for old, new in samples if new.received > old.received + 10]
        return busy[0][1], busy[-1][0]

    def between(self, first: float, last: float) -> list[list[Sample]]:
        return [[it for it in all if first <= it.at <= last] for all in self.samples.values()]

    def rate(self, first: float, last: float) -> float:
        """The payments that became final in a second, on average."""
        spans = self.between(first, last)
        return statistics.mean(
            (it[-1].final - it[0].final) / (it[-1].at - it[0].at) for it in spans
        )

    def latencies(self, first: float, last: float) -> list[float]:
        """The seconds of the lone payments that were under way in this time."""
        return [took for at, took in self.payments if at <= last and at + took >= first]


def repeat(stack: contextlib.ExitStack, pause_s: float, step: Callable[[], None]) -> None:
    """Runs `step` again and again on a thread, until the stack is left."""
    done = threading.Event()

    def run() -> None:
        while not done.wait(pause_s):
            step()

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    stack.callback(thread.join)
    stack.callback(done.set)


def measure(shard: Shard, factor: float, seconds: int) -> list[tuple[str, bool]]:
    """Returns each figure as a sentence, and whether it keeps its bound."""
    time.sleep(CALM_S)
    normal_s = max(shard.latencies(0, time.monotonic()))
    rates = []
    for count in IN_FLIGHT:
        first, _ = shard.load(WARM_UP_S + CAPACITY_S, "--closed", count)
        rates.append(shard.rate(first + WARM_UP_S, first + WARM_UP_S + CAPACITY_S - 1))
    capacity = max(rates)
    first, last = shard.load(seconds, "--rate", factor * capacity, "--give-up", GIVE_UP_S)
    time.sleep(max(0, last + RECOVERY_S + CALM_S - time.monotonic()))

    rate, spans = shard.rate(first, first + seconds - 1), shard.between(first - 1, time.monotonic())
    age_s = max(new.cut_at - old.cut_at for span in spans for old, new in pairwise(span))
    reads = [sample.read_s for span in spans for sample in span]
    read_s, failed = max(filter(None, reads)), reads.count(None)
    during_s = statistics.median(shard.latencies(first, last))
    after_s = max(shard.latencies(last + RECOVERY_S, time.monotonic()))
    return [
        (f"capacity: {capacity:,.0f} payments a second, offered {factor:g} times", True),
        (
            f"final: {rate:,.0f} a second, {rate / capacity:.2f} of the capacity",
            rate >= FINAL_SHARE_MIN * capacity,
        ),
        (f"oldest cut: at most {age_s:.1f} s", age_s <= CUT_AGE_S_MAX),
        (f"reads: {failed} of {len(reads)} failed, the slowest took {read_s:.1f} s", not failed),
        (f"a lone payment meanwhile: {during_s:.1f} s in the median", True),
        (
            f"slowest lone payment: {normal_s:.2f} s before, {after_s:.2f} s from {RECOVERY_S} s after",
            after_s <= NORMAL_FACTOR * normal_s,
        ),
    ]


def main() -> bool:
    parser = argparse.ArgumentParser(
        prog="scripts/bench overload",
        description=__doc__,
        allow_abbrev=False,
        formatter_class=argparse.ArgumentDefaultsHelpFormatter,
    )
    parser.add_argument("--share", type=float, default=0.1, help="each replica's share of a core")
    parser.add_argument("--factor", type=float, default=5, help="the load over the capacity")
    parser.add_argument("--seconds", type=int, default=60, help="how long the overload lasts")
    options = parser.parse_args()
    if not (0 < options.share <= 1 and options.factor >= 1 and options.seconds >= 5):
        parser.error("--share is above 0 and at most 1, --factor at least 1, --seconds at least 5")

    launcher.exit_on_signals()
    with contextlib.ExitStack() as stack:
        # /tmp is often in memory, where a sync costs nothing.
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TMPDIR", "/var/tmp"))
        shard = Shard(Path(stack.enter_context(folder)), stack)
        connection = Connection([url.replace("http", "ws") for url in shard.urls])
        wallet = Wallet(stack.enter_context(connection), shard.key)
        wallet.balance()
        shares = stack.enter_context(Shares(options.share, SAVED_S_MAX))
        for replica in shard.replicas:
            shares.limit(replica)
        for url in shard.urls:
            repeat(stack, 0.5, partial(shard.sample, url))
        repeat(stack, 0.5, partial(shard.pay, wallet))
        figures = measure(shard, options.factor, options.seconds)
    for text, holds in figures:
        print(text + ("" if holds else "  FAILED"))
    return not all(holds for _, holds in figures)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except launcher.Failed as error:
        sys.exit(f"error: {error}")
