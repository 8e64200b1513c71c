"""Verifies the seq proof in a history receipt, which shows that a cut contains a record.

A failed check raises `Unproven`. `docs/reference/formats.md` specifies the bytes and the steps.

The proof contains a path in a ternary Merkle sum trie. A key is read as a sequence of trits. An
inner node *skips* the trits that all keys below it share, and the next trit selects one of its
three children. A node's hash is BLAKE3 of 128 bytes, which include `total`, the sum of the amounts
below the node.

We omit the specification's checks that the trie is well formed, because the hashes already tie a
proof to a trie that the committee has built.
"""

import struct
from dataclasses import dataclass

from blake3 import blake3

from .codec import Reader, little, need
from .key import digest

#: The number of trits in the path of a 32-byte key.
_TRITS = 162
#: The maximum number of trits that one node skips.
_SKIP_MAX = 105
_EMPTY = bytes(32)
#: The flags of a node at which the path goes to child 2. Children 0 and 1 fill BLAKE3's first
#: block, so the proof saves space by giving only the *midstate*, the chaining value after that
#: block.
_MIDSTATE_FORM = 128


@dataclass(frozen=True)
class SlotProof:
    """A path in one cut's *transaction trie*, which lists what that cut contains.

    `epoch` is the cut's epoch, and `transactions` the trie's root. `read` has proven both to be in
    the shard's history. `path` is verified only by `value`.
    """

    epoch: int
    transactions: bytes
    path: bytes

    @staticmethod
    def read(reader: Reader, state_root: bytes, epoch: int) -> "SlotProof":
        """Reads a seq proof, and verifies that its cut is in the shard's history.

        `state_root` and `epoch` come from the certified header.
        """
        state = _read_state(reader, state_root)
        cut, count, transactions = reader.number(8), reader.take(4), reader.take(32)
        entry = digest("smt 2026-11-20 epoch transactions", little(cut, 8), transactions, count)
        # The history has one leaf for each epoch from 1 on, so this cut's leaf is `cut - 1`.
        history = _history_root(reader.take(reader.number(4)), entry, cut - 1, epoch)
        need(
            digest("smt 2026-11-20 history root", little(epoch, 8), history) == state[104:136],
            "the cut is not in the history",
        )
        return SlotProof(cut, transactions, reader.take(reader.number(4)))

    def value(self, key: bytes) -> bytes:
        """Verifies the path for `key`, and returns the key's value."""
        return trie_value(self.path, self.transactions, key, 0)


def slot_key(address: bytes, seq: int) -> bytes:
    """Returns the key under which a transaction trie records an account's seq."""
    return digest("smt 2026-11-20 transaction key", address, little(seq, 8))


def trie_value(proof: bytes, root: bytes, key: bytes, root_depth: int) -> bytes:
    """Verifies a path from the hash `root` to the key's leaf, and returns the key's value.

    It reads the inner nodes from the root downwards, and then hashes back up. `root_depth` is the
    number of the key's leading trits that lie above the root.
    """
    reader, path = Reader(proof), _path(key)
    depth, count = reader.number(1), reader.number(1)
    need(depth == root_depth, "the trie begins at another depth")
    levels = []
    for _ in range(count):
        skip, flags, total = reader.number(1), reader.number(1), reader.take(8)
        need(skip <= _SKIP_MAX and depth + skip < _TRITS, "the path is too long")
        child = path[depth + skip]
        need(flags == _MIDSTATE_FORM if child == 2 else flags < 4, "a level has the wrong form")
        others = [reader.take(32)] if child == 2 else _children(reader, flags)
        levels.append(
            (child, others, _inner_tail(depth, skip, total, _pack(path[depth : depth + skip])))
        )
        depth += skip + 1
    need(reader.number(1) == 1, "the path does not end at the key's leaf")
    total, value = reader.take(8), reader.take(reader.number(2))
    node = _leaf(key, value, depth, total)
    reader.end()
    for child, others, tail in reversed(levels):
        node = (
            _hash_from_midstate(others[0], node + tail)
            if child == 2
            else blake3(b"".join([*others[:child], node, *others[child:], tail])).digest()
        )
    need(node == root, "the path does not lead to the trie's root")
    return value


def _read_state(reader: Reader, state_root: bytes) -> bytes:
    """Reads the 208 bytes whose hash is the state root, checks that hash, and returns the bytes.

    They have the history's hash at offset 104.
    """
    state = reader.take(208)
    need(
        digest("smt 2026-11-20 shard state", state) == state_root,
        "it is of another state than the header",
    )
    return state


def _children(reader: Reader, flags: int) -> list[bytes]:
    """Reads the hashes of two children. A child whose bit in `flags` is 0 is empty and omitted."""
    return [reader.take(32) if flags >> place & 1 else _EMPTY for place in range(2)]


def _leaf(key: bytes, value: bytes, depth: int, total: bytes) -> bytes:
    """Returns a leaf's hash. The leaves of a transaction trie have values of at most 64 bytes."""
    need(len(value) <= 64, "the leaf's value is too long")
    tail = bytes([2, depth, 0]) + total + little(len(value), 21)
    return blake3(key + value.ljust(64, b"\0") + tail).digest()


def _inner_tail(depth: int, skip: int, total: bytes, skipped: bytes) -> bytes:
    """Returns the last 32 bytes of an inner node, which follow its three child hashes."""
    return bytes([1, depth, skip]) + total + skipped.ljust(21, b"\0")


def _path(key: bytes) -> list[int]:
    """Returns a key's trits, most significant first."""
    number = int.from_bytes(key) * 3**_TRITS >> 256
    return [number // 3**place % 3 for place in reversed(range(_TRITS))]


def _pack(trits: list[int]) -> bytes:
    """Packs trits five to a byte, most significant first, and pads the last byte with zeros."""
    return bytes(
        sum(trit * weight for trit, weight in zip(trits[at:], (81, 27, 9, 3, 1)))
        for at in range(0, len(trits), 5)
    )


def _history_root(proof: bytes, entry: bytes, index: int, size: int) -> bytes:
    """Returns the root to which an RFC 9162 inclusion proof leads.

    `entry` is the leaf at position `index` in a Merkle log of `size` leaves.
    """
    reader = Reader(proof)
    need(
        (reader.number(8), reader.number(8)) == (index, size) and index < size,
        "the history proof is for another epoch",
    )
    node = blake3(entry, key=b"smt-trie history leaf BLAKE3 k 1").digest()
    while size > 1:
        # The last node of a level of odd width has no sibling, and moves up unchanged.
        if index % 2 or index < size - 1:
            pair = reader.take(32) + node if index % 2 else node + reader.take(32)
            node = blake3(pair, key=b"smt-trie history node BLAKE3 k 1").digest()
        index, size = index // 2, (size + 1) // 2
    reader.end()
    return node


def _hash_from_midstate(midstate: bytes, block: bytes) -> bytes:
    """Computes BLAKE3 of 128 bytes from the midstate after the first 64, and the last 64 bytes.

    This is BLAKE3's compression function, written out because the `blake3` package cannot resume
    from a midstate.
    """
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
