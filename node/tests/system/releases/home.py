"""A folder with the files of node operators and users, and the programs that work in it."""

import json
import shlex
import tomllib
from pathlib import Path

from .. import launcher

HERE = Path(__file__).resolve().parent


class Home:
    def __init__(self, folder):
        self.folder = Path(folder)
        # The archives fix the ports.
        self.host = launcher.own_host()
        self.env = launcher.environment(SMT_WALLET_DIR="wallet", SMT_PASSPHRASE_FILE="passphrase")
        self.nodes = {}

    def __truediv__(self, name):
        return self.folder / name

    def write(self, name, text):
        (self / name).parent.mkdir(parents=True, exist_ok=True)
        (self / name).touch(0o600)
        (self / name).write_text(text, encoding="utf-8")

    def execute(self, command, stdin="", timeout=launcher.LONG_SECONDS):
        return launcher.run(*command, cwd=self.folder, env=self.env, input=stdin, timeout=timeout)

    def run(self, line, **options):
        """What `smt-node LINE` prints."""
        return self.execute([launcher.program(), *shlex.split(line)], **options)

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
        self.write(
            f"settings/{name}.toml",
            "".join(f"{key} = {json.dumps(value)}\n" for key, value in (settings | more).items()),
        )

    def url(self, name):
        return "http://" + tomllib.loads((self / f"settings/{name}.toml").read_text())["rpc_addr"]

    def start(self, *patterns):
        """Starts the nodes with these names, and waits until they are ready."""
        names = [
            file.stem
            for pattern in patterns
            for file in self.folder.glob(f"settings/{pattern}.toml")
        ]
        for name in names:
            words = ["run", "--config", f"settings/{name}.toml"]
            self.nodes[name] = launcher.start(
                *words, log=self / f"{name}.log", cwd=self.folder, env=self.env
            )
        for name in names:
            launcher.eventually(lambda: self.check_ready(name))

    def check_ready(self, name):
        for node in self.nodes.values():
            node.check_running()
        self.run(f"status --rpc {self.url(name)}")

    def stop(self, name):
        node = self.nodes.pop(name)
        node.terminate()
        node.wait()

    def kill_all(self):
        launcher.kill(*self.nodes.values())
        self.nodes.clear()
