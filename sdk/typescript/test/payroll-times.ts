// Measures how many single payments take as long as a list of 1,000, in each language.
// `scripts/bench payroll` starts this.
import { resolve } from "node:path";
import { launch } from "./dev.js";
import { employers, payouts } from "./payroll.js";
import { LANGUAGES } from "./runner.js";

const [LIST, SINGLES, ROUNDS] = [1000, 50, 7];
const [BOUND, GOAL] = [50, 20];

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!;
const row = (first: string, ...cells: string[]) =>
  console.log(first.padEnd(12) + cells.map((cell) => cell.padStart(18)).join(""));

const { urls } = await launch("--shards", "1");
const employ = await employers(resolve("out/payroll-times"), urls[0]!);
console.log(`Medians of ${ROUNDS} rounds. The ratio's bound is ${BOUND}, and its goal ${GOAL}.`);
row("language", "one payment", `a list of ${LIST}`, "ratio", "lowest, highest");
let isMissed = false;
for (const language of LANGUAGES) {
  const runner = await (await employ(language, urls[0]!)).start(urls);
  const rounds = [];
  for (let round = 0; round < ROUNDS; round++) {
    // Each measurement follows a call of its own kind, which fills the caches.
    await runner.get("time each", payouts(2, `first ${round}`));
    const single = (await runner.get("time each", payouts(SINGLES, `single ${round}`))) / SINGLES;
    await runner.get("time many", payouts(LIST, `second ${round}`));
    rounds.push({ single, list: await runner.get("time many", payouts(LIST, `list ${round}`)) });
  }
  await runner.end();
  const ratios = rounds.map(({ single, list }) => list / single);
  const times = [
    median(rounds.map(({ single }) => single)),
    median(rounds.map(({ list }) => list)),
  ].map((ms) => `${ms.toFixed(1)} ms`);
  row(
    language,
    ...times,
    median(ratios).toFixed(1),
    `${Math.min(...ratios).toFixed(0)}, ${Math.max(...ratios).toFixed(0)}`,
  );
  isMissed ||= median(ratios) > BOUND;
}
process.exit(Number(isMissed));
