// Verifies Merkle proofs against a shard's snapshot header, for the wallet and the explorer.
// `docs/reference/formats.md` specifies the three kinds:
//
// - An account proof shows an account's balance and next seq.
// - An object proof shows one value in an object's state.
// - A seq proof shows which payment, if any, has consumed a slot. It leads through the shard's
//   history to a *transaction trie*, which holds the transactions of one epoch.
//
// The caller must have checked that the header is certified and belongs to the right shard. Every
// function throws if its proof is invalid.
import { equalBytes } from "@noble/curves/utils.js";
import { blake3 } from "@noble/hashes/blake3.js";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Header } from "./committee.js";
import { digest, little } from "./key.js";
import { need, Reader } from "./reader.js";
import { provenValue } from "./trie.js";

/** The fields of a header against which proofs are verified. */
type State = Pick<Header, "stateRoot" | "epoch">;

/**
 * Verifies an account proof, and returns the account, or zeros if it does not exist. `level` is the
 * number of trits in the network's shard addresses.
 */
export function provenAccount(
  proof: Uint8Array,
  header: State,
  address: Uint8Array,
  level: number,
): { balance: bigint; nextSeq: bigint } {
  const reader = new Reader(proof);
  const { accounts, supply } = readState(reader, header);
  const path = reader.take(reader.number(4));
  reader.end();
  const value = provenValue(path, { hash: accounts, sum: supply, depth: level }, address);
  if (!value) return { balance: 0n, nextSeq: 0n };
  need(value.length === 16, "the account is malformed");
  const fields = new Reader(value);
  return { balance: fields.u64(), nextSeq: fields.u64() };
}

/**
 * Verifies an object proof. Returns the value under a key of the object's state, or undefined if
 * the key is proven absent. The trie holds only the value's hash, so the proof carries the value.
 */
export function provenEntry(
  proof: Uint8Array,
  header: State,
  object: Uint8Array,
  key: Uint8Array,
): Uint8Array | undefined {
  const reader = new Reader(proof);
  const { objects } = readState(reader, header);
  const value = reader.number(1) === 0 ? undefined : reader.take(reader.number(4));
  const path = reader.take(reader.number(4));
  reader.end();
  // The trie of objects holds no money, and its keys share no prefix, so its sum and depth are 0.
  const shown = provenValue(
    path,
    { hash: objects, sum: 0n, depth: 0 },
    digest("smt 2026-12-22 object key", concatBytes(object, key)),
  );
  need(
    value ? shown && equalBytes(shown, digest("smt 2026-12-22 object value", value)) : !shown,
    "the state has another value",
  );
  return value;
}

/** Returns the key of a slot in a transaction trie. */
export const slotKey = (address: Uint8Array, seq: bigint): Uint8Array =>
  digest("smt 2026-11-20 transaction key", concatBytes(address, little(8, seq)));

/**
 * Verifies a seq proof. Returns the id of the payment that has consumed the account's seq, or
 * undefined if the slot is void.
 */
export function provenConsumer(
  proof: Uint8Array,
  header: State,
  address: Uint8Array,
  seq: bigint,
): Uint8Array | undefined {
  const reader = new Reader(proof);
  const value = readSlotProof(reader, header).valueOf(slotKey(address, seq));
  reader.end();
  need(value, "its epoch has not consumed the seq");
  // The leaf is the byte 1 for a void slot, or the byte 0 followed by a payment's id.
  if (value.length === 1 && value[0] === 1) return undefined;
  need(value.length === 33 && value[0] === 0, "what has consumed the seq is malformed");
  return value.subarray(1);
}

/**
 * Parses a seq proof, and verifies that its transaction trie is in the header's history. Returns
 * the trie's epoch, and a function `valueOf` that verifies the rest of the proof for a key of the
 * trie and returns that key's value.
 */
export function readSlotProof(
  reader: Reader,
  header: State,
): { epoch: bigint; valueOf(key: Uint8Array): Uint8Array | undefined } {
  const { history } = readState(reader, header);
  // `transactions` is the root of the epoch's trie, and `count` the number of its transactions.
  // `inclusion` leads from the history's root to that epoch, and `path` continues in the trie.
  const [epoch, count, transactions] = [reader.u64(), reader.take(4), reader.take(32)];
  const [inclusion, path] = [reader.take(reader.number(4)), reader.take(reader.number(4))];

  const entry = digest(
    "smt 2026-11-20 epoch transactions",
    concatBytes(little(8, epoch), transactions, count),
  );
  // The history has one entry for each epoch from 1 on, so its size is the header's epoch.
  const root = historyRoot(inclusion, entry, epoch - 1n, header.epoch);
  need(
    equalBytes(
      digest("smt 2026-11-20 history root", concatBytes(little(8, header.epoch), root)),
      history,
    ),
    "it is of another history",
  );
  return {
    epoch,
    valueOf: (key) => provenValue(path, { hash: transactions, sum: 0n, depth: 0 }, key),
  };
}

/**
 * Parses the components of a shard's state root, with which every proof begins, and verifies them
 * against the header. Returns the sum of the balances, and the roots that proofs continue from.
 */
function readState(reader: Reader, { stateRoot }: State) {
  const start = reader.at;
  const [accounts, supply] = [reader.take(32), reader.u64()];
  // Skip the roots of the channels' outboxes and cursors.
  reader.take(32 + 32);
  const [history, objects] = [reader.take(32), reader.take(32)];
  // Skip the position and the digest of the last log entry that the state contains.
  reader.take(40);
  need(
    equalBytes(digest("smt 2026-11-20 shard state", reader.since(start)), stateRoot),
    "it is of another state than its header",
  );
  return { accounts, supply, history, objects };
}

/**
 * Computes the root of a Merkle log of `size` entries from the inclusion proof for `entry` at
 * `index`, as in RFC 9162, section 2.1.3.2.
 */
function historyRoot(
  proof: Uint8Array,
  entry: Uint8Array,
  index: bigint,
  size: bigint,
): Uint8Array {
  const reader = new Reader(proof);
  need(reader.u64() === index && reader.u64() === size && index < size, "it is of another epoch");
  const join = (left: Uint8Array, right: Uint8Array) =>
    blake3(concatBytes(left, right), { key: utf8ToBytes("smt-trie history node BLAKE3 k 1") });
  let hash: Uint8Array = blake3(entry, { key: utf8ToBytes("smt-trie history leaf BLAKE3 k 1") });
  for (
    let [place, last] = [index, size - 1n];
    last > 0n;
    [place, last] = [place >> 1n, last >> 1n]
  ) {
    if (place % 2n === 1n) hash = join(reader.take(32), hash);
    else if (place < last) hash = join(hash, reader.take(32));
  }
  reader.end();
  return hash;
}
