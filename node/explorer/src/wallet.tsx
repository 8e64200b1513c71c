import { bytesToHex, randomBytes } from "@noble/hashes/utils.js";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Connection, type FinishedPayment, Key, type Network, type Payment, SmtError, Wallet } from "../../../sdk/typescript/src/index.js";
import { Payments } from "./account.js";
import { home, kept, useNetwork, useReply } from "./net.js";
import { type Account, type NodeInfo } from "./rpc.js";
import { Amount, foreign, Name, Trouble } from "./text.js";

const PLACE = "smt development key";
const FINISH_PAUSE_MS = 2000;

function storedKey(): Key | undefined {
  try {
    return Key.import(kept(PLACE) ?? "");
  } catch {
    return undefined;
  }
}

/** The key of this browser, which all tabs share. A stored key is never replaced, and is deleted only after a question. */
function useKey() {
  const [key, setKey] = useState(storedKey);
  const [wasRefused, setRefused] = useState(false);
  const refresh = () => {
    const stored = storedKey();
    setKey((shown) => (shown?.export() === stored?.export() ? shown : stored));
  };
  useEffect(() => {
    addEventListener("storage", refresh);
    return () => removeEventListener("storage", refresh);
  }, []);
  const keep = (fresh: Key) => {
    if (!storedKey()) localStorage.setItem(PLACE, fresh.export());
    setRefused(storedKey()?.export() !== fresh.export());
    refresh();
  };
  const forget = () => {
    const isSure = confirm("Delete this key? Without a copy of its secret, its money is lost.");
    if (isSure && storedKey()?.export() === key?.export()) localStorage.removeItem(PLACE);
    setRefused(false);
    refresh();
  };
  return { key, wasRefused, keep, forget };
}

const connections = new Map<string, Connection>();

/** A connection that signs for this network only. It outlives the view, so that a payment goes on when the user looks elsewhere. */
function connectionTo({ hash }: Network): Connection {
  if (!connections.has(hash)) connections.set(hash, new Connection(home, { genesis: hash }));
  return connections.get(hash)!;
}

const text = (error: unknown) => (error instanceof SmtError ? foreign(error.message) : String(error));

const isOpen = ({ payment, error }: FinishedPayment) => !payment && (!error || error.kind === "outcome_unknown");

/** Finishes and shows the payments that a reload or a failure has left open. It looks again whenever `failures` changes. */
function Unfinished({ wallet, failures }: { wallet: Wallet; failures: number }) {
  const [found, setFound] = useState(new Map<string, FinishedPayment>());
  const [error, setError] = useState("");
  useEffect(() => {
    const leaving = new AbortController();
    const { signal } = leaving;
    const note = (all: FinishedPayment[]) => setFound((known) => new Map([...known, ...all.map((one) => [one.open.id, one] as const)]));
    const finish = async () => {
      const open = await wallet.openPayments({ signal });
      note(open.map((open) => ({ open })));
      const finished = await wallet.finishPayments({ signal });
      // Another tab has shown what is left out.
      const isGone = (one: FinishedPayment) => isOpen(one) && !finished.some(({ open }) => open.id === one.open.id);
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
    <section id="unfinished" role="status">
      <h2>Interrupted payments</h2>
      {error && <p class="trouble">They cannot be finished now: {error}</p>}
      {[...found.values()].map((one) => (
        <p key={one.open.id}>
          <Amount of={one.open.amount} /> to <Name of={one.open.payee} to="account" />
          {one.open.memoText && <> for <bdi>{foreign(one.open.memoText)}</bdi></>}:{" "}
          {one.payment ? <>it has gone through. <Name of={one.open.id} to="payment" /></>
            : isOpen(one) ? "still open. This page keeps sending it, so do not pay it again."
            : <span class="trouble">{text(one.error)}</span>}
        </p>
      ))}
    </section>
  );
}

/** `interrupted` is called when a payment is left open. */
function Pay({ wallet, network, interrupted }: { wallet: Wallet; network: Network; interrupted: () => void }) {
  const [said, setSaid] = useState<{ error?: string; paid?: Payment; waits?: boolean }>({});
  /** The idempotency keys of purchases without an outcome, by their terms. Pressing Pay again continues such a purchase. */
  const purchases = useRef(new Map<string, string>()).current;
  const submit = async (event: Event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const values = new FormData(form);
    const [payee, amount, memo] = ["payee", "amount", "memo"].map((name) => String(values.get(name) ?? "").trim()) as [string, string, string];
    const terms = JSON.stringify([payee.toLowerCase(), amount, memo]);
    const idempotencyKey = purchases.get(terms) ?? bytesToHex(randomBytes(16));
    setSaid({ waits: true });
    try {
      if (!/^[1-9]\d*$/.test(amount)) throw new SmtError("invalid_value", "the amount is a whole number above 0");
      setSaid({ paid: await wallet.pay(payee, BigInt(amount), { memo, idempotencyKey }) });
      purchases.delete(terms);
      form.reset();
    } catch (error) {
      const kind = error instanceof SmtError && error.kind;
      if (kind === "void") purchases.delete(terms);
      if (kind === "outcome_unknown") purchases.set(terms, idempotencyKey);
      if (!purchases.has(terms)) return setSaid({ error: `Not paid: ${text(error)}` });
      setSaid({ error: "It may still be paid. Pressing Pay again with the same values does not pay twice." });
      interrupted();
    }
  };
  return (
    <form onSubmit={submit} aria-labelledby="pay">
      <h2 id="pay">Pay</h2>
      <label>To <input name="payee" required autocomplete="off" spellcheck={false} placeholder={`${network.address_prefix}1…`} /></label>
      <label>Amount <input name="amount" required inputMode="numeric" autocomplete="off" /></label>
      <label>Memo <input name="memo" maxLength={64} autocomplete="off" /></label>
      {network.fee > 0n && <p class="quiet">Each payment also costs a fee of <Amount of={network.fee} />.</p>}
      <button disabled={said.waits}>Pay</button>
      <p role="status">
        {said.waits && "Waiting for a quorum …"}
        {said.error && <span class="trouble">{said.error}</span>}
        {said.paid && <>Paid, and irrevocable. <a href={`#/payment/${said.paid.id}`}>See its way</a></>}
        {said.paid?.replayed && " This is the interrupted payment, not a second one."}
      </p>
    </form>
  );
}

/** `imports`: whether it accepts a key from elsewhere. A test network's page comes from a stranger, and a key is valid on every network. */
function Open({ keep, imports }: { keep: (key: Key) => void; imports: boolean }) {
  const [error, setError] = useState("");
  const open = (key: () => Key) => {
    try {
      keep(key());
    } catch (error) {
      setError(text(error));
    }
  };
  const submit = (event: Event) => {
    event.preventDefault();
    const secret = String(new FormData(event.currentTarget as HTMLFormElement).get("secret")).trim();
    open(() => Key.import(secret));
  };
  return (
    <>
      <p>A key in this browser, for trying things out. It is stored unprotected: never use it on a network of value.</p>
      <button onClick={() => open(Key.make)}>Make a key</button>
      {imports && (
        <form onSubmit={submit}>
          <label>Or import one <input name="secret" required autocomplete="off" spellcheck={false} placeholder="64 hex digits" /></label>
          <button>Import</button>
          <p role="status" class="trouble">{error}</p>
        </form>
      )}
    </>
  );
}

function Opened({ signer, network, info, forget }: { signer: Key; network: Network; info: NodeInfo; forget: () => void }) {
  const wallet = useMemo(() => new Wallet(connectionTo(network), signer), [signer, network]);
  const address = signer.address(network.address_prefix);
  const [failures, setFailures] = useState(0);
  const { reply: account, error } = useReply<Account>("smt_getAccount", { address }, 1000);
  const [said, setSaid] = useState("");
  const take = async () => {
    setSaid("Asking the faucet …");
    await wallet.faucet().then(() => setSaid("It has paid."), (error) => setSaid(text(error)));
  };
  return (
    <>
      <p>Your address: <a href={`#/account/${address}`} id="address">{address}</a></p>
      {error?.retryable && !account ? <Trouble of={error} what="Your balance" /> : <p>You have <output id="balance"><Amount of={account?.balance ?? 0n} /></output>.</p>}
      {info.faucet && <p><button onClick={() => void take()}>Get money from the faucet</button> <span role="status">{said}</span></p>}
      <Unfinished wallet={wallet} failures={failures} />
      <Pay wallet={wallet} network={network} interrupted={() => setFailures((count) => count + 1)} />
      <Payments address={address} />
      <details><summary>The secret key</summary><p><code>{signer.export()}</code></p><button onClick={forget}>Delete it from this browser</button></details>
    </>
  );
}

export function WalletPage({ info }: { info: NodeInfo }) {
  const { key, wasRefused, keep, forget } = useKey();
  const { reply: network, error } = useNetwork(info);
  // A signature names only the network's number, so a development genesis with a low one is treated as having value.
  if (info.kind === "value" || (network && !network.isDevelopment && network.kind !== "test")) {
    return <main><h1>Wallet</h1><p>This is a network of value. No web page should ask for its keys, and this one does not. Use <code>smt-node wallet</code>.</p></main>;
  }
  return (
    <main>
      <h1>Wallet</h1>
      {wasRefused && <p class="trouble" role="alert">Another tab has stored a key already, so this browser keeps that one.</p>}
      {!network ? <Trouble of={error} what="The network's genesis" />
        : key ? <Opened key={key.address(network.address_prefix)} signer={key} network={network} info={info} forget={forget} />
        : <Open keep={keep} imports={network.isDevelopment} />}
    </main>
  );
}
