"""Verifies Merkle proofs against the state root of a certified header.

Wallets rely on two kinds. An *account proof* shows an account's next seq. A *seq proof* shows which
payment has used a seq, or that a cut has skipped the seq. A failed check raises `Unproven`.
`docs/reference/formats.md` specifies the bytes and the steps.

Both proofs contain a path in a ternary Merkle sum trie. A key is read as a sequence of trits. An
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
#: The hash of an empty subtree.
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

    def value(self, key: bytes) -> bytes | None:
        """Verifies the path for `key`, and returns the key's value, or None if it is absent."""
        return trie_value(self.path, self.transactions, key, 0)


def account(proof: bytes, state_root: bytes, address: bytes, level: int) -> tuple[int, int]:
    """Verifies an account proof. Returns the balance and next seq, or zeros without an account.

    `level` is the number of trits in a shard's address, and so the depth of its account trie's
    root.
    """
    reader = Reader(proof)
    state = _read_state(reader, state_root)
    value = trie_value(reader.take(reader.number(4)), state[:32], address, level)
    reader.end()
    # An account is its balance and its next seq, 8 bytes each.
    need(value is None or len(value) == 16, "the account is malformed")
    balance, next_seq = struct.unpack("<QQ", value or bytes(16))
    return balance, next_seq


def slot_key(address: bytes, seq: int) -> bytes:
    """Returns the key under which a transaction trie records an account's seq."""
    return digest("smt 2026-11-20 transaction key", address, little(seq, 8))


def consumer(proof: bytes, state_root: bytes, epoch: int, address: bytes, seq: int) -> bytes | None:
    """Verifies a seq proof, and returns the id of the payment that has used the seq.

    Returns None if a cut has skipped the seq. `state_root` and `epoch` come from the certified
    header.
    """
    reader = Reader(proof)
    value = SlotProof.read(reader, state_root, epoch).value(slot_key(address, seq)) or b""
    reader.end()
    # The leaf is the byte 1 for a skipped seq, or the byte 0 followed by the payment's id.
    need(value == b"\x01" or len(value) == 33 and value[0] == 0, "the cut has not consumed the seq")
    return value[1:] or None


def trie_value(proof: bytes, root: bytes, key: bytes, root_depth: int) -> bytes | None:
    """Verifies a path against the hash `root`, and returns the key's value, or None if absent.

    It reads the inner nodes from the root downwards, and then hashes back up. `root_depth` is the
    number of the key's leading trits that lie above the root.
    """
    reader, path = Reader(proof), _path(key)
    depth, count = reader.number(1), reader.number(1)
    # The proof for an empty trie is three zero bytes, whatever the root's depth.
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
    node, value = _read_path_end(reader, key, root_depth, depth)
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

    They begin with the root of the account trie, and have the history's hash at offset 104.
    """
    state = reader.take(208)
    need(
        digest("smt 2026-11-20 shard state", state) == state_root,
        "it is of another state than the header",
    )
    return state


def _read_path_end(
    reader: Reader, key: bytes, root_depth: int, depth: int
) -> tuple[bytes, bytes | None]:
    """Reads the node at which a path ends. Returns its hash, and the key's value or None.

    A tag gives the kind of node. Tag 1 is the key's own leaf. The others prove that the key is
    absent: 0 is an empty subtree, 2 is another key's leaf, and 3 is an inner node whose skipped
    trits differ from the key's.
    """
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
    """Reads `count` child hashes. A child whose bit in `flags` is 0 is empty and omitted."""
    return [reader.take(32) if flags >> place & 1 else _EMPTY for place in range(count)]


def _leaf(key: bytes, field: bytes, depth: int, total: bytes, length: int) -> bytes:
    """Returns a leaf's hash. `field` is the value, or its hash if its `length` exceeds 64."""
    return blake3(
        key + field.ljust(64, b"\0") + bytes([2, depth, 0]) + total + little(length, 21)
    ).digest()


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
    """Rotates a 32-bit word to the right."""
    return (word >> bits | word << 32 - bits) % 2**32
