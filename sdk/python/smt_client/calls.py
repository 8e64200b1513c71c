"""Signs and submits operations, called *calls* here, for clients of objects and of the registry.

A call must not run twice. So it is signed once, and the same bytes are resubmitted until its
outcome is known. If the connection has a journal, the call is stored there before it is sent, so
that `finish_calls` can learn its outcome after a crash. While a caller waits for a stored call, it
holds a lock on it, the *claim*, so that `finish_calls` leaves the call alone.

An endpoint can *turn a call away* instead of adding it to the log. It does so if no gas is
available for the call, or if the call fails the trial run that endpoints make for guests. But an
earlier submission whose reply was lost may have been accepted. In that case the call is *in doubt*,
and we keep resubmitting it until it has run or expired, unless one more endpoint confirms the
rejection for each submission that got no reply.

This module also tracks the highest ordinal seen for each object. Reads send that ordinal along, so
that a lagging replica cannot answer from an older state.

`Endpoints.within` interrupts its block when the deadline passes or the connection closes, and
`Endpoints.repeat` retries an attempt with backoff and failover. In an `SmtError`, `from_node` marks
an error that an endpoint has reported, and `refused` one whose kind the object's program has
chosen.
"""

import asyncio
import contextlib
import itertools
import secrets
import struct
import time
from collections.abc import AsyncGenerator, Callable
from dataclasses import dataclass, field

from .endpoints import Endpoints, Deadline, is_retryable_or_unproven
from .error import SmtError, invalid
from .journal import Journal, Store
from .key import (
    Address,
    Signer,
    account_of,
    address_bytes,
    address_text,
    digest,
    public_key_of,
    signature,
)
from .network import Network
from .reply import Reply, decimal
from .turned_away import Terms, TurnedAway

ARGUMENT_BYTES_MAX = 64 << 10
FUEL_MAX = 10_000_000
#: The time from signing a call until it expires.
CALL_SECONDS = 120
#: The default timeout. It exceeds a call's lifetime, because after the expiry a node can give a
#: definite answer: the call has either run or never will.
OUTCOME_SECONDS = CALL_SECONDS + 30
#: The time in which other endpoints must confirm a failure.
CONFIRM_SECONDS = 4
#: The pause after an endpoint that could not confirm a failure, and will be asked again.
CONFIRM_PAUSE_SECONDS = 0.2
#: How long to wait for one endpoint's confirmation before the next endpoint is asked.
ASIDE_SECONDS = 1.5
#: How long a request to confirm a conclusive failure stays open, while others are asked too.
PATIENT_SECONDS = 10
#: The maximum lead of a shard's time over this machine's clock. A day covers a clock that was set
#: to the wrong time zone. There is a limit because we compute a call's expiry from the shard's
#: time, so a node that lies about that time could hold the call back for this long.
AHEAD_SECONDS_MAX = 86_400
#: The errors by which an endpoint reports that it lacks the history to tell a call's outcome.
FORGOTTEN = {"outcome_unknown", "pruned"}
#: The fixed-size start of an encoded operation: network, object, caller, lane, seq, expiry, fuel,
#: whether the caller pays, method, and length of the arguments. The arguments and a 64-byte
#: signature follow.
_HEAD = struct.Struct("<I32s32sQQQQ?II")


@dataclass(frozen=True)
class OpenCall:
    """A signed call whose outcome no caller has received yet.

    `arguments` is CBOR, and `expires` is in seconds since 1970.
    """

    id: str
    object: Address
    caller: Address
    method: int
    arguments: bytes
    expires: float
    signed: bytes = field(repr=False)


@dataclass
class _Lane:
    """A sequence of calls that run in the order of their seqs.

    The lane's number is random, so that other clients with the same key do not use the same lane.
    """

    number: int
    #: The number of seconds by which the shard's time is ahead of `time.time()`.
    ahead: float
    #: The value of `time.time()` when the lane was created and `ahead` was measured.
    opened_at: float
    #: Whether the signer pays the gas for this lane's calls, instead of the object.
    own_gas: bool
    #: The seq of the next call.
    next: int = 0

    def is_stale(self) -> bool:
        """Returns whether the lane is too old for another call.

        There are two reasons to replace a lane. The shard forgets a lane once all its calls have
        expired. And `ahead` becomes inaccurate, because a shard's time that is ahead advances at
        half speed until the real time has caught up.
        """
        return abs(time.time() - self.opened_at) > CALL_SECONDS / 2


class Calls:
    """Submits the calls of one connection. All its clients of objects share this instance."""

    def __init__(self, endpoints: Endpoints, journal: Journal | None) -> None:
        self._endpoints, self._journal = endpoints, journal
        #: For each object, the highest ordinal that an endpoint has reported, not counting an
        #: ordinal that has been moved to `_doubted`.
        self._newest: dict[Address, int] = {}
        #: For each object, the ordinal that `begin_confirmed_read` has set aside. It is dropped
        #: when that read succeeds.
        self._doubted: dict[Address, int] = {}
        #: The idle lanes, by event loop, object, public key and `own_gas`. A forked process has a
        #: new event loop, so it never reuses its parent's lanes.
        self._lanes: dict[tuple[asyncio.AbstractEventLoop, Address, bytes, bool], _Lane] = {}
        self._turned_away = TurnedAway()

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

    async def operate(
        self,
        signer: Signer,
        address: Address,
        method: int,
        arguments: bytes,
        deadline: Deadline,
        fuel: int = FUEL_MAX,
        *,
        own_gas: bool = False,
        is_journaled: bool = True,
    ) -> bytes:
        """Signs and submits a call. Returns its answer in CBOR, or raises its error.

        Calls with the same key, object and `own_gas` run one at a time. If an equal call was turned
        away before, this resubmits that call instead.
        """
        endpoints, caller = self._endpoints, public_key_of(signer)
        name = (asyncio.get_running_loop(), address, caller, own_gas)
        async with contextlib.AsyncExitStack() as held:
            claims = held.enter_context(contextlib.ExitStack())
            async with endpoints.within(deadline):
                await held.enter_async_context(endpoints.session().lock(name))
                network = await endpoints.network(deadline)
                target = address_bytes(address, network.prefix)
                # Connect before signing. If no endpoint is reachable, the caller then gets an error
                # that means that nothing was signed, instead of `outcome_unknown`.
                await endpoints.repeat(endpoints.channel, deadline)
            store = self._journal.store(network.hash) if self._journal and is_journaled else None
            terms = (network.number, target, caller, method, arguments)
            if (answer := await self._repeat(terms, own_gas, store, deadline)) is not None:
                return answer
            async with endpoints.within(deadline):
                lane = self._lanes.pop(name, None)
                if lane is None or lane.is_stale():
                    lane = await self._new_lane(address, own_gas, deadline)
                call = _open_call(
                    network, await _sign(signer, network, lane, target, method, arguments, fuel)
                )
                if store:
                    store.claim(bytes.fromhex(call.id), claims)
                    await store.add_call(call.signed)
            outcome = await self._submit(call, deadline, is_in_doubt=False)
            if isinstance(outcome, SmtError) and _is_turned_away(outcome):
                self._remember(terms, call, outcome, own_gas)
            if store:
                await _remove_if_finished(call, outcome, store)
            # A call that was turned away leaves its seq to the next one, which thereby cancels it.
            # If we do not know whether the seq is used, the next call needs a new lane.
            has_run = isinstance(outcome, bytes) or "ordinal" in outcome.details
            if has_run or (isinstance(outcome, SmtError) and _is_turned_away(outcome)):
                lane.next += has_run
                self._lanes[name] = lane
                self._forget_stale_lanes()
        if isinstance(outcome, SmtError):
            raise outcome
        return outcome

    async def _repeat(
        self, terms: Terms, own_gas: bool, store: Store | None, deadline: Deadline
    ) -> bytes | None:
        """Resubmits a turned-away call with these terms. Returns its answer, or raises its error.

        Returns None if no such call has run or can still run, so that a new one may be signed.
        """
        while call := self._turned_away.find(terms):
            with contextlib.ExitStack() as claims:
                if store:
                    async with self._endpoints.within(deadline):
                        store.claim(bytes.fromhex(call.id), claims)
                        await store.add_call(call.signed)
                self._turned_away.forget(call)
                # The call may use its seq now, so no lane can offer that seq to the next call.
                paused = {
                    name: self._lanes.pop(name, lane)
                    for name, lane in list(self._lanes.items())
                    if (lane.number, lane.next) == _HEAD.unpack_from(call.signed)[3:5]
                }
                outcome = await self._submit(call, deadline, is_in_doubt=False)
                if store:
                    await _remove_if_finished(call, outcome, store)
            if isinstance(outcome, bytes):
                return outcome
            kind = None if outcome.refused else outcome.kind
            if not _is_conclusive(outcome) and kind != "outcome_unknown":
                self._lanes.update(paused)
                self._remember(terms, call, outcome, own_gas)
            if kind not in ("operation_expired", "seq_used"):
                raise outcome
        return None

    def _remember(self, terms: Terms, call: OpenCall, error: SmtError, own_gas: bool) -> None:
        """Remembers a turned-away call, and adds its id and expiry to its error."""
        self._turned_away.remember(terms, call)
        expiry, _, caller_pays = _HEAD.unpack_from(call.signed)[5:8]
        error.details.update(id=call.id, expires_us=str(expiry))
        if own_gas and not caller_pays:
            error.message += (
                "; your own gas can pay only once the earlier, equal call has expired, so repeat "
                "this one in two minutes"
            )

    async def sign_in_new_lane(
        self,
        signer: Signer,
        address: Address,
        method: int,
        arguments: bytes,
        own_gas: bool,
        deadline: Deadline,
    ) -> bytes:
        """Signs a call without submitting it, so that a node can submit it later.

        The call gets its own lane, so it blocks no other call. The caller must enforce the deadline
        with `Endpoints.within`.
        """
        network, lane = (
            await self._endpoints.network(deadline),
            await self._new_lane(address, own_gas, deadline),
        )
        return await _sign(
            signer,
            network,
            lane,
            address_bytes(address, network.prefix),
            method,
            arguments,
            FUEL_MAX,
        )

    async def open_calls(self, deadline: Deadline) -> list[OpenCall]:
        """Returns the calls in the journal, oldest first."""
        if self._journal is None:
            return []
        async with self._endpoints.within(deadline):
            network = await self._endpoints.network(deadline)
            return [
                _open_call(network, signed)
                for signed in await self._journal.store(network.hash).calls()
            ]

    async def finish_calls(self, deadline: Deadline) -> list[tuple[OpenCall, bytes | SmtError]]:
        """Resubmits the journal's unclaimed calls, and returns each with its answer or error."""
        if self._journal is None:
            return []
        with contextlib.ExitStack() as claims:
            async with self._endpoints.within(deadline):
                network = await self._endpoints.network(deadline)
                store = self._journal.store(network.hash)
                claimed = {
                    signed
                    for signed in await store.calls()
                    if store.claim(_id(signed[:-64]), claims)
                }
                # Read the journal again: another caller may have finished a call and released its
                # claim between our first read and our claim.
                calls = [
                    _open_call(network, signed)
                    for signed in await store.calls()
                    if signed in claimed
                ]
            outcomes = [
                (call, await self._submit(call, deadline, is_in_doubt=True)) for call in calls
            ]
            # Remove the calls only after all submissions. If we are cancelled earlier, the calls
            # stay in the journal and no outcome is lost.
            for call, outcome in outcomes:
                await _remove_if_finished(call, outcome, store)
            return outcomes

    async def _submit(
        self, call: OpenCall, deadline: Deadline, *, is_in_doubt: bool
    ) -> bytes | SmtError:
        """Submits a signed call repeatedly, until its outcome is known or the deadline passes.

        Returns the answer, the node's definite error, or the error `outcome_unknown`. `is_in_doubt`
        tells whether an endpoint may already have accepted the call.
        """
        endpoints, forgotten = self._endpoints, itertools.count(1)
        turned_away: SmtError | None = None
        was_in_doubt, url = is_in_doubt, ""
        report: tuple[str, SmtError] | None = None
        # This counts the submissions without a reply. It is None if there is any other doubt.
        silent = None if is_in_doubt else 0
        # A wait for a used-up rate must leave time to confirm the failure.
        wait_end = deadline.end - (CONFIRM_SECONDS if len(endpoints.urls) > 1 else 0)

        async def attempt() -> bytes:
            """Submits the call once. That leaves it in doubt, unless it was clearly rejected."""
            nonlocal is_in_doubt, was_in_doubt, turned_away, url, report, silent
            was_in_doubt, is_in_doubt = is_in_doubt, True
            try:
                channel = await endpoints.channel()
                url, params = channel.url, {"operation": call.signed.hex()}
                reply = Reply(await channel.call("smt_submitOperation", params))
            except SmtError as error:
                if error.from_node:
                    report = url, error
                if _is_turned_away(error):
                    # The application's copy of the error is not retryable. A retry would sign a
                    # second call, and we have no proof that the endpoint has dropped the first.
                    turned_away = SmtError(
                        error.kind,
                        error.message,
                        False,
                        error.details,
                        refused=error.refused,
                        from_node=True,
                    )
                    # An endpoint that turns a call away adds no doubt. Keep resubmitting if the
                    # others cannot end an earlier doubt, or if a rate limit will allow it in time.
                    can_confirm = silent is not None and silent < len(set(endpoints.urls)) - 1
                    is_in_doubt, error.retryable = (
                        was_in_doubt,
                        (was_in_doubt and not can_confirm) or _is_worth_waiting(error, wait_end),
                    )
                elif error.kind in ("behind", "rate_limited", "unreachable") and not error.refused:
                    # This submission was never processed, so it adds no doubt.
                    is_in_doubt = was_in_doubt
                else:
                    is_silent = error.kind in ("disconnected", "no_answer") and not error.refused
                    silent = silent + 1 if is_silent and silent is not None else None
                raise
            # If this reply turns out to be malformed, the call is in doubt.
            silent = None
            answer = reply.hex("answer")
            self.note_ordinal(call.object, reply.number("ordinal"))
            return answer

        def should_retry(error: SmtError) -> bool:
            """Returns whether to resubmit after `error`. `refused` marks the program's errors."""
            if error.refused:
                return error.retryable
            # Another replica may still have the history, so allow one try per endpoint.
            if error.kind in FORGOTTEN:
                return next(forgotten) < len(endpoints.urls)
            # `seq_conflict` means that another call is pending at our seq in this replica. Our call
            # may still win that seq in the other replicas.
            return error.retryable or not error.from_node or error.kind == "seq_conflict"

        while True:
            try:
                async with endpoints.within(deadline):
                    return await endpoints.repeat(attempt, deadline, should_retry)
            except SmtError as error:
                if silent and turned_away and _is_turned_away(error) and not error.retryable:
                    # The other endpoints get one chance to outweigh the silent ones.
                    outcome = await self._confirm(call, turned_away, report, silent, deadline)
                    if isinstance(outcome, SmtError):
                        if outcome.kind == "outcome_unknown" and not outcome.refused:
                            silent = None
                            continue
                        self.note_ordinal(call.object, outcome)
                    return outcome
                count = None if was_in_doubt else 0
                has_expired = error.kind == "operation_expired" and not error.refused
                # A rejection is the outcome if no submission was accepted, or none ran in time.
                if turned_away and (not is_in_doubt or has_expired):
                    return await self._confirm(call, turned_away, report, count, deadline)
                is_forgotten = error.kind in FORGOTTEN and not error.refused
                is_unknown = is_forgotten or (was_in_doubt and not _is_conclusive(error))
                if error.from_node and not error.retryable and not is_unknown:
                    outcome = await self._confirm(call, error, report, count, deadline)
                    if isinstance(outcome, SmtError):
                        self.note_ordinal(call.object, outcome)
                    return outcome
                cause = turned_away if turned_away and error.kind == "timeout" else error
                return _outcome_unknown(call, cause, is_forgotten)

    async def _confirm(
        self,
        call: OpenCall,
        failure: SmtError,
        report: tuple[str, SmtError] | None,
        silent: int | None,
        deadline: Deadline,
    ) -> bytes | SmtError:
        """Submits a failed call to the other endpoints in turn, until two agree on its outcome.

        `report` is the last error that an endpoint has sent, with that endpoint's URL. If another
        endpoint confirms it, or there is no other, the outcome is `failure`. A success needs no
        second endpoint, unless it contradicts a conclusive error. `silent` counts the earlier
        submissions without a reply, and is None if there is any other doubt.
        """
        endpoints, urls = self._endpoints, list(dict.fromkeys(self._endpoints.urls))
        if report is None or len(urls) == 1:
            return failure
        at, first = urls.index(report[0]), _verdict(report[1])
        seen: list[object] = [first]
        is_disputed, is_alone = _is_conclusive(report[1]), True
        is_in_doubt, silent = silent is None or is_disputed, silent or 0
        # This is the order of failover, so the endpoint that was just left comes last.
        others = urls[at + 1 :] + urls[:at]
        # One fault cannot silence two other endpoints, so their silence is an outage. A conclusive
        # failure is still there after it, so keep asking until the deadline.
        is_patient = len(others) > 1 and is_disputed
        limit = Deadline(CONFIRM_SECONDS)
        limit.end = deadline.end if is_patient else min(limit.end, deadline.end)
        requests = self._ask_in_turn(call, others, is_patient)
        with contextlib.suppress(SmtError):
            async with endpoints.within(limit), contextlib.aclosing(requests):
                async for url, request in requests:
                    try:
                        reply = request.result()
                        ordinal, answer = reply.number("ordinal"), reply.hex("answer")
                    except SmtError as error:
                        is_alone &= error.kind in ("timeout", "unreachable") and not error.refused
                        if is_patient and error.retryable:
                            others.append(url)
                            await asyncio.sleep(CONFIRM_PAUSE_SECONDS)
                            continue
                        if _is_declined(error):
                            continue
                        if error.kind == "timeout" and not error.refused:
                            silent += 1
                            continue
                        # A rejection shows nothing once the call is in doubt. It also needs one
                        # more confirmation for each endpoint that has stayed silent.
                        agreeing = seen.count(_verdict(error))
                        counts = (not is_in_doubt and agreeing > silent) or _is_conclusive(error)
                        if agreeing and counts:
                            error.retryable = False
                            return failure if _verdict(error) == first else error
                        seen.append(_verdict(error))
                        is_disputed |= _is_conclusive(error)
                        is_in_doubt |= not _is_turned_away(error)
                    else:
                        if (ordinal, answer) in seen or not is_disputed:
                            self.note_ordinal(call.object, ordinal)
                            return answer
                        seen.append((ordinal, answer))
                        is_in_doubt, is_alone = True, False
        return _outcome_unknown(call, failure, False, is_alone=is_alone)

    async def _ask_in_turn(
        self, call: OpenCall, urls: list[str], is_patient: bool
    ) -> AsyncGenerator[tuple[str, asyncio.Task[Reply]], None]:
        """Takes one URL after another from `urls`, submits the call there, and yields each request
        when it has ended. If `is_patient`, a late request stays open beside the next, because all
        endpoints of a busy shard are late."""
        asked: dict[asyncio.Task[Reply], str] = {}
        try:
            while urls or asked:
                if urls:
                    url = urls.pop(0)
                    hurried = ASIDE_SECONDS if urls else CONFIRM_SECONDS
                    seconds = PATIENT_SECONDS if is_patient else hurried
                    asking = self._endpoints.ask_aside(
                        url, "smt_submitOperation", seconds, operation=call.signed.hex()
                    )
                    asked[asyncio.create_task(asking)] = url
                ended, _ = await asyncio.wait(
                    asked,
                    timeout=ASIDE_SECONDS if is_patient and urls else None,
                    return_when=asyncio.FIRST_COMPLETED,
                )
                for request in ended:
                    yield asked.pop(request), request
        finally:
            for request in asked:
                request.cancel()

    async def _new_lane(self, address: Address, own_gas: bool, deadline: Deadline) -> _Lane:
        """Creates a lane with a random number, and fetches the shard's time for its expiries."""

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
        return _Lane(secrets.randbits(64), ahead, time.time(), own_gas)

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


def _outcome_unknown(
    call: OpenCall, cause: SmtError, is_forgotten: bool, *, is_alone: bool = False
) -> SmtError:
    details = {"id": call.id, "operation": call.signed.hex(), "cause": cause.kind}
    message = f"the call is signed and may have run: {cause}"
    if is_alone:
        message = (
            "one endpoint has refused the call, but no other could be reached to confirm it, "
            f"so it may have run or may still run: {cause}"
        )
    return SmtError("outcome_unknown", message, False, details, from_node=is_forgotten)


def _verdict(error: SmtError) -> object:
    """Returns the parts of a failure on which two endpoints must agree."""
    is_final = _is_turned_away(error) or not error.retryable
    return error.kind, error.refused, error.details.get("ordinal"), is_final


def _is_turned_away(error: SmtError) -> bool:
    """Returns whether the endpoint rejected a call for lack of gas, or after a failed trial run.

    An error with an ordinal is no such rejection, because that call has run in the log.
    """
    # A node adds the detail `tried` to the error of a failed trial run.
    is_unpaid = error.kind in ("no_gas", "rate_used_up") and not error.refused
    return (is_unpaid or "tried" in error.details) and "ordinal" not in error.details


def _is_declined(error: SmtError) -> bool:
    """Returns whether an endpoint has neither taken nor judged a call.

    A full mempool (`held`) does not show that: it may have evicted the call after passing it on.
    """
    kinds = ("behind", "overloaded", "rate_limited", "unreachable")
    return error.kind in kinds and not error.refused and "held" not in error.details


def _is_conclusive(error: SmtError) -> bool:
    """Returns whether an error reports that the call has run or can never run.

    Any other error, such as a follower's `unknown_object`, does not rule out that an earlier
    submission has succeeded.
    """
    can_never_run = error.kind in ("operation_expired", "seq_used") and not error.refused
    return can_never_run or "ordinal" in error.details


def _is_worth_waiting(error: SmtError, end: float) -> bool:
    """Returns whether the call hit its sponsor's rate limit, and can retry before `end`."""
    seconds = (decimal(error.details.get("retry_after_ms", "")) or 0) / 1000
    return (
        error.kind == "rate_used_up"
        and not error.refused
        and asyncio.get_running_loop().time() + seconds < end
    )


async def _sign(
    signer: Signer,
    network: Network,
    lane: _Lane,
    target: bytes,
    method: int,
    arguments: bytes,
    fuel: int,
) -> bytes:
    """Returns the signed bytes of a call to the object `target`, at the lane's next seq."""
    caller = public_key_of(signer)
    # All calls at a lane's first seq expire together. Otherwise the shard could run one of
    # them, forget the lane when that one expires, and then run another.
    signed_at = time.time() if lane.next else lane.opened_at
    expiry = int((signed_at + lane.ahead + CALL_SECONDS) * 1e6)
    # The registry never pays its callers' gas.
    caller_pays = lane.own_gas or target == network.registry(network.shard_of(target))
    record = (
        _HEAD.pack(
            network.number,
            target,
            caller,
            lane.number,
            lane.next,
            expiry,
            fuel,
            caller_pays,
            method,
            len(arguments),
        )
        + arguments
    )
    return record + await signature(signer, caller, _id(record))


async def _remove_if_finished(call: OpenCall, outcome: bytes | SmtError, store: Store) -> None:
    """Removes a call from the journal, unless a later attempt could still learn its outcome.

    A call with an unknown outcome is removed only if it has expired and the nodes have reported
    that they lack its history.
    """
    if isinstance(outcome, SmtError) and outcome.kind == "outcome_unknown" and not outcome.refused:
        if not outcome.from_node or time.time() < call.expires:
            return
    # A journal error must not hide the outcome from the caller. A call that stays in the journal is
    # merely resubmitted later, which has no effect.
    with contextlib.suppress(SmtError):
        await store.remove_call(call.signed)


def _id(record: bytes) -> bytes:
    """Returns the id of an operation, given its bytes without the signature."""
    return digest("smt 2026-12-22 operation", record)


def _open_call(network: Network, signed: bytes) -> OpenCall:
    """Decodes the bytes of a signed call."""
    _, target, caller, _, _, expiry, _, _, method, _ = _HEAD.unpack_from(signed)
    addresses = (
        address_text(target, network.prefix),
        address_text(account_of(caller), network.prefix),
    )
    return OpenCall(
        _id(signed[:-64]).hex(), *addresses, method, signed[_HEAD.size : -64], expiry / 1e6, signed
    )
