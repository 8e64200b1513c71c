// The button and the status message for *sample traffic*, which gives an idle development network
// something to show. For two minutes, simulated users in this browser tab pay each other and post
// to a chat room, which is a shared object.
import { Play, Square } from "lucide";
import { Key } from "../../../../sdk/typescript/src/index.js";
import { connection } from "../net.js";
import { stayAwake } from "../pace.js";
import { type DevelopmentAccount, type NodeInfo } from "../rpc.js";
import { Signal, useSignal } from "../signal.js";
import { Foreign, href, Icon, Notice } from "../ui.js";
import { sendTraffic } from "./traffic.js";

const DURATION_MS = 120_000;

interface Run {
  /** Stops the traffic. Present only while the traffic is running. */
  stop?: () => void;
  /** The address of the chat room, once it is ready. */
  room?: string;
  error?: string;
}

// This state lives outside the components, because the traffic continues in other views.
const run = new Signal<Run>({});
const update = (change: Run) => run.set({ ...run.value, ...change });

/**
 * Loads the chat program and sends traffic until the time is up, the user stops it, or an error
 * occurs. The network's first funded account owns the room, or a new key if there is no such
 * account. The page keeps its full refresh rate meanwhile, even if the user is idle.
 */
async function start() {
  const control = new AbortController();
  const { signal } = control;
  const stop = () => control.abort();
  signal.addEventListener("abort", () => update({ stop: undefined }));
  update({ stop, error: undefined });
  stayAwake(DURATION_MS);
  setTimeout(stop, DURATION_MS);
  try {
    const module = new Uint8Array(await (await fetch("./sample.wasm")).arrayBuffer());
    const {
      accounts: [first],
    } = await connection.insist<{ accounts: DevelopmentAccount[] }>("smt_getDevelopmentAccounts");
    // `connection` was opened without a trusted genesis, so the client library refuses to sign
    // through it for anything but a development network.
    await sendTraffic({
      connection,
      module,
      signal,
      owner: first ? Key.import(first.secret) : Key.make(),
      opened: (room) => update({ room }),
    });
  } catch (error) {
    if (!signal.aborted) update({ error: error instanceof Error ? error.message : String(error) });
    stop();
  }
}

export function SampleButton({ info }: { info: NodeInfo }) {
  const { stop } = useSignal(run);
  if (info.kind !== "development" || !info.faucet) return null;
  if (stop)
    return (
      <button onClick={stop}>
        <Icon of={Square} />
        Stop sample traffic
      </button>
    );
  const title = "For two minutes, this tab makes real payments and posts to a chat room.";
  return (
    <button class="primary" title={title} onClick={start}>
      <Icon of={Play} />
      Send sample traffic
    </button>
  );
}

export function SampleStatus({ info }: { info: NodeInfo }) {
  const { stop, room, error } = useSignal(run);
  if (error)
    return (
      <Notice tone="bad">
        The sample traffic has stopped: <Foreign text={error} />
      </Notice>
    );
  // A closed network does not list its objects. So keep the link there after the traffic has ended,
  // or the user could not find the room again.
  if (!stop)
    return room && info.closed ? (
      <Notice>
        The sample traffic has created <a href={href("object", room)}>a chat room</a>.
      </Notice>
    ) : null;
  return (
    <Notice tone="info">
      {room ? (
        <>
          For two minutes, sample users in this tab pay each other and post to{" "}
          <a href={href("object", room)}>a chat room</a>.
        </>
      ) : (
        "Funding sample users from the faucet, and publishing a chat room …"
      )}
    </Notice>
  );
}
