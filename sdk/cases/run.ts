// Does the verbs of the common cases with the client for TypeScript: one for each line of stdin,
// with one line of stdout as its outcome. README.md lists the verbs. sdk/typescript/test/runner.ts
// starts this.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";
import { WebSocket } from "ws";
import { type Mixture, type Sample, Sampler } from "./Sampler.js";
import {
  type AccountStream,
  type Change,
  Connection,
  type FinalPayment,
  Key,
  newId,
  type ObjectEvent,
  type Operation,
  type Payment,
} from "./smt-client/index.js";
import {
  type PresenceSession,
  rows,
  type Settlement,
  type Signer,
  SmtError,
  type Stage,
  type Stream,
  Wallet,
} from "./smt-client/index.js";

interface Settings {
  endpoints: string[];
  genesis: string | null;
  secret: string;
  object: string;
  signer: "key" | "foreign" | "wrong";
  own_gas?: boolean;
}

/** Collects the values and errors of a stream from the moment it is made. */
class Follower<T> {
  readonly stop: () => void;
  readonly #waiting: (T | SmtError)[] = [];
  #wake = () => {};

  constructor(stream: Stream<T>) {
    const add = (item: T | SmtError) => {
      this.#waiting.push(item);
      this.#wake();
    };
    this.stop = stream.watch(add, add);
  }

  async next(): Promise<T> {
    if (this.#waiting.length === 0) await new Promise<void>((wake) => (this.#wake = wake));
    const item = this.#waiting.shift()!;
    if (item instanceof SmtError) throw item;
    return item;
  }
}

let settings: Settings;
let signer: Signer;
let connection: Connection;
let sampler: Sampler;
let wallet: Wallet;
let timeout: number | undefined;
let totals: Follower<number>;
let callers: Follower<[string, number]>;
let session: PresenceSession<string>;
let operations: Follower<Operation> | undefined;
let events: Follower<ObjectEvent<number>> | undefined;
let changes: AccountStream<Change>;
let nextChange: Promise<IteratorResult<Change, void>> | undefined;
let incoming: AsyncGenerator<FinalPayment & { cursor: string }>;

const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const together = <T>(length: number, work: (at: number) => Promise<T>) =>
  Promise.all(Array.from({ length }, (_, at) => work(at)));

const connect = (endpoints: string[]) =>
  new Connection(endpoints, { genesis: settings.genesis ?? undefined, WebSocket });

function signerOf({ secret, signer }: Settings): Signer {
  const key = Key.import(secret);
  return signer === "key"
    ? key
    : {
        publicKey: key.publicKey,
        sign: async (id) => (signer === "wrong" ? new Uint8Array(64) : key.sign(id)),
      };
}

const verified = (payment: FinalPayment) => ({
  id: payment.id,
  request_id: payment.requestId ?? null,
  payer: payment.payer,
  payee: payment.payee,
  amount: payment.amount,
  memo: payment.memoText,
  seq: payment.seq,
  answer: payment.answer ? hex(payment.answer) : null,
  refusal: payment.refusal?.kind ?? null,
});
const made = (payment: Payment) => ({
  ...verified(payment),
  receipt: payment.receipt,
  replayed: payment.replayed,
});
const settled = ({ id, requestId, seq, state }: Settlement) => ({
  id,
  request_id: requestId,
  seq,
  state,
});

const pay = (
  wallet: Wallet,
  payee: string,
  amount: number,
  memo: string,
  wait: Stage | null,
  id: string | null,
) =>
  wallet
    .pay(payee, BigInt(amount), { memo, wait: wait ?? undefined, id: id ?? undefined, timeout })
    .then(made);

type Line = [payee: string, amount: number, memo: string, id: string];
const payouts = (lines: Line[]) =>
  lines.map(([payee, amount, memo, id]) => ({ payee, amount: BigInt(amount), memo, id }));

const verbs: Record<string, (...values: any[]) => unknown> = {
  connect: (given: Settings) => {
    connection?.close();
    settings = given;
    signer = signerOf(settings);
    connection = connect(settings.endpoints);
    sampler = new Sampler(connection, settings.object, signer, { ownGas: settings.own_gas });
    wallet = new Wallet(connection, signer);
  },
  timeout: (ms) => void (timeout = ms ?? undefined),
  close: () => connection?.close(),
  address: (secret) => Key.import(secret).address("smtdev"),
  "new id": newId,
  "new id near": (address) => connection.newId(address),

  echo: async (address) => {
    const sample: Sample = {
      unsigned: [255, 65535, 2 ** 32 - 1, 2n ** 64n - 1n],
      signed: [-128, -32768, -(2 ** 31), -(2n ** 63n)],
      floats: [1, Infinity],
      text: "\ufeffü🍵",
      address,
      colours: ["Green", null],
      isSet: true,
    };
    return isDeepStrictEqual(await sampler.echo(sample), sample);
  },
  mix: async () => {
    const mixture: Mixture = {
      wide: [1n, 2n ** 128n - 1n, -(2n ** 64n), -(2n ** 127n)],
      single: 1.5,
      letter: "🍵",
      blobs: { first: Uint8Array.of(200), second: Uint8Array.of(1, 2) },
      lists: { first: [3, 4], second: [[1, -1]] },
      colours: new Set(["Red", "Green"]),
      scores: new Map([["a", 5n]]),
      byRecord: new Map([[{ first: 1, second: true }, 2]]),
      changes: [null, [null], [7]],
      steps: [
        { tag: "Pass" },
        { tag: "Play", value: { card: 9, faceUp: true } },
        { tag: "Paint", value: "Green" },
        { tag: "Move", value: [1, -1] },
      ],
    };
    return isDeepStrictEqual(await sampler.mix(mixture), mixture);
  },
  "return steps": async () => (await sampler.steps(await sampler.steps([]))).length,
  note: (text, times) => sampler.note(text.repeat(times)).then(({ text, likes }) => [text, likes]),
  total: () => sampler.total({ timeout }),
  "confirmed total": () => sampler.total().confirmed(),
  add: (by, id) => sampler.add(by, { id: id ?? undefined, timeout }),
  "add without key": () => new Sampler(connection, settings.object).add(1),
  "add together": async (count) => {
    const other = connect([...settings.endpoints].reverse());
    const adding = together(count, (at) =>
      new Sampler(at % 2 ? other : connection, settings.object, signer).add(1),
    );
    return (await adding.finally(other.close)).sort((a, b) => a - b);
  },
  refuse: (word, id) => sampler.refuse(word, { id: id ?? undefined, timeout }),
  ring: (name, times) => sampler.ring(name, times),
  paid: (memo) => sampler.paid(memo),
  proof: async (key) => (await sampler.proofOf(key)).proof,
  publish: async (path) =>
    connection.create(await connection.publish(readFileSync(path), signer), signer),
  "publish near": async (path, near) =>
    connection.create(await connection.publish(readFileSync(path), signer), signer, { near }),
  "hand over": (object, owner) => connection.handOver(object, owner, signer),

  "simulate add": async (by) => {
    const { answer, error, fuel, gas, price } = await sampler.simulate("add", by);
    return {
      outcome: error ? error.kind : (answer satisfies number),
      has_cost: fuel * gas * price > 0n,
    };
  },
  gas: async (address) => {
    const { sponsor, balance, memberRate, guestsRate } = await connection.gas(address);
    return { sponsor, balance, member_rate: memberRate, guests_rate: guestsRate };
  },
  "buy gas": async (holder, amount, near) =>
    void (await wallet.buyGas(holder, BigInt(amount), { near: near ?? undefined })),
  "buy storage": async (holder, amount) => void (await wallet.buyStorage(holder, BigInt(amount))),
  "give gas": (object, gas) => connection.giveGas(object, BigInt(gas), signer),

  create: async (path, total) =>
    (
      await Sampler.create(
        connection,
        await connection.publish(readFileSync(path), signer),
        signer,
        total,
      )
    ).objectAddress,
  me: () => sampler.me(),
  "me as": (secret) =>
    new Sampler(connection, settings.object, secret ? Key.import(secret) : undefined).me(),
  "watch me": () => void (callers = new Follower(sampler.me())),
  "watched me": () => callers.next(),
  fill: (count) => sampler.fill(count),
  rows: async (size) => {
    const values = [];
    for await (const { value } of rows(sampler.numbers, { size })) values.push(value);
    return values;
  },
  join: async (text, times) => void (session = await sampler.online.join(text.repeat(times))),
  update: (text, times) => session.update(text.repeat(times)),
  leave: () => session.leave(),
  statuses: () => sampler.statuses().confirmed(),

  watch: () => void (totals = new Follower(sampler.total())),
  watched: () => totals.next(),
  "watch many": async (count) => {
    const all = Array.from({ length: count }, (_, at) => new Follower(sampler.note(String(at))));
    const first = await Promise.all(all.map((one) => one.next())).finally(() =>
      all.forEach((one) => one.stop()),
    );
    return first.filter(({ text }, at) => text === String(at)).length;
  },
  follow: (from) => {
    operations?.stop();
    operations = new Follower(sampler.operations(from === null ? undefined : BigInt(from)));
  },
  operation: async () => {
    const { answer, error, events, log, origin, amount, sent, gas } = await operations!.next();
    return {
      outcome: error?.kind ?? hex(answer!),
      events: events.map(({ name }) => name),
      log,
      origin,
      amount,
      sent: sent.length,
      has_gas: Boolean(gas),
    };
  },
  events: (from) => {
    events?.stop();
    events = new Follower(sampler.onAdded(from === null ? undefined : BigInt(from)));
  },
  event: () => events!.next(),

  faucet: (amount) => wallet.faucet(BigInt(amount)),
  payable: () => wallet.payable(),
  balance: () => wallet.balance(),
  pay: (payee, amount, memo, wait, id) => pay(wallet, payee, amount, memo, wait, id),
  cancel: (id) => wallet.cancel(id, { timeout }).then(settled),
  revoke: (id) => wallet.revoke(id, { timeout }).then(settled),
  "pay many": async (lines) =>
    (await wallet.payMany(payouts(lines), { timeout })).map(({ payment, error }) =>
      error ? { fails: error.kind, final: error.final } : made(payment),
    ),
  "time many": async (lines) => {
    const [many, start] = [payouts(lines), performance.now()];
    for (const { error } of await wallet.payMany(many)) if (error) throw error;
    return performance.now() - start;
  },
  "time each": async (lines) => {
    const [many, start] = [payouts(lines), performance.now()];
    for (const { payee, amount, ...options } of many) await wallet.pay(payee, amount, options);
    return performance.now() - start;
  },
  buy: (item, amount, id) =>
    sampler.buy(BigInt(item), {
      pay: amount === null ? undefined : BigInt(amount),
      id: id ?? undefined,
      timeout,
    }),
  "pay out": (payee, amount) => sampler.payOut(payee, BigInt(amount)),
  "pay out and wait": (payee, amount) =>
    sampler.payOut(payee, BigInt(amount), { waitForMessages: true, timeout }),
  "pay together": (count, payee, amount, memo, id) =>
    together(count, () => {
      // Wallets on one connection would share a queue, and so would not compete.
      const own = connect(settings.endpoints);
      return pay(new Wallet(own, signer), payee, amount, memo, "final", id).finally(own.close);
    }),
  history: async () => {
    const ids = [];
    for await (const { id } of wallet.history()) ids.push(id);
    return ids;
  },
  incoming: (address, after) =>
    void (incoming = connection.incoming(address, { after: after ?? undefined })),
  received: async () => {
    const payment = (await incoming.next()).value!;
    return { ...verified(payment), receipt: payment.receipt, cursor: payment.cursor };
  },
  changes: (address, after) => {
    [changes, nextChange] = [connection.changes(address, { after }), undefined];
  },
  changed: async () => {
    const waiting = nextChange ?? changes.next();
    nextChange = undefined;
    const { kind, amount, payment, time, cursor } = (await waiting).value!;
    return {
      kind,
      amount,
      id: payment.id,
      receipt: payment.receipt,
      cursor,
      is_recent: Date.now() - +time < 3_600_000,
    };
  },
  idle: async () => {
    nextChange ??= changes.next();
    const waited = new Promise((resolve) => setTimeout(resolve, 2000));
    if (await Promise.race([nextChange, waited])) throw new Error("the account is not idle");
    return changes.cursor ?? null;
  },
  "newest cursor": (address) => connection.newestCursor(address),
  "verify receipt": async (receipt) => verified(await connection.verifyReceipt(receipt)),
};

async function outcomeOf([verb, ...values]: [string, ...unknown[]]): Promise<object> {
  try {
    return { gives: (await verbs[verb]!(...values)) ?? null };
  } catch (error) {
    if (!(error instanceof SmtError)) throw error;
    return {
      fails: error.kind,
      message: error.message,
      final: error.final,
      retryable: error.retryable,
      refused: error.refused,
      details: error.details,
    };
  }
}

for await (const line of createInterface(process.stdin)) {
  console.log(
    JSON.stringify(await outcomeOf(JSON.parse(line)), (_, part) =>
      typeof part === "bigint" ? Number(part) : part,
    ),
  );
}
verbs.close!();
