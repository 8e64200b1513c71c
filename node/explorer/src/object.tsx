import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { addressPrefix, decode, formOf, textOf, type Type } from "../../../sdk/typescript/src/index.js";
import { decodeKey } from "./keys.js";
import { endpoint as home, useReply } from "./net.js";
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

interface Field {
  name: string;
  kind: "plain" | "value" | "list" | "table" | "presence";
  type: Type;
  key?: Type;
  indexes?: { name: string; key: Type }[];
}

interface Description {
  name: string;
  text: string;
  state: Field[];
  methods: { id: number; name: string; kind: string; text: string; arguments: { name: string; type: Type }[]; returns: Type }[];
}

/** A value of a type, by default from CBOR. */
function value(type: Type | undefined, bytes: Uint8Array, prefix: string, read = decode): string {
  try {
    return foreign(textOf(formOf(type!).read(read(bytes), prefix)).replace(/\n */g, " "));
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

/** A name, and the bytes after the zero that ends it. */
function named(bytes: Uint8Array): [string, Uint8Array] {
  const end = bytes.includes(0) ? bytes.indexOf(0) : bytes.length;
  return [plain(bytes.subarray(0, end)), bytes.subarray(end + 1)];
}

/** The first bytes, after a field's name, of an index's entries and of the values of users who are present. */
const [INDEX, PRESENT] = [0xff, 0x76];
const COUNTERS: Type = { record: "Counters", fields: [{ name: "len", type: "u32" }, { name: "highest_auto_key", type: "u64" }] };

/** Where in a field an entry lies, and how to show its value. */
function place({ kind, type, key, indexes }: Field, rest: Uint8Array, prefix: string): [string, (bytes: Uint8Array) => string] {
  const show = (of: Type | undefined, read = decode) => (bytes: Uint8Array) => value(of, bytes, prefix, read);
  if (kind === "plain" || kind === "value") return ["", show(type)];
  if (rest.length === 0) return kind === "table" ? ["", show(COUNTERS)] : [".length", show("u32")];
  if (kind === "list") return [`[${show("u32")(rest)}]`, show(type)];
  if (kind === "presence") return rest[0] === PRESENT ? [`[${show("address", (user) => user)(rest.slice(1))}]`, show(type)] : [" (sessions)", bytesToHex];
  if (rest[0] !== INDEX) return [`[${show(key, decodeKey)(rest)}]`, show(type)];
  const [name, fields] = named(rest.subarray(1));
  return [`.${name}[${show(indexes?.find((index) => index.name === name)?.key, decodeKey)(fields)}]`, show(key, decodeKey)];
}

/** An entry of a state: its place, and its values before and after. Built-in objects have plain texts. */
function entry({ key, before, after }: Touched, { state }: Description, prefix: string): [string, string, string] {
  const bytes = hexToBytes(key);
  const [name, rest] = named(bytes);
  const field = state.find((field) => field.name === name);
  const [suffix, show] = field ? place(field, rest, prefix) : ["", plain];
  const [from, to] = [before, after].map((hex) => (hex === undefined ? "nothing" : show(hexToBytes(hex))));
  return [field ? name + suffix : plain(bytes), from!, to!];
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
/** Methods from this id on belong to the SDK. */
const FIRST_RESERVED = 0xffff_ff00;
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
          {methods.filter(({ id }) => id !== 0 && id < FIRST_RESERVED).map((method) => (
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
