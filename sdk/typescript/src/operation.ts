// Types and parsers for the operations that an endpoint reports from a shard's log. The parsers
// throw `bad_reply` on malformed input.
import { decode, type Plain } from "./cbor.js";
import { badReply, SmtError } from "./error.js";
import { type Address } from "./form.js";
import { bytesField, listField, textField, u32Field, u64Field } from "./reply.js";

/**
 * An operation that has run, with its answer or error. The endpoint reports it without proof. See
 * `OperationRecord` in `docs/reference/rpc-types.md`.
 */
export interface Operation {
  id: string;
  ordinal: bigint;
  /**
   * What caused the operation. The less obvious values are:
   *
   * - `message`: a message from an object, or a key's call that carries money.
   * - `reply`: the reply to a message that this object has sent.
   * - `call`: an operation of another object, which has called this object directly. The record has
   *   only this object's events, and neither arguments nor an answer.
   */
  origin: "signed" | "payment" | "message" | "reply" | "call" | "schedule";
  /**
   * The signer, the payer or the sender of the message. For a scheduled call, the object itself.
   */
  caller: Address;
  /** The operation's number in its lane, or in the object's queue if it is not signed. */
  seq: bigint;
  method: number;
  /** The arguments, encoded as CBOR like `answer`. */
  arguments: Uint8Array;
  /** Milliseconds since 1970. */
  time: number;
  /** The money that came with the operation, or 0. */
  amount: bigint;
  answer?: Uint8Array;
  error?: SmtError;
  /** The emitted events in order, including events that the program's interface does not list. */
  events: Emitted[];
  /** The lines that the program has logged. */
  log: string[];
  sent: Sent[];
  /** The gas that the operation has cost. Absent on a network without prices. */
  gas?: bigint;
  /** Present if the caller's own gas has paid for it. */
  payer?: "caller";
}

/** An event of an operation, decoded without knowledge of its type. */
export interface Emitted {
  /** The emitter: the operation's object, or an object that it has called. */
  object: Address;
  name: string;
  /** The decoded value, with structs as arrays. Undefined if `bytes` are not valid CBOR. */
  value: Plain | undefined;
  /** The value as the program has emitted it. */
  bytes: Uint8Array;
}

/** A payment, message or reply that an object has sent. */
export interface Sent {
  /** Its id in account histories. */
  id: string;
  from: Address;
  to: Address;
  /** 0 if it carries no money. */
  amount: bigint;
  /** The method that a message calls. */
  method?: number;
  /** Whether this is the reply to a payment or message that the object has received. */
  reply: boolean;
}

const ORIGINS = ["signed", "payment", "message", "reply", "call", "schedule"];

/** Parses an operation from an endpoint's JSON. */
export function readOperation(record: any): Operation {
  const [origin, log] = [textField(record, "origin"), listField(record, "log")];
  if (!ORIGINS.includes(origin) || log.some((line) => typeof line !== "string"))
    throw badReply("an operation is malformed");
  return {
    id: textField(record, "id"),
    ordinal: u64Field(record, "ordinal"),
    origin: origin as Operation["origin"],
    caller: textField(record, "caller"),
    seq: u64Field(record, "seq"),
    method: u32Field(record, "method"),
    arguments: bytesField(record, "arguments"),
    time: Number(u64Field(record, "time_us")) / 1000,
    amount: record.amount === undefined ? 0n : u64Field(record, "amount"),
    ...readOutcome(record),
    events: listField(record, "events").map(readEmitted),
    log,
    sent: listField(record, "sent").map(readSent),
    ...(record.gas !== undefined && { gas: u64Field(record, "gas") }),
    ...(record.payer === "caller" && { payer: "caller" }),
  };
}

/** Parses the answer or the error of an operation, a simulation or a watched getter. */
export function readOutcome(record: any): { answer: Uint8Array } | { error: SmtError } {
  if (record.error === undefined) return { answer: bytesField(record, "answer") };
  const error = SmtError.from(record.error);
  // `SmtError.from` returns `bad_reply` if the error itself is malformed.
  if (error.is("bad_reply")) throw error;
  return { error };
}

/** Parses an event. A program can emit any bytes, so invalid CBOR is not an error. */
function readEmitted(event: unknown): Emitted {
  const emitted = {
    object: textField(event, "object"),
    name: textField(event, "name"),
    bytes: bytesField(event, "value"),
  };
  try {
    return { ...emitted, value: decode(emitted.bytes) };
  } catch {
    return { ...emitted, value: undefined };
  }
}

function readSent(sent: any): Sent {
  return {
    id: textField(sent, "id"),
    from: textField(sent, "from"),
    to: textField(sent, "to"),
    amount: u64Field(sent, "amount"),
    ...(sent.method !== undefined && { method: u32Field(sent, "method") }),
    reply: sent.reply === true,
  };
}
