import { Search as SearchIcon } from "lucide";
import { type NodeInfo } from "../rpc.js";
import { go, Icon, Notice, useAction } from "../ui.js";

export function Search({ info }: { info?: NodeInfo }) {
  const { run, error } = useAction();
  const submit = (event: Event) => {
    event.preventDefault();
    const text = String(new FormData(event.currentTarget as HTMLFormElement).get("text")).trim();
    void run(() => go(/^[0-9a-f]{64}$/.test(text) ? "payment" : "account", text));
  };
  return (
    <form role="search" class="search" onSubmit={submit}>
      <input name="text" type="search" required disabled={!info} aria-label="Search" placeholder="Id or address" />
      <button aria-label="Find"><Icon of={SearchIcon} /></button>
      {error && <div class="results"><Notice tone="bad">{error}</Notice></div>}
    </form>
  );
}
