import { type ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { type Checked, dated, type Shown, useCheck } from "./light.js";
import { PINNED, pinned, type Reply, useReply } from "./net.js";
import { type GlobalProof, type NodeInfo } from "./rpc.js";
import { Amount, Facts, grouped, Name, Trouble } from "./text.js";

/** What proofs are checked against: nothing if another network is pinned, or if this page does not know the network's keys. */
const genesisToCheck = ({ kind, genesis_hash }: NodeInfo) =>
  kind === "development" && (pinned() ?? genesis_hash) === genesis_hash ? genesis_hash : undefined;

/** Age from which a state is called old, as in `smt-node light verify`. */
const OLD_MS = 3_600_000;

/** The date of what a proof shows, with a warning if that is long ago. */
function dateOf({ time_us }: Shown): string {
  if (time_us === null) return "an unknown date";
  const ms = Number(time_us) / 1000;
  const date = ms === 0 ? "genesis" : new Date(ms).toLocaleString();
  return Date.now() - ms >= OLD_MS ? `${date} (old: it may have changed since)` : date;
}

interface EvidenceOf {
  of: Reply<{ light?: string }>;
  info: NodeInfo;
  what: string;
  /** Says what the proof shows; nothing if that is something else. */
  shows: (shown: Shown) => ComponentChildren;
  /** Called when the proof is checked. */
  then?: () => void;
}

/** The proof of one account or payment, checked in this page. */
export function Evidence({ of: { reply, error }, info, what, shows, then }: EvidenceOf) {
  const genesis = genesisToCheck(info);
  const { shown, refused, unable } = useCheck(reply?.light, genesis) ?? {};
  const text = shown && shows(shown);
  useEffect(() => void (text && then?.()), [!text]);
  if (unable) return <p class="trouble" role="status">This browser cannot check the proof: {unable}.</p>;
  if (refused) return <p class="trouble" role="alert">The node's proof of this {what} is FALSE: {refused}.</p>;
  if (text) return <p class="good">This browser has checked the proof: {text}. Its state is from {dateOf(shown!)}. On a development network anybody can forge a proof.</p>;
  if (shown) return <p class="trouble" role="alert">The node's proof is about another {what}.</p>;
  return genesis ? <Trouble of={error} what="Its proof" /> : null;
}

export interface Proven {
  checked?: Checked;
  /** Why there is nothing to check. */
  none?: string;
  foreign: boolean;
}

/** The newest proof, checked in this page. A false one turns the page red. */
export function useProof(info: NodeInfo | undefined): Proven {
  const { reply: proof, error } = useReply<GlobalProof>("smt_getGlobalProof", { headers: true }, 5000);
  const foreign = info !== undefined && pinned() !== undefined && pinned() !== info.genesis_hash;
  const checked = useCheck(proof && dated(proof), info && genesisToCheck(info));
  const isFalse = checked?.refused !== undefined;
  useEffect(() => void document.documentElement.classList.toggle("false", isFalse), [isFalse]);
  const none = info && info.kind !== "development" ? "This page knows the keys of development networks only. 'smt-node light verify' checks others, and says whom you then trust." : undefined;
  return { checked, foreign, none: none ?? (proof ? undefined : error?.kind === "not_yet" ? "There is no proof yet." : error?.message) };
}

/** What everybody has to see, whatever part of the page they look at. */
export function Verdict({ proven: { checked, foreign } }: { proven: Proven }) {
  if (foreign) {
    return <p class="trouble" role="alert">This node belongs to another network than the one that you have pinned. <a href="#/proof">Compare the genesis hash.</a></p>;
  }
  if (checked?.refused) return <p class="trouble" role="alert">The proof that this node shows is FALSE: {checked.refused}. Do not believe what it says.</p>;
  return checked?.shown ? <a class="good" href="#/proof">Proof {grouped(checked.shown.number)} checked</a> : null;
}

export function ProofPage({ info, proven }: { info?: NodeInfo; proven: Proven }) {
  const { checked, none, foreign } = proven;
  const shown = checked?.shown;
  const pin = (hash: string | undefined) => {
    if (hash) localStorage.setItem(PINNED, hash);
    else localStorage.removeItem(PINNED);
    location.reload();
  };
  return (
    <main>
      <h1>Proof</h1>
      <p>
        One proof of 325 bytes stands for the state of the whole network. On a development network this page checks it, and so finds a node
        that errs. A node that cheats could also serve another page: against that, check proofs with <code>smt-node light verify</code> on your machine.
      </p>
      {shown ? (
        <section>
          <p class="good">Checked in {Math.ceil(checked!.ms)} ms.</p>
          <Facts
            of={[
              ["It says", <>Every shard has reached epoch {grouped(shown.epoch)} or a later one, in a state signed by a committee that descends from genesis. All accounts and all money on its way hold <Amount of={shown.supply} />, as at genesis.</>],
              ["It does not say", "That this is the newest state, or that no quorum has signed another one. On a development network anybody can forge a proof: its keys are public."],
              ["Proof", grouped(shown.number)],
              ["Root", <Name of={shown.global_root} />],
              ["Oldest shard state", dateOf(shown)],
            ]}
          />
        </section>
      ) : foreign ? null : checked?.unable ? <p class="trouble" role="status">This browser cannot check proofs: {checked.unable}.</p>
        : none ? <p class="quiet">{none}</p> : <p class="quiet" aria-busy="true">The newest proof is being checked …</p>}
      <section>
        <h2>Genesis</h2>
        <p>A proof is about one network. Compare this hash with the one that its operator has published, and pin it. This page then tells you if a node shows another network.</p>
        <p><code>{info?.genesis_hash}</code></p>
        {info && pinned() !== info.genesis_hash && <button onClick={() => pin(info.genesis_hash)}>I have compared it: pin it</button>}
        {pinned() && <button onClick={() => pin(undefined)}>Forget the pinned hash</button>}
      </section>
    </main>
  );
}
