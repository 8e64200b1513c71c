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
from . import archives, health, plan
from .actor import Actor, same
from .applications import Arena, Cards, Chat, History, Probe, Queue, publish
from .crowd import Crowd
from .faults import Faults
from .money import Auditor, Customers, key_in
from .monitor import Monitor
from .report import Report
from .rivals import Rivals
from .testnet import Testnet, wait_until_ready


def say(text):
    print(time.strftime("%T"), text, flush=True)


def developer(net, shard, role="developer"):
    """Writes the key that has this role in a shard, and returns its address."""
    key, file = key_in(shard), net.users.home / f"{role}-{shard}.key"
    file.touch(0o600)
    file.write_text(key.export())
    return key.address(plan.PREFIX)


def prepare_users(net):
    """Returns the customers, the rivals, the chat, the history and the other applications."""
    with ThreadPoolExecutor() as pool:
        payers = pool.submit(lambda: [Customers(net), Rivals(net)])
        shards = [(Chat, History), (Arena,), (Cards, Queue)]
        applications = pool.map(
            lambda shard: [kind(net, shard) for kind in shards[shard]], plan.SHARDS
        )
        return sum(applications, payers.result())


def prepare_probes(net):
    cells = [publish(net, shard, net.options.cells) for shard in plan.SHARDS]
    probes = [Probe(net, node, cells[shard]) for shard in plan.SHARDS for node in net.shards[shard]]
    return [*probes, Probe(net, net.follower, cells[plan.ATTACKED_SHARD])]


def probe_verdict(probes, calm_since):
    """`calm_since` is the time at which the network had recovered from the last fault."""
    failed = [probe.name for probe in probes if any(at > calm_since for at in probe.failures)]
    fewest = min(sum(at > calm_since for at in probe.answers) for probe in probes)
    return (
        "after the faults, each replica and the attacked follower answer every probe",
        fewest > 0 and not failed,
        ", ".join(failed) or f"at least {fewest:,} each",
    )


def waits_of(users, started):
    """Returns the users' calls since `started`, with times that count from then."""
    return [
        (f"{user.name}: {what}", began - started, ended - started)
        for user in users
        for what, began, ended in user.waits
        if began >= started
    ]


class Progress(Actor):
    """Prints the longest wait of each minute, so that a run which has failed can be ended early."""

    pause_seconds = 60

    def __init__(self, users, started, outages):
        super().__init__("progress")
        self._users, self._started, self._outages = users, started, outages
        self._reported = set()

    def step(self):
        if waits := set(waits_of(self._users, self._started)) - self._reported:
            self._reported |= waits
            *_, seen = health.wait_verdict(waits, self._outages)
            say(f"  users have waited {seen}")


def finish(actors):
    for actor in actors:
        actor.finish()
    errors = [f"{actor.name}: {actor.error}" for actor in actors if actor.error]
    return "no user has got an error", not errors, "; ".join(errors)


def inject(net, faults, clock, report):
    seconds = net.options.seconds
    for share, name, fault in faults.schedule():
        # In a short run, one call could otherwise meet two faults in a row.
        time.sleep(max(health.WAIT_SECONDS_MAX, share * seconds - clock()))
        wait_until_ready(net.running())
        began = clock()
        say(f"second {began:.0f} of {seconds}: {name}")
        fault()
        wait_until_ready(net.running())
        report.faults.append((round(began), name, round(clock() - began)))
    yield (
        "the network has recovered from all faults under load",
        clock() < seconds,
        f"from the last in second {clock():.0f}",
    )
    yield from faults.verdicts()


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


def restart(net, users):
    """Restarts the stopped network with nine shards, and lets the same users go on in it."""
    supply, stopped = net.supply, time.monotonic()
    net.restart()
    started = time.monotonic()
    yield same(
        "the supply is unchanged",
        supply,
        net.supply,
        f"base units in {len(net.shards)} shards, which were ready after {started - stopped:.0f} s",
    )
    for user in users:
        user.connect()
        user.start()
    time.sleep(plan.RESTARTED_SECONDS)
    yield finish(users)
    yield health.wait_verdict(waits_of(users, started), [])
    for user in users:
        yield from user.verdicts()


def rehearse(stack, options, report):
    say("founding the network" + ("" if options.keys else "; its key for proofs takes minutes"))
    net = Testnet(stack, options)
    crowd = Crowd(net)
    developers = [developer(net, shard) for shard in plan.SHARDS]
    net.found([*crowd.accounts, *developers, developer(net, plan.ATTACKED_SHARD, "caller")])
    say("publishing the applications")
    probes = prepare_probes(net)
    customers, rivals, chat, history, *others = prepare_users(net)
    users, auditor = [customers, chat, *others], Auditor(net, customers)
    say("starting the attackers and the load generator")
    crowd.start(chat.address)
    started = time.monotonic()

    def clock():
        return time.monotonic() - started

    faults, monitors = Faults(net, clock), [Monitor(node, clock) for node in net.nodes]
    progress = Progress([*users, history], started, faults.outages)
    actors = [*users, history, rivals, auditor, *probes, *monitors, progress]
    for actor in actors:
        actor.start()
    report.collect("faults", inject(net, faults, clock, report))
    calm_since = time.monotonic()
    time.sleep(max(0, options.seconds - clock()))
    say("waiting for the last answers")
    yield finish(actors)
    yield probe_verdict(probes, calm_since)
    waits = waits_of([*users, history], started)
    yield health.wait_verdict(waits, faults.outages)
    samples = {monitor.name: monitor.samples for monitor in monitors}
    report.collect(
        "health", health.verdicts(samples, options.seconds, faults.outages, net.bounds, net.supply)
    )
    report.add_waits(waits)
    report.add_usage(samples, options.seconds)
    for part in [*users, rivals, crowd, history, auditor]:
        report.collect(part.name, part.verdicts())
    report.collect("archives", archives.verdicts(net, customers))
    time.sleep(max(0, options.seconds + plan.ATTACKS_END_SECONDS - clock()))
    yield from check_stores(net)
    say("restarting the network with nine shards")
    for promise, holds, seen in restart(net, users):
        yield f"after the restart, {promise}", holds, seen


def version(program):
    return program and run(program, "--version")


def main():
    parser = argparse.ArgumentParser()
    for name in ("release", "checker", "cells", "work", "report"):
        parser.add_argument(f"--{name}", type=Path, required=True)
    parser.add_argument("--seconds", type=int, required=True)
    parser.add_argument("--slower", type=int, required=True)
    parser.add_argument("--previous", type=Path)
    parser.add_argument("--keys", type=Path)
    options, report = parser.parse_args(), Report()
    versions = version(options.release / "bin/smt-node"), version(options.previous)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit(f"Interrupted. The logs are in {options.work}."))
    with contextlib.ExitStack() as stack:
        report.collect("the rehearsal", rehearse(stack, options, report))
    options.report.write_text(report.text(options.seconds, options.slower, *versions))
    say(
        f"The rehearsal has {'passed' if report.has_passed else 'FAILED'}. Its report is {options.report}, and the logs are in {options.work}."
    )
    return int(not report.has_passed)


if __name__ == "__main__":
    sys.exit(main())
