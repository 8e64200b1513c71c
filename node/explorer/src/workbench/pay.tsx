import { useState } from "preact/hooks";
import { type Payment, type Plain, Wallet } from "../../../../sdk/typescript/src/index.js";
import { hasValue } from "../money/key.js";
import { Amount, Card, Command, Foreign, Id, useAction } from "../ui.js";
import { type Bench, requirePinForKeyFile, useBench } from "./bench.js";
import { type Named } from "./description.js";
import { Doc } from "./doc.js";
import { Form } from "./form.js";

const FIELDS: Named[] = [{ name: "amount", type: "u64" }, { name: "memo", type: "string" }];

async function pay(bench: Bench, amount: bigint, memo: string, mayTopUp: boolean): Promise<Payment> {
  const { connection, caller, address } = bench;
  requirePinForKeyFile(bench);
  if (caller.source === "object dev") throw new Error("object dev signs no payments. Choose another caller, or open the owner's key file");
  if (amount === 0n) throw new Error("amount: enter at least 1");
  const wallet = new Wallet(connection, caller.signer);
  const missing = amount + (await wallet.fee()) - (await wallet.balance());
  if (missing > 0n && mayTopUp) await wallet.faucet(missing);
  return wallet.pay(address, amount, { memo });
}

/** Pays the object, if it has a receiver. */
export function Pay({ hasFaucet }: { hasFaucet: boolean }) {
  const bench = useBench();
  const { run, busy, error } = useAction();
  const [paid, setPaid] = useState<Payment>();
  const receiver = bench.description.methods.find(({ kind }) => kind === "receiver");
  if (!receiver) return null;
  const { fee, kind } = bench.network;
  // All payments of a key need one journal, and that of a key with real money is in its wallet's folder.
  if (hasValue(bench.network)) return <Card title="Pay this object" note="This page pays no real money. Use your wallet:"><Command text={`smt-node wallet send --to ${bench.address} --amount AMOUNT`} /></Card>;
  const mayTopUp = hasFaucet && kind === "development";
  const submit = ([amount, memo]: Plain[]) => run(async () => setPaid(await pay(bench, amount as bigint, memo as string, mayTopUp)));
  const outcome = paid && <>{paid.replayed ? "Finished an earlier payment of" : "Paid"} <Amount of={paid.amount} />: <Id of={paid.id} to="payment" /></>;
  return (
    <Card id="pay" title="Pay this object" note={receiver.text && <Doc text={receiver.text} />}>
      <Form name={receiver.name} fields={FIELDS} action="Pay" isPrimary busy={busy} submit={submit}>
        <output id={`answer-${receiver.name}`} class={error ? "answer trouble" : "answer"}>{busy ? "…" : (error ?? outcome)}</output>
      </Form>
      <small class="quiet">
        A payment calls <code><Foreign text={receiver.name} /></code>, and comes back if that refuses it.
        {fee > 0n && <> The fee is <Amount of={fee} />.</>}
        {mayTopUp && " The faucet gives the caller what it lacks."}
      </small>
    </Card>
  );
}
