"""Verifies history receipts, by the steps of `docs/reference/formats.md`. They prove the payments and replies of objects, and archived payments."""

import dataclasses
from typing import TYPE_CHECKING

from .codec import Reader, need
from .committee import HAND_OVERS_MAX, HandOver, Header, read_signatures
from .key import account_of, address_text, digest, is_signed
from .payment import CALL_BYTES_MAX, SENT_BYTES_MAX, Payment, Record, Refusal
from .proofs import SlotProof, slot_key

if TYPE_CHECKING:
    from .network import Network

MARK = b"hist"
_KIND_BYTES_MAX, _TEXT_BYTES_MAX = 128, 512
#: The value of a record's leaf in the transaction trie.
_RECORDED = b"\x02"
#: The tags of records.
_CREDIT, _SIGNED = 0, 2


def verify(network: "Network", receipt: bytes, account: bytes | None = None) -> Payment:
    """Returns the credit or the payment that a certified cut has. That cut must be of the shard of `account`, or else of the payer or the payee."""
    reader = Reader(receipt)
    need(reader.take(len(MARK)) == MARK, "it is no history receipt")
    header, signatures = Header.read(reader), read_signatures(reader)
    hand_overs = [HandOver.read(reader) for _ in range(reader.count(HAND_OVERS_MAX))]
    slot, shard = (
        SlotProof.read(reader, header.state_root, header.epoch),
        int.from_bytes(header.home[5:], "little"),
    )

    tag = reader.number(1)
    need(tag in (_CREDIT, _SIGNED), "it is not of a payment")
    payment, homes = (_read_signed if tag == _SIGNED else _read_credit)(
        network, reader, slot, receipt
    )
    reader.end()

    need(
        shard in map(network.shard_of, homes)
        and (not account or network.shard_of(account) == shard),
        "it is of another shard",
    )
    succession = network.succession(shard)
    committee = succession.follow(hand_overs)[-1]
    committee.check_header(header, signatures)
    need(succession.at(header.epoch) == committee, "its committee had closed before")
    return payment


def _read_credit(
    network: "Network", reader: Reader, slot: SlotProof, receipt: bytes
) -> tuple[Payment, list[bytes]]:
    """Reads a credit and checks its leaf. Also returns the accounts whose shards record it."""
    start = reader.at - 1
    payer, seq, id, payee, amount = (
        reader.take(32),
        reader.number(8),
        reader.take(32),
        reader.take(32),
        reader.number(8),
    )
    accounts = address_text(payer, network.prefix), address_text(payee, network.prefix)
    credit = _with_content(
        reader, Payment(id.hex(), *accounts, amount, b"", seq, slot.epoch, receipt, b"")
    )
    need(
        slot.value(digest("smt 2026-12-30 history record", reader.since(start))) == _RECORDED,
        "the history does not have its record",
    )
    return credit, [payer, payee]


def _read_signed(
    network: "Network", reader: Reader, slot: SlotProof, receipt: bytes
) -> tuple[Payment, list[bytes]]:
    """The same for the payment of a key."""
    start, record = reader.at, Record.read(reader)
    payer, terms = account_of(record.payer), record.terms
    need(is_signed(record.payer, record.id, reader.take(64)), "the payer has not signed")
    need(
        slot.value(slot_key(payer, record.seq)) == b"\0" + record.id,
        "the history does not have the payment",
    )
    accounts = address_text(payer, network.prefix), address_text(terms.payee, network.prefix)
    return Payment(
        record.id.hex(),
        *accounts,
        terms.amount,
        terms.memo,
        record.seq,
        slot.epoch,
        receipt,
        reader.since(start),
    ), [payer]


def _with_content(reader: Reader, credit: Payment) -> Payment:
    match reader.number(1):
        case 0:
            return dataclasses.replace(credit, memo=reader.take(reader.count(CALL_BYTES_MAX)))
        case 1:
            return dataclasses.replace(credit, answer=reader.take(reader.count(SENT_BYTES_MAX)))
        case tag:
            need(tag == 2, "its credit is malformed")
            kind, text = (
                reader.take(reader.count(most)).decode(errors="replace")
                for most in (_KIND_BYTES_MAX, _TEXT_BYTES_MAX)
            )
            return dataclasses.replace(credit, refusal=Refusal(kind, text))
