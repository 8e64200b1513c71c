// One payer's payments in a journal, as a log that only grows.
//
// | name | text |
// | --- | --- |
// | `payment-N` | the signed payment, its idempotency key, and the numbers of the earlier entries that were open then |
// | `key-HASH` | the number of the entry with this idempotency key; stored before the next entry. If that is void, the next is in `key-HASH-1`, and so on |
// | `outcome-N` | its verified receipt, or `void` if a seq proof shows that something else took its seq |
// | `reply-N` | if it is to an object: the verified history receipt of the reply |
// | `reported-N` | which function has given the outcome to its caller |
// | `searched` | what searches for idempotency keys have proven about the account's seqs; the only text that is replaced |
//
// Entries are numbered from 0 without gaps, and their seqs ascend. A writer reads the last entry, decides, and adds the next one if that
// is absent. So it has seen every earlier seq and key, whether or not it has a lock. Entries named by seq would not give that: two
// processes with different account proofs could store one key at two seqs. Locks only spare work and tell who is alive.
//
// A payment that another device has made with a key is outside this order: it has the number −1 − seq, and only its key leads to it.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { readPayment, type SignedPayment } from "./payment.js";
import { bytesOf, need, Reader, verifying } from "./reader.js";
import type { Release, Shelf } from "./shelf.js";
import { sleep } from "./wait.js";

export const VOID = "void";
export type Reporter = "pay" | "finishPayments";

export interface Entry {
  number: number;
  payment: SignedPayment;
  key?: string;
  /** Numbers of the earlier entries that were not reported when this one was added. */
  open: number[];
}

const LOCK_PAUSE_MS = 10;

const keyName = (key: string) => `key-${bytesToHex(blake3(utf8ToBytes(key)))}`;

export class PaymentLog {
  readonly #shelf: Shelf;
  /** So many entries are known to exist. */
  #count = 0;

  constructor(shelf: Shelf) {
    this.#shelf = shelf;
  }

  /** The last entry. Cost: two reads; after n entries by others, 2 log n more. */
  async last(): Promise<Entry | undefined> {
    const reaches = async (count: number) => (await this.#shelf.get(`payment-${count - 1}`)) !== undefined;
    // A browser's user can clear the journal under an open page.
    let count = this.#count > 0 && (await reaches(this.#count)) ? this.#count : 0;
    let step = 1;
    for (; await reaches(count + step); step *= 2) count += step;
    for (step /= 2; step >= 1; step /= 2) if (await reaches(count + step)) count += step;
    this.#count = count;
    return count === 0 ? undefined : this.#entry(count - 1);
  }

  /** The entry with this idempotency key that is not void, among those up to `last`. */
  async withKey(key: string, last: Entry | undefined): Promise<Entry | undefined> {
    if (last?.key === key && (await this.outcome(last)) !== VOID) return last;
    const { number } = await this.#placeOf(key);
    return number === undefined ? undefined : this.#entry(number);
  }

  /** The entry with this seq, among those up to `last`. Cost: one read if no seq between the two was used elsewhere, otherwise log n. */
  async withSeq(seq: bigint, last: Entry | undefined): Promise<Entry | undefined> {
    if (!last || last.payment.seq <= seq) return last?.payment.seq === seq ? last : undefined;
    let [low, high] = [Math.max(0, last.number - Number(last.payment.seq - seq)), last.number];
    for (let number = low; low < high; number = Math.floor((low + high) / 2)) {
      const entry = await this.#entry(number);
      if (entry.payment.seq === seq) return entry;
      if (entry.payment.seq < seq) low = number + 1;
      else high = number;
    }
    return undefined;
  }

  /** Stores a payment that another device has made with this key, and its verified receipt. */
  async adopt(payment: SignedPayment, key: string, receipt: string): Promise<Entry> {
    const entry = { number: -1 - Number(payment.seq), payment, key, open: [] };
    await this.#add(entry);
    await this.conclude(entry, receipt);
    await this.#shelf.add((await this.#placeOf(key)).name, String(entry.number));
    return entry;
  }

  searched(): Promise<string | undefined> {
    return this.#shelf.get("searched");
  }

  /** Any writer's text is true, and losing it only costs a longer search. */
  async keepSearched(text: string): Promise<void> {
    await this.#shelf.remove("searched");
    await this.#shelf.add("searched", text);
  }

  /** The entries up to `last` whose outcome no caller has received, by seq. */
  async open(last: Entry | undefined): Promise<Entry[]> {
    const open = [];
    for (const number of last ? [...last.open, last.number] : []) {
      if (!(await this.reporter({ number }))) open.push(await this.#entry(number));
    }
    return open;
  }

  /** Stores the entry after `last` durably. Returns `false` if another writer has been faster. */
  async append(last: Entry | undefined, entry: Entry): Promise<boolean> {
    if (last?.key !== undefined) await this.#shelf.add((await this.#placeOf(last.key, last.number)).name, String(last.number));
    else if (last) await this.sync();
    return this.#add(entry);
  }

  /** To be called before an entry of another writer leaves the process. */
  sync(): Promise<void> {
    return this.#shelf.sync();
  }

  /** A receipt in hex, `VOID`, or nothing yet. */
  outcome({ number }: Pick<Entry, "number">): Promise<string | undefined> {
    return this.#shelf.get(`outcome-${number}`);
  }

  /** Stores an outcome that the caller has verified. */
  async conclude({ number }: Entry, outcome: string): Promise<void> {
    await this.#shelf.add(`outcome-${number}`, outcome);
  }

  /** The history receipt of the object's reply in hex, or nothing yet. */
  reply({ number }: Entry): Promise<string | undefined> {
    return this.#shelf.get(`reply-${number}`);
  }

  /** Stores a reply that the caller has verified, because nodes delete it after a while. */
  async keepReply({ number }: Entry, receipt: string): Promise<void> {
    await this.#shelf.add(`reply-${number}`, receipt);
  }

  async reporter({ number }: Pick<Entry, "number">): Promise<Reporter | undefined> {
    return (await this.#shelf.get(`reported-${number}`)) as Reporter | undefined;
  }

  /** Notes that a caller gets the outcome. Only the first one gets `true`. */
  async report(entry: Entry, by: Reporter): Promise<boolean> {
    return !(await this.reporter(entry)) && this.#shelf.add(`reported-${entry.number}`, by);
  }

  /** Makes the caller the one that will report an entry, unless a living one is or somebody has. Claim only during a turn. */
  async claim({ number }: Pick<Entry, "number">): Promise<Release | undefined> {
    const release = await this.#shelf.tryLock(`sending-${number}`);
    let isOpen = false;
    try {
      isOpen = !(await this.reporter({ number }));
      return isOpen ? release : undefined;
    } finally {
      if (!isOpen) await release?.();
    }
  }

  /** Runs `work` while no other caller has its turn. `until` waits for a pause, and throws if the caller gives up. */
  async inTurn<T>(until: (pause: Promise<void>) => Promise<void>, work: () => Promise<T>): Promise<T> {
    for (;;) {
      const release = await this.#shelf.tryLock("turn");
      if (release) return work().finally(release);
      await until(sleep(LOCK_PAUSE_MS * (0.5 + Math.random())));
    }
  }

  #add({ number, payment, key, open }: Entry): Promise<boolean> {
    return this.#shelf.add(`payment-${number}`, JSON.stringify({ payment: bytesToHex(payment.bytes), id: bytesToHex(payment.id), key, open }));
  }

  /** The first name of an idempotency key that is absent, has the number `own`, or has an entry that is not void. */
  async #placeOf(key: string, own?: number): Promise<{ name: string; number?: number }> {
    for (let voids = 0; ; voids++) {
      const name = voids === 0 ? keyName(key) : `${keyName(key)}-${voids}`;
      const text = await this.#shelf.get(name);
      if (text === undefined) return { name };
      const number = Number(text);
      if (number === own || (await this.outcome({ number })) !== VOID) return { name, number };
    }
  }

  async #entry(number: number): Promise<Entry> {
    const text = await this.#shelf.get(`payment-${number}`);
    return verifying("store", `entry ${number} of the journal is damaged`, () => {
      need(text !== undefined, "it is missing");
      const { payment: hex, id, key, open } = JSON.parse(text);
      const payment = readPayment(new Reader(bytesOf(hex)));
      need(bytesToHex(payment.id) === id && open.every(Number.isInteger), "it has changed since it was stored");
      return { number, payment, key, open };
    });
  }
}
