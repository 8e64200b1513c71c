// Verifies history receipts, by the steps of `docs/reference/formats.md`. They prove the payments and replies of objects, and archived payments.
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
import { need, Reader } from "./reader.js";
import type { Authority, FinalPayment } from "./receipt.js";

const MARK = /* @__PURE__ */ utf8ToBytes("hist");
const KIND_BYTES_MAX = 128;
const TEXT_BYTES_MAX = 512;
/** The value of a record's leaf in the transaction trie. */
const RECORDED = 2;
/** The tags of records. */
const CREDIT = 0;
const SIGNED = 2;

export const isHistoryReceipt = (receipt: Uint8Array): boolean =>
  equalBytes(receipt.subarray(0, MARK.length), MARK);

/**
 * Throws unless a certified cut has the receipt's credit or payment. That cut must be of the shard of `account`, or else of the payer or the payee.
 * With `mustBeSigned`, only the payment of a key counts.
 */
export function readHistoryReceipt(
  receipt: Uint8Array,
  authority: Authority,
  account?: Uint8Array,
  mustBeSigned = false,
): FinalPayment {
  const { address_prefix, level } = authority;
  const reader = new Reader(receipt);
  need(equalBytes(reader.take(MARK.length), MARK), "it is no history receipt");
  const [header, signatures] = [readHeader(reader), readSignatures(reader)];
  const handOvers = reader.list(HAND_OVERS_MAX, () => readHandOver(reader));
  const slot = readSlotProof(reader, header);

  const tag = reader.number(1);
  need(tag === SIGNED || (tag === CREDIT && !mustBeSigned), "it is not of a payment");
  const {
    id,
    payer,
    payee,
    amount,
    seq,
    memo = new Uint8Array(),
    ...outcome
  } = (tag === SIGNED ? readSigned : readCredit)(reader, slot.valueOf);
  reader.end();

  const shard = new Reader(header.home.subarray(5)).number(4);
  need(tag !== SIGNED || shardOf(payer, level) === shard, "the payer is in another shard");
  need(
    (account ? [account] : [payer, payee]).some((address) => shardOf(address, level) === shard),
    "it is of another shard",
  );
  const succession = authority.succession(shard);
  const chain = succession.follow(handOvers);
  const committee = chain.at(-1)!;
  need(committee.owns(header), "it is of another committee");
  need(
    equalBytes(succession.at(header.epoch).digest, committee.digest),
    "its committee had closed before",
  );
  committee.checkQuorum(signatures, () => header.digest);
  const until = succession.handOvers[chain.length - 1]?.header.epoch;

  return {
    id: bytesToHex(id),
    payer: addressText(payer, address_prefix),
    payee: addressText(payee, address_prefix),
    amount,
    memo,
    memoText: memoTextOf(memo),
    seq,
    epoch: slot.epoch,
    receipt: bytesToHex(receipt),
    signers: signatures.map(({ replica }) => replica),
    served: { since: committee.since, ...(until !== undefined && { until }) },
    ...outcome,
  };
}

/** What a record says. Its reader has checked its leaf in the transaction trie. */
type Recorded = Record<"id" | "payer" | "payee", Uint8Array> &
  Pick<FinalPayment, "amount" | "seq"> &
  ReturnType<typeof readContent>;
type Leaves = (key: Uint8Array) => Uint8Array | undefined;

function readCredit(reader: Reader, valueOf: Leaves): Recorded {
  const start = reader.at - 1;
  const [payer, seq, id, payee, amount] = [
    reader.take(32),
    reader.u64(),
    reader.take(32),
    reader.take(32),
    reader.u64(),
  ];
  const content = readContent(reader);
  const value = valueOf(digest("smt 2026-12-30 history record", reader.since(start)));
  need(value?.length === 1 && value[0] === RECORDED, "the history does not have its record");
  return { id, payer, payee, amount, seq, ...content };
}

function readSigned(reader: Reader, valueOf: Leaves): Recorded {
  const { id, payerKey, signature, payee, amount, seq, memo } = readPayment(reader);
  const payer = accountOf(payerKey);
  const value = valueOf(slotKey(payer, seq));
  need(
    value?.[0] === 0 && equalBytes(value.subarray(1), id),
    "the history does not have the payment",
  );
  need(isSigned(signature, id, payerKey), "the payer has not signed");
  return { id, payer, payee, amount, seq, memo };
}

function readContent(reader: Reader): Partial<Pick<FinalPayment, "memo" | "answer" | "refusal">> {
  const tag = reader.number(1);
  if (tag === 0) return { memo: reader.sized(CALL_BYTES_MAX) };
  if (tag === 1) return { answer: reader.sized(SENT_BYTES_MAX) };
  need(tag === 2, "its credit is malformed");
  return {
    refusal: {
      kind: memoTextOf(reader.sized(KIND_BYTES_MAX)),
      text: memoTextOf(reader.sized(TEXT_BYTES_MAX)),
    },
  };
}
