// The parts of the start page that help a visitor to begin using the network.
//
// A development network lists the accounts that it has funded at genesis. Other networks show the
// command for joining with a node, and a test network also links to its faucet.
import { Droplet } from "lucide";
import { endpoint, useReply } from "../net.js";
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

/**
 * Returns the `smt-node join` command for the current endpoint and the genesis hash `hash`.
 *
 * The user will paste the command into a shell, and an attacker may have chosen both values. So a
 * URL with special characters is quoted, with its own quotes and backslashes percent-encoded, and a
 * malformed hash is replaced with a placeholder.
 */
function joinCommand(hash: string): string {
  const url = /^[\w.:/-]+$/.test(endpoint)
    ? endpoint
    : `'${endpoint.replace(/['\\]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`)}'`;
  return `smt-node join ${url} --genesis-hash ${hashOf(String(hash)) ?? "HASH"}`;
}

/**
 * Renders the command for joining the network. It uses the genesis hash that is pinned as trusted
 * in this browser, or else the node's hash with a reminder to compare it.
 */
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

export const FaucetButton = ({ info }: { info: NodeInfo }) =>
  info.kind === "test" && (info.faucet || info.faucet_url) ? (
    <a class="button primary" href={href("wallet")}>
      <Icon of={Droplet} />
      Get a wallet and money
    </a>
  ) : null;
