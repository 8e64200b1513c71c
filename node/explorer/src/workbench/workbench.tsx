// The page of a shared object and of its operations, in the explorer and in `smt-node object dev`.
import "./workbench.css";
import { Lock } from "lucide";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Network, type Signer, type SmtError } from "../../../../sdk/typescript/src/index.js";
import { asError, signingConnection, useAsked } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { Card, Columns, Empty, Foreign, Id, NetworkContext, Page, Trouble, useNow } from "../ui.js";
import { useNetwork, useProgram } from "../verify.js";
import { objectAddress, registryOf } from "../verify/program.js";
import { Activity, Pulse } from "./activity.js";
import { BenchContext, mayInspect, REFRESH_MS, useBench } from "./bench.js";
import { Build } from "./build.js";
import { CallerChoice } from "./caller-choice.js";
import { type Callers, useCallers } from "./callers.js";
import { type Description, fieldsOf } from "./description.js";
import { developed } from "./dev.js";
import { Doc } from "./doc.js";
import { isSingle } from "./entries.js";
import { GasCards, useGas } from "./gas.js";
import { Getter } from "./getter.js";
import { Join } from "./join.js";
import { Methods } from "./methods.js";
import { Mutator } from "./mutator.js";
import { OperationView } from "./operation.js";
import { Pay } from "./pay.js";
import { ProvenProgram } from "./proofs.js";
import { FailedReplies } from "./replies.js";
import { Scheduled } from "./scheduled.js";
import { State } from "./state.js";
import { type ObjectInfo, Summary } from "./summary.js";

/** A table with more columns gets the whole width of the page. */
const NARROW_COLUMNS_MAX = 5;

interface Props {
  /** Or `table` or `registry`, for a built-in object of the node's shard. */
  address: string;
  /** The id or ordinal of an operation, to show that. */
  operation?: string;
  node: NodeInfo;
}

export function Workbench({ address: name, operation, node }: Props) {
  const { reply: network, error } = useNetwork();
  if (!network) return <Missing address={name} error={error} />;
  try {
    const address = objectAddress(network, name, node.shard);
    return (
      <NetworkContext.Provider value={network}>
        <Connected
          key={address}
          address={address}
          operation={operation}
          node={node}
          network={network}
        />
      </NetworkContext.Provider>
    );
  } catch (error) {
    return <Missing address={name} error={asError(error)} />;
  }
}

const Missing = ({ address, error }: { address: string; error?: SmtError }) => (
  <Page title="Object" subtitle={<Id of={address} full />}>
    <Trouble of={error} what="This object" />
  </Page>
);

function Connected({ address, operation, node, network }: Props & { network: Network }) {
  const connection = signingConnection(network);
  const [changes] = useState(() => new EventTarget());
  // A closed network tells only the owner why an upgrade or a scheduled call has failed.
  const [signer, setSigner] = useState<Signer>();
  const ask = () =>
    connection.call<ObjectInfo>("smt_getObject", { object: address }, { signer, needsLogin: true });
  const { reply, error } = useAsked(ask, `${address} ${signer?.publicKey}`, REFRESH_MS, changes);
  // The last reply stays, so that the forms keep what was typed while the node is in trouble.
  const last = useRef(reply);
  const info = (last.current = reply ?? last.current);
  const callers = useCallers(address, info?.owner, node);
  useEffect(
    () => setSigner(network.isClosed ? callers?.owner?.signer : undefined),
    [callers?.owner?.address],
  );
  useEffect(() => void scrollTo(0, 0), [operation]);
  const bench = useMemo(() => {
    if (!info || !callers) return undefined;
    const description: Description = JSON.parse(info.description);
    const mayTopUp = node.faucet !== undefined && network.kind === "development";
    const registry = registryOf(network, address);
    const place = {
      address,
      prefix: network.address_prefix,
      network,
      registry,
      isInNodesShard: registry === node.registry,
    };
    return {
      ...place,
      description,
      connection,
      changes,
      mayTopUp,
      caller: callers.current,
      owner: callers.owner,
    };
  }, [info?.description, callers, connection]);
  if (!info || !callers || !bench || error?.is("unknown_object"))
    return <Missing address={address} error={error} />;
  return (
    <BenchContext.Provider value={bench}>
      {!operation ? (
        <ObjectView info={info} error={error} callers={callers} />
      ) : mayInspect(bench) ? (
        <OperationView key={operation} id={operation} />
      ) : (
        <Page title="Operation" subtitle={<Id of={operation} full />}>
          <Closed />
          <CallerChoice callers={callers} hasOwner={info.owner !== undefined} />
        </Page>
      )}
    </BenchContext.Provider>
  );
}

const Closed = () => (
  <Card>
    <Empty icon={Lock}>
      This network is closed, so only the object's owner can see its state, operations and events.
      Others see what its methods answer them.
    </Empty>
  </Card>
);

/** On a phone, the parts of the page stand below each other. */
function Shortcuts() {
  const bench = useBench();
  const hasGetters = bench.description.methods.some(({ kind }) => kind === "getter");
  const cards = {
    ...(mayInspect(bench) && { state: "State", operations: "Activity" }),
    ...(bench.network.prices && { gas: "Gas" }),
    ...(hasGetters && { getters: "Getters" }),
    "caller-choice": "Mutators",
  };
  return (
    <nav class="shortcuts" aria-label="Parts of this page">
      {Object.entries(cards).map(([id, name]) => (
        <button
          key={id}
          type="button"
          class="small"
          onClick={() => document.getElementById(id)?.scrollIntoView()}
        >
          {name}
        </button>
      ))}
    </nav>
  );
}

function ObjectView({
  info,
  error,
  callers,
}: {
  info: ObjectInfo;
  error?: SmtError;
  callers: Callers;
}) {
  const bench = useBench();
  const { address, description, network } = bench;
  const proven = useProgram(address, info.program);
  const gas = useGas();
  // An old state may have the program from before an upgrade, and a state becomes old without any new answer.
  useNow();
  const provenText =
    proven.reply?.doubt === "outdated" ? undefined : proven.reply?.value.description;
  const isSame = useMemo(
    () => JSON.stringify(JSON.parse(provenText ?? "null")) === JSON.stringify(description),
    [provenText, description],
  );
  // A closed network has no such proofs, and its users trust its endpoints.
  const isProven = network.isClosed || isSame;
  // These fetch their own data, so a new `info` need not render them again.
  const parts = useMemo(
    () => ({
      state: mayInspect(bench) ? (
        <>
          <Pulse />
          <State />
        </>
      ) : (
        <Closed />
      ),
      activity: mayInspect(bench) && <Activity />,
      getters: <Methods kind="getter" body={(method) => <Getter method={method} />} />,
      mutators: (
        <Methods
          kind="mutator"
          body={(method) => <Mutator method={method} isProven={isProven} />}
        />
      ),
    }),
    [bench, isProven],
  );
  const program = isSame ? proven.reply : undefined;
  const state = <ProvenProgram.Provider value={program}>{parts.state}</ProvenProgram.Provider>;
  const isWide = description.state.some(
    (field) => !isSingle(field) && (fieldsOf(field.type)?.length ?? 1) > NARROW_COLUMNS_MAX,
  );
  return (
    <Page
      kind="Shared object"
      title={<Foreign text={description.name || "Object"} />}
      subtitle={
        <>
          {description.text?.trim() && (
            <p>
              <Doc text={description.text} />
            </p>
          )}
          <Id of={address} full />
        </>
      }
    >
      {address === developed && <Build />}
      {error && <Trouble of={error} what="This object" />}
      <Summary info={info} proven={proven} gas={gas} />
      {info.failed_replies && <FailedReplies of={info.failed_replies} />}
      <Shortcuts />
      {isWide && state}
      <Columns wide="left">
        <div class="stack">
          {!isWide && state}
          {parts.activity}
          {mayInspect(bench) && info.scheduled > 0 && <Scheduled />}
          <GasCards of={gas} />
          {parts.getters}
        </div>
        <div class="stack">
          <CallerChoice callers={callers} hasOwner={info.owner !== undefined} />
          <Join key={bench.caller.address} />
          <ProvenProgram.Provider value={program}>{parts.mutators}</ProvenProgram.Provider>
          <Pay />
        </div>
      </Columns>
    </Page>
  );
}
