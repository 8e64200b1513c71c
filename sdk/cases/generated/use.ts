import { Array_, type Promise_ } from "./awkward.js";
import { Connection, Key } from "./smt-client/index.js";

/** Uses a generated client; `sdk/typescript/test/generated.test.ts` compiles this with it, beside the files of `dist`. */
export async function use(endpoint: string, address: string, socket: typeof WebSocket): Promise<unknown[]> {
  const connection = new Connection(endpoint, { WebSocket: socket });
  const object = new Array_(connection, address, Key.make());
  const added: number = await object.add(5);
  const [total, watched] = [await object.total(), await first(object.total())];
  connection.close();
  return [added, total, watched];
}

async function first<T>(stream: AsyncIterable<T>): Promise<T | undefined> {
  for await (const value of stream) return value;
}

export function refused(object: Array_, record: Promise_): void {
  // @ts-expect-error It takes a number.
  void object.add("5");
  // @ts-expect-error It answers a number.
  void object.add(5).then((text: string) => text);
  // @ts-expect-error It is not payable.
  void object.add(5, { pay: 1n });
  // @ts-expect-error No such case.
  record.class = "Ugly";
  // @ts-expect-error Only getters can be watched.
  object.add(5).watch;
}
