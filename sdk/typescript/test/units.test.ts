import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { WebSocket } from "ws";
import {
  addressBytes,
  addressText,
  Connection,
  decode,
  encode,
  Key,
  SharedObject,
  SmtError,
  t,
} from "../src/index.js";
import { signRecord } from "../src/key.js";
import { genesisOf } from "./genesis.js";
import { Counter, genesis, nodeInfo, refuse, serve } from "./stand-in.js";

// From the worked example of docs/reference/formats.md.
const PAYER = "smtdev1zwsumhkqpnw07erxnejhrws5dey4wnw8qx4h7q72jtudfhkkl04syqgkvk";
const PAYEE = "smtdev1szcnh0yv68q7e2755zmflgmagkvppsm5mqyt7tjt6eg8wumntanspdn3ya";
const TABLE = "smtdev1rhz7wmqew6laj2e2q8euvs8vszjg9282ker2egyh69njjwg5n7uqfvw94p";
const OPERATION =
  "070000001dc5e76c1976bfd92b2a01f3c640ec80a482a8eab646aca097d1672939149fb88a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c88776655443322110000000000000000008ebf2f1765060040420f000000000000010000000c0000008266636f6c6f7572637265645e604b5d013a2913d7f3f4f931b3bc9acf7c6692a803693ebcb0031330c23f811db48f5b283730d37f1f8518a086d5c56eedf1dd4aa28f5ebe20be57d462ae01";

const key = Key.import("01".repeat(32));
const connect = (...servers: { url: string }[]) =>
  new Connection(
    servers.map(({ url }) => url),
    { WebSocket: WebSocket as unknown as typeof globalThis.WebSocket },
  );
const kind = (kind: string) => (error: unknown) => error instanceof SmtError && error.kind === kind;
const add = (counter: SharedObject, by: number) => counter.change(2, t.tuple(t.u32), [by], t.u32);
const total = (counter: SharedObject) => counter.ask(1, t.tuple(), [], t.u32);
const until = async (done: () => boolean) => {
  while (!done()) await new Promise((wake) => setTimeout(wake, 5));
};

test("a viewing key is no address, and is not repeated", () => {
  for (const prefix of ["smtview", "smttestview", "smtdevview"]) {
    const secret = addressText(addressBytes(PAYEE), prefix);
    for (const text of [secret, secret.toUpperCase()]) {
      assert.throws(
        () => addressBytes(text),
        (error: Error) => kind("bad_address")(error) && !error.message.includes(text.slice(-20)),
      );
    }
  }
});

test("addresses are those of the node", () => {
  assert.equal(key.address("smtdev"), PAYER);
  assert.equal(
    key.address("smt"),
    "smt1zwsumhkqpnw07erxnejhrws5dey4wnw8qx4h7q72jtudfhkkl04spdnw90",
  );
  assert.equal(addressText(addressBytes(PAYEE), "smtdev"), PAYEE);
  assert.deepEqual(addressBytes(PAYEE.toUpperCase()), addressBytes(PAYEE));
  for (let at = 0; at < PAYEE.length; at++) {
    const altered = PAYEE.slice(0, at) + (PAYEE[at] === "q" ? "p" : "q") + PAYEE.slice(at + 1);
    assert.throws(() => addressBytes(altered), kind("bad_address"));
  }
  assert.throws(() => addressBytes(PAYEE, "smt"), kind("bad_address"));
  assert.equal(Key.import(Key.make().export()).publicKey.length, 32);
});

test("an operation has the bytes of the worked example", async () => {
  let sent = "";
  const server = await serve((method, params) => {
    if (method === "smt_getGenesis") return genesis;
    if (method === "smt_nodeInfo" || method === "smt_getTime") return nodeInfo();
    sent = params.operation;
    return { answer: "f6", ordinal: "1024" };
  });
  const connection = connect(server);
  await new SharedObject(connection, TABLE, key).change(
    1,
    t.tuple(t.string, t.string),
    ["colour", "red"],
    t.unit,
  );
  // Network, lane, expiry and fuel differ, and so does the signature.
  const record = hexToBytes(sent.slice(0, -128));
  assert.equal(Buffer.from(record).readUInt32LE(), genesis.network);
  assert.equal(Buffer.from(record).readBigUInt64LE(92), 10_000_000n);
  for (const at of [0, 68, 84, 92])
    record.set(hexToBytes(OPERATION).slice(at, at === 0 ? 4 : at + 8), at);
  assert.equal(bytesToHex(await signRecord(key, "smt 2026-12-22 operation", record)), OPERATION);
  connection.close();
  server.close();
});

test("values keep through CBOR, and wrong ones are refused", () => {
  const record = t.record<{ a: bigint; b: string | null }>({ a: t.u64, b: t.option(t.string) });
  const both = <T>(
    form: { write(value: T, prefix: string): any; read(plain: any, prefix: string): T },
    value: T,
  ) => assert.deepEqual(form.read(decode(encode(form.write(value, "smtdev"))), "smtdev"), value);
  both(t.bool, true);
  both(t.string, "é");
  both(t.i8, -128);
  both(t.u32, 2 ** 32 - 1);
  both(t.f64, 3e9);
  both(t.f64, -0.5);
  both(t.address, PAYEE);
  both(t.bytes, Uint8Array.of(0, 255));
  for (const bytes of ["00ff", [0, 255]])
    assert.deepEqual(t.bytes.write(bytes as any, ""), Uint8Array.of(0, 255));
  for (const value of [2n ** 64n - 1n, 2n ** 64n, -(2n ** 64n), -(2n ** 64n) - 1n])
    both(t.i128, value);
  both(t.choice("Empty", "Full"), "Full");
  both(t.list(t.tuple(t.u8, t.option(t.string))), [
    [1, null],
    [2, "x"],
  ]);
  for (const value of [0n, 23n, 24n, 255n, 256n, 2n ** 53n, 2n ** 64n - 1n]) both(t.u64, value);
  for (const value of [-1n, -(2n ** 63n), 2n ** 63n - 1n]) both(t.i64, value);
  both(record, { a: 5n, b: null });
  assert.deepEqual(record.read([7], ""), { a: 7n, b: null });
  assert.deepEqual(record.read([7, "x", "newer"], ""), { a: 7n, b: "x" });
  assert.deepEqual(
    encode(t.f64.write(-Math.sqrt(-1), "")),
    Uint8Array.of(0xfb, 0x7f, 0xf8, 0, 0, 0, 0, 0, 0),
  );
  assert.deepEqual(encode(t.f64.write(3, "")), Uint8Array.of(0xfb, 0x40, 8, 0, 0, 0, 0, 0, 0));

  const refused = (write: () => unknown, text: RegExp) =>
    assert.throws(
      write,
      (error: SmtError) => error.kind === "invalid_value" && text.test(error.message),
    );
  refused(() => t.u8.write(256, ""), /^a whole number from 0 to 255 is needed, not 256$/);
  refused(() => t.i32.write(0.5, ""), /0\.5/);
  refused(() => t.u64.write(5 as any, ""), /a bigint/);
  refused(() => t.u64.write(-1n, ""), /-1n/);
  refused(
    () => t.tuple(t.u8, record).write([1, { a: 1n } as any], ""),
    /^item 1: b: a text is needed, not undefined$/,
  );
  refused(() => t.bytes.write("0ff" as any, ""), /hex digits/);
  refused(() => t.bytes.write([1, 256] as any, ""), /^item 1: .* not 256$/);
  refused(() => t.byteArray(2).write(Uint8Array.of(1, 2, 3), ""), /2 bytes is needed, not 3 bytes/);
  refused(() => t.list(t.i8, 2).write([1], ""), /a list of 2/);
  refused(() => t.u128.write(2n ** 128n, ""), /a bigint/);
  refused(() => t.f32.write(1e39, ""), /f32/);
  for (const text of ["", "ab", "\ud800"]) refused(() => t.char.write(text, ""), /one character/);
  refused(() => t.map(t.string, t.u8).write({ a: 1 } as any, ""), /a Map/);
  refused(() => t.variants(["A", { b: t.u8 }]).write({ tag: "A", value: {} }, ""), /^A: b: /);
  refused(() => t.choice("a", "b").write("c" as any, ""), /one of a, b/);
  for (const bytes of ["", "ff", "8201", "0101", "a0", "1c", "62ff"])
    assert.throws(() => decode(Buffer.from(bytes, "hex")));
});

test("calls take effect exactly once and in order, whatever is cut", async () => {
  const counter = new Counter(0.005);
  const servers = [await serve(counter.answer), await serve(counter.answer)];
  const connections = [connect(...servers), connect(...servers.reverse())];
  const [ann, bob] = connections.map(
    (connection) => new SharedObject(connection, TABLE, Key.make()),
  ) as [SharedObject, SharedObject];
  const seen: number[] = [];
  const stop = ann.operations(0n).watch((operation) => seen.push(Number(operation.ordinal) / 1024));
  const cuts = setInterval(() => servers[Math.floor(2 * Math.random())]!.cut(), 100);
  const answers = await Promise.all(
    Array.from({ length: 400 }, (_, at) => add(at % 2 ? ann : bob, at * 1000 + 1)),
  );
  clearInterval(cuts);
  const sum = answers.reduce((sum, _, at) => sum + at * 1000 + 1, 0);
  assert.deepEqual([counter.total, counter.log.length], [sum, 400]);
  for (const odd of [0, 1]) {
    const own = counter.log.map(({ by }) => (by - 1) / 1000).filter((at) => at % 2 === odd);
    assert.deepEqual(
      own,
      Array.from({ length: 200 }, (_, at) => 2 * at + odd),
    );
  }
  await until(() => seen.length >= 400);
  stop();
  assert.deepEqual(
    seen,
    counter.log.map((_, at) => at + 1),
  );
  connections.forEach((connection) => connection.close());
  servers.forEach((server) => server.close());
});

test("two clients with one key do not meet", async () => {
  const counter = new Counter(0.005);
  const server = await serve(counter.answer);
  const connections = [connect(server), connect(server)];
  const tabs = connections.map((connection) => new SharedObject(connection, TABLE, key));
  const order: number[][] = [[], []];
  await Promise.all(
    tabs.map(async (tab, which) => {
      for (let at = 0; at < 40; at++) order[which]!.push(await add(tab, 1));
      await Promise.all(Array.from({ length: 100 }, () => add(tab, 1)));
    }),
  );
  assert.deepEqual([counter.total, counter.log.length], [280, 280]);
  for (const answers of order)
    assert.deepEqual(
      answers,
      answers.toSorted((a, b) => a - b),
    );
  connections.forEach((connection) => connection.close());
  server.close();
});

test("a refusal has the program's word as kind, and is not repeated", async () => {
  const counter = new Counter();
  const server = await serve(counter.answer);
  const connection = connect(server);
  const object = new SharedObject(connection, TABLE, key);
  await assert.rejects(add(object, 13), kind("unlucky"));
  await assert.rejects(add(object, -1), kind("invalid_value"));
  assert.equal(await add(object, 2), 2);
  assert.equal(counter.log.length, 2);
  await assert.rejects(add(new SharedObject(connection, TABLE), 1), kind("no_key"));
  assert.equal(await total(object), 2);
  connection.close();
  server.close();
});

/** Lane, seq and expiry in milliseconds. */
const place = (operation: string) => {
  const [lane, seq, expires] = [68, 76, 84].map((at) =>
    Buffer.from(operation, "hex").readBigUInt64LE(at),
  );
  return { lane, seq: Number(seq), expires: Number(expires! / 1000n) };
};

test("no answer makes a client sign a call again, and one without an outcome ends its lane", async () => {
  const sent: string[] = [];
  let error: object | undefined;
  const server = await serve((method, params) => {
    if (method === "smt_getGenesis") return genesis;
    if (method === "smt_nodeInfo" || method === "smt_getTime") return nodeInfo();
    sent.push(params.operation);
    if (error) throw error;
    return { answer: "05", ordinal: "2048" };
  });
  const connection = connect(server);
  const object = new SharedObject(connection, TABLE, key);
  await add(object, 5);
  error = refuse("upgrading", false, { ordinal: "1024" });
  await assert.rejects(add(object, 5), kind("upgrading"));
  for (const word of ["seq_used", "operation_expired", "outcome_unknown"]) {
    error = refuse(word);
    await assert.rejects(add(object, 5), kind(word));
  }
  assert.deepEqual(
    sent.map((operation) => place(operation).seq),
    [0, 1, 2, 0, 0],
  );
  assert.equal(new Set(sent.map((operation) => place(operation).lane)).size, 3);
  connection.close();
  server.close();
});

test("a call expires by the shard's time, and one without an answer ends as unknown", async (context) => {
  const [sent, now] = [[] as string[], Date.now];
  let [ahead, passed, isDown] = [-86_400_000, 0, false];
  context.mock.method(Date, "now", () => now() + passed);
  const server = await serve((method, params) => {
    if (method === "smt_getGenesis") return genesis;
    if (method === "smt_nodeInfo") return nodeInfo();
    if (method === "smt_getTime") return nodeInfo(Date.now() + ahead);
    sent.push(params.operation);
    if (!isDown) return { answer: "05", ordinal: "2048" };
    passed += 61_000;
    throw refuse("timeout", true);
  });
  const connection = connect(server);
  const object = new SharedObject(connection, TABLE, key);
  for (ahead of [-86_400_000, 50_000_000]) {
    await add(object, 5);
    const { seq, expires } = place(sent.pop()!);
    assert.ok(seq === 0 && Math.abs(expires - (Date.now() + ahead + 120_000)) < 10_000);
    passed += 61_000;
  }
  ahead = 87_000_000;
  await assert.rejects(add(object, 5), kind("wrong_clock"));
  [ahead, isDown] = [0, true];
  await assert.rejects(
    add(object, 5),
    (error: SmtError) =>
      error.kind === "outcome_unknown" && !error.retryable && error.details.operation === sent[0],
  );
  assert.deepEqual([sent.length, new Set(sent).size], [3, 1]);
  connection.close();
  server.close();
});

test("each shard has its own time, which may jump ahead and then run at half speed", async (context) => {
  const [network, now] = [genesisOf({ level: 1 }), Date.now];
  const [first, last] = [0, 255].map((byte) =>
    addressText(new Uint8Array(32).fill(byte), "smtdev"),
  ) as [string, string];
  let [ahead, passed, sent] = [0, 0, ""];
  context.mock.method(Date, "now", () => now() + passed);
  const timeOf = (object: string) => Date.now() + (object === last ? ahead : 0);
  const server = await serve((method, params) => {
    if (method === "smt_getGenesis") return network;
    if (method === "smt_nodeInfo") return { ...nodeInfo(), genesis_hash: network.hash };
    if (method === "smt_getTime") return nodeInfo(timeOf(params.object));
    sent = params.operation;
    return { answer: "05", ordinal: "2048" };
  });
  const connection = connect(server);
  const call = async (address: string) => {
    await add(new SharedObject(connection, address, key), 5);
    const { seq, expires } = place(sent);
    assert.ok(Math.abs(expires - (timeOf(address) + 120_000)) < 30_000);
    return seq;
  };
  await call(last);
  passed += 40_000;
  assert.equal(await call(last), 1);
  [ahead, passed] = [3_600_000, passed + 40_000];
  assert.equal(await call(last), 0, "the shard has forgotten the lane");
  for (let round = 0; round < 30; round++) {
    [ahead, passed] = [ahead - 10_000, passed + 20_000];
    assert.deepEqual([await call(first), await call(last)], [round, round + 1]);
  }
  connection.close();
  server.close();
});

test("a watched answer never goes back, and none is shown twice", async () => {
  const [counter, behind] = [new Counter(), new Counter()];
  let subscriptions = 0;
  const counting: typeof behind.answer = (method, params, ...rest) => {
    if (method === "smt_subscribe") subscriptions++;
    if (params.read === "confirmed") throw refuse("timeout", true);
    return behind.answer(method, params, ...rest);
  };
  const servers = [await serve(counter.answer), await serve(counting)];
  const connection = connect(...servers);
  const object = new SharedObject(connection, TABLE, key);
  const shown: number[] = [];
  const end = total(object).watch((total) => shown.push(total));
  await add(object, 5);
  await until(() => shown.at(-1) === 5);
  // The other replica has run nothing yet. Once it is as far, its answer is the same.
  servers[0]!.close();
  // The client subscribes again once it has rejected the old answer.
  await until(() => subscriptions >= 2);
  assert.deepEqual(shown, [0, 5]);
  const other = connect(servers[1]!);
  const late = new SharedObject(other, TABLE, Key.make());
  assert.equal(await add(late, 5), 5);
  assert.equal(await add(late, 1), 6);
  await until(() => shown.at(-1) === 6);
  assert.deepEqual(shown, [0, 5, 6]);
  other.close();
  end();
  connection.close();
  servers[1]!.close();
});

test("errors of a watched getter, and of the subscription, are reported", async () => {
  let starts = 0;
  const server = await serve((method, _, notify) => {
    if (method !== "smt_subscribe") return nodeInfo();
    if (starts++ > 0) throw refuse("unknown_object");
    notify({ ordinal: "1", error: refuse("refused", false, { refusal: "empty", ordinal: "1" }) });
    notify({ ordinal: "2", answer: "05" });
    notify(undefined, "behind");
  });
  const connection = connect(server);
  const heard: unknown[] = [];
  total(new SharedObject(connection, TABLE)).watch(
    (total) => heard.push(total),
    (error) => heard.push(error.kind),
  );
  await until(() => heard.length === 3);
  assert.deepEqual(heard, ["empty", 5, "unknown_object"]);
  connection.close();
  server.close();
});

test("a watch leaves an endpoint that is behind, and reports it if there is no other", async (context) => {
  let [isBehind, end] = [false, () => {}];
  const cutOff = await serve((method, _, notify) => {
    if (method !== "smt_subscribe") return nodeInfo();
    if (isBehind) throw refuse("behind", true);
    notify({ ordinal: "0", answer: "05" });
    const earlier = end;
    end = () => (earlier(), notify(undefined, "behind"));
  });
  const other = await serve(new Counter().answer);
  const [connections, heard] = [[connect(cutOff, other), connect(cutOff)], [[], []] as unknown[][]];
  connections.forEach((connection, at) => {
    total(new SharedObject(connection, TABLE)).watch(
      (total) => heard[at]!.push(total),
      (error) => heard[at]!.push(error.kind),
    );
  });
  await until(() => heard.every(({ length }) => length === 1));
  const [start, now] = [Date.now(), Date.now];
  context.mock.method(Date, "now", () => start + 50 * (now() - start));
  isBehind = true;
  end();
  await until(() => heard.every(({ length }) => length >= 2));
  isBehind = false;
  context.mock.restoreAll();
  await until(() => heard[1]!.at(-1) === 5);
  assert.deepEqual([heard[0], heard[1]![1]], [[5, 0], "behind"]);
  connections.forEach((connection) => connection.close());
  [cutOff, other].forEach((server) => server.close());
});

test("another network at the same endpoint ends watches and requests, until the first one is back", async () => {
  let hash = genesis.hash;
  const server = await serve(() => ({ ...nodeInfo(), genesis_hash: hash }));
  const connection = connect(server);
  const heard: string[] = [];
  await connection.info();
  total(new SharedObject(connection, TABLE)).watch(
    () => {},
    (error) => heard.push(error.kind),
  );
  hash = "01".repeat(32);
  server.cut();
  await until(() => heard.length === 1);
  assert.deepEqual(heard, ["wrong_network"]);
  await assert.rejects(connection.call("smt_nodeInfo"), kind("wrong_network"));
  hash = genesis.hash;
  await connection.call("smt_nodeInfo");
  connection.close();
  server.close();
});
