// Verifies receipts, so that wallets and payees know that a payment is final without trusting an
// endpoint. `docs/reference/formats.md` specifies the bytes and the checks.
//
// A receipt consists of a batch's header, the payment with its Merkle path in that batch, a quorum
// of applied records, and the shard's hand-overs since the genesis.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, concatBytes } from "@noble/hashes/utils.js";
import {
  HAND_OVERS_MAX,
  isSigned,
  readHandOver,
  REPLICAS_MAX,
  shardOf,
  type Succession,
} from "./committee.js";
import type { Address } from "./form.js";
import {
  isHistoryReceipt,
  readHistoryReceipt,
  splitHistoryReceipt,
  UNANCHORED,
} from "./history-receipt.js";
import { addressText, digest } from "./key.js";
import { memoized } from "./memo.js";
import { accountOf, memoTextOf, readPayment, type SignedPayment } from "./payment.js";
import { contentOf, need, Reader } from "./reader.js";

/** A payment that a receipt proves. Every field comes from the verified bytes. */
export interface FinalPayment {
  /** The payment's hash, in hex. */
  id: string;
  /** The payer's request id. Absent if the payment has none, as those of objects do. */
  requestId?: string;
  payer: Address;
  payee: Address;
  amount: bigint;
  memo: Uint8Array;
  /**
   * The memo as text, with U+FFFD for invalid UTF-8. The payer chooses it, so treat it as untrusted
   * input.
   */
  memoText: string;
  /** The payment's number among those of its payer. */
  seq: bigint;
  /** The number of the network that has made the payment. It changes with each restart. */
  network: number;
  /** The epoch by which, at the latest, the state of the signers' shard includes the payment. */
  epoch: bigint;
  /** The receipt, in hex. Two receipts of one payment can have different signers. */
  receipt: string;
  /** The seats of the replicas that have signed the receipt. */
  signers: number[];
  /**
   * The first epoch of the committee that signed, and its last epoch if it is known to have closed.
   * The keys of a closed committee might have leaked since. For an ordinary receipt, only its own
   * hand-overs count, so a missing `until` does not prove that the committee still serves.
   */
  served: { since: bigint; until?: bigint };
  /**
   * An object's answer, in CBOR. `Wallet.pay` sets it once the object has accepted the payment.
   * `verifyReceipt` sets it only for the receipt of the object's reply.
   */
  answer?: Uint8Array;
  /** Set only for an object's reply that refuses a payment and returns the money. */
  refusal?: Refusal;
  /** Set if a restart has changed the payee's balance without a payment. `amount` is then 0. */
  adjustment?: bigint;
}

/** A network that a later one continues after a restart. */
export interface Ancestor {
  network: number;
  /** The genesis hash, in hex. */
  hash: string;
  fee: bigint;
  level: number;
  /** The digest of each shard's last header. A receipt from that network must have one of them. */
  lastHeaders: Uint8Array[];
}

/** Why an object has refused a payment. */
export interface Refusal {
  /** An error code from the program or from the network, such as `not_payable`. */
  kind: string;
  text: string;
}

/** The parts of a verified `Network` against which a receipt is checked. @internal */
export interface Authority {
  network: number;
  address_prefix: string;
  level: number;
  ancestors: readonly Ancestor[];
  /** Returns the known committees of a shard. */
  succession(shard: number): Succession;
}

const BATCH_HEADER_BYTES = 109;
const BATCH_COUNT_MAX = 1024;
const SIBLINGS_MAX = 10;

// These hashes are cached, because the receipts of one batch or payer repeat them.
const headerDigest = memoized(16, (header) => digest("smt 2026-11-20 batch header", header));
const appliedDigest = memoized(256, (...parts) =>
  digest("smt 2026-11-20 applied", concatBytes(...parts)),
);
const nodeDigest = memoized(256, (left, right) =>
  digest("smt 2026-11-20 batch node", concatBytes(left, right)),
);
const payerOf = memoized(16, (publicKey) => accountOf(publicKey));

/**
 * Verifies a receipt, and returns the payment that it proves. Throws if the receipt is invalid.
 *
 * `own` is a payment that the caller has signed itself. If the receipt has exactly these bytes, the
 * payer's signature is not verified again. @internal
 */
export function readReceipt(
  receipt: Uint8Array,
  authority: Authority,
  own?: Uint8Array,
): FinalPayment {
  // An archive keeps no batches, so it proves a payment with a history receipt instead.
  if (isHistoryReceipt(receipt))
    return readHistoryReceipt(receipt, authority, undefined, { mustBeSigned: true });
  const { network, address_prefix, level } = authority;
  const reader = new Reader(contentOf(receipt, "rcpt"));
  const number = reader.number(4);
  need(!authority.ancestors.some((old) => old.network === number), UNANCHORED);
  need(number === network && reader.number(1) === level, "it is of another network");
  const [shard, committeeDigest, gateway] = [reader.number(4), reader.take(32), reader.number(1)];
  // Skip the batch's number.
  reader.take(8);
  const [root, count] = [reader.take(32), reader.number(2)];
  // Skip the batch's stamp.
  reader.take(8 + 17);
  const header = headerDigest(reader.since(0));

  const { id, payerKey, payee, amount, memo, seq, requestId, ...payment } = readPayment(reader);
  need(payment.network === network, "the payment is of another network");
  const index = reader.number(2);
  const siblings = reader.list(SIBLINGS_MAX, () => reader.take(32));
  need(index < count && count <= BATCH_COUNT_MAX, "the payment has no place in the batch");
  need(
    equalBytes(batchRoot(payment.bytes, index, count, siblings), root),
    "the payment is not in the batch",
  );

  // Each applied record has a bitmap of the batch's payments that its replica has applied, and the
  // epoch that was in progress at that replica.
  const parts = reader.list(REPLICAS_MAX, () => {
    const start = reader.at;
    const replica = reader.number(1);
    need(reader.number(2) === count, "a signature is of another batch");
    const bits = reader.take(Math.ceil(count / 8));
    need(
      ((bits[index >> 3]! >> (index & 7)) & 1) === 1,
      `replica ${replica} has not applied the payment`,
    );
    need(count % 8 === 0 || bits.at(-1)! >> (count % 8) === 0, "it has spare bits");
    const openEpoch = reader.u64();
    const applied = appliedDigest(committeeDigest, header, reader.since(start));
    return { replica, openEpoch, applied, signature: reader.take(64) };
  });
  const handOvers = reader.list(HAND_OVERS_MAX, () => readHandOver(reader));
  reader.end();

  const payer = payerOf(payerKey);
  need(shardOf(payer, level) === shard, "the payer is in another shard");
  need(
    (own && equalBytes(own, payment.bytes)) || isSigned(payment.signature, id, payerKey),
    "the payer has not signed",
  );

  const succession = authority.succession(shard);
  const chain = succession.follow(handOvers);
  const newest = chain.at(-1)!;
  // The signers are the committee that the last hand-over appoints, or the one that it closes.
  const committee = chain
    .slice(-2)
    .find((candidate) => equalBytes(candidate.digest, committeeDigest));
  need(committee && gateway < committee.members.length, "it is of another committee");
  // This throws unless exactly a quorum has signed, each replica its own applied record.
  committee.checkQuorum(parts, (place) => parts[place]!.applied);
  const epoch = parts.reduce(
    (latest, { openEpoch }) => (openEpoch > latest ? openEpoch : latest),
    0n,
  );
  // A replica can sign its applied record for a payment in its committee's last cut after that cut.
  // So a closed committee's records can name the next committee's first epoch, but no later epoch.
  need(committee === newest || epoch <= newest.since, "its committee had closed before");
  // The receipt could omit or contradict a hand-over that we know. One applied record with an
  // allowed epoch is enough here, because a faulty signer could otherwise spoil a genuine receipt
  // by overstating its epoch.
  const closed = succession.handOvers[chain.indexOf(committee)]?.header.epoch;
  need(
    equalBytes(succession.at(committee.since).digest, committee.digest) &&
      (closed === undefined || parts.some(({ openEpoch }) => openEpoch <= closed + 1n)),
    "its committee had closed before",
  );

  return {
    id: bytesToHex(id),
    ...(requestId && { requestId }),
    payer: addressText(payer, address_prefix),
    payee: addressText(payee, address_prefix),
    amount,
    memo,
    memoText: memoTextOf(memo),
    seq,
    network,
    epoch,
    receipt: bytesToHex(receipt),
    signers: parts.map(({ replica }) => replica),
    served:
      committee === newest
        ? { since: committee.since }
        : { since: committee.since, until: newest.since - 1n },
  };
}

/** Returns the signed payment in a receipt that `readReceipt` has accepted. @internal */
export const signedPaymentOf = (receipt: Uint8Array): SignedPayment =>
  readPayment(
    isHistoryReceipt(receipt)
      ? splitHistoryReceipt(receipt).reader
      : new Reader(contentOf(receipt, "rcpt").subarray(BATCH_HEADER_BYTES)),
  );

/**
 * Computes the Merkle root of a batch of `count` payments from the path of the payment at `index`.
 * A node without a sibling moves up a level unchanged.
 */
function batchRoot(
  payment: Uint8Array,
  index: number,
  count: number,
  siblings: Uint8Array[],
): Uint8Array {
  let node = digest("smt 2026-11-20 batch leaf", payment);
  let used = 0;
  for (
    let [place, width] = [index, count];
    width > 1;
    [place, width] = [place >> 1, (width + 1) >> 1]
  ) {
    if (place % 2 === 0 && place === width - 1) continue;
    const sibling = siblings[used++];
    need(sibling, "its path is too short");
    node = place % 2 ? nodeDigest(sibling, node) : nodeDigest(node, sibling);
  }
  need(used === siblings.length, "its path is too long");
  return node;
}
