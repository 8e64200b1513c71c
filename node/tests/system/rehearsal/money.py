"""Customers who pay each other across shards and keep their receipts, and an auditor who verifies
proofs of their accounts."""

import json
import random

from smt_client import Key, SmtError, Wallet

from ..launcher import LONG_SECONDS, until
from ..rig import shard_index
from . import plan
from .actor import Actor, same
from .plan import PREFIX

#: What each customer takes from the faucet.
GRANT = 500_000
#: The prover has the lowest priority.
PROOF_SECONDS = 600


def key_in(shard):
    while shard_index((key := Key.make()).address(PREFIX), len(plan.SHARDS)) != shard:
        pass
    return key


def flipped(data):
    middle = len(data) // 2
    return data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1 :]


class Customers(Actor):
    """One in each shard. They take turns, and each pays the next."""

    pause_seconds = 1

    def __init__(self, net):
        super().__init__("wallets")
        self._net, self._keys = net, [key_in(shard) for shard in plan.SHARDS]
        self.addresses = [key.address(PREFIX) for key in self._keys]
        self.balances = [GRANT for _ in self._keys]
        self.connect()
        for address in self.addresses:
            net.users.run(f"smt-node wallet faucet {address} --amount {GRANT}")

    def connect(self):
        net = self._net
        #: The payments in the current network.
        self.payments = []
        self._wallets = [
            Wallet(net.connect(address), key) for address, key in zip(self.addresses, self._keys)
        ]

    def step(self):
        payer, payee = ((len(self.payments) + ahead) % len(self._wallets) for ahead in (0, 1))
        wallet, amount = self._wallets[payer], random.randint(1, 100)
        with self.waiting("payment"):
            self.payments.append(wallet.pay(self.addresses[payee], amount, timeout=LONG_SECONDS))
        self.balances[payer] -= amount + plan.LIMITS["fee"]
        self.balances[payee] += amount

    def verdicts(self):
        for payment in self.payments[-len(self._wallets) :]:
            self._wallets[self.addresses.index(payment.payer)].reach(
                payment, "credited", timeout=LONG_SECONDS
            )
        #: For each customer, a cut that holds the last balance.
        self.last_epochs = [self._net.settle(address) for address in self.addresses]
        yield same(
            "each wallet has what its receipts add up to, at every replica",
            [{balance} for balance in self.balances],
            [self._net.balances(address) for address in self.addresses],
            "wallets",
        )
        # It knows only the genesis, and no change of keys.
        stranger = self._net.connect(self.addresses[0])
        proven = [_proven(stranger, payment.receipt) for payment in self.payments]
        yield same(
            "a stranger accepts every receipt",
            [payment.id for payment in self.payments],
            proven,
            "receipts",
        )
        yield (
            "control: it refuses a receipt with a flipped bit",
            not _proven(stranger, flipped(self.payments[-1].receipt)),
            "",
        )


def _proven(connection, receipt):
    try:
        return connection.verify_receipt(receipt).id
    except SmtError:
        return None


class Auditor(Actor):
    """Keeps a chain of proof files for each customer, in which each file continues the one
    before."""

    #: A new proof takes longer.
    pause_seconds = 30

    def __init__(self, net, customers):
        super().__init__("proofs")
        self._net, self._customers, self._chains = net, customers, [[] for _ in plan.SHARDS]

    def step(self):
        for shard, chain in enumerate(self._chains):
            after = f"--after {shard}-{len(chain) - 1}.proof" if chain else ""
            # The rehearsal stops shards, so another shard's header may be old.
            shown = self._fetch(
                shard,
                f"{shard}-{len(chain)}.proof",
                f"--account {self._customers.addresses[shard]}",
                after,
                "--max-gap any",
            )
            if shown and not (chain and chain[-1]["epochs"] == shown["epochs"]):
                chain.append(shown)

    def _fetch(self, shard, file, subject, after="", flags=""):
        """Returns what the file proves. A replica may have none to give, but one that it gives has
        to be valid."""
        users, node = self._net.users, random.choice(self._net.shards[shard])
        (users.home / file).unlink(missing_ok=True)
        if users.attempt(
            f"smt-node light fetch {subject} {after} --out {file} --rpc {node.url}"
        ).returncode:
            return None
        return json.loads(users.run(f"smt-node light verify {file} {after} {flags} --json"))

    def _has_reached(self, epochs):
        self.step()
        return all(
            chain and int(chain[-1]["account"]["epoch"]) >= epoch
            for chain, epoch in zip(self._chains, epochs)
        )

    def verdicts(self):
        net, customers, last = self._net, self._customers, self._customers.payments[-1]
        until(
            "a proof covers the last payment",
            lambda: self._has_reached(customers.last_epochs),
            10,
            seconds=PROOF_SECONDS,
        )
        proven = [int(chain[-1]["account"]["balance"]) for chain in self._chains]
        yield same(
            "a proof shows each wallet's last balance", customers.balances, proven, "accounts"
        )
        lengths = [len(chain) for chain in self._chains]
        yield (
            "in each shard, every proof continues the one before",
            min(lengths) > 1,
            f"chains of {', '.join(map(str, lengths))} proofs",
        )
        shard = customers.addresses.index(last.payer)
        shown = until(
            "the last payment has a proof",
            lambda: self._fetch(shard, "payment.proof", f"--payment {last.id}"),
            1,
        )
        yield (
            "a proof shows the last payment",
            shown["payment"]["id"] == last.id,
            f"a file of {shown['bytes']:,} bytes",
        )
        (net.users.home / "false.proof").write_bytes(
            flipped((net.users.home / "payment.proof").read_bytes())
        )
        yield (
            "control: a proof with a flipped bit is refused",
            net.users.attempt("smt-node light verify false.proof").returncode != 0,
            "",
        )
