// The socket of a connection: it picks an endpoint of the right network, matches replies to requests, and replaces a socket that fails.
// Nothing that an endpoint sends makes a handler throw. A message that no honest node sends counts as a lost socket.
import { badReply, SmtError } from "./error.js";
import { type Frame, readFrame } from "./patch.js";
import { type Deadline } from "./wait.js";

/** What a link reports. Each function is called at once, because a reply and its first notification can come in one turn of the event loop. */
export interface LinkListener {
  opened(): void;
  lost(): void;
  /** `params` of `smt_subscription`. */
  notified(params: any): void;
  patched(frame: Frame): void;
  /** No endpoint belongs to the network. The link keeps trying. */
  misled(error: SmtError): void;
}

interface Request {
  text: string;
  isSent: boolean;
  timer: ReturnType<typeof setTimeout>;
  done: (result: any) => void;
  failed: (error: SmtError) => void;
}

const OPEN_MS = 5_000;
const ANSWER_MS = 10_000;
const SILENCE_MS = 15_000;
export const PAUSE_MS_MAX = 2_000;
/** An endpoint that is merely behind gets this long to catch up. */
const CHANCE_MS = 2_000;
/** Twice what a node sends at most. */
const MESSAGE_LENGTH_MAX = 16 << 20;

export const closed = (): SmtError => new SmtError("closed", "the connection is closed");

export class Link {
  /** Hash of the genesis that endpoints must report. Without one, the first endpoint sets it, because ordinals belong to one network. */
  genesis: string | undefined;
  /** Counts the sockets that were given up. While it stays the same, all replies come from one endpoint. */
  generation = 0;
  isClosed = false;
  /** Called when a socket has opened, and when the link is closed. */
  readonly observers = new Set<() => void>();
  readonly #urls: string[];
  readonly #Socket: typeof WebSocket;
  readonly #listener: LinkListener;
  readonly #requests = new Map<number, Request>();
  /** Ends each wait of `until`. */
  readonly #waits = new Set<(error: SmtError) => void>();
  /** Endpoints that have reported another genesis since one has fitted. */
  readonly #foreign = new Set<string>();
  #socket: WebSocket | undefined;
  #openedAt: number | undefined;
  #failures = 0;
  #requestsMade = 0;
  /** For what comes next: opening a socket, giving up on one that does not open, or probing a silent one. */
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    urls: string[],
    Socket: typeof WebSocket,
    genesis: string | undefined,
    listener: LinkListener,
  ) {
    this.#urls = urls;
    this.#Socket = Socket;
    this.genesis = genesis;
    this.#listener = listener;
    this.#open();
  }

  get endpoints(): number {
    return this.#urls.length;
  }

  get isOpen(): boolean {
    return this.#openedAt !== undefined;
  }

  /** Of the present endpoint, as the user has named it. */
  get host(): string {
    return new URL(this.#url).hostname;
  }

  /** Throws unless this is still the generation. For what is meant for one socket only. */
  expect(generation: number): void {
    if (this.isClosed) throw closed();
    if (generation !== this.generation)
      throw new SmtError("disconnected", "the connection was lost", true);
  }

  /** Sends a request as soon as a socket is open. Returns a function that withdraws it, unless it has been sent. */
  request(
    method: string,
    params: object,
    done: Request["done"],
    failed: Request["failed"],
    login?: string,
  ): () => void {
    if (this.isClosed) {
      failed(closed());
      return () => {};
    }
    const [id, request] = this.#enter(method, params, done, failed, login);
    if (this.isOpen) this.#send(request);
    return () => void (request.isSent || this.#take(id));
  }

  /** The outcome of `work`, unless the deadline passes or the link is closed before. */
  until<T>(work: T | Promise<T>, deadline: Deadline): Promise<T> {
    let end: (error: SmtError) => void;
    const raced = new Promise<T>((done, failed) => {
      Promise.resolve(work).then(done, failed);
      this.#waits.add((end = failed));
      if (this.isClosed) failed(closed());
    });
    return deadline.race(raced).finally(() => this.#waits.delete(end));
  }

  /** Why there is no socket. */
  unreachable(): SmtError {
    if (this.#foreign.size > 0) return this.#wrongNetwork();
    // The rest of a URL may hold a password.
    return new SmtError(
      "unreachable",
      `no node answers at ${this.#urls.map((url) => new URL(url).origin).join(", ")}`,
      true,
    );
  }

  /** Goes on to the next endpoint because of an error, if there is another and this one has had its chance. */
  leave(cause: SmtError): void {
    if (this.#openedAt === undefined || this.#urls.length === 1) return;
    if (cause.is("bad_reply") || Date.now() - this.#openedAt > CHANCE_MS) this.#lose(cause.message);
  }

  close(): void {
    this.isClosed = true;
    clearTimeout(this.#timer);
    this.#fail(closed(), () => true);
    for (const end of this.#waits) end(closed());
    this.#lose("it was closed");
    for (const observer of this.observers) observer();
  }

  get #url(): string {
    return this.#urls[this.generation % this.#urls.length]!;
  }

  #after(ms: number, work: () => void): void {
    clearTimeout(this.#timer);
    if (!this.isClosed) this.#timer = setTimeout(work, ms);
  }

  #open(): void {
    let socket: WebSocket;
    try {
      socket = new this.#Socket(this.#url);
    } catch {
      // Browsers throw for `ws:` on a page with TLS.
      return this.#openNext();
    }
    this.#socket = socket;
    socket.binaryType = "arraybuffer";
    const ifCurrent = (work: (event: any) => void) => (event: unknown) =>
      socket === this.#socket && work(event);
    const lose = ifCurrent((cause) =>
      this.#lose(cause instanceof SmtError ? cause.message : "the socket has failed"),
    );
    this.#after(OPEN_MS, () => lose(undefined));
    socket.onopen = ifCurrent(() =>
      this.#send(this.#enter("smt_nodeInfo", {}, (info) => this.#greeted(info), lose)[1]),
    );
    socket.onmessage = ifCurrent(({ data }) => this.#receive(data));
    socket.onerror = socket.onclose = lose;
  }

  #openNext(): void {
    this.generation++;
    const pause = Math.min(20 * 2 ** this.#failures++, PAUSE_MS_MAX);
    this.#after(pause * (0.5 + Math.random()), () => this.#open());
  }

  /** The hash is only the endpoint's word. It keeps honest nodes of other networks out; signatures rest on the verified genesis file. */
  #greeted({ genesis_hash }: { genesis_hash?: unknown }): void {
    if (typeof genesis_hash !== "string" || !/^[0-9a-f]{64}$/.test(genesis_hash))
      return this.#lose("it names no genesis");
    if (genesis_hash !== (this.genesis ??= genesis_hash)) return this.#leaveForeign();
    this.#foreign.clear();
    this.#openedAt = Date.now();
    this.#listen();
    for (const request of this.#requests.values()) this.#send(request);
    this.#listener.opened();
    for (const observer of this.observers) observer();
  }

  #leaveForeign(): void {
    this.#foreign.add(this.#url);
    this.#lose("it belongs to another network");
    if (this.#foreign.size < this.#urls.length) return;
    this.#foreign.clear();
    this.#fail(this.#wrongNetwork(), () => true);
    this.#listener.misled(this.#wrongNetwork());
  }

  #wrongNetwork(): SmtError {
    return new SmtError(
      "wrong_network",
      "no endpoint has this connection's genesis; if the network was replaced, make a new connection",
    );
  }

  /** Gives the socket up, whatever state it is in, and opens the next one. */
  #lose(why: string): void {
    const [socket, wasOpen] = [this.#socket, this.isOpen];
    if (!socket) return;
    this.#socket = this.#openedAt = undefined;
    socket.close();
    this.#openNext();
    this.#fail(
      new SmtError("disconnected", `the connection was lost before the answer: ${why}`, true),
      ({ isSent }) => isSent,
    );
    if (wasOpen) this.#listener.lost();
  }

  #fail(error: SmtError, isAffected: (request: Request) => boolean): void {
    for (const [id, request] of [...this.#requests])
      if (isAffected(request)) this.#take(id)?.failed(error);
  }

  /** A peer that has died without a word is noticed by asking it something. */
  #listen(): void {
    const ignore = () => {};
    if (this.isOpen)
      this.#after(SILENCE_MS, () => this.request("smt_nodeInfo", {}, ignore, ignore));
  }

  #enter(
    method: string,
    params: object,
    done: Request["done"],
    failed: Request["failed"],
    login?: string,
  ): [number, Request] {
    const id = this.#requestsMade++;
    const text = stringify({ jsonrpc: "2.0", id, method, params, login });
    const timer = setTimeout(() => {
      if (!this.#take(id)!.isSent) return failed(this.unreachable());
      this.#lose(`${method} got no answer`);
      failed(new SmtError("no_answer", `${method} got no answer`, true));
    }, ANSWER_MS);
    const request = { text, isSent: false, timer, done, failed };
    this.#requests.set(id, request);
    return [id, request];
  }

  #send(request: Request): void {
    request.isSent = true;
    this.#socket!.send(request.text);
  }

  #take(id: number): Request | undefined {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    clearTimeout(request?.timer);
    return request;
  }

  #receive(data: unknown): void {
    const message = parse(data);
    this.#listen();
    const frame = isObject(data) && readFrame(new Uint8Array(data as ArrayBuffer));
    if (frame) return this.#listener.patched(frame);
    if (message?.method === "smt_subscription" && isObject(message.params))
      return this.#listener.notified(message.params);
    if (!this.#requests.get(message?.id)?.isSent)
      return this.#lose("it has sent something that answers no request");
    const { done, failed } = this.#take(message.id)!;
    // The greeting does not count, or an endpoint that fails after it would be retried without a pause.
    if (this.isOpen) this.#failures = 0;
    if (message.error !== undefined) failed(SmtError.from(message.error));
    else if (isObject(message.result)) done(message.result);
    else failed(badReply("it has no result"));
  }
}

const isObject = (value: unknown) => typeof value === "object" && value !== null;

function stringify(request: object): string {
  try {
    return JSON.stringify(request);
  } catch {
    throw new SmtError("invalid_value", "the parameters are no JSON; pass a bigint as a string");
  }
}

function parse(data: unknown): any {
  try {
    return typeof data === "string" && data.length <= MESSAGE_LENGTH_MAX
      ? JSON.parse(data)
      : undefined;
  } catch {
    return undefined;
  }
}
