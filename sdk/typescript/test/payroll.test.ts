// Each library pays long lists: under kills, beside single payments, past a void seq, and through
// an endpoint that limits it.
import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { whole } from "../src/certifier.js";
import { readHeader } from "../src/committee.js";
import { addressBytes, signRecord } from "../src/key.js";
import { PAYMENT_CONTEXT, paymentRecord } from "../src/payment.js";
import { provenAccount } from "../src/proof.js";
import { bytesOf } from "../src/reader.js";
import { env, launch, random, skip, skipCompiler, skipPython } from "./dev.js";
import { ask, type Call, Endpoint, readPayment, reply, type Reply } from "./endpoint.js";
import { type Employer, employers, FUNDS, type Line, payouts } from "./payroll.js";
import { LANGUAGES } from "./runner.js";

const SEED = Number(process.env.KILL_SEED ?? Date.now() % 100_000);
/** More than two runs. */
const LONG = 2100;
const EPOCH_MS = 1000;
/** At this age a proof no longer allows a run. */
const STALE_MS = 60_000 + 2 * EPOCH_MS;
const REFUSAL: Reply = {
  error: {
    code: -32000,
    message: "a cut is executing",
    data: { kind: "not_yet", retryable: true },
  },
};

/**
 * Checks that the results are the list's payments, and that the account has made no others but
 * `extra` ones of 1.
 */
async function audit(url: string, { address }: Employer, lines: Line[], results: any[], extra = 0) {
  assert.deepEqual(
    results.map(({ fails, payee, amount, memo, key }) => fails ?? [payee, amount, memo, key]),
    lines,
  );
  assert.equal(new Set(results.map(({ seq }) => seq)).size, lines.length);
  const wanted = {
    next_seq: String(lines.length + extra),
    balance: String(lines.reduce((left, [, amount]) => left - amount, FUNDS - extra)),
  };
  let account;
  // This replica may apply the last payments a moment after the one that has answered.
  for (let left = 100; left > 0 && account?.next_seq !== wanted.next_seq; left--, await sleep(50))
    account = await ask(url, "smt_getAccount", { address });
  assert.deepEqual({ next_seq: account.next_seq, balance: account.balance }, wanted);
}

/**
 * Waits until a certified cut of a network with three shards has an account's payments below `seq`.
 */
async function certified(url: string, address: string, seq: bigint) {
  for (; ; await sleep(100)) {
    const { proof, header } = await ask(url, "smt_getProof", { address });
    if (
      provenAccount(bytesOf(proof), whole(header, readHeader), addressBytes(address), 1).nextSeq >=
      seq
    )
      return;
  }
}

test("lists of payments", { skip: skip || skipCompiler }, async (context) => {
  const { node, urls } = await launch("--shards", "3", "--epoch-ms", String(EPOCH_MS));
  context.after(() => node.kill("SIGKILL"));
  const url = urls[0]!;
  const employ = await employers(resolve("out/payroll"), url);
  const inEach = async (
    name: string,
    work: (language: (typeof LANGUAGES)[number]) => Promise<void>,
  ) => {
    for (const language of LANGUAGES)
      await context.test(
        `${name}: ${language}`,
        { skip: language === "python" && skipPython },
        () => work(language),
      );
  };

  // These proofs grow old while other tests run.
  const early = new Map<string, { employer: Employer; result: any }>();
  for (const language of LANGUAGES) {
    const employer = await employ(language, url);
    early.set(language, {
      employer,
      result: await ask(url, "smt_getProof", { address: employer.address }),
    });
  }
  const staleAt = Date.now() + STALE_MS;

  context.diagnostic(`to repeat the kills: KILL_SEED=${SEED}`);
  await inEach("a list that is killed again and again pays everybody once", async (language) => {
    const [employer, lines, draw] = [
      await employ(language, url),
      payouts(LONG, "wages"),
      random(SEED),
    ];
    const endpoint = await new Endpoint(() => urls).listen();
    let [kills, results] = [0, undefined];
    // The time until the kill grows, so that kills hit every part of the work.
    for (let ms = 20; !results; ms = Math.ceil(1.25 * ms)) {
      const runner = await employer.start([endpoint.url(draw(urls.length))]);
      await runner.get("balance");
      const outcome = runner.do("pay many", lines);
      await Promise.race([outcome, sleep(ms / 2 + draw(ms))]);
      await runner.kill();
      const {
        gives,
        fails = "killed",
        message,
      } = await outcome.catch(() => ({}) as Awaited<typeof outcome>);
      assert.equal(fails, "killed", message);
      if (!(results = gives)) kills++;
    }
    endpoint.close();
    context.diagnostic(`${language}: ${kills} kills`);
    assert.equal(endpoint.payments.size, LONG, "nothing else was sent");
    await audit(url, employer, lines, results);
    const runner = await employer.start(urls);
    assert.deepEqual(await runner.get("open payments"), []);
    await runner.end();
  });

  await inEach(
    "an endpoint that names an old seq cannot make a new journal pay a key again",
    async (language) => {
      const [employer, paid, added] = [
        await employ(language, url),
        payouts(3, "paid"),
        payouts(3, "added"),
      ];
      const office = await employer.start(urls);
      await audit(url, employer, paid, await office.get("pay many", paid));
      const endpoint = await new Endpoint(() => urls).listen();
      // A whole run from seq 0 would have the paid keys at seqs 3 to 5, which are free.
      endpoint.answer = async ({ method, honest }) => {
        const reply = await honest();
        if (method === "smt_getAccount" && endpoint.payments.size === 0)
          reply.result.next_seq = "0";
        return reply;
      };
      const [home, lines] = [
        await employer.start([endpoint.url(0)], `${employer.address}-home`),
        [...added, ...paid],
      ];
      await audit(url, employer, lines, await home.get("pay many", lines));
      await Promise.all([office.end(), home.end()]);
      endpoint.close();
    },
  );

  /**
   * A new journal starts with the payment that another one has made at seq 0, so it gets a valid
   * receipt. `prove` answers `smt_getProof`.
   */
  const replayReceipt = async (
    employer: Employer,
    prove: (call: Call) => Reply | Promise<Reply>,
  ) => {
    const [paid, office] = [payouts(3, "paid"), await employer.start(urls)];
    await audit(url, employer, paid, await office.get("pay many", paid));
    await certified(url, employer.address, 3n);
    const endpoint = await new Endpoint(() => urls).listen();
    // It lies until the wallet has signed at seq 1. A run from there would have the other paid keys
    // at seqs 4 and 5, which are free.
    endpoint.answer = async (call) => {
      const seq = endpoint.payments.size;
      const reply = await (seq < 2 && call.method === "smt_getProof" ? prove(call) : call.honest());
      if (seq < 2 && call.method === "smt_getAccount") reply.result.next_seq = String(seq);
      return reply;
    };
    const home = await employer.start([endpoint.url(0)], `${employer.address}-home`);
    const lines = [paid[0]!, ...payouts(3, "added"), ...paid.slice(1)];
    await audit(url, employer, lines, await home.get("pay many", lines));
    await Promise.all([office.end(), home.end()]);
    endpoint.close();
  };
  await inEach("an old receipt does not make a new journal pay a key again", async (language) =>
    replayReceipt(await employ(language, url), ({ honest }) => honest()),
  );
  await inEach("an old receipt and a refused proof do not either", async (language) =>
    replayReceipt(await employ(language, url), () => REFUSAL),
  );

  await inEach(
    "without a valid proof payments go singly, and the first valid one allows a run",
    async (language) => {
      const [employer, lines, endpoint] = [
        await employ(language, url),
        payouts(7, "wages"),
        await new Endpoint(() => urls).listen(),
      ];
      const [sizes, proofs] = [[] as number[], ["refused", "unanswered", "unsigned", "valid"]];
      endpoint.answer = async ({ method, params, honest }) => {
        if (method.startsWith("smt_submitTransaction")) sizes.push(params.payments?.length ?? 1);
        if (method !== "smt_getProof") return honest();
        const [kind, result] = [proofs.shift(), await ask(url, method, params)];
        assert.ok(kind, "a run needs one proof");
        if (kind === "unanswered") return;
        return kind === "refused"
          ? REFUSAL
          : { result: kind === "valid" ? result : { ...result, signatures: [] } };
      };
      const runner = await employer.start([endpoint.url(0)]);
      await audit(url, employer, lines, await runner.get("pay many", lines));
      assert.deepEqual(sizes, [1, 1, 1, 1, 3]);
      await runner.end();
      endpoint.close();
    },
  );

  await inEach("a proof that the account is absent allows a run", async (language) => {
    let absent: any;
    const employer = await employ(
      language,
      url,
      async (address) => (absent = await ask(url, "smt_getProof", { address })),
    );
    const [lines, endpoint] = [payouts(4, "wages"), await new Endpoint(() => urls).listen()];
    let [proofs, longest] = [0, 0];
    endpoint.answer = ({ method, params, honest }) => {
      longest = Math.max(longest, params.payments?.length ?? 0);
      return method === "smt_getProof" ? (proofs++, { result: absent }) : honest();
    };
    const runner = await employer.start([endpoint.url(0)]);
    await audit(url, employer, lines, await runner.get("pay many", lines));
    assert.deepEqual({ proofs, longest }, { proofs: 1, longest: 3 });
    await runner.end();
    endpoint.close();
  });

  await inEach(
    "two processes pay one list while a third makes single payments",
    async (language) => {
      const [employer, lines] = [await employ(language, url), payouts(1100, "wages")];
      const [first, second, third] = await Promise.all([0, 1, 2].map(() => employer.start(urls)));
      const singles = third!.get("pay together", 4, lines[0]![0], 1, "", null);
      const [results, reversed] = await Promise.all([
        first!.get("pay many", lines),
        second!.get("pay many", lines.toReversed()),
        singles,
      ]);
      assert.deepEqual(
        reversed.map(({ id }: any) => id).toReversed(),
        results.map(({ id }: any) => id),
      );
      await audit(url, employer, lines, results, 4);
      await Promise.all([first!.end(), second!.end(), third!.end()]);
    },
  );

  await inEach(
    "an old receipt and an old proof do not make a new journal pay a key again",
    async (language) => {
      const { employer, result } = early.get(language)!;
      await sleep(Math.max(staleAt - Date.now(), 0));
      await replayReceipt(employer, () => ({ result }));
    },
  );
  node.kill("SIGKILL");

  const small = await launch("--shards", "1", "--epoch-ms", "200");
  context.after(() => small.node.kill("SIGKILL"));
  const { network } = await ask(small.urls[0]!, "smt_nodeInfo");
  await inEach(
    "a payment whose seq becomes void in the middle of a run is signed again",
    async (language) => {
      const [employer, endpoint] = [
        await employ(language, small.urls[0]!),
        await new Endpoint(() => small.urls).listen(),
      ];
      const { key, address } = employer;
      const runner = await employer.start([endpoint.url(0)]);
      // Each replica gets another payment for the run's second seq while the network is stopped. It
      // is void unless one is much faster.
      for (let [round, isVoid] = [0, false]; !isVoid; round++) {
        assert.ok(round < 30, "no seq has become void");
        const lines = payouts(5, `round ${round}`);
        let contested: bigint | undefined;
        endpoint.answer = async ({ params, honest }) => {
          if (!params.payments || contested !== undefined) return honest();
          const [first, second] = params.payments;
          const seq = (contested = Buffer.from(readPayment(second).slot, "hex").readBigUInt64LE(
            32,
          ));
          const rival = async (amount: bigint) => {
            const record = paymentRecord(network, key.publicKey, seq, {
              payee: addressBytes(lines[0]![0]),
              amount,
              memo: new Uint8Array(),
            });
            return Buffer.from(await signRecord(key, PAYMENT_CONTEXT, record)).toString("hex");
          };
          await ask(small.urls[0]!, "smt_submitTransaction", {
            payment: first,
            wait: "snapshotted",
          });
          const payments = [second, await rival(1n), await rival(2n)];
          small.node.kill("SIGSTOP");
          const replies = payments.map((payment, at) =>
            reply(small.urls[at]!, "smt_submitTransaction", { payment }),
          );
          await sleep(100);
          small.node.kill("SIGCONT");
          await Promise.all(replies);
          return honest();
        };
        const results = await runner.get("pay many", lines);
        isVoid =
          "void" in
          (await ask(small.urls[0]!, "smt_getPayerReceipts", {
            address,
            before: String(contested! + 1n),
          }));
        const places = results.map(({ seq, fails }: any) => fails ?? seq - Number(contested));
        assert.deepEqual(places, [-2, -1, !isVoid && places[2] === 0 ? 0 : 3, 1, 2]);
      }
      await runner.end();
      endpoint.close();
    },
  );
  small.node.kill("SIGKILL");

  // The nodes take a client that comes through a proxy on their own machine for a remote one.
  env.SMT_RPC_PROXIES = "127.0.0.1";
  const limited = await launch("--shards", "1").finally(() => delete env.SMT_RPC_PROXIES);
  context.after(() => limited.node.kill("SIGKILL"));
  await context.test(
    "a list passes the limits of a remote client",
    { concurrency: true },
    async (context) => {
      const pay = async (language: (typeof LANGUAGES)[number], at: number) => {
        const [employer, lines] = [
          await employ(language, limited.urls[at]!),
          payouts(LONG, "wages"),
        ];
        const endpoint = await new Endpoint(() => limited.urls).listen();
        let refusals = 0;
        endpoint.answer = ({ honest }) =>
          honest().then(
            (reply) => ((refusals += Number(reply.error?.data.kind === "rate_limited")), reply),
          );
        const runner = await employer.start([endpoint.url(at)]);
        await audit(limited.urls[at]!, employer, lines, await runner.get("pay many", lines));
        await runner.end();
        endpoint.close();
        assert.ok(refusals > 0, "the rate limit has applied");
      };
      await Promise.all(
        LANGUAGES.map((language, at) =>
          context.test(language, { skip: language === "python" && skipPython }, () =>
            pay(language, at),
          ),
        ),
      );
    },
  );
});
