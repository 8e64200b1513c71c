// Account proofs, object proofs and seq proofs, as in `docs/reference/formats.md`. The caller has certified the header, for the account's shard.
import { equalBytes } from "@noble/curves/utils.js";
import { blake3 } from "@noble/hashes/blake3.js";
import { concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Header } from "./committee.js";
import { digest, little } from "./key.js";
import { need, Reader } from "./reader.js";
import { provenValue } from "./trie.js";

type State = Pick<Header, "stateRoot" | "epoch">;

/** The account in the header's state, with zeros if it does not exist. `level`: that of the network. */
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

/** The value under a key of an object's state, or nothing if the proof shows that there is none. */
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

/** The key of an account's seq in a transaction trie. */
export const slotKey = (address: Uint8Array, seq: bigint): Uint8Array =>
  digest("smt 2026-11-20 transaction key", concatBytes(address, little(8, seq)));

/** The id of the payment that has consumed a seq of the account, or nothing if the seq was skipped without one. */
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
  if (value.length === 1 && value[0] === 1) return undefined;
  need(value.length === 33 && value[0] === 0, "what has consumed the seq is malformed");
  return value.subarray(1);
}

/** Reads a seq proof, and checks that its cut is in the header's history. `valueOf` follows its path in that cut's transaction trie. */
export function readSlotProof(
  reader: Reader,
  header: State,
): { epoch: bigint; valueOf(key: Uint8Array): Uint8Array | undefined } {
  const { history } = readState(reader, header);
  const [epoch, count, transactions] = [reader.u64(), reader.take(4), reader.take(32)];
  const [inclusion, path] = [reader.take(reader.number(4)), reader.take(reader.number(4))];

  const entry = digest(
    "smt 2026-11-20 epoch transactions",
    concatBytes(little(8, epoch), transactions, count),
  );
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

/** The parts of a shard's state, with which every proof begins. */
function readState(reader: Reader, { stateRoot }: State) {
  const start = reader.at;
  const [accounts, supply] = [reader.take(32), reader.u64()];
  reader.take(32 + 32);
  const [history, objects] = [reader.take(32), reader.take(32)];
  reader.take(40);
  need(
    equalBytes(digest("smt 2026-11-20 shard state", reader.since(start)), stateRoot),
    "it is of another state than its header",
  );
  return { accounts, supply, history, objects };
}

/** The root that an inclusion proof of RFC 9162 (section 2.1.3.2) leads to, for `entry` at `index` among `size` entries. */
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
