import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { addressBytes, SmtError } from "../../../sdk/typescript/src/index.js";
import { AccountPage } from "./account.js";
import { connection, useConnected, useReply } from "./net.js";
import { Network } from "./network.js";
import { ObjectPage, OperationPage } from "./object.js";
import { PaymentPage } from "./payment.js";
import { ProofPage, useProof, Verdict } from "./proof.js";
import { ReplicasPage, ShardPage } from "./replicas.js";
import { type NodeInfo, type Operation } from "./rpc.js";
import { isObject } from "./text.js";
import { WalletPage } from "./wallet.js";

/** The replica number of a node without a seat. */
const FOLLOWER = 255;

/** The parts of the address behind `#/`. */
function useRoute(): string[] {
  const read = () => location.hash.toLowerCase().replace(/^#\/?/, "").split("/");
  const [route, setRoute] = useState(read);
  useEffect(() => {
    const change = () => {
      setRoute(read());
      scrollTo(0, 0);
    };
    addEventListener("hashchange", change);
    return () => removeEventListener("hashchange", change);
  }, []);
  return route;
}

/** Where something is that somebody looks for. Throws what to tell them if it is nothing. */
async function find(text: string, { level, shard, address_prefix }: NodeInfo): Promise<string> {
  if (/^(0x)?[0-9a-f]{64}$/i.test(text)) {
    const id = text.slice(-64).toLowerCase();
    // The page of a payment also says that nobody knows it.
    return Promise.any([
      connection.call("smt_getTransaction", { id }).then(() => `payment/${id}`),
      connection.call<Operation>("smt_getOperation", { id }).then(({ object }) => `object/${object}/${id}`),
    ]).catch(() => `payment/${id}`);
  }
  if (/^(root|[012](\.[012])*)$/.test(text) && (text === "root" ? 0 : text.split(".").length) === level) return `shard/${text}`;
  if (/^\d+$/.test(text)) return `shard/${shard}/${text}`;
  const address = text.toLowerCase();
  addressBytes(address, address_prefix);
  return `${isObject(address) ? "object" : "account"}/${address}`;
}

function Search({ info }: { info: NodeInfo }) {
  const [error, setError] = useState("");
  const submit = async (event: Event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const text = String(new FormData(form).get("text")).trim();
    try {
      location.hash = `#/${await find(text, info)}`;
      setError("");
      form.reset();
    } catch (error) {
      const mistyped = error instanceof SmtError && error.kind === "wrong_prefix" ? error.message : undefined;
      setError(mistyped ?? "Nothing has this name. Look for the id of a payment or operation, an address, a shard such as 0, or an epoch.");
    }
  };
  return (
    <form role="search" onSubmit={submit}>
      <input name="text" type="search" required autocomplete="off" spellcheck={false} aria-label="Payment, account, object, operation, shard or epoch" placeholder="Id, address, shard or epoch" />
      <button>Find</button>
      {error && <p class="trouble" role="alert">{error}</p>}
    </form>
  );
}

function Page({ route: [page = "", ...rest], info, proven }: { route: string[]; info?: NodeInfo; proven: ReturnType<typeof useProof> }) {
  if (page === "proof") return <ProofPage info={info} proven={proven} />;
  if (page === "" || page === "triangle") return <Network info={info} within={rest[0]} />;
  if (!info) return <main><h1>smt-node</h1><p class="quiet" aria-busy="true">Connecting …</p></main>;
  switch (page) {
    case "payment": return <PaymentPage key={rest[0]} id={rest[0] ?? ""} info={info} />;
    case "account": return <AccountPage key={rest[0]} address={rest[0] ?? ""} info={info} />;
    case "object":
      return rest[1] ? <OperationPage key={rest[1]} object={rest[0]!} id={rest[1]} /> : <ObjectPage key={rest[0]} address={rest[0] ?? ""} isClosed={info.closed} />;
    case "shard": return <ShardPage key={rest[0]} shard={rest[0] ?? ""} epoch={rest[1]} info={info} />;
    case "replicas": return <ReplicasPage info={info} />;
    case "wallet": return <WalletPage info={info} />;
    default: return <main><h1>Nothing is here</h1><p><a href="#/">See the network</a></p></main>;
  }
}

const PAGES = [["", "Network"], ["replicas", "Replicas"], ["proof", "Proof"], ["wallet", "Wallet"]] as const;

function App() {
  const route = useRoute();
  const connected = useConnected();
  const { reply: info, error } = useReply<NodeInfo>("smt_nodeInfo", {}, 5000);
  const proven = useProof(info);
  const [page = ""] = route;
  useEffect(() => {
    document.title = `${document.querySelector("h1")?.textContent ?? "Network"} · smt-node`;
  }, [route.join("/"), info === undefined]);
  const replaced = error?.kind === "wrong_network";
  return (
    <>
      <header>
        <a class="brand" href="#/">smt-node</a>
        {info?.kind === "test" && <span class="quiet">Test network: its money is worthless</span>}
        {info?.closed && <span class="quiet">Closed network: payments are public, the contents of objects are not</span>}
        <nav aria-label="Pages">
          {PAGES.map(([at, name]) => <a key={at} href={`#/${at}`} aria-current={page === at ? "page" : undefined}>{name}</a>)}
        </nav>
        {info && <Search info={info} />}
        <p id="status" role="status">
          {replaced ? <>Another network runs here now. <button onClick={() => location.reload()}>Show it</button></>
            : connected === false ? "The connection is lost; trying again"
            : error ? "The node does not answer; trying again"
            : info?.replica === FOLLOWER ? `Follower of shard ${info.shard}`
            : info ? `Replica ${info.shard}/${info.replica}` : "Connecting"}
        </p>
        <Verdict proven={proven} />
      </header>
      <Page route={route} info={info} proven={proven} />
    </>
  );
}

render(<App />, document.body);
