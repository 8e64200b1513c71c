// Patches of watched answers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { applyPatch, readFrame } from "../src/patch.js";

test("a frame has the documented bytes", () => {
  const { subscription, ordinal, patch } = readFrame(
    hexToBytes("0000000000000007" + "0000000000000100" + "000000000100000002" + "010000000121"),
  )!;
  assert.deepEqual(
    [subscription, ordinal, applyPatch(utf8ToBytes("abcd"), patch)],
    ["7", "256", utf8ToBytes("bc!")],
  );
});

test("malformed and inflating patches are refused", () => {
  const [old, all] = [new Uint8Array(1 << 16), "000000000000010000"];
  assert.equal(applyPatch(old, hexToBytes(all.repeat(4))).length, 256 << 10);
  for (const patch of [
    all.slice(0, -2),
    all.repeat(5),
    "000000000100010000",
    "010000000200",
    "0200000000",
    "01",
  ]) {
    assert.throws(() => applyPatch(old, hexToBytes(patch)), RangeError);
  }
});
