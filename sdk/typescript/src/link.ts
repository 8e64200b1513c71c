// The WebSocket transport under a `Connection`. It sends JSON-RPC requests, matches replies to
// them, and passes notifications on.
//
// A link has one socket at a time. Each socket begins with a handshake: the link calls
// `smt_nodeInfo`, and checks that the endpoint reports the right genesis hash. When a socket fails,
// the link connects to the next endpoint in its list.
//
// No message from an endpoint makes an event handler throw. A message that no honest node would
// send is treated like a failure of the socket.
import { badReply, SmtError } from "./error.js";
import { type Frame, readFrame } from "./patch.js";
import { type Deadline } from "./wait.js";
import { LATE_MS, Switches, TICK_MS, Watchdog } from "./watchdog.js";

/**
 * Receives the events of a link. The callbacks run synchronously to preserve their order, because
 * the reply to a subscription and its first notification can arrive in the same turn of the event
 * loop.
 */
export interface LinkListener {
  opened(): void;
  lost(): void;
  hasSubscriptions(): boolean;
  /** Receives the `params` of an `smt_subscription` notification. */
  notified(params: any): void;
  /** Receives a binary notification, which contains a patch. */
  patched(frame: Frame): void;
  /** Called when every endpoint has another genesis or refuses this page. The link keeps trying. */
  unusable(error: SmtError): void;
}

interface Request {
  method: string;
  params: object;
  /** The watchdog's time after which the reply is late. */
  due: number;
  text: string;
  isSent: boolean;
  timer: ReturnType<typeof setTimeout>;
  done: (result: any) => void;
  failed: (error: SmtError) => void;
}

/** The time limit for opening a socket, including the handshake. */
const OPEN_MS = 5_000;
/** The time limit for a request, including the wait for a socket. */
const ANSWER_MS = 10_000;
/** How long a socket can be silent before the link probes it. */
const SILENCE_MS = 15_000;
/** The limit of the exponential backoff, before jitter. */
export const PAUSE_MS_MAX = 2_000;
/** How long after connecting an endpoint is kept despite errors, in case it is merely behind. */
const GRACE_MS = 500;
/** Twice the maximum size of a message from an honest node. */
const MESSAGE_LENGTH_MAX = 16 << 20;

export const closed = (): SmtError => new SmtError("closed", "the connection is closed");

const forbidden = (why: string) => new SmtError("forbidden", `this page is refused: ${why}`);

/** A WebSocket that reconnects, and rotates through the endpoints of one network. */
export class Link {
  /**
   * The genesis hash that endpoints must report. If none is given, the first endpoint sets it. The
   * link must stay on one network, because the ordinals that the client has seen mean nothing on
   * another.
   */
  genesis: string | undefined;
  /**
   * The number of sockets dropped so far, which identifies the current socket. While it stays the
   * same, all replies come from one endpoint.
   */
  generation = 0;
  isClosed = false;
  /** Called when a socket has opened, and when the link is closed. */
  readonly observers = new Set<() => void>();
  readonly #urls: string[];
  readonly #Socket: typeof WebSocket;
  readonly #listener: LinkListener;
  readonly #requests = new Map<number, Request>();
  /** The functions that reject the pending calls of `until` when the link is closed. */
  readonly #waits = new Set<(error: SmtError) => void>();
  /** The endpoints that have proved unusable since the last successful handshake, and why. */
  readonly #unusable = new Map<string, SmtError>();
  /** The first number of `api_version` in the last handshake, if it is later than ours. */
  #laterApi: number | undefined;
  readonly #switches = new Switches();
  #watchdog = new Watchdog(this.#switches);
  #ticker: ReturnType<typeof setInterval> | undefined;
  #socket: WebSocket | undefined;
  /** When the current socket completed its handshake. Undefined until then. */
  #openedAt: number | undefined;
  /** The number of sockets that have failed in a row, which determines the backoff. */
  #failures = 0;
  #requestsMade = 0;
  /**
   * The timer for the next step: opening a socket, giving up on a socket that does not open, or
   * probing a silent socket.
   */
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

  /** The host name of the current endpoint, from the URL that the user has given. */
  get host(): string {
    return new URL(this.#url).hostname;
  }

  /**
   * Throws if the socket of this generation is gone. Call it before sending something that is valid
   * on only one socket, such as a login.
   */
  expect(generation: number): void {
    if (this.isClosed) throw closed();
    if (generation !== this.generation)
      throw new SmtError("disconnected", "the connection was lost", true);
  }

  /**
   * Sends a request as soon as a socket is open. Returns a function that cancels the request if it
   * has not been sent yet.
   */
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
    const [id, request] = this.#register(method, params, done, failed, login);
    if (this.isOpen) this.#send(request);
    return () => void (request.isSent || this.#take(id));
  }

  /** Waits for `work`, but fails early if the deadline passes or the link is closed. */
  until<T>(work: T | Promise<T>, deadline: Deadline): Promise<T> {
    let end: (error: SmtError) => void;
    const raced = new Promise<T>((done, failed) => {
      Promise.resolve(work).then(done, failed);
      this.#waits.add((end = failed));
      if (this.isClosed) failed(closed());
    });
    return deadline.race(raced).finally(() => this.#waits.delete(end));
  }

  /** Returns the error that explains why no socket is open. */
  unreachable(): SmtError {
    for (const error of this.#unusable.values()) return error;
    if (this.#laterApi)
      return new SmtError(
        "unreachable",
        `an endpoint has API version ${this.#laterApi}, but this release speaks version 1: ` +
          "install a newer release",
        true,
      );
    // Show only each URL's origin, because the rest might contain a password.
    return new SmtError(
      "unreachable",
      `no node answers at ${this.#urls.map((url) => new URL(url).origin).join(", ")}`,
      true,
    );
  }

  /**
   * Switches to the next endpoint because of an error, if there are several endpoints. During the
   * first `GRACE_MS` of a socket, only `bad_reply` causes a switch.
   */
  leave(cause: SmtError): void {
    if (this.#openedAt === undefined || this.#urls.length === 1) return;
    if (cause.is("bad_reply") || Date.now() - this.#openedAt > GRACE_MS)
      this.#dropSocket(cause.message);
  }

  /** Closes the link for good, and fails all pending requests and waits with `closed`. */
  close(): void {
    this.isClosed = true;
    clearTimeout(this.#timer);
    this.#failRequests(closed(), () => true);
    for (const end of this.#waits) end(closed());
    this.#dropSocket("it was closed");
    for (const observer of this.observers) observer();
  }

  get #url(): string {
    return this.#urls[this.generation % this.#urls.length]!;
  }

  /** Schedules `work`, replacing whatever was scheduled before. */
  #schedule(ms: number, work: () => void): void {
    clearTimeout(this.#timer);
    if (!this.isClosed) this.#timer = setTimeout(work, ms);
  }

  /**
   * Opens a socket to the current endpoint, and starts the handshake. The socket's events are
   * ignored once it has been replaced.
   */
  #open(): void {
    let socket: WebSocket;
    try {
      socket = new this.#Socket(...socketArguments(this.#url));
    } catch {
      const url = this.#url;
      // Browsers throw for `ws:` on a page with TLS. Report that from a timer, so that the callers'
      // first requests get the error too.
      if (globalThis.location?.protocol === "https:")
        setTimeout(() => this.#ruleOut(url, forbidden("a page with TLS needs a wss:// endpoint")));
      return this.#openNext();
    }
    this.#socket = socket;
    this.#watchdog = new Watchdog(this.#switches);
    if (this.endpoints > 1) this.#ticker = setInterval(() => this.#supervise(), TICK_MS);
    socket.binaryType = "arraybuffer";
    const ifCurrent = (work: (event: any) => void) => (event: unknown) =>
      socket === this.#socket && work(event);
    const lose = ifCurrent((cause) =>
      this.#dropSocket(cause instanceof SmtError ? cause.message : "the socket has failed"),
    );
    this.#schedule(OPEN_MS, () => lose(undefined));
    socket.onopen = ifCurrent(() =>
      this.#send(
        this.#register("smt_nodeInfo", {}, (info) => this.#finishHandshake(info), lose)[1],
      ),
    );
    socket.onmessage = ifCurrent(({ data }) => this.#receive(data));
    socket.onclose = lose;
    socket.onerror = ifCurrent((event) => {
      if (!this.isOpen) void this.#askWhyRefused(this.#url);
      lose(event);
    });
  }

  /**
   * Finds out whether an endpoint refuses this page. A browser does not tell why a WebSocket has
   * failed, but it shows the answer to an ordinary request.
   */
  async #askWhyRefused(url: string): Promise<void> {
    if (!globalThis.location) return;
    const signal = AbortSignal.timeout(OPEN_MS);
    const error = await fetch(url.replace(/^ws/, "http"), { method: "POST", signal })
      .then(async (answer) => answer.status === 403 && SmtError.from((await answer.json()).error))
      .catch(() => undefined);
    if (error && error.is("forbidden")) this.#ruleOut(url, forbidden(error.message));
  }

  /** Probes the endpoint, and drops the socket if the watchdog finds the endpoint late. */
  #supervise(): void {
    const sent = [...this.#requests.values()].filter(({ isSent }) => isSent);
    // A socket that is still connecting counts as an unanswered handshake.
    const isConnecting = !this.isOpen && sent.length === 0;
    const pending = isConnecting ? [{ method: "smt_nodeInfo", due: LATE_MS }] : sent;
    const action = this.#watchdog.tick(pending, this.#listener.hasSubscriptions());
    const observe = (info: object) => this.#watchdog.observe(info);
    if (action === "leave") this.#dropSocket("the endpoint is late");
    if (action === "probe") this.request("smt_nodeInfo", {}, observe, () => {});
  }

  #openNext(): void {
    this.generation++;
    // Divide the limit, so that trying all endpoints takes no longer than the pause at a single
    // one.
    const pause = Math.min(20 * 2 ** this.#failures++, PAUSE_MS_MAX / this.endpoints);
    this.#schedule(pause * (0.5 + Math.random()), () => this.#open());
  }

  /**
   * Handles the reply to the handshake. If the genesis hash matches, marks the link as open and
   * sends the queued requests.
   *
   * An endpoint can lie about the hash, so this check only keeps out honest nodes of other
   * networks. Signing and verifying rely on the verified genesis file instead.
   */
  #finishHandshake({ genesis_hash, ...info }: Record<string, unknown>): void {
    const major = typeof info.api_version === "string" ? parseInt(info.api_version, 10) : 0;
    this.#laterApi = major > 1 ? major : undefined;
    if (this.#laterApi) return this.#dropSocket("it has a later API");
    if (typeof genesis_hash !== "string" || !/^[0-9a-f]{64}$/.test(genesis_hash))
      return this.#dropSocket("it names no genesis");
    if (genesis_hash !== (this.genesis ??= genesis_hash)) return this.#leaveWrongNetwork();
    this.#unusable.clear();
    this.#openedAt = Date.now();
    this.#watchdog.observe(info);
    this.#resetIdleTimer();
    for (const request of this.#requests.values()) this.#send(request);
    this.#listener.opened();
    for (const observer of this.observers) observer();
  }

  #leaveWrongNetwork(): void {
    const url = this.#url;
    this.#dropSocket("it belongs to another network");
    const message =
      "no endpoint has this connection's genesis; if the network was replaced, " +
      "make a new connection";
    this.#ruleOut(url, new SmtError("wrong_network", message));
  }

  /**
   * Notes that waiting for an endpoint will not help. Once that holds for every endpoint, fails all
   * requests and tells the listener.
   */
  #ruleOut(url: string, error: SmtError): void {
    if (this.isOpen || this.isClosed) return;
    this.#unusable.set(url, error);
    if (this.#unusable.size < this.#urls.length) return;
    this.#unusable.clear();
    this.#failRequests(error, () => true);
    this.#listener.unusable(error);
  }

  /**
   * Closes the socket in any state, and schedules the next. Requests that were sent on the socket
   * fail, while unsent requests wait for the next socket.
   */
  #dropSocket(why: string): void {
    const [socket, wasOpen] = [this.#socket, this.isOpen];
    if (!socket) return;
    this.#socket = this.#openedAt = undefined;
    clearInterval(this.#ticker);
    socket.close();
    this.#openNext();
    this.#failRequests(
      new SmtError("disconnected", `the connection was lost before the answer: ${why}`, true),
      ({ isSent }) => isSent,
    );
    if (wasOpen) this.#listener.lost();
  }

  #failRequests(error: SmtError, isAffected: (request: Request) => boolean): void {
    for (const [id, request] of [...this.#requests])
      if (isAffected(request)) this.#take(id)?.failed(error);
  }

  /**
   * Schedules a probe request in case the socket stays silent. If the endpoint has died without
   * closing the socket, the probe times out, which drops the socket.
   */
  #resetIdleTimer(): void {
    const ignore = () => {};
    if (this.isOpen)
      this.#schedule(SILENCE_MS, () => this.request("smt_nodeInfo", {}, ignore, ignore));
  }

  /**
   * Registers a request and starts its timeout, without sending it. Returns its id and the request.
   * If a sent request times out, the socket is dropped.
   */
  #register(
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
      this.#dropSocket(`${method} got no answer`);
      failed(new SmtError("no_answer", `${method} got no answer`, true));
    }, ANSWER_MS);
    const request = { method, params, due: Infinity, text, isSent: false, timer, done, failed };
    this.#requests.set(id, request);
    return [id, request];
  }

  #send(request: Request): void {
    request.isSent = true;
    request.due = this.#watchdog.sent(request.method, request.params, request.text.length);
    this.#socket!.send(request.text);
  }

  #take(id: number): Request | undefined {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    clearTimeout(request?.timer);
    return request;
  }

  /** Dispatches a patch, a notification or a reply. Any other message drops the socket. */
  #receive(data: unknown): void {
    const message = parse(data);
    this.#resetIdleTimer();
    const frame = isObject(data) && readFrame(new Uint8Array(data as ArrayBuffer));
    if (frame) return this.#listener.patched(frame);
    if (message?.method === "smt_subscription" && isObject(message.params))
      return this.#listener.notified(message.params);
    if (!this.#requests.get(message?.id)?.isSent)
      return this.#dropSocket("it has sent something that answers no request");
    const { done, failed } = this.#take(message.id)!;
    // The handshake's reply does not reset the backoff. If it did, an endpoint that always fails
    // right after the handshake would be retried in a tight loop.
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

/** Parses a JSON message. Returns undefined if the message is binary, too long or malformed. */
function parse(data: unknown): any {
  try {
    return typeof data === "string" && data.length <= MESSAGE_LENGTH_MAX
      ? JSON.parse(data)
      : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the arguments for the constructor of a WebSocket. A browser sends a URL's password
 * itself, but Node's own WebSocket ignores it and takes headers instead.
 */
function socketArguments(text: string): [string, any?] {
  const url = new URL(text);
  const pair = `${url.username}:${url.password}`;
  if (pair === ":" || !(globalThis as any).process?.versions?.node) return [text];
  url.username = url.password = "";
  // `unescape` yields one character for each byte, as `btoa` needs.
  return [url.href, { headers: { authorization: `Basic ${btoa(unescape(pair))}` } }];
}
