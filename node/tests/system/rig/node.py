"""One node: how it starts, what can happen to it, and what it reports."""

import re
import shutil
import signal

from .. import launcher
from ..launcher import HOST, LONG_SECONDS, Failed, until
from .machine import smt_line


class Node:
    """A replica, whose name is its seat such as `1-2`, or a follower. It serves clients at `port`.
    Changes to its attributes take effect at its next start."""

    def __init__(self, name, machine, port, keys=None, state=None):
        self.name, self.machine, self.port = name, machine, port
        #: Paths in the machine's home. A follower has no keys.
        self.keys, self.state = keys, state or name
        self.command = ["smt-node", "run", "--genesis", "net/genesis.bin"]
        #: Its variables, beside those of its machine.
        self.settings = {}
        #: Without a port for peers, it takes that of the address book.
        self.peer_port, self.peer_id = None, None
        #: The nodes that it calls first, each with the port at which it reaches them.
        self.bootnodes = {}
        self.is_behind_proxy = False
        #: None while it is meant to be down.
        self.process = None

    @property
    def shard(self):
        return self.name.split("-")[0]

    @property
    def endpoint(self):
        return f"{self.machine.host}:{self.port}"

    @property
    def url(self):
        return f"http://{self.endpoint}"

    def address(self, port=None):
        """Returns what `--bootnode` takes."""
        return f"/ip4/{self.machine.host}/tcp/{port or self.peer_port}/p2p/{self.peer_id}"

    def log(self):
        """Returns what it has printed, over all its starts."""
        return (self.machine.home / f"{self.name}.log").read_text(errors="replace")

    # --- Commands ---------------------------------------------------------------------------------

    def words(self, *flags):
        """Returns the command that starts it."""
        host = self.machine.host
        rpc = f"{HOST if host == HOST else '0.0.0.0'}:{self.port}"
        words = [*self.command, "--state", self.state, "--rpc", rpc, *flags]
        if self.keys:
            words += ["--keys", self.keys]
        if self.peer_port is not None:
            words += ["--listen", f"/ip4/{host}/tcp/{self.peer_port}"]
        if self.is_behind_proxy:
            # Nobody listens there. With the true address, peers would bypass the proxy.
            words += ["--announce", f"/ip4/{host}/tcp/1"]
        for other, port in self.bootnodes.items():
            words += ["--bootnode", other.address(port)]
        return words

    def start(self, *flags, settings=None, **options):
        """The flags and settings hold for this start only."""
        settings = self.settings | (settings or {})
        self.process = self.machine.spawn(
            self.name, *self.words(*flags), settings=settings, **options
        )

    def admin(self, *words):
        """Runs a command of smt-node on its state directory, and returns the output."""
        return self.machine.run(smt_line(*words, "--state", self.state))

    def make_identity(self):
        self.peer_id = self.admin("init").split()[1]

    def permit_first_start(self):
        self.admin("init", "--first-start")

    def request_seat(self):
        """Replaces its key file, as "A lost disk" in docs/operate/seats.md describes. Returns the
        fingerprint of the request, which is the file NAMEb.request."""
        (self.machine.home / self.keys).unlink()
        self.keys = f"{self.name}b.key"
        printed = self.machine.run(
            f"smt-node seat request --genesis net/genesis.bin --seat {self.name} --out {self.keys}"
        )
        return re.search(r"^fingerprint +(\S+)", printed, re.MULTILINE)[1]

    def approve_seat(self, node, *flags):
        return self.admin("seat", "approve", f"{node.name}b.request", *flags)

    def wait_for_seat(self, seconds=LONG_SECONDS):
        until(
            f"seat {self.name} is replaced",
            lambda: re.search("^done", self.admin("status", "--seats"), re.MULTILINE),
            0.2,
            seconds,
            despite=Failed,
        )

    # --- Faults -----------------------------------------------------------------------------------

    def kill(self):
        end([self], signal.SIGKILL)

    def stop(self, seconds=LONG_SECONDS):
        end([self], signal.SIGTERM, seconds)

    def restart(self, *flags, **options):
        self.stop()
        self.start(*flags, **options)

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def lose_disk(self):
        """Kills it if it runs, and deletes its state directory."""
        if self.process:
            self.kill()
        shutil.rmtree(self.machine.home / self.state)

    # --- Questions --------------------------------------------------------------------------------

    def is_ready(self):
        self.process.check_running()
        return launcher.is_ready(self.url)

    def check_ready(self):
        """Fails with the node's own reasons."""
        self.process.check_running()
        status, text = launcher.request(self.url, "/readyz")
        if status != 200:
            raise Failed(f"node {self.name} is not ready: {text}")
        return True

    def wait_until_ready(self, seconds=LONG_SECONDS):
        until(f"node {self.name} is ready", self.check_ready, 0.1, seconds, despite=Failed)

    def call(self, method, params=None):
        """Returns the result, or None after any error."""
        return launcher.call(self.url, method, params)

    def outcome(self, method, params=None):
        """Returns the result, the kind of the error, or None if the node does not answer."""
        if reply := launcher.reply(self.url, method, params):
            return reply["result"] if "result" in reply else reply["error"]["data"]["kind"]
        return None

    def insist(self, method, params=None, seconds=LONG_SECONDS):
        """Repeats a call until it has a result."""
        what = f"node {self.name} answers {method} {params or ''}"
        return until(what, lambda: self.call(method, params), 0.1, seconds)

    def metrics(self):
        """Empty if the node does not answer."""
        return launcher.metrics(self.url)

    def metric(self, name):
        """Waits for the metric, because a busy node leaves out the values of its core."""
        what = f"node {self.name} reports {name}"
        return until(what, lambda: name in (metrics := self.metrics()) and metrics, 0.2)[name]


def end(nodes, how, seconds=LONG_SECONDS):
    """Signals all these nodes at once, and waits for their ends. Fails if one has ended before, or
    answers SIGTERM with an error."""
    processes = {node.name: node.process for node in nodes}
    for node in nodes:
        node.process.check_running()
        node.process = None
    for process in processes.values():
        process.send_signal(how)
    for name, process in processes.items():
        if (code := process.wait(seconds)) and how == signal.SIGTERM:
            raise Failed(f"node {name} has answered SIGTERM with the exit code {code}")
