// The frame around every view: the header with navigation and search, the warnings, and the footer.
import { type ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { type Reply, useConnected } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { Badge, foreign, href, Notice } from "../ui.js";
import { Search } from "./search.js";
import "./shell.css";

/**
 * The entries of the navigation bar. An entry links to the first of its `views`, and is highlighted
 * while any of them is open. The empty name is the start page.
 */
const SECTIONS: { name: string; views: [string, ...string[]] }[] = [
  { name: "Network", views: ["", "triangle", "shard"] },
  { name: "Payments", views: ["payments", "payment", "account"] },
  { name: "Objects", views: ["objects", "object", "program"] },
  { name: "Operators", views: ["operators", "replicas"] },
  { name: "Proof", views: ["proof"] },
  { name: "Wallet", views: ["wallet"] },
];

const Brand = () => (
  <a class="brand" href="#/">
    <svg viewBox="0 0 24 22" aria-hidden="true">
      <path d="M12 0l5.6 10H6.4zM5.6 11.4l5.6 10H0zM18.4 11.4l5.6 10H12.8z" />
    </svg>
    smt-node
  </a>
);

const NetworkBadges = ({ info }: { info: NodeInfo }) => (
  <>
    {info.kind !== "value" && (
      <Badge tone="warn" title="Its money is worthless.">
        {info.kind === "test" ? "Test network" : "Development"}
      </Badge>
    )}
    {info.closed && (
      <Badge title="Payments are public, the contents of objects are not.">Closed network</Badge>
    )}
  </>
);

const roleOf = ({ shard, replica, committee_size }: NodeInfo) =>
  foreign(replica < committee_size ? `Replica ${shard}/${replica}` : `Follower of shard ${shard}`);

/**
 * Returns a warning if the page's data may be stale: because the node now runs another network, the
 * connection is lost, or the node does not answer. Otherwise returns `undefined`.
 */
function useOutage({ error }: Reply<NodeInfo>): ComponentChildren {
  const connected = useConnected();
  if (error?.kind === "wrong_network")
    return (
      <>
        Another network runs here now.{" "}
        <button class="small" onClick={() => location.reload()}>
          Show it
        </button>
      </>
    );
  if (connected === false)
    return "The connection is lost; trying again. What you see may be out of date.";
  return error && "The node does not answer; trying again. What you see may be out of date.";
}

interface ShellProps {
  /** The parts of the URL after `#/`: the view's name, and then what it shows, such as an id. */
  route: string[];
  node: Reply<NodeInfo>;
  /** The header's badge that shows whether the network's recursive proof has been verified. */
  chip: ComponentChildren;
  /** Warnings above every view. */
  alerts: ComponentChildren;
  children: ComponentChildren;
}

export function Shell({ route, node, chip, alerts, children }: ShellProps) {
  const [[view = "", subject], info] = [route, node.reply];
  const outage = useOutage(node);
  useEffect(() => void scrollTo(0, 0), [view, subject]);
  return (
    <>
      <header class="top">
        <div class="bar">
          <div class="row">
            <Brand />
            {info && <NetworkBadges info={info} />}
          </div>
          <nav aria-label="Sections">
            {SECTIONS.map(({ name, views }) => (
              <a href={href(views[0])} aria-current={views.includes(view) ? "page" : undefined}>
                {name}
              </a>
            ))}
          </nav>
          <Search info={info} />
          <div class="chip">{chip}</div>
        </div>
      </header>
      <aside class="alerts" aria-label="Warnings">
        {outage && (
          <Notice tone="warn">
            <span id="status">{outage}</span>
          </Notice>
        )}
        {alerts}
      </aside>
      {children}
      <footer class="bottom">
        <span>Green marks what this browser has verified. Everything else is the node's word.</span>
        {info && !outage && (
          <span>
            <span id="status">{roleOf(info)}</span> · smt-node {foreign(info.version)}
          </span>
        )}
      </footer>
    </>
  );
}
