/** A call has failed. Act on `kind`; `message` is for people. */
export class SmtError extends Error {
  override readonly name = "SmtError";

  constructor(
    /** The program's own word if the program has refused the call. Otherwise a word of the node (`docs/reference/errors.md`)
     * or of this client: `disconnected`, `no_answer`, `closed`, `invalid_value`, `unexpected_answer`, `no_key`, `paid`, `wrong_clock`. */
    readonly kind: string,
    message: string,
    /** The same call can succeed later. */
    readonly retryable = false,
    readonly details: Readonly<Record<string, string>> = {},
    /** The stage that a payment has reached. */
    readonly stage?: string,
  ) {
    super(message);
  }

  /** @internal */
  static from({ message, data = {} }: { message: string; data?: any }): SmtError {
    const { kind = "internal", retryable, details = {}, stage } = data;
    return new SmtError(kind === "refused" ? (details.refusal ?? kind) : kind, message, retryable, details, stage);
  }
}
