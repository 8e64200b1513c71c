// The two tabs of the explorer's section for node operators, "This node" and "Replicas".
import { type ComponentChildren } from "preact";
import { useActivity } from "../overview/activity.js";
import { Incomplete } from "../overview/notices.js";
import { type NodeInfo } from "../rpc.js";
import { Columns, Foreign, href, Notice, Page, Tabs } from "../ui.js";
import { Budgets } from "./budgets.js";
import { Evidence } from "./evidence.js";
import { Peers } from "./peers.js";
import { Provers } from "./provers.js";
import { Queues } from "./queues.js";
import { Replicas } from "./replicas.js";
import { Seats } from "./seats.js";

const TABS = [
  { id: "operators", name: "This node", to: href("operators") },
  { id: "replicas", name: "Replicas", to: href("replicas") },
];

const Frame = ({
  tab,
  info,
  children,
}: {
  tab: string;
  info: NodeInfo;
  children: ComponentChildren;
}) => (
  <Page title="Operators" subtitle="The health of the network, as this node sees it.">
    <Tabs label="Views for operators" current={tab} of={TABS} />
    {info.readiness_reasons.map((reason) => (
      <Notice tone="warn">
        This node is not ready: <Foreign text={reason} />
      </Notice>
    ))}
    {children}
  </Page>
);

export function OperatorsPage({ info }: { info: NodeInfo }) {
  // Poll the statistics of the district's shards. `Incomplete` warns if they are stale or partial.
  const activity = useActivity();
  return (
    <Frame tab="operators" info={info}>
      <Incomplete activity={activity} />
      <Evidence activity={activity} info={info} />
      <Seats info={info} />
      <Peers />
      <Budgets activity={activity} info={info} />
      <Columns>
        <Provers />
        <Queues />
      </Columns>
    </Frame>
  );
}

export const ReplicasPage = ({ info }: { info: NodeInfo }) => (
  <Frame tab="replicas" info={info}>
    <Replicas info={info} />
  </Frame>
);
