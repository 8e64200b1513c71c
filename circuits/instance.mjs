// Compiles one *instance*, a circuit with fixed parameters, for a prover. Called by
// `scripts/generate circuits --instance`.
//
//   node instance.mjs SCRATCH BUILD MODULES NAME OUT [--look]
//
// Writes the constraints to OUT/NAME.r1cs and the witness generator to OUT/NAME.wasm, unless both
// exist and the constraints match hashes.json. Fails if the compiled constraints do not match
// hashes.json, because nobody has keys for such a circuit.
//
// - SCRATCH: a folder to compile in.
// - BUILD: the output folder of compile.mjs. If the instance is up to date there, it is copied
//   instead of compiled.
// - MODULES: the node_modules folder that contains the compiler, circom2.
// - --look: compiles nothing, and exits with 0 if OUT is up to date, or with 1 if not.

import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { circom, isCompiled, sha, stampOf } from "./circom.mjs";
import { writeSources } from "./sources.mjs";

const home = dirname(fileURLToPath(import.meta.url));
const [scratch, build, modules, name, out, look] = process.argv.slice(2);
const want = JSON.parse(readFileSync(join(home, "hashes.json"), "utf8")).instances[name];
if (!want) {
  process.stderr.write(`there is no instance ${name}\n`);
  process.exit(1);
}
const [constraints, program] = ["r1cs", "wasm"].map((kind) => join(out, `${name}.${kind}`));
if (existsSync(program) && existsSync(constraints) && sha(readFileSync(constraints)) === want.r1cs)
  process.exit(0);
if (look === "--look") process.exit(1);
mkdirSync(out, { recursive: true });
writeSources(scratch);
const start = Date.now();
if (isCompiled(build, name, stampOf(modules, scratch, name))) {
  for (const file of [`${name}.r1cs`, `${name}_js`])
    cpSync(join(build, "out", file), join(scratch, "one", file), { recursive: true });
} else {
  process.stderr.write(`compiling ${name}, ${want.constraints} constraints; a few minutes, once\n`);
  circom(modules, scratch, `main/${name}.circom`, "O1", "one", { symbols: false });
}
const made = join(scratch, "one", `${name}.r1cs`);
const got = sha(readFileSync(made));
if (got !== want.r1cs) {
  process.stderr.write(`${name}: compiled to ${got}, hashes.json says ${want.r1cs}\n`);
  process.exit(1);
}
// Move the witness generator first, so that a process that finds the constraints finds both files.
renameSync(join(scratch, "one", `${name}_js`, `${name}.wasm`), program);
renameSync(made, constraints);
rmSync(join(scratch, "one"), { recursive: true, force: true });
process.stderr.write(`${name} in ${Math.round((Date.now() - start) / 1000)} s\n`);
