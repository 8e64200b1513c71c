// What the WebAssembly module accepts and refuses: node test.mjs MODULE BUNDLE, as scripts/wasm calls it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { lightClient } from "./light.mjs";

const [module, file] = process.argv.slice(2).map((file) => readFileSync(file));
assert.deepEqual(WebAssembly.Module.imports(new WebAssembly.Module(module)), [], "the module needs nothing of its host");
const verifyDevelopment = await lightClient(module);

// The tests' network: its genesis hash stands in the file after version, key hash and number.
const genesis = file.subarray(41, 73).toString("hex");
const shown = verifyDevelopment(file, genesis);
assert.deepEqual([shown.number, shown.epoch, shown.global_root.length], ["0", "0", 64]);
assert.throws(() => verifyDevelopment(file, "11".repeat(32)), /another genesis/);
assert.throws(() => verifyDevelopment(file.subarray(1), genesis), /malformed/);
assert.throws(() => verifyDevelopment(Buffer.alloc((1 << 20) + 1), genesis), /too long/);
assert.throws(() => verifyDevelopment(file, "11"), /64 hex digits/);
for (let byte = 0; byte < file.length; byte += 7) {
  const flipped = Buffer.from(file);
  flipped[byte] ^= 1 << byte % 8;
  assert.throws(() => verifyDevelopment(flipped, genesis), `byte ${byte}`);
}

const rounds = 20;
const start = performance.now();
for (let round = 0; round < rounds; round++) verifyDevelopment(file, genesis);
console.error(`accepted and refused as it should; ${((performance.now() - start) / rounds).toFixed(1)} ms a check`);
