import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { WebSocket, WebSocketServer } from "ws";
import { addressText, decode, encode, type Plain } from "../src/index.js";
import { digest } from "../src/key.js";
import { genesis } from "./genesis.js";

export { genesis };

export type Notify = {
  (event: object | undefined, closed?: string, more?: boolean): void;
  isActive(): boolean;
};

/**
 * An endpoint whose answers are those of a function. It may throw errors of the node, made by
 * `refuse`.
 */
export async function serve(
  answer: (method: string, params: any, notify: Notify, socket: WebSocket) => unknown,
) {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  await new Promise((listening) => server.on("listening", listening));
  let subscriptions = 0;
  server.on("connection", (socket) => {
    const active = new Set<string>();
    socket.on("message", async (data) => {
      const { id, method, params } = JSON.parse(String(data));
      const reply = (body: object) => socket.send(JSON.stringify({ jsonrpc: "2.0", id, ...body }));
      if (method === "smt_unsubscribe")
        return reply({ result: { removed: active.delete(params.subscription) } });
      const subscription = String(subscriptions++);
      const early: object[] = [];
      const send = (params: object) =>
        active.has(subscription) &&
        socket.send(JSON.stringify({ jsonrpc: "2.0", method: "smt_subscription", params }));
      const notify: Notify = (event, closed, more) => {
        const message = {
          subscription,
          topic: params.topic,
          ...(closed ? { closed } : { event }),
          more,
        };
        if (active.has(subscription)) send(message);
        else early.push(message);
      };
      let isConfirmed = false;
      notify.isActive = () =>
        socket.readyState === WebSocket.OPEN && (!isConfirmed || active.has(subscription));
      try {
        const result = await answer(method, params, notify, socket);
        if (method !== "smt_subscribe") return reply({ result });
        active.add(subscription);
        isConfirmed = true;
        reply({ result: { subscription } });
        early.splice(0).forEach(send);
      } catch (error) {
        reply({ error });
      }
    });
  });
  return {
    url: `ws://127.0.0.1:${(server.address() as { port: number }).port}`,
    /** Ends all connections at once, without a word. */
    cut: () => server.clients.forEach((socket) => socket.terminate()),
    close: () => (server.clients.forEach((socket) => socket.terminate()), server.close()),
  };
}

export const refuse = (kind: string, retryable = false, details = {}) => ({
  code: -32003,
  message: kind,
  data: { kind, retryable, final: !retryable, details },
});

export const nodeInfo = (time = Date.now()) => ({
  network: genesis.network,
  genesis_hash: genesis.hash,
  address_prefix: "smtdev",
  time_us: `${time}000`,
});

/**
 * A shared object as in `docs/reference/rpc.md`: a total (method 1) that grows (method 2). Several
 * endpoints can serve one.
 */
export class Counter {
  total = 0;
  readonly log: { id: string; caller: string; seq: number; by: number; answer: number }[] = [];
  readonly #next = new Map<string, number>();
  readonly #waiting = new Map<string, { id: string; by: number }>();
  readonly #changed = new Set<() => void>();

  /** How likely a connection is cut before or after an operation is taken. */
  constructor(private readonly faults = 0) {}

  answer = async (
    method: string,
    params: any,
    notify: Notify,
    socket: WebSocket,
  ): Promise<unknown> => {
    const ordinal = () => String(this.log.length * 1024);
    if (method === "smt_nodeInfo" || method === "smt_getTime") return nodeInfo();
    if (method === "smt_getGenesis") return genesis;
    if (method === "smt_getOperations")
      return { operations: [], next: String((this.log.length + 1) * 1024) };
    if (method === "smt_readObject")
      return { answer: bytesToHex(encode(this.total)), ordinal: ordinal() };
    if (method === "smt_subscribe") {
      let at = Number(params.from ?? 0) / 1024;
      const push = () => {
        if (params.topic === "answer")
          return notify({ answer: bytesToHex(encode(this.total)), ordinal: ordinal() });
        for (at = Math.max(Math.ceil(at), 1); at <= this.log.length; at++) {
          const { by, answer, caller, seq, ...rest } = this.log[at - 1]!;
          const outcome =
            by === 13
              ? { error: refuse("refused", false, { refusal: "unlucky" }) }
              : { answer: bytesToHex(encode(answer)) };
          const address = addressText(
            digest("smt 2026-11-20 account address", hexToBytes(caller)),
            "smtdev",
          );
          notify({
            ...rest,
            ...outcome,
            origin: "signed",
            seq: String(seq),
            caller: address,
            method: 2,
            ordinal: String(at * 1024),
            arguments: bytesToHex(encode([by])),
            time_us: "0",
          });
        }
      };
      push();
      this.#changed.add(push);
      return;
    }
    if (Math.random() < this.faults) socket.terminate();
    const bytes = hexToBytes(params.operation);
    const view = new DataView(bytes.buffer);
    const [lane, seq] = [bytesToHex(bytes.slice(36, 76)), Number(view.getBigUint64(76, true))];
    const id = bytesToHex(digest("smt 2026-12-22 operation", bytes.slice(0, -64)));
    const place = `${lane} ${seq}`;
    const waits = this.#waiting.get(place);
    if (waits && waits.id !== id) throw refuse("seq_conflict");
    if (seq >= this.#next.get(lane)! || !this.#next.has(lane))
      this.#waiting.set(place, { id, by: (decode(bytes.slice(109, -64)) as Plain[])[0] as number });
    for (let wait = 0; wait < 100; wait++) {
      await new Promise((wake) => setTimeout(wake, 3 * Math.random()));
      this.#run(lane);
      if (seq < this.#next.get(lane)!) break;
    }
    if (Math.random() < this.faults) socket.terminate();
    const next = this.#next.get(lane) ?? 0;
    if (seq >= next) throw refuse("timeout", true);
    const [at, ran] = [
      this.log.findIndex((entry) => entry.id === id) + 1,
      this.log.find((entry) => entry.id === id),
    ];
    if (!ran) throw refuse("seq_used", false, { next_seq: String(next) });
    if (ran.by === 13)
      throw refuse("refused", false, { refusal: "unlucky", ordinal: String(at * 1024) });
    return { answer: bytesToHex(encode(ran.answer)), ordinal: String(at * 1024) };
  };

  /** `lane`: the caller's key and the lane's number. */
  #run(lane: string): void {
    for (let seq = this.#next.get(lane) ?? 0; ; seq++) {
      this.#next.set(lane, seq);
      const ready = this.#waiting.get(`${lane} ${seq}`);
      if (!ready) return;
      this.#waiting.delete(`${lane} ${seq}`);
      if (ready.by !== 13) this.total += ready.by;
      this.log.push({ ...ready, caller: lane.slice(0, 64), seq, answer: this.total });
      for (const push of this.#changed) push();
    }
  }
}
