// The Proof page. It shows the network's newest recursive proof, which the browser verifies, and
// lets the user choose the node and pin the genesis hash that they trust.
import { ShieldOff } from "lucide";
import { type Reply, useReply } from "../net.js";
import {
  Ago,
  Badge,
  Card,
  Columns,
  Command,
  Empty,
  Facts,
  Foreign,
  grouped,
  Id,
  Money,
  Notice,
  Page,
  Time,
} from "../ui.js";
import { EndpointForm } from "./endpoint-form.js";
import { GenesisCard } from "./genesis-card.js";
import { DatesApart, PROOF_BYTES, type ProvenFacts } from "./light.js";
import { Claim, Statement, Unverified } from "./marks.js";
import { useGlobalProof, type Verified } from "./verified.js";

/** The age at which a proven state gets a warning, the same as in `smt-node light verify`. */
const OLD_MS = 3_600_000;

/** Renders a time from a proof, in microseconds since 1970, with a warning if it is long ago. */
function ProofDate({ us }: { us: string }) {
  const isOld = Date.now() - Number(us) / 1000 >= OLD_MS;
  return (
    <>
      {us === "0" ? (
        "genesis"
      ) : (
        <>
          <Time us={us} />, <Ago us={us} />
        </>
      )}
      {isOld && " (old: it may have changed since)"}
    </>
  );
}

/**
 * Renders the two dates of a proof about an account or a payment: that of its own shard's state,
 * and that of the oldest shard state which the proof covers.
 */
export const ProofDates = ({ of: { time_us, oldest_us } }: { of: DatesApart["dates"] }) => (
  <>
    The shard's state is from <ProofDate us={time_us} />. The oldest shard state in the proof is
    from <ProofDate us={oldest_us} />.
  </>
);

/**
 * Returns a sentence on who could forge this proof. Forging requires the secrets from the trusted
 * setup of a circuit's key. In a setup *ceremony*, each participant knows only a part of them.
 */
function forgers({ value, network }: Verified<ProvenFacts>): string {
  if (value.forgeable) return "Anybody, because the secrets of its key are public.";
  if (network.kind === "test")
    return "Whoever made a key in the genesis. On a test network that may be the coordinator alone.";
  return "All participants of a key's ceremony together. Only its transcript shows that there was a ceremony.";
}

function Proof({ proof }: { proof: Verified<ProvenFacts> }) {
  const says = () =>
    "This browser has checked the proof: each shard's committee has signed its state, and the totals which they declare add up. It proves no single payment or call.";
  return (
    <>
      <Statement of={proof} show={says} />
      <Facts
        of={[
          ["Shards", <Claim of={proof} show={() => grouped(String(3 ** proof.network.level))} />],
          ["Sum of their epochs", <Claim of={proof} show={({ epochs }) => grouped(epochs)} />],
          [
            "Oldest shard state",
            <Claim of={proof} show={({ oldest_us }) => <ProofDate us={oldest_us} />} />,
          ],
          ["Declared money", <Claim of={proof} show={({ supply }) => <Money of={supply} />} />],
          ["Root", <Claim of={proof} show={({ global_root }) => <Id of={global_root} />} />],
          [
            "It does not say",
            "That nobody has created money, that this is the newest state, that it continues the state of an earlier proof, or that no quorum has signed another one.",
          ],
          ["Who could forge it", forgers(proof)],
        ]}
      />
    </>
  );
}

function NoProofReason() {
  const reason = useReply<{ reason?: string }>("smt_getProofStatus", {}, 5000).reply?.reason;
  return reason ? (
    <p>
      The node says: <Foreign text={reason} />
    </p>
  ) : null;
}

/**
 * Explains why no recursive proof is shown for a payment or an account. `of` is the error of the
 * check, and `what` is "payment" or "account".
 */
export function Unproven({ of: error, what }: { of: Reply<unknown>["error"]; what: string }) {
  if (error instanceof DatesApart) {
    return (
      <Notice>
        <p>
          The recursive proof does not verify this {what}, because its dates are too far apart.{" "}
          <ProofDates of={error.dates} />
        </p>
        <p>
          The totals of money are only as recent as the oldest state. Another shard may have
          stopped, or the prover has kept an old state of it.
        </p>
      </Notice>
    );
  }
  // `Unverified` shows the error, or a loading indicator if there is none.
  if (!error?.is("not_yet")) return <Unverified of={error} what="The recursive proof" />;
  return (
    <Notice>
      <p>No recursive proof covers this {what} yet.</p>
      <NoProofReason />
    </Notice>
  );
}

/** Renders the placeholder for a missing proof. `isPermanent` means that none will ever come. */
function NoProof({ isPermanent }: { isPermanent: boolean }) {
  return (
    <Empty icon={ShieldOff}>
      <p>
        {isPermanent ? "This network has no recursive proofs." : "There is no proof yet."} Receipts
        and signed states are verified without one.
      </p>
      <NoProofReason />
    </Empty>
  );
}

const Marks = () => (
  <Card title="What the marks mean">
    <Facts
      of={[
        [
          "verified, in green",
          "This browser has read the figure from bytes that it has checked against the pinned genesis.",
        ],
        [
          "reported",
          "It is the node's word. Lists, rates, times, operations and the answers of methods have no proofs.",
        ],
        [
          "not pinned, or checked",
          "The check has passed, but against a genesis that the node has chosen.",
        ],
        [
          "outdated",
          "The signatures are valid, but the state is dated more than a minute before or after this computer's time.",
        ],
        ["old keys", "The signatures are valid, but their committee has been replaced since."],
      ]}
    />
  </Card>
);

export function ProofPage() {
  const { reply: proof, error } = useGlobalProof();
  return (
    <Page
      title="Proof"
      subtitle={`One proof of ${PROOF_BYTES} bytes covers the state of the whole network. This browser checks it under the key that the genesis names.`}
    >
      <Columns>
        <div class="stack">
          <Card
            title="Newest proof"
            actions={proof?.value.forgeable && <Badge tone="warn">development key</Badge>}
          >
            {proof ? (
              <Proof proof={proof} />
            ) : error?.is("not_yet", "no_proofs") ? (
              <NoProof isPermanent={error.is("no_proofs")} />
            ) : (
              <Unverified of={error} what="The proof" />
            )}
          </Card>
          <Marks />
        </div>
        <div class="stack">
          <GenesisCard />
          <EndpointForm>
            <p>
              A node that serves this page could also change it. To rule that out, export the page
              and serve it yourself.
            </p>
            <Command text="smt-node explorer site" />
          </EndpointForm>
        </div>
      </Columns>
    </Page>
  );
}
