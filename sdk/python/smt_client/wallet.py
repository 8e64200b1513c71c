"""`AsyncWallet`, with which an asyncio application makes payments from one account.

A payment takes three steps, which `AsyncWallet._run` drives:

1. `Sender.prepare` signs it and stores it in the journal as an `Entry`, or finds an earlier payment
   to resume. `sender.py` has the rules that prevent paying twice.
2. `_conclude` submits it until its outcome is proven. It is then either final, or *void* because
   its seq was used without it.
3. `_report` *closes* it, which records in the journal that a caller has received the outcome. Until
   then the payment is *open*, and can be resumed after a crash.

A payment without an idempotency key must be returned to only one caller, or two callers would count
it as theirs. So the caller that sends it holds a lock on it, the *claim*.

An object responds to a payment with a *reply*, which has its answer or its refusal.

`Endpoints.within` interrupts its block when the deadline passes or the connection closes, and
`Endpoints.repeat` retries an attempt with backoff and failover. `Endpoints.insist` retries one
request in that way, and parses its reply with the given function. Calls such as
`t.u64.read(value, "")` and `t.choice(…).write(value, "")` only validate a value, and raise
`invalid_value`. Their second argument is an address prefix, which these types ignore.
"""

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
from .endpoints import Deadline, is_retryable_or_unproven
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
#: The maximum number of one call's payments that wait concurrently for a later stage or a reply.
_WAITS_MAX = 64
#: The stages that `pay` can wait for. A payment is `final` once it has a receipt, `snapshotted`
#: once it is in a cut of the payer's shard, and `credited` once the payee has the money.
WaitFor: TypeAlias = Literal["final", "snapshotted", "credited"]
#: For each stage in `WaitFor`, the stages reported by a node that count as having reached it.
_REACHED = {
    "final": ("final", "snapshotted", "proven", "incoming", "credited"),
    "snapshotted": ("snapshotted", "proven", "credited"),
    "credited": ("credited",),
}


@dataclass(frozen=True)
class OpenPayment:
    """A signed payment whose outcome no caller has received yet.

    It may already be paid, or may still be paid later.
    """

    id: str
    seq: int
    payee: Address
    amount: int
    memo: bytes
    idempotency_key: str | None


@dataclass
class _Conclusion:
    """The result of sending one payment, both for the caller and for the journal."""

    entry: Entry
    result: Payment | SmtError
    #: What to store in the journal: the receipt or `VOID`. None if the payment must stay open.
    outcome: bytes | None = None
    #: Whether this call, and not another one, has closed the payment.
    is_closed_here: bool = False


@dataclass
class _Progress:
    """The results that one call of `pay` or `pay_many` has collected so far."""

    #: The result of each finished request, by its idempotency key.
    results: dict[str | None, Payment | SmtError] = field(default_factory=dict)
    #: Whether the call has signed a payment or closed an open one. If so, `pay_many` must return
    #: its results even after an error, so that the application learns of that payment.
    owes_results: bool = False


class AsyncWallet:
    """Makes payments from the account of a `Key` or of a custom `Signer`.

    `folder` is the journal, or the path of its folder. The default is the connection's journal, or
    else a durable `Journal()` in the user's data directory. Several wallets for one key can run at
    the same time, but they must use the same journal.
    """

    def __init__(
        self, connection: AsyncConnection, key: Signer, folder: JournalLike | None = None
    ) -> None:
        if not isinstance(connection, AsyncConnection):
            raise invalid("an `AsyncWallet` needs an `AsyncConnection`")
        self._connection, self._endpoints = connection, connection._endpoints
        self._signer, self._payer = key, public_key_of(key)
        self._journal = journal_of(connection._journal if folder is None else folder)

    async def address(self, *, timeout: float | None = None) -> Address:
        """Returns the account's address in the connection's network."""
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return (await self._identify(deadline))[0]

    async def balance(self, *, timeout: float | None = None) -> int:
        """Returns the account's balance as an endpoint reports it.

        It waits for an endpoint that has applied all of this wallet's finished payments.
        """
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            address, genesis = await self._identify(deadline)
            used = await self._used_seqs(genesis) if genesis else 0
            # `account` fails with a retryable error while the endpoint's next seq is below `used`.
            return (
                await self._endpoints.repeat(
                    lambda: account(self._endpoints, address, used), deadline
                )
            ).balance

    async def fee(self, *, timeout: float | None = None) -> int:
        """Returns the fee for each payment, according to the verified genesis."""
        return (await self._connection.network(timeout=timeout)).fee

    async def payable(self, *, timeout: float | None = None) -> int:
        """Returns the largest amount that one payment can have now: the balance minus the fee.

        A payment of more would block the wallet. So this waits for a proof of the balance, which
        takes an epoch if the balance has just changed.
        """
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            sender = await self._sender(deadline)
            used, lowest = await self._used_seqs(sender.network.hash), 1 << 64

            async def attempt() -> int:
                # Keep the lowest report, because proofs never catch up with a growing balance.
                nonlocal lowest
                lowest = min(lowest, (await account(self._endpoints, sender.address, used)).balance)
                if lowest <= sender.network.fee:
                    return 0
                await sender.evidence.check_balance(lowest, used)
                return lowest - sender.network.fee

            return await self._endpoints.repeat(attempt, deadline, is_retryable_or_unproven)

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
        """Pays `amount` to `payee`, and returns the payment with its verified receipt.

        `wait` is the stage to wait for: `final`, `snapshotted` or `credited`. If the payee is a
        key, the default is `final`. If the payee is an object, the call waits for the object's
        verified `answer`, unless you pass `final`.

        An `idempotency_key` (1 to 255 bytes) identifies one payment, which makes the call safe to
        repeat. Without a key, each call makes a new payment, unless a keyless payment with the same
        payee, amount and memo was left unfinished. The call then resumes that payment.

        The journal remembers its own idempotency keys forever. To find a key that another device
        has used, the wallet searches the account's payments of the last `idempotency_period`
        seconds. The default is 24 hours, and 0 turns the search off. If the search cannot be
        completed, the wallet signs nothing and raises `outcome_unknown`.

        An error tells you what has become of the money:

        - `outcome_unknown`, or a cancellation: the payment may still go through. Repeat the call,
          or use `finish_payments`.
        - `paid`: the payment is final, but waiting for the later stage has failed.
        - `void`: the payment will never go through. Only calls without an idempotency key get this.
        - An error with `refused` set: the object has refused the payment, and the money is on its
          way back.
        - Any other error: this call has signed nothing that can be paid.
        """
        if wait is not None:
            t.choice(*_REACHED).write(wait, "")
        prefix, terms = self._terms(payee, amount, memo, idempotency_key)
        period, deadline, progress = _period(idempotency_period), Deadline(timeout), _Progress()
        async with self._endpoints.within(deadline):
            sender = await self._sender(deadline)
        check_prefix(prefix, sender.network.prefix)
        await self._run(sender, {idempotency_key: terms}, wait, period, deadline, progress)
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
        """Makes many payments, much faster than repeated calls of `pay`.

        Returns the payment or the error for each payout, in order. Repeat the call until no error
        is retryable. As long as you use the same journal, no idempotency key is paid twice.

        Payments are signed, stored and submitted in groups of up to 1,000, and `timeout` applies to
        each group. A signed payment cannot be withdrawn, so finish a list with the journal that
        began it. Then wait two minutes before you use its idempotency keys with another journal.

        The call raises an error only if it has signed nothing. It first validates every payout, and
        checks that the account can afford all unpaid ones. The error for an invalid payout has its
        `index` in the details.
        """
        period, progress = _period(idempotency_period), _Progress()
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            sender = await self._sender(deadline)
        requests = list(self._requests(payouts, sender.network.prefix).items())
        try:
            # `_run` checks only its own group, so check a longer list as a whole before signing:
            # the account must afford it, and no idempotency key may have been used on other terms.
            if len(requests) > RUN_MAX:
                async with self._endpoints.within(Deadline(timeout)) as deadline:
                    await sender.check(dict(requests), period, deadline)
            for at in range(0, len(requests), RUN_MAX):
                await self._run(
                    sender,
                    dict(requests[at : at + RUN_MAX]),
                    None,
                    period,
                    Deadline(timeout),
                    progress,
                )
        except Exception as error:
            if not progress.owes_results:
                raise
            # Return the results so far, even after an arbitrary exception from a custom signer,
            # because the application must learn what was paid.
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
        """Spends `amount` on gas for `holder`, which is an object or a key.

        An object gets the gas in its own shard. A key gets it in the shard of `near`, or by default
        in the shard where the connection publishes programs. The purchase is a payment to that
        shard's registry, so it can fail as `pay` does.
        """
        return await self._buy(holder, amount, " gas", near, Deadline(timeout))

    async def buy_storage(
        self,
        holder: Address,
        amount: int,
        *,
        near: Address | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Buys as many units of storage as `amount` pays for. The remainder is refunded.

        The arguments and errors are those of `buy_gas`.
        """
        return await self._buy(holder, amount, "", near, Deadline(timeout))

    async def open_payments(self, *, timeout: float | None = None) -> list[OpenPayment]:
        """Lists the payments whose outcome no caller has received yet, in seq order."""
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            sender = await self._sender(deadline)
            return [
                _open_payment(sender, entry)
                for entry in await sender.store.open_payments(self._payer)
            ]

    async def finish_payments(
        self, *, timeout: float | None = None
    ) -> list[tuple[OpenPayment, Payment | SmtError]]:
        """Resends the open payments, and returns each with its result.

        Call this when your application starts. A payment whose result is `outcome_unknown` stays
        open. A payment without an idempotency key is skipped while a running `pay` is waiting for
        it.
        """
        deadline = Deadline(timeout)
        with contextlib.ExitStack() as claims:
            async with self._endpoints.within(deadline):
                sender = await self._sender(deadline)
                # Take the open payments, and claim those without an idempotency key.
                entries = await sender.unclaimed(claims)
            # Handle the payments with and without a stored outcome concurrently. If the nodes have
            # pruned an outcome or a reply, waiting for it must not use up the other group's time.
            groups = [
                [entry for entry in entries if (entry.outcome is None) == is_unsettled]
                for is_unsettled in (False, True)
            ]
            settled, unsettled = await asyncio.gather(
                *(self._conclude(sender, group, True, None, deadline) for group in groups)
            )
            # Close the payments only at the end. If we are cancelled earlier, they stay open and no
            # outcome is lost.
            conclusions = await _report(
                sender,
                sorted(settled + unsettled, key=lambda conclusion: conclusion.entry.record.seq),
            )
            return [
                (_open_payment(sender, conclusion.entry), conclusion.result)
                for conclusion in conclusions
            ]

    async def reach(
        self, payment: Payment, wait: WaitFor, *, timeout: float | None = None
    ) -> Payment:
        """Waits until the endpoint reports that a final payment has reached the stage `wait`.

        If waiting fails, it raises `paid`, because the payment is final anyway. For a payment to an
        object, it instead waits for the object's verified answer or refusal, as `pay` does. The
        object may have refused, so a failed wait then raises its cause, such as `timeout`, and not
        `paid`. Calling `reach` again is always safe.
        """
        t.choice(*_REACHED).write(wait, "")
        if _needs_reply(payment, wait):
            async with self._endpoints.within(Deadline(timeout)) as deadline:
                network = await self._endpoints.network(deadline)
                # Fetch and verify the reply. No error from an endpoint ends the retries, because
                # the endpoint could be lying.
                reply = await self._endpoints.repeat(
                    lambda: evidence.reply_to(self._endpoints, network, payment),
                    deadline,
                    is_retryable_or_unproven,
                )
            result = _with_reply(payment, reply)
        else:
            result = await self._reach(payment, wait, Deadline(timeout))
        if isinstance(result, SmtError):
            raise result
        return result

    async def receipt(self, id: str, *, timeout: float | None = None) -> bytes:
        """Returns the verified receipt of any final payment."""
        if not isinstance(id, str) or not re.fullmatch("[0-9a-fA-F]{64}", id):
            raise invalid("the id of a payment has 64 hex digits")
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            network = await self._endpoints.network(deadline)
            return (
                await self._endpoints.repeat(
                    lambda: evidence.receipt(self._endpoints, network, id.lower()), deadline
                )
            ).receipt

    async def faucet(self, amount: int, *, timeout: float | None = None) -> None:
        """Requests money from the faucet of a development or test network.

        The request is not retried, because each request makes another payment.
        """
        t.u64.read(amount, "")
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            address, _ = await self._identify(deadline)
            # Only connecting is retried. A node accepts a wait of at most 60 seconds.
            await self._endpoints.repeat(self._endpoints.channel, deadline)
            await self._endpoints.ask(
                "smt_faucet",
                address=address,
                amount=str(amount),
                timeout_ms=int(min(deadline.seconds, 60) * 1000),
            )

    def history(self, *, timeout: float | None = None) -> AsyncStream[HistoryEntry]:
        """Streams this account's payments, newest first. See `AsyncConnection.history`."""
        return self._stream(
            lambda address: history.history(self._endpoints, address, timeout), timeout, None
        )

    def incoming(
        self, after: str | None = None, failed: Failed | None = None
    ) -> AsyncStream[Payment]:
        """Streams the verified payments to this account. See `AsyncConnection.incoming`."""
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
        """Returns a stream of the items of `source(address)` for this account.

        The address is determined at the first read, because its prefix depends on the network.
        """

        async def items() -> AsyncGenerator[_T | SmtError, None]:
            async with contextlib.aclosing(source(await self.address(timeout=timeout))) as found:
                async for item in found:
                    yield item

        return AsyncStream(self._endpoints, items(), failed)

    async def _buy(
        self,
        holder: Address,
        amount: int,
        memo_suffix: str,
        near: Address | None,
        deadline: Deadline,
    ) -> Payment:
        """Pays a registry for gas or storage.

        The memo tells the registry what to sell: it is the holder's address without its prefix,
        followed by `memo_suffix`, which is " gas" for gas and empty for storage.
        """
        async with self._endpoints.within(deadline):
            prefix = (await self._endpoints.network(deadline)).prefix
        beside = holder if is_object(address_bytes(holder, prefix)) else near
        # Find the registry in the shard of `beside`, or for None the connection's default.
        registry = await self._connection._registry.address(
            deadline, None if beside is None else address_bytes(beside, prefix)
        )
        left = max(deadline.end - asyncio.get_running_loop().time(), 0)
        return await self.pay(
            registry, amount, holder.lower().rpartition("1")[2] + memo_suffix, timeout=left
        )

    async def _identify(self, deadline: Deadline) -> tuple[Address, str | None]:
        """Returns the account's address, and the genesis hash, or None if it cannot be verified.

        Reading needs no verified genesis, so in that case the endpoint supplies the address prefix.
        """
        try:
            network = await self._endpoints.network(deadline)
        except SmtError as error:
            if error.kind != "no_genesis":
                raise
            return address_text(
                account_of(self._payer),
                await self._endpoints.insist(_prefix, deadline, "smt_nodeInfo"),
            ), None
        return address_text(account_of(self._payer), network.prefix), network.hash

    async def _used_seqs(self, genesis: str) -> int:
        """Returns the seq below which the journal shows all seqs to be used."""
        store = self._journal.store(genesis)
        if not (last := await store.last(self._payer)):
            return 0
        # `unsettled` lists the journal's payments after the last one with a proven outcome.
        unsettled = await store.unsettled(self._payer) if last.outcome is None else []
        return unsettled[0].record.seq if unsettled else last.record.seq + 1

    async def _sender(self, deadline: Deadline) -> Sender:
        """Creates the `Sender` for one call, and loads the hand-overs that the journal has
        saved.
        """
        network = await self._endpoints.network(deadline)
        sender = Sender(
            self._endpoints, network, self._journal.store(network.hash), self._signer, self._payer
        )
        sender.ancestors = [self._journal.store(genesis) for genesis in network.ancestors]
        await sender.evidence.recall()
        return sender

    def _terms(
        self, payee: Address, amount: int, memo: str | bytes, key: str | None
    ) -> tuple[str, Terms]:
        """Validates a payment's arguments, and returns the payee's address prefix and the `Terms`.

        We must not sign a payment that every node rejects, because it would stay open forever.
        """
        prefix, address = split_address(payee)
        t.u64.write(amount, "")
        if amount == 0:
            raise SmtError("amount_zero", "the amount is 0")
        memo_bytes = memo if isinstance(memo, bytes) else t.string.read(memo, "").encode()
        if len(memo_bytes) > (maximum := memo_bytes_max(address, memo_bytes)):
            raise SmtError(
                "memo_too_long", f"a memo has at most {maximum} bytes, not {len(memo_bytes)}"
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
        """Validates the payouts, and returns their `Terms` by idempotency key, in order."""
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
        deadline: Deadline,
        progress: _Progress,
    ) -> None:
        """Signs or resumes a payment for each request, and puts the results into `progress`.

        One iteration may handle only some of the requests, so it loops until all have a result. If
        it raises an error, nothing that can still be paid was signed for the requests without a
        result.
        """
        sender.is_current = False
        while left := {
            key: terms for key, terms in requests.items() if key not in progress.results
        }:
            with contextlib.ExitStack() as claims:
                async with self._endpoints.within(deadline):
                    # `replayed` is true if the payments existed already, and so were not signed
                    # now.
                    entries, replayed = await sender.prepare(left, period, claims, deadline)
                progress.owes_results |= not replayed
                conclusions = await self._conclude(
                    sender, entries, replayed, stage, deadline, resend_earlier=replayed
                )
                # The sender signs several payments at once only while its journal seems up to date:
                # this call has signed a payment, and every payment since has succeeded.
                sender.is_current = (sender.is_current or not replayed) and all(
                    conclusion.outcome not in (None, VOID) for conclusion in conclusions
                )
                # Our claim normally ensures that we are the first to close a keyless payment. If
                # the lock was lost and another caller has closed it, `_report` omits it, and the
                # next iteration signs a new payment.
                for conclusion in await _report(sender, conclusions):
                    # A void payment does not use up its idempotency key. So its request gets no
                    # result yet, and starts over in the next iteration.
                    if conclusion.outcome != VOID or conclusion.entry.idempotency_key is None:
                        progress.owes_results |= conclusion.is_closed_here
                        progress.results[conclusion.entry.idempotency_key] = conclusion.result

    async def _conclude(
        self,
        sender: Sender,
        entries: Sequence[Entry],
        replayed: bool,
        stage: str | None,
        deadline: Deadline,
        resend_earlier: bool = False,
    ) -> list[_Conclusion]:
        """Submits stored payments, waits until they reach `stage`, and returns their results.

        The default stage is `final` for a payment to a key, and the reply for a payment to an
        object. A payment whose outcome is not proven in time gets the result `outcome_unknown`.

        `replayed` tells whether an earlier call has signed the payments. With `resend_earlier`,
        unfinished payments with lower seqs are submitted too, because they would block these.
        """
        # Each `delivery.attempt` submits the payments once, and collects their verified outcomes in
        # `delivery.proven`.
        delivery, cause = sender.delivery(entries), None
        try:
            if any(entry.outcome is None for entry in entries):
                async with self._endpoints.within(deadline):
                    if resend_earlier:
                        delivery = sender.delivery(
                            entries, await sender.store.unsettled(self._payer)
                        )
                    # Retry after any error but a failure of our own journal, or a closed
                    # connection.
                    await self._endpoints.repeat(
                        delivery.attempt,
                        deadline,
                        lambda error: error.kind != "store" or error.from_node,
                    )
        except SmtError as error:
            cause = error
        conclusions, waits, semaphore = [], [], asyncio.Semaphore(_WAITS_MAX)
        for entry in entries:
            if cause and entry.outcome is None and entry.record.seq not in delivery.proven:
                conclusions.append(_Conclusion(entry, _unknown(entry, cause)))
                continue
            conclusions.append(
                conclusion := _conclusion_of(sender, entry, delivery.proven, replayed)
            )
            # An object may still refuse a payment that is final.
            wanted = stage or ("credited" if is_object(entry.record.terms.payee) else "final")
            if wanted != "final" and isinstance(conclusion.result, Payment):
                waits.append(
                    self._await_stage(
                        sender, conclusion, conclusion.result, wanted, deadline, semaphore
                    )
                )
        await asyncio.gather(*waits)
        return conclusions

    async def _await_stage(
        self,
        sender: Sender,
        conclusion: _Conclusion,
        payment: Payment,
        stage: str,
        deadline: Deadline,
        semaphore: asyncio.Semaphore,
    ) -> None:
        """Waits until a final payment has reached `stage`, and updates its `conclusion`.

        If an object's reply does not arrive, the outcome is cleared, so that the payment stays
        open.
        """
        async with semaphore:
            if not _needs_reply(payment, stage):
                conclusion.result = await self._reach(payment, stage, deadline)
                return
            try:
                async with self._endpoints.within(deadline):
                    # `sender.reply` reads the verified reply from the journal, or waits for it.
                    conclusion.result = _with_reply(
                        payment, await sender.reply(conclusion.entry, payment, deadline)
                    )
            except SmtError as error:
                conclusion.result, conclusion.outcome = _unknown(conclusion.entry, error), None

    async def _reach(self, payment: Payment, stage: str, deadline: Deadline) -> Payment | SmtError:
        """Waits for `stage`, and returns the updated payment, or the error `paid` on failure.

        It waits by resubmitting the same bytes, which the node answers once the stage is reached.
        """

        def read(reply: Reply) -> str:
            if reply.text("stage") not in _REACHED[stage]:
                raise bad_reply(f"the payment is not {stage}")
            return reply.text("stage")

        if payment.stage in _REACHED[stage]:
            return payment
        try:
            async with self._endpoints.within(deadline):
                reached = await self._endpoints.insist(
                    read,
                    deadline,
                    "smt_submitTransaction",
                    payment=payment.signed.hex(),
                    wait=stage,
                )
        except SmtError as error:
            message = (
                f"the payment is final, so do not repeat it; waiting until it is {stage} has "
                f"failed: {error}"
            )
            return SmtError(
                "paid",
                message,
                False,
                {"id": payment.id, "receipt": payment.receipt.hex()},
                "final",
            )
        return dataclasses.replace(payment, stage=reached)


def _period(given: float | None) -> float:
    """Validates the user's `idempotency_period`, and applies the default."""
    period = IDEMPOTENCY_PERIOD_SECONDS if given is None else given
    if not (isinstance(period, int | float) and period >= 0):
        raise invalid("an idempotency period is a number of seconds, and not negative")
    return period


def _needs_reply(payment: Payment, stage: str) -> bool:
    """Returns whether waiting for `stage` means waiting for an object's reply."""
    return stage != "final" and is_object(split_address(payment.payee)[1])


def _with_reply(payment: Payment, reply: Payment) -> Payment | SmtError:
    """Returns the payment with the object's answer, or the object's refusal as an error."""
    if reply.refusal is None:
        return dataclasses.replace(
            payment, stage="credited", answer=reply.answer, reply_receipt=reply.receipt
        )
    key = payment.idempotency_key
    details = {"id": payment.id} | ({} if key is None else {"idempotency_key": key})
    return SmtError(
        reply.refusal.kind, reply.refusal.text or reply.refusal.kind, False, details, refused=True
    )


def _conclusion_of(
    sender: Sender, entry: Entry, proven: dict[int, Payment | None], replayed: bool
) -> _Conclusion:
    """Builds the result for a payment whose outcome is in the journal or in `proven`.

    `proven` has the newly proven outcomes by seq: the final payment, or None if it is void. A
    receipt from the journal is verified again.
    """
    payment = proven.get(entry.record.seq)
    # `VOID` is empty, so this branch is taken only for a stored receipt.
    if entry.outcome:
        try:
            payment = sender.network.verify_own(entry.outcome, entry.signed)
        except Unproven as error:
            return _Conclusion(
                entry,
                _unknown(
                    entry,
                    SmtError("store", f"the journal has a receipt that does not verify: {error}"),
                ),
            )
    if payment:
        return _Conclusion(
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
    return _Conclusion(entry, SmtError("void", message, False, _details(entry), "void"), VOID)


async def _report(sender: Sender, conclusions: list[_Conclusion]) -> list[_Conclusion]:
    """Closes the payments that have an outcome, and returns the results that this caller gets.

    A keyless payment is omitted if another caller has closed it first. If the journal cannot be
    written, the payments stay open and their results become `outcome_unknown`.
    """
    closing = [
        (conclusion.entry, conclusion.outcome)
        for conclusion in conclusions
        if conclusion.outcome is not None
    ]
    try:
        # The journal returns, for each payment, whether it was still open.
        are_first = iter(await sender.store.report(closing))
    except SmtError as error:
        return [
            conclusion
            if conclusion.outcome is None
            else _Conclusion(conclusion.entry, _unknown(conclusion.entry, error))
            for conclusion in conclusions
        ]
    for conclusion in conclusions:
        conclusion.is_closed_here = conclusion.outcome is not None and next(are_first)
    return [
        conclusion
        for conclusion in conclusions
        if conclusion.outcome is None
        or conclusion.is_closed_here
        or conclusion.entry.idempotency_key is not None
    ]


def _unknown(entry: Entry, cause: SmtError) -> SmtError:
    """Returns the retryable error `outcome_unknown` for a signed payment that stays open."""
    message = f"the payment is signed and may be paid; repeat the same call to finish it: {cause}"
    error = SmtError("outcome_unknown", message, True, _details(entry))
    error.__cause__ = cause
    return error


def _details(entry: Entry) -> dict[str, str]:
    """Returns the details that identify a payment in an error."""
    key = entry.idempotency_key
    return {"id": entry.record.id.hex()} | ({} if key is None else {"idempotency_key": key})


def _open_payment(sender: Sender, entry: Entry) -> OpenPayment:
    """Converts a journal entry to the type that applications see."""
    record, terms = entry.record, entry.record.terms
    payee = address_text(terms.payee, sender.network.prefix)
    return OpenPayment(
        record.id.hex(), record.seq, payee, terms.amount, terms.memo, entry.idempotency_key
    )


def _prefix(info: Reply) -> str:
    """Returns the address prefix in a reply to `smt_nodeInfo`."""
    if (prefix := info.text("address_prefix")) not in PREFIXES:
        raise bad_reply("it names an unknown prefix")
    return prefix
