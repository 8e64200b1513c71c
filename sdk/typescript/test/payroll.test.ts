// Each library pays long lists: under kills, beside rivals, past a void seq, and through endpoints
// that hide payments or limit them.
import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { newId } from "../src/index.js";
import { addressBytes, signRecord } from "../src/key.js";
import { PAYMENT_CONTEXT, paymentRecord } from "../src/payment.js";
import { env, launch, random, skip, skipCompiler, skipPython } from "./dev.js";
import { ask, Endpoint, readPayment, reply } from "./endpoint.js";
import { audit, employers, payAll, payouts, SEED, underKills } from "./payroll.js";
import { type Language, LANGUAGES } from "./runner.js";

/** More than two parts of 1,000. */
const LONG = 2100;
test("lists of payments", { skip: skip || skipCompiler }, async (context) => {
  const { node, urls } = await launch("--shards", "3");
  context.after(() => node.kill("SIGKILL"));
  const url = urls[0]!;
  const employ = await employers(resolve("out/payroll"), url);
  const inEach = async (name: string, work: (language: Language) => Promise<void>) => {
    for (const language of LANGUAGES)
      await context.test(
        `${name}: ${language}`,
        { skip: language === "python" && skipPython },
        () => work(language),
      );
  };

  context.diagnostic(`to repeat the kills: KILL_SEED=${SEED}`);
  await inEach("a list that is killed again and again pays everybody once", async (language) => {
    const [employer, lines, draw] = [
      await employ(language, url),
      payouts(LONG, "wages"),
      random(SEED),
    ];
    const start = () => employer.start([urls[draw(urls.length)]!]);
    const { results, kills } = await underKills(
      draw,
      [40, 80, 160, 320, 640, 1280, 2560],
      start,
      (runner) => payAll(runner, lines),
    );
    context.diagnostic(`${language}: ${kills} kills`);
    await audit(url, employer, lines, results);
    // The first thousand of this list are paid, which must not affect the check of the balance.
    const [runner, longer] = [await start(), [...lines.slice(0, 1000), ...payouts(1, "late")]];
    assert.equal((await payAll(runner, longer))!.at(-1).replayed, false);
    await runner.end();
  });

  await inEach("an endpoint that hides paid ids cannot get them paid again", async (language) => {
    const [employer, paid] = [await employ(language, url), payouts(3, "paid")];
    const office = await employer.start(urls);
    await audit(url, employer, paid, await office.get("pay many", paid));
    const endpoint = await new Endpoint(() => urls).listen();
    // The first submission has the paid ids at free seqs, between new ones.
    endpoint.answer = async ({ method, honest }) => {
      const reply = await honest();
      if (method === "smt_getRequests" && endpoint.payments.size === 0)
        reply.result?.requests.fill({ state: "unused" });
      return reply;
    };
    const home = await employer.start([endpoint.url(0)]);
    const lines = [...payouts(2, "added"), ...paid, ...payouts(2, "added")];
    await audit(url, employer, lines, await home.get("pay many", lines));
    await Promise.all([office.end(), home.end()]);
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
  node.kill("SIGKILL");

  const small = await launch("--shards", "1", "--epoch-ms", "200");
  context.after(() => small.node.kill("SIGKILL"));
  const { network } = await ask(small.urls[0]!, "smt_nodeInfo");
  await inEach(
    "a payment whose seq becomes void in the middle of a list is signed again",
    async (language) => {
      const [employer, endpoint] = [
        await employ(language, small.urls[0]!),
        await new Endpoint(() => small.urls).listen(),
      ];
      const { key } = employer;
      const runner = await employer.start([endpoint.url(0)]);
      // Each replica gets another payment for the list's second seq while the network is stopped. It
      // is void unless one is much faster.
      for (let [round, isVoid] = [0, false]; !isVoid; round++) {
        assert.ok(round < 30, "no seq has become void");
        const lines = payouts(5, `round ${round}`);
        let contested: bigint | undefined;
        endpoint.answer = async ({ params, honest }) => {
          if (!params.payments || contested !== undefined) return honest();
          const [first, second] = params.payments;
          const seq = (contested = readPayment(second).seq);
          const rival = async (amount: bigint) => {
            const record = paymentRecord(
              network,
              key.publicKey,
              seq,
              {
                payee: addressBytes(lines[0]![0]),
                amount,
                memo: new Uint8Array(),
              },
              newId(),
            );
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
          isVoid = (await Promise.all(replies)).some(({ error }) => error?.data.kind === "void");
          return honest();
        };
        const results = await runner.get("pay many", lines);
        assert.deepEqual(
          results.map(({ fails, request_id }: any) => fails ?? request_id),
          lines.map(([, , , id]) => id),
        );
        assert.ok(!isVoid || results.every(({ seq }: any) => BigInt(seq) !== contested));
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
      const pay = async (language: Language, at: number) => {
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
