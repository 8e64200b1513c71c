"""Clients that call the program cells.rs at the same time, and record when each call began and
ended."""

import itertools
import random
import threading
import time

import cbor2
from smt_client import Connection, Key, SharedObject, SmtError, t

from ..launcher import until

ALL = {"method": 1, "arguments": cbor2.dumps([]).hex()}
MUTATORS = {"swap": (2, t.tuple(t.u32, t.u64)), "shift": (3, t.tuple(t.u32, t.u32, t.u64))}
WRITERS = 5


class Workload:
    def __init__(self, nodes, address, seed, genesis=None, pause=0.1, payer=None):
        """`pause` is the longest between two calls of a writer.

        With a `payer`, all writers sign with that key and pay with its gas.
        """
        self._nodes, self._address, self._genesis = nodes, address, genesis
        self._pause, self._payer = pause, payer
        self.operations, self.reads = [], []
        #: Errors that leave the fate of an operation open.
        self.failures = []
        self._values, self._stops = itertools.count(1), threading.Event()
        clients = [(self._write, number % len(self._nodes)) for number in range(WRITERS)]
        clients += [
            (self._read_at, node, mode) for node in nodes for mode in ("confirmed", "live")
        ] + [(self._read_anywhere,)]
        chances = (random.Random(f"{seed} {number}") for number in itertools.count())
        self._threads = [
            threading.Thread(target=work, args=(next(chances), *more), daemon=True)
            for work, *more in clients
        ]
        for thread in self._threads:
            thread.start()

    def wait_for_progress(self):
        """Waits for the answer to an operation that begins after now."""
        now, known = time.monotonic_ns(), len(self.operations)
        until(
            "an operation is answered",
            lambda: any(call["start"] > now for call in self.operations[known:]),
        )

    def stop(self):
        self._stops.set()
        until("every call ends", lambda: not any(thread.is_alive() for thread in self._threads))

    def read(self, node, mode, after=0):
        """Reads once. A read that fails has no effect, so it is not recorded."""
        start = time.monotonic_ns()
        params = {"object": self._address, **ALL, "read": mode, "after": str(after)}
        if not (reply := node.call("smt_readObject", params)):
            return None
        outcome = {
            "ordinal": int(reply["ordinal"]),
            "answer": cbor2.loads(bytes.fromhex(reply["answer"])),
        }
        self.reads.append(
            call := {
                "method": "all",
                "mode": mode,
                "after": after,
                "node": node.name,
                "start": start,
                "end": time.monotonic_ns(),
                **outcome,
            }
        )
        return call

    def _read_at(self, chance, node, mode):
        while not self._stops.wait(chance.uniform(0, 2 * self._pause)):
            self.read(node, mode)

    def _read_anywhere(self, chance):
        newest = 0
        while not self._stops.wait(chance.uniform(0, self._pause)):
            if call := self.read(chance.choice(self._nodes), "live", newest):
                newest = call["ordinal"]

    def _write(self, chance, first):
        """The client sends each operation to one endpoint after another until its answer is
        definite."""
        urls = [node.url for node in self._nodes]
        connection = Connection(urls[first:] + urls[:first], self._genesis)
        cells = SharedObject(
            connection, self._address, self._payer or Key.make(), own_gas=self._payer is not None
        )
        while not self._stops.wait(chance.uniform(0, self._pause)):
            value, method = next(self._values), chance.choice(list(MUTATORS))
            # About half of the shifts are refused.
            arguments = (
                [chance.randrange(4), value]
                if method == "swap"
                else [*chance.sample(range(4), 2), chance.randint(1, 2 * value)]
            )
            call = {"method": method, "arguments": arguments, "start": time.monotonic_ns()}
            try:
                ordinal, *answer = cells.change(*MUTATORS[method], arguments, t.list(t.u64))
            except SmtError as error:
                if error.kind != "too_little":
                    # After a retryable error nothing was signed: the client could not learn the
                    # node's time.
                    self.failures += [] if error.retryable else [str(error)]
                    continue
                ordinal, answer = int(error.details["ordinal"]), None
            self.operations.append(
                {**call, "end": time.monotonic_ns(), "ordinal": ordinal, "answer": answer}
            )
