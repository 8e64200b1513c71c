// StepSums, for every span.

import { generator } from "./field.mjs";
import { load, same, test } from "./harness.mjs";
import { refused } from "./loose.mjs";
import {
  RECEIVED,
  SENT,
  changed,
  flows,
  genesis,
  receive,
  send,
  sumsHash,
  sumsOf,
} from "./model.mjs";

// Every shard has paid every other, and has flows at all levels that a claim passes on.
function busy(span) {
  const random = generator(span);
  const headers = genesis(3 ** span).map((header) => ({
    ...header,
    epoch: random.below(2n ** 64n),
    time: random.below(2n ** 64n),
    supply: 10n ** 9n,
    flow: flows(9, (level) => (span <= level && level < span + 6 ? random.below(2n ** 128n) : 0n)),
  }));
  for (const from of headers.keys()) {
    for (const to of [...headers.keys()].filter((to) => to !== from)) {
      const amount = random.below(1000n);
      send(headers, from, to, amount);
      receive(headers, from, to, amount / 3n);
    }
  }
  return headers;
}

for (const span of [1, 2, 3]) {
  const name = `step-sums-${span}`;
  const inputs = (headers, balanced = 1n) => {
    const { money, oldest } = sumsOf(headers, span, balanced);
    const columns = ["epoch", "time", "supply", "flow"].map((field) => [
      field,
      headers.map((header) => header[field]),
    ]);
    return { balanced, money, oldest, ...Object.fromEntries(columns) };
  };
  const accepted = (headers, balanced) =>
    same(
      load(name).outputs(inputs(headers, balanced)),
      [sumsHash(sumsOf(headers, span, balanced))],
      "the sums",
    );

  test(`StepSums(${span}): the sums are those of the headers`, () => {
    const headers = busy(span);
    const good = inputs(headers);
    accepted(headers, 1n);
    for (const change of [1n, -1n]) {
      refused(name, { ...good, money: good.money + change }, /main\.money/, "other money");
      refused(name, { ...good, oldest: good.oldest + change }, /main\.least/, "another time");
    }
    refused(name, inputs(headers, 2n), /main\.balanced/, "balanced = 2");
    load(name).binds(good, [{ money: good.money + 1n }, { oldest: good.oldest + 1n }]);
    load(name).pinned(good, { most: 2 });
  });

  test(`StepSums(${span}): early money passes only if the sums say so`, () => {
    for (let level = 0; level < span; level++) {
      const early = changed(genesis(3 ** span), (headers) => {
        send(headers, 0, 3 ** level, 5n);
        receive(headers, 0, 3 ** level, 6n);
      });
      refused(name, inputs(early), /conservation\.triangle/, `early money at level ${level}`);
      accepted(early, 0n);
    }
  });

  if (span === 3) continue;
  test(`StepSums(${span}): no flows above the levels of a claim`, () => {
    for (let level = span + 6; level < 9; level++) {
      for (const side of [SENT, RECEIVED]) {
        const headers = changed(genesis(3 ** span), (all) => (all[2].flow[level][side][side] = 1n));
        refused(name, inputs(headers), /main\.flow\[2\]\[8\]/, `a flow at level ${level}`);
      }
    }
  });
}
