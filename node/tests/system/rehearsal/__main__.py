"""The dress rehearsal. The script `run` beside it starts this, and describes the options;
docs/internals/releasing.md describes the run."""

import argparse
import contextlib
import sys
import time
from pathlib import Path

from ..launcher import run
from . import plan
from .actor import same
from .applications import Arena, Cards, Chat, History, Queue, write_key
from .attacks import attack
from .exchange import Exchange
from .faults import Faults
from .load import Load, capacity
from .money import Customers
from .monitor import Monitor
from .report import Report
from .rivals import Rivals
from .testnet import Testnet
from .waits import Phase


def say(text):
    print(time.strftime("%T"), text, flush=True)


def start(actors):
    for actor in actors:
        actor.start()


def finish(actors):
    for actor in actors:
        actor.finish()
    errors = [f"{actor.name}: {actor.error}" for actor in actors if actor.error]
    return "no user has got an error", not errors, "; ".join(errors)


def waits_of(actors, since):
    return [wait for actor in actors for wait in actor.waits if wait.began >= since]


def inject(faults, net, phases):
    for name, fault in faults.schedule():
        time.sleep(plan.PAUSE_SECONDS)
        say(name)
        phases.append(Phase(time.monotonic(), f"fault: {name}"))
        fault()
        net.wait_until_ready()
    yield from faults.verdicts()


def run_under_load(net, load, payers, applications, report):
    """The twenty minutes. The chat is the first of the applications."""
    history, others = History(net), [Rivals(net), Monitor(net)]
    actors, faults = [*payers, *applications, history, *others], Faults(net)
    load.start()
    start(actors)
    phases = [Phase(load.began, "calm")]
    time.sleep(plan.CALM_SECONDS)
    say("attacks")
    report.collect("attacks", attack(net, applications[0].address, phases))
    report.collect("faults", inject(faults, net, phases))
    time.sleep(plan.PAUSE_SECONDS)
    phases.append(Phase(time.monotonic(), "calm again"))
    left = load.began + plan.SECONDS - time.monotonic()
    report.check("all attacks and faults have met the load", left > 0, f"{left:.0f} s were left")
    time.sleep(max(0, left))
    say("waiting for the last answers")
    report.check(*finish(actors))
    load.finish()
    payments = load.waits + waits_of(payers, load.began)
    calls = waits_of([*applications, history], load.began)
    report.judge_waits(phases, payments, calls, faults.outages)
    for part in [load, *applications, history, *others]:
        report.collect(part.name, part.verdicts())


def restart(net, payers, applications, report):
    """The payers go on meanwhile. The applications' users come back afterwards."""
    supply, began, prefix = net.supply, time.monotonic(), "after the restart, "
    start(payers)
    old_nodes = net.restart()
    phase = Phase(time.monotonic(), "after the restart")
    unit = f"base units in {len(net.shards)} shards, after {phase.began - began:.0f} s"
    report.check(*same("the restart keeps the supply", supply, net.supply, unit))
    for application in applications:
        application.connect()
    start(applications)
    time.sleep(plan.RESTARTED_SECONDS)
    report.collect("users", [finish([*payers, *applications])], prefix)
    waits = (waits_of(actors, phase.began) for actors in (payers, applications))
    report.judge_waits([phase], *waits, prefix=prefix)
    for part in [*payers, *applications]:
        report.collect(part.name, part.verdicts(), prefix)
    return old_nodes


def check_stores(old_nodes):
    def is_sound(node):
        line = f"cd .. && smt-node db check --genesis net/genesis.bin --state {node.state}"
        return node.machine.attempt(line).returncode == 0

    names, sound = ([node.name for node in it] for it in (old_nodes, filter(is_sound, old_nodes)))
    return same("`db check` finds no damage in the old stores", names, sound, "stores")


def rehearse(stack, options, report):
    say("measuring the capacity")
    highest = capacity(options)
    rate = round(highest * plan.LOAD_SHARE)
    report.setting.append(("load", f"{rate:,} payments a second, of a capacity of {highest:,.0f}"))
    net = Testnet(stack, options, rate)
    load = Load(net, rate)
    say("founding the network" + ("" if options.keys else "; its key for proofs takes minutes"))
    net.found([*load.accounts, write_key(net, "developer"), write_key(net, "caller")])
    say("publishing the applications")
    payers = customers, _ = Customers(net), Exchange(net)
    applications = [kind(net) for kind in (Chat, Arena, Cards, Queue)]
    say(f"{rate} payments a second for {plan.SECONDS // 60} minutes")
    run_under_load(net, load, payers, applications, report)
    for verdicts in (customers.verdicts, customers.receipt_verdicts, customers.archive_verdicts):
        report.collect(customers.name, verdicts())
    say(f"restarting the network with {plan.RESTARTED_SHARDS} shards")
    old_nodes = restart(net, payers, applications, report)
    say("waiting for a proof")
    report.collect("proofs", customers.proof_verdicts())
    yield check_stores(old_nodes)


def main():
    parser = argparse.ArgumentParser()
    for name in ("release", "checker", "cells", "work"):
        parser.add_argument(f"--{name}", type=Path, required=True)
    parser.add_argument("--previous", type=Path)
    parser.add_argument("--keys", type=Path)
    options, report = parser.parse_args(), Report()
    program = options.release / "bin/smt-node"
    report.setting += [
        ("program", run(program, "--version")),
        ("upgraded from", run(options.previous or program, "--version")),
    ]
    with contextlib.ExitStack() as stack:
        report.collect("the rehearsal", rehearse(stack, options, report))
    (file := options.work / "report.md").write_text(report.text())
    say(f"The rehearsal has {'passed' if report.has_passed else 'FAILED'}. Its report is {file}.")
    return int(not report.has_passed)


if __name__ == "__main__":
    sys.exit(main())
