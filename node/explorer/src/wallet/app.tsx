// The entry point of the web wallet, a static page at an origin of its own. Other sites can propose
// payments and calls, but only the wallet signs them, once the user has approved.
//
// A request reaches it in one of three ways: from a site that has opened it at `#site`, in a link
// that ends in `#smt:…`, or from its own forms. All three go through `planOf` and `Approval`.
import "../ui.js";
import "./wallet.css";
import { hexToBytes } from "@noble/hashes/utils.js";
import { type ComponentChildren, render } from "preact";
import { useEffect } from "preact/hooks";
import {
  addressOf,
  type Network,
  parseRequest,
  requestText,
  SmtError,
  type WalletRequest,
} from "../../../../sdk/typescript/src/index.js";
import { isOfEndpoint } from "../../../../sdk/typescript/src/error.js";
import { asError, preset, useAsked } from "../net.js";
import { Boundary } from "../shell/fallbacks.js";
import { Signal, useSignal } from "../signal.js";
import { readAssets, readPin } from "../stored.js";
import { Badge, foreign, Id, LinksContext, Loading, NetworkContext, Notice, Page } from "../ui.js";
import { useNetwork } from "../verify.js";
import { AccountContext } from "./account.js";
import { AddAsset, Approval, Connect, type Sender } from "./approval.js";
import { assetList } from "./asset.js";
import { Home, Send } from "./home.js";
import { type Plan, planOf } from "./plan.js";
import { Setup } from "./setup.js";
import { awaitSite, isNamed, type Site } from "./site.js";
import { loadVault, vault } from "./vault.js";

interface Question {
  /** Differs for each question, so that none inherits the passphrase that was typed for another. */
  number: number;
  sender: Sender;
  message: Site["message"];
}

const question = new Signal<Question | undefined>(undefined);
let questions = 0;

const show = (sender: Sender, message: Question["message"]) =>
  question.set({ number: questions++, sender, message });

function goHome() {
  history.replaceState(null, "", location.pathname);
  question.set(undefined);
}

const inWindow = (kind: "link" | "user"): Sender => ({ kind, reply() {}, leave: goHome });
const ask = (request: WalletRequest) => show(inWindow("user"), { request: requestText(request) });

function readLink() {
  if (location.hash.startsWith("#smt:")) show(inWindow("link"), { request: location.hash });
}

/** Returns the plan for a question, or "connect" if a site only asks for the address. */
async function examine(network: Network, { sender, message }: Question): Promise<Plan | "connect"> {
  if (sender.origin && !isNamed(sender.origin))
    throw new SmtError("bad_request", "the page that asks has no origin");
  const request =
    typeof message.connect === "string"
      ? undefined
      : parseRequest(typeof message.request === "string" ? message.request : "");
  // A site must name the current genesis, or it could not verify the outcome. A link need not,
  // because it may date from before a restart.
  if (sender.kind === "site" && (request?.network ?? message.connect) !== network.hash)
    throw new SmtError("wrong_network", "the request is for another network");
  return request ? planOf(network, request) : "connect";
}

/** Renders `children` if this browser has a wallet, and otherwise the views that make one. */
function WithAccount({ network, children }: { network: Network; children: ComponentChildren }) {
  const stored = useSignal(vault);
  if (!stored) return <Setup hasRequest={question.value !== undefined} />;
  const address = addressOf(hexToBytes(stored.publicKey), network.address_prefix);
  return (
    <AccountContext.Provider key={address} value={{ network, vault: stored, address }}>
      {children}
    </AccountContext.Provider>
  );
}

function Problem({ children, leave }: { children: ComponentChildren; leave?: () => void }) {
  return (
    <Page title="Wallet">
      <Notice tone="bad">{children}</Notice>
      {leave && <button onClick={leave}>Close</button>}
    </Page>
  );
}

const Waiting = ({ what }: { what: string }) => (
  <Page title="Wallet" subtitle={`${what} …`}>
    <Loading />
  </Page>
);

/**
 * Rethrows an error of `examine` as not retryable, because a site gets only one reply. An
 * endpoint's error becomes `unproven`, because the site acts on the error's kind.
 */
function asRefusal(thrown: unknown): never {
  const error = asError(thrown);
  throw new SmtError(isOfEndpoint(error) ? "unproven" : error.kind, error.message);
}

function Asked({ network, of }: { network: Network; of: Question }) {
  const { sender } = of;
  const { reply: plan, error } = useAsked(() => examine(network, of).catch(asRefusal), "");
  useEffect(() => {
    if (error) sender.reply({ error: { kind: error.kind, message: error.message, signed: false } });
  }, [error]);
  if (error)
    return <Problem leave={sender.leave}>Nothing was signed: {foreign(error.message)}.</Problem>;
  if (plan === undefined) return <Waiting what="Checking the request" />;
  return (
    <WithAccount network={network}>
      {plan === "connect" ? (
        <Connect sender={sender} />
      ) : !plan.request.payee ? (
        <AddAsset sender={sender} plan={plan} />
      ) : plan.call || plan.request.amount ? (
        <Approval sender={sender} plan={plan} />
      ) : (
        <Page title="Choose the amount">
          <Send
            given={plan.request}
            ask={(request) => show(sender, { request: requestText(request) })}
          />
          <button onClick={sender.leave}>Close</button>
        </Page>
      )}
    </WithAccount>
  );
}

function App({ isForSite }: { isForSite: boolean }) {
  const { reply: network, error } = useNetwork();
  const asked = useSignal(question);
  if (!network && error)
    return <Problem>The network is out of reach: {foreign(error.message)}.</Problem>;
  if (!network) return <Waiting what="Connecting to the network" />;
  return (
    <NetworkContext.Provider value={network}>
      <LinksContext.Provider value={false}>
        {asked ? (
          <Asked key={asked.number} network={network} of={asked} />
        ) : isForSite ? (
          <Waiting what="Waiting for the site" />
        ) : (
          <WithAccount network={network}>
            <Home ask={ask} />
          </WithAccount>
        )}
        <footer>
          {network.kind !== "value" && <Badge tone="warn">Play money</Badge>} Network{" "}
          <Id of={network.hash} />
        </footer>
      </LinksContext.Provider>
    </NetworkContext.Provider>
  );
}

/** Loads what this browser has stored. Returns the reason if the wallet must not run with it. */
function loadStored(): string | undefined {
  try {
    // This throws if the browser blocks storage.
    void localStorage.length;
    loadVault();
    readPin();
    assetList.set(readAssets());
    return undefined;
  } catch (error) {
    return error instanceof SmtError
      ? `This wallet cannot start, because ${error.message}. Keep this site's data.`
      : "This wallet needs to store data, which this browser does not allow.";
  }
}

/** Starts the wallet, and returns its view, or the reason why it must not run. */
function start() {
  // A site could hide a frame, and make the user's clicks land in it.
  if (top !== self) return <Problem>This wallet does not run inside another page.</Problem>;
  if (!isSecureContext) return <Problem>This wallet runs only at an https:// address.</Problem>;
  if (!preset("smt-genesis")) return <Problem>This copy of the wallet names no network.</Problem>;
  const problem = loadStored();
  if (problem) return <Problem>{problem}</Problem>;
  // Another tab may run a later release. A reload then fetches that release, or shows the reason.
  addEventListener("storage", () => loadStored() && location.reload());
  const isForSite = location.hash === "#site";
  if (isForSite && !window.opener)
    return (
      <Problem leave={() => close()}>
        This window has lost its site. Close it, and try again there.
      </Problem>
    );
  if (isForSite) {
    void awaitSite(window.opener).then(({ origin, message, reply }) =>
      show({ kind: "site", origin, reply, leave: () => close() }, message),
    );
  } else {
    // This takes away the right of a page that has opened a link to change that link later.
    window.opener = null;
    readLink();
    addEventListener("hashchange", readLink);
  }
  return <App isForSite={isForSite} />;
}

render(<Boundary>{start()}</Boundary>, document.body);
