import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { type Page } from "playwright-core";
import { WebSocket } from "ws";
import { Connection } from "../../../sdk/typescript/src/index.js";
import { shows, skipBrowser, tabs } from "../../../sdk/typescript/test/browser.js";
import { command, dev, develop, skip, skipCompiler } from "../../../sdk/typescript/test/dev.js";
import { Counter, serve } from "../../../sdk/typescript/test/stand-in.js";

const TABLE = "smtdev1rhz7wmqew6laj2e2q8euvs8vszjg9282ker2egyh69njjwg5n7uqfvw94p";
const method = (id: number, name: string, kind: string, types: object, returns: unknown) => ({
  id, name, kind, text: "", returns, arguments: Object.entries(types).map(([name, type]) => ({ name, type })),
});
const COUNTER = {
  abi: 1, name: "Counter", text: "Counts.", state: [],
  methods: [method(1, "total", "getter", {}, "u32"), method(2, "add", "mutator", { by: "u32" }, "u32")],
};

/** Serves the page as `smt-node object dev` does. */
async function pages(config: () => object) {
  const type = { html: "text/html", js: "text/javascript", css: "text/css", json: "application/json" };
  const files = (path: string) =>
    path === "/" ? ["html", readFileSync("object/object.html")] as const
    : path === "/object.json" ? ["json", JSON.stringify(config())] as const
    : path === "/smt-client.js" ? ["js", readFileSync("../../sdk/typescript/dist/smt-client.js")] as const
    : path === "/object.css" ? ["css", readFileSync("object/object.css")] as const
    : ["js", readFileSync("object/object.js")] as const;
  const server = createServer((request, response) => {
    const [kind, body] = files(request.url!);
    response.setHeader("content-type", type[kind]).end(body);
  });
  await new Promise<void>((listening) => server.listen(0, "127.0.0.1", listening));
  return { url: `http://127.0.0.1:${(server.address() as { port: number }).port}/`, close: () => (server.closeAllConnections(), server.close()) };
}

async function call(tab: Page, name: string, values: Record<string, string>) {
  for (const [field, value] of Object.entries(values)) await tab.fill(`#input-${name}-${field}`, value);
  await tab.press(`#call-${name} button`, "Enter");
}

/** Opens the page for any object in two tabs. */
async function objectTabs(config: object, use: (ann: Page, bob: Page) => Promise<void>) {
  const server = await pages(() => config);
  await tabs(server.url, use).finally(server.close);
}

test("two tabs of the page share an object", { skip: skipBrowser }, async () => {
  const node = await serve(new Counter().answer);
  const config = { endpoints: [node.url], object: TABLE, description: COUNTER, version: 1 };
  await objectTabs(config, async (ann, bob) => {
    assert.notEqual(await ann.textContent("#caller"), await bob.textContent("#caller"));
    await call(ann, "add", { by: "5" });
    await Promise.all([shows(ann, "answer-add", "5"), shows(ann, "getter-total", "5"), shows(bob, "getter-total", "5")]);
    node.cut();
    await call(bob, "add", { by: "2" });
    await Promise.all([shows(ann, "getter-total", "7"), shows(bob, "getter-total", "7")]);
    await call(bob, "add", { by: "13" });
    await shows(bob, "answer-add", "refused");
    await call(bob, "add", { by: "-1" });
    await shows(bob, "answer-add", "by: a whole number from 0 to 4294967295 is needed, not -1");
    await shows(ann, "operations", "add(13)");
    const operations = await ann.locator("#operations li").allTextContents();
    assert.match(operations.join("\n"), /^smtdev1\w{8}… add\(13\) → refused\nsmtdev1\w{8}… add\(2\) → 7\nyou add\(5\) → 5$/);

    // What was typed stays when the program changes.
    config.description = { ...COUNTER, methods: [...COUNTER.methods, method(3, "more", "getter", { list: { list: "u64" } }, "unit")] };
    config.version++;
    await bob.waitForSelector("#call-more");
    assert.equal(await bob.inputValue("#input-add-by"), "-1");
    await shows(bob, "getter-total", "7");
  });
  node.close();
});

test("two tabs of the page share the built-in table of a network", { skip: skipBrowser || skip }, async () => {
  const network = await dev();
  const connection = new Connection(network.endpoints, { WebSocket: WebSocket as unknown as typeof globalThis.WebSocket });
  const { object } = await connection.info();
  connection.close();
  const methods = [
    method(1, "put", "mutator", { key: "string", value: "string" }, "unit"),
    method(3, "add", "mutator", { key: "string", number: "i64" }, "i64"),
    method(4, "get", "getter", { key: "string" }, { option: "string" }),
  ];
  await objectTabs({ endpoints: network.endpoints, object, description: { ...COUNTER, name: "Table", methods }, version: 1 }, async (ann, bob) => {
    await call(ann, "put", { key: "visits", value: "40" });
    await shows(ann, "answer-put", "done");
    await call(bob, "add", { key: "visits", number: "2" });
    await shows(bob, "answer-add", "42");
    await call(ann, "get", { key: "visits" });
    await shows(ann, "answer-get", "42");
    await call(bob, "add", { key: "", number: "2" });
    await shows(ann, "operations", 'add("", 2)');
    await shows(bob, "operations", 'put("visits", "40")');
  });
  await network.stop();
});

test("two tabs share a program, which is edited meanwhile", { skip: skipBrowser || skip || skipCompiler }, async () => {
  const network = await dev();
  const folder = "out/tally";
  rmSync(folder, { recursive: true, force: true });
  await command("object", "new", folder);
  const program = await develop(folder, network.endpoints[0]!);
  await tabs(program.url, async (ann, bob) => {
    const both = (total: string) => Promise.all([ann, bob].map((tab) => shows(tab, "getter-total", total)));
    await call(ann, "add", { by: "50" });
    await both("50");
    await call(bob, "add", { by: "-8" });
    await both("42");

    const source = readFileSync(`${folder}/src/lib.rs`, "utf8");
    const method = "\n    #[mutator(3)]\n    pub fn double(&mut self) {\n        self.total *= 2;\n    }\n";
    writeFileSync(`${folder}/src/lib.rs`, source.replace("impl Counter {", `$&${method}`));
    // Cargo may have to wait for its lock while other tests compile their programs.
    await Promise.all([ann, bob].map((tab) => tab.waitForSelector("#call-double", { timeout: 120_000 })));
    await both("42");
    await call(bob, "double", {});
    await both("84");
  });
  assert.match(program.said.join("\n"), / add\(-8\) -> 42\n[^]*Upgraded/);
  await program.stop();
  await network.stop();
});

test("the forms take and show every kind of type", { skip: skipBrowser }, async () => {
  const fields = (types: object) => Object.entries(types).map(([name, type]) => ({ name, type }));
  const step = { choice: "Step", cases: ["Pass", { name: "Bid", fields: fields(["u128"]) }, { name: "Play", fields: fields({ card: { option: "u8" } }) }] };
  const cases: [type: unknown, typed: string, shown: string][] = [
    [{ bytes: 2 }, "00ff", '"00ff"'],
    ["char", "7", "7"],
    ["i128", "-18446744073709551617", "-18446744073709551617"],
    [{ array: "f32", len: 2 }, '[1.5, "NaN"]', "[1.5,NaN]"],
    [{ map: { set: "u64" }, key: "u8" }, '{"1": [9007199254740993]}', "[[1,[9007199254740993]]]"],
    [{ list: step }, '["Pass", {"Bid": 5}, {"Play": {}}]', '[{"tag":"Pass"},{"tag":"Bid","value":5},{"tag":"Play","value":{"card":null}}]'],
  ];
  const counter = new Counter();
  // Each getter answers its only argument.
  const node = await serve((name, params, ...rest) =>
    name === "smt_readObject" ? { ordinal: "0", answer: params.arguments.slice(2) } : counter.answer(name, params, ...rest));
  const methods = cases.map(([value], at) => method(at + 1, `echo${at}`, "getter", { value }, value));
  await objectTabs({ endpoints: [node.url], object: TABLE, description: { ...COUNTER, methods } }, async (tab) => {
    for (const [at, [, value, shown]] of cases.entries()) {
      await call(tab, `echo${at}`, { value });
      const answer = await tab.locator(`#answer-echo${at}`, { hasText: /[^…]/ }).textContent();
      assert.equal(answer!.replace(/\s/g, ""), shown);
    }
  }).finally(node.close);
});

test("the page hides the SDK's methods, and asks for a first page by itself", { skip: skipBrowser }, async () => {
  const range = { record: "PageRange", fields: [{ name: "after", type: { option: "bytes" } }, { name: "limit", type: "u32" }] };
  const methods = [method(1, "rows", "getter", { range }, "u32"), method(0xffff_ff00, "init", "init", {}, "unit")];
  const node = await serve(new Counter().answer);
  await objectTabs({ endpoints: [node.url], object: TABLE, description: { ...COUNTER, methods } }, async (tab) => {
    assert.equal(await tab.inputValue("#input-rows-range"), '{"limit":20}');
    await shows(tab, "answer-rows", "0");
    assert.equal(await tab.locator("form").count(), 1);
  }).finally(() => node.close());
});
