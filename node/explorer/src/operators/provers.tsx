import { useProofStatus } from "../overview/activity.js";
import { Ago, Amount, Card, Facts, Foreign, href, Notice, Reported, Time, Trouble } from "../ui.js";

export function Provers() {
  const { reply, error } = useProofStatus();
  if (!reply) return <Card title="Provers"><Trouble of={error} what="Provers" /></Card>;
  return (
    <Card title="Provers" id="provers" note="Anybody can run a prover, and one is enough for a network." actions={<Reported />}>
      {reply.reason && <Notice><Foreign text={reply.reason} /></Notice>}
      <Facts
        of={[
          ["Newest proof", reply.number ? <a href={href("proof")}>Proof <Amount of={reply.number} /></a> : "none"],
          ["Proven state", Number(reply.time_us) > 0 && <><Time us={reply.time_us!} /> (<Ago us={reply.time_us!} />)</>],
          ["Submitted to this node", <Amount of={reply.submitted} />],
          ["Last submission", reply.submitted_us ? <Ago us={reply.submitted_us} /> : "never"],
        ]}
      />
    </Card>
  );
}
