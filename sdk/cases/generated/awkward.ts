// The client of Array_, made by `smt-node object client`. Do not edit.
import { type Address, type Answer, SharedObject, t } from "./smt-client/index.js";

export interface Ok {
}
const Ok = () => t.record<Ok>({  });

export interface Vec {
  list: Array<number>;
}
const Vec = () => t.record<Vec>({ list: t.list(t.u8) });

export type AInjectedB = "Injected" | "Self" | "None" | "X" | "X_" | "X_5";
const AInjectedB = () => t.choice<AInjectedB>("Injected", "Self", "None", "X", "X_", "X_5");

export type Class = never;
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

export type String = "Good" | "Bad";
const String = () => t.choice<String>("Good", "Bad");

export interface Promise_ {
  proto: number;
  class: String;
}
const Promise_ = () => t.record<Promise_>({ proto: t.f64, class: String() });

export interface Promise_16 {
  isSet: boolean;
}
const Promise_16 = () => t.record<Promise_16>({ isSet: t.bool });

export interface Event {
  value: Address | null;
}
const Event = () => t.record<Event>({ value: t.option(t.address) });

/** A program whose names clash with those of the languages, and which tries to inject code and to end the comment: * /. */
export class Array_ extends SharedObject {
  /** The sum. */
  total(): Answer<number> {
    return this.ask(1, t.tuple(), [], t.i32);
  }

  add(t_: number): Promise<number> {
    return this.change(2, t.tuple(t.i32), [t_], t.i32);
  }

  change_(): Promise<void> {
    return this.change(3, t.tuple(), [], t.unit);
  }

  then_(): Answer<Address | null> {
    return this.ask(4, t.tuple(), [], t.option(t.address));
  }

  constructor_(): Answer<[number, bigint]> {
    return this.ask(5, t.tuple(), [], t.tuple(t.u8, t.u64));
  }

  setName(new_: string, new_58: string): Promise<void> {
    return this.change(6, t.tuple(t.string, t.string), [new_, new_58], t.unit);
  }

  setName_(): Promise<void> {
    return this.change(7, t.tuple(), [], t.unit);
  }

  /** >>> injected() */
  toJSON_(): Promise<[]> {
    return this.change(10, t.tuple(), [], t.tuple());
  }

  /** ``` injected!(); ``` */
  del(): Promise<[string]> {
    return this.change(11, t.tuple(), [], t.tuple(t.bytes));
  }

  /** &#64;ts-expect-error <script> */
  clone(): Promise<Ok> {
    return this.change(12, t.tuple(), [], Ok());
  }

  /** ** // injected() /* injected!(); injected() \"""; injected(); """ \ */
  aStaticInjectedB(aInjected: AInjectedB, self: Class, self_: None, 名_: 名): Answer<Vec> {
    return this.ask(13, t.tuple(AInjectedB(), Class(), None(), 名()), [aInjected, self, self_, 名_], Vec());
  }

  delete(Promise_67: Array<Promise_>, other: Promise_16): Promise<String | null> {
    return this.change(8, t.tuple(t.list(Promise_()), Promise_16()), [Promise_67, other], t.option(String()));
  }
}
