// The wallet's payment form, and its card for interrupted payments.
//
// A payment is *open* if the wallet has signed it and recorded it in its journal, but does not know
// the outcome, for example after a timeout or a reload. An open payment may still go through. So
// both components resend it instead of signing another, which could pay twice.
//
// `Foreign` and `foreign` make untrusted text safe to display.
import { bytesToHex, randomBytes } from "@noble/hashes/utils.js";
import { useEffect, useRef, useState } from "preact/hooks";
import {
  type FinishedPayment,
  type Network,
  type Payment,
  SmtError,
  type Wallet,
} from "../../../../sdk/typescript/src/index.js";
import {
  Address,
  Card,
  Field,
  Foreign,
  foreign,
  href,
  Id,
  isObject,
  Money,
  Notice,
  parseMoney,
} from "../ui.js";
import { callOf } from "./call.js";

/** The delay between attempts to finish the open payments. */
const FINISH_PAUSE_MS = 2000;

/** Returns an error's message. That of an `SmtError` may come from the node, so it is sanitised. */
const text = (error: unknown) =>
  error instanceof SmtError
    ? foreign(error.message)
    : error instanceof Error
      ? error.message
      : String(error);

/** Returns whether a payment has neither succeeded nor definitely failed. */
const isOpen = ({ payment, error }: FinishedPayment) =>
  !payment && (!error || error.is("outcome_unknown"));

/** Renders the end of a sentence about a payment that an object has refused, with the reason. */
const Refused = ({ of: { kind, message, details } }: { of: SmtError }) => (
  <>
    the object has refused it, and sends the money back.{" "}
    {details.id && <a href={href("payment", details.id)}>See its way</a>}
    <div>
      <Foreign text={message === kind ? kind : `${kind}: ${message}`} />
    </div>
  </>
);

/**
 * Resends the wallet's open payments until each has an outcome, and renders their status. The
 * parent increments `failures` whenever the form leaves a payment open, which makes this component
 * read the journal again. A memo is shown only if it is text, and not an encoded call (`callOf`).
 */
export function Unfinished({ wallet, failures }: { wallet: Wallet; failures: number }) {
  const [found, setFound] = useState(new Map<string, FinishedPayment>());
  const [error, setError] = useState("");
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    const addToList = (all: FinishedPayment[]) =>
      setFound((known) => new Map([...known, ...all.map((one) => [one.open.id, one] as const)]));
    // Makes one attempt to finish all open payments, and returns whether none remains open.
    const finish = async () => {
      const open = await wallet.openPayments({ signal });
      addToList(open.map((open) => ({ open })));
      const finished = await wallet.finishPayments({ signal });
      // If an open payment is missing from `finished`, another tab has taken care of it and shows
      // its outcome. Remove it from this list.
      const isGone = (one: FinishedPayment) =>
        isOpen(one) && !finished.some(({ open }) => open.id === one.open.id);
      setFound((known) => new Map([...known].filter(([, one]) => !isGone(one))));
      addToList(finished);
      setError("");
      return !finished.some(isOpen);
    };
    const finishOrRetry = async () => {
      const isDone = await finish().catch((error) => !signal.aborted && setError(text(error)));
      if (!isDone && !signal.aborted) setTimeout(finishOrRetry, FINISH_PAUSE_MS);
    };
    void finishOrRetry();
    return () => leaving.abort();
  }, [wallet, failures]);
  if (found.size === 0 && !error) return null;
  return (
    <Card id="unfinished" title="Interrupted payments">
      {error && <Notice tone="warn">They cannot be finished now: {error}</Notice>}
      {[...found.values()].map((one) => (
        <Notice key={one.open.id} tone={one.payment ? "info" : "warn"}>
          <Money of={one.open.amount} /> to <Address of={one.open.payee} />
          {one.open.memoText && !callOf(bytesToHex(one.open.memo)) && (
            <>
              {" "}
              for <Foreign text={one.open.memoText} />
            </>
          )}
          :{" "}
          {one.payment ? (
            <>
              it has gone through. <Id of={one.open.id} to="payment" />
            </>
          ) : isOpen(one) ? (
            "still open. This page keeps sending it, so do not pay it again."
          ) : one.error?.refused ? (
            <Refused of={one.error} />
          ) : (
            text(one.error)
          )}
        </Notice>
      ))}
    </Card>
  );
}

interface PayProps {
  wallet: Wallet;
  network: Network;
  /** The payees for which the form has shortcut buttons. */
  known: { name: string; address: string }[];
  /** Called when a payment is left open. */
  interrupted: () => void;
}

/** Renders the payment form, sends the payment on submit, and shows its progress and outcome. */
export function Pay({ wallet, network, known, interrupted }: PayProps) {
  const payeeInput = useRef<HTMLInputElement>(null);
  const [status, setStatus] = useState<{
    error?: string;
    refusal?: SmtError;
    paid?: Payment;
    /** While the payment is in progress: what it is waiting for, as text for the user. */
    waitingFor?: string;
  }>({});
  /**
   * The idempotency keys of this form's open payments, by payee, amount and memo. Submitting the
   * same values again reuses the key, so the wallet resumes that payment instead of paying twice.
   */
  const openKeys = useRef(new Map<string, string>()).current;
  const submit = async (event: Event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const values = new FormData(form);
    const [payee, amount, memo] = ["payee", "amount", "memo"].map((name) =>
      String(values.get(name) ?? "").trim(),
    ) as [string, string, string];
    const terms = JSON.stringify([payee.toLowerCase(), amount, memo]);
    // The idempotency key is random, so no other device can have paid with it. That is why
    // `idempotencyPeriod: 0` below turns off the wallet's search for such a payment.
    let idempotencyKey = openKeys.get(terms) ?? bytesToHex(randomBytes(16));
    setStatus({ waitingFor: isObject(payee) ? "the object to accept or refuse it" : "a quorum" });
    try {
      const units = parseMoney(amount, network.currency);
      // The journal also has the payments that were left open before a reload, or by another tab.
      const equal = (await wallet.openPayments()).find(
        (open) =>
          open.payee === payee.toLowerCase() && open.amount === units && open.memoText === memo,
      );
      if (equal?.idempotencyKey) {
        idempotencyKey = equal.idempotencyKey;
        openKeys.set(terms, idempotencyKey);
      }
      setStatus({
        paid: await wallet.pay(payee, units, { memo, idempotencyKey, idempotencyPeriod: 0 }),
      });
      openKeys.delete(terms);
      form.reset();
    } catch (error) {
      // `refused` means that the payee is an object that has refused the payment, which is final.
      if (error instanceof SmtError && error.refused) {
        openKeys.delete(terms);
        return setStatus({ refusal: error });
      }
      const kind = error instanceof SmtError && error.kind;
      if (kind === "outcome_unknown") openKeys.set(terms, idempotencyKey);
      // Report "Not paid" only if no attempt with these values has had an unknown outcome.
      if (!openKeys.has(terms)) return setStatus({ error: `Not paid: ${text(error)}` });
      setStatus({
        error:
          "Its outcome is not known yet. Until it is, pressing Pay again with the same values " +
          "does not pay twice.",
      });
      interrupted();
    }
  };
  return (
    <Card title="Send a payment">
      <form class="stack" onSubmit={submit}>
        <Field label="To">
          <input
            ref={payeeInput}
            name="payee"
            required
            autocomplete="off"
            spellcheck={false}
            placeholder={`${network.address_prefix}1…`}
          />
        </Field>
        {known.length > 0 && (
          <div class="row" role="group" aria-label="Known payees">
            {known.map(({ name, address }) => (
              <button
                type="button"
                class="small"
                onClick={() => (payeeInput.current!.value = address)}
              >
                {foreign(name)}
              </button>
            ))}
          </div>
        )}
        <Field
          label={network.currency ? `Amount in ${network.currency.name}` : "Amount"}
          hint={
            network.fee > 0n && (
              <>
                plus a fee of <Money of={network.fee} />
              </>
            )
          }
        >
          <input name="amount" required inputMode="decimal" autocomplete="off" />
        </Field>
        <Field label="Memo" hint="public, at most 64 bytes">
          <input name="memo" autocomplete="off" />
        </Field>
        <button class="primary" disabled={status.waitingFor !== undefined}>
          Pay
        </button>
        {status.waitingFor && <Notice>Waiting for {status.waitingFor} …</Notice>}
        {status.refusal && (
          <Notice tone="bad">
            Not paid: <Refused of={status.refusal} />
          </Notice>
        )}
        {status.error && <Notice tone="bad">{status.error}</Notice>}
        {status.paid && (
          <Notice tone="info">
            {status.paid.answer
              ? "Paid, and the object has accepted it."
              : "Paid, and irrevocable."}{" "}
            {status.paid.replayed && "This is the interrupted payment, not a second one. "}
            <a href={href("payment", status.paid.id)}>See its way</a>
          </Notice>
        )}
      </form>
    </Card>
  );
}
