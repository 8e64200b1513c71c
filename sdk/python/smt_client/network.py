"""A network as its genesis file defines it, and the receipts that its committees sign."""

import itertools
import struct
from typing import NamedTuple

from . import history_receipt
from .codec import Reader, Unproven, little, need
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
from .key import account_of, address_text, digest, is_signed, object_of
from .payment import Payment, Record
from .poseidon import P, halves, poseidon
from .reply import Reply, unhex

#: Only development networks have numbers from here on.
_DEVELOPMENT_NUMBERS = 2**31
_VERIFYING_KEY_BYTES = 296
_BATCH_PAYMENTS_MAX = 1024
#: The kind of a network and the prefix of its addresses, by the purpose in its genesis file.
_PURPOSES = [("value", "smt"), ("development", "smtdev"), ("value", "smt"), ("test", "smttest")]

_POOL_BYTES = 32 + 576 + 32


class Currency(NamedTuple):
    """How to show money: one `name` is `10 ** decimals` base units."""

    name: str
    decimals: int


def _read_ancestors(reader: Reader) -> list[str]:
    reader.take(1)
    ancestors = [reader.take(4 + 32)[4:].hex() for _ in range(reader.number(4))]
    _starts, _last_headers, _report = (
        reader.take(80 * reader.number(4)),
        reader.take(41 * reader.number(4)),
        reader.take(32),
    )
    _pool = reader.take(45 * reader.number(1))
    return ancestors


def _read_currency(reader: Reader) -> Currency:
    reader.take(1)
    name, decimals = reader.take(reader.count(12)), reader.number(1)
    need(name.isalpha() and decimals <= 18, "its currency is invalid")
    return Currency(name.decode(), decimals)


def genesis_hash(file: bytes, reply: Reply) -> str:
    """Computes the hash of a genesis file. The other inputs come from a reply of `smt_getGenesis`: the hash binds them too."""
    root = int.from_bytes(reply.hex("root", 32))
    key = (
        int.from_bytes(reply.hex("verifying_key_hash", 32))
        if reply.has("verifying_key_hash")
        else 0
    )
    need(root < P and key < P, "a hash is out of range")
    inputs = [
        Reader(file).number(4),
        *halves(digest("smt 2026-11-20 genesis file", file)),
        root,
        reply.number("supply"),
        key,
    ]
    return poseidon(inputs).to_bytes(32).hex()


class Network:
    """What a verified genesis file says. `Connection.network` returns it."""

    def __init__(self, hash: str, file: bytes) -> None:
        reader = Reader(file)
        #: The genesis hash, in hex.
        self.hash = hash
        #: Signatures name the network by this number.
        self.number = reader.number(4)
        need((purpose := reader.number(1)) < len(_PURPOSES), "the network has an unknown purpose")
        #: `value`, `test` or `development`, and the prefix of addresses.
        self.kind, self.prefix = _PURPOSES[purpose]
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
        self._successions = [
            Succession(Committee(self._home(shard), 0, read_members(reader)))
            for shard in range(3**self.level)
        ]
        _accounts, _faucets = reader.take(40 * reader.number(4)), reader.take(32 * reader.number(4))
        _rules_and_limits = reader.take(2 + 8 + 8 + 4)
        prices: tuple[int, int, int] = (
            struct.unpack("<QQI", reader.take(20)) if reader.number(1) else (0, 0, 0)
        )
        #: What each payment costs beside its amount, and the lowest price of a unit of storage. Both are 0 without prices.
        self.fee, self.unit_price = prices[:2]
        _fee_accounts = reader.take(32 * reader.number(4))
        #: Whether only an object's owner sees its state, log and events.
        self.is_closed = file.startswith(b"\1", reader.at)
        reader.take(int(self.is_closed))
        #: How to show money, or None if the genesis gives it no name. Amounts in this library are always base units.
        self.currency = _read_currency(reader) if file.startswith(b"\2", reader.at) else None
        # Only the wallet needs what the genesis says about the shielded pool.
        reader.take(1 + _POOL_BYTES if file.startswith(b"\3", reader.at) else 0)
        #: The genesis hashes of the networks that this one continues, in hex, the most recent first.
        self.ancestors = _read_ancestors(reader) if file.startswith(b"\4", reader.at) else []
        reader.end()

    def __repr__(self) -> str:
        return f"<Network {self.number} ({self.kind}) of the genesis {self.hash}>"

    @property
    def is_development(self) -> bool:
        """Whether a signature for this network is worthless everywhere. The purpose alone does not say so: only the number is signed."""
        return self.kind == "development" and self.number >= _DEVELOPMENT_NUMBERS

    def verify_receipt(self, receipt: bytes | str) -> Payment:
        """Returns the payment that a receipt (bytes or hex) proves to be final, or raises `bad_receipt`. It asks no node.

        Anybody can show you anybody's receipt: check the payee, the amount and the memo, and count each id once. It also takes
        the history receipt of an object's payment, or of its reply, which has `answer` or `refusal`.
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

    def verify_own(self, receipt: bytes, signed: bytes) -> Payment:
        """Verifies the receipt of a payment whose signature is known to be valid. It is for the library, and raises `Unproven`."""
        payment = (
            history_receipt.verify(self, receipt)
            if receipt.startswith(history_receipt.MARK)
            else self._verify(receipt, signed)
        )
        need(payment.signed[:-64] == signed[:-64], "it is for another payment")
        return payment

    def shard_of(self, address: bytes) -> int:
        """The index of the shard that has the 32 bytes of an address."""
        return int(int.from_bytes(address) * 3**self.level >> 256)

    def shard_word(self, shard: int) -> str:
        """The name of a shard in calls."""
        return (
            ".".join(str(shard // 3**place % 3) for place in reversed(range(self.level))) or "root"
        )

    def succession(self, shard: int) -> Succession:
        """The committees of a shard, as far as they are known."""
        return self._successions[shard]

    def registry(self, shard: int) -> bytes:
        """The address of a shard's registry: the second of its built-in objects."""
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
        return struct.pack("<IBI", self.number, self.level, shard)

    def _verify(self, receipt: bytes, own: bytes = b"") -> Payment:
        reader = Reader(receipt)
        home, name, gateway = reader.take(9), reader.take(32), reader.number(1)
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
        need(
            home == self._home(shard) and record.network == self.number,
            "it is of another network or shard",
        )
        need(
            signed == own or is_signed(record.payer, record.id, signature),
            "the payer has not signed",
        )
        index = reader.number(2)
        need(_batch_root(reader, signed, index, count) == root, "the payment is not in the batch")

        votes, epoch = [], 0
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
            epoch = max(epoch, reader.number(8))
            applied = digest("smt 2026-11-20 applied", name, header, reader.since(start))
            votes.append((replica, reader.take(64), applied))
        hand_overs = [HandOver.read(reader) for _ in range(reader.count(HAND_OVERS_MAX))]
        reader.end()

        succession = self.succession(shard)
        named = [
            committee
            for committee in succession.follow(hand_overs)[-2:]
            if committee.digest == name
        ]
        need(bool(named) and gateway < len(named[0].members), "it is of another committee")
        named[0].check_quorum(votes)
        # What the closing cut holds may be signed as applied after it, with the next epoch open.
        closing = succession.closing(named[0])
        need(closing is None or epoch <= closing.epoch + 1, "its committee had closed before")
        terms = record.terms
        accounts = address_text(payer, self.prefix), address_text(terms.payee, self.prefix)
        return Payment(
            record.id.hex(), *accounts, terms.amount, terms.memo, record.seq, epoch, receipt, signed
        )


def _batch_root(reader: Reader, signed: bytes, place: int, width: int) -> bytes:
    """Follows the path of a payment in a batch of `width`."""
    need(place < width <= _BATCH_PAYMENTS_MAX, "the payment has no place in the batch")
    node, left = digest("smt 2026-11-20 batch leaf", signed), reader.number(4)
    while width > 1:
        if place % 2 or place < width - 1:
            pair = reader.take(32) + node if place % 2 else node + reader.take(32)
            node, left = digest("smt 2026-11-20 batch node", pair), left - 1
        place, width = place // 2, (width + 1) // 2
    need(left == 0, "the path has another length")
    return node
