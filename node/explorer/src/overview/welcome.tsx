// How a visitor can take part, by the kind of network.
import { Droplet } from "lucide";
import { endpoint, endpointOf, useReply } from "../net.js";
import { type DevelopmentAccount, type NodeInfo } from "../rpc.js";
import {
  Address,
  Card,
  type Column,
  Command,
  Foreign,
  hashOf,
  href,
  Icon,
  Loading,
  Money,
  Reported,
  Table,
  useSlice,
} from "../ui.js";
import { pinned } from "../verify/pin.js";

const PAGE_ROWS = 5;

function Balance({ address }: { address: string }) {
  const { reply } = useReply<{ balance: string }>("smt_getAccount", { address }, 30_000);
  return reply ? <Money of={reply.balance} /> : <>–</>;
}

const COLUMNS: Column<DevelopmentAccount>[] = [
  { name: "Name", cell: ({ name }) => <Foreign text={name} /> },
  { name: "Address", cell: ({ address }) => <Address of={address} /> },
  { name: "Balance", cell: ({ address }) => <Balance address={address} />, align: "right" },
  {
    name: "Wallet",
    cell: ({ name }) => <a href={href("wallet", name)}>Pay from it</a>,
    align: "right",
  },
];

function FundedAccounts({ info }: { info: NodeInfo }) {
  const { reply, error } = useReply<{ accounts: DevelopmentAccount[] }>(
    "smt_getDevelopmentAccounts",
  );
  const { slice, pager } = useSlice(reply?.accounts ?? [], PAGE_ROWS, "account");
  if (!reply && !error)
    return (
      <Card title="Funded accounts">
        <Loading />
      </Card>
    );
  if (!reply?.accounts.length) return <Join info={info} />;
  return (
    <Card
      title="Funded accounts"
      id="funded-accounts"
      note="Their secret keys are public."
      actions={<Reported />}
      flush
    >
      <Table label="Funded accounts" rows={slice} columns={COLUMNS} />
      {pager}
    </Card>
  );
}

/** The command goes into a shell, and a stranger may have chosen the URL and the hash. */
function joinCommand(hash: string): string {
  const url = /^[\w.:/-]+$/.test(endpoint)
    ? endpoint
    : `'${endpoint.replace(/['\\]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`)}'`;
  return `smt-node join ${url} --genesis-hash ${hashOf(String(hash)) ?? "HASH"}`;
}

const Join = ({ info }: { info: NodeInfo }) => (
  <Card title="Join this network" id="join" actions={<Reported />}>
    <p>
      This command runs a node of your own, and adds the network to your wallet.
      {info.closed && " The network is closed, so its operators must admit your node first."}
    </p>
    <Command text={joinCommand(pinned() ?? info.genesis_hash)} />
    <p class="quiet">
      {pinned()
        ? "The hash is the pinned one."
        : "The hash comes from this node. Compare it with the one that the network's founders have published."}
    </p>
  </Card>
);

export const Welcome = ({ info }: { info: NodeInfo }) =>
  info.kind === "development" ? <FundedAccounts info={info} /> : <Join info={info} />;

export function FaucetButton({ info }: { info: NodeInfo }) {
  if (info.kind !== "test") return null;
  if (info.faucet)
    return (
      <a class="button primary" href={href("wallet")}>
        <Icon of={Droplet} />
        Use the faucet
      </a>
    );
  const url = endpointOf(info.faucet_url ?? "");
  return url ? (
    <a class="button primary" href={new URL(href("wallet"), url).href} rel="noreferrer">
      <Icon of={Droplet} />
      Use the faucet at {new URL(url).host}
    </a>
  ) : null;
}
