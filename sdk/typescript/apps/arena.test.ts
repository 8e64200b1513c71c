import assert from "node:assert/strict";
import { generateKeyPairSync, sign } from "node:crypto";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Arena, type Frame } from "../out/apps/arena/web/generated/Arena.js";
import { Connection, Key } from "../out/apps/arena/web/generated/smt-client/index.js";
import { Playback } from "../out/apps/arena/web/playback.js";
import { type Point, Sight } from "../out/apps/arena/web/sight.js";
import { shows, skipBrowser, tabs } from "../test/browser.js";
import { start } from "../test/dev.js";
import { checkLayout, deploy, isFull, quantile, report, until } from "./app.js";

const [PLAYERS, SECONDS] = isFull ? [50, 30] : [4, 1];
const STEER_MS = 500;
const app = await deploy("arena");
const spectator = new Arena(new Connection(app.endpoint), app.object);
const tick = async () => (await spectator.near([0, 0])).tick;
const pay = (seconds: number) =>
  json(
    start(
      ["out/apps/payer.js", app.endpoint, String(seconds)],
      { stdio: ["ignore", "pipe", "inherit"] },
      process.execPath,
    ).stdout!,
  ) as Promise<number[]>;

/**
 * Real players sign on their own machines. Here all share one thread, which signing in JavaScript
 * would fill.
 */
function nativeKey(): Key {
  const { privateKey } = generateKeyPairSync("ed25519");
  const secret = privateKey.export({ type: "pkcs8", format: "der" }).subarray(-32).toString("hex");
  return Object.assign(Key.import(secret), {
    sign: (id: Uint8Array) => sign(null, id, privateKey),
  });
}

/**
 * A player with a key and a socket of its own. It watches with the page's code, chases food, and
 * starts again when it is eaten.
 */
async function bot(name: string) {
  const connection = new Connection(app.endpoint);
  const arena = new Arena(connection, app.object, nativeKey());
  await arena.online.join(undefined);
  let own = await arena.spawn(name);
  let [missing, isPlaying] = [0, true];
  const counts = { frames: 0, calls: 0 };
  const sight = new Sight(
    arena,
    ({ blobs }) => {
      const found = blobs.find(({ player }) => player === own.player);
      [own, missing] = found ? [found, 0] : [own, missing + 1];
      counts.frames++;
      sight.moveTo(own.at);
    },
    (error) => assert.ok(!isPlaying, error),
  );
  sight.moveTo(own.at);
  arena.ranking().watch(
    () => {},
    (error) => assert.ok(!isPlaying, error),
  );

  async function act() {
    const distance = ([x, y]: Point) => Math.hypot(x - own.at[0], y - own.at[1]);
    const [nearest] = [...sight.food.values()].flat().sort((a, b) => distance(a) - distance(b));
    if (missing > 3) [own, missing] = [await arena.spawn(name), 0];
    else await arena.steer(nearest ?? own.at, Math.random() < 0.01);
    counts.calls++;
  }
  const playing = (async () => {
    while (isPlaying) await Promise.all([act(), sleep(STEER_MS * (0.5 + Math.random()))]);
  })();
  return { counts, stop: () => ((isPlaying = false), playing.then(() => connection.close())) };
}

const bots = (count: number) =>
  Promise.all(Array.from({ length: count }, (_, at) => bot(`bot ${at + 1}`)));

async function foodCount() {
  const cells = await Promise.all(
    Array.from({ length: 25 }, (_, at) => spectator.food([at % 5, Math.floor(at / 5)])),
  );
  return cells.flat().length;
}

test(`the arena ticks for ${PLAYERS} players beside payments, and stops when they have left`, async (context) => {
  const alone = await pay(SECONDS / 2);
  const players = await bots(PLAYERS);
  await until("the food", async () => (await tick()) > 40);
  const [first, began] = [await tick(), performance.now()];
  players.forEach(({ counts }) => Object.assign(counts, { frames: 0, calls: 0 }));
  const beside = await pay(SECONDS);
  const [ticks, seconds] = [(await tick()) - first, (performance.now() - began) / 1000];
  const rates = (of: "frames" | "calls") => players.map(({ counts }) => counts[of] / seconds);
  const [frames, calls, food] = [rates("frames"), rates("calls"), await foodCount()];
  assert.ok(
    Math.min(...frames) > 0 && Math.abs(food - 600) < 20,
    `${food} food, frames a second: ${frames}`,
  );
  await until("a player to grow", async () =>
    (await spectator.ranking()).some(({ mass }) => mass > 20),
  );

  await Promise.all(players.map(({ stop }) => stop()));
  await until("an empty arena", async () => (await spectator.ranking()).length === 0, 30);
  const last = await tick();
  await sleep(300);
  assert.equal(await tick(), last);
  report(
    context,
    ["ticks a second", ticks / seconds, "≥", 19.5],
    ["frames a second, median player", quantile(frames, 0.5), "≥", 18],
    ["frames a second, slowest player", quantile(frames, 0), "≥", 15],
    ["calls a second, median player", quantile(calls, 0.5), "≥", 900 / STEER_MS],
    ["food", food],
    ["payment alone, median ms", quantile(alone, 0.5)],
    ["payment beside the game, median ms", quantile(beside, 0.5), "≤", 2 * quantile(alone, 0.5)],
    ["payment alone, p95 ms", quantile(alone, 0.95)],
    ["payment beside the game, p95 ms", quantile(beside, 0.95), "≤", 50],
  );
});

test("two tabs play", { skip: skipBrowser }, () =>
  tabs(app.page, async (ann, bob) => {
    for (const [tab, name] of [
      [ann, "Ann"],
      [bob, "Bob"],
    ] as const) {
      await tab.getByLabel("Your name").fill(name);
      await tab.click("text=Play");
    }
    await Promise.all([shows(ann, "leaders", "Bob"), shows(bob, "leaders", "Ann")]);
    for (const [tab, name] of [
      [ann, "Ann"],
      [bob, "Bob"],
    ] as const) {
      const x = async () => (await spectator.ranking()).find((rank) => rank.name === name)!.at[0];
      const before = await x();
      const direction = before < 1500 ? 1 : -1;
      await tab.mouse.move(640 + 200 * direction, 360);
      await until(
        `${name} to follow the pointer`,
        async () => ((await x()) - before) * direction > 50,
      );
      await tab.mouse.move(640, 360);
    }
    await bob.close();
    await ann.waitForSelector("li:has-text('Bob')", { state: "detached" });
    await checkLayout(ann, "arena");
  }),
);

test("motion is smooth although a frame is lost", () => {
  const frame = (tick: number): Frame => ({
    tick,
    blobs: [{ id: 1, player: 1, at: [10 * tick, 0], target: [0, 0], mass: 20, apart: 0 }],
  });
  const playback = new Playback();
  const places = Array.from({ length: 200 }, (_, step) => {
    if (step % 5 === 0 && step !== 100) playback.add(frame(1000 + step / 5));
    return playback.advance(10)[0]!.at[0];
  }).slice(50);
  assert.ok(places.slice(1).every((x, at) => Math.abs(x - places[at]! - 2) < 0.5));
});
