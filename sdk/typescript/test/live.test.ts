import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Key, LiveAnswer, LivePages, optimistic, type PagesOptions } from "../src/index.js";
import { random } from "./dev.js";
import { listOf, Numbers, soon } from "./list.js";

/** Loads a whole list. `shown` gets each later value. */
async function loadAll(client: Numbers, options: PagesOptions<number>, loaded = () => {}) {
  const [pages, shown] = [new LivePages(client.page, options), [] as number[][]];
  let stop = () => {};
  await new Promise<void>(
    (done) =>
      (stop = pages.subscribe(({ hasMore }) => (loaded(), hasMore ? pages.more() : done()))),
  );
  stop();
  return { pages, shown, stop: pages.subscribe(({ value }) => shown.push(value)) };
}

async function counts(client: Numbers) {
  const shown: unknown[] = [];
  new LiveAnswer(client.count()).subscribe(({ value }) => shown.push(value));
  await soon(() => shown.length, 1);
  return shown;
}

test("an answer's key names its arguments and its signer", async (context) => {
  const { client, connection } = await listOf(context, 0);
  const other = new Numbers(connection, client.objectAddress, Key.make());
  assert.equal(
    new Set([client.count(), client.count(), client.count(1), other.count()].map(({ key }) => key))
      .size,
    3,
  );
});

test("100,000 rows need 16 watches, and a distant page catches up when it gets the focus", async (context) => {
  const { list, client } = await listOf(context, 100_000, 2);
  let most = 0;
  const { pages, stop } = await loadAll(
    client,
    { size: 100, key: (row) => row },
    () => (most = Math.max(most, list.watches)),
  );
  assert.deepEqual(pages.state.value, list.rows);
  assert.equal(most, 16 + 1, "one more loads the next page");
  list.set([-1, 100_001, ...list.rows, 200_001]);
  await soon(() => pages.state.value.length, 100_002);
  pages.focus(50_000);
  await soon(() => pages.state.value.length, 100_003);
  assert.deepEqual(pages.state.value, list.rows);
  stop();
  await soon(() => list.watches, 0);
});

test("pages never drop or double a row while they grow, split, empty and reconnect", async (context) => {
  const [{ list, client, server }, draw] = [await listOf(context, 30, 10), random(1)];
  const { pages, shown } = await loadAll(client, { size: 4, livePages: Infinity });
  const lasting = list.rows.filter((row) => row % 50 === 0);
  list.delays.watch = () => draw(8);
  for (let round = 0; round < 150; round++) {
    const gap = draw(400) - 50;
    const kept = list.rows.filter((row) => lasting.includes(row) || Math.abs(row - gap) > 10);
    list.set([...kept, ...Array.from({ length: draw(9) }, () => draw(400) - 50)]);
    if (round % 50 === 25) server.cut();
    await sleep(draw(5));
  }
  await soon(() => pages.state.value, list.rows);
  assert.ok(shown.length > 20);
  for (const rows of shown)
    assert.ok(
      rows.every((row, at) => at === 0 || row > rows[at - 1]!) &&
        lasting.every((row) => rows.includes(row)),
    );
  list.set([]);
  await soon(() => pages.state.value, []);
});

test("a row with a key is shown once while it moves between pages", async (context) => {
  const [{ list, client }, draw] = [await listOf(context, 20, 101), random(2)];
  const key = (row: number) => row % 100;
  const { pages, shown } = await loadAll(client, { size: 5, key });
  list.delays.watch = () => draw(20);
  for (let id = 0; id < 12; id++) {
    list.set(list.rows.map((row) => (key(row) === id ? 100 * draw(20) + id : row)));
    await soon(() => pages.state.value, list.rows);
  }
  for (const rows of shown) assert.deepEqual([rows.length, new Set(rows.map(key)).size], [20, 20]);
});

test("watches of one object change together, also when they come back one by one after a lost connection", async (context) => {
  const [{ list, client, server }, draw] = [await listOf(context, 1), random(3)];
  const [shown, rendered] = [[] as number[], new Set<string>()];
  // Like a framework, this renders when the task is over.
  const watch = (at: number) =>
    client
      .count(at)
      .watch((count) => ((shown[at] = count), queueMicrotask(() => rendered.add(shown.join()))));
  list.startDelay = () => draw(30);
  for (let count = 2; count < 12; count++) {
    if (count < 4) watch(count - 2);
    else if (count % 2 === 0) server.cut();
    list.set([...list.rows, count]);
    await soon(() => shown, count < 3 ? [count] : [count, count]);
  }
  assert.deepEqual(
    [...rendered].filter((text) => new Set(text.split(",")).size > 1),
    [],
  );
});

test("a watch that does not come back holds up the others only until it is ended", async (context) => {
  const { list, client, server } = await listOf(context, 1);
  const shown: number[] = [];
  client.count().watch((count) => shown.push(count));
  const stop = client.count(1).watch((count) => shown.push(count));
  await soon(() => shown, [1, 1]);
  const delays = [0, 5_000];
  list.startDelay = () => delays.shift()!;
  server.cut();
  list.set([1, 2]);
  await soon(() => list.subscribed, 3);
  await sleep(50);
  assert.deepEqual(shown, [1, 1]);
  stop();
  await soon(() => shown, [1, 1, 2]);
});

test("a getter that ignores its range is an error, not an endless list", async (context) => {
  const { client } = await listOf(context, 9);
  const pages = new LivePages(() => client.page({ after: null, until: null, limit: 2 }));
  pages.subscribe(pages.more);
  await soon(() => [pages.state.error?.kind, pages.state.value], ["unexpected_answer", [0, 1]]);
});

for (const [first, watch, reply] of [
  ["answer", 0, 40],
  ["reply", 40, 0],
] as const) {
  test(`optimistic updates count once if the ${first} comes first`, async (context) => {
    const { list, client } = await listOf(context, 9);
    const [counted, { pages, shown }] = [await counts(client), await loadAll(client, { size: 3 })];
    list.delays = { watch: () => watch, reply: () => reply };
    for (const row of [-1, -2, -3]) {
      const call = optimistic(client.insert(row), client.page, (rows) => [row - 0.5, ...rows]);
      void optimistic(call, client.count(), (count) => count + 1);
      assert.deepEqual([counted.at(-1), pages.state.value[0]], [9 - row, row - 0.5]);
      await sleep(20);
    }
    await soon(() => pages.state.value.slice(0, 4), [-3, -2, -1, 0]);
    assert.deepEqual(counted, [9, 10, 11, 12]);
    const lengths = shown.map(({ length }) => length);
    assert.deepEqual(
      lengths.filter((length, at) => length !== (lengths[at - 1] ?? 9)),
      [10, 11, 12],
    );
  });
}

test("an optimistic update ends if its call fails, changes nothing, or is wrapped in another promise", async (context) => {
  const { list, client } = await listOf(context, 3);
  const shown = await counts(client);
  const expecting = (call: Promise<void>) =>
    optimistic(call, client.count(), (count) => count + 10);
  await assert.rejects(expecting(client.insert(13)), { kind: "unlucky" });
  await soon(() => shown, [3, 13, 3]);
  await expecting(client.insert(1));
  await soon(() => shown.slice(3), [13, 3]);
  list.delays.reply = () => 30;
  await expecting(client.insert(7).then(() => {}));
  await soon(() => shown.slice(5), [13, 4]);
});

test("presence sends only the newest value, and renews lease and will with the last accepted one", async (context) => {
  const { list, client } = await listOf(context, 0);
  const timers = context.mock.method(globalThis, "setTimeout");
  const session = await client.online.join(["a"]);
  await Promise.all(["b", "c", "c"].map((value) => session.update([value])));
  await assert.rejects(session.update(["13"]), { kind: "unlucky" });
  const [[name, will] = []] = list.wills;
  const later = Date.now() + 20_000;
  context.mock.method(Date, "now", () => later);
  timers.mock.calls.find((call) => call.arguments[1] === 20_000)!.arguments[0]();
  await soon(() => list.presence, [["a"], ["c"], ["13"], ["c"]]);
  assert.ok(list.wills.size === 1 && list.wills.get(name!) !== will);
  await session.leave();
  await soon(() => list.wills.size, 0);
});
