"""The dress rehearsal. The script `run` beside it starts this, and describes the options;
docs/internals/releasing.md describes the run."""

import argparse
import contextlib
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..launcher import run
from . import health, plan
from .actor import same
from .applications import Arena, Cards, Chat, History, Probe, Queue, publish
from .crowd import Crowd
from .faults import Faults
from .machines import wait_until_ready
from .money import PREFIX, Auditor, Customers, key_in
from .monitor import Monitor
from .report import Report
from .testnet import Testnet


def say(text):
    print(time.strftime("%T"), text, flush=True)


def developer(net, shard):
    """Writes the key that publishes in a shard, and returns its address."""
    key, file = key_in(shard), net.users.home / f"developer-{shard}.key"
    file.touch(0o600)
    file.write_text(key.export())
    return key.address(PREFIX)


def prepare_users(net):
    """Returns those who wait for answers, and those who only observe."""
    with ThreadPoolExecutor() as pool:
        customers = pool.submit(Customers, net)
        shards = [(Chat, History), (Arena,), (Cards, Queue)]
        (chat, history), *others = pool.map(
            lambda shard: [kind(net, shard) for kind in shards[shard]], plan.SHARDS
        )
    return [customers.result(), chat, *sum(others, [])], [history, Auditor(net, customers.result())]


def prepare_probes(net):
    cells = [publish(net, shard, net.options.cells) for shard in plan.SHARDS]
    return [Probe(net, node, cells[shard]) for shard in plan.SHARDS for node in net.shards[shard]]


def inject(net, faults, clock, report):
    seconds = net.options.seconds
    for share, name, fault in faults.schedule():
        time.sleep(max(0, share * seconds - clock()))
        wait_until_ready(net.nodes)
        began = clock()
        say(f"second {began:.0f} of {seconds}: {name}")
        fault()
        wait_until_ready(net.nodes)
        report.faults.append((round(began), name, round(clock() - began)))
    yield (
        "the network has recovered from all faults under load",
        clock() < seconds,
        f"from the last in second {clock():.0f}",
    )
    time.sleep(max(0, seconds - clock()))


def check_stores(net):
    for node in net.nodes:
        node.stop()
    sound = [
        node.name
        for node in net.nodes
        if not node.machine.attempt(
            f"smt-node db check --genesis net/genesis.bin --state {node.state}"
        ).returncode
    ]
    yield same("`db check` finds no damage", [node.name for node in net.nodes], sound, "stores")


def rehearse(stack, options, report):
    say("founding the network" + ("" if options.keys else "; its key for proofs takes minutes"))
    net = Testnet(stack, options)
    crowd = Crowd(net)
    net.found(crowd.accounts + [developer(net, shard) for shard in plan.SHARDS])
    say("publishing the applications")
    users, observers = prepare_users(net)
    probes = prepare_probes(net)
    say("starting the attackers and the load generator")
    crowd.start()
    started = time.monotonic()

    def clock():
        return time.monotonic() - started

    faults, monitors = Faults(net, clock), [Monitor(node, clock) for node in net.nodes]
    actors = users + observers + probes + monitors
    for actor in actors:
        actor.start()
    report.collect("faults", inject(net, faults, clock, report))
    say("waiting for the last answers")
    for actor in actors:
        actor.finish()
    errors = [f"{actor.name}: {actor.error}" for actor in actors if actor.error]
    yield "no user has got an error", not errors, "; ".join(errors)
    answered = min(probe.answers / max(1, len(probe.step_seconds)) for probe in probes)
    yield "each replica has answered most of its probes", answered > 0.5, f"at least {answered:.0%}"
    samples = {monitor.name: monitor.samples for monitor in monitors}
    report.collect(
        "health", health.verdicts(samples, options.seconds, faults.outages, net.bounds, net.supply)
    )
    report.add_waits(users)
    report.add_usage(samples, options.seconds)
    for part in [*users, crowd, *observers]:
        report.collect(part.name, part.verdicts())
    yield from check_stores(net)


def version(program):
    return program and run(program, "--version")


def main():
    parser = argparse.ArgumentParser()
    for name in ("release", "bench", "checker", "cells", "work", "report"):
        parser.add_argument(f"--{name}", type=Path, required=True)
    parser.add_argument("--seconds", type=int, required=True)
    parser.add_argument("--previous", type=Path)
    parser.add_argument("--keys", type=Path)
    options, report = parser.parse_args(), Report()
    versions = version(options.release / "bin/smt-node"), version(options.previous)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit(f"Interrupted. The logs are in {options.work}."))
    with contextlib.ExitStack() as stack:
        report.collect("the rehearsal", rehearse(stack, options, report))
    options.report.write_text(report.text(options.seconds, *versions))
    say(
        f"The rehearsal has {'passed' if report.has_passed else 'FAILED'}. Its report is {options.report}, and the logs are in {options.work}."
    )
    return int(not report.has_passed)


if __name__ == "__main__":
    sys.exit(main())
