// The wallet on a real network: with several tabs and processes, with kills, and behind endpoints
// that fail or lie.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { bytesToHex } from "@noble/hashes/utils.js";
import { WebSocket } from "ws";
import { Committee, type HandOver } from "../src/committee.js";
import {
  Connection,
  type IncomingPayment,
  Journal,
  Key,
  type SmtError,
  Wallet,
} from "../src/index.js";
import { addressBytes, addressText, signRecord } from "../src/key.js";
import { fetchReply } from "../src/outcome.js";
import { PAYMENT_CONTEXT, paymentRecord, readPayment } from "../src/payment.js";
import { PaymentLog } from "../src/payment-log.js";
import { Reader } from "../src/reader.js";
import { Deadline, sleep } from "../src/wait.js";
import { browse, skipBrowser } from "./browser.js";
import { launch, skip, start } from "./dev.js";
import { reply } from "./endpoint.js";
import { refuse, serve } from "./stand-in.js";

const BUNDLE = resolve("dist/smt-client.js");
const folders = mkdtempSync(join(tmpdir(), "smt-wallet-"));
const payee = Key.make().address("smtdev");
const closers: (() => unknown)[] = [];
let url: string;
let bank: Wallet;

function connect(...endpoints: string[]): Connection {
  const connection = new Connection(endpoints.length > 0 ? endpoints : url, { WebSocket });
  closers.push(connection.close);
  return connection;
}

async function ask(method: string, params: object) {
  const { result, error } = await (
    await fetch(url, {
      method: "POST",
      body: JSON.stringify({ jsonrpc: "2.0", id: 0, method, params }),
    })
  ).json();
  if (error) throw error;
  return result;
}

/**
 * An endpoint in front of the network. `lie` returns a result, throws an error, or returns nothing
 * for the node's own answer.
 */
async function liar(
  lie: (method: string, honest: () => Promise<any>, params: any) => unknown,
): Promise<string> {
  const server = await serve(
    async (method, params) =>
      (await lie(method, () => ask(method, params), params)) ?? ask(method, params),
  );
  closers.push(server.close);
  return server.url;
}

/** An endpoint that passes payments on, and never answers them. */
const mute = () =>
  liar((method, honest) =>
    method === "smt_submitTransaction" ? honest().then(() => new Promise(() => {})) : undefined,
  );

const funded: Key[] = [];

/** A key with 1000, and a folder for its journal, whose path is too long for a socket. */
function payer() {
  const key = funded.pop()!;
  const folder = join(folders, key.address("smtdev"), "x".repeat(100));
  const made = async () =>
    Number((await ask("smt_getAccount", { address: key.address("smtdev") })).next_seq);
  const reaches = async (count: number) => {
    while ((await made()) < count) await sleep(20);
  };
  return {
    key,
    folder,
    made,
    reaches,
    wallet: (...endpoints: string[]) => new Wallet(connect(...endpoints), key, folder),
  };
}

/** Runs `body` in a new process, with `wallet` and `payee`. `lines` are what it prints. */
function worker({ key, folder }: ReturnType<typeof payer>, endpoint: string, body: string) {
  const source = `
    import { WebSocket } from "ws";
    import { Connection, Key, Wallet } from ${JSON.stringify(BUNDLE)};
    const [endpoint, secret, journal, payee] = process.argv.slice(1);
    const connection = new Connection(endpoint, { WebSocket });
    const wallet = new Wallet(connection, Key.import(secret), { journal });
    ${body}
    connection.close();`;
  const child = start(
    ["--input-type=module", "-e", source, endpoint, key.export(), folder, payee],
    { stdio: ["ignore", "pipe", "inherit"] },
    process.execPath,
  );
  const lines: string[] = [];
  createInterface(child.stdout!).on("line", (line) => lines.push(line));
  return { child, lines: once(child, "close").then(() => lines) };
}

before(async () => {
  if (skip) return;
  const { node, urls } = await launch("--shards", "1", "--epoch-ms", "200");
  closers.push(() => node.kill());
  url = urls[0]!;
  bank = new Wallet(connect(), Key.make(), Journal.inMemory());
  await bank.faucet(100_000n);
  funded.push(...Array.from({ length: 13 }, Key.make));
  await Promise.all(
    funded.map((key) => bank.pay(key.address("smtdev"), 1000n, { wait: "credited" })),
  );
});

after(() => {
  closers.toReversed().forEach((close) => close());
  rmSync(folders, { recursive: true });
});

test("what a node would refuse is refused before anything is signed", { skip }, async () => {
  const { key, folder, wallet } = payer();
  const { pay, openPayments } = wallet();
  await assert.rejects(pay(payee, 0n), { kind: "amount_zero" });
  await assert.rejects(pay(key.address("smtdev"), 1n), { kind: "self_payment" });
  await assert.rejects(pay(key.address("smt"), 1n), { kind: "wrong_prefix" });
  await assert.rejects(
    pay(key.export(), 1n),
    (error: SmtError) => error.kind === "bad_address" && !error.message.includes(key.export()),
  );
  await assert.rejects(pay(payee, 1n, { memo: "é".repeat(33) }), { kind: "memo_too_long" });
  await assert.rejects(pay(payee, 1001n), { kind: "insufficient_funds" });
  await assert.rejects(pay(payee, 1n, { signal: AbortSignal.abort() }), { kind: "cancelled" });
  for (const options of [
    { idempotencyKey: "" },
    { idempotencyKey: "k".repeat(256) },
    { idempotencyPeriod: -1 },
    { wait: "received" },
    { memo: 1 },
    "tea",
  ]) {
    await assert.rejects(pay(payee, 1n, options as object), { kind: "invalid_value" });
  }
  const wrong = { publicKey: key.publicKey, sign: async () => new Uint8Array(64) };
  await assert.rejects(new Wallet(connect(), wrong, folder).pay(payee, 1n), {
    kind: "bad_signature",
  });
  writeFileSync(join(folders, "file"), "");
  await assert.rejects(new Wallet(connect(), key, join(folders, "file")).pay(payee, 1n), {
    kind: "store",
  });
  assert.deepEqual(await openPayments(), []);
  assert.equal(statSync(folder).mode & 0o777, 0o700);
});

test("the payable amount empties an account despite the fee", { skip }, async (context) => {
  const { node, urls } = await launch("--shards", "1", "--epoch-ms", "200", "--public-limits");
  context.after(() => node.kill());
  const wallet = new Wallet(connect(urls[0]!), Key.make(), Journal.inMemory());
  const fee = await wallet.fee();
  assert.ok(fee > 0n);
  await wallet.faucet(fee + 5n);
  assert.equal(await wallet.payable(), 5n);
  await wallet.pay(payee, 5n, { wait: "credited" });
  assert.deepEqual([await wallet.balance(), await wallet.payable()], [0n, 0n]);
});

test(
  "an idempotency key gives one payment, and equal calls without one give two",
  { skip },
  async () => {
    const { wallet, made } = payer();
    const once = () => wallet().pay(payee, 5n, { memo: "tea", idempotencyKey: "order/../1" });
    const all = await Promise.all([once(), once(), once()]);
    const two = await Promise.all([
      wallet().pay(payee, 5n, { memo: "tea" }),
      wallet().pay(payee, 5n, { memo: "tea" }),
    ]);
    all.push(await once());
    assert.equal(new Set(all.map(({ id }) => id)).size, 1);
    assert.equal(all.filter(({ replayed }) => !replayed).length, 1);
    assert.deepEqual(two.map(({ seq, replayed }) => [seq, replayed]).sort(), [
      [1n, false],
      [2n, false],
    ]);
    await assert.rejects(wallet().pay(payee, 6n, { memo: "tea", idempotencyKey: "order/../1" }), {
      kind: "idempotency_mismatch",
    });
    assert.deepEqual(
      [await wallet().balance(), await made(), await wallet().openPayments()],
      [985n, 3, []],
    );
  },
);

test("two processes make one payment for each success", { skip }, async () => {
  const account = payer();
  const body = `for (let n = 0; n < 12; n++) console.log((await wallet.pay(payee, 1n, n % 3 ? {} : { idempotencyKey: "order " + n })).id);`;
  const ids = (
    await Promise.all([worker(account, url, body).lines, worker(account, url, body).lines])
  ).flat();
  assert.deepEqual(
    [ids.length, new Set(ids).size, await account.wallet().balance()],
    [24, 20, 980n],
  );
});

test(
  "a payment belongs to its process while that lives, even if it is stopped, and to the next caller afterwards",
  { skip },
  async () => {
    const account = payer();
    const { child, lines } = worker(account, await mute(), "await wallet.pay(payee, 7n);");
    await account.reaches(1);
    child.kill("SIGSTOP");
    const { pay, openPayments, finishPayments } = account.wallet();
    assert.deepEqual(await finishPayments(), []);
    const second = await pay(payee, 7n);
    assert.deepEqual([second.seq, second.replayed], [1n, false]);
    child.kill("SIGKILL");
    await lines;
    assert.deepEqual(
      (await openPayments()).map(({ seq, amount }) => [seq, amount]),
      [[0n, 7n]],
    );
    const first = await pay(payee, 7n);
    assert.deepEqual(
      [first.seq, first.replayed, await openPayments(), await account.made()],
      [0n, true, [], 2],
    );
    assert.deepEqual(
      readdirSync(account.folder, { recursive: true }).filter((path) => path.includes("locks/")),
      [],
    );
  },
);

test(
  "no word of an endpoint ends a payment, and exactly one caller gets it later",
  { skip },
  async () => {
    const { wallet, made } = payer();
    const other = await bank.pay(payee, 1n);
    const lies = [
      ...["void", "seq_used", "amount_zero", "wrong_network", "closed", "pruned"].map(
        (kind) => () => Promise.reject(refuse(kind, false, { used_by: other.id })),
      ),
      () => ({ id: other.id, stage: "final", receipt: other.receipt }),
      () => ({ stage: "void" }),
      () => ({ stage: "final", receipt: {} }),
    ];
    const ids = new Set();
    for (const lie of lies) {
      // A second submission shows that the wallet has not believed the answer to the first.
      const leaving = new AbortController();
      let count = 0;
      const endpoint = await liar((method) => {
        if (method !== "smt_submitTransaction") return undefined;
        if (++count === 2) leaving.abort();
        return lie();
      });
      const error = await wallet(endpoint)
        .pay(payee, 9n, { signal: leaving.signal })
        .catch((error) => error);
      assert.deepEqual(
        [error.kind, error.retryable, count],
        ["outcome_unknown", true, 2],
        error.message,
      );
      ids.add(error.details.id);
    }
    const finished = (
      await Promise.all([wallet().finishPayments(), wallet().finishPayments()])
    ).flat();
    assert.deepEqual([finished.map(({ payment }) => payment?.id), await made()], [[...ids], 1]);
  },
);

test("a lying endpoint is left for the next one", { skip }, async () => {
  const { wallet, made } = payer();
  const ahead = await liar(async (method, honest) =>
    method === "smt_getAccount" ? { ...(await honest()), next_seq: "1000000" } : undefined,
  );
  await assert.rejects(wallet(ahead).pay(payee, 1n, { timeout: 700 }), { kind: "timeout" });
  assert.deepEqual(await wallet().openPayments(), []);
  const boasting = await liar((method) =>
    method === "smt_submitTransaction" ? { stage: "final", receipt: "00" } : undefined,
  );
  assert.deepEqual([(await wallet(boasting, url).pay(payee, 1n)).seq, await made()], [0n, 1]);
});

test(
  "a payment is void once a proof shows that its seq went to another one, and a new journal goes on from a proof",
  { skip },
  async () => {
    const { key, wallet } = payer();
    const leaving = new AbortController();
    const deaf = await liar((method) =>
      method === "smt_submitTransaction"
        ? (leaving.abort(), Promise.reject(refuse("overloaded", true)))
        : undefined,
    );
    const order = { idempotencyKey: "order 1" };
    const error = await wallet(deaf)
      .pay(payee, 3n, { ...order, signal: leaving.signal })
      .catch((error) => error);
    assert.deepEqual([error.kind, error.details.idempotency_key], ["outcome_unknown", "order 1"]);
    const elsewhere = new Wallet(connect(), key, Journal.inMemory());
    await elsewhere.pay(payee, 10n);
    await elsewhere.pay(payee, 10n);
    assert.deepEqual(
      (await wallet().finishPayments()).map(({ error }) => error?.kind),
      ["void"],
    );
    const [second, again] = [
      await wallet().pay(payee, 3n, order),
      await wallet().pay(payee, 3n, order),
    ];
    await wallet().pay(payee, 1n);
    assert.deepEqual(
      [second.seq, again.id, (await wallet().pay(payee, 3n, order)).id, await wallet().balance()],
      [2n, second.id, second.id, 976n],
    );
  },
);

test("a search for an idempotency key passes a void seq", { skip }, async (context) => {
  const { node, urls } = await launch("--shards", "1", "--epoch-ms", "200");
  context.after(() => node.kill("SIGKILL"));
  const key = Key.make();
  const device = () => new Wallet(connect(urls[0]!), key, Journal.inMemory());
  const [laptop, { network }] = [device(), await connect(urls[0]!).network()];
  await laptop.faucet(1000n);
  const first = await laptop.pay(payee, 1n, { idempotencyKey: "order 1" });
  // Each replica gets another payment while the network is stopped. The seq is void unless one
  // replica is much faster than the others.
  for (let seq = 1n, isVoid = false; !isVoid; seq++) {
    assert.ok(seq < 30n, "no seq has become void");
    const sign = (amount: bigint) =>
      signRecord(
        key,
        PAYMENT_CONTEXT,
        paymentRecord(network, key.publicKey, seq, {
          payee: addressBytes(payee),
          amount,
          memo: new Uint8Array(),
        }),
      );
    const payments = await Promise.all([1n, 2n, 3n].map(sign));
    node.kill("SIGSTOP");
    const replies = payments.map((bytes, at) =>
      reply(urls[at]!, "smt_submitTransaction", { payment: Buffer.from(bytes).toString("hex") }),
    );
    await sleep(100);
    node.kill("SIGCONT");
    await Promise.all(replies);
    const params = { address: key.address("smtdev"), before: String(seq + 1n) };
    isVoid = "void" in (await connect(urls[0]!).insist("smt_getPayerReceipts", params));
  }
  assert.equal((await device().pay(payee, 1n, { idempotencyKey: "order 1" })).id, first.id);
});

test(
  "incoming payments are verified and in order, none is skipped on a failure, and a cursor continues them",
  { skip },
  async () => {
    const [{ wallet }, shop] = [payer(), Key.make().address("smtdev")];
    const { pay, history } = wallet(
      await liar((method, _, params) =>
        method === "smt_getAccountHistory" ? ask(method, { ...params, limit: 1 }) : undefined,
      ),
    );
    const paid = [
      await pay(shop, 1n, { memo: "a" }),
      await pay(payee, 1n),
      await pay(shop, 2n, { memo: "b" }),
    ];
    let count = 0;
    const flaky = await liar(async (method, honest) => {
      if (method === "smt_getReceipt" && count++ < 3)
        return count === 1 ? Promise.reject(refuse("pruned")) : { receipt: paid[1]!.receipt };
      if (method !== "smt_getAccountHistory") return undefined;
      const page = await honest();
      return {
        ...page,
        entries: page.entries.map((entry: object) => ({ ...entry, amount: "900", memo: "ff" })),
      };
    });
    const stream = connect(flaky).incoming(shop);
    const [first, second] = [
      (await stream.next()).value,
      (await stream.next()).value,
    ] as IncomingPayment[];
    assert.deepEqual(
      [first, second].map((one) => [one!.id, one!.amount, one!.memoText]),
      [
        [paid[0]!.id, 1n, "a"],
        [paid[2]!.id, 2n, "b"],
      ],
    );
    assert.equal(
      (await connect().incoming(shop, { after: first!.cursor }).next()).value!.id,
      second!.id,
    );
    await assert.rejects(connect().incoming(shop, { after: second!.cursor, timeout: 100 }).next(), {
      kind: "timeout",
    });

    const directions = [];
    for await (const { direction } of history()) directions.push(direction);
    assert.deepEqual(directions, ["out", "out", "out", "in"]);
  },
);

test("a search ends at a restart only with an old receipt", { skip }, async () => {
  const [{ key, wallet }, journal, ancestor] = [payer(), Journal.inMemory(), "00".repeat(32)];
  const old = new PaymentLog(
    journal.shelf(ancestor, bytesToHex(addressBytes(key.address("smtdev")))),
  );
  const terms = { payee: addressBytes(payee), amount: 1n, memo: new Uint8Array() };
  const signed = await signRecord(key, PAYMENT_CONTEXT, paymentRecord(7, key.publicKey, 0n, terms));
  const entry = {
    number: 0,
    place: 0,
    count: 1,
    key: "old",
    payment: readPayment(new Reader(signed)),
  };
  await old.append(undefined, { number: 0, entries: [entry], open: [] });
  const { receipt } = await wallet().pay(payee, 1n, { idempotencyKey: "rent" });

  const connection = connect(
    await liar((method) =>
      method === "smt_getPayerReceipts" ? Promise.reject(refuse("pruned")) : undefined,
    ),
  );
  (await connection.network()).ancestors.push(ancestor);
  const { pay } = new Wallet(connection, key, journal);
  await assert.rejects(pay(payee, 1n, { idempotencyKey: "rent" }), {
    details: { unsearched_seq: "0" },
  });
  await assert.rejects(pay(payee, 1n, { idempotencyKey: "old" }), {
    kind: "signed_before_restart",
    message: new RegExp(bytesToHex(entry.payment.id)),
  });
  await old.storeOutcomes(new Map([[entry, receipt]]));
  assert.equal((await pay(payee, 1n, { idempotencyKey: "new" })).seq, 1n);
});

test("a closed committee cannot refuse a payment", { skip }, async (context) => {
  const nowhere = addressText(new Uint8Array(32).fill(255, 16), "smtdev");
  const [paid, connection] = [await bank.pay(nowhere, 1n, { wait: "final" }), connect()];
  const network = await connection.network();
  const { receipt } = await fetchReply(connection, network, paid, new Deadline());
  // The client learns that the committee has closed with a later header.
  const { newest } = network.succession(0);
  const handOver = { header: { epoch: 2n ** 32n, digest: new Uint8Array(32) } } as HandOver;
  const next = new Committee(newest.home, newest.members, 2n ** 32n + 1n, handOver);
  context.mock.method(newest, "successor", () => next);
  network.succession(0).follow([handOver]);
  const once: any = {
    call: async () => ({ receipt }),
    repeat: (attempt: () => unknown) => attempt(),
  };
  await assert.rejects(fetchReply(once, network, paid, new Deadline()), /closed since/);
});

for (const hasLocks of [true, false]) {
  test(
    `two tabs make one payment for each success, ${hasLocks ? "with" : "without"} Web Locks`,
    { skip: skip || skipBrowser },
    async () => {
      const account = payer();
      await browse(async (browser) => {
        const context = await browser.newContext();
        await context.route("**/empty", (route) =>
          route.fulfill({ contentType: "text/html", body: "" }),
        );
        await context.route("**/bundle.js", (route) => route.fulfill({ path: BUNDLE }));
        await context.grantPermissions(["local-network-access"]);
        if (!hasLocks) await context.addInitScript("delete Navigator.prototype.locks");
        const pay = async () => {
          const tab = await context.newPage();
          await tab.goto(new URL("empty", url).href);
          return tab.evaluate(
            async ([bundle, secret, payee]) => {
              const { Connection, Key, Wallet } = await import(bundle!);
              const [wallet, ids] = [
                new Wallet(new Connection(location.origin), Key.import(secret)),
                [],
              ] as [Wallet, string[]];
              for (let n = 0; n < 15; n++)
                ids.push(
                  (await wallet.pay(payee!, 1n, n % 3 ? {} : { idempotencyKey: `order ${n}` })).id,
                );
              return ids;
            },
            ["/bundle.js", account.key.export(), payee],
          );
        };
        const ids = (await Promise.all([pay(), pay()])).flat();
        await account.reaches(25);
        assert.deepEqual([ids.length, new Set(ids).size, await account.made()], [30, 25, 25]);
      });
    },
  );
}

test("a wallet inherits the journal of its connection", { skip }, async () => {
  const [key, journal] = [Key.make(), Journal.inMemory()];
  const connection = new Connection(url, { WebSocket, journal });
  closers.push(connection.close);
  const wallet = new Wallet(connection, key);
  await wallet.faucet(10n);
  const dying: Connection = connect(
    await liar((method) => void (method === "smt_submitTransaction" && dying.close())),
  );
  await assert.rejects(new Wallet(dying, key, journal).pay(payee, 1n));
  assert.equal((await wallet.openPayments()).length, 1);
});
