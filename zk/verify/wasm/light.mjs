// The JavaScript interface to the light client's WebAssembly module (src/lib.rs). The explorer and
// the scripts in this folder use it to verify proof files.
//
// A proof file contains a recursive proof that covers one snapshot header of each shard. It can
// also contain a Merkle path through one of these headers to an account, a payment or a part of an
// object's state.

/**
 * Thrown if a proof file is valid, but the header in its Merkle path is newer than the proof's
 * oldest header by more than the allowed gap. This need not be an attack: a shard that has stopped
 * has the same effect.
 */
export class GapError extends Error {
  /** @param {{ time_us: string, oldest_us: string, max_us: string }} dates */
  constructor(dates) {
    const date = (us) =>
      us === "0" ? "genesis" : (new Date(Number(us) / 1000).toJSON() ?? `${us} µs since 1970`);
    super(
      `its shard's header is from ${date(dates.time_us)}, but the proof's oldest header from ${date(dates.oldest_us)}; maxGapMs allows a larger gap`,
    );
    this.dates = dates;
  }
}

/**
 * Converts `maxGapMs` to the 64-bit number of microseconds that the module expects. The module
 * interprets 0 as "use the default", so an explicit limit is raised to at least 1 µs.
 */
function gapMicros(maxGapMs) {
  if (maxGapMs === undefined) return 0n;
  if (typeof maxGapMs !== "number" || !(maxGapMs >= 0))
    throw new Error("maxGapMs is a number of milliseconds, or Infinity");
  return maxGapMs * 1000 >= 2 ** 64
    ? 2n ** 64n - 1n
    : BigInt(Math.max(1, Math.floor(maxGapMs * 1000)));
}

/** Instantiates the WebAssembly module from its bytes, and returns the function `verify`. */
export async function lightClient(module) {
  const { exports } = (await WebAssembly.instantiate(module, {})).instance;
  /**
   * Verifies the proof file `file` for the network with the hash `genesis` (64 hex digits). Returns
   * the facts that the file proves, and throws if the file is invalid.
   *
   * `key` is `{ bytes, hash }`, taken from the verified genesis file. `bytes` is the verifying key
   * of `Step`, followed by that of `Join` if the network has one. Alternatively, "development"
   * selects the built-in keys, under which anybody can forge a proof.
   *
   * The result has two dates: `time_us` for the header in the file's Merkle path, and `oldest_us`
   * for the proof's oldest header. The sums of money that the proof has checked are only as recent
   * as `oldest_us`, so a `GapError` is thrown if the dates are more than `maxGapMs` apart.
   *
   * `maxGapMs` defaults to one minute, or to 30 minutes with more than nine shards. If ten epochs
   * of `epochMs` take longer than that, the default is ten epochs. `Infinity` allows any gap.
   *
   * @param {{ maxGapMs?: number, epochMs?: number }} [options]
   */
  return function verify(file, genesis, key, options = {}) {
    if (!/^[0-9a-f]{64}$/.test(genesis)) throw new Error("a genesis hash has 64 hex digits");
    const keyCount = key?.bytes?.length / 296;
    if (key !== "development" && (![1, 2].includes(keyCount) || key.hash?.length !== 32))
      throw new Error("one or two keys have 296 bytes each, and their hash 32");
    // The first byte is the number of keys, where 0 selects the built-in keys.
    const encodedKeys = key === "development" ? [0] : [keyCount, ...key.bytes, ...key.hash];
    const input = Uint8Array.from([
      ...genesis.match(/../g).map((byte) => parseInt(byte, 16)),
      ...encodedKeys,
      ...file,
    ]);
    // Allocate room for the input in the module's memory.
    const at = exports.smt_input(input.length);
    if (at === 0) throw new Error("the file is too long");
    // Read `memory.buffer` only now, because growing the memory replaces the buffer.
    new Uint8Array(exports.memory.buffer).set(input, at);
    const isValid = exports.smt_check(options.epochMs ?? 0, gapMicros(options.maxGapMs)) === 1;
    const answer = new Uint8Array(
      exports.memory.buffer,
      exports.smt_output(),
      exports.smt_output_length(),
    );
    const text = new TextDecoder().decode(answer);
    // The module reports too large a gap as JSON, and every other error as plain text.
    if (!isValid) throw text.startsWith("{") ? new GapError(JSON.parse(text)) : new Error(text);
    return JSON.parse(text);
  };
}
