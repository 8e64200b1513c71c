// The wallet's payment form, and its card for interrupted payments.
//
// An interrupted payment, for example after a timeout or a reload, is *open*: it may still go
// through. So both components repeat it under its request id, which `BrowserWallet` has stored.
//
// `Foreign` and `foreign` make untrusted text safe to display.
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { useEffect, useRef, useState } from "preact/hooks";
import { type Network, type Payment, SmtError } from "../../../../sdk/typescript/src/index.js";
import { memoTextOf } from "../../../../sdk/typescript/src/payment.js";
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
import { type BrowserWallet, type OpenPayment } from "./open.js";

/** The delay between attempts to finish an open payment. */
const FINISH_PAUSE_MS = 2000;

/** Returns an error's message. That of an `SmtError` may come from the node, so it is sanitised. */
const text = (error: unknown) =>
  error instanceof SmtError
    ? foreign(error.message)
    : error instanceof Error
      ? error.message
      : String(error);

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
 * Repeats an open payment until it has an answer, and renders its status with a button that cancels
 * it. A memo is shown only if it is text, and not an encoded call (`callOf`).
 */
function Interrupted({ wallet, of }: { wallet: BrowserWallet; of: OpenPayment }) {
  const [open, setOpen] = useState(of);
  const [{ paid, error }, setLast] = useState<{ paid?: Payment; error?: SmtError }>({});
  const [isDismissed, setDismissed] = useState(false);
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    const attempt = () =>
      wallet.resume(open, { signal }).then(
        (paid) => setLast({ paid }),
        (error: SmtError) => {
          if (signal.aborted) return;
          setLast({ error });
          if (!error.final && !isLost(error)) setTimeout(attempt, FINISH_PAUSE_MS);
        },
      );
    void attempt();
    return () => leaving.abort();
  }, [wallet, open]);
  const cancel = () => {
    const unwanted = { ...open, isUnwanted: true };
    wallet.keep(unwanted);
    setOpen(unwanted);
  };
  const dismiss = () => {
    wallet.forget(open);
    setDismissed(true);
  };
  const status = () => {
    if (paid)
      return (
        <>
          it has gone through{open.isUnwanted && " before it could be cancelled"}.{" "}
          <Id of={paid.id} to="payment" />
        </>
      );
    if (error?.refused) return <Refused of={error} />;
    if (error?.is("cancelled"))
      return (
        <>
          it is cancelled, and has paid nothing. <Id of={error.details.id!} to="payment" />
        </>
      );
    if (error?.final) return text(error);
    if (error && isLost(error))
      return (
        <>
          only an archive can tell whether it has paid. Its request id is <code>{open.id}</code>.{" "}
          <button class="small" onClick={dismiss} disabled={isDismissed}>
            Forget it
          </button>
        </>
      );
    return (
      <>
        {open.isUnwanted
          ? "still open. This page keeps trying to cancel it."
          : "still open. This page keeps sending it, so do not pay it again. "}
        {!open.isUnwanted && (
          <button class="small" onClick={cancel}>
            Cancel
          </button>
        )}
        {error?.is("insufficient_funds") && <div>The account has too little money for that.</div>}
      </>
    );
  };
  return (
    <Notice tone={paid || error?.is("cancelled") ? "info" : "warn"}>
      <Money of={open.amount} /> to <Address of={open.payee} />
      {open.memo.length > 0 && !callOf(bytesToHex(open.memo)) && (
        <>
          {" "}
          for <Foreign text={memoTextOf(open.memo)} />
        </>
      )}
      : {status()}
    </Notice>
  );
}

/** Returns whether repeating or cancelling can no longer tell what has become of a payment. */
const isLost = (error: SmtError) => error.is("too_old", "revoked");

/**
 * Renders the wallet's open payments, and keeps showing those that get an answer. The parent
 * increments `failures` whenever the form leaves a payment open, which makes this read them again.
 */
export function Unfinished({ wallet, failures }: { wallet: BrowserWallet; failures: number }) {
  const [found, setFound] = useState(new Map<string, OpenPayment>());
  useEffect(() => {
    const stored = wallet.openPayments().map((open) => [open.id, open] as const);
    setFound((known) => new Map([...known, ...stored]));
  }, [wallet, failures]);
  if (found.size === 0) return null;
  return (
    <Card id="unfinished" title="Interrupted payments">
      {[...found.values()].map((open) => (
        <Interrupted key={open.id} wallet={wallet} of={open} />
      ))}
    </Card>
  );
}

interface PayProps {
  wallet: BrowserWallet;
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
  const submit = async (event: Event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const values = new FormData(form);
    const [payee, amount, memo] = ["payee", "amount", "memo"].map((name) =>
      String(values.get(name) ?? "").trim(),
    ) as [string, string, string];
    setStatus({ waitingFor: isObject(payee) ? "the object to accept or refuse it" : "a quorum" });
    try {
      const units = parseMoney(amount, network.currency);
      setStatus({ paid: await wallet.payOnce(payee, units, utf8ToBytes(memo)) });
      form.reset();
    } catch (error) {
      // `refused` means that the payee is an object that has refused the payment, which is final.
      if (error instanceof SmtError && error.refused) return setStatus({ refusal: error });
      if (!wallet.isOpen(error)) return setStatus({ error: `Not paid: ${text(error)}` });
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
