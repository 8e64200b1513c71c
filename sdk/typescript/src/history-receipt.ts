// Verifies history receipts of credits, by the steps of `docs/reference/formats.md`. They prove the payments and the replies of objects.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { HAND_OVERS_MAX, readHandOver, readHeader, readSignatures, shardOf } from "./committee.js";
import { addressText, digest } from "./key.js";
import { CALL_BYTES_MAX, memoTextOf, SENT_BYTES_MAX } from "./payment.js";
import { readSlotProof } from "./proof.js";
import { need, Reader } from "./reader.js";
import type { Authority, FinalPayment } from "./receipt.js";

const MARK = /* @__PURE__ */ utf8ToBytes("hist");
const KIND_BYTES_MAX = 128;
const TEXT_BYTES_MAX = 512;
/** The value of a record's leaf in the transaction trie. */
const RECORDED = 2;

export const isHistoryReceipt = (receipt: Uint8Array): boolean => equalBytes(receipt.subarray(0, MARK.length), MARK);

/** Throws unless a certified cut has the receipt's credit. That cut must be of the shard of `account`, or else of the payer or the payee. */
export function readHistoryReceipt(receipt: Uint8Array, authority: Authority, account?: Uint8Array): FinalPayment {
  const { address_prefix, level } = authority;
  const reader = new Reader(receipt);
  need(equalBytes(reader.take(MARK.length), MARK), "it is no history receipt");
  const [header, signatures] = [readHeader(reader), readSignatures(reader)];
  const handOvers = reader.list(HAND_OVERS_MAX, () => readHandOver(reader));
  const slot = readSlotProof(reader, header);

  const start = reader.at;
  need(reader.number(1) === 0, "it is not of a payment");
  const [payer, seq, id, payee, amount] = [reader.take(32), reader.u64(), reader.take(32), reader.take(32), reader.u64()];
  const { memo = new Uint8Array(), ...outcome } = readContent(reader);
  reader.end();
  const value = slot.valueOf(digest("smt 2026-12-30 history record", reader.since(start)));
  need(value?.length === 1 && value[0] === RECORDED, "the history does not have its record");

  const shard = new Reader(header.home.subarray(5)).number(4);
  need((account ? [account] : [payer, payee]).some((address) => shardOf(address, level) === shard), "it is of another shard");
  const succession = authority.succession(shard);
  const chain = succession.follow(handOvers);
  const committee = chain.at(-1)!;
  need(committee.owns(header), "it is of another committee");
  need(equalBytes(succession.at(header.epoch).digest, committee.digest), "its committee had closed before");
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

function readContent(reader: Reader): Partial<Pick<FinalPayment, "memo" | "answer" | "refusal">> {
  const tag = reader.number(1);
  if (tag === 0) return { memo: reader.sized(CALL_BYTES_MAX) };
  if (tag === 1) return { answer: reader.sized(SENT_BYTES_MAX) };
  need(tag === 2, "its credit is malformed");
  return { refusal: { kind: memoTextOf(reader.sized(KIND_BYTES_MAX)), text: memoTextOf(reader.sized(TEXT_BYTES_MAX)) } };
}
