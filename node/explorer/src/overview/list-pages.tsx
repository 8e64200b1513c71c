// The Payments and Objects pages, which show longer versions of the start page's lists. On a
// development network, both have a button that generates sample traffic.
import { type NodeInfo } from "../rpc.js";
import { Columns, Page } from "../ui.js";
import { useActivity } from "./activity.js";
import { FinalChart, RateChart } from "./charts.js";
import { BusiestObjects, NewestOperations, NewestPayments } from "./lists.js";
import { Incomplete } from "./notices.js";
import { SampleButton, SampleStatus } from "./sample.js";

export function PaymentsPage({ info }: { info: NodeInfo }) {
  const activity = useActivity();
  const subtitle =
    "A final payment cannot be undone. Its time to final counts from its arrival at a replica of the payer's shard.";
  return (
    <Page title="Payments" subtitle={subtitle} actions={<SampleButton info={info} />}>
      <SampleStatus info={info} />
      <Incomplete activity={activity} />
      <Columns>
        <RateChart activity={activity.reply} />
        <FinalChart activity={activity.reply} />
      </Columns>
      <NewestPayments activity={activity} />
    </Page>
  );
}

/**
 * Renders the busiest objects and the newest operations. A closed network keeps both private, so
 * there the first list has only an explanation, and the second is left out.
 */
export function ObjectsPage({ info }: { info: NodeInfo }) {
  const activity = useActivity();
  return (
    <Page
      title="Objects"
      subtitle="An object is a program with its state. Open one to read its tables and call its methods."
      actions={<SampleButton info={info} />}
    >
      <SampleStatus info={info} />
      <Incomplete activity={activity} />
      <BusiestObjects activity={activity} closed={info.closed} />
      {!info.closed && <NewestOperations activity={activity} />}
    </Page>
  );
}
