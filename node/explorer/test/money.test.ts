import assert from "node:assert/strict";
import { test } from "node:test";
import { moneyText, parseMoney } from "../src/ui/money.js";

const MOST = 2n ** 64n - 1n;
const gold = (decimals: number) => ({ name: "GOLD", decimals });

test("money is shown and read with every digit", () => {
  const cases = [
    [1n, 6, "0.000001"],
    [1_500_000n, 6, "1.5"],
    [100n, 0, "100"],
    [100_000n, 2, "1 000"],
    [MOST, 18, "18.446744073709551615"],
    [MOST, 1, "1 844 674 407 370 955 161.5"],
  ] as const;
  for (const [units, decimals, text] of cases) {
    assert.equal(moneyText(units, gold(decimals)).replaceAll("\u00a0", " "), `${text} GOLD`);
    assert.equal(parseMoney(text.replaceAll(" ", ""), gold(decimals)), units);
  }
  assert.deepEqual(
    [moneyText(0n, gold(2)), moneyText("1200"), parseMoney(" 12 ")],
    ["0\u00a0GOLD", "1\u00a0200", 12n],
  );
});

test("an amount is never rounded or guessed", () => {
  for (const text of [
    "",
    "0",
    "0.00",
    "0.001",
    "1.005",
    "1,5",
    "1 000",
    "-1",
    "1e3",
    "0x10",
    ".",
    "1.",
    "١",
    "184467440737095516.16",
  ]) {
    assert.throws(() => parseMoney(text, gold(2)), RangeError, text);
  }
  assert.throws(() => parseMoney("1.5"), /whole number/);
});
