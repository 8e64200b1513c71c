"""The payments of an account: all of them as the endpoint lists them, and the incoming ones with verified receipts."""

import asyncio
import dataclasses
import re
from collections.abc import AsyncGenerator
from dataclasses import dataclass

from . import evidence
from .endpoints import Endpoints, Retry, Wait, is_closed
from .error import SmtError, bad_reply, invalid
from .key import Address, address_bytes, address_text, is_object, split_address
from .network import Network
from .payment import Payment, Refusal
from .reply import Reply

POLL_SECONDS = 0.5
PAGE_ENTRIES_MAX = 100
#: `incoming` believes a definite error once it has come so often in a row, and from every endpoint.
REFUSALS_MIN = 3
#: The receipt of an object's payment comes an epoch or two after its entry. After so many polls, the endpoint counts as failed.
UNCERTIFIED_POLLS_MAX = 20
_CURSOR = re.compile("[0-9a-f]{0,256}")


@dataclass(frozen=True)
class HistoryEntry:
    """A payment to or from an account, according to the endpoint. Nothing of it is verified."""

    id: str
    #: `in` or `out`.
    direction: str
    counterparty: Address
    amount: int
    #: What the account has paid beside the amount.
    fee: int
    memo: bytes
    seq: int
    stage: str
    epoch: int | None
    #: It is no payment, but the fees that this account has collected in an epoch.
    collected: bool
    #: It is an object's reply, which returns money.
    returned: bool
    cursor: str
    #: Why the object has returned it.
    refusal: Refusal | None = None


async def history(
    endpoints: Endpoints, address: Address, timeout: float | None
) -> AsyncGenerator[HistoryEntry, None]:
    """Yields the entries, newest first. `timeout` is for each page."""
    place: dict[str, str] = {}
    oldest: str | None = None

    def read(reply: Reply) -> tuple[list[HistoryEntry], str | None]:
        entries = _entries(reply)
        _check_ascending(
            [entry.cursor for entry in reversed(entries)] + ([oldest] if oldest else [])
        )
        following = _cursor(reply, "next") if reply.has("next") else None
        if following is not None and not entries and following >= place.get("before", "g"):
            raise bad_reply("the history does not advance")
        return entries, following

    while True:
        async with endpoints.within(Wait(timeout)) as wait:
            entries, following = await endpoints.insist(
                read, wait, "smt_getAccountHistory", address=address, **place
            )
        for entry in entries:
            oldest = entry.cursor
            yield entry
        if following is None:
            return
        place = {"before": following}


def check_cursor(after: str | None) -> str:
    if after is not None and not (isinstance(after, str) and _CURSOR.fullmatch(after)):
        raise invalid("`after` is the `cursor` of a payment, or None to begin with the oldest")
    return after or ""


async def incoming(
    endpoints: Endpoints, address: Address, after: str
) -> AsyncGenerator[Payment | SmtError, None]:
    """Yields the payments to an account, oldest first and for ever. After an error it asks again from the last entry that it has passed."""
    network = await _network(endpoints)
    address = address_text(address_bytes(address, network.prefix), network.prefix)
    retry, refusals = Retry(endpoints), 0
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
                yield dataclasses.replace(payment, cursor=entry.cursor)
                after, retry, refusals = entry.cursor, Retry(endpoints), 0
            after, retry, refusals = following, Retry(endpoints), 0
            await asyncio.sleep(0 if entries else POLL_SECONDS)
        except SmtError as error:
            if is_closed(error):
                raise
            # The payer's shard may not know a payment yet, or the endpoint has made it up.
            refusals += not error.retryable and error.kind != "unknown_transaction"
            if refusals >= max(REFUSALS_MIN, len(endpoints.urls)):
                refusals = 0
                yield _explained(error)
            await retry.rest(error)


async def _network(endpoints: Endpoints) -> Network:
    async with endpoints.within(Wait(float("inf"))) as wait:
        return await endpoints.network(wait)


def _explained(error: SmtError) -> SmtError:
    if error.kind != "pruned":
        return error
    advice = "Use a node with a longer history, or start again without `after` and skip the ids that you know"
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
