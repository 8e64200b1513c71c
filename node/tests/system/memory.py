"""Under payments, writes and reads, small caches fill up and keep their sizes. One replica keeps an
archive, and a follower starts from a fetched state. node/tests/all/leaks.rs looks for leaks.

  scripts/test memory

It takes under four minutes, and prints how full each node's caches were.
"""

import itertools
import os
import sys
import time

import cbor2
from smt_client import Connection, Key, SharedObject, form

from .launcher import check, until
from .rig import Load, Network

MIB = 1 << 20
CACHE_MIB, RETAINED, SECONDS = 16, 64, 200
#: The range for each cache's peak, as a part of its size. The store empties its write buffer at a
#: quarter, and RocksDB cannot evict blocks while they are in use.
PEAKS = {"accounts": (0.9, 1), "objects": (0.9, 1), "getters": (0.9, 1), "store": (0.25, 1.25)}
#: The methods of the built-in table.
PUT, GET = 1, 4


def use_table(net, load, name):
    """Overwrites 25 values in turn, so that the state does not grow, and reads each of them at
    every replica."""
    table = net["root-0"].call("smt_nodeInfo")["object"]
    with Connection([node.url for node in net.replicas]) as connection:
        writer = SharedObject(connection, table, Key.make())
        for key in itertools.cycle(f"{name} {number}" for number in range(25)):
            values = [key, os.urandom(5_000).hex()]
            writer.change(PUT, form.tuple(form.string, form.string), values, form.unit)
            read = {"object": table, "method": GET, "arguments": cbor2.dumps([key]).hex()}
            for node in net.replicas:
                node.call("smt_readObject", read)
            if load.stops.wait(0.15):
                return


def measure(net):
    """Runs the load, and returns each node's metrics of every second."""
    flags = ["--cache-mib", CACHE_MIB, "--retain-epochs", RETAINED]
    net.found(shards=1, replicas=3, epoch_ms=200, payers=4)
    follower = net.add_follower("--follow", "root")
    net.introduce()
    first, *others = net.replicas
    first.start(*flags, "--archive", "archive")
    for node in others:
        node.start(*flags)
    net.wait_until_ready()
    load = Load(net, seed=1, size=20, seconds=0.2)
    for name in "abcd":
        load.spawn(use_table, net, load, name)
    until(
        "the replicas without an archive prune",
        lambda: all(node.metric("smt_first_epoch") > 1 for node in others),
        pause=0.5,
    )
    follower.start(*flags)
    follower.process.wait_for("continues from a fetched state")

    samples, end = {node.name: [] for node in net.nodes}, time.monotonic() + SECONDS
    while time.monotonic() < end:
        for seat, series in samples.items():
            net[seat].process.check_running()
            series.append(net[seat].metrics())
        time.sleep(1)
    load.stop()
    return samples


def judge(seat, series):
    """Yields the checks of one node, each as a verdict and a text."""

    def quarters(name):
        # A node leaves some metrics out while its core thread is busy.
        values = [sample[name] for sample in series if name in sample]
        return [values[len(values) * at // 4 : len(values) * (at + 1) // 4] for at in range(4)]

    *_, third, last = [part[-1] - part[0] for part in quarters("smt_store_written_bytes_total")]
    yield last > max(third / 2, MIB), f"it writes {last / MIB:.0f} MiB in the last quarter"
    sizes = {cache: series[-1][f'smt_cache_bytes_max{{cache="{cache}"}}'] for cache in PEAKS}
    yield round(sum(sizes.values()) / MIB, 2) == CACHE_MIB, "the sizes add up to the setting"
    for cache, (least, most) in PEAKS.items():
        if (seat, cache) == ("follower", "getters"):
            continue  # A follower forwards reads of objects to a replica.
        peaks = [
            max(part) / sizes[cache] for part in quarters(f'smt_cache_bytes{{cache="{cache}"}}')
        ]
        shown = ", ".join(f"{peak:.0%}" for peak in peaks)
        yield (
            least <= min(peaks[2:]) and max(peaks) <= most,
            f"the cache '{cache}' reaches and keeps its {sizes[cache] / MIB:.1f} MiB: {shown}",
        )


def main():
    with Network() as net:
        samples = measure(net)
    checks = [
        (ok, f"{seat}: {text}") for seat in samples for ok, text in judge(seat, samples[seat])
    ]
    for ok, text in checks:
        print(f"  {'ok' if ok else 'FAILED'}: {text}")
    check(all(ok for ok, _ in checks), "all nodes keep within their bounds")
    print("test memory ... ok")


if __name__ == "__main__":
    sys.exit(main())
