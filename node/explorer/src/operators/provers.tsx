// The Provers card of the Operators page. Provers are separate processes that compute recursive
// proofs and submit them to a node.
import { useProofStatus } from "../overview/activity.js";
import { Ago, Amount, Card, Facts, Foreign, href, Notice, Reported, Time, Trouble } from "../ui.js";

/**
 * Renders how recent the node's newest proof is, or why it has none, and how many proofs it has
 * accepted from provers. The browser does not verify these figures.
 */
export function Provers() {
  // `epochs` is the sum of all shards' epochs in the proof. `time_us` is the time of the proof's
  // oldest header, which is 0 for the genesis.
  const { reply, error } = useProofStatus();
  if (!reply)
    return (
      <Card title="Provers">
        <Trouble of={error} what="Provers" />
      </Card>
    );
  return (
    <Card
      title="Provers"
      id="provers"
      note="Anybody can run a prover. One is enough, and several share the work of a large network."
      actions={<Reported />}
    >
      {reply.reason && (
        <Notice>
          <Foreign text={reply.reason} />
        </Notice>
      )}
      <Facts
        of={[
          [
            "Newest proof",
            reply.epochs ? (
              <a href={href("proof")}>
                <Amount of={reply.epochs} /> epochs of all shards
              </a>
            ) : (
              "none"
            ),
          ],
          [
            "Proven state",
            Number(reply.time_us) > 0 && (
              <>
                <Time us={reply.time_us!} /> (<Ago us={reply.time_us!} />)
              </>
            ),
          ],
          ["Submitted to this node", <Amount of={reply.submitted} />],
          ["Last submission", reply.submitted_us ? <Ago us={reply.submitted_us} /> : "never"],
        ]}
      />
    </Card>
  );
}
