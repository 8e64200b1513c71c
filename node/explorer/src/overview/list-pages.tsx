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
