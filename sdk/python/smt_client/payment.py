"""The bytes of a payment, and a payment that a receipt has proven."""

import struct
from dataclasses import dataclass, field

from .codec import Reader
from .key import Address, digest

MEMO_BYTES_MAX = 64


@dataclass(frozen=True)
class Payment:
    """A final payment. The fields from `id` to `epoch` are read from its verified `receipt`."""

    id: str
    payer: Address
    payee: Address
    amount: int
    memo: bytes
    seq: int
    #: The payment is in this epoch's state of the payer's shard at the latest.
    epoch: int
    #: Proves to anybody who knows the genesis that the payment is final.
    receipt: bytes = field(repr=False)
    #: The payment as its payer has signed it.
    signed: bytes = field(repr=False)
    #: A stage after `final` is the endpoint's word.
    stage: str = "final"
    #: The key that `pay` was given.
    idempotency_key: str | None = None
    #: An earlier call has signed it.
    replayed: bool = False
    #: In `incoming`: pass it as `after` to continue after this payment.
    cursor: str | None = None

    @property
    def memo_text(self) -> str:
        """The memo as UTF-8, with U+FFFD for other bytes. The payer has chosen it, so escape it before you print it."""
        return self.memo.decode(errors="replace")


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
    #: Random, so that the receipt of an earlier payment with equal terms never fits.
    nonce: int

    @staticmethod
    def read(reader: Reader) -> "Record":
        network, payer, seq = reader.number(4), reader.take(32), reader.number(8)
        terms = Terms(reader.take(32), reader.number(8), reader.take(reader.count(MEMO_BYTES_MAX)))
        return Record(network, payer, seq, terms, reader.number(8))

    def encode(self) -> bytes:
        return struct.pack("<I32sQ", self.network, self.payer, self.seq) + self.terms.encode() + struct.pack("<Q", self.nonce)

    @property
    def id(self) -> bytes:
        return digest("smt 2026-11-20 payment", self.encode())
