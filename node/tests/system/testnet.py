"""Starts a network of separate processes on this machine, puts it under load, and checks the result.

  scripts/test testnet [--shards S] [--replicas R] [--seconds T] [--rate N] [--accounts N]
                       [--kill-random | --late | --upgrade [--from PROGRAM] | --replace]
                       [--epoch-ms MS] [--shape | --delay-ms MS --loss SHARE]
                       [--base-port P] [--state DIR]

  --shards S     1, 3, 9 or 27 (default 3)
  --replicas R   3, 4, 9 or 27 per shard (default 3)
  --seconds T    duration of the load, after a short warm-up (default 60)
  --rate N       payments per second per shard (default 200)
  --kill-random  kills one replica of every shard with SIGKILL and restarts it two seconds later.
                 The next is killed once it is ready, so each shard lacks at most one. JSON-RPC
                 ports stay the same, but peer ports change, so peers have to find the replica by
                 its address record. Needs --seconds 20 or more, because nothing is killed in the
                 first five seconds or at the end
  --late         the last replica of the first shard joins under load and fetches the shard's
                 state from the others. A follower then does the same. Prints how long each takes
                 to be ready. Needs --seconds 60 or more, and at least 20 epochs of load
  --upgrade      starts all replicas limited to their oldest wire version, and restarts them one
                 by one without the limit. Fails if a payment is lost, or if a shard's payments
                 pause for longer than the longest restart. The load lasts until the upgrade ends
  --from PROGRAM with --upgrade: starts the network on this smt-node of the previous release, and
                 restarts it twice, following the guide
  --replace      deletes a replica's store, gives its seat new keys following the guide, and then
                 kills another replica. Fails unless all payments become final, operations
                 continue, receipts verify offline, and the prover proves a later payment under
                 the same genesis hash. Needs three shards of three. Their circuit is taken from
                 SMT_CIRCUITS or compiled. Proofs take a few minutes
  --accounts N   accounts per shard (default: only the payers, 30 times the rate)
  --epoch-ms MS  length of an epoch (default 1000, or longer if this machine needs more time for
                 that many replicas)
  --delay-ms MS  one-way delay between replicas, each in its own network namespace. See
                 'benches/shaper --help' for the requirements. If one is missing, the run reports
                 it and continues over plain loopback
  --loss SHARE   share of packets to drop, from 0 to below 1
  --shape        the same as --delay-ms 20 --loss 0.01
  --base-port P  the n-th replica serves clients at P + n (default 9700)
  --state DIR    keeps keys, state and logs in DIR, which must not exist (default: a temporary
                 directory, deleted at the end)

There is no address book: each replica gets the genesis, its key file and the address of one
bootnode, which may be killed too. Before the load, the network idles for ten epochs (at least ten
seconds), and the run prints a replica's incoming traffic and CPU time per epoch.

The load comes from 'smt-bench tps', and a fifth of it crosses shards. At the end, the generator
reads everything back and checks money, state roots, receipts and balances. It cannot know the
outcome of requests in flight to a killed replica, so it counts them and then does not predict
balances.

Every second, the run fetches one replica's global cut and notes its age. The money in it must add
up to that in the first cut. At the end, nine out of ten rounds must have reached every replica,
each with a single root.

SMT_NODE names an smt-node to test in place of a new build. It needs smt-bench beside it.
"""

import argparse
import contextlib
import itertools
import json
import os
import random
import re
import threading
import time
from pathlib import Path

from . import launcher
from .launcher import ROOT, Failed, check, until
from .rig import Machine, Network

#: The longest wait for a replica.
LONG_SECONDS = 60
WARM_UP_SECONDS = 5
CORES = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count()


def say(text):
    print(text, flush=True)


# --- The network ----------------------------------------------------------------------------------


def found(net, options):
    accounts = max(options.accounts, options.payers)
    net.found(options.shards, options.replicas, options.epoch_ms, "--accounts", accounts)
    net.add_follower("--follow", net.replicas[0].shard)
    for index, node in enumerate(net.nodes):
        # Each start picks a new port for peers.
        node.port, node.peer_port, node.settings = options.base_port + index, 0, {}
        # With a thread for each core in each process, the threads would only wake one another.
        if len(net.replicas) > CORES and "TOKIO_WORKER_THREADS" not in os.environ:
            node.settings["TOKIO_WORKER_THREADS"] = "1"
    if not (options.delay_ms or options.loss):
        return
    if (probe := launcher.attempt(ROOT / "benches/shaper", "--probe")).returncode:
        say(f"{probe.stderr}PLAIN LOOPBACK: without namespaces, there is neither delay nor loss.")
        return
    links = ["--delay-ms", options.delay_ms, "--loss", options.loss, "--seed", 1]
    net.shape(len(net.nodes), options.bench, *links)
    for number, node in enumerate(net.nodes):
        node.machine = Machine(net.stack, net.folder, number)


def start(net, *flags, without=None):
    """Starts the replicas. Every later start of a node gets the first replica's first address,
    although that replica may have moved since."""
    began, (first, *others) = time.monotonic(), net.replicas
    launch([first], *flags)
    ready = until(
        "the first replica prints its address", lambda: re.search("ready {.*", first.log())
    )
    peer = json.loads(ready[0].removeprefix("ready "))["peer"]
    for node in net.nodes:
        node.command += ["--bootnode", peer]
    launch([node for node in others if node is not without], *flags)
    wait_until_connected(net)
    say(f"{len(net.running())} replicas found each other in {time.monotonic() - began:.0f} s")


def launch(nodes, *flags):
    """Starts nodes, and waits until they serve."""
    for node in nodes:
        node.start(*flags)
    for node in nodes:
        until(
            f"node {node.name} serves",
            lambda: node.process.check_running() or node.call("smt_nodeInfo"),
            seconds=2 * LONG_SECONDS,
        )


def running_replicas(net):
    return [node for node in net.replicas if node.process]


def connections(node):
    return [peer for peer in node.insist("smt_getPeers")["peers"] if peer["connected"]]


def wait_until_connected(net):
    for node in net.running():
        node.process.check_running()
    # Up to 27 replicas all connect to all. Above that, each connects to its shard and to its own
    # seat in the others.
    count, running = len(net.replicas), running_replicas(net)
    partners = len(net.shards) + len(net.shards[0]) - 2 if count > 27 else count - 1
    partners -= count - len(running)
    for node in running:
        node.wait_until_ready(LONG_SECONDS)
        until(
            f"node {node.name} is connected to {partners} replicas",
            lambda: sum("replica" in peer for peer in connections(node)) >= partners,
            seconds=LONG_SECONDS,
        )


@contextlib.contextmanager
def under_load(net, options, *flags, seconds=None):
    """Runs `smt-bench tps` with more `flags`, and yields the time at which its load will end.
    Leaving the block waits for that, and for the generator's checks."""
    seconds, nodes = seconds or options.seconds, running_replicas(net)
    print_cost_at_rest(nodes, options.epoch_ms)
    # Elsewhere the generator has a machine of its own, so it gets priority where that is allowed.
    may_go_first = launcher.attempt("nice", "-n", -10, "nice").stdout.strip() == "-10"
    usual = (
        f"tps --endpoints {','.join(node.url for node in nodes)} --genesis net/genesis.bin --seed 1 "
        f"--accounts {options.payers} --rate {options.rate} --duration {seconds} --json result.json "
        f"--warm-up {WARM_UP_SECONDS} --cross-share {0.2 if options.shards > 1 else 0}"
    )
    priority = ["nice", "-n", -10] if may_go_first else []
    load = net.machine.spawn("load", *priority, options.bench, *usual.split(), *flags)
    with watching_cuts(nodes):
        # A replica that is killed while the generator still connects would end the run.
        until(
            "the load begins",
            lambda: load.check_running() or "\nmeasuring" in load.log.read_text(),
            seconds=10 * LONG_SECONDS,
        )
        say(f"{seconds} s of load")
        yield time.monotonic() + WARM_UP_SECONDS + seconds
        load.wait(WARM_UP_SECONDS + seconds + 10 * LONG_SECONDS)
        say(load.log.read_text())
    wait_until_connected(net)
    check(load.returncode == 0, "the load passes its checks")


# --- Checks ---------------------------------------------------------------------------------------


def print_cost_at_rest(nodes, epoch_ms):
    def sums():
        metrics = [node.metrics() for node in nodes]
        assert all(metrics), "a replica does not report its metrics"
        # What one replica has sent, another has received.
        received = [item for each in metrics for item in each.items() if "sent" not in item[0]]
        names = ("smt_messages", "smt_snapshots", "smt_network_bytes", "process_cpu_seconds")
        return [
            sum(value for name, value in received if name.startswith(f"{wanted}_total"))
            for wanted in names
        ]

    before, rest_ms = sums(), 10 * max(epoch_ms, 1000)
    time.sleep(rest_ms / 1000)
    epochs = rest_ms / epoch_ms * len(nodes)
    messages, snapshots, size, cpu = ((new - old) / epochs for old, new in zip(before, sums()))
    say(
        f"at rest, a replica and epoch: {messages:.0f} messages, {snapshots:.1f} snapshots by "
        f"gossip, {size / 1000:.1f} KB received, {cpu * 1000:.0f} ms of CPU time"
    )


@contextlib.contextmanager
def watching_cuts(nodes):
    """Requests the newest global cut from another replica every second. All must hold the same
    money."""
    money, ages, stops = set(), [], threading.Event()

    def watch():
        for node in itertools.cycle(nodes):
            if stops.wait(1):
                return
            # A replica that does not answer may have been killed.
            if cut := node.call("smt_getGlobalCut"):
                money.add(int(cut["supply"]) + int(cut["in_flight"]) - int(cut["early"]))
                ages.append(time.time() - int(cut["end_us"]) / 1e6)

    (thread := threading.Thread(target=watch, daemon=True)).start()
    yield
    stops.set()
    thread.join()
    check(len(money) == 1, f"{len(ages)} looks at global cuts find the same money: {money}")
    ages.sort()
    median, p99 = (ages[len(ages) * percent // 100] for percent in (50, 99))
    say(f"age of the newest cut: median {median:.1f} s, p99 {p99:.1f} s, most {ages[-1]:.1f} s")


def check_blames_nobody(node):
    """Fails if the node has received something that no honest replica sends, even after a crash.
    The counters start anew with each process, so call this before a restart too."""
    faults = {
        name: count
        for name, count in node.metrics().items()
        if name.startswith("smt_peer_faults_total{")
    }
    assert faults and not any(faults.values()), f"node {node.name} counts faults: {faults}"
    evidence = node.call("smt_getEvidence")
    assert evidence and not evidence["records"], f"node {node.name} has evidence: {evidence}"


def check_same_cuts(nodes):
    # The newest rounds may still be on their way.
    time.sleep(3)
    newest, agreed = int(nodes[0].call("smt_getGlobalCut")["round"]), 0
    for number in range(newest - 12, newest - 2):
        cuts = [node.call("smt_getGlobalCut", {"round": str(number)}) for node in nodes]
        agreed += all(cuts) and len({cut["root"] for cut in cuts}) == 1
    check(agreed >= 9, f"{agreed} of the last 10 rounds have one root at all {len(nodes)} replicas")


def check_all_final(net):
    """Returns the longest pause of a shard's payments, in seconds."""
    outcome = json.loads((net.folder / "result.json").read_text())
    final, offered = outcome["counts"]["final"], outcome["counts"]["offered"]
    pause = outcome["pause_ms_max"] / 1000
    check(final == offered, f"{final} of {offered} payments are final; longest pause {pause:.2f} s")
    return pause


# --- Scenarios ------------------------------------------------------------------------------------


def steady(net, options):
    start(net)
    with under_load(net, options):
        pass


def kill_random(net, options):
    start(net)
    kills = 0
    with under_load(net, options) as end:
        time.sleep(5)
        # The checks at the end need all replicas.
        while time.monotonic() + 10 < end:
            victims = [random.choice(shard) for shard in net.shards]
            net.kill(*victims)
            kills += len(victims)
            time.sleep(2)
            launch(victims)
            # A shard that misses two replicas at once may have no quorum.
            wait_until_connected(net)
            time.sleep(random.randint(1, 3))
        check(kills > 0, f"{kills} replicas were killed under load")


def late(net, options):
    first, *_, last = net.shards[0]
    start(net, without=last)
    # Payments go to replicas that are there from the start.
    with under_load(net, options, "--gateway", 0):
        time.sleep(15)
        for node in (last, net["follower"]):
            began = time.monotonic()
            launch([node])
            node.wait_until_ready(2 * LONG_SECONDS)
            say(f"node {node.name} was ready {time.monotonic() - began:.1f} s after its start")
    wanted = first.insist("smt_getSnapshot", {"shard": first.shard}, seconds=10)
    for node in (last, net["follower"]):
        params = {"shard": first.shard, "epoch": wanted["epoch"]}
        header = node.insist("smt_getSnapshot", params, seconds=10)
        check(header["digest"] == wanted["digest"], f"node {node.name} has its shard's header")


def wire_versions():
    """Returns the oldest and the newest wire version of the program under test."""
    show = [launcher.program(), "config"]
    newest = int(re.search(r"wire_version_max = (\d+)", launcher.run(*show))[1])
    oldest = next(
        version
        for version in range(newest + 1)
        if launcher.attempt(*show, "--wire-version-max", version).returncode == 0
    )
    return oldest, newest


def upgrade(net, options):
    """Restarts the replicas one by one, as docs/operate/upgrades.md describes: twice from an older
    program, and otherwise once."""
    oldest, newest = wire_versions()
    limited, restarts = ["--wire-version-max", oldest], []
    first_flags, *rounds = [[], limited, []] if options.previous else [limited, []]
    start(net, *first_flags)
    seconds = max(options.seconds, 10 + 6 * len(rounds) * len(net.replicas))
    # A payment waits for its own gateway, also while that restarts.
    with under_load(net, options, "--all-readers", "--give-up", 30, seconds=seconds) as end:
        # The warm-up is not measured.
        time.sleep(WARM_UP_SECONDS + 1)
        net.machine.install(launcher.program())
        for flags, node in itertools.product(rounds, net.replicas):
            check_blames_nobody(node)
            began = time.monotonic()
            node.stop(LONG_SECONDS)
            launch([node], *flags)
            until(
                f"node {node.name} is ready after its restart",
                lambda: net.smt("status", "--rpc", node.url),
                seconds=LONG_SECONDS,
                despite=Failed,
            )
            restarts.append(time.monotonic() - began)
            # The generator must subscribe to this replica again before the next one leaves.
            time.sleep(1)
        assert time.monotonic() < end, "the load ended before the last restart: give more --seconds"
    longest = max(restarts)
    check(check_all_final(net) <= longest, f"no pause outlasts a restart of {longest:.2f} s")
    used = [{peer.get("wire_version") for peer in connections(node)} for node in net.replicas]
    check(all(each == {newest} for each in used), f"all connections use wire version {newest}")


def replace(net, options):
    """Replica 0-1 loses its disk and gets new keys, as docs/operate/seats.md describes. Then 0-0 is
    killed, so the shard depends on the new replica."""
    start(net)
    killed, replaced, steady = net.shards[0]
    prove = ["prove", "--json", "--rpc", net.replicas[-1].url, "--circuits", options.circuits]
    prover = net.machine.spawn("prover", "smt-node", *prove)
    verify_proof(net, prover)
    # The gateway stays, so that every payment's fate is known. The new replica refuses request ids
    # from before its state, as those of payments that were signed in advance would be.
    with under_load(net, options, "--gateway", 2, "--all-readers", "--live-signed") as end:
        time.sleep(8)
        pay_and_add(net, "before", 1)
        check_blames_nobody(replaced)
        replaced.lose_disk()
        began, fingerprint = time.monotonic(), replaced.request_seat()
        launch([replaced])
        say(killed.approve_seat(replaced))
        for node in (killed, steady):
            node.approve_seat(replaced, "--confirm", fingerprint)
        replaced.wait_for_seat(end - time.monotonic())
        say(f"the new replica votes {time.monotonic() - began:.0f} s after the loss")
        # The generator must subscribe to the new replica before its other reader leaves.
        time.sleep(3)
        check_blames_nobody(killed)
        killed.kill()
        payment = pay_and_add(net, "after", 2)
        left = end - time.monotonic()
        assert left >= 15, "too little load is left without replica 0-0: give more --seconds"
        # The checks at the end need all replicas.
        time.sleep(left - 10)
        launch([killed])
    check_all_final(net)
    for receipt in ("before.receipt", "after.receipt"):
        say(net.smt("verify", receipt, "--genesis", "net/genesis.bin"))
    verify_proof(net, prover, "--payment", payment)


def pay_and_add(net, name, total):
    """Makes a payment and an operation in the first shard. Writes NAME.receipt, and returns the
    payment's id."""
    address = net["0-2"].call("smt_nodeInfo")["object"]
    paid = net["0-2"].outcome("smt_faucet", {"address": address, "amount": "1", "wait": "final"})
    assert isinstance(paid, dict), f"the faucet answers {paid}"
    (net.folder / f"{name}.receipt").write_bytes(bytes.fromhex(paid["receipt"]))
    answer = net.smt("object", "call", "table", "add", "n", 1, "--rpc", net["0-1"].url)
    check(answer == str(total), f"{name}: a payment is final, and 'add n 1' answers {answer}")
    return paid["id"]


def verify_proof(net, prover, *flags):
    """Waits until replica 0-2 has the proof that `flags` ask for, and verifies it with the genesis
    hash alone."""

    def fetch():
        prover.check_running()
        net.smt("light", "fetch", "--rpc", net["0-2"].url, "--out", "proof", *flags)
        return True

    say("waiting for a proof")
    until("a proof", fetch, 1, 15 * LONG_SECONDS, despite=Failed)
    prover.check_running()
    say(net.smt("light", "verify", "proof", "--development", "--genesis", net.genesis))


def parse():
    parser = argparse.ArgumentParser(prog="scripts/test testnet", usage="see --help")
    numbers = {"shards": 3, "replicas": 3, "seconds": 60, "rate": 200, "accounts": 0}
    for name, default in (numbers | {"epoch-ms": None, "base-port": 9700}).items():
        parser.add_argument(f"--{name}", type=int, default=default)
    scenarios = parser.add_mutually_exclusive_group()
    for scenario in (kill_random, late, upgrade, replace):
        flag = "--" + scenario.__name__.replace("_", "-")
        scenarios.add_argument(flag, dest="scenario", action="store_const", const=scenario)
    parser.add_argument("--shape", action="store_true")
    for name in ("delay-ms", "loss"):
        parser.add_argument(f"--{name}", type=float)
    for flag, name in (("--from", "previous"), ("--state", "state"), ("--circuits", "circuits")):
        parser.add_argument(flag, dest=name, type=lambda path: Path(path).absolute())
    if parser.parse_known_args()[0].shape:
        parser.set_defaults(delay_ms=20, loss=0.01)
    else:
        parser.set_defaults(delay_ms=0, loss=0)
    options = parser.parse_args()

    scenario = options.scenario = options.scenario or steady
    seconds_min = {kill_random: 20, late: 60, replace: 60}.get(scenario, 1)
    if options.seconds < seconds_min or options.rate < 1:
        parser.error(f"this run needs --seconds {seconds_min} and --rate 1, or more")
    if scenario is replace and (options.shards, options.replicas) != (3, 3):
        parser.error("--replace needs three shards of three replicas")
    if not 0 <= options.loss < 1:
        parser.error("--loss is a share, such as 0.01")
    if options.previous and not (scenario is upgrade and options.previous.is_file()):
        parser.error("--from needs --upgrade, and names a program")
    if options.state and options.state.exists():
        parser.error(f"--state {options.state} exists")
    # As `smt-node dev` chooses it.
    options.epoch_ms = options.epoch_ms or 1000 * max(
        1, options.shards * options.replicas // 10 // CORES
    )
    # Each account has one payment under way, and those wait while their replica is down.
    options.payers = 30 * options.rate
    options.bench = launcher.program().with_name("smt-bench")
    return options


def main():
    options = parse()
    with Network(options.state, options.previous) as net:
        found(net, options)
        options.scenario(net, options)
        for node in net.replicas:
            check_blames_nobody(node)
        check_same_cuts(net.replicas)
    say(f"test testnet {options.scenario.__name__} ... ok")


if __name__ == "__main__":
    main()
