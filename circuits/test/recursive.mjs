// Whole recursive statements: what zk/tests/all/recursion.rs writes, against the compiled circuit. Called by
// scripts/circuits --recursive: node --max-old-space-size=… recursive.mjs BUILD MODULES CASES
//
// A false one is given to the same program without its `===`, so that every signal has a value; then some constraint must be
// against it.

import { cpSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { circom } from "../circom.mjs";
import { Constraints } from "./constraints.mjs";
import { WitnessProgram } from "./witness.mjs";

const NAME = "recursive-1-3-2";
const [build, modules, cases] = process.argv.slice(2);
const constraints = new Constraints(join(build, "out", `${NAME}.r1cs`));
const program = new WitnessProgram(join(build, "out", `${NAME}_js`, `${NAME}.wasm`));

function* signals(file) {
  const text = readFileSync(file, "latin1");
  for (let at = 0; at < text.length; ) {
    const end = text.indexOf("\n", at);
    const [, index, , name] = text.slice(at, end < 0 ? undefined : end).split(",");
    if (name && Number(index) > 0) yield [name, Number(index)];
    at = end < 0 ? text.length : end + 1;
  }
}

function open() {
  const folder = join(build, "open");
  for (const part of ["lib", "main"]) {
    mkdirSync(join(folder, part), { recursive: true });
    cpSync(join(build, part), join(folder, part), { recursive: true });
  }
  for (const file of readdirSync(join(folder, "lib"))) {
    const path = join(folder, "lib", file);
    writeFileSync(path, readFileSync(path, "utf8").replace(/^[^/\n]* === [^\n]*;$/gm, ""));
  }
  circom(modules, folder, `main/${NAME}.circom`, "O0", "out");
  const place = new Map(signals(join(folder, "out", `${NAME}.sym`)));
  const indices = [0];
  for (const [name, index] of signals(join(build, "out", `${NAME}.sym`))) indices[index] ??= place.get(name);
  if (indices.some((index) => index === undefined)) throw new Error("signals without a value");
  return { indices, program: new WitnessProgram(join(folder, "out", `${NAME}_js`, `${NAME}.wasm`)) };
}

let [failed, base, opened] = [0, {}, null];
for (const line of readFileSync(cases, "utf8").trim().split("\n")) {
  const { what, accepted, inputs } = JSON.parse(line);
  const start = Date.now();
  let against;
  if (accepted) {
    base = { ...base, ...inputs };
    try {
      against = constraints.violated(program.compute(base)).length;
    } catch (error) {
      against = error.message;
    }
  } else {
    opened ??= open();
    const all = opened.program.compute({ ...base, ...inputs });
    against = constraints.violated(opened.indices.map((index) => all[index])).length;
  }
  const good = accepted ? against === 0 : against > 0;
  failed += good ? 0 : 1;
  console.log(`${good ? "ok     " : "FAILED "} ${what}: ${against} constraints against it (${Date.now() - start} ms)`);
}
process.exit(failed > 0 ? 1 : 0);
