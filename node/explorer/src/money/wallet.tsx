// The Wallet page, for trying out payments. It is disabled on networks with real money.
//
// The wallet signs either with the user's own key, which is stored in the browser, or with the key
// of a *development account*. A development network funds these accounts at genesis, and its nodes
// publish their secret keys.
//
// `Trouble` shows a request's error, or a placeholder while the request is loading. `Foreign` and
// `foreign` make untrusted text safe to display.
import "./money.css";
import { type ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { Key, type Network, type Wallet } from "../../../../sdk/typescript/src/index.js";
import { signingConnection, useReply } from "../net.js";
import { type DevelopmentAccount, type NodeInfo } from "../rpc.js";
import {
  Card,
  Columns,
  Copy,
  Field,
  Foreign,
  foreign,
  href,
  Notice,
  Page,
  Trouble,
  useAction,
} from "../ui.js";
import { isFalse, Unverified, useNetwork } from "../verify.js";
import { Balance, Contradiction, useBalances } from "./balance.js";
import { Payments } from "./history.js";
import { hasValue, useKey } from "./key.js";
import { BrowserWallet } from "./open.js";
import { Pay, Unfinished } from "./pay.js";

/** The maximum number of development accounts that are offered as payers or payees. */
const OFFERED_MAX = 6;

/** The props that the wallet's components share. */
interface WalletProps {
  info: NodeInfo;
  network: Network;
  accounts: DevelopmentAccount[];
}

/**
 * Renders the choices for a user without a key: generate one, or, on a development network, import
 * one or use a development account. `keep` stores the new key in the browser.
 */
function NewKey({ keep, network, accounts }: WalletProps & { keep: (key: Key) => void }) {
  // `run` calls an action, and puts the message of any exception into `error`.
  const { error, run } = useAction();
  const submit = (event: Event) => {
    event.preventDefault();
    const secret = String(
      new FormData(event.currentTarget as HTMLFormElement).get("secret"),
    ).trim();
    void run(() => keep(Key.import(secret)));
  };
  return (
    <Columns>
      <Card
        title="Your own key"
        note="It is stored unprotected in this browser, so never use it on a network of value."
      >
        <button class="primary" onClick={() => run(() => keep(Key.make()))}>
          Make a key
        </button>
        {/* Offer no import on a test network. A stranger serves the page there and could steal
            the key, which is also valid on networks with real money. */}
        {network.isDevelopment && (
          <form class="one-field" onSubmit={submit}>
            <Field label="Or import one">
              <input
                name="secret"
                required
                autocomplete="off"
                spellcheck={false}
                placeholder="64 hex digits"
              />
            </Field>
            <button>Import</button>
          </form>
        )}
        {error && <Notice tone="bad">{error}</Notice>}
      </Card>
      {accounts.length > 0 && (
        <Card
          title="A development account"
          note="These have money already, and everybody knows their keys."
        >
          <div class="row">
            {accounts.slice(0, OFFERED_MAX).map(({ name }) => (
              <a class="button" href={href("wallet", name)}>
                {foreign(name)}
              </a>
            ))}
          </div>
        </Card>
      )}
    </Columns>
  );
}

/**
 * Renders a button that requests money from the node's faucet. If the node has no faucet but knows
 * the URL of one, it renders that URL instead.
 */
function Faucet({ wallet, info: { faucet, faucet_url } }: { wallet: Wallet; info: NodeInfo }) {
  // `run` calls an action, sets `busy` meanwhile, and puts any exception's message into `error`.
  const { busy, error, run } = useAction();
  if (!faucet)
    return faucet_url ? (
      <p class="quiet">
        This node has no faucet. It names the one at{" "}
        <code>
          <Foreign text={faucet_url} />
        </code>
        .
      </p>
    ) : null;
  return (
    <>
      <button disabled={busy} onClick={() => run(() => wallet.faucet())}>
        Get money from the faucet
      </button>
      {error && <Notice tone="bad">{error}</Notice>}
    </>
  );
}

/**
 * Renders the wallet of the key `secret`: its balance, the payment form, and its interrupted and
 * past payments. `children` is a card that describes the key, and appears below the balance.
 */
function KeyWallet({
  secret,
  info,
  network,
  accounts,
  children,
}: WalletProps & { secret: string; children: ComponentChildren }) {
  const { wallet, address } = useMemo(() => {
    const key = Key.import(secret);
    return {
      wallet: new BrowserWallet(signingConnection(network), network, key),
      address: key.address(network.address_prefix),
    };
  }, [secret, network]);
  // Counts payments with an unknown outcome. Each increment makes `Unfinished` resend them.
  const [failures, setFailures] = useState(0);
  // `balances` has the balance that the node reports (`live`) and the one that the shard has
  // signed. `Contradiction` warns if they keep differing, and `isFalse` detects an invalid proof.
  const balances = useBalances(address);
  const payees = [
    ...accounts.slice(0, OFFERED_MAX),
    ...(info.faucet ? [{ name: "faucet", address: info.faucet.address }] : []),
  ];
  return (
    <>
      <Contradiction of={balances} />
      {isFalse(balances.unverified) && (
        <Unverified of={balances.unverified} what="The signed state" />
      )}
      <Unfinished key={address} wallet={wallet} failures={failures} />
      <Columns>
        <div class="stack">
          <Card title="Balance">
            {balances.live ? (
              <div class="wallet-balance">
                <Balance of={balances} />
              </div>
            ) : (
              <Trouble of={balances.error} what="Your balance" />
            )}
            <span class="id full">
              <a id="address" href={href("account", address)}>
                <code>{address}</code>
              </a>
              <Copy text={address} what="your address" />
            </span>
            <Faucet wallet={wallet} info={info} />
          </Card>
          {children}
        </div>
        <Pay
          wallet={wallet}
          network={network}
          known={payees.filter((payee) => payee.address !== address)}
          interrupted={() => setFailures((count) => count + 1)}
        />
      </Columns>
      <Payments address={address} />
    </>
  );
}

/**
 * Renders the wallet of the key that is stored in this browser, with controls to reveal and delete
 * the key. If no key is stored, it offers to create one.
 */
function OwnWallet(props: WalletProps) {
  const { key, wasRefused, keep, forget } = useKey();
  if (!key) return <NewKey {...props} keep={keep} />;
  const secret = key.export();
  return (
    <>
      {wasRefused && (
        <Notice tone="bad">
          Another tab has stored a key already, so this browser keeps that one.
        </Notice>
      )}
      <KeyWallet key={secret} secret={secret} {...props}>
        <Card title="Key" note="It is stored unprotected in this browser.">
          <details>
            <summary>The secret key</summary>
            <div class="stack">
              <span class="id full">
                <code>{secret}</code>
                <Copy text={secret} what="the secret" />
              </span>
              <button class="danger" onClick={forget}>
                Delete it from this browser
              </button>
            </div>
          </details>
        </Card>
      </KeyWallet>
    </>
  );
}

/**
 * Renders the wallet of the development account `name`, or the user's own wallet if `name` is
 * empty. An account from the node is accepted only if its secret key matches its address.
 */
function SelectedWallet({
  name,
  info,
  network,
}: {
  name: string;
  info: NodeInfo;
  network: Network;
}) {
  const { reply, error } = useReply<{ accounts: DevelopmentAccount[] }>(
    "smt_getDevelopmentAccounts",
  );
  const props = { info, network, accounts: (network.isDevelopment && reply?.accounts) || [] };
  if (!name) return <OwnWallet {...props} />;
  if (!reply) return <Trouble of={error} what="The development accounts" />;
  const account = props.accounts.find(
    (one) =>
      one.name === name && Key.import(one.secret).address(network.address_prefix) === one.address,
  );
  const own = <a href={href("wallet")}>Use your own key</a>;
  if (!account)
    return (
      <Notice tone="warn">This network has no development account of that name. {own}.</Notice>
    );
  return (
    <KeyWallet secret={account.secret} {...props}>
      <Card title="Key">
        <p>
          This is the development account <b>{foreign(name)}</b>, whose key everybody knows. {own}.
        </p>
      </Card>
    </KeyWallet>
  );
}

/**
 * Renders the Wallet page, or only a notice if the node or the genesis indicates real money. `name`
 * selects a development account, and is empty for the user's own key.
 */
export function WalletPage({ name, info }: { name: string; info: NodeInfo }) {
  const { reply: network, error } = useNetwork();
  const isOfValue = info.kind === "value" || (network && hasValue(network));
  return (
    <Page title="Wallet" subtitle="For trying out payments on development and test networks.">
      {isOfValue ? (
        <Notice>
          This is a network of value. No web page should ask for its keys, and this one does not.
          Use <code>smt-node wallet</code>.
        </Notice>
      ) : network ? (
        <SelectedWallet name={name} info={info} network={network} />
      ) : (
        <Unverified of={error} what="The network's genesis" />
      )}
    </Page>
  );
}
