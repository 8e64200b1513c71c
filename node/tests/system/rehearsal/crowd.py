"""The load generator and the attackers of smt-bench."""

import json

from ..launcher import LONG_SECONDS
from . import plan
from .actor import same
from .testnet import spawn


def _endpoints(nodes):
    return ",".join(node.endpoint for node in nodes)


class Crowd:
    name = "smt-bench"

    def __init__(self, net):
        lines = net.users.run(
            f"{net.bench} accounts --level 1 --count {plan.PAYERS + plan.ATTACKERS}"
        )
        self._net, self.accounts = net, lines.split()
        self._payers = [line.split() for line in lines.splitlines()[: plan.PAYERS]]

    def start(self, chat):
        """Returns when both are at work. `chat` is the address of the chat to attack."""
        net, duration = self._net, f"--duration {self._net.options.seconds}"
        flags = f"--endpoints {_endpoints(net.shards[plan.ATTACKED_SHARD])} --first-account {plan.PAYERS} --slower {plan.attacks_slower(net.options.slower)}"
        flags += f" --chat {chat} --follower {net.follower.endpoint}"
        self._attackers = spawn(
            net.attackers, "attack", f"{net.bench} attack {flags} {duration}", ready="armed"
        )
        load = f"--accounts {plan.PAYERS} --rate {plan.payments_per_second(net.options.slower)} --cross-share 0.2 --live-signed --warm-up 0 {duration}"
        checks = f"--all-readers --give-up {LONG_SECONDS} --every-receipt 1 --json payments.json"
        self._generator = spawn(
            net.users,
            "tps",
            f"{net.bench} tps --endpoints {_endpoints(net.replicas)} {load} {checks}",
            ready="measuring",
        )

    def verdicts(self):
        self._generator.wait(3 * LONG_SECONDS)
        self._attackers.wait(3 * LONG_SECONDS)
        net = self._net
        outcome = json.loads((net.users.home / "payments.json").read_text())
        final, latency = outcome["counts"]["final"], outcome["latency_ms"]["final"]
        unit = f"payments, median {latency['p50']:,.0f} ms, p99 {latency['p99']:,.0f} ms"
        unit += f", longest {latency['max']:,.0f} ms"
        yield same(
            "every payment of the generator is final", outcome["counts"]["offered"], final, unit
        )
        accounts = [
            net.shards[shard][1].insist("smt_getAccount", {"address": row[shard]})
            for row in self._payers
            for shard in plan.SHARDS
        ]
        yield same(
            "each has used one seq",
            final,
            sum(int(account["next_seq"]) for account in accounts),
            "seqs",
        )
        spent = sum(plan.BALANCE - int(account["balance"]) for account in accounts)
        yield same(
            "together, its accounts lack only the fees",
            final * plan.LIMITS["fee"],
            spent,
            "base units",
        )
        for name, check in outcome["checks"].items():
            yield f"the generator's check `{name}`", check["verdict"] == "pass", check["text"]
        rounds = json.loads((net.attackers.home / "attack.log").read_text().splitlines()[-1])
        # A round fails whenever its replica is down.
        idle = [name for name, count in rounds.items() if count["done"] <= count["failed"]]
        yield (
            "each attack has completed most of its rounds",
            bool(rounds) and not idle,
            idle or f"{len(rounds)} attacks",
        )
