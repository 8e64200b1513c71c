"""Customers who pay each other and keep their receipts, and the audits of their accounts."""

import json
import random

from smt_client import Key, SmtError, Wallet, new_id

from ..launcher import LONG_SECONDS, until
from ..rig import shard_index
from . import plan
from .actor import Actor, same

#: What each person takes from the faucet.
GRANT = 1_000_000
#: The prover has the lowest priority.
PROOF_SECONDS = 600


def key_in(shard):
    """Returns a key that the restart will put into this shard."""
    while shard_index((key := Key.make()).address(plan.PREFIX), plan.RESTARTED_SHARDS) != shard:
        pass
    return key


def flipped(data):
    middle = len(data) // 2
    return data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1 :]


class Person:
    """A key with money from the faucet. Its wallet begins at the replica with the index `first`."""

    def __init__(self, net, key, first=0):
        self._net, self._key, self._first, self._genesis = net, key, first, None
        self.address, self.balance = key.address(plan.PREFIX), GRANT
        net.users.run(f"smt-node wallet faucet {self.address} --amount {GRANT}")

    @property
    def wallet(self):
        """Waits for the new genesis hash while the network is being restarted."""
        net = self._net
        genesis = until("the network runs", lambda: net.published, 0.2, 10 * LONG_SECONDS)
        if genesis != self._genesis:
            connection = net.connect(net.urls(self.address, self._first))
            self._genesis, self._wallet = genesis, Wallet(connection, self._key)
        return self._wallet

    def pay(self, payee, amount):
        """Repeats a payment that the restart has interrupted, with the same id."""
        id = new_id()
        try:
            payment = self.wallet.pay(payee, amount, id=id, timeout=LONG_SECONDS)
        except SmtError as error:
            if error.final or self._net.published == self._genesis:
                raise
            payment = self.wallet.pay(payee, amount, id=id, timeout=LONG_SECONDS)
        self.balance -= amount + plan.FEE
        return payment


class Customers(Actor):
    """One for each shard of the restarted network. They take turns, and each pays the next."""

    pause_seconds = 1

    def __init__(self, net):
        super().__init__("wallets")
        self._net, self._payments = net, []
        self.people = [Person(net, key_in(shard), shard) for shard in range(plan.RESTARTED_SHARDS)]

    def step(self):
        count, amount = len(self._payments), random.randint(1, 100)
        payer, payee = (self.people[(count + ahead) % len(self.people)] for ahead in (0, 1))
        with self.waiting("payment"):
            self._payments.append(payer.pay(payee.address, amount))
        payee.balance += amount

    def verdicts(self):
        net, people = self._net, {person.address: person for person in self.people}
        for payment in self._payments[-len(people) :]:
            people[payment.payer].wallet.reach(payment, "credited", timeout=LONG_SECONDS)
        for address in people:
            net.settle(address)
        yield same(
            "each wallet has what its receipts add up to, at every replica",
            [{person.balance} for person in self.people],
            [net.balances(address) for address in people],
            "wallets",
        )

    def receipt_verdicts(self):
        """Call this before the restart, after which the old keys prove nothing."""
        # It knows only the genesis, and no change of keys.
        stranger = self._net.connect(self._net.urls(self.people[0].address))
        yield same(
            "a stranger accepts every receipt",
            [payment.id for payment in self._payments],
            [_proven(stranger, payment.receipt) for payment in self._payments],
            "receipts",
        )
        false = flipped(self._payments[-1].receipt)
        yield "control: it refuses a receipt with a flipped bit", not _proven(stranger, false), ""

    def archive_verdicts(self):
        """Audits the follower's archive, whose node has been attacked, killed and cut off."""
        net, newest = self._net, self._net.replicas[0].metric("smt_epoch")
        until(
            "the archive has all epochs",
            lambda: (
                net.follower.metric("smt_archive_last_epoch") >= newest
                and net.follower.metric("smt_archive_missing_epochs") == 0
            ),
            1,
        )

        def archive(command):
            line = f"smt-node archive {command} --genesis-hash {net.genesis}"
            return net.follower.machine.run(line)

        report = archive("verify faucet-archive")
        yield "the archive verifies from the first epoch on", "verified epochs 1 to" in report, ""
        person = self.people[0]
        archive(f"statement faucet-archive {person.address} --out statement")
        closing = json.loads(archive("verify-statement statement --json"))["closing"]
        promise = "its statement of a wallet ends with the wallet's balance"
        yield same(promise, person.balance, int(closing["balance"]), "base units")

    def proof_verdicts(self):
        users, proven = self._net.users, []
        for person in self.people:
            epoch = self._net.settle(person.address)
            account = until(
                "a proof covers the last payment",
                lambda: self._proven_account(person.address, epoch),
                5,
                PROOF_SECONDS,
            )
            proven.append(int(account["balance"]))
        balances = [person.balance for person in self.people]
        yield same("a proof shows each wallet's last balance", balances, proven, "accounts")
        (users.home / "false.proof").write_bytes(flipped((users.home / "last.proof").read_bytes()))
        is_refused = users.attempt("smt-node light verify false.proof").returncode != 0
        yield "control: a proof with a flipped bit is refused", is_refused, ""

    def _proven_account(self, address, epoch):
        """The follower may have no proof yet, but one that it gives has to be valid."""
        users = self._net.users
        (users.home / "last.proof").unlink(missing_ok=True)
        if users.attempt(f"smt-node light fetch --account {address} --out last.proof").returncode:
            return None
        account = json.loads(users.run("smt-node light verify last.proof --json"))["account"]
        return int(account["epoch"]) >= epoch and account


def _proven(connection, receipt):
    try:
        return connection.verify_receipt(receipt).id
    except SmtError:
        return None
