// What the header shows in every view.
import { useEffect } from "preact/hooks";
import { badEndpoint, endpoint, usualEndpoint } from "../net.js";
import { foreign, href, Notice, size } from "../ui.js";
import { useGenesisProgress } from "./genesis.js";
import { Mark } from "./marks.js";
import { pinned } from "./pin.js";
import { isFalse, useGlobalProof, useNetwork } from "./verified.js";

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

/** A lying node could call its network a development network, so this leaves the judgement to the user. */
const RestartHint = () => (
  <p>
    Have you restarted <code>smt-node dev</code>? Without <code>--state</code> it creates a new
    network at each start, and prints the hash to pin.
  </p>
);

export function TrustAlerts() {
  const { error: misfit } = useNetwork();
  const { error } = useGlobalProof();
  const progress = useGenesisProgress();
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
      {misfit?.is("wrong_network") && (
        <Notice tone="bad">
          Nothing here is verified: {foreign(misfit.message)}.{" "}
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
