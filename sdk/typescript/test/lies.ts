// What a hostile endpoint can answer. It holds no committee's keys, but it has everything that
// other networks and other payments have proven.
import { writeFileSync } from "node:fs";
import { Key } from "../src/index.js";
import { signedPaymentOf } from "../src/receipt.js";
import { command, launch, launchReplica } from "./dev.js";
import {
  type Answerer,
  ask,
  type Call,
  readOperation,
  readPayment,
  type Reply,
} from "./endpoint.js";
import { refuse } from "./stand-in.js";

/** Numbers below a limit. */
export type Draw = (below: number) => number;
export const pick = <T>(draw: Draw, from: readonly T[]): T => from[draw(from.length)]!;

/** True answers to other questions. */
export type Loot = Awaited<ReturnType<typeof loot>>;

const identity = async (url: string) => ({
  smt_nodeInfo: await ask(url, "smt_nodeInfo"),
  smt_getGenesis: await ask(url, "smt_getGenesis"),
});
const anyPayment = (url: string) =>
  ask(url, "smt_faucet", { address: Key.make().address("smtdev"), amount: "1", wait: "final" });

/**
 * Collects from the network at `url`, from a development network with the same keys, and from a
 * network of value that it makes in `folder`.
 */
export async function loot(url: string, folder: string) {
  const twin = await launch("--shards", "1");
  const [development, foreign] = [await identity(twin.urls[0]!), await anyPayment(twin.urls[0]!)];
  twin.node.kill();

  const account = Key.make().address("smt");
  await command(
    "genesis",
    "operator",
    "ada",
    "--address",
    "127.0.0.1:9400",
    "--seats",
    "3",
    "--out",
    folder,
  );
  const shape =
    'name = "net"\nkind = "value"\nshards = 1\nreplicas = 3\noperators = ["ada.operator"]';
  writeFileSync(
    `${folder}/net.toml`,
    `${shape}\nfee_accounts = ["${account}"]\n[accounts]\n${account} = 1000\n`,
  );
  await command("genesis", "build", `${folder}/net.toml`, "--out", folder);
  await command("init", "--first-start", "--state", `${folder}/state`);
  const files = [
    "--genesis",
    `${folder}/genesis.bin`,
    "--keys",
    `${folder}/keys/ada-1.key`,
    "--state",
    `${folder}/state`,
  ];
  const replica = await launchReplica(
    [...files, "--listen", "/ip4/127.0.0.1/tcp/0", "--rpc", "127.0.0.1:0"],
    "ignore",
  );
  const value = await identity(replica.rpc);
  replica.node.kill();

  const { id, receipt } = await anyPayment(url);
  return {
    development,
    value,
    id: id as string,
    receipt: receipt as string,
    foreignReceipt: foreign.receipt as string,
  };
}

export const isSubmission = ({ method }: Call) => method.startsWith("smt_submit");
/** The reply to a submission that says this about each of its payments. */
const forEach = ({ params }: Call, say: (payment: string) => Reply): Reply =>
  params.payments ? { result: { outcomes: params.payments.map(say) } } : say(params.payment);
const edit = async (call: Call, fields: object): Promise<Reply> => ({
  result: { ...(await call.honest()).result, ...fields },
});

/** Passes a call on. If it asks about request ids, `change` may alter the result. */
const editRequests = async (call: Call, change: (result: any) => unknown): Promise<Reply> => {
  const reply = await call.honest();
  if (call.method === "smt_getRequests" && reply.result) change(reply.result);
  return reply;
};
/** Passes a call on, and lets `change` alter those items of the result that have a receipt. */
const editReceipts = async (call: Call, change: (items: { receipt: string }[]) => void) => {
  const reply = await call.honest();
  const { requests, outcomes } = reply.result ?? {};
  const items = requests ?? outcomes?.map(({ result }: Reply) => result) ?? [reply.result];
  change(items.filter((item: any) => item?.receipt));
  return reply;
};

/** Where a verdict says whether an attempt has run, and where that attempt has its outcome. */
const [RAN_AT, OUTCOME_AT] = [121, 166];
const SIGNER_BYTES = 65;
const HEADER_TIME_AT = 129;

/** The ways to forge the verdict of a call that has succeeded with an answer of one byte. */
export const FORGERIES = {
  "another answer": (verdict) => flip(verdict, OUTCOME_AT + 5),
  "other arguments": (verdict) => flip(verdict, OUTCOME_AT - 1),
  "a refusal": (verdict) => verdict.toSpliced(OUTCOME_AT, 6, 0, 1, 0, 0, 0, 0x78),
  "an expiry": (verdict) => verdict.toSpliced(RAN_AT, OUTCOME_AT + 6 - RAN_AT, 0),
  // This also changes the answer, so that a client that accepts it is noticed.
  "too few signers": (verdict) => [
    ...flip(verdict, OUTCOME_AT + 5).slice(0, OUTCOME_AT + 6),
    ...new Array(8).fill(0),
  ],
  "one signer twice": (verdict) => {
    const first = verdict.slice(OUTCOME_AT + 10, OUTCOME_AT + 10 + SIGNER_BYTES);
    return verdict.toSpliced(OUTCOME_AT + 10 + SIGNER_BYTES, SIGNER_BYTES, ...first);
  },
} satisfies Record<string, (verdict: number[]) => number[]>;

const flip = (bytes: number[], at: number) =>
  bytes.map((byte, place) => byte ^ Number(place === at));

export const forge = (verdict: string, how: keyof typeof FORGERIES): string =>
  Buffer.from(FORGERIES[how]([...Buffer.from(verdict, "hex")])).toString("hex");

/** Endpoints that follow one plan in every answer. The common cases name them. */
export function plans(loot: Loot) {
  const impersonate =
    (network: Record<string, object>): Answerer =>
    (call) => {
      const result = network[call.method];
      return result ? { result } : call.honest();
    };
  /** Calls every id unused, and answers each request for a receipt with another payment's. */
  const misprove: Answerer = (call) => {
    if (call.method === "smt_getReceipt") return { result: { receipt: loot.receipt } };
    if (call.method === "smt_getTransaction") return edit(call, { stage: "void" });
    return editRequests(call, ({ requests }) => requests.fill({ state: "unused" }));
  };
  const withholding = { error: refuse("overloaded", true, { retry_after_ms: "86400000" }) };
  const denial = (call: Call) =>
    forEach(call, () => ({
      error: refuse(call.method === "smt_submitOperation" ? "seq_used" : "void", false, {
        used_by: loot.id,
      }),
    }));
  const { development, value } = loot;
  return {
    honest: (call) => call.honest(),
    /** Lets everything take effect and says that it has not, so that the client signs again. */
    denies: (call) =>
      isSubmission(call) ? call.honest().then(() => denial(call)) : misprove(call),
    /** Keeps everything for later and says that it has taken effect. */
    pretends: (call) => {
      if (call.method === "smt_submitOperation") {
        return {
          result: {
            id: readOperation(call.params.operation).id,
            shard: "0",
            ordinal: "1",
            answer: "00",
          },
        };
      }
      if (!isSubmission(call)) return misprove(call);
      return forEach(call, (payment) => ({
        result: {
          id: readPayment(payment).id,
          shard: "0",
          stage: "credited",
          epoch: "1",
          receipt: loot.receipt,
        },
      }));
    },
    /**
     * Lets a list take effect, and gives each payment the receipt of its neighbour, which has the
     * same signatures.
     */
    "shifts receipts": (call) =>
      editReceipts(call, (items) =>
        items.forEach((item, at) => (item.receipt = items[at + 1]?.receipt ?? loot.receipt)),
      ),
    /**
     * Lets a list take effect, and changes a bit of each payment's place in its batch. So the
     * signatures are those of a valid receipt.
     */
    "breaks paths": (call) =>
      editReceipts(call, (items) => {
        for (const item of items) {
          const receipt = Buffer.from(item.receipt, "hex");
          const { bytes } = signedPaymentOf(receipt);
          receipt[receipt.indexOf(bytes) + bytes.length]! ^= 1;
          item.receipt = receipt.toString("hex");
        }
      }),
    /**
     * Lets a list take effect, but sends only a few receipts at once, as a node with a small limit
     * on replies does.
     */
    "limits replies": async (call) => {
      const reply = await editRequests(call, ({ requests }) =>
        requests.forEach(({ receipt }: any, at: number) => {
          if (receipt && at >= 20) requests[at] = { state: "pending" };
        }),
      );
      return call.params.payments?.length > 20 ? { error: refuse("response_too_large") } : reply;
    },
    /** Keeps everything for later and says that no node would ever take it. */
    rejects: (call) => (isSubmission(call) ? { error: refuse("invalid_terms") } : misprove(call)),
    /** Keeps everything for later and asks for patience. */
    withholds: (call) => (isSubmission(call) ? withholding : call.honest()),
    /** Names a seq at which a payment stays behind as a cheque for later. */
    "runs ahead": (call) =>
      isSubmission(call)
        ? withholding
        : editRequests(call, (result) => (result.next_seq = String(Number(result.next_seq) + 1))),
    /**
     * Names the first seq again, so that the receipt of the first payment might pass for a new one.
     */
    "lags behind": (call) => editRequests(call, (result) => (result.next_seq = "0")),
    "never credits": (call) =>
      ["smt_submitTransaction", "smt_getTransaction"].includes(call.method)
        ? edit(call, { stage: "final" })
        : call.honest(),
    "forgets outcomes": (call) =>
      call.method === "smt_getOutcome" ? { error: refuse("pruned") } : call.honest(),
    /** Invites the user to pay again under a new id. */
    "forgets ids": (call) =>
      editRequests(call, ({ requests }) => requests.fill({ state: "too_old" })),
    /** Calls ids unused, as a replica does that remembers more than a quorum. */
    "refuses old ids": (call) =>
      isSubmission(call) ? { error: refuse("too_old") } : call.honest(),
    /** Dates its replies and its headers a year ahead. */
    "lies about the time": async ({ honest }) => {
      const [reply, timeUs] = [await honest(), BigInt(Date.now() + 365 * 86_400_000) * 1000n];
      if (reply.result?.time_us) reply.result.time_us = String(timeUs);
      if (reply.result?.header) {
        const header = Buffer.from(reply.result.header, "hex");
        header.writeBigUInt64LE(timeUs, HEADER_TIME_AT);
        reply.result.header = header.toString("hex");
      }
      return reply;
    },
    "is another network": impersonate(development),
    "is a network of value": impersonate(value),
    /** Has the number of a network of value signed, under the face of the client's own network. */
    "names another number": (call) => {
      const isIdentity = call.method === "smt_nodeInfo" || call.method === "smt_getGenesis";
      return isIdentity ? edit(call, { network: value.smt_getGenesis.network }) : call.honest();
    },
    /** Names the right hash for the file of another network. */
    "swaps the genesis file": (call) => {
      const { file, file_digest, network } = development.smt_getGenesis;
      return call.method === "smt_getGenesis"
        ? edit(call, { file, file_digest, network })
        : call.honest();
    },
  } satisfies Record<string, Answerer>;
}

const REFUSALS = [
  ...[
    "void",
    "seq_used",
    "seq_conflict",
    "seq_too_high",
    "pruned",
    "expired",
    "operation_expired",
    "outcome_unknown",
    "unknown_account",
  ],
  ...[
    "invalid_terms",
    "insufficient_funds",
    "bad_signature",
    "wrong_network",
    "unknown_transaction",
  ],
  ...["id_used", "id_mismatch", "cancelled", "too_old", "no_gas", "refused"],
  ...["behind", "not_yet", "timeout", "rate_limited", "internal", "paid", "closed", "no such kind"],
];
const NO_REPLIES = [
  "Bad Gateway",
  "",
  "null",
  "[]",
  "7",
  "{}",
  '{"id": {}}',
  '{"id": 987654321, "result": {}}',
  '{"params": null}',
  "[".repeat(5000),
];
const WRONG_VALUES = [
  undefined,
  null,
  "x",
  "",
  "0",
  "-1",
  "1000000",
  "18446744073709551615",
  "9".repeat(30),
  0.5,
  true,
  {},
  [],
];

/** Changes one value somewhere in a result: a bit of a hex text, or the whole of it. */
function damage(draw: Draw, value: any): unknown {
  if (typeof value === "object" && value !== null && Object.keys(value).length > 0 && draw(8) > 0) {
    const name = pick(draw, Object.keys(value));
    value[name] = damage(draw, value[name]);
    return value;
  }
  if (typeof value !== "string" || !/^([0-9a-f]{2})+$/.test(value) || draw(3) === 0)
    return pick(draw, WRONG_VALUES);
  const bytes = Buffer.from(value, "hex");
  bytes[draw(bytes.length)]! ^= 1 << draw(8);
  return bytes.toString("hex");
}

/** Which plans have a lie for a method. */
const PLANS_FOR: Record<string, (keyof ReturnType<typeof plans>)[]> = {
  smt_submitTransaction: ["denies", "pretends", "rejects"],
  smt_submitTransactions: ["denies", "pretends", "rejects", "shifts receipts", "breaks paths"],
  smt_submitOperation: ["denies", "pretends", "rejects"],
  smt_getRequests: ["denies", "runs ahead", "lags behind", "forgets ids", "shifts receipts"],
  smt_getProof: ["lies about the time"],
  smt_getReceipt: ["denies"],
  smt_nodeInfo: ["is another network", "is a network of value", "names another number"],
  smt_getGenesis: [
    "is another network",
    "is a network of value",
    "names another number",
    "swaps the genesis file",
  ],
};

/** Returns a function that answers any call with some lie. */
export function liar(loot: Loot, draw: Draw): Answerer {
  const planned = plans(loot);
  const earlier = new Map<string, Reply>();
  const refusal = () => {
    const details = pick(draw, [
      {},
      {},
      { used_by: loot.id },
      { ordinal: "x" },
      { refusal: "void" },
      { retry_after_ms: pick(draw, ["x", "86400000"]) },
    ]);
    return { error: refuse(pick(draw, REFUSALS), draw(2) === 0, details) };
  };
  const damaged: Answerer = async ({ honest }) =>
    damage(draw, JSON.parse(JSON.stringify(await honest()))) as Reply;
  const scheme: Answerer = (call) =>
    PLANS_FOR[call.method] ? planned[pick(draw, PLANS_FOR[call.method]!)](call) : damaged(call);
  const lies: Answerer[] = [
    scheme,
    scheme,
    scheme,
    damaged,
    damaged,
    refusal,
    ({ honest }) => honest().then(refusal),
    ({ honest, line }) => honest().then(line.cut),
    async (call) => {
      if (call.method === "smt_submitTransaction")
        return edit(call, { receipt: pick(draw, [loot.foreignReceipt, undefined]) });
      const verdict = call.method === "smt_getVerdict" && (await call.honest()).result?.verdict;
      const how = pick(draw, Object.keys(FORGERIES) as (keyof typeof FORGERIES)[]);
      return verdict ? { result: { verdict: forge(verdict, how) } } : damaged(call);
    },
    // The true answer to an earlier call, such as an old balance or the receipt of the payment
    // before.
    async ({ method, honest }) => {
      const stale = earlier.get(method) ?? refusal();
      earlier.set(method, await honest());
      return stale;
    },
    // Something that is no reply, and then the true one.
    ({ honest, line }) => (line.send(pick(draw, NO_REPLIES)), honest()),
    // Two replies that disagree.
    ({ id, honest, line }) => (
      line.send(JSON.stringify({ jsonrpc: "2.0", id, ...refusal() })),
      honest()
    ),
  ];
  // Silence is rare, because each costs a whole timeout.
  return (call) => (draw(100) === 0 ? undefined : pick(draw, lies)(call));
}
