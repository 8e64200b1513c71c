// Maps an object's raw state to the fields that its program declares, so that the explorer can show
// the state, and an operation's changes to it, with names and types.
//
// The state consists of key-value entries. Each field has a head entry, whose key is the field's
// name and a zero byte. A field with a single value stores that value there. A collection stores
// its length there, and has a further entry for each element, or row. The key of a row's entry is
// the head entry's key, followed by:
// - in a list, the index in CBOR;
// - in a table or map, the row's key in the encoding of keys.ts, and a zero byte;
// - in a presence field, which tracks who is online, the byte `PRESENT` and the user's address.
//
// sdk/object/src/state.rs and sdk/object/src/table/layout.rs specify the layout.
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { decode, encode, type Plain } from "../../../../sdk/typescript/src/index.js";
import { type Description, fieldsOf, type StateField, structOf, type Type } from "./description.js";
import { decodeKey, encodeKey } from "./keys.js";
import { type Typed, typed } from "./notation.js";

/**
 * Marker bytes that follow the head entry's key. `INDEX` marks the entries of a table's secondary
 * indexes, and `PRESENT` marks the rows of a presence field.
 */
const [INDEX, PRESENT] = [0xff, 0x76];
/** The type of the head entry of a table or map. */
const COUNTERS = structOf([
  { name: "len", type: "u32" },
  { name: "highest_auto_key", type: "u64" },
]);

/** Describes where a collection's rows are among the entries, and how to decode them. */
export interface Collection {
  /** The common prefix of the rows' entry keys, in hex. The prefix itself is not a row's key. */
  prefix: string;
  /** An exclusive upper bound of the rows' entry keys, in hex. A table's indexes begin here. */
  end?: string;
  /** The label under which the rows' keys are shown. */
  keyName: string;
  keyType: Type;
  /** The type of a row, if the program declares it. */
  rowType?: Type;
  /** Whether a row's own fields include its key. */
  isKeyInRow?: boolean;
  /** Whether the newest rows have the greatest keys. */
  isAppended?: boolean;
  /** Decodes a row's key from the part of its entry key that follows `prefix`. */
  readKey(rest: Uint8Array): Typed;
  /** Encodes a row's key. This is the inverse of `readKey`. */
  writeKey(key: Plain): Uint8Array;
  readRow(bytes: Uint8Array): Typed;
}

export const headKey = ({ name }: StateField) => bytesToHex(utf8ToBytes(`${name}\0`));

export const isSingle = ({ kind }: StateField) => kind === "plain" || kind === "value";

/** Decodes bytes of unknown type as a string if they look like UTF-8 text, or else keeps them. */
function textOrBytes(bytes: Uint8Array): Typed {
  const text = new TextDecoder().decode(bytes);
  return /[\0\ufffd]/.test(text) ? { plain: bytes } : { type: "string", plain: text };
}

/**
 * Treats all entries as one collection. It serves objects that declare no fields, such as each
 * shard's built-in key-value table.
 */
export const UNDECLARED: Collection = {
  prefix: "",
  keyName: "key",
  keyType: "string",
  readKey: textOrBytes,
  writeKey: (key) => utf8ToBytes(key as string),
  readRow: textOrBytes,
};

/** Returns the key range and the decoders for the rows of a list, presence field, table or map. */
export function collectionOf(field: StateField): Collection {
  const head = headKey(field);
  const commonParts = (keyName: string, keyType: Type, read: (bytes: Uint8Array) => Plain) => ({
    keyName,
    keyType,
    rowType: field.type,
    readKey: (rest: Uint8Array) => typed(keyType, rest, read),
    readRow: (bytes: Uint8Array) => typed(field.type, bytes),
  });
  if (field.kind === "list")
    return {
      ...commonParts("index", "u32", decode),
      prefix: head,
      isAppended: true,
      writeKey: encode,
    };
  if (field.kind === "presence")
    return {
      ...commonParts("user", "address", (user) => user),
      prefix: head + PRESENT.toString(16),
      writeKey: (user) => user as Uint8Array,
    };
  const [keyType, keyFields] = [field.key ?? "bytes", field.key_fields ?? []];
  return {
    ...commonParts(keyFields.join(", ") || "key", keyType, decodeKey),
    prefix: head,
    end: head + INDEX.toString(16),
    isAppended: field.auto,
    isKeyInRow: keyFields.length > 0 && fieldsOf(field.type) !== undefined,
    writeKey: (key) => Uint8Array.from([...encodeKey(keyType, key), 0]),
  };
}

/** An entry as the node returns it, with key and value in hex. */
export interface Entry {
  key: string;
  value: string;
}

/**
 * Returns the entries that are rows of the collection, without duplicates. A Merkle proof shows
 * only that an entry exists. Without this filter, a dishonest node could have an index entry, or a
 * second copy of a row, displayed as a verified row.
 */
export function rowsAmong(entries: Entry[], { prefix, end }: Collection): Entry[] {
  const distinct = new Map(entries.map(({ key, value }) => [key.toLowerCase(), value]));
  const isRow = ({ key }: Entry) =>
    key.startsWith(prefix) && key !== prefix && (end === undefined || key < end);
  return Array.from(distinct, ([key, value]) => ({ key, value })).filter(isRow);
}

/**
 * Reads the number of rows from a collection's head entry, which holds either that number or
 * `COUNTERS`. Returns 0 if the entry is missing or malformed.
 */
export function rowCount(head: Uint8Array | undefined): number {
  // Without a type, `typed` just decodes the CBOR, in which a struct is an array of its fields.
  const { plain } = head ? typed(undefined, head) : { plain: 0 };
  const count = Array.isArray(plain) ? plain[0] : plain;
  return typeof count === "number" ? count : 0;
}

/** An entry's name for display, and a decoder for its value. In `jobs[7]`, `key` is the 7. */
export interface EntryInfo {
  name: string;
  key?: Typed;
  read(bytes: Uint8Array): Typed;
}

/**
 * Works out from an entry's key what the entry stores: a single value, a collection's length, a
 * presence field's bookkeeping of sessions, an index entry or a row. If the key belongs to no
 * declared field, the result has an empty name and the whole key.
 */
export function describeEntry(key: Uint8Array, { state }: Description): EntryInfo {
  const [name, rest] = splitName(key);
  const field = state.find((field) => field.name === name);
  if (!field) return { name: "", key: textOrBytes(key), read: textOrBytes };
  const decoderFor =
    (type?: Type, read = decode) =>
    (bytes: Uint8Array) =>
      typed(type, bytes, read);
  if (isSingle(field)) return { name, read: decoderFor(field.type) };
  // This is a collection's head entry. Only tables and maps have a `field.key`.
  if (rest.length === 0)
    return field.key
      ? { name, read: decoderFor(COUNTERS) }
      : { name: `${name}.len()`, read: decoderFor("u32") };
  if (field.kind === "presence" && rest[0] !== PRESENT)
    return { name: `${name} (sessions)`, read: decoderFor() };
  if (rest[0] === INDEX) {
    // An index entry's key continues with the index's name, a zero byte and the indexed fields. Its
    // value is the key of the row that it points to.
    const [indexName, indexed] = splitName(rest.subarray(1));
    const index = field.indexes?.find((index) => index.name === indexName);
    return {
      name: `${name}.${indexName}`,
      key: typed(index?.key, indexed, decodeKey),
      read: decoderFor(field.key, decodeKey),
    };
  }
  const { prefix, readKey, readRow } = collectionOf(field);
  return { name, key: readKey(key.subarray(prefix.length / 2)), read: readRow };
}

/** Splits bytes at the first zero, and returns the name before it and the bytes after it. */
function splitName(bytes: Uint8Array): [string, Uint8Array] {
  const end = bytes.includes(0) ? bytes.indexOf(0) : bytes.length;
  return [new TextDecoder().decode(bytes.subarray(0, end)), bytes.subarray(end + 1)];
}
