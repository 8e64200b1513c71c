// When a request is repeated, after how long, and at which endpoint.
import { badReply, SmtError } from "./error.js";
import { closed, type Link, PAUSE_MS_MAX } from "./link.js";
import { type Deadline, sleep } from "./wait.js";

/** These errors say that an endpoint has no recent state of the shard. */
export const OUT_OF_DATE = ["behind", "shard_unavailable"];
/** These say that it lacks the history. */
export const FORGOTTEN = ["outcome_unknown", "pruned"];
/** After these errors another endpoint may do better. */
const ELSEWHERE = [...OUT_OF_DATE, ...FORGOTTEN, "bad_reply", "unproven", "internal", "timeout"];
/** Longest pause that an endpoint can ask for. */
const RETRY_AFTER_MS_MAX = 5_000;

/** Prepares the next attempt after a retryable error of the present endpoint. Returns the milliseconds to wait: about `usualMs`. */
export function recover(link: Link, error: SmtError, usualMs: number): number {
  if (error.is(...ELSEWHERE)) link.leave(error);
  const askedMs = Number(error.details.retry_after_ms);
  return askedMs > usualMs && link.isOpen
    ? Math.min(askedMs, RETRY_AFTER_MS_MAX)
    : usualMs * (0.5 + Math.random());
}

/** See `Connection.repeat`. */
export async function repeat<T>(
  link: Link,
  attempt: () => Promise<T>,
  deadline: Deadline,
): Promise<T> {
  let cause: SmtError | undefined;
  try {
    for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      if (link.isClosed) throw closed();
      deadline.check();
      const { generation } = link;
      const outcome = await link.until(settle(attempt), deadline);
      if (!(outcome instanceof SmtError)) return outcome.value;
      if (!outcome.retryable) throw outcome;
      cause = outcome;
      // The next socket has had its own pause. A pause that is cut short outlasts the deadline, so that no attempt begins at the last moment.
      if (link.generation === generation)
        await link.until(
          sleep(Math.min(recover(link, cause, pauseMs), deadline.leftMs + 10)),
          deadline,
        );
    }
  } catch (error) {
    if (!(error instanceof SmtError && error.is("timeout"))) throw error;
    if (!link.isOpen && (!cause || cause.is("unreachable"))) throw link.unreachable();
    throw new SmtError(
      "timeout",
      `no endpoint has answered in time${cause ? `; the last error was: ${cause.message}` : ""}`,
      true,
      {
        ...(cause && { cause: cause.kind }),
      },
    );
  }
}

async function settle<T>(attempt: () => Promise<T>): Promise<{ value: T } | SmtError> {
  try {
    return { value: await attempt() };
  } catch (error) {
    return error instanceof SmtError ? error : badReply(String(error).slice(0, 200));
  }
}
