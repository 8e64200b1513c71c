"""The load generators of smt-bench."""

import json
import time

from ..launcher import LONG_SECONDS, run
from . import plan
from .actor import same
from .testnet import spawn
from .waits import Wait


def capacity(options):
    """Returns the payments a second that a shard of four carries on this machine. It has to be
    idle, so call this before the network is founded."""
    file, flags = options.work / "capacity.json", "--capacity --short --replicas 4 --public-limits"
    run(options.release / "bin/smt-bench", "tps", *flags.split(), "--json", file)
    return json.loads(file.read_text())["certified_per_second"]


def endpoints(net):
    return ",".join(node.endpoint for node in net.replicas)


class Load:
    name = "load"

    def __init__(self, net, rate):
        self._net, self._rate = net, rate
        count = plan.PAYERS + plan.ATTACKERS
        #: Those of the generators, and then those of the attackers.
        self.accounts = net.users.run(f"{net.bench} accounts --level 0 --count {count}").split()

    def start(self):
        """Returns when the first payments are due."""
        net = self._net
        line = (
            f"{net.bench} tps --endpoints {endpoints(net)} --accounts {plan.PAYERS}"
            f" --rate {self._rate} --duration {plan.SECONDS} --warm-up 0 --pulse-ms 20"
            f" --live-signed --all-readers --give-up {LONG_SECONDS} --json payments.json"
        )
        self._generators = [
            spawn(machine, "tps", f"{line} --part {number}/{len(net.generators)}")
            for number, machine in enumerate(net.generators, 1)
        ]
        self._generators[0].wait_for("measuring")
        self.began = time.monotonic()

    def finish(self):
        for generator in self._generators:
            generator.wait(3 * LONG_SECONDS)
        files = " ".join(str(machine.home / "payments.json") for machine in self._net.generators)
        # It also fails if a check has, which `verdicts` reports.
        self._net.users.attempt(f"{self._net.bench} merge {files} --json payments.json")
        self._outcome = json.loads((self._net.users.home / "payments.json").read_text())

    @property
    def waits(self):
        """The generators count by whole seconds, so a payment's end is off by up to half of one."""
        return [
            Wait("the generators", ended - int(ms) / 1000, ended, count)
            for second in self._outcome["seconds"]
            for ended in [self.began + second["at_s"] + 0.5]
            for ms, count in second.get("final_ms", {}).items()
        ]

    def verdicts(self):
        counts, replica = self._outcome["counts"], self._net.replicas[1]
        final = counts["final"]
        yield same("every payment of the generators is final", counts["offered"], final, "payments")
        accounts = [
            replica.insist("smt_getAccount", {"address": address})
            for address in self.accounts[: plan.PAYERS]
        ]
        seqs = sum(int(account["next_seq"]) for account in accounts)
        # Each generator has paid at least once, and at most once for each, to start with the others.
        signals, generators = seqs - final, len(self._generators)
        yield (
            "each has used one seq",
            generators <= signals <= generators**2,
            f"{seqs:,} seqs, of which {signals} have started the generators",
        )
        spent = sum(plan.BALANCE - int(account["balance"]) for account in accounts)
        yield same("their accounts lack only the fees", seqs * plan.FEE, spent, "base units")
        for name, check in self._outcome["checks"].items():
            text = check["text"].replace(f"{self._net.folder}/", "")
            yield f"the generators' check `{name}`", check["verdict"] == "pass", text
