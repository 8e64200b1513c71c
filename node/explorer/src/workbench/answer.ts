// Follows the answer of a getter, for the explorer's page for a shared object.
import { bytesToHex } from "@noble/hashes/utils.js";
import { useEffect, useState } from "preact/hooks";
import { encode, type Plain, type SmtError } from "../../../../sdk/typescript/src/index.js";
import { readOutcome } from "../../../../sdk/typescript/src/operation.js";
import { useBench } from "./bench.js";

/** The minimum time between redraws. Some answers, as in games, change too fast to be read. */
const REDRAW_MS = 250;

function useIsVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden);
  useEffect(() => {
    const update = () => setVisible(!document.hidden);
    document.addEventListener("visibilitychange", update);
    return () => document.removeEventListener("visibilitychange", update);
  }, []);
  return isVisible;
}

/**
 * Subscribes to a getter with the arguments `values`, as the caller that the user has selected.
 * Returns the newest answer in CBOR, an error, or `undefined` until either arrives.
 *
 * The subscription is cancelled while the tab is hidden. All getters share one WebSocket.
 */
export function useAnswer(method: number, values: Plain[]): Uint8Array | SmtError | undefined {
  const { connection, address, caller } = useBench();
  const request = {
    topic: "answer",
    address,
    method,
    arguments: bytesToHex(encode(values)),
    patches: true,
  };
  // Each outcome is stored with this key, so that it is never shown for other arguments or callers.
  const requestKey = JSON.stringify([request, caller.address]);
  const [known, setKnown] = useState<{ requestKey: string; outcome: Uint8Array | SmtError }>();
  const isVisible = useIsVisible();
  useEffect(() => {
    if (!isVisible) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let drawnAt = -Infinity;
    const showThrottled = (outcome: Uint8Array | SmtError) => {
      clearTimeout(timer);
      timer = setTimeout(
        () => {
          drawnAt = performance.now();
          setKnown({ requestKey, outcome });
        },
        Math.max(0, drawnAt + REDRAW_MS - performance.now()),
      );
    };
    const onEvent = (event: unknown) => {
      const outcome = readOutcome(event);
      showThrottled("error" in outcome ? outcome.error : outcome.answer);
    };
    // The second callback receives events, and the third errors. The connection applies the node's
    // patches, so each event has a whole answer.
    const stop = connection.subscribe(() => request, onEvent, showThrottled, {
      signer: caller.signer,
    });
    return () => {
      stop();
      clearTimeout(timer);
    };
  }, [connection, requestKey, isVisible]);
  return known?.requestKey === requestKey ? known.outcome : undefined;
}
