// What snarkjs takes for a proof of ours: the same constraints, the same key.
//
//     node snarkjs.mjs MODULES FOLDER CIRCUITS
//
// MODULES: the node_modules that have snarkjs. FOLDER: what `smt-bench yardsticks` has written.
// CIRCUITS: the compiled circuits.
import { createRequire } from "node:module";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";

const [modules, folder, circuits] = process.argv.slice(2);
const snarkjs = createRequire(join(resolve(modules), "here.js"))("snarkjs");
const name = "step-3-3-2";
const witness = { type: "mem" };

async function timed(what, work) {
  const [start, before] = [performance.now(), process.cpuUsage()];
  const out = await work();
  const { user, system } = process.cpuUsage(before);
  const memory = process.resourceUsage().maxRSS / 1024;
  const seconds = (number) => number.toFixed(1).padStart(8);
  console.log(
    `${what.padEnd(28)} ${seconds((user + system) / 1e6)} CPU s ${seconds((performance.now() - start) / 1e3)} s, at most ${memory.toFixed(0)} MiB`,
  );
  return out;
}

const inputs = JSON.parse(readFileSync(join(folder, `${name}.json`), "utf8"));
await timed("witness", () =>
  snarkjs.wtns.calculate(inputs, join(circuits, `${name}.wasm`), witness),
);
const { proof, publicSignals } = await timed("proof", () =>
  snarkjs.groth16.prove(join(folder, `${name}.zkey`), witness),
);
const key = await snarkjs.zKey.exportVerificationKey(join(folder, `${name}.zkey`));
if (!(await timed("verification", () => snarkjs.groth16.verify(key, publicSignals, proof))))
  throw Error("the proof does not verify");
process.exit(0);
