"""The rules by which one account's payments are signed and sent.

1. A request continues an earlier payment if that has its idempotency key. Without a key, it continues a keyless one with equal terms whose
   outcome no caller has received or is waiting for.
2. Otherwise it waits for the account's turn and finishes the last payment. So all earlier ones have lost or used their seq.
3. The next seq follows the last one in the journal. A higher one counts only if an account proof shows it.
4. The payment is in the journal before it leaves the process, and is always resent as the same bytes.
5. Only its verified receipt makes it paid, and only a seq proof makes it void. Nothing else that an endpoint says ends it.
6. An object may still refuse a final payment. So that payment stays open until the receipt of the object's reply is verified.
7. A new payment with a key is signed only after a search for that key (`search.py`). A void payment does not use up its key, so its request
   starts over: another device may have paid at another seq.

Several requests with keys follow these rules together, as a *run*: their payments get consecutive seqs, one search, one transaction and one
submission. A single payment is a run of one. An endpoint can name an old seq, which hides later payments from the search. Then a run of one
loses its seq, but the end of a longer one would be paid. So a longer one needs `Sender.is_current`. That may rest on an old receipt, because
a key determines its nonce. So the run also needs a recent account proof whose next seq is not above the run's first. Until then, payments go
one at a time.
"""

import contextlib
import functools
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TypeAlias

from .codec import Reader, Unproven
from .delivery import Delivery
from .endpoints import Endpoints, Wait, is_unproven
from .error import SmtError
from .evidence import Evidence, reply_to, verify_reply
from .journal import VOID, Entry, Store
from .key import Address, Signer, account_of, address_text, signature
from .network import Network
from .payment import Payment, Record, Terms
from .search import Search, nonce_of

#: The terms of some payments, by their idempotency keys. A request without a key is alone.
Requests: TypeAlias = Mapping[str | None, Terms]


@dataclass(frozen=True)
class Account:
    """An endpoint's word."""

    balance: int
    next_seq: int


async def account(endpoints: Endpoints, address: Address, next_seq: int) -> Account:
    """Makes one attempt to read an account in which the seqs below `next_seq` are used."""
    try:
        reply = await endpoints.ask("smt_getAccount", address=address)
        said = Account(reply.number("balance"), reply.number("next_seq"))
    except SmtError as error:
        if error.kind != "unknown_account":
            raise
        said = Account(0, 0)
    if said.next_seq < next_seq:
        raise SmtError(
            "not_yet", "this replica has not applied the wallet's last payment yet", True
        )
    return said


class Sender:
    """One account in one network. Its callers are `within` the wait that they pass."""

    def __init__(
        self, endpoints: Endpoints, network: Network, store: Store, signer: Signer, payer: bytes
    ) -> None:
        self.network, self.store, self.payer = network, store, payer
        self.address = address_text(account_of(payer), network.prefix)
        self.evidence = Evidence(endpoints, network, store, account_of(payer))
        self._endpoints, self._signer = endpoints, signer
        #: Whether a payment that this call has signed is final, and no seq has gone to another journal or become void since.
        self.is_current = False
        #: The journals of the networks that this one continues.
        self.ancestors: list[Store] = []

    async def prepare(
        self, requests: Requests, period: float, claims: contextlib.ExitStack, wait: Wait
    ) -> tuple[list[Entry], bool]:
        """Returns the existing payments of some requests and True, or else signs and stores one for the first, or for each if a run is safe.

        It claims a keyless one.
        """
        if earlier := await self._earlier(requests, claims):
            return earlier, True
        async with self._endpoints.session().lock(self.payer), self.store.turn(self.payer):
            while not (earlier := await self._earlier(requests, claims)):
                next_seq, nonces, found = await self._plan(requests, period, wait)
                last = await self.store.last(self.payer) if self.is_current else None
                self.is_current = (
                    last is not None
                    and last.record.seq + 1 == next_seq
                    and last.outcome not in (None, VOID)
                )
                if found:
                    # If this journal has lost a seq to such a payment, it has no place for it. A later call finds it by searching again.
                    await self.store.adopt(found)
                    return found, True
                is_run = (
                    self.is_current
                    and len(requests) > 1
                    and await self.evidence.is_recently_unused(next_seq)
                )
                entries = []
                for seq, (key, terms) in enumerate(
                    list(requests.items())[: None if is_run else 1], next_seq
                ):
                    record = Record(self.network.number, self.payer, seq, terms, nonces[key])
                    entries.append(
                        Entry(
                            record,
                            record.encode() + await signature(self._signer, self.payer, record.id),
                            key,
                        )
                    )
                    if key is None:
                        self.store.claim(record.id, claims)
                if await self.store.record(entries):
                    return entries, False
            return earlier, True

    async def check(self, requests: Requests, period: float, wait: Wait) -> None:
        """Fails as `prepare` would before it signs, but for any number of requests with keys. It signs nothing."""
        async with self._endpoints.session().lock(self.payer), self.store.turn(self.payer):
            known = {entry.idempotency_key for entry in await self._keyed(requests)}
            if new := {key: terms for key, terms in requests.items() if key not in known}:
                await self._plan(new, period, wait)

    async def unclaimed(
        self, claims: contextlib.ExitStack, terms: Terms | None = None
    ) -> list[Entry]:
        """Claims and returns the open payments that no live caller waits for; with `terms`, the first keyless one that has them."""
        ids = set()
        for entry in await self.store.open_payments(self.payer):
            if terms is None:
                if entry.idempotency_key is not None or self.store.claim(entry.record.id, claims):
                    ids.add(entry.record.id)
            elif (
                entry.idempotency_key is None
                and entry.record.terms == terms
                and self.store.claim(entry.record.id, claims)
            ):
                ids.add(entry.record.id)
                if await self._still_open(ids):
                    break
        return await self._still_open(ids)

    def delivery(self, entries: Sequence[Entry], ahead: Sequence[Entry] = ()) -> Delivery:
        return Delivery(self._endpoints, self.evidence, entries, ahead)

    async def reply(self, entry: Entry, payment: Payment, wait: Wait) -> Payment:
        """Waits for the object's reply to an entry's final payment, and stores it."""
        if stored := await self.store.reply(entry):
            try:
                return verify_reply(self.network, payment, stored)
            except Unproven as error:
                raise SmtError(
                    "store", f"the journal has a reply that does not verify: {error}"
                ) from None
        # The wait may be long, and later payments need not repeat what is proven.
        await self.store.settle([(entry, payment.receipt)])
        reply = await self._endpoints.repeat(
            lambda: reply_to(self._endpoints, self.network, payment), wait, is_unproven
        )
        await self.store.keep_reply(entry, reply.receipt)
        return reply

    async def _still_open(self, ids: set[bytes]) -> list[Entry]:
        """A payment may have been reported just before its claim was free."""
        return (
            [
                entry
                for entry in await self.store.open_payments(self.payer)
                if entry.record.id in ids
            ]
            if ids
            else []
        )

    async def _earlier(self, requests: Requests, claims: contextlib.ExitStack) -> list[Entry]:
        return (
            (await self.unclaimed(claims, requests[None]))[:1]
            if None in requests
            else await self._keyed(requests)
        )

    async def _keyed(self, requests: Requests) -> list[Entry]:
        """The payments that have the keys of some of the requests, except for void ones."""
        entries = await self.store.by_keys(self.payer, [key for key in requests if key is not None])
        await self.store.free_keys([entry for entry in entries if entry.outcome == VOID])
        return [
            _with_terms(entry, requests[entry.idempotency_key])
            for entry in entries
            if entry.outcome != VOID
        ]

    async def _plan(
        self, requests: Requests, period: float, wait: Wait
    ) -> tuple[int, dict[str | None, int], list[Entry]]:
        """Returns the next seq, the nonces, and the payments that other devices have made. The account must afford all the others."""
        said, found, amounts = await self._next(wait), [], []
        nonces = {
            key: secrets.randbits(64) if key is None else nonce_of(self.payer, key)
            for key in requests
        }
        await self._check_ancestors(requests, said.next_seq)
        search = Search(
            self._endpoints, self.network, self.store, self.evidence, self.payer, self.ancestors
        )
        searched = (
            await search.find(said.next_seq, nonces.values(), period, wait)
            if None not in requests and period > 0
            else {}
        )
        for key, terms in requests.items():
            if paid := searched.get(nonces[key]):
                found.append(
                    _with_terms(
                        Entry(Record.read(Reader(paid.signed)), paid.signed, key, paid.receipt),
                        terms,
                    )
                )
            else:
                amounts.append(terms.amount)
        count, amount, fees = len(amounts), sum(amounts), len(amounts) * self.network.fee
        if said.balance < amount + fees:
            needs = (
                f"the payment needs {amount} and a fee of"
                if count == 1
                else f"the {count} payments need {amount} and fees of"
            )
            raise SmtError(
                "insufficient_funds",
                f"the account has {said.balance}, {needs} {fees}; nothing was signed",
            )
        return said.next_seq, nonces, found

    async def _check_ancestors(self, requests: Requests, next_seq: int) -> None:
        """Refuses a request that was signed before a restart of the network, unless its seq was still free then."""
        for old in self.ancestors:
            entries = await old.by_keys(self.payer, [key for key in requests if key is not None])
            if None in requests:
                keyless = [
                    entry
                    for entry in await old.open_payments(self.payer)
                    if entry.idempotency_key is None
                ]
                entries += [entry for entry in keyless if entry.record.terms == requests[None]]
            for entry in entries:
                seq = entry.record.seq
                if (
                    entry.outcome == VOID
                    or next_seq <= seq
                    or await self.store.paid_before(self.payer, seq + 1, 1)
                ):
                    continue
                advice = f"Use another idempotency key than {entry.idempotency_key!r} for another payment"
                if entry.idempotency_key is None:
                    await old.close(entry)
                    advice = "Repeating the request makes a second payment"
                message = (
                    f"this request was signed as payment {entry.record.id.hex()} before the network's restart, and its seq {seq} is used. "
                    f"So it may be paid. The restart's report and the old network's archive show whether it is. {advice}; nothing was signed"
                )
                raise SmtError("signed_before_restart", message)

    async def _next(self, wait: Wait) -> Account:
        """Returns the account once its next seq is explained."""
        last = await self.store.last(self.payer)
        if last and last.outcome is None:
            wait.explain = functools.partial(_in_the_way, last)
            delivery = self.delivery([last], await self.store.unsettled(self.payer))
            await self._endpoints.repeat(lambda: self._clear(delivery, last), wait, is_unproven)
            await self.store.settle(delivery.outcomes())
            wait.explain = None
        proven = last.record.seq + 1 if last else 0

        async def attempt() -> Account:
            nonlocal proven
            said = await account(self._endpoints, self.address, proven)
            if said.next_seq > proven:
                proven = max(proven, await self.evidence.next_seq())
            # If the key was just used elsewhere, the proof takes an epoch.
            if said.next_seq != proven:
                raise SmtError(
                    "not_yet",
                    f"the endpoint says that the next seq is {said.next_seq}, but can prove only {proven}",
                    True,
                )
            return said

        return await self._endpoints.repeat(attempt, wait, is_unproven)

    async def _clear(self, delivery: Delivery, last: Entry) -> None:
        """Makes one attempt to get the last payment out of the way of a new one."""
        try:
            await delivery.attempt()
        except SmtError as error:
            # Nodes forget what has taken an old seq. Such a payment stays open, but cannot be applied any more.
            if error.kind != "pruned" or await self.evidence.next_seq() <= last.record.seq:
                raise


def _with_terms(entry: Entry, terms: Terms) -> Entry:
    """Passes the payment of an idempotency key, unless it has other terms."""
    if entry.record.terms != terms:
        details = {"id": entry.record.id.hex(), "idempotency_key": entry.idempotency_key or ""}
        raise SmtError(
            "idempotency_mismatch",
            "the idempotency key names a payment with other terms",
            False,
            details,
        )
    return entry


def _in_the_way(earlier: Entry, cause: SmtError) -> SmtError:
    id = earlier.record.id.hex()
    advice = "A signed payment cannot be withdrawn: if the account cannot afford that one, pay in what is missing"
    message = f"nothing was signed, because the earlier payment {id} is not finished: {cause.message}. {advice}"
    return SmtError(cause.kind, message, cause.retryable, {"earlier_id": id})
