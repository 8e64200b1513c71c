import "./money.css";
import { type ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { Key, type Network, Wallet } from "../../../../sdk/typescript/src/index.js";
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
import { Pay, Unfinished } from "./pay.js";

const OFFERED_MAX = 6;

interface Setting {
  info: NodeInfo;
  network: Network;
  accounts: DevelopmentAccount[];
}

function NewKey({ keep, network, accounts }: Setting & { keep: (key: Key) => void }) {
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
        {/* A test network's page comes from a stranger, and a key is valid on every network. */}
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

function Faucet({ wallet, info: { faucet, faucet_url } }: { wallet: Wallet; info: NodeInfo }) {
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

/** `children` is a card about the key. */
function Opened({
  secret,
  info,
  network,
  accounts,
  children,
}: Setting & { secret: string; children: ComponentChildren }) {
  const { wallet, address } = useMemo(() => {
    const key = Key.import(secret);
    return {
      wallet: new Wallet(signingConnection(network), key),
      address: key.address(network.address_prefix),
    };
  }, [secret, network]);
  const [failures, setFailures] = useState(0);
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
      <Unfinished wallet={wallet} failures={failures} />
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

function OwnWallet(setting: Setting) {
  const { key, wasRefused, keep, forget } = useKey();
  if (!key) return <NewKey {...setting} keep={keep} />;
  const secret = key.export();
  return (
    <>
      {wasRefused && (
        <Notice tone="bad">
          Another tab has stored a key already, so this browser keeps that one.
        </Notice>
      )}
      <Opened key={secret} secret={secret} {...setting}>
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
      </Opened>
    </>
  );
}

function Chosen({ name, info, network }: { name: string; info: NodeInfo; network: Network }) {
  const { reply, error } = useReply<{ accounts: DevelopmentAccount[] }>(
    "smt_getDevelopmentAccounts",
  );
  const setting = { info, network, accounts: (network.isDevelopment && reply?.accounts) || [] };
  if (!name) return <OwnWallet {...setting} />;
  if (!reply) return <Trouble of={error} what="The development accounts" />;
  const account = setting.accounts.find(
    (one) =>
      one.name === name && Key.import(one.secret).address(network.address_prefix) === one.address,
  );
  const own = <a href={href("wallet")}>Use your own key</a>;
  if (!account)
    return (
      <Notice tone="warn">This network has no development account of that name. {own}.</Notice>
    );
  return (
    <Opened secret={account.secret} {...setting}>
      <Card title="Key">
        <p>
          This is the development account <b>{foreign(name)}</b>, whose key everybody knows. {own}.
        </p>
      </Card>
    </Opened>
  );
}

/** `name` is that of a development account, or empty for this browser's key. */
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
        <Chosen name={name} info={info} network={network} />
      ) : (
        <Unverified of={error} what="The network's genesis" />
      )}
    </Page>
  );
}
