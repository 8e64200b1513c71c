"""Records a history under faults, and checks it. scripts/history starts this, and describes the options."""

import argparse
import bisect
import itertools
import json
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

from cut_off import cut_off
from net import NODES, REPLICAS, Net, until
from workload import Workload

#: Each gets the network, and its replicas in a random order.
FAULTS = {
    "kill": lambda net, one, *_: net.kill(one),
    "kill two": lambda net, one, two, _: net.kill(one, two),
    "kill all": lambda net, *replicas: net.kill(*replicas),
    "pause": lambda net, one, *_: net.pause(one),
    "isolate": lambda net, *replicas: net.separate(*replicas),
    "cut one link": lambda net, one, two, _: net.separate(one, two),
    "mute": lambda net, *replicas: net.mute(*replicas),
    "cut all links": lambda net, one, two, three: (net.separate(one, two, three), net.separate(two, three)),
}
results = []


def check(promise, holds, seen=""):
    results.append(bool(holds))
    print("ok    " if holds else "FAILED", f"{promise}: {seen}" if seen else promise, flush=True)


def publish(net):
    program = net.folder / "cells"
    net.command("object", "new", program)
    shutil.copy(Path(__file__).with_name("cells.rs"), program / "src/lib.rs")
    # Before the nodes start, because it takes the processor from them.
    net.command("object", "build", program, "--out", module := net.folder / "cells.wasm")
    net.heal()
    net.wait_until_ready()
    return json.loads(net.command("object", "publish", module, "--json", "--rpc", net.urls[0]))["object"]


def inject_faults(net, work, chance, seconds):
    """Returns the number of faults, and the longest time from the end of one to the next answer."""
    end, recoveries = time.monotonic() + seconds, []
    while not recoveries or time.monotonic() < end:
        for name in chance.sample(list(FAULTS), len(FAULTS)):
            replicas = chance.sample(REPLICAS, 3)
            with open(net.folder / "faults.log", "a") as log:
                print(time.monotonic_ns(), name, replicas, file=log)
            FAULTS[name](net, *replicas)
            # In a long run, some faults outlast the time for which a replica trusts its state.
            time.sleep(chance.uniform(0.3, 15 if seconds and chance.random() < 0.2 else 3))
            net.heal()
            healed = time.monotonic()
            work.wait_for_progress()
            recoveries.append(time.monotonic() - healed)
            time.sleep(chance.uniform(0, 1))
    return len(recoveries), max(recoveries)


def logged_ordinals(net, replica, address):
    """The ordinals of all operations as a replica lists them; None if it has deleted some, or never had them."""
    ordinals, start = [], "0"

    def ask():
        page = net.call(replica, "smt_getOperations", {"object": address, "from": start})
        return (isinstance(page, dict) or page == "pruned") and page

    while (page := until(f"replica {replica} lists operations", ask)) != "pruned":
        ordinals += [int(operation["ordinal"]) for operation in page["operations"]]
        if page["next"] == start:
            return ordinals
        start = page["next"]
    return None


def staleness(operations, reads):
    """For each read that misses an answered operation: how many seconds before the read that was answered. `operations` are in order."""
    ordinals = [call["ordinal"] for call in operations]
    # When somebody first had the answer to this operation or a later one.
    answered = list(itertools.accumulate((call["end"] for call in reversed(operations)), min))[::-1] + [float("inf")]
    ages = (read["start"] - answered[bisect.bisect_right(ordinals, read["ordinal"])] for read in reads)
    return [age / 1e9 for age in ages if age > 0]


def judge(work, logs, options):
    def expect(promise, verdict, history):
        lines = "\n".join(map(json.dumps, history))
        found = subprocess.run([options.checker], input=lines, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        check(promise, found == verdict, f"{len(history)} calls are {found}")

    operations = sorted(work.operations, key=lambda call: call["ordinal"])
    confirmed = [read for read in work.reads if read["mode"] == "confirmed"]
    refusals = sum(call["answer"] is None for call in operations)
    check("each operation got a definite answer", not work.failures, work.failures or f"{len(operations)}, of which {refusals} are refusals")
    expect("operations and confirmed reads are linearizable", "linearizable", operations + confirmed)
    # A read with the ordinal of an operation comes after it, because the sort is stable.
    in_order = sorted(operations + work.reads, key=lambda call: call["ordinal"])
    one_by_one = [{**call, "start": 2 * place, "end": 2 * place + 1} for place, call in enumerate(in_order)]
    expect("every answer is that of one run in the order of ordinals", "linearizable", one_by_one)
    check("a read with `after` never goes back", all(read["ordinal"] >= read["after"] for read in work.reads))
    whole = [log for log in logs if log is not None]
    if whole or not options.retain_epochs:
        is_right = whole and all(log == [call["ordinal"] for call in operations] for log in whole)
        check("the log has each answered operation once, and no other", is_right, f"at {len(whole)} replicas")
    # A cut is stamped some time after the reports that it is made of.
    ages, limit = staleness(operations, work.reads), 1.5 * max(10, 5 * options.epoch_ms / 1000)
    check("no read is older than a few epochs", max(ages, default=0) < limit, f"{len(ages)} of {len(work.reads)} are stale, at most by {max(ages, default=0):.1f} s")

    # The replica that was cut off has answered stale reads until it knew that it was behind.
    expect("control: the checker rejects default reads", "not linearizable", operations + work.reads)
    lost = next(call for call in operations[len(operations) // 2 :] if call["method"] == "swap" and call["answer"] != call["arguments"][1:])
    expect("control: the checker notices a missing operation", "not linearizable", [call for call in operations if call is not lost] + confirmed)


def run(net, options):
    address = publish(net)
    work = Workload(net, address, options.seed)
    try:
        work.wait_for_progress()
        cut_off(net, check)
        faults, recovery = inject_faults(net, work, random.Random(options.seed), options.seconds)
        print(f"       {faults} faults; operations went on at most {recovery:.1f} s after each", flush=True)
        work.stop()
        # What was answered has to outlast this: the last reads are part of the history.
        net.kill(*NODES)
        net.heal()
        net.wait_until_ready()
        for node in NODES:
            until(f"node {node} confirms a read", lambda: work.read(node, "confirmed"))
        logs = [logged_ordinals(net, replica, address) for replica in REPLICAS]
    finally:
        net.kill(*NODES)
        (net.folder / "history.jsonl").write_text("\n".join(map(json.dumps, work.operations + work.reads)))
    judge(work, logs, options)


def main():
    parser = argparse.ArgumentParser(prog="scripts/history")
    parser.add_argument("--node", required=True)
    parser.add_argument("--checker", required=True)
    parser.add_argument("--seconds", type=float, default=300)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--epoch-ms", type=int, default=1000)
    parser.add_argument("--retain-epochs", type=int, default=0)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    folder = Path(tempfile.mkdtemp(prefix="smt-history-"))
    net = Net(options.node, folder, options.epoch_ms, ["--retain-epochs", str(options.retain_epochs)])
    try:
        run(net, options)
    except Exception as error:
        traceback.print_exc()
        check("the run comes to its end", False, error)
    finally:
        net.kill(*NODES)
    if all(results):
        shutil.rmtree(folder)
    else:
        print(f"The history and the logs are in {folder}. The seed was {options.seed}.")
    # In cargo's form, which scripts/test adds up.
    print(f"test result: {'ok' if all(results) else 'FAILED'}. {sum(results)} passed; {results.count(False)} failed;")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
