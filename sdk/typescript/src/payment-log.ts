// Stores one payer's signed payments in the wallet's journal, as an append-only log. Several
// processes or browser tabs can share the log. It lives in a `Shelf`, a key-value store that can
// atomically add a text under a name that is still free.
//
// Terms in this file:
//
// - A *run* is a group of payments with consecutive seqs that were signed together.
// - An *entry* is one payment in a run, and its *place* is its index there.
// - A *key* is an idempotency key.
// - An entry's *outcome* is its verified receipt, or `void` if a proof shows that its seq was
//   consumed without it.
// - An entry is *open* until its outcome is *reported*, which means returned to the application.
//
// | name | text |
// | --- | --- |
// | `payment-N` | run N: its payments and keys, and the numbers of earlier runs still open then |
// | `key-HASH` | the number of the run that has this key; stored before the next run is added |
// | `outcome-N` | the outcomes of run N |
// | `reported-N` | which method of the wallet has reported those outcomes |
// | `reply-N`, `reply-N-PLACE` | for a payment to an object, the history receipt of the reply |
// | `searched` | the cache of `search.ts`, which is the only text that is ever replaced |
//
// More information goes under further names, because texts do not change. If a key's payment is
// void, the key's next payment is indexed under `key-HASH-1`, and so on. For a run of several
// payments, `outcome-N` and `reported-N` hold lists of `[place, text]`, which continue in further
// *pages*: `outcome-N-1`, and so on.
//
// Safety does not depend on locks. Runs are numbered from 0 without gaps, and their seqs ascend. A
// writer reads the last run, decides what to sign, and adds its run under the next number. That
// fails if another writer was faster, so a successful writer has seen every earlier seq and key.
// Naming runs by seq would not ensure this: two processes that disagree about the next seq could
// store one key at two seqs. Locks only avoid wasted work, and show whether a sender is alive.
//
// The log also records payments that another device has made with a key. Their runs have negative
// numbers, so they are outside the order above, and can be found only by key.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { readPayment, type SignedPayment } from "./payment.js";
import { bytesOf, need, Reader, verifying } from "./reader.js";
import type { Release, Shelf } from "./shelf.js";
import { sleep } from "./wait.js";

export const VOID = "void";
/** The method of `Wallet` that has returned an outcome to the application. */
export type Reporter = "pay" | "finishPayments";

/** A signed payment and its idempotency key. */
export interface Keyed {
  payment: SignedPayment;
  key?: string;
}

/** A payment in the log. */
export interface Entry extends Keyed {
  /** The number of the entry's run. */
  number: number;
  /** The entry's index in the run. */
  place: number;
  /** The number of entries in the run. */
  count: number;
}

/** Payments that are stored together in one record. */
export interface Run {
  number: number;
  /** The payments, of which there is at least one. */
  entries: Entry[];
  /** The numbers of the earlier runs that had open entries when this run was added. */
  open: number[];
}

/** The `key-…` name under which a key is or would be indexed, and the entry that it leads to. */
interface KeyRecord {
  name: string;
  isFree?: boolean;
  entry?: Entry;
}

/** A *note* is a fact that is written once for each entry: its outcome, or its `Reporter`. */
type Note = "outcome" | "reported";

const LOCK_PAUSE_MS = 10;

const keyName = (key: string) => `key-${bytesToHex(blake3(utf8ToBytes(key)))}`;

const numbered = (name: string, number: number) => (number === 0 ? name : `${name}-${number}`);

/** Builds a run in memory from its payments. */
export const runOf = (number: number, payments: Keyed[], open: number[]): Run => ({
  number,
  entries: payments.map(({ payment, key }, place) => ({
    payment,
    key,
    number,
    place,
    count: payments.length,
  })),
  open,
});

/** Groups entries by their run. */
function byRun(entries: Iterable<Entry>): Iterable<Entry[]> {
  const groups = new Map<number, Entry[]>();
  for (const entry of entries)
    (groups.get(entry.number) ?? groups.set(entry.number, []).get(entry.number)!).push(entry);
  return groups.values();
}

/** The log of one payer on one network. */
export class PaymentLog {
  readonly #shelf: Shelf;
  /** A cache of the run that was last read or written, because parsing a long run is slow. */
  #parsed?: { text: string; run: Run };
  /** The number of runs that are known to exist. */
  #count = 0;

  constructor(shelf: Shelf) {
    this.#shelf = shelf;
  }

  /**
   * Returns the last run, which it finds by exponential search from the last known count. The
   * search takes two reads, and about 2 log n more if n runs have been added since.
   */
  async last(): Promise<Run | undefined> {
    const reaches = async (count: number) =>
      (await this.#shelf.get(`payment-${count - 1}`)) !== undefined;
    // Check the known count too, because a user can clear the browser's data while a page is open.
    let count = this.#count > 0 && (await reaches(this.#count)) ? this.#count : 0;
    let step = 1;
    for (; await reaches(count + step); step *= 2) count += step;
    for (step /= 2; step >= 1; step /= 2) if (await reaches(count + step)) count += step;
    this.#count = count;
    return count === 0 ? undefined : this.#readRun(count - 1);
  }

  /**
   * Returns the entries that have these keys and are not void. `last` is the log's last run, which
   * is searched directly because its keys are not indexed yet.
   */
  async withKeys(keys: string[], last: Run | undefined): Promise<Entry[]> {
    const wanted = new Set(keys);
    const newest = last?.entries.filter(({ key }) => wanted.has(key!)) ?? [];
    const outcomes = await this.outcomes(newest);
    const found = newest.filter((entry) => outcomes.get(entry) !== VOID);
    for (const { key } of found) wanted.delete(key!);
    return [...found, ...(await this.#lookUpKeys(wanted)).flatMap(({ entry }) => entry ?? [])];
  }

  /**
   * Returns the last run that begins at `seq` or below, among the runs up to `last`. The binary
   * search tries the run before `last` first, so finding that run takes only one read.
   */
  async runAt(seq: bigint, last: Run | undefined): Promise<Run | undefined> {
    const reaches = (run: Run) => run.entries[0]!.payment.seq <= seq;
    if (!last || reaches(last)) return last;
    let [low, high, found] = [0, last.number, undefined as Run | undefined];
    for (let number = high - 1; low < high; number = Math.floor((low + high) / 2)) {
      const run = await this.#readRun(number);
      if (reaches(run)) [found, low] = [run, number + 1];
      else high = number;
    }
    return found;
  }

  /** Returns the entry with this seq, if the log has one. */
  async at(seq: bigint): Promise<Entry | undefined> {
    return (await this.runAt(seq, await this.last()))?.entries.find(
      ({ payment }) => payment.seq === seq,
    );
  }

  /** Returns whether the log has a receipt for a payment with this seq. */
  async isPaid(seq: bigint): Promise<boolean> {
    const entry = await this.at(seq);
    return entry !== undefined && ((await this.outcomes([entry])).get(entry) ?? VOID) !== VOID;
  }

  /**
   * Returns the entries of the last run that come after its last entry with an outcome. Seqs are
   * consumed in order, so only these entries can have seqs that are still unused.
   */
  async unsettled(last: Run | undefined): Promise<Entry[]> {
    const [entries, outcomes] = [last?.entries ?? [], await this.outcomes(last?.entries ?? [])];
    return entries.slice(entries.findLastIndex((entry) => outcomes.has(entry)) + 1);
  }

  /**
   * Stores payments that other devices have made, with their keys and verified receipts, as a run
   * with an unused negative number. Returns its entries.
   */
  async adopt(found: (Keyed & { receipt: string })[]): Promise<Entry[]> {
    let run = runOf(-1 - Number(found[0]!.payment.seq), found, []);
    while (!(await this.#addRun(run))) run = runOf(run.number - 1, found, []);
    await this.storeOutcomes(
      new Map(run.entries.map((entry) => [entry, found[entry.place]!.receipt])),
    );
    await this.#indexKeys(run);
    return run.entries;
  }

  /** Returns the cached results of earlier searches for other devices' payments. */
  searched(): Promise<string | undefined> {
    return this.#shelf.get("searched");
  }

  /**
   * Replaces the cached search results. This need not be atomic: every writer stores only proven
   * facts, and losing them only makes the next search longer.
   */
  async storeSearched(text: string): Promise<void> {
    await this.#shelf.remove("searched");
    await this.#shelf.add("searched", text);
  }

  /** Returns the open entries of the runs up to `last`, ordered by seq. */
  async open(last: Run | undefined): Promise<Entry[]> {
    const entries = [];
    for (const number of last?.open ?? []) entries.push(...(await this.#readRun(number)).entries);
    entries.push(...(last?.entries ?? []));
    const reported = await this.#readNotes("reported", entries);
    return entries.filter((entry) => !reported.has(entry));
  }

  /**
   * Indexes the keys of `last`, and then durably stores `run` as the next run. Returns false if
   * another writer has added a run first.
   */
  async append(last: Run | undefined, run: Run): Promise<boolean> {
    if (last) await this.#indexKeys(last);
    return this.#addRun(run);
  }

  /**
   * Makes everything that was read durable. Call it before sending a payment that another writer
   * has stored, because that writer might have died before syncing.
   */
  sync(): Promise<void> {
    return this.#shelf.sync();
  }

  /** Returns the stored outcome of each entry that has one: a receipt in hex, or `VOID`. */
  outcomes(entries: Entry[]): Promise<Map<Entry, string>> {
    return this.#readNotes("outcome", entries);
  }

  /** Stores outcomes that the caller has verified. */
  async storeOutcomes(outcomes: Map<Entry, string>): Promise<void> {
    await this.#writeNotes("outcome", outcomes);
  }

  /** Returns the history receipt (in hex) of the object's reply to a payment, if it is stored. */
  reply({ number, place }: Entry): Promise<string | undefined> {
    return this.#shelf.get(numbered(`reply-${number}`, place));
  }

  /** Stores a reply that the caller has verified, because nodes delete it after a while. */
  async storeReply({ number, place }: Entry, receipt: string): Promise<void> {
    await this.#shelf.add(numbered(`reply-${number}`, place), receipt);
  }

  /** Returns which method has reported an entry, or undefined if the entry is open. */
  async reporter(entry: Entry): Promise<Reporter | undefined> {
    return (await this.#readNotes("reported", [entry])).get(entry) as Reporter | undefined;
  }

  /** Marks entries as reported. Returns the entries that had not been reported before. */
  report(entries: Entry[], by: Reporter): Promise<Set<Entry>> {
    return this.#writeNotes("reported", new Map(entries.map((entry) => [entry, by])));
  }

  /**
   * Locks an entry without a key, so that only the caller sends and reports it. Returns a function
   * that releases the lock. Returns undefined if another caller holds the lock, or if the entry is
   * already reported. Call this only inside `inTurn`.
   */
  async claim(entry: Entry): Promise<Release | undefined> {
    const release = await this.#shelf.tryLock(`sending-${entry.number}`);
    let isOpen = false;
    try {
      isOpen = !(await this.reporter(entry));
      return isOpen ? release : undefined;
    } finally {
      if (!isOpen) await release?.();
    }
  }

  /**
   * Runs `work` while holding the lock on the whole log, for which it polls. `until` waits for the
   * pause between two attempts, and throws if the caller gives up.
   */
  async inTurn<T>(
    until: (pause: Promise<void>) => Promise<void>,
    work: () => Promise<T>,
  ): Promise<T> {
    for (;;) {
      const release = await this.#shelf.tryLock("turn");
      if (release) return work().finally(release);
      await until(sleep(LOCK_PAUSE_MS * (0.5 + Math.random())));
    }
  }

  /** Stores a run as JSON under its number. Returns false if that number is taken. */
  async #addRun(run: Run): Promise<boolean> {
    const payments = run.entries.map(({ payment, key }) => ({
      payment: bytesToHex(payment.bytes),
      id: bytesToHex(payment.id),
      key,
    }));
    const text = JSON.stringify({
      ...(payments.length === 1 ? payments[0] : { payments }),
      open: run.open,
    });
    this.#parsed = { text, run };
    return this.#shelf.add(`payment-${run.number}`, text);
  }

  /**
   * Reads a run, and checks each payment against its stored id. Throws `store` if the run is
   * missing or damaged.
   */
  async #readRun(number: number): Promise<Run> {
    const text = await this.#shelf.get(`payment-${number}`);
    if (this.#parsed?.run.number === number && this.#parsed.text === text) return this.#parsed.run;
    return verifying("store", `entry ${number} of the journal is damaged`, () => {
      need(text !== undefined, "it is missing");
      const { open, payments, ...only } = JSON.parse(text);
      const read = ({ payment: hex, id, key }: { payment: string; id: string; key?: string }) => {
        const payment = readPayment(new Reader(bytesOf(hex)));
        need(bytesToHex(payment.id) === id, "it has changed since it was stored");
        return { payment, key };
      };
      const run = runOf(number, (payments ?? [only]).map(read), open);
      need(
        run.entries.length > 0 && open.every(Number.isInteger),
        "it has changed since it was stored",
      );
      this.#parsed = { text, run };
      return run;
    });
  }

  /** Adds the missing `key-…` records that point to a run, and makes sure the run is durable. */
  async #indexKeys({ number, entries }: Run): Promise<void> {
    const places = await this.#lookUpKeys(
      entries.flatMap(({ key }) => key ?? []),
      number,
    );
    const names = places.filter(({ isFree }) => isFree).map(({ name }) => name);
    await (names.length > 0 ? this.#shelf.addAll(names, String(number)) : this.sync());
  }

  /**
   * Looks up each key under `key-HASH`, `key-HASH-1` and so on, skipping void payments. Returns for
   * each key the first name that is free, points to the run with the number `own`, or leads to an
   * entry that is not void.
   */
  async #lookUpKeys(keys: Iterable<string>, own?: number): Promise<KeyRecord[]> {
    const runs = new Map<number, Map<string | undefined, Entry | undefined>>();
    const found: KeyRecord[] = [];
    for (const key of keys) {
      for (let [first, voids] = [keyName(key), 0]; ; voids++) {
        const name = numbered(first, voids);
        const text = await this.#shelf.get(name);
        const number = Number(text);
        if (text === undefined || number === own) {
          found.push({ name, isFree: text === undefined });
          break;
        }
        const run = runs.get(number) ?? runs.set(number, await this.#byKey(number)).get(number)!;
        verifying("store", `entry ${number} of the journal is damaged`, () =>
          need(run.has(key), "it lacks an idempotency key"),
        );
        if (!run.get(key)) continue;
        found.push({ name, entry: run.get(key) });
        break;
      }
    }
    return found;
  }

  /** Returns the entries of a run by their keys. The key of a void entry maps to undefined. */
  async #byKey(number: number): Promise<Map<string | undefined, Entry | undefined>> {
    const { entries } = await this.#readRun(number);
    const outcomes = await this.outcomes(entries);
    return new Map(
      entries.map((entry) => [entry.key, outcomes.get(entry) === VOID ? undefined : entry]),
    );
  }

  /** Returns the note of this kind for each entry that has one. */
  async #readNotes(note: Note, entries: Entry[]): Promise<Map<Entry, string>> {
    const found = new Map<Entry, string>();
    for (const group of byRun(entries)) {
      const { texts } = await this.#readPages(note, group[0]!);
      for (const entry of group)
        if (texts.has(entry.place)) found.set(entry, texts.get(entry.place)!);
    }
    return found;
  }

  /**
   * Stores the notes of the entries that have no note of this kind yet, and returns those entries.
   * Each run gets one new page. If another writer adds that page first, this reads it and retries.
   */
  async #writeNotes(note: Note, notes: Map<Entry, string>): Promise<Set<Entry>> {
    const written = new Set<Entry>();
    for (let group of byRun(notes.keys())) {
      for (let isStored = false; !isStored;) {
        const { texts, next } = await this.#readPages(note, group[0]!);
        group = group.filter(({ place }) => !texts.has(place));
        if (group.length === 0) break;
        const page =
          group[0]!.count === 1
            ? notes.get(group[0]!)!
            : JSON.stringify(group.map((entry) => [entry.place, notes.get(entry)]));
        isStored = await this.#shelf.add(next, page);
      }
      for (const entry of group) written.add(entry);
    }
    return written;
  }

  /**
   * Reads all notes of one kind for an entry's run. Returns them by place, together with the name
   * for the next page.
   */
  async #readPages(
    note: Note,
    { number, count }: Entry,
  ): Promise<{ texts: Map<number, string>; next: string }> {
    const texts = new Map<number, string>();
    for (let page = 0; ; page++) {
      const next = numbered(`${note}-${number}`, page);
      const text = texts.size < count ? await this.#shelf.get(next) : undefined;
      if (text === undefined) return { texts, next };
      const parse = () => new Map<number, string>(count === 1 ? [[0, text]] : JSON.parse(text));
      for (const [place, noteText] of verifying(
        "store",
        `${next} of the journal is damaged`,
        parse,
      ))
        texts.set(place, noteText);
    }
  }
}
