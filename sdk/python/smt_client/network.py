"""Parses a network's genesis file, and verifies payment receipts against its committees.

A connection checks the file with `genesis_hash` and then builds a `Network`, on which all signing
and verifying in this library relies. Nothing here contacts a node. `docs/reference/formats.md`
specifies the bytes, and a failed check raises `Unproven`.
"""

import itertools
import struct
from typing import NamedTuple

from . import history_receipt
from .codec import Reader, Unproven, content, little, need
from .committee import (
    HAND_OVERS_MAX,
    LEVEL_MAX,
    REPLICAS_MAX,
    Committee,
    HandOver,
    Succession,
    read_members,
)
from .error import SmtError, invalid
from .key import account_of, digest, is_signed, object_of, shard_at
from .payment import Payment, Record
from .poseidon import P, halves, poseidon
from .reply import Reply, unhex

#: Network numbers from this one upwards are reserved for development networks.
_DEVELOPMENT_NUMBERS = 2**31
_GENESIS_MARK = b"gens"
_RECEIPT_MARK = b"rcpt"
_VERIFYING_KEY_BYTES = 296
_BATCH_PAYMENTS_MAX = 1024
#: A network's kind and address prefix, indexed by the *purpose* byte of its genesis file. `value`
#: means real money: without recursive proofs for purpose 0, and with them for purpose 2.
_PURPOSES = [("value", "smt"), ("development", "smtdev"), ("value", "smt"), ("test", "smttest")]

#: The size of the shielded pool's section: program hash, verifying key, and proving key hash.
_POOL_BYTES = 32 + 576 + 32


class Currency(NamedTuple):
    """How to display money: one `name` is `10 ** decimals` base units, the smallest amounts."""

    name: str
    decimals: int


class Ancestor(NamedTuple):
    """A network that a later one continues after a restart."""

    number: int
    #: The genesis hash, in hex.
    hash: str
    fee: int
    level: int
    #: The digest of each shard's last header. A receipt from that network must have one of them.
    last_headers: list[bytes]


def _read_ancestors(reader: Reader) -> list[Ancestor]:
    _tag, ancestors = reader.take(1), []
    for _ in range(reader.number(4)):
        number, hash = reader.number(4), reader.take(32).hex()
        fee, level = reader.number(8), reader.number(1)
        # Each last header is an epoch, a digest and a time.
        digests = [reader.take(48)[8:40] for _ in range(reader.number(4))]
        ancestors.append(Ancestor(number, hash, fee, level, digests))
    _starts, _pool = reader.take(80 * reader.number(4)), reader.take(45 * reader.number(1))
    return ancestors


def _read_currency(reader: Reader) -> Currency:
    """Reads the currency section of a genesis file, including its tag byte."""
    reader.take(1)
    name, decimals = reader.take(reader.count(12)), reader.number(1)
    need(name.isalpha() and decimals <= 18, "its currency is invalid")
    return Currency(name.decode(), decimals)


def genesis_hash(file: bytes, reply: Reply) -> str:
    """Computes a network's genesis hash, in hex, from its genesis file.

    The hash has a few more inputs, which come from `reply`, a reply to `smt_getGenesis`. They need
    not be trusted, because a false input gives a different hash.
    """
    root = int.from_bytes(reply.hex("root", 32))
    key = (
        int.from_bytes(reply.hex("verifying_key_hash", 32))
        if reply.has("verifying_key_hash")
        else 0
    )
    # Poseidon's inputs must be below the field's modulus `P`. For the same reason, `halves` splits
    # the file's digest into two inputs. The content begins with the network's number.
    need(root < P and key < P, "a hash is out of range")
    file = content(file, _GENESIS_MARK)
    inputs = [
        Reader(file).number(4),
        *halves(digest("smt 2026-11-20 genesis file", file)),
        root,
        reply.number("supply"),
        key,
    ]
    return poseidon(inputs).to_bytes(32).hex()


class Network:
    """The parameters and committees in a verified genesis file. See `Connection.network`."""

    def __init__(self, hash: str, file: bytes) -> None:
        file = content(file, _GENESIS_MARK)
        reader = Reader(file)
        #: The genesis hash, in hex.
        self.hash = hash
        #: The number that identifies the network in signed payments and operations.
        self.number = reader.number(4)
        need((purpose := reader.number(1)) < len(_PURPOSES), "the network has an unknown purpose")
        #: `kind` is `value` (real money), `test` or `development`. Addresses begin with `prefix`.
        self.kind, self.prefix = _PURPOSES[purpose]
        # Skip the verifying keys for recursive proofs. In a test network they are optional.
        if purpose == 2 or purpose == 3 and reader.number(1):
            reader.take(_VERIFYING_KEY_BYTES)
            # A large network has a second key, for the circuit Join.
            if reader.number(1):
                reader.take(_VERIFYING_KEY_BYTES)
        #: There are 3^level shards.
        self.level = reader.number(1)
        self.epoch_ms = reader.number(4)
        need(
            self.level <= LEVEL_MAX and reader.number(4) == 3**self.level,
            "not every shard has a committee",
        )
        self._registries: dict[int, bytes] = {}
        # Each shard's chain of committees starts with the genesis committee, from epoch 0 on.
        self._successions = [
            Succession(Committee(self._home(shard), 0, read_members(reader)))
            for shard in range(3**self.level)
        ]
        _accounts, _faucets = reader.take(40 * reader.number(4)), reader.take(32 * reader.number(4))
        _rules_and_limits = reader.take(2 + 8 + 8 + 4)
        prices: tuple[int, int, int] = (
            struct.unpack("<QQI", reader.take(20)) if reader.number(1) else (0, 0, 0)
        )
        #: The fee for each payment, and the lowest price of a unit of storage. Both are 0 on a
        #: network without prices.
        self.fee, self.unit_price = prices[:2]
        _fee_accounts = reader.take(32 * reader.number(4))
        # The remaining sections are optional, and each begins with its tag byte, 1 to 4.
        #: Whether only an object's owner sees its state, log and events.
        self.is_closed = file.startswith(b"\1", reader.at)
        reader.take(int(self.is_closed))
        #: How to display money, or None if the genesis names no currency. Amounts in this library
        #: are always base units.
        self.currency = _read_currency(reader) if file.startswith(b"\2", reader.at) else None
        # Skip the shielded pool's section, because this library makes no private payments.
        reader.take(1 + _POOL_BYTES if file.startswith(b"\3", reader.at) else 0)
        #: The networks that this one continues, newest first.
        self.ancestors = _read_ancestors(reader) if file.startswith(b"\4", reader.at) else []
        reader.end()

    def __repr__(self) -> str:
        return f"<Network {self.number} ({self.kind}) of the genesis {self.hash}>"

    @property
    def is_development(self) -> bool:
        """Whether this is a development network, whose signatures are worthless elsewhere.

        `kind` alone is not enough, because a signature covers only the network's number. A forged
        development genesis could have the number of a network with real money.
        """
        return self.kind == "development" and self.number >= _DEVELOPMENT_NUMBERS

    def verify_receipt(self, receipt: bytes | str) -> Payment:
        """Returns the payment that a receipt proves to be final, or raises `bad_receipt`.

        The receipt is bytes or hex, and is verified offline. Anyone can present anyone's receipt,
        so check the payee, the amount and the memo, and count each id once.

        It also accepts the history receipt of a payment by an object, or of an object's reply to a
        payment. For a reply, the result has `answer` or `refusal` set.
        """
        if not isinstance(receipt, bytes | bytearray | str):
            raise invalid("a receipt is bytes, or their hex")
        shown = unhex(receipt) or b"" if isinstance(receipt, str) else bytes(receipt)
        try:
            return (
                history_receipt.verify(self, shown)
                if shown.startswith(history_receipt.MARK)
                else self._verify(shown)
            )
        except Unproven as error:
            raise SmtError("bad_receipt", f"the receipt proves nothing: {error}") from None

    def ancestor(self, number: int) -> Ancestor | None:
        """Returns the earlier network with this number, if this one continues it."""
        return next((old for old in self.ancestors if old.number == number), None)

    def fee_of(self, payment: Payment) -> int:
        """Returns the fee that a verified payment has cost, which a restart may have changed."""
        return (self.ancestor(payment.network) or self).fee

    def shard_of(self, address: bytes) -> int:
        """Returns the index of the shard in which a 32-byte address lives."""
        return shard_at(self.level, address)

    def shard_word(self, shard: int) -> str:
        """Returns a shard's name in RPC requests: its trits, as in `0.2`, or `root` if alone."""
        return (
            ".".join(str(shard // 3**place % 3) for place in reversed(range(self.level))) or "root"
        )

    def succession(self, shard: int) -> Succession:
        """Returns the chain of a shard's committees, as far as this client has verified it."""
        return self._successions[shard]

    def registry(self, shard: int) -> bytes:
        """Returns the address of a shard's registry.

        The addresses of built-in objects are derived by hashing the shard with a counter, and
        keeping the results that fall into that shard. The registry has the second such address.
        """
        if shard not in self._registries:
            context, word = "smt 2026-12-22 built-in object", self._home(shard)[4:]
            objects = (
                object_of(digest(context, word, little(number, 4))) for number in itertools.count()
            )
            self._registries[shard] = next(
                itertools.islice(
                    (address for address in objects if self.shard_of(address) == shard), 1, None
                )
            )
        return self._registries[shard]

    def _home(self, shard: int) -> bytes:
        """Returns the nine bytes by which headers identify this network and a shard."""
        return struct.pack("<IBI", self.number, self.level, shard)

    def _verify(self, receipt: bytes) -> Payment:
        """Verifies an ordinary receipt and returns its payment, or raises `Unproven`.

        The receipt consists of a batch header, the signed payment, its Merkle path in the batch, a
        quorum of applied records, and the shard's hand-overs.
        """
        reader = Reader(content(receipt, _RECEIPT_MARK))
        home, committee_digest, gateway = reader.take(9), reader.take(32), reader.number(1)
        _number, root, count, _clocks = (
            reader.take(8),
            reader.take(32),
            reader.number(2),
            reader.take(8 + 17),
        )
        header, start = digest("smt 2026-11-20 batch header", reader.since(0)), reader.at

        record = Record.read(reader)
        signature, payer = reader.take(64), account_of(record.payer)
        signed, shard = reader.since(start), self.shard_of(payer)
        need(not self.ancestor(record.network), history_receipt.UNANCHORED)
        need(
            home == self._home(shard) and record.network == self.number,
            "it is of another network or shard",
        )
        need(is_signed(record.payer, record.id, signature), "the payer has not signed")
        index = reader.number(2)
        need(_batch_root(reader, signed, index, count) == root, "the payment is not in the batch")

        votes, epochs = [], []
        # An applied record has the replica's index, a bitmap of the payments that it has applied,
        # the first epoch on which it had not yet reported, and its signature.
        for _ in range(reader.count(REPLICAS_MAX)):
            start = reader.at
            replica, length, bits = (
                reader.number(1),
                reader.number(2),
                reader.number((count + 7) // 8),
            )
            need(
                length == count and bits >> count == 0 and bits >> index & 1 == 1,
                f"replica {replica} has not applied the payment",
            )
            epochs.append(reader.number(8))
            applied = digest(
                "smt 2026-11-20 applied", committee_digest, header, reader.since(start)
            )
            votes.append((replica, reader.take(64), applied))
        hand_overs = [HandOver.read(reader) for _ in range(reader.count(HAND_OVERS_MAX))]
        reader.end()

        succession = self.succession(shard)
        # `follow` verifies the hand-overs, and returns the committees from genesis on. The last
        # hand-over either appoints the committee that signed, or closes it.
        named = [
            committee
            for committee in succession.follow(hand_overs)[-2:]
            if committee.digest == committee_digest
        ]
        need(bool(named) and gateway < len(named[0].members), "it is of another committee")
        named[0].check_quorum(votes)
        # A closed committee must not sign for later epochs. We allow one more epoch, because a
        # replica can sign for a payment of the closing cut after the next epoch has begun.
        closing, epoch = succession.closing(named[0]), max(epochs)
        # A faulty signer can overstate its epoch, which must not invalidate a receipt once the
        # committee closes. So the lowest epoch counts, unless the receipt includes the closing
        # hand-over.
        counted = epoch if hand_overs and hand_overs[-1].header == closing else min(epochs)
        need(closing is None or counted <= closing.epoch + 1, "its committee had closed before")
        return record.proven(self.prefix, epoch, receipt, signed)


def _batch_root(reader: Reader, signed: bytes, index: int, width: int) -> bytes:
    """Reads a payment's Merkle path, and returns the root of the batch that it leads to.

    The payment has position `index` in a batch of `width` payments.
    """
    need(index < width <= _BATCH_PAYMENTS_MAX, "the payment has no place in the batch")
    node, remaining = digest("smt 2026-11-20 batch leaf", signed), reader.number(4)
    while width > 1:
        # The last node of a level of odd width has no sibling, and moves up unchanged.
        if index % 2 or index < width - 1:
            pair = reader.take(32) + node if index % 2 else node + reader.take(32)
            node, remaining = digest("smt 2026-11-20 batch node", pair), remaining - 1
        index, width = index // 2, (width + 1) // 2
    need(remaining == 0, "the path has another length")
    return node
