// The templates that compare times and add up money, each for itself.

import { P, generator, mod } from "./field.mjs";
import { check, load, same, test } from "./harness.mjs";
import { refused, violated } from "./loose.mjs";

const random = generator(23);
const MAX128 = (1n << 128n) - 1n;

test("AssertLeast: the least of all triples", () => {
  const some = [0n, 1n, 6n, 15n];
  for (const a of some) {
    for (const b of some) {
      for (const c of some) {
        const least = [a, b, c].reduce((x, y) => (x < y ? x : y));
        for (const other of [...some, 2n, 16n, P - 1n]) {
          const found = load("assert-least-3-of-4").solutions({ in: [a, b, c], least: other });
          same(found.length, other === least ? 1 : 0, `least of ${[a, b, c]}: ${other}`);
        }
      }
    }
  }
  // For the greatest, with signs turned.
  load("assert-least-3-of-4").pinned({ in: [P - 3n, P - 9n, P - 1n], least: P - 9n });
});

test("Triangle: no pair may receive more than was sent", () => {
  const triangle = load("triangle-4");
  const sent = [
    [3n, 15n],
    [0n, 1n],
    [8n, 7n],
  ];
  // received[j][s]: of the s-th sibling. All of it, to the last unit.
  const received = [
    [sent[1][0], sent[2][0]],
    [sent[0][0], sent[2][1]],
    [sent[0][1], sent[1][1]],
  ];
  same(triangle.pinned({ sent, received })[1], 0n, "all received");
  same(
    triangle.outputs({
      sent,
      received: [
        [0n, 0n],
        [0n, 0n],
        [0n, 0n],
      ],
    }),
    [34n],
    "nothing received",
  );
  for (const j of [0, 1, 2]) {
    for (const s of [0, 1]) {
      const with1 = (change) => received.with(j, received[j].with(s, mod(received[j][s] + change)));
      same(
        triangle.solutions({ sent, received: with1(1n) }).length,
        0,
        `child ${j} receives one more of sibling ${s}`,
      );
      if (received[j][s] === 0n) continue;
      same(
        triangle.solutions({ sent, received: with1(-1n) }),
        [[1n]],
        `child ${j} receives one less of sibling ${s}`,
      );
    }
  }
});

// A network of 3^height shards: what each sent to each, and what of that was received. Sums per
// triangle by the words.
function flows(height, draw) {
  const shards = 3 ** height;
  const word = (i) => [...i.toString(3).padStart(height, "0")].map(Number);
  const empty = () =>
    Array.from({ length: shards }, () => Array.from({ length: height }, () => [0n, 0n]));
  const [sent, received, supply] = [
    empty(),
    empty(),
    Array.from({ length: shards }, () => draw(64n)),
  ];
  let total = supply.reduce((a, b) => a + b);
  const place = (own, other) => {
    const [a, b] = [word(own), word(other)];
    const level = a.findIndex((trit, i) => trit !== b[i]);
    return [level, [0, 1, 2].filter((trit) => trit !== a[level]).indexOf(b[level])];
  };
  for (let from = 0; from < shards; from++) {
    for (let to = 0; to < shards; to++) {
      if (from === to) continue;
      const [out, back] = [draw(120n), place(to, from)];
      const taken = out / 3n;
      const [level, sibling] = place(from, to);
      sent[from][level][sibling] += out;
      received[to][back[0]][back[1]] += taken;
      total += out - taken;
    }
  }
  return { sent, received, supply, total };
}

for (const height of [1, 2, 3]) {
  test(`Conservation: triangles and total, height ${height}`, () => {
    const name = `conservation-${height}`;
    const good = flows(height, (bits) => random.below(1n << bits));
    if (height < 3) load(name).pinned(good, { most: 20 });
    else load(name).witness(good);
    for (const total of [good.total + 1n, good.total - 1n, 0n]) {
      refused(name, { ...good, total }, /main\.total/, "a total");
    }
    const supply = good.supply.with(1, good.supply[1] + 1n);
    refused(name, { ...good, supply }, /main\.total/, "a supply");
    // A whole triangle at its largest values, none of it in flight.
    const full = flows(height, () => 0n);
    for (let i = 0; i < full.sent.length / 3; i++) full.sent[i][0] = [MAX128, MAX128];
    for (let i = full.sent.length / 3; i < full.sent.length; i++) full.received[i][0][0] = MAX128;
    load(name).witness(full);
    // Everything is in flight, and every sum as wide as it can be.
    const each = (value) => full.sent.map((levels) => levels.map(() => [value, value]));
    const total = 2n * BigInt(height * 3 ** height) * MAX128;
    load(name).witness({ ...full, sent: each(MAX128), received: each(0n), total });
    // Per level and sibling one unit more than was sent, and a supply that hides it from the total.
    // The last level has its triangles in every third shard.
    for (let level = 0; level < height; level++) {
      for (const sibling of [0, 1]) {
        const more = structuredClone(full);
        const shard = full.sent.length - 1;
        more.received[shard][level][sibling] += 1n;
        const constraints = violated(name, { ...more, total: mod(full.total - 1n) });
        same(constraints.length, 1, `${name}: level ${level}, sibling ${sibling}`);
        check(
          constraints[0].some((signal) => /\.triangle\[/.test(signal)),
          `${name}: another constraint refuses`,
        );
      }
    }
  });
}
