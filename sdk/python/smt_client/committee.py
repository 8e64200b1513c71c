"""Tracks a shard's committees from genesis on, and verifies the snapshot headers that they sign.

The verifiers of receipts and proofs use this module to decide whose signatures count. A failed
check raises `Unproven`. `docs/reference/formats.md` specifies the bytes.

A replica signs each header twice: with ed25519, and with a BabyJubJub key for the circuits. We
verify only the ed25519 signatures, because a quorum of them already shows that the committee has
agreed.
"""

import functools
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypeAlias

from .codec import Reader, little, need
from .key import digest, is_signed
from .poseidon import halves, poseidon_list, unpack_point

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

    @staticmethod
    def read(reader: Reader) -> "Header":
        """Decodes a header and computes its digest. It checks no signature."""
        start = reader.at
        home, epoch = reader.take(9), reader.number(8)
        _predecessor, state_root = reader.take(32), reader.take(32)
        _supply_and_clocks, time_us, _rest_of_time = (
            reader.take(8 + 32 + 8),
            reader.number(8),
            reader.take(9),
        )
        committee, following = int.from_bytes(reader.take(32)), int.from_bytes(reader.take(32))
        _rules, reserved, level = reader.take(2), reader.number(32), reader.count(LEVEL_MAX)
        need(reserved == 0 and level == home[4], "a header is malformed")
        _levels_and_links = reader.take(80 * level + 32)
        name = digest("smt 2026-11-20 snapshot header", reader.since(start))
        return Header(home, epoch, time_us, state_root, committee, following, name)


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
            + [part for member in self.members for part in unpack_point(member[32:64])]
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

        Each of `signatures` is a replica's index with its ed25519 signature.
        """
        need(
            header.home == self.home and header.epoch >= self.since,
            "a header is of another shard or time",
        )
        self.check_quorum(
            [(replica, signature, header.digest) for replica, signature in signatures]
        )
        need(header.committee == self.element, "a header names another committee")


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
    """Reads the signatures after a header, as pairs of replica index and ed25519 signature."""
    # Each replica has two signatures of 64 bytes. The second, with BabyJubJub, is skipped.
    return tuple(
        (reader.number(1), reader.take(128)[:64]) for _ in range(reader.count(REPLICAS_MAX))
    )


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

    @property
    def hand_overs(self) -> list[HandOver]:
        return [hand_over for hand_over, _ in self._steps]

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
