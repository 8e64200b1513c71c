// Step and Join with stand-in.circom for their verifiers: 27 shards in nine Steps of three, under
// two levels of Joins. smt-zk's tests run the real verifiers.

import { check, load, same, test } from "./harness.mjs";
import { refused } from "./loose.mjs";
import {
  JOIN_KEY,
  RECEIVED,
  SENT,
  STEP_KEY,
  changed,
  claimHash,
  convinces,
  flows,
  genesis,
  hint,
  join,
  padding,
  receive,
  rootOf,
  send,
  step,
  threes,
  tick,
} from "./model.mjs";

const PROOF = /main\.hint/;
const OTHER_KEY = 13n;

const zero = genesis(27);
const one = changed(zero, (headers) => {
  headers.forEach(tick);
  for (const [from, to] of [
    [0, 1],
    [0, 8],
    [5, 2],
    [2, 26],
    [20, 1],
  ]) {
    send(headers, from, to, 10n);
    receive(headers, from, to, 6n);
  }
});

// The cut after `one`, in which shard 1 has a new header.
const two = (change = () => {}) =>
  changed(one, (headers) => {
    tick(headers[1]);
    change(headers);
  });
const firstSteps = () => threes(zero).map((old, i) => step(old, threes(one)[i]));
const secondStep = (headers, options) =>
  step(one.slice(0, 3), headers.slice(0, 3), { before: firstSteps()[0], ...options });

function proven(attempt) {
  same(load(attempt.instance).outputs(attempt.inputs), [claimHash(attempt.claim)], "the claim");
  return attempt;
}

const unprovable = ({ instance, inputs }, about, why, other = {}) =>
  refused(instance, { ...inputs, ...other }, about, why);
const top = (steps) => join(threes(steps).map((three) => proven(join(three))));
// The top Join over a new proof of the first triangle and eight kept ones.
const topWith = (attempt) => top(firstSteps().with(0, proven(attempt)));

test("Step: a first proof starts from the origin", () => {
  proven(firstSteps()[0]);
  const own = genesis(3).map((header) => ({ ...header, next: 3 }));
  const forged = step(
    own,
    changed(own, (headers) => headers.forEach(tick)),
    { origin: rootOf(genesis(3)) },
  );
  unprovable(forged, /main\.origin/, "a first proof from other headers");
  unprovable(forged, PROOF, "the same as a later proof", { first: 0n });
  const start = proven(step(genesis(3), genesis(3)));
  const minus = -claimHash(start.claim);
  const next = step(genesis(3), genesis(3), { before: start });
  unprovable(next, /main\.first/, "first = 2", { first: 2n, hint: [minus, minus + STEP_KEY] });
});

test("Step: a later proof needs a Step with the same keys, origin and headers", () => {
  const second = proven(secondStep(two()));
  const [before, neighbour] = firstSteps();
  unprovable(second, PROOF, "no predecessor", { hint: before.inputs.hint });
  unprovable(second, PROOF, "the proof of another triangle", { hint: hint(neighbour) });
  unprovable(second, PROOF, "another origin than its predecessor's", {
    origin: neighbour.claim.origin,
  });
  unprovable(second, PROOF, "other keys than its predecessor's", { keys: [STEP_KEY, OTHER_KEY] });
  for (const key of [JOIN_KEY, OTHER_KEY])
    unprovable(second, PROOF, `a predecessor under key ${key}`, { hint: hint({ ...before, key }) });
  const own = two((headers) => (headers[1].next = 3)).slice(0, 3);
  unprovable(step(own, own, { before }), PROOF, "other old headers than those proven");
});

test("Step: its slots and sums are checked", () => {
  unprovable(
    secondStep(two(), { signer: 2 }),
    /signers\.element/,
    "signatures of another committee",
  );
  unprovable(
    secondStep(two((headers) => (headers[1].committee = 2))),
    /main\.old\[1\]\[4\]/,
    "a committee that no header has named",
  );
  unprovable(
    secondStep(two((headers) => receive(headers, 0, 1, 5n))),
    /conservation\.triangle/,
    "early money",
  );
});

test("Step: unused slots stay empty, and send nothing", () => {
  const old = [...genesis(1), padding(), padding()];
  const later = changed(old, (headers) => tick(headers[0]));
  check(convinces(proven(step(old, later)), old), "one shard and two unused slots");
  unprovable(
    step(old, later.with(2, { ...padding(), epoch: 1n, committee: 1 })),
    /main\.old\[2\]\[4\]/,
    "a header in an unused slot",
  );
  unprovable(
    step(
      old,
      changed(later, (headers) => receive(headers, 2, 0, 1n)),
    ),
    /conservation\.triangle/,
    "money from an unused slot",
  );
});

test("Step: the verifier is connected to the predecessor's claim and key", () => {
  const [before, neighbour] = firstSteps();
  const { instance, inputs } = secondStep(two());
  load(instance).binds(inputs, [
    { hint: hint(neighbour) },
    { hint: hint({ ...before, key: OTHER_KEY }) },
  ]);
});

test("Step: no signal may be another", () => {
  load("step-stand-in").pinned(secondStep(two()).inputs, { idle: /ratio/, most: 1 });
});

test("Join: each child needs a balanced proof of its claim, under the right key", () => {
  const steps = firstSteps().slice(0, 3);
  for (const children of [steps, threes(firstSteps()).map(join)]) {
    const good = proven(join(children));
    for (const [i, child] of children.entries()) {
      const instead = (other) => ({ hint: good.inputs.hint.with(i, hint({ ...child, ...other })) });
      for (const key of [STEP_KEY, JOIN_KEY, OTHER_KEY].filter((key) => key !== child.key)) {
        unprovable(good, PROOF, `child ${i} under key ${key}`, instead({ key }));
      }
      const others = {
        keys: [STEP_KEY, OTHER_KEY],
        origin: 1n,
        root: 1n,
        balanced: 0n,
        money: 1n,
        oldest: 1n,
        epochs: 1n,
        flow: flows(6, () => 1n),
      };
      for (const [name, value] of Object.entries(others)) {
        unprovable(
          good,
          PROOF,
          `child ${i} proven with other ${name}`,
          instead({ claim: { ...child.claim, [name]: value } }),
        );
      }
    }
  }
  const foreign = join(steps.map((child) => ({ ...child, key: OTHER_KEY })));
  unprovable(foreign, /main\.ofSteps/, "a mixture of both keys that gives a third", {
    ofSteps: -1n,
  });
});

test("Join: flows of the nearest level are settled, and the others move down", () => {
  const withFlows = (amount) =>
    join(
      firstSteps()
        .slice(0, 3)
        .map((child, i) => ({ ...child, claim: { ...child.claim, flow: flows(6, amount(i)) } })),
    );
  proven(
    withFlows(
      (child) => (level, sibling, side) =>
        BigInt(1000 * level + 100 * (1 - side) + 10 * child + sibling),
    ),
  );
  proven(
    withFlows(
      () => (_level, _sibling, side) => (side === SENT ? 3n ** 8n * (2n ** 128n - 1n) : 0n),
    ),
  );
  for (let pair = 0; pair < 6; pair++) {
    const early = withFlows(
      (child) => (_level, sibling, side) =>
        side === RECEIVED && 2 * child + sibling === pair ? 6n : 5n,
    );
    unprovable(early, /body\.triangle/, `early money in pair ${pair}`);
  }
});

test("Join: its checks are connected to keys, times and flows", () => {
  const steps = firstSteps().slice(0, 3);
  const { instance, inputs } = join(steps);
  const early = join(
    changed(steps, ([child]) => (child.claim.flow[0][0][RECEIVED] += 100n)),
  ).inputs;
  load(instance).binds(inputs, [
    { hint: steps.map((child) => hint({ ...child, key: OTHER_KEY })) },
    { oldest: inputs.oldest + 1n },
    { flow: early.flow, hint: early.hint },
  ]);
});

test("Join: the time is the oldest, and no signal may be another", () => {
  const good = join(firstSteps().slice(0, 3));
  for (const oldest of [good.claim.oldest - 1n, good.inputs.time[1]])
    unprovable(good, /body\.least/, `time ${oldest}`, { oldest });
  load(good.instance).pinned(good.inputs, { most: 2 });
});

test("Tree: a changed triangle is proven again, and the others keep their proofs", () => {
  check(convinces(proven(top(firstSteps().map(proven))), zero), "nine Steps and four Joins");
  const received = (amount) =>
    topWith(secondStep(two((headers) => receive(headers, 20, 1, amount))));
  check(convinces(proven(received(4n)), zero), "all that a kept triangle has sent");
  unprovable(received(5n), /body\.triangle/, "more than a kept triangle has sent");
});

test("Tree: a committee that makes money convinces no reader", () => {
  const rich = two((headers) => (headers[1].supply += 1n));
  check(!convinces(proven(topWith(secondStep(rich))), zero), "one unit made");
  const imported = changed(rich, (headers) => (headers[1].flow[5][0][RECEIVED] += 1n));
  check(
    !convinces(proven(topWith(secondStep(imported))), zero),
    "money from a level that the network lacks",
  );
});

test("Tree: a hand-over passes through a Step that is not balanced", () => {
  const closing = two((headers) => {
    headers[1].next = 2;
    receive(headers, 2, 1, 50n);
  }).slice(0, 3);
  unprovable(
    secondStep(closing),
    /conservation\.triangle/,
    "the closing header in a balanced Step",
  );
  const before = proven(secondStep(closing, { balanced: 0n }));
  unprovable(join(firstSteps().slice(0, 3).with(0, before)), PROOF, "a child that is not balanced");
  const after = changed(closing, (headers) => {
    headers.forEach(tick);
    send(headers, 2, 1, 50n);
  });
  check(
    convinces(proven(topWith(step(closing, after, { before }))), zero),
    "the new committee's header",
  );
});

test("Tree: the origin fixes every triangle's committees, place and height", () => {
  const steps = firstSteps();
  check(
    !convinces(proven(top(steps.with(4, steps[5]).with(5, steps[4]))), zero),
    "two triangles exchanged",
  );
  check(!convinces(proven(top(steps.with(4, steps[5]))), zero), "one triangle twice");
  const own = threes(one)[4].map((header) => ({ ...header, next: 3 }));
  check(
    !convinces(proven(top(steps.with(4, proven(step(own, own))))), zero),
    "a triangle with an origin of its own",
  );
  check(!convinces(proven(join(steps.slice(3, 6))), zero), "a part for the whole");
});
