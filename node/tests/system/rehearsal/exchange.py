"""The custodian of docs/build/exchanges.md, and one customer who deposits and withdraws."""

import os
import shlex
import sys

from ..launcher import LONG_SECONDS, ROOT, until
from . import plan
from .actor import Actor, same
from .money import GRANT, Person, key_in

DEPOSIT, WITHDRAWAL = 1000, 300


class Exchange(Actor):
    pause_seconds = 15

    def __init__(self, net):
        super().__init__("exchange")
        self._net, self._orders = net, 0
        self._carol, self._payee = Person(net, key_in(0)), key_in(1).address(plan.PREFIX)
        hot = self._run(f"init {key_in(2).address(plan.PREFIX)}")
        net.users.run(f"smt-node wallet faucet {hot} --amount {GRANT}")
        self._address = self._run("address carol")

    def step(self):
        with self.waiting("payment"):
            self._carol.pay(self._address, DEPOSIT)
        owed = str(self._orders * (DEPOSIT - WITHDRAWAL) + DEPOSIT)
        until(
            "the deposit is booked",
            lambda: self._run("sync") or self._run("balance carol") == owed,
            1,
            10 * LONG_SECONDS,
        )
        self._run(f"withdraw order-{self._orders} carol {self._payee} {WITHDRAWAL}")
        self._orders += 1
        self._run("sync")

    def verdicts(self):
        self._run("sweep")
        done = self._net.users.attempt(self._line("reconcile"))
        seen = f"{done.stdout}{done.stderr}".strip()
        yield "the exchange's books agree with the ledger", done.returncode == 0, seen
        yield same(
            "it has booked each deposit once, and paid each withdrawal once",
            [self._orders * (DEPOSIT - WITHDRAWAL), {self._orders * WITHDRAWAL}],
            [int(self._run("balance carol")), self._net.balances(self._payee)],
            f"sums of {self._orders} orders",
        )

    def _run(self, command):
        """Repeats a command after any failure, as the guide says."""

        def attempt():
            done = self._net.users.attempt(self._line(command))
            return done.returncode == 0 and done

        return until(f"custodian {command}", attempt, 1, 10 * LONG_SECONDS).stdout.strip()

    def _line(self, command):
        net = self._net
        endpoints = [f"--endpoint={node.url}" for node in [net.follower, *net.shards[0][1:]]]
        program = [sys.executable, "-B", str(ROOT / "sdk/examples/custodian/custodian.py")]
        line = shlex.join(["env", f"PYTHONPATH={os.environ['PYTHONPATH']}", *program, *endpoints])
        return f"{line} --genesis {net.genesis} --timeout 30 {command}"
