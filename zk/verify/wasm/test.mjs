// Tests that the light client's WebAssembly module accepts a valid proof file, and rejects damaged
// files and wrong keys. `scripts/generate light-client` runs this after building the module.
//
// Usage: node test.mjs MODULE PROOF_FILE

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { GapError, lightClient } from "./light.mjs";

const [module, file] = process.argv.slice(2).map((file) => readFileSync(file));
assert.deepEqual(
  WebAssembly.Module.imports(new WebAssembly.Module(module)),
  [],
  "the module needs nothing of its host",
);
const verify = await lightClient(module);
const verifyDevelopment = (file, genesis) => verify(file, genesis, "development");

// A proof file begins with a version byte, the hash of the verifying keys, and the genesis hash.
const genesis = file.subarray(33, 65).toString("hex");
const shown = verifyDevelopment(file, genesis);
assert.deepEqual(
  [shown.epochs, shown.time_us, shown.oldest_us, shown.global_root.length],
  ["0", "0", "0", 64],
);
for (const maxGapMs of [0, 1.5, Infinity])
  assert.deepEqual(verify(file, genesis, "development", { maxGapMs, epochMs: 1000 }), shown);
for (const maxGapMs of [-1, NaN, "any"])
  assert.throws(() => verify(file, genesis, "development", { maxGapMs }), /maxGapMs/);
assert.match(
  new GapError({ time_us: "1000000", oldest_us: "0", max_us: "5" }).message,
  /from 1970-01-01T00:00:01.*from genesis/,
);
assert.throws(() => verifyDevelopment(file, "11".repeat(32)), /another genesis/);
assert.throws(() => verifyDevelopment(file.subarray(1), genesis), /malformed/);
assert.throws(
  () => verifyDevelopment(Buffer.alloc((1 << 20) + 2 * 296 + 32 + 1), genesis),
  /too long/,
);
assert.throws(() => verifyDevelopment(file, "11"), /64 hex digits/);
for (let byte = 0; byte < file.length; byte += 7) {
  const flipped = Buffer.from(file);
  flipped[byte] ^= 1 << (byte % 8);
  assert.throws(() => verifyDevelopment(flipped, genesis), `byte ${byte}`);
}

// If the caller supplies a key, the module must use it and not fall back to the built-in keys.
const [step, join] = ["step-3-3-2", "join"].map((name) =>
  readFileSync(new URL(`../keys/${name}.vk`, import.meta.url)).subarray(0, 296),
);
const own = { bytes: step, hash: file.subarray(1, 33) };
assert.deepEqual(verify(file, genesis, own), { ...shown, forgeable: true });
assert.throws(
  () => verify(file, genesis, { ...own, hash: Buffer.alloc(32) }),
  /another verifying key/,
);
assert.throws(() => verify(file, genesis, { ...own, bytes: join }), /does not verify/);
// If two keys are supplied, the module must verify the proof with the second.
assert.throws(
  () => verify(file, genesis, { ...own, bytes: Buffer.concat([step, join]) }),
  /does not verify/,
);
assert.deepEqual(verify(file, genesis, { ...own, bytes: Buffer.concat([join, step]) }), shown);
assert.throws(
  () => verify(file, genesis, { ...own, bytes: Buffer.alloc(296, 255) }),
  /key is refused/,
);
assert.throws(() => verify(file, genesis), /keys have 296 bytes/);

const rounds = 20;
const start = performance.now();
for (let round = 0; round < rounds; round++) verifyDevelopment(file, genesis);
console.error(
  `accepted and refused as it should; ${((performance.now() - start) / rounds).toFixed(1)} ms a check`,
);
