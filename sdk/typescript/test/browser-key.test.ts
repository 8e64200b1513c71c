import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { ed25519 } from "@noble/curves/ed25519.js";
import { browse, skipBrowser } from "./browser.js";

/** Opens a key, signs 32 zeros with it, and tries to export what is stored. */
const USE = `(async () => {
  const key = await (await import("/smt-client.js")).BrowserKey.open("test");
  const result = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
  const stored = await result((await result(indexedDB.open("smt keys"))).transaction("keys").objectStore("keys").get("test"));
  const exported = await crypto.subtle.exportKey("pkcs8", stored.privateKey).then(() => true, () => false);
  return { publicKey: [...key.publicKey], signature: [...(await key.sign(new Uint8Array(32)))], exported };
})()`;

test(
  "tabs share a browser's key, which outlasts a reload and cannot be exported",
  { skip: skipBrowser },
  async (context) => {
    const server = createServer(({ url }, response) => {
      if (url === "/smt-client.js")
        response
          .setHeader("content-type", "text/javascript")
          .end(readFileSync("dist/smt-client.js"));
      else response.setHeader("content-type", "text/html").end();
    });
    context.after(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    await browse(async (browser) => {
      const profile = await browser.newContext();
      const tabs = [await profile.newPage(), await profile.newPage()];
      for (const tab of tabs)
        await tab.goto(`http://127.0.0.1:${(server.address() as { port: number }).port}/`);
      const [first, second] = await Promise.all(tabs.map((tab) => tab.evaluate<any>(USE)));
      await tabs[0]!.reload();
      assert.deepEqual(
        [second, await tabs[0]!.evaluate(USE), first.exported],
        [first, first, false],
      );
      assert.ok(
        ed25519.verify(
          Uint8Array.from(first.signature),
          new Uint8Array(32),
          Uint8Array.from(first.publicKey),
        ),
      );

      const later = await profile.newPage();
      await later.goto(tabs[0]!.url());
      await Promise.all(tabs.map((tab) => tab.close()));
      await later.evaluate(
        `new Promise((done) => (indexedDB.open("smt keys", 2).onsuccess = done))`,
      );
      await assert.rejects(later.evaluate(USE), /"smt keys" has format version 2.*newer release/);
    });
  },
);
