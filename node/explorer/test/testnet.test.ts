// A new customer on a test network with prices, which is served as "Serve web pages and a wallet"
// says: by a follower behind Caddy.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { test } from "node:test";
import { type Page } from "playwright-core";
import { Key } from "../../../sdk/typescript/src/index.js";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import {
  binary,
  caughtUp,
  command,
  env,
  launchReplica,
  publish,
  reservePorts,
  skip,
  skipCompiler,
  start,
} from "../../../sdk/typescript/test/dev.js";
import { audit } from "./audit.js";
import { folder } from "./nodes.js";
import {
  addAsset,
  approve,
  blocksOf,
  click,
  makeWallet,
  recoverWallet,
  serveShop,
  useFaucet,
  visit,
  withPhone,
} from "./shop.js";
import { says } from "./tab.js";

const skipProxy = spawnSync("caddy", ["version"]).status !== 0 && "there is no Caddy on the PATH";
const at = (name: string) => join(folder, name);

/** Founds a network of four seats, and starts its replicas. Returns its hash and a closed endpoint. */
async function found(port: number, seller: string) {
  await command(
    "genesis",
    "operator",
    "ada",
    "--address",
    `127.0.0.1:${port}`,
    "--seats",
    "4",
    "--out",
    folder,
  );
  const faucet = /smttest1\w+/.exec(await command("faucet", "--new", at("faucet.key")))![0];
  writeFileSync(
    at("net.toml"),
    `name = "net"\nkind = "test"\nshards = 1\nreplicas = 4\noperators = ["ada.operator"]\ncurrency = "GOLD:3"
     faucet = { account = "${faucet}", balance = 1_000_000_000_000 }\n[accounts]\n${seller} = 1_000_000_000_000\n`,
  );
  const built = await command("genesis", "build", at("net.toml"), "--out", at("net"));
  const network = ["--genesis", at("net/genesis.bin"), "--address-book", at("net/network.toml")];
  const replicas = await Promise.all(
    readdirSync(at("keys")).map(async (key) => {
      await command("init", "--first-start", "--state", at(key));
      return launchReplica([...network, "--keys", at(`keys/${key}`), "--state", at(key)], "ignore");
    }),
  );
  await caughtUp(replicas[0]!.rpc);
  return { hash: /^genesis +(\w+)/m.exec(built)![1]!, network, closed: replicas[0]!.rpc };
}

/** Follows the book's three steps, with the endpoint and the proxy at other ports. */
async function serve(network: string[], names: Record<string, string>, port: number) {
  const [settings, write, proxy] = blocksOf("operate/web.md", "sh").map((step) =>
    step.trim().replace("9500", String(port)),
  );
  const PATH = `${dirname(resolve(binary!))}:${env.PATH}`;
  const options = {
    cwd: folder,
    env: { ...env, ...names, PATH, deploy: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder },
    stdio: "ignore" as const,
  };
  const node = `smt-node run ${network.join(" ")} --faucet-key faucet.key --state faucet --rpc 127.0.0.1:${port}`;
  start(["-c", `${settings}\nexec ${node}`], options, "bash");
  execFileSync("bash", ["-c", write!], options);
  // The test must neither take ports 80 and 2019, nor make this machine trust a certificate.
  const quiet = "{\nadmin off\nskip_install_trust\nauto_https disable_redirects\n}";
  writeFileSync(
    at("Caddyfile.wallet"),
    `${quiet}\nimport ${resolve("../deploy/Caddyfile.wallet")}\n`,
  );
  start(["-c", `exec env ${proxy}`], options, "bash");
  for (let isReady = false; !isReady; await new Promise((wake) => setTimeout(wake, 200)))
    isReady = await fetch(`http://127.0.0.1:${port}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );
}

/** Audits a view, and keeps its picture in out/shots. */
async function look(wallet: Page, name: string) {
  await audit(wallet);
  await wallet.emulateMedia({ colorScheme: "light" });
  mkdirSync("out/shots", { recursive: true });
  await wallet.screenshot({ path: `out/shots/wallet-${name}.png`, fullPage: true });
}

test(
  "a new user buys an inscription at another origin, loses her browser's data, and has everything",
  { skip: skip || skipBrowser || skipCompiler || skipProxy },
  async () => {
    const [port, seller] = [await reservePorts(12), Key.make()];
    writeFileSync(at("seller"), seller.export(), { mode: 0o600 });
    const { hash, network, closed } = await found(port, seller.address("smttest"));
    const names = {
      node: `node.localhost:${port + 10}`,
      wallet: `wallet.localhost:${port + 10}`,
      hash,
    };
    await serve(network, names, port + 11);

    await command("network", "add", "net", closed, "--genesis-hash", hash);
    const bySeller = ["--key-file", at("seller"), "--yes"];
    const market = await publish("inscriptions", closed, "Poems", ...bySeller);
    const gold = await publish("token", closed, "Silver", "100000", "SLV", "2", ...bySeller);
    const number = (
      await command("object", "call", market, "inscribe", "706f656d", ...bySeller)
    ).trim();
    await command("object", "call", market, "offer", number, "7000", ...bySeller);
    const values = { GENESIS_HASH: hash, WALLET_URL: `https://${names.wallet}`, MARKET: market };
    const shopAt = await serveShop({ ...values, ENDPOINT: `wss://${names.node}` }, []);

    let [phrase, address, balance] = ["", "", ""];
    await withPhone(async (phone) => {
      const shop = await visit(phone, shopAt());
      await shop.evaluate(`void Object.assign(window, { NUMBER: ${number}n, PRICE: 7200n })`);
      const wallet = await click(shop);
      await says(wallet, "could change this page and steal your key");
      phrase = await makeWallet(wallet, (name) => look(wallet, name));
      await says(
        wallet,
        new RegExp(
          `Asked by ${shopAt()}You pay7.2\\sGOLD.*"Poems"${market}.*buy { number: ${number} }Fee0.2\\sGOLD`,
        ),
      );
      await useFaucet(wallet);
      await wallet.waitForSelector("text=Get money from the faucet", { state: "detached" });
      await look(wallet, "approval");
      await approve(wallet);
      await says(shop, "It is yours.");

      const home = await visit(phone, values.WALLET_URL);
      address = (await home.textContent("#address code"))!;
      await says(home, `Inscription ${number}"poem"`);
      await command("object", "call", gold, "transfer", address, "30050", ...bySeller);
      balance = (await home.getAttribute("#balance data", "value"))!;
      assert.doesNotMatch(
        await home.evaluate(() => JSON.stringify(localStorage)),
        new RegExp(phrase.split(" ", 2).join(" ")),
      );

      // A replica admits no foreign page.
      const started = Date.now();
      const refusal = await shop.evaluate(
        `new smt.Connection("${closed}").info().catch((error) => error.kind + ": " + error.message)`,
      );
      assert.match(
        String(refusal),
        /^forbidden: .*add "http:..shop.localhost:\d+" to allowed_origins/,
      );
      const explorer = await visit(phone, `https://${names.node}/livez`);
      const insecure = await explorer.evaluate(
        `import("/smt-client.js").then(({ Connection }) => new Connection("ws://node.example").info()).catch((error) => error.message)`,
      );
      assert.match(String(insecure), /needs a wss:/);
      assert.ok(Date.now() - started < 10_000);
    });

    await withPhone(async (phone) => {
      const wallet = await visit(phone, values.WALLET_URL);
      await recoverWallet(wallet, phrase.toUpperCase());
      await wallet.waitForSelector(`#balance data[value="${balance}"]`);
      assert.equal(await wallet.textContent("#address code"), address);
      await addAsset(wallet, market, `Inscription ${number}"poem"`);
      await addAsset(wallet, gold, /300.5\sSLV tokens/);
      await look(wallet, "assets");
      for (const tab of ["Send", "Receive", "History", "Backup"]) {
        await wallet.click(`nav >> text=${tab}`);
        await look(wallet, tab.toLowerCase());
      }
    });

    writeFileSync(at("phrase"), phrase, { mode: 0o600 });
    writeFileSync(at("passphrase"), "another passphrase", { mode: 0o600 });
    await command(
      "wallet",
      "recover",
      "--phrase-file",
      at("phrase"),
      "--passphrase-file",
      at("passphrase"),
    );
    const shown = await command("wallet", "balance", "--add-asset", market, "--add-asset", gold);
    for (const line of [
      `key-1  ${balance} `,
      `${market}  inscription ${number} of "Poems"`,
      `${gold}  300.5 SLV of "Silver"`,
    ])
      assert.ok(shown.includes(line), shown);
  },
);
