// A balance of gas, and what a call would cost: `docs/build/gas.md`.
import { type SmtError } from "./error.js";
import { type Address } from "./form.js";
import { textField, u64Field } from "./reply.js";

/** The gas that a key or an object can use. It is the endpoint's word. */
export interface Gas {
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
export interface Cost {
  fuel: bigint;
  /** What it would cost on a network with prices. */
  gas: bigint;
  /** The price of that gas in base units; 0 without prices. */
  price: bigint;
}

/** What a call would do if it ran now: its cost, and either `answer` or `error`. It is the endpoint's word. */
export type Simulation<T> = Cost &
  ({ answer: T; error?: undefined } | { answer?: undefined; error: SmtError });

/** Reads the reply of `smt_getGas`. @internal */
export function readGas(reply: unknown): Gas {
  const number = (name: string) => u64Field(reply, name);
  const rates = { memberRate: number("member_rate"), guestsRate: number("guests_rate") };
  return {
    sponsor: textField(reply, "sponsor"),
    balance: number("balance"),
    kept: number("kept"),
    ...rates,
  };
}

/** Reads the cost in the reply of `smt_simulate`. @internal */
export function readCost(reply: any): Cost {
  return {
    fuel: u64Field(reply, "fuel"),
    gas: u64Field(reply, "gas"),
    price: reply.price === undefined ? 0n : u64Field(reply, "price"),
  };
}
