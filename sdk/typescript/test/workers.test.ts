// Six workers in three languages pay one list from one account. They have no writable disk and are
// killed at random, and their endpoint withholds payments and releases them later.
import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test } from "node:test";
import { launch, random, skip, skipCompiler, skipPython } from "./dev.js";
import { Endpoint, reply } from "./endpoint.js";
import { type Draw, pick } from "./lies.js";
import {
  audit,
  employers,
  hasBalance,
  type Line,
  payAll,
  payouts,
  SEED,
  underKills,
} from "./payroll.js";
import { LANGUAGES, type Runner } from "./runner.js";
import { refuse } from "./stand-in.js";

/** The languages that can run here. */
const AVAILABLE = LANGUAGES.filter((language) => language !== "python" || !skipPython);

const shuffled = <T>(draw: Draw, list: T[]): T[] =>
  list
    .map((item) => ({ item, rank: draw(2 ** 30) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);

test(
  "six workers pay each payee of one list once",
  { skip: skip || skipCompiler },
  async (context) => {
    context.diagnostic(`to repeat the kills: KILL_SEED=${SEED}`);
    const { node, urls } = await launch("--shards", "1");
    context.after(() => node.kill("SIGKILL"));
    const url = urls[0]!;
    const employ = await employers(resolve("out/workers"), url);
    const [employer, lines, draw] = [
      await employ(AVAILABLE[0]!, url),
      payouts(1000, "wages"),
      random(SEED),
    ];
    const endpoint = await new Endpoint(() => urls).listen();
    const withheld: [method: string, params: object][] = [];
    const release = ([method, params]: [string, object]) =>
      reply(urls[draw(urls.length)]!, method, { ...params, timeout_ms: 100 }).catch(() => {});
    endpoint.answer = ({ method, params, honest }) => {
      if (!method.startsWith("smt_submit") || draw(3) > 0) return honest();
      withheld.push([method, params]);
      setTimeout(release, draw(3000), [method, params]);
      return { error: refuse(pick(draw, ["void", "seq_used", "overloaded", "too_old"])) };
    };
    // Each worker has its own order and portions, and begins anew after a kill.
    const work = async (runner: Runner) => {
      const paid = new Map<Line, any>();
      for (const left = shuffled(draw, lines); left.length > 0;) {
        const portion = left.splice(0, 1 + draw(200));
        // Libraries pass the endpoint's `too_old` on, as an error that is not final.
        const results = await payAll(runner, portion, ["outcome_unknown", "too_old"]);
        if (!results) return undefined;
        portion.forEach((line, at) => paid.set(line, results[at]));
      }
      return lines.map((line) => paid.get(line));
    };
    const workers = await Promise.all(
      [0, 1, 2, 3, 4, 5].map((at) => {
        const start = () => employer.start([endpoint.url(0)], AVAILABLE[at % AVAILABLE.length]);
        return underKills(draw, [500, 1000, 2000, 4000], start, work);
      }),
    );
    endpoint.close();
    await Promise.all(withheld.map(release));
    const kills = workers.reduce((sum, { kills }) => sum + kills, 0);
    context.diagnostic(
      `${kills} kills, ${withheld.length} withheld, ${endpoint.payments.size} signed`,
    );
    assert.ok(withheld.length > 0 && endpoint.payments.size > lines.length, "nothing has happened");

    // A last payment makes sure that the account has applied whatever the release has caused.
    const last = await employer.start(urls);
    await last.get("pay", payouts(1, "")[0]![0], 1, "", "credited", null);
    await last.end();
    const hashes = workers.map(({ results }) => results.map(({ id, fails }) => fails ?? id));
    for (const other of hashes) assert.deepEqual(other, hashes[0]);
    await audit(url, employer, lines, workers[0]!.results, 1);
    for (let at = 0; at < lines.length; at += 20)
      await Promise.all(
        lines.slice(at, at + 20).map(([payee, amount]) => hasBalance(url, payee, amount)),
      );
  },
);
