// A user of the web wallet, the explorer and a shop, in the Chromium profile `chromium` of the
// working directory. `record` fills the browser's storage and prints what it holds, and `check`
// continues with it. browser.py passes the job.
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { extname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const client = new URL("../../../../sdk/typescript/", import.meta.url);
const { chromium } = createRequire(client)("playwright-core");
const [mode, job] = [process.argv[2], JSON.parse(process.argv[3])];

// A browser stores by origin, so these never change. The browser maps them to our server.
const [WALLET, EXPLORER, SHOP] = ["wallet", "explorer", "shop"].map(
  (name) => `http://${name}.localhost/`,
);
const PASSPHRASE = "grüne Wiese, blauer Himmel";
const PATIENCE_MS = 120_000;
const TYPES = { ".js": "text/javascript", ".css": "text/css", ".wasm": "application/wasm" };
const SHOP_PAGE = `<!doctype html><button id=button>Buy</button><main></main><script type=module>
  import * as smt from "/smt-client.js";
  const endpoint = "${job.endpoint.replace("http", "ws")}";
  const connection = new smt.Connection(endpoint, { genesis: "${job.genesis}" });
  const wallet = new smt.WebWallet(connection, "${WALLET}");
  const show = (text) => (document.querySelector("main").textContent = text);
  button.onclick = () => wallet.pay("${job.far}", 31n, { memo: "shop" })
    .then(({ seq }) => show("paid at seq " + seq), ({ kind }) => show("fails with " + kind));
  Object.assign(window, { smt, connection });
  show("ready");
</script>`;

async function serve({ headers, url }, response) {
  const [site, path] = [headers.host.split(".")[0], url === "/" ? "/index.html" : url];
  response.setHeader("content-type", TYPES[extname(path)] ?? "text/html");
  if (site === "shop" && url === "/") return response.end(SHOP_PAGE);
  const file = site === "shop" ? new URL(`dist${path}`, client) : `pages/${site}${path}`;
  response.end(await readFile(file).catch(() => void (response.statusCode = 404)));
}

const server = createServer(serve).listen(0, "127.0.0.1").unref();
await once(server, "listening");
const browser = await chromium.launchPersistentContext("chromium", {
  executablePath: execSync("which chromium || which chromium-browser || which google-chrome")
    .toString()
    .trim(),
  args: [
    "--no-sandbox",
    `--host-resolver-rules=MAP *.localhost 127.0.0.1:${server.address().port}`,
  ],
});
browser.setDefaultTimeout(PATIENCE_MS);
const errors = [];
browser.on("weberror", (error) => errors.push(error.error().message));
await browser.addInitScript((offsetMs) => {
  const now = Date.now;
  Date.now = () => now() + offsetMs;
}, job.offsetMs);

/** Changes the node's messages to all pages. */
let alter = (message) => message;
await browser.routeWebSocket(/./, (socket) =>
  socket
    .connectToServer()
    .onMessage((message) => socket.send(typeof message === "string" ? alter(message) : message)),
);

async function call(method, params) {
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
  return (await (await fetch(job.endpoint, { method: "POST", body })).json()).result;
}

const nextSeq = async (address) => Number((await call("smt_getAccount", { address }))?.next_seq);

async function untilSeq(address, seq) {
  for (const end = Date.now() + PATIENCE_MS; (await nextSeq(address)) !== seq; await sleep(200))
    assert.ok(Date.now() < end, `${address} does not reach seq ${seq}`);
}

async function visit(url, prepare) {
  const tab = await browser.newPage();
  await prepare?.(tab);
  await tab.goto(url);
  return tab;
}

const shows = (tab, selector, hasText) =>
  tab
    .locator(selector, { hasText })
    .first()
    .waitFor()
    .catch(async () =>
      assert.fail(`expected ${hasText} in: ${(await tab.innerText("body")).replace(/\s+/g, " ")}`),
    );

async function approve(wallet) {
  await wallet.fill("[name=passphrase]", PASSPHRASE);
  await wallet.click("button.primary");
  return wallet;
}

const payByLink = async () =>
  approve(await visit(`${WALLET}#smt:${job.far}?network=${job.genesis}&amount=32&memo=link`));

async function payInShop(shop) {
  await shows(shop, "main", /./);
  const [wallet] = await Promise.all([shop.waitForEvent("popup"), shop.click("#button")]);
  return approve(wallet);
}

async function payInWorkbench(bench) {
  await bench.fill("#pay [id$='--pay']", "33");
  await bench.fill("#pay [id$='-memo']", "bench");
  await bench.click("#pay button.primary");
}

const callerOf = async (bench) => (await bench.getAttribute("#caller a", "href")).split("/").pop();

/** Calls the kiosk with the shop's `BrowserKey`, and returns its address and its name there. */
const useBrowserKey = (shop, name) =>
  shop.evaluate(
    async ([kiosk, name]) => {
      const { BrowserKey, SharedObject, t } = window.smt;
      const key = await BrowserKey.open();
      const object = new SharedObject(window.connection, kiosk, key);
      if (name) await object.change(4, t.tuple(t.string), [name], t.unit);
      return [key.address("smtdev"), await object.ask(5, t.tuple(), [], t.option(t.string))];
    },
    [job.kiosk, name],
  );

const dump = (tab, storage) => tab.evaluate((storage) => ({ ...window[storage] }), storage);

async function record() {
  const wallet = await visit(WALLET);
  await wallet.click("text=Enter a recovery phrase");
  await wallet.fill("[name=phrase]", job.phrase);
  for (const field of ["passphrase", "again"]) await wallet.fill(`[name=${field}]`, PASSPHRASE);
  await wallet.click("text=Open the wallet");
  await shows(wallet, "#address", job.carol);
  await wallet.fill("[name=asset]", job.token);
  await wallet.click("button:text-is('Add')");
  await shows(wallet, "main", "GLD");

  const explorer = await visit(EXPLORER);
  await explorer.click("nav >> text=Proof");
  await explorer.click("text=I have compared it: pin it");
  await explorer.goto(`${EXPLORER}#/account/${job.carol}`);
  await shows(explorer, ".claim:has(#balance)", "verified");
  await explorer.goto(`${EXPLORER}#/object/${job.kiosk}`);
  // The guest must not be in the shard that prunes its receipts.
  let guest = await callerOf(explorer);
  while ((await call("smt_getProof", { address: guest })).shard !== "0") {
    await explorer.evaluate(() => sessionStorage.clear());
    await explorer.reload();
    guest = await callerOf(explorer);
  }
  await call("smt_faucet", { address: guest, amount: "1000", wait: "credited", timeout_ms: 60000 });

  const shop = await visit(SHOP);
  await shows(shop, "main", "ready");
  const [browserKey] = await useBrowserKey(shop, "Browser");

  // Each of three payments happens, and its page is closed before it has seen a valid receipt.
  alter = (message) => message.replace(/"receipt":"\w+"/g, '"receipt":"00"');
  for (const [seq, pay] of [payByLink, () => payInShop(shop)].entries()) {
    const tab = await pay();
    await untilSeq(job.carol, seq + 1);
    await tab.close();
  }
  await shows(shop, "main", "fails with outcome_unknown");
  await payInWorkbench(explorer);
  await untilSeq(guest, 1);

  const local = {};
  for (const [name, tab] of Object.entries({ wallet, explorer, shop })) {
    local[name] = await dump(tab, "localStorage");
    assert.match(Object.keys(local[name]).join(), /smt open id/, name);
  }
  return { guest, browserKey, local, session: await dump(explorer, "sessionStorage") };
}

async function check({ guest, browserKey, session }) {
  // The pages can verify a balance only with the hand-over that they have stored.
  alter = (message) => message.replace(/"hand_overs":\[[^\]]*\]/, '"hand_overs":[]');
  const wallet = await visit(WALLET);
  await shows(wallet, "#address", job.carol);
  await shows(wallet, ".claim:has(#balance)", "verified");
  await shows(wallet, "main", /2\.50?\sGLD/);
  await wallet.click("button:text-is('Backup')");
  await wallet.fill("[name=passphrase]", PASSPHRASE);
  await wallet.click("text=Show the words");
  await wallet.waitForSelector(".words");
  assert.equal((await wallet.locator(".words li").allTextContents()).join(" "), job.phrase);
  await wallet.close();

  // A profile does not restore its tabs here, so the tab gets its storage from the recorded copy.
  const explorer = await visit(`${EXPLORER}#/account/${job.carol}`, (tab) =>
    tab.addInitScript((items) => Object.assign(sessionStorage, items), session),
  );
  await shows(explorer, ".claim:has(#balance)", "verified");
  alter = (message) => message;
  await explorer.goto(`${EXPLORER}#/object/${job.kiosk}`);
  assert.equal(await callerOf(explorer), guest);
  await payInWorkbench(explorer);
  await shows(explorer, "#answer-receive", "accepted an earlier payment");
  assert.equal(await nextSeq(guest), 1);
  await payInWorkbench(explorer);
  await untilSeq(guest, 2);
  await explorer.close();

  const link = await payByLink();
  await link.waitForSelector("#payment");
  await link.close();
  const shop = await visit(SHOP);
  await payInShop(shop);
  await shows(shop, "main", "paid at seq 1");
  assert.equal(await nextSeq(job.carol), 2);
  await shop.reload();
  await payInShop(shop);
  await shows(shop, "main", "paid at seq 2");
  assert.deepEqual(await useBrowserKey(shop), [browserKey, "Browser"]);
  return {};
}

try {
  console.log(JSON.stringify(await { record, check }[mode](job.kept)));
  assert.deepEqual(errors, []);
} finally {
  await browser.close();
}
