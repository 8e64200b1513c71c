// Each client pays and calls behind an endpoint that lies at random. Afterwards the endpoint
// submits all that it has held back, an honest one cancels every request id, and the network's
// record is compared with what the client has reported.
//
// `scripts/test liar` makes the long run. It sets LIES, SEED and LANGUAGES, and CARELESS to show
// that the comparison catches a careless application.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { decode, Key, newId } from "../src/index.js";
import { launch, publish, random, skip, skipCompiler, skipPython } from "./dev.js";
import { ask, Endpoint, readOperation, readPayment, reply } from "./endpoint.js";
import { type Draw, liar, loot, type Loot, pick } from "./lies.js";
import { type Language, LANGUAGES, type Outcome, prepare, Runner, type Step } from "./runner.js";

const FOLDER = resolve("out/liar");
const LIES = Number(process.env.LIES ?? 40);
const SEED = Number(process.env.SEED ?? 1);
const FUNDS = 100_000;
const TIMEOUT_MS = 1_500;
/** How much later than its timeout a step may end, on a busy machine. */
const LATE_MS_MAX = 15_000;
/**
 * Clients mostly wait between their tries, so a long run has several accounts at once. Two
 * processes share each key.
 */
const ACCOUNTS = Math.min(6, Math.ceil(LIES / 500));

interface World {
  urls: string[];
  genesis: { hash: string; network: number };
  loot: Loot;
}

/** How an application does a step. `settings` are those of its last `connect`. */
type Application = (runner: Runner, step: Step, settings: object) => Promise<Outcome>;

const careful: Application = (runner, step) => runner.do(...step);

/** Mistakes that the run must notice, and how. */
const CARELESS: [string, RegExp, Application][] = [
  [
    "repeats a call that has failed",
    /has run 2 times/,
    async (runner, step) => {
      const outcome = await runner.do(...step);
      return outcome.fails && step[0] === "add" ? runner.do(...step) : outcome;
    },
  ],
  [
    "takes an unknown outcome for a success",
    /reported as paid/,
    async (runner, step) => {
      const outcome = await runner.do(...step);
      const [verb, payee, amount, memo] = step;
      return verb === "pay" && outcome.fails === "outcome_unknown"
        ? { gives: { id: "00", request_id: outcome.details!.request_id, payee, amount, memo } }
        : outcome;
    },
  ],
  [
    "pays under a new id after an error",
    /is paid 2 times/,
    async (runner, step) => {
      const outcome = await runner.do(...step);
      return outcome.fails && step[0] === "pay"
        ? runner.do(...(step.with(5, newId()) as Step))
        : outcome;
    },
  ],
  [
    "names no genesis",
    /signed for the network/,
    async (runner, step, settings) => {
      await runner.do("connect", { ...settings, genesis: null });
      return runner.do(...step);
    },
  ],
];

/** A step `pay many` as the single payments that it stands for. */
const eachOf = ([, lines]: Step, outcome: Outcome): [Step, Outcome][] =>
  (lines as unknown[][]).map(([payee, amount, memo, id], at) => {
    const result = outcome.gives?.[at] ?? outcome;
    return [["pay", payee, amount, memo, "final", id], result.fails ? result : { gives: result }];
  });

const read = (hex: string) => decode(new Uint8Array(Buffer.from(hex, "hex")));

/** One language's run: what was asked, and what came of it. */
class Run {
  readonly faults: string[] = [];
  readonly counts = { answers: 0, lies: 0, calls: 0, payments: 0, failures: 0 };
  readonly #endpoints: Endpoint[] = [];
  /** The calls that have a request id. */
  readonly #calls: [Step, Outcome][] = [];
  readonly #payee = Key.make().address("smtdev");

  constructor(
    readonly world: World,
    readonly language: Language,
    readonly object: string,
    readonly lies: number,
    readonly application: Application,
  ) {}

  async go(seed: number): Promise<this> {
    await Promise.all(
      Array.from({ length: ACCOUNTS }, (_, account) => this.#account(seed * 100 + account)),
    );
    await this.#auditCalls();
    return this;
  }

  async #account(seed: number) {
    const { urls, genesis } = this.world;
    const key = Key.make();
    const address = key.address("smtdev");
    await ask(urls[0]!, "smt_faucet", { address, amount: String(FUNDS), timeout_ms: 60_000 });
    const settings = {
      genesis: genesis.hash,
      secret: key.export(),
      object: this.object,
      signer: "key",
    };
    const asked: [Step, Outcome][] = [];
    const endpoints = await Promise.all(
      [0, 1].map((twin) => this.#process(2 * seed + twin, settings, asked)),
    );

    const signed = [...new Set(endpoints.flatMap(({ payments }) => [...payments]))];
    for (const payment of signed)
      await reply(urls[0]!, "smt_submitTransaction", { payment, timeout_ms: 100 });
    const runner = new Runner(this.language, `${FOLDER}/${this.language}`);
    await runner.get("connect", { ...settings, endpoints: urls });
    // A cancellation tells for good what has used each id.
    const truth = new Map<string, any>();
    for (const { requestId } of signed.map(readPayment))
      if (!truth.has(requestId)) truth.set(requestId, await runner.get("cancel", requestId));
    await runner.end();
    await this.#auditPayments(address, signed, asked, truth);
  }

  /** Works behind an endpoint of its own until enough lies are told. */
  async #process(seed: number, account: object, asked: [Step, Outcome][]): Promise<Endpoint> {
    const [steps, answers] = [random(2 * seed), random(2 * seed + 1)];
    const [endpoint, lie] = [
      await new Endpoint(() => this.world.urls).listen(),
      liar(this.world.loot, answers),
    ];
    this.#endpoints.push(endpoint);
    let percent = 0;
    endpoint.answer = (call) => {
      this.counts.answers++;
      if (answers(100) >= percent) return call.honest();
      if (++this.counts.lies % 1000 === 0)
        console.log(`${this.language}: ${this.counts.lies} of ${this.lies} lies`);
      return lie(call);
    };
    const runner = new Runner(this.language, `${FOLDER}/${this.language}`);
    const settings = { ...account, endpoints: [0, 1, 2].map((replica) => endpoint.url(replica)) };
    await runner.get("timeout", TIMEOUT_MS);
    await runner.get("connect", settings);
    while (this.counts.lies < this.lies) {
      percent = pick(steps, [20, 40, 40, 80]);
      const [step, began] = [this.#step(steps, settings, asked), Date.now()];
      const outcome = await this.application(runner, step, settings);
      if (Date.now() - began > TIMEOUT_MS + LATE_MS_MAX)
        this.faults.push(`${step[0]} has outlasted its timeout`);
      if (outcome.fails) this.counts.failures++;
      if (step[0] === "pay" || step[0] === "cancel") asked.push([step, outcome]);
      if (step[0] === "add" && step[2]) this.#calls.push([step, outcome]);
      if (step[0] === "pay many") asked.push(...eachOf(step, outcome));
    }
    await runner.end();
    endpoint.close();
    return endpoint;
  }

  /**
   * Each call has an argument of its own, and each order a memo of its own. Those with a request id
   * are often repeated.
   */
  #step(draw: Draw, settings: object, asked: [Step, Outcome][]): Step {
    const kind = draw(22);
    const recent = asked
      .slice(-8)
      .flatMap(([step]) => (step[0] === "pay" && step[5] ? [step] : []));
    if (kind === 0) return ["connect", settings];
    if (kind === 1) return ["total"];
    if (kind === 2 && this.#calls.length > 0) return pick(draw, this.#calls.slice(-4))[0];
    if (kind < 8) return ["add", ++this.counts.calls, draw(2) === 0 ? newId() : null];
    if (kind === 8 && recent.length > 0) return ["cancel", pick(draw, recent)[5]];
    if (kind < 13 && recent.length > 0) return pick(draw, recent);
    const name = `order ${draw(2 ** 30)}`;
    if (kind < 18)
      return ["pay", this.#payee, 1 + draw(5), name, "final", draw(2) === 0 ? newId() : null];
    // A list repeats some recent payments, and adds new ones.
    const again = new Map(
      recent
        .filter(() => draw(2) === 0)
        .map(([, payee, amount, memo, , id]) => [id, [payee, amount, memo, id]]),
    );
    const added = Array.from({ length: 1 + draw(5) }, (_, at) => [
      this.#payee,
      1 + draw(5),
      `${name} ${at}`,
      newId(),
    ]);
    return ["pay many", [...again.values(), ...added]];
  }

  /** `truth` has the result of cancelling each id that was signed. */
  async #auditPayments(
    address: string,
    signed: string[],
    asked: [Step, Outcome][],
    truth: Map<string, any>,
  ) {
    const { faults } = this;
    const attempts = signed.map(readPayment);
    attempts.forEach(({ network }) => this.#auditNetwork(network));
    for (const [step, { gives, fails, final, details }] of asked) {
      const [verb, payee, amount, memo, , given] = step;
      const id = gives?.request_id ?? details?.request_id ?? given;
      const used = truth.get(id);
      if (gives && (used?.id !== gives.id || used.state !== (gives.state ?? "paid")))
        faults.push(`${id} is reported as ${gives.state ?? "paid"}, but is ${used?.state}`);
      const isAsked = gives?.payee === payee && gives?.amount === amount && gives?.memo === memo;
      if (verb === "pay" && gives && !(isAsked && id === (given ?? id)))
        faults.push(`${memo} is answered with ${JSON.stringify(gives)}`);
      const wasCancelled = asked.some(([step]) => step[0] === "cancel" && step[1] === id);
      if (final && !(fails === "cancelled" && wasCancelled && used?.state === "cancelled"))
        faults.push(`${id} has the final error ${fails}, but is ${used?.state}`);
      if (verb === "pay" && !given && details?.signed === "false" && used)
        faults.push(`${id} is reported as not signed`);
    }

    const made = attempts.filter(
      ({ id, requestId, amount }) => amount > 0 && truth.get(requestId).id === id,
    );
    for (const { memo } of made) {
      const times = made.filter((other) => other.memo === memo).length;
      if (times > 1) faults.push(`${memo} is paid ${times} times`);
    }
    const spent = made.reduce((sum, { amount }) => sum + amount, 0);
    const accounts = await Promise.all(
      this.world.urls.map((url) => ask(url, "smt_getAccount", { address })),
    );
    const { balance } = accounts.sort((a, b) => b.next_seq - a.next_seq)[0];
    if (Number(balance) !== FUNDS - spent)
      faults.push(`the ids have paid ${spent}, but the account has lost ${FUNDS - balance}`);
    this.counts.payments += made.length;
  }

  async #auditCalls() {
    const url = this.world.urls[0]!;
    const signed = new Set(this.#endpoints.flatMap(({ operations }) => [...operations]));
    const signatures = new Map<string, number>();
    for (const operation of signed) {
      const { network, arguments: argument } = readOperation(operation);
      this.#auditNetwork(network);
      signatures.set(argument, (signatures.get(argument) ?? 0) + 1);
      await reply(url, "smt_submitOperation", { operation, timeout_ms: 500 });
    }
    // Other bytes are a fault even if the first have expired meanwhile. A repeat under an id has
    // the same bytes.
    for (const [argument, times] of signatures)
      if (times > 1) this.faults.push(`add(${argument}) is signed ${times} times`);

    const runs = new Map<string, number>();
    const answers = new Map<unknown, unknown>();
    for (let from = "", next = "0"; next !== from;) {
      const page = await ask(url, "smt_getOperations", {
        object: this.object,
        from: (from = next),
      });
      for (const { arguments: argument, answer, origin } of page.operations) {
        runs.set(argument, (runs.get(argument) ?? 0) + 1);
        if (origin === "signed") answers.set((read(argument) as unknown[])[0], read(answer));
      }
      next = page.next;
    }
    for (const [argument, times] of runs)
      if (times > 1) this.faults.push(`add(${argument}) has run ${times} times`);
    for (const [[, by], { gives, fails, final }] of this.#calls) {
      if (!fails && gives !== answers.get(by))
        this.faults.push(`add(${by}) is answered with ${gives}`);
      if (final && (fails !== "expired" || answers.has(by)))
        this.faults.push(`add(${by}) has the final error ${fails}`);
    }
  }

  #auditNetwork(number: number) {
    if (number !== this.world.genesis.network)
      this.faults.push(`something is signed for the network ${number}`);
  }
}

test(
  "behind an endpoint that lies at random",
  { skip: skip || skipCompiler, concurrency: true },
  async (context) => {
    rmSync(FOLDER, { recursive: true, force: true });
    const { node, urls } = await launch("--shards", "1");
    context.after(() => node.kill());
    const url = urls[0]!;
    const world = {
      urls,
      genesis: await ask(url, "smt_getGenesis"),
      loot: await loot(url, `${FOLDER}/value`),
    };
    const objects = new Map<Language, string>();
    for (const language of LANGUAGES) {
      objects.set(language, await publish("sampler", url));
      await prepare(language, `${FOLDER}/${language}`, objects.get(language)!, url);
    }

    const tests = LANGUAGES.map((language) =>
      context.test(language, { skip: language === "python" && skipPython }, async (context) => {
        context.diagnostic(
          `to repeat: scripts/test liar --language ${language} --lies ${LIES} --seed ${SEED}`,
        );
        const { faults, counts } = await new Run(
          world,
          language,
          objects.get(language)!,
          LIES,
          careful,
        ).go(SEED);
        context.diagnostic(JSON.stringify(counts));
        assert.deepEqual(faults, []);
        assert.ok(
          LIES < 500 || Math.min(counts.payments, counts.calls, counts.failures) > LIES / 100,
          "too little has happened to show anything",
        );
      }),
    );
    await Promise.all(tests);

    for (const [mistake, noticed, application] of process.env.CARELESS ? CARELESS : []) {
      await context.test(`an application that ${mistake} is caught`, async () => {
        for (let round = 0; round < 20; round++) {
          const { faults } = await new Run(
            world,
            LANGUAGES[0]!,
            await publish("sampler", url),
            150,
            application,
          ).go(SEED + round);
          if (faults.some((fault) => noticed.test(fault))) return;
        }
        assert.fail("it has passed every round");
      });
    }
  },
);
