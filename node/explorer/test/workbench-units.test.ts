import assert from "node:assert/strict";
import { test } from "node:test";
import { encode, foreign, type Operation, type Plain } from "../../../sdk/typescript/src/index.js";
import { shapeOf, structOf, type Type } from "../src/workbench/description.js";
import { blank, type Draft, parse } from "../src/workbench/draft.js";
import { collectionOf, rowsAmong } from "../src/workbench/entries.js";
import { type Fetch, type Found, NEWEST, search } from "../src/workbench/history.js";
import { decodeKey, encodeKey } from "../src/workbench/keys.js";
import { textOf, typed } from "../src/workbench/notation.js";

const fields = (types: Record<string, Type> | Type[]) =>
  Object.entries(types).map(([name, type]) => ({ name, type }));
const STEP: Type = {
  choice: "Step",
  cases: [
    "Pass",
    { name: "Bid", fields: fields(["u128"]) },
    { name: "Play", fields: fields({ card: { option: "u8" } }) },
  ],
};
const SCORES: Type = { map: "u8", key: "string" };

const echo = (type: Type, draft: Draft) =>
  textOf(typed(type, encode(parse(type, draft, "smtdev"))), "smtdev");

test("a description cannot make a small value expensive", () => {
  const many = (item: Plain) => encode(Array(20_000).fill(item));
  const options = structOf(fields(Array<Type>(800).fill({ option: "u8" })));
  assert.ok(typed(options, encode([])).type);
  assert.ok(!typed({ list: options }, many([])).type, "16 million fields are left out");
  const wordy: Type = { choice: "Wordy", cases: ["x".repeat(20_000)] };
  assert.ok(textOf(typed({ list: wordy }, many(0)), "smtdev").length < 2_000_000);
  assert.equal(shapeOf(wordy), shapeOf(wordy), "the variants are not listed again for each item");
});

test("an entry of an index is no row, and no row counts twice, however the node spells their keys", () => {
  const table = collectionOf({ name: "a", kind: "table", type: "u8", key: "u8" });
  const entries = [
    "6100",
    "61008a00",
    "61008a00",
    "61008A00",
    "6100ff62",
    "6100FF62",
    "62008100",
  ].map((key) => ({ key, value: "01" }));
  assert.deepEqual(rowsAmong(entries, table), [{ key: "61008a00", value: "01" }]);
});

test("a form sends what was typed", () => {
  const cases: [Type, Draft, string][] = [
    [{ list: "u64" }, "[31869085891081369]", "[31869085891081369]"],
    ["i128", " -18446744073709551617", "-18446744073709551617"],
    [{ bytes: 2 }, "0x00FF", "0x00ff"],
    ["char", "7", '"7"'],
    ["string", " a\n", '" a\\n"'],
    [{ array: "f32", len: 2 }, '[0.1, "NaN"]', "[0.1, NaN]"],
    [{ map: { set: "u64" }, key: "u8" }, '{"1": [9007199254740993]}', "{1: [9007199254740993]}"],
    [SCORES, '{"__proto__": 1, "a\\": 2": 3}', '{"__proto__": 1, "a\\": 2": 3}'],
    [
      { list: { option: { tuple: [{ option: "u8" }] } } },
      "[null, [null], [7]]",
      "[None, (None), (7)]",
    ],
    [{ list: STEP }, '["Pass", {"Bid": 5}, {"Play": {}}]', "[Pass, Bid(5), Play { card: None }]"],
  ];
  for (const [type, draft, shown] of cases) assert.equal(echo(type, draft), shown);
});

test("a form refuses what it cannot send as it was typed", () => {
  const cases: [Type, Draft, RegExp][] = [
    ["u8", "", /from 0 to 255/],
    ["i8", "128", /from -128 to 127/],
    [{ list: "u32" }, "[1, 1.0000000000000001]", /1: enter a whole number/],
    [{ list: "u64" }, "[3.1869085891081369e16]", /whole number/],
    [{ list: "u64" }, "[1 000]", /not valid JSON/],
    ["f64", "9007199254740993", /would round this to 9007199254740992/],
    ["f32", "1e39", /range of f32/],
    ["f64", "1e-999", /range of f64/],
    ["bytes", "abc", /two hex digits/],
    ["string", "\ud800", /surrogate/],
    [{ list: "bool" }, '["false"]', /true or false/],
    [{ array: "u8", len: 2 }, "[1]", /2 items, not 1/],
    [{ set: "u8" }, '[1, "01"]', /two items are equal/],
    [SCORES, '{"a": 1, "a": 2}', /key occurs twice/],
    [SCORES, '[["a", 1], ["a", 2]]', /two keys are equal/],
    [{ list: STEP }, '[{"Play": {"crad": 1}}]', /0.Play: there is no field crad/],
    [STEP, { Pass: "1" }, /has no fields/],
    [STEP, { Bid: "1", Play: {} }, /choose one of/],
  ];
  for (const [type, draft, error] of cases) assert.throws(() => echo(type, draft), error);
});

test("a blank form is valid, and stays small for a huge array", () => {
  const type = structOf(
    fields({ step: STEP, pair: { array: { tuple: ["bool", "f32"] }, len: 2 }, scores: SCORES }),
  );
  assert.equal(
    echo(type, blank(type)),
    "{ step: Pass, pair: [(false, 0), (false, 0)], scores: {} }",
  );
  assert.equal(blank({ array: { array: "bool", len: 256 }, len: 256 }), "[]");
});

test("a value that lacks its declared type is shown as it is", () => {
  assert.equal(textOf(typed(STEP, encode([7, "new"])), ""), '[7, "new"]');
  assert.equal(textOf(typed(structOf(fields({ a: "u8" })), encode([1, 2])), ""), "[1, 2]");
  assert.equal(textOf(typed("u8", Uint8Array.of(0xff)), ""), "0xff");
  assert.match(textOf(typed("u8", Uint8Array.from([...Array(2000).fill(0x81), 0])), ""), /^0x8181/);
});

test("joiners and flags stay in a text, and changes of direction do not", () => {
  const needed =
    "\u0645\u06cc\u200c\u0631\u0648\u0645\n\u{1f468}\u200d\u{1f469} \u{1f3f4}\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
  assert.equal(foreign(needed), needed);
  assert.equal(foreign("\u202e\u2066\u200f\u061c\u001b\u{e0067}"), "\ufffd".repeat(6));
});

test("the key from the test of the SDK is decoded and encoded", () => {
  const key = Uint8Array.from(
    Buffer.from("0766fed49818056101010006010901030881000882040102000000", "hex"),
  );
  const choice: Type = { choice: "", cases: ["A", "B", { name: "C", fields: fields(["bytes"]) }] };
  assert.deepEqual(decodeKey(key), [
    -300,
    24,
    "a\0",
    Uint8Array.of(9),
    null,
    true,
    1,
    [2, Uint8Array.of(1)],
  ]);
  assert.deepEqual(
    encodeKey(
      { tuple: ["i16", "u8", "string", { bytes: 1 }, { option: "u8" }, "bool", choice, choice] },
      decodeKey(key),
    ),
    [...key],
  );
  for (const end of key.keys()) assert.throws(() => decodeKey(key.subarray(0, end)));
});

test("the pages of a growing history have each match once, for bounded work", async () => {
  for (const every of [1n, 7n, 900n]) {
    const log: Operation[] = [];
    let requests = 0;
    const fetch: Fetch = async (before, limit) => {
      requests++;
      const older = log.filter(({ ordinal }) => ordinal < before);
      return {
        operations: older.slice(0, limit),
        next: older.length > limit ? older[limit - 1]!.ordinal : 0n,
      };
    };
    const isMatch = ({ ordinal }: Operation) => ordinal % every === 0n;
    let first: Found | undefined;
    for (const added of [0, 3, 0, 11, 80, 2000, 1]) {
      for (let count = 0; count < added; count++)
        log.unshift({ ordinal: BigInt(log.length + 1) } as Operation);
      requests = 0;
      first = await search(fetch, isMatch, NEWEST, first);
      assert.ok(requests <= (added < 10 ? 1 : 6));
      const pages = [first];
      while (pages.at(-1)!.next) pages.push(await search(fetch, isMatch, pages.at(-1)!.next!));
      assert.deepEqual(
        pages.flatMap(({ matches }) => matches),
        log.filter(isMatch),
      );
    }
  }
});
