// Shows what a plan does: who receives what, and what that costs. Addresses are shown whole,
// because a thief can find one that looks like another's abbreviation.
import { CALL_GAS, priceOf } from "../gas.js";
import { Facts, grouped, Id, isObject, Money, Notice } from "../ui.js";
import { useAccount } from "./account.js";
import { assetList, tokensText, TRANSFER } from "./asset.js";
import { AssetName, Quoted } from "./parts.js";
import { type Plan } from "./plan.js";

const DOUBTS = {
  closed:
    "This network is closed, so the wallet has only the node's word for what this call means.",
  outdated:
    "By this device's clock, the proof of what this call means is old. The object may have " +
    "another program by now.",
};

/** Renders what the transfer of an asset gives away. */
function Gift({ call: { asset, gift } }: { call: NonNullable<Plan["call"]> }) {
  if (asset!.kind === "inscriptions") return <b>inscription {String(gift!.count)}</b>;
  return (
    <>
      <b>{tokensText(asset!, gift!.count)}</b>
      {!!asset!.decimals && <small class="quiet"> ({grouped(gift!.count)} units)</small>}
    </>
  );
}

function Gas({ usesOwnGas, gasMoney }: { usesOwnGas: boolean; gasMoney: bigint }) {
  const { fee } = useAccount().network;
  if (!usesOwnGas) return <>The object pays it.</>;
  return (
    <>
      You pay it: at most <Money of={priceOf(CALL_GAS, fee)} />, and usually far less.
      {gasMoney > 0n && (
        <div>
          The wallet first buys you gas for <Money of={gasMoney} /> and a fee of <Money of={fee} />.
          What is left pays for later calls.
        </div>
      )}
    </>
  );
}

function Warnings({ request, call }: Plan) {
  if (!call) return null;
  const { doubt, asset, gift, isSealed } = call;
  return (
    <>
      {doubt && <Notice tone="warn">{DOUBTS[doubt]}</Notice>}
      {asset && !assetList.value.includes(asset.address) && (
        <Notice tone="warn">
          This asset is not in your list. Anybody can copy a name, so check its address.
        </Notice>
      )}
      {gift && request.method === TRANSFER && isObject(gift.to) && (
        <Notice tone="warn">The receiver is an object. It is not told, so this may be lost.</Notice>
      )}
      <small class="quiet">
        The object's program decides what a call does, and can give away whatever it keeps for you.
        {!isSealed && " Its owner can replace that program."}
      </small>
    </>
  );
}

/** Renders a plan's amount, receiver, call and costs, followed by any warnings. */
export function Terms({ plan, gasMoney }: { plan: Plan; gasMoney: bigint }) {
  const { network } = useAccount();
  const { request, call } = plan;
  const { payee, amount = 0n, memo } = request;
  const hasMoney = amount > 0n;
  return (
    <>
      <Facts
        of={[
          [
            "You pay",
            hasMoney && (
              <b class="figure">
                <Money of={amount} />
              </b>
            ),
          ],
          [
            "You give",
            call?.gift && (
              <span class="figure">
                <Gift call={call} />
              </span>
            ),
          ],
          ["Receiver", call?.gift && <Id of={call.gift.to} full />],
          [
            call?.gift ? "Asset" : isObject(payee!) ? "To the object" : "To",
            call?.asset ? <AssetName of={call.asset} /> : <Id of={payee!} full />,
          ],
          ["Call", call && <Quoted text={call.text} />],
          ["Memo, from the request", !!memo && <Quoted text={JSON.stringify(memo)} />],
          [
            "Fee",
            hasMoney && network.fee > 0n && (
              <>
                <Money of={network.fee} />, so <Money of={amount + network.fee} /> in all
              </>
            ),
          ],
          [
            "Gas",
            !hasMoney && !!network.prices && (
              <Gas usesOwnGas={call!.usesOwnGas} gasMoney={gasMoney} />
            ),
          ],
        ]}
      />
      <Warnings {...plan} />
    </>
  );
}
