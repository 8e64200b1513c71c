// Follows "Connect a client", "TypeScript" and "React, Vue and CommonJS".
// Its argument is an endpoint.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { createElement } from "react";
import { renderToString } from "react-dom/server";
import {
  BrowserKey,
  Connection,
  Key,
  LiveAnswer,
  LivePages,
  newId,
  optimistic,
  parseRequest,
  requestText,
  rows,
  signedId,
  type Signer,
  SmtError,
  Wallet,
  WebWallet,
} from "smt-client";
import { useAnswer, useAnswerState, usePages, usePresence } from "smt-client/react";
import { Kiosk, type Message } from "./generated/Kiosk.js";

const GENESIS = "1569089fb0ba44370f20481e5f5b5d03104ef91650e6337dca6cb379c18528ac";
const KIOSK = "smtdev18tgltwy3292f2qtscxzxrvktktzjuzj8d6h2k6h73ul8h8jdx3xsycvx2w";
const timeout = 120_000;

const connection = new Connection([process.argv[2]!], { genesis: GENESIS });
const key = await keyInFirstShard();
const wallet = new Wallet(connection, key);

/** The endpoint has that shard. Other shards' replicas take turns, and one of them may lag. */
async function keyInFirstShard(): Promise<Key> {
  const made = Key.import(Key.make().export());
  const { shard } = await connection.insist("smt_getProof", { address: made.address("smtdev") });
  return shard === "0" ? made : keyInFirstShard();
}

async function failure(call: Promise<unknown>): Promise<SmtError> {
  const error = await call.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof SmtError, String(error));
  return error;
}

async function take<T>(count: number, items: AsyncIterable<T>, isWanted?: (item: T) => boolean) {
  const taken: T[] = [];
  for await (const item of items)
    if ((isWanted?.(item) ?? true) && taken.push(item) === count) break;
  return taken;
}

async function payments() {
  const [shop, own, id] = [Key.make().address("smtdev"), await wallet.address(), newId()];
  const [start, ownStart] = [
    await connection.newestCursor(shop),
    await connection.newestCursor(own),
  ];
  const before = await wallet.balance();
  assert.deepEqual([await wallet.fee(), await wallet.payable()], [1n, before - 1n]);

  const payment = await wallet.pay(shop, 250n, { memo: "order 17", id });
  const again = await wallet.pay(shop, 250n, { memo: "order 17", id, timeout });
  assert.deepEqual([again.id, again.replayed], [payment.id, true]);
  const verified = await connection.verifyReceipt(payment.receipt);
  assert.deepEqual([verified.payer, verified.payee, verified.amount], [own, shop, 250n]);
  const mismatch = await failure(wallet.pay(shop, 251n, { memo: "order 17", id }));
  assert.deepEqual([mismatch.kind, mismatch.final], ["id_mismatch", true]);

  const unwanted = await connection.newId(own);
  assert.equal((await wallet.cancel(unwanted)).state, "cancelled");
  assert.equal((await failure(wallet.pay(shop, 5n, { id: unwanted }))).kind, "cancelled");
  assert.equal((await wallet.revoke(newId())).state, "revoked");

  const payouts = Array.from({ length: 5 }, () => ({
    payee: shop,
    amount: 3n,
    memo: "January",
    id: newId(),
  }));
  for (const { payment, error } of await wallet.payMany(payouts))
    assert.deepEqual([payment?.amount, error], [3n, undefined]);
  const spent = 251n + 2n + 5n * 4n;
  assert.equal(await wallet.balance(), before - spent);

  const arrived = await take(6, connection.incoming(shop, { after: start }));
  assert.equal(arrived.find(({ memoText }) => memoText === "order 17")?.amount, 250n);
  const [last] = await take(1, connection.incoming(shop, { after: arrived[4]!.cursor }));
  assert.equal(last!.id, arrived[5]!.id);
  const changes = await take(
    8,
    connection.changes(own, { after: ownStart }),
    (it) => it.kind === "paid",
  );
  assert.equal(
    changes.reduce((sum, { amount }) => sum + amount, 0n),
    -spent,
  );
  // The faucet's payment may be listed first, because an epoch's entries are not chronological.
  const [newest] = await take(1, connection.history(own), (it) => it.direction === "out");
  assert.ok(changes.some(({ payment }) => payment.id === newest!.id));
}

async function publish() {
  await wallet.buyGas(await wallet.address(), 900n);
  await wallet.buyStorage(await wallet.address(), 5_000n);
  const program = await connection.publish(readFileSync("kiosk.wasm"), key);
  const kiosk = await Kiosk.create(connection, program, key, "TypeScript");
  await connection.giveGas(kiosk.objectAddress, 800_000_000n, key);
  assert.equal(await kiosk.motto(), "TypeScript is open");
  return kiosk;
}

async function calls(kiosk: Kiosk) {
  const id = await connection.newId(kiosk.objectAddress);
  assert.deepEqual([await kiosk.add(5, { id }), await kiosk.add(5, { id, timeout })], [5, 5]);
  assert.equal(await kiosk.total().confirmed(), 5);
  const tried = await kiosk.simulate("add", 2);
  assert.ok(tried.answer === 7 && tried.gas > 0n);
  const refusal = await failure(kiosk.post("hello".repeat(200)));
  assert.deepEqual([refusal.kind, refusal.refused], ["too_long", true]);
  await failure(kiosk.add(1000, { signal: AbortSignal.abort() }));

  const signer: Signer = { publicKey: key.publicKey, sign: async (id) => key.sign(id) };
  assert.equal(
    await new Kiosk(connection, kiosk.objectAddress, signer, { ownGas: true }).add(1),
    6,
  );

  await kiosk.setName("Tess");
  assert.equal(await kiosk.myName(), "Tess");
  const seen = new Promise<Message[]>((resolve) => {
    const end = kiosk
      .latest(10)
      .watch((messages) => messages.length > 0 && (end(), resolve(messages)));
  });
  assert.equal(await kiosk.post("hello"), 0);
  assert.equal((await seen)[0]!.author, "Tess");
  const [post] = await take(1, kiosk.onPosted(0n));
  assert.deepEqual([post!.value.text, post!.caller], ["hello", await wallet.address()]);
  const [operation] = await take(1, kiosk.operations(post!.ordinal));
  assert.equal(operation!.events[0]!.name, "posted");

  for (const name of ["a", "b", "c"]) await kiosk.plan(name, null);
  const jobs = await take(
    9,
    rows((range) => kiosk.jobs(range), { size: 2 }),
  );
  assert.deepEqual(
    jobs.map(({ id, name }) => [id, name]),
    [
      [1n, "a"],
      [2n, "b"],
      [3n, "c"],
    ],
  );

  const session = await kiosk.online.join("here");
  await session.update("away");
  assert.deepEqual(await kiosk.statuses().confirmed(), ["away"]);
  await session.leave();
}

async function moneyAndMessages(kiosk: Kiosk) {
  assert.equal(await kiosk.buy(7n, { pay: 700n, id: newId() }), 8n);
  const refusal = await failure(kiosk.buy(7n, { pay: 1n }));
  assert.deepEqual([refusal.kind, refusal.refused], ["wrong_price", true]);
  await wallet.buyStorage(kiosk.objectAddress, 5_000n);
  const [branch] = await kiosk.openBranch("Branch");
  await kiosk.ship(branch, 1n, { waitForMessages: true, id: newId() });
  assert.deepEqual(await kiosk.stage(1n).confirmed(), { tag: "Shipped", value: 6 });
  await wallet.buyStorage(branch, 5_000n);
  await connection.handOver(branch, Key.make().address("smtdev"), key);
  assert.equal(
    (await failure(new Kiosk(connection, branch, key).shut({ ownGas: true }))).kind,
    "not_owner",
  );
}

async function userInterfaces(kiosk: Kiosk) {
  const total = new LiveAnswer(kiosk.total());
  const pages = new LivePages((range) => kiosk.jobs(range), { size: 2, key: (job) => job.id });
  const ends: (() => void)[] = [];
  await new Promise<void>((done) =>
    ends.push(total.subscribe(({ value }) => value === 6 && done())),
  );
  await new Promise<void>((done) => ends.push(pages.subscribe(({ hasMore }) => hasMore && done())));
  const adding = optimistic(kiosk.add(1), kiosk.total(), (total) => total + 1);
  assert.equal(total.state.value, 7);
  assert.equal(await adding, 7);
  pages.more();
  await new Promise<void>((done) =>
    ends.push(pages.subscribe(({ value }) => value.length === 3 && done())),
  );
  for (const end of ends) end();

  // On a server, the hooks watch nothing.
  function Room() {
    const messages = useAnswer(kiosk.latest(20), { keepPrevious: true });
    const { isLoading } = useAnswerState(kiosk.motto());
    const { items } = usePages((range) => kiosk.myJobs(range), { size: 100 });
    const { isJoined } = usePresence(kiosk.online, "here");
    return `${messages} ${isLoading} ${items.length} ${isJoined}`;
  }
  assert.equal(renderToString(createElement(Room)), "undefined true 0 false");
}

async function withoutABrowser() {
  assert.equal((await failure(BrowserKey.open("name"))).kind, "not_available");
  const web = new WebWallet(connection, "https://wallet.example");
  assert.equal((await failure(web.pay(KIOSK, 250n, { memo: "order 17" }))).kind, "window_blocked");
  const order = { network: GENESIS, payee: KIOSK, amount: 250n, memo: "order 17", id: newId() };
  assert.equal(signedId(parseRequest(requestText(order))), signedId(order));
  assert.equal(createRequire(import.meta.url)("smt-client").Wallet, Wallet);
}

try {
  const [welcome] = await new Kiosk(connection, KIOSK, key).latest(20);
  assert.deepEqual([welcome!.author, welcome!.text], ["Olive", "welcome"]);
  const tip = await connection.verifyReceipt(readFileSync("paid.receipt"));
  assert.deepEqual([tip.payee, tip.amount, tip.memoText], [KIOSK, 30n, "tip"]);

  await wallet.faucet(100_000n, { timeout });
  await payments();
  const kiosk = await publish();
  await calls(kiosk);
  await moneyAndMessages(kiosk);
  await userInterfaces(kiosk);
  await withoutABrowser();
} finally {
  connection.close();
}
