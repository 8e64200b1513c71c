// What a program says about itself: "The description" in docs/reference/host-functions.md.
import { type Type } from "../../../../sdk/typescript/src/index.js";

export type { Type };

export interface Named {
  name: string;
  type: Type;
}

export interface StateField extends Named {
  kind: "plain" | "value" | "list" | "table" | "presence";
  key?: Type;
  /** The fields of a row that form its key. None in a map. */
  key_fields?: string[];
  /** Whether the table numbers its rows itself. */
  auto?: boolean;
  indexes?: { name: string; key: Type }[];
}

export interface Method {
  id: number;
  name: string;
  kind: "getter" | "mutator" | "receiver" | "reply" | "init";
  /** Whether a call may carry money. */
  payable?: boolean;
  text: string;
  arguments: Named[];
  returns: Type;
}

export interface Description {
  name: string;
  text: string;
  state: StateField[];
  methods: Method[];
  events?: Named[];
}

const UPGRADE = 0;
/** Methods from this id on belong to the SDK: `init`, and those of a presence field. */
const FIRST_RESERVED = 0xffff_ff00;

/** The ledger's own method on every object, which runs a failed reply again. */
export const RETRY = 0xffff_ff20;

export const isCallable = ({ id, kind }: Method) =>
  id !== UPGRADE && id < FIRST_RESERVED && (kind === "getter" || kind === "mutator");

export const methodOf = ({ methods }: Description, id: number) =>
  methods.find((method) => method.id === id);

export const methodName = (description: Description, id: number) =>
  methodOf(description, id)?.name ?? (id === RETRY ? "retry" : `method ${id}`);

export type Scalar = Extract<Type, string> | { bytes: number };

export interface Variant {
  name: string;
  fields: Named[];
}

/** A type by its structure. A map is a list of pairs, and a tuple is a struct whose fields have numbers for names. */
export type Shape =
  | { is: "scalar"; type: Scalar }
  | { is: "option"; of: Type }
  | { is: "list"; of: Type; length?: number; distinct?: "items" | "keys" }
  | { is: "struct"; fields: Named[] }
  | { is: "enum"; variants: Variant[] };

export type ShapeOf<Is> = Extract<Shape, { is: Is }>;

/** Otherwise each item of a list would cost as much as its enum has variants. */
const shapes = new WeakMap<object, Shape>();

export function shapeOf(type: Type): Shape {
  if (typeof type === "string" || "bytes" in type) return { is: "scalar", type };
  if (!shapes.has(type)) shapes.set(type, compoundShape(type));
  return shapes.get(type)!;
}

function compoundShape(type: Exclude<Type, Scalar>): Shape {
  if ("option" in type) return { is: "option", of: type.option };
  if ("list" in type) return { is: "list", of: type.list };
  if ("array" in type) return { is: "list", of: type.array, length: type.len };
  if ("set" in type) return { is: "list", of: type.set, distinct: "items" };
  if ("map" in type) return { is: "list", of: { tuple: [type.key, type.map] }, distinct: "keys" };
  if ("tuple" in type)
    return {
      is: "struct",
      fields: type.tuple.map((part, place) => ({ name: `${place}`, type: part })),
    };
  if ("record" in type) return { is: "struct", fields: type.fields };
  return {
    is: "enum",
    variants: type.cases.map((one) => (typeof one === "string" ? { name: one, fields: [] } : one)),
  };
}

export const areUnnamed = (fields: Named[]) =>
  fields.every(({ name }, place) => name === `${place}`);

export const structOf = (fields: Named[]): Type => ({ record: "", fields });

/** Whether a variant's only field is unnamed, as in `Bid(u32)`. */
export const isNewtype = ({ fields }: Variant) => fields.length === 1 && areUnnamed(fields);

/** The type of what follows a variant's name in JSON. */
export const payloadOf = (variant: Variant): Type =>
  isNewtype(variant) ? variant.fields[0]!.type : structOf(variant.fields);

/** The fields of a struct with named fields. */
export const fieldsOf = (type: Type): Named[] | undefined =>
  typeof type === "object" && "record" in type ? type.fields : undefined;

export const isNumber = (type: Type) => typeof type === "string" && /^[iuf]\d+$/.test(type);

const signature = (type: Type) =>
  fieldsOf(type)
    ?.map((field) => `${field.name}: ${typeName(field.type)}`)
    .join(", ") ?? "";

export const isPageRange = (type: Type) =>
  signature(type) === "after: Option<Bytes>, until: Option<Bytes>, limit: u32";

export const isPage = (type: Type) => /^items: Vec<.*>, next: Option<Bytes>$/.test(signature(type));

const RUST_NAMES: Record<string, string> = {
  unit: "()",
  string: "String",
  bytes: "Bytes",
  address: "Address",
};

/** A type as the program's author has written it. */
export function typeName(type: Type): string {
  if (typeof type === "string") return RUST_NAMES[type] ?? type;
  if ("bytes" in type) return `[u8; ${type.bytes}]`;
  if ("option" in type) return `Option<${typeName(type.option)}>`;
  if ("list" in type) return `Vec<${typeName(type.list)}>`;
  if ("array" in type) return `[${typeName(type.array)}; ${type.len}]`;
  if ("set" in type) return `BTreeSet<${typeName(type.set)}>`;
  if ("map" in type) return `BTreeMap<${typeName(type.key)}, ${typeName(type.map)}>`;
  if ("tuple" in type) return `(${type.tuple.map(typeName).join(", ")})`;
  // The name of a generic type has its arguments in the description's spelling.
  return ("record" in type ? type.record : type.choice).replace(
    /\b(unit|string|bytes|address)\b/g,
    (name) => RUST_NAMES[name]!,
  );
}

export function fieldTypeName({ kind, type, key, key_fields }: StateField): string {
  const of = typeName(type);
  if (kind === "plain") return of;
  if (key && !key_fields?.length) return `Map<${typeName(key)}, ${of}>`;
  return `${kind[0]!.toUpperCase()}${kind.slice(1)}<${of}>`;
}
