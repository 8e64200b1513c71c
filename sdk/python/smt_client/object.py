import os
import secrets
import struct
import threading
import time
from dataclasses import dataclass
from typing import Callable, Generic, Iterator, TypeVar

import cbor2

from .connection import PATIENCE_SECONDS, Connection
from .error import SmtError, node_error
from .form import Form
from .key import Address, Key, address_bytes

ARGUMENT_BYTES_MAX = 8192
FUEL_MAX = 1_000_000
#: A call expires so long after it is signed.
CALL_SECONDS = 120
T = TypeVar("T")


@dataclass
class Operation:
    """An operation that has run. `arguments` and `answer` are CBOR, and `time` is in milliseconds since 1970."""

    id: str
    ordinal: int
    caller: Address
    seq: int
    method: int
    arguments: bytes
    time: float
    answer: bytes | None
    error: SmtError | None


@dataclass
class _Lane:
    """Calls that run in the order of their seqs. Its number is random, so no other client with the same key uses it."""

    number: int
    #: How far the shard's time is ahead of `time.time()`.
    ahead: float
    next: int = 0
    signed_at: float = 0


class _Caller:
    """The calls of one key to one object go one after the other."""

    def __init__(self):
        self.lock, self.lane = threading.Lock(), None


class _Shared:
    """What all clients of one object have in common on one connection. No read may be older than the ordinal `newest`."""

    def __init__(self):
        self.lock, self.newest, self.callers = threading.Lock(), 0, {}

    def saw(self, reply):
        with self.lock:
            self.newest = max(self.newest, int(reply.get("ordinal", 0)))


class SharedObject:
    """Generated clients extend this. Without a key it can only read."""

    def __init__(self, connection: Connection, address: Address, key: Key | None = None):
        self._connection, self._address, self._key = connection, address, key
        self._prefix = address.rpartition("1")[0].lower()
        self._bytes = address_bytes(address, self._prefix)
        self._shared = connection._objects.setdefault(self._bytes, _Shared())

    def ask(self, method: int, form: Form, values: list, returns: Form) -> "Answer":
        """Prepares a call of a method that only reads."""
        return Answer(self, {"method": method, "arguments": self._encode(form, values).hex()}, returns)

    def change(self, method: int, form: Form, values: list, returns: Form):
        """Calls a method that may change the object. It is signed once, so it takes effect at most once.

        If it cannot run within two minutes, it fails as `operation_expired`, without effect, or as `outcome_unknown` if no node can tell.
        """
        arguments = self._encode(form, values)
        if self._key is None:
            raise SmtError("no_key", "changing an object needs a key")
        # A forked process must not go on with its parent's lane.
        caller = self._shared.callers.setdefault((os.getpid(), self._key.public_key), _Caller())
        with caller.lock:
            return self._answer(returns, lambda: self._operate(caller, method, arguments))

    def operations(self, start: int | None = None) -> Iterator[Operation]:
        """Yields the operations on this object in order and without omissions, from the ordinal `start` or from now on."""
        if start is None:
            start = int(self._connection.insist("smt_getOperations", {"object": self._address, "from": str(2**64 - 1)})["next"])
        return self._follow(start)

    def _follow(self, start):
        for event in self._connection.subscribe(lambda: {"topic": "object", "address": self._address, "from": str(start)}):
            start = int(event["ordinal"]) + 1
            self._shared.saw(event)
            outcome = (None, node_error(event["error"])) if "error" in event else (bytes.fromhex(event["answer"]), None)
            call = event["caller"], int(event["seq"]), event["method"], bytes.fromhex(event["arguments"])
            yield Operation(event["id"], int(event["ordinal"]), *call, int(event["time_us"]) / 1000, *outcome)

    def _operate(self, caller, method, arguments):
        """Signs a call and submits it. Only a call that is known to have run leaves its lane to the next one."""
        connection, key = self._connection, self._key
        lane, caller.lane = caller.lane, None
        # The shard forgets a lane whose calls have all expired.
        if lane is None or time.time() > lane.signed_at + CALL_SECONDS / 2:
            lane = _Lane(secrets.randbits(64), connection._ahead_seconds())
        network, seq = connection.network()["network"], lane.next
        lane.next, lane.signed_at = seq + 1, time.time()
        expires = int((lane.signed_at + lane.ahead + CALL_SECONDS) * 1e6)
        head = struct.pack("<I32s32sQQQQII", network, self._bytes, key.public_key, lane.number, seq, expires, FUEL_MAX, method, len(arguments))
        try:
            reply = self._submit({"operation": key.sign("smt 2026-12-22 operation", head + arguments)})
        except SmtError as error:
            if "ordinal" in error.details:
                caller.lane = lane
            raise
        caller.lane = lane
        return reply

    def _submit(self, params):
        """Sends the same bytes until they expire, and then for half a minute more: an expired operation is answered with its outcome."""
        for seconds in CALL_SECONDS, PATIENCE_SECONDS:
            try:
                # At `seq_conflict` ours may still win in other replicas.
                return self._connection.submit("smt_submitOperation", params, seconds, "seq_conflict")
            except SmtError as error:
                last = error
            if not last.retryable:
                if last.kind != "outcome_unknown" or "refusal" in last.details:
                    raise last
                break
        raise SmtError("outcome_unknown", f"no node has told whether the call has run: {last.message}", False, params) from last

    def _answer(self, form, call):
        try:
            reply = call()
        except SmtError as error:
            self._shared.saw(error.details)
            raise
        return self._decode(form, reply)

    def _encode(self, form, values):
        arguments = form.write(values, self._prefix)
        if len(arguments) > ARGUMENT_BYTES_MAX:
            raise SmtError("invalid_value", f"the arguments have {len(arguments)} bytes; at most {ARGUMENT_BYTES_MAX} are allowed")
        return arguments

    def _decode(self, form, reply):
        self._shared.saw(reply)
        if "error" in reply:
            raise node_error(reply["error"])
        try:
            return form.read(cbor2.loads(bytes.fromhex(reply["answer"]), semantic_decoders=_NoTags()), self._prefix)
        except (SmtError, cbor2.CBORError, ValueError) as error:
            raise SmtError("unexpected_answer", f"the answer is of another type; is this client that of the program? {error}") from error


class _NoTags(dict):
    """Programs write no tags. With them, a short answer could unfold to any size."""

    def __missing__(self, tag):
        raise ValueError(f"it has the tag {tag}")


class Answer(Generic[T]):
    """The answer of a method that only reads: get it once, or watch it."""

    def __init__(self, of: SharedObject, request: dict, form: Form):
        self._of, self._request, self._form = of, request, form

    def get(self) -> T:
        """Returns the answer. It is never older than one that this connection has seen."""
        return self._read("live")

    def confirmed(self) -> T:
        """Returns the answer after everything that was answered to anybody before. Costs as much as an operation."""
        return self._read("confirmed")

    def _read(self, read):
        of = self._of
        params = {**self._request, "object": of._address, "after": str(of._shared.newest), "read": read}
        return of._answer(self._form, lambda: of._connection.insist("smt_readObject", params))

    def watch(self, failed: Callable[[SmtError], object] | None = None) -> Iterator[T]:
        """Yields the answer now and whenever it changes.

        `failed` gets the program's errors, and one for each half minute in which no endpoint has a recent state. Without it, the first is raised.
        """
        of, last, oldest = self._of, None, 0

        def request():
            nonlocal oldest
            oldest = of._shared.newest
            return {**self._request, "topic": "answer", "address": of._address}

        def check(event):
            if int(event["ordinal"]) < oldest:
                raise SmtError("behind", "this replica is behind an earlier answer", True)

        def report(error):
            # The same answer is yielded again when it is back.
            nonlocal last
            last = None
            failed(error)

        for event in of._connection.subscribe(request, check, failed and report):
            before, last = last, str(node_error(event["error"])) if "error" in event else event["answer"]
            if before == last:
                continue
            try:
                yield of._decode(self._form, event)
            except SmtError as error:
                if failed is None:
                    raise
                failed(error)
