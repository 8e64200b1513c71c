// Verifies verdicts, which prove what has become of a call with a request id. A quorum of the
// object's shard signs either the attempt that has run with its outcome, or that none ever will.
// `docs/reference/formats.md` specifies the bytes and the checks.
import { equalBytes } from "@noble/curves/utils.js";
import { HAND_OVERS_MAX, readHandOver, REPLICAS_MAX, shardOf } from "./committee.js";
import { digest } from "./key.js";
import { memoTextOf } from "./payment.js";
import { contentOf, need, Reader } from "./reader.js";
import type { Authority } from "./receipt.js";

/** What all attempts of one call have in common. */
export interface CallId {
  object: Uint8Array;
  /** The caller's public key. */
  caller: Uint8Array;
  /** The lane's number, as it is encoded. */
  lane: Uint8Array;
  expiresUs: bigint;
}

/** The attempt of a call that has run. It has either an `answer` in CBOR, or a `failure`. */
export interface RanCall {
  ordinal: bigint;
  method: number;
  /** The `argumentsDigest` of its arguments. */
  arguments: Uint8Array;
  answer?: Uint8Array;
  /** The program's word for its refusal, or the ledger's word for another failure. */
  failure?: string;
}

export const argumentsDigest = (args: Uint8Array): Uint8Array =>
  digest("smt 2027-01-03 arguments", args);

/**
 * Verifies a verdict on `call`. Returns the attempt that has run, or undefined if the call has
 * expired without running. Throws if the verdict is invalid, or is about another call.
 */
export function readVerdict(
  verdict: Uint8Array,
  authority: Authority,
  call: CallId,
): RanCall | undefined {
  const reader = new Reader(contentOf(verdict, "vrdt"));
  need(reader.number(4) === authority.network, "it is of another network");
  const committeeDigest = reader.take(32);
  need(
    [call.object, call.caller, call.lane].every((part) =>
      equalBytes(reader.take(part.length), part),
    ) && reader.u64() === call.expiresUs,
    "it is about another call",
  );
  const ran = reader.flag() ? readRanCall(reader) : undefined;
  const finding = digest("smt 2027-01-03 verdict", reader.since(0));
  const signatures = reader.list(REPLICAS_MAX, () => ({
    replica: reader.number(1),
    signature: reader.take(64),
  }));
  const handOvers = reader.list(HAND_OVERS_MAX, () => readHandOver(reader));
  reader.end();

  const succession = authority.succession(shardOf(call.object, authority.level));
  const committee = succession.follow(handOvers).at(-1)!;
  need(equalBytes(committee.digest, committeeDigest), "it is of another committee");
  // Replicas sign a verdict on request, so no honest one comes from a committee that has closed.
  need(equalBytes(committee.digest, succession.newest.digest), "its committee has closed");
  committee.checkQuorum(signatures, () => finding);
  return ran;
}

function readRanCall(reader: Reader): RanCall {
  const attempt = { ordinal: reader.u64(), method: reader.number(4), arguments: reader.take(32) };
  const [hasSucceeded, bytes] = [reader.flag(), reader.sized(Infinity)];
  return hasSucceeded ? { ...attempt, answer: bytes } : { ...attempt, failure: memoTextOf(bytes) };
}
