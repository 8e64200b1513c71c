import { bytesToHex } from "@noble/hashes/utils.js";
import { type CallJournal, Calls, type FinishedCall, type OpenCall } from "./calls.js";
import { type Plain } from "./cbor.js";
import { distrust } from "./distrust.js";
import { GenesisDownload } from "./download.js";
import { badReply, notify, SmtError } from "./error.js";
import { type Address, type Form, t } from "./form.js";
import { type Gas, readGas } from "./gas.js";
import {
  history,
  type HistoryEntry,
  incoming,
  type IncomingOptions,
  type IncomingPayment,
} from "./history.js";
import { Journal } from "./journal.js";
import { addressBytes, hex32, publicKeyOf, type Signer } from "./key.js";
import { closed, Link } from "./link.js";
import { type LoginOptions, Logins } from "./login.js";
import { Network, verifyGenesis } from "./network.js";
import { bindMethods } from "./reactive.js";
import { type FinalPayment } from "./receipt.js";
import { create, type CreateOptions, giveGas, handOver, publish } from "./registry.js";
import { repeat } from "./retry.js";
import { Subscriptions, type Topic } from "./subscriptions.js";
import { Deadline, shared, type WaitOptions } from "./wait.js";

/** The `WebSocket` of browsers, of Node, or of the package `ws`. */
export type WebSocketClass = new (url: string) => { send(text: string): void; close(): void };

export interface ConnectionOptions {
  /**
   * The network's genesis hash, in hex. Take it from a source that you trust, not from the endpoint. Without it the connection can read any
   * network, but signs and verifies only for a development network.
   */
  genesis?: string | undefined;
  /** The genesis file, which saves fetching a long one. It is verified against `genesis`. */
  genesisFile?: Uint8Array | undefined;
  /** A network that is verified already. It takes the place of `genesis` and `genesisFile`. @internal */
  network?: Network | undefined;
  /** Stores each call before it is sent, so that `finishCalls` can learn its outcome after a restart. A `Journal` also keeps calls with money. */
  journal?: CallJournal | undefined;
  /** Called when the connection is there or lost. */
  status?: ((connected: boolean) => void) | undefined;
  /** For Node before 22, which has none of its own unless started with `--experimental-websocket`. */
  WebSocket?: WebSocketClass | undefined;
}

/** Reply of `smt_nodeInfo`, in part. All of it is the endpoint's word. */
export interface NodeInfo {
  network: number;
  genesis_hash: string;
  address_prefix: string;
  /** Of the hierarchy: a network has `3 ** level` shards. */
  level: number;
  /** Address of the built-in table. */
  object: string;
  /** Address of the registry of the node's shard. */
  registry: string;
  /** `prices` is absent if payments, storage and calls are free. */
  limits?: {
    fuel_per_second: string;
    bytes_per_second: string;
    prices?: { fee: string; unit_price: string; units_max: number; unit_bytes: number };
  };
  faucet?: { address: string; amount_default: string; amount_max: string };
}

let connectionsMade = 0;

/**
 * One WebSocket for all calls and watches, to one of several endpoints of a network. If it is lost, if a request gets no answer for ten seconds,
 * or if the endpoint sends nonsense, the next endpoint is tried. A connection lives until `close`.
 */
export class Connection {
  /** Tells connections apart in the keys of answers. @internal */
  readonly number = connectionsMade++;
  readonly #options: ConnectionOptions;
  readonly #genesis: string | undefined;
  readonly #link: Link;
  readonly #logins: Logins;
  readonly #subscriptions: Subscriptions;
  readonly #calls: Calls;
  /** By the endpoint's place in the list. */
  readonly #downloads: GenesisDownload[] = [];
  #network: Network | undefined;

  /** `endpoints`: URLs with `ws`, `wss`, `http` or `https`. It connects in the background. */
  constructor(endpoints: string | string[], options: ConnectionOptions = {}) {
    bindMethods(this);
    const urls = [...new Set([endpoints].flat().map(socketUrl))];
    if (urls.length === 0)
      throw new SmtError("invalid_value", "a connection needs at least one endpoint");
    if (typeof options !== "object")
      throw new SmtError(
        "invalid_value",
        "the second argument has the options, such as { genesis }",
      );
    const Socket = options.WebSocket ?? globalThis.WebSocket;
    if (!Socket)
      throw new SmtError(
        "not_available",
        "this Node has no WebSocket: start it with --experimental-websocket, or pass one in the options",
      );
    this.#options = { ...options };
    this.#network = options.network instanceof Network ? options.network : undefined;
    const genesis = this.#network?.hash ?? options.genesis;
    this.#genesis =
      genesis === undefined ? undefined : bytesToHex(hex32(genesis, "a genesis hash"));
    this.#link = new Link(urls, Socket as typeof WebSocket, this.#genesis, {
      opened: () => {
        this.#subscriptions.opened();
        notify(options.status, true);
      },
      lost: () => {
        this.#subscriptions.lost();
        notify(options.status, false);
      },
      notified: (params) => this.#subscriptions.notified(params),
      patched: (frame) => this.#subscriptions.patched(frame),
      misled: (error) => this.#subscriptions.endAll(error),
    });
    this.#logins = new Logins(this, this.#link);
    this.#subscriptions = new Subscriptions(this.#link, this.#logins);
    this.#calls = new Calls(this, this.#link, options.journal);
  }

  /** How many endpoints it has. */
  get endpoints(): number {
    return this.#link.endpoints;
  }

  /** One attempt at one method of `docs/reference/rpc-methods.md`. It waits for ten seconds at most. The result is the endpoint's word. */
  async call<T = any>(
    method: string,
    params: object = {},
    options: WaitOptions & LoginOptions = {},
  ): Promise<T> {
    const deadline = new Deadline(options, Infinity);
    deadline.check();
    let withdraw = () => {};
    return deadline
      .race(
        new Promise<T>(
          (done, failed) =>
            (withdraw = this.#logins.request(method, params, options, done, failed)),
        ),
      )
      .finally(withdraw);
  }

  /** Repeats a method until its answer is definite. For methods that may be repeated: all but the faucet. It fails as `repeat` does. */
  insist<T = any>(
    method: string,
    params: object = {},
    options: WaitOptions & LoginOptions = {},
  ): Promise<T> {
    return this.repeat(() => this.call(method, params, { signer: options.signer }), options);
  }

  /**
   * Calls a function until it throws no retryable error, and changes the endpoint if that may help. If it throws something else than an
   * `SmtError`, it has tripped over a malformed reply, which counts as a failed endpoint.
   *
   * At the deadline it fails with `unreachable` if no endpoint has answered. Otherwise it fails with `timeout`, and `details.cause` is the kind
   * of the last error. @internal
   */
  async repeat<T>(attempt: () => Promise<T>, options?: WaitOptions): Promise<T> {
    return repeat(this.#link, attempt, new Deadline(options));
  }

  /** The outcome of some work that is no request, such as a signer's. Fails if the wait is over or the connection is closed before. @internal */
  until<T>(work: T | Promise<T>, deadline: Deadline): Promise<T> {
    return this.#link.until(work, deadline);
  }

  /** What the present endpoint says about itself and its network. */
  info(options?: WaitOptions): Promise<NodeInfo> {
    return this.insist("smt_nodeInfo", {}, options);
  }

  /**
   * The network, read from its genesis file and verified against the option `genesis`. It is fetched once.
   *
   * Fails with `wrong_network` if no endpoint has that genesis, and with `no_genesis` if the option is missing and this is no development network.
   */
  async network(options?: WaitOptions): Promise<Network> {
    if (this.#link.isClosed) throw closed();
    if (this.#network) return this.#network;
    let misfits = 0;
    const tryNext = (error: unknown) => {
      throw error instanceof SmtError &&
        error.is("wrong_network", "no_genesis") &&
        ++misfits < this.endpoints
        ? badReply(error.message)
        : error;
    };
    const network = await this.repeat(() => this.#fetchNetwork().catch(tryNext), options);
    if (this.#genesis === undefined && !network.isDevelopment) {
      const advice =
        "pass its genesis hash, from a source that you trust: new Connection(endpoints, { genesis })";
      throw new SmtError("no_genesis", `this is no development network, so ${advice}`);
    }
    this.#network ??= network;
    this.#link.genesis = this.#network.hash;
    return this.#network;
  }

  readonly #fetchNetwork = shared(async () => {
    // The endpoint must not choose the kind of an error here: `pay` passes it on, and it could be `paid`.
    const ask = (params: object) => this.call("smt_getGenesis", params).catch(distrust);
    const { genesisFile } = this.#options;
    const head = await ask({});
    const download = (this.#downloads[this.#link.generation % this.endpoints] ??=
      new GenesisDownload());
    const reply = genesisFile ? { ...head, file: genesisFile } : await download.finish(head, ask);
    if (reply.file !== undefined) return verifyGenesis(reply, this.#genesis);
    throw new SmtError(
      "no_genesis",
      "the endpoint does not send the genesis file; pass it as the option `genesisFile`",
    );
  });

  /** Verifies a receipt (bytes or hex) against the genesis, and returns the payment that it proves. Fails with `bad_receipt`. */
  async verifyReceipt(receipt: Uint8Array | string, options?: WaitOptions): Promise<FinalPayment> {
    return (await this.network(options)).verifyReceipt(receipt);
  }

  /** An account's payments, newest first, as far as the endpoint keeps them. They are its word. Each page is fetched when it is needed. */
  history(address: Address, options?: WaitOptions): AsyncGenerator<HistoryEntry, void> {
    return history(this, address, options);
  }

  /**
   * The payments to an account, oldest first and without end, each with its receipt verified. It waits out failures and skips nothing, but
   * an endpoint that lies can withhold a payment or show one twice, so remember the ids that you have handled. It includes the payments
   * of objects, and leaves out their replies and collected fees.
   *
   * Leave the loop or use `signal` to end it. It fails with `pruned` if the nodes have deleted what comes next.
   */
  incoming(address: Address, options?: IncomingOptions): AsyncGenerator<IncomingPayment, void> {
    return incoming(this, address, options);
  }

  /**
   * Follows a topic of `smt_subscribe` across lost connections. Returns what ends it.
   *
   * `request` gives the parameters for each new start. If `event` throws, the event counts as malformed, and the subscription starts anew.
   * `failed` gets the error that ends the subscription. It also gets a retryable error for each half minute in which no endpoint has a recent
   * state; the subscription goes on then.
   */
  subscribe(
    request: () => object,
    event: (event: any) => void,
    failed: (error: SmtError) => void,
    login: LoginOptions = {},
  ): () => void {
    return this.follow({ request, event, failed, login });
  }

  /** @internal */
  follow(topic: Topic): () => void {
    if (topic.login.signer) publicKeyOf(topic.login.signer);
    return this.#subscriptions.add(topic);
  }

  /**
   * Publishes a program in the shard of the present endpoint, unless it is there already. Returns its hash in hex.
   * `module`: the WebAssembly that `smt-node object build` makes. Fails with `no_gas` or `state_full` if the signer has to buy gas or
   * storage first: see `Wallet.buyGas`.
   */
  publish(module: Uint8Array, signer: Signer, options?: WaitOptions): Promise<string> {
    return publish(this, module, signer, options);
  }

  /** Creates an object of a published program, owned by the signer. Returns its address. It is a call, and fails as `SharedObject.change` does. */
  create(program: string, signer: Signer, options?: CreateOptions): Promise<Address> {
    return this.createWith(program, signer, t.tuple(), [], options);
  }

  /** Like `create`, with the arguments of the program's `init`. If that refuses, no object is made. */
  createWith<A extends unknown[]>(
    program: string,
    signer: Signer,
    form: Form<A>,
    values: A,
    options?: CreateOptions,
  ): Promise<Address> {
    return create(
      this,
      program,
      signer,
      (prefix) => form.write(values, prefix) as Plain[],
      options,
    );
  }

  /** Makes another key, or an object of the same family, the owner of an object. The signer must be its owner now. */
  handOver(object: Address, owner: Address, signer: Signer, options?: WaitOptions): Promise<void> {
    return handOver(this, object, owner, signer, options);
  }

  /** The gas of an object, or that of a key in the endpoint's shard. */
  async gas(address: Address, options?: WaitOptions): Promise<Gas> {
    addressBytes(address);
    return this.repeat(async () => readGas(await this.call("smt_getGas", { address })), options);
  }

  /** Moves gas from the signer's balance in the shard of an object to that object. */
  giveGas(object: Address, gas: bigint, signer: Signer, options?: WaitOptions): Promise<void> {
    return giveGas(this, object, gas, signer, options);
  }

  /** The calls in the journal whose outcome no caller has received, oldest first. Those that this connection is sending are left out. */
  openCalls(options?: WaitOptions): Promise<OpenCall[]> {
    return this.#calls.open(options);
  }

  /**
   * Sends the open calls again as the same bytes, and returns their outcomes. A call that has run does not run again. One that gets no answer
   * within the timeout (150 seconds by default) has the error `outcome_unknown`, and stays open.
   */
  finishCalls(options?: WaitOptions): Promise<FinishedCall[]> {
    return this.#calls.finish(options);
  }

  /** Where calls with money are stored. A journal of the user's own can keep only calls without. @internal */
  paymentJournal(): Journal {
    return this.#options.journal instanceof Journal ? this.#options.journal : Journal.durable();
  }

  /** @internal */
  link(): Link {
    return this.#link;
  }

  /** @internal */
  calls(): Calls {
    return this.#calls;
  }

  /** Makes all watches and requests fail with `closed`, now and later. Payments and calls that are signed already fail with `outcome_unknown`. */
  close(): void {
    this.#link.close();
    this.#subscriptions.endAll(closed());
  }
}

function socketUrl(endpoint: string): string {
  try {
    const url = new URL(endpoint);
    url.hash = "";
    if (/^(ws|http)s?:$/.test(url.protocol)) return url.href.replace(/^http/, "ws");
  } catch {
    // Its error would repeat the text, which may be a secret.
  }
  throw new SmtError(
    "invalid_value",
    "an endpoint is a URL that begins with ws://, wss://, http:// or https://",
  );
}
