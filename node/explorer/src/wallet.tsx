import { useMemo, useState } from "preact/hooks";
import { Key, SmtError, Wallet } from "../../../sdk/typescript/src/index.js";
import { Payments } from "./account.js";
import { connection, kept, useReply } from "./net.js";
import { type Account, type NodeInfo } from "./rpc.js";
import { Amount, foreign, Trouble } from "./text.js";

const PLACE = "smt development key";

/** The key of this browser. It is worth nothing: everybody can take money from the faucet. */
function useKey(): [Key | undefined, (key: Key | undefined) => void] {
  const [key, setKey] = useState(() => {
    try {
      return Key.import(kept(PLACE) ?? "");
    } catch {
      return undefined;
    }
  });
  const keep = (key: Key | undefined) => {
    if (key) localStorage.setItem(PLACE, key.export());
    else localStorage.removeItem(PLACE);
    setKey(key);
  };
  return [key, keep];
}

const text = (error: unknown) => (error instanceof SmtError ? foreign(error.message) : String(error));

function Pay({ wallet, prefix, fee }: { wallet: Wallet; prefix: string; fee: string | undefined }) {
  const [said, setSaid] = useState<{ error?: string; id?: string; waits?: boolean }>({});
  const submit = async (event: Event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const values = new FormData(form);
    const read = (name: string) => String(values.get(name) ?? "").trim();
    setSaid({ waits: true });
    try {
      if (!/^[1-9]\d*$/.test(read("amount"))) throw new SmtError("invalid_value", "the amount is a whole number above 0");
      const { id } = await wallet.pay(read("payee"), BigInt(read("amount")), { memo: read("memo") });
      setSaid({ id });
      form.reset();
    } catch (error) {
      const isOpen = error instanceof SmtError && (error.retryable || error.kind === "seq_conflict");
      setSaid({ error: isOpen ? `It may still be paid: press Pay again with the same values. ${text(error)}` : `Not paid: ${text(error)}` });
    }
  };
  return (
    <form onSubmit={submit} aria-labelledby="pay">
      <h2 id="pay">Pay</h2>
      <label>To <input name="payee" required autocomplete="off" spellcheck={false} placeholder={`${prefix}1…`} /></label>
      <label>Amount <input name="amount" required inputMode="numeric" autocomplete="off" /></label>
      <label>Memo <input name="memo" maxLength={64} autocomplete="off" /></label>
      {fee && <p class="quiet">Each payment also costs a fee of <Amount of={fee} />.</p>}
      <button disabled={said.waits}>Pay</button>
      <p role="status">
        {said.waits && "Waiting for a quorum …"}
        {said.error && <span class="trouble">{said.error}</span>}
        {said.id && <>Paid, and irrevocable. <a href={`#/payment/${said.id}`}>See its way</a></>}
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

function Opened({ wallet, address, info, secret, forget }: { wallet: Wallet; address: string; info: NodeInfo; secret: string; forget: () => void }) {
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
      <Pay wallet={wallet} prefix={info.address_prefix} fee={info.limits.prices?.fee} />
      <Payments address={address} />
      <details><summary>The secret key</summary><p><code>{secret}</code></p><button onClick={forget}>Delete it from this browser</button></details>
    </>
  );
}

export function WalletPage({ info }: { info: NodeInfo }) {
  const [key, keep] = useKey();
  const wallet = useMemo(() => key && new Wallet(connection, key, localStorage), [key]);
  if (info.kind !== "development" && info.kind !== "test") {
    return <main><h1>Wallet</h1><p>This is a network of value. No web page should ask for its keys, and this one does not. Use <code>smt-node wallet</code>.</p></main>;
  }
  return (
    <main>
      <h1>Wallet</h1>
      {key && wallet ? (
        <Opened wallet={wallet} address={key.address(info.address_prefix)} info={info} secret={key.export()} forget={() => keep(undefined)} />
      ) : (
        <Open keep={keep} imports={info.kind === "development"} />
      )}
    </main>
  );
}
