// How the fields of a state lie in its entries. sdk/object/src/state.rs and sdk/object/src/table/layout.rs document that.
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { decode, encode, type Plain } from "../../../../sdk/typescript/src/index.js";
import { type Description, fieldsOf, type StateField, structOf, type Type } from "./description.js";
import { decodeKey, encodeKey } from "./keys.js";
import { type Typed, typed } from "./notation.js";

/** The first bytes, after a field's name, of an index's entries and of the values of users who are present. */
const [INDEX, PRESENT] = [0xff, 0x76];
const COUNTERS = structOf([
  { name: "len", type: "u32" },
  { name: "highest_auto_key", type: "u64" },
]);

/** A field with an entry for each row. Keys of entries are in hex. */
export interface Collection {
  /** What the keys of all rows begin with. They are longer than this. */
  prefix: string;
  /** The keys of all rows are less than this. */
  end?: string;
  keyName: string;
  keyType: Type;
  /** Absent if the program does not declare it. */
  rowType?: Type;
  /** Whether a row's own fields include its key. */
  isKeyInRow?: boolean;
  /** Whether the newest rows have the greatest keys. */
  isAppended?: boolean;
  /** `rest`: what follows the prefix. */
  readKey(rest: Uint8Array): Typed;
  writeKey(key: Plain): Uint8Array;
  readRow(bytes: Uint8Array): Typed;
}

/** The key of a single value, or of a collection's length. */
export const headKey = ({ name }: StateField) => bytesToHex(utf8ToBytes(`${name}\0`));

export const isSingle = ({ kind }: StateField) => kind === "plain" || kind === "value";

/** A text if the bytes are one. */
function raw(bytes: Uint8Array): Typed {
  const text = new TextDecoder().decode(bytes);
  return /[\0\ufffd]/.test(text) ? { plain: bytes } : { type: "string", plain: text };
}

/** All entries of an object that declares no fields, such as the built-in table. */
export const UNDECLARED: Collection = {
  prefix: "",
  keyName: "key",
  keyType: "string",
  readKey: raw,
  writeKey: (key) => utf8ToBytes(key as string),
  readRow: raw,
};

export function collectionOf(field: StateField): Collection {
  const head = headKey(field);
  const keyed = (keyName: string, keyType: Type, read: (bytes: Uint8Array) => Plain) => ({
    keyName,
    keyType,
    rowType: field.type,
    readKey: (rest: Uint8Array) => typed(keyType, rest, read),
    readRow: (bytes: Uint8Array) => typed(field.type, bytes),
  });
  if (field.kind === "list")
    return { ...keyed("index", "u32", decode), prefix: head, isAppended: true, writeKey: encode };
  if (field.kind === "presence")
    return {
      ...keyed("user", "address", (user) => user),
      prefix: head + PRESENT.toString(16),
      writeKey: (user) => user as Uint8Array,
    };
  const [keyType, keyFields] = [field.key ?? "bytes", field.key_fields ?? []];
  return {
    ...keyed(keyFields.join(", ") || "key", keyType, decodeKey),
    prefix: head,
    end: head + INDEX.toString(16),
    isAppended: field.auto,
    isKeyInRow: keyFields.length > 0 && fieldsOf(field.type) !== undefined,
    writeKey: (key) => Uint8Array.from([...encodeKey(keyType, key), 0]),
  };
}

/** In hex. */
export interface Entry {
  key: string;
  value: string;
}

/** A collection's rows, each once. An entry of an index has a valid proof too, so it must not pass for a row. */
export function rowsAmong(entries: Entry[], { prefix, end }: Collection): Entry[] {
  const distinct = new Map(entries.map(({ key, value }) => [key.toLowerCase(), value]));
  const isRow = ({ key }: Entry) =>
    key.startsWith(prefix) && key !== prefix && (end === undefined || key < end);
  return Array.from(distinct, ([key, value]) => ({ key, value })).filter(isRow);
}

/** The number of a collection's rows, from the entry under its `headKey`. */
export function rowCount(head: Uint8Array | undefined): number {
  const { plain } = head ? typed(undefined, head) : { plain: 0 };
  const count = Array.isArray(plain) ? plain[0] : plain;
  return typeof count === "number" ? count : 0;
}

/** What an entry is, as in `jobs[7]`, and how to read its value. */
export interface Place {
  name: string;
  key?: Typed;
  read(bytes: Uint8Array): Typed;
}

export function placeOf(key: Uint8Array, { state }: Description): Place {
  const [name, rest] = splitName(key);
  const field = state.find((field) => field.name === name);
  if (!field) return { name: "", key: raw(key), read: raw };
  const as =
    (type?: Type, read = decode) =>
    (bytes: Uint8Array) =>
      typed(type, bytes, read);
  if (isSingle(field)) return { name, read: as(field.type) };
  if (rest.length === 0)
    return field.key ? { name, read: as(COUNTERS) } : { name: `${name}.len()`, read: as("u32") };
  if (field.kind === "presence" && rest[0] !== PRESENT)
    return { name: `${name} (sessions)`, read: as() };
  if (rest[0] === INDEX) {
    const [indexName, indexed] = splitName(rest.subarray(1));
    const index = field.indexes?.find((index) => index.name === indexName);
    return {
      name: `${name}.${indexName}`,
      key: typed(index?.key, indexed, decodeKey),
      read: as(field.key, decodeKey),
    };
  }
  const { prefix, readKey, readRow } = collectionOf(field);
  return { name, key: readKey(key.subarray(prefix.length / 2)), read: readRow };
}

/** A name, and the bytes after the zero that ends it. */
function splitName(bytes: Uint8Array): [string, Uint8Array] {
  const end = bytes.includes(0) ? bytes.indexOf(0) : bytes.length;
  return [new TextDecoder().decode(bytes.subarray(0, end)), bytes.subarray(end + 1)];
}
