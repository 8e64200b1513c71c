// The card with the user's tokens and inscriptions, and the forms that give them away.
import { bytesToHex } from "@noble/hashes/utils.js";
import { useState } from "preact/hooks";
import { addressBytes, encode, type WalletRequest } from "../../../../sdk/typescript/src/index.js";
import { useAsked } from "../net.js";
import { useSignal } from "../signal.js";
import { Card, Id, Pager, parseMoney, Reported, Trouble, useCursors } from "../ui.js";
import { pictureOf, urlOf } from "../workbench/picture.js";
import { useAccount } from "./account.js";
import {
  type Asset,
  assetList,
  contentOf,
  findAsset,
  inscriptionsOf,
  setListed,
  tokensOf,
  tokensText,
  TRANSFER,
} from "./asset.js";
import { AssetName, Form, Quoted, TextField } from "./parts.js";

/** Opens the approval of a request that the user has made in the wallet. */
export type Ask = (request: WalletRequest) => void;

interface Props {
  asset: Asset;
  ask: Ask;
}

const POLL_MS = 3000;
const PAGE_ROWS = 12;
/** How much of an inscription is shown unless it is a picture. */
const PREVIEW_LENGTH = 120;

/** Renders a form that gives away the inscription `number`, or else an amount of tokens. */
function Give({ asset, ask, number }: Props & { number?: bigint }) {
  const { network } = useAccount();
  const { decimals } = asset;
  const currency = decimals === undefined ? undefined : { name: "tokens", decimals };
  const label = currency ? "Amount" : "Amount, in the token's smallest units";
  const submit = ({ to = "", amount = "" }: Record<string, string>) => {
    const count = number ?? parseMoney(amount, currency);
    const values = [addressBytes(to.trim(), network.address_prefix), count];
    ask({
      network: network.hash,
      payee: asset.address,
      method: TRANSFER,
      arguments: encode(values),
    });
  };
  return (
    <details>
      <summary>Send</summary>
      <Form submit={submit}>
        <TextField label="To" name="to" />
        {number === undefined && <TextField label={label} name="amount" inputMode="decimal" />}
        <button>Continue</button>
      </Form>
    </details>
  );
}

function Tokens({ asset, ask }: Props) {
  const { address } = useAccount();
  const { reply, error } = useAsked(async () => tokensOf(asset, address), address, POLL_MS);
  if (reply === undefined) return <Trouble of={error} what="Your tokens" />;
  return (
    <>
      <b class="figure">{tokensText(asset, reply)}</b>
      {reply > 0n && <Give asset={asset} ask={ask} />}
    </>
  );
}

function Content({ asset, number }: { asset: Asset; number: bigint }) {
  const { reply: bytes, error } = useAsked(async () => contentOf(asset, number), String(number));
  if (!bytes) return <Trouble of={error} what="Its content" />;
  const [picture, text] = [pictureOf(bytes), new TextDecoder().decode(bytes)];
  if (picture) return <img src={urlOf(picture)} alt={`Inscription ${number}`} />;
  const whole = text.includes("\ufffd") ? `0x${bytesToHex(bytes)}` : JSON.stringify(text);
  return (
    <Quoted text={whole.slice(0, PREVIEW_LENGTH) + (whole.length > PREVIEW_LENGTH ? "…" : "")} />
  );
}

function Inscriptions({ asset, ask }: Props) {
  const { address } = useAccount();
  const { cursor: after = null, back, towards } = useCursors<Uint8Array>(address);
  const range = { after, until: null, limit: PAGE_ROWS };
  const read = async () => inscriptionsOf(asset, address, range);
  const { reply, error } = useAsked(read, `${address} ${after}`, POLL_MS);
  if (!reply) return <Trouble of={error} what="Your inscriptions" />;
  return (
    <>
      {reply.items.length === 0 && <p>You hold none of its inscriptions.</p>}
      {reply.items.slice(0, PAGE_ROWS).map((number) => (
        <div key={String(number)} class="inscription">
          <b>Inscription {String(number)}</b>
          <Content asset={asset} number={number} />
          <Give asset={asset} ask={ask} number={number} />
        </div>
      ))}
      <Pager back={back} next={towards(reply.next ?? undefined)} />
    </>
  );
}

function Holding({ address, ask }: { address: string; ask: Ask }) {
  const { network } = useAccount();
  const { reply: asset, error } = useAsked(() => findAsset(network, address), address);
  const Held = asset?.kind === "token" ? Tokens : Inscriptions;
  return (
    <div class="holding stack">
      {asset ? <AssetName of={asset} /> : <Id of={address} full />}
      {asset ? <Held asset={asset} ask={ask} /> : <Trouble of={error} what="This asset" />}
      <button class="small" onClick={() => setListed(address, false)}>
        Take off the list
      </button>
    </div>
  );
}

export function Holdings({ ask }: { ask: Ask }) {
  const { network } = useAccount();
  // This count is the form's `key`, so each addition empties the form.
  const [added, setAdded] = useState(0);
  const add = async (values: Record<string, string>) => {
    const address = values.asset!.trim().toLowerCase();
    addressBytes(address, network.address_prefix);
    setListed((await findAsset(network, address)).address, true);
    setAdded(added + 1);
  };
  return (
    <Card id="assets" title="Tokens and inscriptions" actions={<Reported />}>
      {useSignal(assetList).map((address) => (
        <Holding key={address} address={address} ask={ask} />
      ))}
      <p class="quiet">
        The wallet shows only the assets that you add. Your recovery phrase restores what you hold,
        but not this list, so keep the addresses.
      </p>
      <Form key={added} submit={add}>
        <TextField label="Address of a token or a collection" name="asset" />
        <button>Add</button>
      </Form>
    </Card>
  );
}
