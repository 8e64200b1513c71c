// The entry point of the explorer, the web page that every node serves. It renders the view that
// the URL selects, between a header and a footer that all views share.
//
// The *route* is the part of the URL after `#/`, split at its slashes. Its first element names the
// view, and its second the view's *subject*, as in `#/account/ADDRESS`.
//
// `ui.js` is imported first, so that the styles of the views come after the shared styles.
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

/**
 * Renders the view for a route. Most views need `info`, the node's description of itself and its
 * network. Until that has arrived, this renders a placeholder, or a form for choosing another node
 * if this node is unreachable.
 */
function View({
  route: [page = "", subject = "", ...rest],
  info,
  isUnreachable,
}: {
  route: string[];
  info?: NodeInfo;
  isUnreachable: boolean;
}) {
  if (page === "proof") return <ProofPage />;
  // `useRoute` redirects here if the URL contains the secret viewing key of a private account.
  if (page === "secret") return <ViewingKeyRefused />;
  const connecting = isUnreachable ? (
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
      return <PaymentPage id={subject} showsChecks={rest[0] === "checks"} />;
    case "account":
      return <AccountPage address={subject} info={info} />;
    case "wallet":
      return <WalletPage info={info} />;
    case "object":
      // The workbench is the view in which the user reads an object's state and calls its methods.
      return <Workbench address={subject} operation={rest[0]} node={info} />;
    default:
      return <NotFound />;
  }
}

/**
 * Renders the whole page. It polls the node's info, and provides all components with the network's
 * parameters from the genesis file, such as the currency.
 */
function App() {
  const route = useRoute();
  const node = useReply<NodeInfo>("smt_nodeInfo", {}, 5000);
  const network = useNetwork().reply;
  const isUnreachable = useIsUnreachable() || node.error !== undefined;
  // Used as a key, this resets a view's state when the subject changes. The state survives when
  // only later parts of the route change, for example when the user switches the view's tabs.
  const view = route.slice(0, 2).join("/");
  return (
    <NetworkContext.Provider value={network}>
      <Shell route={route} node={node} chip={<ProofChip />} alerts={<TrustAlerts />}>
        <Boundary key={view}>
          <View route={route} info={node.reply} isUnreachable={isUnreachable} />
        </Boundary>
      </Shell>
    </NetworkContext.Provider>
  );
}

// Polling normally slows down while the user is idle. Prevent that if `smt-node object dev` serves
// the page, because a developer watches it while typing in an editor.
if (developed) stayAwake(Infinity);
// Redirect short links, such as `#ADDRESS`, to the object's view.
routeToObject();
addEventListener("hashchange", routeToObject);
render(
  <Boundary>
    <App />
  </Boundary>,
  document.body,
);
