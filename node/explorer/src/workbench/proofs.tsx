// A column that verifies entries against the signed state. Each takes a proof of its own, so the user has to ask for it.
import { bytesToHex } from "@noble/hashes/utils.js";
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { Badge, type Column, foreign, Reported } from "../ui.js";
import { Claim, isFalse, useEntry, type Verified } from "../verify.js";
import { useBench } from "./bench.js";

/** The verified program, if its description is the one that is shown. The description decides what an entry's bytes mean. */
export const ProvenProgram = createContext<Verified<unknown> | undefined>(undefined);

export function MethodsMark() {
  const program = useContext(ProvenProgram);
  return program ? (
    <Claim of={program} show={() => <small>Names and types</small>} />
  ) : (
    <Reported />
  );
}

/** What a row was made from, in hex. */
interface Shown {
  key: string;
  value?: string;
}

function EntryProof({ of }: { of: Shown }) {
  const { address, network } = useBench();
  const { reply, error } = useEntry(address, of.key);
  const program = useContext(ProvenProgram);
  if (!reply && error)
    return (
      <Badge tone={isFalse(error) ? "bad" : "warn"} title={foreign(error.message)}>
        {isFalse(error) ? "false proof" : "no proof"}
      </Badge>
    );
  if (!reply) return <Badge>checking</Badge>;
  if (!program && !network.isClosed) return <Badge tone="warn">unverified types</Badge>;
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

export const proofColumn = <Row,>(shown: (row: Row) => Shown): Column<Row> => ({
  name: "Proof",
  cell: (row) => <EntryProof of={shown(row)} />,
});
