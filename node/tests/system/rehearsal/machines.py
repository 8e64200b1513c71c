"""Machines, which are network namespaces with a home folder each, and the nodes that run on them."""

import contextlib
import http.client
import json
import os
import shlex
import subprocess

from net import LONG_SECONDS, until


class Machine:
    """`stack` ends its processes. The machine without a `number` is this one, which reaches all others without delay."""

    def __init__(self, stack, home, number=None):
        self.name, self.home, self._stack = home.name, home, stack
        self.host = None if number is None else f"10.77.0.{number + 1}"
        self._enter = [] if number is None else ["ip", "netns", "exec", f"smt{number}"]
        self.env = {"PATH": f"{home}/bin:{os.environ['PATH']}", "HOME": str(home)}
        (home / "bin").mkdir(parents=True)

    def install(self, program):
        link = self.home / "bin/smt-node"
        link.unlink(missing_ok=True)
        link.symlink_to(program)

    def attempt(self, command):
        done = subprocess.run([*self._enter, "sh", "-c", command], cwd=self.home, env=self.env, input="", capture_output=True, text=True)
        with open(self.home / "commands.log", "a") as log:
            print(f"$ {command}\n{done.stdout}{done.stderr}", file=log)
        return done

    def run(self, command):
        """Returns the output of a command that has to succeed."""
        done = self.attempt(command)
        if done.returncode:
            raise RuntimeError(f"{self.name}$ {command}: {done.stderr.strip() or done.stdout.strip()}")
        return done.stdout

    def spawn(self, name, command, ready=None, **settings):
        """Starts a program with its output in NAME.log, and waits until it has printed the word `ready`."""
        path, words = self.home / f"{name}.log", [*self._enter, *shlex.split(command)]
        with open(path, "ab") as log:
            process = subprocess.Popen(words, cwd=self.home, env=self.env | settings, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self._stack.callback(_end, process)
        if ready:
            until(f"{name} prints '{ready}'", lambda: ready in path.read_text() or process.poll() is not None)
            if process.poll() is not None:
                raise RuntimeError(f"{name} has ended: {path.read_text()}")
        return process


def _end(process):
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(10)
    process.kill()


class Node:
    """A replica, whose name is its seat, or the follower."""

    def __init__(self, name, machine, command, state, port):
        self.name, self.machine, self.command, self.state, self.port = name, machine, command, state, port
        self.endpoint = f"{machine.host}:{port}"
        self.url = f"http://{self.endpoint}"
        #: None while it is meant to be down.
        self.process = None

    def start(self, **settings):
        self.process = self.machine.spawn(self.name, f"{self.command} --state {self.state} --rpc 0.0.0.0:{self.port}", **settings)

    def kill(self):
        process, self.process = self.process, None
        process.kill()
        process.wait()

    def stop(self):
        process, self.process = self.process, None
        process.terminate()
        if code := process.wait(LONG_SECONDS):
            raise RuntimeError(f"node {self.name} has answered SIGTERM with the exit code {code}")

    def admin(self, command):
        return self.machine.run(f"smt-node {command} --state {self.state}")

    def is_ready(self):
        if self.process.poll() is not None:
            raise RuntimeError(f"node {self.name} has ended by itself, with the exit code {self.process.returncode}")
        return self._request("GET", "/readyz")[0] == 200

    def call(self, method, params=None):
        """Returns the result, or None after any error."""
        status, body = self._request("POST", "/", json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params or {}}))
        return json.loads(body).get("result") if status == 200 else None

    def insist(self, method, params=None):
        return until(f"node {self.name} answers {method} {params or ''}", lambda: self.call(method, params), 0.2)

    def metrics(self):
        """Empty if the node does not answer."""
        status, body = self._request("GET", "/metrics")
        pairs = (line.rsplit(" ", 1) for line in body.splitlines() if line and not line.startswith("#"))
        return {name: float(value) for name, value in pairs} if status == 200 else {}

    def metric(self, name):
        return until(f"node {self.name} reports {name}", lambda: name in (metrics := self.metrics()) and metrics, 0.2)[name]

    def _request(self, verb, path, body=None):
        with contextlib.closing(http.client.HTTPConnection(self.endpoint, timeout=20)) as connection:
            try:
                connection.request(verb, path, body)
                response = connection.getresponse()
                return response.status, response.read().decode()
            except (OSError, http.client.HTTPException):
                return None, ""


def wait_until_ready(nodes):
    for node in nodes:
        until(f"node {node.name} is ready", node.is_ready, 0.2)
