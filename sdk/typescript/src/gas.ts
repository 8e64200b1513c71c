// Types and parsers for gas balances (`Connection.gas`) and for the cost of simulated calls
// (`SharedObject.simulate`). `docs/build/gas.md` explains gas.
import { type SmtError } from "./error.js";
import { type Address } from "./form.js";
import { textField, u64Field } from "./reply.js";

/** The gas that a key or an object can use, as reported by the endpoint without proof. */
export interface Gas {
  /** The owner of the gas: the queried address itself, or the object that created that object. */
  sponsor: Address;
  balance: bigint;
  /** The part of the balance that guests cannot use. */
  kept: bigint;
  /** The gas per second that the sponsor allows each member. */
  memberRate: bigint;
  /** The gas per second that the sponsor allows all guests together. */
  guestsRate: bigint;
}

/** What a call would cost. */
export interface Cost {
  fuel: bigint;
  /** The gas that the call would use on a network with prices. */
  gas: bigint;
  /** The price of that gas in base units; 0 without prices. */
  price: bigint;
}

/**
 * What a call would do if it ran now: its cost, and either `answer` or `error`. The endpoint
 * reports this without proof.
 */
export type Simulation<T> = Cost &
  ({ answer: T; error?: undefined } | { answer?: undefined; error: SmtError });

/** Reads the gas in the reply of `smt_getResources`. @internal */
export function readGas(reply: any): Gas {
  const number = (name: string) => u64Field(reply?.gas, name);
  const rates = { memberRate: number("member_rate"), guestsRate: number("guests_rate") };
  return {
    sponsor: textField(reply?.gas, "sponsor"),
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
