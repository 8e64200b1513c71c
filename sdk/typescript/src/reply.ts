// Reads the fields of an endpoint's reply. Each function throws `bad_reply` if its field is missing
// or has another type.
import { hexToBytes } from "@noble/hashes/utils.js";
import { badReply } from "./error.js";
import { isHex } from "./reader.js";

function field(reply: any, name: string, isValid: (value: any) => boolean): any {
  if (!isValid(reply?.[name])) throw badReply(`it has no valid \`${name}\``);
  return reply[name];
}

const isText = (value: unknown) => typeof value === "string";

export const textField = (reply: unknown, name: string): string => field(reply, name, isText);

export const u32Field = (reply: unknown, name: string): number =>
  field(reply, name, (value) => typeof value === "number" && value === value >>> 0);

/** Reads a u64, which the node writes as a decimal string. */
export const u64Field = (reply: unknown, name: string): bigint =>
  BigInt(
    field(
      reply,
      name,
      (value) => isText(value) && /^\d{1,20}$/.test(value) && BigInt(value) < 2n ** 64n,
    ),
  );

/** Reads bytes, which are hex in a JSON message and a `Uint8Array` if they came in binary. */
export const bytesField = (reply: any, name: string): Uint8Array =>
  reply?.[name] instanceof Uint8Array ? reply[name] : hexToBytes(field(reply, name, isHex));

/** Reads a list. A missing list is no error, because the node omits empty lists. */
export const listField = (reply: unknown, name: string): any[] =>
  field(reply, name, (value) => value === undefined || Array.isArray(value)) ?? [];
