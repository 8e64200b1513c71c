// The client of Kiosk, made by `smt-node object client`. Do not edit.
import { type Address, type Answer, type CallOptions, type Connection, type CreateOptions, type ObjectEvent, type PayingOptions, Presence, SharedObject, type Signer, type Stream, t, type WaitOptions } from "smt-client";

export interface Message {
  author: string;
  text: string;
  time: bigint;
}
const Message = () => t.record<Message>({ author: t.string, text: t.string, time: t.u64 });

export interface Job {
  id: bigint;
  name: string;
  owner: Address;
  due: bigint | null;
}
const Job = () => t.record<Job>({ id: t.u64, name: t.string, owner: t.address, due: t.option(t.u64) });

export interface PageOfJob {
  items: Array<Job>;
  next: Uint8Array | null;
}
const PageOfJob = () => t.record<PageOfJob>({ items: t.list(Job()), next: t.option(t.bytes) });

export interface PageRange {
  after: Uint8Array | null;
  until: Uint8Array | null;
  limit: number;
}
const PageRange = () => t.record<PageRange>({ after: t.option(t.bytes), until: t.option(t.bytes), limit: t.u32 });

export type Stage =
  | { tag: "Open" }
  | { tag: "Shipping" }
  | { tag: "Shipped", value: number }
  | { tag: "unknown" };
const Stage = () => t.variants<Stage>(["Open", []], ["Shipping", []], ["Shipped", [t.i32]]);

export class Kiosk extends SharedObject {
  readonly online: Presence<string> = new Presence(this, t.string);

  /** Creates an object of a published program, owned by the signer. */
  static async create(connection: Connection, program: string, signer: Signer, title: string, options?: CreateOptions): Promise<Kiosk> {
    return new Kiosk(connection, await connection.createWith(program, signer, t.tuple(t.string), [title], options), signer);
  }

  total(options?: WaitOptions): Answer<number> {
    return this.ask(1, t.tuple(), [], t.i32, options);
  }

  add(by: number, options?: CallOptions): Promise<number> {
    return this.change(2, t.tuple(t.i32), [by], t.i32, options);
  }

  motto(options?: WaitOptions): Answer<string | null> {
    return this.ask(3, t.tuple(), [], t.option(t.string), options);
  }

  setName(name: string, options?: CallOptions): Promise<void> {
    return this.change(4, t.tuple(t.string), [name], t.unit, options);
  }

  myName(options?: WaitOptions): Answer<string | null> {
    return this.ask(5, t.tuple(), [], t.option(t.string), options);
  }

  /** Returns the message's number. */
  post(text: string, options?: CallOptions): Promise<number> {
    return this.change(6, t.tuple(t.string), [text], t.u32, options);
  }

  /** The newest messages, oldest first. */
  latest(count: number, options?: WaitOptions): Answer<Array<Message>> {
    return this.ask(7, t.tuple(t.u32), [count], t.list(Message()), options);
  }

  plan(name: string, due: bigint | null, options?: CallOptions): Promise<bigint> {
    return this.change(8, t.tuple(t.string, t.option(t.u64)), [name, due], t.u64, options);
  }

  jobs(range: PageRange, options?: WaitOptions): Answer<PageOfJob> {
    return this.ask(9, t.tuple(PageRange()), [range], PageOfJob(), options);
  }

  myJobs(range: PageRange, options?: WaitOptions): Answer<PageOfJob> {
    return this.ask(10, t.tuple(PageRange()), [range], PageOfJob(), options);
  }

  /** Takes the time off the jobs that are due, and returns their names. */
  work(options?: CallOptions): Promise<Array<string>> {
    return this.change(11, t.tuple(), [], t.list(t.string), options);
  }

  jobNamed(name: string, options?: WaitOptions): Answer<bigint | null> {
    return this.ask(12, t.tuple(t.string), [name], t.option(t.u64), options);
  }

  /** Sells an item for a hundred times its number. */
  buy(item: bigint, options?: PayingOptions): Promise<bigint> {
    return this.changePaying(13, t.tuple(t.u64), [item], t.u64, options);
  }

  /** The sum of the payments with this memo. */
  tips(memo: string, options?: WaitOptions): Answer<bigint> {
    return this.ask(15, t.tuple(t.string), [memo], t.u64, options);
  }

  payAt(time: bigint, payee: Address, amount: bigint, options?: CallOptions): Promise<void> {
    return this.change(16, t.tuple(t.u64, t.address, t.u64), [time, payee, amount], t.unit, options);
  }

  payOut(payee: Address, amount: bigint, options?: CallOptions): Promise<void> {
    return this.change(17, t.tuple(t.address, t.u64), [payee, amount], t.unit, options);
  }

  /** Adds one to the total of another kiosk, in any shard. */
  ship(carrier: Address, order: bigint, options?: CallOptions): Promise<void> {
    return this.change(18, t.tuple(t.address, t.u64), [carrier, order], t.unit, options);
  }

  stage(order: bigint, options?: WaitOptions): Answer<Stage | null> {
    return this.ask(20, t.tuple(t.u64), [order], t.option(Stage()), options);
  }

  /** Opens a branch, and returns its address and its total after one call. */
  openBranch(title: string, options?: CallOptions): Promise<[Address, number]> {
    return this.change(21, t.tuple(t.string), [title], t.tuple(t.address, t.i32), options);
  }

  shut(options?: CallOptions): Promise<void> {
    return this.change(22, t.tuple(), [], t.unit, options);
  }

  admit(user: Address, options?: CallOptions): Promise<void> {
    return this.change(23, t.tuple(t.address), [user], t.unit, options);
  }

  roll(options?: CallOptions): Promise<number> {
    return this.change(24, t.tuple(), [], t.u32, { ownGas: true, ...options });
  }

  statuses(options?: WaitOptions): Answer<Array<string>> {
    return this.ask(25, t.tuple(), [], t.list(t.string), options);
  }

  /** Somebody has posted this message. */
  onPosted(from?: bigint): Stream<ObjectEvent<Message>> {
    return this.events("posted", Message(), from);
  }
}
// Source: Kiosk at smtdev197mgpldy4ugdyqtscxzxrvktktgyjlcztdgw7t073ul8h8jdx3xs9xawpt
