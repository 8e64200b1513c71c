"""Fetches what a shard's committee has signed about an account, and verifies it. What does not verify is a `bad_reply`.

Each function makes one attempt.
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

#: The node waits so long in one request for an outcome. After that, the next endpoint gets its turn.
_OUTCOME_WAIT_MS = 8000
#: An account proof allows a run until it is this old, plus two epochs.
_PROOF_AGE_SECONDS_MAX = 60
#: Longest wait for that proof. A node waits as long for a cut that is executing.
_PROOF_WAIT_SECONDS_MAX = 2


async def receipt(endpoints: Endpoints, network: Network, id: str) -> Payment:
    """The payment with exactly this id."""
    shown = (await endpoints.ask("smt_getReceipt", id=id)).hex("receipt")
    try:
        payment = network.verify_receipt(shown)
    except SmtError as error:
        raise bad_reply(error.message) from None
    if payment.id != id or not payment.signed:
        raise bad_reply("the receipt is for another payment")
    return payment


async def object_payment(
    endpoints: Endpoints, network: Network, id: str, payee: Address
) -> Payment:
    """The payment of an object with exactly this id, once it has arrived in the payee's shard."""
    shown = (await endpoints.ask("smt_getHistoryReceipt", id=id, address=payee)).hex("receipt")
    with _from_endpoint():
        payment = history_receipt.verify(network, shown, address_bytes(payee, network.prefix))
        need(payment.id == id, "it is for another payment")
        need(
            payment.answer is None and payment.refusal is None and payment.payer != payee,
            "it is of a reply or of fees",
        )
    return payment


async def reply_to(endpoints: Endpoints, network: Network, payment: Payment) -> Payment:
    """An object's only reply to a payment. The endpoint's other fields repeat what the receipt has, without proof."""
    shown = (
        await endpoints.ask(
            "smt_getOutcome", id=payment.id, object=payment.payee, timeout_ms=_OUTCOME_WAIT_MS
        )
    ).hex("receipt")
    with _from_endpoint():
        return verify_reply(network, payment, shown)


def verify_reply(network: Network, payment: Payment, receipt: bytes) -> Payment:
    """Raises `Unproven` unless the receipt is that of the object's reply to this payment."""
    reply = history_receipt.verify(network, receipt, address_bytes(payment.payee, network.prefix))
    id = digest("smt 2026-12-22 object payment", bytes.fromhex(payment.id)).hex()
    is_reply = reply.answer is not None or reply.refusal is not None
    need(
        is_reply and (reply.id, reply.payer, reply.payee) == (id, payment.payee, payment.payer),
        "it is the outcome of another payment",
    )
    return reply


class Evidence:
    """The proofs about one account. The hand-overs that they rest on are kept in the journal, so a closed committee stays closed."""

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
        """Reads the hand-overs of the journal."""
        stored = await self._store.hand_overs(self._shard)
        try:
            self._succession.follow([_hand_over(encoding) for encoding in stored])
        except Unproven as error:
            raise SmtError(
                "store", f"the journal has a hand-over that does not verify: {error}"
            ) from None
        self._stored = len(stored)

    async def receipt(self, entry: Entry, reply: Reply | None = None) -> Payment:
        """An entry's final payment. Its receipt is fetched unless `reply` has it."""
        if reply is None or not reply.has("receipt"):
            reply = await self._endpoints.ask("smt_getReceipt", id=entry.record.id.hex())
        with _from_endpoint():
            payment = self._network.verify_own(reply.hex("receipt"), entry.signed)
        await self._remember()
        return payment

    async def next_seq(self) -> int:
        """The account's next seq in a certified state. The current one may be higher, never lower."""
        return (await self._account_proof())[0]

    async def is_recently_unused(self, seq: int) -> bool:
        """Whether the endpoint proves that `seq` was unused a short time ago, by this device's clock."""
        try:
            async with asyncio.timeout(_PROOF_WAIT_SECONDS_MAX):
                next_seq, header = await self._account_proof()
        except (SmtError, TimeoutError):
            return False
        return (
            next_seq <= seq
            and time.time() - header.time_us / 1e6
            <= _PROOF_AGE_SECONDS_MAX + 2 * self._network.epoch_ms / 1000
        )

    async def epoch(self) -> int:
        """An epoch of the account's shard that has passed."""
        reply = await self._endpoints.ask(
            "smt_getProof", address=address_text(self._account, self._network.prefix)
        )
        with _from_endpoint():
            return (await self._certified(reply)).epoch

    async def receipts(self, before: int, limit: int) -> list[Payment]:
        """The payments at consecutive seqs, from `before - 1` downwards. An empty list proves that this first seq is void."""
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
                need(
                    proofs.consumer(
                        proof, header.state_root, header.epoch, self._account, before - 1
                    )
                    is None,
                    "it withholds a receipt",
                )
        await self._remember()
        return found

    async def consumer(self, seq: int, known: str) -> bytes | None:
        """The id of the payment that has taken a seq, or None if it was skipped. Nodes find the seq by the id of a payment, `known`."""
        reply = await self._endpoints.ask("smt_getSeqProof", id=known)
        with _from_endpoint():
            header = await self._certified(reply)
            return proofs.consumer(
                reply.hex("proof"), header.state_root, header.epoch, self._account, seq
            )

    async def _account_proof(self) -> tuple[int, Header]:
        """The account's next seq, and the certified header of that state."""
        reply = await self._endpoints.ask(
            "smt_getProof", address=address_text(self._account, self._network.prefix)
        )
        with _from_endpoint():
            header = await self._certified(reply)
            return proofs.next_seq(
                reply.hex("proof"), header.state_root, self._account, self._network.level
            ), header

    async def _certified(self, reply: Reply) -> Header:
        header = Header.read(reader := Reader(reply.hex("header")))
        reader.end()
        signatures = [
            (signature.count("replica"), signature.hex("ed25519", 64))
            for signature in reply.parts("signatures")
        ]
        if header.committee != self._succession.at(header.epoch).element:
            shown = (
                await self._endpoints.ask(
                    "smt_getHandOvers", shard=self._network.shard_word(self._shard)
                )
            ).texts("hand_overs")
            self._succession.follow(
                [_hand_over(unhex(text) or b"") for text in shown[:HAND_OVERS_MAX]]
            )
            await self._remember()
        self._succession.check_header(header, signatures)
        return header

    async def _remember(self) -> None:
        for number, hand_over in enumerate(
            self._succession.hand_overs[self._stored :], self._stored
        ):
            await self._store.add_hand_over(self._shard, number, hand_over.encoding)
            self._stored = number + 1


def _hand_over(encoding: bytes) -> HandOver:
    hand_over = HandOver.read(Reader(encoding))
    need(hand_over.encoding == encoding, "a hand-over has more bytes than it should")
    return hand_over


@contextlib.contextmanager
def _from_endpoint() -> Iterator[None]:
    try:
        yield
    except Unproven as error:
        raise bad_reply(f"the proof does not verify: {error}") from None
