// The member's secret, and the proof that it belongs to one of a poll's cards. The secret never
// leaves the browser.
import { poseidon1 } from "poseidon-lite/poseidon1";
import { poseidon4 } from "poseidon-lite/poseidon4";
import { groth16 } from "snarkjs";
import type { Poll } from "./generated/Vote.js";

const [ARITY, DEPTH] = [4, 4];
const toNumber = (bytes: Uint8Array) => bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);

// Each tab is another member, which helps while you develop. 31 bytes are always below the modulus.
const secret: string = (sessionStorage.member ??= String(
  toNumber(crypto.getRandomValues(new Uint8Array(31))),
));
export const card = String(poseidon1([secret]));

export async function prove(poll: Poll, cards: string[], isYes: boolean) {
  const input = {
    root: toNumber(poll.root),
    scope: toNumber(poll.scope),
    isYes: Number(isYes),
    secret,
    groups: path(cards),
  };
  const { proof, publicSignals } = await groth16.fullProve(
    input,
    "dist/vote_js/vote.wasm",
    "vote.zkey",
  );
  return { nullifier: publicSignals[0], proof: JSON.stringify(proof) };
}

/** The groups of siblings from our card up to the root. */
function path(cards: string[]) {
  const path = [];
  let [level, index] = [cards.map(BigInt), cards.indexOf(card)];
  while (path.length < DEPTH) {
    const groups = [];
    while (level.length % ARITY > 0) level.push(0n);
    while (level.length > 0) groups.push(level.splice(0, ARITY));
    index = Math.floor(index / ARITY);
    path.push(groups[index]);
    level = groups.map((group) => poseidon4(group));
  }
  return path;
}
