"""Records a history under faults, and checks it. The script `run` beside it starts this, and
describes the options."""

import argparse
import itertools
import json
import random
import shutil
import sys
import time
import traceback
from pathlib import Path

from ..launcher import until
from ..rig import Network
from .cut_off import cut_off
from .verdicts import expect, verdicts
from .workload import Workload

#: Each gets the network, and its replicas in a random order.
FAULTS = {
    "kill": lambda net, one, *_: net.kill(one),
    "kill two": lambda net, one, two, _: net.kill(one, two),
    "kill all": lambda net, *replicas: net.kill(*replicas),
    "pause": lambda net, one, *_: one.pause(),
    "isolate": lambda net, *replicas: net.separate(*replicas),
    "cut one link": lambda net, one, two, _: net.separate(one, two),
    "mute": lambda net, *replicas: net.mute(*replicas),
    "cut all links": lambda net, one, two, three: (
        net.separate(one, two, three),
        net.separate(two, three),
    ),
}
results = []


def check(promise, holds, seen=""):
    results.append(bool(holds))
    print("ok    " if holds else "FAILED", f"{promise}: {seen}" if seen else promise, flush=True)


def found(net, options):
    """One shard of three replicas, which reach each other only through proxies, and a follower."""
    net.found(1, 3, options.epoch_ms)
    net.add_follower("--follow", "root")
    net.introduce()
    for caller, called in itertools.permutations(net.replicas, 2):
        net.add_proxy(caller, called)
    for node in net.nodes:
        node.command += ["--retain-epochs", options.retain_epochs]


def publish(net):
    program = net.folder / "cells"
    net.smt("object", "new", program)
    shutil.copy(Path(__file__).with_name("cells.rs"), program / "src/lib.rs")
    # Before the nodes start, because it takes the processor from them.
    net.smt("object", "build", program, "--out", module := net.folder / "cells.wasm")
    net.heal()
    net.wait_until_ready()
    published = net.smt("object", "publish", module, "--json", "--rpc", net["root-0"].url)
    return json.loads(published)["object"]


def inject_faults(net, work, chance, seconds):
    """Returns the number of faults, and the longest time from the end of one to the next answer."""
    end, recoveries = time.monotonic() + seconds, []
    while not recoveries or time.monotonic() < end:
        for name in chance.sample(list(FAULTS), len(FAULTS)):
            replicas = chance.sample(net.replicas, 3)
            with open(net.folder / "faults.log", "a") as log:
                print(time.monotonic_ns(), name, *(node.name for node in replicas), file=log)
            FAULTS[name](net, *replicas)
            # In a long run, some faults outlast the time for which a replica trusts its state.
            time.sleep(chance.uniform(0.3, 15 if seconds and chance.random() < 0.2 else 3))
            net.heal()
            healed = time.monotonic()
            work.wait_for_progress()
            recoveries.append(time.monotonic() - healed)
            time.sleep(chance.uniform(0, 1))
    return len(recoveries), max(recoveries)


def logged_ordinals(replica, address):
    """The ordinals of all operations as a replica lists them; None if it has deleted some, or never
    had them."""
    ordinals, start = [], "0"

    def ask():
        page = replica.outcome("smt_getOperations", {"object": address, "from": start})
        return (isinstance(page, dict) or page == "pruned") and page

    while (page := until(f"replica {replica.name} lists operations", ask)) != "pruned":
        ordinals += [int(operation["ordinal"]) for operation in page["operations"]]
        if page["next"] == start:
            return ordinals
        start = page["next"]
    return None


def judge(work, logs, options):
    for verdict in verdicts(work, options.checker, options.epoch_ms):
        check(*verdict)
    whole = [log for log in logs if log is not None]
    if whole or not options.retain_epochs:
        is_right = whole and all(
            log == sorted(call["ordinal"] for call in work.operations) for log in whole
        )
        check(
            "the log has each answered operation once, and no other",
            is_right,
            f"at {len(whole)} replicas",
        )
    # The replica that was cut off has answered stale reads until it knew that it was behind.
    check(
        *expect(
            options.checker,
            "control: the checker rejects default reads",
            "not linearizable",
            work.operations + work.reads,
        )
    )


def run(net, options):
    found(net, options)
    address = publish(net)
    work = Workload(net.nodes, address, options.seed)
    try:
        work.wait_for_progress()
        cut_off(net, check)
        faults, recovery = inject_faults(net, work, random.Random(options.seed), options.seconds)
        print(
            f"       {faults} faults; operations went on at most {recovery:.1f} s after each",
            flush=True,
        )
        work.stop()
        # What was answered has to outlast this: the last reads are part of the history.
        net.kill()
        net.heal()
        net.wait_until_ready()
        for node in net.nodes:
            until(f"node {node.name} confirms a read", lambda: work.read(node, "confirmed"))
        logs = [logged_ordinals(replica, address) for replica in net.replicas]
        net.kill()
    finally:
        (net.folder / "history.jsonl").write_text(
            "\n".join(map(json.dumps, work.operations + work.reads))
        )
    judge(work, logs, options)


def main():
    parser = argparse.ArgumentParser(prog="scripts/test history")
    parser.add_argument("--checker", required=True)
    parser.add_argument("--seconds", type=float, default=300)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--epoch-ms", type=int, default=1000)
    parser.add_argument("--retain-epochs", type=int, default=0)
    options = parser.parse_args()
    with Network() as net:
        try:
            run(net, options)
        except Exception as error:
            traceback.print_exc()
            check("the run comes to its end", False, error)
        if not all(results):
            net.is_kept = True
            print(f"The history and the logs are in {net.folder}. The seed was {options.seed}.")
    # In cargo's form, which scripts/test adds up.
    print(
        f"test result: {'ok' if all(results) else 'FAILED'}. {sum(results)} passed; {results.count(False)} failed;"
    )
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
