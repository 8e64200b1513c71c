import { ed25519 } from "@noble/curves/ed25519.js";
import { bytesToHex, concatBytes, hexToBytes } from "@noble/hashes/utils.js";
import { element } from "./element.js";
import { SmtError } from "./error.js";
import { type Address } from "./form.js";
import { addressText, digest, little } from "./key.js";

/** The committees of a network's genesis: reply of `smt_getGenesis`, in part. Unless you trust the node, compare them with another source. */
export interface Committees {
  network: number;
  address_prefix: string;
  level: number;
  /** In the order of the shards. `record`: a replica's keys as genesis has them. */
  shards: { replicas: { record: string }[] }[];
}

export interface FinalPayment {
  id: string;
  payer: Address;
  payee: Address;
  amount: bigint;
  /** The payment is in this epoch's state of its shard at the latest. */
  epoch: bigint;
  /** Replicas that have signed that they have applied it. */
  signers: number[];
  /** The first epoch of the committee that signed, and its last one if it has closed. The keys of a closed committee may have leaked since. */
  served: { since: bigint; until?: bigint };
}

const { Point, verify } = ed25519;

function need(holds: boolean, why: string): void {
  if (!holds) throw new SmtError("invalid_value", `the receipt proves nothing: ${why}`);
}

const same = (one: Uint8Array, other: Uint8Array) => bytesToHex(one) === bytesToHex(other);

/** Verifies a receipt (hex) by the steps of `docs/reference/formats.md`; throws if it does not show a final payment.
 * Cost: some 10 ms; with hand-overs some 100 ms once, and 20 ms for each. Of their signatures only those by ed25519 are checked. */
export function verifyReceipt(hex: string, { network, address_prefix, level, shards }: Committees): FinalPayment {
  need(/^([0-9a-f]{2})*$/i.test(hex), "it is not in hex");
  const receipt = hexToBytes(hex);
  let at = 0;
  const take = (length: number) => {
    at += length;
    need(at <= receipt.length, "it is cut short");
    return receipt.subarray(at - length, at);
  };
  const number = (length: number) => take(length).reduceRight((high, low) => 256 * high + low, 0);
  const u64 = () => BigInt(`0x${bytesToHex(take(8).slice().reverse())}`);

  need(number(4) === network && number(1) === level, "it is of another network");
  const shard = number(4);
  const { replicas = [] } = shards[shard] ?? {};
  const [size, home, committee] = [replicas.length, receipt.subarray(0, 9), take(32)];
  need(size >= 3 && number(1) < size, "it is of another committee");
  take(8);
  const [root, count] = [take(32), number(2)];
  take(25);
  const header = digest("smt 2026-11-20 batch header", receipt.subarray(0, at));

  const start = at;
  need(number(4) === network, "the payment is of another network");
  const payer = take(32);
  take(8);
  const [payee, amount] = [take(32), u64()];
  const memo = number(4);
  need(memo <= 64, "the memo is too long");
  take(memo + 8);
  const id = digest("smt 2026-11-20 payment", receipt.subarray(start, at));
  need(verify(take(64), id, payer) && !Point.fromBytes(payer, true).isSmallOrder(), "the payer has not signed");
  const address = digest("smt 2026-11-20 account address", payer);
  need((BigInt(`0x${bytesToHex(address)}`) * 3n ** BigInt(level)) >> 256n === BigInt(shard), "the payer is in another shard");

  let node = digest("smt 2026-11-20 batch leaf", receipt.subarray(start, at));
  const index = number(2);
  const siblings = Array.from({ length: Math.min(number(4), 11) }, () => take(32));
  need(index < count && count <= 1024, "the payment has no place in the batch");
  for (let [place, width] = [index, count]; width > 1; [place, width] = [place >> 1, (width + 1) >> 1]) {
    if (place % 2 === 0 && place === width - 1) continue;
    const sibling = siblings.shift() ?? new Uint8Array();
    node = digest("smt 2026-11-20 batch node", place % 2 ? concatBytes(sibling, node) : concatBytes(node, sibling));
  }
  need(siblings.length === 0 && same(node, root), "the payment is not in the batch");

  const quorum = size === 3 ? 2 : Math.floor((2 * size) / 3) + 1;
  need(number(4) === quorum, "not a quorum has signed");
  const signers: number[] = [];
  const signed: [Uint8Array, Uint8Array][] = [];
  let epoch = 0n;
  for (let part = 0; part < quorum; part++) {
    const begin = at;
    const replica = number(1);
    need(replica > (signers.at(-1) ?? -1) && replica < size, "its signers are out of order");
    need(number(2) === count, "a signature is of another batch");
    const bits = take(Math.ceil(count / 8));
    need(((bits[index >> 3]! >> (index & 7)) & 1) === 1, `replica ${replica} has not applied the payment`);
    need(count % 8 === 0 || bits.at(-1)! >> count % 8 === 0, "it has spare bits");
    const open = u64();
    const applied = digest("smt 2026-11-20 applied", concatBytes(committee, header, receipt.subarray(begin, at)));
    signed.push([take(64), applied]);
    signers.push(replica);
    if (open > epoch) epoch = open;
  }

  const appoint = (since: bigint, keys: Uint8Array[]) => ({
    since,
    keys,
    name: digest("smt 2026-11-20 committee", concatBytes(home, little(8, since), little(4, size), ...keys)),
  });
  let newest = appoint(0n, replicas.map(({ record }) => hexToBytes(record)));
  let before: typeof newest | undefined;
  let named: bigint | undefined;
  const handOvers = number(4);
  need(handOvers <= 256, "it has too many hand-overs");
  for (let step = 0; step < handOvers; step++) {
    const begin = at;
    need(same(take(9), home), "a hand-over is of another shard");
    const last = u64();
    take(32 + 32 + 8 + 32 + 8 + 17);
    const [own, next] = [take(32), take(32)].map((bytes) => BigInt(`0x${bytesToHex(bytes)}`));
    need(own === (named ?? element(newest.name, newest.keys)) && last >= newest.since && last > 0n, "a hand-over closes another committee");
    take(2);
    need(take(32).every((byte) => byte === 0) && number(4) === level, "a hand-over is malformed");
    take(80 * level + 32);
    const closing = digest("smt 2026-11-20 snapshot header", receipt.subarray(begin, at));
    need(number(4) === quorum, "not a quorum has signed a hand-over");
    const seats: number[] = [];
    while (seats.length < quorum) {
      const seat = number(1);
      need(seat > (seats.at(-1) ?? -1) && seat < size, "the signers of a hand-over are out of order");
      need(verify(take(64), closing, newest.keys[seat]!.subarray(0, 32)), `replica ${seat} has not signed a hand-over`);
      take(64);
      seats.push(seat);
    }
    need(number(4) === size, "a hand-over changes the number of seats");
    const keys = newest.keys.map(() => take(192));
    const replaced = newest.keys.flatMap((old, seat) => (same(old, keys[seat]!) ? [] : [seat]));
    need(replaced.length === 1 && (size > 3 || !seats.includes(replaced[0]!)), "a hand-over does not replace one seat by the others' will");
    need([0, 32].every((key) => new Set(keys.map((record) => bytesToHex(record.subarray(key, key + 32)))).size === size), "two seats share a key");
    [before, newest] = [newest, appoint(last + 1n, keys)];
    named = element(newest.name, keys);
    need(next === named, "a hand-over has other members than its header names");
  }
  need(at === receipt.length, "it has more than it should");

  const isClosed = before !== undefined && same(before.name, committee);
  const { since, keys, name } = isClosed ? before! : newest;
  need(same(name, committee), "it is of another committee");
  // What the closing cut holds may be signed as applied after it, with the next epoch open.
  need(!isClosed || epoch <= newest.since, "its committee had closed before");
  signers.forEach((replica, part) => need(verify(...signed[part]!, keys[replica]!.subarray(0, 32)), `replica ${replica} has not signed`));
  const served = isClosed ? { since, until: newest.since - 1n } : { since };
  const [from, to] = [address, payee].map((bytes) => addressText(bytes, address_prefix));
  return { id: bytesToHex(id), payer: from!, payee: to!, amount, epoch, signers, served };
}
