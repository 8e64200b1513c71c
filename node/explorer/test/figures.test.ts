import assert from "node:assert/strict";
import { test } from "node:test";
import type { Activity, ShardActivity } from "../src/overview/activity.js";
import { currentRate, meanFinalMs } from "../src/overview/figures.js";
import { districtOf, shardsOf, wordsAt } from "../src/overview/hierarchy.js";

const activity = (fields: object) =>
  ({
    time_us: "12000000",
    step_ms: 5000,
    series: [],
    shards: [],
    ...fields,
  }) as unknown as Activity;

test("a rate counts only the time that has passed, and a mean weighs each payment equally", () => {
  const series = [
    { time_us: "0", payments: "1", timed: "1", final_mean_us: "100000" },
    { time_us: "5000000", payments: "50", timed: "9", final_mean_us: "10000" },
    { time_us: "10000000", payments: "20", timed: "0" },
  ];
  assert.equal(currentRate(activity({ series }), "payments"), 10);
  assert.equal(meanFinalMs(activity({ series })), 19);
  assert.equal(currentRate(activity({}), "payments"), 0);
  assert.equal(meanFinalMs(activity({})), undefined);
});

test("a shard works only if it is ready, complete and in the global cut", () => {
  const health = (change: Partial<ShardActivity>, silent: string[] = []) =>
    shardsOf(
      ["0"],
      3,
      activity({
        shards: [{ shard: "0", readiness: "ready", connected: [0, 1, 2], evidence: 0, ...change }],
      }),
      silent,
    )[0]!.health;
  assert.equal(health({}), "working");
  assert.equal(health({}, ["0"]), "stalled");
  assert.equal(health({ readiness: "no_quorum" }), "stalled");
  assert.equal(health({ readiness: "of_a_later_release" }), "degraded");
  assert.equal(health({ connected: [0, 2] }), "degraded");
  assert.equal(health({ shard: "1" }), "unknown");
});

test("an endpoint cannot make the page list shards without end", () => {
  assert.deepEqual([wordsAt(0), wordsAt(2, "1")], [["root"], ["1.0", "1.1", "1.2"]]);
  assert.equal(wordsAt(255).length, 27);
  assert.deepEqual(["root", "0.1.2", "2.1.0.0.1"].map(districtOf), ["root", "root", "2.1"]);
});
