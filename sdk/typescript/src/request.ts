// Request ids, which make it harmless to sign a payment or a call twice. Replicas remember the ids
// that an account has used, so this library stores nothing.
//
// An id is a UUID of version 7 (RFC 9562), so it begins with its time. Replicas forget old ids, and
// then refuse every id that is as old.
import { bytesToHex, concatBytes, hexToBytes, randomBytes } from "@noble/hashes/utils.js";
import { SmtError } from "./error.js";

/** One invocation of a method that pays, cancels or calls. @internal */
export interface Invocation {
  /** The request id. Only a call of an object can do without one. */
  id: string | undefined;
  /** Whether this invocation has signed an attempt. */
  isSigned: boolean;
}

const UUID_V7 = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;

/**
 * Makes a request id from this device's clock, without any network. Store it with your order, and
 * pass it to every attempt to pay that order. If the clock may be behind, use `Connection.newId`.
 */
export const newId = (): string => idAt(Date.now());

/** Makes a request id from a time in milliseconds since 1970, and ten more bytes. @internal */
export function idAt(timeMs: number, rest: Uint8Array = randomBytes(10)): string {
  const time = hexToBytes(timeMs.toString(16).padStart(12, "0"));
  const bytes = concatBytes(time, rest.subarray(0, 10));
  // These bits hold the UUID's version and variant.
  bytes[6] = 0x70 | (bytes[6]! & 0x0f);
  bytes[8] = 0x80 | (bytes[8]! & 0x3f);
  return idText(bytes);
}

/**
 * Returns a user's id in lower case. It refuses the nil UUID too, so that an empty field in a
 * database cannot switch the protection off. @internal
 */
export function checkedId(text: string): string {
  if (typeof text === "string" && UUID_V7.test(text)) return text.toLowerCase();
  const message = "a request id is a UUID of version 7: make one with `newId()`";
  throw new SmtError("invalid_terms", message).copy({ final: true });
}

/** @internal */
export const idText = (bytes: Uint8Array): string =>
  bytesToHex(bytes).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

/** @internal */
export const idBytes = (id: string): Uint8Array => hexToBytes(id.replaceAll("-", ""));

/** Returns an id's time, in milliseconds since 1970. @internal */
export const idTimeMs = (id: string): number => parseInt(id.replace("-", "").slice(0, 12), 16);

/** Adds `request_id` and `signed` to the details of an invocation's error. @internal */
export function withInvocation(error: SmtError, { id, isSigned }: Invocation): SmtError {
  const details = { ...error.details, ...(id && { request_id: id }), signed: isSigned };
  return error.copy({ details: details as SmtError["details"] });
}
