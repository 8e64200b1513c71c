"""A network that runs the release under load gets this checkout's program, one replica at a time as
docs/operate/upgrades.md describes, and loses nothing.

  scripts/test upgrade [--from PROGRAM] [--shards N]

--from names the release's smt-node. Without it, the test compiles the release from git's history
into the target folder, once. SMT_NODE names another new program. --shards is 3 by default, and each
shard has four seats.
"""

import argparse
import io
import itertools
import shutil
import tarfile
import time
from collections import Counter
from pathlib import Path

from smt_client import Connection, Key, SharedObject, SmtError, new_id, t

from . import launcher
from .launcher import ROOT, TARGET, Failed, check, until
from .releases.frozen import NEWEST
from .releases.home import HERE as RELEASES
from .rig import BALANCE, PREFIX, Load, Network
from .testnet import check_blames_nobody, connections, wire_versions

SEATS, EPOCH_MS, PAYERS = 4, 1000, 6
#: The book's pause between two replicas of a shard.
PAUSE_SECONDS = 10
#: The methods of the recorded kiosk.
TOTAL, ADD = 1, 2


def build_release():
    """Returns the release's program. It has a target folder of its own while it compiles."""
    program, sources = TARGET / f"releases/{NEWEST}/smt-node", TARGET / f"releases/{NEWEST}/sources"
    if not program.exists():
        tar = launcher.attempt("git", "-C", ROOT, "archive", NEWEST, text=False)
        if tar.returncode:
            raise Failed(f"git does not have the commit {NEWEST}: fetch it, or give --from")
        with tarfile.open(fileobj=io.BytesIO(tar.stdout)) as files:
            files.extraction_filter = lambda entry, _: entry
            files.extractall(sources)
        print(f"Compiling {NEWEST} in {sources}, once.", flush=True)
        env = launcher.environment(CARGO_TARGET_DIR=sources / "target")
        script = "source scripts/lib/common.sh && need build && build --bin smt-node"
        if launcher.attempt(
            "bash", "-c", script, cwd=sources, env=env, capture_output=False
        ).returncode:
            raise Failed(f"{NEWEST} does not compile")
        (sources / "target/debug/smt-node").rename(program)
        # The sources stay, because the program may load the RocksDB that they have installed.
        shutil.rmtree(sources / "target")
    return program


def connect(net, nodes):
    return Connection([f"ws://{node.endpoint}" for node in nodes], genesis=net.genesis)


class Counting:
    """Adds 1 to a new object of a shard again and again, each time under a new id."""

    def __init__(self, net, nodes, module):
        self._key, self.answers = Key.make(), []
        self._connection = net.stack.enter_context(connect(net, nodes))
        program = self._connection.publish(module, self._key)
        self.address = self._connection.create_with(program, self._key, t.tuple(t.string), ["Load"])

    def run(self, stops):
        kiosk = SharedObject(self._connection, self.address, self._key)
        while not stops.wait(0.1):
            id = new_id()
            self.answers.append(until("a call has its verdict", lambda id=id: add(kiosk, id)))


def add(kiosk, id):
    try:
        return kiosk.change(ADD, t.tuple(t.i32), [1], t.i32, id=id, timeout=20)
    except SmtError as error:
        if error.final:
            raise


def upgrade(net, load, countings):
    """Each shard has one replica down at a time, and all work goes on between two of them."""
    oldest, newest = wire_versions()
    net.machine.install(launcher.program())
    for limit, seat in itertools.product([{"SMT_WIRE_VERSION_MAX": str(oldest)}, {}], range(SEATS)):
        let_work_go_on(load, countings)
        for node in (shard[seat] for shard in net.shards):
            check_blames_nobody(node)
            node.restart(settings=limit)
            until(f"node {node.name} is ready", lambda node=node: is_ready(node), 0.1)
        print(f"  round {1 if limit else 2}: seat {seat} runs the new program", flush=True)
    let_work_go_on(load, countings)
    used = {peer.get("wire_version") for node in net.replicas for peer in connections(node)}
    check(used == {newest}, f"all connections use wire version {newest}")


def is_ready(node):
    node.process.check_running()
    return node.machine.attempt(f"smt-node status --state {node.state}").returncode == 0


def let_work_go_on(load, countings):
    def counts():
        if load.errors:
            raise RuntimeError(f"the load has failed: {load.errors[0]}")
        return [len(load.paid), *(len(counting.answers) for counting in countings)]

    before = counts()
    time.sleep(PAUSE_SECONDS)
    until("payments and calls go on", lambda: all(map(int.__gt__, counts(), before)))


def check_payments(net, load):
    balances = Counter({key.address(PREFIX): BALANCE for key in net.payers})
    for payer, payee, amount in load.paid.values():
        balances[payer] -= amount
        balances[payee] += amount
    seqs = Counter(payer for payer, _, _ in load.paid.values())
    for address, balance in balances.items():
        for node in net.replicas_of(address):

            def agrees(node=node, address=address, wanted=(str(balance), str(seqs[address]))):
                found = node.insist("smt_getAccount", {"address": address})
                assert (found["balance"], found["next_seq"]) == wanted, (node.name, found, wanted)

            launcher.eventually(agrees)
    print(f"  ok: each replica has the right balances of {len(balances)} accounts", flush=True)

    for node in net.replicas:
        own = [id for id, paid in load.paid.items() if node in net.replicas_of(paid[0])]
        listed = sorted(
            id for payer in seqs if node in net.replicas_of(payer) for id in paid_by(node, payer)
        )
        assert listed == sorted(own), f"node {node.name} lists {len(listed)} of {len(own)} payments"
    crossing = sum(
        net.shard_of(payer) != net.shard_of(payee) for payer, payee, _ in load.paid.values()
    )
    check(
        crossing > 0 or len(net.shards) == 1,
        f"each replica lists each of {len(load.paid)} payments once; {crossing} cross shards",
    )


def paid_by(node, address):
    params = {"address": address, "limit": 100}
    while entries := node.insist("smt_getAccountHistory", params)["entries"]:
        yield from (entry["id"] for entry in entries if entry["direction"] == "out")
        params["before"] = entries[-1]["cursor"]


def check_calls(net, countings):
    for nodes, counting in zip(net.shards, countings, strict=True):
        count = len(counting.answers)
        assert counting.answers == list(range(1, count + 1)), counting.answers
        for node in nodes:
            with connect(net, [node]) as connection:
                total = SharedObject(connection, counting.address).ask(TOTAL, t.tuple(), [], t.i32)
                assert total.confirmed() == count, f"node {node.name} has another total"
        print(f"  ok: each of {count} calls in shard {nodes[0].shard} has run once", flush=True)


def check_seats_and_stores(net):
    for node in net.replicas:
        check_blames_nobody(node)
    print("  ok: nobody is blamed", flush=True)
    # Without one seat, a shard makes a cut only if all the others vote.
    for absent in [0, 1]:
        net.stop(*(shard[absent] for shard in net.shards))
        for node in (shard[-1] for shard in net.shards):
            epoch = int(node.insist("smt_nodeInfo")["epoch"]) + 3
            until(
                f"shard {node.shard} goes on without seat {absent}",
                lambda node=node, epoch=epoch: int(node.insist("smt_nodeInfo")["epoch"]) > epoch,
            )
        net.heal()
        net.wait_until_ready()
    print("  ok: every seat votes", flush=True)
    net.stop()
    for node in net.replicas:
        node.admin("db", "check", "--genesis", "net/genesis.bin")
    print("  ok: all stores pass their check", flush=True)


def main():
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--from", dest="previous", type=Path)
    parser.add_argument("--shards", type=int, default=3)
    options = parser.parse_args()
    with tarfile.open(RELEASES / NEWEST / "shards.tar.xz") as recording:
        module = recording.extractfile("./kiosk.wasm").read()
    with Network(program=(options.previous or build_release()).resolve()) as net:
        net.found(options.shards, SEATS, EPOCH_MS, payers=PAYERS)
        net.introduce()
        net.heal()
        net.wait_until_ready()
        countings = [Counting(net, nodes, module) for nodes in net.shards]
        load = Load(net, seed=1, size=10, seconds=1)
        for counting in countings:
            load.spawn(counting.run, load.stops)
        upgrade(net, load, countings)
        load.stop()
        check_payments(net, load)
        check_calls(net, countings)
        check_seats_and_stores(net)


if __name__ == "__main__":
    main()
