"""The measurements behind the table. Each returns its part of figures.json. smt-sim has to lie
beside the program that SMT_NODE names."""

import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from system import launcher

#: Shards, and an epoch in seconds with which two cores carry them.
IDLE_NETWORKS = {3: 1, 9: 2, 27: 8}
FOUNDED_LEVELS = (1, 6, 9)
SIMULATED_LEVELS = 6


def simulator():
    """Fails unless the traffic agrees with its formula, and the honest replicas agree on the
    root."""
    say(f"simulating up to {3**SIMULATED_LEVELS} shards")
    lines = subprocess.check_output(
        [launcher.program().with_name("smt-sim"), "scale", str(SIMULATED_LEVELS)], text=True
    )
    rows = {row.pop("shards"): row for row in map(json.loads, lines.splitlines())}
    for shards, row in rows.items():
        for name, ratio_max in ("healthy", 1.5), ("troubled", 3):
            if (run := row[name]) and not (
                0.8 <= run["bytes"] / row["formula"] <= ratio_max and run["same"] >= 95
            ):
                sys.exit(f"the {name} hierarchy of {shards} shards misses its bounds: {row}")
    return rows


def idle():
    return {shards: _idle(shards, epoch_s) for shards, epoch_s in IDLE_NETWORKS.items()}


def start():
    return {3**level: _start(level) for level in FOUNDED_LEVELS}


def _idle(shards, epoch_s):
    """What a replica of a whole network without payments receives and computes in an epoch."""
    say(f"running {shards} shards with epochs of {epoch_s} s")
    with launcher.Dev(
        "--shards", shards, "--epoch-ms", 1000 * epoch_s, "--log", "error"
    ) as process:
        urls = process.urls
        sample, epochs = urls[:: 1 + len(urls) // 20], max(4, 20 // epoch_s)
        # Both readings are taken late in an epoch, when its work is done.
        time.sleep(2.9 * epoch_s - time.time() % epoch_s)
        began, received, cpu_s = (
            time.time(),
            sum(map(received_bytes, sample)),
            usage(process)["cpu_s"],
        )
        time.sleep(max(0, began + epochs * epoch_s - time.time()))
        used = usage(process)
        received = sum(map(received_bytes, sample)) - received
        if call(urls[0], "smt_getGlobalCut")["open"]:
            sys.exit(f"this machine does not keep up with {shards} shards")
    cpu_ms = 1000 * (used["cpu_s"] - cpu_s) / len(urls) / epochs
    return {
        "epoch_s": epoch_s,
        "bytes": received // len(sample) // epochs,
        "cpu_ms": round(cpu_ms, 1),
    }


def _start(level):
    """Founds a network, starts one committee, and has its faucet pay."""
    say(f"founding {3**level} shards")
    # Only the first committee runs, and its three replicas have the first six ports.
    shard, ports = ".".join("0" * level), launcher.reserve_ports(6)
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        genesis, book, before = (
            Path(folder, "genesis.bin"),
            Path(folder, "network.toml"),
            sum(os.times()[2:4]),
        )
        launcher.smt(
            "genesis", "--seed", 1, "--shards", 3**level, "--base-port", ports[0], "--out", folder
        )
        found = {"founding_cpu_s": round(sum(os.times()[2:4]) - before, 1)}
        found |= {"genesis_bytes": genesis.stat().st_size, "book_bytes": book.stat().st_size}
        for index in range(3):
            launcher.smt("init", "--first-start", "--state", f"{folder}/{index}")
        run = ["run", "--genesis", genesis, "--address-book", book, "--log", "error"]
        seats = (
            ["--keys", f"{folder}/keys/{shard}-{index}.key", "--state", f"{folder}/{index}"]
            for index in range(3)
        )
        first, *_ = [
            stack.enter_context(launcher.start(*run, *seat, stdout=subprocess.PIPE))
            for seat in seats
        ]
        url = first.ready()["rpc"]
        found["start_cpu_s"] = usage(first)["cpu_s"]
        launcher.wait_until_ready(url)
        call(url, "smt_faucet", address=call(url, "smt_nodeInfo")["object"], wait="final")
        return found | usage(first) | {"partners": len(call(url, "smt_getPeers")["peers"])}


def usage(process):
    fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return {
        "cpu_s": (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"),
        "threads": int(fields[17]),
        "memory_bytes": int(fields[21]) * os.sysconf("SC_PAGE_SIZE"),
        "files": len(os.listdir(f"/proc/{process.pid}/fd")),
    }


def call(url, method, **params):
    reply = launcher.reply(url, method, params, seconds=launcher.LONG_SECONDS)
    return reply["result"] if "result" in reply else sys.exit(f"{method}: {reply or 'no answer'}")


def received_bytes(url):
    metrics = launcher.metrics(url, seconds=launcher.LONG_SECONDS)
    return [
        int(value)
        for name, value in metrics.items()
        if re.match(r'smt_network_bytes_total\{.*"received"', name)
    ][0]


def say(text):
    print(f"{text} ...", file=sys.stderr)
