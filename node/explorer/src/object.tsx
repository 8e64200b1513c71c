import { hexToBytes } from "@noble/hashes/utils.js";
import { addressPrefix, decode, formOf, textOf, type Type } from "../../../sdk/typescript/src/index.js";
import { home, useReply } from "./net.js";
import { type Operation } from "./rpc.js";
import { Amount, Facts, foreign, grouped, Name, Trouble } from "./text.js";

interface ObjectInfo {
  description: string;
  balance: string;
  scheduled: number;
  sealed: boolean;
  program?: string;
  owner?: string;
  upgrade?: string;
  upgrade_error?: string;
}

interface Description {
  name: string;
  text: string;
  state: { name: string; kind: "plain" | "value" | "list" | "map"; key?: Type; type: Type }[];
  methods: { id: number; name: string; kind: string; text: string; arguments: { name: string; type: Type }[]; returns: Type }[];
}

/** A value of a type, from CBOR. */
function value(type: Type | undefined, bytes: Uint8Array, prefix: string): string {
  try {
    return foreign(textOf(formOf(type!).read(decode(bytes), prefix)).replace(/\n */g, " "));
  } catch {
    return "(of an older program)";
  }
}

interface Touched {
  key: string;
  before?: string;
  after?: string;
}

const plain = (bytes: Uint8Array) => foreign(new TextDecoder().decode(bytes));

/** An entry of a state: the name of its field and, after a zero, its place in a list or its key in a map. Built-in objects have plain texts. */
function entry({ key, before, after }: Touched, { state }: Description, prefix: string): [string, string, string] {
  const bytes = hexToBytes(key);
  const end = bytes.includes(0) ? bytes.indexOf(0) : bytes.length;
  const name = plain(bytes.subarray(0, end));
  const field = state.find((field) => field.name === name);
  const rest = bytes.subarray(end + 1);
  const isLength = field?.kind === "list" && rest.length === 0;
  const read = (hex: string) => (field ? value(isLength ? "u32" : field.type, hexToBytes(hex), prefix) : plain(hexToBytes(hex)));
  const [from, to] = [before, after].map((hex) => (hex === undefined ? "nothing" : read(hex)));
  if (!field) return [plain(bytes), from!, to!];
  const place = isLength ? ".length" : rest.length > 0 ? `[${value(field.key ?? "u32", rest, prefix)}]` : "";
  return [name + place, from!, to!];
}

/** What an operation has changed. Nodes can say so for some minutes. */
function Changes({ of: { object, ordinal }, description }: { of: Operation; description: Description }) {
  const { reply, error } = useReply<{ fuel: string; touched: Touched[] }>("smt_replayOperation", { object, ordinal });
  if (!reply) return error?.kind === "pruned" ? <p class="quiet">It is too old to show what it has changed.</p> : <Trouble of={error} what="Its changes" />;
  const changed = reply.touched.filter(({ before, after }) => before !== after).map((touched) => entry(touched, description, addressPrefix(object)));
  if (changed.length === 0) return <p>It has changed nothing.</p>;
  return (
    <table>
      <caption>Changes</caption>
      <thead><tr><th>Entry</th><th>Before</th><th>After</th></tr></thead>
      <tbody>{changed.map(([place, ...values]) => <tr key={place}><th scope="row"><bdi>{place}</bdi></th>{values.map((value) => <td><bdi>{value}</bdi></td>)}</tr>)}</tbody>
    </table>
  );
}

const CALLERS = { signed: "Caller", payment: "Paid by", message: "Message from", schedule: "Scheduled by" };
const KINDS: Record<string, string> = { getter: "reads", mutator: "changes", receiver: "takes payments" };

function Closed({ object }: { object: string }) {
  return <p>This network is closed, so only the object's owner can see its state, operations and events, with <code>smt-node object logs {object}</code>. Others see what its methods answer them.</p>;
}

export function OperationPage({ object, id }: { object: string; id: string }) {
  const { reply: info, error: unknown } = useReply<ObjectInfo>("smt_getObject", { object });
  const { reply: operation, error } = useReply<Operation>("smt_getOperation", { object, id });
  if (error?.kind === "login_required") return <main><h1>Operation</h1><p><code>{id}</code></p><Closed object={object} /></main>;
  if (!info || !operation) return <main><h1>Operation</h1><p><code>{id}</code></p><Trouble of={unknown ?? error} what="This operation" /></main>;
  const description: Description = JSON.parse(info.description);
  const method = description.methods.find(({ id }) => id === operation.method);
  const read = (type: Type | undefined, hex: string) => value(type, hexToBytes(hex), addressPrefix(object));
  return (
    <main>
      <h1>Operation</h1>
      <p><code>{id}</code></p>
      <Facts
        of={[
          ["Object", <a href={`#/object/${object}`}><bdi>{foreign(description.name)}</bdi></a>],
          [CALLERS[operation.origin], <Name of={operation.caller} to="account" />],
          ["Amount", operation.amount && <Amount of={operation.amount} />],
          ["Method", <bdi>{foreign(method?.name ?? String(operation.method))}</bdi>],
          ["Arguments", <bdi>{read(method && { tuple: method.arguments.map(({ type }) => type) }, operation.arguments)}</bdi>],
          ["Answer", operation.answer && <bdi>{read(method?.returns, operation.answer)}</bdi>],
          ["Refused", operation.error && <bdi>{foreign(operation.error.message)}</bdi>],
          ["Sent", operation.sent?.map(({ to, amount, method }) => <div>{method === undefined ? <Amount of={amount} /> : "a message"} to <Name of={to} to="account" /></div>)],
          ["Log", operation.log?.map((line) => <div><bdi>{foreign(line)}</bdi></div>)],
          ["Time", new Date(Number(operation.time_us) / 1000).toLocaleString()],
          ["Place in the shard's order", grouped(operation.ordinal)],
        ]}
      />
      <Changes of={operation} description={description} />
    </main>
  );
}

const type = (type: Type) => foreign(typeof type === "string" ? type : JSON.stringify(type));

export function ObjectPage({ address, isClosed }: { address: string; isClosed: boolean }) {
  const { reply, error } = useReply<ObjectInfo>("smt_getObject", { object: address }, 5000);
  if (!reply) return <main><h1>Object</h1><p><code>{address}</code></p><Trouble of={error} what="This object" /></main>;
  const { name, text, methods }: Description = JSON.parse(reply.description);
  return (
    <main>
      <h1><bdi>{foreign(name)}</bdi></h1>
      <p><code>{address}</code></p>
      <p><bdi>{foreign(text)}</bdi></p>
      {isClosed && <Closed object={address} />}
      <p><a class="button" href={`${home}object.html#${address}`}>{isClosed ? "Use its methods" : "Use it: state, methods and operations, live"}</a></p>
      <Facts
        of={[
          ["Owner", reply.owner ? <Name of={reply.owner} to="account" /> : "nobody: it is built in"],
          ["Balance", <a href={`#/account/${address}`}><Amount of={reply.balance} /></a>],
          ["Scheduled calls", grouped(reply.scheduled)],
          ["Program", reply.program ? <Name of={reply.program} /> : undefined],
          ["Sealed", reply.sealed ? "yes: it keeps its program for ever" : "no: its owner can replace its program"],
          ["Being upgraded to", reply.upgrade ? <Name of={reply.upgrade} /> : undefined],
          ["Last upgrade failed", reply.upgrade_error && foreign(reply.upgrade_error)],
        ]}
      />
      <table>
        <caption>Methods</caption>
        <thead><tr><th>Method</th><th>Takes</th><th>Gives</th><th>What it does</th></tr></thead>
        <tbody>
          {methods.filter(({ id }) => id !== 0).map((method) => (
            <tr key={method.id}>
              <th scope="row"><bdi>{foreign(method.name)}</bdi> <span class="quiet">{KINDS[method.kind]}</span></th>
              <td>{method.arguments.map(({ name, type: takes }) => <div><bdi>{foreign(name)}</bdi>: {type(takes)}</div>)}</td>
              <td>{type(method.returns)}</td>
              <td><bdi>{foreign(method.text)}</bdi></td>
            </tr>
          ))}
        </tbody>
      </table>
    </main>
  );
}
