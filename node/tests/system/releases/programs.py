"""Runs a release's recorded programs with this commit's smt-node, libraries and SDK.

Each function takes the recorded shards, and a copy of the programs in which it may write.
"""

import json
import os
import shutil
import sys

from .. import launcher
from ..launcher import ROOT, TARGET
from .home import HERE
from .record_shards import key_in

CLIENT = ROOT / "sdk/typescript"
SECONDS_MAX = 900


def execute(home, copy, *command):
    for name in ["kiosk.wasm", "paid.receipt", "net/genesis.bin"]:
        shutil.copy(home / name, copy)
    env = launcher.environment(
        PATH=f"{launcher.program().parent}:{os.environ['PATH']}",
        PYTHONPATH=ROOT / "sdk/python",
        CARGO_TARGET_DIR=TARGET,
    )
    return launcher.run(*command, cwd=copy, env=env, input="", timeout=SECONDS_MAX)


def make_project(home, source):
    home.run("object new kiosk")
    shutil.copy(source, home / "kiosk/src/lib.rs")
    home.env["CARGO_TARGET_DIR"] = str(TARGET)


def with_each_client(home, copy, language, run):
    """Runs a program with the client that its release has generated, and with a new one."""
    again = shutil.copytree(copy, copy / "again", ignore=shutil.ignore_patterns("generated"))
    flags = f"--language {language} --library package --out {again / 'generated'} --yes"
    home.run(f"object client {home.facts['kiosk']} {flags}")
    for folder in [copy, again]:
        run(folder, home.url("0-1").replace("http", "ws"))


def commands(home, copy):
    execute(home, copy, "bash", "commands.sh", home.url("0-1"))


def operate(home, copy):
    execute(home, copy, "bash", "operate.sh", home.url("0-1"), home / "archive")


def rpc(home, copy):
    execute(home, copy, sys.executable, "rpc.py", home.url("0-1"))


def sdk(home, copy):
    """The object's own tests, in a new project with this commit's SDK."""
    execute(home, copy, "smt-node", "object", "new", "kiosk")
    shutil.copy(copy / "kiosk.rs", copy / "kiosk/src/lib.rs")
    manifest = ["--manifest-path", "kiosk/Cargo.toml", "--target-dir", TARGET / "guide"]
    assert "5 passed" in execute(home, copy, "cargo", "test", "--lib", *manifest)


def python(home, copy):
    def run(folder, endpoint):
        shutil.copy(folder / "generated/kiosk_client.py", folder)
        execute(home, folder, sys.executable, "library.py", endpoint)

    with_each_client(home, copy, "python", run)


def typescript(home, copy):
    def run(folder, endpoint):
        install_package(folder)
        types = ["--types", "node", "--typeRoots", CLIENT / "node_modules/@types"]
        flags = ["--strict", "--skipLibCheck", "--module", "nodenext", *types]
        execute(home, folder, CLIENT / "node_modules/.bin/tsc", *flags, "library.ts")
        execute(home, folder, "node", "library.js", endpoint)

    with_each_client(home, copy, "typescript", run)


def install_package(folder):
    """Makes the committed bundles of the library the package `smt-client` of this folder."""
    package = shutil.copytree(CLIENT / "dist", folder / "node_modules/smt-client")
    for suffix in ["js", "d.ts"]:
        (package / f"smt-client.{suffix}").rename(package / f"index.{suffix}")
    exports = {".": "./index.js", "./react": "./react.js"}
    (package / "package.json").write_text(json.dumps({"type": "module", "exports": exports}))
    (folder / "package.json").write_text(json.dumps({"type": "module"}))
    for name in ["react", "react-dom", "@types"]:
        (folder / "node_modules" / name).symlink_to(CLIENT / "node_modules" / name)


def rust(home, copy):
    def run(folder, endpoint):
        execute(home, folder, HERE / "compile-rust", folder / "library.rs", folder / "library")
        (folder / "rust.key").write_text(key_in(0).export())
        execute(home, folder, "./library", endpoint)

    with_each_client(home, copy, "rust", run)


PROGRAMS = {
    "commands.sh": commands,
    "operate.sh": operate,
    "rpc.py": rpc,
    "kiosk.rs": sdk,
    "library.py": python,
    "library.ts": typescript,
    "library.rs": rust,
}
