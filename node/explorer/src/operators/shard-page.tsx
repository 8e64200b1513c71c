// The page of a shard. `#/shard/0.2` shows the current state and activity of shard 0.2, and
// `#/shard/0.2/42` shows only its snapshot header of epoch 42.
import { useActivity } from "../overview/activity.js";
import { FinalChart, RateChart } from "../overview/charts.js";
import { isWord, tritsOf } from "../overview/hierarchy.js";
import { BusiestObjects, NewestPayments } from "../overview/lists.js";
import { Incomplete } from "../overview/notices.js";
import { Ancestors } from "../overview/triangle-page.js";
import { type NodeInfo } from "../rpc.js";
import { NotFound } from "../shell/fallbacks.js";
import { Amount, Card, Columns, Facts, grouped, href, Id, Money, Page, Time } from "../ui.js";
import { Claim, Unverified, useSnapshot } from "../verify.js";
import { Replicas } from "./replicas.js";

/**
 * Renders the shard's snapshot header for `epoch`, or by default its newest header, once the
 * browser has verified the signatures. Buttons lead to the neighbouring epochs.
 */
function Snapshot({ shard, epoch }: { shard: string; epoch?: string }) {
  const { reply, error } = useSnapshot(shard, epoch);
  const shown = BigInt(epoch ?? reply?.value.epoch ?? 0);
  const links = (
    <>
      {shown > 0n && (
        <a class="button small" href={href("shard", shard, shown - 1n)}>
          Epoch before
        </a>
      )}
      {epoch && (
        <a class="button small" href={href("shard", shard, shown + 1n)}>
          Next epoch
        </a>
      )}
      {epoch && (
        <a class="button small" href={href("shard", shard)}>
          Newest
        </a>
      )}
    </>
  );
  return (
    <Card title={epoch ? `Epoch ${grouped(epoch)}` : "Newest state"} actions={links}>
      {(error || !reply) && <Unverified of={error} what="The shard's header" />}
      {reply && (
        <Facts
          of={[
            ["Epoch", <Claim of={reply} show={({ epoch }) => <Amount of={epoch} />} />],
            [
              "Time",
              shown > 0n && <Claim of={reply} show={({ timeUs }) => <Time us={timeUs} />} />,
            ],
            ["In accounts", <Claim of={reply} show={({ supply }) => <Money of={supply} />} />],
            ["State root", <Claim of={reply} show={({ stateRoot }) => <Id of={stateRoot} />} />],
            ["Header", <Claim of={reply} show={({ digest }) => <Id of={digest} />} />],
            [
              "Signed by replicas",
              <Claim
                of={reply}
                show={({ signers }) => signers.join(", ") || "nobody: it is the genesis"}
              />,
            ],
          ]}
        />
      )}
    </Card>
  );
}

function Live({ shard, info }: { shard: string; info: NodeInfo }) {
  // Poll the shard's statistics. `Incomplete` warns if they are stale or missing. `info.closed`
  // means that the network keeps its objects private, and `brief` limits a list to a few rows.
  const activity = useActivity(shard);
  return (
    <>
      <Incomplete activity={activity} />
      <Columns>
        <Snapshot shard={shard} />
        <BusiestObjects activity={activity} closed={info.closed} brief />
      </Columns>
      <Replicas info={info} shard={shard} />
      <Columns>
        <RateChart activity={activity.reply} />
        <FinalChart activity={activity.reply} />
      </Columns>
      <NewestPayments activity={activity} brief />
    </>
  );
}

/**
 * Validates the shard and the epoch from the URL, and renders the page. A shard's name must have
 * one trit for each level of the network.
 */
export function ShardPage({
  shard,
  epoch,
  info,
}: {
  shard: string;
  epoch?: string;
  info: NodeInfo;
}) {
  if (!isWord(shard) || tritsOf(shard).length !== info.level)
    return <NotFound>This network has no such shard.</NotFound>;
  if (epoch && !/^\d{1,19}$/.test(epoch)) return <NotFound>An epoch is a whole number.</NotFound>;
  return (
    <Page kind={<Ancestors of={shard} />} title={`Shard ${shard}`}>
      {epoch ? <Snapshot shard={shard} epoch={epoch} /> : <Live shard={shard} info={info} />}
    </Page>
  );
}
