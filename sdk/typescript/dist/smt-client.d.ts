/**
 * A key whose secret no script can read: a non-extractable WebCrypto key, kept in this origin's
 * IndexedDB.
 *
 * Scripts of the origin can still sign with it. It has no backup, so it is lost when the browser's
 * data for the site is cleared.
 */
declare class BrowserKey implements Signer {
    #private;
    readonly publicKey: Uint8Array;
    private constructor();
    /**
     * Returns the key that is stored under this name, and creates it if there is none. A key is never
     * overwritten, so tabs that call this concurrently get the same key.
     *
     * Throws `not_available` outside browsers, and on pages that are served neither with TLS nor from
     * localhost. Throws `newer_version` if a later release has converted the stored keys.
     */
    static open(name?: string): Promise<BrowserKey>;
    /** Returns the address of this key's account. `prefix` is the network's `address_prefix`. */
    address(prefix: string): string;
    /** Signs the id of a payment, call or login. */
    sign(id: Uint8Array): Promise<Uint8Array>;
}
/** A number that is encoded as a float even if its value is an integer. */
declare class Float {
    readonly value: number;
    constructor(value: number);
}
/** An untyped CBOR value. Integers that a `number` cannot hold exactly are decoded as `bigint`. */
type Plain = null | boolean | number | bigint | string | Uint8Array | Float | Plain[];
declare function encode(value: Plain): Uint8Array;
/** Decodes CBOR. Throws unless the bytes are exactly one value. */
declare function decode(bytes: Uint8Array): Plain;
/** The `WebSocket` of browsers, of Node, or of the package `ws`. */
type WebSocketClass = new (url: string) => {
    send(text: string): void;
    close(): void;
};
interface ConnectionOptions {
    /**
     * The network's genesis hash, in hex. Take it from a source that you trust, not from the
     * endpoint. Without it the connection can read any network, but signs and verifies only for a
     * development network.
     */
    genesis?: string | undefined;
    /** The genesis file, which saves fetching a long one. It is verified against `genesis`. */
    genesisFile?: Uint8Array | undefined;
    /** Called whenever the connection is established or lost. */
    status?: ((connected: boolean) => void) | undefined;
    /** The WebSocket class to use instead of the global one. */
    WebSocket?: WebSocketClass | undefined;
}
/** Some fields of the reply of `smt_nodeInfo`. None of them is verified. */
interface NodeInfo {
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
        prices?: {
            fee: string;
            unit_price: string;
            units_max: number;
            unit_bytes: number;
        };
    };
    faucet?: {
        address: string;
        amount_default: string;
        amount_max: string;
    };
}
/**
 * A connection to a network. All requests and subscriptions share one WebSocket to one of the given
 * endpoints.
 *
 * The connection moves to the next endpoint if the socket is lost, or if the endpoint is two
 * seconds late or sends a malformed message. It keeps reconnecting until you call `close`.
 */
declare class Connection {
    #private;
    /**
     * Starts connecting in the background. `endpoints` are URLs with the scheme `ws`, `wss`, `http`
     * or `https`.
     */
    constructor(endpoints: string | string[], options?: ConnectionOptions);
    /** The number of endpoints. */
    get endpoints(): number;
    /**
     * Calls an RPC method once, and waits at most ten seconds for the answer. The result is not
     * verified. `docs/reference/rpc-methods.md` lists the methods.
     */
    call<T = any>(method: string, params?: object, options?: WaitOptions & LoginOptions): Promise<T>;
    /**
     * Calls an RPC method, and retries until it gets a result or an error that is not retryable.
     * Every method except the faucet is safe to retry.
     *
     * At the deadline it fails with `unreachable` if no endpoint has answered, and otherwise with
     * `timeout`.
     */
    insist<T = any>(method: string, params?: object, options?: WaitOptions & LoginOptions): Promise<T>;
    /** Returns what the current endpoint reports about itself and its network. */
    info(options?: WaitOptions): Promise<NodeInfo>;
    /**
     * Returns the network's parameters. The first call fetches the genesis file, and verifies it
     * against the option `genesis`.
     *
     * Fails with `wrong_network` if no endpoint has that genesis. Fails with `no_genesis` if the
     * option is missing and the network is not a development network.
     */
    network(options?: WaitOptions): Promise<Network>;
    /**
     * Makes a request id for a payment from this account, or for a call of this object. Unlike the
     * function `newId`, it also works if this device's clock is behind: it then takes the time from a
     * header that the address's shard has certified. That costs one request a minute.
     */
    newId(address: Address, options?: WaitOptions): Promise<string>;
    /**
     * Verifies a receipt (bytes or hex) against the genesis, and returns the payment that it proves.
     * Fails with `bad_receipt`.
     */
    verifyReceipt(receipt: Uint8Array | string, options?: WaitOptions): Promise<FinalPayment>;
    /**
     * Yields an account's payments, newest first and unverified. Each page is fetched when it is
     * needed. Ends with `pruned` if the nodes cannot go back to the network's founding.
     */
    history(address: Address, options?: WaitOptions): AsyncGenerator<HistoryEntry, void>;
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
    changes(address: Address, options?: IncomingOptions): AccountStream<Change>;
    /** Returns the cursor from which a stream delivers only what happens from now on. */
    newestCursor(address: Address, options?: WaitOptions): Promise<string>;
    /** Yields only the payments that keys and objects make to an account. See `changes`. */
    incoming(address: Address, options?: IncomingOptions): AccountStream<IncomingPayment>;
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
    subscribe(request: () => object, event: (event: any) => void, failed: (error: SmtError) => void, login?: LoginOptions): () => void;
    /**
     * Publishes a program in the shard of the current endpoint, unless it is there already. Returns
     * its hash in hex. `module` is the WebAssembly from `smt-node object build`.
     *
     * Fails with `no_gas` or `state_full` if the signer has to buy gas or storage first. See
     * `Wallet.buyGas`.
     */
    publish(module: Uint8Array, signer: Signer, options?: WaitOptions): Promise<string>;
    /**
     * Creates an object of a published program, owned by the signer, and returns its address. This
     * calls the registry, so it has the same errors as `SharedObject.change`.
     */
    create(program: string, signer: Signer, options?: CreateOptions): Promise<Address>;
    /**
     * Creates an object as `create` does, and passes `values`, encoded by `form`, to the program's
     * `init`. If `init` refuses, no object is created.
     */
    createWith<A extends unknown[]>(program: string, signer: Signer, form: Form<A>, values: A, options?: CreateOptions): Promise<Address>;
    /**
     * Transfers the ownership of an object. The signer must be its current owner. The new owner is a
     * key, or an object of the same family (see `CreateOptions.near`).
     */
    handOver(object: Address, owner: Address, signer: Signer, options?: WaitOptions): Promise<void>;
    /** Returns the gas of an object, or the gas that a key has in the endpoint's shard. */
    gas(address: Address, options?: WaitOptions): Promise<Gas>;
    /** Gives gas to an object. The gas comes from the signer's balance in the object's shard. */
    giveGas(object: Address, gas: bigint, signer: Signer, options?: WaitOptions): Promise<void>;
    /**
     * Closes the connection. All pending and future requests and subscriptions fail with `closed`.
     * Payments and calls that are already signed fail with `outcome_unknown`.
     */
    close(): void;
}
/** The length to which each string in an endpoint's error is truncated. */
declare const TEXT_MAX = 2000;
/** An error of this library. Branch on `kind` in code, and show `message` to people. */
declare class SmtError extends Error {
    /**
     * The error code. If `refused` is true, the program has chosen it. Otherwise it comes from the
     * node (`docs/reference/errors.md`) or from this client, such as `timeout`, `aborted`,
     * `closed`, `unreachable`, `no_genesis`, `invalid_value` or `outcome_unknown`.
     */
    readonly kind: string;
    /** Whether the same call can succeed later. */
    readonly retryable: boolean;
    /** If the error is about a payment, the stage that it has reached, such as `final`. */
    readonly stage?: string | undefined;
    /**
     * Whether the object's program has refused the call. A program can choose any `kind`, including
     * the kinds that the node or this client uses.
     */
    readonly refused: boolean;
    readonly name = "SmtError";
    /**
     * Whether it is proven that the payment or call can never happen, or was refused for good. Any
     * other error settles nothing, so keep the request id. No endpoint's word makes an error final.
     */
    readonly final: boolean;
    /**
     * Details for the application's code. The error of a payment or call has its `request_id`, and
     * `signed`, which tells whether this invocation has signed an attempt.
     */
    readonly details: Readonly<Record<string, string>> & {
        readonly signed?: boolean;
    };
    constructor(
    /**
     * The error code. If `refused` is true, the program has chosen it. Otherwise it comes from the
     * node (`docs/reference/errors.md`) or from this client, such as `timeout`, `aborted`,
     * `closed`, `unreachable`, `no_genesis`, `invalid_value` or `outcome_unknown`.
     */
    kind: string, message: string, 
    /** Whether the same call can succeed later. */
    retryable?: boolean, details?: Readonly<Record<string, string | boolean>>, 
    /** If the error is about a payment, the stage that it has reached, such as `final`. */
    stage?: string | undefined, 
    /**
     * Whether the object's program has refused the call. A program can choose any `kind`, including
     * the kinds that the node or this client uses.
     */
    refused?: boolean);
    /**
     * Returns whether the node or this client reports one of these kinds. Always returns false for a
     * program's refusal.
     */
    is(...kinds: string[]): boolean;
}
/**
 * Returns whether an endpoint has sent this error. The kind does not show that, because an endpoint
 * can also send the kinds that this client uses.
 */
declare const isOfEndpoint: (error: SmtError) => boolean;
/**
 * Creates the error for a reply that no honest node sends. It makes `Connection.repeat` try the
 * next endpoint.
 */
declare const badReply: (why: string) => SmtError;
/**
 * Creates the error of a payment or call that has no outcome because of `cause`. Its
 * `details.cause` is the kind of the last error that an endpoint has sent, if there was one.
 */
declare const outcomeUnknown: (advice: string, cause: SmtError, details?: {}) => SmtError;
/**
 * Wraps a signer's exception in an error that is not retryable. The retry loop would otherwise
 * blame the endpoint, and ask the user to sign again and again.
 */
declare const signerError: (error: unknown) => SmtError;
/**
 * Calls a user's callback. If the callback throws, the exception is reported as uncaught, but does
 * not interrupt the library's own work.
 */
declare function notify<T>(listener: ((value: T) => void) | undefined, value: T): void;
/** The address of an account or object: 32 bytes, written in bech32m. */
type Address = string;
/**
 * The codec for one type. `write` converts a value to its CBOR representation, and `read` converts
 * it back. Both throw if the value does not fit the type. `prefix` is the network's address prefix.
 */
interface Form<T> {
    write(value: T, prefix: string): Plain;
    read(plain: Plain, prefix: string): T;
}
declare const byteArray: (length?: number) => Form<Uint8Array>;
/** The forms of a variant's fields: by name, or in an array if they are unnamed. */
type Fields = Form<any>[] | Record<string, Form<any>>;
/** The forms of all types that programs accept and return. */
declare const t: {
    bool: Form<boolean>;
    string: Form<string>;
    u8: Form<number>;
    u16: Form<number>;
    u32: Form<number>;
    u64: Form<bigint>;
    i8: Form<number>;
    i16: Form<number>;
    i32: Form<number>;
    i64: Form<bigint>;
    u128: Form<bigint>;
    i128: Form<bigint>;
    f32: Form<number>;
    f64: Form<number>;
    char: Form<string>;
    /** Bytes of any length. Writing also accepts an array of numbers, or a hex string. */
    bytes: Form<Uint8Array<ArrayBufferLike>>;
    /** Bytes of a fixed length. */
    byteArray: typeof byteArray;
    unit: Form<void>;
    address: Form<Address>;
    option: <T>(of: Form<T>) => Form<T | null>;
    list: <T>(of: Form<T>, length?: number) => Form<T[]>;
    set: <T>(of: Form<T>) => Form<Set<T>>;
    map: <K, V>(key: Form<K>, of: Form<V>) => Form<Map<K, V>>;
    tuple: <T extends unknown[]>(...of: { [K in keyof T]: Form<T[K]>; }) => Form<T>;
    /**
     * Returns the form of a struct, which is encoded as the array of its fields. Fields that an older
     * program omits are read as null, and extra fields of a newer program are ignored.
     */
    record: <T extends object>(of: { [K in keyof T]: Form<T[K]>; }) => Form<T>;
    /**
     * Returns the form of an enum without fields. A value is one of the strings in `cases`, and is
     * encoded as its index. A variant that a newer program has added is read as "unknown".
     */
    choice: <T extends string>(...cases: T[]) => Form<T | "unknown">;
    /**
     * Returns the form of an enum with fields, whose values are `{ tag, value }`. A variant that a
     * newer program has added is read as `{ tag: "unknown" }`.
     */
    variants: <T extends {
        tag: string;
        value?: unknown;
    }>(...cases: [T["tag"], Fields][]) => Form<T>;
};
type Named = {
    name: string;
    type: Type;
};
/** A type, as it appears in the JSON description of a program's interface. */
type Type = "unit" | "bool" | `${"u" | "i"}${8 | 16 | 32 | 64 | 128}` | "f32" | "f64" | "char" | "string" | "bytes" | "address" | {
    option: Type;
} | {
    list: Type;
} | {
    bytes: number;
} | {
    array: Type;
    len: number;
} | {
    set: Type;
} | {
    map: Type;
    key: Type;
} | {
    tuple: Type[];
} | {
    record: string;
    fields: Named[];
} | {
    choice: string;
    cases: (string | {
        name: string;
        fields: Named[];
    })[];
};
/** Returns the form of a type that is known only at run time. */
declare function formOf(type: Type): Form<any>;
/**
 * Makes untrusted text safe to display. Control and formatting characters, which could reorder or
 * disguise the text that follows, become U+FFFD. Those that ordinary text needs, such as line feeds
 * and joiners, are kept.
 */
declare const foreign: (text: string) => string;
/** The gas that a key or an object can use, as reported by the endpoint without proof. */
interface Gas {
    /** The owner of the gas: the queried address itself, or the object that created that object. */
    sponsor: Address;
    balance: bigint;
    /** The part of the balance that guests cannot use. */
    kept: bigint;
    /** The gas per second that the sponsor allows each member. */
    memberRate: bigint;
    /** The gas per second that the sponsor allows all guests together. */
    guestsRate: bigint;
}
/** What a call would cost. */
interface Cost {
    fuel: bigint;
    /** The gas that the call would use on a network with prices. */
    gas: bigint;
    /** The price of that gas in base units; 0 without prices. */
    price: bigint;
}
/**
 * What a call would do if it ran now: its cost, and either `answer` or `error`. The endpoint
 * reports this without proof.
 */
type Simulation<T> = Cost & ({
    answer: T;
    error?: undefined;
} | {
    answer?: undefined;
    error: SmtError;
});
/**
 * A payment from or to an account, as reported by the endpoint without proof. Before you deliver
 * goods, rely on `incoming` or on a receipt instead.
 */
interface HistoryEntry {
    /** The payment's id, in hex. */
    id: string;
    direction: "in" | "out";
    counterparty: Address;
    amount: bigint;
    /** The fee that the account has paid in addition to the amount. */
    fee: bigint;
    /** The payer's seq. */
    seq: bigint;
    memo: Uint8Array;
    /** The memo as text. Bytes that are not valid UTF-8 become U+FFFD. */
    memoText: string;
    /** How far the payment has progressed in this account's shard, such as `final`. */
    stage: string;
    /** The epoch in which this account's shard included the payment. */
    epoch?: bigint;
    /** The time of that epoch's cut. */
    time: Date;
    /** Whether this is an object's reply that returns money. */
    returned: boolean;
    /** Why the object has returned the money. */
    refusal?: Refusal;
    /** Whether this entry is not a payment, but the fees that the account collected in an epoch. */
    collected: boolean;
    /** Whether this entry is not a payment, but a restart's change of the balance. */
    adjusted: boolean;
    /** The number of the earlier network, if the entry is from before a restart. */
    network?: number;
    /** The entry's position in the list. You can pass it to `incoming` as `after`. */
    cursor: string;
}
/** A payment to an account, with its receipt verified. */
interface IncomingPayment extends FinalPayment {
    /**
     * The position of this payment, which is valid at every node. Store it once you have handled the
     * payment, and pass it as `after` to resume.
     */
    cursor: string;
    /** The time of the cut that has changed the account's balance, according to the endpoint. */
    time: Date;
}
/** A change of an account's balance, with its receipt verified. */
interface Change {
    /**
     * `paid` includes cancellations and revocations. `returned` is money that an object has sent
     * back, or has left when it was destroyed. `collected` is the fees of an epoch, and `adjusted` is
     * a restart's settlement of money that did not add up.
     */
    kind: "received" | "paid" | "returned" | "collected" | "adjusted";
    /** If the account has paid, this is negative and includes the fee. */
    amount: bigint;
    /** The payment, the reply or the fees. */
    payment: FinalPayment;
    /** The time of the cut that has made the change, according to the endpoint. */
    time: Date;
    /** Pass it as `after` to resume the stream after this change. */
    cursor: string;
}
/** The result of `changes` and `incoming`. */
interface AccountStream<T> extends AsyncGenerator<T, void> {
    /**
     * The cursor from which to resume. It advances while the account is idle, and passes an item only
     * once you ask for the next. It is undefined before the stream has a position.
     */
    readonly cursor: string | undefined;
}
/**
 * The options of `changes` and `incoming`. `timeout` applies to each item, and is unlimited by
 * default.
 */
interface IncomingOptions extends WaitOptions {
    /**
     * The cursor up to which you have handled everything. By default the stream begins at the
     * network's founding. With `"oldest"` it accepts the part that the endpoint has.
     */
    after?: string | null;
}
/**
 * Hashes bytes with BLAKE3 in the domain `context`. This is H(domain, bytes) in
 * `docs/reference/formats.md`.
 */
declare const digest: (context: string, bytes: Uint8Array) => Uint8Array;
/** Encodes an unsigned integer in this number of bytes, little-endian. */
declare const little: (bytes: number, value: bigint | number) => Uint8Array;
/**
 * Signs payments and calls. Implement it to keep the secret elsewhere, such as in a hardware wallet
 * or a key service.
 */
interface Signer {
    /** An ed25519 public key: 32 bytes. */
    readonly publicKey: Uint8Array;
    /**
     * Returns the ed25519 signature (64 bytes) of the id (32 bytes) of a payment, call or login. The
     * library verifies the signature before it sends anything.
     *
     * The id is the hash of `signed.record` in `signed.domain` (see `docs/reference/formats.md`), so
     * a signer can check what it signs.
     */
    sign(id: Uint8Array, signed?: {
        domain: string;
        record: Uint8Array;
    }): Uint8Array | Promise<Uint8Array>;
}
/**
 * An ed25519 key in memory. Anyone who has its secret can pay and call in its name. It works on
 * pages without TLS too, unlike `BrowserKey`.
 */
declare class Key implements Signer {
    #private;
    readonly publicKey: Uint8Array;
    private constructor();
    /** Generates a random key. */
    static make(): Key;
    /** Creates a key from its secret: 64 hex digits, with or without `0x`. */
    static import(secret: string): Key;
    /** Returns the secret in hex, for `Key.import`. */
    export(): string;
    /** Returns the address of this key's account. `prefix` is the network's `address_prefix`. */
    address(prefix: string): string;
    sign(id: Uint8Array): Uint8Array;
}
/**
 * Parses 64 hex digits, with or without `0x`. The error calls the value `what` and does not quote
 * the text, which might be a secret.
 */
declare function hex32(text: string, what: string): Uint8Array;
/**
 * Returns a copy of the public key of a signer that the user has passed. Throws `invalid_value` if
 * the argument does not implement `Signer`.
 */
declare function publicKeyOf(signer: Signer): Uint8Array;
/**
 * Signs a record's id, which is its hash in the domain `context`, and returns the record followed
 * by the signature. The signature of any signer other than our own `Key` is verified first, and
 * causes `bad_signature` if it is invalid.
 */
declare function signRecord(signer: Signer, context: string, record: Uint8Array): Promise<Uint8Array>;
/** Returns the address of the account that belongs to a public key. */
declare const addressOf: (publicKey: Uint8Array, prefix: string) => string;
/** The address prefix of each kind of network. `value` is a network with real money. */
declare const PREFIXES: {
    value: string;
    development: string;
    test: string;
};
/** Encodes the 32 bytes of an address as bech32m. */
declare const addressText: (address: Uint8Array, prefix: string) => string;
/**
 * Decodes an address to its 32 bytes. Throws `bad_address` if it is mistyped, or if `prefix` is
 * given and the address has another. The error does not quote the text, which might be a secret
 * that was passed by mistake.
 */
declare function addressBytes(text: string, prefix?: string): Uint8Array;
/** Returns an address's prefix, which is the part before bech32m's separator `1`. */
declare const addressPrefix: (text: string) => string;
/** The state of a watched answer, for rendering. */
interface AnswerState<T> {
    /**
     * The answer with optimistic updates applied. It is undefined before the first answer, and after
     * an error that is not retryable.
     */
    value: T | undefined;
    /** The last error. The next answer clears it. */
    error: SmtError | undefined;
    isLoading: boolean;
}
/**
 * A getter's answer that stays up to date while it has listeners. All instances whose answers have
 * the same `key` share one subscription.
 */
declare class LiveAnswer<T> {
    #private;
    constructor(answer: Answer<T>);
    /** The current state. It keeps its object identity until something changes. */
    get state(): AnswerState<T>;
    /** Calls `listener` after each change of `state`. Returns a function that unsubscribes. */
    subscribe(listener: (state: AnswerState<T>) => void): () => void;
}
/** The state of a list, for rendering. `isLoading` is true while a new page is being loaded. */
interface PagesState<T> extends AnswerState<T[]> {
    /**
     * All rows loaded so far, in the query's order and with optimistic updates. They stay after an
     * error.
     */
    value: T[];
    hasMore: boolean;
}
/**
 * A list that is loaded page by page and stays up to date. It starts loading when the first
 * listener subscribes, and drops its rows when the last listener unsubscribes.
 */
declare class LivePages<T> {
    #private;
    constructor(query: PagedQuery<T>, options?: PagesOptions<T>);
    /** The current state. It keeps its object identity until something changes. */
    get state(): PagesState<T>;
    /** Calls `listener` after each change of `state`. Returns a function that unsubscribes. */
    subscribe(listener: (state: PagesState<T>) => void): () => void;
    /**
     * Loads one more page, and moves the `focus` there. Does nothing at the end of the list, or while
     * a page is being loaded.
     */
    more(): void;
    /**
     * Sets the index of the row that the user is looking at. The pages around that row are kept up to
     * date, while distant pages keep the rows that they last had.
     */
    focus(row: number): void;
}
/** Says on whose behalf a request is made. */
interface LoginOptions {
    /** The key that logs in if the endpoint requires a login. */
    signer?: Signer | undefined;
}
/** What payments and storage cost, in base units (the smallest unit of money). */
interface Prices {
    /** The fee for each payment, in addition to its amount. */
    fee: bigint;
    /** The deposit for a unit of storage in an empty shard. */
    unitPrice: bigint;
    /** The maximum number of storage units in a shard. */
    unitsMax: number;
}
/** How to show money: one `name` is `10 ** decimals` base units. */
interface Currency {
    name: string;
    decimals: number;
}
/**
 * A network whose genesis has been verified, so none of its fields relies on trusting an endpoint.
 * Get it from `Connection.network` or `verifyGenesis`.
 */
declare class Network {
    #private;
    /** The genesis hash, in hex. */
    readonly hash: string;
    /** The network's number, which is part of every signed payment and call. */
    readonly network: number;
    /** `value` means a network with real money. */
    readonly kind: "value" | "development" | "test";
    readonly address_prefix: string;
    /** A network has `3 ** level` shards. */
    readonly level: number;
    /** Absent if payments and storage are free. */
    readonly prices?: Prices;
    /** Absent if the genesis gives money no name. Amounts in this library are always base units. */
    readonly currency?: Currency;
    /** The fee for each payment, in addition to its amount. */
    readonly fee: bigint;
    /**
     * Whether this is a development network with a number reserved for development. If so, nothing
     * that is signed for it can be valid on a test network or on a network with real money.
     */
    readonly isDevelopment: boolean;
    /** Whether only an object's owner sees its state, log and events. */
    readonly isClosed: boolean;
    /** The length of an epoch. */
    readonly epochMs: number;
    /** Whether the genesis names keys for recursive proofs. */
    readonly hasProofs: boolean;
    /**
     * The verifying key of the circuit `Step`, followed by that of `Join` if the network needs it.
     * Development networks have built-in keys instead.
     */
    readonly verifyingKey?: {
        bytes: Uint8Array;
        hash: Uint8Array;
    };
    /** The networks that this one continues after restarts, newest first. */
    readonly ancestors: readonly Ancestor[];
    /**
     * Verifies a receipt (bytes or hex) offline, and returns the payment that it proves. Check the
     * payee, amount and memo yourself. Throws `bad_receipt` if the receipt is invalid.
     *
     * It also accepts the history receipt of a payment or reply that an object has sent. For a reply,
     * the result has `answer` or `refusal`.
     *
     * A call takes about 10 ms. Each new header, in a history receipt or a hand-over, adds about 50
     * ms, and the first adds half a second.
     */
    verifyReceipt(receipt: Uint8Array | string): FinalPayment;
    /** Returns the fee that a verified payment has cost, which a restart may have changed since. */
    feeOf(payment: FinalPayment): bigint;
}
/**
 * Returns the network that a reply of `smt_getGenesis` describes. The genesis hash is computed from
 * the file in the reply. Throws `wrong_network` if the file is malformed, or if `expected` (hex) is
 * given and the hash differs.
 *
 * The first call takes about 100 ms, and later calls about a millisecond.
 */
declare function verifyGenesis(reply: unknown, expected?: string): Network;
/**
 * The answer of a getter. Each `await` reads it again. As a stream, it yields the current answer
 * and then each change.
 */
interface Answer<T> extends Promise<T>, Stream<T> {
    /**
     * Reads the answer from a state that includes every operation whose outcome any client has
     * received before. This costs as much as an operation.
     */
    confirmed(options?: WaitOptions): Promise<T>;
    /** A cache key, equal for the same connection, object, signer, method and arguments. */
    readonly key: string;
}
/** The options of a mutator. */
interface CallOptions extends WaitOptions {
    /**
     * A request id from `Connection.newId`. However often you repeat the call with this id, it runs
     * at most once, within five minutes of the id's time. Its outcome is verified.
     */
    id?: string | undefined;
    /** Whether the signer's own gas pays for this call. By default the client's option decides. */
    ownGas?: boolean | undefined;
    /**
     * Whether to wait for all the payments and messages that the call causes, too. Their outcomes are
     * the endpoint's word. After either of these errors, the call itself has taken effect:
     *
     * - `message_refused`: a message was refused, or a reply method has failed. `details.refusal` has
     *   the kind.
     * - `messages_pending`: the time is over. Repeat the call only with its id.
     */
    waitForMessages?: boolean | undefined;
}
/**
 * The options of a method that accepts money. If the call carries money, it is a payment, and `id`
 * is the payment's request id, which does not expire.
 */
interface PayingOptions extends CallOptions {
    /** The money that the call carries. Without it, or with 0, the call is an ordinary one. */
    pay?: bigint | undefined;
}
/** The options of an object's client. */
interface ClientOptions {
    /**
     * Whether the signer's own gas pays for the calls. By default the object pays. Calls with
     * different payers can overtake each other.
     */
    ownGas?: boolean | undefined;
}
/** An event with its declared type. */
interface ObjectEvent<T> {
    value: T;
    /** The ordinal of the operation that emitted the event. An operation can emit several events. */
    ordinal: bigint;
    /** The caller of that operation. */
    caller: Address;
}
/**
 * A proof of one value in an object's state. Bytes are in hex. See `Proof` in
 * `docs/reference/rpc-types.md`.
 */
interface ObjectProof {
    epoch: string;
    header: string;
    signatures: object[];
    /** The Merkle path from the signed header to the value. */
    proof: string;
    /**
     * The newest global proof with its path, if the node has one: a file for `smt-node light verify`.
     */
    light?: string;
}
/** The client of one shared object, and the base class of generated clients. */
declare class SharedObject {
    #private;
    /**
     * Creates a client. Without a signer it can only read. With a signer it can also call mutators,
     * and it logs in when a getter or the network requires the reader's identity.
     *
     * With a `WebWallet`, the user approves each call of a mutator. A wallet never logs in.
     */
    constructor(connection: Connection, address: Address, caller?: Signer | WebWallet, { ownGas }?: ClientOptions);
    get objectAddress(): Address;
    /**
     * Calls a mutator. The call takes effect at most once, however often connections and nodes fail
     * meanwhile.
     *
     * With the option `id`, the answer is verified, and so are the errors that are `final`: a refusal
     * or failure of the program, `expired`, and `id_mismatch`. After any other error, repeat the call
     * with the same id. Calls with ids can overtake other calls, and wait 30 seconds by default.
     *
     * Without an id, the outcome is the endpoint's word, and repeating the call makes a new one. By
     * default it waits 30 seconds for an endpoint, and 150 seconds for the outcome. Errors include:
     *
     * - `timeout`, `unreachable`, `aborted` and `closed`: nothing was sent.
     * - `outcome_unknown`, which replaces those four errors once the call is signed.
     * - `operation_expired`: the call could not run within two minutes, and has had no effect.
     * - `no_gas`: nobody pays for the call.
     * - `rate_used_up`: the sponsor's rate is exhausted, and does not recover before the timeout.
     */
    change<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: CallOptions): Promise<T>;
    /**
     * Calls a mutator that accepts money. Without money this is the same as `change`.
     *
     * With money, the call is a payment from the signer. So it follows the rules of `Wallet.pay`, and
     * the object's answer or refusal is verified.
     */
    changePaying<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: PayingOptions): Promise<T>;
    /**
     * Simulates a mutator of a generated client by name, as in `chat.simulate("post", "hello")`. See
     * `simulateChange`.
     */
    simulate<C extends Record<K, (...values: any[]) => Promise<unknown>>, K extends string>(this: C, name: K, ...values: Parameters<C[K]>): Promise<Simulation<Awaited<ReturnType<C[K]>>>>;
    /**
     * Returns what `change` would answer and cost if it ran now. The client's signer logs in to act
     * as the caller. A simulation changes nothing and is free.
     */
    simulateChange<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: WaitOptions): Promise<Simulation<T>>;
    /**
     * Returns the `Answer` of a getter. Nothing is requested until you await or watch it. `options`
     * apply to each `await`, but not to watching.
     */
    ask<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: WaitOptions): Answer<T>;
    /**
     * Fetches a proof of the value under a key of the object's state, or of the key's absence. The
     * proof is not verified here.
     */
    proofOf(key: Uint8Array | string, options?: WaitOptions): Promise<ObjectProof>;
    /**
     * Streams the operations on this object, in order and without gaps. The stream begins at the
     * ordinal `from`, or by default with the next operation.
     */
    operations(from?: bigint): Stream<Operation>;
    /**
     * Streams this object's events with the given name, in order and without gaps. The stream begins
     * at the ordinal `from`, or by default with the next operation. An event that `form` cannot
     * decode is reported as `unexpected_answer`, with `details.ordinal`.
     */
    events<T>(name: string, form: Form<T>, from?: bigint): Stream<ObjectEvent<T>>;
}
/**
 * An operation that has run, with its answer or error. The endpoint reports it without proof. See
 * `OperationRecord` in `docs/reference/rpc-types.md`.
 */
interface Operation {
    id: string;
    ordinal: bigint;
    /**
     * What caused the operation. The less obvious values are:
     *
     * - `message`: a message from an object, or a key's call that carries money.
     * - `reply`: the reply to a message that this object has sent.
     * - `call`: an operation of another object, which has called this object directly. The record has
     *   only this object's events, and neither arguments nor an answer.
     */
    origin: "signed" | "payment" | "message" | "reply" | "call" | "schedule";
    /**
     * The signer, the payer or the sender of the message. For a scheduled call, the object itself.
     */
    caller: Address;
    /** The operation's number in its lane, or in the object's queue if it is not signed. */
    seq: bigint;
    method: number;
    /** The arguments, encoded as CBOR like `answer`. */
    arguments: Uint8Array;
    /** Milliseconds since 1970. */
    time: number;
    /** The money that came with the operation, or 0. */
    amount: bigint;
    answer?: Uint8Array;
    error?: SmtError;
    /** The emitted events in order, including events that the program's interface does not list. */
    events: Emitted[];
    /** The lines that the program has logged. */
    log: string[];
    sent: Sent[];
    /** The gas that the operation has cost. Absent on a network without prices. */
    gas?: bigint;
    /** Present if the caller's own gas has paid for it. */
    payer?: "caller";
}
/** An event of an operation, decoded without knowledge of its type. */
interface Emitted {
    /** The emitter: the operation's object, or an object that it has called. */
    object: Address;
    name: string;
    /** The decoded value, with structs as arrays. Undefined if `bytes` are not valid CBOR. */
    value: Plain | undefined;
    /** The value as the program has emitted it. */
    bytes: Uint8Array;
}
/** A payment, message or reply that an object has sent. */
interface Sent {
    /** Its id in account histories. */
    id: string;
    from: Address;
    to: Address;
    /** 0 if it carries no money. */
    amount: bigint;
    /** The method that a message calls. */
    method?: number;
    /** Whether this is the reply to a payment or message that the object has received. */
    reply: boolean;
}
/** Parses an operation from an endpoint's JSON. */
declare function readOperation(record: any): Operation;
/** Parses the answer or the error of an operation, a simulation or a watched getter. */
declare function readOutcome(record: any): {
    answer: Uint8Array;
} | {
    error: SmtError;
};
/**
 * Shows the expected effect of a call immediately, in every hook, `LiveAnswer` or `LivePages` that
 * watches the given answer or query. The effect is rolled back if the call fails, and is otherwise
 * replaced by the first answer that includes the call.
 *
 * Returns `call`, which you must have started just now. `update` runs again for each answer that
 * does not include the call yet, so it must return a new value and have no side effects.
 */
declare function optimistic<R, T>(call: Promise<R>, query: PagedQuery<T>, update: (items: T[]) => NoInfer<T>[]): Promise<R>;
declare function optimistic<R, T>(call: Promise<R>, answer: Answer<T>, update: (value: T) => NoInfer<T>): Promise<R>;
/** A position in a query. Only the program knows what its bytes mean. */
type Cursor = Uint8Array;
/**
 * A request for at most `limit` rows that follow the cursor `after`, up to and including `until`. A
 * null `after` means the start of the list, and a null `until` means its end.
 */
interface PageRange {
    after: Cursor | null;
    until: Cursor | null;
    limit: number;
}
/** Some rows of a query. `next` is the last row's cursor if the range has more rows, else null. */
interface Page<T> {
    items: T[];
    next: Cursor | null;
}
/** A getter that returns a page, with all its arguments bound except the range. */
type PagedQuery<T> = (range: PageRange) => Answer<Page<T>>;
/**
 * Yields all rows of a query, reading `size` rows at a time (default 100). Each page is read when
 * it is needed, so the pages can come from different states.
 */
declare function rows<T>(query: PagedQuery<T>, { size }?: {
    size?: number | undefined;
}): AsyncGenerator<T, void, undefined>;
/** Returns a cache key that identifies a query, regardless of the range. */
declare const queryKey: (query: PagedQuery<unknown>) => string;
/** How a list is loaded. */
interface PagesOptions<T> {
    /** The maximum number of rows that one page requests. The default is 100. */
    size?: number | undefined;
    /**
     * How many pages are kept up to date: the first, the last, and those around the row given to
     * `focus`. The default is 16, and the minimum is 3.
     */
    livePages?: number | undefined;
    /**
     * Returns a row's identity. Pass it if rows can change their position in the order, so that a row
     * that moves to another page is shown only once.
     */
    key?: ((row: T) => string | number | bigint) | undefined;
}
/** The hash domain of a payment's id. */
declare const PAYMENT_CONTEXT = "smt 2026-11-20 payment";
declare const MEMO_BYTES_MAX = 64;
/** The maximum size of the arguments of a call that carries money, and of its answer. */
declare const SENT_BYTES_MAX = 1024;
declare const CALL_BYTES_MAX: number;
/** The fields of a payment that the user chooses. */
interface Terms {
    payee: Uint8Array;
    amount: bigint;
    memo: Uint8Array;
}
/**
 * What has used a request id:
 *
 * - `paid`: a payment of money.
 * - `cancelled`: a payment of 0 to oneself. No other payment has had the id, or ever will.
 * - `revoked`: the same with the memo `revoke`. It is accepted even for an id that is used or too
 *   old, so it proves only that no later payment will have the id.
 */
type RequestState = "paid" | "cancelled" | "revoked";
/** A parsed payment with its signature. */
interface SignedPayment extends Terms {
    id: Uint8Array;
    network: number;
    /** The payer's public key. */
    payerKey: Uint8Array;
    seq: bigint;
    /** Absent for the nil id. */
    requestId: string | undefined;
    signature: Uint8Array;
    /** The whole encoded payment, including the signature. */
    bytes: Uint8Array;
}
/** Returns the address of a public key's account, as 32 bytes. */
declare const accountOf: (publicKey: Uint8Array) => Uint8Array;
/** Returns whether an address is an object's: its second half is the complement of the first. */
declare const isObject: (address: Uint8Array) => boolean;
/** Builds the memo with which a payment calls a method. `args` is a CBOR array. */
declare const callMemo: (method: number, args: Uint8Array) => Uint8Array;
/** Returns the size limit for this memo, which is higher if the memo calls an object's method. */
declare const memoBytesMax: (payee: Uint8Array, memo: Uint8Array) => number;
/** Decodes a memo as UTF-8. Invalid bytes become U+FFFD. */
declare const memoTextOf: (memo: Uint8Array) => string;
/** Returns the terms of a cancellation or a revocation by this account. */
declare const endingTerms: (account: Uint8Array, state: "cancelled" | "revoked") => Terms;
/** Returns what a valid signed payment does to its request id. */
declare const stateOf: ({ amount, memo }: Pick<Terms, "amount" | "memo">) => RequestState;
/** Throws unless the payment that has used an id has these terms. */
declare function checkTerms(used: Omit<Terms, "payee"> & {
    id: string;
    payee: string;
}, { payee, amount, memo }: Terms): void;
/** Encodes a payment without its signature. */
declare function paymentRecord(network: number, payerKey: Uint8Array, seq: bigint, terms: Terms, requestId: string): Uint8Array;
/** Reads a signed payment. Its signature is not checked. */
declare function readPayment(reader: Reader): SignedPayment;
/** The options of `Presence.join`. `timeout` and `signal` apply only to the initial join. */
interface JoinOptions extends WaitOptions {
    /**
     * Called after each update and renewal, with its error if it has failed. The session keeps
     * trying.
     */
    status?: ((error: SmtError | undefined) => void) | undefined;
}
/**
 * A user's presence. It lasts, across lost connections, until you leave or close the connection.
 */
interface PresenceSession<T> {
    /**
     * Changes the value. You can call this as often as you like: only one call is in flight at a
     * time, the next call sends the newest value, and an unchanged value is not sent. If the object
     * refuses a value, the session continues with the last accepted value.
     */
    update(value: T): Promise<void>;
    /** Ends the session, and waits until the object has recorded that. */
    leave(options?: WaitOptions): Promise<void>;
}
/** The client for the part of an object's state that lists who is online, each with a `T`. */
declare class Presence<T> {
    #private;
    constructor(object: SharedObject, form: Form<T>);
    /** A cache key, equal for the same connection, object and signer. */
    get key(): string;
    /** Joins as the client's signer with this value. Has the errors of `SharedObject.change`. */
    join(value: T, options?: JoinOptions): Promise<PresenceSession<T>>;
}
/** Throws `bad_proof` unless the condition holds. */
declare function need(holds: unknown, why: string): asserts holds;
/**
 * Runs `verify`. If that throws, throws an error of this `kind`, with `what` as the prefix of its
 * message.
 */
declare function verifying<T>(kind: string, what: string, verify: () => T): T;
declare const isHex: (text: unknown) => text is string;
/** Decodes untrusted hex. Throws unless it is valid, and has `length` bytes if that is given. */
declare function bytesOf(hex: unknown, length?: number): Uint8Array;
/** Checks the mark and the version of a genesis, receipt or verdict, and returns what follows. */
declare function contentOf(bytes: Uint8Array, mark: "gens" | "rcpt" | "hist" | "vrdt"): Uint8Array;
/** Reads consecutive fields from a byte array. Integers are little-endian. */
declare class Reader {
    private readonly bytes;
    /** The number of bytes read so far. */
    at: number;
    constructor(bytes: Uint8Array);
    /** Reads the next `length` bytes without copying them. Throws if too few are left. */
    take(length: number): Uint8Array;
    /** Reads an unsigned integer of `length` bytes, which must be at most 4. */
    number(length: number): number;
    /** Reads a byte that must be 0 or 1. */
    flag(): boolean;
    u64(): bigint;
    /** Reads a length (u32) of at most `lengthMax`, and returns a copy of that many bytes. */
    sized(lengthMax: number): Uint8Array;
    /** Reads a count (u32) of at most `countMax`, and then calls `item` to read each item. */
    list<T>(countMax: number, item: () => T): T[];
    /** Returns the bytes that have been read since the offset `start`. */
    since(start: number): Uint8Array;
    get isAtEnd(): boolean;
    /** Throws if any bytes are left. */
    end(): void;
}
/** A payment that a receipt proves. Every field comes from the verified bytes. */
interface FinalPayment {
    /** The payment's hash, in hex. */
    id: string;
    /** The payer's request id. Absent if the payment has none, as those of objects do. */
    requestId?: string;
    payer: Address;
    payee: Address;
    amount: bigint;
    memo: Uint8Array;
    /**
     * The memo as text, with U+FFFD for invalid UTF-8. The payer chooses it, so treat it as untrusted
     * input.
     */
    memoText: string;
    /** The payment's number among those of its payer. */
    seq: bigint;
    /** The number of the network that has made the payment. It changes with each restart. */
    network: number;
    /** The epoch by which, at the latest, the state of the signers' shard includes the payment. */
    epoch: bigint;
    /** The receipt, in hex. Two receipts of one payment can have different signers. */
    receipt: string;
    /** The seats of the replicas that have signed the receipt. */
    signers: number[];
    /**
     * The first epoch of the committee that signed, and its last epoch if it is known to have closed.
     * The keys of a closed committee might have leaked since. For an ordinary receipt, only its own
     * hand-overs count, so a missing `until` does not prove that the committee still serves.
     */
    served: {
        since: bigint;
        until?: bigint;
    };
    /**
     * An object's answer, in CBOR. `Wallet.pay` sets it once the object has accepted the payment.
     * `verifyReceipt` sets it only for the receipt of the object's reply.
     */
    answer?: Uint8Array;
    /** Set only for an object's reply that refuses a payment and returns the money. */
    refusal?: Refusal;
    /** Set if a restart has changed the payee's balance without a payment. `amount` is then 0. */
    adjustment?: bigint;
}
/** A network that a later one continues after a restart. */
interface Ancestor {
    network: number;
    /** The genesis hash, in hex. */
    hash: string;
    fee: bigint;
    level: number;
    /** The digest of each shard's last header. A receipt from that network must have one of them. */
    lastHeaders: Uint8Array[];
}
/** Why an object has refused a payment. */
interface Refusal {
    /** An error code from the program or from the network, such as `not_payable`. */
    kind: string;
    text: string;
}
interface CreateOptions extends WaitOptions {
    /**
     * Creates the object in the *family* of this address. The objects of a family share an address
     * prefix, so they are always in one shard and can `call` each other directly. The program must be
     * published in that shard.
     */
    near?: Address | undefined;
}
/** Returns the hash that identifies a program, in hex. */
declare const programHash: (module: Uint8Array) => string;
/**
 * Makes a request id from this device's clock, without any network. Store it with your order, and
 * pass it to every attempt to pay that order. If the clock may be behind, use `Connection.newId`.
 */
declare const newId: () => string;
/**
 * A sequence of values that continues across lost connections. Consume it with callbacks or with
 * `for await`.
 */
interface Stream<T> extends AsyncIterable<T> {
    /**
     * Calls `show` with each value. Returns a function that stops watching.
     *
     * `failed` receives the errors, which by default are logged to the console. The stream continues
     * after a retryable error, a program's refusal or `unexpected_answer`. Other errors, such as
     * `closed`, end it.
     */
    watch(show: (value: T) => void, failed?: (error: SmtError) => void): () => void;
    /**
     * Yields the values for `for await`. `timeout` limits the wait for each value, and is unlimited
     * by default. Errors that are not retryable are thrown.
     */
    values(options?: WaitOptions): AsyncGenerator<T, void, undefined>;
}
/**
 * Starts delivering values, and returns a function that stops the delivery. When a source is called
 * again, it resumes after the last value that it has delivered.
 */
type Source<T> = (show: (value: T) => void, failed: (error: SmtError) => void) => () => void;
/**
 * Creates a stream. `open` creates a separate source for each consumer. With `newestOnly`, a slow
 * `for await` loop gets only the newest value, and skips older values.
 */
declare function streamOf<T>(open: () => Source<T>, { newestOnly }?: {
    newestOnly?: boolean | undefined;
}): Stream<T>;
/**
 * The part of `AbortSignal` that this library uses. It is declared here so that users need the type
 * definitions of neither the DOM nor Node.
 */
interface Signal {
    readonly aborted: boolean;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}
/** The last parameter of every function that waits. */
interface WaitOptions {
    /**
     * The milliseconds until the function fails with `timeout`. The default is 30 seconds, unless the
     * function documents another. `Infinity` is allowed.
     */
    timeout?: number | undefined;
    /** Aborting this signal makes the function fail with `aborted`. */
    signal?: Signal | undefined;
}
/** The default timeout. */
declare const PATIENCE_MS = 30000;
declare const sleep: (ms: number) => Promise<void>;
/**
 * A time limit and an abort signal that several steps share. Pass it to each step as its
 * `WaitOptions`, and the step gets the remaining time as its timeout.
 */
declare class Deadline implements WaitOptions {
    #private;
    readonly signal: Signal | undefined;
    constructor({ timeout, signal }?: WaitOptions, defaultMs?: number);
    get leftMs(): number;
    get timeout(): number;
    /** Throws `aborted` if the signal is aborted, or `timeout` if the deadline has passed. */
    check(): void;
    /**
     * Waits for `work`, but fails early with `timeout` or `aborted`. That does not stop the work
     * itself.
     */
    race<T>(work: T | PromiseLike<T>): Promise<T>;
    /** Sleeps for `ms`, but fails early with `timeout` or `aborted`. */
    sleep(ms: number): Promise<void>;
}
/**
 * Returns the options to pass to each step of a longer task. If the user has set a timeout, all
 * steps share it. Otherwise each step has its own default timeout.
 */
declare const overall: (options?: WaitOptions) => WaitOptions;
/** Wraps `work` so that callers share the pending promise while a call is in progress. */
declare function shared<T>(work: () => Promise<T>): () => Promise<T>;
/**
 * The stages of a payment that you can wait for. At `final` the money has left the account, at
 * `snapshotted` the payment is in a snapshot of the payer's shard, and at `credited` the payee can
 * spend the money.
 */
type Stage = "final" | "snapshotted" | "credited";
/** The options of `Wallet.pay`. `timeout` is 30 seconds by default. */
interface PayOptions extends WaitOptions {
    /** At most 64 bytes. Everybody can read it. */
    memo?: string | Uint8Array;
    /**
     * The request id, from `newId`. It pays at most once from this account, on any device. Without
     * it, each call makes a new payment.
     */
    id?: string | undefined;
    /**
     * The stage to wait for. For a payment to an ordinary account, the default is `final`. A payment
     * to an object waits for the object's reply, unless you pass `final`.
     */
    wait?: Stage;
}
/** One payment of `payMany`. The fields are those of `pay`. */
interface Payout {
    payee: Address;
    amount: bigint;
    id: string;
    memo?: string | Uint8Array;
}
/** What has become of a payout: either `payment`, or the `error` that `pay` would have thrown. */
type PayoutResult = {
    payment: Payment;
    error?: undefined;
} | {
    payment?: undefined;
    error: SmtError;
};
/** The options of buying gas or storage. */
interface BuyOptions extends WaitOptions {
    /** As in `pay`. Set `near` too, because another shard's registry would be another payee. */
    id?: string | undefined;
    /**
     * If the holder is not an object, it gets the gas or storage in the shard of this address. The
     * default is the endpoint's shard.
     */
    near?: Address | undefined;
}
/** A payment of this wallet whose receipt has been verified. */
interface Payment extends FinalPayment {
    /**
     * The stage that was awaited. `final` is proven, and so is `credited` if the payee is an object.
     * Any other stage is reported by the endpoint without proof.
     */
    stage: Stage;
    /** The history receipt of the object's reply in hex, which proves `answer`. */
    replyReceipt?: string;
    /** The signed payment, in hex. */
    bytes: string;
    requestId: string;
    /** Whether this call has signed nothing, because the request id was already used. */
    replayed: boolean;
}
/** The verified payment that has used a request id, and what it has done to that id. */
interface Settlement extends Payment {
    state: RequestState;
}
/**
 * Makes payments from the account of one signing key.
 *
 * Give each payment a request id, store that with your order, and repeat `pay` until you get an
 * answer. The wallet itself stores nothing, so any number of processes and devices can share a key.
 *
 * A wallet needs the verified genesis. Without the connection's option `genesis` it works only on
 * development networks, and otherwise fails with `no_genesis`.
 */
declare class Wallet {
    #private;
    constructor(connection: Connection, signer: Signer);
    address(options?: WaitOptions): Promise<Address>;
    /**
     * Returns the balance, as reported by the endpoint without proof. It reflects this wallet's
     * finished payments.
     */
    balance(options?: WaitOptions): Promise<bigint>;
    /** Returns the fee that each payment costs in addition to its amount, from the genesis. */
    fee(options?: WaitOptions): Promise<bigint>;
    /** Returns the largest amount that one payment can transfer now: the balance minus the fee. */
    payable(options?: WaitOptions): Promise<bigint>;
    /**
     * Pays the amount and the fee, unless the request id has already paid them. Returns when the
     * receipt is verified and the payment has reached the stage `wait`.
     *
     * An error that is not `final` settles nothing. Repeat the call with the same id, which is in
     * `details.request_id`, or `cancel` it. The kinds include:
     *
     * - `cancelled` and `id_mismatch`, both final: the id is cancelled, or has paid other terms.
     * - `outcome_unknown`: there was no answer in time.
     * - `paid`: the payment has happened, but has not reached `wait`.
     * - `too_old` and `revoked`: only the archive shows whether the id has paid.
     *
     * A payment to an object returns with the object's verified `answer`. If the object refuses the
     * payment, the error is final and has `refused` set, and the money is on its way back.
     */
    pay(payee: Address, amount: bigint, options?: PayOptions): Promise<Payment>;
    /**
     * Makes many payments, much faster than `pay` would. Returns the payment or the error of each
     * payout, in the order of the list. Repeat the call until every error is `final`. `timeout`
     * applies to each 1,000 payouts.
     *
     * If the account cannot afford all unpaid payouts, none of them is signed. The call throws only
     * before it has signed anything, such as for an invalid payout, whose error has `details.index`.
     */
    payMany(payouts: readonly Payout[], options?: WaitOptions): Promise<PayoutResult[]>;
    /**
     * Makes sure that a request id pays nothing from now on, which costs a fee. The result's `state`
     * tells which came first: `cancelled` proves that the id has never paid, whereas `paid` comes
     * with the payment. Repeat the call until it returns.
     */
    cancel(id: string, options?: WaitOptions): Promise<Settlement>;
    /**
     * Works like `cancel`, but also for an id that is `too_old`. The state `revoked` proves only that
     * the id will not pay later. Whether it has paid before shows in the archive's export, between your
     * order and the revocation.
     */
    revoke(id: string, options?: WaitOptions): Promise<Settlement>;
    /**
     * Waits until the endpoint reports that a payment has reached a stage. For a payment to an
     * object, it waits for the object's verified reply, as `pay` does.
     */
    reach(payment: Payment, wait: Stage, options?: WaitOptions): Promise<Payment>;
    /**
     * Fetches and verifies the receipt of any final payment. Returns it in hex, for `verifyReceipt`
     * or `smt-node verify`.
     */
    receipt(id: string, options?: WaitOptions): Promise<string>;
    /** Yields this account's payments, newest first and unverified. See `Connection.history`. */
    history(options?: WaitOptions): AsyncGenerator<HistoryEntry, void>;
    /** Yields the verified payments to this account, oldest first. See `Connection.incoming`. */
    incoming(options?: IncomingOptions): AccountStream<IncomingPayment>;
    /** Requests money from the faucet of a development or test network. Does not retry. */
    faucet(amount?: bigint, options?: WaitOptions): Promise<void>;
    /**
     * Spends `amount` on gas for `holder`, which is an object or an ordinary account. This is a
     * payment to a registry, so it has the same errors as `pay`. The shard is one of that payment's
     * terms, so give `near` with an `id`.
     */
    buyGas(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment>;
    /** Buys as many units of storage as `amount` pays for, like `buyGas`. The rest is refunded. */
    buyStorage(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment>;
}
/** What a page, a link or a QR code asks a user's wallet to do. */
interface WalletRequest {
    /** The network's genesis hash, in hex. */
    network: string;
    /** The account or object. Leave it out only to propose an `asset` and nothing else. */
    payee?: Address | undefined;
    /** The money, in base units. Without it and without a method, the user chooses the amount. */
    amount?: bigint | undefined;
    /** A public note to the payee, of at most 64 bytes. A call has none. */
    memo?: string | undefined;
    /** The number of the payee's method to call. */
    method?: number | undefined;
    /** The method's arguments, as a CBOR array. */
    arguments?: Uint8Array | undefined;
    /** Whether the user's own gas is to pay for a call without money. */
    ownGas?: boolean | undefined;
    /** A token or a collection of inscriptions that the wallet offers to add to the user's list. */
    asset?: Address | undefined;
    /** An id from `newId`. Without it, the request is a new payment each time. */
    id?: string | undefined;
}
/** The maximum size of the arguments of a call without money. */
declare const ARGUMENT_BYTES_MAX: number;
/**
 * Returns the text of a request, which begins with `smt:`. For a link or a QR code, put a wallet's
 * URL and `#` in front of it. Throws `bad_request` if no wallet would accept it.
 */
declare function requestText(request: WalletRequest): string;
/**
 * Parses a request, or a link that has one after its `#`. Throws `bad_request`, whose message never
 * quotes the text.
 */
declare function parseRequest(text: string): WalletRequest;
/**
 * Returns the request id that a wallet signs for a request with an `id`.
 *
 * Ids are public. If a wallet signed the sender's id, another site could ask for a tiny payment
 * under it first, and so block the real one. This id has the same time, but its other bits depend
 * on all terms.
 */
declare function signedId(request: WalletRequest): string;
/** The options of `WebWallet.pay`. By default it waits as long as the wallet's window is open. */
interface WebPayOptions extends WaitOptions, Pick<WalletRequest, "memo" | "asset" | "id"> {
}
/**
 * The user's web wallet, as a page sees it. Pass it to a generated client in place of a key, and
 * the user approves each call in the wallet's window.
 *
 * Call its methods, and the client's mutators, directly in the handler of a click, or the browser
 * blocks the window. Errors include:
 *
 * - `declined`: the user has said no.
 * - `outcome_unknown`: the window was closed, or the user has left it after approving. Repeating the
 *   call continues the same request.
 * - `window_blocked`, and `wallet_busy` while an earlier request's window is still open.
 * - `bad_request` and `wrong_network`: the wallet does not accept the request.
 */
declare class WebWallet {
    #private;
    /** `url` is where the wallet is hosted. */
    constructor(connection: Connection, url: string);
    /**
     * Asks the user for her address. Payments and calls do not need this. The answer proves nothing
     * to your server, because a visitor can make her browser claim any address.
     */
    connect(options?: WaitOptions): Promise<Address>;
    /** Asks the user to add a token or a collection to the list of assets that her wallet shows. */
    addAsset(asset: Address, options?: WaitOptions): Promise<void>;
    /**
     * Asks the user to pay, and returns the verified payment. If the payee is an object, this waits
     * for its verified reply, and throws its refusal as `Wallet.pay` does.
     *
     * Give each order an `id`, and each account pays it at most once, on any device. Without an id,
     * this browser continues an unanswered request with the same terms.
     */
    pay(payee: Address, amount: bigint, options?: WebPayOptions): Promise<FinalPayment>;
}
export { BrowserKey };
export { decode, encode, type Plain };
export { Connection, type ConnectionOptions, type NodeInfo };
export { SmtError };
export { type Address, foreign, type Form, formOf, t, type Type };
export { type Cost, type Gas, type Simulation };
export { addressBytes, addressOf, addressPrefix, addressText, Key, type Signer };
export { type Answer, type CallOptions, type ClientOptions, type ObjectEvent, type ObjectProof, type PayingOptions, SharedObject, };
export { type Emitted, type Operation, type Sent };
export { type CreateOptions, programHash };
export { type Stream };
export { type Signal, type WaitOptions };
export { type AnswerState, LiveAnswer };
export { LivePages, type PagesState };
export { type LoginOptions };
export { optimistic };
export { type Cursor, type Page, type PagedQuery, type PageRange, queryKey, rows };
export { type PagesOptions };
export { type JoinOptions, Presence, type PresenceSession };
export { type AccountStream, type Change, type HistoryEntry, type IncomingOptions, type IncomingPayment, };
export { type Currency, type Network, type Prices, verifyGenesis };
export { type RequestState };
export { type Ancestor, type FinalPayment, type Refusal };
export { newId };
export { type BuyOptions, type Payment, type PayOptions, type Payout, type PayoutResult, type Settlement, type Stage, Wallet, };
export { parseRequest, requestText, signedId, type WalletRequest };
export { type WebPayOptions, WebWallet };
