// Compiles one instance for a prover: NAME.r1cs and NAME.wasm in a folder. Called by scripts/generate circuits --instance.
//
//   node instance.mjs BUILD MODULES NAME OUT [--look]
//
// Nothing is done if they are there. --look never compiles: it answers by its exit code whether they are.
//
// BUILD: folder for sources, as compile.mjs has it. MODULES: the node_modules folder with circom2 in it. Other constraints than
// hashes.json names are refused: nobody has keys for them.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { circom } from "./circom.mjs";
import { writeSources } from "./sources.mjs";

const home = dirname(fileURLToPath(import.meta.url));
const [build, modules, name, out, look] = process.argv.slice(2);
const sha = (file) => createHash("sha256").update(readFileSync(file)).digest("hex");
const want = JSON.parse(readFileSync(join(home, "hashes.json"), "utf8")).instances[name];
if (!want) {
  process.stderr.write(`there is no instance ${name}\n`);
  process.exit(1);
}
const [constraints, program] = ["r1cs", "wasm"].map((kind) => join(out, `${name}.${kind}`));
if (existsSync(program) && existsSync(constraints) && sha(constraints) === want.r1cs) process.exit(0);
if (look === "--look") process.exit(1);
mkdirSync(out, { recursive: true });
writeSources(build);
const start = Date.now();
process.stderr.write(`compiling ${name}, ${want.constraints} constraints; a few minutes, once\n`);
circom(modules, build, `main/${name}.circom`, "O1", "one", { symbols: false });
const made = join(build, "one", `${name}.r1cs`);
const got = sha(made);
if (got !== want.r1cs) {
  process.stderr.write(`${name}: compiled to ${got}, hashes.json says ${want.r1cs}\n`);
  process.exit(1);
}
// The program first: who finds the constraints finds both.
renameSync(join(build, "one", `${name}_js`, `${name}.wasm`), program);
renameSync(made, constraints);
rmSync(join(build, "one"), { recursive: true, force: true });
process.stderr.write(`${name} in ${Math.round((Date.now() - start) / 1000)} s\n`);
