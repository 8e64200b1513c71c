// The views for a browser that has no wallet yet: make one, or recover one from its phrase.
import { useState } from "preact/hooks";
import { Card, Field, Notice, Page } from "../ui.js";
import { Form, TextField } from "./parts.js";
import { createVault, newPhrase, parsePhrase, PASSPHRASE_LENGTH_MIN } from "./vault.js";

/** The numbers of the words that the user repeats, to show that she has written them down. */
const REPEATED = [5, 19];

export const Words = ({ phrase }: { phrase: string }) => (
  <ol class="words" translate={false}>
    {phrase.split(" ").map((word) => (
      <li>{word}</li>
    ))}
  </ol>
);

function NewPassphrase() {
  const input = { type: "password", autocomplete: "new-password" };
  return (
    <>
      <p class="quiet">
        A passphrase encrypts the wallet in this browser. You enter it for each payment.
      </p>
      <TextField label="New passphrase" name="passphrase" {...input} />
      <TextField label="The same again" name="again" {...input} />
      <button class="primary">Open the wallet</button>
    </>
  );
}

function store(phrase: string, { passphrase = "", again }: Record<string, string>) {
  if (passphrase.length < PASSPHRASE_LENGTH_MIN)
    throw new Error(`The passphrase needs at least ${PASSPHRASE_LENGTH_MIN} characters.`);
  if (passphrase !== again) throw new Error("The two passphrases differ.");
  return createVault(phrase, passphrase);
}

function Create() {
  const [phrase] = useState(newPhrase);
  const [isWritten, setWritten] = useState(false);
  const submit = (values: Record<string, string>) => {
    for (const number of REPEATED)
      if (values[`word${number}`]!.trim().toLowerCase() !== phrase.split(" ")[number - 1])
        throw new Error(`That is not word ${number}. Look at the words again.`);
    return store(phrase, values);
  };
  return isWritten ? (
    <Card title="Finish your wallet">
      <Form submit={submit}>
        {REPEATED.map((number) => (
          <TextField label={`Word ${number} of your phrase`} name={`word${number}`} />
        ))}
        <NewPassphrase />
        <button type="button" onClick={() => setWritten(false)}>
          Show the words again
        </button>
      </Form>
    </Card>
  ) : (
    <Card title="Write down your recovery phrase">
      <p>
        Only these words bring your wallet back if this browser loses its data. Anybody who knows
        them can spend your money, so never enter them on another site.
      </p>
      <Words phrase={phrase} />
      <button class="primary" onClick={() => setWritten(true)}>
        I have written them down
      </button>
    </Card>
  );
}

const Recover = () => (
  <Card title="Recover your wallet">
    <Form submit={(values) => store(parsePhrase(values.phrase!), values)}>
      <Field label="Recovery phrase">
        <textarea
          name="phrase"
          rows={4}
          required
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
        />
      </Field>
      <NewPassphrase />
    </Form>
  </Card>
);

export function Setup({ hasRequest }: { hasRequest: boolean }) {
  const [way, setWay] = useState<"create" | "recover">();
  return (
    <Page title="Wallet" subtitle={hasRequest && "You need a wallet before you see the request."}>
      {way === "create" && <Create />}
      {way === "recover" && <Recover />}
      {way ? (
        <button onClick={() => setWay(undefined)}>Back</button>
      ) : (
        <Card>
          <p>
            A wallet holds your money, tokens and inscriptions. No site can spend them unless you
            approve.
          </p>
          <button class="primary" onClick={() => setWay("create")}>
            Make a new wallet
          </button>
          <button onClick={() => setWay("recover")}>Enter a recovery phrase</button>
        </Card>
      )}
      <Notice tone="warn">
        Whoever hosts <b>{location.host}</b> could change this page and steal your key. Keep here
        only what you would trust them with.
      </Notice>
    </Page>
  );
}
