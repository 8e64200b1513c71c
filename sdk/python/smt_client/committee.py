"""Tracks a shard's committees from genesis on, and verifies the snapshot headers that they sign.

A failed check raises `Unproven`. `docs/reference/formats.md` specifies the bytes.

A replica signs each header twice: with ed25519, and with a BabyJubJub key for the circuits. Its
vote counts only if both signatures verify.
"""

import functools
import struct
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypeAlias

from . import babyjub
from .codec import Reader, little, need
from .key import digest, is_signed
from .poseidon import halves, poseidon, poseidon_list

REPLICAS_MAX = 27
HAND_OVERS_MAX = 256
#: A network has 3^level shards, and this is the highest level.
LEVEL_MAX = 9
#: The size of a *member*, the encoding of one replica: its ed25519 key (32 bytes), its BabyJubJub
#: key (32 bytes), and a proof of possession for each key.
MEMBER_BYTES = 192

#: A replica's index, its ed25519 signature, and the digest that it has signed.
Vote: TypeAlias = tuple[int, bytes, bytes]

#: Verifies a signature and caches the result, because the receipts of one batch carry the same
#: signatures.
_has_signed = functools.lru_cache(256)(is_signed)
#: The same for the BabyJubJub signatures of headers, each of which takes over ten milliseconds.
_has_signed_jub = functools.lru_cache(256)(babyjub.is_signed)


@dataclass(frozen=True)
class Header:
    """The fields of a snapshot header that this client needs.

    `home` identifies the shard: the network's number (u32), its level (u8) and the shard's index
    (u32).
    """

    home: bytes
    epoch: int
    #: The time of its cut, in microseconds since 1970.
    time_us: int
    state_root: bytes
    #: The `Committee.element` of the committee that signs this header.
    committee: int
    #: The `Committee.element` of the committee that signs the next header.
    next: int
    digest: bytes
    supply: int
    #: The money sent to and received from each sibling of each level, starting at the shard's own.
    flows: tuple[int, ...]

    @staticmethod
    def read(reader: Reader) -> "Header":
        """Decodes a header and computes its digest. It checks no signature."""
        start = reader.at
        home, epoch = reader.take(9), reader.number(8)
        _predecessor, state_root = reader.take(32), reader.take(32)
        supply, _clocks = reader.number(8), reader.take(32 + 8)
        time_us, _rest_of_time = reader.number(8), reader.take(9)
        committee, following = int.from_bytes(reader.take(32)), int.from_bytes(reader.take(32))
        _rules, reserved, level = reader.take(2), reader.number(32), reader.count(LEVEL_MAX)
        need(reserved == 0 and level == home[4], "a header is malformed")
        flows: tuple[int, ...] = ()
        for _ in range(level):
            siblings = [(reader.number(16), reader.number(16), reader.take(8)) for _ in range(2)]
            flows = siblings[0][:2] + siblings[1][:2] + flows
        _links = reader.take(32)
        name = digest("smt 2026-11-20 snapshot header", reader.since(start))
        return Header(home, epoch, time_us, state_root, committee, following, name, supply, flows)


@functools.lru_cache(256)
def _poseidon_digest(header: Header) -> int:
    """Returns the hash of a header that replicas sign with BabyJubJub."""
    network, level, shard = struct.unpack("<IBI", header.home)
    tag, address = int.from_bytes(b"smt header"), network << 40 | level << 32 | shard
    flows = poseidon_list(header.flows + (0,) * (4 * LEVEL_MAX - len(header.flows)))
    fields = [header.epoch, header.time_us, header.supply, header.committee, header.next]
    return poseidon([tag, address, *fields, *halves(header.digest), flows])


@dataclass(frozen=True)
class Committee:
    """The replicas that run a shard from the epoch `since` on. `home` is as in `Header`."""

    home: bytes
    since: int
    members: tuple[bytes, ...]

    @functools.cached_property
    def digest(self) -> bytes:
        """The BLAKE3 hash by which receipts identify this committee."""
        return digest(
            "smt 2026-11-20 committee",
            self.home,
            little(self.since, 8),
            little(len(self.members), 4),
            *self.members,
        )

    @functools.cached_property
    def element(self) -> int:
        """The Poseidon hash, a field element, by which headers identify this committee."""
        # Hash the digest as two field elements, and then x and y of each BabyJubJub key.
        return poseidon_list(
            halves(self.digest)
            + [part for member in self.members for part in babyjub.unpack_point(member[32:64])]
        )

    def check_quorum(self, votes: Sequence[Vote]) -> None:
        """Checks that exactly a quorum of distinct replicas has signed, in ascending order."""
        size, signers = len(self.members), [replica for replica, _, _ in votes]
        need(len(votes) == (2 if size == 3 else 2 * size // 3 + 1), "not a quorum has signed")
        need(signers == sorted(set(signers)) and signers[-1] < size, "its signers are out of order")
        for replica, signature, signed in votes:
            need(
                _has_signed(self.members[replica][:32], signed, signature),
                f"replica {replica} has not signed",
            )

    def check_header(self, header: Header, signatures: Sequence[tuple[int, bytes]]) -> None:
        """Checks that this committee has certified `header`.

        Each of `signatures` is a replica's index with its ed25519 and BabyJubJub signatures.
        """
        need(
            header.home == self.home and header.epoch >= max(self.since, 1),
            "a header is of another shard or time",
        )
        self.check_quorum([(replica, both[:64], header.digest) for replica, both in signatures])
        need(header.committee == self.element, "a header names another committee")
        for replica, both in signatures:
            need(
                _has_signed_jub(self.members[replica][32:64], _poseidon_digest(header), both[64:]),
                f"replica {replica} has not signed with BabyJubJub",
            )


@dataclass(frozen=True)
class HandOver:
    """An unverified hand-over: a committee's last header, and the next committee's `members`."""

    header: Header
    signatures: tuple[tuple[int, bytes], ...]
    members: tuple[bytes, ...]
    encoding: bytes

    @staticmethod
    def read(reader: Reader) -> "HandOver":
        start, header = reader.at, Header.read(reader)
        return HandOver(header, read_signatures(reader), read_members(reader), reader.since(start))

    def successor(self, old: Committee) -> Committee:
        """Verifies that this hand-over closes the committee `old`, and returns the next one."""
        old.check_header(self.header, self.signatures)
        size = len(old.members)
        replaced = [
            seat
            for seat, (before, after) in enumerate(zip(old.members, self.members))
            if before != after
        ]
        need(
            len(self.members) == size and len(replaced) == 1,
            "a hand-over does not replace exactly one seat",
        )
        # In a triad the other two seats must sign, because the replaced key may be stolen.
        need(
            size > 3 or replaced[0] not in dict(self.signatures),
            "a seat has signed its own replacement",
        )
        need(
            all(len({member[at : at + 32] for member in self.members}) == size for at in (0, 32)),
            "two seats share a key",
        )
        need(self.header.epoch + 1 < 2**64, "a hand-over has no next epoch")
        new = Committee(old.home, self.header.epoch + 1, self.members)
        need(new.element == self.header.next, "a hand-over has other members than its header names")
        return new


def read_signatures(reader: Reader) -> tuple[tuple[int, bytes], ...]:
    """Reads the signatures after a header: each replica's index, and its two of 64 bytes."""
    return tuple((reader.number(1), reader.take(128)) for _ in range(reader.count(REPLICAS_MAX)))


def read_members(reader: Reader) -> tuple[bytes, ...]:
    return tuple(reader.take(MEMBER_BYTES) for _ in range(reader.count(REPLICAS_MAX)))


class Succession:
    """The chain of one shard's committees, as far as this client has verified it.

    It also tells which committees have closed, which matters because their keys may have leaked.
    """

    def __init__(self, first: Committee) -> None:
        self._first = first
        #: Each hand-over with the committee that it appoints, oldest first. The tuple is replaced
        #: and never mutated, so threads can share it.
        self._steps: tuple[tuple[HandOver, Committee], ...] = ()

    def follow(self, shown: Sequence[HandOver]) -> list[Committee]:
        """Verifies a chain of hand-overs that starts at genesis, and remembers the new ones.

        Returns the genesis committee, followed by the committee that each hand-over appoints.
        """
        committees = [self._first]
        for number, hand_over in enumerate(shown):
            steps = self._steps
            if number >= len(steps):
                self._steps = steps = (*steps, (hand_over, hand_over.successor(committees[-1])))
            elif hand_over != steps[number][0]:
                # The bytes can differ because another quorum has signed the same hand-over. It must
                # still appoint the same committee.
                need(
                    hand_over.successor(committees[-1]) == steps[number][1],
                    "a hand-over contradicts one that is known",
                )
            committees.append(steps[number][1])
        return committees

    def closing(self, committee: Committee) -> Header | None:
        """Returns the committee's last header, or None if it is not known to have closed."""
        return next(
            (
                hand_over.header
                for hand_over, _ in self._steps
                if hand_over.header.epoch >= committee.since
            ),
            None,
        )

    def at(self, epoch: int) -> Committee:
        """Returns the committee that signs an epoch's header, going by the known hand-overs."""
        return next(
            (committee for _, committee in reversed(self._steps) if committee.since <= epoch),
            self._first,
        )

    def check_header(self, header: Header, signatures: Sequence[tuple[int, bytes]]) -> None:
        """Checks that the committee of the header's epoch has certified `header`.

        From a closed committee we accept only its last header, because leaked keys could forge
        others.
        """
        committee = self.at(header.epoch)
        need(
            self.closing(committee) in (None, header), "the committee that signed has closed since"
        )
        committee.check_header(header, signatures)
