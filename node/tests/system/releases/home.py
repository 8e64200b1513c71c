"""A folder with the files of node operators and users, and the programs that work in it. SMT_NODE names the node's binary."""

import json
import os
import random
import shlex
import subprocess
import time
import tomllib
from pathlib import Path

HERE = Path(__file__).resolve().parent
NODE = Path(os.environ["SMT_NODE"]).absolute()
#: Seconds that any one step may take.
PATIENCE = 120


class Failed(AssertionError):
    """A command or a client has failed."""


def eventually(attempt):
    """Retries until `attempt` raises no AssertionError, and returns its result."""
    end = time.monotonic() + PATIENCE
    while True:
        try:
            return attempt()
        except AssertionError:
            if time.monotonic() > end:
                raise
            time.sleep(0.2)


class Home:
    def __init__(self, folder):
        self.folder = Path(folder)
        # Ports are fixed, so each run takes a loopback address of its own.
        self.host = "127." + ".".join(str(random.randrange(1, 255)) for _ in range(3))
        self.env = {name: value for name, value in os.environ.items() if not name.startswith("SMT_")}
        self.env |= {"SMT_WALLET_DIR": "wallet", "SMT_PASSPHRASE_FILE": "passphrase"}
        self.nodes = {}

    def __truediv__(self, name):
        return self.folder / name

    def write(self, name, text):
        (self / name).parent.mkdir(parents=True, exist_ok=True)
        (self / name).touch(0o600)
        (self / name).write_text(text, encoding="utf-8")

    def execute(self, command, stdin="", timeout=PATIENCE):
        done = subprocess.run(command, cwd=self.folder, env=self.env, input=stdin, capture_output=True, text=True, timeout=timeout)
        if done.returncode != 0:
            raise Failed(f"{shlex.join(map(str, command))}\n{done.stdout}{done.stderr}")
        return done.stdout

    def run(self, line, **options):
        """What `smt-node LINE` prints."""
        return self.execute([NODE, *shlex.split(line)], **options)

    def ask(self, line):
        """The command's JSON; a list if it prints several lines."""
        answers = [json.loads(text) for text in self.run(f"{line} --json").splitlines()]
        return answers[0] if len(answers) == 1 else answers

    def configure(self, name, network, port, **more):
        """Writes the settings of a node."""
        settings = {
            "genesis": f"{network}/genesis.bin",
            "address_book": f"{network}/network.toml",
            "state": f"state/{name}",
            "listen": f"/ip4/{self.host}/tcp/{port}",
            "rpc_addr": f"{self.host}:{port + 1}",
            "retain_bytes": 1 << 34,
            "disk_reserve_mib": 64,
        }
        self.write(f"settings/{name}.toml", "".join(f"{key} = {json.dumps(value)}\n" for key, value in (settings | more).items()))

    def url(self, name):
        return "http://" + tomllib.loads((self / f"settings/{name}.toml").read_text())["rpc_addr"]

    def start(self, *patterns):
        """Starts the nodes with these names, and waits until they are ready."""
        names = [file.stem for pattern in patterns for file in self.folder.glob(f"settings/{pattern}.toml")]
        for name in names:
            with open(self / f"{name}.log", "a") as log:
                command = [NODE, "run", "--config", f"settings/{name}.toml"]
                self.nodes[name] = subprocess.Popen(command, cwd=self.folder, env=self.env, stdout=log, stderr=log)
        for name in names:
            eventually(lambda: self.check_ready(name))

    def check_ready(self, name):
        for other, node in self.nodes.items():
            if node.poll() is not None:
                raise RuntimeError(f"{other} has ended:\n{(self / f'{other}.log').read_text()}")
        self.run(f"status --rpc {self.url(name)}")

    def stop(self, name):
        node = self.nodes.pop(name)
        node.terminate()
        node.wait()

    def kill_all(self):
        for node in self.nodes.values():
            node.kill()
        while self.nodes:
            self.nodes.popitem()[1].wait()
