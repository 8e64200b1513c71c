// Finds the fields of every answer that some views get from a real node, changes each in turn, and
// looks at what is green then.
import assert from "node:assert/strict";
import { on, once } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { type Browser } from "playwright-core";
import { WebSocket } from "ws";
import { addressBytes, addressPrefix, addressText } from "../../../sdk/typescript/src/index.js";
import { type Answer, replay, type Setting, type View } from "./replay.js";

/** A longer field is likely to be a proof, a header or signatures. */
const EVIDENCE_LENGTH = 400;

/** Subscribes, and returns the events that are there at once. */
async function firstEvents(url: string, params: any): Promise<Answer> {
  const socket = new WebSocket(url);
  await once(socket, "open");
  const send = (method: string, params: object) =>
    socket.send(JSON.stringify({ jsonrpc: "2.0", id: method, method, params }));
  send("smt_subscribe", { ...params, patches: undefined });
  const events = [];
  for await (const [data] of on(socket, "message", { close: ["close"] })) {
    const { id, error, params: notice } = JSON.parse(data);
    if (notice?.event) events.push(notice.event);
    if (error || id === "smt_nodeInfo") break;
    // Its answer ends the wait. Only a getter is certain to have a first event.
    if (notice || params.topic !== "answer") send("smt_nodeInfo", {});
  }
  socket.close();
  return { events };
}

export const nodeAt =
  (url: string): Setting["ask"] =>
  async (method, params) => {
    if (method === "smt_subscribe") return firstEvents(url, params);
    const { result, error } = await (
      await fetch(url, {
        method: "POST",
        body: JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }),
      })
    ).json();
    // A busy node may have no signed header for a moment.
    if (error?.data.kind === "not_yet" && /^smt_get(Object)?Proof$/.test(method))
      return nodeAt(url)(method, params);
    return error ? { error } : { result };
  };

/**
 * Other values that are as well-formed as this one, so that the page has no easy reason to refuse
 * them.
 */
function plausible(value: unknown, name: string): unknown[] {
  if (typeof value === "number") return [value + 1];
  if (typeof value !== "string") return [!value];
  if (name === "stage") return ["proven", "void"];
  if (name === "kind") return ["test", "unknown_account"];
  if (value.startsWith("{")) return [value.replaceAll(/"name": ?"/g, "$&x")];
  if (/^smt[a-z]*1\w{58}$/.test(value))
    return [
      addressText(
        addressBytes(value).map((byte, at) => (at % 16 === 15 ? byte ^ 1 : byte)),
        addressPrefix(value),
      ),
    ];
  if (/^\d{1,20}$/.test(value)) return [String(BigInt(value) + 1n)];
  if (!/^([0-9a-f]{2})+$/.test(value)) return [`${value}61`];
  const places = value.length > EVIDENCE_LENGTH ? [0.1, 0.4, 0.7, 1] : [1];
  return places
    .map((part) => Math.ceil(part * value.length) - 1)
    .map(
      (at) =>
        value.slice(0, at) + (parseInt(value[at]!, 16) ^ 1).toString(16) + value.slice(at + 1),
    );
}

/**
 * Copies of a value with one field changed, each with the field's path. Of a list, the first item
 * that has a field stands for all.
 */
function* changes(value: any, path: string, seen: Set<string>): Generator<[string, unknown]> {
  if (Array.isArray(value)) {
    for (const [at, item] of value.entries()) {
      for (const [where, other] of changes(item, `${path}[]`, seen))
        yield [where, value.with(at, other)];
    }
  } else if (typeof value === "object" && value !== null) {
    for (const [name, field] of Object.entries(value)) {
      for (const [where, other] of changes(field, `${path}.${name}`, seen))
        yield [where, { ...value, [name]: other }];
    }
  } else if (!seen.has(path)) {
    seen.add(path);
    for (const other of plausible(value, path.split(".").at(-1)!)) yield [path, other];
  }
}

const methodOf = (request: string) => request.split(" ")[0]!;

/**
 * The lies about one request: each field changed, evidence withheld, and true answers about
 * something else.
 */
function* liesAbout(request: string, answers: Map<string, Answer>): Generator<[string, Answer]> {
  const method = methodOf(request);
  yield* changes(answers.get(request), method, new Set()) as Generator<[string, Answer]>;
  const { result } = answers.get(request)!;
  for (const [name, field] of Object.entries(result ?? {})) {
    if (JSON.stringify(field).length > EVIDENCE_LENGTH)
      yield [`${method}.result.${name}`, { result: { ...result, [name]: undefined } }];
  }
  for (const [other, answer] of answers) {
    if (methodOf(other) === method && answer.result && !isDeepStrictEqual(answer.result, result))
      yield [`${method} about something else`, answer];
  }
}

export interface Sweep extends Setting {
  /** Each with what it must show in green behind the honest node. */
  views: (View & { green: RegExp[] })[];
  /** Views of other subjects, whose answers serve as lies. */
  others: View[];
  /** The methods to lie about; by default all. */
  methods?: RegExp;
}

/** Returns the fields that were tried, and all that was green with a lie but not without. */
export async function sweep(browser: Browser, { views, others, methods = /./, ...setting }: Sweep) {
  const { visit, answers } = await replay(browser, setting);
  const [header] = await visit([{ route: "nothing" }], {}, true);
  const honest = await visit([...views, ...others]);
  views.forEach(({ route, green }, at) =>
    green.forEach((claim) =>
      assert.match(
        honest[at]!.green.join("\n"),
        claim,
        `${route} lacks ${claim}: ${honest[at]!.text}`,
      ),
    ),
  );
  const truths = new Map(answers);
  const [fields, faults] = [new Set<string>(), new Set<string>()];

  for (const request of [...truths.keys()].filter((request) => methods.test(methodOf(request)))) {
    const isOfHeader = header!.requests.includes(request);
    const affected = views
      .map((view, at) => ({ view, truth: honest[at]! }))
      .filter(({ truth }) => isOfHeader || truth.requests.includes(request));
    const visitAffected = (lies = {}) =>
      visit(
        affected.map(({ view }) => view),
        lies,
        isOfHeader,
      );
    for (const [field, lie] of affected.length > 0 ? liesAbout(request, truths) : []) {
      fields.add(field);
      for (const [at, { green }] of (await visitAffected({ [request]: lie })).entries()) {
        for (const claim of green)
          if (!affected[at]!.truth.green.includes(claim)) faults.add(`${field}: ${claim}`);
      }
    }
    // A page that a lie had broken for good would pass all later trials.
    assert.deepEqual(
      (await visitAffected()).map(({ green }) => green.sort()),
      affected.map(({ truth }) => truth.green.sort()),
      `after lies about ${request}`,
    );
  }
  return { fields, faults: [...faults] };
}
