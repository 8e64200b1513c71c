import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { addressBytes, addressText } from "./key.js";
import { Float, type Plain } from "./cbor.js";
import { SmtError } from "./error.js";

/** An account or object: 32 bytes in bech32m. */
export type Address = string;

/** Checks a value and turns it into what CBOR knows, and back. `prefix`: that of the network's addresses. */
export interface Form<T> {
  write(value: T, prefix: string): Plain;
  read(plain: Plain, prefix: string): T;
}

/** Texts and whatever can hold one are not repeated: they may be a secret in the wrong place. */
function shown(value: unknown): string {
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "string") return "this text";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  return Object(value) === value ? "this object" : String(value);
}

function need<T>(value: unknown, fits: boolean, what: string): T {
  if (!fits) throw new SmtError("invalid_value", `${what} is needed, not ${shown(value)}`);
  return value as T;
}

const array = (value: unknown, length?: number) =>
  need<any[]>(value, Array.isArray(value) && (length ?? value.length) === value.length, length === undefined ? "a list" : `a list of ${length}`);

/** Says where in a value the error is. */
function within<T>(name: string | number, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof SmtError) error.message = `${typeof name === "number" ? `item ${name}` : name}: ${error.message}`;
    throw error;
  }
}

const same = <T extends Plain>(type: string, what: string): Form<T> => {
  const check = (value: unknown) => need<T>(value, typeof value === type, what);
  return { write: check, read: check };
};

const number = (min: number, max: number): Form<number> => {
  const check = (value: unknown) =>
    need<number>(value, Number.isInteger(value) && min <= Number(value) && Number(value) <= max, `a whole number from ${min} to ${max}`);
  return { write: check, read: check };
};

const bigint = (min: bigint, max: bigint): Form<bigint> => {
  const check = (value: unknown) => need<bigint>(value, typeof value === "bigint" && min <= value && value <= max, `a bigint from ${min} to ${max}`);
  return { write: check, read: (plain) => check(typeof plain === "number" && Number.isInteger(plain) ? BigInt(plain) : plain) };
};

/** The forms of all types that programs take and answer. */
export const t = {
  bool: same<boolean>("boolean", "true or false"),
  string: same<string>("string", "a text"),
  u8: number(0, 2 ** 8 - 1),
  u16: number(0, 2 ** 16 - 1),
  u32: number(0, 2 ** 32 - 1),
  u64: bigint(0n, 2n ** 64n - 1n),
  i8: number(-(2 ** 7), 2 ** 7 - 1),
  i16: number(-(2 ** 15), 2 ** 15 - 1),
  i32: number(-(2 ** 31), 2 ** 31 - 1),
  i64: bigint(-(2n ** 63n), 2n ** 63n - 1n),
  f64: {
    write: (value) => new Float(need(value, typeof value === "number", "a number")),
    read: (plain) => need(plain, typeof plain === "number", "a number"),
  } as Form<number>,
  /** In hex. */
  bytes: {
    write: (value) => hexToBytes(need(value, typeof value === "string" && value.length % 2 === 0 && !/[^0-9a-f]/i.test(value), "hex digits, two for each byte,")),
    read: (plain) => bytesToHex(need(plain, plain instanceof Uint8Array, "bytes")),
  } as Form<string>,
  unit: { write: () => null, read: () => undefined } as Form<void>,
  address: {
    write: (value, prefix) => addressBytes(need(value, typeof value === "string", "an address"), prefix),
    read: (plain, prefix) => addressText(need(plain, plain instanceof Uint8Array && plain.length === 32, "an address"), prefix),
  } as Form<Address>,
  option: <T>(of: Form<T>): Form<T | null> => ({
    write: (value, prefix) => (value === null ? null : of.write(value, prefix)),
    read: (plain, prefix) => (plain === null ? null : of.read(plain, prefix)),
  }),
  list: <T>(of: Form<T>): Form<T[]> => ({
    write: (values, prefix) => array(values).map((value, place) => within(place, () => of.write(value, prefix))),
    read: (plain, prefix) => array(plain).map((value) => of.read(value, prefix)),
  }),
  tuple: <T extends unknown[]>(...of: { [K in keyof T]: Form<T[K]> }): Form<T> => ({
    write: (values, prefix) => (array(values, of.length), of.map((form, place) => within(place, () => form.write(values[place], prefix)))),
    read: (plain, prefix) => (array(plain, of.length), of.map((form, place) => form.read((plain as Plain[])[place]!, prefix)) as T),
  }),
  /** The array of its fields. Those that an older writer did not have are read as null; those of a newer one are passed over. */
  record: <T extends object>(of: { [K in keyof T]: Form<T[K]> }): Form<T> => {
    const fields = Object.entries(of) as [keyof T & string, Form<unknown>][];
    return {
      write: (value, prefix) => {
        need(value, typeof value === "object" && value !== null, "a record");
        return fields.map(([name, form]) => within(name, () => form.write(value[name], prefix)));
      },
      read: (plain, prefix) =>
        Object.fromEntries(fields.map(([name, form], place) => [name, within(name, () => form.read(array(plain)[place] ?? null, prefix))])) as T,
    };
  },
  /** One of several words, by its place. */
  choice: <T extends string>(...cases: T[]): Form<T> => ({
    write: (value) => cases.indexOf(need(value, cases.includes(value), `one of ${cases.join(", ")}`)),
    read: (plain) => need(cases[plain as number], typeof plain === "number" && plain in cases, `one of ${cases.join(", ")}`),
  }),
};

/** A type as a program's description has it. */
export type Type =
  | Exclude<keyof typeof t, "option" | "list" | "tuple" | "record" | "choice">
  | { option: Type }
  | { list: Type }
  | { tuple: Type[] }
  | { record: string; fields: { name: string; type: Type }[] }
  | { choice: string; cases: string[] };

/** The form of a type that is known only when the program runs. */
export function formOf(type: Type): Form<any> {
  if (typeof type === "string") return t[type];
  if ("option" in type) return t.option(formOf(type.option));
  if ("list" in type) return t.list(formOf(type.list));
  if ("tuple" in type) return t.tuple(...type.tuple.map(formOf));
  if ("record" in type) return t.record(Object.fromEntries(type.fields.map(({ name, type }) => [name, formOf(type)])));
  return t.choice(...type.cases);
}

/** A value for people: as JSON, but with all digits of 64-bit integers, and with `Infinity` and `NaN`. */
export function textOf(value: unknown): string {
  if (value === undefined) return "done";
  if (typeof value === "string") return value;
  const lacksJson = (part: unknown) => typeof part === "bigint" || (typeof part === "number" && !Number.isFinite(part));
  const json = JSON.stringify(value, (_, part) => (lacksJson(part) ? `\0${part}` : part), 1);
  return json.replace(/"\\u0000(-?\d+|-?Infinity|NaN)"/g, "$1");
}

/** What somebody else has written: without characters that change the order or the look of what follows. Ends of lines stay. */
export const foreign = (text: string) => text.replace(/(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "\ufffd");
