import "./ui.js";
import { render } from "preact";
import { AccountPage } from "./money/account.js";
import { useIsUnreachable, useReply } from "./net.js";
import { Network } from "./network.js";

import { ObjectPage, OperationPage } from "./object.js";

import { PaymentPage } from "./money/payment.js";
import { EndpointForm, ProofChip, ProofPage, TrustAlerts } from "./verify.js";
import { ReplicasPage, ShardPage } from "./replicas.js";
import { type NodeInfo } from "./rpc.js";
import { Boundary, NotFound } from "./shell/fallbacks.js";
import { Shell } from "./shell/shell.js";
import { Loading, Page, useRoute } from "./ui.js";
import { WalletPage } from "./money/wallet.js";

function View({ route: [page = "", subject = "", ...rest], info, isLost }: { route: string[]; info?: NodeInfo; isLost: boolean }) {
  if (page === "proof") return <ProofPage />;
  if (!info) return <Page title="Connecting">{isLost ? <EndpointForm /> : <Loading />}</Page>;
  switch (page) {
    case "": case "triangle": return <Network info={info} within={subject} />;
    case "shard": return <ShardPage shard={subject} epoch={rest[0]} info={info} />;
    case "replicas": return <ReplicasPage info={info} />;

    case "payment": return <PaymentPage id={subject} />;
    case "account": return <AccountPage address={subject} info={info} />;
    case "wallet": return <WalletPage name={subject} info={info} />;

    case "object": return rest[0] ? <OperationPage key={rest[0]} object={subject} id={rest[0]} /> : <ObjectPage address={subject} isClosed={info.closed} />;

    default: return <NotFound />;
  }
}

function App() {
  const route = useRoute();
  const node = useReply<NodeInfo>("smt_nodeInfo", {}, 5000);
  const isLost = useIsUnreachable() || node.error !== undefined;
  // A view starts afresh for another subject, and keeps its state between its own tabs.
  const view = route.slice(0, 2).join("/");
  return (
    <Shell route={route} node={node} chip={<ProofChip />} alerts={<TrustAlerts />}>
      <Boundary key={view}><View route={route} info={node.reply} isLost={isLost} /></Boundary>
    </Shell>
  );
}

render(<Boundary><App /></Boundary>, document.body);
