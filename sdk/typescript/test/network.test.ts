import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { WebSocket } from "ws";
import {
  type Address,
  Connection,
  decode,
  Key,
  type Operation,
  SharedObject,
  SmtError,
  t,
  Wallet,
} from "../src/index.js";
import { commandSync, dev, skip } from "./dev.js";

class Table extends SharedObject {
  add = (key: string, by: bigint) => this.change(3, t.tuple(t.string, t.i64), [key, by], t.i64);
  get = (key: string) => this.ask(4, t.tuple(t.string), [key], t.option(t.string));
}

let network: Awaited<ReturnType<typeof dev>>;
let address: Address;
const connections: Connection[] = [];

/** Each client begins at another endpoint. */
function connect(): Connection {
  const first = connections.length % network.endpoints.length;
  const endpoints = [...network.endpoints.slice(first), ...network.endpoints.slice(0, first)];
  connections.push(
    new Connection(endpoints, { WebSocket: WebSocket as unknown as typeof globalThis.WebSocket }),
  );
  return connections.at(-1)!;
}

const until = async (done: () => boolean) => {
  while (!done()) await new Promise((wake) => setTimeout(wake, 5));
};

before(async () => {
  if (skip) return;
  network = await dev();
  address = (await connect().info()).object!;
});

after(async () => {
  connections.forEach((connection) => connection.close());
  await network?.stop();
});

test("payments", { skip }, async () => {
  const [ann, bob] = [new Wallet(connect(), Key.make()), new Wallet(connect(), Key.make())];
  await assert.rejects(ann.pay(await bob.address(), 1n), { kind: "insufficient_funds" });
  await ann.faucet(1000n);
  while ((await ann.balance()) < 1000n) await new Promise((wake) => setTimeout(wake, 50));
  const paid = await Promise.all(
    [1n, 2n, 3n].map(async (amount) => ann.pay(await bob.address(), amount, { memo: "tea" })),
  );
  assert.equal((await ann.reach(paid[2]!, "credited")).stage, "credited");
  assert.deepEqual([await ann.balance(), await bob.balance()], [994n, 6n]);
  // Two receipts of one payment can have different signers. Each proves it.
  writeFileSync(
    "out/genesis.bin",
    Buffer.from((await connections[0]!.call("smt_getGenesis")).file, "hex"),
  );
  for (const receipt of [paid[0]!.receipt!, await ann.receipt(paid[0]!.id)]) {
    assert.ok(receipt.includes(paid[0]!.bytes));
    const flags = ["verify", "-", "--genesis", "out/genesis.bin"];
    assert.match(
      commandSync(flags, { input: Buffer.from(receipt, "hex") }),
      /^verified: .* paid 1 to /,
    );
  }
});

test(
  "calls of several clients take effect exactly once and in order while connections are cut",
  { skip },
  async () => {
    const seen: Operation[] = [];
    new Table(connect(), address).operations(0n).watch((operation) => seen.push(operation));
    // The last two have one key.
    const keys = [Key.make(), Key.make(), Key.make()];
    const clients = [...keys, keys[2]!].map((key) => new Table(connect(), address, key));
    let cuts = 0;
    const cutting = setInterval(() => network.cut(cuts++), 70);
    const each = 300;
    const name = (who: number) => `client ${who}`;
    const answers = await Promise.all(
      clients.flatMap((client, who) =>
        Array.from({ length: each }, (_, at) => client.add(name(who), BigInt(at))),
      ),
    );
    const sums = await Promise.all(clients.map((client, who) => client.get(name(who))));
    clearInterval(cutting);
    assert.ok(cuts > 3, "connections were cut");

    assert.deepEqual(
      sums,
      clients.map(() => String((each * (each - 1)) / 2)),
    );
    assert.equal(answers.length, clients.length * each);
    await until(() => seen.length >= answers.length);
    assert.equal(seen.length, answers.length);
    assert.ok(seen.every(({ ordinal }, at) => at === 0 || ordinal > seen[at - 1]!.ordinal));
    const calls = seen.map((operation) => decode(operation.arguments) as [string, number]);
    for (const who of clients.keys()) {
      assert.deepEqual(
        calls.filter(([key]) => key === name(who)).map(([, at]) => at),
        Array.from({ length: each }, (_, at) => at),
      );
    }
  },
);

test("the same call of two clients with one key counts twice", { skip }, async () => {
  const key = Key.make();
  const clients = [new Table(connect(), address, key), new Table(connect(), address, key)];
  const answers = await Promise.all(
    clients.flatMap((client) => Array.from({ length: 100 }, () => client.add("same", 1n))),
  );
  assert.equal(new Set(answers).size, 200);
  assert.equal(await clients[0]!.get("same"), "200");
});

test("a replica shows what it has answered", { skip }, async () => {
  const [key, connection] = [
    Key.make(),
    new Connection(network.endpoints[0]!, {
      WebSocket: WebSocket as unknown as typeof globalThis.WebSocket,
    }),
  ];
  connections.push(connection);
  const table = new Table(connection, address, key);
  for (let made = 1; made <= 500; made++) {
    await table.add("shown", 1n);
    // Without `after`, so that the replica does not wait.
    const { answer } = await connection.call("smt_readObject", {
      object: address,
      method: 4,
      arguments: "816573686f776e",
    });
    assert.equal(decode(Buffer.from(answer, "hex")), String(made));
  }
});

test(
  "a confirmed read has what another client was told, and an entry has a proof",
  { skip },
  async () => {
    const [writer, reader] = [
      new Table(connect(), address, Key.make()),
      new Table(connect(), address),
    ];
    const end = async () =>
      BigInt(
        (
          await connections
            .at(-1)!
            .call("smt_getOperations", { object: address, from: String(2n ** 64n - 1n) })
        ).next,
      );
    await writer.add("confirmed", 1234567n);
    assert.equal(await reader.get("confirmed").confirmed(), "1234567");
    // Replicas are seldom behind here. That the read is confirmed shows in the log, which it moves
    // on.
    const before = await end();
    await reader.get("confirmed").confirmed();
    assert.ok((await end()) > before);

    // A proof has the value after 208 bytes of state. It is there with the next cut.
    const shown = async (key: string) =>
      Buffer.from((await reader.proofOf(key)).proof, "hex").subarray(208);
    while ((await shown("confirmed"))[0] === 0) await new Promise((wake) => setTimeout(wake, 50));
    assert.ok((await shown("confirmed")).includes("1234567"));
    assert.equal((await shown("never written"))[0], 0);
  },
);

test("a refusal uses the program's word", { skip }, async () => {
  const table = new Table(connect(), address, Key.make());
  await assert.rejects(
    table.add("", 1n),
    (error: SmtError) => error.kind === "bad_key" && !error.retryable,
  );
  assert.equal(await table.add("fine", 1n), 1n);
});

test("a watched answer follows the object while connections are cut", { skip }, async () => {
  const [writer, reader] = [
    new Table(connect(), address, Key.make()),
    new Table(connect(), address),
  ];
  const shown: number[] = [];
  const end = reader.get("watched").watch((value) => shown.push(Number(value)));
  for (let at = 1; at <= 100; at++) {
    if (at % 10 === 0) network.cut(at / 10);
    await writer.add("watched", 1n);
  }
  await until(() => shown.at(-1) === 100);
  assert.deepEqual(
    shown,
    [...new Set(shown)].sort((a, b) => a - b),
  );
  end();
});

test(
  "hundreds of watches share a connection, and those that have ended do not count",
  { skip },
  async () => {
    const table = new Table(connect(), address);
    await table.get("row");
    const heard: unknown[] = [];
    const mount = () =>
      Array.from({ length: 600 }, (_, row) =>
        table.get(`row ${row}`).watch(
          (value) => heard.push(value),
          (error) => heard.push(error),
        ),
      );
    // React's StrictMode runs each effect, its clean-up, and the effect again.
    mount().forEach((stop) => stop());
    const stops = mount();
    await until(() => heard.length >= 600);
    stops.forEach((stop) => stop());
    assert.deepEqual(heard, Array(600).fill(null));
  },
);
