// `payer.js ENDPOINT SECONDS` pays for so long, and prints the milliseconds that the node took to
// make each payment final. It is a process of its own, so that simulated players do not delay its
// event loop.
import { setTimeout as sleep } from "node:timers/promises";
import { WebSocket } from "ws";
import { Connection, Key, Wallet } from "../src/index.js";

Object.assign(globalThis, { WebSocket });
const latencies: number[] = [];

class Timed extends Connection {
  override async call(...args: Parameters<Connection["call"]>) {
    const start = performance.now();
    const reply = await super.call(...args);
    if (args[0] === "smt_submitTransaction") latencies.push(performance.now() - start);
    return reply;
  }
}

const connection = new Timed(process.argv[2]!);
const [wallet, payee] = [new Wallet(connection, Key.make()), Key.make().address("smtdev")];
await wallet.faucet(1000n);
for (
  const end = Date.now() + 1000 * Number(process.argv[3]);
  Date.now() < end;
  await sleep(100 + 100 * Math.random())
)
  await wallet.pay(payee, 1n);
console.log(JSON.stringify(latencies));
connection.close();
