// Parses and applies the patches that a subscription to a getter's answer receives as binary
// WebSocket messages. `docs/reference/rpc-methods.md` specifies the bytes.
//
// A patch is a list of steps that build the new answer. `COPY offset length` appends bytes of the
// old answer, and `INSERT length bytes` appends new bytes.

const [COPY, INSERT] = [0, 1];
/** A message begins with the subscription's id and the ordinal, each a big-endian u64. */
const HEAD_BYTES = 16;
/** The top bit of the id's field, which holds `Frame.more`. */
const MORE = 1n << 63n;
const ANSWER_BYTES_MAX = 256 << 10;
/** No patch is longer than one that inserts the longest answer. */
const PATCH_BYTES_MAX = ANSWER_BYTES_MAX + 5;

/** A parsed binary message. */
export interface Frame {
  subscription: string;
  ordinal: string;
  patch: Uint8Array;
  /** Whether another notification follows for the same change of the object's state. */
  more: boolean;
}

const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** Parses a binary message. Returns undefined if it is too short or too long. */
export function readFrame(message: Uint8Array): Frame | undefined {
  if (message.length < HEAD_BYTES || message.length > HEAD_BYTES + PATCH_BYTES_MAX)
    return undefined;
  const view = viewOf(message);
  const first = view.getBigUint64(0);
  return {
    subscription: String(first % MORE),
    ordinal: String(view.getBigUint64(8)),
    patch: message.subarray(HEAD_BYTES),
    more: first >= MORE,
  };
}

/**
 * Applies a patch to the old answer, and returns the new answer. Throws if the patch is malformed,
 * or if the result would exceed the maximum size of an answer.
 */
export function applyPatch(old: Uint8Array, patch: Uint8Array): Uint8Array {
  const [view, parts] = [viewOf(patch), [] as [Uint8Array, number][]];
  let total = 0;
  for (let at = 0; at < patch.length;) {
    // A step is a tag byte and a big-endian u32. `COPY` then has a second u32, and `INSERT` its
    // bytes.
    const [step, number] = [patch[at], view.getUint32(at + 1)];
    const [from, offset, length] =
      step === COPY ? [old, number, view.getUint32(at + 5)] : [patch, at + 5, number];
    if (
      (step !== COPY && step !== INSERT) ||
      offset + length > from.length ||
      total + length > ANSWER_BYTES_MAX
    )
      throw new RangeError("malformed patch");
    parts.push([from.subarray(offset, offset + length), total]);
    total += length;
    at += step === COPY ? 9 : 5 + length;
  }
  const answer = new Uint8Array(total);
  for (const [part, offset] of parts) answer.set(part, offset);
  return answer;
}
