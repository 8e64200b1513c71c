"""`AsyncWallet`, with which an asyncio application makes payments from one account.

The wallet validates its arguments, and has `Sender` find or make a verified receipt for each id. It
then compares that payment with the one that was asked for, and waits for a later stage if needed.
"""

import asyncio
import contextlib
import dataclasses
import re
from collections.abc import AsyncGenerator, Callable, Iterable, Sequence
from typing import Literal, TypeAlias, TypeVar

from . import evidence, history
from . import form as t
from .codec import Reader
from .connection import AsyncConnection
from .endpoints import Deadline, is_retryable_or_unproven
from .error import SmtError, bad_reply, invalid
from .history import HistoryEntry
from .key import (
    PREFIXES,
    Address,
    Signer,
    account_of,
    address_bytes,
    address_text,
    is_object,
    public_key_of,
    split_address,
)
from .payment import REVOKE_MEMO, Payment, Payout, Record, Terms, memo_bytes_max
from .reply import Reply
from .request import new_id, parse_id
from .sender import ROUND_MAX, Request, Sender
from .stream import AsyncStream, Failed, Position

_T = TypeVar("_T")
#: The maximum number of one call's payments that wait concurrently for a reply.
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


class AsyncWallet:
    """Makes payments from the account of a `Key` or of a custom `Signer`.

    It stores nothing. Any number of wallets can pay from one account, on any number of devices.
    """

    def __init__(self, connection: AsyncConnection, key: Signer) -> None:
        if not isinstance(connection, AsyncConnection):
            raise invalid("an `AsyncWallet` needs an `AsyncConnection`")
        self._connection, self._endpoints = connection, connection._endpoints
        self._signer, self._account = key, account_of(public_key_of(key))
        self._known_sender: Sender | None = None

    async def address(self, *, timeout: float | None = None) -> Address:
        """Returns the account's address in the connection's network."""
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return await self._address(deadline)

    async def balance(self, *, timeout: float | None = None) -> int:
        """Returns the account's balance as an endpoint reports it.

        It waits for an endpoint that has applied all payments that this wallet has returned.
        """
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            address = await self._address(deadline)
            return await self._endpoints.repeat(lambda: self._balance(address), deadline)

    async def fee(self, *, timeout: float | None = None) -> int:
        """Returns the fee for each payment, according to the verified genesis."""
        return (await self._connection.network(timeout=timeout)).fee

    async def payable(self, *, timeout: float | None = None) -> int:
        """Returns the largest amount that one payment can have now: the balance minus the fee."""
        sender = await self._sender(deadline := Deadline(timeout))
        return max(await self.balance(timeout=deadline.left()) - sender.network.fee, 0)

    async def pay(
        self,
        payee: Address,
        amount: int,
        memo: str | bytes = "",
        wait: WaitFor | None = None,
        *,
        id: str | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Pays `amount` to `payee`, and returns the payment with its verified receipt.

        Make `id` with `new_id`, store it with your order, and repeat this call until you get an
        answer. An id pays at most once from this account. Without one, each call is a new payment.

        `wait` is the stage to wait for: `final`, `snapshotted` or `credited`. If the payee is a
        key, the default is `final`. If the payee is an object, the call waits for the object's
        verified `answer`, unless you pass `final`.

        An error that is `final` is an answer too: the terms are invalid, the id is `cancelled` or
        has paid other terms (`id_mismatch`), or the object has refused the payment and returns the
        money. `paid` means that only the wait for a later stage has failed. Any other error settles
        nothing, so repeat the call with the same id, or `cancel` it.
        """
        if wait is not None:
            t.choice(*_REACHED).write(wait, "")
        deadline = Deadline(timeout)
        request = self._request(payee, amount, memo, new_id() if id is None else id)
        try:
            sender = await self._sender(deadline)
            address_bytes(payee, sender.network.prefix)
            if id is None:
                dated = await self._connection._clock.new_id(sender.address, deadline)
                request.id = parse_id(dated)
            await self._settle(sender, [request], deadline)
        except SmtError as error:
            raise request.interrupted(error, deadline) from error
        return _unwrap(await self._conclude(request, wait, deadline))

    async def pay_many(
        self, payouts: Iterable[Payout], *, timeout: float | None = None
    ) -> list[Payment | SmtError]:
        """Makes many payments, much faster than repeated calls of `pay`.

        Returns for each payout, in order, what `pay` would return or raise. You can repeat the call
        with any list that keeps the payouts' ids. If the balance does not cover all unpaid payouts,
        none is signed. `timeout` applies to each 1,000 payouts.

        The call itself fails only before it has signed anything. The error for an invalid payout
        has its `index` in the details.
        """
        sender = await self._sender(deadline := Deadline(timeout))
        requests = self._requests(payouts, sender)
        groups = [requests[at : at + ROUND_MAX] for at in range(0, len(requests), ROUND_MAX)]
        results: list[Payment | SmtError] = []
        semaphore = asyncio.Semaphore(_WAITS_MAX)

        async def conclude(request: Request) -> Payment | SmtError:
            async with semaphore:
                return await self._conclude(request, None, deadline)

        try:
            # A round checks the funds only for its own group, so check a longer list as a whole.
            if len(groups) > 1:
                await sender.check_list(groups, timeout)
            for group in groups:
                await self._settle(sender, group, deadline := Deadline(timeout))
                results += await asyncio.gather(*map(conclude, group))
        # A custom signer can raise any exception, and the caller must still learn what is paid.
        except Exception as error:
            failed = SmtError("signer_failed", f"the signer has failed: {error!r}")
            cause, rest = error if isinstance(error, SmtError) else failed, requests[len(results) :]
            for request in rest:
                request.result = request.result or request.interrupted(cause, deadline)
            results += await asyncio.gather(*map(conclude, rest))
        return results

    async def cancel(self, id: str, *, timeout: float | None = None) -> Payment:
        """Ensures that `id` will not pay from now on, and returns the payment that has used it.

        The result's `state` tells which came first: `cancelled`, or `paid` if it was too late. A
        cancellation costs a fee. After an error, repeat the call.
        """
        return await self._use_up(id, b"", Deadline(timeout))

    async def revoke(self, id: str, *, timeout: float | None = None) -> Payment:
        """Works like `cancel`, even if the id is `too_old`.

        The state `revoked` proves only that the id will never pay again. To learn whether it has
        paid before, search the archive's export from your order up to this revocation.
        """
        return await self._use_up(id, REVOKE_MEMO, Deadline(timeout))

    async def buy_gas(
        self,
        holder: Address,
        amount: int,
        *,
        near: Address | None = None,
        id: str | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Spends `amount` on gas for `holder`, which is an object or a key.

        An object gets the gas in its own shard. A key gets it in the shard of `near`, or by default
        in the shard where the connection publishes programs. The purchase is a payment to that
        shard's registry, so it takes an `id` and can fail as `pay` does. The shard is one of that
        payment's terms, so give `near` with an `id`.
        """
        return await self._buy(holder, amount, " gas", near, id, Deadline(timeout))

    async def buy_storage(
        self,
        holder: Address,
        amount: int,
        *,
        near: Address | None = None,
        id: str | None = None,
        timeout: float | None = None,
    ) -> Payment:
        """Buys as many units of storage as `amount` pays for. The remainder is refunded.

        The arguments and errors are those of `buy_gas`.
        """
        return await self._buy(holder, amount, "", near, id, Deadline(timeout))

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
        return _unwrap(await self._reach(payment, wait, Deadline(timeout)))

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
            address = await self._address(deadline)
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
        position = history.start_at(after)
        return self._stream(
            lambda address: history.incoming(self._endpoints, address, position),
            float("inf"),
            failed,
            position,
        )

    def _stream(
        self,
        source: Callable[[Address], AsyncGenerator[_T | SmtError, None]],
        timeout: float | None,
        failed: Failed | None,
        position: Position | None = None,
    ) -> AsyncStream[_T]:
        """Returns a stream of the items of `source(address)` for this account.

        The address is determined at the first read, because its prefix depends on the network.
        """

        async def items() -> AsyncGenerator[_T | SmtError, None]:
            async with contextlib.aclosing(source(await self.address(timeout=timeout))) as found:
                async for item in found:
                    yield item

        return AsyncStream(self._endpoints, items(), failed, position=position)

    async def _buy(
        self,
        holder: Address,
        amount: int,
        memo_suffix: str,
        near: Address | None,
        id: str | None,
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
        memo = holder.lower().rpartition("1")[2] + memo_suffix
        return await self.pay(registry, amount, memo, id=id, timeout=deadline.left())

    async def _address(self, deadline: Deadline) -> Address:
        """Returns the account's address.

        Reading needs no verified genesis, so without one the endpoint supplies the prefix.
        """
        try:
            prefix = (await self._endpoints.network(deadline)).prefix
        except SmtError as error:
            if error.kind != "no_genesis":
                raise
            prefix = await self._endpoints.insist(_prefix, deadline, "smt_nodeInfo")
        return address_text(self._account, prefix)

    async def _balance(self, address: Address) -> int:
        """Requests the balance once. An unknown account counts as empty."""
        try:
            reply = await self._endpoints.ask("smt_getAccount", address=address)
        except SmtError as error:
            if error.kind != "unknown_account":
                raise
            reply = Reply({"balance": "0", "next_seq": "0"})
        if self._known_sender:
            self._known_sender.check_recent(reply.number("next_seq"))
        return reply.number("balance")

    async def _sender(self, deadline: Deadline) -> Sender:
        """Returns the wallet's `Sender`, which cannot exist until the genesis is verified."""
        async with self._endpoints.within(deadline):
            network = await self._endpoints.network(deadline)
        self._known_sender = self._known_sender or Sender(self._endpoints, network, self._signer)
        return self._known_sender

    def _request(self, payee: Address, amount: int, memo: str | bytes, id: str) -> Request:
        """Validates a payment's arguments. Errors are final, because nodes would refuse it too."""
        request_id = parse_id(id)
        try:
            _, address = split_address(payee)
            t.u64.write(amount, "")
            if amount == 0:
                raise SmtError("invalid_terms", "the amount is 0")
            memo = memo if isinstance(memo, bytes) else t.string.read(memo, "").encode()
            if len(memo) > (most := memo_bytes_max(address, memo)):
                raise SmtError("invalid_terms", f"a memo has at most {most} bytes, not {len(memo)}")
            if address == self._account:
                raise SmtError("invalid_terms", "payer and payee are the same account")
            return Request(request_id, Terms(address, amount, memo))
        except SmtError as error:
            error.final = True
            error.details.update(request_id=str(request_id), signed=False)
            raise

    def _requests(self, payouts: Iterable[Payout], sender: Sender) -> list[Request]:
        if not isinstance(payouts, Iterable):
            raise invalid("`pay_many` takes a list of `Payout`")
        requests: dict[object, Request] = {}
        for index, payout in enumerate(payouts):
            try:
                if not isinstance(payout, Payout):
                    raise invalid("it must be a `Payout`")
                request = self._request(payout.payee, payout.amount, payout.memo, payout.id)
                address_bytes(payout.payee, sender.network.prefix)
                if requests.setdefault(request.id, request) is not request:
                    raise invalid("an earlier payout has the same id")
            except SmtError as error:
                error.message = f"payout {index}: {error.message}"
                error.details["index"] = str(index)
                raise
        return list(requests.values())

    async def _settle(self, sender: Sender, group: Sequence[Request], deadline: Deadline) -> None:
        """Runs `Sender.settle` after the connection's earlier payments from this account, which
        would otherwise compete for the same seqs."""
        async with self._endpoints.within(deadline), self._endpoints.session().lock(self._account):
            await sender.settle(group, deadline)

    async def _use_up(self, id: str, memo: bytes, deadline: Deadline) -> Payment:
        """Pays 0 to this account under `id`, unless the id is used.

        This does not queue, because the payment that it should stop may be stuck in the queue.
        """
        request = Request(parse_id(id), Terms(self._account, 0, memo))
        try:
            sender = await self._sender(deadline)
            async with self._endpoints.within(deadline):
                await sender.settle([request], deadline)
        except SmtError as error:
            raise request.interrupted(error, deadline) from error
        return _unwrap(request.result)

    async def _conclude(
        self, request: Request, stage: WaitFor | None, deadline: Deadline
    ) -> Payment | SmtError:
        """Checks that the id has paid the request's terms, and then waits for `stage`."""
        assert request.result, "the request is settled"
        if isinstance(payment := request.result, SmtError):
            return payment
        result: Payment | SmtError
        if payment.state == "cancelled":
            result = SmtError("cancelled", "the id is cancelled, and has not paid", final=True)
        elif payment.state == "revoked":
            advice = "search the archive's export since your order, across restarts too"
            result = SmtError("revoked", f"the id is revoked, but may have paid before: {advice}")
        elif Record.read(Reader(payment.signed)).terms != request.terms:
            result = SmtError("id_mismatch", "the id has paid other terms", final=True)
        else:
            # An object may still refuse a payment that is final.
            stage = stage or ("credited" if is_object(request.terms.payee) else "final")
            try:
                result = await self._reach(payment, stage, deadline)
            except SmtError as error:
                result = request.unknown(error, deadline)
        if isinstance(result, SmtError):
            result.details.update(request.details(), id=payment.id)
        return result

    async def _reach(self, payment: Payment, stage: str, deadline: Deadline) -> Payment | SmtError:
        """Waits until a final payment has reached `stage`, and returns the updated payment.

        It waits by resubmitting the same bytes, which the node answers once the stage is reached.
        If that fails, it returns the error `paid`, which says that the payment is final anyway.

        If the payee is an object, any stage after `final` instead waits for the object's reply. A
        refusal is then returned as an error, and a failed wait raises its cause.
        """

        def read(reply: Reply) -> str:
            if reply.text("stage") not in _REACHED[stage]:
                raise bad_reply(f"the payment is not {stage}")
            return reply.text("stage")

        if stage != "final" and is_object(split_address(payment.payee)[1]):
            return await self._await_reply(payment, deadline)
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

    async def _await_reply(self, payment: Payment, deadline: Deadline) -> Payment | SmtError:
        """Returns the payment with the object's verified answer, or its refusal as an error."""
        async with self._endpoints.within(deadline):
            network = await self._endpoints.network(deadline)
            # No error from an endpoint ends the retries, because the endpoint could be lying.
            reply = await self._endpoints.repeat(
                lambda: evidence.reply_to(self._endpoints, network, payment),
                deadline,
                is_retryable_or_unproven,
            )
        if reply.refusal is None:
            return dataclasses.replace(
                payment, stage="credited", answer=reply.answer, reply_receipt=reply.receipt
            )
        kind, text = reply.refusal.kind, reply.refusal.text
        return SmtError(kind, text or kind, details={"id": payment.id}, final=True, refused=True)


def _unwrap(result: Payment | SmtError | None) -> Payment:
    assert result, "the request is settled"
    if isinstance(result, SmtError):
        raise result
    return result


def _prefix(info: Reply) -> str:
    if (prefix := info.text("address_prefix")) not in PREFIXES:
        raise bad_reply("it names an unknown prefix")
    return prefix
