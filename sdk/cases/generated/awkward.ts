// The client of Array_, made by `smt-node object client`. Do not edit.
import { type Address, type Answer, type CallOptions, type Connection, type CreateOptions, type ObjectEvent, type PayingOptions, Presence, SharedObject, type Signer, type Stream, t, type WaitOptions } from "./smt-client/index.js";

export interface CreateOptions_ {
}
const CreateOptions_ = () => t.record<CreateOptions_>({  });

export interface PayingOptions_ {
}
const PayingOptions_ = () => t.record<PayingOptions_>({  });

export interface Ok {
}
const Ok = () => t.record<Ok>({  });

export interface Vec {
  list: Array<number>;
}
const Vec = () => t.record<Vec>({ list: t.list(t.u8) });

export type AInjectedB = "Injected" | "Self" | "None" | "X" | "X_" | "X_5" | "unknown";
const AInjectedB = () => t.choice<AInjectedB>("Injected", "Self", "None", "X", "X_", "X_5");

export type Class = "unknown";
const Class = () => t.choice<Class>();

export interface None {
  mro: number;
  injected: number;
  type: number;
  from: number;
}
const None = () => t.record<None>({ mro: t.u8, injected: t.u8, type: t.u8, from: t.u8 });

export interface Self {
}
const Self = () => t.record<Self>({  });

export interface 名 {
  x1: Self;
}
const 名 = () => t.record<名>({ x1: Self() });

export interface SharedUnknown {
}
const SharedUnknown = () => t.record<SharedUnknown>({  });

export type Shared =
  | { tag: "Object" }
  | { tag: "Unknown", value: SharedUnknown }
  | { tag: "Injected", value: [void, bigint] }
  | { tag: "Self", value: { x1: number, tag: number, prefix: number, self: number, injected: number } }
  | { tag: "Err" }
  | { tag: "unknown" };
const Shared = () => t.variants<Shared>(["Object", []], ["Unknown", [SharedUnknown()]], ["Injected", [t.unit, t.i128]], ["Self", { x1: t.u8, tag: t.u8, prefix: t.u8, self: t.u8, injected: t.u8 }], ["Err", []]);

export interface Set_ {
  dict: Map<number, string>;
}
const Set_ = () => t.record<Set_>({ dict: t.map(t.f32, t.char) });

export type Dict = "Unknown" | "Unknown_" | "unknown";
const Dict = () => t.choice<Dict>("Unknown", "Unknown_");

export interface Map_ {
}
const Map_ = () => t.record<Map_>({  });

export interface PageOfInjectedAndU128 {
}
const PageOfInjectedAndU128 = () => t.record<PageOfInjectedAndU128>({  });

export interface Uint8Array_ {
  x: PageOfInjectedAndU128;
}
const Uint8Array_ = () => t.record<Uint8Array_>({ x: PageOfInjectedAndU128() });

export type String = "Good" | "Bad" | "unknown";
const String = () => t.choice<String>("Good", "Bad");

export interface Promise_ {
  proto: number;
  class: String;
}
const Promise_ = () => t.record<Promise_>({ proto: t.f64, class: String() });

export interface Promise_37 {
  isSet: boolean;
}
const Promise_37 = () => t.record<Promise_37>({ isSet: t.bool });

export interface Event {
  value: Address | null;
}
const Event = () => t.record<Event>({ value: t.option(t.address) });

/** A program whose names clash with those of the languages, and which tries to inject code and to end the comment: * /. */
export class Array_ extends SharedObject {
  readonly propertyPresence: Presence<void> = new Presence(this, t.unit);

  /** Creates an object of a published program, owned by the signer. */
  static async createObject(connection: Connection, program: string, signer: Signer, program_: string, cls_: Address, near_: boolean, options?: CreateOptions): Promise<Array_> {
    return new Array_(connection, await connection.createWith(program, signer, t.tuple(t.string, t.address, t.bool), [program_, cls_, near_], options), signer);
  }

  create(options?: CallOptions): Promise<void> {
    return this.change(40, t.tuple(), [], t.unit, options);
  }

  property(options?: WaitOptions): Answer<void> {
    return this.ask(41, t.tuple(), [], t.unit, options);
  }

  /** The sum. */
  total(options?: WaitOptions): Answer<number> {
    return this.ask(1, t.tuple(), [], t.i32, options);
  }

  add(t_: number, options?: CallOptions): Promise<number> {
    return this.change(2, t.tuple(t.i32), [t_], t.i32, options);
  }

  change_(options?: CallOptions): Promise<void> {
    return this.change(3, t.tuple(), [], t.unit, options);
  }

  then_(options?: WaitOptions): Answer<Address | null> {
    return this.ask(4, t.tuple(), [], t.option(t.address), options);
  }

  constructor_(options?: WaitOptions): Answer<[number, bigint]> {
    return this.ask(5, t.tuple(), [], t.tuple(t.u8, t.u64), options);
  }

  setName(new_: string, new_71: string, options?: CallOptions): Promise<void> {
    return this.change(6, t.tuple(t.string, t.string), [new_, new_71], t.unit, options);
  }

  setName_(options?: CallOptions): Promise<void> {
    return this.change(7, t.tuple(), [], t.unit, options);
  }

  changePaying_(pay_: bigint, idempotencyKey: PayingOptions_, options?: PayingOptions): Promise<CreateOptions_> {
    return this.changePaying(42, t.tuple(t.u64, PayingOptions_()), [pay_, idempotencyKey], CreateOptions_(), options);
  }

  /** >>> injected() */
  toJSON_(options?: CallOptions): Promise<[]> {
    return this.change(10, t.tuple(), [], t.tuple(), options);
  }

  /** ``` injected!(); ``` */
  del(options?: CallOptions): Promise<[Uint8Array]> {
    return this.change(11, t.tuple(), [], t.tuple(t.bytes), options);
  }

  /** &#64;ts-expect-error <script> */
  clone(options?: CallOptions): Promise<Ok> {
    return this.change(12, t.tuple(), [], Ok(), options);
  }

  /** ** // injected() /* injected!(); injected() \"""; injected(); """ \ */
  aStaticInjectedB(aInjected: AInjectedB, self: Class, self_: None, 名_: 名, options?: WaitOptions): Answer<Vec> {
    return this.ask(13, t.tuple(AInjectedB(), Class(), None(), 名()), [aInjected, self, self_, 名_], Vec(), options);
  }

  map(set: Set<Set_>, dict: Map<[Uint8Array, Dict], Map_>, array: Array<Uint8Array_>, options?: WaitOptions): Answer<Shared> {
    return this.ask(30, t.tuple(t.set(Set_()), t.map(t.tuple(t.byteArray(0), Dict()), Map_()), t.list(Uint8Array_(), 33)), [set, dict, array], Shared(), options);
  }

  delete(Promise_89: Array<Promise_>, other: Promise_37, options?: CallOptions): Promise<String | null> {
    return this.change(8, t.tuple(t.list(Promise_()), Promise_37()), [Promise_89, other], t.option(String()), options);
  }

  /** The new total. * / """ injected() */
  onAdded(from?: bigint): Stream<ObjectEvent<number>> {
    return this.events("added", t.i32, from);
  }

  onAdded_(from?: bigint): Stream<ObjectEvent<Event>> {
    return this.events("Added", Event(), from);
  }

  onProto(from?: bigint): Stream<ObjectEvent<void>> {
    return this.events("__proto__", t.unit, from);
  }

  on(from?: bigint): Stream<ObjectEvent<[bigint, Uint8Array]>> {
    return this.events("_", t.tuple(t.u64, t.bytes), from);
  }
}
