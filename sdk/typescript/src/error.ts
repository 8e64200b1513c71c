// `SmtError`, the error type of this library, and helpers that keep the failures of endpoints apart
// from those of the user's own code.

/** The length to which each string in an endpoint's error is truncated. */
export const TEXT_MAX = 2_000;
const DETAILS_MAX = 16;

/** The errors that were parsed from an endpoint's reply, other than programs' refusals. */
const endpointErrors = new WeakSet<SmtError>();

/** An error of this library. Branch on `kind` in code, and show `message` to people. */
export class SmtError extends Error {
  override readonly name = "SmtError";
  /**
   * Whether it is proven that the payment or call can never happen, or was refused for good. Any
   * other error settles nothing, so keep the request id. No endpoint's word makes an error final.
   */
  readonly final: boolean = false;
  /**
   * Details for the application's code. The error of a payment or call has its `request_id`, and
   * `signed`, which tells whether this invocation has signed an attempt.
   */
  readonly details: Readonly<Record<string, string>> & { readonly signed?: boolean };

  constructor(
    /**
     * The error code. If `refused` is true, the program has chosen it. Otherwise it comes from the
     * node (`docs/reference/errors.md`) or from this client, such as `timeout`, `aborted`,
     * `closed`, `unreachable`, `no_genesis`, `invalid_value` or `outcome_unknown`.
     */
    readonly kind: string,
    message: string,
    /** Whether the same call can succeed later. */
    readonly retryable = false,
    details: Readonly<Record<string, string | boolean>> = {},
    /** If the error is about a payment, the stage that it has reached, such as `final`. */
    readonly stage?: string,
    /**
     * Whether the object's program has refused the call. A program can choose any `kind`, including
     * the kinds that the node or this client uses.
     */
    readonly refused = false,
  ) {
    super(message);
    this.details = details as SmtError["details"];
  }

  /**
   * Returns whether the node or this client reports one of these kinds. Always returns false for a
   * program's refusal.
   */
  is(...kinds: string[]): boolean {
    return !this.refused && kinds.includes(this.kind);
  }

  /** Returns this error with some fields changed. @internal */
  copy(changes: Partial<Pick<SmtError, "retryable" | "details" | "final">>): SmtError {
    const { kind, message, retryable, details, stage, refused, final } = this;
    const copy = new SmtError(kind, message, retryable, details, stage, refused);
    return Object.assign(copy, { final }, changes);
  }

  /**
   * Parses the `error` of a JSON-RPC reply, and limits its size. Returns `bad_reply` if the error
   * is malformed. @internal
   */
  static from(error: any): SmtError {
    const { kind, retryable, details: given, stage } = error?.data ?? {};
    if (typeof kind !== "string" || typeof error.message !== "string")
      return badReply("its error has no kind or no message");
    const truncate = (text: string) => text.slice(0, TEXT_MAX);
    const texts = Object.entries(given ?? {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string",
    );
    const details = Object.fromEntries(
      texts.slice(0, DETAILS_MAX).map(([name, text]) => [truncate(name), truncate(text)]),
    );
    if (kind === "refused")
      return new SmtError(
        details.refusal ?? kind,
        truncate(error.message),
        false,
        details,
        undefined,
        true,
      );
    const reported = new SmtError(
      truncate(kind),
      truncate(error.message),
      retryable === true,
      details,
      typeof stage === "string" ? truncate(stage) : undefined,
    );
    endpointErrors.add(reported);
    return reported;
  }
}

/**
 * Returns whether an endpoint has sent this error. The kind does not show that, because an endpoint
 * can also send the kinds that this client uses.
 */
export const isOfEndpoint = (error: SmtError): boolean =>
  error.refused || endpointErrors.has(error);

/**
 * Creates the error for a reply that no honest node sends. It makes `Connection.repeat` try the
 * next endpoint.
 */
export const badReply = (why: string): SmtError =>
  new SmtError("bad_reply", `the endpoint's reply is invalid: ${why}`, true);

/**
 * Creates the error of a payment or call that has no outcome because of `cause`. Its
 * `details.cause` is the kind of the last error that an endpoint has sent, if there was one.
 */
export const outcomeUnknown = (advice: string, cause: SmtError, details = {}): SmtError =>
  new SmtError("outcome_unknown", `${advice}: ${cause.message}`, true, {
    ...details,
    cause: cause.details.cause ?? cause.kind,
  });

/**
 * Wraps a signer's exception in an error that is not retryable. The retry loop would otherwise
 * blame the endpoint, and ask the user to sign again and again.
 */
export const signerError = (error: unknown): SmtError =>
  error instanceof SmtError
    ? error
    : new SmtError("signer_failed", `the signer has failed: ${error}`);

/**
 * Calls a user's callback. If the callback throws, the exception is reported as uncaught, but does
 * not interrupt the library's own work.
 */
export function notify<T>(listener: ((value: T) => void) | undefined, value: T): void {
  try {
    listener?.(value);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
