// The explorer's connection to a node, and the hooks with which views load and poll data.
//
// The *endpoint* is the URL of the node's JSON-RPC interface. By default it is the server that has
// served this page. A self-hosted copy of the page can set another endpoint in `index.html`, and
// `?endpoint=URL` in a link overrides both.
import { useEffect, useState } from "preact/hooks";
import { OUT_OF_DATE } from "../../../sdk/typescript/src/retry.js";
import { Connection, type Network, SmtError } from "../../../sdk/typescript/src/index.js";
import { atNextBeat } from "./pace.js";
import { Signal, useSignal } from "./signal.js";

/** Returns a setting that the page's host has put into a `<meta>` tag of `index.html`. */
export const preset = (name: string) =>
  document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)?.content || undefined;

/**
 * Converts an HTTP or WebSocket URL to the endpoint's HTTP URL, and returns `undefined` for any
 * other text. URLs with credentials are rejected, because a reader could mistake the user name for
 * the host, as in `https://trusted.example@evil.example`.
 */
export function endpointOf(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, username, password, href } = new URL(text);
  return /^(http|ws)s?:$/.test(protocol) && !username && !password
    ? href.replace(/^ws/, "http")
    : undefined;
}

/**
 * The endpoint to use unless the link names another: the one set in `index.html`, or else the
 * directory of the page's URL. Using the directory also works behind a proxy that adds a path.
 */
export const usualEndpoint =
  endpointOf(preset("smt-endpoint") ?? "") ?? new URL("./", location.href).href;
// A link must not choose the wallet's endpoint, which learns the user's address.
const linked = preset("smt-fixed-endpoint")
  ? null
  : new URLSearchParams(location.search).get("endpoint");
export const endpoint = endpointOf(linked ?? "") ?? usualEndpoint;
/** Whether the link has an `endpoint` parameter that is invalid, and was therefore ignored. */
export const badEndpoint = linked !== null && !endpointOf(linked);

const connected = new Signal<boolean | undefined>(undefined);
/** The WebSocket connection that all views share. */
export const connection = new Connection(endpoint, {
  status: (isConnected) => connected.set(isConnected),
});

const wasConnected = () => connected.value !== undefined;

/**
 * Calls an RPC method over the WebSocket. Opening the socket takes two round trips, so until it has
 * connected for the first time, the call is also sent over HTTP, and the first result wins. Errors
 * of the HTTP request are ignored.
 */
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

/**
 * Returns whether two seconds have passed and the socket has never connected. This lets the page
 * report an unreachable node early, because a call takes much longer to time out.
 */
export function useIsUnreachable(): boolean {
  const [isLate, setLate] = useState(false);
  useEffect(() => void setTimeout(() => setLate(!wasConnected()), 2000), []);
  return useConnected() === undefined && isLate;
}

/** The state of a request. Both fields are absent while it is loading. */
export interface Reply<T> {
  /** The latest successful result. */
  reply?: T;
  /** The error of the latest attempt, if that failed. `reply` is then absent or older. */
  error?: SmtError;
}

export const asError = (error: unknown) =>
  error instanceof SmtError ? error : new SmtError("internal", String(error));

/**
 * Runs the request `ask` for a component, and returns its latest result and error. `ask` receives
 * its own previous result.
 *
 * With `everyMs`, the request is repeated at that interval. Without it, the request is retried
 * until it succeeds or fails with an error that is not retryable. No requests are made while the
 * browser tab is hidden.
 *
 * `inputs` identifies the request: when it changes, the result is discarded and loading starts
 * again. While the hook is polling, a `change` event on `changes` triggers an immediate refresh.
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
    let lastReply: T | undefined;
    let isStopped = false;
    // Counts the running refresh and those requested while it runs. Only one request runs at a
    // time, because replies could otherwise arrive out of order.
    let refreshCount = 0;
    const refresh = async () => {
      if (isStopped || document.hidden || refreshCount++ > 0) return;
      const found: Reply<T> = await ask(lastReply).then(
        (reply) => ({ reply }),
        (error) => ({ error: asError(error) }),
      );
      // The inputs have changed or the component is gone. This reply must not replace a newer one.
      if (isStopped) return;
      // After an error, keep showing the previous result, since the page warns of a lost connection
      // anyway. But drop the result if the node has no recent state of the shard, because nothing
      // else would tell the user that it is stale.
      lastReply = OUT_OF_DATE.includes(found.error?.kind ?? "")
        ? undefined
        : (found.reply ?? lastReply);
      setState({ reply: lastReply, error: found.error, inputs });
      isStopped = everyMs === undefined && !found.error?.retryable;
      cancel();
      // If a transient error has left nothing to show, retry within two seconds, even if the
      // polling interval is long. `not_yet` only means that the data does not exist yet.
      const isMissing =
        lastReply === undefined && found.error?.retryable && found.error.kind !== "not_yet";
      // Schedule the next refresh. `atNextBeat` aligns it with the page's other timers, and delays
      // it while the user is idle.
      cancel = atNextBeat(Math.min(everyMs ?? 1000, isMissing ? 2000 : Infinity), refresh);
      if (refreshCount > 1) queueMicrotask(refresh);
      refreshCount = 0;
    };
    setState({});
    document.addEventListener("visibilitychange", refresh);
    changes?.addEventListener("change", refresh);
    void refresh();
    return () => {
      isStopped = true;
      cancel();
      document.removeEventListener("visibilitychange", refresh);
      changes?.removeEventListener("change", refresh);
    };
  }, [inputs, everyMs]);
  // The first render with new inputs happens before the effect resets the state, so hide the result
  // for the old inputs here.
  return state.inputs === inputs ? state : {};
}

/** Calls an RPC method through `useAsked`: once, or every `everyMs` if that is given. */
export const useReply = <T>(method: string, params: object = {}, everyMs?: number): Reply<T> =>
  useAsked(() => call<T>(method, params), JSON.stringify([method, params]), everyMs);

const connections = new Map<string, Connection>();

/**
 * Returns a connection through which payments and operations can be signed for `network` only. It
 * stays open when the view closes, so that a payment continues if the user navigates away.
 */
export function signingConnection(network: Network): Connection {
  if (!connections.has(network.hash))
    connections.set(network.hash, new Connection(endpoint, { network }));
  return connections.get(network.hash)!;
}
