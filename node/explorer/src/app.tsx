// First, so that the styles of views come after the shared ones.
import "./ui.js";
import { render } from "preact";
import { AccountPage } from "./money/account.js";
import { PaymentPage } from "./money/payment.js";
import { WalletPage } from "./money/wallet.js";
import { useIsUnreachable, useReply } from "./net.js";
import { OperatorsPage, ReplicasPage } from "./operators/pages.js";
import { ShardPage } from "./operators/shard-page.js";
import { ObjectsPage, PaymentsPage } from "./overview/list-pages.js";
import { ProgramPage } from "./overview/program-page.js";
import { StartPage } from "./overview/start-page.js";
import { TrianglePage } from "./overview/triangle-page.js";
import { stayAwake } from "./pace.js";
import { type NodeInfo } from "./rpc.js";
import { Boundary, NotFound, ViewingKeyRefused } from "./shell/fallbacks.js";
import { Shell } from "./shell/shell.js";
import { Loading, NetworkContext, Page, useRoute } from "./ui.js";
import { EndpointForm, ProofChip, ProofPage, TrustAlerts, useNetwork } from "./verify.js";
import { developed, routeToObject } from "./workbench/dev.js";
import { Workbench } from "./workbench/workbench.js";

function View({
  route: [page = "", subject = "", ...rest],
  info,
  isLost,
}: {
  route: string[];
  info?: NodeInfo;
  isLost: boolean;
}) {
  if (page === "proof") return <ProofPage />;
  if (page === "secret") return <ViewingKeyRefused />;
  const connecting = isLost ? (
    <Page title="Choose a node" subtitle="No node has answered so far. Enter the URL of one.">
      <EndpointForm />
    </Page>
  ) : (
    <Page title="Connecting">
      <Loading />
    </Page>
  );
  if (page === "") return <StartPage info={info} connecting={connecting} />;
  if (!info) return connecting;
  switch (page) {
    case "payments":
      return <PaymentsPage info={info} />;
    case "objects":
      return <ObjectsPage info={info} />;
    case "program":
      return <ProgramPage hash={subject} />;
    case "triangle":
      return <TrianglePage word={subject || "root"} info={info} />;
    case "operators":
      return <OperatorsPage info={info} />;
    case "shard":
      return <ShardPage shard={subject} epoch={rest[0]} info={info} />;
    case "replicas":
      return <ReplicasPage info={info} />;
    case "payment":
      return <PaymentPage id={subject} />;
    case "account":
      return <AccountPage address={subject} info={info} />;
    case "wallet":
      return <WalletPage name={subject} info={info} />;
    case "object":
      return <Workbench address={subject} operation={rest[0]} node={info} />;
    default:
      return <NotFound />;
  }
}

function App() {
  const route = useRoute();
  const node = useReply<NodeInfo>("smt_nodeInfo", {}, 5000);
  const network = useNetwork().reply;
  const isLost = useIsUnreachable() || node.error !== undefined;
  // A view starts afresh for another subject, and keeps its state between its own tabs.
  const view = route.slice(0, 2).join("/");
  return (
    <NetworkContext.Provider value={network}>
      <Shell route={route} node={node} chip={<ProofChip />} alerts={<TrustAlerts />}>
        <Boundary key={view}>
          <View route={route} info={node.reply} isLost={isLost} />
        </Boundary>
      </Shell>
    </NetworkContext.Provider>
  );
}

// A developer watches the page while typing in an editor.
if (developed) stayAwake(Infinity);
routeToObject();
addEventListener("hashchange", routeToObject);
render(
  <Boundary>
    <App />
  </Boundary>,
  document.body,
);
