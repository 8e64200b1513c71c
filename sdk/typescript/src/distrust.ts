// Error handling for code that must not trust an endpoint, such as the wallet. An endpoint's error
// comes without a proof, so it is only a reason to retry, and never a final outcome.
import { badReply, isOfEndpoint, SmtError } from "./error.js";
import type { Network } from "./network.js";
import type { Deadline, WaitOptions } from "./wait.js";

/** The methods of `Connection` that the wallet's modules need. */
export interface Endpoints {
  call(method: string, params: object, options: WaitOptions): Promise<any>;
  repeat<T>(attempt: () => Promise<T>, options: WaitOptions): Promise<T>;
  until<T>(work: Promise<T>, deadline: Deadline): Promise<T>;
  leave(cause: SmtError): void;
  network(options?: WaitOptions): Promise<Network>;
}

/** The kinds of this client's own errors for which trying another endpoint does not help. */
const LASTING = ["closed", "aborted", "wrong_network", "forbidden"];

/** Returns whether `error` is an `SmtError` of one of these kinds, and not a program's refusal. */
export const isKind = (error: unknown, ...kinds: string[]): error is SmtError =>
  error instanceof SmtError && error.is(...kinds);

/**
 * Rethrows the error of an attempt in a form that makes `Connection.repeat` retry.
 *
 * - An error that the endpoint has sent becomes `unproven`, even if it claims to be permanent. The
 *   endpoint might be honest, so it gets a grace period before the connection moves on.
 * - A failed check, such as a false proof, becomes `bad_reply`. The connection then moves to the
 *   next endpoint immediately.
 * - This client's own errors stay unchanged if they are retryable or listed in `LASTING`.
 */
export function distrust(error: unknown): never {
  if (!(error instanceof SmtError)) throw error;
  if (isOfEndpoint(error))
    throw new SmtError("unproven", `the endpoint says ${error.kind}: ${error.message}`, true, {
      ...error.details,
      cause: error.kind,
    });
  throw error.retryable || error.is(...LASTING) ? error : badReply(error.message);
}

/**
 * Creates the error for a temporary answer, such as `not_yet`, that an honest endpoint can give.
 * The connection leaves the endpoint only if that goes on. `cause` is the kind of that answer.
 */
export const unsettled = (cause: string, message: string): SmtError =>
  new SmtError("unsettled", message, true, { cause });
