"""Signs and submits operations, called *calls* here, for clients of objects and of the registry.

A call is signed once, and the same bytes are resubmitted until it has an outcome. With an id, the
call is seq 0 of a lane (see `_Lane`), and both that lane and the expiry are derived from the id. So
at most one of its attempts runs, and a verdict (`verdict.py`) proves the outcome. Without an id,
the call takes the next seq of a random lane, and we believe the endpoint.

An endpoint can *turn a call away* instead of adding it to the log, for example because no gas is
available. That proves nothing: the signed call stays valid until it expires.

This module also tracks the highest ordinal seen for each object. Reads send that ordinal along, so
that a lagging replica cannot answer from an older state.
"""

import asyncio
import contextlib
import itertools
import secrets
import struct
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple
from uuid import UUID

from . import verdict
from .endpoints import Deadline, Endpoints, is_retryable_or_unproven
from .error import SmtError, invalid
from .evidence import from_endpoint
from .key import Address, Signer, address_bytes, digest, public_key_of, signature
from .network import Network
from .reply import TEXT_CHARACTERS_MAX, decimal
from .request import time_us

ARGUMENT_BYTES_MAX = 64 << 10
FUEL_MAX = 10_000_000
#: The time from signing a call without an id until it expires.
CALL_SECONDS = 120
#: The default timeout. It exceeds `CALL_SECONDS`, because after the expiry a node can give a
#: definite answer: the call has either run or never will.
OUTCOME_SECONDS = CALL_SECONDS + 30
#: A call with an id expires so long after the id's time.
_REQUEST_CALL_US = 300_000_000
#: The maximum lead of a shard's time over this machine's clock. A day covers a clock that was set
#: to the wrong time zone. There is a limit because we compute a call's expiry from the shard's
#: time, so a node that lies about that time could hold the call back for this long.
AHEAD_SECONDS_MAX = 86_400
#: We wait for a used-up rate only if this much time will be left for the call afterwards.
_RATE_MARGIN_SECONDS = 1
#: The errors by which an endpoint reports that it lacks the history to tell a call's outcome.
_FORGOTTEN = {"outcome_unknown", "pruned"}
#: The errors with which an endpoint turns a call away, apart from a used-up rate or a failed trial.
_TURNED_AWAY = {
    "bad_signature",
    "expires_too_late",
    "no_gas",
    "ended",
    "invalid_terms",
    "request_too_large",
    "unknown_object",
}
#: The failures of a call that has run, other than the program's own refusals.
_FAULTS = {"invalid_arguments", "out_of_fuel", "panicked", "trapped", "unknown_method"}
#: The fixed-size start of an encoded operation: network, object, caller, lane, seq, expiry, fuel,
#: whether the caller pays, method, and length of the arguments. The arguments and a 64-byte
#: signature follow.
_HEAD = struct.Struct("<I32s32sQQQQ?II")


@dataclass(frozen=True)
class Call:
    """The parts of a call that the application chooses. `arguments` is CBOR."""

    signer: Signer
    object: Address
    method: int
    arguments: bytes
    #: Whether the signer pays the gas, instead of the object.
    own_gas: bool = False
    fuel: int = FUEL_MAX

    async def sign(self, network: Network, lane: int, seq: int, expires_us: int) -> bytes:
        """Returns the signed operation."""
        target, caller = address_bytes(self.object, network.prefix), public_key_of(self.signer)
        # The registry never pays its callers' gas.
        caller_pays = self.own_gas or target == network.registry(network.shard_of(target))
        place = network.number, target, caller, lane, seq, expires_us
        head = _HEAD.pack(*place, self.fuel, caller_pays, self.method, len(self.arguments))
        record = head + self.arguments
        return record + await signature(self.signer, caller, _id(record))


class Answer(NamedTuple):
    """What a successful call has returned, in CBOR, and its ordinal in the object's log."""

    value: bytes
    ordinal: int


@dataclass
class _Lane:
    """A sequence of calls that run in seq order. Only calls without ids use this class.

    The lane's number is random, so that other clients with the same key do not use the same lane.
    """

    number: int
    #: The number of seconds by which the shard's time is ahead of `time.time()`.
    ahead: float
    #: The value of `time.time()` when the lane was created and `ahead` was measured.
    opened_at: float
    #: The seq of the next call.
    next: int = 0

    def is_stale(self) -> bool:
        """Returns whether the lane is too old for another call.

        There are two reasons to replace a lane. The shard forgets a lane once all its calls have
        expired. And `ahead` becomes inaccurate, because a shard's time that is ahead advances at
        half speed until the real time has caught up.
        """
        return abs(time.time() - self.opened_at) > CALL_SECONDS / 2

    async def sign(self, network: Network, call: Call) -> bytes:
        """Signs a call at the lane's next seq."""
        expires_us = int((time.time() + self.ahead + CALL_SECONDS) * 1e6)
        return await call.sign(network, self.number, self.next, expires_us)


class Calls:
    """Submits the calls of one connection. All its clients of objects share this instance."""

    def __init__(self, endpoints: Endpoints) -> None:
        self._endpoints = endpoints
        #: For each object, the highest ordinal that an endpoint has reported, not counting an
        #: ordinal that has been moved to `_doubted`.
        self._newest: dict[Address, int] = {}
        #: For each object, the ordinal that `begin_confirmed_read` has set aside. It is dropped
        #: when that read succeeds.
        self._doubted: dict[Address, int] = {}
        #: The idle lanes, by event loop, object, public key and `own_gas`. A forked process has a
        #: new event loop, so it never reuses its parent's lanes.
        self._lanes: dict[tuple[asyncio.AbstractEventLoop, Address, bytes, bool], _Lane] = {}

    def newest(self, address: Address) -> int:
        """Returns the highest ordinal seen for an object. Reads must be at least this recent."""
        return max(self._newest.get(address, 0), self._doubted.get(address, 0))

    def note_ordinal(self, address: Address, reported: int | SmtError) -> bool:
        """Records an ordinal that an endpoint has reported for an object.

        `reported` is the ordinal, or an error, which contains an ordinal if the method ran and
        failed. Returns False for an error without an ordinal.
        """
        ordinal = (
            decimal(reported.details.get("ordinal", ""))
            if isinstance(reported, SmtError)
            else reported
        )
        self._newest[address] = max(self._newest.get(address, 0), ordinal or 0)
        return ordinal is not None

    def begin_confirmed_read(self, address: Address) -> Callable[[int | SmtError], None]:
        """Sets aside an object's highest ordinal, so that a confirmed read can correct it.

        Returns a callback, to which the caller passes the read's ordinal or error.

        Ordinals are not verified. If a lying endpoint has reported one that is too high, every
        honest replica seems to be behind. A *confirmed* read reflects all operations that were
        answered before it began, so its ordinal is at least as high as any genuine one seen by
        then. The callback therefore replaces the old ordinal, even with a lower one.
        """
        doubted = self._doubted[address] = self._doubted.get(address) or self._newest.pop(
            address, 0
        )

        def confirmed(reported: int | SmtError) -> None:
            if self.note_ordinal(address, reported) and self._doubted.get(address) == doubted:
                self._doubted.pop(address, None)

        return confirmed

    async def operate(self, call: Call, deadline: Deadline) -> Answer:
        """Makes a call without an id. Returns its answer, or raises its error.

        Calls with the same key, object and `own_gas` run one at a time.
        """
        endpoints = self._endpoints
        name = (asyncio.get_running_loop(), call.object, public_key_of(call.signer), call.own_gas)
        async with contextlib.AsyncExitStack() as held:
            async with endpoints.within(deadline):
                await held.enter_async_context(endpoints.session().lock(name))
                network = await self._connect(call, deadline)
                lane = self._lanes.pop(name, None)
                if lane is None or lane.is_stale():
                    lane = await self._new_lane(call.object, deadline)
                signed = await lane.sign(network, call)
            outcome = await self._submit(call, signed, deadline)
            # If the call has not run, it may still use its seq. The next call then gets a new lane.
            if isinstance(outcome, Answer) or self.note_ordinal(call.object, outcome):
                lane.next += 1
                self._lanes[name] = lane
                self._forget_stale_lanes()
        if isinstance(outcome, SmtError):
            raise outcome
        return outcome

    async def operate_once(self, call: Call, id: UUID, deadline: Deadline) -> Answer:
        """Makes a call with an id. Returns its verified answer, or raises its error."""
        endpoints, signed = self._endpoints, b""
        lane = int.from_bytes(digest("smt 2027-01-03 request lane", id.bytes)[:8], "little")
        expires_us = time_us(id) + _REQUEST_CALL_US
        try:
            async with endpoints.within(deadline):
                network = await self._connect(call, deadline)
                signed = await call.sign(network, lane, 0, expires_us)
                outcome = await endpoints.repeat(
                    lambda: self._try_once(network, call, signed, deadline),
                    deadline,
                    is_retryable_or_unproven,
                )
        except SmtError as error:
            advice = f"repeat it with the id {id}"
            outcome = _outcome_unknown(signed, error, deadline, advice) if signed else error
            outcome.retryable |= bool(signed)
        if isinstance(outcome, SmtError):
            outcome.details.update(request_id=str(id), signed=bool(signed))
            raise outcome
        return outcome

    async def sign_in_new_lane(self, call: Call, deadline: Deadline) -> bytes:
        """Signs a call without submitting it, so that a node can submit it later.

        The call gets its own lane, so it blocks no other call. The caller must enforce the deadline
        with `Endpoints.within`.
        """
        network = await self._endpoints.network(deadline)
        return await (await self._new_lane(call.object, deadline)).sign(network, call)

    async def _connect(self, call: Call, deadline: Deadline) -> Network:
        """Waits for an endpoint, so that we sign nothing while none is reachable."""
        network = await self._endpoints.network(deadline)
        # This only checks the address's prefix.
        address_bytes(call.object, network.prefix)
        await self._endpoints.repeat(self._endpoints.channel, deadline)
        return network

    async def _submit(self, call: Call, signed: bytes, deadline: Deadline) -> Answer | SmtError:
        """Submits a call without an id until an endpoint reports its answer or its error."""

        async def attempt() -> Answer | SmtError:
            try:
                reply = await self._endpoints.ask("smt_submitOperation", operation=signed.hex())
            except SmtError as error:
                # After `seq_conflict`, our call may still win its seq.
                is_open = error.kind in {"seq_conflict", *_FORGOTTEN} and not error.refused
                is_outcome = error.from_node and not error.retryable and not is_open
                if not (is_outcome or _is_turned_away(error, deadline)):
                    raise
                # A retry by the application would sign a second call.
                error.retryable = False
                return error
            answer = Answer(reply.hex("answer"), reply.number("ordinal"))
            self.note_ordinal(call.object, answer.ordinal)
            return answer

        def should_retry(error: SmtError) -> bool:
            # Another replica may still have the history, so allow one try for each endpoint.
            return error.kind not in _FORGOTTEN or next(forgotten) < len(self._endpoints.urls)

        forgotten = itertools.count(1)
        try:
            async with self._endpoints.within(deadline):
                return await self._endpoints.repeat(attempt, deadline, should_retry)
        except SmtError as error:
            return _outcome_unknown(signed, error, deadline, "read the object's state")

    async def _try_once(
        self, network: Network, call: Call, signed: bytes, deadline: Deadline
    ) -> Answer | SmtError:
        """Submits a call with an id once, and requests its verdict.

        Returns the verified outcome, or the endpoint's unproven reason to give up. Raises an error
        if another try is needed.
        """
        rejection = None
        try:
            await self._endpoints.call("smt_submitOperation", {"operation": signed.hex()})
        except SmtError as error:
            if not error.from_node:
                raise
            rejection = error
        try:
            reply = await self._endpoints.ask_next(
                deadline, "smt_getVerdict", operation=signed.hex()
            )
        except SmtError as error:
            if rejection and error.from_node and _is_turned_away(rejection, deadline):
                self._endpoints.leave()
                return rejection
            if error.kind == "too_old":
                self._endpoints.leave()
                message = "replicas have forgotten whether the call ran, so read the object's state"
                return SmtError("too_old", message, from_node=True)
            raise rejection if rejection and rejection.retryable else error
        _, target, caller, lane, _, expires_us, *_ = _HEAD.unpack_from(signed)
        with from_endpoint():
            ran = verdict.verify(network, reply.hex("verdict"), target, caller, lane, expires_us)
        if ran is None:
            return SmtError("expired", "the call has expired, and has never run", final=True)
        self.note_ordinal(call.object, ran.ordinal)
        if not ran.has_terms(call.method, call.arguments):
            return SmtError("id_mismatch", "the id has run another call", final=True)
        if isinstance(ran.outcome, bytes):
            return Answer(ran.outcome, ran.ordinal)
        text = reply.text("message")[:TEXT_CHARACTERS_MAX] if reply.has("message") else ran.outcome
        details, refused = {"ordinal": str(ran.ordinal)}, ran.outcome not in _FAULTS
        return SmtError(ran.outcome, text, details=details, final=True, refused=refused)

    async def _new_lane(self, address: Address, deadline: Deadline) -> _Lane:
        async def attempt() -> float:
            return (await self._endpoints.ask("smt_getTime", object=address)).number(
                "time_us"
            ) / 1e6 - time.time()

        # Retry after every error from the endpoint. If we raised such an error, the application
        # could mistake it for the outcome of its call.
        ahead = await self._endpoints.repeat(attempt, deadline, is_retryable_or_unproven)
        if ahead > AHEAD_SECONDS_MAX:
            advice = "if it is right, use another node or tell the operators"
            raise SmtError(
                "wrong_clock",
                f"this machine's clock is {ahead // 3600:.0f} hours behind the shard's time; "
                f"{advice}",
            )
        return _Lane(secrets.randbits(64), ahead, time.time())

    def _forget_stale_lanes(self) -> None:
        """Drops the two least recently used lanes if they are stale, to bound memory use."""
        for name, lane in list(itertools.islice(self._lanes.items(), 2)):
            if lane.is_stale():
                self._lanes.pop(name, None)


def check_length(arguments: bytes) -> bytes:
    """Returns a call's encoded arguments unchanged, or raises an error if they are too long."""
    if len(arguments) > ARGUMENT_BYTES_MAX:
        raise invalid(
            f"the arguments have {len(arguments)} bytes; at most {ARGUMENT_BYTES_MAX} are allowed"
        )
    return arguments


def _outcome_unknown(signed: bytes, error: SmtError, deadline: Deadline, advice: str) -> SmtError:
    cause = deadline.cause if deadline.cause and error.kind == "timeout" else error
    details = {"id": _id(signed[:-64]).hex(), "operation": signed.hex(), "cause": cause.kind}
    message = f"the call is signed and may have run, so {advice}: {error}"
    return SmtError("outcome_unknown", message, False, details)


def _is_turned_away(error: SmtError, deadline: Deadline) -> bool:
    """Returns whether an endpoint has turned the call away, and waiting would not help."""
    # `tried` marks a call that has failed the trial run for guests (see `docs/build/gas.md`).
    if "tried" in error.details:
        return True
    if error.refused or "ordinal" in error.details:
        return False
    if error.kind == "rate_used_up":
        wait_ms = decimal(error.details.get("retry_after_ms", "")) or 0
        return wait_ms / 1000 + _RATE_MARGIN_SECONDS >= deadline.left()
    return error.kind in _TURNED_AWAY


def _id(record: bytes) -> bytes:
    """Returns the hash of an operation, given its bytes without the signature."""
    return digest("smt 2026-12-22 operation", record)
