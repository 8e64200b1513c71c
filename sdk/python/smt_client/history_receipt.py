"""Verifies history receipts of credits, by the steps of `docs/reference/formats.md`. They prove the payments and the replies of objects."""

import dataclasses
from typing import TYPE_CHECKING

from .codec import Reader, need
from .committee import HAND_OVERS_MAX, HandOver, Header, read_signatures
from .key import address_text, digest
from .payment import CALL_BYTES_MAX, SENT_BYTES_MAX, Payment, Refusal
from .proofs import SlotProof

if TYPE_CHECKING:
    from .network import Network

MARK = b"hist"
_KIND_BYTES_MAX, _TEXT_BYTES_MAX = 128, 512
#: The value of a record's leaf in the transaction trie.
_RECORDED = b"\x02"


def verify(network: "Network", receipt: bytes, account: bytes | None = None) -> Payment:
    """Returns the credit that a certified cut has. That cut must be of the shard of `account`, or else of the payer or the payee."""
    reader = Reader(receipt)
    need(reader.take(len(MARK)) == MARK, "it is no history receipt")
    header, signatures = Header.read(reader), read_signatures(reader)
    hand_overs = [HandOver.read(reader) for _ in range(reader.count(HAND_OVERS_MAX))]
    slot, start = SlotProof.read(reader, header.state_root, header.epoch), reader.at

    need(reader.number(1) == 0, "it is not of a payment")
    payer, seq, id, payee, amount = reader.take(32), reader.number(8), reader.take(32), reader.take(32), reader.number(8)
    accounts = address_text(payer, network.prefix), address_text(payee, network.prefix)
    credit = _with_content(reader, Payment(id.hex(), *accounts, amount, b"", seq, slot.epoch, receipt, b""))
    reader.end()
    need(slot.value(digest("smt 2026-12-30 history record", reader.since(start))) == _RECORDED, "the history does not have its record")

    shard = int.from_bytes(header.home[5:], "little")
    need(shard in map(network.shard_of, [account] if account else [payer, payee]), "it is of another shard")
    succession = network.succession(shard)
    committee = succession.follow(hand_overs)[-1]
    committee.check_header(header, signatures)
    need(succession.at(header.epoch) == committee, "its committee had closed before")
    return credit


def _with_content(reader: Reader, credit: Payment) -> Payment:
    match reader.number(1):
        case 0:
            return dataclasses.replace(credit, memo=reader.take(reader.count(CALL_BYTES_MAX)))
        case 1:
            return dataclasses.replace(credit, answer=reader.take(reader.count(SENT_BYTES_MAX)))
        case tag:
            need(tag == 2, "its credit is malformed")
            kind, text = (reader.take(reader.count(most)).decode(errors="replace") for most in (_KIND_BYTES_MAX, _TEXT_BYTES_MAX))
            return dataclasses.replace(credit, refusal=Refusal(kind, text))
