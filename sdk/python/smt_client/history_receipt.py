"""Verifies history receipts, following the steps in `docs/reference/formats.md`.

Objects sign nothing, so their payments and their replies to payments have no ordinary receipt. A
history receipt proves such a credit instead. It can also prove a signed payment from an archive.

The receipt has a certified header, the hand-overs that lead to its committee, a `SlotProof`, and
the *record*: the credit or the payment itself. The `SlotProof` leads from the header to a leaf of
one cut's transaction trie.
"""

import dataclasses
from typing import TYPE_CHECKING

from .codec import Reader, content, need
from .committee import HAND_OVERS_MAX, HandOver, Header, read_signatures
from .key import account_of, address_text, digest, is_signed, shard_at
from .payment import CALL_BYTES_MAX, SENT_BYTES_MAX, Payment, Record, Refusal
from .proofs import SlotProof, slot_key

if TYPE_CHECKING:
    from .network import Network

#: The first bytes of a history receipt, which distinguish it from an ordinary receipt.
MARK = b"hist"
#: The size limits for the kind and the text of an object's refusal.
_KIND_BYTES_MAX, _TEXT_BYTES_MAX = 128, 512
#: The value of a credit's leaf in the transaction trie. The leaf's key is the record's hash.
_RECORDED = b"\x02"
#: The first byte of a record, for a credit and for a signed payment.
_CREDIT, _SIGNED = 0, 2
#: Why a receipt with the signatures of an earlier network is refused.
UNANCHORED = "it is from before a restart. `smt-node verify` exchanges it for a valid one"


def verify(
    network: "Network", receipt: bytes, account: bytes | None = None, *, refuse_closed: bool = False
) -> Payment:
    """Returns the credit or the payment that a history receipt proves, or raises `Unproven`.

    The receipt must come from the payer's shard or, for a credit, from the payer's or the payee's.
    If `account` is given, that shard must also be the shard of `account`. With `refuse_closed`, a
    committee that is known to have closed is trusted only for its last header. A receipt from
    before a restart must have its shard's last header in the old network, as the genesis lists it.
    """
    reader = Reader(content(receipt, MARK))
    header, signatures = Header.read(reader), read_signatures(reader)
    hand_overs = [HandOver.read(reader) for _ in range(reader.count(HAND_OVERS_MAX))]
    # `SlotProof.read` verifies that the cut is in the header's history. `header.home` ends with the
    # shard's index.
    slot, shard = (
        SlotProof.read(reader, header.state_root, header.epoch),
        int.from_bytes(header.home[5:], "little"),
    )

    tag = reader.number(1)
    need(tag in (_CREDIT, _SIGNED), "it is not of a payment")
    number = int.from_bytes(header.home[:4], "little")
    payment, homes = (_read_signed if tag == _SIGNED else _read_credit)(
        network.prefix, number, reader, slot, receipt
    )
    reader.end()

    old = network.ancestor(number)
    level = (old or network).level
    need(
        any(shard_at(level, home) == shard for home in homes)
        and (not account or shard_at(level, account) == shard),
        "it is of another shard",
    )
    if old:
        need(
            header.digest == old.last_headers[shard] and not signatures and not hand_overs,
            UNANCHORED,
        )
        return payment
    # Verify the hand-overs from genesis on. The last committee that they appoint must have signed
    # the header, and no hand-over that we know may have closed it before the header's epoch.
    succession = network.succession(shard)
    committee = succession.follow(hand_overs)[-1]
    need(succession.at(header.epoch) == committee, "its committee had closed before")
    (succession if refuse_closed else committee).check_header(header, signatures)
    return payment


def _read_credit(
    prefix: str, network: int, reader: Reader, slot: SlotProof, receipt: bytes
) -> tuple[Payment, list[bytes]]:
    """Reads a credit and checks that the transaction trie contains it.

    Returns the credit, and the accounts whose shards record it: its payer and its payee.
    """
    # The record's hash includes the tag, which the caller has already read.
    start = reader.at - 1
    payer, seq, id, payee, amount = (
        reader.take(32),
        reader.number(8),
        reader.take(32),
        reader.take(32),
        reader.number(8),
    )
    accounts = address_text(payer, prefix), address_text(payee, prefix)
    # The memo is empty until `_with_content` reads it, and a credit has no signed bytes.
    credit = _with_content(
        reader, Payment(id.hex(), *accounts, amount, b"", seq, slot.epoch, receipt, b"", network)
    )
    # `slot.value` verifies the trie path for a key, and returns the value of its leaf.
    need(
        slot.value(digest("smt 2026-12-30 history record", reader.since(start))) == _RECORDED,
        "the history does not have its record",
    )
    return credit, [payer, payee]


def _read_signed(
    prefix: str, network: int, reader: Reader, slot: SlotProof, receipt: bytes
) -> tuple[Payment, list[bytes]]:
    """Reads a signed payment, and checks its signature and its leaf in the transaction trie.

    Returns the payment, and the accounts whose shards record it: only its payer.
    """
    start, record = reader.at, Record.read(reader)
    payer = account_of(record.payer)
    need(record.network == network, "it is of another network")
    need(is_signed(record.payer, record.id, reader.take(64)), "the payer has not signed")
    # `slot.value` verifies the trie path for the payer's seq. The leaf of a paid seq is a zero byte
    # followed by the payment's id.
    need(
        slot.value(slot_key(payer, record.seq)) == b"\0" + record.id,
        "the history does not have the payment",
    )
    return record.proven(prefix, slot.epoch, receipt, reader.since(start)), [payer]


def _with_content(reader: Reader, credit: Payment) -> Payment:
    """Reads a credit's last field, and returns `credit` with that field set.

    The field is a payment's memo, the answer or refusal of an object, or an adjustment's sign.
    """
    match reader.number(1):
        case 0:
            return dataclasses.replace(credit, memo=reader.take(reader.count(CALL_BYTES_MAX)))
        case 1:
            return dataclasses.replace(credit, answer=reader.take(reader.count(SENT_BYTES_MAX)))
        case 4:
            change = -credit.amount if reader.number(1) else credit.amount
            return dataclasses.replace(credit, amount=0, adjustment=change)
        case tag:
            need(tag == 2, "its credit is malformed")
            kind, text = (
                reader.take(reader.count(maximum)).decode(errors="replace")
                for maximum in (_KIND_BYTES_MAX, _TEXT_BYTES_MAX)
            )
            return dataclasses.replace(credit, refusal=Refusal(kind, text))
