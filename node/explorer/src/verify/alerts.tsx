// The badge and the warnings at the top of every view that tell the user how far the node can be
// trusted.
//
// Without a pin (`pin.ts`), checks rely on the genesis that the node itself has sent.
import { useEffect } from "preact/hooks";
import { badEndpoint, endpoint, usualEndpoint } from "../net.js";
import { foreign, href, Notice, size } from "../ui.js";
import { useGenesisProgress } from "./genesis.js";
import { Mark } from "./marks.js";
import { pinned } from "./pin.js";
import { isFalse, useGlobalProof, useNetwork } from "./verified.js";

/**
 * Renders the header's link to the Proof page. It shows whether the newest recursive proof has been
 * checked, and points out a missing pin. With a pin but no proof, it renders nothing.
 */
export function ProofChip() {
  const { reply: proof } = useGlobalProof();
  if (proof)
    return (
      <a href={href("proof")}>
        <Mark of={proof} show={() => (pinned() ? "Proof checked" : "Proof checked, not pinned")} />
      </a>
    );
  return pinned() ? null : (
    <a class="mark info" href={href("proof")}>
      Genesis not pinned
    </a>
  );
}

/**
 * Suggests a harmless reason why the node's genesis differs from the pin. The page leaves that
 * judgement to the user, because a dishonest node could claim to run a development network.
 */
const RestartHint = () => (
  <p>
    Have you restarted <code>smt-node dev</code>? Without <code>--state</code> it creates a new
    network at each start, and prints the hash to pin.
  </p>
);

/**
 * Renders the notices that concern all views: an invalid or non-default endpoint in the link, the
 * progress of the genesis download, a genesis that differs from the pin, and an invalid proof.
 */
export function TrustAlerts() {
  const { error: networkError } = useNetwork();
  const { error } = useGlobalProof();
  const progress = useGenesisProgress();
  // The CSS class `false` tints the whole page red while the node's proof is invalid. `isFalse`
  // tells such an error from one that only means that no proof has arrived.
  useEffect(() => void document.documentElement.classList.toggle("false", isFalse(error)), [error]);
  return (
    <>
      {badEndpoint && (
        <Notice tone="warn">
          The endpoint in this link is no http or https URL, so the page uses {endpoint}.
        </Notice>
      )}
      {endpoint !== usualEndpoint && (
        <Notice>
          This page shows the node at <code>{endpoint}</code>.
        </Notice>
      )}
      {progress && (
        <Notice>
          Fetching the genesis file, which all checks need: {size(progress.done)} of{" "}
          {size(progress.total)}.
        </Notice>
      )}
      {networkError?.is("wrong_network") && (
        <Notice tone="bad">
          Nothing here is verified: {foreign(networkError.message)}.{" "}
          <a href={href("proof")}>Compare the genesis hash.</a>
          <RestartHint />
        </Notice>
      )}
      {error && isFalse(error) && (
        <Notice tone="bad">
          The proof from this node is FALSE: {foreign(error.message)}. Do not believe what it
          reports.
        </Notice>
      )}
    </>
  );
}
