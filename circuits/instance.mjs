// Compiles one instance for a prover: NAME.r1cs and NAME.wasm in a folder. Called by scripts/generate circuits --instance.
//
//   node instance.mjs SCRATCH BUILD MODULES NAME OUT [--look]
//
// Nothing is done if they are there. --look never compiles: it answers by its exit code whether they are.
//
// SCRATCH is a folder to compile in. BUILD is the folder of compile.mjs: an instance that is up to date there is only copied. MODULES is the
// node_modules folder with circom2 in it. Other constraints than hashes.json names are refused, because nobody has keys for them.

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
// The program first: who finds the constraints finds both.
renameSync(join(scratch, "one", `${name}_js`, `${name}.wasm`), program);
renameSync(made, constraints);
rmSync(join(scratch, "one"), { recursive: true, force: true });
process.stderr.write(`${name} in ${Math.round((Date.now() - start) / 1000)} s\n`);
