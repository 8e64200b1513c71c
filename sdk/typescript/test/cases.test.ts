// All three clients run the cases of sdk/cases at the same time, each with a key and an object of
// its own in one network of three shards. They reach it through an endpoint with TLS that the cases
// steer. sdk/cases/README.md explains the steps.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { shardOf } from "../src/committee.js";
import { addressBytes, addressText, Key, newId, verifyGenesis } from "../src/index.js";
import { readReceipt } from "../src/receipt.js";
import { idAt, idTimeMs } from "../src/request.js";
import { command, EXAMPLES, launch, publish, skip, skipCompiler, skipPython } from "./dev.js";
import {
  ask,
  type Call,
  Endpoint,
  type Line,
  readOperation,
  readPayment,
  reply as replyOf,
  type Reply,
} from "./endpoint.js";
import { forge, type FORGERIES, isSubmission, loot, type Loot, plans } from "./lies.js";
import { type Language, LANGUAGES, type Outcome, prepare, Runner, type Step } from "./runner.js";
import { refuse } from "./stand-in.js";

const FOLDER = resolve("out/cases");
const MODULE = `${FOLDER}/counter.wasm`;
const SAMPLER = `${FOLDER}/sampler.wasm`;
const ARCHIVE = `${FOLDER}/archive`;
const SOON_MS = 30_000;
/** The address of an object that does not exist. */
const NOWHERE = addressText(new Uint8Array(32).fill(255, 16), "smtdev");
const FAMILY_TRITS = 9;
/** Keys and request ids that all languages use. */
const SHARED = { common: keyApart(NOWHERE), shop: keyApart(NOWHERE), shared: namedIds() };
/** How far the time of a fresh id may be from now. */
const FRESH_MS = 20_000;

/**
 * What happens to the next definite reply to the method `on`, or to the next notification of the
 * topic `on`. `smt_submitTransaction` also stands for its plural.
 */
interface Fault {
  on: string;
  /** The connection ends instead. */
  cut?: boolean;
  /** The client's process is killed instead, and started again. */
  kill?: boolean;
  /** The network is killed instead, once all clients are so far, and started again. */
  restart?: boolean;
  /**
   * The node does not get the call, and the client gets an empty result or the error of `refuse`.
   */
  swallow?: boolean;
  /** It swallows every such call, until `end faults`. */
  lasts?: boolean;
  /** This error comes instead. */
  refuse?: string;
  retryable?: boolean;
  /** Of that error, if the call is swallowed. */
  details?: object;
  /** These fields change. Null removes one. */
  change?: object;
  /** The verdict is forged in this way. */
  forge?: keyof typeof FORGERIES;
}

interface Expectation extends Omit<Outcome, "fails"> {
  do: Step;
  /** One kind of error, or any of several, where null stands for success. */
  fails?: string | (string | null)[];
  soon?: boolean;
  within?: number;
  as?: string;
}

const running = new Set<Language>();
const meetings = new Map<string, Set<Language>>();
let network: Awaited<ReturnType<typeof launch>>;
let restarts = 0;

const boot = async (...flags: string[]) =>
  (network = await launch(
    "--shards",
    "3",
    "--state",
    `${FOLDER}/state`,
    "--archive",
    ARCHIVE,
    ...flags,
  ));

/** Whether all clients have come to this place. */
function meet(language: Language, place: string): boolean {
  meetings.set(place, (meetings.get(place) ?? new Set<Language>()).add(language));
  return [...running].every((other) => meetings.get(place)!.has(other));
}

async function restart(language: Language) {
  const place = `restart ${restarts}`;
  while (!meet(language, place)) await sleep(20);
  if (place !== `restart ${restarts}`) return;
  restarts++;
  network.node.kill("SIGKILL");
  await once(network.node, "exit");
  await boot();
}

function change(value: any, changes: object) {
  for (const [name, to] of Object.entries(changes)) {
    if (to === null) delete value[name];
    else if (typeof to === "object" && name in value) change(value[name], to);
    else value[name] = to;
  }
}

/** Whether `found` is `wanted`, where a record may have more fields than those wanted. */
function fits(found: any, wanted: any): boolean {
  if (typeof wanted !== "object" || wanted === null) return found === wanted;
  if (
    typeof found !== "object" ||
    found === null ||
    (Array.isArray(wanted) && found.length !== wanted.length)
  )
    return false;
  return Object.keys(wanted).every((name) => fits(found[name], wanted[name]));
}

/** A new key in another shard than this address. */
function keyApart(object: string): { secret: string; address: string } {
  const key = Key.make();
  const address = key.address("smtdev");
  return shardOf(addressBytes(address), 1) === shardOf(addressBytes(object), 1)
    ? keyApart(object)
    : { secret: key.export(), address };
}

/** A record whose every field is a request id, which is made when it is first read. */
function namedIds(): Record<string, string> {
  const ids: Record<string, string> = {};
  return new Proxy(ids, { get: (_, name: string) => (ids[name] ??= newId()) });
}

/** One client on its way through the cases. */
class Client {
  readonly endpoint = new Endpoint(() => network.urls, { tls: true });
  readonly faults: Fault[] = [];
  readonly #values: Record<string, any>;
  readonly #plans: ReturnType<typeof plans>;
  readonly #key = Key.make();
  readonly #closed = new Set<string>();
  runner: Runner;
  /** A second process with the same key. */
  #elsewhere?: Runner;
  #plan: keyof ReturnType<typeof plans> = "honest";
  #settings = {};
  #signed = 0;
  #logins = 0;
  /** The number of requests by method. */
  readonly #requests = new Map<string, number>();
  readonly #wills = new Map<Line, number>();
  /** The sockets that the verb `stall` has affected, and how. */
  readonly #stalls = new Map<
    Line,
    "hung" | "cut off" | "swallowing" | "busy" | "misleading" | "forgetful"
  >();
  /** The parameters of each submission that a plan has withheld, as JSON, with its method. */
  readonly #withheld = new Map<string, string>();
  #verdict = "";
  #delayMs = 0;
  /** The subscriptions of each socket. They end with it, as when a client leaves a slow endpoint. */
  readonly #subscriptions = new Map<Line, number>();
  #read = { arguments: "", after: "", read: "" };
  #changed = Infinity;

  constructor(
    readonly language: Language,
    object: string,
    genesis: string,
    loot: Loot,
  ) {
    const self = this.#key.address("smtdev");
    const payee = keyApart(self).address;
    this.#values = {
      object,
      genesis,
      self,
      payee,
      buyer: keyApart(object),
      nowhere: NOWHERE,
      module: MODULE,
      sampler: SAMPLER,
      loot,
    };
    Object.assign(this.#values, {
      ids: namedIds(),
      own: SHARED.shared[language],
      devices: keyApart(object),
      spender: keyApart(object),
      employer: keyApart(object),
      ...SHARED,
    });
    this.#plans = plans(loot);
    this.runner = new Runner(language, `${FOLDER}/${language}`);
    this.endpoint.answer = (call) => this.#answer(call);
    this.endpoint.notify = (params) => this.#notify(params);
  }

  async check(step: Expectation) {
    const { do: action, soon, within, as, fails, ...wanted } = this.#fill(step) as Expectation;
    for (const end = Date.now() + SOON_MS; ; await sleep(50)) {
      const began = Date.now();
      const found = await this.#do(action);
      const ms = Date.now() - began;
      assert.ok(ms < (within ?? Infinity), `${JSON.stringify(step)} has taken ${ms} ms`);
      if (as) this.#values[as] = found.fails ? found.details : found.gives;
      if ([fails ?? null].flat().includes(found.fails ?? null) && fits(found, wanted)) return;
      assert.ok(
        soon && Date.now() < end,
        `${JSON.stringify(step)} has the outcome ${JSON.stringify(found).slice(0, 2000)}`,
      );
    }
  }

  /** Replaces each text like `$first.id` by that value. */
  #fill(step: Expectation): unknown {
    const lookUp = (path: string) =>
      path
        .split(".")
        .reduce((value, name) => value[name] ?? assert.fail(`there is no $${path}`), this.#values);
    return JSON.parse(JSON.stringify(step), (_, value) =>
      typeof value === "string" && value.startsWith("$") ? lookUp(value.slice(1)) : value,
    );
  }

  async #do([verb, ...values]: Step): Promise<Outcome> {
    const own = this.#verbs[verb];
    if (own) return { gives: await own(...values) };
    const outcome = await this.runner.do(verb, ...values);
    if (outcome.fails === "killed") await this.#revive();
    return outcome;
  }

  readonly #verbs: Record<string, (...values: any[]) => unknown> = {
    connect: async ({ replicas, ...changes } = {}) => {
      // One that is dead, and one of each shard.
      const endpoints = replicas?.map((at: number) => this.endpoint.url(at)) ?? [
        "ws://127.0.0.1:1",
        ...[1, 5, 6].map((at) => this.endpoint.url(at)),
      ];
      const { genesis, object } = this.#values;
      this.#settings = {
        endpoints,
        genesis,
        object,
        secret: this.#key.export(),
        signer: "key",
        ...changes,
      };
      // What is still under way to the closed connection must not use up a fault.
      const earlier = [...this.endpoint.lines];
      await this.runner.get("connect", this.#settings);
      earlier.forEach((line) => line.cut());
    },
    kill: () => this.runner.kill().then(() => this.#revive()),
    "begin elsewhere": async (...step) => {
      this.#elsewhere = new Runner(this.language, `${FOLDER}/${this.language}`);
      await this.#elsewhere.get("connect", this.#settings);
      void this.#elsewhere.do(...(step as Step));
    },
    "kill elsewhere": () => this.#elsewhere!.kill(),
    fault: (fault) => this.faults.push(fault),
    "end faults": () => void this.faults.splice(0),
    endpoint: (plan) => (this.#plan = plan),
    release: async () => {
      for (const [params, method] of this.#withheld)
        await replyOf(network.urls[0]!, method, { ...JSON.parse(params), timeout_ms: 3000 });
      this.#withheld.clear();
    },
    "id in": (ms) => idAt(Date.now() + ms),
    "is fresh": (id) =>
      /^[0-9a-f-]{14}7[0-9a-f-]{21}$/.test(id) && Math.abs(idTimeMs(id) - Date.now()) < FRESH_MS,
    "upper case": (text) => text.toUpperCase(),
    "last verdict": () => this.#verdict,
    cut: () => this.endpoint.cut(),
    stall: (how) =>
      this.endpoint.lines.forEach((line) => {
        this.#stalls.set(line, how);
        line.isMuted = true;
      }),
    delay: (ms) => void (this.#delayMs = ms),
    meet: async (place) => {
      while (!meet(this.language, place)) await sleep(20);
    },
    signed: () => {
      const before = this.#signed;
      this.#signed = this.endpoint.payments.size + this.endpoint.operations.size;
      return this.#signed - before;
    },
    requests: (method, most) => {
      const count = this.#requests.get(method) ?? 0;
      this.#requests.delete(method);
      return count <= most;
    },
    payouts: (count, amount, name) =>
      Array.from({ length: count }, () => [
        addressText(randomBytes(32), "smtdev"),
        amount,
        name,
        newId(),
      ]),
    outcomes: (results) => {
      const counts: Record<string, number> = {};
      for (const kind of results.map(
        ({ fails, replayed }: any) => fails ?? (replayed ? "replayed" : "new"),
      ))
        counts[kind] = (counts[kind] ?? 0) + 1;
      return counts;
    },
    logins: () => {
      const before = this.#logins;
      this.#logins = this.endpoint.logins.size;
      return this.#logins - before;
    },
    wills: () =>
      [...this.endpoint.lines].reduce((sum, line) => sum + (this.#wills.get(line) ?? 0), 0),
    sockets: () => this.endpoint.lines.size,
    subscriptions: () =>
      [...this.endpoint.lines].reduce((sum, line) => sum + (this.#subscriptions.get(line) ?? 0), 0),
    "last read": () => ({
      ...this.#read,
      isAfterChange: Number(this.#read.after) >= this.#changed,
    }),
    distinct: (list) => new Set(list.map(({ id }: { id: string }) => id)).size,
    families: (...addresses) =>
      new Set(addresses.map((address) => shardOf(addressBytes(address), FAMILY_TRITS))).size,
    "archived receipt": async (id) => {
      const file = `${FOLDER}/${id}.receipt`;
      const make = () =>
        command(
          "archive",
          "receipt",
          ARCHIVE,
          id,
          "--genesis-hash",
          this.#values.genesis,
          "--out",
          file,
        );
      // The command fails until the node has sealed the payment's epoch. Shards seal separately,
      // and if the payee's shard is first, the command proves only the arrival of the credit.
      // `readReceipt` refuses that receipt, so the step is repeated.
      const genesis = verifyGenesis(await ask(network.urls[0]!, "smt_getGenesis"));
      rmSync(file, { force: true });
      return make()
        .then(() => ({ receipt: readReceipt(new Uint8Array(readFileSync(file)), genesis).receipt }))
        .catch(String);
    },
    flip: (hex, place) => {
      const bytes = Buffer.from(hex, "hex");
      bytes[place < 0 ? bytes.length + place : place]! ^= 1;
      return bytes.toString("hex");
    },
    "future cursor": async (address) => {
      const params = { address, after: "now" };
      const { next } = await ask(network.urls[0]!, "smt_getAccountHistory", params);
      // The epoch follows the two bytes of the generation.
      return `${next.slice(0, 4)}00000000ffffffff${next.slice(20)}`;
    },
    "is later": (one, other) => one > other,
    fees: async (...counts) => {
      const { fee } = (await ask(network.urls[0]!, "smt_nodeInfo")).limits.prices;
      return Object.fromEntries(counts.map((count) => [count, count * Number(fee)]));
    },
    node: (method, params) => ask(network.urls[0]!, method, params),
  };

  async #revive() {
    this.runner = new Runner(this.language, `${FOLDER}/${this.language}`);
    await this.runner.get("connect", this.#settings);
  }

  async #answer(call: Call): Promise<Reply | void> {
    this.#requests.set(call.method, (this.#requests.get(call.method) ?? 0) + 1);
    const [stall, isInfo] = [this.#stalls.get(call.line), call.method === "smt_nodeInfo"];
    if (stall === "hung") return;
    if (stall === "cut off" && isInfo)
      return { result: { ...(await call.honest()).result, epoch: "1" } };
    if (stall === "busy" && !isInfo) return { error: refuse("overloaded", true) };
    if (stall === "forgetful") return this.#plans["forgets ids"](call);
    if (stall === "misleading") return this.#mislead(call);
    // The node gets the request, so a client that signed again would pay twice.
    if (stall && call.method.startsWith("smt_submit")) return void call.honest();
    if (this.#delayMs > 0 && !isInfo) await sleep(this.#delayMs);
    const on = call.method.replace("submitTransactions", "submitTransaction");
    if (this.faults[0]?.on === on && this.faults[0].swallow) {
      const fault = this.faults[0].lasts ? this.faults[0] : this.faults.shift()!;
      return fault.refuse
        ? { error: refuse(fault.refuse, fault.retryable, fault.details) }
        : { result: {} };
    }
    if (isSubmission(call) && ["withholds", "runs ahead"].includes(this.#plan))
      this.#withheld.set(JSON.stringify(call.params), call.method);
    const reply: Reply | void = await this.#plans[this.#plan](call);
    if (!reply) return;
    if (call.method === "smt_setWill") this.#wills.set(call.line, reply.result?.wills);
    if (call.method === "smt_getVerdict") this.#verdict = reply.result?.verdict;
    if (call.method === "smt_readObject") this.#read = call.params;
    if (call.method === "smt_submitOperation") this.#changed = Number(reply.result?.ordinal);
    if (call.method === "smt_subscribe") this.#closed.delete(reply.result?.subscription);
    const count = (more: number) =>
      this.#subscriptions.set(call.line, (this.#subscriptions.get(call.line) ?? 0) + more);
    if (call.method === "smt_subscribe" && reply.result) count(1);
    if (call.method === "smt_unsubscribe" && reply.result?.removed) count(-1);
    const fault =
      this.faults[0]?.on === on && !reply.error?.data.retryable ? this.faults.shift() : undefined;
    if (fault?.cut) return call.line.cut();
    if (fault?.kill) return this.runner.kill();
    if (fault?.restart) return restart(this.language);
    if (fault?.refuse)
      return {
        error: refuse(fault.refuse, fault.retryable, {
          ordinal: reply.error?.data.details?.ordinal,
        }),
      };
    if (fault?.change) change(reply.result, fault.change);
    if (fault?.forge) reply.result.verdict = forge(reply.result.verdict, fault.forge);
    return reply;
  }

  /** Names another seq each time, and answers each payment as if a rival had been faster. */
  async #mislead(call: Call): Promise<Reply> {
    const count = this.#requests.get("misled") ?? 0;
    if (isSubmission(call)) {
      this.#requests.set("misled", count + 1);
      return { error: refuse("seq_used") };
    }
    const reply = await call.honest();
    if (call.method === "smt_getRequests" && reply.result) reply.result.next_seq = `${100 + count}`;
    return reply;
  }

  #notify(params: any): boolean {
    if (this.#closed.has(params.subscription)) return false;
    if (this.faults[0]?.on === params.topic) change(params, this.faults.shift()!.change!);
    if (params.closed) this.#closed.add(params.subscription);
    return true;
  }
}

const options = { skip: skip || skipCompiler, concurrency: true };
test("the common cases", options, (context) => runCases(context, "cases", 2));
test("the cases of applications", options, (context) =>
  runCases(context, "applications", 0, "--closed"),
);
test("the cases of failover", options, (context) => runCases(context, "failover", 0));
test("the cases of verdicts", options, (context) => runCases(context, "verdicts", 0));
test("the cases of verdicts in a closed network", options, (context) =>
  runCases(context, "verdicts", 0, "--closed"),
);
test("the cases of gas", options, (context) => runCases(context, "gas", 0, "--public-limits"));

/** The flags with which a command pays for what it needs, from a new account. */
async function buyer(url: string): Promise<string[]> {
  const [key, file] = [Key.make(), `${FOLDER}/buyer.key`];
  await ask(url, "smt_faucet", { address: key.address("smtdev"), wait: "credited" });
  writeFileSync(file, key.export(), { mode: 0o600 });
  return ["--key-file", file, "--yes"];
}

async function runCases(
  context: TestContext,
  file: string,
  restartsExpected: number,
  ...flags: string[]
) {
  restarts = 0;
  meetings.clear();
  rmSync(FOLDER, { recursive: true, force: true });
  const url = (await boot(...flags)).urls[0]!;
  context.after(() => network.node.kill("SIGKILL") && once(network.node, "exit"));
  const [genesis, stolen] = [await ask(url, "smt_getGenesis"), await loot(url, `${FOLDER}/value`)];
  await command("object", "build", `${EXAMPLES}/counter`, "--out", MODULE);
  await command("object", "build", "../fixtures/sampler", "--out", SAMPLER);
  const objects = new Map<Language, string>();
  for (const language of LANGUAGES) {
    objects.set(
      language,
      await publish("sampler", url, ...(file === "gas" ? await buyer(url) : [])),
    );
    await prepare(language, `${FOLDER}/${language}`, objects.get(language)!, url);
  }
  const cases: { name: string; steps: Expectation[] }[] = JSON.parse(
    readFileSync(`../cases/${file}.json`, "utf8"),
  );

  const run = async (language: Language) => {
    running.add(language);
    const client = new Client(language, objects.get(language)!, genesis.hash, stolen);
    const endpoint = await client.endpoint.listen();
    try {
      for (const { name, steps } of cases) {
        for (const step of steps)
          await client.check(step).catch((error) => assert.fail(`${name}: ${error.message}`));
        assert.deepEqual(client.faults, [], `${name}: every fault has happened`);
      }
      await client.runner.end();
    } finally {
      running.delete(language);
      endpoint.close();
    }
    const signed = [
      ...[...endpoint.payments].map(readPayment),
      ...[...endpoint.operations].map(readOperation),
    ];
    assert.ok(
      signed.every(({ network }) => network === genesis.network),
      "nothing is signed for another network",
    );
    assert.equal(restarts, restartsExpected);
  };
  await Promise.all([
    ...LANGUAGES.map((language) =>
      context.test(language, { skip: language === "python" && skipPython }, () => run(language)),
    ),
    context.test(
      "the Rust runner has the sampler's client",
      { skip: !LANGUAGES.includes("rust") },
      () => {
        const read = (folder: string) =>
          readFileSync(`${folder}/sampler_client.rs`, "utf8")
            .replace(/^\/\/ Source: .*\n/m, "")
            .trim();
        assert.equal(
          read("../cases"),
          read(`${FOLDER}/rust`),
          "copy out/cases/rust/sampler_client.rs to sdk/cases, and build again",
        );
      },
    ),
  ]);
}
