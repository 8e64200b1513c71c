// The page of a program, which is identified by the hash of its WebAssembly module.
import { hexToBytes } from "@noble/hashes/utils.js";
import { programHash, SmtError } from "../../../../sdk/typescript/src/index.js";
import { call, useAsked } from "../net.js";
import { Card, download, Facts, Id, Page, Reported, size, Table, Trouble } from "../ui.js";
import { useActivity } from "./activity.js";
import { OBJECT_COLUMNS } from "./lists.js";

/**
 * Fetches the module with the hash `program`, and checks that hash. A program is stored in the
 * shards of the objects that run it, so `object` tells the node which shard to ask. Without
 * `object`, the node looks in its own shard.
 */
async function fetchModule(program: string, object?: string) {
  const module = hexToBytes(
    (await call<{ module: string }>("smt_getProgram", { program, object })).module,
  );
  if (programHash(module) !== program)
    throw new SmtError("unexpected_answer", "the node has sent a module with another hash");
  return module;
}

/**
 * Renders the module's size, a download button, and those of the busiest objects that run the
 * program. The module is requested again once such an object is known, because that reveals a shard
 * which stores it.
 */
export function ProgramPage({ hash }: { hash: string }) {
  const objects = useActivity().reply?.objects.filter(({ program }) => program === hash) ?? [];
  // `useAsked` runs the request, and starts over whenever its second argument changes.
  const { reply: module, error } = useAsked(
    () => fetchModule(hash, objects[0]?.object),
    String(objects.length > 0),
  );
  return (
    <Page
      title="Program"
      subtitle={<Id of={hash} full />}
      actions={
        module && (
          <button onClick={() => download(`${hash}.wasm`, module)}>Download the module</button>
        )
      }
    >
      <Card
        title="Module"
        note="Builds are reproducible, so you can build the program's source and compare the hashes."
        actions={<Reported />}
      >
        {module ? (
          <Facts
            of={[
              ["Format", "WebAssembly"],
              ["Size", size(module.length)],
            ]}
          />
        ) : (
          <Trouble of={error} what="The module" />
        )}
      </Card>
      <Card title="Busiest objects that run it" actions={<Reported />} flush>
        <Table
          label="Objects"
          rows={objects}
          columns={OBJECT_COLUMNS}
          empty="None of the objects that the node lists runs this program."
        />
      </Card>
    </Page>
  );
}
