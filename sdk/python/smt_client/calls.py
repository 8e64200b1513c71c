"""Signs each call of an object once, and sends the same bytes until it has the outcome.

An endpoint can turn a call away, because nobody pays for it or because it has failed a guest's trial. That ends the call only if no other
attempt may have been accepted, or once the call has expired.
"""

import asyncio
import contextlib
import itertools
import secrets
import struct
import time
from collections.abc import Callable
from dataclasses import dataclass, field

from .endpoints import Endpoints, Wait, is_unproven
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

ARGUMENT_BYTES_MAX = 64 << 10
FUEL_MAX = 10_000_000
#: A call expires so long after it is signed.
CALL_SECONDS = 120
#: The default timeout. It outlasts the call, because an expired operation is answered with its outcome.
OUTCOME_SECONDS = CALL_SECONDS + 30
#: How far a shard's time may be ahead of this machine's: a day, which covers a clock that was set to the wrong time zone. A node that lies
#: about it could hold a call back for so long.
AHEAD_SECONDS_MAX = 86_400
#: These errors say that an endpoint lacks the history.
FORGOTTEN = {"outcome_unknown", "pruned"}
#: Network, object, caller, lane, seq, expiry, fuel, whether the caller pays, method, and the length of the arguments.
_HEAD = struct.Struct("<I32s32sQQQQ?II")


@dataclass(frozen=True)
class OpenCall:
    """A signed call whose outcome no caller has received. `arguments` are CBOR, and `expires` is in seconds since 1970."""

    id: str
    object: Address
    caller: Address
    method: int
    arguments: bytes
    expires: float
    signed: bytes = field(repr=False)


@dataclass
class _Lane:
    """Calls that run in the order of their seqs. Its number is random, so no other client with the same key uses it."""

    number: int
    #: How far the shard's time is ahead of `time.time()`.
    ahead: float
    #: When that was measured.
    opened_at: float
    #: The signer's gas pays for its calls, and not the object's.
    own_gas: bool
    next: int = 0

    def is_stale(self) -> bool:
        """The shard forgets a lane whose calls have all expired. And `ahead` goes out of date, because a shard that is ahead runs at half speed."""
        return abs(time.time() - self.opened_at) > CALL_SECONDS / 2


class Calls:
    """What all clients of objects have in common on one connection."""

    def __init__(self, endpoints: Endpoints, journal: Journal | None) -> None:
        self._endpoints, self._journal = endpoints, journal
        #: By object, the highest ordinal that an endpoint has reported, apart from `_doubted`.
        self._newest: dict[Address, int] = {}
        #: By object, the highest one from before a confirmed read, which replaces it.
        self._doubted: dict[Address, int] = {}
        #: The lanes that are free for a next call, by event loop, object, key and payer. A forked process has another loop.
        self._lanes: dict[tuple[asyncio.AbstractEventLoop, Address, bytes, bool], _Lane] = {}

    def newest(self, address: Address) -> int:
        """No read may be older than this ordinal."""
        return max(self._newest.get(address, 0), self._doubted.get(address, 0))

    def saw(self, address: Address, news: int | SmtError) -> bool:
        """Notes an ordinal, or that of an operation that has failed. Returns whether there was one."""
        ordinal = decimal(news.details.get("ordinal", "")) if isinstance(news, SmtError) else news
        self._newest[address] = max(self._newest.get(address, 0), ordinal or 0)
        return ordinal is not None

    def doubt(self, address: Address) -> Callable[[int | SmtError], None]:
        """Call this before a confirmed read. Returns what notes its ordinal.

        Such a read includes every true ordinal that was seen before it, so its own replaces them, and a false one is gone.
        """
        doubted = self._doubted[address] = self._doubted.get(address) or self._newest.pop(
            address, 0
        )

        def confirmed(news: int | SmtError) -> None:
            if self.saw(address, news) and self._doubted.get(address) == doubted:
                self._doubted.pop(address, None)

        return confirmed

    async def operate(
        self,
        signer: Signer,
        address: Address,
        method: int,
        arguments: bytes,
        wait: Wait,
        fuel: int = FUEL_MAX,
        *,
        own_gas: bool = False,
        is_journaled: bool = True,
    ) -> bytes:
        """Returns the answer's CBOR. The calls of one key to one object go one after the other."""
        endpoints, caller = self._endpoints, public_key_of(signer)
        name = (asyncio.get_running_loop(), address, caller, own_gas)
        async with contextlib.AsyncExitStack() as held:
            claims = held.enter_context(contextlib.ExitStack())
            async with endpoints.within(wait):
                await held.enter_async_context(endpoints.session().lock(name))
                network = await endpoints.network(wait)
                target = address_bytes(address, network.prefix)
                # While no endpoint is there, the caller can still be told that nothing was signed.
                await endpoints.repeat(endpoints.channel, wait)
                lane = self._lanes.pop(name, None)
                if lane is None or lane.is_stale():
                    lane = await self._new_lane(address, own_gas, wait)
                call = _open_call(
                    network, await _sign(signer, network, lane, target, method, arguments, fuel)
                )
                if (
                    store := self._journal.store(network.hash)
                    if self._journal and is_journaled
                    else None
                ):
                    store.claim(bytes.fromhex(call.id), claims)
                    await store.add_call(call.signed)
            outcome = await self._submit(call, wait, is_in_doubt=False)
            if store:
                await _close(call, outcome, store)
            # Only a call that is known to have run leaves its lane to the next one.
            if isinstance(outcome, bytes) or "ordinal" in outcome.details:
                lane.next += 1
                self._lanes[name] = lane
                self._forget_stale_lanes()
        if isinstance(outcome, SmtError):
            raise outcome
        return outcome

    async def sign_alone(
        self,
        signer: Signer,
        address: Address,
        method: int,
        arguments: bytes,
        own_gas: bool,
        wait: Wait,
    ) -> bytes:
        """Signs a call in a lane of its own, for somebody else to submit. The caller is `within` the `wait`."""
        network, lane = (
            await self._endpoints.network(wait),
            await self._new_lane(address, own_gas, wait),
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

    async def open_calls(self, wait: Wait) -> list[OpenCall]:
        if self._journal is None:
            return []
        async with self._endpoints.within(wait):
            network = await self._endpoints.network(wait)
            return [
                _open_call(network, signed)
                for signed in await self._journal.store(network.hash).calls()
            ]

    async def finish_calls(self, wait: Wait) -> list[tuple[OpenCall, bytes | SmtError]]:
        if self._journal is None:
            return []
        with contextlib.ExitStack() as claims:
            async with self._endpoints.within(wait):
                network = await self._endpoints.network(wait)
                store = self._journal.store(network.hash)
                claimed = {
                    signed
                    for signed in await store.calls()
                    if store.claim(_id(signed[:-64]), claims)
                }
                # One may have been finished just before its claim was free.
                calls = [
                    _open_call(network, signed)
                    for signed in await store.calls()
                    if signed in claimed
                ]
            outcomes = [(call, await self._submit(call, wait, is_in_doubt=True)) for call in calls]
            # Only now, so that a cancellation loses no outcome.
            for call, outcome in outcomes:
                await _close(call, outcome, store)
            return outcomes

    async def _submit(self, call: OpenCall, wait: Wait, *, is_in_doubt: bool) -> bytes | SmtError:
        """Returns the answer, the node's definite error, or `outcome_unknown`. `is_in_doubt`: an endpoint may have accepted it before."""
        endpoints, forgotten = self._endpoints, itertools.count(1)
        turned_away: SmtError | None = None

        async def attempt() -> bytes:
            nonlocal is_in_doubt, turned_away
            was_in_doubt, is_in_doubt = is_in_doubt, True
            try:
                reply = await endpoints.ask("smt_submitOperation", operation=call.signed.hex())
            except SmtError as error:
                if _is_turned_away(error):
                    # Its caller must not repeat it blindly, because that would sign a second call on an endpoint's word.
                    turned_away = SmtError(
                        error.kind,
                        error.message,
                        False,
                        error.details,
                        refused=error.refused,
                        from_node=True,
                    )
                    is_in_doubt, error.retryable = (
                        was_in_doubt,
                        was_in_doubt or _is_worth_waiting(error, wait),
                    )
                elif error.kind in ("rate_limited", "unreachable") and not error.refused:
                    is_in_doubt = was_in_doubt
                raise
            answer = reply.hex("answer")
            self.saw(call.object, reply.number("ordinal"))
            return answer

        def again(error: SmtError) -> bool:
            if error.refused:
                return error.retryable
            # Others may know what one replica has forgotten. At `seq_conflict` ours may still win in other replicas.
            if error.kind in FORGOTTEN:
                return next(forgotten) < len(endpoints.urls)
            return error.retryable or not error.from_node or error.kind == "seq_conflict"

        try:
            async with endpoints.within(wait):
                return await endpoints.repeat(attempt, wait, again)
        except SmtError as error:
            if turned_away and (
                not is_in_doubt or (error.kind == "operation_expired" and not error.refused)
            ):
                return turned_away
            is_forgotten = error.kind in FORGOTTEN and not error.refused
            if error.from_node and not error.retryable and not is_forgotten:
                self.saw(call.object, error)
                return error
            cause = turned_away if turned_away and error.kind == "timeout" else error
            details = {"id": call.id, "operation": call.signed.hex(), "cause": cause.kind}
            return SmtError(
                "outcome_unknown",
                f"the call is signed and may have run: {cause}",
                False,
                details,
                from_node=is_forgotten,
            )

    async def _new_lane(self, address: Address, own_gas: bool, wait: Wait) -> _Lane:
        async def attempt() -> float:
            return (await self._endpoints.ask("smt_getTime", object=address)).number(
                "time_us"
            ) / 1e6 - time.time()

        # An error here must not pass for the outcome of a call.
        ahead = await self._endpoints.repeat(attempt, wait, is_unproven)
        if ahead > AHEAD_SECONDS_MAX:
            advice = "if it is right, use another node or tell the operators"
            raise SmtError(
                "wrong_clock",
                f"this machine's clock is {ahead // 3600:.0f} hours behind the shard's time; {advice}",
            )
        return _Lane(secrets.randbits(64), ahead, time.time(), own_gas)

    def _forget_stale_lanes(self) -> None:
        for name, lane in list(itertools.islice(self._lanes.items(), 2)):
            if lane.is_stale():
                self._lanes.pop(name, None)


def check_length(arguments: bytes) -> bytes:
    if len(arguments) > ARGUMENT_BYTES_MAX:
        raise invalid(
            f"the arguments have {len(arguments)} bytes; at most {ARGUMENT_BYTES_MAX} are allowed"
        )
    return arguments


def _is_turned_away(error: SmtError) -> bool:
    """Whether the endpoint has not accepted a call because nobody pays for it, or because it has failed a guest's trial."""
    is_unpaid = error.kind in ("no_gas", "rate_used_up") and not error.refused
    return (is_unpaid or "tried" in error.details) and "ordinal" not in error.details


def _is_worth_waiting(error: SmtError, wait: Wait) -> bool:
    """Whether a rate is used up that recovers before the time is over."""
    seconds = (decimal(error.details.get("retry_after_ms", "")) or 0) / 1000
    return (
        error.kind == "rate_used_up"
        and not error.refused
        and asyncio.get_running_loop().time() + seconds < wait.end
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
    caller = public_key_of(signer)
    expiry = int((time.time() + lane.ahead + CALL_SECONDS) * 1e6)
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


async def _close(call: OpenCall, outcome: bytes | SmtError, store: Store) -> None:
    """Removes a call from the journal, unless its outcome can still be learned."""
    if isinstance(outcome, SmtError) and outcome.kind == "outcome_unknown" and not outcome.refused:
        if not outcome.from_node or time.time() < call.expires:
            return
    # The outcome matters more to the caller. A call that stays is only submitted again, which has no effect.
    with contextlib.suppress(SmtError):
        await store.remove_call(call.signed)


def _id(record: bytes) -> bytes:
    return digest("smt 2026-12-22 operation", record)


def _open_call(network: Network, signed: bytes) -> OpenCall:
    _, target, caller, _, _, expiry, _, _, method, _ = _HEAD.unpack_from(signed)
    addresses = (
        address_text(target, network.prefix),
        address_text(account_of(caller), network.prefix),
    )
    return OpenCall(
        _id(signed[:-64]).hex(), *addresses, method, signed[_HEAD.size : -64], expiry / 1e6, signed
    )
