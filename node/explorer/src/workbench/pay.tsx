// Makes payments from the explorer's page for a shared object. The payer is always the caller: the
// key that the user has selected on the page.
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { useState } from "preact/hooks";
import {
  addressBytes,
  type Payment,
  type Plain,
  SmtError,
  Wallet,
} from "../../../../sdk/typescript/src/index.js";
import { OpenId } from "../../../../sdk/typescript/src/open-id.js";
import { asError } from "../net.js";
import { Card, Command, Foreign, href, Id, Money } from "../ui.js";
import { announceChange, type Bench, requirePinForKeyFile, hasValue, useBench } from "./bench.js";
import { type Named } from "./description.js";
import { Doc } from "./doc.js";
import { Failure } from "./failure.js";
import { Form } from "./form.js";

const FIELDS: Named[] = [{ name: "memo", type: "string" }];

/**
 * Pays the object, or another payee, from the caller's account, and waits for the outcome. Throws
 * if the payment fails or the payee refuses it. On a development network with a faucet
 * (`mayTopUp`), it first requests any money that the caller lacks.
 */
export async function pay(
  bench: Bench,
  amount: bigint,
  memo: string | Uint8Array,
  payee = bench.address,
): Promise<Payment> {
  const { connection, caller, mayTopUp } = bench;
  requirePinForKeyFile(bench);
  // The local server of `smt-node object dev` holds this key, and signs only logins and calls.
  if (caller.source === "object dev")
    throw new SmtError(
      "invalid_value",
      "object dev signs no payments. Choose another caller, or open the owner's key file",
    );
  const wallet = new Wallet(connection, caller.signer);
  const missing = amount + (await wallet.fee()) - (await wallet.balance());
  if (missing > 0n && mayTopUp) await wallet.faucet(missing);
  const bytes = typeof memo === "string" ? utf8ToBytes(memo) : memo;
  const open = new OpenId(caller.address, { payee: addressBytes(payee), amount, memo: bytes });
  const id = open.begin(await connection.newId(caller.address));
  try {
    const paid = await wallet.pay(payee, amount, { memo, id });
    open.close(id);
    return paid;
  } catch (error) {
    if (asError(error).final) open.close(id);
    if (asError(error).details.signed === false) open.abandon(id);
    throw error;
  }
}

/** Renders a payment's error, and explains if the money is coming back or its fate is unknown. */
export function PaymentFailure({ of }: { of: SmtError }) {
  const link = of.details.id && <a href={href("payment", of.details.id)}>See the payment</a>;
  if (of.refused)
    return (
      <>
        <Failure of={of} /> <div>The object has refused it, and sends the money back. {link}</div>
      </>
    );
  if (!of.final && (of.details.signed || of.is("outcome_unknown")))
    return (
      <span class="trouble">
        The outcome is not known yet. Submitting the same values again does not pay twice. {link}
      </span>
    );
  return <Failure of={of} />;
}

/**
 * Renders the card for paying the object, if its program has a receiver: the method that accepts or
 * refuses incoming payments.
 *
 * `paid.replayed` means that the wallet completed an earlier, identical payment and did not sign a
 * new one.
 */
export function Pay() {
  const bench = useBench();
  const [{ busy, paid, error }, setLast] = useState<{
    busy?: true;
    paid?: Payment;
    error?: SmtError;
  }>({});
  const receiver = bench.description.methods.find(({ kind }) => kind === "receiver");
  if (!receiver) return null;
  const { fee } = bench.network;
  // If the network's money has real value, show a shell command instead, because no web page
  // should handle such a key.
  if (hasValue(bench.network))
    return (
      <Card title="Pay this object" note="This page pays no real money. Use your wallet:">
        <Command text={`smt-node wallet send --to ${bench.address} --amount BASE_UNITS`} />
      </Card>
    );
  const submit = async ([memo]: Plain[], amount: bigint) => {
    setLast({ busy: true });
    setLast(
      await pay(bench, amount, memo as string).then(
        (paid) => ({ paid }),
        (error) => ({ error: asError(error) }),
      ),
    );
    announceChange(bench);
  };
  return (
    <Card id="pay" title="Pay this object" note={receiver.text && <Doc text={receiver.text} />}>
      <Form
        name={receiver.name}
        fields={FIELDS}
        money="required"
        action="Pay"
        isPrimary
        busy={busy}
        submit={submit}
      >
        <output id={`answer-${receiver.name}`} class="answer">
          {busy && "Waiting for the object …"}
          {error && <PaymentFailure of={error} />}
          {paid && (
            <>
              The object has accepted {paid.replayed && "an earlier payment of "}
              <Money of={paid.amount} />: <Id of={paid.id} to="payment" />
            </>
          )}
        </output>
      </Form>
      <small class="quiet">
        A payment calls{" "}
        <code>
          <Foreign text={receiver.name} />
        </code>
        , and comes back if that refuses it.
        {fee > 0n && (
          <>
            {" "}
            The fee is <Money of={fee} />.
          </>
        )}
        {bench.mayTopUp && " The faucet gives the caller what it lacks."}
      </small>
    </Card>
  );
}
