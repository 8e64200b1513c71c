import { decode, type Plain } from "./cbor.js";
import { badReply, SmtError } from "./error.js";
import { type Address } from "./form.js";
import { bytesField, listField, textField, u32Field, u64Field } from "./reply.js";

/** An operation that has run, with its answer or error: `OperationRecord` of `docs/reference/rpc-types.md`. It is the endpoint's word. */
export interface Operation {
  id: string;
  ordinal: bigint;
  /**
   * What has caused it. `message` is a call by an object, or a key's call with money. `reply` answers a message of this object. `call` is
   * an operation of another object that has called this one: it has only this object's events, and neither arguments nor an answer.
   */
  origin: "signed" | "payment" | "message" | "reply" | "call" | "schedule";
  /** The signer, the payer or the sender of the message. For a scheduled call, the object itself. */
  caller: Address;
  /** Its number in its lane, or in the object's queue if nobody has signed it. */
  seq: bigint;
  method: number;
  /** CBOR, as is `answer`. */
  arguments: Uint8Array;
  /** Milliseconds since 1970. */
  time: number;
  /** The money that came with it, or 0. */
  amount: bigint;
  answer?: Uint8Array;
  error?: SmtError;
  /** What the program has emitted, in order, declared or not. */
  events: Emitted[];
  /** The lines that the program has logged. */
  log: string[];
  sent: Sent[];
  /** The gas that it has cost. Absent without prices. */
  gas?: bigint;
  /** Present if the caller's own gas has paid for it. */
  payer?: "caller";
}

/** An event of an operation, without its type. */
export interface Emitted {
  /** The operation's object, or one that it has called. */
  object: Address;
  name: string;
  /** Records are arrays of their fields here. Undefined if `bytes` are no CBOR. */
  value: Plain | undefined;
  /** The value as the program has emitted it. */
  bytes: Uint8Array;
}

/** A payment, message or reply of an object. */
export interface Sent {
  /** Its id in account histories. */
  id: string;
  from: Address;
  to: Address;
  /** 0 if it carries no money. */
  amount: bigint;
  /** The method that a message calls. */
  method?: number;
  /** It answers a payment or message that the object has received. */
  reply: boolean;
}

const ORIGINS = ["signed", "payment", "message", "reply", "call", "schedule"];

/** Throws `bad_reply` if the record is malformed. */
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

/** The answer or the error of an operation or of a watched getter. */
export function readOutcome(record: any): { answer: Uint8Array } | { error: SmtError } {
  if (record.error === undefined) return { answer: bytesField(record, "answer") };
  const error = SmtError.from(record.error);
  if (error.is("bad_reply")) throw error;
  return { error };
}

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
