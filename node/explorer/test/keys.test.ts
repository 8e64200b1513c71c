import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeKey } from "../src/workbench/keys.js";

test("the key from the test of the SDK is decoded", () => {
  const key = Uint8Array.from(Buffer.from("0766fed49818056101010006010901030881000882040102000000", "hex"));
  assert.deepEqual(decodeKey(key), [-300, 24, "a\0", Uint8Array.of(9), null, true, 1, [2, Uint8Array.of(1)]]);
  for (const end of key.keys()) assert.throws(() => decodeKey(key.subarray(0, end)));
});
