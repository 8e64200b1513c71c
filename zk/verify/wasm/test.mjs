// What the WebAssembly module accepts and refuses: node test.mjs MODULE BUNDLE, as scripts/wasm calls it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { lightClient } from "./light.mjs";

const [module, file] = process.argv.slice(2).map((file) => readFileSync(file));
assert.deepEqual(WebAssembly.Module.imports(new WebAssembly.Module(module)), [], "the module needs nothing of its host");
const verify = await lightClient(module);
const verifyDevelopment = (file, genesis) => verify(file, genesis, "development");

// The tests' network: its genesis hash stands in the file after version, key hash and number.
const genesis = file.subarray(41, 73).toString("hex");
const shown = verifyDevelopment(file, genesis);
assert.deepEqual([shown.number, shown.epoch, shown.global_root.length], ["0", "0", 64]);
assert.throws(() => verifyDevelopment(file, "11".repeat(32)), /another genesis/);
assert.throws(() => verifyDevelopment(file.subarray(1), genesis), /malformed/);
assert.throws(() => verifyDevelopment(Buffer.alloc((1 << 20) + 296 + 32 + 1), genesis), /too long/);
assert.throws(() => verifyDevelopment(file, "11"), /64 hex digits/);
for (let byte = 0; byte < file.length; byte += 7) {
  const flipped = Buffer.from(file);
  flipped[byte] ^= 1 << byte % 8;
  assert.throws(() => verifyDevelopment(flipped, genesis), `byte ${byte}`);
}

// A key that is handed in is the only one that counts.
const [own, other] = ["1-3-2", "2-3-2"].map((shape) => {
  const stored = readFileSync(new URL(`../keys/recursive-${shape}.vk`, import.meta.url));
  return { bytes: stored.subarray(0, 296), hash: stored.subarray(296) };
});
assert.deepEqual(verify(file, genesis, own), { ...shown, forgeable: true });
assert.throws(() => verify(file, genesis, other), /another verifying key/);
assert.throws(() => verify(file, genesis, { ...own, bytes: other.bytes }), /does not verify/);
assert.throws(() => verify(file, genesis, { ...own, bytes: Buffer.alloc(296, 255) }), /key is refused/);
assert.throws(() => verify(file, genesis), /a key has 296 bytes/);

const rounds = 20;
const start = performance.now();
for (let round = 0; round < rounds; round++) verifyDevelopment(file, genesis);
console.error(`accepted and refused as it should; ${((performance.now() - start) / rounds).toFixed(1)} ms a check`);
