// The retry policy for a connection's requests and subscriptions: when to retry, how long to pause,
// and when to switch endpoints. A `Link` is the connection's socket, which reconnects by itself.
import { badReply, SmtError } from "./error.js";
import { closed, type Link, PAUSE_MS_MAX } from "./link.js";
import { type Deadline, sleep } from "./wait.js";

/** The errors of an endpoint that has no recent state of the shard. */
export const OUT_OF_DATE = ["behind", "shard_unavailable"];
/** The errors of an endpoint that lacks the history needed for an answer. */
export const FORGOTTEN = ["outcome_unknown", "pruned"];
/** The errors after which another endpoint might succeed. */
const TRY_ANOTHER_ENDPOINT = [
  ...OUT_OF_DATE,
  ...FORGOTTEN,
  "bad_reply",
  "unproven",
  "internal",
  "timeout",
];
/** An endpoint that stays busy is left when the backoff has grown to this pause. */
const BUSY_PAUSE_MS = 800;
/** Longest pause that an endpoint can ask for. */
const RETRY_AFTER_MS_MAX = 5_000;
/** How often `despiteRateLimit` tries. There is a limit because the endpoint may be lying. */
const RATE_LIMIT_TRIES = 3;

/**
 * Prepares the next attempt after a retryable error, by asking the link to switch endpoints if that
 * might help. Returns the milliseconds to wait: `usualMs` with jitter, or longer if the endpoint
 * has asked for that.
 */
export function recover(link: Link, error: SmtError, usualMs: number): number {
  const staysBusy = usualMs >= BUSY_PAUSE_MS && error.is("expired", "overloaded", "unsettled");
  if (staysBusy || error.is(...TRY_ANOTHER_ENDPOINT)) link.leave(error);
  const askedMs = Number(error.details.retry_after_ms);
  return askedMs > usualMs && link.isOpen
    ? Math.min(askedMs, RETRY_AFTER_MS_MAX)
    : usualMs * (0.5 + Math.random());
}

/**
 * Calls `attempt` with exponential backoff, until it succeeds or throws an error that is not
 * retryable. At the deadline this fails with `unreachable` if no endpoint has answered, and
 * otherwise with `timeout`, whose `details.cause` is the kind of the last error.
 */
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
      // `generation` identifies the socket. `until` waits for a promise, but throws if the deadline
      // passes or the link is closed.
      const { generation } = link;
      const outcome = await link.until(settle(attempt), deadline);
      if (!(outcome instanceof SmtError)) return outcome.value;
      if (!outcome.retryable) throw outcome;
      // An attempt that the deadline has cut short must not hide the error before it.
      if (outcome.is("timeout")) deadline.check();
      cause = outcome;
      // Pause only if the socket is still the same, because reconnecting has its own backoff. A
      // pause that is shortened to fit the deadline ends just after it, so that no attempt begins
      // at the last moment.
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
      cause && { cause: cause.details.cause ?? cause.kind },
    );
  }
}

/**
 * Makes the second request of an attempt, and waits out a rate limit a few times. If the whole
 * attempt began again instead, its first request would use up the allowance each time.
 */
export async function despiteRateLimit<T>(
  request: () => Promise<T>,
  deadline: Deadline,
): Promise<T> {
  for (let triesLeft = RATE_LIMIT_TRIES; ;) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof SmtError && error.is("rate_limited")) || --triesLeft === 0)
        throw error;
      await deadline.sleep(Math.min(Number(error.details.retry_after_ms) || 0, RETRY_AFTER_MS_MAX));
    }
  }
}

/**
 * Runs `attempt`, and returns its value or error. Any exception other than an `SmtError` is
 * attributed to a malformed reply.
 */
async function settle<T>(attempt: () => Promise<T>): Promise<{ value: T } | SmtError> {
  try {
    return { value: await attempt() };
  } catch (error) {
    return error instanceof SmtError ? error : badReply(String(error).slice(0, 200));
  }
}
