"""The bytes of a payment, and a payment that a receipt has proven."""

import functools
import struct
from dataclasses import dataclass, field

from .codec import Reader
from .key import Address, digest, is_object

MEMO_BYTES_MAX = 64
#: The limit of the arguments of a call with money, and of its answer.
SENT_BYTES_MAX = 1024
#: A memo that is a call has this first byte, which begins no text, then the method and the arguments.
_CALL = b"\xff"
CALL_BYTES_MAX = 5 + SENT_BYTES_MAX


def call_memo(method: int, arguments: bytes) -> bytes:
    """The memo with which a payment calls a method. `arguments` is a CBOR array."""
    return _CALL + struct.pack("<I", method) + arguments


def memo_bytes_max(payee: bytes, memo: bytes) -> int:
    """How long this memo may be in a payment to this payee."""
    return CALL_BYTES_MAX if memo.startswith(_CALL) and is_object(payee) else MEMO_BYTES_MAX


@dataclass(frozen=True)
class Refusal:
    """Why an object has refused a payment. `kind` is the program's word, or one of the network, such as `not_payable`."""

    kind: str
    text: str


@dataclass(frozen=True)
class Payment:
    """A final payment. The fields from `id` to `epoch` are read from its verified `receipt`."""

    id: str
    payer: Address
    payee: Address
    amount: int
    memo: bytes
    seq: int
    #: The payment is in this epoch's state of the signers' shard at the latest.
    epoch: int
    #: Proves to anybody who knows the genesis that the payment is final.
    receipt: bytes = field(repr=False)
    #: The payment as its payer has signed it. It is empty if the receipt is a history receipt.
    signed: bytes = field(repr=False)
    #: A stage after `final` is the endpoint's word, unless the payment has an `answer`.
    stage: str = "final"
    #: The key that `pay` was given.
    idempotency_key: str | None = None
    #: An earlier call has signed it, perhaps on another device.
    replayed: bool = False
    #: In `incoming`: pass it as `after` to continue after this payment.
    cursor: str | None = None
    #: The answer of an object, in CBOR. `pay` sets it once the object has accepted the payment. The receipt of the reply has it too.
    answer: bytes | None = None
    #: The history receipt of the object's reply, which proves `answer`.
    reply_receipt: bytes | None = field(default=None, repr=False)
    #: Only in the receipt of a reply: the object has refused a payment, and this credit returns the money.
    refusal: Refusal | None = None

    @property
    def memo_text(self) -> str:
        """The memo as UTF-8, with U+FFFD for other bytes. The payer has chosen it, so escape it before you print it."""
        return self.memo.decode(errors="replace")


@dataclass(frozen=True, kw_only=True)
class Payout:
    """One payment of `pay_many`. The fields are those of `pay`."""

    payee: Address
    amount: int
    idempotency_key: str
    memo: str | bytes = ""


@dataclass(frozen=True)
class Terms:
    """What a payer asks for."""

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
    #: Derived from the idempotency key, or else random, so that the receipt of an earlier payment with equal terms never fits.
    nonce: int

    @staticmethod
    def read(reader: Reader) -> "Record":
        network, payer, seq = reader.number(4), reader.take(32), reader.number(8)
        terms = Terms(reader.take(32), reader.number(8), reader.take(reader.count(CALL_BYTES_MAX)))
        return Record(network, payer, seq, terms, reader.number(8))

    def encode(self) -> bytes:
        return (
            struct.pack("<I32sQ", self.network, self.payer, self.seq)
            + self.terms.encode()
            + struct.pack("<Q", self.nonce)
        )

    @functools.cached_property
    def id(self) -> bytes:
        return digest("smt 2026-11-20 payment", self.encode())
