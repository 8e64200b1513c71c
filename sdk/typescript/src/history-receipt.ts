// Verifies history receipts, as specified in `docs/reference/formats.md`. The client uses them
// where no ordinary receipt exists: for the payments and replies that objects send, and for
// payments that only an archive still has.
//
// A history receipt has a certified header, the hand-overs that lead to its committee, a Merkle
// path, and a *record*, which is a credit or a signed payment. The path leads from the header to
// the trie of one epoch's transactions, and on to the record's leaf in that trie.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import {
  HAND_OVERS_MAX,
  isSigned,
  readHandOver,
  readHeader,
  readSignatures,
  shardOf,
} from "./committee.js";
import { addressText, digest } from "./key.js";
import { accountOf, CALL_BYTES_MAX, memoTextOf, readPayment, SENT_BYTES_MAX } from "./payment.js";
import { readSlotProof, slotKey } from "./proof.js";
import { contentOf, need, Reader } from "./reader.js";
import type { Authority, FinalPayment } from "./receipt.js";

/** The bytes with which every history receipt begins. */
const MARK = /* @__PURE__ */ utf8ToBytes("hist");
/** The limits on the error code and the message with which an object refuses a payment. */
const KIND_BYTES_MAX = 128;
const TEXT_BYTES_MAX = 512;
/** The value of a credit's leaf in the transaction trie. The leaf's key is the record's hash. */
const RECORDED = 2;
/** The first byte of a record, which tells a credit from a signed payment. */
const CREDIT = 0;
const SIGNED = 2;

/** Why a receipt with the signatures of an earlier network is refused. */
export const UNANCHORED =
  "it is from before a restart. `smt-node verify` exchanges it for a valid one";

export const isHistoryReceipt = (receipt: Uint8Array): boolean =>
  equalBytes(receipt.subarray(0, MARK.length), MARK);

/**
 * Verifies a history receipt, and returns the credit or payment that it proves. Throws if the
 * receipt is invalid.
 *
 * `authority` supplies the network's parameters and committees. The header must come from the shard
 * of `account`, or without `account` from the payer's or the payee's shard. With `mustBeSigned`, a
 * credit is rejected, and only a signed payment is accepted. With `refuseClosed`, a committee that
 * is known to have closed is trusted only for its last header. A receipt from before a restart must
 * have its shard's last header in the old network, as the genesis lists it.
 */
export function readHistoryReceipt(
  receipt: Uint8Array,
  authority: Authority,
  account?: Uint8Array,
  { mustBeSigned = false, refuseClosed = false } = {},
): FinalPayment {
  const { address_prefix } = authority;
  const { header, signatures, handOvers, slot, tag, reader } = splitHistoryReceipt(receipt);
  need(tag === SIGNED || (tag === CREDIT && !mustBeSigned), "it is not of a payment");
  const {
    id,
    payer,
    payee,
    amount,
    seq,
    memo = new Uint8Array(),
    ...rest
  } = (tag === SIGNED ? readSigned : readCredit)(reader, slot.valueOf);
  reader.end();

  // `home` consists of the network's number (4 bytes), its level (1) and the shard's index (4).
  const home = new Reader(header.home);
  const [network, level, shard] = [home.number(4), home.number(1), home.number(4)];
  need(tag !== SIGNED || shardOf(payer, level) === shard, "the payer is in another shard");
  need(
    (account ? [account] : [payer, payee]).some((address) => shardOf(address, level) === shard),
    "it is of another shard",
  );
  const proven = {
    id: bytesToHex(id),
    payer: addressText(payer, address_prefix),
    payee: addressText(payee, address_prefix),
    amount,
    memo,
    memoText: memoTextOf(memo),
    seq,
    network,
    epoch: slot.epoch,
    receipt: bytesToHex(receipt),
    signers: signatures.map(({ replica }) => replica),
    ...rest,
  };
  const old = authority.ancestors.find((ancestor) => ancestor.network === network);
  if (old) {
    const isLast = old.lastHeaders.some((last) => equalBytes(last, header.digest));
    need(isLast && signatures.length + handOvers.length === 0, UNANCHORED);
    return { ...proven, served: { since: 0n, until: header.epoch } };
  }
  need(level === authority.level, "it is of another network");
  const succession = authority.succession(shard);
  // `follow` verifies the hand-overs, and returns the committees from the genesis onwards. The last
  // must be the one that the header names (`owns`). It must also be the one that served in the
  // header's epoch according to all known hand-overs, of which the receipt could omit some.
  const chain = succession.follow(handOvers);
  const committee = chain.at(-1)!;
  need(committee.owns(header), "it is of another committee");
  need(
    equalBytes(succession.at(header.epoch).digest, committee.digest),
    "its committee had closed before",
  );
  if (refuseClosed) succession.certify(header, signatures);
  else committee.checkHeader(header, signatures);
  // The committee's last epoch, if a hand-over that closes it is known.
  const until = succession.handOvers[chain.length - 1]?.header.epoch;
  return { ...proven, served: { since: committee.since, ...(until !== undefined && { until }) } };
}

/**
 * Parses a history receipt up to its record's tag, and checks no signature. The returned `reader`
 * continues with the record's fields. @internal
 */
export function splitHistoryReceipt(receipt: Uint8Array) {
  const reader = new Reader(contentOf(receipt, "hist"));
  const [header, signatures] = [readHeader(reader), readSignatures(reader)];
  const handOvers = reader.list(HAND_OVERS_MAX, () => readHandOver(reader));
  // This verifies that an epoch's trie is in the header's history. `slot.valueOf` later verifies
  // the path within that trie.
  const slot = readSlotProof(reader, header);
  const tag = reader.number(1);
  return { header, signatures, handOvers, slot, tag, reader };
}

/** The fields of a record whose leaf in the transaction trie has been verified. */
type Recorded = Record<"id" | "payer" | "payee", Uint8Array> &
  Pick<FinalPayment, "amount" | "seq" | "requestId"> &
  ReturnType<typeof readContent>;
/** Verifies the receipt's path for a key of the transaction trie, and returns the key's value. */
type LeafLookup = (key: Uint8Array) => Uint8Array | undefined;

function readCredit(reader: Reader, valueOf: LeafLookup): Recorded {
  // The record's hash includes the tag, which the caller has already read.
  const start = reader.at - 1;
  const [payer, seq, id, payee, amount] = [
    reader.take(32),
    reader.u64(),
    reader.take(32),
    reader.take(32),
    reader.u64(),
  ];
  const content = readContent(reader, amount);
  const value = valueOf(digest("smt 2026-12-30 history record", reader.since(start)));
  need(value?.length === 1 && value[0] === RECORDED, "the history does not have its record");
  return { id, payer, payee, amount: content.adjustment ? 0n : amount, seq, ...content };
}

/**
 * Parses a signed payment, and verifies its signature and its leaf in the transaction trie. The
 * leaf for the payment's slot must hold a zero byte, followed by the payment's id.
 */
function readSigned(reader: Reader, valueOf: LeafLookup): Recorded {
  const { id, payerKey, signature, payee, amount, seq, memo, requestId } = readPayment(reader);
  const payer = accountOf(payerKey);
  const value = valueOf(slotKey(payer, seq));
  need(
    value?.[0] === 0 && equalBytes(value.subarray(1), id),
    "the history does not have the payment",
  );
  need(isSigned(signature, id, payerKey), "the payer has not signed");
  return { id, payer, payee, amount, seq, memo, ...(requestId && { requestId }) };
}

/** Parses a credit's content: a memo, an object's reply, or an adjustment's sign. */
function readContent(
  reader: Reader,
  amount: bigint,
): Partial<Pick<FinalPayment, "memo" | "answer" | "refusal" | "adjustment">> {
  const tag = reader.number(1);
  if (tag === 0) return { memo: reader.sized(CALL_BYTES_MAX) };
  if (tag === 1) return { answer: reader.sized(SENT_BYTES_MAX) };
  if (tag === 4) return { adjustment: reader.number(1) ? -amount : amount };
  need(tag === 2, "its credit is malformed");
  return {
    refusal: {
      kind: memoTextOf(reader.sized(KIND_BYTES_MAX)),
      text: memoTextOf(reader.sized(TEXT_BYTES_MAX)),
    },
  };
}
