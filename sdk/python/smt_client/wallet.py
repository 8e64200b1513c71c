"""The payments of one key, for asyncio. `sender.py` has the rules."""

import asyncio
import contextlib
import dataclasses
import re
from collections.abc import AsyncGenerator, Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Literal, TypeAlias, TypeVar

from . import evidence, history
from . import form as t
from .codec import Unproven
from .connection import AsyncConnection
from .delivery import RUN_MAX
from .endpoints import Wait, is_unproven
from .error import SmtError, bad_reply, invalid
from .history import HistoryEntry
from .journal import VOID, Entry, JournalLike, journal_of
from .key import (
    PREFIXES,
    Address,
    Signer,
    account_of,
    address_bytes,
    address_text,
    check_prefix,
    is_object,
    public_key_of,
    split_address,
)
from .payment import Payment, Payout, Terms, memo_bytes_max
from .reply import Reply
from .search import IDEMPOTENCY_PERIOD_SECONDS
from .sender import Requests, Sender, account
from .stream import AsyncStream, Failed

_T = TypeVar("_T")
IDEMPOTENCY_KEY_BYTES_MAX = 255
#: Most payments of one call that wait for a later stage or a reply at the same time.
_WAITS_MAX = 64
#: The stages that `pay` can wait for.
WaitFor: TypeAlias = Literal["final", "snapshotted", "credited"]
#: The stages that satisfy each of them.
_REACHED = {
    "final": ("final", "snapshotted", "proven", "incoming", "credited"),
    "snapshotted": ("snapshotted", "proven", "credited"),
    "credited": ("credited",),
}


@dataclass(frozen=True)
class OpenPayment:
    """A signed payment whose outcome no caller has received. It may be paid already, or be paid later."""

    id: str
    seq: int
    payee: Address
    amount: int
    memo: bytes
    idempotency_key: str | None


@dataclass
class _End:
    """What a caller gets for a payment."""

    entry: Entry
    result: Payment | SmtError
    #: Its receipt or `VOID`; None if it must stay open.
    outcome: bytes | None = None
    #: Whether this call has closed it, so that it is no longer among the open payments.
    is_closed_here: bool = False


@dataclass
class _Progress:
    """What has become of the requests of one call."""

    #: By their idempotency keys.
    results: dict[str | None, Payment | SmtError] = field(default_factory=dict)
    #: Whether the call has signed a payment, or closed an open one. An error must not hide its results then.
    owes_results: bool = False


class AsyncWallet:
    """Makes the payments of one key, or of another signer. All wallets of a key need the same journal, and may run at the same time.

    `folder` is the journal, or its folder. The default is a durable `Journal()` in the user's data directory.
    """

    def __init__(
        self, connection: AsyncConnection, key: Signer, folder: JournalLike | None = None
    ) -> None:
        if not isinstance(connection, AsyncConnection):
            raise invalid("an `AsyncWallet` needs an `AsyncConnection`")
        self._connection, self._endpoints = connection, connection._endpoints
        self._signer, self._payer, self._journal = key, public_key_of(key), journal_of(folder)

    async def address(self, *, timeout: float | None = None) -> Address:
        """Returns the account's address in the connection's network."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            return (await self._identify(wait))[0]

    async def balance(self, *, timeout: float | None = None) -> int:
        """Returns what can be spent now, according to an endpoint that has applied this wallet's finished payments."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            address, genesis = await self._identify(wait)
            used, store = 0, self._journal.store(genesis) if genesis else None
            if store and (last := await store.last(self._payer)):
                unsettled = await store.unsettled(self._payer) if last.outcome is None else []
                used = unsettled[0].record.seq if unsettled else last.record.seq + 1
            return (
                await self._endpoints.repeat(lambda: account(self._endpoints, address, used), wait)
            ).balance

    async def fee(self, *, timeout: float | None = None) -> int:
        """Returns what each payment costs beside its amount, according to the verified genesis."""
        return (await self._connection.network(timeout=timeout)).fee

    async def payable(self, *, timeout: float | None = None) -> int:
        """Returns the most that one payment can carry now: the balance less the fee."""
        return max(await self.balance(timeout=timeout) - await self.fee(timeout=timeout), 0)

    async def pay(
        self,
        payee: Address,
        amount: int,
        memo: str | bytes = "",
        wait: WaitFor | None = None,
        *,
        idempotency_key: str | None = None,
        idempotency_period: float | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Pays, and returns the fields of the verified receipt once the payment is `final`, `snapshotted` or `credited`.

        An `idempotency_key` (1 to 255 bytes) names one payment, so with it you can always repeat the call. Without one, each call is a new
        payment, unless an equal one without a key is still open: then that one is continued.

        The journal knows its own keys for ever. For a key that another device has used, the wallet searches the account's payments of
        the last `idempotency_period` seconds, by default 24 hours; 0 turns that off. If the search is incomplete, it signs nothing and
        raises `outcome_unknown`.

        After `outcome_unknown` or a cancellation, the payment may happen and stays open: repeat the call, or use `finish_payments`.
        After `paid` it is final, but has not reached the later stage. After `void`, which needs a call without a key, it never happens.
        With any other error, this call has signed nothing that can be paid.

        `wait` is `final` by default if the payee is a key. A payment to an object returns with the object's verified `answer`, unless `wait`
        is `final`. If the object refuses it, the error has `refused` set, and the money is on its way back.
        """
        if wait is not None:
            t.choice(*_REACHED).write(wait, "")
        prefix, terms = self._terms(payee, amount, memo, idempotency_key)
        period, time, progress = _period(idempotency_period), Wait(timeout), _Progress()
        async with self._endpoints.within(time):
            sender = await self._sender(time)
        check_prefix(prefix, sender.network.prefix)
        await self._run(sender, {idempotency_key: terms}, wait, period, time, progress)
        if isinstance(result := progress.results[idempotency_key], SmtError):
            raise result
        return result

    async def pay_many(
        self,
        payouts: Iterable[Payout],
        *,
        idempotency_period: float | None = None,
        timeout: float | None = None,
    ) -> list[Payment | SmtError]:
        """Makes many payments, much faster than `pay` would, and returns the payment or the error of each, in the order of the list.

        Repeat the call until no error is retryable: with one journal, no idempotency key is paid twice. It signs, stores and submits up to
        1,000 payments at once, and each 1,000 have the whole timeout. A signed payment cannot be withdrawn, so finish a list with the
        journal that began it. Use its keys with another journal only two minutes after that.

        It raises an error only if it has signed nothing. It first checks each payout, and that the account can afford all that are
        unpaid. For an invalid one, the details have its `index`.
        """
        period, progress = _period(idempotency_period), _Progress()
        async with self._endpoints.within(Wait(timeout)) as time:
            sender = await self._sender(time)
        requests = list(self._requests(payouts, sender.network.prefix).items())
        try:
            # A run checks only its own payments.
            if len(requests) > RUN_MAX:
                async with self._endpoints.within(Wait(timeout)) as time:
                    await sender.check(dict(requests), period, time)
            for at in range(0, len(requests), RUN_MAX):
                await self._run(
                    sender, dict(requests[at : at + RUN_MAX]), None, period, Wait(timeout), progress
                )
        except Exception as error:
            if not progress.owes_results:
                raise
            # Not even a signer's own exception may hide what is paid.
            cause = (
                error
                if isinstance(error, SmtError)
                else SmtError("signer_failed", f"the signer has failed: {error!r}")
            )
            return [progress.results.get(key, cause) for key, _ in requests]
        return [progress.results[key] for key, _ in requests]

    async def buy_gas(
        self,
        holder: Address,
        amount: int,
        *,
        near: Address | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Buys gas for `amount`: for an object, or for a key in the shard of `near`, by default that in which the connection publishes.

        It is a payment to that shard's registry, and fails as `pay` does.
        """
        return await self._buy(holder, amount, " gas", near, Wait(timeout))

    async def buy_storage(
        self,
        holder: Address,
        amount: int,
        *,
        near: Address | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Like `buy_gas`, but buys as many units of storage as the amount pays for. The rest comes back."""
        return await self._buy(holder, amount, "", near, Wait(timeout))

    async def open_payments(self, *, timeout: float | None = None) -> list[OpenPayment]:
        """Lists the payments whose outcome no caller has received, by seq."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            sender = await self._sender(wait)
            return [
                _open_payment(sender, entry)
                for entry in await sender.store.open_payments(self._payer)
            ]

    async def finish_payments(
        self, *, timeout: float | None = None
    ) -> list[tuple[OpenPayment, Payment | SmtError]]:
        """Drives each open payment to its end, and returns it with its result. One that is `outcome_unknown` stays open.

        Call this at the start of a program. It leaves out a payment without a key that a live call of `pay` waits for.
        """
        wait = Wait(timeout)
        with contextlib.ExitStack() as claims:
            async with self._endpoints.within(wait):
                sender = await self._sender(wait)
                entries = await sender.unclaimed(claims)
            # At once, so that one whose outcome or reply no node knows any more does not use up the time of the others.
            groups = [
                [entry for entry in entries if (entry.outcome is None) == is_unsettled]
                for is_unsettled in (False, True)
            ]
            settled, unsettled = await asyncio.gather(
                *(self._conclude(sender, group, True, None, wait) for group in groups)
            )
            # They are reported only now, so that a cancellation loses no outcome.
            ends = await _report(
                sender, sorted(settled + unsettled, key=lambda end: end.entry.record.seq)
            )
            return [(_open_payment(sender, end.entry), end.result) for end in ends]

    async def reach(
        self, payment: Payment, wait: WaitFor, *, timeout: float | None = None
    ) -> Payment:
        """Waits until a payment has reached a later stage, according to the endpoint. Otherwise it raises `paid`.

        For a payment to an object, it waits for the outcome as `pay` does.
        """
        t.choice(*_REACHED).write(wait, "")
        if _needs_reply(payment, wait):
            async with self._endpoints.within(Wait(timeout)) as time:
                network = await self._endpoints.network(time)
                reply = await self._endpoints.repeat(
                    lambda: evidence.reply_to(self._endpoints, network, payment), time, is_unproven
                )
            result = _with_reply(payment, reply)
        else:
            result = await self._reach(payment, wait, Wait(timeout))
        if isinstance(result, SmtError):
            raise result
        return result

    async def receipt(self, id: str, *, timeout: float | None = None) -> bytes:
        """Returns the verified receipt of any final payment."""
        if not isinstance(id, str) or not re.fullmatch("[0-9a-fA-F]{64}", id):
            raise invalid("the id of a payment has 64 hex digits")
        async with self._endpoints.within(Wait(timeout)) as wait:
            network = await self._endpoints.network(wait)
            return (
                await self._endpoints.repeat(
                    lambda: evidence.receipt(self._endpoints, network, id.lower()), wait
                )
            ).receipt

    async def faucet(self, amount: int, *, timeout: float | None = None) -> None:
        """Takes money from the faucet of a development or test network. It asks once, because each request is a payment."""
        t.u64.read(amount, "")
        async with self._endpoints.within(Wait(timeout)) as wait:
            address, _ = await self._identify(wait)
            await self._endpoints.repeat(self._endpoints.channel, wait)
            await self._endpoints.ask(
                "smt_faucet",
                address=address,
                amount=str(amount),
                timeout_ms=int(min(wait.seconds, 60) * 1000),
            )

    def history(self, *, timeout: float | None = None) -> AsyncStream[HistoryEntry]:
        """The connection's `history` of this account."""
        return self._stream(
            lambda address: history.history(self._endpoints, address, timeout), timeout, None
        )

    def incoming(
        self, after: str | None = None, failed: Failed | None = None
    ) -> AsyncStream[Payment]:
        """The connection's `incoming` for this account."""
        cursor = history.check_cursor(after)
        return self._stream(
            lambda address: history.incoming(self._endpoints, address, cursor), float("inf"), failed
        )

    def _stream(
        self,
        source: Callable[[Address], AsyncGenerator[_T | SmtError, None]],
        timeout: float | None,
        failed: Failed | None,
    ) -> AsyncStream[_T]:
        async def items() -> AsyncGenerator[_T | SmtError, None]:
            async with contextlib.aclosing(source(await self.address(timeout=timeout))) as found:
                async for item in found:
                    yield item

        return AsyncStream(self._endpoints, items(), failed)

    async def _buy(
        self, holder: Address, amount: int, goods: str, near: Address | None, wait: Wait
    ) -> Payment:
        async with self._endpoints.within(wait):
            prefix = (await self._endpoints.network(wait)).prefix
        beside = holder if is_object(address_bytes(holder, prefix)) else near
        registry = await self._connection._registry.address(
            wait, None if beside is None else address_bytes(beside, prefix)
        )
        left = max(wait.end - asyncio.get_running_loop().time(), 0)
        return await self.pay(
            registry, amount, holder.lower().rpartition("1")[2] + goods, timeout=left
        )

    async def _identify(self, wait: Wait) -> tuple[Address, str | None]:
        """Returns the account's address, and the genesis hash if it is verified. Reads need none."""
        try:
            network = await self._endpoints.network(wait)
        except SmtError as error:
            if error.kind != "no_genesis":
                raise
            return address_text(
                account_of(self._payer), await self._endpoints.insist(_prefix, wait, "smt_nodeInfo")
            ), None
        return address_text(account_of(self._payer), network.prefix), network.hash

    async def _sender(self, wait: Wait) -> Sender:
        network = await self._endpoints.network(wait)
        sender = Sender(
            self._endpoints, network, self._journal.store(network.hash), self._signer, self._payer
        )
        sender.ancestors = [self._journal.store(genesis) for genesis in network.ancestors]
        await sender.evidence.recall()
        return sender

    def _terms(
        self, payee: Address, amount: int, memo: str | bytes, key: str | None
    ) -> tuple[str, Terms]:
        """Refuses what every node would refuse, because it would stay open for ever. Returns the payee's prefix and the terms."""
        prefix, address = split_address(payee)
        t.u64.write(amount, "")
        if amount == 0:
            raise SmtError("amount_zero", "the amount is 0")
        memo_bytes = memo if isinstance(memo, bytes) else t.string.read(memo, "").encode()
        if len(memo_bytes) > (most := memo_bytes_max(address, memo_bytes)):
            raise SmtError(
                "memo_too_long", f"a memo has at most {most} bytes, not {len(memo_bytes)}"
            )
        if (
            key is not None
            and not 1 <= len(t.string.read(key, "").encode()) <= IDEMPOTENCY_KEY_BYTES_MAX
        ):
            raise invalid(f"an idempotency key has 1 to {IDEMPOTENCY_KEY_BYTES_MAX} bytes")
        if address == account_of(self._payer):
            raise SmtError("self_payment", "payer and payee are the same account")
        return prefix, Terms(address, amount, memo_bytes)

    def _requests(self, payouts: Iterable[Payout], prefix: str) -> Requests:
        """Checks the form of each payout."""
        if not isinstance(payouts, Iterable):
            raise invalid("`pay_many` takes a list of `Payout`")
        requests: dict[str | None, Terms] = {}
        for index, payout in enumerate(payouts):
            try:
                if not isinstance(payout, Payout) or not isinstance(
                    key := payout.idempotency_key, str
                ):
                    raise invalid("it must be a `Payout` with an idempotency key")
                if key in requests:
                    raise invalid("an earlier payout has the same idempotency key")
                found, requests[key] = self._terms(payout.payee, payout.amount, payout.memo, key)
                check_prefix(found, prefix)
            except SmtError as error:
                raise SmtError(
                    error.kind, f"payout {index}: {error.message}", False, {"index": str(index)}
                ) from None
        return requests

    async def _run(
        self,
        sender: Sender,
        requests: Requests,
        stage: str | None,
        period: float,
        wait: Wait,
        progress: _Progress,
    ) -> None:
        """Gets a result for each request. An error concerns those that have none, and for which nothing was signed that can be paid."""
        sender.is_current = False
        while left := {
            key: terms for key, terms in requests.items() if key not in progress.results
        }:
            with contextlib.ExitStack() as claims:
                async with self._endpoints.within(wait):
                    entries, replayed = await sender.prepare(left, period, claims, wait)
                progress.owes_results |= not replayed
                ends = await self._conclude(
                    sender, entries, replayed, stage, wait, may_be_behind=replayed
                )
                sender.is_current = (sender.is_current or not replayed) and all(
                    end.outcome not in (None, VOID) for end in ends
                )
                # The claim makes us the first. If its lock was lost and another caller has this payment, ours is a new one.
                for end in await _report(sender, ends):
                    # A key whose payment is void may be paid at another seq, so its request starts over too.
                    if end.outcome != VOID or end.entry.idempotency_key is None:
                        progress.owes_results |= end.is_closed_here
                        progress.results[end.entry.idempotency_key] = end.result

    async def _conclude(
        self,
        sender: Sender,
        entries: Sequence[Entry],
        replayed: bool,
        stage: str | None,
        wait: Wait,
        may_be_behind: bool = False,
    ) -> list[_End]:
        """Sends stored payments until each has reached a stage, or else its usual one. Any that they `may_be_behind` go along."""
        delivery, cause = sender.delivery(entries), None
        try:
            if any(entry.outcome is None for entry in entries):
                async with self._endpoints.within(wait):
                    if may_be_behind:
                        delivery = sender.delivery(
                            entries, await sender.store.unsettled(self._payer)
                        )
                    await self._endpoints.repeat(
                        delivery.attempt,
                        wait,
                        lambda error: error.kind != "store" or error.from_node,
                    )
        except SmtError as error:
            cause = error
        ends, waits, places = [], [], asyncio.Semaphore(_WAITS_MAX)
        for entry in entries:
            if cause and entry.outcome is None and entry.record.seq not in delivery.proven:
                ends.append(_End(entry, _unknown(entry, cause)))
                continue
            ends.append(end := _end(sender, entry, delivery.proven, replayed))
            # An object may still refuse a payment that is final.
            wanted = stage or ("credited" if is_object(entry.record.terms.payee) else "final")
            if wanted != "final" and isinstance(end.result, Payment):
                waits.append(self._await(sender, end, end.result, wanted, wait, places))
        await asyncio.gather(*waits)
        return ends

    async def _await(
        self,
        sender: Sender,
        end: _End,
        payment: Payment,
        stage: str,
        wait: Wait,
        places: asyncio.Semaphore,
    ) -> None:
        """Changes the end of a final payment to what the caller gets once it has reached a later stage."""
        async with places:
            if not _needs_reply(payment, stage):
                end.result = await self._reach(payment, stage, wait)
                return
            try:
                async with self._endpoints.within(wait):
                    end.result = _with_reply(payment, await sender.reply(end.entry, payment, wait))
            except SmtError as error:
                end.result, end.outcome = _unknown(end.entry, error), None

    async def _reach(self, payment: Payment, stage: str, wait: Wait) -> Payment | SmtError:
        def read(reply: Reply) -> str:
            if reply.text("stage") not in _REACHED[stage]:
                raise bad_reply(f"the payment is not {stage}")
            return reply.text("stage")

        if payment.stage in _REACHED[stage]:
            return payment
        try:
            async with self._endpoints.within(wait):
                reached = await self._endpoints.insist(
                    read, wait, "smt_submitTransaction", payment=payment.signed.hex(), wait=stage
                )
        except SmtError as error:
            message = f"the payment is final, so do not repeat it; waiting until it is {stage} has failed: {error}"
            return SmtError(
                "paid",
                message,
                False,
                {"id": payment.id, "receipt": payment.receipt.hex()},
                "final",
            )
        return dataclasses.replace(payment, stage=reached)


def _period(given: float | None) -> float:
    period = IDEMPOTENCY_PERIOD_SECONDS if given is None else given
    if not (isinstance(period, int | float) and period >= 0):
        raise invalid("an idempotency period is a number of seconds, and not negative")
    return period


def _needs_reply(payment: Payment, stage: str) -> bool:
    return stage != "final" and is_object(split_address(payment.payee)[1])


def _with_reply(payment: Payment, reply: Payment) -> Payment | SmtError:
    """The payment with the object's answer, or the refusal as an error."""
    if reply.refusal is None:
        return dataclasses.replace(
            payment, stage="credited", answer=reply.answer, reply_receipt=reply.receipt
        )
    key = payment.idempotency_key
    details = {"id": payment.id} | ({} if key is None else {"idempotency_key": key})
    return SmtError(
        reply.refusal.kind, reply.refusal.text or reply.refusal.kind, False, details, refused=True
    )


def _end(sender: Sender, entry: Entry, proven: dict[int, Payment | None], replayed: bool) -> _End:
    """The end of a payment whose outcome is stored or has just been proven."""
    payment = proven.get(entry.record.seq)
    if entry.outcome:
        try:
            payment = sender.network.verify_own(entry.outcome, entry.signed)
        except Unproven as error:
            return _End(
                entry,
                _unknown(
                    entry,
                    SmtError("store", f"the journal has a receipt that does not verify: {error}"),
                ),
            )
    if payment:
        return _End(
            entry,
            dataclasses.replace(payment, idempotency_key=entry.idempotency_key, replayed=replayed),
            payment.receipt,
        )
    advice = (
        ""
        if entry.idempotency_key is None
        else ". To pay, call `pay` again with the same idempotency key"
    )
    message = f"something else has taken the payment's seq, so nothing was paid{advice}"
    return _End(entry, SmtError("void", message, False, _details(entry), "void"), VOID)


async def _report(sender: Sender, ends: list[_End]) -> list[_End]:
    """Closes the payments that have an outcome. Returns the ends that this caller gets: a payment without a key has only one."""
    closing = [(end.entry, end.outcome) for end in ends if end.outcome is not None]
    try:
        are_first = iter(await sender.store.report(closing))
    except SmtError as error:
        return [
            end if end.outcome is None else _End(end.entry, _unknown(end.entry, error))
            for end in ends
        ]
    for end in ends:
        end.is_closed_here = end.outcome is not None and next(are_first)
    return [
        end
        for end in ends
        if end.outcome is None or end.is_closed_here or end.entry.idempotency_key is not None
    ]


def _unknown(entry: Entry, cause: SmtError) -> SmtError:
    message = f"the payment is signed and may be paid; repeat the same call to finish it: {cause}"
    error = SmtError("outcome_unknown", message, True, _details(entry))
    error.__cause__ = cause
    return error


def _details(entry: Entry) -> dict[str, str]:
    key = entry.idempotency_key
    return {"id": entry.record.id.hex()} | ({} if key is None else {"idempotency_key": key})


def _open_payment(sender: Sender, entry: Entry) -> OpenPayment:
    record, terms = entry.record, entry.record.terms
    payee = address_text(terms.payee, sender.network.prefix)
    return OpenPayment(
        record.id.hex(), record.seq, payee, terms.amount, terms.memo, entry.idempotency_key
    )


def _prefix(info: Reply) -> str:
    if (prefix := info.text("address_prefix")) not in PREFIXES:
        raise bad_reply("it names an unknown prefix")
    return prefix
