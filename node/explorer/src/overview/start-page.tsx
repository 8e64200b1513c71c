// The explorer's start page: key figures, a diagram of the shards, charts, and lists of recent
// activity. The node reports all of this without proof.
import { type VNode } from "preact";
import { type NodeInfo } from "../rpc.js";
import {
  Ago,
  Card,
  Columns,
  counted,
  duration,
  href,
  Page,
  rate,
  Reported,
  Stat,
  Stats,
} from "../ui.js";
import { type Activity, useActivity, useProofStatus } from "./activity.js";
import { FinalChart, RateChart } from "./charts.js";
import { currentRate, meanFinalMs } from "./figures.js";
import { districtOf, type Shard, shardsOf, wordsAt } from "./hierarchy.js";
import { BusiestObjects, NewestOperations, NewestPayments } from "./lists.js";
import { Incomplete, Misbehaviour } from "./notices.js";
import { SampleButton, SampleStatus } from "./sample.js";
import { useShards } from "./shards.js";
import { Triangle } from "./triangle.js";
import { FaucetButton, Welcome } from "./welcome.js";

/** For each kind of network, the page's title and the end of its subtitle. */
const KINDS = {
  development: { title: "Development network", money: "with play money that anybody can spend" },
  test: { title: "Test network", money: "with worthless money for testing" },
  value: { title: "Network", money: "with money of real value" },
};

const reported = (label: string) => (
  <>
    {label}
    <Reported />
  </>
);

/**
 * Renders the age of the oldest shard state in the node's newest recursive proof. It shows
 * "Genesis" if that state is still the genesis, and "No proof" if the node has none.
 */
function ProofAge() {
  const { reply } = useProofStatus();
  return (
    <Stat
      label={reported("Proven state")}
      to={href("proof")}
      note={reply && (reply.epochs ? "Oldest shard" : "See why")}
    >
      {!reply ? (
        "–"
      ) : !reply.epochs ? (
        "No proof"
      ) : Number(reply.time_us) > 0 ? (
        <Ago us={reply.time_us!} />
      ) : (
        "Genesis"
      )}
    </Stat>
  );
}

function KeyFigures({
  activity,
  shards,
  info,
}: {
  activity?: Activity;
  shards: Shard[];
  info: NodeInfo;
}) {
  const finalMs = activity && meanFinalMs(activity);
  const connected = shards.reduce((sum, { report }) => sum + (report?.connected.length ?? 0), 0);
  const working = shards.filter(({ health }) => health === "working").length;
  return (
    <Stats>
      <Stat label={reported("Time to final")} to={href("payments")} note="Mean of the last 5 min">
        {finalMs === undefined ? "–" : duration(finalMs)}
      </Stat>
      <Stat label={reported("Payments")} to={href("payments")} note="Per second">
        {activity ? rate(currentRate(activity, "payments")) : "–"}
      </Stat>
      <Stat label={reported("Operations")} to={href("objects")} note="Per second">
        {activity ? rate(currentRate(activity, "operations")) : "–"}
      </Stat>
      <Stat
        label={reported("Replicas")}
        to={href("replicas")}
        note={activity && `${working} of ${counted(shards.length, "shard")} working`}
      >
        {activity ? connected : "–"} <small>of {shards.length * info.committee_size}</small>
      </Stat>
      <ProofAge />
    </Stats>
  );
}

function Overview({
  info,
  activity,
}: {
  info: NodeInfo;
  activity: ReturnType<typeof useActivity>;
}) {
  const shards = useShards(info, activity);
  const district = districtOf(info.shard);
  // The diagram covers the whole network, but the key figures cover only the node's district,
  // because the node collects statistics only there. Up to 27 shards, that is the whole network. In
  // a larger one, `wordsAt` lists the district's shards, and `shardsOf` rates their health.
  const reporting =
    district === "root"
      ? shards
      : shardsOf(wordsAt(info.level, district), info.committee_size, activity.reply);
  const { title, money } = KINDS[info.kind];
  const sentence = `A ledger for payments and shared objects that runs on ${counted(3 ** info.level, "shard")} of ${counted(info.committee_size, "replica")}, ${money}.`;
  const lists = { activity, brief: true, closed: info.closed };
  return (
    <Page
      title={title}
      subtitle={sentence}
      actions={
        <>
          <FaucetButton info={info} />
          <SampleButton info={info} />
        </>
      }
    >
      <Misbehaviour activity={activity.reply} />
      <Incomplete activity={activity} />
      <SampleStatus info={info} />
      <KeyFigures
        activity={activity.error ? undefined : activity.reply}
        shards={reporting}
        info={info}
      />
      <Columns wide="right">
        <Card
          title="Shards"
          actions={
            <>
              <a href={href("triangle", "root")}>Global cut</a>
              <Reported />
            </>
          }
        >
          <Triangle shards={shards} info={info} />
        </Card>
        <div class="stack">
          <RateChart activity={activity.reply} linked />
          <FinalChart activity={activity.reply} linked />
        </div>
      </Columns>
      <Columns>
        <NewestPayments {...lists} />
        <NewestOperations {...lists} />
      </Columns>
      <Columns>
        <BusiestObjects {...lists} />
        <Welcome info={info} />
      </Columns>
    </Page>
  );
}

/**
 * Renders the start page, or the placeholder `connecting` until `info` has arrived. It requests the
 * activity without waiting for `info`, which saves a round trip when the page loads.
 */
export function StartPage({ info, connecting }: { info?: NodeInfo; connecting: VNode }) {
  const activity = useActivity();
  return info ? <Overview info={info} activity={activity} /> : connecting;
}
