// slot.circom. A committee signs whatever an attack needs, so that one rule alone stands in its
// way.

import { load, same, test } from "./harness.mjs";
import { refused } from "./loose.mjs";
import { changed, digest, flows, genesis, padding, slot, tick } from "./model.mjs";

const NAME = "slot-3-2";
const old = { ...genesis(1)[0], epoch: 7n, next: 2 };
const header = changed(old, tick);

function accepted(from, to, name = NAME, options = {}) {
  same(load(name).outputs(slot(from, to, options)), [digest(from), digest(to)], "both digests");
}

test("Slot: a header is carried over, or has a higher epoch", () => {
  accepted(old, old);
  accepted(padding(), padding());
  accepted(old, { ...header, epoch: 1000n, next: 3 });
  refused(NAME, { ...slot(old, header), fresh: 0n }, /main\.digest/, "another header carried over");
  for (const epoch of [6n, 7n])
    refused(NAME, slot(old, { ...header, epoch }), /riseRange/, `epoch ${epoch} after 7`);
  refused(NAME, { ...slot(header, header), fresh: -1n }, /main\.fresh/, "fresh = -1");
});

test("Slot: only the committee that the old header names can sign", () => {
  refused(
    NAME,
    slot(old, header, { signer: 3 }),
    /signers\.element/,
    "signatures of another committee",
  );
  refused(
    NAME,
    slot(old, { ...header, committee: 3 }),
    /main\.old\[4\]/,
    "a committee that no header has named",
  );
  refused(
    NAME,
    slot(old, { ...header, committee: 1 }),
    /main\.old\[4\]/,
    "the committee that has handed over",
  );
  refused(NAME, slot(old, header, { seats: [1, 1] }), /main\.pick/, "one replica twice");
  for (const other of [
    { supply: 1n },
    { address: 1n },
    { blake: [5n, 7n] },
    { flow: flows(9, () => 1n) },
  ]) {
    const { s } = slot(old, { ...header, ...other });
    refused(
      NAME,
      { ...slot(old, header), s },
      /quorum\.signature/,
      `signatures for another ${Object.keys(other)}`,
    );
  }
  const filled = { ...padding(), epoch: 1n };
  refused(
    NAME,
    slot(padding(), filled),
    /signers\.element/,
    "a header of committee 0 in an unused slot",
  );
  refused(
    NAME,
    slot(padding(), { ...filled, committee: 1 }),
    /main\.old\[4\]/,
    "a header in an unused slot",
  );
});

test("Slot: each number has its width", () => {
  const most = 2n ** 64n - 1n;
  accepted(old, {
    ...header,
    epoch: most,
    time: most,
    supply: most,
    flow: flows(9, () => 2n ** 128n - 1n),
  });
  for (const name of ["epoch", "time", "supply"]) {
    refused(NAME, slot(old, { ...header, [name]: most + 1n }), /fieldRange/, `${name} of 65 bits`);
  }
  refused(NAME, slot(old, { ...header, supply: -1n }), /fieldRange/, "a negative supply");
  for (let place = 0; place < 36; place++) {
    const amount = place % 3 === 0 ? -1n : 2n ** 128n;
    const flow = flows(9, (level, sibling, side) =>
      4 * level + 2 * sibling + side === place ? amount : 0n,
    );
    refused(NAME, slot(old, { ...header, flow }), /flowRange/, `flow ${place} of ${amount}`);
  }
});

test("Slot: no signal may be another", () => {
  load(NAME).pinned(slot(old, header), { idle: /ratio/, most: 2 });
});

test("Slot of nine: seven different replicas must sign", () => {
  const [from, to] = [old, header].map((one) => ({ ...one, size: 9 }));
  const seats = [0, 1, 3, 4, 5, 7, 8];
  accepted(from, to, "slot-9-7", { seats });
  refused("slot-9-7", slot(from, to, { seats: seats.with(6, 0) }), /main\.pick/, "six replicas");
  const good = slot(from, to, { seats });
  for (const i of seats.keys())
    refused(
      "slot-9-7",
      { ...good, s: good.s.with(i, 1n) },
      /quorum\.signature/,
      `false signature ${i}`,
    );
});
