// How the wallet treats an endpoint: nothing that it says is final, unless it comes with a proof.
import { badReply, isOfEndpoint, SmtError } from "./error.js";
import type { Network } from "./network.js";
import type { Deadline, WaitOptions } from "./wait.js";

/** What the modules of the wallet need of a `Connection`. */
export interface Endpoints {
  call(method: string, params: object, options: WaitOptions): Promise<any>;
  repeat<T>(attempt: () => Promise<T>, options: WaitOptions): Promise<T>;
  until<T>(work: Promise<T>, deadline: Deadline): Promise<T>;
  network(options?: WaitOptions): Promise<Network>;
}

/** Errors of this client that no other endpoint would mend. */
const FINAL = ["closed", "cancelled", "store", "wrong_network"];

/** Whether an error is one of these of the node or this client. */
export const isKind = (error: unknown, ...kinds: string[]): error is SmtError =>
  error instanceof SmtError && error.is(...kinds);

/**
 * Throws an attempt's error so that `Connection.repeat` goes on. An endpoint whose proof is false is left at once. One that refuses, even
 * "permanently", may be honest, so it is left after it has had its chance.
 */
export function distrust(error: unknown): never {
  if (!(error instanceof SmtError)) throw error;
  if (isOfEndpoint(error))
    throw new SmtError(
      "unproven",
      `the endpoint says ${error.kind}: ${error.message}`,
      true,
      error.details,
    );
  throw error.retryable || error.is(...FINAL) ? error : badReply(error.message);
}
