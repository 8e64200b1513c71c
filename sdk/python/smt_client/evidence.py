"""Fetches receipts and proofs from an endpoint, and verifies them against the shard's committee.

Wallets and the stream of incoming payments use this module, so that they need not trust the
endpoint. A proof that does not verify raises the retryable error `bad_reply`. Each function makes
only one attempt, and leaves retries to its caller.

An object responds to each payment that it receives with exactly one *reply*: a credit back to the
payer that carries the object's answer or refusal. A reply is represented as a `Payment` too.

The class `Reply` is unrelated: it wraps an endpoint's JSON response. `need` raises `Unproven`
unless its condition holds. A shard's *succession* is its verified chain of committees. Its method
`follow` verifies and adds hand-overs, and `check_header` verifies a header's signatures.
"""

import asyncio
import contextlib
import time
from collections.abc import Iterator

from . import history_receipt, proofs
from .codec import Reader, Unproven, need
from .committee import HAND_OVERS_MAX, HandOver, Header
from .endpoints import Endpoints
from .error import SmtError, bad_reply
from .journal import Entry, Store
from .key import Address, address_bytes, address_text, digest
from .network import Network
from .payment import Payment
from .reply import Reply, unhex

#: How long a node waits for an object's reply in one request. After that, we try the next endpoint.
_OUTCOME_WAIT_MS = 8000
#: `is_recently_unused` accepts a proof up to this age, plus the length of two epochs.
_PROOF_AGE_SECONDS_MAX = 60
#: How long `is_recently_unused` waits for its proof. It equals the time for which a node delays the
#: proof while it is executing a cut.
_PROOF_WAIT_SECONDS_MAX = 2


async def receipt(endpoints: Endpoints, network: Network, id: str) -> Payment:
    """Fetches and verifies the receipt of the signed payment `id`, and returns the payment."""
    encoded = (await endpoints.ask("smt_getReceipt", id=id)).hex("receipt")
    try:
        payment = network.verify_receipt(encoded)
    except SmtError as error:
        raise bad_reply(error.message) from None
    # `signed` is empty if the receipt proves a credit instead of a signed payment.
    if payment.id != id or not payment.signed:
        raise bad_reply("the receipt is for another payment")
    return payment


async def object_payment(
    endpoints: Endpoints, network: Network, id: str, payee: Address
) -> Payment:
    """Fetches and verifies the history receipt of a payment that an object has made to `payee`.

    The receipt exists once the payment has arrived in the payee's shard. Replies and collected fees
    are credits too, but are rejected here.
    """
    encoded = (await endpoints.ask("smt_getHistoryReceipt", id=id, address=payee)).hex("receipt")
    with _from_endpoint():
        # The last argument requires that the receipt comes from the payee's shard.
        payment = history_receipt.verify(network, encoded, address_bytes(payee, network.prefix))
        need(payment.id == id, "it is for another payment")
        # A credit of collected fees has the same account as payer and payee.
        need(
            payment.answer is None and payment.refusal is None and payment.payer != payee,
            "it is of a reply or of fees",
        )
    return payment


async def reply_to(endpoints: Endpoints, network: Network, payment: Payment) -> Payment:
    """Fetches and verifies an object's reply to `payment`.

    It uses only the receipt in the response, because the other fields repeat the same facts without
    proof.
    """
    encoded = (
        await endpoints.ask(
            "smt_getOutcome", id=payment.id, object=payment.payee, timeout_ms=_OUTCOME_WAIT_MS
        )
    ).hex("receipt")
    with _from_endpoint():
        # Refuse a header from a committee that has closed. Its keys may have leaked, and a forged
        # refusal would make the user pay again.
        return verify_reply(network, payment, encoded, refuse_closed=True)


def verify_reply(
    network: Network, payment: Payment, receipt: bytes, *, refuse_closed: bool = False
) -> Payment:
    """Returns the object's reply to `payment` that `receipt` proves, or raises `Unproven`."""
    # The receipt must come from the object's shard.
    reply = history_receipt.verify(
        network, receipt, address_bytes(payment.payee, network.prefix), refuse_closed=refuse_closed
    )
    # A reply's id is derived from the id of the payment that it answers.
    id = digest("smt 2026-12-22 object payment", bytes.fromhex(payment.id)).hex()
    is_reply = reply.answer is not None or reply.refusal is not None
    need(
        is_reply and (reply.id, reply.payer, reply.payee) == (id, payment.payee, payment.payer),
        "it is the outcome of another payment",
    )
    return reply


class Evidence:
    """Fetches and verifies proofs about one account.

    Hand-overs that it learns are saved in `store`, the wallet's journal. So even after a restart,
    the wallet knows which committees have closed, and distrusts their possibly leaked keys.
    """

    def __init__(
        self, endpoints: Endpoints, network: Network, store: Store, account: bytes
    ) -> None:
        self._endpoints, self._network, self._store, self._account = (
            endpoints,
            network,
            store,
            account,
        )
        self._shard = network.shard_of(account)
        self._succession = network.succession(self._shard)
        #: How many hand-overs the journal is known to have.
        self._stored = 0

    async def recall(self) -> None:
        """Loads and verifies the hand-overs that the journal has for the account's shard."""
        stored = await self._store.hand_overs(self._shard)
        try:
            self._succession.follow([_hand_over(encoding) for encoding in stored])
        except Unproven as error:
            raise SmtError(
                "store", f"the journal has a hand-over that does not verify: {error}"
            ) from None
        self._stored = len(stored)

    async def receipt(self, entry: Entry, reply: Reply | None = None) -> Payment:
        """Verifies the receipt of `entry`, a payment from the journal, and returns the payment.

        The receipt is fetched unless the endpoint's response `reply` already contains it.
        """
        if reply is None or not reply.has("receipt"):
            reply = await self._endpoints.ask("smt_getReceipt", id=entry.record.id.hex())
        with _from_endpoint():
            # `verify_own` also checks that the receipt is for exactly this payment.
            payment = self._network.verify_own(reply.hex("receipt"), entry.signed)
        await self._save_hand_overs()
        return payment

    async def next_seq(self) -> int:
        """Returns the account's next seq in a certified state.

        That state may be old, so the current next seq can be higher, but never lower.
        """
        return (await self._account_proof())[1]

    async def check_balance(self, amount: int, used: int) -> None:
        """Requires a proof that the account had `amount` after it had used all seqs below `used`.

        A proof lags by an epoch, so the error is retryable.
        """
        balance, next_seq, _ = await self._account_proof()
        if balance < amount or next_seq < used:
            raise SmtError("not_yet", f"no proof confirms the balance of {amount}", True)

    async def is_recently_unused(self, seq: int) -> bool:
        """Returns whether the endpoint proves that `seq` was unused a short time ago.

        The proof's age is measured by this device's clock. A wallet checks this before it signs
        several payments at once.
        """
        try:
            async with asyncio.timeout(_PROOF_WAIT_SECONDS_MAX):
                _, next_seq, header = await self._account_proof()
        except (SmtError, TimeoutError):
            return False
        return (
            next_seq <= seq
            and time.time() - header.time_us / 1e6
            <= _PROOF_AGE_SECONDS_MAX + 2 * self._network.epoch_ms / 1000
        )

    async def epoch(self) -> int:
        """Returns the epoch of a certified header: a lower bound on the shard's current epoch."""
        reply = await self._endpoints.ask(
            "smt_getProof", address=address_text(self._account, self._network.prefix)
        )
        with _from_endpoint():
            return (await self._certified(reply)).epoch

    async def receipts(self, before: int, limit: int) -> list[Payment]:
        """Returns up to `limit` verified payments of the account, from seq `before - 1` downwards.

        Their seqs are consecutive. An empty list means that seq `before - 1` is proven void.
        """
        address = address_text(self._account, self._network.prefix)
        reply = await self._endpoints.ask(
            "smt_getPayerReceipts", address=address, before=str(before), limit=limit
        )
        try:
            found = [self._network.verify_receipt(text) for text in reply.texts("receipts")[:limit]]
        except SmtError as error:
            raise bad_reply(error.message) from None
        with _from_endpoint():
            fits = (
                paid.signed and (paid.payer, paid.seq) == (address, before - 1 - at)
                for at, paid in enumerate(found)
            )
            need(all(fits), "a receipt is of another seq")
            if not found:
                header, proof = (
                    await self._certified(reply.part("void")),
                    reply.part("void").hex("proof"),
                )
                # `consumer` verifies the proof, and returns None only if the seq is void.
                need(
                    proofs.consumer(
                        proof, header.state_root, header.epoch, self._account, before - 1
                    )
                    is None,
                    "it withholds a receipt",
                )
        await self._save_hand_overs()
        return found

    async def consumer(self, seq: int, known: str) -> bytes | None:
        """Returns the id of the payment that has provably used `seq`, or None if a cut skipped it.

        Nodes look up this proof by payment id, so `known` is the id of any payment signed for
        `seq`.
        """
        reply = await self._endpoints.ask("smt_getSeqProof", id=known)
        with _from_endpoint():
            header = await self._certified(reply)
            return proofs.consumer(
                reply.hex("proof"), header.state_root, header.epoch, self._account, seq
            )

    async def _account_proof(self) -> tuple[int, int, Header]:
        """Returns the account's proven balance and next seq, and the proof's certified header."""
        reply = await self._endpoints.ask(
            "smt_getProof", address=address_text(self._account, self._network.prefix)
        )
        with _from_endpoint():
            header = await self._certified(reply)
            return *proofs.account(
                reply.hex("proof"), header.state_root, self._account, self._network.level
            ), header

    async def _certified(self, reply: Reply) -> Header:
        """Returns the snapshot header in a response, after verifying its signatures.

        If the header names an unexpected committee, this first fetches the shard's hand-overs.
        """
        header = Header.read(reader := Reader(reply.hex("header")))
        reader.end()
        signatures = [
            (signature.count("replica"), signature.hex("ed25519", 64))
            for signature in reply.parts("signatures")
        ]
        # `element` is the hash by which headers name a committee.
        if header.committee != self._succession.at(header.epoch).element:
            encoded = (
                await self._endpoints.ask(
                    "smt_getHandOvers", shard=self._network.shard_word(self._shard)
                )
            ).texts("hand_overs")
            self._succession.follow(
                [_hand_over(unhex(text) or b"") for text in encoded[:HAND_OVERS_MAX]]
            )
            await self._save_hand_overs()
        self._succession.check_header(header, signatures)
        return header

    async def _save_hand_overs(self) -> None:
        """Saves the verified hand-overs that the journal does not have yet."""
        for number, hand_over in enumerate(
            self._succession.hand_overs[self._stored :], self._stored
        ):
            await self._store.add_hand_over(self._shard, number, hand_over.encoding)
            self._stored = number + 1


def _hand_over(encoding: bytes) -> HandOver:
    """Decodes a hand-over without verifying it."""
    hand_over = HandOver.read(Reader(encoding))
    need(hand_over.encoding == encoding, "a hand-over has more bytes than it should")
    return hand_over


@contextlib.contextmanager
def _from_endpoint() -> Iterator[None]:
    """Blames the endpoint for a failed verification, by converting `Unproven` to `bad_reply`."""
    try:
        yield
    except Unproven as error:
        raise bad_reply(f"the proof does not verify: {error}") from None
