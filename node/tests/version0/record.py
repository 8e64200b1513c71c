#!/usr/bin/env python3
"""Shows how recorded.tar.xz was made. Never record it again: its value is that it stays.

    record.py CHECKOUT FOLDER

CHECKOUT has commit 9393678b with its target/debug/smt-node, and FOLDER must not exist. That program
founds three test networks, as its own guides describe:

| folder | network |
| --- | --- |
| first | three shards with objects and a pool, killed with payments, messages and calls under way |
| second | the old program's own restart of the first. Its answers are those in facts.json |
| unused | one shard, whose pool is named but not created |
"""

import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

CHECKOUT, FOLDER = (Path(path).resolve() for path in sys.argv[1:])
PROGRAM = CHECKOUT / "target/debug/smt-node"
running = []
facts = {}


def run(line):
    print("$", line, flush=True)
    done = subprocess.run([PROGRAM, *line.split()], check=False, stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stdout
    return done.stdout


def ask(line):
    return json.loads(run(f"{line} --json"))


def eventually(attempt):
    for _ in range(600):
        try:
            return attempt()
        except AssertionError:
            time.sleep(0.5)
    return attempt()


def found(name, port, shards, replicas, rest, sources=""):
    """Builds and starts a network. Its replica number n has the port `port + 2 * n`."""
    seats = shards * replicas
    run(f"genesis operator ada --address 127.0.0.1:{port} --seats {seats} --out {name}")
    Path(f"{name}/net.toml").write_text(
        f'name = "{name}"\nkind = "test"\nshards = {shards}\nreplicas = {replicas}\n'
        f'operators = ["ada.operator"]\n{rest}\n[limits]\nfee = 1\nunit_price = 100\n'
    )
    built = run(f"genesis build {name}/net.toml --out {name}/net {sources}")
    facts[name] = re.search("[0-9a-f]{64}", built)[0]
    endpoints = {}
    for shard, seat, at, keys in re.findall(
        r"^(\w+)-(\d) .*/tcp/(\d+) +ada +(\S+)", built, re.MULTILINE
    ):
        state = f"{name}/state/{shard}-{seat}"
        run(f"init --first-start --state {state}")
        line = f"run --genesis {name}/net/genesis.bin --address-book {name}/net/network.toml"
        line += f" --keys {name}/keys/{keys} --state {state} --retain-bytes 64GiB"
        line += " --archive archive" * (state == "first/state/1-0")
        with open(f"{state}.log", "w") as log:
            running.append(subprocess.Popen([PROGRAM, *line.split()], stdout=log, stderr=log))
        endpoints.setdefault(shard, f"http://127.0.0.1:{int(at) + 1}")
    for state in Path(name).glob("state/*/"):
        eventually(lambda state=state: run(f"status --state {state}"))
    return list(endpoints.values())


def kill():
    for process in running:
        process.kill()
    while running:
        running.pop().wait()


def export(name):
    kill()
    states = " ".join(map(str, Path(name).glob("state/*/")))
    run(f"genesis export --genesis {name}/net/genesis.bin --state {states} --out {name}/exports")


def next_cut(shard):
    def epoch():
        return ask(f"status --state first/state/{shard}-0")["info"]["epoch"]

    before = epoch()
    while epoch() == before:
        time.sleep(0.05)


def publish(name, module, url, arguments=""):
    line = f"object publish {module}.wasm {arguments} --rpc {url} --from alice --yes"
    facts[name] = ask(line)["object"]


def call(name, words):
    return ask(f"object call {facts[name]} {words} --from alice")


def use_first_network(key):
    alice, bob = facts["alice"], facts["bob"]
    accounts = f'[accounts]\n"{alice}" = 1_000_000_000\n"{facts["carol"]}" = 1_000'
    urls = found("first", 21400, 3, 4, f'epoch_ms = 5000\npool_key = "../{key}"\n{accounts}')
    run(f"network add aurora {urls[0]} --genesis-hash {facts['first']}")
    run(f"wallet pool create {key} --from alice --yes")
    run("wallet shield --from alice --amount 1000 --timeout 300")
    facts["private"] = run("wallet private address bob").strip()
    run(f"wallet send --from alice --to {facts['private']} --amount 250 --timeout 300")
    publish("jobs", "jobs", urls[1])
    publish("owned", "jobs", urls[1])
    publish("token", "token", urls[1], "Gold 5000")
    publish("trader", "trader", urls[1])
    publish("partner", "trader", urls[2])
    call("jobs", "add 0 5 3")
    call("token", f"transfer {bob} 700")
    run(f"object hand-over {facts['owned']} {facts['trader']} --rpc {urls[1]} --from alice --yes")
    run(f"wallet send --from alice --to {facts['trader']} --amount 100")
    paid = ask("wallet send --from alice --to bob --amount 40 --wait credited")["id"]
    run(f"wallet receipt {paid} --out receipt")
    pinned = f"--genesis-hash {facts['first']}"
    eventually(lambda: run(f"archive receipt archive {paid} {pinned} --out history-receipt"))
    run(f"archive statement archive {alice} {pinned} --out statement")
    run("wallet sign --from carol --to bob --amount 11 --seq 0 --out signed")

    # The next cut sends a payment and a message, which the other shard has no time to receive.
    next_cut(1)
    run("wallet send --from alice --to bob --amount 300")
    call("trader", f"offer {facts['partner']} 7 0 0")
    call("trader", f"plan {int(time.time() * 1000) + 15_000} 2 0")
    next_cut(1)
    # These two are final, and in no cut.
    facts["last_payment"] = ask("wallet send --from alice --to bob --amount 5")["id"]
    facts["last_call"] = call("jobs", "add 5 7 3")["id"]
    export("first")


def note_answers_of_second_network():
    rest = f'verifying_key = "../proof.vk"\n[restart]\ncontinues = "{facts["first"]}"'
    urls = found("second", 21500, 3, 3, rest, "--from first/exports")
    os.environ["SMT_WALLET_DIR"] = shutil.copytree("wallet", "second/wallet")
    run(f"network add aurora {urls[0]} --genesis-hash {facts['second']}")

    def has_settled():
        counts, _ = call("trader", "counts")["answer"]
        assert counts["rung"] == 2, counts

    eventually(has_settled)
    time.sleep(10)
    facts["balances"] = {
        name: ask(f"wallet balance {facts[name]}")["accounts"][0]["balance"]
        for name in ["alice", "bob", "carol", "trader", "partner"]
    }
    questions = [("trader", "counts"), ("partner", "counts"), ("token", "about")]
    questions += [("token", f"balance {facts[name]}") for name in ["alice", "bob"]]
    facts["answers"] = {
        f"{facts[name]} {words}": call(name, words)["answer"] for name, words in questions
    }
    rows = run(f"object state {facts['jobs']} --json").splitlines()
    facts["jobs_state"] = [json.loads(row) for row in rows]
    facts["notes"] = {
        name: ask(f"wallet private balance {name}")["balance"] for name in ["alice", "bob"]
    }
    export("second")


def main():
    FOLDER.mkdir()
    os.chdir(FOLDER)
    os.umask(0o077)
    os.environ |= {"SMT_WALLET_DIR": "wallet", "SMT_PASSPHRASE_FILE": "passphrase"}
    Path("passphrase").write_text("correct horse battery staple\n")
    earlier = CHECKOUT / "node/tests/system/releases/0.1.0.tar.xz"
    subprocess.run(["tar", "xf", earlier, "./jobs.wasm", "./trader.wasm", "./proof.vk"], check=True)
    run(f"object build {CHECKOUT}/sdk/examples/token --out token.wasm")
    run("wallet pool make-key --out .")
    (key,) = Path().glob("transfer-16-*.key")
    for name, shard in [("carol", 0), ("alice", 1), ("bob", 2)]:
        line = f"wallet new --name {name} --shard {shard} --kind test --phrase-out {name}.phrase"
        facts[name] = ask(line)["address"]
    use_first_network(key)
    note_answers_of_second_network()
    found("unused", 21600, 1, 3, f'pool_key = "../{key}"\n[accounts]\n"{facts["alice"]}" = 1000000')
    export("unused")
    Path("facts.json").write_text(json.dumps(facts, indent=1))
    kept = "facts.json passphrase bob.phrase wallet signed receipt history-receipt statement"
    kept += " archive first/exports second/exports unused/exports"
    # A large dictionary stores the pool's proving key only once.
    tar = "tar -c --sort=name --owner=0 --group=0 --numeric-owner --exclude=proving.key"
    subprocess.run(f"{tar} {kept} | xz -9 >recorded.tar.xz", shell=True, check=True)


try:
    main()
finally:
    kill()
