// The subscriptions of a connection. All share its socket, and start anew on the next one.
//
// The watches of one object change together. Their answers are held until the node's change is complete, and until each watch that shows an
// answer of an earlier subscription has a new one. Then all are delivered in one task.
import { badReply, notify, SmtError } from "./error.js";
import { closed, type Link } from "./link.js";
import { type LoginOptions, type Logins } from "./login.js";
import { applyPatch, type Frame } from "./patch.js";
import { u64Field } from "./reply.js";
import { OUT_OF_DATE, recover } from "./retry.js";
import { PATIENCE_MS } from "./wait.js";

/** What to follow. See `Connection.subscribe`. */
export interface Topic {
  request: () => object;
  event: (event: any) => void;
  failed: (error: SmtError) => void;
  login: LoginOptions;
  /** Throws if `event` would. It is called when an answer arrives, so that a bad one is refused before the others are delivered. */
  check?: ((event: any) => void) | undefined;
  /** Another watch has shown that the last answer still holds at an ordinal. */
  confirmed?: ((ordinal: bigint) => void) | undefined;
}

interface Subscription extends Topic {
  /** The node's name for it, on the present socket. */
  id?: string | undefined;
  /** The answer to which the next patch applies. */
  answer?: Uint8Array | undefined;
  /** The address of the object, if the topic is `answer`. */
  object?: string | undefined;
  hasShown?: boolean;
  /** Changes with each start and stop, so that the reply to an earlier start is recognized. */
  start: number;
  timer?: ReturnType<typeof setTimeout>;
  /** When `failed` is told that the endpoints are behind, unless one takes the subscription before. */
  reportAt?: number | undefined;
  /** How often in a row the node has had no room for it. */
  refusals: number;
}

const RESTART_MS = 200;
/** A subscription that was ended before the node had confirmed it takes room there for a round trip more. */
const REFUSALS_MAX = 10;

/** @internal */
export class Subscriptions {
  readonly #link: Link;
  readonly #logins: Logins;
  readonly #all = new Set<Subscription>();
  readonly #byId = new Map<unknown, Subscription>();
  /** The newest answers that are not delivered yet. */
  readonly #held = new Map<Subscription, { event: unknown; ordinal: bigint }>();
  /** The watches that show an answer and have none from their present subscription. */
  readonly #lagging = new Set<Subscription>();
  #isWithinChange = false;

  constructor(link: Link, logins: Logins) {
    this.#logins = logins;
    this.#link = link;
  }

  /** Returns what ends the subscription. None of its functions is called before this returns. */
  add(topic: Topic): () => void {
    const subscription: Subscription = { ...topic, start: 0, refusals: 0 };
    this.#all.add(subscription);
    if (this.#link.isClosed) queueMicrotask(() => this.#end(subscription, closed()));
    else this.#start(subscription);
    return () => this.#end(subscription);
  }

  opened(): void {
    for (const subscription of this.#all) this.#start(subscription);
  }

  lost(): void {
    this.#byId.clear();
    this.#held.clear();
    this.#isWithinChange = false;
    for (const subscription of this.#all) subscription.id = undefined;
  }

  endAll(error: SmtError): void {
    for (const subscription of [...this.#all]) this.#end(subscription, error);
  }

  notified(params: any): void {
    this.#receive(params);
    this.#isWithinChange = params.more === true;
    this.#release();
  }

  /** The topic gets the event that it would have got without patches, but with bytes in place of hex. */
  patched({ subscription: id, ordinal, patch, more }: Frame): void {
    const subscription = this.#byId.get(id);
    if (subscription) {
      this.#attempt(subscription, () => {
        subscription.answer = applyPatch(subscription.answer ?? new Uint8Array(), patch);
        this.#accept(subscription, { ordinal, answer: subscription.answer.slice() });
      });
    }
    this.#isWithinChange = more;
    this.#release();
  }

  #receive({ subscription: id, closed: reason, event }: any): void {
    const subscription = this.#byId.get(id);
    // It was ended here while the notification was under way.
    if (!subscription) return;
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
      return this.#attempt(subscription, () => this.#accept(subscription, event));
    subscription.login = { signer, needsLogin: true };
    this.#start(subscription);
  }

  #accept(subscription: Subscription, event: unknown): void {
    if (subscription.object === undefined) return subscription.event(event);
    subscription.check?.(event);
    this.#held.set(subscription, { event, ordinal: u64Field(event, "ordinal") });
    this.#lagging.delete(subscription);
  }

  /** Delivers the answers of each object whose watches all have one of the same state. */
  #release(): void {
    if (this.#isWithinChange || this.#held.size === 0) return;
    const waiting = new Set([...this.#lagging].map(({ object }) => object));
    const reached = new Map<string | undefined, bigint>();
    for (const [subscription, { event, ordinal }] of this.#held) {
      if (waiting.has(subscription.object)) continue;
      if (ordinal > (reached.get(subscription.object) ?? -1n))
        reached.set(subscription.object, ordinal);
      this.#held.delete(subscription);
      subscription.hasShown = true;
      this.#attempt(subscription, () => subscription.event(event));
    }
    for (const subscription of this.#all) {
      const ordinal = reached.get(subscription.object);
      if (ordinal !== undefined && !this.#lagging.has(subscription))
        notify(subscription.confirmed, ordinal);
    }
  }

  #attempt(subscription: Subscription, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#restart(
        subscription,
        error instanceof SmtError && error.retryable ? error : badReply("an event is malformed"),
      );
    }
  }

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
    this.#logins.request("smt_subscribe", request, subscription.login, done, failed);
  }

  #refused(subscription: Subscription, error: SmtError): void {
    const mayPass =
      error.retryable ||
      (error.is("too_many_subscriptions") && subscription.refusals++ < REFUSALS_MAX);
    if (!mayPass) return this.#end(subscription, error);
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
    const pauseMs = recover(this.#link, cause, RESTART_MS);
    if (this.#all.has(subscription))
      subscription.timer = setTimeout(() => this.#start(subscription), pauseMs);
  }

  #end(subscription: Subscription, error?: SmtError): void {
    if (!this.#all.delete(subscription)) return;
    this.#stop(subscription);
    // The other watches of its object may have waited for it.
    if (this.#lagging.delete(subscription)) queueMicrotask(() => this.#release());
    if (error) notify(subscription.failed, error);
  }

  #stop(subscription: Subscription): void {
    subscription.start++;
    this.#held.delete(subscription);
    if (subscription.hasShown && this.#all.has(subscription)) this.#lagging.add(subscription);
    clearTimeout(subscription.timer);
    if (this.#byId.delete(subscription.id)) this.#unsubscribe(subscription.id!);
    subscription.id = subscription.answer = undefined;
  }

  #unsubscribe(subscription: string): void {
    const ignore = () => {};
    // On the next socket the same id names another subscription.
    if (this.#link.isOpen) this.#link.request("smt_unsubscribe", { subscription }, ignore, ignore);
  }
}
