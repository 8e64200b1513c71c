"""The payments of one key, for asyncio. `sender.py` has the rules."""

import asyncio
import contextlib
import dataclasses
import re
from collections.abc import AsyncGenerator, Callable
from dataclasses import dataclass
from typing import Literal, TypeAlias, TypeVar

from . import evidence, history
from . import form as t
from .connection import AsyncConnection
from .endpoints import Wait, is_unproven
from .error import SmtError, bad_reply, invalid
from .history import HistoryEntry
from .journal import VOID, Entry, JournalLike, journal_of
from .key import PREFIXES, Address, Signer, account_of, address_bytes, address_text, is_object, public_key_of, split_address
from .payment import Payment, Terms, memo_bytes_max
from .reply import Reply
from .search import IDEMPOTENCY_PERIOD_SECONDS
from .sender import Sender, account
from .stream import AsyncStream, Failed

_T = TypeVar("_T")
IDEMPOTENCY_KEY_BYTES_MAX = 255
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


class AsyncWallet:
    """Makes the payments of one key, or of another signer. All wallets of a key need the same journal, and may run at the same time.

    `folder` is the journal, or its folder. The default is a durable `Journal()` in the user's data directory.
    """

    def __init__(self, connection: AsyncConnection, key: Signer, folder: JournalLike | None = None) -> None:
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
            last = await self._journal.store(genesis).last(self._payer) if genesis else None
            used = last.record.seq + (last.outcome is not None) if last else 0
            return (await self._endpoints.repeat(lambda: account(self._endpoints, address, used), wait)).balance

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
        wait = _usual_stage(payee) if wait is None else wait
        memo_bytes = _check(payee, amount, memo, wait, idempotency_key)
        if split_address(payee)[1] == account_of(self._payer):
            raise SmtError("self_payment", "payer and payee are the same account")
        period = IDEMPOTENCY_PERIOD_SECONDS if idempotency_period is None else idempotency_period
        if not (isinstance(period, int | float) and period >= 0):
            raise invalid("an idempotency period is a number of seconds, and not negative")
        time = Wait(timeout)
        while True:
            with contextlib.ExitStack() as claims:
                async with self._endpoints.within(time):
                    sender = await self._sender(time)
                    terms = Terms(address_bytes(payee, sender.network.prefix), amount, memo_bytes)
                    entry, replayed = await sender.prepare(terms, idempotency_key, period, claims, time)
                outcome = await self._outcome(sender, entry, time)
                result = await self._await(sender, entry, _result(sender, entry, outcome, replayed), wait, time)
                # The claim makes us the first. If its lock was lost and another caller has this payment, ours is a new one.
                # A key whose payment is void may be paid at another seq, so its call starts over too.
                if await _report(sender, entry, outcome) and (outcome != VOID or idempotency_key is None):
                    if isinstance(result, SmtError):
                        raise result
                    return result

    async def buy_gas(self, holder: Address, amount: int, *, near: Address | None = None, timeout: float | None = None) -> Payment:
        """Buys gas for `amount`: for an object, or for a key in the shard of `near`, by default that in which the connection publishes.

        It is a payment to that shard's registry, and fails as `pay` does.
        """
        return await self._buy(holder, amount, " gas", near, Wait(timeout))

    async def buy_storage(self, holder: Address, amount: int, *, near: Address | None = None, timeout: float | None = None) -> Payment:
        """Like `buy_gas`, but buys as many units of storage as the amount pays for. The rest comes back."""
        return await self._buy(holder, amount, "", near, Wait(timeout))

    async def open_payments(self, *, timeout: float | None = None) -> list[OpenPayment]:
        """Lists the payments whose outcome no caller has received, by seq."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            sender = await self._sender(wait)
            return [_open_payment(sender, entry) for entry in await sender.store.open_payments(self._payer)]

    async def finish_payments(self, *, timeout: float | None = None) -> list[tuple[OpenPayment, Payment | SmtError]]:
        """Drives each open payment to its end, and returns it with its result. One that is `outcome_unknown` stays open.

        Call this at the start of a program. It leaves out a payment without a key that a live call of `pay` waits for.
        """
        wait = Wait(timeout)
        with contextlib.ExitStack() as claims:
            async with self._endpoints.within(wait):
                sender = await self._sender(wait)
                entries = await sender.unclaimed(claims)
            # The last one first: an earlier one may be too old for any proof, and would use up the time.
            outcomes: dict[Entry, tuple[bytes, Payment | SmtError] | SmtError] = {}
            for entry in reversed(entries):
                try:
                    outcome, stage = await self._outcome(sender, entry, wait), _usual_stage(_open_payment(sender, entry).payee)
                    outcomes[entry] = outcome, await self._await(sender, entry, _result(sender, entry, outcome, True), stage, wait)
                except SmtError as error:
                    outcomes[entry] = error
            # They are reported only now, so that a cancellation loses no outcome.
            results: list[tuple[OpenPayment, Payment | SmtError]] = []
            for entry in entries:
                try:
                    if isinstance(found := outcomes[entry], SmtError):
                        raise found
                    outcome, result = found
                    if await _report(sender, entry, outcome):
                        results.append((_open_payment(sender, entry), result))
                except SmtError as error:
                    results.append((_open_payment(sender, entry), error))
            return results

    async def reach(self, payment: Payment, wait: WaitFor, *, timeout: float | None = None) -> Payment:
        """Waits until a payment has reached a later stage, according to the endpoint. Otherwise it raises `paid`.

        For a payment to an object, it waits for the outcome as `pay` does.
        """
        t.choice(*_REACHED).write(wait, "")
        if _needs_reply(payment, wait):
            async with self._endpoints.within(Wait(timeout)) as time:
                network = await self._endpoints.network(time)
                reply = await self._endpoints.repeat(lambda: evidence.reply_to(self._endpoints, network, payment), time, is_unproven)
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
            return (await self._endpoints.repeat(lambda: evidence.receipt(self._endpoints, network, id.lower()), wait)).receipt

    async def faucet(self, amount: int, *, timeout: float | None = None) -> None:
        """Takes money from the faucet of a development or test network. It asks once, because each request is a payment."""
        t.u64.read(amount, "")
        async with self._endpoints.within(Wait(timeout)) as wait:
            address, _ = await self._identify(wait)
            await self._endpoints.repeat(self._endpoints.channel, wait)
            await self._endpoints.ask("smt_faucet", address=address, amount=str(amount), timeout_ms=int(min(wait.seconds, 60) * 1000))

    def history(self, *, timeout: float | None = None) -> AsyncStream[HistoryEntry]:
        """The connection's `history` of this account."""
        return self._stream(lambda address: history.history(self._endpoints, address, timeout), timeout, None)

    def incoming(self, after: str | None = None, failed: Failed | None = None) -> AsyncStream[Payment]:
        """The connection's `incoming` for this account."""
        cursor = history.check_cursor(after)
        return self._stream(lambda address: history.incoming(self._endpoints, address, cursor), float("inf"), failed)

    def _stream(
        self, source: Callable[[Address], AsyncGenerator[_T | SmtError, None]], timeout: float | None, failed: Failed | None
    ) -> AsyncStream[_T]:
        async def items() -> AsyncGenerator[_T | SmtError, None]:
            async with contextlib.aclosing(source(await self.address(timeout=timeout))) as found:
                async for item in found:
                    yield item

        return AsyncStream(self._endpoints, items(), failed)

    async def _buy(self, holder: Address, amount: int, goods: str, near: Address | None, wait: Wait) -> Payment:
        async with self._endpoints.within(wait):
            prefix = (await self._endpoints.network(wait)).prefix
        beside = holder if is_object(address_bytes(holder, prefix)) else near
        registry = await self._connection._registry.address(wait, None if beside is None else address_bytes(beside, prefix))
        left = max(wait.end - asyncio.get_running_loop().time(), 0)
        return await self.pay(registry, amount, holder.lower().rpartition("1")[2] + goods, timeout=left)

    async def _identify(self, wait: Wait) -> tuple[Address, str | None]:
        """Returns the account's address, and the genesis hash if it is verified. Reads need none."""
        try:
            network = await self._endpoints.network(wait)
        except SmtError as error:
            if error.kind != "no_genesis":
                raise
            return address_text(account_of(self._payer), await self._endpoints.insist(_prefix, wait, "smt_nodeInfo")), None
        return address_text(account_of(self._payer), network.prefix), network.hash

    async def _sender(self, wait: Wait) -> Sender:
        network = await self._endpoints.network(wait)
        sender = Sender(self._endpoints, network, self._journal.store(network.hash), self._signer, self._payer)
        await sender.evidence.recall()
        return sender

    async def _outcome(self, sender: Sender, entry: Entry, wait: Wait) -> bytes:
        try:
            async with self._endpoints.within(wait):
                return await sender.outcome(entry, wait)
        except SmtError as error:
            raise _unknown(entry, error) from error

    async def _await(self, sender: Sender, entry: Entry, result: Payment | SmtError, stage: str, wait: Wait) -> Payment | SmtError:
        """Returns what the caller gets once a final payment has reached a stage. Raises if the payment must stay open."""
        if isinstance(result, SmtError):
            return result
        if not _needs_reply(result, stage):
            return await self._reach(result, stage, wait)
        try:
            async with self._endpoints.within(wait):
                return _with_reply(result, await sender.reply(entry, result, wait))
        except SmtError as error:
            raise _unknown(entry, error) from error

    async def _reach(self, payment: Payment, stage: str, wait: Wait) -> Payment | SmtError:
        def read(reply: Reply) -> str:
            if reply.text("stage") not in _REACHED[stage]:
                raise bad_reply(f"the payment is not {stage}")
            return reply.text("stage")

        if payment.stage in _REACHED[stage]:
            return payment
        try:
            async with self._endpoints.within(wait):
                reached = await self._endpoints.insist(read, wait, "smt_submitTransaction", payment=payment.signed.hex(), wait=stage)
        except SmtError as error:
            message = f"the payment is final, so do not repeat it; waiting until it is {stage} has failed: {error}"
            return SmtError("paid", message, False, {"id": payment.id, "receipt": payment.receipt.hex()}, "final")
        return dataclasses.replace(payment, stage=reached)


def _usual_stage(payee: Address) -> WaitFor:
    """An object may still refuse a payment that is final."""
    return "credited" if is_object(split_address(payee)[1]) else "final"


def _needs_reply(payment: Payment, stage: str) -> bool:
    return stage != "final" and is_object(split_address(payment.payee)[1])


def _with_reply(payment: Payment, reply: Payment) -> Payment | SmtError:
    """The payment with the object's answer, or the refusal as an error."""
    if reply.refusal is None:
        return dataclasses.replace(payment, stage="credited", answer=reply.answer, reply_receipt=reply.receipt)
    key = payment.idempotency_key
    details = {"id": payment.id} | ({} if key is None else {"idempotency_key": key})
    return SmtError(reply.refusal.kind, reply.refusal.text or reply.refusal.kind, False, details, refused=True)


def _check(payee: Address, amount: int, memo: str | bytes, wait: str, key: str | None) -> bytes:
    """Refuses what every node would refuse, because such a payment would stay open for ever. Returns the memo's bytes."""
    t.tuple(t.u64, t.choice(*_REACHED)).write([amount, wait], "")
    if amount == 0:
        raise SmtError("amount_zero", "the amount is 0")
    memo_bytes = memo if isinstance(memo, bytes) else t.string.read(memo, "").encode()
    if len(memo_bytes) > (most := memo_bytes_max(split_address(payee)[1], memo_bytes)):
        raise SmtError("memo_too_long", f"a memo has at most {most} bytes, not {len(memo_bytes)}")
    if key is not None and not 1 <= len(t.string.read(key, "").encode()) <= IDEMPOTENCY_KEY_BYTES_MAX:
        raise invalid(f"an idempotency key has 1 to {IDEMPOTENCY_KEY_BYTES_MAX} bytes")
    return memo_bytes


def _result(sender: Sender, entry: Entry, outcome: bytes, replayed: bool) -> Payment | SmtError:
    if outcome == VOID:
        advice = "" if entry.idempotency_key is None else ". To pay, call `pay` again with the same idempotency key"
        return SmtError("void", f"something else has taken the payment's seq, so nothing was paid{advice}", False, _details(entry), "void")
    try:
        payment = sender.network.verify_receipt(outcome)
    except SmtError as error:
        raise _unknown(entry, SmtError("store", f"the journal is damaged: {error.message}")) from error
    return dataclasses.replace(payment, idempotency_key=entry.idempotency_key, replayed=replayed)


async def _report(sender: Sender, entry: Entry, outcome: bytes) -> bool:
    """Closes a payment. Returns whether this caller gets its outcome: a payment without a key has only one."""
    try:
        return await sender.store.report(entry, outcome) or entry.idempotency_key is not None
    except SmtError as error:
        raise _unknown(entry, error) from error


def _unknown(entry: Entry, cause: SmtError) -> SmtError:
    message = f"the payment is signed and may be paid; repeat the same call to finish it: {cause}"
    return SmtError("outcome_unknown", message, True, _details(entry))


def _details(entry: Entry) -> dict[str, str]:
    key = entry.idempotency_key
    return {"id": entry.record.id.hex()} | ({} if key is None else {"idempotency_key": key})


def _open_payment(sender: Sender, entry: Entry) -> OpenPayment:
    record, terms = entry.record, entry.record.terms
    payee = address_text(terms.payee, sender.network.prefix)
    return OpenPayment(record.id.hex(), record.seq, payee, terms.amount, terms.memo, entry.idempotency_key)


def _prefix(info: Reply) -> str:
    if (prefix := info.text("address_prefix")) not in PREFIXES:
        raise bad_reply("it names an unknown prefix")
    return prefix
