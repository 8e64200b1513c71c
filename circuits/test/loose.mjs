// What an attacker who knows the constraints would hand in: the witness that the circuit's own
// program computes, for inputs at which it would stop. The same sources without their `===`
// constraints are compiled, so that every signal is assigned and none is checked; its signals are
// put into the real constraints by name. Which of those do not hold then says what refuses.

import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { circom } from "../circom.mjs";
import { build, check, isPlanted, load, modules } from "./harness.mjs";
import { WitnessProgram } from "./witness.mjs";

const folder = join(build, "loose");
const known = new Map();

function prepare() {
  rmSync(folder, { recursive: true, force: true });
  for (const part of ["lib", "main"])
    cpSync(join(build, part), join(folder, part), { recursive: true });
  for (const name of readdirSync(join(folder, "lib"))) {
    const text = readFileSync(join(folder, "lib", name), "utf8");
    writeFileSync(join(folder, "lib", name), text.replace(/^[^/\n]* === [^\n]*;$/gm, ""));
  }
}

// The names of signals, shortest first, in constraints that the witness for these inputs violates:
// one list per constraint. At O1 a constraint's signals have all the names that were made one.
export function violated(name, inputs) {
  const { r1cs } = load(name);
  if (!known.has(name)) {
    if (known.size === 0) prepare();
    circom(modules, folder, `main/${name}.circom`, "O0", "out");
    const indices = new Map();
    for (const line of readFileSync(join(folder, "out", `${name}.sym`), "utf8")
      .trim()
      .split("\n")) {
      const [, index, , signal] = line.split(",");
      if (Number(index) > 0) indices.set(signal, Number(index));
    }
    const program = new WitnessProgram(join(folder, "out", `${name}_js`, `${name}.wasm`));
    const places = r1cs.names.map((names) =>
      indices.get(names.find((signal) => indices.has(signal))),
    );
    check(
      places.slice(1).every((place) => place !== undefined),
      `${name}: signals without a value`,
    );
    known.set(name, { program, places });
  }
  const { program, places } = known.get(name);
  const all = program.compute(inputs);
  const w = places.map((place, index) => (index === 0 ? 1n : all[place]));
  return r1cs.violated(w).map((constraint) => {
    const indices = new Set(r1cs.constraints[constraint].flat().map(([index]) => index));
    indices.delete(0);
    return [...indices].flatMap((index) => r1cs.names[index]).sort((a, b) => a.length - b.length);
  });
}

// There is no witness: the program stops, and each constraint that is violated without its
// assertions has a signal that matches `about`. With a planted fault the program alone is asked,
// because a second compilation would double the time.
export function refused(name, inputs, about, why) {
  load(name).refuses(inputs, why);
  if (isPlanted) return;
  const constraints = violated(name, inputs);
  check(constraints.length > 0, `${name} accepts ${why}`);
  for (const signals of constraints)
    check(
      signals.some((signal) => about.test(signal)),
      `${why}: ${signals.slice(0, 4)}`,
    );
}
