// One payer's payments in a journal, as a log that only grows. Its records are *runs*: payments with consecutive seqs that were signed together.
//
// | name | text |
// | --- | --- |
// | `payment-N` | the signed payments with their idempotency keys, and the numbers of the earlier runs that were open then |
// | `key-HASH` | the number of the run with this idempotency key; stored before the next run. If that payment is void, the next is in `key-HASH-1`, and so on |
// | `outcome-N` | a payment's verified receipt, or `void` if a seq proof shows that something else took its seq |
// | `reported-N` | which function has given the outcome to its caller |
// | `reply-N`, `reply-N-PLACE` | if a payment is to an object: the verified history receipt of the reply |
// | `searched` | what searches for idempotency keys have proven about the account's seqs; the only text that is replaced |
//
// For a run of several, `outcome-N` and `reported-N` list places in the run with such texts, and continue in `outcome-N-1` and so on.
//
// Runs are numbered from 0 without gaps, and their seqs ascend. A writer reads the last run, decides, and adds the next one if that
// is absent. So it has seen every earlier seq and key, whether or not it has a lock. Runs named by seq would not give that: two
// processes with different account proofs could store one key at two seqs. Locks only spare work and tell who is alive.
//
// Payments that another device has made with a key are outside this order: their run has a negative number, and only their keys lead to it.
import { blake3 } from "@noble/hashes/blake3.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { readPayment, type SignedPayment } from "./payment.js";
import { bytesOf, need, Reader, verifying } from "./reader.js";
import type { Release, Shelf } from "./shelf.js";
import { sleep } from "./wait.js";

export const VOID = "void";
export type Reporter = "pay" | "finishPayments";

/** A signed payment and its idempotency key. */
export interface Keyed {
  payment: SignedPayment;
  key?: string;
}

export interface Entry extends Keyed {
  /** The number of its run, its place there, and the length of that run. */
  number: number;
  place: number;
  count: number;
}

export interface Run {
  number: number;
  /** At least one. */
  entries: Entry[];
  /** Numbers of the earlier runs that were not reported in full when this one was added. */
  open: number[];
}

/** Where an idempotency key is or would be stored. */
interface Place {
  name: string;
  isFree?: boolean;
  entry?: Entry;
}

/** What is noted once about each entry. */
type Note = "outcome" | "reported";

const LOCK_PAUSE_MS = 10;

const keyName = (key: string) => `key-${bytesToHex(blake3(utf8ToBytes(key)))}`;

const numbered = (name: string, number: number) => (number === 0 ? name : `${name}-${number}`);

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

/** The entries of each run. */
function byRun(entries: Iterable<Entry>): Iterable<Entry[]> {
  const groups = new Map<number, Entry[]>();
  for (const entry of entries)
    (groups.get(entry.number) ?? groups.set(entry.number, []).get(entry.number)!).push(entry);
  return groups.values();
}

export class PaymentLog {
  readonly #shelf: Shelf;
  /** The run that was read or written last, because parsing a long one takes time. */
  #parsed?: { text: string; run: Run };
  /** So many runs are known to exist. */
  #count = 0;

  constructor(shelf: Shelf) {
    this.#shelf = shelf;
  }

  /** The last run. Cost: two reads; after n runs by others, 2 log n more. */
  async last(): Promise<Run | undefined> {
    const reaches = async (count: number) =>
      (await this.#shelf.get(`payment-${count - 1}`)) !== undefined;
    // A browser's user can clear the journal under an open page.
    let count = this.#count > 0 && (await reaches(this.#count)) ? this.#count : 0;
    let step = 1;
    for (; await reaches(count + step); step *= 2) count += step;
    for (step /= 2; step >= 1; step /= 2) if (await reaches(count + step)) count += step;
    this.#count = count;
    return count === 0 ? undefined : this.#run(count - 1);
  }

  /** The entries with these idempotency keys that are not void, among the runs up to `last`. */
  async withKeys(keys: string[], last: Run | undefined): Promise<Entry[]> {
    const wanted = new Set(keys);
    const newest = last?.entries.filter(({ key }) => wanted.has(key!)) ?? [];
    const outcomes = await this.outcomes(newest);
    const found = newest.filter((entry) => outcomes.get(entry) !== VOID);
    for (const { key } of found) wanted.delete(key!);
    return [...found, ...(await this.#placesOf(wanted)).flatMap(({ entry }) => entry ?? [])];
  }

  /** The last run that begins at this seq or below, among those up to `last`. Cost: one read for the run before `last`, otherwise log n. */
  async runAt(seq: bigint, last: Run | undefined): Promise<Run | undefined> {
    const reaches = (run: Run) => run.entries[0]!.payment.seq <= seq;
    if (!last || reaches(last)) return last;
    let [low, high, found] = [0, last.number, undefined as Run | undefined];
    for (let number = high - 1; low < high; number = Math.floor((low + high) / 2)) {
      const run = await this.#run(number);
      if (reaches(run)) [found, low] = [run, number + 1];
      else high = number;
    }
    return found;
  }

  /** The entry with this seq. */
  async at(seq: bigint): Promise<Entry | undefined> {
    return (await this.runAt(seq, await this.last()))?.entries.find(
      ({ payment }) => payment.seq === seq,
    );
  }

  /** Whether the payment with this seq has a receipt. */
  async isPaid(seq: bigint): Promise<boolean> {
    const entry = await this.at(seq);
    return entry !== undefined && ((await this.outcomes([entry])).get(entry) ?? VOID) !== VOID;
  }

  /** The entries of the last run that follow the last one with an outcome. Only they can be waiting for their seqs. */
  async unsettled(last: Run | undefined): Promise<Entry[]> {
    const [entries, outcomes] = [last?.entries ?? [], await this.outcomes(last?.entries ?? [])];
    return entries.slice(entries.findLastIndex((entry) => outcomes.has(entry)) + 1);
  }

  /** Stores payments that other devices have made with their keys, and their verified receipts. */
  async adopt(found: (Keyed & { receipt: string })[]): Promise<Entry[]> {
    let run = runOf(-1 - Number(found[0]!.payment.seq), found, []);
    while (!(await this.#add(run))) run = runOf(run.number - 1, found, []);
    await this.conclude(new Map(run.entries.map((entry) => [entry, found[entry.place]!.receipt])));
    await this.#addKeys(run);
    return run.entries;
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
  async open(last: Run | undefined): Promise<Entry[]> {
    const entries = [];
    for (const number of last?.open ?? []) entries.push(...(await this.#run(number)).entries);
    entries.push(...(last?.entries ?? []));
    const reported = await this.#read("reported", entries);
    return entries.filter((entry) => !reported.has(entry));
  }

  /** Stores the run after `last` durably. Returns `false` if another writer has been faster. */
  async append(last: Run | undefined, run: Run): Promise<boolean> {
    if (last) await this.#addKeys(last);
    return this.#add(run);
  }

  /** To be called before an entry of another writer leaves the process. */
  sync(): Promise<void> {
    return this.#shelf.sync();
  }

  /** For the entries that have one: a receipt in hex, or `VOID`. */
  outcomes(entries: Entry[]): Promise<Map<Entry, string>> {
    return this.#read("outcome", entries);
  }

  /** Stores outcomes that the caller has verified. */
  async conclude(outcomes: Map<Entry, string>): Promise<void> {
    await this.#write("outcome", outcomes);
  }

  /** The history receipt of the object's reply in hex, or nothing yet. */
  reply({ number, place }: Entry): Promise<string | undefined> {
    return this.#shelf.get(numbered(`reply-${number}`, place));
  }

  /** Stores a reply that the caller has verified, because nodes delete it after a while. */
  async keepReply({ number, place }: Entry, receipt: string): Promise<void> {
    await this.#shelf.add(numbered(`reply-${number}`, place), receipt);
  }

  async reporter(entry: Entry): Promise<Reporter | undefined> {
    return (await this.#read("reported", [entry])).get(entry) as Reporter | undefined;
  }

  /** Notes that a caller gets the outcomes. Returns the entries for which it is the first. */
  report(entries: Entry[], by: Reporter): Promise<Set<Entry>> {
    return this.#write("reported", new Map(entries.map((entry) => [entry, by])));
  }

  /** Makes the caller the one that will report an entry without a key, unless a living one is or somebody has. Claim only during a turn. */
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

  /** Runs `work` while no other caller has its turn. `until` waits for a pause, and throws if the caller gives up. */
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

  async #add(run: Run): Promise<boolean> {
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

  async #run(number: number): Promise<Run> {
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

  /** Makes a run durable, and lets its idempotency keys lead to it. */
  async #addKeys({ number, entries }: Run): Promise<void> {
    const places = await this.#placesOf(
      entries.flatMap(({ key }) => key ?? []),
      number,
    );
    const names = places.filter(({ isFree }) => isFree).map(({ name }) => name);
    await (names.length > 0 ? this.#shelf.addAll(names, String(number)) : this.sync());
  }

  /** For each idempotency key its first name that is free, has the number `own`, or has an entry that is not void. */
  async #placesOf(keys: Iterable<string>, own?: number): Promise<Place[]> {
    const runs = new Map<number, Map<string | undefined, Entry | undefined>>();
    const found: Place[] = [];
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

  /** The entries of a run by their keys. The key of a void one has none. */
  async #byKey(number: number): Promise<Map<string | undefined, Entry | undefined>> {
    const { entries } = await this.#run(number);
    const outcomes = await this.outcomes(entries);
    return new Map(
      entries.map((entry) => [entry.key, outcomes.get(entry) === VOID ? undefined : entry]),
    );
  }

  /** The notes of those entries that have one. */
  async #read(note: Note, entries: Entry[]): Promise<Map<Entry, string>> {
    const found = new Map<Entry, string>();
    for (const group of byRun(entries)) {
      const { texts } = await this.#pages(note, group[0]!);
      for (const entry of group)
        if (texts.has(entry.place)) found.set(entry, texts.get(entry.place)!);
    }
    return found;
  }

  /** Stores the notes of those entries that have none, and returns these entries. */
  async #write(note: Note, notes: Map<Entry, string>): Promise<Set<Entry>> {
    const written = new Set<Entry>();
    for (let group of byRun(notes.keys())) {
      for (let isStored = false; !isStored;) {
        const { texts, next } = await this.#pages(note, group[0]!);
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

  /** The notes about an entry's run by their places, and the name of the page that would continue them. */
  async #pages(
    note: Note,
    { number, count }: Entry,
  ): Promise<{ texts: Map<number, string>; next: string }> {
    const texts = new Map<number, string>();
    for (let page = 0; ; page++) {
      const next = numbered(`${note}-${number}`, page);
      const text = texts.size < count ? await this.#shelf.get(next) : undefined;
      if (text === undefined) return { texts, next };
      const parse = () => new Map<number, string>(count === 1 ? [[0, text]] : JSON.parse(text));
      for (const [place, said] of verifying("store", `${next} of the journal is damaged`, parse))
        texts.set(place, said);
    }
  }
}
