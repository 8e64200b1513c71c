// Each client pays and calls behind an endpoint that lies at random. Afterwards the endpoint
// submits all that it has held back, an honest one finishes the open payments, and the network's
// record is compared with what the client has reported.
//
// `scripts/test liar` makes the long run. It sets LIES, SEED and LANGUAGES, and CARELESS to show
// that the comparison catches a careless application.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { Key } from "../src/index.js";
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
 * processes share each key and journal.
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
      const [verb, payee, amount, memo, , key] = step;
      return verb === "pay" && outcome.fails === "outcome_unknown"
        ? { gives: { id: outcome.details!.id, payee, amount, memo, key } }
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
  (lines as unknown[][]).map(([payee, amount, memo, key], at) => {
    const result = outcome.gives?.[at] ?? outcome;
    return [["pay", payee, amount, memo, "final", key], result.fails ? result : { gives: result }];
  });

/** One language's run: what was asked, and what came of it. */
class Run {
  readonly faults: string[] = [];
  readonly counts = { answers: 0, lies: 0, calls: 0, payments: 0, failures: 0 };
  readonly #endpoints: Endpoint[] = [];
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
      folder: address,
      calls: seed % 2 === 0,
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
    const finished = await runner.get("finish payments");
    if ((await runner.get("open payments")).length > 0)
      this.faults.push("payments stay open at an honest endpoint");
    if (settings.calls)
      await runner.get("timeout", TIMEOUT_MS).then(() => runner.get("finish calls"));
    await runner.end();
    await this.#auditPayments(address, signed, asked, finished);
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
      if (step[0] === "pay") asked.push([step, outcome]);
      if (step[0] === "pay many") asked.push(...eachOf(step, outcome));
    }
    await runner.end();
    endpoint.close();
    return endpoint;
  }

  /**
   * Each call has an argument of its own. Payments often have the terms of an earlier one, with its
   * idempotency key if it had one.
   */
  #step(draw: Draw, settings: object, asked: [Step, Outcome][]): Step {
    const kind = draw(20);
    if (kind === 0) return ["connect", settings];
    if (kind === 1) return ["total"];
    if (kind < 7) return ["add", ++this.counts.calls];
    if (kind < 11 && asked.length > 0) return pick(draw, asked.slice(-4))[0];
    const name = `order ${draw(2 ** 30)}`;
    if (kind >= 16) {
      // A list repeats some recent payments, and adds new ones.
      const recent = asked.slice(-8).filter(([step]) => step[5] !== null && draw(2) === 0);
      const again = new Map(
        recent.map(([[, payee, amount, memo, , key]]) => [key, [payee, amount, memo, key]]),
      );
      const added = Array.from({ length: 1 + draw(5) }, (_, at) => [
        this.#payee,
        1 + draw(5),
        `${name} ${at}`,
        `${name} ${at}`,
      ]);
      return ["pay many", [...again.values(), ...added]];
    }
    return ["pay", this.#payee, 1 + draw(5), name, "final", draw(2) === 0 ? name : null];
  }

  async #auditPayments(
    address: string,
    signed: string[],
    asked: [Step, Outcome][],
    finished: any[],
  ) {
    const { faults } = this;
    const payments = signed.map(readPayment);
    payments.forEach(({ network }) => this.#auditNetwork(network));
    if (new Set(payments.map(({ slot }) => slot)).size < payments.length)
      faults.push("two payments are signed at one seq");

    for (const [[, payee, amount, memo, , key], { gives, fails }] of asked) {
      if (fails === "void")
        faults.push(`${memo} is reported as void, though nothing else has used the key`);
      const isAsked =
        !gives ||
        (gives.payee === payee &&
          gives.amount === amount &&
          gives.memo === memo &&
          gives.key === key);
      if (!isAsked) faults.push(`${memo} is answered with ${JSON.stringify(gives)}`);
    }
    for (const { fails } of finished)
      if (fails) faults.push(`an honest endpoint ends a payment as ${fails}`);

    // An idempotency key may report its one payment any number of times.
    const successes = [...asked.map(([, { gives }]) => gives), ...finished].filter(
      (payment) => payment?.id,
    );
    const paid = new Map<string, any>();
    for (const payment of successes) {
      if (paid.has(payment.id) && payment.key === null)
        faults.push(`${payment.id} is reported as paid to two callers`);
      paid.set(payment.id, payment);
    }
    const made = [...paid.values()];
    for (const { id, memo, key } of made) {
      const { result } = await reply(this.world.urls[0]!, "smt_getTransaction", { id });
      if (result?.payment.memo !== Buffer.from(memo).toString("hex"))
        faults.push(`${id} is reported as paid, but the network lacks it`);
      // Any error but `outcome_unknown` promises that nothing was signed.
      const mayHavePaid = asked.filter(
        ([step, { fails }]) => step[3] === memo && (!fails || fails === "outcome_unknown"),
      ).length;
      const times = made.filter((other) => other.memo === memo).length;
      if (times > Math.min(mayHavePaid, key === null ? Infinity : 1))
        faults.push(`${memo} is paid ${times} times`);
    }
    for (const { id } of payments)
      if (!paid.has(id)) faults.push(`${id} is signed, but no caller has learned of it`);

    const spent = made.reduce((sum, { amount }) => sum + amount, 0);
    const accounts = await Promise.all(
      this.world.urls.map((url) => ask(url, "smt_getAccount", { address })),
    );
    const { next_seq, balance } = accounts.sort((a, b) => b.next_seq - a.next_seq)[0];
    if (Number(next_seq) !== made.length || Number(balance) !== FUNDS - spent) {
      faults.push(
        `${made.length} payments of ${spent} are reported as paid, but ${next_seq} of ${FUNDS - balance} were made`,
      );
    }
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
    // A second signature is a fault even if the first has expired meanwhile.
    for (const [argument, times] of signatures)
      if (times > 1) this.faults.push(`add(${argument}) is signed ${times} times`);

    const runs = new Map<string, number>();
    for (let from = "", next = "0"; next !== from;) {
      const page = await ask(url, "smt_getOperations", {
        object: this.object,
        from: (from = next),
      });
      for (const { arguments: argument } of page.operations)
        runs.set(argument, (runs.get(argument) ?? 0) + 1);
      next = page.next;
    }
    for (const [argument, times] of runs)
      if (times > 1) this.faults.push(`add(${argument}) has run ${times} times`);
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
