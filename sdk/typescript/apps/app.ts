// What the tests of the example applications share. `run.js` has built them.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { extname } from "node:path";
import { after, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { WebSocket } from "ws";
import { Connection, Key } from "../src/index.js";
import { launch } from "../test/dev.js";

Object.assign(globalThis, { WebSocket });

export const isFull = Boolean(process.env.APPS_FULL);
const TYPES: Record<string, string> = {
  ".html": "text/html",
  ".js": "text/javascript",
  ".css": "text/css",
};

/**
 * Starts a network of one shard, creates the application's object, and serves its page as any web
 * server would.
 */
export async function deploy(name: string, ...flags: string[]) {
  const folder = `out/apps/${name}`;
  const { node, urls } = await launch("--shards", "1", ...flags);
  const endpoint = urls[0]!.replace("http", "ws");
  const [connection, owner] = [new Connection(endpoint), Key.make()];
  const object = await connection.create(
    await connection.publish(await readFile(`${folder}/program.wasm`), owner),
    owner,
  );
  connection.close();

  const server = createServer(async ({ url }, response) => {
    if (url === "/object.json")
      return response.end(JSON.stringify({ endpoints: [endpoint], object }));
    const body = await readFile(`${folder}/web${new URL(url!, "http://any").pathname}`).catch(
      () => undefined,
    );
    response
      .writeHead(body ? 200 : 404, { "content-type": TYPES[extname(url!)] ?? "text/plain" })
      .end(body);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  after(() => (server.close(), node.kill(), once(node, "exit")));
  return {
    folder,
    endpoint,
    object,
    owner: owner.export(),
    page: `http://localhost:${(server.address() as AddressInfo).port}/index.html`,
  };
}

export async function until(what: string, isDone: () => unknown, seconds = 60) {
  for (const end = Date.now() + 1000 * seconds; !(await isDone()); await sleep(25))
    assert.ok(Date.now() < end, `waited in vain for ${what}`);
}

export const quantile = (values: number[], share: number) =>
  values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))]!;

type Figure = [name: string, value: number, relation?: "≥" | "≤", bound?: number];

/**
 * Prints figures. Their bounds apply only at full size, because other tests share the machine with
 * a small run.
 */
export function report(context: TestContext, ...figures: Figure[]) {
  const line = ([name, value, relation, bound]: Figure) =>
    `${name}: ${+value.toFixed(1)}${isFull && relation ? ` (bound ${relation} ${+bound!.toFixed(1)})` : ""}`;
  figures.forEach((figure) => context.diagnostic(line(figure)));
  const missed = figures.filter(
    ([, value, relation, bound]) =>
      relation && !(relation === "≥" ? value >= bound! : value <= bound!),
  );
  if (isFull) assert.deepEqual(missed.map(line), [], "bounds were missed");
}

/**
 * Checks that the page fits a phone and a desktop. With APPS_PICTURES, it saves a screenshot of
 * each in that folder.
 */
export async function checkLayout(tab: Page, name: string) {
  for (const [width, height, colorScheme] of [
    [390, 720, "dark"],
    [1280, 720, "light"],
  ] as const) {
    await tab.setViewportSize({ width, height });
    await tab.emulateMedia({ colorScheme });
    assert.ok(
      (await tab.evaluate(() => document.documentElement.scrollWidth)) <= width,
      `${name} is wider than ${width} pixels`,
    );
    if (process.env.APPS_PICTURES)
      await tab.screenshot({ path: `${process.env.APPS_PICTURES}/${name}-${width}.jpg` });
  }
}
