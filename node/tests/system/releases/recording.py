"""How the recordings in a release's folder are made, packed, unpacked and compared."""

import contextlib
import json
import lzma
import re
import shlex
import subprocess
import tarfile
import tempfile
import time
from pathlib import Path

from .. import launcher
from ..launcher import ROOT, Failed, until
from .home import HERE, Home
from .record import BEGIN

#: The folder of each release that has one.
RELEASES = sorted(programs.parent for programs in HERE.glob("*/programs"))
#: Fields of answers that depend on when they are given, and wordings.
PASSING = {"old", "text", "warning", "message", "snapshot", "first_epoch", "next"}
#: The nodes' output, the diagnostics of RocksDB and Chromium, and what a test makes anew.
UNKEPT = re.compile(r"[^/]*\.log|.*/LOG(\.old.*)?|pages(/.*)?")


class Recorded(Home):
    """A home with `facts`: what the release has answered, and the names that tests need."""

    def __init__(self, folder):
        super().__init__(folder)
        self.facts = {"host": self.host, "commands": {}, "calls": []}

    def attempt(self, line, **options):
        """Runs `smt-node LINE`, which may fail."""
        words = [launcher.program(), *shlex.split(line)]
        defaults = {"cwd": self.folder, "env": self.env, "timeout": launcher.LONG_SECONDS}
        return launcher.attempt(*words, **defaults | options)

    def spawn(self, name, line):
        """Starts `smt-node LINE` among the nodes, with its output in NAME.log."""
        options = {"log": self / f"{name}.log", "cwd": self.folder, "env": self.env}
        self.nodes[name] = launcher.start(*shlex.split(line), **options)
        return self.nodes[name]

    @contextlib.contextmanager
    def dev(self, line):
        """Runs `smt-node dev …`, and yields the flag that names its endpoint."""
        flags = shlex.split(line)[1:]
        with launcher.Dev(*flags, cwd=self.folder, env=self.env, log=self / "dev.log") as network:
            yield f"--rpc {network.urls[0]}"

    def read_json(self, name):
        return json.loads((self / name).read_text())

    def kill(self, *names):
        launcher.kill(*(self.nodes.pop(name) for name in names))

    def outcome(self, node, method, params=None):
        """The result of a call, or the kind of its error."""
        reply = launcher.reply(self.url(node), method, params)
        if not reply:
            raise Failed(f"node {node} does not answer {method}")
        return reply["result"] if "result" in reply else reply["error"]["data"]["kind"]

    def call(self, node, method, **params):
        """Repeats a call until it has a result."""
        what = f"node {node} answers {method} {params}"
        return until(what, lambda: launcher.call(self.url(node), method, params), 0.2)

    def epoch(self, node):
        return int(self.call(node, "smt_nodeInfo")["epoch"])

    def wait_for_epoch(self, node, epoch):
        what = f"node {node} reaches epoch {epoch}"
        until(what, lambda: self.epoch(node) >= epoch, 0.2, 2 * launcher.LONG_SECONDS)

    # --- Recording --------------------------------------------------------------------------------

    def note(self, *lines):
        """Keeps the answers of commands, which `check_commands` repeats."""
        self.facts["commands"] |= {line: self.ask(line) for line in lines}

    def note_call(self, nodes, method, **params):
        """Keeps the answer of each of these nodes, which `check_calls` repeats."""
        for node in nodes:
            self.facts["calls"].append([node, method, params, self.outcome(node, method, params)])

    def lose_answer(self, line):
        """Runs a command that does its work, and then cannot print the answer."""
        with open("/dev/full", "w") as full:
            self.attempt(line, capture_output=False, stdout=full, stderr=subprocess.DEVNULL)

    def pack(self, archive):
        self.write("facts.json", json.dumps(self.facts, indent=1))
        private = [bytes(self.folder), bytes(ROOT), bytes(Path.home()) + b"/"]

        def kept(entry):
            if UNKEPT.fullmatch(entry.name.removeprefix("./")):
                return None
            if entry.isfile() and any(it in (self / entry.name).read_bytes() for it in private):
                raise Failed(f"{entry.name} contains a path of this machine")
            entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", BEGIN
            return entry

        with tempfile.TemporaryFile() as plain:
            with tarfile.open(fileobj=plain, mode="w") as tar:
                tar.add(self.folder, ".", filter=kept)
            plain.seek(0)
            # The large window lets the replicas' equal rows share their bytes.
            packed = lzma.compress(plain.read(), preset=9)
        with open(archive, "xb") as file:
            file.write(packed)

    # --- Testing ----------------------------------------------------------------------------------

    def unpack(self, archive):
        """Unpacks a recording, and moves its nodes to this home's address."""
        with tarfile.open(archive) as tar:
            # Wallets and keys need their permissions, which newer Pythons would drop.
            tar.extraction_filter = lambda entry, _: entry
            tar.extractall(self.folder)
        self.facts = json.loads((self / "facts.json").read_text())
        settings = [*self.folder.glob("settings/*"), *self.folder.glob("**/network.toml")]
        for file in [*settings, self / "wallet/networks.json"]:
            file.write_text(file.read_text().replace(self.facts["host"], self.host))

    def check_commands(self):
        assert self.facts["commands"]
        for line, recorded in self.facts["commands"].items():
            assert_includes(launcher.eventually(lambda line=line: self.ask(line)), recorded, line)

    def check_calls(self):
        assert self.facts["calls"]
        for node, method, params, recorded in self.facts["calls"]:
            now = self.settled_outcome(node, method, params)
            assert_includes(now, recorded, f"{node}: {method} {params}")

    def settled_outcome(self, node, method, params):
        """Waits while the node cannot answer because it is busy."""
        busy = ["behind", "shard_unavailable", "overloaded", "timeout"]
        deadline = time.monotonic() + launcher.LONG_SECONDS
        while (outcome := self.outcome(node, method, params)) in busy:
            assert time.monotonic() < deadline, f"node {node} stays {outcome}"
            time.sleep(0.2)
        return outcome


def assert_includes(now, then, place):
    """An answer may have gained fields."""
    if isinstance(then, dict):
        assert isinstance(now, dict), f"{place}: {now}"
        for field in then.keys() - PASSING:
            assert_includes(now.get(field), then[field], f"{place}.{field}")
    elif isinstance(then, list):
        assert isinstance(now, list) and len(now) == len(then), f"{place}: {now}, not {then}"
        for index, pair in enumerate(zip(now, then, strict=True)):
            assert_includes(*pair, f"{place}[{index}]")
    else:
        assert now == then, f"{place}: {now}, not {then}"


def hash_in(text):
    return re.search("[0-9a-f]{64}", text)[0]
