"""OpenRPC's own generator makes a client from a node's document, which compiles and works.

  scripts/test openrpc

It installs the generator and the client's libraries with npm.
"""

import json
import subprocess
import tempfile
from pathlib import Path

from .launcher import Process, exit_on_signals, program, request, run, smt

GENERATOR = "@open-rpc/generator@2.1.1"

USE = """
import assert from "node:assert/strict";
import Client from "./build/index.js";

const [url, payment] = process.argv.slice(2);
const { hostname: host, port } = new URL(url);
const client = new Client({ transport: { type: "http", host, port } });
assert.equal((await client.smt_submitTransaction(payment, "snapshotted", 30000)).shard, "root");
assert.equal((await client.smt_getAccount("dev1")).balance, "1000000005");
assert.ok((await client.smt_getAccountHistory("dev1", undefined, undefined, 1)).entries);
await assert.rejects(client.smt_getAccount("nobody"), (error) => error.data.kind === "bad_address");

// This reads a missing key of the table, by position and then by the document's names.
const params = { object: (await client.smt_nodeInfo()).object, method: 4, args: "816161" };
assert.equal((await client.smt_readObject(...Object.values(params))).answer, "f6");
assert.equal((await client.rpc.request({ method: "smt_readObject", params })).answer, "f6");
"""


def main(folder):
    flags = "--json --shards 1 --replicas 4 --prove=false --rpc-port 0 --state".split()
    with Process(program(), "dev", *flags, folder / "net", stdout=subprocess.PIPE) as network:
        url = json.loads(network.stdout.readline())["rpc"][0]["url"]
        (folder / "openrpc.json").write_text(request(url, "/openrpc.json")[1])
        generate = "generate -t client -l typescript -n smt -d openrpc.json -o .".split()
        run("npx", "--yes", GENERATOR, *generate, cwd=folder)
        client = folder / "client/typescript"
        run("npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", cwd=client)
        run("node_modules/.bin/tsc", cwd=client)
        sign = "wallet sign --from dev0 --to dev1 --amount 5 --seq 0".split()
        payment = smt(*sign, "--rpc", url, "--wallet-dir", folder / "wallet")
        (client / "use.js").write_text(USE)
        run("node", "use.js", url, payment, cwd=client)


if __name__ == "__main__":
    exit_on_signals()
    with tempfile.TemporaryDirectory() as name:
        main(Path(name))
