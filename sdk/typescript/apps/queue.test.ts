import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Queue } from "../out/apps/queue/web/generated/Queue.js";
import { Connection, decode, Key, rows } from "../out/apps/queue/web/generated/smt-client/index.js";
import { shows, skipBrowser, tabs } from "../test/browser.js";
import { env, python, skipPython as skip, start } from "../test/dev.js";
import { checkLayout, deploy, isFull, report, until } from "./app.js";

const [JOBS, WORKERS, KILLS] = isFull ? [10_000, 4, 40] : [60, 2, 3];
const [EXTEND, COMPLETE] = [12, 13];
const app = await deploy("queue");
const queue = new Queue(new Connection(app.endpoint), app.object, Key.make());
const payload = (number: number) => Buffer.alloc(32 << 10, `job ${number};`);
const sha256 = (bytes: Uint8Array | string) => createHash("sha256").update(bytes).digest("hex");
const script = (...args: string[]) =>
  start(
    [...args, "--rpc", app.endpoint],
    { cwd: app.folder, stdio: ["ignore", "pipe", "inherit"] },
    python,
  );

function worker(...program: string[]) {
  const child = script(...program, app.object, "--lease-ms", "2000");
  child.stdout!.resume();
  return child;
}

async function submit(bytes: Uint8Array): Promise<bigint> {
  for (;;) {
    const id = await queue.submit(bytes, 0).catch((error) => assert.equal(error.kind, "full"));
    if (id) return id;
    await sleep(500);
  }
}

test(
  `${JOBS} jobs of 32 KiB are completed once each, while workers are killed`,
  { skip },
  async (context) => {
    const [began, expected, completed] = [
      performance.now(),
      new Map<bigint, string>(),
      [] as number[],
    ];
    const stop = queue.operations(0n).watch(({ method, error, arguments: args }) => {
      if (method === COMPLETE && !error) completed.push((decode(args) as number[])[0]!);
    });
    let next = 0;
    const producers = Array.from({ length: 4 }, async () => {
      while (next < JOBS) {
        const bytes = payload(next++);
        expected.set(await submit(bytes), sha256(bytes));
      }
    });
    // The other kills hit at any moment. This worker is sure to die with a lease.
    const doomed = worker(
      "-c",
      "import os, worker; worker.work = lambda _: os.kill(os.getpid(), 9); worker.main()",
    );
    await until("a worker to die in a job", () => doomed.signalCode);
    const workers = Array.from({ length: WORKERS }, () => worker("worker.py"));
    for (let kill = 1; kill < KILLS; kill++) {
      await until("progress", () => completed.length >= (kill * JOBS) / KILLS);
      assert.ok(workers.shift()!.kill("SIGKILL"), "a worker has ended by itself");
      workers.push(worker("worker.py"));
    }
    await Promise.all([...producers, until("the last jobs", () => completed.length >= JOBS)]);
    const seconds = (performance.now() - began) / 1000;
    workers.forEach((worker) => worker.kill("SIGKILL"));
    stop();

    assert.deepEqual([completed.length, new Set(completed).size], [JOBS, JOBS]);
    const results = new Map<bigint, string>();
    for await (const { id, stage } of rows((range) => queue.jobs(range), { size: 200 })) {
      results.set(
        id,
        stage.tag === "Done" ? Buffer.from(stage.value.result).toString() : stage.tag,
      );
    }
    assert.deepEqual(results, expected);
    const { leases, ...counts } = await queue.counts();
    assert.deepEqual(counts, { open: 0n, done: BigInt(JOBS), dead: 0n, bytes: 0n });
    assert.ok(leases > JOBS);
    report(
      context,
      ["jobs a second", JOBS / seconds],
      ["workers killed", KILLS],
      ["leases that expired", Number(leases) - JOBS],
    );
  },
);

test(
  "the page retries a dead letter, and a slow worker keeps its lease",
  { skip: skip || skipBrowser },
  () =>
    tabs(app.page, async (ann, bob) => {
      await ann.getByLabel("Payload").fill("poison");
      await ann.click("text=Submit");
      await until("a dead letter", async () => (await queue.take(1), (await queue.counts()).dead));
      await shows(bob, "root", "its last lease has expired");
      await checkLayout(bob, "queue");

      const extended: unknown[] = [];
      const slow = worker(
        "-c",
        "import time, worker; worker.work = lambda payload: time.sleep(1) or payload[:9].upper(); worker.main()",
      );
      const stop = queue
        .operations()
        .watch(({ method, error }) => method === EXTEND && extended.push(error));
      await bob.click("text=Retry");
      await shows(ann, "root", "POISON");
      assert.equal(
        await text(script("producer.py", app.object, "Cargo.toml").stdout!),
        "[PACKAGE]  Cargo.toml\n",
      );
      assert.ok(extended.includes(undefined));
      stop();
      slow.kill();
    }),
);

test("a restricted queue admits a script by the key in QUEUE_KEY", { skip }, async () => {
  const admitted = Key.make();
  await new Queue(new Connection(app.endpoint), app.object, Key.import(app.owner)).restrict([
    admitted.address("smtdev"),
  ]);
  const source =
    "from session import *\nwith connect(parser('').parse_args()) as queue: print('job', queue.submit(b'', 0))";
  for (const [key, expected] of [
    [admitted, /^job \d+/],
    [Key.make(), /has not admitted this key/],
  ] as const) {
    const child = start(
      ["-c", source, app.object, "--rpc", app.endpoint],
      { cwd: app.folder, env: { ...env, QUEUE_KEY: key.export() } },
      python,
    );
    assert.match(
      (await Promise.all([text(child.stdout!), text(child.stderr!)])).join(""),
      expected,
    );
  }
});
