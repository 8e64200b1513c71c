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

const FINISH_PAUSE_MS = 2000;

const text = (error: unknown) =>
  error instanceof SmtError
    ? foreign(error.message)
    : error instanceof Error
      ? error.message
      : String(error);

const isOpen = ({ payment, error }: FinishedPayment) =>
  !payment && (!error || error.is("outcome_unknown"));

const Refused = ({ of: { kind, message, details } }: { of: SmtError }) => (
  <>
    the object has refused it, and sends the money back.{" "}
    {details.id && <a href={href("payment", details.id)}>See its way</a>}
    <div>
      <Foreign text={message === kind ? kind : `${kind}: ${message}`} />
    </div>
  </>
);

/** Finishes and shows the payments that a reload or a failure has left open. It looks again whenever `failures` changes. */
export function Unfinished({ wallet, failures }: { wallet: Wallet; failures: number }) {
  const [found, setFound] = useState(new Map<string, FinishedPayment>());
  const [error, setError] = useState("");
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    const note = (all: FinishedPayment[]) =>
      setFound((known) => new Map([...known, ...all.map((one) => [one.open.id, one] as const)]));
    const finish = async () => {
      const open = await wallet.openPayments({ signal });
      note(open.map((open) => ({ open })));
      const finished = await wallet.finishPayments({ signal });
      // Another tab has shown what is left out.
      const isGone = (one: FinishedPayment) =>
        isOpen(one) && !finished.some(({ open }) => open.id === one.open.id);
      setFound((known) => new Map([...known].filter(([, one]) => !isGone(one))));
      note(finished);
      setError("");
      return !finished.some(isOpen);
    };
    const look = async () => {
      const isDone = await finish().catch((error) => !signal.aborted && setError(text(error)));
      if (!isDone && !signal.aborted) setTimeout(look, FINISH_PAUSE_MS);
    };
    void look();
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
  /** Payees to offer. */
  known: { name: string; address: string }[];
  /** Called when a payment is left open. */
  interrupted: () => void;
}

export function Pay({ wallet, network, known, interrupted }: PayProps) {
  const payeeInput = useRef<HTMLInputElement>(null);
  const [said, setSaid] = useState<{
    error?: string;
    refusal?: SmtError;
    paid?: Payment;
    waits?: string;
  }>({});
  /** The idempotency keys of purchases without an outcome, by their terms. Pressing Pay again continues such a purchase. */
  const purchases = useRef(new Map<string, string>()).current;
  const submit = async (event: Event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const values = new FormData(form);
    const [payee, amount, memo] = ["payee", "amount", "memo"].map((name) =>
      String(values.get(name) ?? "").trim(),
    ) as [string, string, string];
    const terms = JSON.stringify([payee.toLowerCase(), amount, memo]);
    // The key is random, so no other device has it and the wallet need not search for it.
    const idempotencyKey = purchases.get(terms) ?? bytesToHex(randomBytes(16));
    setSaid({ waits: isObject(payee) ? "the object to accept or refuse it" : "a quorum" });
    try {
      setSaid({
        paid: await wallet.pay(payee, parseMoney(amount, network.currency), {
          memo,
          idempotencyKey,
          idempotencyPeriod: 0,
        }),
      });
      purchases.delete(terms);
      form.reset();
    } catch (error) {
      if (error instanceof SmtError && error.refused) {
        purchases.delete(terms);
        return setSaid({ refusal: error });
      }
      const kind = error instanceof SmtError && error.kind;
      if (kind === "outcome_unknown") purchases.set(terms, idempotencyKey);
      if (!purchases.has(terms)) return setSaid({ error: `Not paid: ${text(error)}` });
      setSaid({
        error:
          "Its outcome is not known yet. Pressing Pay again with the same values does not pay twice.",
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
        <button class="primary" disabled={said.waits !== undefined}>
          Pay
        </button>
        {said.waits && <Notice>Waiting for {said.waits} …</Notice>}
        {said.refusal && (
          <Notice tone="bad">
            Not paid: <Refused of={said.refusal} />
          </Notice>
        )}
        {said.error && <Notice tone="bad">{said.error}</Notice>}
        {said.paid && (
          <Notice tone="info">
            {said.paid.answer ? "Paid, and the object has accepted it." : "Paid, and irrevocable."}{" "}
            {said.paid.replayed && "This is the interrupted payment, not a second one. "}
            <a href={href("payment", said.paid.id)}>See its way</a>
          </Notice>
        )}
      </form>
    </Card>
  );
}
