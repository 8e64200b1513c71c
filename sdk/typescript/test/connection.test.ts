// The connection and its calls against endpoints that fail, lie or stay silent.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import { WebSocket, WebSocketServer } from "ws";
import {
  addressBytes,
  addressText,
  Connection,
  type ConnectionOptions,
  Key,
  SharedObject,
} from "../src/index.js";
import { type Signer, type SmtError, t, type WaitOptions } from "../src/index.js";
import { sleep } from "../src/wait.js";
import { genesisOf, inParts } from "./genesis.js";
import { Counter, genesis, nodeInfo, refuse, serve } from "./stand-in.js";

const TABLE = "smtdev1rhz7wmqew6laj2e2q8euvs8vszjg9282ker2egyh69njjwg5n7uqfvw94p";
const REGISTRY = "smtdev1q4nluaet9gtf8rrajfd92p4ncmafsqvg6n27jmrnsfk6t2hefsusue7w0g";
const OTHER_GENESIS = "01".repeat(32);
const key = Key.import("01".repeat(32));

/** Overwrites the bytes that follow the mark and the version of a genesis file. */
const overwritten = (file: string, hex: string) =>
  file.slice(0, 10) + hex + file.slice(10 + hex.length);

class Client extends SharedObject {
  add(by: number, options?: WaitOptions) {
    return this.change(2, t.tuple(t.u32), [by], t.u32, options);
  }

  total(options?: WaitOptions) {
    return this.ask(1, t.tuple(), [], t.u32, options);
  }
}

type Answers = Parameters<typeof serve>[0];

function connect(
  context: TestContext,
  urls: string[],
  options: ConnectionOptions = {},
  signer: Signer = key,
) {
  const connection = new Connection(urls, { WebSocket, ...options });
  context.after(() => connection.close());
  return { connection, client: new Client(connection, TABLE, signer) };
}

/**
 * An endpoint in front of a counter. It answers the methods in `lies` otherwise. `sent` has the
 * operations that it was sent.
 */
async function endpoint(
  context: TestContext,
  lies: Record<string, Answers> = {},
  counter = new Counter(),
) {
  const sent: string[] = [];
  const server = await serve((method, params, ...rest) => {
    if (method === "smt_submitOperation") sent.push(params.operation);
    return (lies[method] ?? counter.answer)(method, params, ...rest);
  });
  context.after(() => server.close());
  return { ...server, sent, counter };
}

const silence = () => new Promise(() => {});

test("whatever an endpoint sends, the next one is tried", async (context) => {
  const honest = await endpoint(context);
  const reply = (body: object) => (id: number) => JSON.stringify({ id, ...body });
  const nonsense = [
    ...[
      "Bad Gateway",
      "null",
      "[]",
      "7",
      '{"id": "x"}',
      '{"id": 999, "result": {}}',
      '{"params": null}',
    ].map((text) => () => text),
    () => Buffer.of(255, 0),
    ...[
      {},
      { result: null },
      { result: {} },
      { result: { answer: "0", ordinal: "1" } },
      { result: { answer: "05", ordinal: "x" } },
    ].map(reply),
    ...[{ error: null }, { error: "x" }, { error: { message: {}, data: { kind: 7 } } }].map(reply),
  ];
  const attempts = nonsense.flatMap((lie) =>
    [true, false].map(async (greets) => {
      const broken = new WebSocketServer({ host: "127.0.0.1", port: 0 }).on(
        "connection",
        (socket) =>
          socket.on("message", (text) => {
            const { id, method } = JSON.parse(String(text));
            socket.send(
              greets && method === "smt_nodeInfo"
                ? JSON.stringify({ id, result: nodeInfo() })
                : lie(id),
            );
          }),
      );
      context.after(() => broken.close());
      await once(broken, "listening");
      const { client } = connect(context, [
        `ws://127.0.0.1:${(broken.address() as { port: number }).port}`,
        honest.url,
      ]);
      assert.equal(await client.total(), 0);
    }),
  );
  await Promise.all(attempts);
});

test("a genesis file that comes in parts is verified like a whole one", async (context) => {
  const sending = (part: string) =>
    endpoint(context, {
      smt_getGenesis: () => ({
        ...genesis,
        file: undefined,
        file_bytes: genesis.file.length / 2,
        part,
      }),
    });
  const network = async (part: string) =>
    connect(context, [(await sending(part)).url], { genesis: genesis.hash }).connection.network();
  assert.equal((await network(genesis.file)).hash, genesis.hash);
  for (const part of [genesis.file.slice(2), overwritten(genesis.file, "ff")])
    await assert.rejects(network(part), { kind: "wrong_network" });
});

test("a long genesis file is continued after a lost connection, without another endpoint's parts", async (context) => {
  const large = genesisOf({ level: 7 });
  /** Each of its connections breaks after one part. */
  const flaky = async (file: string, partsMax: number) => {
    const [offsets, used] = [[] as number[], new Set<unknown>()];
    const smt_getGenesis: Answers = (_, { offset }, __, socket) => {
      if (offset === undefined) return inParts(large);
      if (used.has(socket) || offsets.length === partsMax) return socket.terminate();
      used.add(socket);
      offsets.push(offset);
      return inParts({ ...large, file }, offset);
    };
    return {
      offsets,
      ...(await endpoint(context, {
        smt_getGenesis,
        smt_nodeInfo: () => ({ ...nodeInfo(), genesis_hash: large.hash }),
      })),
    };
  };
  const [liar, honest] = [
    await flaky(overwritten(large.file, "ff"), 1),
    await flaky(large.file, Infinity),
  ];
  assert.equal(
    (await connect(context, [liar.url, honest.url], { genesis: large.hash }).connection.network())
      .level,
    7,
  );
  assert.deepEqual([liar.offsets, honest.offsets], [[0], [0, 2 ** 20]]);
});

test("an endpoint of another network is left, and nothing is signed for it", async (context) => {
  const named = await endpoint(context, {
    smt_nodeInfo: () => ({ ...nodeInfo(), genesis_hash: OTHER_GENESIS }),
  });
  const forged = await endpoint(context, {
    smt_getGenesis: () => ({ ...genesis, file: overwritten(genesis.file, "ff") }),
  });
  const honest = await endpoint(context);
  const options = { genesis: genesis.hash };
  assert.equal(
    await connect(context, [named.url, forged.url, honest.url], options).client.add(1),
    1,
  );
  for (const urls of [[named.url], [forged.url], [named.url, forged.url]]) {
    await assert.rejects(connect(context, urls, options).client.add(1), { kind: "wrong_network" });
  }
  const elsewhere = new Client(
    connect(context, [honest.url]).connection,
    addressText(addressBytes(TABLE), "smt"),
    key,
  );
  await assert.rejects(elsewhere.add(1), { kind: "bad_address" });
  assert.deepEqual(
    [named, forged, honest].map(({ sent }) => sent.length),
    [0, 0, 1],
  );
});

test("an endpoint with a later API is skipped", async (context) => {
  const stating = (api_version: string) =>
    endpoint(context, { smt_nodeInfo: () => ({ ...nodeInfo(), api_version }) });
  const [later, current] = [await stating("2.0.0"), await stating("1.9.0")];
  await assert.rejects(
    connect(context, [later.url]).client.add(1, { timeout: 2000 }),
    /API version 2.*newer release/,
  );
  assert.equal(await connect(context, [later.url, current.url]).client.add(1), 1);
  assert.deepEqual(later.sent, []);
});

test("without a genesis, a network of value can be read but not changed", async (context) => {
  // The purpose follows the network's number.
  const server = await endpoint(context, {
    smt_getGenesis: () => ({ ...genesis, file: overwritten(genesis.file, "0700000000") }),
  });
  const { client } = connect(context, [server.url]);
  assert.equal(await client.total(), 0);
  await assert.rejects(client.add(1), { kind: "no_genesis" });
  assert.deepEqual(server.sent, []);
});

test("an error tells whether the call was signed", async (context) => {
  const ends: Record<string, (connection: Connection) => WaitOptions> = {
    timeout: () => ({ timeout: 1500 }),
    aborted: () => ({ signal: AbortSignal.timeout(1500) }),
    closed: (connection) => (setTimeout(() => connection.close(), 1500), {}),
  };
  await connect(context, [(await endpoint(context)).url]).connection.network();
  await Promise.all(
    Object.entries(ends).flatMap(([kind, end]) =>
      ["smt_getGenesis", "signer", "smt_submitOperation"].map(async (silent) => {
        const server = await endpoint(context, { [silent]: silence });
        const { connection, client } = connect(
          context,
          [server.url],
          {},
          silent === "signer" ? { publicKey: key.publicKey, sign: silence as any } : key,
        );
        const isSigned = silent === "smt_submitOperation";
        await assert.rejects(client.add(1, end(connection)), {
          kind: isSigned ? "outcome_unknown" : kind,
        });
        assert.equal(server.sent.length, Number(isSigned));
      }),
    ),
  );
  await assert.rejects(connect(context, ["ws://127.0.0.1:1"]).client.total({ timeout: 50 }), {
    kind: "unreachable",
  });
});

test("a refusal is never taken for the node's or the client's error of the same word", async (context) => {
  for (const refusal of [
    "timeout",
    "closed",
    "seq_conflict",
    "outcome_unknown",
    "bad_reply",
    "wrong_network",
  ]) {
    const server = await endpoint(context, {
      smt_submitOperation: () =>
        Promise.reject(refuse("refused", false, { refusal, ordinal: "1" })),
    });
    await assert.rejects(connect(context, [server.url]).client.add(1), {
      kind: refusal,
      refused: true,
      retryable: false,
    });
    assert.equal(server.sent.length, 1);
  }
});

test("a foreign signer keeps the order of calls, and its wrong signature is not sent", async (context) => {
  const server = await endpoint(context);
  let signatures = 0;
  const slow: Signer = {
    publicKey: key.publicKey,
    sign: (id) => sleep(signatures++ === 0 ? 30 : 0).then(() => key.sign(id)),
  };
  const { connection, client } = connect(context, [server.url], {}, slow);
  const wrong = (signature: unknown) =>
    new Client(connection, TABLE, {
      publicKey: key.publicKey,
      sign: () => signature as Uint8Array,
    });
  const outcomes = [client, wrong(new Uint8Array(64)), wrong("x"), client].map((one) =>
    one.add(1).catch((error) => error.kind),
  );
  assert.deepEqual(await Promise.all(outcomes), [1, "bad_signature", "bad_signature", 2]);
  assert.equal(server.sent.length, 2);
});

test("an endpoint cannot have another object called as the registry", async (context) => {
  const server = await endpoint(context, {
    smt_nodeInfo: () => ({ ...nodeInfo(), registry: TABLE }),
    smt_submitOperation: () => Promise.reject(refuse("no_gas")),
  });
  await assert.rejects(connect(context, [server.url]).connection.create("00".repeat(32), key), {
    kind: "no_gas",
    message: /wallet\.buyGas/,
  });
  assert.equal(
    addressText(Buffer.from(server.sent[0]!, "hex").subarray(4, 36), "smtdev"),
    REGISTRY,
  );
});

test("the object pays, unless the client offers its own gas or calls the registry", async (context) => {
  const server = await endpoint(context);
  const { connection, client } = connect(context, [server.url]);
  for (const caller of [
    client,
    new Client(connection, TABLE, key, { ownGas: true }),
    new Client(connection, REGISTRY, key),
  ])
    await caller.add(1);
  assert.deepEqual(
    server.sent.map((operation) => Buffer.from(operation, "hex")[100]),
    [0, 1, 1],
  );
});

test("on a network with prices, calls wait unsigned until a result shows that the caller is no guest", async (context) => {
  /** How many calls were in flight as each one arrived. The call with 13 fails its trial. */
  const inFlight = async (
    hasPrices: boolean,
    guest: true | undefined,
    ownGas: boolean,
    amounts: number[],
  ) => {
    const [network, counter, counts] = [genesisOf({ hasPrices }), new Counter(), [] as number[]];
    let count = 0;
    const submit: Answers = async (method, params, ...rest) => {
      counts.push(++count);
      await sleep(200);
      count--;
      if (params.operation.slice(0, -128).endsWith("0d"))
        throw refuse("refused", false, { refusal: "unlucky", tried: "true" });
      return { ...((await counter.answer(method, params, ...rest)) as object), guest };
    };
    const identity = {
      smt_nodeInfo: () => ({ ...nodeInfo(), genesis_hash: network.hash }),
      smt_getGenesis: () => network,
    };
    const { connection } = connect(context, [
      (await endpoint(context, { ...identity, smt_submitOperation: submit })).url,
    ]);
    const client = new Client(connection, TABLE, key, { ownGas });
    return {
      counts,
      answers: await Promise.all(
        amounts.map((by) => client.add(by).catch((error: SmtError) => error.kind)),
      ),
    };
  };
  assert.deepEqual(await inFlight(true, true, false, [1, 13, 2, 3]), {
    counts: [1, 1, 1, 1],
    answers: [1, "unlucky", 3, 6],
  });
  assert.deepEqual(await inFlight(true, undefined, false, [1, 2, 3]), {
    counts: [1, 1, 2],
    answers: [1, 3, 6],
  });
  assert.deepEqual((await inFlight(true, undefined, true, [1, 2, 3])).counts, [1, 2, 3]);
  assert.deepEqual((await inFlight(false, undefined, false, [1, 2, 3])).counts, [1, 2, 3]);
});

test("a simulation signs no call, whatever it is given", async (context) => {
  const server = await endpoint(context, {
    smt_simulate: () => ({ answer: "05", fuel: "1", gas: "2" }),
  });
  const client = new Client(connect(context, [server.url]).connection, TABLE);
  assert.deepEqual(await client.simulate("add", 5), { answer: 5, fuel: 1n, gas: 2n, price: 0n });
  for (const name of ["total", "change", "constructor", "absent"])
    await assert.rejects(client.simulate(name as "add", 5), { kind: "invalid_value" });
  await assert.rejects(client.simulate("add", 5, { pay: 1n } as WaitOptions), {
    kind: "invalid_value",
  });
  assert.deepEqual(server.sent, []);
});

test("watches fail as closed, whether they begin before or after", async (context) => {
  const { connection, client } = connect(context, [(await endpoint(context)).url]);
  const heard: string[] = [];
  const streams = () => [
    client.total(),
    client.operations(),
    client.operations(0n),
    client.events("added", t.u32),
  ];
  const watch = () =>
    streams().map((stream) =>
      stream.watch(
        () => {},
        (error) => heard.push(error.kind),
      ),
    );
  watch();
  await client.total();
  connection.close();
  watch();
  watch().forEach((stop) => stop());
  for (const stream of streams()) await assert.rejects(stream.values().next(), { kind: "closed" });
  await assert.rejects(client.total(), { kind: "closed" });
  await assert.rejects(client.add(1), { kind: "closed" });
  assert.deepEqual(heard, Array(8).fill("closed"));
});

test("a typed stream has only its object's events, and a slow loop misses none", async (context) => {
  const record = (ordinal: number) => ({
    id: "00",
    ordinal: String(ordinal),
    origin: "signed",
    caller: TABLE,
    seq: "0",
    method: 2,
    arguments: "80",
    time_us: "0",
    answer: "f6",
    events: [
      { object: key.address("smtdev"), name: "added", value: "00" },
      { object: TABLE, name: "other", value: "ff" },
      ...["01", ordinal === 1500 ? "f6" : "02"].map((value) => ({
        object: TABLE,
        name: "added",
        value,
      })),
    ],
  });
  let starts = 0;
  const server = await endpoint(context, {
    smt_subscribe: (_, { from }, notify) => {
      if (starts++ === 0) notify({ ...record(0), events: "malformed" });
      for (let ordinal = Number(from); ordinal <= 1500; ordinal++) notify(record(ordinal));
    },
  });
  const { client } = connect(context, [server.url]);
  const seen: string[] = [];
  const follow = async () => {
    for await (const { ordinal, value } of client.events("added", t.u32, 0n))
      if (seen.push(`${ordinal} ${value}`) === 1) await sleep(500);
  };
  await assert.rejects(follow, { kind: "unexpected_answer", details: { ordinal: "1500" } });
  assert.deepEqual(
    seen,
    Array.from({ length: 3001 }, (_, at) => `${at >> 1} ${1 + (at % 2)}`),
  );
  await assert.rejects(client.events("added", t.u32, 2000n).values({ timeout: 20 }).next(), {
    kind: "timeout",
  });
});

test("the library's objects work behind proxies, and an answer has the methods of a promise", async (context) => {
  const reactive = <T>(value: T): T =>
    Object.prototype.toString.call(value) === "[object Object]"
      ? (new Proxy(value as object, { get: (...got) => reactive(Reflect.get(...got)) }) as T)
      : value;
  const state = reactive({ ...connect(context, [(await endpoint(context)).url]), key });
  const client = reactive(new Client(state.connection, TABLE, state.key));
  assert.deepEqual(
    [
      await client.add(2),
      await state.client.add(3),
      state.connection.endpoints,
      state.key.export(),
    ],
    [2, 5, 1, key.export()],
  );
  assert.deepEqual(
    [await client.total().catch(() => 0), await client.total().finally(() => {})],
    [5, 5],
  );
});

test("a secret in the wrong place is not repeated", () => {
  const secret = "ab".repeat(32);
  const mistakes = [
    () => addressBytes(secret),
    () => Key.import(`${secret} `),
    () => new Connection(secret, { WebSocket }),
    () => new Connection("ws://127.0.0.1:1", { WebSocket, genesis: `${secret}\n` }),
    () => t.address.write([secret] as any, ""),
    () => t.u64.write(secret as any, ""),
  ];
  for (const mistake of mistakes)
    assert.throws(
      mistake,
      (error: SmtError) => error.name === "SmtError" && !inspect(error).includes("abab"),
    );
  assert.doesNotMatch(
    inspect(Key.import(secret), { showHidden: true }) + JSON.stringify(Key.import(secret)),
    /abab|171\W+171/,
  );
});

test("a URL's password is sent, by Node's own WebSocket too", async (t) => {
  for (const options of ["{}", "await import('ws')"]) {
    const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
    await once(server, "listening");
    const url = `ws://test:123%C2%A3@127.0.0.1:${(server.address() as { port: number }).port}`;
    const code = `import { Connection } from "./dist/smt-client.js";
      new Connection("${url}", { WebSocket: (${options}).WebSocket });`;
    const flags = ["--input-type=module", "--eval", code];
    const child = spawn(process.execPath, flags, { env: {} });
    t.after(() => (child.kill(), server.close()));
    const [, request] = await once(server, "connection", { signal: AbortSignal.timeout(60_000) });
    assert.equal(request.headers.authorization, "Basic dGVzdDoxMjPCow==");
  }
});
