import assert from "node:assert/strict";
import { once } from "node:events";
import { copyFileSync, rmSync } from "node:fs";
import { text } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { type Page } from "playwright-core";
import { shows, skipBrowser, tabs } from "./browser.js";
import {
  command,
  dev,
  develop,
  EXAMPLES,
  publish,
  python,
  skip as skipNode,
  skipCompiler,
  skipPython,
  start,
} from "./dev.js";

const skip = skipBrowser || skipNode || skipCompiler;
let network: Awaited<ReturnType<typeof dev>>;
before(async () => void (skipNode || (network = await dev())));
after(() => network?.stop());

/** Opens an example's own page in two tabs. */
async function play(program: string, use: (ann: Page, bob: Page) => Promise<void>) {
  const { url, stop } = await develop(`${EXAMPLES}/${program}`, network.endpoints[0]!);
  await tabs(url, use);
  await stop();
}

test(
  "a to-do list keeps changes while it is offline, and sends each once and in order",
  { skip },
  () =>
    play("todo", async (bob) => {
      // Tabs of one browser are one user.
      const ann = await bob.context().browser()!.newPage();
      let line: "down" | "deaf" | "up" = "down";
      await ann.routeWebSocket(/./, (socket) => {
        if (line === "down") return socket.close();
        socket
          .connectToServer()
          .onMessage(
            (message) =>
              (line === "up" || (typeof message === "string" && !message.includes('"answer"'))) &&
              socket.send(message),
          );
      });
      await ann.goto(bob.url());
      await shows(ann, "status", "offline");
      for (const item of ["milk", "tea <b>", "x".repeat(81), "jam", "rice"]) {
        await ann.fill("#text", item);
        await ann.press("#text", "Enter");
      }
      await ann.click("li:has-text('tea') input");
      await ann.click("li:has-text('jam') button");
      await ann.reload();
      await shows(ann, "status", "offline, 7 pending");
      assert.deepEqual(
        [await ann.locator("li.pending").count(), await bob.locator("li").count()],
        [5, 0],
      );

      // The first change arrives, but Ann does not hear so. It must not come back after Bob has
      // removed it.
      line = "deaf";
      // Ann's pause between attempts to connect has grown meanwhile.
      await bob.waitForSelector("li:has-text('milk')", { timeout: 60_000 });
      await bob.click("li:has-text('milk') button");
      await bob.waitForSelector("li", { state: "detached" });
      await ann.reload();
      await shows(ann, "status", "connected, 7 pending");
      line = "up";
      await ann.reload();
      await shows(ann, "status", "connected, 0 pending");
      await shows(ann, "error", "at most 80 bytes");
      for (const tab of [ann, bob]) {
        await tab.waitForSelector("li:has-text('tea') :checked");
        await tab.waitForSelector("li:has-text('jam')", { state: "detached" });
        assert.deepEqual(await tab.locator("li:not(.pending) span").allTextContents(), [
          "tea <b>",
          "rice",
        ]);
      }

      // The fuel suffices for a full list of texts that are dear to read.
      await bob.evaluate(() => {
        for (let count = 0; count < 49; count++) {
          document.querySelector("input")!.value = "aaü".repeat(20);
          document.forms[0]!.requestSubmit();
        }
      });
      await shows(bob, "error", "the list has 50 items");
      await ann.waitForSelector("li:nth-child(50)");
    }),
);

test(
  "a device's readings arrive once and in order, although it was offline and killed",
  { skip: skipNode || skipCompiler || skipPython },
  async () => {
    const [cwd, endpoint] = ["out/sensors", network.endpoints[0]!];
    const object = (...args: string[]) =>
      command("object", ...args, "--rpc", endpoint.replace("ws", "http"));
    const log = await publish("sensors", endpoint);
    rmSync(cwd, { recursive: true, force: true });
    await object("client", log, "--language", "python", "--out", cwd);
    copyFileSync(`${EXAMPLES}/sensors/device.py`, `${cwd}/device.py`);
    const run = (db: string, endpoint: string, lines: unknown[]) => {
      const device = start(["device.py", db, log, endpoint], { cwd }, python);
      device.stdin!.end(lines.join("\n"));
      return device;
    };
    const values = Array.from({ length: 100 }, (_, at) => String(at - 50));

    const offline = run("device.db", "ws://127.0.0.1:1", [...values.slice(0, 60), "noise"]);
    const printed = text(offline.stdout!);
    assert.match(String(await once(offline.stderr!, "data")), /'noise' is no whole number/);
    offline.kill("SIGKILL");
    const device = /admit (\w+) true/.exec(await printed)![1]!;
    await object("call", log, "admit", device, "true");
    // The copy has not heard that the first readings have arrived.
    copyFileSync(`${cwd}/device.db`, `${cwd}/copy.db`);
    assert.deepEqual(await once(run("device.db", endpoint, []), "exit"), [0, null]);
    assert.deepEqual(await once(run("copy.db", endpoint, values.slice(60)), "exit"), [0, null]);
    const { items } = JSON.parse(
      await object("call", log, "readings", device, '{"after":null,"until":null,"limit":200}'),
    );
    assert.deepEqual(items.map(({ value }: any) => value).reverse(), values);
  },
);
