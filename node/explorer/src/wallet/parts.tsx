// Small components that several views of the wallet share.
import { type ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Connection } from "../../../../sdk/typescript/src/index.js";
import { endpointOf, signingConnection, useReply } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { Field, Foreign, Id, Notice, useAction } from "../ui.js";
import { useAccount } from "./account.js";
import { type Asset } from "./asset.js";

/** How long a view must have been in front of the user before it accepts an approval. */
const ARMING_MS = 1000;

/**
 * Returns whether the window has had the focus for a moment. A site could otherwise open or uncover
 * the wallet just under a click that was meant for the site.
 */
export function useIsArmed(): boolean {
  const [isArmed, setArmed] = useState(false);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const restart = () => {
      clearTimeout(timer);
      setArmed(false);
      if (!document.hidden && document.hasFocus()) timer = setTimeout(setArmed, ARMING_MS, true);
    };
    const listening = new AbortController();
    for (const type of ["focus", "blur", "visibilitychange"])
      addEventListener(type, restart, { signal: listening.signal });
    restart();
    return () => (listening.abort(), clearTimeout(timer));
  }, []);
  return isArmed;
}

interface FormProps {
  /** Receives the fields by name. If it throws, the form shows the message. */
  submit(values: Record<string, string>, submitter?: string): unknown;
  children: ComponentChildren;
}

/** Renders a form, which is disabled while it is being submitted. */
export function Form({ submit, children }: FormProps) {
  const { busy, error, run } = useAction();
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement));
    void run(() => submit(values as Record<string, string>, event.submitter?.id));
  };
  return (
    <form onSubmit={onSubmit}>
      <fieldset class="stack" disabled={busy}>
        {children}
        {busy && <Notice>One moment …</Notice>}
        {error && <Notice tone="bad">{error}</Notice>}
      </fieldset>
    </form>
  );
}

/** Renders a field that a browser neither remembers nor sends to a spelling checker. */
export const TextField = ({ label, ...input }: { label: string; [attribute: string]: unknown }) => (
  <Field label={label}>
    <input autocomplete="off" autocapitalize="off" spellcheck={false} required {...input} />
  </Field>
);

export const PassphraseField = () => (
  <TextField label="Passphrase" name="passphrase" type="password" autocomplete="current-password" />
);

/**
 * Renders a stranger's text in a box of its own, so that it cannot pass for the wallet's words.
 * Strings arrive in JSON's quotes, with their line feeds escaped.
 */
export const Quoted = ({ text }: { text: string }) => (
  <code class="quoted">
    <Foreign text={text} />
  </code>
);

/** Renders an asset's name with its whole address, because only the address identifies it. */
export const AssetName = ({ of }: { of: Asset }) => (
  <div>
    <Quoted text={JSON.stringify(of.name.slice(0, 80))} />
    <Id of={of.address} full />
  </div>
);

/** Renders a button for the endpoint's faucet, or else for the one at its `faucet_url`. */
export function Faucet() {
  const { network, address } = useAccount();
  const info = useReply<NodeInfo>("smt_nodeInfo").reply;
  const elsewhere = endpointOf(info?.faucet_url ?? "");
  const [isSent, setSent] = useState(false);
  if (network.kind === "value" || !(info?.faucet || elsewhere)) return null;
  const ask = async () => {
    const other = info!.faucet ? undefined : new Connection(elsewhere!, { network });
    const asked = (other ?? signingConnection(network)).call("smt_faucet", { address });
    await asked.finally(() => other?.close());
    setSent(true);
  };
  return (
    <Form submit={ask}>
      <button>Get money from the faucet</button>
      {isSent && <small class="quiet">The faucet has paid. It arrives in a few seconds.</small>}
    </Form>
  );
}
