// `Connection`, the entry point of this library. An application creates one for a network, and
// passes it to its wallets and to the clients of its shared objects.
//
// The class mostly delegates. `Link` owns the WebSocket and fails over between endpoints, `Logins`
// attaches logins to requests, `Subscriptions` keeps subscriptions alive, and `Calls` signs and
// submits operations.
import { bytesToHex } from "@noble/hashes/utils.js";
import { Calls } from "./calls.js";
import { type Plain } from "./cbor.js";
import { Clocks } from "./clock.js";
import { distrust } from "./distrust.js";
import { GenesisDownload } from "./download.js";
import { badReply, notify, SmtError } from "./error.js";
import { type Address, type Form, t } from "./form.js";
import { type Gas, readGas } from "./gas.js";
import {
  type AccountStream,
  type Change,
  changes,
  history,
  type HistoryEntry,
  incoming,
  type IncomingOptions,
  type IncomingPayment,
  newestCursor,
} from "./history.js";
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
   * The network's genesis hash, in hex. Take it from a source that you trust, not from the
   * endpoint. Without it the connection can read any network, but signs and verifies only for a
   * development network.
   */
  genesis?: string | undefined;
  /** The genesis file, which saves fetching a long one. It is verified against `genesis`. */
  genesisFile?: Uint8Array | undefined;
  /** An already verified network, to use instead of `genesis` and `genesisFile`. @internal */
  network?: Network | undefined;
  /** Called whenever the connection is established or lost. */
  status?: ((connected: boolean) => void) | undefined;
  /** The WebSocket class to use instead of the global one. */
  WebSocket?: WebSocketClass | undefined;
}

/** Some fields of the reply of `smt_nodeInfo`. None of them is verified. */
export interface NodeInfo {
  network: number;
  genesis_hash: string;
  address_prefix: string;
  /** The depth of the hierarchy of triangles. A network has `3 ** level` shards. */
  level: number;
  /** Address of the built-in table of strings, a shared object that every shard has. */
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
 * A connection to a network. All requests and subscriptions share one WebSocket to one of the given
 * endpoints.
 *
 * The connection moves to the next endpoint if the socket is lost, or if the endpoint is two
 * seconds late or sends a malformed message. It keeps reconnecting until you call `close`.
 */
export class Connection {
  /** Identifies this connection in cache keys, such as `Answer.key`. @internal */
  readonly number = connectionsMade++;
  readonly #options: ConnectionOptions;
  readonly #genesis: string | undefined;
  readonly #link: Link;
  readonly #logins: Logins;
  readonly #subscriptions: Subscriptions;
  readonly #clocks = new Clocks(this);
  readonly #calls: Calls;
  /** The download of the genesis file from each endpoint, by the endpoint's index. */
  readonly #downloads: GenesisDownload[] = [];
  #network: Network | undefined;

  /**
   * Starts connecting in the background. `endpoints` are URLs with the scheme `ws`, `wss`, `http`
   * or `https`.
   */
  constructor(endpoints: string | string[], options: ConnectionOptions = {}) {
    // Keep the methods working if a framework such as Vue wraps this object in a `Proxy`, which
    // lacks the private fields.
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
    this.#options = { ...options };
    this.#network = options.network instanceof Network ? options.network : undefined;
    const genesis = this.#network?.hash ?? options.genesis;
    this.#genesis =
      genesis === undefined ? undefined : bytesToHex(hex32(genesis, "a genesis hash"));
    // Subscriptions restart whenever a socket has `opened`. `notified` passes them an event, and
    // `patched` a patch to a getter's answer. `notify` calls the user's callback, and keeps its
    // exceptions from interrupting us.
    this.#link = new Link(urls, Socket as typeof WebSocket, this.#genesis, {
      opened: () => {
        this.#subscriptions.opened();
        notify(options.status, true);
      },
      lost: () => {
        this.#subscriptions.lost();
        notify(options.status, false);
      },
      hasSubscriptions: () => !this.#subscriptions.isEmpty,
      notified: (params) => this.#subscriptions.notified(params),
      patched: (frame) => this.#subscriptions.patched(frame),
      unusable: (error) => this.#subscriptions.endAll(error),
    });
    this.#logins = new Logins(this, this.#link);
    this.#subscriptions = new Subscriptions(this.#link, this.#logins);
    this.#calls = new Calls(this, this.#link, this.#clocks);
  }

  /** The number of endpoints. */
  get endpoints(): number {
    return this.#link.endpoints;
  }

  /**
   * Calls an RPC method once, and waits at most ten seconds for the answer. The result is not
   * verified. `docs/reference/rpc-methods.md` lists the methods.
   */
  async call<T = any>(
    method: string,
    params: object = {},
    options: WaitOptions & LoginOptions = {},
  ): Promise<T> {
    // `check` and `race` fail once the user's timeout, if any, has passed or the user has
    // aborted.
    const deadline = new Deadline(options, Infinity);
    deadline.check();
    // `request` sends the call, and logs in if the endpoint requires it. It returns `withdraw`,
    // which drops the call if it is still waiting for a socket.
    let withdraw = () => {};
    return deadline
      .race(
        new Promise<T>(
          (resolve, reject) =>
            (withdraw = this.#logins.request(method, params, options, resolve, reject)),
        ),
      )
      .finally(withdraw);
  }

  /**
   * Calls an RPC method, and retries until it gets a result or an error that is not retryable.
   * Every method except the faucet is safe to retry.
   *
   * At the deadline it fails with `unreachable` if no endpoint has answered, and otherwise with
   * `timeout`.
   */
  insist<T = any>(
    method: string,
    params: object = {},
    options: WaitOptions & LoginOptions = {},
  ): Promise<T> {
    return this.repeat(() => this.call(method, params, { signer: options.signer }), options);
  }

  /**
   * Calls `attempt` until it succeeds or throws an error that is not retryable. Switches to another
   * endpoint when that might help. Any exception other than an `SmtError` is attributed to a
   * malformed reply, and counts as a failure of the endpoint.
   *
   * At the deadline this fails with `unreachable` if no endpoint has answered. Otherwise it fails
   * with `timeout`, and `details.cause` is the kind of the last error. @internal
   */
  async repeat<T>(attempt: () => Promise<T>, options?: WaitOptions): Promise<T> {
    return repeat(this.#link, attempt, new Deadline(options));
  }

  /**
   * Waits for work other than a request, such as signing. Fails early if the deadline passes, the
   * caller aborts or the connection is closed. @internal
   */
  until<T>(work: T | Promise<T>, deadline: Deadline): Promise<T> {
    return this.#link.until(work, deadline);
  }

  /**
   * Moves to the next endpoint after an error that we pass on without proof, so that another
   * endpoint answers if the user tries again. @internal
   */
  leave(cause: SmtError): void {
    this.#link.leave(cause);
  }

  /** Returns what the current endpoint reports about itself and its network. */
  info(options?: WaitOptions): Promise<NodeInfo> {
    return this.insist("smt_nodeInfo", {}, options);
  }

  /**
   * Returns the network's parameters. The first call fetches the genesis file, and verifies it
   * against the option `genesis`.
   *
   * Fails with `wrong_network` if no endpoint has that genesis. Fails with `no_genesis` if the
   * option is missing and the network is not a development network.
   */
  async network(options?: WaitOptions): Promise<Network> {
    if (this.#link.isClosed) throw closed();
    if (this.#network) return this.#network;
    let unsuitableEndpoints = 0;
    // `bad_reply` makes `repeat` switch endpoints, so each endpoint gets a try.
    const tryNext = (error: unknown) => {
      throw error instanceof SmtError &&
        error.is("wrong_network", "no_genesis") &&
        ++unsuitableEndpoints < this.endpoints
        ? badReply(error.message)
        : error;
    };
    const network = await this.repeat(() => this.#fetchNetwork().catch(tryNext), options);
    if (this.#genesis === undefined && !network.isDevelopment) {
      const advice =
        "pass its genesis hash, from a source that you trust: " +
        "new Connection(endpoints, { genesis })";
      throw new SmtError("no_genesis", `this is no development network, so ${advice}`);
    }
    this.#network ??= network;
    // From now on, use only endpoints that report this genesis.
    this.#link.genesis = this.#network.hash;
    return this.#network;
  }

  /** Makes one attempt to fetch and verify the genesis. Concurrent callers share the attempt. */
  readonly #fetchNetwork = shared(async () => {
    // `distrust` replaces the kind of an endpoint's error. `Wallet.pay` passes these errors on, so
    // an endpoint could otherwise answer `paid` and make a payment seem final.
    const ask = (params: object) => this.call("smt_getGenesis", params).catch(distrust);
    const { genesisFile } = this.#options;
    const head = await ask({});
    // `generation` counts the moves to the next endpoint, so this index is the current endpoint's.
    // `finish` fetches the file in parts if it was too large for the first reply.
    const download = (this.#downloads[this.#link.generation % this.endpoints] ??=
      new GenesisDownload());
    const reply = genesisFile ? { ...head, file: genesisFile } : await download.finish(head, ask);
    if (reply.file !== undefined) return verifyGenesis(reply, this.#genesis);
    throw new SmtError(
      "no_genesis",
      "the endpoint does not send the genesis file; pass it as the option `genesisFile`",
    );
  });

  /**
   * Makes a request id for a payment from this account, or for a call of this object. Unlike the
   * function `newId`, it also works if this device's clock is behind: it then takes the time from a
   * header that the address's shard has certified. That costs one request a minute.
   */
  async newId(address: Address, options?: WaitOptions): Promise<string> {
    return this.#clocks.newId(address, new Deadline(options));
  }

  /**
   * Verifies a receipt (bytes or hex) against the genesis, and returns the payment that it proves.
   * Fails with `bad_receipt`.
   */
  async verifyReceipt(receipt: Uint8Array | string, options?: WaitOptions): Promise<FinalPayment> {
    return (await this.network(options)).verifyReceipt(receipt);
  }

  /**
   * Yields an account's payments, newest first and unverified. Each page is fetched when it is
   * needed. Ends with `pruned` if the nodes cannot go back to the network's founding.
   */
  history(address: Address, options?: WaitOptions): AsyncGenerator<HistoryEntry, void> {
    return history(this, address, options);
  }

  /**
   * Yields all changes of an account's balance, oldest first, and then waits for new ones. Each
   * receipt is verified. After a failure it retries, and skips nothing. However, a lying endpoint
   * can withhold a change or deliver it twice, so remember the ids that you have handled.
   *
   * Store a change's `cursor` once you have handled it, and the stream's own `cursor` while the
   * account is idle. To stop, leave the loop or use `signal`.
   *
   * Fails with `pruned` if the nodes lack what comes next, and with `undone` if the cursor is not
   * in the network's history.
   */
  changes(address: Address, options?: IncomingOptions): AccountStream<Change> {
    return changes(this, address, options);
  }

  /** Returns the cursor from which a stream delivers only what happens from now on. */
  async newestCursor(address: Address, options?: WaitOptions): Promise<string> {
    return newestCursor(this, address, options);
  }

  /** Yields only the payments that keys and objects make to an account. See `changes`. */
  incoming(address: Address, options?: IncomingOptions): AccountStream<IncomingPayment> {
    return incoming(this, address, options);
  }

  /**
   * Subscribes to a topic of `smt_subscribe`, and resubscribes after a lost connection. Returns a
   * function that unsubscribes.
   *
   * - `request` returns the parameters each time the subscription starts.
   * - `event` receives each event. If it throws, the event counts as malformed, and the
   *   subscription restarts.
   * - `failed` receives the error that ends the subscription. It also receives a retryable error
   *   every half minute while no endpoint has a recent state. The subscription continues after such
   *   an error.
   */
  subscribe(
    request: () => object,
    event: (event: any) => void,
    failed: (error: SmtError) => void,
    login: LoginOptions = {},
  ): () => void {
    return this.follow({ request, event, failed, login });
  }

  /**
   * Subscribes as `subscribe` does, but also accepts the optional callbacks of a `Topic`. @internal
   */
  follow(topic: Topic): () => void {
    // Throw now if the signer is malformed, instead of later in the background.
    if (topic.login.signer) publicKeyOf(topic.login.signer);
    return this.#subscriptions.add(topic);
  }

  /**
   * Publishes a program in the shard of the current endpoint, unless it is there already. Returns
   * its hash in hex. `module` is the WebAssembly from `smt-node object build`.
   *
   * Fails with `no_gas` or `state_full` if the signer has to buy gas or storage first. See
   * `Wallet.buyGas`.
   */
  publish(module: Uint8Array, signer: Signer, options?: WaitOptions): Promise<string> {
    return publish(this, module, signer, options);
  }

  /**
   * Creates an object of a published program, owned by the signer, and returns its address. This
   * calls the registry, so it has the same errors as `SharedObject.change`.
   */
  create(program: string, signer: Signer, options?: CreateOptions): Promise<Address> {
    return this.createWith(program, signer, t.tuple(), [], options);
  }

  /**
   * Creates an object as `create` does, and passes `values`, encoded by `form`, to the program's
   * `init`. If `init` refuses, no object is created.
   */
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

  /**
   * Transfers the ownership of an object. The signer must be its current owner. The new owner is a
   * key, or an object of the same family (see `CreateOptions.near`).
   */
  handOver(object: Address, owner: Address, signer: Signer, options?: WaitOptions): Promise<void> {
    return handOver(this, object, owner, signer, options);
  }

  /** Returns the gas of an object, or the gas that a key has in the endpoint's shard. */
  async gas(address: Address, options?: WaitOptions): Promise<Gas> {
    // Called only to validate the address.
    addressBytes(address);
    return this.repeat(
      async () => readGas(await this.call("smt_getResources", { address })),
      options,
    );
  }

  /** Gives gas to an object. The gas comes from the signer's balance in the object's shard. */
  giveGas(object: Address, gas: bigint, signer: Signer, options?: WaitOptions): Promise<void> {
    return giveGas(this, object, gas, signer, options);
  }

  /** @internal */
  link(): Link {
    return this.#link;
  }

  /** @internal */
  calls(): Calls {
    return this.#calls;
  }

  /**
   * Closes the connection. All pending and future requests and subscriptions fail with `closed`.
   * Payments and calls that are already signed fail with `outcome_unknown`.
   */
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
    // Drop the error of `URL`, because it quotes the text, which might contain a secret.
  }
  throw new SmtError(
    "invalid_value",
    "an endpoint is a URL that begins with ws://, wss://, http:// or https://",
  );
}
