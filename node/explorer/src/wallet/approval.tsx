// The views in which the user approves or declines a request. Only here does the wallet sign.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Payment, signedId, type SmtError } from "../../../../sdk/typescript/src/index.js";
import { OpenId } from "../../../../sdk/typescript/src/open-id.js";
import { idTimeMs } from "../../../../sdk/typescript/src/request.js";
import { termsIn } from "../../../../sdk/typescript/src/wallet-request.js";
import { type WalletReply } from "../../../../sdk/typescript/src/web-wallet.js";
import { useBalances } from "../money/balance.js";
import { asError, connection, signingConnection, useAsked } from "../net.js";
import { Card, Facts, Foreign, foreign, Id, Money, Notice, Page, Trouble } from "../ui.js";
import { useAccount } from "./account.js";
import { assetList, holds, setListed } from "./asset.js";
import { AssetName, Faucet, Form, PassphraseField, useIsArmed } from "./parts.js";
import { carryOut, gasToBuy, type Plan } from "./plan.js";
import { Terms } from "./terms.js";
import { keyOf, phraseOf } from "./vault.js";

/** Where a request comes from: a site, a link, or the user's input in the wallet's own forms. */
export interface Sender {
  kind: "site" | "link" | "user";
  /** The origin of a site. */
  origin?: string;
  reply(reply: WalletReply): void;
  /** Leaves the request: closes a site's window, or returns to the wallet's start. */
  leave(): void;
}

/** How long a site's window shows that the request has succeeded. */
const SUCCESS_MS = 1500;
/** The age from which the wallet believes that the network has forgotten an id. */
const LOST_AFTER_MS = 86_400_000;

/** The ways in which a user can leave a request without an outcome. */
const EXITS = {
  declined: "the user has declined the request",
  outcome_unknown: "the user has approved the request before, so it may have happened",
  abandoned: "the user has given up a request that is too old",
};

function decline(sender: Sender, signed = false, kind: keyof typeof EXITS = "declined") {
  sender.reply({ error: { kind, message: EXITS[kind], signed } });
  sender.leave();
}

function Asker({ of: { kind, origin } }: { of: Sender }) {
  if (kind === "user") return null;
  return (
    <p id="asker" class="asker">
      {origin ? (
        <>
          Asked by <b>{origin}</b>
        </>
      ) : (
        "Asked by a link or a code. The wallet cannot tell who has made it."
      )}
    </p>
  );
}

/** Asks for something that needs no signature. `agree` does it, and returns the reply. */
function Consent({
  sender,
  action,
  agree,
}: {
  sender: Sender;
  action: string;
  agree(): WalletReply;
}) {
  const accept = () => (sender.reply(agree()), sender.leave());
  return (
    <div class="choices">
      <button onClick={() => decline(sender)}>Decline</button>
      <button class="primary" disabled={!useIsArmed()} onClick={accept}>
        {action}
      </button>
    </div>
  );
}

export function Connect({ sender }: { sender: Sender }) {
  const { address, vault } = useAccount();
  return (
    <Page title="Share your address?">
      <Asker of={sender} />
      <Card>
        <Id of={address} full />
        <p>With it, the site can see your balance and your payments. It cannot spend anything.</p>
        <Consent sender={sender} action="Share" agree={() => ({ publicKey: vault.publicKey })} />
      </Card>
    </Page>
  );
}

export function AddAsset({ sender, plan: { asset } }: { sender: Sender; plan: Plan }) {
  return (
    <Page title="Add an asset to your list?">
      <Asker of={sender} />
      <Card>
        <AssetName of={asset!} />
        <p>Anybody can copy a name, so check the address.</p>
        <Consent sender={sender} action="Add" agree={() => (setListed(asset!.address, true), {})} />
      </Card>
    </Page>
  );
}

/** How an attempt has ended. It has succeeded unless it has an `error`. */
interface Ending {
  id: string;
  paid?: Payment | void;
  error?: SmtError;
}

/**
 * Returns whether the user may give an id up without an answer. `too_old` is the endpoint's word,
 * and a liar could use it to have a payment made twice. So it counts only for an id that is old.
 */
const isLost = ({ id, error }: Ending) =>
  Boolean(error?.is("too_old", "revoked")) && Date.now() - idTimeMs(id) > LOST_AFTER_MS;

/** Explains an error after which the request may still happen, or may have happened. */
function unsettledText(ending: Ending, isPayment: boolean): string {
  const error = ending.error!;
  if (error.is("insufficient_funds")) return "At the last try you had too little money for this.";
  if (isLost(ending))
    return (
      "The node says that this request is too old to tell whether it has happened. Find that out " +
      "before you begin anew."
    );
  if (error.is("too_old", "revoked"))
    return "The node cannot tell whether this has happened. Try again later.";
  if (error.details.signed === false)
    return `This try has signed nothing: ${foreign(error.message)}.`;
  return isPayment
    ? "There is no answer yet, so this may be paid, now or later. It is never paid twice."
    : "There is no answer yet. The call runs at most once, within five minutes of the request. " +
        `(${foreign(error.message)})`;
}

function headingOf({ error }: Ending, isPayment: boolean): string {
  if (isPayment) return error ? "Not paid" : "Paid";
  return error ? "The call has not succeeded" : "Done";
}

function Proven({ ending: { paid, error }, isPayment }: { ending: Ending; isPayment: boolean }) {
  if (error?.is("cancelled")) return <Notice>Cancelled. This request will never pay.</Notice>;
  if (error?.is("expired"))
    return <Notice tone="warn">The call has expired without running.</Notice>;
  if (error)
    return (
      <Notice tone="bad">
        {isPayment && error.refused
          ? "The object has refused it, and sends the money back, less the fee."
          : "It has failed."}{" "}
        <div>
          Reason: <Foreign text={JSON.stringify(error.message)} />
        </div>
      </Notice>
    );
  if (paid?.replayed)
    return <Notice tone="info">You had already paid this. Nothing more was paid.</Notice>;
  return <Notice tone="info">{isPayment ? "Paid." : "Done."}</Notice>;
}

/**
 * Returns whether the endpoint says that the user has already paid this request. `id` is the
 * request's own id, or else the wallet's {@link OpenId} for it.
 */
function useWasPaid({ request }: Plan, id?: string): boolean {
  const { address } = useAccount();
  const ask = async () => {
    if (!id || !request.amount) return false;
    const params = { address, ids: [signedId({ ...request, id })] };
    return (await connection.call("smt_getRequests", params)).requests[0].state === "paid";
  };
  return useAsked(ask, "").reply ?? false;
}

/** Shows a payment or a call, and makes it once the user has entered the passphrase. */
export function Approval({ sender, plan }: { sender: Sender; plan: Plan }) {
  const { network, address } = useAccount();
  const gas = useAsked(() => gasToBuy(network, plan, address), address);
  const question = plan.request.amount ? "Approve this payment?" : "Approve this call?";
  const [heading, setHeading] = useState(question);
  return (
    <Page title={heading}>
      <Asker of={sender} />
      {gas.reply === undefined ? (
        <Trouble of={gas.error} what="Your gas" />
      ) : (
        <Card>
          <Terms plan={plan} gasMoney={gas.reply} />
          <Decision sender={sender} plan={plan} gasMoney={gas.reply} setHeading={setHeading} />
        </Card>
      )}
    </Page>
  );
}

/**
 * Renders the form that approves or declines a plan, carries the plan out, and shows the result.
 */
function Decision({
  sender,
  plan,
  gasMoney,
  setHeading,
}: {
  sender: Sender;
  plan: Plan;
  gasMoney: bigint;
  setHeading(text: string): void;
}) {
  const { network, address, vault } = useAccount();
  const { request, asset } = plan;
  const open = useMemo(() => new OpenId(address, termsIn(request)), []);
  // Once this view has an id, it keeps that id, even if another tab finishes the payment.
  const known = useRef(request.id ?? open.id);
  const [ending, setEnding] = useState<Ending>();
  const [isSigned, setSigned] = useState(false);
  const [isArmed, wasPaid] = [useIsArmed(), useWasPaid(plan, known.current)];
  const [isPayment, error] = [Boolean(request.amount), ending?.error];
  const isOver = ending && (!error || error.final);
  // The id stays open (see `OpenId`) until the outcome is on the screen, because the user may close
  // the window.
  useEffect(() => {
    if (!isOver) return;
    open.close(ending.id);
    setHeading(headingOf(ending, isPayment));
    if (!error && sender.kind === "site") setTimeout(sender.leave, SUCCESS_MS);
  }, [ending]);

  const submit = async ({ passphrase, isListed }: Record<string, string>, button?: string) => {
    const key = keyOf(await phraseOf(vault, passphrase!));
    const fresh = known.current ?? (await signingConnection(network).newId(request.payee!));
    const begun = request.id ?? open.begin(fresh);
    const id = (known.current ??= begun);
    if (isListed) setListed(asset!.address, true);
    const attempt = { network, plan, key, id, gasMoney, isUnwanted: button === "cancel" };
    try {
      setEnding({ id, paid: await carryOut({ ...attempt, proven: sender.reply }) });
    } catch (thrown) {
      const error = asError(thrown);
      if (error.details.signed === false) open.abandon(id);
      else setSigned(true);
      setEnding({ id, error });
    }
  };
  const giveUp = () => {
    // After `declined`, a shop may take the order for unpaid and begin another.
    const kind = isSigned || wasPaid ? "outcome_unknown" : "declined";
    if (!ending || !isLost(ending)) return decline(sender, isSigned, kind);
    open.close(ending.id);
    decline(sender, isSigned, "abandoned");
  };

  const hash = ending?.paid?.id ?? error?.details.id;
  if (isOver)
    return (
      <>
        <Proven ending={ending} isPayment={isPayment} />
        <Facts
          of={[
            [
              "Payment",
              hash && (
                <span id="payment">
                  <Id of={hash} full />
                </span>
              ),
            ],
          ]}
        />
        <button onClick={sender.leave}>Close</button>
      </>
    );
  return (
    <>
      {(isPayment || gasMoney > 0n) && !wasPaid && (
        <Funds needed={(request.amount || gasMoney) + network.fee} />
      )}
      <Lacking plan={plan} />
      {wasPaid && (
        <Notice>
          The node says that you have paid this already. It will not be paid twice, so approve it
          again to get the receipt.
        </Notice>
      )}
      <Form submit={submit}>
        {asset && !assetList.value.includes(asset.address) && (
          <label class="option">
            <input type="checkbox" name="isListed" defaultChecked />
            <span>
              Show {asset === plan.call?.asset ? "this asset" : <AssetName of={asset} />} in my
              wallet
            </span>
          </label>
        )}
        {sender.origin && (
          <small class="quiet">If you approve, the site learns your address.</small>
        )}
        <PassphraseField />
        {error && <Notice tone="warn">{unsettledText(ending!, isPayment)}</Notice>}
        <div class="choices">
          <button type="button" onClick={giveUp}>
            {ending && isLost(ending)
              ? "Begin anew"
              : isSigned
                ? "Decide later"
                : wasPaid
                  ? "Close"
                  : "Decline"}
          </button>
          <button class="primary" disabled={!isArmed}>
            {!error ? "Approve" : isPayment ? "Pay" : "Try again"}
          </button>
        </div>
        {isSigned && isPayment && <button id="cancel">Cancel the payment, for a fee</button>}
      </Form>
    </>
  );
}

/** Renders the balance, and offers the faucet if that is below what is `needed`. */
function Funds({ needed }: { needed: bigint }) {
  // The balance has no badge, because "verified" here would seem to vouch for the request.
  const { live } = useBalances(useAccount().address);
  if (!live) return null;
  const lacking = needed - BigInt(live.balance);
  return (
    <>
      <Facts
        of={[
          [
            "You have",
            <output id="balance">
              <Money of={live.balance} />
            </output>,
          ],
        ]}
      />
      {lacking > 0n && (
        <>
          <Notice tone="warn">
            You lack <Money of={lacking} />.
          </Notice>
          <Faucet />
        </>
      )}
    </>
  );
}

/**
 * Warns if the endpoint says that the user lacks the asset that a call gives away, because the
 * failing call would still cost gas.
 */
function Lacking({ plan: { call } }: { plan: Plan }) {
  const { address } = useAccount();
  const ask = async () => !call?.gift || holds(call.asset!, address, call.gift.count);
  return useAsked(ask, address).reply === false ? (
    <Notice tone="warn">The node says that you do not have this, so the call would fail.</Notice>
  ) : null;
}
