"""The generators behind the methods `history` and `incoming` of connections and wallets.

Both page through an account's payments with `smt_getAccountHistory`. `history` yields all entries
of that list, unverified. `incoming` yields only payments to the account, and verifies the receipt
of each.

A *cursor* is a hex string that marks a position in the list. Later entries have greater cursors.

`Endpoints.within` interrupts its block at the deadline. `Endpoints.ask` sends a request once, and
`Endpoints.insist` retries it and parses its reply with the given function. `Retry.back_off` sleeps
after a failure and may move to the next endpoint, so a new `Retry` resets the backoff.
"""

import asyncio
import dataclasses
import re
from collections.abc import AsyncGenerator
from dataclasses import dataclass

from . import evidence
from .endpoints import Endpoints, Retry, Deadline, is_closed
from .error import SmtError, bad_reply, invalid
from .key import Address, address_bytes, address_text, is_object, split_address
from .network import Network
from .payment import Payment, Refusal
from .reply import Reply

POLL_SECONDS = 0.5
PAGE_ENTRIES_MAX = 100
#: `incoming` reports a non-retryable error only after this many such errors without progress, and
#: after at least as many as there are endpoints, so that the other endpoints are tried first.
FAILURES_MIN = 3
#: A payment made by an object gets its receipt an epoch or two after it is listed. If the receipt
#: is still missing after this many polls, we treat the endpoint as faulty.
UNCERTIFIED_POLLS_MAX = 20
_CURSOR = re.compile("[0-9a-f]{0,256}")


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
    #: Whether the entry is not a payment, but the fees that this account has collected in an epoch.
    collected: bool
    #: Whether the entry is an object's reply that returns money to the payer.
    returned: bool
    cursor: str
    #: The object's reason, if it has returned the money because it refused the payment.
    refusal: Refusal | None = None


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


def check_cursor(after: str | None) -> str:
    """Validates a cursor from the user.

    None becomes the empty cursor, which precedes all others.
    """
    if after is not None and not (isinstance(after, str) and _CURSOR.fullmatch(after)):
        raise invalid("`after` is the `cursor` of a payment, or None to begin with the oldest")
    return after or ""


async def incoming(
    endpoints: Endpoints, address: Address, after: str
) -> AsyncGenerator[Payment | SmtError, None]:
    """Yields the verified payments to an account after the cursor `after`, and polls for more.

    After an error it resumes from the last entry that it has handled. A persistent error is yielded
    instead of raised, so the generator continues afterwards.
    """
    network = await _network(endpoints)
    # Check the address's prefix, and normalise its text for the comparison with payees.
    address = address_text(address_bytes(address, network.prefix), network.prefix)
    delivered, retry, failures = after, Retry(endpoints), 0
    while True:
        try:
            reply = await endpoints.ask("smt_getAccountHistory", address=address, after=after)
            entries, following = _entries(reply), _cursor(reply, "next")
            cursors = [after, *(entry.cursor for entry in entries)]
            _check_ascending(cursors)
            if following < cursors[-1]:
                raise bad_reply("the history goes backwards")
            for entry in filter(_is_payment_in, entries):
                payment = await _proven(endpoints, network, entry, address)
                if payment.payee != address:
                    raise bad_reply("the payment is for another account")
                if payment.state == "paid":
                    yield dataclasses.replace(payment, cursor=entry.cursor)
                after = delivered = entry.cursor
                retry, failures = Retry(endpoints), 0
            after, retry, failures = following, Retry(endpoints), 0
            await asyncio.sleep(0 if entries else POLL_SECONDS)
        except SmtError as error:
            # Only the application's closing of the connection ends the stream.
            if is_closed(error):
                raise
            # A node refuses a cursor that lies in the future. An earlier endpoint may have named it
            # to hide payments, so go back to the last payment that was delivered.
            if error.kind == "invalid_params" and after != delivered:
                after = delivered
                await asyncio.sleep(POLL_SECONDS)
                continue
            # `unknown_transaction` does not count, because a retry can resolve it: either the
            # payer's shard does not know the payment yet, or this endpoint has made it up.
            failures += not error.retryable and error.kind != "unknown_transaction"
            if failures >= max(FAILURES_MIN, len(endpoints.urls)):
                failures = 0
                yield _explained(error)
            await retry.back_off(error)


async def _network(endpoints: Endpoints) -> Network:
    """Waits for the verified genesis, without a time limit."""
    async with endpoints.within(Deadline(float("inf"))) as deadline:
        return await endpoints.network(deadline)


def _explained(error: SmtError) -> SmtError:
    """Adds advice for the user to a `pruned` error, and returns other errors unchanged."""
    if error.kind != "pruned":
        return error
    advice = (
        "Use a node with a longer history, or start again without `after` and skip the ids that "
        "you know"
    )
    return SmtError(
        "pruned",
        f"the endpoints have deleted payments that come next. {advice}",
        details=error.details,
        from_node=True,
    )


def _is_payment_in(entry: HistoryEntry) -> bool:
    return entry.direction == "in" and not entry.collected and not entry.returned


async def _proven(
    endpoints: Endpoints, network: Network, entry: HistoryEntry, payee: Address
) -> Payment:
    """Fetches and verifies the receipt of a listed payment, and returns the proven payment.

    A payment from a key has an ordinary receipt. A payment from an object has a history receipt,
    for which we may have to poll.
    """
    if not is_object(split_address(entry.counterparty)[1]):
        return await evidence.receipt(endpoints, network, entry.id)
    for _ in range(UNCERTIFIED_POLLS_MAX):
        try:
            return await evidence.object_payment(endpoints, network, entry.id, payee)
        except SmtError as error:
            if error.kind != "not_yet":
                raise
        await asyncio.sleep(POLL_SECONDS)
    raise bad_reply("it has no receipt for a payment that it lists")


def _entries(reply: Reply) -> list[HistoryEntry]:
    """Parses the entries of one page."""
    if len(entries := reply.parts("entries")) > PAGE_ENTRIES_MAX:
        raise bad_reply("the page is too long")
    return [_entry(entry) for entry in entries]


def _entry(entry: Reply) -> HistoryEntry:
    """Parses one entry, or raises `bad_reply` if it is malformed."""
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
        collected=entry.flag("collected"),
        returned=entry.flag("returned"),
        cursor=_cursor(entry, "cursor"),
        refusal=Refusal(entry.part("refusal").text("kind"), entry.part("refusal").text("text"))
        if entry.has("refusal")
        else None,
    )


def _cursor(reply: Reply, name: str) -> str:
    if not _CURSOR.fullmatch(cursor := reply.text(name)):
        raise bad_reply(f"`{name}` is no cursor")
    return cursor


def _check_ascending(cursors: list[str]) -> None:
    if cursors != sorted(set(cursors)):
        raise bad_reply("the entries are out of order")
