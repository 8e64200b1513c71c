// Waits for all that a call has caused: its payments and messages, and whatever those send in turn.
import { type Connection } from "./connection.js";
import { SmtError } from "./error.js";
import { type LoginOptions } from "./login.js";
import { textField } from "./reply.js";
import { Deadline, type WaitOptions } from "./wait.js";

const PAUSE_MS = 400;

/**
 * Polls `smt_getTrace` until all that the call in `query` has sent has an outcome. Throws only
 * `message_refused` or `messages_pending`, because the call itself has succeeded, and another kind
 * of error could make the user call again.
 */
export async function waitForMessages(
  connection: Connection,
  query: Record<string, string>,
  login: LoginOptions,
  options: WaitOptions,
): Promise<void> {
  const [deadline, details] = [new Deadline(options), { ...query, signed: true }];
  const pending = (why: string) => {
    const text = `the call has run, but not all its messages have an outcome: ${why}`;
    return new SmtError("messages_pending", text, false, details);
  };
  const read = async () => {
    const trace = await connection.call("smt_getTrace", query, login).catch((error: SmtError) => {
      // Another replica may have reported the call before this one has run it.
      if (error.is("unknown_operation")) return { progress: "pending" };
      throw error;
    });
    const refusal = trace.refusal && ["kind", "text"].map((name) => textField(trace.refusal, name));
    return { progress: textField(trace, "progress"), refusal };
  };
  const poll = async () => {
    for (;;) {
      const trace = await connection.repeat(read, deadline);
      if (trace.progress !== "pending") return trace;
      await deadline.sleep(PAUSE_MS);
    }
  };
  const { progress, refusal } = await poll().catch((error: SmtError) => {
    throw pending(error.message);
  });
  if (refusal) {
    const [kind, why] = refusal;
    const text = `the call has run, but a message was refused with ${kind}: ${why}`;
    const error = new SmtError("message_refused", text, false, { ...details, refusal: kind });
    throw error.copy({ final: true });
  }
  if (progress !== "complete") throw pending("they are too many");
}
