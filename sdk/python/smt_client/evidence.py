"""Fetches receipts and proofs from an endpoint, and verifies them against the shard's committee.

A proof that does not verify raises the retryable error `bad_reply`. Each function makes only one
attempt, and leaves retries to its caller.

An object responds to each payment that it receives with exactly one *reply*: a credit back to the
payer that carries the object's answer or refusal. A reply is represented as a `Payment` too.

The class `Reply` is unrelated: it wraps an endpoint's JSON response.
"""

import contextlib
import time
from collections.abc import Iterator

from . import history_receipt
from .codec import Reader, Unproven, need
from .committee import HAND_OVERS_MAX, HandOver, Header
from .endpoints import Endpoints
from .error import SmtError, bad_reply
from .key import Address, address_bytes, digest
from .network import Network
from .payment import Payment
from .reply import Reply, unhex

#: How long a node waits for an object's reply in one request. After that, we try the next endpoint.
_OUTCOME_WAIT_MS = 8000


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


async def credit(
    endpoints: Endpoints, network: Network, id: str, account: Address, cursor: str
) -> Payment:
    """Fetches and verifies the history receipt of the entry at `cursor` in an account's history."""
    reply = await endpoints.ask("smt_getHistoryReceipt", id=id, address=account, cursor=cursor)
    with from_endpoint():
        # The last argument requires that the receipt comes from the account's shard.
        payment = history_receipt.verify(
            network, reply.hex("receipt"), address_bytes(account, network.prefix)
        )
        # Accept a signed payment from before a restart too. The restart may have split a shard that
        # held both payer and payee, and a payment within one shard has no credit.
        is_credit = not payment.signed or payment.network != network.number
        need(payment.id == id and is_credit, "it is for another payment")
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
    with from_endpoint():
        # Refuse a header from a committee that has closed. Its keys may have leaked, and a forged
        # refusal would make the user pay again.
        object = address_bytes(payment.payee, network.prefix)
        reply = history_receipt.verify(network, encoded, object, refuse_closed=True)
        # A reply's id is derived from the id of the payment that it answers.
        id = digest("smt 2026-12-22 object payment", bytes.fromhex(payment.id)).hex()
        is_reply = reply.answer is not None or reply.refusal is not None
        need(
            is_reply and (reply.id, reply.payer, reply.payee) == (id, payment.payee, payment.payer),
            "it is the outcome of another payment",
        )
    return reply


async def lead(endpoints: Endpoints, network: Network, address: Address) -> float:
    """Returns the seconds by which the time in the shard of `address` is provably ahead of ours."""
    reply, now = await endpoints.ask("smt_getProof", address=address), time.time()
    with from_endpoint():
        header = Header.read(Reader(reply.hex("header")))
        # A header that is not ahead changes nothing, so its costly signatures need no check.
        if (seconds := header.time_us / 1e6 - now) > 0:
            shard = network.shard_of(address_bytes(address, network.prefix))
            await _check_header(endpoints, network, shard, header, reply)
    return max(seconds, 0)


async def _check_header(
    endpoints: Endpoints, network: Network, shard: int, header: Header, reply: Reply
) -> None:
    """Verifies that the shard's committee has signed `header`, with the signatures in `reply`.

    If the header names an unexpected committee, this first fetches the shard's hand-overs.
    """
    succession = network.succession(shard)
    signatures = [
        (signature.count("replica"), signature.hex("ed25519", 64) + signature.hex("jub", 64))
        for signature in reply.parts("signatures")
    ]
    if header.committee != succession.at(header.epoch).element:
        shown = await endpoints.ask("smt_getHandOvers", shard=network.shard_word(shard))
        texts = shown.texts("hand_overs")[:HAND_OVERS_MAX]
        succession.follow([_hand_over(unhex(text) or b"") for text in texts])
    succession.check_header(header, signatures)


def _hand_over(encoding: bytes) -> HandOver:
    """Decodes a hand-over without verifying it."""
    hand_over = HandOver.read(Reader(encoding))
    need(hand_over.encoding == encoding, "a hand-over has more bytes than it should")
    return hand_over


@contextlib.contextmanager
def from_endpoint() -> Iterator[None]:
    """Blames the endpoint for a failed verification, by converting `Unproven` to `bad_reply`."""
    try:
        yield
    except Unproven as error:
        raise bad_reply(f"the proof does not verify: {error}") from None
