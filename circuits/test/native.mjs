// The circuits against vectors/native.json: what the node's own code makes of records, and what it
// says about them. The Rust test zk/tests/all/vectors.rs keeps that file equal to the code. Then
// the templates above signatures for themselves.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { P } from "./field.mjs";
import { check, home, load, same, test } from "./harness.mjs";

const constraints = JSON.parse(readFileSync(join(home, "vectors/native.json"), "utf8"));
const first = (instance, what) =>
  constraints.find(
    (constraint) => constraint.instance === instance && (!what || constraint.what === what),
  ).inputs;

for (const instance of new Set(constraints.map((constraint) => constraint.instance))) {
  test(`native vectors of ${instance}`, () => {
    for (const { what, inputs, outputs } of constraints.filter(
      (constraint) => constraint.instance === instance,
    )) {
      if (outputs === null) load(instance).refuses(inputs);
      else same(load(instance).outputs(inputs), outputs.map(BigInt), what);
    }
  });
}

test("HeaderDigest, Sums, Claim: every input counts", () => {
  for (const instance of ["header-digest", "sums", "claim"]) {
    const inputs = first(instance);
    const hashes = [load(instance).pinned(inputs)[1]];
    for (const [name, values] of Object.entries(inputs)) {
      for (const [i, value] of values.entries()) {
        hashes.push(
          ...load(instance).outputs({ ...inputs, [name]: values.with(i, BigInt(value) + 1n) }),
        );
      }
    }
    same(new Set(hashes).size, hashes.length, `${instance}: different hashes`);
  }
});

test("TernaryRoot, TernaryPath: no signal may be another", () => {
  for (const instance of ["ternary-root-1", "ternary-root-2", "ternary-path-1", "ternary-path-2"]) {
    load(instance).pinned(first(instance));
  }
});

test("TernaryPath: no place but the three children", () => {
  const path = load("ternary-path-1");
  const inputs = first("ternary-path-1", "path");
  const roots = new Set();
  for (const one of [0, 1, 2, P - 1n]) {
    for (const two of [0, 1, 2, P - 1n]) {
      const solutions = path.solutions({ ...inputs, trit: [one, two] });
      const isPlace = [
        [0, 0],
        [1, 0],
        [0, 1],
      ].some(([a, b]) => a === one && b === two);
      same(solutions.length, isPlace ? 1 : 0, `child (${one}, ${two})`);
      for (const root of solutions) roots.add(String(root));
    }
  }
  same(roots.size, 3, "another child, another root");
});

test("Quorum: one replica counts once, and only whole replicas", () => {
  const quorum = load("quorum-3-2");
  const good = first("quorum-3-2", "quorum"); // signers 0 and 1
  const honest = quorum.pinned(good, { idle: /ratio/, most: 6 });
  const [r, s] = [good.r, good.s];
  const twice = { ...good, r: [r[0], r[1], r[0], r[1]], s: [s[0], s[0]] };
  for (const [inputs, why] of [
    [{ ...twice, pick: [1, 0, 0, 1, 0, 0] }, "replica 0 twice"],
    [{ ...good, pick: [1, 0, 0, 0, 0, 0] }, "a signature of nobody"],
    [{ ...good, pick: [1, 0, 0, 1, 1, 0] }, "a signature of two"],
    [{ ...good, pick: [0, 1, 0, 1, 0, 0] }, "the other one's signatures"],
    [{ ...good, pick: [2, P - 1n, 0, 0, 1, 0] }, "fractions of replicas"],
    [{ ...good, message: [1] }, "another message"],
  ]) {
    quorum.refuses(inputs);
    check(quorum.forged(inputs, honest, () => undefined) > 0, why);
  }
  // One signature twice, with all of the first's signals: the one constraint that counts replica 0
  // is against it, and no other.
  const wireOf = new Map(
    quorum.r1cs.names.flatMap((names, signal) => names.map((name) => [name, signal])),
  );
  const copy = (name) => honest[wireOf.get(name.replace("main.signature[1]", "main.signature[0]"))];
  same(
    quorum.forged({ ...twice, pick: [1, 0, 0, 1, 0, 0] }, honest, copy),
    1,
    "constraints against it",
  );
  // Parts of replicas that add up to whole ones, and a place whose key adds nothing: no row of
  // points would mind.
  const [one, other] = [good.key.slice(0, 2), good.key.slice(2, 4)];
  const whole = { ...twice, key: [...one, ...one, ...other] };
  quorum.witness({ ...whole, pick: [1, 0, 0, 0, 1, 0] });
  quorum.refuses({ ...whole, pick: [5, P - 4n, 0, P - 4n, 5, 0] });
  const empty = { ...good, key: [...one, 0, 0, ...other] };
  quorum.witness({ ...empty, pick: [1, 0, 0, 0, 0, 1] });
  quorum.refuses({ ...empty, pick: [1, 1, 0, 0, 0, 1] });
  // Disabled: any message, but still one replica each.
  quorum.witness({ ...good, enabled: [0], message: [1] });
  quorum.refuses({ ...twice, pick: [1, 0, 0, 1, 0, 0], enabled: [0] });
});

test("Committee: no signal may be another", () => {
  load("committee-3").pinned(first("committee-3"));
});
