import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { hexToBytes } from "@noble/hashes/utils.js";
import { WebSocket } from "ws";
import {
  addressBytes,
  Connection,
  type Form,
  Key,
  SharedObject,
  SmtError,
  t,
} from "../src/index.js";
import { call, type Outcome, type State } from "./engine.js";
import { binary, dev, publish, random, skip, skipCompiler } from "./dev.js";

const SEED = Number(process.env.ENGINE_SEED ?? Date.now() % 100_000);
const CALLS = Number(process.env.ENGINE_CALLS ?? 80);
const draw = random(SEED);
const number = (max: number) => draw(max + 1);
const word = (max: number) => "é".repeat(draw(3)).padEnd(draw(max), "word ");

type Made = [method: number, form: Form<any>, values: unknown[]];
const one = <T extends unknown[]>(...made: T): T[number] => made[draw(made.length)];

/**
 * Draws a call of each program. Some are refused, some panic. `cells`: those of the game's board.
 */
const programs: Record<string, (cells: number[]) => Made> = {
  counter: () =>
    one<Made[]>(
      [1, t.tuple(), []],
      [2, t.tuple(t.i32), [number(2 ** 31 - 1) - 2 ** 30]],
      [9, t.tuple(), []],
      [2, t.tuple(t.string), ["one"]],
    ),
  chat: () =>
    one<Made[]>(
      [1, t.tuple(), []],
      [2, t.tuple(t.u32), [number(120)]],
      [3, t.tuple(t.string), [word(40)]],
      [4, t.tuple(t.string), [word(600)]],
      [4, t.tuple(t.string), [word(60)]],
      [5, t.tuple(t.string), [word(20)]],
    ),
  game: (cells) => {
    // Beside a cell that somebody holds.
    const held = [...cells].flatMap((holder, cell) => (holder > 0 ? [cell] : []));
    const cell = held.length > 0 ? one(...held) + one(-17, -16, -15, -1, 1, 15, 16, 17) : 0;
    const [join, claim]: Made[] = [
      [2, t.tuple(t.string), [word(25)]],
      [3, t.tuple(t.u8, t.u8), [cell & 15, (cell >> 4) & 31]],
    ];
    return one<Made[]>([1, t.tuple(), []], join!, join!, claim!, claim!, claim!, claim!, claim!);
  },
  scores: () =>
    one<Made[]>(
      [1, t.tuple(t.u32, t.u32), [number(300), number(2 ** 32 - 1)]],
      [1, t.tuple(t.u32, t.u32), [number(300), number(100)]],
      [2, t.tuple(t.u32), [number(50)]],
      [3, t.tuple(t.u32, t.u32), [number(300), number(20)]],
      [4, t.tuple(t.u32), [number(5_000)]],
      [5, t.tuple(t.u32), [number(5_000)]],
      [6, t.tuple(t.u32), [number(5)]],
      [8, t.tuple(t.u32), [number(50)]],
      [10, t.tuple(), []],
      [11, t.tuple(t.u32), [number(5_000)]],
    ),
};

const any: Form<unknown> = { write: () => null, read: (plain) => plain };

test("programs do the same in another engine", { skip: skip || skipCompiler }, async (context) => {
  context.diagnostic(
    `to repeat: ENGINE_SEED=${SEED} ENGINE_CALLS=${CALLS} SMT_NODE=${binary} node --test --test-force-exit out/engine.test.js`,
  );
  const network = await dev();
  const connection = new Connection(network.endpoints, {
    WebSocket: WebSocket as unknown as typeof globalThis.WebSocket,
  });
  const ask = (method: string, params: object) => connection.insist(method, params);
  const counts = { answers: 0, errors: 0 };

  for (const [name, make] of Object.entries(programs)) {
    const address = await publish(name, network.endpoints[0]!);
    const callers = [1, 2, 3].map(() => new SharedObject(connection, address, Key.make()));
    let made = 0;
    for (; made < CALLS; made += callers.length) {
      const cells =
        name === "game" ? ((await callers[0]!.ask(1, t.tuple(), [], any)) as number[][])[0]! : [];
      const calls = callers.map((caller) =>
        caller.change(...make(cells), any).catch((error) => assert.ok(error instanceof SmtError)),
      );
      // A player can claim a cell every 250 ms.
      await Promise.all([...calls, sleep(name === "game" ? 80 : 0)]);
    }

    const info = await ask("smt_getObject", { object: address });
    const module = new WebAssembly.Module(
      hexToBytes((await ask("smt_getProgram", { program: info.program })).module),
    );
    const [owner, own] = [addressBytes(info.owner), addressBytes(address)];
    let state: State = new Map();
    for (let from = "0", ran = 0; ran < made;) {
      const page = await ask("smt_getOperations", { object: address, from });
      const replays = await Promise.all(
        page.operations.map(({ ordinal }: any) =>
          ask("smt_replayOperation", { object: address, ordinal }),
        ),
      );
      for (const { touched, operation } of replays) {
        const { caller, ordinal, time_us, method, arguments: args, answer, error } = operation;
        const expected = error ? { error: [SmtError.from(error).kind, error.message] } : { answer };
        const changed = new Map<string, string | undefined>(
          touched.map(({ key, after }: any) => [key, after]),
        );
        const about = {
          caller: addressBytes(caller),
          owner,
          object: own,
          time_ms: BigInt(time_us) / 1000n,
          ordinal: BigInt(ordinal),
        };
        const run = (first: number) =>
          call(
            module,
            state,
            { ...about, seed: Uint8Array.of(first, ...Array(31).fill(0)) },
            method,
            hexToBytes(args),
          );
        const fits = (outcome: Outcome) =>
          [...changed].every(([key, after]) => outcome.state.get(key) === after);
        // The seed comes from the log, which clients do not see. These programs use no more than
        // its first byte, so one of 256 fits.
        let outcome = run(0);
        for (let first = 1; first < 256 && !fits(outcome); first++) outcome = run(first);
        const { state: next, ...result } = outcome;
        assert.deepEqual(result, expected, `${name}, method ${method}, arguments ${args}`);
        assert.ok(fits(outcome), `${name}, method ${method}, arguments ${args}: other changes`);
        state = next;
        counts[error ? "errors" : "answers"]++;
        ran++;
      }
      from = page.next;
    }
    const { entries } = await ask("smt_getObjectState", { object: address });
    assert.deepEqual(
      [...state].sort(),
      entries.map(({ key, value }: any) => [key, value]),
    );
  }
  context.diagnostic(`${counts.answers} answers, ${counts.errors} errors`);
  connection.close();
  await network.stop();
});
