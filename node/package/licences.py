#!/usr/bin/env python3
"""Prints the libraries in smt-node and smt-bench with their licences, and then the texts of those
licences. scripts/release calls this."""

import argparse
import json
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
TARGETS = ["x86_64-unknown-linux-gnu", "aarch64-unknown-linux-gnu"]
# The program embeds these. sdk/typescript/notices.js has appended the licence of each package in
# them.
BUNDLES = [
    "node/explorer/dist/explorer.js",
    "node/explorer/dist/wallet.js",
    "sdk/typescript/dist/smt-client.js",
]
HEAD = """\
smt-node and smt-bench are under MIT OR Apache-2.0, and are built from the libraries below. Their unchanged sources are on crates.io and
npmjs.com.

The programs also contain Rust's standard library (MIT OR Apache-2.0) and, through the crates whose names end in -sys, RocksDB (Apache-2.0
and BSD-3-Clause), the LZ4 library (BSD-2-Clause) and mimalloc (MIT).
"""


class Library(NamedTuple):
    registry: str
    name: str
    version: str
    licence: str
    texts: tuple


def cargo(*words):
    return subprocess.run(
        ["cargo", *words, "--locked"], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True
    ).stdout


def texts_of(crate):
    folder = Path(crate["manifest_path"]).parent
    # Files named COPYING in subfolders are about tools that are not compiled, or offer the GPL as
    # an alternative.
    files = [
        *folder.glob("COPY*"),
        *(
            file
            for file in folder.rglob("*")
            if re.match("(un)?licen[cs]e|notice", file.name, re.I)
        ),
    ]
    texts = tuple(
        file.read_text(errors="replace").strip() for file in sorted(files) if file.is_file()
    )
    authors = (
        ", ".join(crate["authors"]) or f"the authors of {crate['repository'] or crate['name']}"
    )
    return texts or (
        f"By {authors}, under {crate['license']}. The crate has no licence file; see https://spdx.org/licenses.",
    )


def crates(target):
    """Those of the programs, and of the light client that smt-node embeds."""
    tree = cargo(
        "tree",
        "-p",
        "smt-node",
        "-p",
        "smt-bench",
        "-p",
        "smt-verify-wasm",
        "--target",
        target,
        "--edges",
        "normal",
        "--prefix",
        "none",
    )
    used = set(re.findall(r"^(\S+) v(\S+)", tree, re.M))
    for crate in json.loads(
        cargo("metadata", "--format-version", "1", "--filter-platform", target)
    )["packages"]:
        if crate["source"] and (crate["name"], crate["version"]) in used:
            yield Library(
                "crates.io", crate["name"], crate["version"], crate["license"], texts_of(crate)
            )


def packages():
    for bundle in (ROOT / name for name in BUNDLES):
        locked = json.loads((bundle.parent.parent / "package-lock.json").read_text())["packages"]
        notices = re.findall(r"^/\*! (\S+) (\S+)\n\n(.*?)\n\*/$", bundle.read_text(), re.M | re.S)
        if not notices:
            sys.exit(f"error: {bundle} names no packages")
        for name, version, text in notices:
            yield Library(
                "npm", name, version, locked[f"node_modules/{name}"].get("license"), (text,)
            )


def main():
    argparse.ArgumentParser(prog="scripts/generate licences", description=__doc__).parse_args()
    print(HEAD)
    users = {}
    for library in sorted(set(packages()).union(*map(crates, TARGETS))):
        if not library.licence:
            sys.exit(f"error: {library.name} {library.version} names no licence")
        print(f"{library.registry:10} {library.name:32} {library.version:20} {library.licence}")
        for text in dict.fromkeys(library.texts):
            users.setdefault(text, []).append(f"{library.name} {library.version}")
    for text, names in users.items():
        print("", "=" * 80, *names, "-" * 80, text, sep="\n")


if __name__ == "__main__":
    main()
