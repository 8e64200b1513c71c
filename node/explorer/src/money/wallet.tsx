// The explorer's Wallet page, which tells visitors where to get a wallet. The explorer shows what
// strangers have written and may come from any node, so it keeps no user's key.
import { preset } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { Card, Columns, Command, Page } from "../ui.js";

/** Where `smt-node dev` serves the wallet, for a browser on the same machine. */
const DEVELOPMENT_WALLET = `http://wallet.localhost:${location.port}/`;

export function WalletPage({ info }: { info: NodeInfo }) {
  const isLocal = ["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
  return (
    <Page
      title="Wallet"
      subtitle="One recovery phrase opens both wallets. The explorer never asks for it."
    >
      <Columns>
        <Card title="In your browser">
          {info.kind === "development" && isLocal && !preset("smt-endpoint") && !location.search ? (
            <a class="button primary" href={DEVELOPMENT_WALLET}>
              Open the wallet
            </a>
          ) : (
            <p>
              The web wallet has an address of its own. Whoever hosts it could steal your key, so
              get that address from the network's founders, and not from a node.
            </p>
          )}
        </Card>
        <Card title="On the command line">
          <Command text="smt-node wallet new" />
          {info.kind !== "value" && <Command text="smt-node wallet faucet" />}
        </Card>
      </Columns>
    </Page>
  );
}
