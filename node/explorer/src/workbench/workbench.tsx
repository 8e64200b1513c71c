// The workbench: the page on which a user inspects a shared object and calls its methods. It is
// part of the explorer, and `smt-node object dev` serves it too.
//
// The page is generated from the object's description: the fields, methods and types that its
// program declares. This file provides the context that all cards of the page share (bench.ts).
import "./workbench.css";
import { Lock } from "lucide";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Network, type Signer, type SmtError } from "../../../../sdk/typescript/src/index.js";
import { asError, signingConnection, useAsked } from "../net.js";
import { type NodeInfo } from "../rpc.js";
import { Card, Columns, Empty, Foreign, Id, NetworkContext, Page, Trouble, useNow } from "../ui.js";
import { useNetwork, useProgram } from "../verify.js";
import { objectAddress, registryOf } from "../verify/program.js";
import { Activity, OperationPoller } from "./activity.js";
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

/** If a collection in the state has more columns than this, the state card gets the full width. */
const NARROW_COLUMNS_MAX = 5;

interface Props {
  /**
   * The object's address, or `table` or `registry` for that built-in object of the node's shard.
   */
  address: string;
  /** The id or ordinal of an operation to show instead of the object's overview. */
  operation?: string;
  node: NodeInfo;
}

/**
 * Renders the page of an object or of one of its operations. It shows a placeholder until the
 * network's genesis has been verified, and an error if the address is invalid.
 */
export function Workbench({ address: name, operation, node }: Props) {
  const { reply: network, error } = useNetwork();
  if (!network) return <Placeholder address={name} error={error} />;
  try {
    const address = objectAddress(network, name, node.shard);
    return (
      <NetworkContext.Provider value={network}>
        <ObjectLoader
          key={address}
          address={address}
          operation={operation}
          node={node}
          network={network}
        />
      </NetworkContext.Provider>
    );
  } catch (error) {
    return <Placeholder address={name} error={asError(error)} />;
  }
}

const Placeholder = ({ address, error }: { address: string; error?: SmtError }) => (
  <Page title="Object" subtitle={<Id of={address} full />}>
    <Trouble of={error} what="This object" />
  </Page>
);

/**
 * Polls the node for the object, finds the keys with which the user can call it, and provides both
 * through `BenchContext`. Within that context, it renders the object or the requested operation. A
 * user who may not see the operation is offered a choice of keys, in order to load the owner's.
 */
function ObjectLoader({ address, operation, node, network }: Props & { network: Network }) {
  // Through this connection, calls and payments can be signed for `network` only.
  const connection = signingConnection(network);
  // The cards fire an event here when the object may have changed, which refreshes all their data.
  const [changes] = useState(() => new EventTarget());
  // On a closed network, log in with the owner's key if it is available, because only the owner is
  // told why an upgrade or a scheduled call has failed.
  const [signer, setSigner] = useState<Signer>();
  const fetchInfo = () =>
    connection.call<ObjectInfo>("smt_getObject", { object: address }, { signer, needsLogin: true });
  const { reply, error } = useAsked(
    fetchInfo,
    `${address} ${signer?.publicKey}`,
    REFRESH_MS,
    changes,
  );
  // Keep the last reply while requests fail, so that the forms stay mounted and keep their input.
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
    const objectLocation = {
      address,
      prefix: network.address_prefix,
      network,
      registry,
      isInNodesShard: registry === node.registry,
    };
    return {
      ...objectLocation,
      description,
      asset: info.asset,
      connection,
      changes,
      mayTopUp,
      caller: callers.current,
      owner: callers.owner,
    };
  }, [info?.description, callers, connection]);
  if (!info || !callers || !bench || error?.is("unknown_object"))
    return <Placeholder address={address} error={error} />;
  return (
    <BenchContext.Provider value={bench}>
      {!operation ? (
        <ObjectView info={info} error={error} callers={callers} />
      ) : mayInspect(bench) ? (
        <OperationView key={operation} id={operation} />
      ) : (
        <Page title="Operation" subtitle={<Id of={operation} full />}>
          <OwnerOnlyNotice />
          <CallerChoice callers={callers} hasOwner={info.owner !== undefined} />
        </Page>
      )}
    </BenchContext.Provider>
  );
}

const OwnerOnlyNotice = () => (
  <Card>
    <Empty icon={Lock}>
      This network is closed, so only the object's owner can see its state, operations and events.
      Others see what its methods answer them.
    </Empty>
  </Card>
);

/** Renders buttons that scroll to the cards, for phones, where the cards form one long column. */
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

/**
 * Lays out the cards. It also compares the description that the node reported with the description
 * in the program that the browser has verified. The mutators' forms need the result, because they
 * do not sign with the user's own keys for an unverified description.
 */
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
  // Ignore a proof about an outdated state, because the object may have been upgraded since. A
  // proof becomes outdated merely as time passes, so `useNow` re-renders this view periodically.
  useNow();
  const provenText =
    proven.reply?.doubt === "outdated" ? undefined : proven.reply?.value.description;
  const matchesProof = useMemo(
    () => JSON.stringify(JSON.parse(provenText ?? "null")) === JSON.stringify(description),
    [provenText, description],
  );
  // A closed network offers no proofs of programs, and its users trust its endpoints.
  const isProven = network.isClosed || matchesProof;
  // These cards fetch their own data, so memoise them to avoid a re-render for each new `info`.
  const parts = useMemo(
    () => ({
      state: mayInspect(bench) ? (
        <>
          <OperationPoller />
          <State />
        </>
      ) : (
        <OwnerOnlyNotice />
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
  const program = matchesProof ? proven.reply : undefined;
  const state = <ProvenProgram.Provider value={program}>{parts.state}</ProvenProgram.Provider>;
  const isWide = description.state.some(
    (field) => !isSingle(field) && (fieldsOf(field.type)?.length ?? 1) > NARROW_COLUMNS_MAX,
  );
  // `developed` is the address of the object that `smt-node object dev` is working on, if any.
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
