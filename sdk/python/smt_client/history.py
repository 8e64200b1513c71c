"""The generators behind the methods `history`, `changes` and `incoming` of a connection.

All page through an account's payments with `smt_getAccountHistory`. `history` yields the entries of
that list unverified. The other two verify a receipt for each. All receipts come from the account's
own shard, so no other shard can hold a stream up.

A *cursor* is a hex string that marks a position in the list. Later entries have greater cursors.
"""

import asyncio
import contextlib
import dataclasses
import re
from collections.abc import AsyncGenerator
from dataclasses import dataclass
from datetime import datetime
from typing import Literal, TypeAlias

from . import evidence
from .endpoints import Endpoints, Retry, Deadline, is_closed
from .error import SmtError, bad_reply, invalid
from .key import Address, address_bytes, address_text, is_object, split_address
from .network import Network
from .payment import Payment, Refusal
from .reply import Reply
from .stream import Position

POLL_SECONDS = 0.5
PAGE_ENTRIES_MAX = 100
#: A stream reports a non-retryable error only after this many such errors without progress, and
#: after at least as many as there are endpoints, so that the other endpoints are tried first.
FAILURES_MIN = 3
#: A credit gets its receipt an epoch or two after it is listed. If the receipt is still missing
#: after this many polls, we treat the endpoint as faulty.
UNCERTIFIED_POLLS_MAX = 20
_CURSOR = re.compile("[0-9a-f]{0,256}")
#: The word that begins a stream with the oldest entry that the endpoint has.
_OLDEST = "oldest"

ChangeKind: TypeAlias = Literal["received", "paid", "returned", "collected", "adjusted"]


@dataclass(frozen=True)
class Change:
    """A verified change of an account's balance."""

    #: `paid` includes cancellations and revocations. `returned` is money that an object has sent
    #: back, or has left when it was destroyed. `collected` is the fees of an epoch, and
    #: `adjusted` is a restart's settlement of money that did not add up.
    kind: ChangeKind
    #: If the account has paid, this is negative and includes the fee.
    amount: int
    #: The payment, the reply or the fees, with the receipt.
    payment: Payment
    #: The time of the cut that has made the change, according to the endpoint.
    time: datetime
    #: Pass it as `after` to resume the stream after this change.
    cursor: str


@dataclass(frozen=True)
class HistoryEntry:
    """A payment to or from an account, as the endpoint reports it. No field is verified."""

    id: str
    #: `in` or `out`.
    direction: str
    counterparty: Address
    amount: int
    #: The fee that the account has paid on top of the amount.
    fee: int
    memo: bytes
    seq: int
    #: How far the payment has got, such as `final` or `credited`.
    stage: str
    epoch: int | None
    #: The time of that epoch's cut.
    time: datetime
    #: Whether the entry is not a payment, but the fees that this account has collected in an epoch.
    collected: bool
    #: Whether the entry is an object's reply that returns money to the payer.
    returned: bool
    cursor: str
    #: The object's reason, if it has returned the money because it refused the payment.
    refusal: Refusal | None = None
    #: Whether the entry is not a payment, but a restart's change of the balance.
    adjusted: bool = False
    #: The number of the earlier network, if the entry is from before a restart.
    network: int | None = None


async def history(
    endpoints: Endpoints, address: Address, timeout: float | None
) -> AsyncGenerator[HistoryEntry, None]:
    """Yields an account's entries, newest first. `timeout` applies to each page."""
    page_params: dict[str, str] = {}
    oldest: str | None = None

    def read(reply: Reply) -> tuple[list[HistoryEntry], str | None]:
        """Checks a page's order, and returns its entries and the next page's cursor, if any."""
        entries = _entries(reply)
        _check_ascending(
            [entry.cursor for entry in reversed(entries)] + ([oldest] if oldest else [])
        )
        following = _cursor(reply, "next") if reply.has("next") else None
        # An empty page must still move the cursor back. "g" sorts after every hex string.
        if following is not None and not entries and following >= page_params.get("before", "g"):
            raise bad_reply("the history does not advance")
        return entries, following

    while True:
        async with endpoints.within(Deadline(timeout)) as deadline:
            entries, following = await endpoints.insist(
                read, deadline, "smt_getAccountHistory", address=address, **page_params
            )
        for entry in entries:
            oldest = entry.cursor
            yield entry
        if following is None:
            return
        page_params = {"before": following}


def start_at(after: str | None) -> Position:
    """Validates the `after` of a user, and returns the position at which a stream begins."""
    if after not in (None, _OLDEST) and not (isinstance(after, str) and _CURSOR.fullmatch(after)):
        raise invalid('`after` is a cursor, "oldest", or None to begin at the founding')
    return Position(None if after == _OLDEST else after or None, accepts_part=after == _OLDEST)


async def newest_cursor(endpoints: Endpoints, address: Address, timeout: float | None) -> str:
    """Returns the cursor after an account's newest entry."""
    async with endpoints.within(Deadline(timeout)) as deadline:
        return await endpoints.insist(
            lambda reply: _cursor(reply, "next"),
            deadline,
            "smt_getAccountHistory",
            address=address,
            after="now",
        )


async def incoming(
    endpoints: Endpoints, address: Address, position: Position
) -> AsyncGenerator[Payment | SmtError, None]:
    """Like `changes`, but yields only the payments that the account receives."""
    async with contextlib.aclosing(changes(endpoints, address, position, "received")) as found:
        async for item in found:
            yield item if isinstance(item, SmtError) else item.payment


async def changes(
    endpoints: Endpoints, address: Address, position: Position, only: ChangeKind | None = None
) -> AsyncGenerator[Change | SmtError, None]:
    """Yields the verified changes of an account after `position`, and polls for more.

    After an error it resumes from the last entry that it has handled. A persistent error is yielded
    instead of raised, so the generator continues afterwards.
    """
    network = await _network(endpoints)
    # Check the address's prefix, and normalise its text for the comparison with payees.
    address = address_text(address_bytes(address, network.prefix), network.prefix)
    delivered, retry, failures = position.cursor, Retry(endpoints), 0
    while True:
        try:
            after = position.cursor or (_OLDEST if position.accepts_part else "")
            reply = await endpoints.ask("smt_getAccountHistory", address=address, after=after)
            entries, following = _entries(reply), _cursor(reply, "next")
            cursors = [position.cursor or "", *(entry.cursor for entry in entries)]
            _check_ascending(cursors)
            if following < cursors[-1]:
                raise bad_reply("the history goes backwards")
            for entry in entries:
                if only in (None, _kind(entry, address)):
                    yield await _verified(endpoints, network, entry, address)
                    position.cursor = delivered = entry.cursor
                    retry, failures = Retry(endpoints), 0
            position.cursor, retry, failures = following or None, Retry(endpoints), 0
            await asyncio.sleep(0 if entries else POLL_SECONDS)
        except SmtError as error:
            # Only the application's closing of the connection ends the stream.
            if is_closed(error):
                raise
            # `unknown_transaction` does not count, because the endpoint may have made the payment
            # up, and another one will not list it.
            failures += not error.retryable and error.kind != "unknown_transaction"
            if failures >= max(FAILURES_MIN, len(endpoints.urls)):
                failures = 0
                if error.kind in ("undone", "invalid_params") and position.cursor != delivered:
                    # An earlier endpoint may have named a false cursor to hide payments. Going back
                    # to the last delivery is safe, because the user has booked nothing since.
                    position.cursor = delivered
                else:
                    yield _explained(error)
            await retry.back_off(error)


async def _network(endpoints: Endpoints) -> Network:
    """Waits for the verified genesis, without a time limit."""
    async with endpoints.within(Deadline(float("inf"))) as deadline:
        return await endpoints.network(deadline)


def _explained(error: SmtError) -> SmtError:
    if error.kind != "pruned":
        return error
    advice = 'Use a node with an archive, or pass "oldest" as `after` to accept a part'
    return SmtError("pruned", f"{error.message}. {advice}", details=error.details, from_node=True)


def _kind(entry: HistoryEntry, account: Address) -> ChangeKind:
    """Returns the kind of change that an entry claims to be."""
    if entry.adjusted:
        return "adjusted"
    if entry.direction == "out":
        return "paid"
    return _kind_of_arrival(account, entry.counterparty, entry.returned)


def _kind_of_arrival(account: Address, payer: Address, is_reply: bool) -> ChangeKind:
    """Classifies money that `account` gets from `payer`. Fees are a credit from a key to itself."""
    if is_reply:
        return "returned"
    return "collected" if payer == account and not _is_object(payer) else "received"


def _is_object(address: Address) -> bool:
    return is_object(split_address(address)[1])


async def _verified(
    endpoints: Endpoints, network: Network, entry: HistoryEntry, account: Address
) -> Change:
    """Fetches and verifies an entry's receipt. Only the cursor and the time come from the entry."""
    kind = _kind(entry, account)
    payer = account if kind in ("paid", "adjusted") else entry.counterparty
    shards = {network.shard_of(split_address(address)[1]) for address in (payer, account)}
    is_signed_here = len(shards) == 1 and not _is_object(payer) and kind != "collected"
    if is_signed_here and entry.network is None:
        payment = await evidence.receipt(endpoints, network, entry.id)
    else:
        payment = await _credit(endpoints, network, entry, account)
    is_reply = payment.answer is not None or payment.refusal is not None
    has_arrived = (
        payment.payee == account
        and payment.amount > 0
        and kind == _kind_of_arrival(account, payer, is_reply)
    )
    if payment.adjustment is not None:
        is_match, amount = kind == "adjusted", payment.adjustment
    elif kind == "paid":
        is_match, amount = True, -payment.amount - (0 if is_reply else network.fee_of(payment))
    else:
        is_match, amount = has_arrived, payment.amount
    if payment.payer != payer or not is_match:
        raise bad_reply("the receipt does not match its entry")
    payment = dataclasses.replace(payment, cursor=entry.cursor, time=entry.time)
    return Change(kind, amount, payment, entry.time, entry.cursor)


async def _credit(
    endpoints: Endpoints, network: Network, entry: HistoryEntry, account: Address
) -> Payment:
    """Polls for the history receipt of an entry, and returns the credit that it proves."""
    for _ in range(UNCERTIFIED_POLLS_MAX):
        try:
            return await evidence.credit(endpoints, network, entry.id, account, entry.cursor)
        except SmtError as error:
            if error.kind != "not_yet":
                raise
        await asyncio.sleep(POLL_SECONDS)
    raise bad_reply("it has no receipt for a payment that it lists")


def _entries(reply: Reply) -> list[HistoryEntry]:
    if len(entries := reply.parts("entries")) > PAGE_ENTRIES_MAX:
        raise bad_reply("the page is too long")
    return [_entry(entry) for entry in entries]


def _entry(entry: Reply) -> HistoryEntry:
    if entry.text("direction") not in ("in", "out"):
        raise bad_reply("an entry has no direction")
    return HistoryEntry(
        id=entry.hex("id", 32).hex(),
        direction=entry.text("direction"),
        counterparty=entry.address("counterparty"),
        amount=entry.number("amount"),
        fee=entry.number("fee", 0),
        memo=entry.hex("memo"),
        seq=entry.number("seq"),
        stage=entry.text("stage"),
        epoch=entry.number("epoch") if entry.has("epoch") else None,
        time=_time(entry),
        collected=entry.flag("collected"),
        returned=entry.flag("returned"),
        adjusted=entry.flag("adjusted"),
        network=entry.count("network") if entry.has("network") else None,
        cursor=_cursor(entry, "cursor"),
        refusal=Refusal(entry.part("refusal").text("kind"), entry.part("refusal").text("text"))
        if entry.has("refusal")
        else None,
    )


def _time(entry: Reply) -> datetime:
    with contextlib.suppress(ValueError):
        if (time := datetime.fromisoformat(entry.text("time"))).tzinfo:
            return time
    raise bad_reply("an entry has no time")


def _cursor(reply: Reply, name: str) -> str:
    if not _CURSOR.fullmatch(cursor := reply.text(name)):
        raise bad_reply(f"`{name}` is no cursor")
    return cursor


def _check_ascending(cursors: list[str]) -> None:
    if cursors != sorted(set(cursors)):
        raise bad_reply("the entries are out of order")
