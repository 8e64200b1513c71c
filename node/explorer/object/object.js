import { Connection, decode, foreign, formOf, Key, SharedObject, t, textOf } from "./smt-client.js";

const OPERATIONS_MAX = 50;
/** Methods from this id on belong to the SDK: `init`, and those of a presence field. */
const FIRST_RESERVED = 0xffff_ff00;
const key = Key.import((sessionStorage.smtKey ??= Key.make().export()));
const find = (id) => document.getElementById(id);
const say = (id, text) => (find(id).textContent = foreign(text));

function make(parent, tag, text = "", properties = {}) {
  const element = Object.assign(document.createElement(tag), { textContent: foreign(text) }, properties);
  parent.append(element);
  return element;
}

const big = (type) => /^[iu](64|128)$/.test(type);
const float = (type) => type === "f32" || type === "f64";
const areWords = (type) => type.cases?.every((one) => typeof one === "string");
const isRange = (type) => type.record === "PageRange";
const itemOf = (type) => type.list ?? type.array ?? type.set ?? (type.map && { tuple: [type.key, type.map] });

/** The type of a variant's value. */
function payloadOf({ fields }) {
  if (fields.some(({ name }, place) => name !== `${place}`)) return { fields };
  return fields.length === 1 ? fields[0].type : { tuple: fields.map(({ type }) => type) };
}

/** What JSON says as a value of a type. It takes the forms of the command line, and those that this page shows. */
function revive(type, json) {
  if (type === undefined || json === null || json === undefined) return json ?? null;
  if (big(type)) return /^-?\d+$/.test(json) ? BigInt(json) : json;
  if (/^[iuf]\d/.test(type)) return /^(-?\d+|-?Infinity|NaN)$/.test(json) && typeof json === "string" ? Number(json) : json;
  if (type.option) return revive(type.option, json);
  if (itemOf(type) && Array.isArray(json)) return json.map((item) => revive(itemOf(type), item));
  if (type.map && typeof json === "object") return revive(type, Object.entries(json));
  if (type.tuple && Array.isArray(json)) return json.map((item, place) => revive(type.tuple[place], item));
  if (type.fields && typeof json === "object") return Object.fromEntries(type.fields.map(({ name, type }) => [name, revive(type, json[name])]));
  if (!type.cases || areWords(type)) return json;
  const [tag, value] = typeof json === "string" ? [json] : json.tag ? [json.tag, json.value] : (Object.entries(json)[0] ?? []);
  const variant = type.cases.find(({ name }) => name !== undefined && name === tag);
  return { tag, value: variant && revive(payloadOf(variant), value) };
}

/** Keeps the digits of an integer that a `number` would round. */
const exact = (_, value, { source = "" } = {}) => (/^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? source : value);

/** An example of a type, as JSON. */
function example(type) {
  if (type.option) return example(type.option);
  if (itemOf(type)) return [example(itemOf(type))];
  if (type.tuple) return type.tuple.map(example);
  if (type.fields) return Object.fromEntries(type.fields.map((field) => [field.name, example(field.type)]));
  const variant = type.cases?.find(({ fields }) => fields);
  if (type.cases) return variant ? { [variant.name]: example(payloadOf(variant)) } : (type.cases[0] ?? null);
  if (type.bytes) return "00ff…";
  return type === "unit" ? null : ({ bool: true, char: "a", string: "text", bytes: "00ff", address: "smt…" }[type] ?? 0);
}

/** An input for an argument, and what reads its value. */
function field(parent, id, { name, type }) {
  const label = make(parent, "label", `${name} `);
  if (type === "bool") {
    const input = make(label, "input", "", { id, type: "checkbox" });
    return () => input.checked;
  }
  if (areWords(type)) {
    const input = make(label, "select", "", { id });
    for (const word of type.cases) make(input, "option", word, { value: word });
    return () => input.value;
  }
  if (type === "unit") return () => undefined;
  if (type === "bytes" || type.bytes) {
    const input = make(label, "input", "", { id, autocomplete: "off", placeholder: "hex digits" });
    return () => input.value.trim();
  }
  if (typeof type === "string") {
    const input = make(label, "input", "", { id, autocomplete: "off", inputMode: float(type) ? "decimal" : type === "u64" ? "numeric" : "text" });
    if (["string", "char", "address"].includes(type)) return () => input.value;
    return () => (input.value.trim() === "" ? fail("a number is needed") : revive(type, big(type) ? input.value.trim() : Number(input.value)));
  }
  const input = make(label, "textarea", "", { id, rows: 2, placeholder: `JSON, such as ${foreign(JSON.stringify(example(type)))}` });
  if (isRange(type)) input.value = '{"limit":20}';
  return () => {
    try {
      return revive(type, JSON.parse(input.value, exact));
    } catch {
      return fail("this is no JSON");
    }
  };
}

function fail(text) {
  throw new Error(text);
}

function show(output, value, error) {
  output.className = error ? "error" : "";
  output.value = foreign(error ? error.message : textOf(value));
}

/** Shows a program. Returns what ends it. */
function build({ endpoints, genesis, object: address, description }) {
  const status = (connected) => say("status", connected ? "connected" : "the connection is lost; trying again");
  const connection = new Connection(endpoints, { genesis, status });
  const object = new SharedObject(connection, address, key);
  const prefix = address.slice(0, address.lastIndexOf("1"));
  const methods = description.methods.filter(({ id }) => id !== 0);
  const typed = Object.fromEntries([...document.querySelectorAll("form [id]")].map(({ id, value, checked }) => [id, { value, checked }]));

  document.title = say("name", description.name);
  say("text", description.text);
  say("caller", key.address(prefix));
  find("methods").replaceChildren();
  find("operations").replaceChildren();

  for (const { id, name, kind, text, arguments: parameters, returns } of methods.filter(({ id }) => id < FIRST_RESERVED)) {
    const [takes, gives] = [t.tuple(...parameters.map(({ type }) => formOf(type))), formOf(returns)];
    if (kind === "receiver") {
      make(make(find("methods"), "section"), "p", `It takes payments to ${address}. ${text}`);
      continue;
    }
    if (kind === "getter" && parameters.length === 0) {
      const section = make(find("methods"), "section");
      make(section, "label", name, { title: foreign(text), htmlFor: `getter-${name}` });
      const output = make(section, "output", "…", { id: `getter-${name}` });
      object.ask(id, takes, [], gives).watch((value) => show(output, value), (error) => show(output, undefined, error));
      continue;
    }
    const call = make(find("methods"), "form", "", { id: `call-${name}` });
    const reads = parameters.map((parameter) => [parameter, field(call, `input-${name}-${parameter.name}`, parameter)]);
    make(call, "button", name, { title: foreign(text) });
    if (text) make(call, "p", text, { className: "quiet" });
    const output = make(call, "output", "", { id: `answer-${name}` });
    call.onsubmit = async (event) => {
      event.preventDefault();
      output.value = "…";
      try {
        const values = reads.map(([{ name, type }, read]) => {
          try {
            const value = read();
            formOf(type).write(value, prefix);
            return value;
          } catch (error) {
            return fail(`${name}: ${error.message}`);
          }
        });
        show(output, await object[kind === "getter" ? "ask" : "change"](id, takes, values, gives));
      } catch (error) {
        show(output, undefined, error);
      }
    };
    // Later, so that it uses the range that is restored below.
    if (kind === "getter" && parameters.every(({ type }) => isRange(type))) queueMicrotask(() => call.requestSubmit());
  }
  for (const [id, { value, checked }] of Object.entries(typed)) {
    if (find(id)?.matches("input, select, textarea")) Object.assign(find(id), { value, checked });
  }

  const list = ({ id: operation, caller, method: id, arguments: args, answer, error, events }) => {
    const method = methods.find((method) => method.id === id);
    const read = (type, bytes) => {
      try {
        return formOf(type).read(decode(bytes), prefix);
      } catch {
        return "(of an older program)";
      }
    };
    const values = method ? read({ tuple: method.arguments.map(({ type }) => type) }, args) : "";
    const called = `${method?.name ?? `method ${id}`}(${textOf(values).replace(/^\[|\]$/g, "").replace(/\n */g, " ").trim()})`;
    const item = document.createElement("li");
    make(item, "span", caller === key.address(prefix) ? "you" : `${caller.slice(0, prefix.length + 9)}…`, { title: caller });
    const place = `${endpoints[0].replace(/^ws/, "http").replace(/\/?$/, "/")}#/object/${address}/${operation}`;
    make(make(item, "a", "", { href: place, title: "What it has changed" }), "code", ` ${called} `);
    make(item, "span", `→ ${error ? error.message : method ? textOf(read(method.returns, answer)) : ""}`, { className: error ? "error" : "" });
    for (const { object: emitter, name, value, bytes } of events) {
      const declared = emitter === address && description.events?.find((event) => event.name === name);
      make(item, "code", ` emits ${name}(${textOf(declared ? read(declared.type, bytes) : (value ?? null)).replace(/\n */g, " ")})`);
    }
    find("operations").prepend(item);
    find("operations").children[OPERATIONS_MAX]?.remove();
  };
  const follow = async () => {
    if ((await connection.info()).closed) {
      return make(find("operations"), "li", "This network is closed, so only the object's owner sees its operations, with `smt-node object logs`.");
    }
    // The newest entries of the log. The last ordinal of all asks for its end.
    const { next } = await connection.insist("smt_getOperations", { object: address, from: String(2n ** 64n - 1n), limit: 1 });
    const from = BigInt(next) - 200n * 1024n;
    object.operations(from > 0n ? from : 0n).watch(list, (error) => error.kind === "pruned" && object.operations().watch(list));
  };
  follow().catch((error) => error.kind !== "closed" && say("status", error.message));
  return () => connection.close();
}

/** Where the object is, and what it offers: of `smt-node object dev`, or of the node that serves this page and the address behind its #. */
let node;
async function program() {
  const object = location.hash.slice(1);
  if (object === "") return (await fetch("./object.json", { cache: "no-store" })).json();
  const endpoint = new URL("./", location.href).href;
  node ??= new Connection(endpoint);
  // The page comes from this node and signs with a throwaway key, so it can take the node's word for the genesis.
  const { genesis_hash: genesis } = await node.info();
  return { endpoints: [endpoint], genesis, object, description: JSON.parse((await node.insist("smt_getObject", { object })).description) };
}

let [known, end] = ["", () => {}];
addEventListener("hashchange", () => location.reload());
for (;;) {
  try {
    const found = await program();
    const text = JSON.stringify(found);
    if (text !== known) {
      end();
      [known, end] = [text, build(found)];
    }
  } catch (error) {
    say("status", `the description cannot be read: ${error.message}`);
    known = "";
  }
  await new Promise((wake) => setTimeout(wake, 1000));
}
