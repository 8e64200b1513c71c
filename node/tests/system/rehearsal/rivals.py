"""A payer who tries to spend each seq twice."""

import random
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from uuid import UUID

from smt_client import Key
from smt_client.key import address_bytes
from smt_client.payment import Record, Terms

from ..launcher import until
from . import plan
from .actor import Actor, same
from .money import GRANT

#: The amounts of the two rivals. The payer's balance tells which of them was applied.
AMOUNTS = (1, 2)


class Rivals(Actor):
    """Signs two payments with one seq, and submits them to different replicas at the same time. For
    a while, the liar votes for both."""

    def __init__(self, net):
        super().__init__("rival payments")
        self._net, self._key = net, Key.make()
        self._payer = self._key.address(plan.PREFIX)
        self._payee = Key.make().address(plan.PREFIX)
        self._nodes = net.replicas_of(self._payer)
        self._network = self._nodes[0].insist("smt_nodeInfo")["network"]
        net.users.run(f"smt-node wallet faucet {self._payer} --amount {GRANT}")
        #: The amount that each seq has paid, which is 0 if the seq is void.
        self._paid, self._balance = [], GRANT

    def step(self):
        seq, final = len(self._paid), set()

        def submit(amount, node):
            params = {"payment": self._sign(seq, amount), "wait": "final", "timeout_ms": 2000}
            if node.call("smt_submitTransaction", params):
                final.add(amount)

        def account_after_the_seq():
            nodes = random.sample(self._nodes, len(AMOUNTS))
            with ThreadPoolExecutor() as pool:
                list(pool.map(submit, AMOUNTS, nodes))
            account = nodes[0].call("smt_getAccount", {"address": self._payer})
            return account and int(account["next_seq"]) > seq and account

        balance = int(until(f"seq {seq} is decided", account_after_the_seq, 0.5)["balance"])
        paid = 0 if balance == self._balance else self._balance - balance - plan.FEE
        if paid not in (0, *AMOUNTS) or final - {paid}:
            raise RuntimeError(f"seq {seq} has paid {paid}, and these amounts were final: {final}")
        self._paid.append(paid)
        self._balance = balance

    def _sign(self, seq, amount):
        terms = Terms(address_bytes(self._payee, plan.PREFIX), amount, b"")
        # The rivals have no ids, so that only their seq can keep them from both being applied.
        record = Record(self._network, self._key.public_key, seq, terms, UUID(int=0))
        return (record.encode() + self._key.sign(record.id)).hex()

    def verdicts(self):
        self._net.settle(self._payer)
        counts = Counter(self._paid)
        yield same(
            "of two rival payments, all replicas apply the same one or none",
            [{self._balance}, {sum(self._paid)}],
            [self._net.balances(address) for address in (self._payer, self._payee)],
            f"accounts after {counts.total()} pairs, of which {counts[0]} are void",
        )
