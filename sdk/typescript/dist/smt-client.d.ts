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
interface ConnectionOptions {
    /** Called when the connection is there or lost. */
    status?: (connected: boolean) => void;
    /** For Node before 22, which has none of its own unless started with `--experimental-websocket`. */
    WebSocket?: typeof WebSocket;
}
/** Reply of `smt_nodeInfo`, in part. */
interface Network {
    network: number;
    address_prefix: string;
    /** Of the hierarchy: a network has `3 ** level` shards. */
    level: number;
    /** Address of the built-in table. */
    object?: string;
    /** `prices` is absent if payments and storage are free. */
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
/** These errors say that an endpoint has no recent state of the shard. */
declare const OUT_OF_DATE: string[];
declare const sleep: (ms: number) => Promise<void>;
/**
 * A WebSocket to one of several endpoints of a network. If it is lost, or a call gets no answer, the next endpoint is tried. Calls that
 * were under way then fail as `disconnected`; subscriptions go on. A connection lives until `close`.
 */
declare class Connection {
    #private;
    constructor(endpoints: string | string[], options?: ConnectionOptions);
    get endpoints(): number;
    /** One attempt at one call. */
    call<T = any>(method: string, params?: object, patienceMs?: number): Promise<T>;
    /** Repeats a call until its answer is definite, or `patienceMs` are over. For calls that may be repeated: all but the faucet. */
    insist<T = any>(method: string, params?: object, patienceMs?: number): Promise<T>;
    /** The network behind the endpoints. */
    network(): Promise<Network>;
    /**
     * Follows a topic across lost connections. `request` gives the parameters of `smt_subscribe` for each new start. `failed` is called if the
     * node ends the subscription for good. It also gets a retryable error for each half minute in which no endpoint has a recent state; the
     * subscription goes on then. Returns what ends it.
     */
    subscribe(request: () => object, event: (event: any) => unknown, failed: (error: SmtError) => void): () => void;
    close(): void;
}
/** The element of the committee with this digest and these records of replicas. */
declare function element(digest: Uint8Array, records: Uint8Array[]): bigint;
/** A call has failed. Act on `kind`; `message` is for people. */
declare class SmtError extends Error {
    /** The program's own word if the program has refused the call. Otherwise a word of the node (`docs/reference/errors.md`)
     * or of this client: `disconnected`, `no_answer`, `closed`, `invalid_value`, `unexpected_answer`, `no_key`, `paid`, `wrong_clock`. */
    readonly kind: string;
    /** The same call can succeed later. */
    readonly retryable: boolean;
    readonly details: Readonly<Record<string, string>>;
    /** The stage that a payment has reached. */
    readonly stage?: string | undefined;
    readonly name = "SmtError";
    constructor(
    /** The program's own word if the program has refused the call. Otherwise a word of the node (`docs/reference/errors.md`)
     * or of this client: `disconnected`, `no_answer`, `closed`, `invalid_value`, `unexpected_answer`, `no_key`, `paid`, `wrong_clock`. */
    kind: string, message: string, 
    /** The same call can succeed later. */
    retryable?: boolean, details?: Readonly<Record<string, string>>, 
    /** The stage that a payment has reached. */
    stage?: string | undefined);
}
/** An account or object: 32 bytes in bech32m. */
type Address = string;
/** Checks a value and turns it into what CBOR knows, and back. `prefix`: that of the network's addresses. */
interface Form<T> {
    write(value: T, prefix: string): Plain;
    read(plain: Plain, prefix: string): T;
}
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
    f64: Form<number>;
    /** In hex. */
    bytes: Form<string>;
    unit: Form<void>;
    address: Form<Address>;
    option: <T>(of: Form<T>) => Form<T | null>;
    list: <T>(of: Form<T>) => Form<T[]>;
    tuple: <T extends unknown[]>(...of: { [K in keyof T]: Form<T[K]>; }) => Form<T>;
    /** The array of its fields. Those that an older writer did not have are read as null; those of a newer one are passed over. */
    record: <T extends object>(of: { [K in keyof T]: Form<T[K]>; }) => Form<T>;
    /** One of several words, by its place. */
    choice: <T extends string>(...cases: T[]) => Form<T>;
};
/** A type as a program's description has it. */
type Type = Exclude<keyof typeof t, "option" | "list" | "tuple" | "record" | "choice"> | {
    option: Type;
} | {
    list: Type;
} | {
    tuple: Type[];
} | {
    record: string;
    fields: {
        name: string;
        type: Type;
    }[];
} | {
    choice: string;
    cases: string[];
};
/** The form of a type that is known only when the program runs. */
declare function formOf(type: Type): Form<any>;
/** A value for people: as JSON, but with all digits of 64-bit integers. */
declare function textOf(value: unknown): string;
/** What somebody else has written: without characters that change the order or the look of what follows. Ends of lines stay. */
declare const foreign: (text: string) => string;
/** H(domain, bytes) of `docs/reference/formats.md`. */
declare const digest: (context: string, bytes: Uint8Array) => Uint8Array;
/** An unsigned number, little endian. */
declare const little: (bytes: number, value: bigint | number) => Uint8Array;
/** An ed25519 key. Whoever has its secret can pay and call in its name. */
declare class Key {
    #private;
    readonly publicKey: Uint8Array;
    private constructor();
    static make(): Key;
    /** `secret`: 64 hex digits, with or without `0x`. */
    static import(secret: string): Key;
    export(): string;
    /** `prefix`: `address_prefix` of the network. */
    address(prefix: string): string;
}
/** The text form of an address of 32 bytes: bech32m. */
declare function addressText(address: Uint8Array, prefix: string): string;
/** The 32 bytes of an address. Throws `bad_address` if it is mistyped, `wrong_prefix` if it belongs to another network. */
declare function addressBytes(text: string, prefix?: string): Uint8Array;
declare const addressPrefix: (text: string) => string;
/** The answer of a method that only reads: await it once, or watch it. */
interface Answer<T> extends PromiseLike<T> {
    /** The answer after everything that was answered to anybody before. Costs as much as an operation. */
    confirmed(): Promise<T>;
    /**
     * Calls `show` with the answer now and whenever it changes, across lost connections. `failed` gets the program's errors and retryable
     * ones, after which the answer may come back, and whatever else prevents watching. Returns what ends it.
     */
    watch(show: (value: T) => void, failed?: (error: SmtError) => void): () => void;
}
/** An operation that has run, with its answer or error: `OperationRecord` of `docs/reference/rpc-types.md`. */
interface Operation {
    id: string;
    ordinal: bigint;
    caller: Address;
    /** Its number in its lane, or in the object's queue if nobody has signed it. */
    seq: bigint;
    method: number;
    /** CBOR, as is `answer`. */
    arguments: Uint8Array;
    /** Milliseconds since 1970. */
    time: number;
    answer?: Uint8Array;
    error?: SmtError;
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
    /** Without a key it can only read. */
    constructor(connection: Connection, address: Address, key?: Key);
    /**
     * Calls a method that may change the object. Takes effect at most once, however often connections and nodes fail meanwhile. If it cannot run
     * within two minutes, it fails as `operation_expired`, without effect, or as `outcome_unknown` if no node can tell. If no node can be reached
     * for half a minute before it is signed, it fails as `disconnected`, without effect.
     */
    change<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>): Promise<T>;
    /** Calls a method that only reads. */
    ask<A extends unknown[], T>(method: number, form: Form<A>, values: A, returns: Form<T>): Answer<T>;
    /** Proves the value under a key of the object's state, or that there is none. The proof is not checked here. */
    proofOf(key: Uint8Array | string): Promise<ObjectProof>;
    /**
     * The operations on this object in order, without omissions, across lost connections. `from`: the first ordinal wanted; without it, those
     * from now on.
     */
    operations(from?: bigint): Pick<Answer<Operation>, "watch">;
}
/** The committees of a network's genesis: reply of `smt_getGenesis`, in part. Unless you trust the node, compare them with another source. */
interface Committees {
    network: number;
    address_prefix: string;
    level: number;
    /** In the order of the shards. `record`: a replica's keys as genesis has them. */
    shards: {
        replicas: {
            record: string;
        }[];
    }[];
}
interface FinalPayment {
    id: string;
    payer: Address;
    payee: Address;
    amount: bigint;
    /** The payment is in this epoch's state of its shard at the latest. */
    epoch: bigint;
    /** Replicas that have signed that they have applied it. */
    signers: number[];
    /** The first epoch of the committee that signed, and its last one if it has closed. The keys of a closed committee may have leaked since. */
    served: {
        since: bigint;
        until?: bigint;
    };
}
/** Verifies a receipt (hex) by the steps of `docs/reference/formats.md`; throws if it does not show a final payment.
 * Cost: some 10 ms; with hand-overs some 100 ms once, and 20 ms for each. Of their signatures only those by ed25519 are checked. */
declare function verifyReceipt(hex: string, { network, address_prefix, level, shards }: Committees): FinalPayment;
/** Stages that a payment can be awaited at. It is paid at `final`; its payee can spend it at `credited`. */
type Stage = "final" | "snapshotted" | "credited";
interface Payment {
    id: string;
    stage: string;
    /** The signed payment, in hex. */
    bytes: string;
    /** Proves that it is final, in hex. */
    receipt?: string;
}
/** What `localStorage` can do. */
type Store = Pick<Storage, "getItem" | "setItem">;
/**
 * Payments of one key. All wallets of a key need the same store: two different payments signed at one seq can block each other.
 *
 * So a payment is kept in `store` from its signature until a caller has heard its fate, and payments go one after the other. If `pay` fails
 * with a retryable error, `seq_conflict` or `closed`, the payment may still happen. The next `pay` with the same values continues it, and one
 * with other values finishes it first. With `localStorage` this holds when the page is closed, too.
 */
declare class Wallet {
    #private;
    constructor(connection: Connection, key: Key, store?: Store);
    address(): Promise<Address>;
    /** What can be spent now. */
    balance(): Promise<bigint>;
    /** What each payment costs beside its amount, according to the endpoint. */
    fee(): Promise<bigint>;
    /** The most that one payment can carry now: the balance less the fee. */
    payable(): Promise<bigint>;
    /** Pays the amount and the fee, and waits until the payment is final or has reached `wait`. After the error `paid` it is final, but no further. */
    pay(payee: Address, amount: bigint, { memo, wait }?: {
        memo?: string | undefined;
        wait?: Stage | undefined;
    }): Promise<Payment>;
    /** Waits until a payment has reached a stage. */
    reach({ bytes }: Payment, wait: Stage, patienceMs?: number): Promise<Payment>;
    /** Proof in hex that a payment is final, for `smt-node receipt verify`. Two proofs of one payment can have different signers. */
    receipt(id: string): Promise<string>;
    /** Takes money from the faucet of a development or test network. */
    faucet(amount?: bigint): Promise<void>;
}
export { Connection, type ConnectionOptions, type Network };
export { SmtError };
export { type Address, foreign, type Form, formOf, t, textOf, type Type };
export { addressBytes, addressPrefix, addressText, Key };
export { type Answer, type ObjectProof, type Operation, SharedObject };
export { type Committees, type FinalPayment, verifyReceipt };
export { type Payment, type Stage, type Store, Wallet };
export { decode, encode, type Plain };
