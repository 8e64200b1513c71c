// Shows which data on the explorer's page for a shared object the browser has verified.
//
// The "Proof" column checks each displayed entry against the signed state. Each entry needs its own
// Merkle proof, so the column appears only when the user asks for it.
import { bytesToHex } from "@noble/hashes/utils.js";
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { Badge, type Column, foreign, Reported } from "../ui.js";
import { Claim, isFalse, useEntry, type Verified } from "../verify.js";
import { useBench } from "./bench.js";

/**
 * The object's verified program. It is set only if the program declares the same names and types
 * that the page is using. This matters for entries too, because a wrong type would make correct
 * bytes appear as a wrong value.
 */
export const ProvenProgram = createContext<Verified<unknown> | undefined>(undefined);

export function MethodsMark() {
  const program = useContext(ProvenProgram);
  return program ? (
    <Claim of={program} show={() => <small>Names and types</small>} />
  ) : (
    <Reported />
  );
}

/** The entry behind a table row, in hex. `value` is absent if the node reported no such entry. */
interface DisplayedEntry {
  key: string;
  value?: string;
}

/**
 * Fetches and verifies an entry's proof, and renders the verdict. The entry counts as verified if
 * the proven value equals the displayed value and the program's types are verified too. A closed
 * network, which hides state from all but an object's owner, offers no proofs of programs, so the
 * types are not required there.
 */
function EntryProof({ of }: { of: DisplayedEntry }) {
  const { address, network } = useBench();
  const { reply, error } = useEntry(address, of.key);
  const program = useContext(ProvenProgram);
  // `isFalse` means that the node has sent an invalid proof, rather than none.
  if (!reply && error)
    return (
      <Badge tone={isFalse(error) ? "bad" : "warn"} title={foreign(error.message)}>
        {isFalse(error) ? "false proof" : "no proof"}
      </Badge>
    );
  if (!reply) return <Badge>checking</Badge>;
  if (!program && !network.isClosed) return <Badge tone="warn">unverified types</Badge>;
  // These are the entry's proven bytes, or `undefined` if the entry is proven not to exist.
  const signed = reply.value.value;
  if ((signed && bytesToHex(signed)) === of.value) return <Claim of={reply} show={() => null} />;
  return (
    <Badge
      tone="warn"
      title="The signed state has another value. A change takes an epoch or two to get there."
    >
      differs
    </Badge>
  );
}

/** Returns the "Proof" column for a table. `shown` returns the entry that a row displays. */
export const proofColumn = <Row,>(shown: (row: Row) => DisplayedEntry): Column<Row> => ({
  name: "Proof",
  cell: (row) => <EntryProof of={shown(row)} />,
});
