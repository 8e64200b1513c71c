// The search box in the page's header.
import { Search as SearchIcon } from "lucide";
import { useEffect, useRef, useState } from "preact/hooks";
import { type NodeInfo } from "../rpc.js";
import { Foreign, Icon, Notice } from "../ui.js";
import { find, type Match } from "./find.js";

const NO_MATCH =
  "Nothing has this name. Try an id, an address, a program's hash, an object's name, a shard, a replica such as 0/1, an ordinal or an epoch.";

/**
 * Renders the search box. A single match opens directly, and several matches or an error appear
 * below the box. The box is disabled until the node's `info` has arrived.
 */
export function Search({ info }: { info?: NodeInfo }) {
  const [outcome, setOutcome] = useState<Match[] | Error>();
  const input = useRef<HTMLInputElement>(null);
  /**
   * Incremented by each search and each dismissal. A result is ignored if this has changed during
   * its search, so that a late result cannot redirect a user who has moved on.
   */
  const generation = useRef(0);
  const dismiss = () => {
    generation.current++;
    setOutcome(undefined);
  };
  useEffect(() => {
    const clicked = ({ target }: Event) =>
      input.current?.form?.contains(target as Node) || dismiss();
    addEventListener("popstate", dismiss);
    addEventListener("pointerdown", clicked);
    return () => {
      removeEventListener("popstate", dismiss);
      removeEventListener("pointerdown", clicked);
    };
  }, []);

  const submit = async (event: Event) => {
    event.preventDefault();
    const ownGeneration = ++generation.current;
    const found = await find(input.current!.value, info!).catch((error: Error) => error);
    if (ownGeneration !== generation.current) return;
    if (found instanceof Error || found.length > 1) return setOutcome(found);
    if (!found[0]) return setOutcome(new Error(NO_MATCH));
    input.current!.value = "";
    location.hash = found[0].to;
  };
  return (
    <form role="search" class="search" onSubmit={submit} onInput={dismiss}>
      <input
        ref={input}
        name="text"
        type="search"
        required
        disabled={!info}
        autocomplete="off"
        spellcheck={false}
        aria-label="Search"
        placeholder="Id, address, name or shard"
      />
      <button aria-label="Find" disabled={!info}>
        <Icon of={SearchIcon} />
      </button>
      {outcome && (
        <div class="results">
          {outcome instanceof Error ? (
            <Notice tone="bad">
              <Foreign text={outcome.message} />
            </Notice>
          ) : (
            outcome.map(({ name, to }) => (
              <a href={to}>
                <Foreign text={name} />
              </a>
            ))
          )}
        </div>
      )}
    </form>
  );
}
