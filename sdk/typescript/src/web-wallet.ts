// `WebWallet`, through which a page proposes payments and calls to its user's wallet. The page
// never gets a signature to send. It gets a receipt or a verdict, and verifies that against its own
// genesis. `docs/reference/wallet-requests.md` specifies the messages.
import { type Outcome, outcomeOf, type Unsigned } from "./calls.js";
import { type Connection } from "./connection.js";
import { outcomeUnknown, SmtError } from "./error.js";
import { type Address } from "./form.js";
import { addressBytes, addressOf } from "./key.js";
import { type Network } from "./network.js";
import { OpenId } from "./open-id.js";
import { fetchReply, withReply } from "./outcome.js";
import { checkTerms, isObject } from "./payment.js";
import { bindMethods } from "./reactive.js";
import { bytesOf, need } from "./reader.js";
import { type FinalPayment } from "./receipt.js";
import { withInvocation } from "./request.js";
import { Deadline, type WaitOptions } from "./wait.js";
import { requestText, signedId, termsIn, type WalletRequest } from "./wallet-request.js";

/** The options of `WebWallet.pay`. By default it waits as long as the wallet's window is open. */
export interface WebPayOptions extends WaitOptions, Pick<WalletRequest, "memo" | "asset" | "id"> {}

/** A request without its network, which is the connection's. */
type Proposed = Omit<WalletRequest, "network">;

/** The wallet's reply to a page. Bytes are in hex. @internal */
export interface WalletReply {
  publicKey?: string;
  receipt?: string;
  verdict?: string;
  /** The endpoint's text for a call's failure, which the verdict lacks. */
  message?: unknown;
  error?: { kind: string; message: string; signed?: boolean };
}

/** Sends the one message of a wallet's window, and waits for the reply. */
type Send = (message: { request: string } | { connect: string }) => Promise<WalletReply>;

/** Browsers have no event for a window that is closed, so it is polled at this interval. */
const POLL_MS = 250;

/**
 * The user's web wallet, as a page sees it. Pass it to a generated client in place of a key, and
 * the user approves each call in the wallet's window.
 *
 * Call its methods, and the client's mutators, directly in the handler of a click, or the browser
 * blocks the window. Errors include:
 *
 * - `declined`: the user has said no.
 * - `outcome_unknown`: the window was closed, or the user has left it after approving. Repeating the
 *   call continues the same request.
 * - `window_blocked`, and `wallet_busy` while an earlier request's window is still open.
 * - `bad_request` and `wrong_network`: the wallet does not accept the request.
 */
export class WebWallet {
  readonly #connection: Connection;
  readonly #url: URL;
  #window: Window | undefined;

  /** `url` is where the wallet is hosted. */
  constructor(connection: Connection, url: string) {
    bindMethods(this);
    if (!/^https?:\/\//.test(url) || !URL.canParse(url))
      throw new SmtError("invalid_value", "a wallet's URL begins with https://");
    this.#connection = connection;
    this.#url = new URL("#site", url);
  }

  /**
   * Asks the user for her address. Payments and calls do not need this. The answer proves nothing
   * to your server, because a visitor can make her browser claim any address.
   */
  connect(options?: WaitOptions): Promise<Address> {
    return this.#open(options, async (network, send) => {
      const { publicKey } = await send({ connect: network.hash });
      return addressOf(bytesOf(publicKey, 32), network.address_prefix);
    });
  }

  /** Asks the user to add a token or a collection to the list of assets that her wallet shows. */
  addAsset(asset: Address, options?: WaitOptions): Promise<void> {
    return this.#open(options, async ({ hash }, send) => {
      await send({ request: requestText({ network: hash, asset }) });
    });
  }

  /**
   * Asks the user to pay, and returns the verified payment. If the payee is an object, this waits
   * for its verified reply, and throws its refusal as `Wallet.pay` does.
   *
   * Give each order an `id`, and each account pays it at most once, on any device. Without an id,
   * this browser continues an unanswered request with the same terms.
   */
  async pay(payee: Address, amount: bigint, options: WebPayOptions = {}): Promise<FinalPayment> {
    if (typeof amount !== "bigint" || amount <= 0n)
      throw new SmtError("invalid_value", "the amount is a bigint above 0");
    const { memo, asset, id } = options;
    return this.propose({ payee, amount, memo, asset, id }, options);
  }

  /** Proposes a payment, which may call a method. @internal */
  propose(proposed: Proposed, options: WaitOptions): Promise<FinalPayment> {
    return this.#request(proposed, options, async (network, request, { receipt }) => {
      const paid = network.verifyReceipt(receipt!);
      need(paid.requestId === signedId(request), "the receipt is of another request");
      checkTerms(paid, termsIn(request));
      if (!isObject(addressBytes(paid.payee))) return paid;
      const reply = await fetchReply(this.#connection, network, paid, new Deadline());
      const result = withReply(paid, reply);
      if (result instanceof SmtError) throw result;
      return result;
    });
  }

  /** Proposes a call without money. @internal */
  call(call: Unsigned, options: WaitOptions = {}): Promise<Outcome> {
    const { object: payee, method, payer, id } = call;
    const proposed = { payee, method, arguments: call.arguments, ownGas: payer === "caller", id };
    return this.#request(proposed, options, async (network, request, reply) => {
      const caller = bytesOf(reply.publicKey, 32);
      const outcome = outcomeOf(network, { ...call, id: signedId(request) }, caller, reply);
      this.#connection.calls().recordOrdinal(payee, outcome.ordinal);
      return outcome;
    });
  }

  /**
   * Sends a request, and returns the result of `verify` for the reply. A request without an id gets
   * one from `OpenId`.
   */
  #request<T>(
    proposed: Proposed,
    options: WaitOptions,
    verify: (network: Network, request: WalletRequest, reply: WalletReply) => Promise<T>,
  ): Promise<T> {
    return this.#open(options, async (network, send) => {
      const request = { ...proposed, network: network.hash };
      // An invalid request must not open an id.
      requestText(request);
      const open = new OpenId(this.#url.origin, termsIn(request));
      const id = (request.id ??= open.begin(await this.#connection.newId(request.payee!)));
      try {
        const reply = await send({ request: requestText(request) });
        const result = await verify(network, request, reply).catch(unproven);
        open.close(id);
        return result;
      } catch (thrown) {
        const error = thrown as SmtError;
        // With `abandoned`, the user gives up an id that the network has forgotten.
        if (error.final || error.is("abandoned")) open.close(id);
        if (error.details.signed === false) open.abandon(id);
        throw withInvocation(error, { id, isSigned: error.details.signed !== false });
      }
    });
  }

  /** Opens the wallet's window before anything is awaited, while the user's click still counts. */
  async #open<T>(
    options: WaitOptions | undefined,
    work: (network: Network, send: Send) => Promise<T>,
  ): Promise<T> {
    const deadline = new Deadline(options, Infinity);
    if (this.#window?.closed === false) {
      this.#window.focus();
      throw new SmtError("wallet_busy", "the wallet's window is still open for another request");
    }
    const popup = globalThis.open?.(this.#url, "_blank", "popup,width=420,height=760");
    if (!popup)
      throw new SmtError("window_blocked", "the wallet's window opens only right after a click");
    const channel = new Channel((this.#window = popup), this.#url.origin);
    try {
      const network = await this.#connection.network(options);
      return await work(network, (message) => channel.send(message, deadline));
    } finally {
      channel.end();
      if (this.#window === popup) this.#window = undefined;
    }
  }
}

/**
 * Rethrows an error of verifying a reply. An error that is not final becomes `outcome_unknown`,
 * because the request may have happened.
 */
function unproven(error: unknown): never {
  if (error instanceof SmtError && error.final) throw error;
  const cause = error instanceof SmtError ? error : new SmtError("bad_reply", String(error));
  throw outcomeUnknown("the wallet's reply is not verified, so repeat the request", cause);
}

/** The exchange with one window of the wallet, which sends "ready", gets a request, and replies. */
class Channel {
  readonly #popup: Window;
  readonly #origin: string;
  readonly #listening = new AbortController();
  #isReady = false;
  #isSent = false;
  #reply: WalletReply | undefined;

  constructor(popup: Window, origin: string) {
    [this.#popup, this.#origin] = [popup, origin];
    const receive = ({ source, origin, data }: MessageEvent) => {
      if (source !== popup || origin !== this.#origin) return;
      if (data === "ready") this.#isReady = true;
      else this.#reply ??= Object(data);
    };
    addEventListener("message", receive, { signal: this.#listening.signal });
  }

  async send(message: object, deadline: Deadline): Promise<WalletReply> {
    await this.#until(() => this.#isReady, deadline).catch((error: SmtError) => {
      const cause = error.is("closed") ? new SmtError("declined", error.message) : error;
      throw cause.copy({ details: { signed: false } as SmtError["details"] });
    });
    this.#popup.postMessage(message, this.#origin);
    this.#isSent = true;
    await this.#until(() => this.#reply, deadline).catch((error) => {
      throw outcomeUnknown("the user may have approved the request, so repeat it", error);
    });
    const { error } = this.#reply!;
    if (!error) return this.#reply!;
    const details = { signed: error.signed !== false };
    throw new SmtError(String(error.kind), String(error.message), false, details);
  }

  /** Stops listening. A window that has its request stays open, because the user may be in it. */
  end(): void {
    this.#listening.abort();
    if (!this.#isSent) this.#popup.close();
  }

  async #until(hasArrived: () => unknown, deadline: Deadline): Promise<void> {
    // A last message can arrive after the window has closed, so wait once more.
    for (let wasClosed = false; !hasArrived(); await deadline.sleep(POLL_MS)) {
      if (wasClosed) throw new SmtError("closed", "the wallet's window was closed");
      wasClosed = this.#popup.closed;
    }
  }
}
