// Manages the subscriptions of a `Connection`. They share its socket (the `Link`), and are
// restarted whenever a new socket opens.
//
// A *watch* is a subscription to a getter's answer. A user interface should never mix answers from
// different states of one object, so the watches of an object are updated together. Their new
// answers are held back until two conditions are met, and then delivered in one task of the event
// loop:
//
// - The node has sent all notifications for the change. It sets `more` on all but the last.
// - No watch of the object is *lagging*. A watch lags if it has restarted, and the application
//   still has an answer from before the restart.
//
// The events of other subscriptions are delivered immediately.
import { badReply, notify, SmtError } from "./error.js";
import { closed, type Link } from "./link.js";
import { type LoginOptions, type Logins } from "./login.js";
import { applyPatch, type Frame } from "./patch.js";
import { u64Field } from "./reply.js";
import { OUT_OF_DATE, recover } from "./retry.js";
import { PATIENCE_MS } from "./wait.js";

/** What to subscribe to, and the subscriber's callbacks. */
export interface Topic {
  /** Returns the parameters of `smt_subscribe`, each time the subscription starts. */
  request: () => object;
  /** Receives each event. If it throws, the subscription restarts. */
  event: (event: any) => void;
  /** Receives the error that ends the subscription, and periodic errors while endpoints lag. */
  failed: (error: SmtError) => void;
  login: LoginOptions;
  /**
   * Throws if `event` would throw. It is called as soon as an answer arrives, so that a bad answer
   * is rejected before the answers of the object's other watches are delivered.
   */
  check?: ((event: any) => void) | undefined;
  /** Called when the object's watches have reached an ordinal, at which the last answer holds. */
  confirmed?: ((ordinal: bigint) => void) | undefined;
}

interface Subscription extends Topic {
  /** The id that the node has assigned on the current socket. */
  id?: string | undefined;
  /** The answer to which the next patch applies. */
  answer?: Uint8Array | undefined;
  /** The address of the object, if this is a watch. */
  object?: string | undefined;
  /** Whether this watch has ever delivered an answer. */
  hasDelivered?: boolean;
  /** A counter that rises with each start and stop, to detect the reply to an earlier start. */
  start: number;
  timer?: ReturnType<typeof setTimeout>;
  /** When to tell `failed` that the endpoints are behind. A successful start clears it. */
  reportAt?: number | undefined;
  /** How often in a row the node has answered `connection_full`. */
  refusals: number;
}

const RESTART_MS = 200;
/**
 * How often to retry after `connection_full`. That error can be temporary: a subscription
 * that was cancelled before its id arrived counts against the node's limit for another round trip.
 */
const REFUSALS_MAX = 10;

/** The subscriptions of one connection. @internal */
export class Subscriptions {
  readonly #link: Link;
  readonly #logins: Logins;
  readonly #all = new Set<Subscription>();
  readonly #byId = new Map<unknown, Subscription>();
  /** The newest undelivered answer of each watch. */
  readonly #held = new Map<Subscription, { event: unknown; ordinal: bigint }>();
  /** The watches that have delivered an answer, but have received none since they restarted. */
  readonly #lagging = new Set<Subscription>();
  /** Whether the last notification had `more` set. */
  #isWithinChange = false;

  constructor(link: Link, logins: Logins) {
    this.#logins = logins;
    this.#link = link;
  }

  /**
   * Adds a subscription, and returns a function that ends it. No event or error is delivered before
   * this method returns.
   */
  add(topic: Topic): () => void {
    const subscription: Subscription = { ...topic, start: 0, refusals: 0 };
    this.#all.add(subscription);
    if (this.#link.isClosed) queueMicrotask(() => this.#end(subscription, closed()));
    else this.#start(subscription);
    return () => this.#end(subscription);
  }

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** Starts all subscriptions on a socket that has just opened. */
  opened(): void {
    for (const subscription of this.#all) this.#start(subscription);
  }

  /** Forgets the ids and the undelivered answers of a socket that was lost. */
  lost(): void {
    this.#byId.clear();
    this.#held.clear();
    this.#isWithinChange = false;
    for (const subscription of this.#all) subscription.id = undefined;
  }

  endAll(error: SmtError): void {
    for (const subscription of [...this.#all]) this.#end(subscription, error);
  }

  /** Handles a JSON notification, and delivers the answers that are ready. */
  notified(params: any): void {
    this.#receive(params);
    this.#isWithinChange = params.more === true;
    this.#deliverHeld();
  }

  /**
   * Handles a binary notification by applying its patch to the previous answer. The subscriber gets
   * the same event as without patches, except that the answer is bytes instead of hex.
   */
  patched({ subscription: id, ordinal, patch, more }: Frame): void {
    const subscription = this.#byId.get(id);
    if (subscription) {
      this.#restartOnError(subscription, () => {
        subscription.answer = applyPatch(subscription.answer ?? new Uint8Array(), patch);
        this.#accept(subscription, { ordinal, answer: subscription.answer.slice() });
      });
    }
    this.#isWithinChange = more;
    this.#deliverHeld();
  }

  /**
   * Dispatches a JSON notification. If the node has closed the subscription, ends or restarts it.
   * If the getter requires a login, resubscribes with a login. Otherwise accepts the event.
   */
  #receive({ subscription: id, closed: reason, event }: any): void {
    const subscription = this.#byId.get(id);
    // The client has ended the subscription while the notification was in flight.
    if (!subscription) return;
    // `finished` means that no more events can come, as when the node has deleted the requested
    // operations. Other reasons, such as a slow reader or a node that stops, allow a restart.
    if (reason === "finished")
      return this.#end(
        subscription,
        new SmtError("pruned", "the node no longer has what comes next"),
      );
    if (reason !== undefined)
      return this.#restart(
        subscription,
        new SmtError(reason === "behind" ? reason : "ended", "the node has ended the subscription"),
      );
    const { signer, needsLogin } = subscription.login;
    if (!signer || needsLogin || event?.error?.data?.kind !== "login_required")
      return this.#restartOnError(subscription, () => this.#accept(subscription, event));
    subscription.login = { signer, needsLogin: true };
    this.#start(subscription);
  }

  /** Checks and holds back the answer of a watch. Delivers any other event immediately. */
  #accept(subscription: Subscription, event: unknown): void {
    if (subscription.object === undefined) return subscription.event(event);
    subscription.check?.(event);
    this.#held.set(subscription, { event, ordinal: u64Field(event, "ordinal") });
    this.#lagging.delete(subscription);
  }

  /**
   * Delivers the held answers of each object that has no lagging watch, unless more notifications
   * are due. Then tells all watches of these objects which ordinal they have reached.
   */
  #deliverHeld(): void {
    if (this.#isWithinChange || this.#held.size === 0) return;
    const waiting = new Set([...this.#lagging].map(({ object }) => object));
    const reached = new Map<string | undefined, bigint>();
    for (const [subscription, { event, ordinal }] of this.#held) {
      if (waiting.has(subscription.object)) continue;
      if (ordinal > (reached.get(subscription.object) ?? -1n))
        reached.set(subscription.object, ordinal);
      this.#held.delete(subscription);
      subscription.hasDelivered = true;
      this.#restartOnError(subscription, () => subscription.event(event));
    }
    for (const subscription of this.#all) {
      const ordinal = reached.get(subscription.object);
      if (ordinal !== undefined && !this.#lagging.has(subscription))
        notify(subscription.confirmed, ordinal);
    }
  }

  #restartOnError(subscription: Subscription, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#restart(
        subscription,
        error instanceof SmtError && error.retryable ? error : badReply("an event is malformed"),
      );
    }
  }

  /**
   * Subscribes at the node, replacing any earlier start. Without an open socket, `opened` does so
   * later. If the subscription is stopped before the reply arrives, the new id is unsubscribed.
   */
  #start(subscription: Subscription): void {
    this.#stop(subscription);
    if (!this.#link.isOpen) return;
    const { start } = subscription;
    const failed = (error: SmtError) =>
      subscription.start === start && this.#refused(subscription, error);
    const done = ({ subscription: id }: { subscription?: unknown }) => {
      if (typeof id !== "string" || this.#byId.has(id))
        return failed(badReply("it names no new subscription"));
      if (subscription.start !== start) return this.#unsubscribe(id);
      Object.assign(subscription, { id, reportAt: undefined, refusals: 0 });
      this.#byId.set(id, subscription);
    };
    const request: { topic?: unknown; address?: unknown } = subscription.request();
    subscription.object =
      request?.topic === "answer" ? String(request.address).toLowerCase() : undefined;
    // This sends the request, and logs the signer in if that is required.
    this.#logins.request("smt_subscribe", request, subscription.login, done, failed);
  }

  /**
   * Handles a failed `smt_subscribe`. Retries after a temporary error, and otherwise ends the
   * subscription. While the endpoints stay behind, tells the subscriber every `PATIENCE_MS`.
   */
  #refused(subscription: Subscription, error: SmtError): void {
    const isTemporary =
      error.retryable || (error.is("connection_full") && subscription.refusals++ < REFUSALS_MAX);
    if (!isTemporary) return this.#end(subscription, error);
    this.#restart(subscription, error);
    if (
      error.is(...OUT_OF_DATE) &&
      Date.now() > (subscription.reportAt ??= Date.now() + PATIENCE_MS)
    ) {
      subscription.reportAt = undefined;
      notify(subscription.failed, error);
    }
  }

  #restart(subscription: Subscription, cause: SmtError): void {
    this.#stop(subscription);
    // `recover` switches endpoints if that might help, and returns how long to pause.
    const pauseMs = recover(this.#link, cause, RESTART_MS);
    if (this.#all.has(subscription))
      subscription.timer = setTimeout(() => this.#start(subscription), pauseMs);
  }

  /** Removes a subscription for good, and passes `error`, if given, to the subscriber. */
  #end(subscription: Subscription, error?: SmtError): void {
    if (!this.#all.delete(subscription)) return;
    this.#stop(subscription);
    // The answers of the object's other watches might have been held back for this watch.
    if (this.#lagging.delete(subscription)) queueMicrotask(() => this.#deliverHeld());
    if (error) notify(subscription.failed, error);
  }

  /**
   * Unsubscribes at the node, and drops any held answer and pending restart. A watch that has
   * delivered an answer and has not ended is lagging from now on.
   */
  #stop(subscription: Subscription): void {
    subscription.start++;
    this.#held.delete(subscription);
    if (subscription.hasDelivered && this.#all.has(subscription)) this.#lagging.add(subscription);
    clearTimeout(subscription.timer);
    if (this.#byId.delete(subscription.id)) this.#unsubscribe(subscription.id!);
    subscription.id = subscription.answer = undefined;
  }

  #unsubscribe(subscription: string): void {
    const ignore = () => {};
    // Never queue this for the next socket, where the same id would mean another subscription.
    if (this.#link.isOpen) this.#link.request("smt_unsubscribe", { subscription }, ignore, ignore);
  }
}
