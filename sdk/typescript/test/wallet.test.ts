// The wallet on a real network: with several tabs and processes, with kills, and behind endpoints
// that fail or lie.
import assert from "node:assert/strict";
import { once } from "node:events";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { WebSocket } from "ws";
import { Committee, type HandOver } from "../src/committee.js";
import {
  Connection,
  type IncomingPayment,
  Key,
  newId,
  type Payment,
  type SmtError,
  Wallet,
} from "../src/index.js";
import { addressText } from "../src/key.js";
import { fetchReply } from "../src/outcome.js";
import { idTimeMs } from "../src/request.js";
import { Deadline, sleep } from "../src/wait.js";
import { browse, skipBrowser } from "./browser.js";
import { launch, skip, start } from "./dev.js";
import { refuse, serve } from "./stand-in.js";

const BUNDLE = resolve("dist/smt-client.js");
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

/** Orders of which every third has a request id. */
const someOrders = (length: number) => Array.from({ length }, (_, at) => (at % 3 ? null : newId()));

const funded: Key[] = [];

/** A key with 1000. `made` counts its used seqs, and `spends` awaits an exact total. */
function payer() {
  const key = funded.pop()!;
  const account = () => ask("smt_getAccount", { address: key.address("smtdev") });
  return {
    key,
    made: async () => Number((await account()).next_seq),
    spends: async (amount: number) => {
      while (Number((await account()).balance) > 1000 - amount) await sleep(20);
      assert.equal(Number((await account()).balance), 1000 - amount);
    },
    wallet: (...endpoints: string[]) => new Wallet(connect(...endpoints), key),
  };
}

/** Runs `body` in a new process, with `wallet` and `payee`. `lines` are what it prints. */
function worker({ key }: ReturnType<typeof payer>, endpoint: string, body: string) {
  const source = `
    import { WebSocket } from "ws";
    import { Connection, Key, Wallet } from ${JSON.stringify(BUNDLE)};
    const [endpoint, secret, payee] = process.argv.slice(1);
    const connection = new Connection(endpoint, { WebSocket });
    const wallet = new Wallet(connection, Key.import(secret));
    ${body}
    connection.close();`;
  const child = start(
    ["--input-type=module", "-e", source, endpoint, key.export(), payee],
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
  bank = new Wallet(connect(), Key.make());
  await bank.faucet(100_000n);
  funded.push(...Array.from({ length: 12 }, Key.make));
  await Promise.all(
    funded.map((key) => bank.pay(key.address("smtdev"), 1000n, { wait: "credited" })),
  );
});

after(() => {
  closers.toReversed().forEach((close) => close());
});

test("what a node would refuse is refused before anything is signed", { skip }, async () => {
  const { key, made, wallet } = payer();
  const { pay } = wallet();
  await assert.rejects(pay(payee, 0n), { kind: "invalid_terms" });
  await assert.rejects(pay(key.address("smtdev"), 1n), { kind: "invalid_terms" });
  await assert.rejects(pay(key.address("smt"), 1n), { kind: "bad_address" });
  await assert.rejects(
    pay(key.export(), 1n),
    (error: SmtError) => error.kind === "bad_address" && !error.message.includes(key.export()),
  );
  await assert.rejects(pay(payee, 1n, { memo: "é".repeat(33) }), { kind: "invalid_terms" });
  await assert.rejects(pay(payee, 1001n), { kind: "insufficient_funds" });
  await assert.rejects(pay(payee, 1n, { signal: AbortSignal.abort() }), { kind: "aborted" });
  for (const options of [{ wait: "received" }, { memo: 1 }, "tea"]) {
    await assert.rejects(pay(payee, 1n, options as object), { kind: "invalid_value" });
  }
  const wrong = { publicKey: key.publicKey, sign: async () => new Uint8Array(64) };
  await assert.rejects(new Wallet(connect(), wrong).pay(payee, 1n), {
    kind: "bad_signature",
  });
  assert.equal(await made(), 0);
});

test("the payable amount empties an account despite the fee", { skip }, async (context) => {
  const { node, urls } = await launch("--shards", "1", "--epoch-ms", "200", "--public-limits");
  context.after(() => node.kill());
  const wallet = new Wallet(connect(urls[0]!), Key.make());
  const fee = await wallet.fee();
  assert.ok(fee > 0n);
  await wallet.faucet(fee + 5n);
  assert.equal(await wallet.payable(), 5n);
  await wallet.pay(payee, 5n, { wait: "credited" });
  assert.deepEqual([await wallet.balance(), await wallet.payable()], [0n, 0n]);
});

test("an id gives one payment, and equal calls without one give two", { skip }, async () => {
  const [{ wallet, spends }, id] = [payer(), newId()];
  const once = () => wallet().pay(payee, 5n, { memo: "tea", id });
  const all: Payment[] = await Promise.all([once(), once(), once()]);
  const { pay } = wallet();
  const two = await Promise.all([0, 1].map(() => pay(payee, 5n, { memo: "tea" })));
  all.push(await once());
  assert.equal(new Set(all.map(({ id }) => id)).size, 1);
  assert.deepEqual(
    [...two, all[3]!].map(({ seq, replayed }) => [seq, replayed]),
    [
      [1n, false],
      [2n, false],
      [0n, true],
    ],
  );
  await assert.rejects(pay(payee, 6n, { memo: "tea", id }), {
    kind: "id_mismatch",
    final: true,
    details: { id: all[0]!.id, request_id: id, signed: false },
  });
  await spends(15);
});

test("two processes make one payment for each success", { skip }, async () => {
  const [account, orders] = [payer(), JSON.stringify(someOrders(12))];
  const body = `for (const id of ${orders}) console.log((await wallet.pay(payee, 1n, id ? { id } : {})).id);`;
  const ids = (
    await Promise.all([worker(account, url, body).lines, worker(account, url, body).lines])
  ).flat();
  assert.deepEqual([ids.length, new Set(ids).size], [24, 20]);
  await account.spends(20);
});

test("a cancellation does not wait for a payment that is stuck", { skip }, async () => {
  const [{ wallet, spends }, id] = [payer(), newId()];
  let held: string | undefined;
  const { pay, cancel } = wallet(
    await liar((method, _, { payment }) => {
      if (method !== "smt_submitTransaction" || (held ??= payment) !== payment) return undefined;
      return Promise.reject(refuse("overloaded", true));
    }),
  );
  const stuck = assert.rejects(pay(payee, 5n, { id }), { kind: "cancelled", final: true });
  while (!held) await sleep(20);
  assert.equal((await cancel(id, { timeout: 5000 })).state, "cancelled");
  await stuck;
  await spends(0);
});

test(
  "a device whose clock is behind dates its ids by a verified header",
  { skip },
  async (context) => {
    const [{ key, wallet }, now] = [payer(), Date.now];
    const isTimely = (id: string) => Math.abs(idTimeMs(id) - now()) < 20_000;
    const forging = await liar(async (method, honest) => {
      if (method !== "smt_getProof") return undefined;
      const reply = await honest();
      return {
        ...reply,
        signatures: reply.signatures.map((one: any) => ({ ...one, jub: one.ed25519 })),
      };
    });
    context.mock.method(Date, "now", () => now() - 3_600_000);
    assert.ok(!isTimely(newId()));
    assert.ok(isTimely((await wallet().pay(payee, 1n)).requestId));
    assert.ok(!isTimely(await connect(forging).newId(key.address("smtdev"))));
    assert.ok(isTimely(await connect(forging, url).newId(key.address("smtdev"))));
  },
);

test("no word of an endpoint ends a payment, and its repeat pays once", { skip }, async () => {
  const { wallet, made } = payer();
  const other = await bank.pay(payee, 1n);
  const lies = [
    ...["void", "seq_used", "invalid_terms", "wrong_network", "closed", "pruned"].map(
      (kind) => () => Promise.reject(refuse(kind, false, { used_by: other.id })),
    ),
    () => ({ id: other.id, stage: "final", receipt: other.receipt }),
    () => ({ stage: "void" }),
    () => ({ stage: "final", receipt: {} }),
  ];
  const id = newId();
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
      .pay(payee, 9n, { id, signal: leaving.signal })
      .catch((error) => error);
    assert.deepEqual(
      [error.kind, error.final, error.details.signed, count],
      ["outcome_unknown", false, true, 2],
      error.message,
    );
  }
  await wallet().pay(payee, 9n, { id });
  assert.equal(await made(), 1);
});

test("a payment passes an endpoint that limits every other request", { skip }, async () => {
  let count = 0;
  const limited = await liar((method) =>
    /Requests|submit/.test(method) && count++ % 2
      ? Promise.reject(refuse("rate_limited", true, { retry_after_ms: "10" }))
      : undefined,
  );
  await payer().wallet(limited).pay(payee, 1n, { timeout: 10_000 });
});

test("a lying endpoint is left for the next one", { skip }, async () => {
  const { wallet, made } = payer();
  const lies: Parameters<typeof liar>[0][] = [
    async (method, honest) =>
      method === "smt_getRequests" ? { ...(await honest()), next_seq: "1000000" } : undefined,
    (method) =>
      method === "smt_getRequests"
        ? { next_seq: "9", balance: "9", requests: [{ state: "pending" }] }
        : null,
    (method) => (method === "smt_submitTransaction" ? { stage: "final", receipt: "00" } : null),
    (method) =>
      method === "smt_submitTransaction" ? Promise.reject(refuse("seq_conflict")) : null,
  ];
  for (const lie of lies) await wallet(await liar(lie), url).pay(payee, 1n, { timeout: 10_000 });
  assert.equal(await made(), lies.length);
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

test("two tabs make one payment for each success", { skip: skip || skipBrowser }, async () => {
  const [account, orders] = [payer(), someOrders(15)];
  await browse(async (browser) => {
    const context = await browser.newContext();
    await context.route("**/empty", (route) =>
      route.fulfill({ contentType: "text/html", body: "" }),
    );
    await context.route("**/bundle.js", (route) => route.fulfill({ path: BUNDLE }));
    await context.grantPermissions(["local-network-access"]);
    const pay = async () => {
      const tab = await context.newPage();
      await tab.goto(new URL("empty", url).href);
      return tab.evaluate(
        async ({ bundle, secret, payee, orders }) => {
          const { Connection, Key, Wallet } = await import(bundle);
          const wallet: Wallet = new Wallet(new Connection(location.origin), Key.import(secret));
          const ids: string[] = [];
          for (const id of orders) ids.push((await wallet.pay(payee, 1n, id ? { id } : {})).id);
          return { ids, stored: localStorage.length + (await indexedDB.databases()).length };
        },
        { bundle: "/bundle.js", secret: account.key.export(), payee, orders },
      );
    };
    const tabs = await Promise.all([pay(), pay()]);
    const ids = tabs.flatMap(({ ids }) => ids);
    assert.deepEqual([ids.length, new Set(ids).size, tabs[0].stored], [30, 25, 0]);
    await account.spends(25);
  });
});
