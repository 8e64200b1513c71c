// What a hostile endpoint can answer. It holds no committee's keys, but it has everything that
// other networks and other payments have proven.
import { writeFileSync } from "node:fs";
import { Key } from "../src/index.js";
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
  const seqProof = await ask(url, "smt_getSeqProof", { id });
  return {
    development,
    value,
    id: id as string,
    receipt: receipt as string,
    foreignReceipt: foreign.receipt as string,
    seqProof,
  };
}

const isSubmission = ({ method }: Call) => method.startsWith("smt_submit");
/** The reply to a submission that says this about each of its payments. */
const forEach = ({ params }: Call, say: (payment: string) => Reply): Reply =>
  params.payments ? { result: { outcomes: params.payments.map(say) } } : say(params.payment);
const edit = async (call: Call, fields: object): Promise<Reply> => ({
  result: { ...(await call.honest()).result, ...fields },
});

/** Endpoints that follow one plan in every answer. The common cases name them. */
export function plans(loot: Loot) {
  const impersonate =
    (network: Record<string, object>): Answerer =>
    (call) => {
      const result = network[call.method];
      return result ? { result } : call.honest();
    };
  /** Answers each request for evidence with that of another payment. */
  const misprove: Answerer = (call) => {
    if (call.method === "smt_getReceipt") return { result: { receipt: loot.receipt } };
    if (call.method === "smt_getSeqProof") return { result: loot.seqProof };
    if (call.method === "smt_getTransaction") return edit(call, { stage: "void" });
    return call.honest();
  };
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
     * Lets a run take effect, and gives each payment the receipt of its neighbour, which has the
     * same signatures.
     */
    "shifts receipts": async (call) => {
      if (!call.params.payments) return isSubmission(call) ? denial(call) : misprove(call);
      const reply = await call.honest();
      const results = reply.result?.outcomes.flatMap(({ result }: Reply) => result ?? []) ?? [];
      const receipts = results.map(({ receipt }: { receipt: string }) => receipt);
      results.forEach(
        (result: { receipt: string }, at: number) =>
          (result.receipt = receipts[at + 1] ?? loot.receipt),
      );
      return reply;
    },
    /**
     * Lets a run take effect, and changes a bit of each receipt's path but the last one's. So the
     * signatures are those of a valid receipt.
     */
    "breaks paths": async (call) => {
      if (!call.params.payments) return isSubmission(call) ? denial(call) : misprove(call);
      const reply = await call.honest();
      for (const [at, { result }] of (reply.result?.outcomes.slice(0, -1) ?? []).entries()) {
        if (!result?.receipt) continue;
        const [receipt, payment] = [
          Buffer.from(result.receipt, "hex"),
          Buffer.from(call.params.payments[at], "hex"),
        ];
        // The index and the number of siblings follow the payment.
        receipt[receipt.indexOf(payment) + payment.length + 6]! ^= 1;
        result.receipt = receipt.toString("hex");
      }
      return reply;
    },
    /** Passes on the payments with the memo `early`, and keeps the others for later. */
    "passes early ones": async (call) => {
      const isEarly = (payment: string) => readPayment(payment).memo === "early";
      if (!call.params.payments)
        return call.params.payment && !isEarly(call.params.payment)
          ? { error: refuse("overloaded", true) }
          : call.honest();
      const early = call.params.payments.filter(isEarly);
      const outcomes =
        early.length > 0
          ? (await call.honest({ ...call.params, payments: early })).result?.outcomes
          : [];
      return forEach(
        call,
        (payment) => outcomes?.[early.indexOf(payment)] ?? { error: refuse("overloaded", true) },
      );
    },
    /**
     * Lets a run take effect, but answers only for a few payments at once, as a node with a small
     * limit on replies does.
     */
    "limits replies": (call) =>
      call
        .honest()
        .then((reply) =>
          call.params.payments?.length > 20 ? { error: refuse("response_too_large") } : reply,
        ),
    /** Keeps everything for later and says that no node would ever take it. */
    rejects: (call) => (isSubmission(call) ? { error: refuse("amount_zero") } : misprove(call)),
    /** Keeps everything for later and asks for patience. */
    stalls: (call) =>
      isSubmission(call)
        ? { error: refuse("overloaded", true, { retry_after_ms: "86400000" }) }
        : call.honest(),
    /** Names a seq at which a payment would stay behind as a blank cheque. */
    "runs ahead": (call) => {
      if (call.method === "smt_getAccount") return edit(call, { next_seq: "1000000" });
      return isSubmission(call) ? denial(call) : misprove(call);
    },
    /**
     * Names the first seq again, so that the receipt of the first payment might pass for a new one.
     */
    "lags behind": (call) =>
      call.method === "smt_getAccount" ? edit(call, { next_seq: "0" }) : call.honest(),
    "never credits": (call) =>
      call.method === "smt_submitTransaction" ? edit(call, { stage: "final" }) : call.honest(),
    "forgets outcomes": (call) =>
      call.method === "smt_getOutcome" ? { error: refuse("pruned") } : call.honest(),
    "forgets payments": (call) =>
      call.method === "smt_getPayerReceipts" ? { error: refuse("pruned") } : call.honest(),
    /** Skips a seq, so that a search for an idempotency key would miss its payment. */
    "hides a payment": async (call) => {
      if (call.method !== "smt_getPayerReceipts") return call.honest();
      return {
        result: {
          receipts: (await call.honest()).result?.receipts.slice(1) ?? [],
          void: loot.seqProof,
        },
      };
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
    "amount_zero",
    "self_payment",
    "memo_too_long",
    "insufficient_funds",
    "bad_signature",
    "wrong_network",
    "unknown_transaction",
  ],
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
  smt_getAccount: ["runs ahead"],
  smt_getReceipt: ["denies"],
  smt_getSeqProof: ["denies"],
  smt_getPayerReceipts: ["forgets payments", "hides a payment"],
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
    (call) =>
      call.method === "smt_submitTransaction"
        ? edit(call, { receipt: pick(draw, [loot.foreignReceipt, undefined]) })
        : damaged(call),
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
