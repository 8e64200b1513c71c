// Converts between typed JavaScript values and the untyped CBOR values (`Plain`) that programs
// accept and return. A *form* is the codec for one type.
//
// Generated clients compose their forms from `t`, as in `t.list(t.u32)`. Tools such as the
// explorer, which learn a program's types at run time, use `formOf`.
import { bytesToNumberBE, numberToBytesBE } from "@noble/curves/utils.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { addressBytes, addressText } from "./key.js";
import { Float, type Plain } from "./cbor.js";
import { SmtError } from "./error.js";

/** The address of an account or object: 32 bytes, written in bech32m. */
export type Address = string;

/**
 * The codec for one type. `write` converts a value to its CBOR representation, and `read` converts
 * it back. Both throw if the value does not fit the type. `prefix` is the network's address prefix.
 */
export interface Form<T> {
  write(value: T, prefix: string): Plain;
  read(plain: Plain, prefix: string): T;
}

/**
 * Describes a value for an error message. It never quotes strings or the contents of containers,
 * because the user might have passed a secret by mistake.
 */
function describe(value: unknown): string {
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "string") return "this text";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  return Object(value) === value ? "this object" : String(value);
}

/** Returns `value` as a `T` if `fits`, and otherwise throws. `what` names the expected type. */
function need<T>(value: unknown, fits: boolean, what: string): T {
  if (!fits) throw new SmtError("invalid_value", `${what} is needed, not ${describe(value)}`);
  return value as T;
}

const array = (value: unknown, length?: number) =>
  need<any[]>(
    value,
    Array.isArray(value) && (length ?? value.length) === value.length,
    length === undefined ? "a list" : `a list of ${length}`,
  );

/** Calls `run`, and prefixes its error message with the name or index of the current field. */
function withPath<T>(name: string | number, run: () => T): T {
  try {
    return run();
  } catch (error) {
    if (error instanceof SmtError)
      error.message = `${typeof name === "number" ? `item ${name}` : name}: ${error.message}`;
    throw error;
  }
}

const primitive = <T extends Plain>(type: string, what: string): Form<T> => {
  const check = (value: unknown) => need<T>(value, typeof value === type, what);
  return { write: check, read: check };
};

const number = (min: number, max: number): Form<number> => {
  const check = (value: unknown) =>
    need<number>(
      value,
      Number.isInteger(value) && min <= Number(value) && Number(value) <= max,
      `a whole number from ${min} to ${max}`,
    );
  return { write: check, read: check };
};

/**
 * Returns the form of an integer from `min` to `max` that is represented as a `bigint`. The CBOR
 * decoder returns small integers as `number`, so reading converts them.
 */
const bigint = (min: bigint, max: bigint): Form<bigint> => {
  const check = (value: unknown) =>
    need<bigint>(
      value,
      typeof value === "bigint" && min <= value && value <= max,
      `a bigint from ${min} to ${max}`,
    );
  return {
    write: check,
    read: (plain) =>
      check(typeof plain === "number" && Number.isInteger(plain) ? BigInt(plain) : plain),
  };
};

/**
 * Returns the form of a 128-bit integer whose lowest value is `min`. CBOR's integers cover the
 * signed range of 65 bits. A value outside that range is encoded as 16 bytes, big-endian.
 */
const integer128 = (min: bigint): Form<bigint> => {
  const { write, read } = bigint(min, min + 2n ** 128n - 1n);
  const wrap = min < 0n ? BigInt.asIntN : BigInt.asUintN;
  return {
    write: (value, prefix) =>
      write(value, prefix) === BigInt.asIntN(65, value)
        ? value
        : numberToBytesBE(BigInt.asUintN(128, value), 16),
    read: (plain, prefix) =>
      plain instanceof Uint8Array && plain.length === 16
        ? wrap(128, bytesToNumberBE(plain))
        : read(plain, prefix),
  };
};

/**
 * Returns the form of a float. `round` rounds to the type's precision. Writing rejects a finite
 * number that would round to infinity.
 */
const float = (round: (value: number) => number, what: string): Form<number> => ({
  write: (value) =>
    new Float(
      round(
        need(
          value,
          typeof value === "number" && Number.isFinite(round(value)) === Number.isFinite(value),
          what,
        ),
      ),
    ),
  read: (plain) => need(plain, typeof plain === "number", "a number"),
});

const character = (value: unknown) =>
  need<string>(value, typeof value === "string" && /^\P{Cs}$/u.test(value), "one character");

function bytesOf(value: unknown): Uint8Array {
  if (Array.isArray(value))
    return Uint8Array.from(value, (byte, place) => withPath(place, () => t.u8.read(byte, "")));
  if (typeof value !== "string") return need(value, value instanceof Uint8Array, "a Uint8Array");
  return hexToBytes(
    need(
      value,
      value.length % 2 === 0 && !/[^0-9a-f]/i.test(value),
      "a Uint8Array, or two hex digits for each byte,",
    ),
  );
}

const byteArray = (length?: number): Form<Uint8Array> => {
  const check = (bytes: Uint8Array) =>
    need<Uint8Array>(
      bytes,
      (length ?? bytes.length) === bytes.length,
      `a string of ${length} bytes`,
    );
  return {
    write: (value) => check(bytesOf(value)),
    read: (plain) =>
      check(
        new Uint8Array(need<Uint8Array>(plain, plain instanceof Uint8Array, "a string of bytes")),
      ),
  };
};

/** Returns the form of a `Set` or a `Map`, which is encoded as the list of its entries. */
const collection = <T, C extends Iterable<T>>(
  kind: new (entries: T[]) => C,
  entries: Form<T[]>,
): Form<C> => ({
  write: (value, prefix) =>
    entries.write(
      [...need<C>(value, value instanceof kind || Array.isArray(value), `a ${kind.name}`)],
      prefix,
    ),
  read: (plain, prefix) => new kind(entries.read(plain, prefix)),
});

/** The forms of a variant's fields: by name, or in an array if they are unnamed. */
type Fields = Form<any>[] | Record<string, Form<any>>;

/**
 * Returns the form of an enum variant's `value`, which is encoded as the array of its fields. In
 * JavaScript, named fields are an object, several unnamed fields are an array, and a single unnamed
 * field is the value itself.
 */
function payload(fields: Fields): Form<any> {
  if (!Array.isArray(fields)) return t.record(fields);
  const tuple = t.tuple(...fields);
  return {
    write: (value, prefix) =>
      tuple.write(fields.length > 1 ? value : fields.map(() => value), prefix),
    read: (plain, prefix) => {
      const values = fields.map((form, place) => form.read(array(plain)[place] ?? null, prefix));
      return fields.length > 1 ? values : values[0];
    },
  };
}

/**
 * Returns the index and the fields of an encoded variant. The encoding is `[index, ...fields]`, or
 * just the index if the variant has no fields.
 */
function variantOf(plain: Plain): [number, Plain[]] {
  const [place = null, ...fields] = Array.isArray(plain) ? plain : [plain];
  return [t.u32.read(place, ""), fields];
}

/** The forms of all types that programs accept and return. */
export const t = {
  bool: primitive<boolean>("boolean", "true or false"),
  string: primitive<string>("string", "a text"),
  u8: number(0, 2 ** 8 - 1),
  u16: number(0, 2 ** 16 - 1),
  u32: number(0, 2 ** 32 - 1),
  u64: bigint(0n, 2n ** 64n - 1n),
  i8: number(-(2 ** 7), 2 ** 7 - 1),
  i16: number(-(2 ** 15), 2 ** 15 - 1),
  i32: number(-(2 ** 31), 2 ** 31 - 1),
  i64: bigint(-(2n ** 63n), 2n ** 63n - 1n),
  u128: integer128(0n),
  i128: integer128(-(2n ** 127n)),
  f32: float(Math.fround, "a number in the range of f32"),
  f64: float(Number, "a number"),
  char: { write: character, read: character } as Form<string>,
  /** Bytes of any length. Writing also accepts an array of numbers, or a hex string. */
  bytes: byteArray(),
  /** Bytes of a fixed length. */
  byteArray,
  unit: { write: () => null, read: () => undefined } as Form<void>,
  address: {
    write: (value, prefix) =>
      addressBytes(need(value, typeof value === "string", "an address"), prefix),
    read: (plain, prefix) =>
      addressText(
        need(plain, plain instanceof Uint8Array && plain.length === 32, "an address"),
        prefix,
      ),
  } as Form<Address>,
  option: <T>(of: Form<T>): Form<T | null> => ({
    write: (value, prefix) => (value === null ? null : of.write(value, prefix)),
    read: (plain, prefix) => (plain === null ? null : of.read(plain, prefix)),
  }),
  list: <T>(of: Form<T>, length?: number): Form<T[]> => ({
    write: (values, prefix) =>
      Array.from(array(values, length), (value, place) =>
        withPath(place, () => of.write(value, prefix)),
      ),
    read: (plain, prefix) => array(plain, length).map((value) => of.read(value, prefix)),
  }),
  set: <T>(of: Form<T>): Form<Set<T>> => collection(Set<T>, t.list(of)),
  map: <K, V>(key: Form<K>, of: Form<V>): Form<Map<K, V>> =>
    collection(Map<K, V>, t.list(t.tuple<[K, V]>(key, of))),
  tuple: <T extends unknown[]>(...of: { [K in keyof T]: Form<T[K]> }): Form<T> => ({
    write: (values, prefix) => (
      array(values, of.length),
      of.map((form, place) => withPath(place, () => form.write(values[place], prefix)))
    ),
    read: (plain, prefix) => (
      array(plain, of.length),
      of.map((form, place) => form.read((plain as Plain[])[place]!, prefix)) as T
    ),
  }),
  /**
   * Returns the form of a struct, which is encoded as the array of its fields. Fields that an older
   * program omits are read as null, and extra fields of a newer program are ignored.
   */
  record: <T extends object>(of: { [K in keyof T]: Form<T[K]> }): Form<T> => {
    const fields = Object.entries(of) as [keyof T & string, Form<unknown>][];
    return {
      write: (value, prefix) => {
        need(value, typeof value === "object" && value !== null, "a record");
        return fields.map(([name, form]) => withPath(name, () => form.write(value[name], prefix)));
      },
      read: (plain, prefix) => {
        // Filling a copy that has all keys is much faster than `Object.fromEntries`.
        const record: Record<string, unknown> = { ...of };
        fields.forEach(
          ([name, form], place) =>
            (record[name] = withPath(name, () => form.read(array(plain)[place] ?? null, prefix))),
        );
        return record as T;
      },
    };
  },
  /**
   * Returns the form of an enum without fields. A value is one of the strings in `cases`, and is
   * encoded as its index. A variant that a newer program has added is read as "unknown".
   */
  choice: <T extends string>(...cases: T[]): Form<T | "unknown"> => ({
    write: (value) =>
      cases.indexOf(need(value, cases.includes(value as T), `one of ${cases.join(", ")}`)),
    read: (plain) => cases[variantOf(plain)[0]] ?? "unknown",
  }),
  /**
   * Returns the form of an enum with fields, whose values are `{ tag, value }`. A variant that a
   * newer program has added is read as `{ tag: "unknown" }`.
   */
  variants: <T extends { tag: string; value?: unknown }>(
    ...cases: [T["tag"], Fields][]
  ): Form<T> => {
    const [tags, payloads] = [
      t.choice(...cases.map(([tag]) => tag)),
      cases.map(([, fields]) => payload(fields)),
    ];
    return {
      write: (variant, prefix) => {
        const { tag, value } = need<T>(
          variant,
          Object(variant) === variant,
          "an object with a tag",
        );
        const place = withPath("tag", () => tags.write(tag, prefix)) as number;
        const fields = withPath(tag, () => payloads[place]!.write(value, prefix)) as Plain[];
        return fields.length > 0 ? [place, ...fields] : place;
      },
      read: (plain, prefix) => {
        const [place, fields] = variantOf(plain);
        const [tag, value] = [tags.read(place, prefix), payloads[place]?.read(fields, prefix)];
        return (value === undefined ? { tag } : { tag, value }) as T;
      },
    };
  },
};

type Named = { name: string; type: Type };

/** A type, as it appears in the JSON description of a program's interface. */
export type Type =
  | "unit"
  | "bool"
  | `${"u" | "i"}${8 | 16 | 32 | 64 | 128}`
  | "f32"
  | "f64"
  | "char"
  | "string"
  | "bytes"
  | "address"
  | { option: Type }
  | { list: Type }
  | { bytes: number }
  | { array: Type; len: number }
  | { set: Type }
  | { map: Type; key: Type }
  | { tuple: Type[] }
  | { record: string; fields: Named[] }
  | { choice: string; cases: (string | { name: string; fields: Named[] })[] };

const formsOf = (fields: Named[]) =>
  Object.fromEntries(fields.map(({ name, type }) => [name, formOf(type)]));
/** Returns the forms of a variant's fields. Fields called "0", "1", … count as unnamed. */
const fieldsOf = (fields: Named[]) =>
  fields.every(({ name }, place) => name === `${place}`)
    ? Object.values(formsOf(fields))
    : formsOf(fields);

/** Returns the form of a type that is known only at run time. */
export function formOf(type: Type): Form<any> {
  if (typeof type === "string") return t[type];
  if ("option" in type) return t.option(formOf(type.option));
  if ("list" in type) return t.list(formOf(type.list));
  if ("tuple" in type) return t.tuple(...type.tuple.map(formOf));
  if ("bytes" in type) return t.byteArray(type.bytes);
  if ("array" in type) return t.list(formOf(type.array), type.len);
  if ("set" in type) return t.set(formOf(type.set));
  if ("map" in type) return t.map(formOf(type.key), formOf(type.map));
  if ("record" in type) return t.record(formsOf(type.fields));
  if (type.cases.every((one) => typeof one === "string")) return t.choice(...type.cases);
  return t.variants(
    ...type.cases.map((one): [string, Fields] =>
      typeof one === "string" ? [one, []] : [one.name, fieldsOf(one.fields)],
    ),
  );
}

/**
 * The invisible characters that ordinary text needs: line feeds, joiners, the Mongolian vowel
 * separator, Arabic and Syriac number signs, and the tag characters in regional flag emoji.
 */
const NEEDED =
  /[\n\u200c\u200d\u180e\u0600-\u0605\u06dd\u070f]|\u{1f3f4}[\u{e0030}-\u{e007a}]{3,7}\u{e007f}/u;
const INVISIBLE = new RegExp(`(${NEEDED.source})|[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]`, "gu");

/**
 * Makes untrusted text safe to display. Control and formatting characters, which could reorder or
 * disguise the text that follows, become U+FFFD. Those that ordinary text needs, such as line feeds
 * and joiners, are kept.
 */
export const foreign = (text: string): string =>
  text.replace(INVISIBLE, (_, needed) => needed ?? "\ufffd");
