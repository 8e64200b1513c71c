// What every test uses: compiled instances, and the checks that hold for every template.

import { existsSync, readFileSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { P, generator, mod } from "./field.mjs";
import { R1cs } from "./r1cs.mjs";
import { WitnessProgram } from "./witness.mjs";

export const home = join(dirname(fileURLToPath(import.meta.url)), "..");
export const [build, modules, filter] = process.argv.slice(2);
// planted.mjs runs the tests, and only wants to know whether one fails.
export const isPlanted = process.argv[5] === "--planted";

// Per file of lib/, what its templates assign by `<--`.
const source = readdirSync(join(home, "lib"))
  .map((name) => readFileSync(join(home, "lib", name), "utf8"))
  .join("\n");
export const hints = new Set(
  [...source.matchAll(/(\w+)(?:\[[^=\n]*\])?\s*<--/g)].map((found) => found[1]),
);
// Those of them that a test has altered.
export const altered = new Set();

export function check(condition, message) {
  if (!condition) throw new Error(message);
}

const text = (value) => JSON.stringify(value, (_, v) => (typeof v === "bigint" ? v.toString() : v));

export function same(got, want, message) {
  check(text(got) === text(want), `${message}: got ${text(got)}, want ${text(want)}`);
}

const loaded = new Map();

// An instance by its name (or a path below the build folder, without ending), compiled.
export function load(name, path = `out/${name}`) {
  if (!loaded.has(name)) loaded.set(name, new Instance(name, path));
  return loaded.get(name);
}

class Instance {
  constructor(name, path) {
    this.name = name;
    const base = join(build, path);
    check(existsSync(`${base}.r1cs`), `${name} is not compiled`);
    this.r1cs = new R1cs(`${base}.r1cs`, `${base}.sym`, hints);
    this.program = new WitnessProgram(
      join(`${base}_js`, `${base.slice(base.lastIndexOf("/") + 1)}.wasm`),
    );
  }

  // All signals for these inputs; the constraints hold.
  witness(inputs) {
    const w = this.program.compute(inputs);
    same(this.r1cs.violated(w), [], `${this.name}: the program's witness violates constraints`);
    return w;
  }

  outputs(inputs) {
    return this.witness(inputs).slice(1, 1 + this.r1cs.outputs);
  }

  // The program finds no witness. That is its own assertions; forged() and solutions() are about
  // the constraints.
  refuses(inputs, what = text(inputs)) {
    try {
      this.program.compute(inputs);
    } catch (error) {
      check(/assertion failed/.test(error.message), `${this.name}: ${error.message}`);
      return;
    }
    throw new Error(`${this.name} accepts ${what}`);
  }

  nameOf(signal) {
    return this.r1cs.names[signal].join(" = ");
  }

  // The inputs in the order of the constraints, from {name: value}; arrays in order, nested or not.
  flat(inputs) {
    const { r1cs } = this;
    const queues = new Map(
      Object.entries(inputs).map(([name, value]) => [name, [value].flat(Infinity)]),
    );
    const values = r1cs.names.slice(r1cs.firstInput, r1cs.firstInner).map((names) => {
      const input = names.find((text) => /^main\.[^.]*$/.test(text));
      check(input, `${this.name}: the compiler has removed an input that no constraint reads`);
      const [, name] = /^main\.(\w+)(?:\[|$)/.exec(input);
      return mod(BigInt(queues.get(name).shift()));
    });
    check(
      [...queues.values()].every((queue) => queue.length === 0),
      `${this.name}: inputs left over`,
    );
    return values;
  }

  // Searches the constraints for every witness there is; for templates with few bits. Yields their
  // outputs, and fails if a signal that nothing binds could change them.
  solutions(inputs) {
    return this.r1cs
      .solutions(this.flat(inputs), () => 0n)
      .map(({ w, free }) => {
        for (const signal of free) this.mustBeIdle(w, signal);
        return w.slice(1, 1 + this.r1cs.outputs);
      });
  }

  // No constraint has anything to say about the signal at this witness: wherever it stands, it is
  // multiplied by 0.
  mustBeIdle(w, signal) {
    for (const i of this.r1cs.constraintsOf[signal]) {
      const [, factor, square] = this.r1cs.polynomial(i, signal, w);
      check(
        factor === 0n && square === 0n,
        `${this.name}: ${this.nameOf(signal)} is free and read by constraint ${i}`,
      );
    }
  }

  // An attacker's witness: hints are what `choose(name)` says (undefined: what the honest witness
  // has), the rest follows from the constraints. Returns how many constraints it violates.
  forged(inputs, honest, choose) {
    return this.r1cs.solve(this.flat(inputs), this.attacker(honest, choose)).violated.length;
  }

  // Each of `changes` makes the inputs false, and the constraints notice even if the attacker keeps
  // the honest values wherever possible. This finds a check that is there, but is not connected to
  // the input.
  binds(inputs, changes) {
    const honest = this.witness(inputs);
    for (const change of changes) {
      check(
        this.forged({ ...inputs, ...change }, honest, () => undefined) > 0,
        `${this.name} accepts other ${Object.keys(change)}`,
      );
    }
  }

  // As forged(), against a bound: a forgery that satisfies every constraint but those of
  // DigitsBound, and of these at least one cannot hold whatever its ratio. So the forgery is a real
  // one, and the bound is what stops it.
  stoppedByBound(inputs, honest, choose) {
    const { r1cs } = this;
    const isRatio = (signal) => r1cs.names[signal].some((name) => /\bratio\[/.test(name));
    const bound = new Map();
    r1cs.constraints.forEach((constraint, i) => {
      const ratio = constraint.flat().find(([signal]) => isRatio(signal));
      if (ratio) bound.set(i, ratio[0]);
    });
    const { w, violated } = r1cs.solve(
      this.flat(inputs),
      this.attacker(honest, choose),
      false,
      bound,
    );
    same(violated, [], `${this.name}: the forgery fails elsewhere`);
    const stopped = [...bound].some(([i, ratio]) => {
      const [constant, factor] = r1cs.polynomial(i, ratio, w);
      return factor === 0n && constant !== 0n;
    });
    check(stopped, `${this.name}: the bound lets the forgery pass`);
  }

  attacker(honest, choose) {
    return (signal) =>
      this.r1cs.names[signal].map(choose).find((value) => value !== undefined) ?? honest[signal];
  }

  // What must hold of every template at every witness:
  // 1. no single signal can be altered without a constraint noticing;
  // 2. to first order nothing can move while the inputs are held (the Jacobian of the constraints
  //    has full rank);
  // 3. solving the constraints from the inputs gives this witness, with a choice at few signals
  //    (bits, signs); altering any of those choices, everything after it recomputed, violates a
  //    constraint.
  // Where a signal is multiplied by 0 wherever it stands it may be anything; `idle` says which
  // names that may happen to.
  pinned(inputs, { idle = /^$/, most = Infinity, seed = 1 } = {}) {
    const { r1cs } = this;
    const random = generator(seed);
    const w = this.witness(inputs);
    const isIdle = (signal) => {
      if (!r1cs.names[signal].some((name) => idle.test(name))) return false;
      this.mustBeIdle(w, signal);
      return true;
    };
    for (let signal = 1; signal < r1cs.signals; signal++) {
      if (r1cs.isInput(signal)) continue;
      for (const value of [w[signal] + 1n, -w[signal], 0n, random.element()]) {
        const other = mod(value);
        if (other === w[signal] || r1cs.notices(w, signal, other)) continue;
        // A constraint that only knows the square needs the others, so step 3 has to find it.
        check(
          isIdle(signal) || r1cs.isHint[signal],
          `${this.name}: nothing notices another ${this.nameOf(signal)}`,
        );
        check(
          isIdle(signal) || !this.satisfied(w, signal, other),
          `${this.name}: ${this.nameOf(signal)} may be another`,
        );
      }
    }
    for (const signal of r1cs.movable(w))
      check(isIdle(signal), `${this.name}: ${this.nameOf(signal)} can move`);

    const flat = this.flat(inputs);
    const roots = new Map();
    const honest = r1cs.solve(flat, (signal, other) => {
      roots.set(signal, other === null ? null : other(w[signal]));
      return w[signal];
    });
    same(honest.violated, [], `${this.name}: solving by constraints`);
    check(
      honest.w.every((value, signal) => value === w[signal]),
      `${this.name}: solving by constraints gives another witness`,
    );
    const chosen = honest.choices.filter(
      (_, i) => i % Math.ceil(honest.choices.length / most) === 0,
    );
    for (const signal of chosen) {
      const root = roots.get(signal);
      for (const value of root === null ? [w[signal] + 1n, random.element()] : [root]) {
        if (mod(value) === w[signal]) continue;
        const forged = r1cs.solve(flat, (other) => (other === signal ? value : w[other]), true);
        const refused = forged.violated.length > 0 || isIdle(signal);
        check(refused, `${this.name}: another choice of ${this.nameOf(signal)} is accepted`);
      }
    }
    // Hints that are no choice follow from the constraints before them, and step 1 altered them
    // all.
    for (let signal = 1; signal < r1cs.signals; signal++) {
      if (!r1cs.isHint[signal]) continue;
      for (const name of r1cs.names[signal])
        altered.add(name.slice(name.lastIndexOf(".") + 1).replace(/\[.*/, ""));
    }
    return w;
  }

  satisfied(w, signal, value) {
    const copy = w.slice();
    copy[signal] = value;
    return this.r1cs.constraintsOf[signal].every((i) => this.r1cs.holds(i, copy));
  }
}

export const borders = (bits) => [0n, 1n, 2n, (1n << BigInt(bits)) - 1n, 1n << BigInt(bits - 1)];
export const elements = (count, seed) => {
  const random = generator(seed);
  return [0n, 1n, P - 1n, ...Array.from({ length: count }, () => random.element())];
};

const tests = [];

export function test(name, body) {
  tests.push([name, body]);
}

export async function run() {
  let [passed, failed] = [0, 0];
  const parts = (filter ?? "").split("|");
  const wanted = tests.filter(([name]) => parts.some((part) => name.includes(part)));
  for (const part of parts) {
    check(
      wanted.some(([name]) => name.includes(part)),
      `no test's name contains "${part}"`,
    );
  }
  for (const [name, body] of wanted) {
    const start = Date.now();
    try {
      await body();
      passed++;
      console.log(`test ${name} ... ok (${Math.round((Date.now() - start) / 1000)} s)`);
    } catch (error) {
      failed++;
      console.log(`test ${name} ... FAILED, ${error.stack}`);
      if (isPlanted) break;
    }
  }
  console.log(`${passed} passed, ${failed} failed`);
  process.exit(failed > 0 ? 1 : 0);
}
