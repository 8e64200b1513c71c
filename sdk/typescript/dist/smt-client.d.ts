/**
 * A key whose secret no script can read: a non-extractable WebCrypto key, kept in this origin's IndexedDB.
 *
 * Scripts of the origin can still sign with it. It has no backup, so it is lost when the browser's data for the site is cleared.
 */
declare class BrowserKey implements Signer {
    #private;
    readonly publicKey: Uint8Array;
    private constructor();
    /**
     * The key that is stored under this name. It is made if there is none, and never overwritten: tabs that open it at once get the same key.
     * Throws `not_available` outside browsers, and on pages that come neither with TLS nor from localhost.
     */
    static open(name?: string): Promise<BrowserKey>;
    /** `prefix`: `address_prefix` of the network. */
    address(prefix: string): string;
    sign(id: Uint8Array): Promise<Uint8Array>;
}
/** Keeps signed calls until their callers have the outcome. `genesis`, `id` and `operation` (the signed bytes) are in hex. */
interface CallJournal {
    /** The call is durable when this resolves. */
    putCall(genesis: string, id: string, operation: string): Promise<void>;
    removeCall(genesis: string, id: string): Promise<void>;
    /** The `operation` of each stored call. */
    listCalls(genesis: string): Promise<string[]>;
}
/** A signed call whose outcome no caller has received. */
interface OpenCall {
    id: string;
    object: Address;
    caller: Address;
    method: number;
    /** CBOR. */
    arguments: Uint8Array;
    /** The signed bytes in hex, for `smt_submitOperation`. */
    operation: string;
}
/** The end of an open call: its answer in CBOR, or its error. */
type FinishedCall = {
    call: OpenCall;
    answer: Uint8Array;
    error?: undefined;
} | {
    call: OpenCall;
    answer?: undefined;
    error: SmtError;
};
/** A call before it is signed. */
interface Unsigned {
    object: Address;
    method: number;
    arguments: Uint8Array;
    fuel: number;
    /** The signer's gas pays for it, as for every call of the registry. Otherwise the object pays. */
    payer?: "caller" | undefined;
    /** It must not be finished after a restart. */
    skipsJournal?: boolean;
}
/** A number that is written as a float even if it is whole. */
declare class Float {
    readonly value: number;
    constructor(value: number);
}
/** Whole numbers that a `number` cannot hold exactly are read as `bigint`. */
type Plain = null | boolean | number | bigint | string | Uint8Array | Float | Plain[];
declare function encode(value: Plain): Uint8Array;
/** Throws on anything else than one value. */
declare function decode(bytes: Uint8Array): Plain;
/** The `WebSocket` of browsers, of Node, or of the package `ws`. */
type WebSocketClass = new (url: string) => {
    send(text: string): void;
    close(): void;
};
interface ConnectionOptions {
    /**
     * The network's genesis hash, in hex. Take it from a source that you trust, not from the endpoint. Without it the connection can read any
     * network, but signs and verifies only for a development network.
     */
    genesis?: string | undefined;
    /** The genesis file, which saves fetching a long one. It is verified against `genesis`. */
    genesisFile?: Uint8Array | undefined;
    /** Stores each call before it is sent, so that `finishCalls` can learn its outcome after a restart. A `Journal` also keeps calls with money. */
    journal?: CallJournal | undefined;
    /** Called when the connection is there or lost. */
    status?: ((connected: boolean) => void) | undefined;
    /** For Node before 22, which has none of its own unless started with `--experimental-websocket`. */
    WebSocket?: WebSocketClass | undefined;
}
/** Reply of `smt_nodeInfo`, in part. All of it is the endpoint's word. */
interface NodeInfo {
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
 * One WebSocket for all calls and watches, to one of several endpoints of a network. If it is lost, if a request gets no answer for ten seconds,
 * or if the endpoint sends nonsense, the next endpoint is tried. A connection lives until `close`.
 */
declare class Connection {
    #private;
    /** `endpoints`: URLs with `ws`, `wss`, `http` or `https`. It connects in the background. */
    constructor(endpoints: string | string[], options?: ConnectionOptions);
    /** How many endpoints it has. */
    get endpoints(): number;
    /** One attempt at one method of `docs/reference/rpc-methods.md`. It waits for ten seconds at most. The result is the endpoint's word. */
    call<T = any>(method: string, params?: object, options?: WaitOptions & LoginOptions): Promise<T>;
    /** Repeats a method until its answer is definite. For methods that may be repeated: all but the faucet. It fails as `repeat` does. */
    insist<T = any>(method: string, params?: object, options?: WaitOptions & LoginOptions): Promise<T>;
    /** What the present endpoint says about itself and its network. */
    info(options?: WaitOptions): Promise<NodeInfo>;
    /**
     * The network, read from its genesis file and verified against the option `genesis`. It is fetched once.
     *
     * Fails with `wrong_network` if no endpoint has that genesis, and with `no_genesis` if the option is missing and this is no development network.
     */
    network(options?: WaitOptions): Promise<Network>;
    /** Verifies a receipt (bytes or hex) against the genesis, and returns the payment that it proves. Fails with `bad_receipt`. */
    verifyReceipt(receipt: Uint8Array | string, options?: WaitOptions): Promise<FinalPayment>;
    /** An account's payments, newest first, as far as the endpoint keeps them. They are its word. Each page is fetched when it is needed. */
    history(address: Address, options?: WaitOptions): AsyncGenerator<HistoryEntry, void>;
    /**
     * The payments to an account, oldest first and without end, each with its receipt verified. It waits out failures and skips nothing, but
     * an endpoint that lies can withhold a payment or show one twice, so remember the ids that you have handled. It includes the payments
     * of objects, and leaves out their replies and collected fees.
     *
     * Leave the loop or use `signal` to end it. It fails with `pruned` if the nodes have deleted what comes next.
     */
    incoming(address: Address, options?: IncomingOptions): AsyncGenerator<IncomingPayment, void>;
    /**
     * Follows a topic of `smt_subscribe` across lost connections. Returns what ends it.
     *
     * `request` gives the parameters for each new start. If `event` throws, the event counts as malformed, and the subscription starts anew.
     * `failed` gets the error that ends the subscription. It also gets a retryable error for each half minute in which no endpoint has a recent
     * state; the subscription goes on then.
     */
    subscribe(request: () => object, event: (event: any) => void, failed: (error: SmtError) => void, login?: LoginOptions): () => void;
    /**
     * Publishes a program in the shard of the present endpoint, unless it is there already. Returns its hash in hex.
     * `module`: the WebAssembly that `smt-node object build` makes. Fails with `no_gas` or `state_full` if the signer has to buy gas or
     * storage first: see `Wallet.buyGas`.
     */
    publish(module: Uint8Array, signer: Signer, options?: WaitOptions): Promise<string>;
    /** Creates an object of a published program, owned by the signer. Returns its address. It is a call, and fails as `SharedObject.change` does. */
    create(program: string, signer: Signer, options?: CreateOptions): Promise<Address>;
    /** Like `create`, with the arguments of the program's `init`. If that refuses, no object is made. */
    createWith<A extends unknown[]>(program: string, signer: Signer, form: Form<A>, values: A, options?: CreateOptions): Promise<Address>;
    /** Makes another key, or an object of the same family, the owner of an object. The signer must be its owner now. */
    handOver(object: Address, owner: Address, signer: Signer, options?: WaitOptions): Promise<void>;
    /** The gas of an object, or that of a key in the endpoint's shard. */
    gas(address: Address, options?: WaitOptions): Promise<Gas>;
    /** Moves gas from the signer's balance in the shard of an object to that object. */
    giveGas(object: Address, gas: bigint, signer: Signer, options?: WaitOptions): Promise<void>;
    /** The calls in the journal whose outcome no caller has received, oldest first. Those that this connection is sending are left out. */
    openCalls(options?: WaitOptions): Promise<OpenCall[]>;
    /**
     * Sends the open calls again as the same bytes, and returns their outcomes. A call that has run does not run again. One that gets no answer
     * within the timeout (150 seconds by default) has the error `outcome_unknown`, and stays open.
     */
    finishCalls(options?: WaitOptions): Promise<FinishedCall[]>;
    /** Makes all watches and requests fail with `closed`, now and later. Payments and calls that are signed already fail with `outcome_unknown`. */
    close(): void;
}
/** A call has failed. Act on `kind`; `message` is for people. */
declare class SmtError extends Error {
    /**
     * The program's own word if `refused` is true. Otherwise a word of the node (`docs/reference/errors.md`) or of this client, such as
     * `timeout`, `cancelled`, `closed`, `unreachable`, `no_genesis`, `invalid_value` or `outcome_unknown`.
     */
    readonly kind: string;
    /** The same call can succeed later. */
    readonly retryable: boolean;
    readonly details: Readonly<Record<string, string>>;
    /** The stage that a payment has reached. */
    readonly stage?: string | undefined;
    /** The program has refused the call. It may choose any word, also one that the node or this client uses. */
    readonly refused: boolean;
    readonly name = "SmtError";
    constructor(
    /**
     * The program's own word if `refused` is true. Otherwise a word of the node (`docs/reference/errors.md`) or of this client, such as
     * `timeout`, `cancelled`, `closed`, `unreachable`, `no_genesis`, `invalid_value` or `outcome_unknown`.
     */
    kind: string, message: string, 
    /** The same call can succeed later. */
    retryable?: boolean, details?: Readonly<Record<string, string>>, 
    /** The stage that a payment has reached. */
    stage?: string | undefined, 
    /** The program has refused the call. It may choose any word, also one that the node or this client uses. */
    refused?: boolean);
    /** Whether the node or this client reports one of these kinds. False for a program's refusal, whatever its word. */
    is(...kinds: string[]): boolean;
}
/** Whether an error is an endpoint's word. An endpoint can use the kinds of this client too. */
declare const isOfEndpoint: (error: SmtError) => boolean;
/** The endpoint has sent something that no honest node sends. `Connection.repeat` then tries the next one. */
declare const badReply: (why: string) => SmtError;
/** What a signer throws must not pass for a fault of the endpoint, or the user would be asked again and again. */
declare const signerError: (error: unknown) => SmtError;
/** Calls a function of the user. What it throws is reported as uncaught, but does not interrupt the library's own work. */
declare function notify<T>(listener: ((value: T) => void) | undefined, value: T): void;
/** An account or object: 32 bytes in bech32m. */
type Address = string;
/** Checks a value and turns it into what CBOR knows, and back. `prefix`: that of the network's addresses. */
interface Form<T> {
    write(value: T, prefix: string): Plain;
    read(plain: Plain, prefix: string): T;
}
declare const byteArray: (length?: number) => Form<Uint8Array>;
/** The forms of a variant's fields: by name, or in an array if they are unnamed. */
type Fields = Form<any>[] | Record<string, Form<any>>;
/** The forms of all types that programs take and answer. */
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
    /** Writing also takes an array of numbers, or hex digits. */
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
    /** The array of its fields. Those that an older writer did not have are read as null; those of a newer one are passed over. */
    record: <T extends object>(of: { [K in keyof T]: Form<T[K]>; }) => Form<T>;
    /** An enum without fields: one of several words, by its place. A variant of a newer writer is read as "unknown". */
    choice: <T extends string>(...cases: T[]) => Form<T | "unknown">;
    /** An enum with fields, as `{ tag, value }`. A variant of a newer writer is read as `{ tag: "unknown" }`. */
    variants: <T extends {
        tag: string;
        value?: unknown;
    }>(...cases: [T["tag"], Fields][]) => Form<T>;
};
type Named = {
    name: string;
    type: Type;
};
/** A type as a program's description has it. */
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
/** The form of a type that is known only when the program runs. */
declare function formOf(type: Type): Form<any>;
/** What somebody else has written: without characters that change the order or the look of what follows. Those that texts need stay. */
declare const foreign: (text: string) => string;
/** The gas that a key or an object can use. It is the endpoint's word. */
interface Gas {
    /** Whose gas it is: the address itself, or the object that has created it. */
    sponsor: Address;
    balance: bigint;
    /** The part of the balance that guests cannot use. */
    kept: bigint;
    /** How much gas a second the sponsor spends on each member. */
    memberRate: bigint;
    /** How much it spends on all guests together. */
    guestsRate: bigint;
}
/** What a call would cost. */
interface Cost {
    fuel: bigint;
    /** What it would cost on a network with prices. */
    gas: bigint;
    /** The price of that gas in base units; 0 without prices. */
    price: bigint;
}
/** What a call would do if it ran now: its cost, and either `answer` or `error`. It is the endpoint's word. */
type Simulation<T> = Cost & ({
    answer: T;
    error?: undefined;
} | {
    answer?: undefined;
    error: SmtError;
});
/** A payment from or to an account. It is the endpoint's word: rely on `incoming` or a receipt before you deliver goods. */
interface HistoryEntry {
    /** In hex. */
    id: string;
    direction: "in" | "out";
    counterparty: Address;
    amount: bigint;
    /** What the account has paid beside the amount. */
    fee: bigint;
    /** The payer's seq. */
    seq: bigint;
    memo: Uint8Array;
    /** The memo as text. Bytes that are no UTF-8 become U+FFFD. */
    memoText: string;
    /** The stage on the account's side. */
    stage: string;
    /** The epoch of the account's shard that has it. */
    epoch?: bigint;
    /** It is an object's reply, which returns money. */
    returned: boolean;
    /** Why the object has returned it. */
    refusal?: Refusal;
    /** It is no payment, but the fees that a fee account has collected in an epoch. */
    collected: boolean;
    /** Its place in the history, for `after` of `incoming`. */
    cursor: string;
}
/** A payment to an account, with its receipt verified. */
interface IncomingPayment extends FinalPayment {
    /** Store it once you have handled the payment, and pass it as `after` to continue. It is valid at every node. */
    cursor: string;
}
/** `timeout` is the longest wait for each payment; by default there is none. */
interface IncomingOptions extends WaitOptions {
    /** The cursor of the last payment that you have handled. By default the stream begins with the oldest one that the node has. */
    after?: string | null;
}
/**
 * Where signed payments are kept, and calls if a `Connection` is given one. It holds no secrets, and has separate parts for each network
 * and payer, so any number of wallets, tabs and processes can share it. When its storage fails, the error is `store`.
 */
declare class Journal {
    #private;
    private constructor();
    /** The default: IndexedDB in a browser. In Node the folder `SMT_WALLET_DIR`, or else `smt/wallet` in the user's data directory. */
    static durable(): Journal;
    /** In Node, in a folder on a local disk. It is made with mode 0700 if it does not exist. */
    static inFolder(folder: string): Journal;
    /** In a browser, in the origin's IndexedDB database of this name. */
    static inBrowser(database?: string): Journal;
    /** For tests. It forgets open payments when the process ends, so a retry without an idempotency key then pays again. */
    static inMemory(): Journal;
    /** Stores a signed call durably. All three are in hex. A `Connection` calls this and the next two. */
    putCall(genesis: string, id: string, operation: string): Promise<void>;
    /** Forgets a call whose caller has its outcome. */
    removeCall(genesis: string, id: string): Promise<void>;
    /** The stored calls of a network, in any order. */
    listCalls(genesis: string): Promise<string[]>;
}
/** H(domain, bytes) of `docs/reference/formats.md`. */
declare const digest: (context: string, bytes: Uint8Array) => Uint8Array;
/** An unsigned number, little endian. */
declare const little: (bytes: number, value: bigint | number) => Uint8Array;
/** Signs payments and calls. Implement it to keep the secret elsewhere, such as in a hardware wallet or a key service. */
interface Signer {
    /** An ed25519 public key: 32 bytes. */
    readonly publicKey: Uint8Array;
    /**
     * The ed25519 signature (64 bytes) of the id (32 bytes) of a payment, call or login. The library verifies it before it stores or sends
     * anything. It also passes what the id is the hash of (`docs/reference/formats.md`), so that a signer can check what it signs.
     */
    sign(id: Uint8Array, signed?: {
        domain: string;
        record: Uint8Array;
    }): Uint8Array | Promise<Uint8Array>;
}
/** An ed25519 key in memory. Anyone who has its secret can pay and call in its name. It works on pages without TLS too, unlike `BrowserKey`. */
declare class Key implements Signer {
    #private;
    readonly publicKey: Uint8Array;
    private constructor();
    /** A new random key. */
    static make(): Key;
    /** `secret`: 64 hex digits, with or without `0x`. */
    static import(secret: string): Key;
    /** The secret, for `Key.import`. */
    export(): string;
    /** `prefix`: `address_prefix` of the network. */
    address(prefix: string): string;
    sign(id: Uint8Array): Uint8Array;
}
/** Reads 64 hex digits, with or without `0x`. The error does not repeat the text, which may be a secret. */
declare function hex32(text: string, what: string): Uint8Array;
/** The public key of a signer that the user has passed. Throws `invalid_value` if it is no signer. */
declare function publicKeyOf(signer: Signer): Uint8Array;
/** The record, followed by the signature of its id. Throws `bad_signature` unless a node would accept the signature. */
declare function signRecord(signer: Signer, context: string, record: Uint8Array): Promise<Uint8Array>;
/** The address of the account that belongs to a public key. */
declare const addressOf: (publicKey: Uint8Array, prefix: string) => string;
/** What addresses begin with, in each kind of network. */
declare const PREFIXES: {
    value: string;
    development: string;
    test: string;
};
/** The text form of an address of 32 bytes: bech32m. */
declare const addressText: (address: Uint8Array, prefix: string) => string;
/**
 * The 32 bytes of an address. Throws `bad_address` if it is mistyped, `wrong_prefix` if it belongs to another network.
 * Neither error repeats the text, which may be a secret in the wrong place.
 */
declare function addressBytes(text: string, prefix?: string): Uint8Array;
/** What stands before the `1` of an address. */
declare const addressPrefix: (text: string) => string;
/** What a user interface shows of an answer. */
interface AnswerState<T> {
    /** With optimistic updates. Undefined before the first answer, and after an error that is not retryable. */
    value: T | undefined;
    /** It is gone with the next answer. */
    error: SmtError | undefined;
    isLoading: boolean;
}
/** An answer as the state of a user interface. It is watched while it has listeners, and all answers with the same key share one watch. */
declare class LiveAnswer<T> {
    #private;
    constructor(answer: Answer<T>);
    /** The same object until something changes. */
    get state(): AnswerState<T>;
    /** Calls `listener` after each change of `state`. Returns what ends that. */
    subscribe(listener: (state: AnswerState<T>) => void): () => void;
}
/** What a user interface shows of a list. `isLoading` is true while the first or a further page is awaited. */
interface PagesState<T> extends AnswerState<T[]> {
    /** All rows loaded so far, in the query's order and with optimistic updates. They stay after an error. */
    value: T[];
    hasMore: boolean;
}
/** A list that is loaded page by page and stays up to date. It starts with its first listener, and forgets its rows with the last. */
declare class LivePages<T> {
    #private;
    constructor(query: PagedQuery<T>, options?: PagesOptions<T>);
    /** The same object until something changes. */
    get state(): PagesState<T>;
    /** Calls `listener` after each change of `state`. Returns what ends that. */
    subscribe(listener: (state: PagesState<T>) => void): () => void;
    /** Loads one more page, and moves the focus there. Does nothing at the end of the list, or while a page is awaited. */
    more(): void;
    /** Names the index of a row that the user sees. The pages around it are watched; distant ones keep the rows that they had. */
    focus(row: number): void;
}
/** In whose name a request is made. */
interface LoginOptions {
    /** Logs in if the endpoint asks for that. */
    signer?: Signer | undefined;
}
/** What payments and storage cost, in base units. */
interface Prices {
    /** Of each payment, beside its amount. */
    fee: bigint;
    /** The deposit for a unit of storage in an empty shard. */
    unitPrice: bigint;
    /** Units of storage in a shard. */
    unitsMax: number;
}
/** How to show money: one `name` is `10 ** decimals` base units. */
interface Currency {
    name: string;
    decimals: number;
}
/** A network whose genesis has been verified: see `Connection.network` and `verifyGenesis`. Nothing in it is an endpoint's word. */
declare class Network {
    #private;
    /** The genesis hash, in hex. */
    readonly hash: string;
    /** The number that signatures name. */
    readonly network: number;
    readonly kind: "value" | "development" | "test";
    readonly address_prefix: string;
    /** A network has `3 ** level` shards. */
    readonly level: number;
    /** Absent if payments and storage are free. */
    readonly prices?: Prices;
    /** Absent if the genesis gives money no name. Amounts in this library are always base units. */
    readonly currency?: Currency;
    /** What each payment costs beside its amount. */
    readonly fee: bigint;
    /** Whether nothing that is signed for it can be valid in a test network or a network of value. */
    readonly isDevelopment: boolean;
    /** Whether only an object's owner sees its state, log and events. */
    readonly isClosed: boolean;
    /** The length of an epoch. */
    readonly epochMs: number;
    /** Whether the genesis names keys for recursive proofs. */
    readonly hasProofs: boolean;
    /** The key of the circuit Step, then that of Join if the network needs it. Development networks have built-in keys instead. */
    readonly verifyingKey?: {
        bytes: Uint8Array;
        hash: Uint8Array;
    };
    /** The genesis hashes of the networks that this one continues, in hexadecimal. */
    readonly ancestors: string[];
    /**
     * Verifies a receipt (bytes or hex) without any node, and returns the payment that it proves. Check its payee, amount and memo yourself.
     * It also takes the history receipt of an object's payment, or of its reply, which has `answer` or `refusal`.
     * Throws `bad_receipt`. Cost: some 10 ms; with hand-overs some 100 ms once, and 20 ms for each new one.
     */
    verifyReceipt(receipt: Uint8Array | string): FinalPayment;
}
/**
 * The network in a reply of `smt_getGenesis`. Its hash is computed from the file in the reply, and must be `expected` (hex) if that is
 * given. Throws `wrong_network`. Cost: some 100 ms at first, then a millisecond.
 */
declare function verifyGenesis(reply: unknown, expected?: string): Network;
/** The answer of a method that only reads. Each `await` reads it anew. As a stream, it gives the answer now and whenever it changes. */
interface Answer<T> extends Promise<T>, Stream<T> {
    /** The answer after everything that was answered to anybody before. Costs as much as an operation. */
    confirmed(options?: WaitOptions): Promise<T>;
    /** The same for the same connection, object, signer, method and arguments. */
    readonly key: string;
}
/** The options of a payable method. With money, `timeout` is 30 seconds by default. */
interface PayingOptions extends WaitOptions {
    /** The money that the call carries. Without it, or with 0, the call is an ordinary one. */
    pay?: bigint | undefined;
    /** As in `Wallet.pay`. A call without money cannot honour one, so it fails with `amount_zero`. */
    idempotencyKey?: string | undefined;
    /** As in `Wallet.pay`. */
    idempotencyPeriod?: number | undefined;
}
/** The options of an object's client. */
interface ClientOptions {
    /** The signer's own gas pays for its calls. By default the object pays. Calls with different payers may overtake each other. */
    ownGas?: boolean | undefined;
}
/** An event with its declared type. */
interface ObjectEvent<T> {
    value: T;
    /** Of the operation that has emitted it. The events of one operation share it. */
    ordinal: bigint;
    /** Of that operation. */
    caller: Address;
}
/** `Proof` of `docs/reference/rpc-types.md`. Bytes are in hex. */
interface ObjectProof {
    epoch: string;
    header: string;
    signatures: object[];
    /** The path from the signed header. */
    proof: string;
    /** The newest global proof with its path, if the node has one: a file for `smt-node light verify`. */
    light?: string;
}
/** What generated clients extend. */
declare class SharedObject {
    #private;
    /** Without a signer it can only read. With one, it logs in when a getter or a closed network asks who is reading. */
    constructor(connection: Connection, address: Address, signer?: Signer, { ownGas }?: ClientOptions);
    get objectAddress(): Address;
    /**
     * Calls a method that may change the object. It takes effect at most once, however often connections and nodes fail meanwhile.
     *
     * `timeout`, `unreachable`, `cancelled` and `closed` mean that nothing was sent. Once the call is signed, it fails with `outcome_unknown`
     * instead. If it cannot run within two minutes, it fails with `operation_expired`, without effect. By default it waits 30 seconds for an
     * endpoint, and 150 seconds for the outcome. If nobody pays for it, it fails with `no_gas`, or with `rate_used_up` unless waiting helps.
     */
    change<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: WaitOptions): Promise<T>;
    /**
     * Calls a payable method. With money the call is a payment of the signer, so it follows the rules of `Wallet.pay`, and its answer or refusal
     * is verified. It is stored in the connection's `Journal`, or else in the default one.
     */
    changePaying<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: PayingOptions): Promise<T>;
    /** Tries a mutator of a generated client, as in `chat.simulate("post", "hello")`. See `simulateChange`. */
    simulate<C extends Record<K, (...values: any[]) => Promise<unknown>>, K extends string>(this: C, name: K, ...values: Parameters<C[K]>): Promise<Simulation<Awaited<ReturnType<C[K]>>>>;
    /** Tries a call of `change` as the client's signer, which logs in for it. This changes nothing and costs nothing. */
    simulateChange<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: WaitOptions): Promise<Simulation<T>>;
    /** Calls a method that only reads. `options` apply to reading it once. */
    ask<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>, options?: WaitOptions): Answer<T>;
    /** Proves the value under a key of the object's state, or that there is none. The proof is not checked here. */
    proofOf(key: Uint8Array | string, options?: WaitOptions): Promise<ObjectProof>;
    /** The operations on this object in order, without omissions. `from`: the first ordinal wanted; without it, those from now on. */
    operations(from?: bigint): Stream<Operation>;
    /**
     * The events of one name that this object emits in its operations, in order, without omissions. `from`: the first ordinal wanted; without it,
     * those from now on. An event of another type is reported as `unexpected_answer`, with `details.ordinal`.
     */
    events<T>(name: string, form: Form<T>, from?: bigint): Stream<ObjectEvent<T>>;
}
/** An operation that has run, with its answer or error: `OperationRecord` of `docs/reference/rpc-types.md`. It is the endpoint's word. */
interface Operation {
    id: string;
    ordinal: bigint;
    /**
     * What has caused it. `message` is a call by an object, or a key's call with money. `reply` answers a message of this object. `call` is
     * an operation of another object that has called this one: it has only this object's events, and neither arguments nor an answer.
     */
    origin: "signed" | "payment" | "message" | "reply" | "call" | "schedule";
    /** The signer, the payer or the sender of the message. For a scheduled call, the object itself. */
    caller: Address;
    /** Its number in its lane, or in the object's queue if nobody has signed it. */
    seq: bigint;
    method: number;
    /** CBOR, as is `answer`. */
    arguments: Uint8Array;
    /** Milliseconds since 1970. */
    time: number;
    /** The money that came with it, or 0. */
    amount: bigint;
    answer?: Uint8Array;
    error?: SmtError;
    /** What the program has emitted, in order, declared or not. */
    events: Emitted[];
    /** The lines that the program has logged. */
    log: string[];
    sent: Sent[];
    /** The gas that it has cost. Absent without prices. */
    gas?: bigint;
    /** Present if the caller's own gas has paid for it. */
    payer?: "caller";
}
/** An event of an operation, without its type. */
interface Emitted {
    /** The operation's object, or one that it has called. */
    object: Address;
    name: string;
    /** Records are arrays of their fields here. Undefined if `bytes` are no CBOR. */
    value: Plain | undefined;
    /** The value as the program has emitted it. */
    bytes: Uint8Array;
}
/** A payment, message or reply of an object. */
interface Sent {
    /** Its id in account histories. */
    id: string;
    from: Address;
    to: Address;
    /** 0 if it carries no money. */
    amount: bigint;
    /** The method that a message calls. */
    method?: number;
    /** It answers a payment or message that the object has received. */
    reply: boolean;
}
/** Throws `bad_reply` if the record is malformed. */
declare function readOperation(record: any): Operation;
/** The answer or the error of an operation or of a watched getter. */
declare function readOutcome(record: any): {
    answer: Uint8Array;
} | {
    error: SmtError;
};
/**
 * Shows the expected effect of a call at once, in all hooks and live states of an answer or a list. The effect is withdrawn if the call fails,
 * and otherwise replaced by the first answer that includes the call. Returns `call`, which you must have made just now.
 *
 * `update` runs again for each answer that lacks the call, so it must return a new value and change nothing.
 */
declare function optimistic<R, T>(call: Promise<R>, query: PagedQuery<T>, update: (items: T[]) => NoInfer<T>[]): Promise<R>;
declare function optimistic<R, T>(call: Promise<R>, answer: Answer<T>, update: (value: T) => NoInfer<T>): Promise<R>;
/** A position in a query. Only the program knows what its bytes mean. */
type Cursor = Uint8Array;
/** Asks for up to `limit` rows behind the cursor `after`, up to and including `until`. Null stands for an end of the query. */
interface PageRange {
    after: Cursor | null;
    until: Cursor | null;
    limit: number;
}
/** Rows of a query. `next` is the cursor of the last one, if more follow within the range. */
interface Page<T> {
    items: T[];
    next: Cursor | null;
}
/** A getter that returns a page, with all its arguments but the range. */
type PagedQuery<T> = (range: PageRange) => Answer<Page<T>>;
/** All rows of a query, read `size` at a time (default 100). Each page is read when it is needed, so together they are no snapshot. */
declare function rows<T>(query: PagedQuery<T>, { size }?: {
    size?: number | undefined;
}): AsyncGenerator<T, void, undefined>;
/** The same for queries that differ in nothing but the range. */
declare const queryKey: (query: PagedQuery<unknown>) => string;
/** How a list is loaded. */
interface PagesOptions<T> {
    /** The most rows that one page asks for; 100 by default. */
    size?: number | undefined;
    /** How many pages are watched: the first, the last, and those around the focus. 16 by default, and at least 3. */
    livePages?: number | undefined;
    /** Identifies a row. Pass it if rows can change their place in the order, so that one which moves to another page is shown once. */
    key?: ((row: T) => string | number | bigint) | undefined;
}
/** `timeout` and `signal` apply to joining for the first time. */
interface JoinOptions extends WaitOptions {
    /** Called after each update and renewal, with its error if it has failed. The session keeps trying. */
    status?: ((error: SmtError | undefined) => void) | undefined;
}
/** A user's presence. It lasts, across lost connections, until you leave or close the connection. */
interface PresenceSession<T> {
    /**
     * Changes the value. Call it as often as you like: one call is under way at a time, the next takes the newest value, and an unchanged one
     * is not sent. After a refusal, the session goes on with the value before.
     */
    update(value: T): Promise<void>;
    /** Ends the session, and waits until the object knows. */
    leave(options?: WaitOptions): Promise<void>;
}
/** The presence field of an object. */
declare class Presence<T> {
    #private;
    constructor(object: SharedObject, form: Form<T>);
    /** The same for the same connection, object and signer. */
    get key(): string;
    /** Makes the client's key present with this value. It fails as `SharedObject.change` does. */
    join(value: T, options?: JoinOptions): Promise<PresenceSession<T>>;
}
/** A payment that a receipt proves. Every field comes from the verified bytes. */
interface FinalPayment {
    /** In hex. */
    id: string;
    payer: Address;
    payee: Address;
    amount: bigint;
    memo: Uint8Array;
    /** The memo as text. Bytes that are no UTF-8 become U+FFFD. The payer chooses it, so treat it as foreign input. */
    memoText: string;
    /** The payment's number among those of its payer. */
    seq: bigint;
    /** The payment is in this epoch's state of the signers' shard at the latest. */
    epoch: bigint;
    /** The receipt, in hex. Two receipts of one payment can have different signers. */
    receipt: string;
    /** Replicas that have signed that they have applied it. */
    signers: number[];
    /** The first epoch of the committee that signed, and its last one if it has closed. The keys of a closed committee may have leaked since. */
    served: {
        since: bigint;
        until?: bigint;
    };
    /** The answer of an object, in CBOR. `pay` sets it once the object has accepted the payment. A verified receipt has it if it is that of the reply. */
    answer?: Uint8Array;
    /** Only in the receipt of a reply: the object has refused a payment, and this credit returns the money. */
    refusal?: Refusal;
}
/** Why an object has refused a payment. */
interface Refusal {
    /** The program's word, or one of the network, such as `not_payable`. */
    kind: string;
    text: string;
}
interface CreateOptions extends WaitOptions {
    /** The new object joins the family of this address, so it can `call` the objects there. The program must be published in that shard. */
    near?: Address | undefined;
}
/** The hash that names a program, in hex. */
declare const programHash: (module: Uint8Array) => string;
/** Values that keep coming, across lost connections. Follow them with callbacks or with `for await`. */
interface Stream<T> extends AsyncIterable<T> {
    /**
     * Calls `show` with each value until you call the function that this returns.
     *
     * `failed` gets the errors; by default the console does. The stream goes on after a retryable error, after a program's refusal and after
     * `unexpected_answer`. Other errors, such as `closed`, end it.
     */
    watch(show: (value: T) => void, failed?: (error: SmtError) => void): () => void;
    /** The values for `for await`. `timeout` limits the wait for each one; there is none by default. Errors that are not retryable are thrown. */
    values(options?: WaitOptions): AsyncGenerator<T, void, undefined>;
}
/** Starts the delivery of values, and returns what stops it. When it is called again, it continues behind the last value. */
type Source<T> = (show: (value: T) => void, failed: (error: SmtError) => void) => () => void;
/** `open` gives each reader a source of its own. With `newestOnly`, a slow loop skips values that a newer one has replaced. */
declare function streamOf<T>(open: () => Source<T>, { newestOnly }?: {
    newestOnly?: boolean | undefined;
}): Stream<T>;
/** The part of `AbortSignal` that this library uses. Its own type would need the types of the DOM or of Node. */
interface Signal {
    readonly aborted: boolean;
    addEventListener(type: "abort", listener: () => void): void;
    removeEventListener(type: "abort", listener: () => void): void;
}
/** The last parameter of every function that waits. */
interface WaitOptions {
    /** Milliseconds until it fails with `timeout`; 30 seconds unless the function says otherwise. May be `Infinity`. */
    timeout?: number | undefined;
    /** Makes it fail with `cancelled`. */
    signal?: Signal | undefined;
}
declare const PATIENCE_MS = 30000;
declare const sleep: (ms: number) => Promise<void>;
/** One limit for several waits. Pass it on as their `WaitOptions`. */
declare class Deadline implements WaitOptions {
    #private;
    readonly signal: Signal | undefined;
    constructor({ timeout, signal }?: WaitOptions, defaultMs?: number);
    get leftMs(): number;
    get timeout(): number;
    /** Throws `cancelled` or `timeout` if the wait is over. */
    check(): void;
    /** The outcome of `work`, unless the wait is over before. The work itself goes on then. */
    race<T>(work: T | PromiseLike<T>): Promise<T>;
    sleep(ms: number): Promise<void>;
}
/** A timeout covers all steps. Without one, each step has its own default. */
declare const overall: (options?: WaitOptions) => WaitOptions;
/** Lets callers that come while `work` is under way wait for the same run. */
declare function shared<T>(work: () => Promise<T>): () => Promise<T>;
/** Stages that a payment can be awaited at. It has left the account at `final`; its payee can spend it at `credited`. */
type Stage = "final" | "snapshotted" | "credited";
interface WalletOptions {
    /** A journal, or the path of its folder. By default `Journal.durable()`. All wallets of a key need the same one. */
    journal?: Journal | string;
}
/** `timeout` is 30 seconds by default. */
interface PayOptions extends WaitOptions {
    /** At most 64 bytes. Everybody can read it. */
    memo?: string | Uint8Array;
    /** Names this purchase, in 1 to 255 bytes. Every call with it gives the same payment, also on other devices. Others can confirm a guess of it. */
    idempotencyKey?: string;
    /** How far back to search for a payment that another device has made with that key, in milliseconds. By default 24 hours; 0 turns the search off. */
    idempotencyPeriod?: number;
    /** By default `final` if the payee is a key. A payment to an object waits for the object's outcome, unless this is `final`. */
    wait?: Stage;
}
/** One payment of `payMany`. The fields are those of `pay`. */
interface Payout {
    payee: Address;
    amount: bigint;
    idempotencyKey: string;
    memo?: string | Uint8Array;
}
/** `timeout` applies to each run of 1,000 payments, and is 30 seconds by default. */
type PayManyOptions = Pick<PayOptions, "idempotencyPeriod" | "timeout" | "signal">;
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
    /** A key gets it in the shard of this address. By default that is the endpoint's shard. */
    near?: Address | undefined;
}
/** A payment of this wallet whose receipt has been verified. */
interface Payment extends FinalPayment {
    /** The stage that was awaited. `final` is proven, and so is `credited` for an object; otherwise it is the endpoint's word. */
    stage: Stage;
    /** The history receipt of the object's reply in hex, which proves `answer`. */
    replyReceipt?: string;
    /** The signed payment, in hex. */
    bytes: string;
    idempotencyKey?: string;
    /** An earlier call has signed it, perhaps on another device. */
    replayed: boolean;
}
/** A signed payment whose outcome no caller has received. It may be paid already. */
interface OpenPayment extends Pick<FinalPayment, "id" | "seq" | "payee" | "amount" | "memo" | "memoText"> {
    idempotencyKey?: string;
}
/** What `finishPayments` has found: either `payment` or `error`. After `outcome_unknown` the payment is still open. */
interface FinishedPayment {
    open: OpenPayment;
    payment?: Payment;
    error?: SmtError;
}
/**
 * Payments of one key.
 *
 * A payment is in the journal before it leaves the process, and is only ever resent as the same bytes. It is paid once its receipt is
 * verified against the genesis, and void once a proof shows that something else has taken its seq. Nothing else that an endpoint says
 * ends it. Payments go in runs, which are signed, stored and submitted together, and an open run is finished before the next is signed.
 * A single payment is a run of one.
 *
 * A wallet needs the verified network: without the connection's option `genesis` it works only on development networks (`no_genesis`).
 */
declare class Wallet {
    #private;
    /** `options` can also be just the journal, or the path of its folder. */
    constructor(connection: Connection, signer: Signer, options?: WalletOptions | Journal | string);
    address(options?: WaitOptions): Promise<Address>;
    /** What can be spent now, according to the endpoint. It reflects this wallet's finished payments. */
    balance(options?: WaitOptions): Promise<bigint>;
    /** What each payment costs beside its amount, according to the genesis. */
    fee(options?: WaitOptions): Promise<bigint>;
    /** The most that one payment can carry now: the balance less the fee. */
    payable(options?: WaitOptions): Promise<bigint>;
    /**
     * Pays the amount and the fee, and returns when the receipt is verified and the payment has reached `wait`.
     *
     * Without an idempotency key each call is a new payment, unless an open one without a key has equal terms and nobody is sending it:
     * that one is continued, with `replayed`.
     *
     * After the error `outcome_unknown` the payment may still happen: call again with the same values. After `paid` it is final, but has
     * not reached `wait`. After `void` nothing was paid. After any other error this call has signed nothing that can be paid.
     *
     * With an idempotency key there is no `void`: the call searches for the key again, and signs at the next seq. If that search is
     * incomplete, it signs nothing and fails with `outcome_unknown`.
     *
     * A payment to an object returns with the object's verified `answer`. If the object refuses it, the error has `refused` set, and the money
     * is on its way back.
     */
    pay(payee: Address, amount: bigint, options?: PayOptions): Promise<Payment>;
    /**
     * Makes many payments, much faster than `pay` would, and returns the payment or the error of each, in the order of the list. Repeat the
     * call until no error is retryable: with one journal, no idempotency key is paid twice.
     *
     * It signs, stores and submits up to 1,000 payments at once. A signed payment cannot be withdrawn, so finish a list with the journal
     * that began it. Use its keys with another journal only two minutes after that.
     *
     * It throws only if it has signed nothing. It first checks each payout, and that the account can afford all that are unpaid. For an
     * invalid one, the details have its `index`.
     */
    payMany(payouts: readonly Payout[], options?: PayManyOptions): Promise<PayoutResult[]>;
    /** The payments whose outcome no caller has received, by seq. Those that a call is sending now are among them. */
    openPayments(options?: WaitOptions): Promise<OpenPayment[]>;
    /**
     * Drives the open payments to their end, and returns them by seq. Call it when your application starts. A payment without a key is left
     * out if a living call of `pay` is sending it, because exactly one caller gets it as its success.
     */
    finishPayments(options?: WaitOptions): Promise<FinishedPayment[]>;
    /** Waits until the endpoint says that a payment has reached a stage. For a payment to an object, it waits for the outcome as `pay` does. */
    reach(payment: Payment, wait: Stage, options?: WaitOptions): Promise<Payment>;
    /** Fetches and verifies the receipt of any final payment. Returns it in hex, for `verifyReceipt` or `smt-node receipt verify`. */
    receipt(id: string, options?: WaitOptions): Promise<string>;
    /** `Connection.history` of this wallet's address. */
    history(options?: WaitOptions): AsyncGenerator<HistoryEntry, void>;
    /** `Connection.incoming` of this wallet's address. */
    incoming(options?: IncomingOptions): AsyncGenerator<IncomingPayment, void>;
    /** Takes money from the faucet of a development or test network. It is tried once. */
    faucet(amount?: bigint, options?: WaitOptions): Promise<void>;
    /** Buys gas for `amount`, for an object or a key. It is a payment to a registry, and fails as `pay` does. */
    buyGas(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment>;
    /** Like `buyGas`, but buys as many units of storage as the amount pays for. The rest comes back. */
    buyStorage(holder: Address, amount: bigint, options?: BuyOptions): Promise<Payment>;
}
export { BrowserKey };
export { type CallJournal, type FinishedCall, type OpenCall };
export { decode, encode, type Plain };
export { Connection, type ConnectionOptions, type NodeInfo };
export { SmtError };
export { type Address, foreign, type Form, formOf, t, type Type };
export { type Cost, type Gas, type Simulation };
export { addressBytes, addressOf, addressPrefix, addressText, Key, type Signer };
export { type Answer, type ClientOptions, type ObjectEvent, type ObjectProof, type PayingOptions, SharedObject, };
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
export { type HistoryEntry, type IncomingOptions, type IncomingPayment };
export { Journal };
export { type Currency, type Network, type Prices, verifyGenesis };
export { type FinalPayment, type Refusal };
export { type BuyOptions, type FinishedPayment, type OpenPayment, type Payment, type PayOptions, type Stage, Wallet, type WalletOptions, };
export { type PayManyOptions, type Payout, type PayoutResult };
