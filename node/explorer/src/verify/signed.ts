// Checks of what committees have signed. Each is told what the view asks about, and takes nothing else from a reply than bytes to verify.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { Certifier, type SignedHeader, whole } from "../../../../sdk/typescript/src/certifier.js";
import { type Header, readHeader, shardOf } from "../../../../sdk/typescript/src/committee.js";
import {
  isHistoryReceipt,
  readHistoryReceipt,
} from "../../../../sdk/typescript/src/history-receipt.js";
import {
  addressBytes,
  addressText,
  type FinalPayment,
  Journal,
  type Network,
  SmtError,
} from "../../../../sdk/typescript/src/index.js";
import { verifyReply } from "../../../../sdk/typescript/src/outcome.js";
import {
  provenAccount,
  provenConsumer,
  provenEntry,
} from "../../../../sdk/typescript/src/proof.js";
import { bytesOf, need, Reader } from "../../../../sdk/typescript/src/reader.js";
import { connection } from "../net.js";
import { isWord, tritsOf } from "../overview/hierarchy.js";

/** What a check has found. */
export interface Finding<T> {
  value: T;
  /** For what can change: the signed state that it is from. */
  state?: Header;
  /** Only a committee that has been replaced vouches for it, and its keys may have leaked. */
  isOfReplaced?: boolean;
}

interface Proof extends SignedHeader {
  proof: string;
}

const OUTCOME_WAIT_MS = 5000;
const REMEMBERED_MAX = 16;
/** Certified headers. The proofs of one view mostly share theirs, and its signatures take most of the time. */
const remembered = new Map<string, Header>();
let journal: Promise<Journal> | undefined;

/** Hand-overs are remembered in the wallet's journal, or until the next reload in a browser that stores nothing. */
async function certifierOf(network: Network, shard: number): Promise<Certifier> {
  const durable = Journal.inBrowser();
  journal ??= durable.listCalls(network.hash).then(
    () => durable,
    () => Journal.inMemory(),
  );
  return new Certifier(connection, network, shard, await journal);
}

async function learnHandOvers(network: Network, shard: number): Promise<void> {
  const certifier = await certifierOf(network, shard);
  await certifier.recall();
  await certifier.fetch();
  await certifier.keep();
}

async function certified(network: Network, shard: number, reply: SignedHeader): Promise<Header> {
  const certifier = await certifierOf(network, shard);
  await certifier.recall();
  // An honest node has such headers too, so they are no reason for an alarm.
  const { epoch } = whole(reply.header, readHeader);
  if (epoch === 0n)
    throw new SmtError("unverifiable", "no committee signs the state at genesis", true);
  if (epoch < network.succession(shard).newest.since)
    throw new SmtError("unverifiable", "the committee that signed it has been replaced", true);
  const name = JSON.stringify([network.hash, shard, reply.header, reply.signatures]);
  const header = remembered.get(name) ?? (await certifier.header(reply));
  if (remembered.size >= REMEMBERED_MAX) remembered.clear();
  remembered.set(name, header);
  await certifier.keep();
  return header;
}

export async function checkBalance(network: Network, address: string) {
  const account = addressBytes(address, network.address_prefix);
  const reply = await connection.call<Proof>("smt_getProof", { address });
  const state = await certified(network, shardOf(account, network.level), reply);
  const { balance, nextSeq } = provenAccount(bytesOf(reply.proof), state, account, network.level);
  return { value: { balance, nextSeq, epoch: state.epoch, timeUs: state.timeUs }, state };
}

/** `key` is in hex. */
export async function checkEntry(
  network: Network,
  object: Uint8Array,
  key: string,
): Promise<Finding<{ value?: Uint8Array }>> {
  const reply = await connection.call<Proof>("smt_getObjectProof", {
    object: addressText(object, network.address_prefix),
    key,
  });
  const state = await certified(network, shardOf(object, network.level), reply);
  return {
    value: { value: provenEntry(bytesOf(reply.proof), state, object, hexToBytes(key)) },
    state,
  };
}

export function shardIndex(word: string, level: number): number {
  if (!isWord(word) || tritsOf(word).length !== level)
    throw new SmtError("invalid_value", "this network has no such shard");
  return tritsOf(word).reduce((index, trit) => 3 * index + trit, 0);
}

/** A shard's header of an epoch, or its newest. */
export async function checkSnapshot(network: Network, word: string, wanted?: string) {
  const shard = shardIndex(word, network.level);
  const reply = await connection.call<SignedHeader>("smt_getSnapshot", {
    shard: word,
    epoch: wanted,
  });
  if (wanted) await learnHandOvers(network, shard);
  // It may come with more signatures than it needs.
  const signatures = reply.signatures.slice(0, network.succession(shard).newest.quorum);
  const header = await certified(network, shard, { header: reply.header, signatures });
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

/** A receipt in hex. Most errors are worth a retry, because a payment that is unknown or waiting may still become final. */
async function fetchReceipt(method: string, params: object): Promise<string> {
  const { receipt } = await connection
    .call<{ receipt: string }>(method, params)
    .catch((error: SmtError) => {
      throw new SmtError(error.kind, error.message, !error.is("invalid_params", "pruned"));
    });
  return receipt;
}

export type Parties = Pick<FinalPayment, "id" | "payer" | "payee">;

/** The reply of an object to a payment. The node waits a while for it. */
export async function checkOutcome(
  network: Network,
  payment: Parties,
): Promise<Finding<FinalPayment>> {
  const receipt = await fetchReceipt("smt_getOutcome", {
    id: payment.id,
    object: payment.payee,
    timeout_ms: OUTCOME_WAIT_MS,
  });
  await learnHandOvers(network, shardOf(addressBytes(payment.payee), network.level));
  const value = verifyReply(network, payment, receipt);
  return { value, isOfReplaced: value.served.until !== undefined };
}

/** That a credit has reached the shard of its payee. */
export async function checkArrival(
  network: Network,
  { id, payer, payee }: Parties,
): Promise<Finding<FinalPayment>> {
  const receipt = await fetchReceipt("smt_getHistoryReceipt", { id, address: payee });
  await learnHandOvers(network, shardOf(addressBytes(payee), network.level));
  const value = readHistoryReceipt(bytesOf(receipt), network, addressBytes(payee));
  need(
    value.id === id && value.payer === payer && value.payee === payee,
    "it is of another payment",
  );
  return { value, isOfReplaced: value.served.until !== undefined };
}

export async function checkReceipt(network: Network, id: string): Promise<Finding<FinalPayment>> {
  const receipt = await fetchReceipt("smt_getReceipt", { id });
  // An archived payment has a history receipt, which has a mark in front of its header.
  const [head, isArchived] = [new Reader(bytesOf(receipt)), isHistoryReceipt(bytesOf(receipt))];
  head.take((isArchived ? 4 : 0) + 4 + 1);
  const [shard, committee] = [head.number(4), head.take(32)];
  need(shard < 3 ** network.level, "it is of another network");
  // A receipt brings hand-overs of its own, which must not come before the remembered ones.
  await learnHandOvers(network, shard);
  const paid = isArchived
    ? readHistoryReceipt(bytesOf(receipt), network, undefined, true)
    : network.verifyReceipt(receipt);
  need(paid.id === id, "it is of another payment");
  const isOfNewest = isArchived
    ? paid.served.until === undefined
    : equalBytes(committee, network.succession(shard).newest.digest);
  const isOfReplaced = !isOfNewest && !(await isConfirmed(network, shard, paid).catch(() => false));
  return { value: paid, isOfReplaced };
}

/** Whether the present committee has the payment in its history. */
async function isConfirmed(
  network: Network,
  shard: number,
  { id, payer, seq }: FinalPayment,
): Promise<boolean> {
  const reply = await connection.call<Proof>("smt_getSeqProof", { id });
  const consumer = provenConsumer(
    bytesOf(reply.proof),
    await certified(network, shard, reply),
    addressBytes(payer),
    seq,
  );
  return consumer !== undefined && bytesToHex(consumer) === id;
}
