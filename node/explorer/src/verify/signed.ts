// Fetches data from the node and verifies it against the signatures of a shard's committee:
// balances, the state of objects, snapshot headers and receipts.
//
// The node is not trusted. So each check reads its result only from bytes that it has verified, and
// makes sure that they concern the account or payment that the caller asked about.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import {
  certifiedHeader,
  fetchHandOvers,
  type SignedHeader,
  whole,
} from "../../../../sdk/typescript/src/certifier.js";
import {
  type Header,
  readHandOver,
  readHeader,
  shardOf,
} from "../../../../sdk/typescript/src/committee.js";
import {
  isHistoryReceipt,
  readHistoryReceipt,
} from "../../../../sdk/typescript/src/history-receipt.js";
import {
  addressBytes,
  addressText,
  type FinalPayment,
  type Network,
  SmtError,
} from "../../../../sdk/typescript/src/index.js";
import { verifyReply } from "../../../../sdk/typescript/src/outcome.js";
import {
  provenAccount,
  provenConsumer,
  provenEntry,
} from "../../../../sdk/typescript/src/proof.js";
import { bytesOf, contentOf, need, Reader } from "../../../../sdk/typescript/src/reader.js";
import { connection } from "../net.js";
import { isWord, tritsOf } from "../overview/hierarchy.js";
import { readHandOvers, writeHandOvers } from "../stored.js";

export interface CheckResult<T> {
  value: T;
  /** For a value that can change, such as a balance: the header that tells how recent it is. */
  state?: Header;
  /** Whether only a replaced committee has signed the value. Its keys may have leaked since. */
  isOfReplaced?: boolean;
}

/** A reply with a signed header, and a Merkle proof under that header in hex. */
interface Proof extends SignedHeader {
  proof: string;
}

const OUTCOME_WAIT_MS = 5000;

/**
 * Adds the hand-overs that this browser has stored to `network.succession(shard)`, and stores any
 * that are new. So a replaced committee is not trusted again after a reload.
 */
function syncHandOvers(network: Network, shard: number): void {
  const succession = network.succession(shard);
  succession.follow(readHandOvers(network.hash, shard).map((hex) => whole(hex, readHandOver)));
  const all = succession.handOvers.map(({ bytes }) => bytesToHex(bytes));
  writeHandOvers(network.hash, shard, all);
}

/** Updates the shard's list of committees, from this browser's storage and then from the node. */
async function learnHandOvers(network: Network, shard: number): Promise<void> {
  syncHandOvers(network, shard);
  await fetchHandOvers(connection, network, shard);
  syncHandOvers(network, shard);
}

/**
 * Verifies that the shard's committee has certified the header in `reply`, and returns the decoded
 * header. Rejects headers from before the newest known committee.
 */
async function verifyHeader(network: Network, shard: number, reply: SignedHeader): Promise<Header> {
  syncHandOvers(network, shard);
  // An honest node also serves the genesis header and the headers of replaced committees. So report
  // these as `unverifiable`, which does not accuse the node of lying, and as retryable (`true`).
  // `whole` only decodes the header, and `since` is a committee's first epoch.
  const { epoch } = whole(reply.header, readHeader);
  if (epoch === 0n)
    throw new SmtError("unverifiable", "no committee signs the state at genesis", true);
  if (epoch < network.succession(shard).newest.since)
    throw new SmtError("unverifiable", "the committee that signed it has been replaced", true);
  // This verifies the signatures, after fetching any hand-overs that it lacks.
  const header = await certifiedHeader(connection, network, shard, reply);
  syncHandOvers(network, shard);
  return header;
}

/** Fetches and verifies an account's balance and next seq under the node's newest header. */
export async function checkBalance(network: Network, address: string) {
  const account = addressBytes(address, network.address_prefix);
  const reply = await connection.call<Proof>("smt_getProof", { address });
  const state = await verifyHeader(network, shardOf(account, network.level), reply);
  const { balance, nextSeq } = provenAccount(bytesOf(reply.proof), state, account, network.level);
  return { value: { balance, nextSeq, epoch: state.epoch, timeUs: state.timeUs }, state };
}

/**
 * Fetches and verifies the value under `key`, given in hex, in an object's state. The inner `value`
 * is absent if the proof shows that the key does not exist.
 */
export async function checkEntry(
  network: Network,
  object: Uint8Array,
  key: string,
): Promise<CheckResult<{ value?: Uint8Array }>> {
  const reply = await connection.call<Proof>("smt_getObjectProof", {
    object: addressText(object, network.address_prefix),
    key,
  });
  const state = await verifyHeader(network, shardOf(object, network.level), reply);
  return {
    value: { value: provenEntry(bytesOf(reply.proof), state, object, hexToBytes(key)) },
    state,
  };
}

/**
 * Converts a shard's name to its index by reading the trits as a base-3 number: `1.2` gives 5.
 * Throws if a network of 3^level shards has no such shard.
 */
export function shardIndex(shardName: string, level: number): number {
  // `isWord` accepts trits that are separated by dots, and the name `root`, which has no trits.
  if (!isWord(shardName) || tritsOf(shardName).length !== level)
    throw new SmtError("invalid_value", "this network has no such shard");
  return tritsOf(shardName).reduce((index, trit) => 3 * index + trit, 0);
}

/**
 * Fetches and verifies a shard's snapshot header for the epoch `wanted`, or else its newest header.
 * Only the newest header is returned with `state`, because a header that was requested by its epoch
 * cannot become outdated.
 */
export async function checkSnapshot(network: Network, shardName: string, wanted?: string) {
  const shard = shardIndex(shardName, network.level);
  const reply = await connection.call<SignedHeader>("smt_getSnapshot", {
    shard: shardName,
    epoch: wanted,
  });
  if (wanted) await learnHandOvers(network, shard);
  // The reply may have more signatures than necessary. Verify and list only a quorum.
  const signatures = reply.signatures.slice(0, network.succession(shard).newest.quorum);
  const header = await verifyHeader(network, shard, { header: reply.header, signatures });
  const { epoch, timeUs, supply } = header;
  need(!wanted || epoch === BigInt(wanted), "it is of another epoch");
  const signers = signatures.map(({ replica }) => replica);
  const value = {
    epoch,
    timeUs,
    supply,
    signers,
    digest: bytesToHex(header.digest),
    stateRoot: bytesToHex(header.stateRoot),
  };
  return { value, state: wanted ? undefined : header };
}

/**
 * Calls an RPC method that returns a receipt, and returns the receipt in hex, unverified. Most
 * errors are marked retryable, because an unknown or pending payment may still become final.
 */
async function fetchReceipt(method: string, params: object): Promise<string> {
  const { receipt } = await connection
    .call<{ receipt: string }>(method, params)
    .catch((error: SmtError) => {
      throw new SmtError(error.kind, error.message, !error.is("invalid_params", "pruned"));
    });
  return receipt;
}

/** The id, payer and payee of a payment or a credit. */
export type Parties = Pick<FinalPayment, "id" | "payer" | "payee">;

/**
 * Fetches and verifies an object's reply to a payment, which tells whether the object has accepted
 * or refused the payment. The node waits up to `OUTCOME_WAIT_MS` for that reply.
 */
export async function checkOutcome(
  network: Network,
  payment: Parties,
): Promise<CheckResult<FinalPayment>> {
  const receipt = await fetchReceipt("smt_getOutcome", {
    id: payment.id,
    object: payment.payee,
    timeout_ms: OUTCOME_WAIT_MS,
  });
  await learnHandOvers(network, shardOf(addressBytes(payment.payee), network.level));
  const value = verifyReply(network, payment, receipt);
  // `served.until` is the last epoch of the signing committee, and is set only if it was replaced.
  return { value, isOfReplaced: value.served.until !== undefined };
}

/** Verifies, with a history receipt, that a credit has reached its payee's shard. */
export async function checkArrival(
  network: Network,
  { id, payer, payee }: Parties,
): Promise<CheckResult<FinalPayment>> {
  const receipt = await fetchReceipt("smt_getHistoryReceipt", { id, address: payee });
  await learnHandOvers(network, shardOf(addressBytes(payee), network.level));
  const value = readHistoryReceipt(bytesOf(receipt), network, addressBytes(payee));
  need(
    value.id === id && value.payer === payer && value.payee === payee,
    "it is of another payment",
  );
  return { value, isOfReplaced: value.served.until !== undefined };
}

/**
 * Fetches and verifies the receipt of a payment, which proves that the payment is final. If a
 * replaced committee has signed the receipt, this also tries to confirm the payment under a header
 * of the current committee, and sets `isOfReplaced` if that fails.
 */
export async function checkReceipt(
  network: Network,
  id: string,
): Promise<CheckResult<FinalPayment>> {
  const receipt = await fetchReceipt("smt_getReceipt", { id });
  // Peek at the receipt's shard, which follows the network's number (4 bytes) and level (1 byte).
  // In an ordinary receipt, the committee's digest comes next. An archived payment has a history
  // receipt instead.
  const isArchived = isHistoryReceipt(bytesOf(receipt));
  const head = new Reader(contentOf(bytesOf(receipt), isArchived ? "hist" : "rcpt"));
  head.take(4 + 1);
  const [shard, committee] = [head.number(4), head.take(32)];
  need(shard < 3 ** network.level, "it is of another network");
  // A receipt contains hand-overs too, which could be forged with leaked keys. If two hand-overs
  // conflict, the first one seen wins, so load the stored hand-overs before reading the receipt.
  await learnHandOvers(network, shard);
  // `mustBeSigned` accepts only a payment that its payer has signed, not a credit.
  const paid = isArchived
    ? readHistoryReceipt(bytesOf(receipt), network, undefined, { mustBeSigned: true })
    : network.verifyReceipt(receipt);
  need(paid.id === id, "it is of another payment");
  const isOfNewest = isArchived
    ? paid.served.until === undefined
    : equalBytes(committee, network.succession(shard).newest.digest);
  const isOfReplaced = !isOfNewest && !(await isConfirmed(network, shard, paid).catch(() => false));
  return { value: paid, isOfReplaced };
}

/**
 * Returns whether the shard's history, under a header of the current committee, has this payment at
 * the payer's seq. Throws if the node provides no valid proof.
 */
async function isConfirmed(
  network: Network,
  shard: number,
  { id, payer, seq }: FinalPayment,
): Promise<boolean> {
  const reply = await connection.call<Proof>("smt_getSeqProof", { id });
  // This is the id of the payment that has used the seq, or `undefined` if the slot is void.
  const consumer = provenConsumer(
    bytesOf(reply.proof),
    await verifyHeader(network, shard, reply),
    addressBytes(payer),
    seq,
  );
  return consumer !== undefined && bytesToHex(consumer) === id;
}
