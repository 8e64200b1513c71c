import { bytesToHex, concatBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Connection } from "./connection.js";
import { SmtError } from "./error.js";
import { type Address, t } from "./form.js";
import { addressBytes, type Key, little, signRecord } from "./key.js";

/** Stages that a payment can be awaited at. It is paid at `final`; its payee can spend it at `credited`. */
export type Stage = "final" | "snapshotted" | "credited";

export interface Payment {
  id: string;
  stage: string;
  /** The signed payment, in hex. */
  bytes: string;
  /** Proves that it is final, in hex. */
  receipt?: string;
}

/** What `localStorage` can do. */
export type Store = { getItem(name: string): string | null; setItem(name: string, value: string): void };

interface Journal {
  /** The first seq that may be free. */
  next: number;
  /** Seq and bytes of the payments whose fate no caller has heard, by payee, amount and memo. */
  open: Record<string, [number, string]>;
}

/** After these errors the payment's seq is used up. */
const PASSED = ["pruned", "seq_used", "void"];
/** No replica accepts such a payment, so its seq stays free. */
const MALFORMED = ["amount_zero", "self_payment"];
const MEMO_BYTES_MAX = 64;

const turns = new Map<string, Promise<unknown>>();

/** Runs work of one name one after the other: in all tabs where the browser has locks, otherwise in this one. */
async function inTurn<T>(name: string, work: () => Promise<T>): Promise<T> {
  if (globalThis.navigator?.locks) return navigator.locks.request(name, work);
  const turn = Promise.resolve(turns.get(name)).then(work, work);
  turns.set(name, turn);
  return turn.finally(() => turns.get(name) === turn && turns.delete(name));
}

function memory(): Store {
  const items = new Map<string, string>();
  return {
    getItem: (name) => items.get(name) ?? null,
    setItem: (name, value) => void items.set(name, value),
  };
}

/**
 * Payments of one key. All wallets of a key need the same store: two different payments signed at one seq can block each other.
 *
 * So a payment is kept in `store` from its signature until a caller has heard its fate, and payments go one after the other. If `pay` fails
 * with a retryable error, `seq_conflict` or `closed`, the payment may still happen. The next `pay` with the same values continues it, and one
 * with other values finishes it first. With `localStorage` this holds when the page is closed, too.
 */
export class Wallet {
  readonly #connection: Connection;
  readonly #key: Key;
  readonly #store: Store;

  constructor(connection: Connection, key: Key, store: Store = memory()) {
    [this.#connection, this.#key, this.#store] = [connection, key, store];
  }

  async address(): Promise<Address> {
    return this.#key.address((await this.#connection.network()).address_prefix);
  }

  /** What can be spent now. */
  async balance(): Promise<bigint> {
    return (await this.#account(await this.#load())).balance;
  }

  /** What each payment costs beside its amount, according to the endpoint. */
  async fee(): Promise<bigint> {
    return BigInt((await this.#connection.info()).limits?.prices?.fee ?? 0);
  }

  /** The most that one payment can carry now: the balance less the fee. */
  async payable(): Promise<bigint> {
    const most = (await this.balance()) - (await this.fee());
    return most > 0n ? most : 0n;
  }

  /** Pays the amount and the fee, and waits until the payment is final or has reached `wait`. After the error `paid` it is final, but no further. */
  async pay(payee: Address, amount: bigint, { memo = "", wait = "final" as Stage } = {}): Promise<Payment> {
    t.u64.write(amount, "");
    const text = utf8ToBytes(memo);
    if (text.length > MEMO_BYTES_MAX) throw new SmtError("memo_too_long", `a memo has at most ${MEMO_BYTES_MAX} bytes, not ${text.length}`);
    const payment = await inTurn(`smt wallet ${bytesToHex(this.#key.publicKey)}`, () => this.#pay(payee, amount, text));
    if (wait === "final") return payment;
    return this.reach(payment, wait).catch(({ message }) => {
      const text = `the payment is final, so do not repeat it; waiting until it is ${wait} has failed: ${message}`;
      throw new SmtError("paid", text, false, { id: payment.id }, "final");
    });
  }

  /** Waits until a payment has reached a stage. */
  async reach({ bytes }: Payment, wait: Stage, patienceMs = 60_000): Promise<Payment> {
    // The answer to the same bytes is the stage that they have reached. Another replica may know the account already.
    return { ...(await this.#connection.insist("smt_submitTransaction", { payment: bytes, wait }, { timeout: patienceMs })), bytes };
  }

  /** Proof in hex that a payment is final, for `smt-node receipt verify`. Two proofs of one payment can have different signers. */
  async receipt(id: string): Promise<string> {
    return (await this.#connection.insist("smt_getReceipt", { id })).receipt;
  }

  /** Takes money from the faucet of a development or test network. */
  async faucet(amount?: bigint): Promise<void> {
    await this.#connection.call("smt_faucet", { address: await this.address(), ...(amount && { amount: String(amount) }) });
  }

  async #account(journal: Journal): Promise<{ balance: bigint; seq: number; lamport: bigint }> {
    const address = await this.address();
    return this.#connection.repeat(async () => {
      const { balance, next_seq, lamport } = await this.#connection.call("smt_getAccount", { address }).catch((error) => {
        if (error.kind !== "unknown_account") throw error;
        return { balance: 0, next_seq: 0, lamport: 0 };
      });
      if (Number(next_seq) < journal.next) throw new SmtError("behind", "this replica has not applied the wallet's last payment yet", true);
      return { balance: BigInt(balance), seq: Number(next_seq), lamport: BigInt(lamport) };
    });
  }

  async #pay(payee: Address, amount: bigint, memo: Uint8Array): Promise<Payment> {
    const { network, address_prefix } = await this.#connection.network();
    const terms = concatBytes(addressBytes(payee, address_prefix), little(8, amount), little(4, memo.length), memo);
    const [journal, name] = [await this.#load(), bytesToHex(terms)];
    if (!journal.open[name]) {
      for (const [other, [seq]] of Object.entries(journal.open)) if (seq >= journal.next) await this.#settle(journal, other);
      const { balance, seq, lamport } = await this.#account(journal);
      const fee = await this.fee();
      if (balance < amount + fee) {
        throw new SmtError("insufficient_funds", `the account has ${balance}, the payment needs ${amount} and a fee of ${fee}`);
      }
      const record = concatBytes(little(4, network), this.#key.publicKey, little(8, seq), terms, little(8, lamport));
      journal.open[name] = [seq, bytesToHex(await signRecord(this.#key, "smt 2026-11-20 payment", record))];
      this.#store.setItem(await this.#place(), JSON.stringify(journal));
    }
    const fate = await this.#settle(journal, name);
    delete journal.open[name];
    this.#store.setItem(await this.#place(), JSON.stringify(journal));
    if (fate instanceof SmtError) throw fate;
    return fate;
  }

  /** Returns the payment, or the error that ends it. Throws errors that leave it open. */
  async #settle(journal: Journal, name: string): Promise<Payment | SmtError> {
    const [seq, bytes] = journal.open[name]!;
    const fate = await this.reach({ bytes } as Payment, "final", 30_000).catch((error: SmtError) => {
      if (error.retryable || ![...PASSED, ...MALFORMED].includes(error.kind)) throw error;
      return error;
    });
    if (fate instanceof SmtError && MALFORMED.includes(fate.kind)) delete journal.open[name];
    else journal.next = Math.max(journal.next, seq + 1);
    return fate;
  }

  async #place(): Promise<string> {
    return `smt wallet ${(await this.#connection.network()).network} ${await this.address()}`;
  }

  async #load(): Promise<Journal> {
    return JSON.parse(this.#store.getItem(await this.#place()) ?? '{"next": 0, "open": {}}');
  }
}
