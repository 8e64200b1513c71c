"""Rehearses the ceremony for a proof's key that docs/operate/proof-keys.md describes.

    scripts/test ceremony           with the tests' small circuit, in about 20 seconds
    scripts/test ceremony --pool    also for the shielded pool, as in docs/operate/pool.md
    scripts/test ceremony --write   renews the ceremony in zk/tests/ceremony

Step and Join each need a ceremony of their own, with the same commands.

Checks that

1. snarkjs verifies the key and refuses an altered one, and smt-node imports the key and refuses
   those without a secret;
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
SNARKJS = "snarkjs@0.7.6"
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


def hold(folder, circuit, phase1):
    """A ceremony; its last file."""
    at = lambda step: folder / f"{step}.zkey"
    snarkjs("groth16", "setup", circuit, phase1, at(0))
    snarkjs("zkey", "contribute", at(0), at(1), "--name=Ada", "-e=not a secret")
    snarkjs("zkey", "contribute", at(1), at(2), "--name=Emmy", "-e=not a secret")
    snarkjs("zkey", "beacon", at(2), at(3), "00ff" * 16, 10)
    printed = snarkjs("zkey", "verify", circuit, phase1, at(3))
    assert all(word in printed for word in ("Ada", "Emmy", "ZKey Ok!")), printed
    say(f"{circuit.name}: snarkjs has verified the ceremony")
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


def imports_only_secret_keys(folder, key):
    """smt-node refuses the keys of ceremonies that are valid, but to which nobody gave a secret."""
    circuit = ("--circuits", folder, "--name", "triangle-4")
    assert smt("import", key, *circuit)["trust"] == "ceremony"
    snarkjs("zkey", "beacon", folder / "0.zkey", folder / "beacon.zkey", "00ff" * 16, 10)
    for name in ("0.zkey", "beacon.zkey", "development.zkey"):
        refusal = smt("import", folder / name, *circuit, fails=True)
        assert "forge" in str(refusal), refusal


def detects_altered_key(folder, circuit, phase1, key):
    """snarkjs refuses the key if its delta is reset to that of the first contributor."""
    # In the file, delta in G1 and G2 follows the headers, the moduli, alpha, beta and gamma.
    delta = slice(508, 700)
    altered = bytearray(key.read_bytes())
    altered[delta] = (folder / "1.zkey").read_bytes()[delta]
    (folder / "altered.zkey").write_bytes(altered)
    printed = snarkjs("zkey", "verify", circuit, phase1, folder / "altered.zkey", fails=True)
    assert "Invalid delta" in printed, printed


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
    smt("export", circuit, "--circuits", VECTORS, "--name", "transfer-16")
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
        wallet(alice, f"send --to {wallet(bob, 'private-address')['address']} --amount {amount}")
        paid = wallet(bob, "unshield --to own --amount all")
        assert int(paid["amount"]) + int(paid["fee"]) == amount, paid
    say("a pool of value with that key has taken a deposit, a private payment and a withdrawal")


def write(folder):
    vectors = ROOT / "zk/tests/ceremony"
    circuit, phase1 = VECTORS / "triangle-4.r1cs", first_phase(folder)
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

        imports_only_secret_keys(folder, key)
        detects_altered_key(folder, circuit, phase1, key)
        if options.pool:
            pool = folder / "pool"
            pool.mkdir()
            pays_in_private(pool, pool_key(pool))
        say("all checks passed")
    finally:
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()
