"""Payments whose every id is known, for tests that look for them afterwards."""

import random
import threading
import time

from smt_client import Key, new_id
from smt_client.key import address_bytes
from smt_client.payment import Record, Terms
from smt_client.request import parse_id

from ..launcher import Failed, until
from .network import PREFIX


class Load:
    """Each of a network's payers makes `size` payments every so many `seconds`, in a thread of its
    own. It repeats them at one replica after another until its account has passed them."""

    def __init__(self, net, seed, size, seconds, wait="final"):
        self._net, self._wait, self._threads = net, wait, []
        self.network = net.replicas[0].insist("smt_nodeInfo")["network"]
        #: The payer, payee and amount of each payment, by its id.
        self.paid = {}
        self.errors, self.stops = [], threading.Event()
        strangers = [Key.make() for _ in range(1000)]
        self.payees = [key.address(PREFIX) for key in net.payers + strangers]
        self._raw_payees = [(payee, address_bytes(payee, PREFIX)) for payee in self.payees]
        for number, key in enumerate(net.payers):
            self.spawn(self._pay, key, random.Random(f"{seed} {number}"), size, seconds)

    def spawn(self, work, *arguments):
        """Adds a thread, which has to end once `stops` is set."""

        def run():
            try:
                work(*arguments)
            except Exception as error:
                self.errors.append(error)
                raise

        self._threads.append(threading.Thread(target=run, daemon=True))
        self._threads[-1].start()

    def stop(self):
        self.stops.set()
        until("the load ends", lambda: not any(thread.is_alive() for thread in self._threads))
        if self.errors:
            raise Failed(f"the load has failed: {self.errors[0]}")

    def _pay(self, key, chance, size, seconds):
        own, seq, due = key.address(PREFIX), 0, time.monotonic() + chance.uniform(0, seconds)
        payees = [(payee, raw) for payee, raw in self._raw_payees if payee != own]
        nodes = self._net.replicas_of(own)
        while not self.stops.wait(max(0, due - time.monotonic())):
            due, signed, paid = max(due + seconds, time.monotonic() - 1), [], {}
            for _ in range(size):
                (payee, raw), amount = chance.choice(payees), chance.randint(1, 10**6)
                terms = Terms(raw, amount, b"")
                record = Record(self.network, key.public_key, seq, terms, parse_id(new_id()))
                signed.append((record.encode() + key.sign(record.id)).hex())
                paid[record.id.hex()] = (own, payee, amount)
                seq += 1
            until(
                f"{own} pays up to seq {seq}",
                lambda: self._submit(chance.choice(nodes), signed, own, seq),
            )
            self.paid.update(paid)

    def _submit(self, node, signed, payer, next_seq):
        params = {"payments": signed, "wait": self._wait, "timeout_ms": 3000}
        reply = node.call("smt_submitTransactions", params)
        if reply and not any("error" in outcome for outcome in reply["outcomes"]):
            return True
        account = node.call("smt_getAccount", {"address": payer})
        return account and int(account["snapshot"]["next_seq"]) >= next_seq
