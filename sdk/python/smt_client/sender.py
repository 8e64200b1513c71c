"""The rules by which one account's payments are signed and sent.

1. A request continues an earlier payment if that has its idempotency key. Without a key, it continues a keyless one with equal terms whose
   outcome no caller has received or is waiting for.
2. Otherwise it waits for the account's turn and finishes the last payment. So all payments but the last have lost or used their seq.
3. The next seq follows the last one in the journal. A higher one counts only if an account proof shows it.
4. The payment is in the journal before it leaves the process, and is always resent as the same bytes.
5. Only its verified receipt makes it paid, and only a seq proof makes it void. Nothing else that an endpoint says ends it.
6. An object may still refuse a final payment. So that payment stays open until the receipt of the object's reply is verified.
7. A new payment with a key is signed only after a search for that key (`search.py`). A void payment does not use up its key, so its request
   starts over: another device may have paid at another seq.
"""

import contextlib
import functools
import secrets
from dataclasses import dataclass

from .codec import Reader, Unproven
from .endpoints import Endpoints, Wait, is_unproven
from .error import SmtError
from .evidence import Evidence, reply_to, verify_reply
from .journal import VOID, Entry, Store
from .key import Address, Signer, account_of, address_text, signature
from .network import Network
from .payment import Payment, Record, Terms
from .reply import unhex
from .search import Search, nonce_of

#: These errors claim that a payment's seq is taken, perhaps by the payment itself.
TAKEN = {"pruned", "seq_conflict", "seq_used", "void"}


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
        raise SmtError("not_yet", "this replica has not applied the wallet's last payment yet", True)
    return said


class Sender:
    """One account in one network. Its callers are `within` the wait that they pass."""

    def __init__(self, endpoints: Endpoints, network: Network, store: Store, signer: Signer, payer: bytes) -> None:
        self.network, self.store, self.payer = network, store, payer
        self.address = address_text(account_of(payer), network.prefix)
        self.evidence = Evidence(endpoints, network, store, account_of(payer))
        self._endpoints, self._signer = endpoints, signer

    async def prepare(self, terms: Terms, key: str | None, period: float, claims: contextlib.ExitStack, wait: Wait) -> tuple[Entry, bool]:
        """Returns the stored payment for a request, and whether an earlier call has signed it. A keyless one is claimed."""
        if earlier := await self._earlier(terms, key, claims):
            return earlier, True
        async with self._endpoints.session().lock(self.payer), self.store.turn(self.payer):
            while not (earlier := await self._earlier(terms, key, claims)):
                said = await self._next(wait)
                nonce = secrets.randbits(64) if key is None else nonce_of(self.payer, key)
                search = Search(self._endpoints, self.network, self.store, self.evidence, self.payer)
                if key is not None and period > 0 and (found := await search.find(said.next_seq, nonce, period, wait)):
                    entry = _with_terms(Entry(Record.read(Reader(found.signed)), found.signed, key, found.receipt), terms)
                    # If this journal has lost that seq to the payment, it has no place for it. A later call finds it by searching again.
                    await self.store.record(entry)
                    return entry, True
                if said.balance < terms.amount + self.network.fee:
                    needs = f"the payment needs {terms.amount} and a fee of {self.network.fee}"
                    raise SmtError("insufficient_funds", f"the account has {said.balance}, {needs}; nothing was signed")
                record = Record(self.network.number, self.payer, said.next_seq, terms, nonce)
                entry = Entry(record, record.encode() + await signature(self._signer, self.payer, record.id), key)
                if key is None:
                    self.store.claim(record.id, claims)
                if await self.store.record(entry):
                    return entry, False
            return earlier, True

    async def unclaimed(self, claims: contextlib.ExitStack, terms: Terms | None = None) -> list[Entry]:
        """Claims and returns the open payments that no live caller waits for; with `terms`, the first keyless one that has them."""
        ids = set()
        for entry in await self.store.open_payments(self.payer):
            if terms is None:
                if entry.idempotency_key is not None or self.store.claim(entry.record.id, claims):
                    ids.add(entry.record.id)
            elif entry.idempotency_key is None and entry.record.terms == terms and self.store.claim(entry.record.id, claims):
                ids.add(entry.record.id)
                if await self._still_open(ids):
                    break
        return await self._still_open(ids)

    async def outcome(self, entry: Entry, wait: Wait) -> bytes:
        """Sends a payment until there is a proof of its outcome. Returns its receipt, or `VOID`."""
        if entry.outcome is not None:
            return entry.outcome
        return await self._endpoints.repeat(lambda: self._submit(entry), wait, lambda error: error.kind != "store" or error.from_node)

    async def reply(self, entry: Entry, payment: Payment, wait: Wait) -> Payment:
        """Waits for the object's reply to an entry's final payment, and stores it."""
        if stored := await self.store.reply(entry):
            try:
                return verify_reply(self.network, payment, stored)
            except Unproven as error:
                raise SmtError("store", f"the journal has a reply that does not verify: {error}") from None
        # The wait may be long, and later payments need not repeat what is proven.
        await self.store.settle(entry, payment.receipt)
        reply = await self._endpoints.repeat(lambda: reply_to(self._endpoints, self.network, payment), wait, is_unproven)
        await self.store.keep_reply(entry, reply.receipt)
        return reply

    async def _still_open(self, ids: set[bytes]) -> list[Entry]:
        """A payment may have been reported just before its claim was free."""
        return [entry for entry in await self.store.open_payments(self.payer) if entry.record.id in ids] if ids else []

    async def _earlier(self, terms: Terms, key: str | None, claims: contextlib.ExitStack) -> Entry | None:
        if key is None:
            return next(iter(await self.unclaimed(claims, terms)), None)
        entry = await self.store.by_key(self.payer, key)
        if entry and entry.outcome == VOID:
            await self.store.free_key(entry)
            return None
        return entry and _with_terms(entry, terms)

    async def _next(self, wait: Wait) -> Account:
        """Returns the account once its next seq is explained."""
        last = await self.store.last(self.payer)
        if last and last.outcome is None:
            wait.explain = functools.partial(_in_the_way, last)
            await self._endpoints.repeat(lambda: self._clear(last), wait, is_unproven)
            wait.explain = None
        proven = last.record.seq + 1 if last else 0

        async def attempt() -> Account:
            nonlocal proven
            said = await account(self._endpoints, self.address, proven)
            if said.next_seq > proven:
                proven = max(proven, await self.evidence.next_seq())
            # If the key was just used elsewhere, the proof takes an epoch.
            if said.next_seq != proven:
                raise SmtError("not_yet", f"the endpoint says that the next seq is {said.next_seq}, but can prove only {proven}", True)
            return said

        return await self._endpoints.repeat(attempt, wait, is_unproven)

    async def _clear(self, last: Entry) -> None:
        """Makes one attempt to get the last payment out of the way of a new one."""
        try:
            outcome = await self._submit(last)
        except SmtError as error:
            # Nodes forget what has taken an old seq. Such a payment stays open, but cannot be applied any more.
            if error.kind == "pruned" and await self.evidence.next_seq() > last.record.seq:
                return
            raise
        await self.store.settle(last, outcome)

    async def _submit(self, entry: Entry) -> bytes:
        try:
            reply = await self._endpoints.ask("smt_submitTransaction", payment=entry.signed.hex(), wait="final")
            if reply.text("stage") == "void":
                raise SmtError("void", "the endpoint says that the payment is void", from_node=True)
        except SmtError as error:
            if error.kind in TAKEN and (outcome := await self._judge(entry.record, error)) is not None:
                return outcome
            raise
        return (await self.evidence.receipt(entry.record.id, reply)).receipt

    async def _judge(self, record: Record, claim: SmtError) -> bytes | None:
        """Looks for a proof of what has become of a payment whose seq is said to be taken."""
        with contextlib.suppress(SmtError):
            return (await self.evidence.receipt(record.id)).receipt
        rival = unhex(claim.details.get("used_by", ""))
        for known in filter(None, [record.id, rival]):
            with contextlib.suppress(SmtError):
                # If it is our own id, the receipt will follow.
                return None if await self.evidence.consumer(record.seq, known.hex()) == record.id else VOID
        return None


def _with_terms(entry: Entry, terms: Terms) -> Entry:
    """Passes the payment of an idempotency key, unless it has other terms."""
    if entry.record.terms != terms:
        details = {"id": entry.record.id.hex(), "idempotency_key": entry.idempotency_key or ""}
        raise SmtError("idempotency_mismatch", "the idempotency key names a payment with other terms", False, details)
    return entry


def _in_the_way(earlier: Entry, cause: SmtError) -> SmtError:
    id = earlier.record.id.hex()
    advice = "A signed payment cannot be withdrawn: if the account cannot afford that one, pay in what is missing"
    message = f"nothing was signed, because the earlier payment {id} is not finished: {cause.message}. {advice}"
    return SmtError(cause.kind, message, cause.retryable, {"earlier_id": id})
