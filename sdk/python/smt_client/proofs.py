"""Verifies account proofs and seq proofs against the state root of a certified header, by the steps of `docs/reference/formats.md`.

The rules for the shape of a trie are not checked: the hashes bind a proof to a trie that the committee has built.
"""

import struct
from dataclasses import dataclass

from blake3 import blake3

from .codec import Reader, little, need
from .key import digest

_TRITS = 162
_SKIP_MAX = 105
_EMPTY = bytes(32)
_MIDSTATE_FORM = 128


@dataclass(frozen=True)
class SlotProof:
    """A path in the transaction trie of a cut that is proven to be in the history."""

    epoch: int
    transactions: bytes
    path: bytes

    @staticmethod
    def read(reader: Reader, state_root: bytes, epoch: int) -> "SlotProof":
        """Reads a seq proof. `epoch` is that of the header."""
        state = _state(reader, state_root)
        cut, count, transactions = reader.number(8), reader.take(4), reader.take(32)
        entry = digest("smt 2026-11-20 epoch transactions", little(cut, 8), transactions, count)
        history = _history_root(reader.take(reader.number(4)), entry, cut - 1, epoch)
        need(
            digest("smt 2026-11-20 history root", little(epoch, 8), history) == state[104:136],
            "the cut is not in the history",
        )
        return SlotProof(cut, transactions, reader.take(reader.number(4)))

    def value(self, key: bytes) -> bytes | None:
        return trie_value(self.path, self.transactions, key, 0)


def next_seq(proof: bytes, state_root: bytes, address: bytes, level: int) -> int:
    """The next seq of an account in a proven state of its shard: 0 if there is no such account."""
    reader = Reader(proof)
    state = _state(reader, state_root)
    value = trie_value(reader.take(reader.number(4)), state[:32], address, level)
    reader.end()
    need(value is None or len(value) == 16, "the account is malformed")
    return int.from_bytes(value[8:], "little") if value else 0


def slot_key(address: bytes, seq: int) -> bytes:
    """The key of an account's seq in a transaction trie."""
    return digest("smt 2026-11-20 transaction key", address, little(seq, 8))


def consumer(proof: bytes, state_root: bytes, epoch: int, address: bytes, seq: int) -> bytes | None:
    """The id of the payment that has consumed a seq, or None if the seq was skipped. `epoch` is that of the header."""
    reader = Reader(proof)
    value = SlotProof.read(reader, state_root, epoch).value(slot_key(address, seq)) or b""
    reader.end()
    need(value == b"\x01" or len(value) == 33 and value[0] == 0, "the cut has not consumed the seq")
    return value[1:] or None


def trie_value(proof: bytes, root: bytes, key: bytes, root_depth: int) -> bytes | None:
    """The value of a key in the trie with this root hash, or None if it is proven to be absent."""
    reader, path = Reader(proof), _path(key)
    depth, count = reader.number(1), reader.number(1)
    need(depth == root_depth or proof == bytes(3), "the trie begins at another depth")
    levels = []
    for _ in range(count):
        skip, flags, total = reader.number(1), reader.number(1), reader.take(8)
        need(skip <= _SKIP_MAX and depth + skip < _TRITS, "the path is too long")
        child = path[depth + skip]
        need(flags == _MIDSTATE_FORM if child == 2 else flags < 4, "a level has the wrong form")
        others = [reader.take(32)] if child == 2 else _children(reader, flags, 2)
        levels.append(
            (child, others, _inner_tail(depth, skip, total, _pack(path[depth : depth + skip])))
        )
        depth += skip + 1
    node, value = _end(reader, key, root_depth, depth)
    reader.end()
    for child, others, tail in reversed(levels):
        node = (
            _finish(others[0], node + tail)
            if child == 2
            else blake3(b"".join([*others[:child], node, *others[child:], tail])).digest()
        )
    need(node == root, "the path does not lead to the trie's root")
    return value


def _state(reader: Reader, state_root: bytes) -> bytes:
    state = reader.take(208)
    need(
        digest("smt 2026-11-20 shard state", state) == state_root,
        "it is of another state than the header",
    )
    return state


def _end(reader: Reader, key: bytes, root_depth: int, depth: int) -> tuple[bytes, bytes | None]:
    """The hash of what a path ends at, and the key's value if that is its leaf."""
    match reader.number(1):
        case 0:
            return _EMPTY, None
        case 1:
            total, value = reader.take(8), reader.take(reader.number(2))
            field = (
                value
                if len(value) <= 64
                else blake3(value, key=b"smt-trie leaf value BLAKE3 key 1").digest()
            )
            return _leaf(key, field, depth, total, len(value)), value
        case 2:
            other, total, length = reader.take(32), reader.take(8), reader.number(2)
            need(
                other != key and _path(other)[root_depth:depth] == _path(key)[root_depth:depth],
                "the leaf is not in the key's place",
            )
            return _leaf(
                other, reader.take(length if length <= 64 else 32), depth, total, length
            ), None
        case tag:
            skip = reader.number(1)
            need(
                tag == 3 and skip <= _SKIP_MAX and depth + skip < _TRITS,
                "the end of the path is malformed",
            )
            skipped, flags, total = reader.take(-(-skip // 5)), reader.number(1), reader.take(8)
            need(
                flags < 8 and skipped != _pack(_path(key)[depth : depth + skip]),
                "the key does not leave the path here",
            )
            return blake3(
                b"".join(_children(reader, flags, 3)) + _inner_tail(depth, skip, total, skipped)
            ).digest(), None


def _children(reader: Reader, flags: int, count: int) -> list[bytes]:
    return [reader.take(32) if flags >> place & 1 else _EMPTY for place in range(count)]


def _leaf(key: bytes, field: bytes, depth: int, total: bytes, length: int) -> bytes:
    return blake3(
        key + field.ljust(64, b"\0") + bytes([2, depth, 0]) + total + little(length, 21)
    ).digest()


def _inner_tail(depth: int, skip: int, total: bytes, skipped: bytes) -> bytes:
    """The 32 bytes of an inner node after its children."""
    return bytes([1, depth, skip]) + total + skipped.ljust(21, b"\0")


def _path(key: bytes) -> list[int]:
    number = int.from_bytes(key) * 3**_TRITS >> 256
    return [number // 3**place % 3 for place in reversed(range(_TRITS))]


def _pack(trits: list[int]) -> bytes:
    return bytes(
        sum(trit * weight for trit, weight in zip(trits[at:], (81, 27, 9, 3, 1)))
        for at in range(0, len(trits), 5)
    )


def _history_root(proof: bytes, entry: bytes, index: int, size: int) -> bytes:
    """Follows an inclusion proof of RFC 9162."""
    reader = Reader(proof)
    need(
        (reader.number(8), reader.number(8)) == (index, size) and index < size,
        "the history proof is for another epoch",
    )
    node = blake3(entry, key=b"smt-trie history leaf BLAKE3 k 1").digest()
    while size > 1:
        if index % 2 or index < size - 1:
            pair = reader.take(32) + node if index % 2 else node + reader.take(32)
            node = blake3(pair, key=b"smt-trie history node BLAKE3 k 1").digest()
        index, size = index // 2, (size + 1) // 2
    reader.end()
    return node


def _finish(midstate: bytes, block: bytes) -> bytes:
    """BLAKE3 of 128 bytes, from the chaining value after the first 64. The library offers no way to begin there."""
    length, chunk_end_and_root = 64, 10
    state = [
        *struct.unpack("<8I", midstate),
        0x6A09E667,
        0xBB67AE85,
        0x3C6EF372,
        0xA54FF53A,
        0,
        0,
        length,
        chunk_end_and_root,
    ]
    words = list(struct.unpack("<16I", block))
    columns = [(0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15)]
    diagonals = [(0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)]
    for _ in range(7):
        for step, (a, b, c, d) in enumerate(columns + diagonals):
            for word, first, second in (words[2 * step], 16, 12), (words[2 * step + 1], 8, 7):
                state[a] = (state[a] + state[b] + word) % 2**32
                state[d] = _rotate(state[d] ^ state[a], first)
                state[c] = (state[c] + state[d]) % 2**32
                state[b] = _rotate(state[b] ^ state[c], second)
        words = [words[place] for place in (2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8)]
    return struct.pack("<8I", *(low ^ high for low, high in zip(state, state[8:])))


def _rotate(word: int, bits: int) -> int:
    return (word >> bits | word << 32 - bits) % 2**32
