// A model of headers and claims, which makes the inputs of Step and Join. It shares no code with
// smt-zk, and checks nothing: it makes inputs for false claims as readily as for true ones.

import { BASE8, L, mod, multiply } from "./field.mjs";
import { load } from "./harness.mjs";

export const [SENT, RECEIVED] = [0, 1];
export const [STEP_KEY, JOIN_KEY] = [11n, 12n];
const KEYS = [STEP_KEY, JOIN_KEY];
const LIST = [1n, 2n];

export const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
export const sum = (numbers) => numbers.reduce((a, b) => a + b, 0n);
const least = (numbers) => numbers.reduce((a, b) => (a < b ? a : b));
export const threes = (list) => times(list.length / 3, (i) => list.slice(3 * i, 3 * i + 3));
export const flows = (levels, amount = () => 0n) =>
  times(levels, (level) => times(2, (sibling) => times(2, (side) => amount(level, sibling, side))));

function cached(compute) {
  const known = new Map();
  return (...args) => {
    if (!known.has(String(args))) known.set(String(args), compute(...args));
    return known.get(String(args));
  };
}

// poseidon.mjs compares these instances with circomlib.
const poseidon = cached((list) => load(`poseidon-${list.length}`).program.compute({ in: list })[1]);
const tag = (text) => BigInt(`0x${Buffer.from(text).toString("hex")}`);

function poseidonMany(list) {
  let hash = BigInt(list.length);
  for (let at = 0; at < list.length; at += 11) hash = poseidon([hash, ...list.slice(at, at + 11)]);
  return hash;
}

// Committees are numbered. Number 0 has keys like the others, but headers name it by the element 0.
const secret = (committee, seat) => BigInt(100 * committee + seat + 1);
const point = cached((scalar) => multiply(scalar, BASE8));
const keysOf = (committee, size) => times(size, (seat) => point(secret(committee, seat)));
const element = (committee, size) =>
  committee === 0 ? 0n : poseidonMany([...LIST, ...keysOf(committee, size).flat()]);

function sign(key, message) {
  const nonce = 77n;
  const challenge = poseidon([...point(nonce), ...point(key), message]);
  return { r: point(nonce), s: mod(nonce + 8n * key * challenge, L) };
}

// The header of an unused slot. size: of its committees.
export const padding = () => ({
  address: 0n,
  epoch: 0n,
  time: 2n ** 64n - 1n,
  supply: 0n,
  committee: 0,
  next: 0,
  size: 3,
  blake: [5n, 6n],
  flow: flows(9),
});

export const genesis = (shards) =>
  times(shards, (i) => ({
    ...padding(),
    address: BigInt(700 + i),
    time: 0n,
    supply: 1000n,
    committee: 1,
    next: 1,
  }));

// A copy of `value`, changed in place by `change`.
export function changed(value, change) {
  const copy = structuredClone(value);
  change(copy);
  return copy;
}

// Makes a header its successor.
export function tick(header) {
  header.epoch += 1n;
  header.time += 1000n + header.address;
  header.committee = header.next;
}

// The pair of counters in which shard `own` counts shard `other`.
function counters(headers, own, other) {
  const above = (shard, level) => Math.floor(shard / 3 ** level);
  let level = 0;
  while (above(own, level + 1) !== above(other, level + 1)) level++;
  const siblings = [0, 1, 2].filter((child) => child !== above(own, level) % 3);
  return headers[own].flow[level][siblings.indexOf(above(other, level) % 3)];
}

export function send(headers, from, to, amount) {
  headers[from].supply -= amount;
  counters(headers, from, to)[SENT] += amount;
}

export function receive(headers, from, to, amount) {
  headers[to].supply += amount;
  counters(headers, to, from)[RECEIVED] += amount;
}

const fields = ({ epoch, time, supply, committee, next, size, blake, flow }) => [
  epoch,
  time,
  supply,
  element(committee, size),
  element(next, size),
  ...blake,
  poseidonMany(flow.flat(2)),
];
export const digest = (header) => poseidon([tag("smt header"), header.address, ...fields(header)]);

export function rootOf(headers) {
  let row = headers.map(digest);
  while (row.length > 1) row = threes(row).map((three) => poseidon(three));
  return row[0];
}

export const sumsHash = ({ balanced, money, oldest, epochs, flow }) =>
  poseidonMany([balanced, money, oldest, epochs, ...flow.flat(2)]);
export const claimHash = (claim) =>
  poseidon([tag("smt claim"), poseidon(claim.keys), claim.origin, claim.root, sumsHash(claim)]);

// The sums of 3^span parts. Flows of the nearest `span` levels become money in flight, and the
// others move down.
function fold(parts, span, balanced) {
  const inside = parts.flatMap((part) => part.flow.slice(0, span).flat());
  return {
    balanced,
    money:
      sum(parts.map((part) => part.money)) +
      sum(inside.map(([sent, received]) => sent - balanced * received)),
    oldest: least(parts.map((part) => part.oldest)),
    epochs: sum(parts.map((part) => part.epochs)),
    flow: flows(6, (level, sibling, side) =>
      sum(parts.map((part) => part.flow[span + level]?.[sibling][side] ?? 0n)),
    ),
  };
}

export function sumsOf(headers, span, balanced) {
  return fold(
    headers.map(({ supply, time, epoch, flow }) => ({
      money: supply,
      oldest: time,
      epochs: epoch,
      flow,
    })),
    span,
    balanced,
  );
}

// The inputs of Slot. signer: the committee that signs. seats: those of its replicas that do.
export function slot(old, header, { signer = header.committee, seats = [0, 2] } = {}) {
  const signatures = seats.map((seat) => sign(secret(signer, seat), digest(header)));
  return {
    fresh: BigInt(digest(old) !== digest(header)),
    address: header.address,
    old: fields(old),
    new: fields(header).slice(0, 7),
    flow: header.flow,
    list: LIST,
    key: keysOf(signer, header.size),
    pick: seats.map((seat) => times(header.size, (i) => BigInt(i === seat))),
    r: signatures.map(({ r }) => r),
    s: signatures.map(({ s }) => s),
  };
}

// An attempt at a proof is {instance, inputs, key, claim}. This is its hint for stand-in.circom.
export const hint = ({ key, claim }) => [claimHash(claim), claimHash(claim) + key];

// An attempt at a Step of three shards. before: the Step that has proven `old`, unless those are
// the headers of genesis.
export function step(
  old,
  headers,
  { before, origin = before?.claim.origin ?? rootOf(old), balanced = 1n, keys = KEYS, signer } = {},
) {
  const claim = { keys, origin, root: rootOf(headers), ...sumsOf(headers, 1, balanced) };
  const slots = headers.map((header, i) => slot(old[i], header, { signer }));
  const inputs = {
    keys,
    origin,
    first: before ? 0n : 1n,
    oldSums: before ? sumsHash(before.claim) : 0n,
    balanced,
    money: claim.money,
    oldest: claim.oldest,
    ...Object.fromEntries(
      Object.keys(slots[0]).map((name) => [name, slots.map((inputs) => inputs[name])]),
    ),
    hint: before ? hint(before) : [0n, keys[0]],
  };
  return { instance: "step-stand-in", inputs, key: STEP_KEY, claim };
}

// An attempt at a Join of three proofs.
export function join(children) {
  const claims = children.map((child) => child.claim);
  const each = (name) => claims.map((claim) => claim[name]);
  const claim = {
    keys: KEYS,
    origin: poseidon(each("origin")),
    root: poseidon(each("root")),
    ...fold(claims, 1, 1n),
  };
  const inputs = {
    keys: KEYS,
    ofSteps: BigInt(children[0].key === STEP_KEY),
    oldest: claim.oldest,
    origin: each("origin"),
    root: each("root"),
    money: each("money"),
    time: each("oldest"),
    epochs: each("epochs"),
    flow: each("flow"),
    hint: children.map(hint),
  };
  return { instance: "join-stand-in", inputs, key: JOIN_KEY, claim };
}

// Whether a light client accepts a proven claim for the network with these headers at genesis.
export function convinces({ claim }, headers) {
  const money = sum(headers.map((header) => header.supply));
  return (
    claimHash(claim) ===
    claimHash({
      ...claim,
      keys: KEYS,
      origin: rootOf(headers),
      balanced: 1n,
      money,
      flow: flows(6),
    })
  );
}
