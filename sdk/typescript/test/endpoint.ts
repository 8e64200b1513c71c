// An endpoint between a client and an honest network. A test decides what it answers, and learns
// what the client has signed.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { WebSocket, WebSocketServer } from "ws";
import { digest } from "../src/key.js";
import { applyPatch, readFrame } from "../src/patch.js";
import { idText } from "../src/request.js";
import { TLS } from "./runner.js";

/** A JSON-RPC reply without its id. */
export interface Reply {
  result?: any;
  error?: any;
}

/** One WebSocket of a client. */
export interface Line {
  send(text: string): void;
  cut(): void;
  /** Whether notifications are withheld. */
  isMuted?: boolean;
}

export interface Call {
  id: unknown;
  method: string;
  params: any;
  line: Line;
  /** Passes the call on to the node, perhaps with other parameters. */
  honest(params?: object): Promise<Reply>;
}

/** Returns the reply to a call, or nothing to leave it unanswered. */
export type Answerer = (call: Call) => Reply | void | Promise<Reply | void>;

/** One call to a node, over HTTP. */
export async function reply(url: string, method: string, params: object = {}): Promise<Reply> {
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
  const { result, error } = await (await fetch(url, { method: "POST", body })).json();
  return { result, error };
}

/** The result of a call to a node, repeated while its error is retryable. */
export async function ask(url: string, method: string, params: object = {}): Promise<any> {
  for (let left = 300; ; left--) {
    const { result, error } = await reply(url, method, params);
    if (!error) return result;
    if (!error.data.retryable || left === 0) throw new Error(`${method}: ${error.message}`);
    await new Promise((wake) => setTimeout(wake, 100));
  }
}

const SIGNATURE_BYTES = 64;

/** The fields of a signed payment, by docs/reference/formats.md. */
export function readPayment(hex: string) {
  const record = Buffer.from(hexToBytes(hex)).subarray(0, -SIGNATURE_BYTES);
  return {
    id: bytesToHex(digest("smt 2026-11-20 payment", record)),
    network: record.readUInt32LE(0),
    seq: record.readBigUInt64LE(36),
    amount: Number(record.readBigUInt64LE(76)),
    memo: record.toString("utf8", 88, record.length - 16),
    requestId: idText(record.subarray(-16)),
  };
}

/** The fields of a signed operation. */
export function readOperation(hex: string) {
  const record = Buffer.from(hexToBytes(hex)).subarray(0, -SIGNATURE_BYTES);
  return {
    id: bytesToHex(digest("smt 2026-12-22 operation", record)),
    network: record.readUInt32LE(0),
    arguments: record.toString("hex", 109),
  };
}

/** The newest answer of a subscription, and whether the client was told another one. */
interface Answers {
  honest: Uint8Array;
  isForged: boolean;
}

export class Endpoint {
  /** Everything signed that has arrived here, in hex, whether or not it was passed on. */
  readonly payments = new Set<string>();
  readonly operations = new Set<string>();
  readonly logins = new Set<string>();
  readonly lines = new Set<Line>();
  answer: Answerer = ({ honest }) => honest();
  /** May change a notification of the node. Returns whether the client gets it. */
  notify: (params: any) => boolean = () => true;
  readonly #server;
  readonly #scheme: string;

  /** `nodes` gives the URLs of the replicas, which change when the network restarts. */
  constructor(nodes: () => string[], { tls = false } = {}) {
    this.#server = tls
      ? createSecureServer({
          cert: readFileSync(`${TLS}/server.pem`),
          key: readFileSync(`${TLS}/server.key`),
        })
      : createServer();
    this.#scheme = tls ? "https" : "ws";
    new WebSocketServer({ server: this.#server }).on("connection", (client, { url }) =>
      this.#serve(client, nodes()[Number(url!.slice(1))]!),
    );
  }

  async listen(): Promise<this> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return this;
  }

  /** Where a client reaches the replica with this number. */
  url(replica: number): string {
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as { port: number }).port}/${replica}`;
  }

  cut(): void {
    this.lines.forEach((line) => line.cut());
  }

  close(): void {
    this.cut();
    this.#server.close();
  }

  /** `notify` sees the whole answer. It may change that, or set `patch` in the event. */
  #passPatch(client: WebSocket, message: Buffer, answers: Map<string, Answers>): void {
    const { subscription, ordinal, patch, more } = readFrame(message)!;
    const before = answers.get(subscription);
    const honest = applyPatch(before?.honest ?? new Uint8Array(), patch);
    const params: any = {
      subscription,
      topic: "answer",
      event: { ordinal, answer: bytesToHex(honest) },
      more,
    };
    const isPassed = this.notify(params);
    const { event } = params;
    const isForged = !isPassed || event?.answer !== bytesToHex(honest);
    answers.set(subscription, { honest, isForged });
    if (!isPassed) return;
    if (!event)
      return client.send(JSON.stringify({ jsonrpc: "2.0", method: "smt_subscription", params }));
    const hex = (number: string | number | bigint, bytes: number) =>
      BigInt(number)
        .toString(16)
        .padStart(2 * bytes, "0");
    const steps =
      isForged || before?.isForged
        ? `01${hex(event.answer.length / 2, 4)}${event.answer}`
        : bytesToHex(patch);
    client.send(
      hexToBytes(
        hex(BigInt(subscription) + (BigInt(more) << 63n), 8) +
          hex(event.ordinal, 8) +
          (event.patch ?? steps),
      ),
    );
  }

  #serve(client: WebSocket, url: string): void {
    const node = new WebSocket(url);
    const opened = new Promise((open) => node.on("open", open));
    const waiting = new Map<unknown, (reply: Reply) => void>();
    const line: Line = {
      send: (text) => client.send(text),
      cut: () => (this.lines.delete(line), client.terminate(), node.terminate()),
    };
    this.lines.add(line);
    for (const socket of [client, node]) socket.on("error", () => {}).on("close", line.cut);

    client.on("message", async (data) => {
      const { id, method, params, login } = JSON.parse(String(data));
      if (login) this.logins.add(login);
      if (method === "smt_submitTransaction") this.payments.add(params.payment);
      if (method === "smt_submitTransactions")
        for (const payment of params.payments) this.payments.add(payment);
      if (method === "smt_submitOperation") this.operations.add(params.operation);
      const text = (changed?: object) =>
        changed
          ? JSON.stringify({ jsonrpc: "2.0", id, method, params: changed, login })
          : String(data);
      const honest = (changed?: object) =>
        opened.then(
          () => new Promise<Reply>((done) => (waiting.set(id, done), node.send(text(changed)))),
        );
      const reply = await this.answer({ id, method, params, line, honest });
      if (reply) line.send(JSON.stringify({ jsonrpc: "2.0", id, ...reply }));
    });
    const answers = new Map<string, Answers>();
    node.on("message", (data, isBinary) => {
      if (line.isMuted && (isBinary || JSON.parse(String(data)).params)) return;
      if (isBinary)
        return void setImmediate(
          () => this.lines.has(line) && this.#passPatch(client, data as Buffer, answers),
        );
      const { id, result, error, method, params } = JSON.parse(String(data));
      // A reply passes through promises, and a subscription's first event must not overtake it.
      const pass = () =>
        this.lines.has(line) &&
        this.notify(params) &&
        line.send(JSON.stringify({ jsonrpc: "2.0", method, params }));
      if (params) return void setImmediate(pass);
      waiting.get(id)?.({ result, error });
      waiting.delete(id);
    });
  }
}
