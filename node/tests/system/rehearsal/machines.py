"""Machines, which are network namespaces with a home folder each, and the nodes that run on
them."""

import contextlib
import os
import shlex
import signal
from pathlib import Path

from .. import launcher
from ..launcher import LONG_SECONDS, until
from . import plan


class Machine:
    """`stack` ends its processes. The machine without a `number` is this one, which reaches all
    others without delay."""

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

    def enter(self, folder):
        """Runs all later commands in this new subfolder."""
        self.home /= folder
        self.home.mkdir()

    def attempt(self, command):
        done = launcher.attempt(
            *self._enter, "sh", "-c", command, cwd=self.home, env=self.env, input=""
        )
        with open(self.home / "commands.log", "a") as log:
            print(f"$ {command}\n{done.stdout[:10_000]}{done.stderr}", file=log)
        return done

    def run(self, command):
        """Returns the output of a command that has to succeed."""
        done = self.attempt(command)
        if done.returncode:
            raise RuntimeError(
                f"{self.name}$ {command}: {done.stderr.strip() or done.stdout.strip()}"
            )
        return done.stdout

    def spawn(self, name, command, ready=None, nice=plan.NICE, **settings):
        """Starts a program with its output in NAME.log, and waits until it has printed the word
        `ready`.

        The program gets a session of its own, because Linux divides busy cores among sessions by
        their `nice` (see "The autogroup feature" in sched(7)). Otherwise, a replica that catches up
        on all its threads would starve the nodes of other machines.
        """
        # SIGTERM, because the shaper has to delete its namespaces.
        options = {
            "log": self.home / f"{name}.log",
            "ending": signal.SIGTERM,
            "cwd": self.home,
            "env": self.env | settings,
            "start_new_session": True,
        }
        process = self._stack.enter_context(
            launcher.Process(*self._enter, *shlex.split(command), **options)
        )
        # Not every kernel has this feature.
        with contextlib.suppress(FileNotFoundError):
            Path(f"/proc/{process.pid}/autogroup").write_text(str(nice))
        if ready:
            process.wait_for(ready)
        return process


class Node:
    """A replica, whose name is its seat, or a follower."""

    def __init__(self, name, machine, command, state, port):
        self.name, self.machine, self.command, self.state, self.port = (
            name,
            machine,
            command,
            state,
            port,
        )
        self.endpoint = f"{machine.host}:{port}"
        self.url = f"http://{self.endpoint}"
        #: Its variables, beside those of its machine.
        self.settings = {}
        self.nice = plan.NICE
        #: None while it is meant to be down.
        self.process = None

    def start(self, **settings):
        self.process = self.machine.spawn(
            self.name,
            f"{self.command} --state {self.state} --rpc 0.0.0.0:{self.port}",
            nice=self.nice,
            **self.settings | settings,
        )

    def kill(self):
        process, self.process = self.process, None
        launcher.kill(process)

    def signal(self, number):
        self.process.send_signal(number)

    def stop(self):
        process, self.process = self.process, None
        process.terminate()
        if code := process.wait(LONG_SECONDS):
            raise RuntimeError(f"node {self.name} has answered SIGTERM with the exit code {code}")

    def admin(self, command):
        return self.machine.run(f"smt-node {command} --state {self.state}")

    def is_ready(self):
        self.process.check_running()
        return launcher.is_ready(self.url)

    def call(self, method, params=None):
        """Returns the result, or None after any error."""
        return launcher.call(self.url, method, params)

    def insist(self, method, params=None):
        return until(
            f"node {self.name} answers {method} {params or ''}",
            lambda: self.call(method, params),
            0.2,
        )

    def metrics(self):
        """Empty if the node does not answer."""
        return launcher.metrics(self.url)

    def metric(self, name):
        return until(
            f"node {self.name} reports {name}",
            lambda: name in (metrics := self.metrics()) and metrics,
            0.2,
        )[name]


def wait_until_ready(nodes):
    for node in nodes:
        until(f"node {node.name} is ready", node.is_ready, 0.2)
