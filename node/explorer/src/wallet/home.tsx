// The wallet's start: what the user has, and the forms for sending, receiving and the backup.
import { useState } from "preact/hooks";
import encodeQR from "qr";
import {
  addressBytes,
  parseRequest,
  requestText,
  type WalletRequest,
} from "../../../../sdk/typescript/src/index.js";
import { Balance, Contradiction, useBalances } from "../money/balance.js";
import { Payments } from "../money/history.js";
import { Card, Copy, Id, moneyText, Page, parseMoney, Trouble } from "../ui.js";
import { isFalse, Unverified } from "../verify.js";
import { useAccount } from "./account.js";
import { type Ask, Holdings } from "./holdings.js";
import { Faucet, Form, PassphraseField, TextField } from "./parts.js";
import { Words } from "./setup.js";
import { deleteVault, phraseOf } from "./vault.js";

function Money() {
  const { address } = useAccount();
  const balances = useBalances(address);
  return (
    <Card title="Balance">
      <Contradiction of={balances} />
      {isFalse(balances.unverified) && (
        <Unverified of={balances.unverified} what="The signed state" />
      )}
      {balances.live ? (
        <div class="figure">
          <Balance of={balances} />
        </div>
      ) : (
        <Trouble of={balances.error} what="Your balance" />
      )}
      <div id="address">
        <Id of={address} full />
      </div>
      <Faucet />
    </Card>
  );
}

/** Renders the form for a payment. `given` is a request that leaves the amount to the user. */
export function Send({ ask, given }: { ask: Ask; given?: WalletRequest }) {
  const { network } = useAccount();
  const [pasted, setPasted] = useState(false);
  const submit = ({ to = "", amount = "", memo }: Record<string, string>) => {
    if (pasted) return void (location.hash = requestText(parseRequest(to)));
    const payee = to.trim();
    addressBytes(payee, network.address_prefix);
    const terms = { payee, amount: parseMoney(amount, network.currency), memo };
    ask(parseRequest(requestText({ ...given, ...terms, network: network.hash })));
  };
  const watch = (event: Event) => setPasted(/smt:/.test((event.target as HTMLInputElement).value));
  return (
    <Card id="send" title="Send">
      <Form submit={submit}>
        <TextField
          label="Address, or a request"
          name="to"
          defaultValue={given?.payee}
          onInput={watch}
        />
        {!pasted && (
          <>
            <TextField
              label={`Amount in ${network.currency?.name ?? "base units"}`}
              name="amount"
              inputMode="decimal"
            />
            <TextField
              label="Memo, which everybody can read"
              name="memo"
              required={false}
              defaultValue={given?.memo}
            />
          </>
        )}
        <button class="primary">Continue</button>
      </Form>
    </Card>
  );
}

/** Renders a link and its QR code. The request has no id, so it can be printed and paid often. */
function Receive() {
  const { network, address } = useAccount();
  const [amount, setAmount] = useState<bigint>();
  const request = requestText({ network: network.hash, payee: address, amount });
  const link = `${location.origin}${location.pathname}#${request}`;
  const submit = ({ amount }: Record<string, string>) =>
    setAmount(amount ? parseMoney(amount, network.currency) : undefined);
  return (
    <Card id="receive" title="Receive">
      <img
        class="code"
        src={encodeQR(link, "data-url", { scale: 4, border: 4 })}
        alt="A QR code of the link"
      />
      <p>
        A link to pay you {amount ? moneyText(amount, network.currency) : "any amount"}{" "}
        <Copy text={link} what="the link" />
      </p>
      <Form submit={submit}>
        <TextField label="Amount to ask for" name="amount" inputMode="decimal" required={false} />
        <button>Update the code</button>
      </Form>
    </Card>
  );
}

function Backup() {
  const { vault } = useAccount();
  const [phrase, setPhrase] = useState<string>();
  const remove = () =>
    confirm("Delete the wallet from this browser? Only its recovery phrase brings it back.") &&
    deleteVault(vault);
  return (
    <Card id="backup" title="Recovery phrase" note="It also opens this wallet on the command line.">
      {phrase ? (
        <>
          <Words phrase={phrase} />
          <button onClick={() => setPhrase(undefined)}>Hide the words</button>
        </>
      ) : (
        <Form submit={async ({ passphrase }) => setPhrase(await phraseOf(vault, passphrase!))}>
          <PassphraseField />
          <button>Show the words</button>
        </Form>
      )}
      <button class="danger" onClick={remove}>
        Delete the wallet from this browser
      </button>
    </Card>
  );
}

const TABS = ["Assets", "Send", "Receive", "History", "Backup"] as const;

export function Home({ ask }: { ask: Ask }) {
  const { address } = useAccount();
  const [tab, setTab] = useState<(typeof TABS)[number]>("Assets");
  return (
    <Page title="Wallet">
      <Money />
      <nav class="tabs" aria-label="Sections">
        {TABS.map((name) => (
          <button aria-current={name === tab ? "page" : undefined} onClick={() => setTab(name)}>
            {name}
          </button>
        ))}
      </nav>
      {tab === "Assets" && <Holdings ask={ask} />}
      {tab === "Send" && <Send ask={ask} />}
      {tab === "Receive" && <Receive />}
      {tab === "History" && <Payments address={address} />}
      {tab === "Backup" && <Backup />}
    </Page>
  );
}
