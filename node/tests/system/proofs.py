"""A network that proves itself, from the outside: real circuits, real proofs, and a prover that
gets killed.

    scripts/test proofs [--circuits DIR] [--count N] [--no-snarkjs]
    scripts/test proofs --shards 9       a larger network (9 or 27 shards): every node must accept N
                                         proofs (default 2)
    scripts/test proofs --shards 81      the tree of proofs, made by three provers; see below
    scripts/test proofs --relays         payments between random shards of 81, and a proof of
                                         relayed money in flight

Starts `smt-node dev` with an empty state and checks that

1. it makes one proof after another, and `smt-node light verify` accepts each proof with the genesis
   hash alone;
2. a payment reaches the stage `proven`; it and the payer's account, in at most 2.5 KB with a link,
   are shown under the proven root, and the payer's balance follows from the one before, to which
   its file is linked;
3. a prover killed with SIGKILL comes back and goes on;
4. so does the whole network after kill -9, for N more proofs (default 3), and all proofs have one
   size, at most 400 bytes;
5. another genesis hash and a flipped bit are refused;
6. snarkjs, a program of other people, accepts the proof (fetched from npm; --no-snarkjs leaves it
   out).

Without --circuits, it first compiles those that it needs. Some minutes: a proof takes half a minute
of one core.

With 81 shards, all 243 replicas run in one process, with epochs of a minute. Each triangle of 27
shards has a prover in a process of its own, and the script checks that

1. the first global proof takes three Steps and one Join;
2. after the prover of triangle 1 is killed, a payment and an operation there take one Step and one
   Join, both by another prover;
3. every node accepts that proof, and the light client and snarkjs verify it, with the payment and
   the object's entry under it.

That takes about twenty minutes on two idle cores, and 12 GB of memory.

With --relays, the same network runs, and the script checks that

1. payments between random shards arrive, and no replica dials beyond its partners for them;
2. a global proof is made and verified for a cut in which a relay has passed money on that has not
   arrived.
"""

import argparse
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from . import launcher
from .launcher import ROOT, TARGET, kill

CIRCUITS = TARGET / "circuits" / "artefacts"
PATIENCE = 900
# By the number of shards: the length of an epoch in ms that leaves two cores time to prove.
EPOCH_MS = {9: 3000, 27: 8000, 81: 60000}
STARTED = time.monotonic()


def say(text):
    print(f"{time.monotonic() - STARTED:5.0f} s  {text}", file=sys.stderr, flush=True)


def smt(*args, fails=False):
    """Runs smt-node, which has to succeed (or, with `fails`, not to); its JSON answer."""
    printed = launcher.smt(*args, fails=fails)
    return json.loads(printed) if printed.startswith("{") else printed


def until(what, look, patience=PATIENCE):
    return launcher.until(what, look, 1, patience)


def ask(url, method, **params):
    """A node's result; empty after an error."""
    return launcher.call(url, method, params, seconds=60) or {}


def proven_epochs(url):
    """The sum of the epochs in a node's global proof; -1 without one."""
    return int(ask(url, "smt_getGlobalProof").get("epochs", -1))


class Network(launcher.Dev):
    """`smt-node dev` on a state that stays. With `circuits` it starts a prover itself."""

    def __init__(self, state, circuits, *more):
        proving = ["--circuits", circuits] if circuits else ["--prove=false"]
        super().__init__("--state", state, *proving, "--seed", 1, *more)
        if circuits and not self.about["circuit"]:
            sys.exit(
                f"the network is not proven: {circuits} lacks its circuit; scripts/generate circuits --instance step-3-3-2 compiles it"
            )
        self.rpc = self.urls[0]

    def prover(self):
        """The process id of its prover, once there is one."""
        children = ["ps", "-o", "pid=,args=", "--ppid", str(self.pid)]
        find = lambda: re.search(
            r"(\d+) .* prove ", subprocess.run(children, capture_output=True, text=True).stdout
        )
        return int(until("a prover runs", find, 60)[1])

    def verified(self, file, *subject, url=None, flags=()):
        """Fetches the newest proof, with the path to a subject; what the light client says of
        it."""
        smt("light", "fetch", "--rpc", url or self.rpc, *subject, "--out", file)
        return smt(
            "light",
            "--json",
            "verify",
            file,
            "--development",
            "--genesis",
            self.about["genesis"],
            *flags,
        )

    def next_proof(self, file):
        """Waits for a newer proof, and checks it. Somebody is paid meanwhile: a network at rest is
        proven once in ten minutes."""
        before = proven_epochs(self.rpc)

        def is_newer():
            ask(self.rpc, "smt_faucet", address=self.about["keys"][-1]["address"], amount="1")
            return proven_epochs(self.rpc) > before

        until("the next proof", is_newer)
        shown = self.verified(file)
        say(f"a proof of {shown['epochs']} epochs in all: {shown['bytes']} bytes, verified")
        return shown

    def wait_for_whole_cut(self):
        """Waits for a new global cut that has a header of every shard. Provers that start right
        after it choose the same round."""
        started_us = time.time() * 1e6

        def is_whole():
            cut = ask(self.rpc, "smt_getGlobalCut")
            return (
                cut.get("open") == 0 and int(cut["epoch"]) > 0 and int(cut["end_us"]) > started_us
            )

        until("a global cut of all shards", is_whole)
        say(f"{len(self.about['rpc'])} replicas run, and the global cut has all their shards")

    def endpoint_in(self, triangle):
        return next(
            endpoint for endpoint in self.about["rpc"] if endpoint["shard"].startswith(triangle)
        )

    def wait_for_all(self):
        """Waits until every node has the first node's proof, or a later one."""
        wanted = proven_epochs(self.rpc)
        for endpoint in self.about["rpc"]:
            until(
                f"{endpoint['url']} accepts the proof",
                lambda: proven_epochs(endpoint["url"]) >= wanted,
                300,
            )
        say(f"all {len(self.about['rpc'])} nodes have accepted the proof")


class Prover(launcher.Process):
    """`smt-node prove` for one triangle."""

    def __init__(self, triangle, url, options, folder):
        # The run is slow, and no unchanged triangle should be proven again merely for its age.
        flags = [
            "--triangle",
            triangle,
            "--rpc",
            url,
            "--circuits",
            options.circuits,
            "--threads",
            0,
            "--rest",
            86400,
        ]
        super().__init__(
            launcher.program(),
            "prove",
            "--json",
            *flags,
            log=folder / f"prover-{triangle}.json",
            stderr=None,
        )

    def lines(self):
        return [json.loads(line) for line in self.log.read_text().split("\n")[:-1]]

    def proofs(self):
        return [line["triangle"] for line in self.lines() if "triangle" in line]


def key_file(folder, account):
    file = folder / "key"
    file.write_text(account["seed"])
    file.chmod(0o600)
    return file


def snarkjs(file, folder):
    if not shutil.which("npm"):
        sys.exit("no npm to fetch snarkjs with; --no-snarkjs leaves it out")
    out = folder / "snarkjs"
    smt("light", "export", "--development", file, "--out", out)
    subprocess.run(
        [
            "npm",
            "install",
            "--prefix",
            out,
            "--no-audit",
            "--no-fund",
            "--ignore-scripts",
            "snarkjs@0.7.6",
        ],
        check=True,
        stdout=sys.stderr,
    )
    files = [out / name for name in ("verification_key.json", "public.json", "proof.json")]
    subprocess.run(
        [out / "node_modules/.bin/snarkjs", "groth16", "verify", *files],
        check=True,
        stdout=sys.stderr,
    )


def shape(options):
    return ["--shards", str(options.shards), "--epoch-ms", str(EPOCH_MS[options.shards])]


def larger(options, folder):
    """A network in which a node receives the headers of only some shards."""
    network = Network(folder / "state", options.circuits, *shape(options))
    try:
        for _ in range(options.count or 2):
            network.next_proof(folder / "bundle")
        network.wait_for_all()
    finally:
        kill(network)


def change_triangle(network, triangle, folder):
    """An operation and a payment inside a triangle, in one proof round. Returns the object's
    address and the payment's id."""
    endpoint = network.endpoint_in(triangle)
    url, table = endpoint["url"], ask(endpoint["url"], "smt_nodeInfo")["object"]
    # A payee in another shard would be credited in the next round, which takes further proofs.
    payee = next(
        key["address"] for key in network.about["keys"] if key["shard"] == endpoint["shard"]
    )
    until("the proof round has time left", lambda: 2 < time.time() % 60 < 35)
    smt(
        "object",
        "call",
        "--wallet-dir",
        folder / "wallet",
        "--rpc",
        url,
        table,
        "put",
        "colour",
        "red",
    )
    return table, ask(url, "smt_faucet", address=payee, amount="25", timeout_ms=30_000)["id"]


def tree(options, folder):
    """81 shards, proven by three provers of which one dies."""
    network, provers = Network(folder / "state", None, *shape(options)), []
    try:
        network.wait_for_whole_cut()
        provers = [
            Prover(triangle, network.endpoint_in(triangle)["url"], options, folder)
            for triangle in "012"
        ]
        until("the first global proof", lambda: proven_epochs(network.rpc) > 0, 3 * PATIENCE)
        at_first = [prover.proofs() for prover in provers]
        say(f"the first global proof; the provers have made {at_first}")

        kill(provers[1])
        table, payment = change_triangle(network, "1", folder)
        say("the prover of triangle 1 is killed, and that triangle has changed")
        first = proven_epochs(network.rpc)
        until("the second global proof", lambda: proven_epochs(network.rpc) > first, 3 * PATIENCE)
        made = [prover.proofs()[len(before) :] for prover, before in zip(provers, at_first)]
        say(f"the second global proof; the provers have made {made}")
        network.wait_for_all()

        whole = network.verified(folder / "bundle")
        # The other triangles keep their first proofs, however long this machine has taken since.
        any_gap = ["--max-gap", "any"]
        paid = network.verified(
            folder / "payment",
            "--payment",
            payment,
            url=network.endpoint_in("1")["url"],
            flags=any_gap,
        )
        entry = network.verified(
            folder / "entry", "--object", table, "--key", "colour", flags=any_gap
        )
        say(
            f"verified: the proof has {whole['bytes']} bytes, with the payment {paid['bytes']}, with the entry {entry['bytes']}"
        )
        if not options.no_snarkjs:
            snarkjs(folder / "bundle", folder)
        assert (
            whole["bytes"] <= 400
            and paid["payment"]["amount"] == "25"
            and b"red".hex() in entry["object"]["value"]
        ), (paid, entry)
        assert at_first == [["0"], ["1", "root"], ["2"]] and sorted(sum(made, [])) == ["1", "root"]
    finally:
        kill(*provers, network)


def relays(options, folder):
    """81 shards that pay each other at random."""
    network, provers = Network(folder / "state", None, *shape(options)), []
    try:
        network.wait_for_whole_cut()
        # A replica that has started before a partner has looked for its address at other shards.
        at_start = strangers(network)
        # Each request goes to the shard that answers it, because a forwarded one would make its
        # node dial.
        urls = {endpoint["shard"]: endpoint["url"] for endpoint in network.about["rpc"]}
        keys = {key["shard"]: key for key in network.about["keys"]}

        def pay(source, target, amount):
            wallet = ["wallet", "--json", "--wallet-dir", folder / "wallet", "--rpc", urls[source]]
            smt(
                *wallet,
                "send",
                "--key-file",
                key_file(folder, keys[source]),
                "--to",
                keys[target]["address"],
                "--amount",
                amount,
                "--timeout",
                120,
            )

        def balance(shard):
            return int(
                ask(urls[shard], "smt_getAccount", address=keys[shard]["address"])["balance"]
            )

        # Only these payments are large enough to show in a sum, and they reach their shard by way
        # of 1.0.0.0.
        rich, marked, large = "0.0.0.0", "1.2.2.2", 100_000
        wanted, draw = (
            {shard: balance(shard) for shard in sorted(keys) if shard not in (rich, marked)},
            random.Random(73),
        )
        pairs = [
            (source, draw.choice([other for other in wanted if other != source]))
            for source in wanted
        ]
        for source, target in pairs:
            pay(source, target, amount := draw.randint(1, 100))
            wanted[source] -= amount
            wanted[target] += amount
        relayed = sum(
            source[0] != target[0] and source[1:] != target[1:] for source, target in pairs
        )
        say(
            f"{len(pairs)} shards have each paid a random one, and {relayed} of these payments take two hops"
        )
        assert relayed > len(pairs) / 2

        def meanwhile(look):
            """Also makes a large payment every few seconds, so that a relay has one in flight in
            every later cut."""
            return lambda: time.sleep(4) or pay(rich, marked, large) or look()

        until(
            "all payments have arrived",
            meanwhile(lambda: all(balance(shard) == amount for shard, amount in wanted.items())),
        )
        dialled = strangers(network) - at_start
        assert not dialled, dialled
        say(
            f"all have arrived, and no replica has dialled beyond its partners; {len(at_start) // 2} such connections were left from the start"
        )

        # Provers that start at the beginning of a round choose the same one.
        started_us = time.time() * 1e6
        until(
            "the next global cut",
            meanwhile(lambda: int(ask(network.rpc, "smt_getGlobalCut")["end_us"]) > started_us),
        )
        provers = [
            Prover(triangle, network.endpoint_in(triangle)["url"], options, folder)
            for triangle in "012"
        ]
        until("a global proof", meanwhile(lambda: proven_epochs(network.rpc) > 0), 3 * PATIENCE)
        shown = network.verified(folder / "bundle", flags=["--max-gap", "any"])
        newest = int(ask(network.rpc, "smt_getGlobalCut")["round"])
        cuts = (
            ask(network.rpc, "smt_getGlobalCut", round=str(number))
            for number in range(newest, newest - 60, -1)
        )
        cut = next(cut for cut in cuts if cut.get("root") == shown["global_root"])
        inside = ask(urls[marked], "smt_getGlobalCut", round=cut["round"], triangle="1")
        say(
            f"verified: a proof of {shown['bytes']} bytes, with {cut['in_flight']} in flight, of which {inside['in_flight']} in triangle 1"
        )
        assert int(inside["in_flight"]) >= large
    finally:
        kill(*provers, network)


def strangers(network):
    """The connections among 81 shards that are not between partners: members of one committee, or
    of one index in adjacent shards."""
    found = set()
    for node in network.about["rpc"]:
        peers = [
            (peer["shard"], peer["replica"])
            for peer in ask(node["url"], "smt_getPeers")["peers"]
            if peer["connected"]
        ]
        assert peers, node
        ours = node["shard"]
        for theirs, index in peers:
            is_adjacent = ours[0] == theirs[0] or ours[1:] == theirs[1:]
            if ours != theirs and not (is_adjacent and index == node["replica"]):
                found.add((ours, node["replica"], theirs, index))
    return found


def small(options, folder):
    """The default network."""
    network, bundle = (
        Network(folder / "state", options.circuits, "--public-limits"),
        folder / "bundle",
    )
    try:
        sizes = {network.next_proof(bundle)["bytes"]}

        payer = network.about["keys"][0]["address"]
        smt("light", "fetch", "--rpc", network.rpc, "--account", payer, "--out", folder / "before")
        wallet = ["wallet", "--json", "--wallet-dir", folder / "wallet", "--rpc", network.rpc]
        key, payee = key_file(folder, network.about["keys"][0]), network.about["keys"][1]["address"]
        paid = smt(
            *wallet,
            "send",
            "--key-file",
            key,
            "--to",
            payee,
            "--amount",
            25,
            "--wait",
            "proven",
            "--timeout",
            PATIENCE,
        )
        assert (paid["stage"], paid["trust"]) == ("proven", "everybody"), paid
        smt(
            "light",
            "fetch",
            "--rpc",
            network.rpc,
            "--after",
            folder / "before",
            "--out",
            folder / "account",
        )
        shown = smt(
            "light",
            "--json",
            "verify",
            folder / "account",
            "--after",
            folder / "before",
            "--development",
            "--genesis",
            network.about["genesis"],
        )
        assert shown["account"]["next_seq"] == "1" and shown["bytes"] <= 2560, shown
        smt(
            "light",
            "fetch",
            "--rpc",
            network.rpc,
            "--payment",
            paid["id"],
            "--after",
            folder / "account",
            "--out",
            folder / "payment",
        )
        shown_payment = smt(
            "light",
            "--json",
            "verify",
            folder / "payment",
            "--development",
            "--genesis",
            network.about["genesis"],
        )
        assert (
            shown_payment["payment"]["amount"] == "25"
            and shown_payment["payment"]["payee"] == payee
        ), shown_payment
        say(
            f"a payment is proven: it is shown in {shown_payment['bytes']} bytes, its payer's account in {shown['bytes']}"
        )

        smt(*wallet, "genesis", "--out", folder / "genesis")
        files = [
            *(folder / name for name in ("before", "payment", "account")),
            "--genesis-file",
            folder / "genesis",
        ]
        started = time.monotonic()
        audits = [
            smt(
                "light",
                "--json",
                "audit",
                *files,
                "--development",
                "--genesis",
                network.about["genesis"],
            )
            for _ in range(20)
        ]
        assert (
            audits[0]["paid"] == "25"
            and audits[0]["fees"] == paid["fee"] != "0"
            and audits[0]["received"] == "0"
        ), audits[0]
        say(
            f"its balance follows from the one before: audited in {(time.monotonic() - started) * 50:.1f} ms, the program's start included"
        )

        killed = network.prover()
        os.kill(killed, signal.SIGKILL)
        sizes.add(network.next_proof(bundle)["bytes"])
        assert network.prover() != killed
        kill(network)
        say("the whole network was killed and starts again")
        network = Network(folder / "state", options.circuits, "--public-limits")
        sizes.update(network.next_proof(bundle)["bytes"] for _ in range(options.count or 3))
        assert len(sizes) == 1 and max(sizes) <= 400, sizes

        smt("light", "verify", bundle, "--development", "--genesis", "11" * 32, fails=True)
        flipped = bytearray(bundle.read_bytes())
        flipped[200] ^= 1
        (folder / "flipped").write_bytes(flipped)
        smt(
            "light",
            "verify",
            folder / "flipped",
            "--development",
            "--genesis",
            network.about["genesis"],
            fails=True,
        )
        if not options.no_snarkjs:
            snarkjs(bundle, folder)
    finally:
        kill(network)


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/test proofs",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument(
        "--relays", action="store_true", help="payments between random shards of 81"
    )
    parser.add_argument("--circuits", type=Path, default=CIRCUITS)
    parser.add_argument("--count", type=int)
    parser.add_argument("--shards", type=int, choices=sorted(EPOCH_MS))
    parser.add_argument("--no-snarkjs", action="store_true")
    options = parser.parse_args()
    options.shards = 81 if options.relays else options.shards
    launcher.exit_on_signals()
    if options.circuits == CIRCUITS:
        for name in ["step-3-3-2", "join"] if options.shards == 81 else ["step-3-3-2"]:
            subprocess.run([ROOT / "circuits/generate", "--instance", name], check=True)
    with tempfile.TemporaryDirectory(prefix="smt-proofs-", ignore_cleanup_errors=True) as folder:
        (relays if options.relays else {None: small, 81: tree}.get(options.shards, larger))(
            options, Path(folder)
        )
    say("all checks passed")


if __name__ == "__main__":
    main()
