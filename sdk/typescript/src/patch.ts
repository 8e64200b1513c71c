// The binary messages of topic `answer`. docs/reference/rpc-methods.md describes their bytes.

const [COPY, INSERT] = [0, 1];
const HEAD_BYTES = 16;
const MORE = 1n << 63n;
const ANSWER_BYTES_MAX = 256 << 10;
/** No patch is longer than one that inserts the longest answer. */
const PATCH_BYTES_MAX = ANSWER_BYTES_MAX + 5;

export interface Frame {
  subscription: string;
  ordinal: string;
  patch: Uint8Array;
  /** The next notification belongs to the same change. */
  more: boolean;
}

const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** Undefined if the message is too short or too long. */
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

/** The answer that `patch` makes of `old`. Throws if the patch is malformed, or the answer would be longer than any getter's. */
export function applyPatch(old: Uint8Array, patch: Uint8Array): Uint8Array {
  const [view, parts] = [viewOf(patch), [] as [Uint8Array, number][]];
  let total = 0;
  for (let at = 0; at < patch.length;) {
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
