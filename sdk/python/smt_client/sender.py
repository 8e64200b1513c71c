"""Decides when a wallet signs a payment, and with which seq, so that nothing is paid twice.

`wallet.py` creates a `Sender` for each call of a method such as `pay`.

Terms:

- A *request* asks for one payment. Its *terms* are the payee, the amount and the memo. Its *key* is
  its idempotency key, which is optional.
- An `Entry` is a signed payment in the journal, which is `store` in the code.
- A payment's *outcome* is either paid, or *void* if its seq was used without it.
- A payment is *open* until a caller has received its outcome.
- A *claim* is a lock on a keyless payment. It shows that a running caller is waiting for it.

Rules:

1. A request with a key resumes the payment that has this key. A keyless request may be a retry
   after a crash, so it resumes an open, unclaimed, keyless payment with equal terms.
2. If there is nothing to resume, we take the account's lock and finish the journal's last payment.
   After that, all earlier seqs are used.
3. The next seq follows the journal's last one. We accept a higher seq from an endpoint only with an
   account proof, a Merkle proof of the account under a certified header.
4. A payment is stored in the journal before it leaves the process, and is always resent as the same
   bytes.
5. A payment is paid only with a verified receipt, and void only with a proof of how its seq was
   used. No other statement of an endpoint settles it.
6. An object can still refuse a final payment. So a payment to an object stays open until the
   receipt of the object's reply is verified.
7. Before we sign a payment with a key, `search.py` checks whether another device has used that key.
   A void payment does not use up its key. Its request starts over, search included, because another
   device may have paid the key at another seq.

Several requests with keys can follow these rules together, as a *run*. Their payments get
consecutive seqs, and share one search, one journal write and one submission.

A run has an extra risk. An endpoint can report an outdated next seq, so that the search misses the
account's latest payments. For a single payment that is harmless, because its seq is already used
and it becomes void. But the last payments of a run would get unused seqs and be paid, even if
another device has already paid their keys. So we sign one payment at a time until both of these
hold:

- `Sender.is_current`: a payment that this call has signed is final, and the journal has paid the
  seq just before the run.
- A recent account proof shows that the run's first seq is unused.

The first condition is not enough. A key determines its payment's nonce, so we may have signed the
very payment that another device made long ago, and received its old receipt.

`Endpoints.repeat` retries an attempt, with backoff and failover. With `is_retryable_or_unproven`,
it also retries after every error that an endpoint reports, so that a liar cannot make us give up.
"""

import contextlib
import functools
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TypeAlias

from .codec import Reader, Unproven
from .delivery import Delivery
from .endpoints import Endpoints, Deadline, is_retryable_or_unproven
from .error import SmtError
from .evidence import Evidence, reply_to, verify_reply
from .journal import VOID, Entry, Store
from .key import Address, Signer, account_of, address_text, signature
from .network import Network
from .payment import Payment, Record, Terms
from .search import Search, nonce_of

#: The terms of the requested payments, by idempotency key. A keyless request has the key None, and
#: is then the only element.
Requests: TypeAlias = Mapping[str | None, Terms]


@dataclass(frozen=True)
class Account:
    """An account's state as an endpoint reports it, unverified."""

    balance: int
    next_seq: int


async def account(endpoints: Endpoints, address: Address, next_seq: int) -> Account:
    """Fetches an account, in one attempt. An unknown account counts as empty.

    The caller knows that the seqs below `next_seq` are used. If the replica has not applied them
    all, this raises the retryable error `not_yet`.
    """
    try:
        reply = await endpoints.ask("smt_getAccount", address=address)
        reported = Account(reply.number("balance"), reply.number("next_seq"))
    except SmtError as error:
        if error.kind != "unknown_account":
            raise
        reported = Account(0, 0)
    if reported.next_seq < next_seq:
        raise SmtError(
            "not_yet", "this replica has not applied the wallet's last payment yet", True
        )
    return reported


class Sender:
    """Signs and resumes the payments of the account with the public key `payer`.

    A caller that passes a deadline to a method must enforce it with `Endpoints.within`.
    """

    def __init__(
        self, endpoints: Endpoints, network: Network, store: Store, signer: Signer, payer: bytes
    ) -> None:
        self.network, self.store, self.payer = network, store, payer
        self.address = address_text(account_of(payer), network.prefix)
        self.evidence = Evidence(endpoints, network, store, account_of(payer))
        self._endpoints, self._signer = endpoints, signer
        #: Whether the journal appears to be up to date with the account. That is so if a payment
        #: that this call signed is final, and no seq has since gone to another device or become
        #: void. The wallet sets it once it has the outcomes.
        self.is_current = False
        #: If the network was restarted with a new genesis, the journals for the earlier networks.
        self.ancestors: list[Store] = []

    async def prepare(
        self, requests: Requests, period: float, claims: contextlib.ExitStack, deadline: Deadline
    ) -> tuple[list[Entry], bool]:
        """Returns the payments to send next for `requests`, and whether they existed already.

        If some requests have payments, in the journal or from another device, it returns those with
        True. Otherwise it signs and stores new payments, and returns them with False: one for each
        request if a run is safe, or else only one for the first request.

        `period` is how many seconds back to search for keys. A keyless payment stays claimed until
        `claims` is closed.
        """
        if earlier := await self._earlier(requests, claims):
            return earlier, True
        # The first lock queues this connection's tasks in order. The second excludes all other
        # users of the journal, including other processes.
        async with self._endpoints.session().lock(self.payer), self.store.lock_account(self.payer):
            while not (earlier := await self._earlier(requests, claims)):
                next_seq, nonces, found = await self._plan(requests, period, deadline)
                last = await self.store.last(self.payer) if self.is_current else None
                self.is_current = (
                    last is not None
                    and last.record.seq + 1 == next_seq
                    and last.outcome not in (None, VOID)
                )
                if found:
                    # Copy the other devices' payments into the journal. It cannot store one at a
                    # seq where it has a void payment of its own. A later call then finds that
                    # payment by searching again.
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
                # `record` stores nothing if a seq or a key is already taken. We then start over.
                if await self.store.record(entries):
                    return entries, False
            return earlier, True

    async def check(self, requests: Requests, period: float, deadline: Deadline) -> None:
        """Makes the checks that `prepare` makes before it signs, but signs nothing.

        It accepts any number of requests with keys, so a long list can be checked before its first
        run.
        """
        async with self._endpoints.session().lock(self.payer), self.store.lock_account(self.payer):
            known = {entry.idempotency_key for entry in await self._keyed(requests)}
            if new := {key: terms for key, terms in requests.items() if key not in known}:
                await self._plan(new, period, deadline)

    async def unclaimed(
        self, claims: contextlib.ExitStack, terms: Terms | None = None
    ) -> list[Entry]:
        """Returns open payments for this caller to resume, and claims the keyless ones.

        Keyless payments that another caller has claimed are skipped. With `terms`, it returns only
        the first keyless payment that has these terms.
        """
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
        """Returns a `Delivery`, which submits `entries` along with the earlier payments `ahead`."""
        return Delivery(self._endpoints, self.evidence, entries, ahead)

    async def reply(self, entry: Entry, payment: Payment, deadline: Deadline) -> Payment:
        """Returns an object's verified reply, its answer or refusal, to a final payment.

        Unless the journal has the reply, this waits for it and stores it.
        """
        if stored := await self.store.reply(entry):
            try:
                return verify_reply(self.network, payment, stored)
            except Unproven as error:
                raise SmtError(
                    "store", f"the journal has a reply that does not verify: {error}"
                ) from None
        # Store the payment's receipt first. The reply can take long, and meanwhile later payments
        # should not have to prove this payment's outcome again.
        await self.store.settle([(entry, payment.receipt)])
        reply = await self._endpoints.repeat(
            lambda: reply_to(self._endpoints, self.network, payment),
            deadline,
            is_retryable_or_unproven,
        )
        await self.store.keep_reply(entry, reply.receipt)
        return reply

    async def _still_open(self, ids: set[bytes]) -> list[Entry]:
        """Rereads the journal, and returns the payments among `ids` that are still open.

        Another caller may have finished a payment and released its claim just before we claimed it.
        """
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
        """Returns the journal's payments that the requests resume under rule 1."""
        return (
            (await self.unclaimed(claims, requests[None]))[:1]
            if None in requests
            else await self._keyed(requests)
        )

    async def _keyed(self, requests: Requests) -> list[Entry]:
        """Returns the journal's payments that have the key of one of the requests.

        Void payments are left out, and their keys are freed. Raises `idempotency_mismatch` if a
        payment has other terms than its request.
        """
        entries = await self.store.by_keys(self.payer, [key for key in requests if key is not None])
        await self.store.free_keys([entry for entry in entries if entry.outcome == VOID])
        return [
            _check_terms(entry, requests[entry.idempotency_key])
            for entry in entries
            if entry.outcome != VOID
        ]

    async def _plan(
        self, requests: Requests, period: float, deadline: Deadline
    ) -> tuple[int, dict[str | None, int], list[Entry]]:
        """Prepares for signing, while the caller holds the account's lock.

        Returns the next seq, each request's nonce, and the payments that other devices have already
        made for some of the requests. Raises `insufficient_funds` unless the account can afford the
        remaining requests.
        """
        reported, found, amounts = await self._sync_account(deadline), [], []
        nonces = {
            key: secrets.randbits(64) if key is None else nonce_of(self.payer, key)
            for key in requests
        }
        await self._check_ancestors(requests, reported.next_seq)
        search = Search(
            self._endpoints, self.network, self.store, self.evidence, self.payer, self.ancestors
        )
        searched = (
            await search.find(reported.next_seq, nonces.values(), period, deadline)
            if None not in requests and period > 0
            else {}
        )
        for key, terms in requests.items():
            if paid := searched.get(nonces[key]):
                found.append(
                    _check_terms(
                        Entry(Record.read(Reader(paid.signed)), paid.signed, key, paid.receipt),
                        terms,
                    )
                )
            else:
                amounts.append(terms.amount)
        count, amount, fees = len(amounts), sum(amounts), len(amounts) * self.network.fee
        if reported.balance < amount + fees:
            needs = (
                f"the payment needs {amount} and a fee of"
                if count == 1
                else f"the {count} payments need {amount} and fees of"
            )
            raise SmtError(
                "insufficient_funds",
                f"the account has {reported.balance}, {needs} {fees}; nothing was signed",
            )
        return reported.next_seq, nonces, found

    async def _check_ancestors(self, requests: Requests, next_seq: int) -> None:
        """Raises `signed_before_restart` if a request may have been paid on an earlier network.

        A payment in an earlier network's journal is certainly unpaid if it is void, if its seq is
        still unused, or if this network's journal has paid that seq. A keyless request is refused
        only once, so that the user can still make an equal payment on purpose.
        """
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
                # `paid_before(payer, seq + 1, 1)` returns the receipt of `seq`, if there is one.
                is_certainly_unpaid = (
                    entry.outcome == VOID
                    or next_seq <= seq
                    or await self.store.paid_before(self.payer, seq + 1, 1)
                )
                if is_certainly_unpaid:
                    continue
                advice = (
                    f"Use another idempotency key than {entry.idempotency_key!r} for another "
                    "payment"
                )
                if entry.idempotency_key is None:
                    # The payment is no longer open after this, so a repeated request passes.
                    await old.close(entry)
                    advice = "Repeating the request makes a second payment"
                known = (
                    "It was paid on the old network, and this wallet has its receipt. If it was "
                    "among the last payments, the restart's report shows whether it counts"
                    if entry.outcome is not None
                    else "So it may be paid. The restart's report and the old network's archive "
                    "show whether it is"
                )
                message = (
                    f"this request was signed as payment {entry.record.id.hex()} before the "
                    f"network's restart, and its seq {seq} is used. {known}. "
                    f"{advice}; nothing was signed"
                )
                raise SmtError("signed_before_restart", message)

    async def _sync_account(self, deadline: Deadline) -> Account:
        """Finishes the journal's last payment, and then fetches the account (rules 2 and 3).

        The result's next seq either follows the journal's last seq, or is backed by an account
        proof.
        """
        last = await self.store.last(self.payer)
        if last and last.outcome is None:
            # If the deadline passes, `explain` rewrites the timeout error.
            deadline.explain = functools.partial(_blocked_error, last)
            # Resubmit the earlier payments that may be pending too, because they block `last`.
            delivery = self.delivery([last], await self.store.unsettled(self.payer))
            await self._endpoints.repeat(
                lambda: self._finish_last(delivery, last), deadline, is_retryable_or_unproven
            )
            # Store the proven outcomes. The payments stay open until a caller receives them.
            await self.store.settle(delivery.outcomes())
            deadline.explain = None
        proven = last.record.seq + 1 if last else 0

        async def attempt() -> Account:
            """Fetches the account, and fails with a retryable error if its next seq is unproven."""
            nonlocal proven
            reported = await account(self._endpoints, self.address, proven)
            if reported.next_seq > proven:
                # Fetch and verify an account proof (rule 3).
                proven = max(proven, await self.evidence.next_seq())
            # If another device has just paid from this account, the proof lags by an epoch.
            if reported.next_seq != proven:
                raise SmtError(
                    "not_yet",
                    f"the endpoint says that the next seq is {reported.next_seq}, but can prove "
                    f"only {proven}",
                    True,
                )
            return reported

        return await self._endpoints.repeat(attempt, deadline, is_retryable_or_unproven)

    async def _finish_last(self, delivery: Delivery, last: Entry) -> None:
        """Makes one attempt to finish the journal's last payment, which blocks new ones."""
        try:
            # Submit the payments once. This raises an error unless `last` gets a proven outcome.
            await delivery.attempt()
        except SmtError as error:
            # Nodes eventually prune the record of which payment used a seq. A proof that the seq is
            # used is then enough: our payment stays open, but can no longer be applied.
            if error.kind != "pruned" or await self.evidence.next_seq() <= last.record.seq:
                raise


def _check_terms(entry: Entry, terms: Terms) -> Entry:
    """Returns `entry`, which was found by a request's key, if it has the request's `terms`."""
    if entry.record.terms != terms:
        details = {"id": entry.record.id.hex(), "idempotency_key": entry.idempotency_key or ""}
        raise SmtError(
            "idempotency_mismatch",
            "the idempotency key names a payment with other terms",
            False,
            details,
        )
    return entry


def _blocked_error(earlier: Entry, cause: SmtError) -> SmtError:
    """Rewrites a timeout error to explain that the unfinished payment `earlier` blocks a new
    one.
    """
    id = earlier.record.id.hex()
    advice = (
        "A signed payment cannot be withdrawn: if the account cannot afford that one, pay in "
        "what is missing"
    )
    message = (
        f"nothing was signed, because the earlier payment {id} is not finished: {cause.message}. "
        f"{advice}"
    )
    return SmtError(cause.kind, message, cause.retryable, {"earlier_id": id})
