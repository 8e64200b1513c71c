// Types and helpers for a program's description: the JSON document in which a program declares its
// state fields, methods and events, with their data types. The explorer uses it to build forms and
// to decode values. The format is under "The description" in docs/reference/host-functions.md.
import { type Type } from "../../../../sdk/typescript/src/index.js";

export type { Type };

export interface Named {
  name: string;
  type: Type;
}

/** A field of an object's state. For a collection, `type` is the type of one item or row. */
export interface StateField extends Named {
  /**
   * `plain` and `value` hold a single value. `table` covers both tables and maps. `presence` holds
   * a value for each user who is online.
   */
  kind: "plain" | "value" | "list" | "table" | "presence";
  /** The type of the keys of a table or map. */
  key?: Type;
  /** The fields of a row that form its key. A map has none, because its keys are separate. */
  key_fields?: string[];
  /** Whether the table's key is auto-incremented. */
  auto?: boolean;
  /** The table's secondary indexes. */
  indexes?: { name: string; key: Type }[];
}

/** A method of a program. `text` is its doc comment. */
export interface Method {
  id: number;
  name: string;
  /**
   * A `receiver` handles incoming payments, a `reply` method handles the replies to the object's
   * messages, and `init` runs when the object is created.
   */
  kind: "getter" | "mutator" | "receiver" | "reply" | "init";
  /** Whether a call may carry money. */
  payable?: boolean;
  /** Whether the object never pays the gas for a call. */
  caller_pays?: boolean;
  text: string;
  arguments: Named[];
  returns: Type;
}

/** A program's whole interface. `text` is its doc comment. */
export interface Description {
  name: string;
  text: string;
  state: StateField[];
  methods: Method[];
  events?: Named[];
}

/** The id of the method that the ledger runs during an upgrade. */
const UPGRADE = 0;
/** The first of the ids that the SDK reserves, for `init` and the methods of a presence field. */
const FIRST_RESERVED = 0xffff_ff00;

/** The id of a method that the ledger adds to every object. It reruns a failed `reply` method. */
export const RETRY = 0xffff_ff20;

/** Returns whether the explorer offers this method to users. */
export const isCallable = ({ id, kind }: Method) =>
  id !== UPGRADE && id < FIRST_RESERVED && (kind === "getter" || kind === "mutator");

export const methodOf = ({ methods }: Description, id: number) =>
  methods.find((method) => method.id === id);

export const methodName = (description: Description, id: number) =>
  methodOf(description, id)?.name ?? (id === RETRY ? "retry" : `method ${id}`);

/** A type without parts: a primitive such as `u32` or `string`, or a byte array of fixed length. */
export type Scalar = Extract<Type, string> | { bytes: number };

export interface Variant {
  name: string;
  fields: Named[];
}

/**
 * A type reduced to one of five structures, so that code which walks a value has few cases.
 *
 * Vectors, arrays, sets and maps are all lists. An array has a `length`, a set has distinct items,
 * and a map is a list of pairs with distinct keys. A tuple is a struct with the fields "0", "1", …
 */
export type Shape =
  | { is: "scalar"; type: Scalar }
  | { is: "option"; of: Type }
  | { is: "list"; of: Type; length?: number; distinct?: "items" | "keys" }
  | { is: "struct"; fields: Named[] }
  | { is: "enum"; variants: Variant[] };

export type ShapeOf<Is> = Extract<Shape, { is: Is }>;

/**
 * The cache of `shapeOf`. Without it, walking a list of enum values would rebuild the enum's list
 * of variants for every item.
 */
const shapes = new WeakMap<object, Shape>();

export function shapeOf(type: Type): Shape {
  if (typeof type === "string" || "bytes" in type) return { is: "scalar", type };
  if (!shapes.has(type)) shapes.set(type, compoundShape(type));
  return shapes.get(type)!;
}

/**
 * Computes the shape of a non-scalar type. A description calls a struct a `record`. It calls an
 * enum a `choice`, and lists a variant without fields by its name alone.
 */
function compoundShape(type: Exclude<Type, Scalar>): Shape {
  if ("option" in type) return { is: "option", of: type.option };
  if ("list" in type) return { is: "list", of: type.list };
  if ("array" in type) return { is: "list", of: type.array, length: type.len };
  if ("set" in type) return { is: "list", of: type.set, distinct: "items" };
  if ("map" in type) return { is: "list", of: { tuple: [type.key, type.map] }, distinct: "keys" };
  if ("tuple" in type)
    return {
      is: "struct",
      fields: type.tuple.map((part, index) => ({ name: `${index}`, type: part })),
    };
  if ("record" in type) return { is: "struct", fields: type.fields };
  return {
    is: "enum",
    variants: type.cases.map((variant) =>
      typeof variant === "string" ? { name: variant, fields: [] } : variant,
    ),
  };
}

/** Returns whether the fields are named only by their positions, as in a tuple. */
export const areUnnamed = (fields: Named[]) =>
  fields.every(({ name }, index) => name === `${index}`);

export const structOf = (fields: Named[]): Type => ({ record: "", fields });

/** Returns whether a variant has exactly one field and that field is unnamed, as in `Bid(u32)`. */
export const isNewtype = ({ fields }: Variant) => fields.length === 1 && areUnnamed(fields);

/** Returns the type of `PAYLOAD` in a variant's JSON form, `{ "Name": PAYLOAD }`. */
export const payloadOf = (variant: Variant): Type =>
  isNewtype(variant) ? variant.fields[0]!.type : structOf(variant.fields);

/** Returns the fields of a struct, or `undefined` for any other type, including a tuple. */
export const fieldsOf = (type: Type): Named[] | undefined =>
  typeof type === "object" && "record" in type ? type.fields : undefined;

export const isNumber = (type: Type) => typeof type === "string" && /^[iuf]\d+$/.test(type);

/** Formats a struct's fields as in "a: u8, b: String". Returns "" for other types. */
const fieldsText = (type: Type) =>
  fieldsOf(type)
    ?.map((field) => `${field.name}: ${typeName(field.type)}`)
    .join(", ") ?? "";

/** Returns whether this is the argument with which a client selects a page of a getter's items. */
export const isPageRange = (type: Type) =>
  fieldsText(type) === "after: Option<Bytes>, until: Option<Bytes>, limit: u32";

/** Returns whether this is the result of a paginated getter: items and the next page's cursor. */
export const isPage = (type: Type) =>
  /^items: Vec<.*>, next: Option<Bytes>$/.test(fieldsText(type));

const RUST_NAMES: Record<string, string> = {
  unit: "()",
  string: "String",
  bytes: "Bytes",
  address: "Address",
};

/** Formats a type in Rust syntax, as the program's author would write it. */
export function typeName(type: Type): string {
  if (typeof type === "string") return RUST_NAMES[type] ?? type;
  if ("bytes" in type) return `[u8; ${type.bytes}]`;
  if ("option" in type) return `Option<${typeName(type.option)}>`;
  if ("list" in type) return `Vec<${typeName(type.list)}>`;
  if ("array" in type) return `[${typeName(type.array)}; ${type.len}]`;
  if ("set" in type) return `BTreeSet<${typeName(type.set)}>`;
  if ("map" in type) return `BTreeMap<${typeName(type.key)}, ${typeName(type.map)}>`;
  if ("tuple" in type) return `(${type.tuple.map(typeName).join(", ")})`;
  // A generic type's name includes its arguments, so turn `Page<string>` into `Page<String>`.
  return ("record" in type ? type.record : type.choice).replace(
    /\b(unit|string|bytes|address)\b/g,
    (name) => RUST_NAMES[name]!,
  );
}

/** Formats the Rust type of a state field, such as `u32`, `Table<Job>` or `Map<Address, u64>`. */
export function fieldTypeName({ kind, type, key, key_fields }: StateField): string {
  const of = typeName(type);
  if (kind === "plain") return of;
  if (key && !key_fields?.length) return `Map<${typeName(key)}, ${of}>`;
  return `${kind[0]!.toUpperCase()}${kind.slice(1)}<${of}>`;
}
