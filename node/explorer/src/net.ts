import { useEffect, useState } from "preact/hooks";
import { OUT_OF_DATE } from "../../../sdk/typescript/src/retry.js";
import { Connection, type Network, SmtError } from "../../../sdk/typescript/src/index.js";
import { atNextBeat } from "./pace.js";
import { Signal, useSignal } from "./signal.js";

/** What the publisher of the page's files has set in a `<meta>` of index.html. */
export const preset = (name: string) =>
  document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content || undefined;

/** An endpoint's URL for HTTP, unless the text is none. A user name is refused, because it can pass for the host. */
export function endpointOf(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, username, password, href } = new URL(text);
  return /^(http|ws)s?:$/.test(protocol) && !username && !password
    ? href.replace(/^ws/, "http")
    : undefined;
}

/** The preset endpoint, or else where this page comes from, also behind a proxy and under a path. */
export const usualEndpoint =
  endpointOf(preset("smt-endpoint") ?? "") ?? new URL("./", location.href).href;
const linked = new URLSearchParams(location.search).get("endpoint");
export const endpoint = endpointOf(linked ?? "") ?? usualEndpoint;
export const badEndpoint = linked !== null && !endpointOf(linked);

/** What this browser has kept under a name. Some browsers forbid pages to keep anything. */
export function kept(name: string): string | undefined {
  try {
    return localStorage.getItem(name) ?? undefined;
  } catch {
    return undefined;
  }
}

const connected = new Signal<boolean | undefined>(undefined);
export const connection = new Connection(endpoint, {
  status: (isConnected) => connected.set(isConnected),
});

const wasConnected = () => connected.value !== undefined;

/** A call. The socket needs two round trips before its first one, so until then it is also sent as a request of its own. */
export const call = <T>(method: string, params: object = {}) =>
  new Promise<T>((done, failed) => {
    connection.call<T>(method, params).then(done, failed);
    if (wasConnected()) return;
    const body = JSON.stringify({ jsonrpc: "2.0", id: 0, method, params });
    fetch(endpoint, { method: "POST", body })
      .then((answer) => answer.json())
      .then(
        ({ result }) => result && done(result),
        () => undefined,
      );
  });

export const useConnected = () => useSignal(connected);

/** Whether no node has answered in the first seconds. A call waits much longer before it fails. */
export function useIsUnreachable(): boolean {
  const [isLate, setLate] = useState(false);
  useEffect(() => void setTimeout(() => setLate(!wasConnected()), 2000), []);
  return isLate;
}

export interface Reply<T> {
  reply?: T;
  /** Why there is no reply, or no newer one. */
  error?: SmtError;
}

export const asError = (error: unknown) =>
  error instanceof SmtError ? error : new SmtError("internal", String(error));

/**
 * What `ask` finds, asked again every `everyMs`; without that, until it is there. It starts anew with other `inputs`, and rests while nobody
 * sees the page. The event `change` of `changes` makes it ask at once.
 */
export function useAsked<T>(
  ask: (before?: T) => Promise<T>,
  inputs: string,
  everyMs?: number,
  changes?: EventTarget,
): Reply<T> {
  const [state, setState] = useState<Reply<T> & { inputs?: string }>({});
  useEffect(() => {
    let cancel = () => {};
    let known: T | undefined;
    let over = false;
    // How many looks were wanted since the open question was asked. One at a time, or answers could overtake each other.
    let wanted = 0;
    const look = async () => {
      if (over || document.hidden || wanted++ > 0) return;
      const found: Reply<T> = await ask(known).then(
        (reply) => ({ reply }),
        (error) => ({ error: asError(error) }),
      );
      // The answer to an old question would replace that to a newer one.
      if (over) return;
      // The page says when its connection is lost. Nothing would say that an answer is old.
      known = OUT_OF_DATE.includes(found.error?.kind ?? "") ? undefined : (found.reply ?? known);
      setState({ reply: known, error: found.error, inputs });
      over = everyMs === undefined && !found.error?.retryable;
      cancel();
      // A figure that rarely changes should not be missing for long after a passing failure.
      const isMissing =
        known === undefined && found.error?.retryable && found.error.kind !== "not_yet";
      cancel = atNextBeat(Math.min(everyMs ?? 1000, isMissing ? 2000 : Infinity), look);
      if (wanted > 1) queueMicrotask(look);
      wanted = 0;
    };
    setState({});
    document.addEventListener("visibilitychange", look);
    changes?.addEventListener("change", look);
    void look();
    return () => {
      over = true;
      cancel();
      document.removeEventListener("visibilitychange", look);
      changes?.removeEventListener("change", look);
    };
  }, [inputs, everyMs]);
  // The first render with new inputs comes before the effect.
  return state.inputs === inputs ? state : {};
}

/** The reply of a method. */
export const useReply = <T>(method: string, params: object = {}, everyMs?: number): Reply<T> =>
  useAsked(() => call<T>(method, params), JSON.stringify([method, params]), everyMs);

const connections = new Map<string, Connection>();

/** A connection that signs for this network only. It outlives the view, so that a payment goes on when the user looks elsewhere. */
export function signingConnection(network: Network): Connection {
  if (!connections.has(network.hash))
    connections.set(network.hash, new Connection(endpoint, { network }));
  return connections.get(network.hash)!;
}
