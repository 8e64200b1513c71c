"""Uses a release as its operators and users would, and archives their files. `freeze` runs it, with
PROGRAMS and CIRCUITS."""

import json
import re
import shlex
import shutil
import sys
import tarfile
import tempfile
import time
from pathlib import Path

from smt_client import Key

from ..launcher import ROOT, eventually
from . import clients
from .home import HERE, Home

#: The recording's clock starts on 1 January 2020. So the data is years old from its first day, and
#: in no test machine's future.
BEGIN = 1_577_836_800
DAY = 86_400
OPERATORS = ["ada", "ben", "eve"]


class Recording:
    def __init__(self, home, programs, circuits):
        self.home, self.programs, self.circuits = home, programs, circuits
        self.facts = {"host": home.host, "answers": {}, "payments": {}}

    def note(self, *lines):
        """Keeps the answers of commands, which the tests repeat."""
        self.facts["answers"] |= {line: self.home.ask(line) for line in lines}

    def set_the_clock_back(self):
        self.home.execute(
            [
                "cc",
                "-shared",
                "-fPIC",
                "-o",
                "clock.so",
                ROOT / "node/tests/all/support/wrongclock.c",
            ]
        )
        self.home.env |= {
            "LD_PRELOAD": str(self.home / "clock.so"),
            "WRONGCLOCK_S": str(BEGIN - int(time.time())),
        }

    def make_keys(self):
        home = self.home
        home.write("passphrase", "grüne Wiese, blauer Himmel\n")
        for shard, name in enumerate(["alice", "bob"]):
            self.facts[name] = home.ask(
                f"wallet new --name {name} --shard {shard} --phrase-out {name}.phrase"
            )["address"]
        for name in ["owner", *clients.LANGUAGES]:
            key = Key.make()
            home.write(f"{name}.key", key.export())
            self.facts[name] = key.address("smtdev")

    def found_a_test_network(self):
        home = self.home
        for index, name in enumerate(OPERATORS):
            port = 19500 + 2 * index
            home.run(f"genesis operator {name} --address {home.host}:{port}")
            home.configure(f"aurora-{name}", "aurora", port, keys=f"keys/{name}-1.key")
            home.run(f"init --first-start --state state/aurora-{name}")
        faucet = re.search(r"smttest1\w+", home.run("faucet --new faucet.key"))[0]
        home.configure("aurora-faucet", "aurora", 19510, faucet_key="faucet.key")
        # Making a key takes minutes, so this one is from the genesis of another test.
        other = json.loads((ROOT / "node/explorer/test/own-key.json").read_text())[
            "smt_getGenesis"
        ]["result"]
        (home / "proof.vk").write_bytes(bytes.fromhex(other["file"])[11:307])
        description = [
            'name = "aurora"\nkind = "test"\nshards = 1\nreplicas = 3\nverifying_key = "proof.vk"',
            f"operators = {json.dumps([f'{name}.operator' for name in OPERATORS])}",
            f'faucet = {{ account = "{faucet}", balance = 1_000_000_000_000 }}\n',
        ]
        home.write("aurora.toml", "\n".join(description))
        self.facts["aurora"] = re.search(
            "[0-9a-f]{64}", home.run("genesis build aurora.toml --out aurora")
        )[0]
        home.start("aurora-*")
        home.run(
            f"network add aurora {home.url('aurora-faucet')} --genesis-hash {self.facts['aurora']}"
        )
        home.run("wallet faucet alice --network aurora")
        self.note("wallet balance alice --network aurora")
        home.kill_all()

    def start_three_shards(self):
        """A development network, because its proving keys can be derived instead of kept."""
        home = self.home
        accounts = " ".join(
            f"--account {self.facts[name]}=1000000"
            for name in ["alice", "owner", *clients.LANGUAGES]
        )
        made = home.run(
            f"genesis --out net --seed 1 --public-limits --fee 1 --unit-price 100 --host {home.host} --base-port 19400 {accounts}"
        )
        self.facts["genesis"] = re.search("[0-9a-f]{64}", made)[0]
        for index, keys in enumerate(sorted(home.folder.glob("net/keys/?-?.key"))):
            archive = {"archive": "archive"} if keys.stem == "0-0" else {}
            home.configure(
                keys.stem, "net", 19400 + 2 * index, keys=f"net/keys/{keys.name}", **archive
            )
            home.run(f"init --first-start --state state/{keys.stem}")
        home.run("init --state state/follower")
        home.start("?-?")
        home.run(
            f"network add net {home.url('0-0')} --genesis-hash {self.facts['genesis']} --default"
        )

    def change_a_seat(self):
        """Stores, snapshot and receipt then contain a hand-over."""
        home = self.home
        home.run("seat request --genesis net/genesis.bin --seat 0-2 --out next.key")
        home.stop("0-2")
        home.configure("0-2", "net", 19404, keys="net/keys/0-2.key", next_keys="next.key")
        home.start("0-2")
        for name in ["0-0", "0-1"]:
            home.run(f"seat approve next.request --state state/{name} --yes")

        def is_done():
            assert "done: seat" in (status := home.run("status --seats --state state/0-2")), status

        eventually(is_done)
        home.configure("0-2", "net", 19404, keys="next.key")
        home.run("seat request --genesis net/genesis.bin --seat 0-1 --out spare.key")

    def use_objects(self):
        home, facts = self.home, self.facts
        for name in ["jobs", "trader"]:
            shutil.copy(self.programs / f"{name}.wasm", home.folder)
            facts[name] = home.ask(f"object publish {name}.wasm --yes --key-file owner.key")[
                "object"
            ]
        added = home.ask(f"object call {facts['jobs']} add 0 5 3 --key-file owner.key")
        facts["replay"] = home.ask(f"object replay {facts['jobs']} {added['ordinal']}")
        for call in [
            f"{facts['jobs']} remove 2",
            f"{facts['trader']} plan {(BEGIN + DAY) * 1000} 1 0",
        ]:
            home.run(f"object call {call} --key-file owner.key")
        home.run(f"wallet send --key-file owner.key --to {facts['trader']} --amount 100")
        self.note(f"object state {facts['jobs']}", f"object logs {facts['jobs']} --since 0 --once")

    def pay_privately(self):
        home = self.home
        home.run("wallet pool create --yes --key-file owner.key")
        home.run("wallet shield --from alice --amount 1000")
        self.facts["private"] = home.run("wallet private-address bob").strip()
        self.facts["private_id"] = id = home.ask("wallet new-id")["request_id"]
        home.run(f"wallet send --from alice --to {self.facts['private']} --amount 250 --id {id}")
        home.run("wallet viewing-key bob --out bob.view")
        self.note("wallet history --private --viewing-key bob.view")

    def pay(self):
        home, facts = self.home, self.facts
        facts["request_id"] = id = home.ask("wallet new-id")["request_id"]
        payment = home.ask(
            f"wallet send --from alice --to {facts['bob']} --amount 250 --memo tea --id {id}"
        )
        facts["payment"] = payment["id"]
        home.run(f"wallet receipt {payment['id']} --out receipt")
        for language in clients.LANGUAGES:
            _, facts["payments"][language] = clients.use(home, facts, language, id)
        home.run(f"wallet send --key-file owner.key --to {facts['bob']} --amount 1 --wait credited")
        home.run(f"wallet sign --from bob --to {facts['alice']} --amount 5 --seq 0 --out signed")
        self.note("verify receipt")

    def prove(self):
        home, facts = self.home, self.facts
        home.run(
            f"prove --rpc {home.url('0-0')} --circuits {shlex.quote(str(self.circuits))} --threads 0 --count 1",
            timeout=None,
        )
        key = home.ask(f"object state {facts['jobs']}")[0]["key"]
        subjects = {
            "account": "bob",
            "payment": facts["payment"],
            "object": f"{facts['jobs']} --key-hex {key}",
        }
        for kind, subject in subjects.items():
            eventually(lambda: home.run(f"light fetch --{kind} {subject} --out {kind}.proof"))
            self.note(f"light verify {kind}.proof")

    def stop(self):
        """Replica 0 of each shard stops cleanly, and the others crash."""
        home = self.home
        self.note(
            "wallet balance",
            "wallet history alice",
            "wallet history bob",
            f"wallet receipt {self.facts['payment']}",
        )
        for shard in range(3):
            home.stop(f"{shard}-0")
        home.kill_all()
        home.run(
            "db export snapshot --genesis net/genesis.bin --state state/0-0 --keys net/keys/0-0.key"
        )
        pinned = f"--genesis-hash {self.facts['genesis']}"
        home.run(f"archive statement archive {self.facts['alice']} --out statement {pinned}")
        home.run(f"archive receipt archive {self.facts['payment']} --out history-receipt {pinned}")
        self.note(f"archive verify-statement statement {pinned}", "verify history-receipt")
        home.write("facts.json", json.dumps(self.facts, indent=1))

    STEPS = [
        set_the_clock_back,
        make_keys,
        found_a_test_network,
        start_three_shards,
        change_a_seat,
        use_objects,
        pay_privately,
        pay,
        prove,
        stop,
    ]


def kept(entry):
    """Leaves out the nodes' output, RocksDB's diagnostics and the clock's library."""
    if re.fullmatch(r"\./[^/]*\.(log|so)|.*/LOG[^/]*", entry.name):
        return None
    entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", BEGIN
    return entry


def keep_messages(folder):
    """Copies the fuzzer's valid messages between nodes, for `node/tests/fuzz/tests/short.rs`."""
    folder.mkdir(parents=True, exist_ok=True)
    for name in ["message", "hierarchy"]:
        seeds, _ = (ROOT / "node/tests/fuzz/corpus" / name).read_text().split("# found")
        (folder / name).write_text(seeds)


def main(programs, circuits):
    with tempfile.TemporaryDirectory() as folder:
        home = Home(folder)
        version = home.run("--version").split()[1]
        archive = HERE / f"{version}.tar.xz"
        if archive.exists():
            sys.exit(
                f"{archive} exists, and a release's data never changes. Raise the version in Cargo.toml first."
            )
        recording = Recording(home, programs, circuits)
        try:
            for step in Recording.STEPS:
                print(step.__name__.replace("_", " "), flush=True)
                step(recording)
        finally:
            home.kill_all()
        with tarfile.open(archive, "x:xz") as tar:
            tar.add(folder, ".", filter=kept)
    keep_messages(HERE / "messages" / version)
    print(f"{archive} has {archive.stat().st_size:,} bytes")


if __name__ == "__main__":
    main(*(Path(path).resolve() for path in sys.argv[1:]))
