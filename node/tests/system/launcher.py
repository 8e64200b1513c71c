"""Starts smt-node, waits for it and calls it, for all tests and benchmarks in Python. SMT_NODE
names the program.

It needs only the standard library. Its counterparts are node/tests/harness for Rust, and
sdk/typescript/test/launcher.mjs. `rig` builds networks under faults on it.
"""

import contextlib
import http.client
import json
import os
import random
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from urllib.parse import urlsplit

ROOT = Path(__file__).resolve().parents[3]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve()
HOST = "127.0.0.1"
#: Longest wait for anything that a healthy network does in a moment: the machine may be busy.
LONG_SECONDS = 120
#: Longest wait for a program to end after SIGTERM.
STOP_SECONDS = 30


class Failed(AssertionError):
    """A command, a wait or a check has failed."""


def check(is_true, what):
    if not is_true:
        raise Failed(what)
    print(f"  ok: {what}", flush=True)


# --- Waiting --------------------------------------------------------------------------------------


def until(what, look, pause=0.05, seconds=LONG_SECONDS, despite=()):
    """Waits until `look()` returns something true, and returns that. It retries after the
    exceptions in `despite`."""
    end, why = time.monotonic() + seconds, ""
    while True:
        try:
            if found := look():
                return found
        except despite as error:
            why = f"; seen: {error}"
        if time.monotonic() > end:
            raise Failed(f"expected within {seconds} s: {what}{why}")
        time.sleep(pause)


def eventually(step):
    """Retries until `step` raises no AssertionError, and returns its result."""
    return until("a step succeeds", lambda: [step()], 0.2, despite=AssertionError)[0]


# --- Commands -------------------------------------------------------------------------------------


def program():
    if not os.environ.get("SMT_NODE"):
        sys.exit("error: SMT_NODE has to name the program smt-node")
    return Path(os.environ["SMT_NODE"]).absolute()


def environment(**more):
    """This process's variables without those that would change a test, and `more`.

    smt-node takes settings from the variables with its prefix, and refuses unknown ones. PYTHONPATH
    would hide that a generated client lacks its library.
    """
    kept = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith("SMT_") and name != "PYTHONPATH"
    }
    return kept | {name: str(value) for name, value in more.items()}


def attempt(*command, **options):
    """Runs any command to its end, with the options of `subprocess.run`."""
    return subprocess.run(
        [*map(str, command)],
        **{"env": environment(), "capture_output": True, "text": True} | options,
    )


def run(*command, fails=False, **options):
    """Returns the output of a command, which has to succeed or, with `fails`, to fail."""
    done = attempt(*command, **options)
    if (done.returncode != 0) != fails:
        raise Failed(
            f"{shlex.join(done.args)}: exit code {done.returncode}\n{done.stdout[-4000:]}{done.stderr[-4000:]}"
        )
    return done.stdout.strip()


def smt(*words, **options):
    """The same for a command of smt-node."""
    return run(program(), *words, **options)


# --- Processes ------------------------------------------------------------------------------------


class Process(subprocess.Popen):
    """Any program in the background, whose output is appended to `log`.

    It gets the signal `ending` when its `with` block is left. On Linux it also gets it when this
    process ends, even by SIGKILL.
    """

    def __init__(self, *command, log=None, ending=signal.SIGKILL, **options):
        assert threading.current_thread() is threading.main_thread(), (
            "the kernel would send the signal when this thread ends"
        )
        self.name, self.log, self._ending = shlex.join(map(str, command)), log, ending
        guard = ["setpriv", "--pdeathsig", ending.name, "--"] if sys.platform == "linux" else []
        with open(log, "ab") if log else contextlib.nullcontext() as file:
            defaults = {
                "env": environment(),
                "stdin": subprocess.DEVNULL,
                "stdout": file,
                "stderr": file,
                "text": True,
            }
            super().__init__([*guard, *map(str, command)], **defaults | options)

    def __exit__(self, *error):
        self.send_signal(self._ending)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.wait(STOP_SECONDS)
        self.kill()
        super().__exit__(*error)

    def check_running(self):
        # Not `Failed`, because no wait should retry after this.
        if self.poll() is not None:
            printed = self.log.read_text(errors="replace")[-4000:] if self.log else ""
            raise RuntimeError(
                f"{self.name} has ended by itself, with the exit code {self.returncode}\n{printed}"
            )

    def wait_for(self, text):
        """Waits until its log contains `text`. It has to be running still."""
        until(
            f"{self.name} prints '{text}'",
            lambda: text in self.log.read_text(errors="replace") or self.poll() is not None,
        )
        self.check_running()

    def ready(self):
        """The JSON that `smt-node dev --json` and `smt-node run` print once they serve. It needs
        `stdout=subprocess.PIPE`."""
        if not (line := self.stdout.readline()):
            raise Failed(f"{self.name} has ended before it was ready")
        return json.loads(line.removeprefix("ready "))


def start(*words, **options):
    """Starts a command of smt-node, such as a replica or a prover."""
    return Process(program(), *words, **options)


class Dev(Process):
    """`smt-node dev` on free ports, ready for payments. `about` is what it has printed, and `urls`
    are its endpoints."""

    def __init__(self, *flags, **options):
        # After SIGTERM it deletes its temporary state.
        super().__init__(
            program(),
            "dev",
            "--json",
            "--rpc-port",
            0,
            *flags,
            ending=signal.SIGTERM,
            stdout=subprocess.PIPE,
            **options,
        )
        self.about = self.ready()
        self.urls = [endpoint["url"] for endpoint in self.about["rpc"]]


def kill(*processes):
    """Sends SIGKILL to all of them at once, and waits for their ends."""
    for process in processes:
        process.kill()
    for process in processes:
        process.wait()


def exit_on_signals():
    """Makes SIGTERM and SIGHUP raise SystemExit, so that a test still cleans up. A signal that
    nohup ignores stays ignored."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda number, _: sys.exit(128 + number))


# --- Addresses ------------------------------------------------------------------------------------

#: As in node/tests/harness/src/ports.rs, which explains the locks.
_PORT_FIRST, _PORT_BLOCK = 10_000, 64
_port_locks = []


def reserve_ports(count):
    """Returns a range of at most 64 ports, which no other launcher gets until this process ends."""
    assert count <= _PORT_BLOCK
    for first in range(_PORT_FIRST, _first_ephemeral_port() - _PORT_BLOCK + 1, _PORT_BLOCK):
        with contextlib.suppress(OSError), contextlib.ExitStack() as held:
            held.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind((HOST, first))
            for port in range(first, first + count):
                socket.create_server((HOST, port)).close()
            _port_locks.append(held.pop_all())
            return range(first, first + count)
    raise Failed("there are no free ports")


def _first_ephemeral_port():
    with contextlib.suppress(OSError):
        if (
            first := int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
        ) > 12_000:
            return first
    return 32_768


def own_host():
    """A random loopback address, for a network whose ports are fixed."""
    return "127." + ".".join(str(random.randrange(1, 255)) for _ in range(3))


# --- Requests -------------------------------------------------------------------------------------


def request(url, path="/", body=None, headers=None, seconds=20, tls=None):
    """Returns status and text of the response; None and the reason if there is none. `tls` is the
    SSLContext for https."""
    place = urlsplit(url).netloc
    connection = (
        http.client.HTTPSConnection(place, timeout=seconds, context=tls)
        if tls
        else http.client.HTTPConnection(place, timeout=seconds)
    )
    with contextlib.closing(connection):
        try:
            connection.request("POST" if body else "GET", path, body, headers or {})
            response = connection.getresponse()
            return (
                response.status,
                ""
                if response.status == http.client.SWITCHING_PROTOCOLS
                else response.read().decode(),
            )
        except (OSError, http.client.HTTPException) as error:
            return None, str(error)


def reply(url, method, params=None, headers=None, **options):
    """Makes a JSON-RPC call, and returns the reply with its `result` or `error`. It is empty if the
    node does not answer."""
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params or {}})
    status, text = request(
        url, "/", body, {"Content-Type": "application/json"} | (headers or {}), **options
    )
    return json.loads(text) if status == 200 or (status and text.startswith("{")) else {}


def call(url, method, params=None, **options):
    """Returns the result of a JSON-RPC call; None after any error."""
    return reply(url, method, params, **options).get("result")


def metrics(url, **options):
    """A node's metrics by their names with labels; empty if it does not answer."""
    status, text = request(url, "/metrics", **options)
    lines = text.splitlines() if status == 200 else []
    return {
        name: float(value)
        for name, value in (
            line.rsplit(" ", 1) for line in lines if line and not line.startswith("#")
        )
    }


def is_ready(url):
    return request(url, "/readyz")[0] == 200


def wait_until_ready(*urls):
    """Waits until all these nodes are ready. A failure lists the reasons of each that is not."""

    def are_ready():
        answers = {url: request(url, "/readyz") for url in urls}
        unready = [f"\n  {url}: {text}" for url, (status, text) in answers.items() if status != 200]
        if unready:
            raise Failed("".join(unready))
        return True

    until(f"these nodes are ready: {', '.join(urls)}", are_ready, despite=Failed)
