"""Rehearses the ceremony for a proof's key that docs/operate/proof-keys.md describes: snarkjs holds it, smt-node verifies it.

    scripts/test ceremony             with the tests' small circuit; some 20 seconds
    scripts/test ceremony --large     also with one of 2^15 rows, from where on snarkjs hashes circuits in parts: some minutes
    scripts/test ceremony --pool      also for the shielded pool, as in docs/operate/pool.md: some minutes
    scripts/test ceremony --write     makes the first phase and the ceremony in zk/tests/ceremony anew: the hashes in
                                      zk/src/ceremony/tests.rs change with them

Step and Join each need a ceremony of their own, with the same commands.

Checks that

1. smt-node accepts the key, lists the same contributions, and refuses a file with one taken out;
2. snarkjs proves under the key, and under a development key that smt-node exports;
3. with --pool: a network of value names the key in its genesis, a user creates the pool, and money goes in,
   to another wallet, and out.

Needs npm, which fetches snarkjs.
"""

import argparse
import contextlib
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from . import launcher
from .launcher import HOST, ROOT, TARGET

VECTORS = ROOT / "circuits" / "vectors"
SNARKJS = "snarkjs@0.7.5"
FIELD = 21888242871839275222246405745257275088548364400416034343698204186575808495617


def say(text):
    print(text, file=sys.stderr, flush=True)


def snarkjs(*args, fails=False):
    """Runs snarkjs, which has to succeed (or, with `fails`, not to); what it said."""
    return launcher.run(TARGET / "ceremony/node_modules/.bin/snarkjs", *args, fails=fails)


def smt(*args, fails=False):
    """The same for smt-node zk; its JSON answer."""
    return json.loads(launcher.smt("zk", "--json", *args, fails=fails))


def first_phase(folder):
    snarkjs("powersoftau", "new", "bn128", 6, folder / "0.ptau")
    snarkjs(
        "powersoftau",
        "contribute",
        folder / "0.ptau",
        folder / "1.ptau",
        "--name=first",
        "-e=not a secret",
    )
    snarkjs("powersoftau", "beacon", folder / "1.ptau", folder / "2.ptau", "0102030405060708", 10)
    snarkjs("powersoftau", "prepare", "phase2", folder / "2.ptau", folder / "phase1.ptau")
    return folder / "phase1.ptau"


def quick_first_phase(folder, power):
    """A first phase from known secrets, because snarkjs is too slow to prepare a large one."""
    say(f"making a first phase for 2^{power} rows")
    subprocess.run(
        [
            "node",
            Path(__file__).with_name("first_phase.mjs"),
            TARGET / "ceremony",
            str(power),
            folder / "phase1.ptau",
        ],
        check=True,
    )
    return folder / "phase1.ptau"


def squares(file, rows):
    """A circuit of this many rows: its public input is squared again and again."""
    number = lambda value, size: value.to_bytes(size, "little")
    form = lambda factor, wire: number(1, 4) + number(wire, 4) + number(factor, 32)
    content = b"".join(form(1, row) + form(1, row) + form(1, row + 1) for row in range(1, rows + 1))
    wires = rows + 2
    header = (
        number(32, 4)
        + number(FIELD, 32)
        + b"".join(number(count, 4) for count in (wires, 0, 1, 0))
        + number(wires, 8)
        + number(rows, 4)
    )
    labels = b"".join(number(wire, 8) for wire in range(wires))
    sections = b"".join(
        number(kind, 4) + number(len(part), 8) + part
        for kind, part in ((1, header), (2, content), (3, labels))
    )
    file.write_bytes(b"r1cs" + number(1, 4) + number(3, 4) + sections)


def hold(folder, circuit, phase1):
    """A ceremony; its last file."""
    at = lambda step: folder / f"{step}.zkey"
    snarkjs("groth16", "setup", circuit, phase1, at(0))
    snarkjs("zkey", "contribute", at(0), at(1), "--name=Ada", "-e=not a secret")
    snarkjs("zkey", "contribute", at(1), at(2), "--name=Emmy", "-e=not a secret")
    snarkjs("zkey", "beacon", at(2), at(3), "00ff" * 16, 10)
    shown = smt("verify-setup", at(3), "--circuit", circuit, "--ptau", phase1)["contributions"]
    assert [one.get("name") for one in shown] == ["Ada", "Emmy", None], shown
    said = "".join(snarkjs("zkey", "verify", circuit, phase1, at(3)).split())
    assert all(one["hash"] in said for one in shown), said
    say(f"{circuit.name}: snarkjs and smt-node agree on the ceremony")
    return at(3)


def proves(folder, key):
    """snarkjs makes a proof under this key, and verifies it."""
    numbers = {"sent": [3, 15, 0, 1, 8, 7], "received": [0, 8, 3, 7, 15, 1]}
    (folder / "input.json").write_text(json.dumps(numbers))
    snarkjs(
        "wtns",
        "calculate",
        VECTORS / "triangle-4.wasm",
        folder / "input.json",
        folder / "witness.wtns",
    )
    snarkjs(
        "groth16",
        "prove",
        key,
        folder / "witness.wtns",
        folder / "proof.json",
        folder / "public.json",
    )
    snarkjs("zkey", "export", "verificationkey", key, folder / "key.json")
    snarkjs("groth16", "verify", folder / "key.json", folder / "public.json", folder / "proof.json")


def run(folder, line):
    """Runs smt-node in this folder; what it printed. The folder has the wallet and its passphrase."""
    return launcher.smt(
        *line.split(),
        cwd=folder,
        env=launcher.environment(SMT_WALLET_DIR="wallet", SMT_PASSPHRASE_FILE="pass"),
    )


def new_wallet(folder):
    """Its key's address."""
    folder.mkdir()
    (folder / "pass").touch(0o600)
    (folder / "pass").write_text("not a secret")
    return json.loads(run(folder, "wallet --json new --name own --kind value --phrase-out phrase"))[
        "address"
    ]


@contextlib.contextmanager
def network_of_value(folder, owner, key):
    """Runs three replicas, with all money in one account and this key for the pool. Yields an endpoint and the genesis hash."""
    operators = ["ada", "bob", "eve"]
    # Each replica serves JSON-RPC on the port after that of its address.
    ports = launcher.reserve_ports(2 * len(operators))
    url = f"http://{HOST}:{ports[1]}"
    for name, port in zip(operators, ports[::2]):
        run(folder, f"genesis operator {name} --address {HOST}:{port} --seats 1")
    (folder / "net.toml").write_text(f"""
        name = "net"
        kind = "value"
        shards = 1
        replicas = 3
        operators = {[f"{name}.operator" for name in operators]}
        pool_key = "{key}"
        fee_accounts = ["{owner}"]
        accounts = {{ {owner} = {10**15} }}
    """)
    genesis = re.search("genesis +([0-9a-f]{64})", run(folder, "genesis build net.toml --out net"))[
        1
    ]
    with contextlib.ExitStack() as replicas:
        for keys in (folder / "keys").glob("*.key"):
            run(folder, f"init --first-start --state {keys.stem}")
            line = f"run --genesis net/genesis.bin --address-book net/network.toml --keys keys/{keys.name} --state {keys.stem} --log warn"
            replicas.enter_context(
                launcher.start(*line.split(), cwd=folder, stdout=subprocess.DEVNULL)
            )
        launcher.wait_until_ready(url)
        yield url, genesis


def pool_key(folder):
    """Holds the ceremony for a pool; the name of the proving key's file."""
    circuit, phase1 = folder / "transfer-16.r1cs", quick_first_phase(folder, 14)
    smt("circuit", circuit, "--circuits", VECTORS, "--name", "transfer-16")
    say("holding the pool's ceremony")
    return Path(
        smt("import", hold(folder, circuit, phase1), "--circuits", folder, "--name", "transfer-16")[
            "proving_key"
        ]
    ).name


def pays_in_private(folder, key):
    """Alice creates the network's pool with this key, and pays Bob in it. Bob gets the key from the pool."""
    alice, bob = folder / "alice", folder / "bob"
    owner, _ = new_wallet(alice), new_wallet(bob)
    with network_of_value(folder, owner, key) as (url, genesis):
        wallet = lambda user, line: json.loads(run(user, f"wallet --json --rpc {url} {line}"))
        for user in (alice, bob):
            wallet(user, f"genesis --hash {genesis}")
        pool = wallet(alice, f"pool create ../{key} --yes")
        assert pool["key"] == "ceremony", pool
        amount = int(pool["least_deposit"])
        wallet(alice, f"shield --amount {10 * amount}")
        wallet(alice, f"send --to {wallet(bob, 'private address')['address']} --amount {amount}")
        paid = wallet(bob, "unshield --to own --amount all")
        assert int(paid["amount"]) + int(paid["fee"]) == amount, paid
    say("a pool of value with that key has taken a deposit, a private payment and a withdrawal")


def write(folder):
    vectors = ROOT / "zk/tests/ceremony"
    shutil.copy(first_phase(folder), vectors / "phase1.ptau")
    circuit, phase1 = VECTORS / "triangle-4.r1cs", vectors / "phase1.ptau"
    snarkjs("groth16", "setup", circuit, phase1, folder / "0.zkey")
    snarkjs(
        "zkey", "contribute", folder / "0.zkey", folder / "1.zkey", "--name=Ada", "-e=not a secret"
    )
    snarkjs("zkey", "beacon", folder / "1.zkey", vectors / "triangle-4.zkey", "00ff10", 10)
    say(snarkjs("zkey", "verify", circuit, phase1, vectors / "triangle-4.zkey"))


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/test ceremony",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("--large", action="store_true")
    parser.add_argument("--pool", action="store_true")
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    launcher.exit_on_signals()
    if not shutil.which("npm"):
        sys.exit("no npm to fetch snarkjs with")
    if not (TARGET / "ceremony/node_modules/.bin/snarkjs").exists():
        command = [
            "npm",
            "install",
            "--prefix",
            TARGET / "ceremony",
            "--no-audit",
            "--no-fund",
            "--ignore-scripts",
            SNARKJS,
        ]
        subprocess.run(command, check=True, stdout=sys.stderr)
    folder = Path(tempfile.mkdtemp(prefix="smt-ceremony-"))
    try:
        if options.write:
            return write(folder)
        circuit, phase1 = VECTORS / "triangle-4.r1cs", first_phase(folder)
        key = hold(folder, circuit, phase1)
        proves(folder, key)

        for name in ("triangle-4.r1cs", "triangle-4.wasm"):
            shutil.copy(VECTORS / name, folder)
        smt("export", folder / "development.zkey", "--circuits", folder, "--name", "triangle-4")
        proves(folder, folder / "development.zkey")
        say("snarkjs proves under that key, and under an exported development key")

        # Its number of contributions stands behind the circuit's hash, the last section's first 64 bytes.
        circuit_hash = bytes.fromhex(
            smt("verify-setup", key, "--circuit", circuit, "--ptau", phase1)["circuit"]
        )
        cut = bytearray(key.read_bytes())
        cut[cut.index(circuit_hash) + 64] -= 1
        (folder / "cut.zkey").write_bytes(cut)
        smt("verify-setup", folder / "cut.zkey", "--circuit", circuit, "--ptau", phase1, fails=True)
        if options.large:
            large = folder / "large"
            large.mkdir()
            squares(large / "squares.r1cs", (1 << 15) - 2)
            hold(large, large / "squares.r1cs", quick_first_phase(large, 16))
        if options.pool:
            pool = folder / "pool"
            pool.mkdir()
            pays_in_private(pool, pool_key(pool))
        say("all checks passed")
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
