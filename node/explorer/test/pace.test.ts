import assert from "node:assert/strict";
import { test } from "node:test";

test("a page that is left alone refreshes rarely, and at once when its user returns", async ({
  mock,
}) => {
  const window = new EventTarget();
  Object.assign(globalThis, { addEventListener: window.addEventListener.bind(window) });
  const { atNextBeat } = await import("../src/pace.js");
  mock.timers.enable({ apis: ["setTimeout", "Date"] });
  mock.method(performance, "now", () => Date.now());
  const seconds: number[] = [];
  const poll = () => {
    seconds.push(Date.now() / 1000);
    atNextBeat(2000, poll);
  };
  poll();
  while (Date.now() < 56_000) {
    mock.timers.tick(1000);
    if (Date.now() === 53_000) window.dispatchEvent(new Event("pointermove"));
  }
  assert.deepEqual(
    seconds.filter((second) => second >= 26),
    [26, 28, 30, 40, 50, 53, 54, 56],
  );
});
