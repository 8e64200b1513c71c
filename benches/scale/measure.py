"""The measurements behind the table. Each takes the folder of the programs and returns its part of figures.json."""

import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

#: Shards, and an epoch in seconds with which two cores carry them.
IDLE_NETWORKS = {3: 1, 9: 2, 27: 8}
FOUNDED_LEVELS = (1, 6, 9)
SIMULATED_LEVELS = 6
PATIENCE_SECONDS = 120

_opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def simulator(programs):
    """Fails unless the traffic agrees with its formula, and the honest replicas agree on the root."""
    say(f"simulating up to {3**SIMULATED_LEVELS} shards")
    lines = subprocess.check_output([programs / "smt-sim", "scale", str(SIMULATED_LEVELS)], text=True)
    rows = {row.pop("shards"): row for row in map(json.loads, lines.splitlines())}
    for shards, row in rows.items():
        for name, ratio_max in ("healthy", 1.5), ("troubled", 3):
            if (run := row[name]) and not (0.8 <= run["bytes"] / row["formula"] <= ratio_max and run["same"] >= 95):
                sys.exit(f"the {name} hierarchy of {shards} shards misses its bounds: {row}")
    return rows


def idle(programs):
    return {shards: _idle(programs, shards, epoch_s) for shards, epoch_s in IDLE_NETWORKS.items()}


def start(programs):
    return {3**level: _start(programs, level) for level in FOUNDED_LEVELS}


def _idle(programs, shards, epoch_s):
    """What a replica of a whole network without payments receives and computes in an epoch."""
    say(f"running {shards} shards with epochs of {epoch_s} s")
    flags = ["--shards", shards, "--epoch-ms", 1000 * epoch_s, "--rpc-port", 0, "--json"]
    with running(programs / "smt-node", "dev", *flags) as process:
        urls = [endpoint["url"] for endpoint in ready(process)["rpc"]]
        sample, epochs = urls[:: 1 + len(urls) // 20], max(4, 20 // epoch_s)
        # Both readings are taken late in an epoch, when its work is done.
        time.sleep(2.9 * epoch_s - time.time() % epoch_s)
        began, received, cpu_s = time.time(), sum(map(received_bytes, sample)), usage(process)["cpu_s"]
        time.sleep(max(0, began + epochs * epoch_s - time.time()))
        used = usage(process)
        received = sum(map(received_bytes, sample)) - received
        if call(urls[0], "smt_getGlobalCut")["open"]:
            sys.exit(f"this machine does not keep up with {shards} shards")
    cpu_ms = 1000 * (used["cpu_s"] - cpu_s) / len(urls) / epochs
    return {"epoch_s": epoch_s, "bytes": received // len(sample) // epochs, "cpu_ms": round(cpu_ms, 1)}


def _start(programs, level):
    """Founds a network, starts one committee, and has its faucet pay."""
    say(f"founding {3**level} shards")
    node, shard = programs / "smt-node", ".".join("0" * level)
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        genesis, book, before = Path(folder, "genesis.bin"), Path(folder, "network.toml"), sum(os.times()[2:4])
        subprocess.check_output([node, "genesis", "--seed", "1", "--shards", str(3**level), "--base-port", "19400", "--out", folder])
        found = {"founding_cpu_s": round(sum(os.times()[2:4]) - before, 1)}
        found |= {"genesis_bytes": genesis.stat().st_size, "book_bytes": book.stat().st_size}
        run = [node, "run", "--genesis", genesis, "--address-book", book]
        seats = (["--keys", f"{folder}/keys/{shard}-{index}.key", "--state", f"{folder}/{index}"] for index in range(3))
        first, *_ = [stack.enter_context(running(*run, *seat)) for seat in seats]
        url = ready(first)["rpc"]
        found["start_cpu_s"] = usage(first)["cpu_s"]
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (info := call(url, "smt_nodeInfo"))["readiness"] != "ready":
            if time.monotonic() > deadline:
                sys.exit(f"the committee is not ready: {info['readiness_reasons']}")
            time.sleep(0.5)
        call(url, "smt_faucet", address=info["object"], wait="final")
        return found | usage(first) | {"partners": len(call(url, "smt_getPeers")["peers"])}


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen([*map(str, command), "--log", "error"], stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


def ready(process):
    return json.loads(process.stdout.readline().removeprefix("ready ") or sys.exit("the node has not started"))


def usage(process):
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return {
        "cpu_s": (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"),
        "threads": int(fields[17]),
        "memory_bytes": int(fields[21]) * os.sysconf("SC_PAGE_SIZE"),
        "files": len(os.listdir(f"/proc/{process.pid}/fd")),
    }


def call(url, method, **params):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    reply = json.load(_opener.open(request, timeout=PATIENCE_SECONDS))
    return reply["result"] if "result" in reply else sys.exit(f"{method}: {reply['error']['message']}")


def received_bytes(url):
    metrics = _opener.open(f"{url}/metrics", timeout=PATIENCE_SECONDS).read().decode()
    return int(float(re.search(r'^smt_network_bytes_total\{.*"received".*\} (\S+)', metrics, re.MULTILINE)[1]))


def say(text):
    print(f"{text} ...", file=sys.stderr)
