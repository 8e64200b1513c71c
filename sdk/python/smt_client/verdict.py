"""Verifies verdicts, which prove what became of a call that has an id.

A verdict is a finding, the signatures of a quorum, and the hand-overs that lead to its committee.
`docs/reference/formats.md` specifies the bytes. A failed check raises `Unproven`.
"""

from dataclasses import dataclass

from .codec import Reader, content, little, need
from .committee import HAND_OVERS_MAX, REPLICAS_MAX, HandOver
from .key import digest
from .network import Network

_MARK = b"vrdt"


@dataclass(frozen=True)
class Ran:
    """The attempt of a call that has run."""

    ordinal: int
    method: int
    arguments_hash: bytes
    #: The answer in CBOR, or the name of the failure.
    outcome: bytes | str

    def has_terms(self, method: int, arguments: bytes) -> bool:
        hashed = digest("smt 2027-01-03 arguments", arguments)
        return (self.method, self.arguments_hash) == (method, hashed)


def verify(
    network: Network, verdict: bytes, object: bytes, caller: bytes, lane: int, expires_us: int
) -> Ran | None:
    """Returns the attempt of this call that has run, or None if it has expired without running."""
    reader = Reader(content(verdict, _MARK))
    number, committee_digest, call = reader.number(4), reader.take(32), reader.take(80)
    need(call == object + caller + little(lane, 8) + little(expires_us, 8), "it is of another call")
    ran = _read_ran(reader) if reader.flag() else None
    finding = digest("smt 2027-01-03 verdict", reader.since(0))
    votes = [
        (reader.number(1), reader.take(64), finding) for _ in range(reader.count(REPLICAS_MAX))
    ]
    hand_overs = [HandOver.read(reader) for _ in range(reader.count(HAND_OVERS_MAX))]
    reader.end()

    succession = network.succession(network.shard_of(object))
    committee = succession.follow(hand_overs)[-1]
    need(
        (number, committee_digest) == (network.number, committee.digest),
        "it is of another network or committee",
    )
    # Refuse a closed committee, whose keys may have leaked. Its successor can sign the verdict
    # again.
    need(succession.closing(committee) is None, "the committee that signed has closed since")
    committee.check_quorum(votes)
    return ran


def _read_ran(reader: Reader) -> Ran:
    ordinal, method, arguments_hash = reader.number(8), reader.number(4), reader.take(32)
    is_answer, outcome = reader.flag(), reader.take(reader.number(4))
    return Ran(
        ordinal, method, arguments_hash, outcome if is_answer else outcome.decode(errors="replace")
    )
