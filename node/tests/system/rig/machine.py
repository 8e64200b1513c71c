"""Where commands and nodes run."""

import contextlib
import os
import shlex

from .. import launcher
from ..launcher import HOST, Failed


class Machine:
    """A home folder with an installed smt-node, in which commands run. `stack` ends its processes.

    A machine with a `number` is that network namespace of `Network.shape`. One without is this
    computer, which reaches all others without delay.
    """

    def __init__(self, stack, home, number=None):
        self.name, self.home, self._stack = home.name, home, stack
        self.host = HOST if number is None else f"10.77.0.{number + 1}"
        self._enter = [] if number is None else ["ip", "netns", "exec", f"smt{number}"]
        self.env = launcher.environment(
            PATH=f"{home}/bin:{os.environ['PATH']}",
            SMT_WALLET_DIR=home / "wallet",
            XDG_CACHE_HOME=home / "cache",
        )
        (home / "bin").mkdir(parents=True, exist_ok=True)

    def install(self, program):
        """Running nodes keep the old program until they restart."""
        link = self.home / "bin/smt-node"
        link.unlink(missing_ok=True)
        link.symlink_to(program)

    def attempt(self, line):
        """Runs a line of the shell, and records it in commands.log."""
        done = launcher.attempt(
            *self._enter, "sh", "-c", line, cwd=self.home, env=self.env, input=""
        )
        with open(self.home / "commands.log", "a") as log:
            print(f"$ {line}\n{done.stdout[:10_000]}{done.stderr}", file=log)
        return done

    def run(self, line):
        """Returns the output of a line that has to succeed."""
        done = self.attempt(line)
        if done.returncode:
            raise Failed(f"{self.name}$ {line}: {done.stdout[-4000:]}{done.stderr[-4000:]}")
        return done.stdout.strip()

    def spawn(self, name, *command, ready=None, settings=None, **options):
        """Starts a program with its output in NAME.log, and waits until it has printed the word
        `ready`. `settings` are further variables, and `options` those of `launcher.Process`."""
        defaults = {
            "log": self.home / f"{name}.log",
            "cwd": self.home,
            "env": self.env | (settings or {}),
        }
        process = launcher.Process(*self._enter, *command, **defaults | options)
        self._stack.enter_context(process)
        if ready:
            process.wait_for(ready)
        return process

    @contextlib.contextmanager
    def cut_off_from(self, others):
        """Drops this namespace's packets to other machines, which stalls TCP in both directions."""
        for other in others:
            self.run(f"ip route add blackhole {other.host}")
        yield
        for other in others:
            self.run(f"ip route del blackhole {other.host}")


def smt_line(*words):
    return shlex.join(["smt-node", *map(str, words)])
