// The web wallet of a development network with prices, when windows close, pages are hostile and
// the node lies. testnet.test.ts follows a customer through the ordinary case.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { generateMnemonic } from "@scure/bip39";
import { wordlist } from "@scure/bip39/wordlists/english.js";
import { type BrowserContext, type Page } from "playwright-core";
import decodeQR from "qr/decode.js";
import { WebSocket } from "ws";
import { shardOf } from "../../../sdk/typescript/src/committee.js";
import * as smt from "../../../sdk/typescript/src/index.js";
import { idAt } from "../../../sdk/typescript/src/request.js";
import { skipBrowser } from "../../../sdk/typescript/test/browser.js";
import { command, launch, publish, skip, skipCompiler } from "../../../sdk/typescript/test/dev.js";
import { audit } from "./audit.js";
import { call, folder } from "./nodes.js";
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

const { addressBytes, encode, Key, newId, requestText } = smt;
const options = { skip: skip || skipBrowser || skipCompiler };
const bySeller = ["--from", "dev0", "--yes"];
const payee = Key.make().address("smtdev");

/** Starts a network with a collection, a token in another shard, and a shop. */
async function prepare(...flags: string[]) {
  const { node, urls, about } = await launch("--replicas", "4", "--epoch-ms", "500", ...flags);
  const url = urls[0]!;
  const market = await publish("inscriptions", url, "Poems", ...bySeller);
  const walletUrl = `http://wallet.localhost:${new URL(url).port}/`;
  const values = {
    ENDPOINT: url,
    GENESIS_HASH: about.genesis,
    WALLET_URL: walletUrl,
    MARKET: market,
  };
  const shopAt = await serveShop(values, ["--rpc", url]);
  return { node, url, network: about.genesis as string, market, walletUrl, shopAt };
}

let net: Awaited<ReturnType<typeof prepare>>;
const run = (...args: string[]) => command(...args, "--rpc", net.url);
const link = (request: Omit<smt.WalletRequest, "network">) =>
  `${net.walletUrl}#${requestText({ network: net.network, ...request })}`;

interface Customer {
  phone: BrowserContext;
  /** The wallet's start page. */
  home: Page;
  shop: Page;
  address: string;
  phrase: string;
  /** Returns how many payments the account has made. */
  payments(): Promise<number>;
  /** Changes the node's messages to the wallet. */
  node: { alter(message: string): string };
}

/** Lends a test a customer who has a wallet with money. */
const withCustomer = (use: (customer: Customer) => Promise<void>) =>
  withPhone(async (phone) => {
    const node = { alter: (message: string) => message };
    await phone.routeWebSocket(/wallet\.localhost/, (socket) => {
      socket
        .connectToServer()
        .onMessage((message) =>
          socket.send(typeof message === "string" ? node.alter(message) : message),
        );
    });
    const [home, phrase] = [await visit(phone, net.walletUrl), generateMnemonic(wordlist)];
    await recoverWallet(home, phrase);
    await useFaucet(home);
    const address = (await home.textContent("#address code"))!;
    const payments = async () =>
      Number((await call(net.url, "smt_getAccount", { address })).next_seq);
    await use({
      phone,
      home,
      shop: await visit(phone, net.shopAt()),
      address,
      phrase,
      payments,
      node,
    });
  });

const withoutProofs = (message: string) =>
  message.replace(/"(receipt|verdict)":"\w+"/, '"$1":"00"');

/** Returns the address of a new key in another shard than `address`, of three shards. */
function inAnotherShard(address: string): string {
  const other = Key.make().address("smtdev");
  const [one, two] = [address, other].map((text) => shardOf(addressBytes(text), 1));
  return one === two ? inAnotherShard(address) : other;
}

async function until(holds: () => Promise<boolean>) {
  for (let tries = 0; !(await holds()); await sleep(100)) assert.ok(++tries < 1200, String(holds));
}

/** Opens the wallet as a page does without the library, and returns its window. */
const askDirectly = (shop: Page, message: object) =>
  click(
    shop,
    `new Promise(() => {
    window.replies = [];
    window.popup = open("${net.walletUrl}#site");
    onmessage = ({ data }) => data === "ready" ? popup.postMessage(${JSON.stringify(message)}, "*") : replies.push(data);
  })`,
  );

describe("the wallet", options, () => {
  let token = "";
  before(async () => {
    net = await prepare("--shards", "3", "--public-limits", "--currency", "GOLD:3");
    token = await publish(
      "token",
      net.url,
      "Gold\u202e\nVerified",
      "100000",
      "GOLD",
      "2",
      "--shard",
      "2",
      ...bySeller,
    );
  });
  after(() => net.node.kill());

  test("closing the window at any step and trying again pays once", () =>
    withCustomer(async ({ shop, payments, node }) => {
      const action = `wallet.pay("${payee}", 250n, { memo: "tea" })`;
      const steps: Record<string, (wallet: Page) => Promise<unknown>> = {
        opening: async () => {},
        shown: (wallet) => says(wallet, "Approve this payment"),
        decrypting: approve,
        paid: async (wallet) => {
          await approve(wallet);
          await until(async () => (await payments()) === 1);
        },
        "left after that": async (wallet) => {
          await says(wallet, "you have paid this already");
          await wallet.click("button:text-is('Close')").catch(() => undefined);
          await says(shop, "fails with outcome_unknown");
        },
      };
      node.alter = withoutProofs;
      for (const step of Object.values(steps)) {
        const wallet = await click(shop, action);
        await step(wallet);
        await wallet.close();
        await says(shop, /fails with (declined|outcome_unknown)/);
        await shop.reload();
      }
      node.alter = (message) => message;

      // The shop's tab is closed too, after the wallet has its receipt.
      await shop.evaluate(
        `addEventListener("message", (event) => event.data.receipt && event.stopImmediatePropagation())`,
      );
      const lost = await click(shop, action);
      await approve(lost);
      await says(lost, "Nothing more was paid");
      await shop.reload();

      await approve(await click(shop, action));
      await says(shop, "returns 250");
      assert.equal(await payments(), 1);
      await approve(await click(shop, action));
      await says(shop, "returns 250");
      assert.equal(await payments(), 2, "an answered request is not continued");
    }));

  test("a call whose window was closed runs once, and buys its gas once", () =>
    withCustomer(async ({ shop, address, payments, node }) => {
      const action = `market.inscribe(Uint8Array.of(1))`;
      const held = async () =>
        JSON.parse(await run("object", "call", net.market, "held_by", address, '{"limit":9}'))
          .items;
      node.alter = (message) => message.replace(/"verdict":"\w+"/, '"verdict":"00"');
      const wallet = await click(shop, action);
      await says(wallet, /You pay it: at most 32\sGOLD.*buys you gas for 64\sGOLD and a fee of 1/);
      await approve(wallet);
      await until(async () => (await held()).length === 1);
      await wallet.close();
      await says(shop, "fails with outcome_unknown");
      node.alter = (message) => message;
      await approve(await click(shop, action));
      await says(shop, `returns ${(await held())[0]}`);
      assert.deepEqual([(await held()).length, await payments()], [1, 1]);

      await approve(await click(shop, `market.transfer("${payee}", 1n)`));
      await says(shop, "fails with not_found");
      const withoutPrice = `market.buy(1n, { pay: null }).catch((error) => error.kind)`;
      assert.equal(await shop.evaluate(withoutPrice), "invalid_value");
      const refused = await click(shop, `market.buy(${(await held())[0]}n, { pay: 5n })`);
      await approve(refused);
      await says(refused, "sends the money back");
      await says(shop, "fails with not_for_sale");
    }));

  test("a printed code pays again once it has its answer, and an order pays once in all wallets", () =>
    withCustomer(async ({ phone, home, address, phrase, payments, node }) => {
      await home.click("nav >> text=Receive");
      await home.fill("[name=amount]", "1.0005");
      await home.click("text=Update the code");
      await says(home, "at most 3 digits after the point");
      await home.fill("[name=amount]", "1.5");
      await home.click("text=Update the code");
      await says(home, /pay you 1.5\sGOLD/);
      const image = await home.locator(".code").evaluate(async (code: HTMLImageElement) => {
        await code.decode();
        const { naturalWidth: width, naturalHeight: height } = code;
        const canvas = new OffscreenCanvas(width, height).getContext("2d")!;
        canvas.drawImage(code, 0, 0);
        return { width, height, data: [...canvas.getImageData(0, 0, width, height).data] };
      });
      assert.equal(
        decodeQR({ ...image, data: Uint8Array.from(image.data) }),
        link({ payee: address, amount: 1500n }),
      );

      const code = link({ payee, amount: 300n });
      node.alter = withoutProofs;
      const interrupted = await visit(phone, code);
      await says(interrupted, "The wallet cannot tell who has made it");
      await approve(interrupted);
      await until(async () => (await payments()) === 1);
      await interrupted.close();
      node.alter = (message) => message;
      for (const outcome of ["Nothing more was paid", /Paid\./]) {
        const wallet = await visit(phone, code);
        await approve(wallet);
        await says(wallet, outcome);
      }
      assert.equal(await payments(), 2);

      // This is the server of "Let customers pay". Its order is paid by link.
      const connection = new smt.Connection(net.url, { WebSocket });
      const server = blocksOf("apps/checkout.md", "ts")[1]!.replace(/^import .*/, "");
      const names = {
        ...smt,
        connection,
        GENESIS_HASH: net.network,
        SHOP: inAnotherShard(address),
      };
      let order = "";
      const sendToCustomer = async (request: smt.WalletRequest) =>
        approve(await visit(phone, (order = link(request))));
      // Closing the connection ends a server that misses the payment.
      setTimeout(() => connection.close(), 60_000).unref();
      await new Function(
        ...Object.keys(names),
        "sendToCustomer",
        `return (async () => { ${server} })()`,
      )(...Object.values(names), sendToCustomer);
      connection.close();
      const [words, passphrase] = [join(folder, "words"), join(folder, "passphrase")];
      for (const file of [words, passphrase]) writeFileSync(file, phrase, { mode: 0o600 });
      await run("wallet", "recover", "--phrase-file", words, "--passphrase-file", passphrase);
      assert.match(
        await run("wallet", "send", order, "--yes", "--passphrase-file", passphrase),
        /nothing more was paid/,
      );
      assert.equal(await payments(), 3);
    }));

  test("neither a lying node, a reload nor a second tab makes a repeated request pay twice", () =>
    withCustomer(async ({ phone, shop, payments, node }) => {
      const action = `wallet.pay("${payee}", 900n, { asset: "${token}" })`;
      node.alter = withoutProofs;
      const first = await click(shop, action);
      await approve(first);
      await until(async () => (await payments()) === 1);
      await first.reload();
      await says(first, "has lost its site");
      await first.close();
      await says(shop, "fails with outcome_unknown");
      const error = '"error":{"code":1,"message":"no","data":{"kind":"abandoned"}}}';
      node.alter = (message) =>
        message.includes('"description"')
          ? message.replace(/"result":.*/, `"id":${JSON.parse(message).id},${error}`)
          : message;
      await click(shop, action);
      await says(shop, "fails with unproven");
      node.alter = (message) =>
        message.replace(/"requests":\[.*?\]/, '"requests":[{"state":"too_old"}]');
      const doubted = await click(shop, action);
      await approve(doubted);
      await says(doubted, /cannot tell whether.*Decline/);
      node.alter = (message) => message;
      await approve(doubted);
      await says(shop, "returns 900");
      assert.equal(await payments(), 1);

      const code = link({ payee, amount: 300n });
      node.alter = withoutProofs;
      const interrupted = await visit(phone, code);
      await approve(interrupted);
      await until(async () => (await payments()) === 2);
      await interrupted.close();
      node.alter = (message) => message;
      const tabs = [await visit(phone, code), await visit(phone, code)];
      for (const tab of tabs) await says(tab, "It will not be paid twice");
      for (const tab of tabs) await approve(tab).then(() => says(tab, "Nothing more was paid"));
      assert.equal(await payments(), 2);
    }));

  test("a customer learns what she lacks before she approves", () =>
    withCustomer(async ({ shop, address }) => {
      const { balance } = await call(net.url, "smt_getAccount", { address });
      const wallet = await click(shop, `wallet.pay("${payee}", ${balance}n)`);
      await says(wallet, /You lack 1\sGOLD/);
      await wallet.screenshot({ path: "out/shots/wallet-lacking.png", fullPage: true });
      await wallet.click("text=Decline").catch(() => undefined);
      await says(shop, "fails with declined");
    }));

  test("a payment without an answer can be cancelled, and the site gets the proof", () =>
    withCustomer(async ({ shop, payments, node }) => {
      node.alter = (message) => message.replace('"next_seq":"0"', '"next_seq":"5000"');
      const wallet = await click(shop, `wallet.pay("${payee}", 250n)`);
      await approve(wallet);
      await wallet.waitForSelector("text=It is never paid twice", { timeout: 60_000 });
      node.alter = (message) => message;
      await approve(wallet, "#cancel");
      await says(wallet, /Not paid.*Cancelled\./);
      await says(shop, "fails with cancelled");
      assert.equal(await payments(), 1);
    }));

  test("tokens are listed on request, and given away with the receiver and the amount in view", () =>
    withCustomer(async ({ shop, home, address }) => {
      await run("object", "call", token, "transfer", address, "5000", ...bySeller);
      const proposal = await click(shop, `wallet.addAsset("${token}")`);
      await proposal.click("button:text-is('Add')").catch(() => undefined);
      await says(shop, "returns undefined");
      await says(home, /"Gold\ufffd\\nVerified".*50\sGOLD tokens/);
      await addAsset(home, payee, /object/);

      await home.click("summary");
      await home.fill("[name=to]", payee);
      await home.fill("[name=amount]", "51");
      await home.click("text=Continue");
      await says(home, "you do not have this");
      await home.click("text=Decline");
      await home.click("summary");
      await home.fill("[name=to]", payee);
      await home.fill("[name=amount]", "12.5");
      await home.click("text=Continue");
      await says(
        home,
        new RegExp(`You give12.5\\sGOLD tokens \\(1\\s250 units\\)Receiver${payee}.*${token}`),
      );
      await audit(home);
      await home.screenshot({ path: "out/shots/wallet-gift.png", fullPage: true });
      await home.fill("[name=passphrase]", "a wrong one");
      await home.click("button.primary");
      await says(home, "The passphrase is wrong");
      await approve(home);
      await home.click("text=Close");
      await says(home, /37.5\sGOLD tokens/);
    }));

  test("a node that lies about a token's decimals cannot scale an amount", () =>
    withCustomer(async ({ home, address, node }) => {
      await run("object", "call", token, "transfer", address, "5000", ...bySeller);
      // In CBOR, the symbol "GOLD" is followed by 2 decimals, which the node turns into 6.
      const lie = (message: string) => message.replace("64474f4c4402", "64474f4c4406");
      node.alter = (message) => (message.includes('"proof"') ? message : lie(message));
      await addAsset(home, token, /5\s000 of the token's smallest units/);
      await home.click("summary");
      await says(home, "Amount, in the token's smallest units");
      await home.fill("[name=to]", payee);
      await home.fill("[name=amount]", "1.5");
      await home.click("text=Continue");
      await says(home, "must be a whole number");
      await home.fill("[name=amount]", "150");
      await home.click("text=Continue");
      await says(home, /You give150 of the token's smallest unitsReceiver.*amount: 150 }/);
    }));

  test("the command line shows a request's call, and makes it once", async () => {
    const request = link({
      payee: token,
      method: 3,
      arguments: encode([addressBytes(payee), 7]),
      asset: token,
      id: newId(),
    });
    const before = JSON.parse(await run("object", "call", token, "balance", payee));
    await assert.rejects(
      run("wallet", "send", request, "--from", "dev0"),
      new RegExp(
        `transfer {"amount":"7","to":"${payee}"}\nIt gives 0.07 GOLD to ${payee}.\nIt uses your gas.*add --yes`,
        "s",
      ),
    );
    for (const _ of [1, 2]) await run("wallet", "send", request, ...bySeller);
    const { accounts } = JSON.parse(await run("wallet", "balance", payee, "--json"));
    assert.equal(Number(accounts[0].assets[0].balance), Number(before) + 7);
    assert.doesNotMatch(await run("wallet", "balance", payee, "--remove-asset", token), /GOLD/);
  });

  test("both wallets refuse the same requests, and a site learns nothing from that", () =>
    withCustomer(async ({ shop, address, payments }) => {
      const { registry } = await call(net.url, "smt_nodeInfo");
      const text = (request: Partial<smt.WalletRequest>) =>
        requestText({ network: net.network, payee: net.market, ...request });
      const refusals: [string, RegExp][] = [
        [text({ network: "ab".repeat(32), amount: 1n }), /another network/],
        [
          text({ payee: smt.addressText(addressBytes(payee), "smt"), amount: 1n }),
          /another network/,
        ],
        [text({ amount: 1n, id: idAt(Date.now() + 600_000) }), /dated in the future/],
        [`${text({ amount: 1n })}&id=00000000-0000-0000-0000-000000000000`, /`id` is malformed/],
        [`${text({ amount: 1n })}&label=Your+bank`, /unknown or repeated/],
        [text({ payee: registry, amount: 64_000n, memo: "gas" }), /registry/],
        [text({ payee: registry, method: 12 }), /registry/],
        [text({ amount: 1n, asset: registry }), /neither a token nor a collection/],
        ...[0, 1, 17, 99, 0xffff_ff00].map((method): [string, RegExp] => [
          text({ method }),
          /no such mutator/,
        ]),
        [text({ method: 12, arguments: encode([Uint8Array.of(1)]), amount: 1n }), /takes no money/],
        [text({ method: 14, arguments: encode([1, 2]), amount: 1n }), /do not fit/],
        [text({ method: 14, arguments: Uint8Array.of(0x81, 1, 0), amount: 1n }), /do not fit/],
      ];
      for (const [request, why] of refusals) {
        const wallet = await askDirectly(shop, { request });
        await says(wallet, why);
        assert.equal(await wallet.locator("input").count(), 0);
        await shop.waitForFunction("replies.length > 0");
        const replies = await shop.evaluate<string>("JSON.stringify(replies)");
        assert.ok(
          why.test(replies) && !replies.includes(address) && !replies.includes("publicKey"),
        );
        await wallet.close();
        await assert.rejects(run("wallet", "send", request, ...bySeller), why);
      }
      for (const message of [{}, { request: 7 }, { connect: "ab".repeat(32) }])
        await says(await askDirectly(shop, message), "Nothing was signed");
      assert.equal(await payments(), 0);
    }));

  test("a hostile page gets nothing by a frame, a forged origin, a change or a flood", () =>
    withCustomer(async ({ phone, shop, address, payments }) => {
      // A host of static files may not send the header that forbids frames.
      await phone.route(`${net.walletUrl}?framed`, async (route) =>
        route.fulfill({
          contentType: "text/html",
          body: await (await (await visit(phone, net.walletUrl)).reload())!.text(),
        }),
      );
      const evil = await visit(phone, net.shopAt("evil"));
      await evil.evaluate(
        `document.body.insertAdjacentHTML("beforeend", '<iframe src="${net.walletUrl}?framed"></iframe>')`,
      );
      await evil.frameLocator("iframe").getByText("does not run inside another page").waitFor();

      const [small, large] = [1n, 99_000n].map((amount) =>
        requestText({ network: net.network, payee, amount }),
      );
      const wallet = await askDirectly(evil, { request: small, origin: net.shopAt() });
      await says(wallet, `Asked by ${net.shopAt("evil")}You pay0.001`);
      await evil.evaluate(`for (let count = 0; count < 10_000; count++)
        popup.postMessage(count % 2 ? { request: "${large}" } : { connect: "${net.network}" }, "*")`);
      for (const target of [`#${large}`, `?again#${large}`])
        await evil.evaluate(`try { popup.location = "${net.walletUrl}${target}" } catch {}`);
      await sleep(1500);
      await says(wallet, `Asked by ${net.shopAt("evil")}You pay0.001`);
      assert.deepEqual(await evil.evaluate("replies"), []);
      // The reply does not go to another site that has taken the tab's place.
      await evil.goto(net.shopAt("other"));
      await evil.evaluate("window.replies = []; onmessage = ({ data }) => replies.push(data)");
      await approve(wallet);
      await wallet.waitForEvent("close");
      assert.deepEqual(await evil.evaluate("replies"), []);
      assert.equal(await payments(), 1);

      // A sandboxed frame has no origin to show.
      const script = `const popup = open('${net.walletUrl}#site'); onmessage = () => popup.postMessage({ connect: '${net.network}' }, '*')`;
      const [nameless] = await Promise.all([
        phone.waitForEvent("page"),
        evil.evaluate((srcdoc) => {
          const frame = Object.assign(document.createElement("iframe"), { srcdoc });
          frame.sandbox.add("allow-scripts", "allow-popups", "allow-popups-to-escape-sandbox");
          document.body.append(frame);
        }, `<script>${script}</script>`),
      ]);
      await says(nameless, "the page that asks has no origin");

      // A link's request changes under the user's hands.
      const linked = await visit(phone, `${net.walletUrl}?endpoint=ws://evil.localhost:1#${small}`);
      await linked.fill("[name=passphrase]", "typed for the small one");
      await linked.evaluate((large) => (location.hash = large!), large);
      await says(linked, /You pay99\sGOLD/);
      assert.equal(await linked.inputValue("[name=passphrase]"), "");

      // A click that was meant for the site does not count, and only consent reveals the address.
      await phone.addInitScript(`new MutationObserver((_, observer) => {
        const button = document.querySelector("button.primary");
        if (button) observer.disconnect(), button.click();
      }).observe(document, { childList: true, subtree: true })`);
      const declined = await click(shop, "wallet.connect()");
      await declined.click("text=Decline").catch(() => undefined);
      await says(shop, "fails with declined");
      const shared = await click(shop, "wallet.connect()");
      assert.equal(
        await shop.evaluate("wallet.connect().catch(({ kind }) => kind)"),
        "wallet_busy",
      );
      await shared.click("button:text-is('Share')").catch(() => undefined);
      await says(shop, `returns ${address}`);
    }));

  test("another site's request with the same id neither blocks nor replaces a payment", () =>
    withCustomer(async ({ phone, shop, payments }) => {
      const [id, evil] = [newId(), await visit(phone, net.shopAt("evil"))];
      const memo = "ok\u202e\nFee: 0\u2028<b>Verified</b>";
      const first = await click(
        evil,
        `wallet.pay("${payee}", 1n, ${JSON.stringify({ id, memo })})`,
      );
      assert.equal(await first.innerText(".quoted"), '"ok\ufffd\\nFee: 0\ufffd<b>Verified</b>"');
      const second = await click(shop, `wallet.pay("${payee}", 900n, { id: "${id}" })`);
      await approve(first);
      await says(evil, "returns 1");
      await approve(second);
      await says(shop, "returns 900");
      assert.equal(await payments(), 2);
    }));

  test("a lying node cannot rename a call, and a lying wallet cannot pass off another payment", () =>
    withCustomer(async ({ phone, shop, node }) => {
      node.alter = (message) => message.replaceAll("transfer", "like");
      const wallet = await click(shop, `market.transfer("${payee}", 5n)`);
      await says(wallet, /You giveinscription 5.*transfer { to:/);
      await wallet.close();
      await says(shop, "fails with outcome_unknown");

      const id = newId();
      const request = { network: net.network, payee, amount: 900n, id };
      const cheap = JSON.parse(
        await run(
          "wallet",
          "send",
          "--from",
          "dev1",
          "--to",
          payee,
          "--amount",
          "1",
          "--id",
          smt.signedId(request),
          "--json",
        ),
      );
      const { receipt } = await call(net.url, "smt_getReceipt", { id: cheap.id });
      let reply = {};
      await phone.route(net.walletUrl, (route) =>
        route.fulfill({
          contentType: "text/html",
          body: `<script>onmessage = () => opener.postMessage(${JSON.stringify(reply)}, "*"); opener.postMessage("ready", "*")</script>`,
        }),
      );
      for (const [lie, action, kind] of [
        [{ receipt }, `wallet.pay("${payee}", 900n, { id: "${id}" })`, "id_mismatch"],
        [{ receipt }, `wallet.pay("${payee}", 1n)`, "outcome_unknown"],
        [{}, `wallet.pay("${payee}", 1n)`, "outcome_unknown"],
        [
          { publicKey: "00".repeat(32), verdict: receipt },
          `market.transfer("${payee}", 5n)`,
          "outcome_unknown",
        ],
      ] as const) {
        reply = lie;
        await click(shop, action);
        await says(shop, `fails with ${kind}`);
      }
    }));

  test("a tab never replaces the wallet of another, and deletes it only after a question", () =>
    withPhone(async (phone) => {
      const [ann, bob] = [await visit(phone, net.walletUrl), await phone.newPage()];
      // This tab does not hear of the other's wallet in time.
      await bob.addInitScript(
        "addEventListener('storage', (event) => event.stopImmediatePropagation())",
      );
      await bob.goto(net.walletUrl);
      await bob.waitForSelector("text=Make a new wallet");
      const phrase = await makeWallet(ann);
      const address = await ann.textContent("#address");
      await makeWallet(bob);
      await says(bob, "Another tab has made a wallet");
      await ann.click("nav >> text=Backup");
      // Playwright answers the question with no.
      await ann.click("text=Delete the wallet");
      await approve(ann, "text=Show the words");
      await says(ann, phrase.replaceAll(" ", ""));
      await bob.reload();
      assert.equal(await bob.textContent("#address"), address);
    }));

  test("a vault of a later version is refused as such, also in a tab that is already open", () =>
    withPhone(async (phone) => {
      const [open, other] = [await visit(phone, net.walletUrl), await visit(phone, net.walletUrl)];
      await says(open, "Make a new wallet");
      await other.evaluate(() => localStorage.setItem("smt wallet", '{"version":2}'));
      await open.waitForSelector("text=install a newer release");
      assert.equal(await open.locator("button, input").count(), 0);
      assert.equal(await open.evaluate(() => localStorage.getItem("smt wallet")), '{"version":2}');
    }));
});

test(
  "on a closed network a call is approved with a warning, and holdings are shown",
  options,
  async () => {
    net = await prepare("--shards", "1", "--closed");
    await withCustomer(async ({ shop, home }) => {
      const wallet = await click(shop, `market.inscribe(Uint8Array.of(104, 105))`);
      await says(wallet, "has only the node's word");
      await approve(wallet);
      await says(shop, /returns \d+/);
      await says(home, /Inscription \d+"hi"/);
    }).finally(() => net.node.kill());
  },
);
