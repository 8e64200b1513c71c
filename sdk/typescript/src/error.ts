/** Longer texts of an endpoint are cut off. */
const TEXT_MAX = 2_000;
const DETAILS_MAX = 16;

const ofEndpoints = new WeakSet<SmtError>();

/** A call has failed. Act on `kind`; `message` is for people. */
export class SmtError extends Error {
  override readonly name = "SmtError";

  constructor(
    /**
     * The program's own word if `refused` is true. Otherwise a word of the node (`docs/reference/errors.md`) or of this client, such as
     * `timeout`, `cancelled`, `closed`, `unreachable`, `no_genesis`, `invalid_value` or `outcome_unknown`.
     */
    readonly kind: string,
    message: string,
    /** The same call can succeed later. */
    readonly retryable = false,
    readonly details: Readonly<Record<string, string>> = {},
    /** The stage that a payment has reached. */
    readonly stage?: string,
    /** The program has refused the call. It may choose any word, also one that the node or this client uses. */
    readonly refused = false,
  ) {
    super(message);
  }

  /** Whether the node or this client reports one of these kinds. False for a program's refusal, whatever its word. */
  is(...kinds: string[]): boolean {
    return !this.refused && kinds.includes(this.kind);
  }

  /** Reads the `error` of a reply. A malformed one gives `bad_reply`. @internal */
  static from(error: any): SmtError {
    const { kind, retryable, details: given, stage } = error?.data ?? {};
    if (typeof kind !== "string" || typeof error.message !== "string")
      return badReply("its error has no kind or no message");
    const cut = (text: string) => text.slice(0, TEXT_MAX);
    const texts = Object.entries(given ?? {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string",
    );
    const details = Object.fromEntries(
      texts.slice(0, DETAILS_MAX).map(([name, text]) => [cut(name), cut(text)]),
    );
    if (kind === "refused")
      return new SmtError(
        details.refusal ?? kind,
        cut(error.message),
        false,
        details,
        undefined,
        true,
      );
    const said = new SmtError(
      cut(kind),
      cut(error.message),
      retryable === true,
      details,
      typeof stage === "string" ? cut(stage) : undefined,
    );
    ofEndpoints.add(said);
    return said;
  }
}

/** Whether an error is an endpoint's word. An endpoint can use the kinds of this client too. */
export const isOfEndpoint = (error: SmtError): boolean => error.refused || ofEndpoints.has(error);

/** The endpoint has sent something that no honest node sends. `Connection.repeat` then tries the next one. */
export const badReply = (why: string): SmtError =>
  new SmtError("bad_reply", `the endpoint's reply is invalid: ${why}`, true);

/** What a signer throws must not pass for a fault of the endpoint, or the user would be asked again and again. */
export const signerError = (error: unknown): SmtError =>
  error instanceof SmtError
    ? error
    : new SmtError("signer_failed", `the signer has failed: ${error}`);

/** Calls a function of the user. What it throws is reported as uncaught, but does not interrupt the library's own work. */
export function notify<T>(listener: ((value: T) => void) | undefined, value: T): void {
  try {
    listener?.(value);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}
