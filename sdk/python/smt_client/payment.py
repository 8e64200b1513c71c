"""The types that describe a payment.

Applications see `Payment`, `Payout` and `Refusal`. The wallet uses `Terms` and `Record` to build
the bytes that a payer signs.

A payment to an object can call a method, which is encoded in its memo. The object sends back a
*reply*: a credit that carries its answer, or its refusal together with the money.
"""

import functools
import struct
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal
from uuid import UUID

from .codec import Reader
from .key import Address, account_of, address_text, digest, is_object

MEMO_BYTES_MAX = 64
#: The size limit for the arguments of a method that a payment calls, and for its answer.
SENT_BYTES_MAX = 1024
#: The first byte of a memo that calls a method. No UTF-8 text begins with it. The method's id (u32)
#: and the arguments follow.
_CALL = b"\xff"
CALL_BYTES_MAX = 5 + SENT_BYTES_MAX
#: A payment of 0 to oneself is a revocation if it has this memo, and a cancellation if it has none.
REVOKE_MEMO = b"revoke"


def call_memo(method: int, arguments: bytes) -> bytes:
    """Returns the memo with which a payment calls a method. `arguments` is a CBOR array."""
    return _CALL + struct.pack("<I", method) + arguments


def memo_bytes_max(payee: bytes, memo: bytes) -> int:
    """Returns the size limit for this memo, which is higher if it calls a method of an object."""
    return CALL_BYTES_MAX if memo.startswith(_CALL) and is_object(payee) else MEMO_BYTES_MAX


@dataclass(frozen=True)
class Refusal:
    """The reason why an object has refused a payment.

    `kind` is an identifier chosen by the program, or by the network, such as `not_payable`.
    """

    kind: str
    text: str


@dataclass(frozen=True)
class Payment:
    """A final payment. The fields up to `request_id` are read from its verified `receipt`."""

    #: The hash of the signed payment. It differs from `request_id`, which the payer has chosen.
    id: str
    payer: Address
    payee: Address
    amount: int
    memo: bytes
    seq: int
    #: The latest epoch whose cut can contain the payment, in the shard that signed the receipt.
    epoch: int
    #: Proves to anybody who knows the genesis that the payment is final.
    receipt: bytes = field(repr=False)
    #: The payment's bytes with the payer's signature. Empty if the receipt proves a credit, such as
    #: an object's payment or reply.
    signed: bytes = field(repr=False)
    #: The number of the network that has made the payment. It changes with each restart.
    network: int
    #: The id that was given to `Wallet.pay`, or None if the payment has none.
    request_id: str | None = None
    #: How far the payment has got, such as `credited` once the payee has the money. A stage after
    #: `final` is reported by the endpoint without proof, unless `answer` is set.
    stage: str = "final"
    #: Whether the call that has returned this payment has signed nothing for it.
    replayed: bool = False
    #: Set by the stream `incoming`. Pass it as `after` to resume the stream after this payment.
    cursor: str | None = None
    #: Set together with `cursor`: the time of the cut that has changed the account's balance.
    time: datetime | None = None
    #: An object's answer, in CBOR. `Wallet.pay` sets it once the object has accepted the payment.
    #: It is also set if this value represents the reply itself.
    answer: bytes | None = None
    #: The history receipt of the object's reply, which proves `answer`.
    reply_receipt: bytes | None = field(default=None, repr=False)
    #: Set only if this value represents a reply by which an object refuses a payment and returns
    #: the money.
    refusal: Refusal | None = None
    #: Set if this is no payment, but a restart's change of the payee's balance. `amount` is then 0.
    adjustment: int | None = None

    @property
    def state(self) -> Literal["paid", "cancelled", "revoked"]:
        """What this payment has done with its `request_id`."""
        if self.amount or not self.signed:
            return "paid"
        return "revoked" if self.memo == REVOKE_MEMO else "cancelled"

    @property
    def memo_text(self) -> str:
        """The memo decoded as UTF-8, with U+FFFD in place of invalid bytes.

        The payer has chosen this text, so escape it before you print it.
        """
        return self.memo.decode(errors="replace")


@dataclass(frozen=True, kw_only=True)
class Payout:
    """One payment for `Wallet.pay_many`. The fields match the arguments of `Wallet.pay`."""

    payee: Address
    amount: int
    id: str
    memo: str | bytes = ""


@dataclass(frozen=True)
class Terms:
    """The parts of a payment that the application chooses."""

    payee: bytes
    amount: int
    memo: bytes

    def encode(self) -> bytes:
        return struct.pack("<32sQI", self.payee, self.amount, len(self.memo)) + self.memo


@dataclass(frozen=True)
class Record:
    """The fields that a payer signs. `payer` is a public key."""

    network: int
    payer: bytes
    seq: int
    terms: Terms
    #: The nil UUID stands for no id.
    request_id: UUID

    @staticmethod
    def read(reader: Reader) -> "Record":
        """Decodes a payment's fields, up to but not including the signature."""
        network, payer, seq = reader.number(4), reader.take(32), reader.number(8)
        terms = Terms(reader.take(32), reader.number(8), reader.take(reader.count(CALL_BYTES_MAX)))
        return Record(network, payer, seq, terms, UUID(bytes=reader.take(16)))

    def encode(self) -> bytes:
        """Returns the canonical bytes. Their hash is the payment's id, which the payer signs."""
        return (
            struct.pack("<I32sQ", self.network, self.payer, self.seq)
            + self.terms.encode()
            + self.request_id.bytes
        )

    @functools.cached_property
    def id(self) -> bytes:
        return digest("smt 2026-11-20 payment", self.encode())

    def proven(self, prefix: str, epoch: int, receipt: bytes, signed: bytes) -> Payment:
        """Returns this record as a final payment. The caller has verified `receipt`."""
        return Payment(
            self.id.hex(),
            address_text(account_of(self.payer), prefix),
            address_text(self.terms.payee, prefix),
            self.terms.amount,
            self.terms.memo,
            self.seq,
            epoch,
            receipt,
            signed,
            self.network,
            str(self.request_id) if self.request_id.int else None,
        )
