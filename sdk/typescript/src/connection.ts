import { SmtError } from "./error.js";

export interface ConnectionOptions {
  /** Called when the connection is there or lost. */
  status?: (connected: boolean) => void;
  /** For Node before 22, which has none of its own unless started with `--experimental-websocket`. */
  WebSocket?: typeof WebSocket;
}

/** Reply of `smt_nodeInfo`, in part. */
export interface Network {
  network: number;
  address_prefix: string;
  /** Of the hierarchy: a network has `3 ** level` shards. */
  level: number;
  /** Address of the built-in table. */
  object?: string;
  /** `prices` is absent if payments and storage are free. */
  limits?: { fuel_per_second: string; bytes_per_second: string; prices?: { fee: string; unit_price: string; units_max: number; unit_bytes: number } };
  faucet?: { address: string; amount_default: string; amount_max: string };
}

interface Call {
  text: string;
  socket?: WebSocket;
  timer: ReturnType<typeof setTimeout>;
  done: (result: any) => void;
  failed: (error: SmtError) => void;
}

interface Subscription {
  /** Parameters for a new start. */
  request: () => object;
  /** May return `"again"`: the subscription then starts anew, a little later. */
  event: (event: any) => unknown;
  failed: (error: SmtError) => void;
  /** When `failed` is told that the endpoints are behind, unless one takes the subscription before. */
  reportAt?: number;
  /** Counts starts, so that what belongs to an earlier one is ignored. */
  start: number;
  id?: string;
}

const OPEN_MS = 5_000;
const ANSWER_MS = 10_000;
const SILENCE_MS = 15_000;
const PAUSE_MS_MAX = 2_000;
const PATIENCE_MS = 30_000;
/** These errors say that an endpoint has no recent state of the shard. */
export const OUT_OF_DATE = ["behind", "shard_unavailable"];
/** These say that it lacks the history. */
const FORGOTTEN = ["outcome_unknown", "pruned"];
/** After these errors another endpoint may do better. */
const ELSEWHERE = [...OUT_OF_DATE, "internal", "timeout", ...FORGOTTEN];
/** Enough for a few endpoints. */
const PRUNED_MAX = 8;
/** How far a node's time may be ahead of this device's. A node that lies about it could hold a call back for so long. */
const AHEAD_MS_MAX = 3_600_000;

export const sleep = (ms: number) => new Promise<void>((wake) => setTimeout(wake, ms));

/**
 * A WebSocket to one of several endpoints of a network. If it is lost, or a call gets no answer, the next endpoint is tried. Calls that
 * were under way then fail as `disconnected`; subscriptions go on. A connection lives until `close`.
 */
export class Connection {
  readonly #endpoints: string[];
  readonly #options: ConnectionOptions;
  readonly #calls = new Map<number, Call>();
  readonly #subscriptions = new Set<Subscription>();
  #socket?: WebSocket;
  #opened = 0;
  #endpoint = 0;
  #failures = 0;
  #callsMade = 0;
  #ended?: SmtError;
  #silence?: ReturnType<typeof setTimeout>;
  #network?: number;
  #info?: Promise<Network>;

  constructor(endpoints: string | string[], options: ConnectionOptions = {}) {
    this.#endpoints = [endpoints].flat().map((url) => new URL(url).href.replace(/^http/, "ws"));
    this.#options = options;
    this.#open();
  }

  get endpoints(): number {
    return this.#endpoints.length;
  }

  /** One attempt at one call. */
  call<T = any>(method: string, params: object = {}, patienceMs = ANSWER_MS): Promise<T> {
    return new Promise((done, failed) => this.#call(method, params, done, failed, patienceMs));
  }

  /** Repeats a call until its answer is definite, or `patienceMs` are over. For calls that may be repeated: all but the faucet. */
  insist<T = any>(method: string, params: object = {}, patienceMs?: number): Promise<T> {
    return this.repeat(() => this.call(method, params), patienceMs);
  }

  /** Sends the same signed bytes until the answer is definite. `open`: one more kind of error that is not. @internal */
  submit(method: string, params: object, patienceMs: number | undefined, open: string): Promise<any> {
    // Others may know what one replica has forgotten.
    let pruned = this.endpoints > 1 ? PRUNED_MAX : 0;
    const failed = (error: SmtError) => {
      const isOpen = error.details.refusal === undefined && (error.kind === open || (FORGOTTEN.includes(error.kind) && pruned-- > 0));
      throw isOpen ? new SmtError(error.kind, error.message, true, error.details, error.stage) : error;
    };
    return this.repeat(() => this.call(method, params).catch(failed), patienceMs);
  }

  /** Calls a function until it throws no retryable error, or `patienceMs` are over. @internal */
  async repeat<T>(attempt: () => Promise<T>, patienceMs = PATIENCE_MS): Promise<T> {
    const end = Date.now() + patienceMs;
    for (let pause = 50; ; pause = Math.min(2 * pause, PAUSE_MS_MAX)) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof SmtError) || !error.retryable || Date.now() > end) throw error;
        // The next connection has had its own pause.
        if (error.kind === "disconnected") continue;
        if (ELSEWHERE.includes(error.kind)) this.#leave();
        await sleep(Number(error.details.retry_after_ms ?? pause * (0.5 + Math.random())));
      }
    }
  }

  /** The network behind the endpoints. */
  network(): Promise<Network> {
    return (this.#info ??= this.insist<Network>("smt_nodeInfo").catch((error) => {
      this.#info = undefined;
      throw error;
    }));
  }

  /** How far the shard's time is ahead of `Date.now()`. @internal */
  async aheadMs(): Promise<number> {
    const aheadMs = Math.floor(Number((await this.insist("smt_nodeInfo")).time_us) / 1000) - Date.now();
    if (Number.isNaN(aheadMs)) throw new SmtError("unexpected_answer", "the node's reply has no valid `time_us`");
    if (aheadMs <= AHEAD_MS_MAX) return aheadMs;
    throw new SmtError("wrong_clock", `this device's clock is ${Math.floor(aheadMs / 60_000)} minutes behind the node's; set the one that is wrong`);
  }

  /**
   * Follows a topic across lost connections. `request` gives the parameters of `smt_subscribe` for each new start. `failed` is called if the
   * node ends the subscription for good. It also gets a retryable error for each half minute in which no endpoint has a recent state; the
   * subscription goes on then. Returns what ends it.
   */
  subscribe(request: () => object, event: (event: any) => unknown, failed: (error: SmtError) => void): () => void {
    const subscription: Subscription = { request, event, failed, start: 0 };
    this.#subscriptions.add(subscription);
    this.#start(subscription);
    return () => {
      this.#subscriptions.delete(subscription);
      this.#stop(subscription.id);
    };
  }

  close(): void {
    this.#subscriptions.clear();
    this.#end(new SmtError("closed", "the connection was closed; what was sent may still happen"));
  }

  #end(error: SmtError): void {
    this.#ended = error;
    for (const id of [...this.#calls.keys()]) this.#take(id)?.failed(error);
    for (const { failed } of this.#subscriptions) failed(error);
    this.#subscriptions.clear();
    if (this.#socket) this.#lose(this.#socket);
  }

  #open(): void {
    if (this.#ended) return;
    const Socket = this.#options.WebSocket ?? globalThis.WebSocket;
    if (!Socket) throw new Error("this Node has no WebSocket: start it with --experimental-websocket, or pass one in the options");
    const socket = new Socket(this.#endpoints[this.#endpoint % this.#endpoints.length]!);
    const timer = setTimeout(() => this.#lose(socket), OPEN_MS);
    this.#socket = socket;
    socket.onopen = () => {
      clearTimeout(timer);
      if (socket === this.#socket) this.#call("smt_nodeInfo", {}, (info) => this.#ready(info), () => this.#lose(socket), OPEN_MS, true);
    };
    socket.onmessage = ({ data }) => socket === this.#socket && this.#receive(JSON.parse(data));
    socket.onerror = socket.onclose = () => {
      clearTimeout(timer);
      this.#lose(socket);
    };
  }

  #ready({ network }: Network): void {
    // Seqs, ordinals and signatures belong to one network. One for development is often replaced by another at the same endpoint.
    if (network !== (this.#network ??= network)) {
      return this.#end(new SmtError("wrong_network", "the endpoint belongs to another network now: make a new connection"));
    }
    this.#opened = Date.now();
    this.#options.status?.(true);
    for (const subscription of this.#subscriptions) this.#start(subscription);
    for (const call of this.#calls.values()) this.#send(call);
  }

  /** Gives a socket up, whatever state it is in, and opens the next one. */
  #lose(socket: WebSocket): void {
    if (socket !== this.#socket) return;
    const wasOpen = this.#opened > 0;
    this.#socket = undefined;
    this.#opened = 0;
    clearTimeout(this.#silence);
    socket.close();
    this.#endpoint++;
    const pause = Math.min(20 * 2 ** this.#failures++, PAUSE_MS_MAX);
    if (!this.#ended) setTimeout(() => this.#open(), pause * (0.5 + Math.random()));
    if (wasOpen) this.#options.status?.(false);
    // Ids of subscriptions are those of one socket.
    for (const subscription of this.#subscriptions) subscription.id = undefined;
    for (const [id, call] of [...this.#calls]) {
      if (call.socket === socket) this.#take(id)?.failed(new SmtError("disconnected", "the connection was lost before the answer", true));
    }
  }

  /** Tries another endpoint, if there is one and this one has had its chance. */
  #leave(): void {
    if (this.#socket && this.#endpoints.length > 1 && this.#opened > 0 && Date.now() - this.#opened > 2_000) this.#lose(this.#socket);
  }

  /** A peer that has died without a word is noticed by asking it something. */
  #listen(): void {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.call("smt_nodeInfo").catch(() => undefined), SILENCE_MS);
  }

  // Answers are handed on at once and not through promises: the first event can follow in the same turn of the event loop.
  #call(method: string, params: object, done: Call["done"], failed: Call["failed"], patienceMs = ANSWER_MS, open = this.#opened > 0): void {
    if (this.#ended) return failed(this.#ended);
    const id = this.#callsMade++;
    const timer = setTimeout(() => {
      const { socket } = this.#take(id)!;
      if (socket) this.#lose(socket);
      const [kind, text] = socket ? ["no_answer", `${method} got no answer`] : ["disconnected", `no node answers at ${this.#endpoints.join(", ")}`];
      failed(new SmtError(kind!, text!, true));
    }, patienceMs);
    const call: Call = { text: JSON.stringify({ jsonrpc: "2.0", id, method, params }), timer, done, failed };
    this.#calls.set(id, call);
    if (open) this.#send(call);
  }

  #send(call: Call): void {
    if (call.socket) return;
    call.socket = this.#socket;
    this.#socket!.send(call.text);
  }

  #take(id: number): Call | undefined {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    clearTimeout(call?.timer);
    return call;
  }

  #receive({ id, result, error, params }: any): void {
    this.#failures = 0;
    this.#listen();
    if (params === undefined) {
      const call = this.#take(id);
      return error ? call?.failed(SmtError.from(error)) : call?.done(result);
    }
    const subscription = [...this.#subscriptions].find(({ id }) => id === params.subscription);
    if (!subscription) return;
    if (params.closed === "finished") {
      this.#subscriptions.delete(subscription);
      subscription.failed(new SmtError("pruned", "the node no longer has what comes next"));
    } else if (params.closed !== undefined) {
      this.#startLater(subscription);
      if (params.closed === "behind") this.#leave();
    } else if (subscription.event(params.event) === "again") {
      this.#stop(subscription.id);
      this.#startLater(subscription);
      this.#leave();
    }
  }

  #start(subscription: Subscription): void {
    const start = ++subscription.start;
    subscription.id = undefined;
    if (this.#opened === 0) return;
    const current = () => this.#subscriptions.has(subscription) && subscription.start === start;
    const done = ({ subscription: id }: { subscription: string }) => {
      if (current()) [subscription.id, subscription.reportAt] = [id, undefined];
      else this.#stop(id);
    };
    const failed = (error: SmtError) => {
      if (!current() || error.kind === "disconnected") return;
      if (!error.retryable) {
        this.#subscriptions.delete(subscription);
        return subscription.failed(error);
      }
      this.#startLater(subscription);
      if (ELSEWHERE.includes(error.kind)) this.#leave();
      if (OUT_OF_DATE.includes(error.kind) && Date.now() > (subscription.reportAt ??= Date.now() + PATIENCE_MS)) {
        subscription.reportAt = undefined;
        subscription.failed(error);
      }
    };
    this.#call("smt_subscribe", subscription.request(), done, failed);
  }

  #startLater(subscription: Subscription): void {
    const { start } = subscription;
    subscription.id = undefined;
    setTimeout(() => this.#subscriptions.has(subscription) && subscription.start === start && this.#start(subscription), 200);
  }

  #stop(subscription: string | undefined): void {
    if (subscription !== undefined) this.call("smt_unsubscribe", { subscription }).catch(() => undefined);
  }
}
