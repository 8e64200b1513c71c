/** The file is valid, but its shard's header is too much newer than the proof's oldest one. A shard that has stopped causes this too. */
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

/** The module's form of a limit. It takes 0 for the default, so the smallest limit is 1 µs. */
function gapMicros(maxGapMs) {
  if (maxGapMs === undefined) return 0n;
  if (typeof maxGapMs !== "number" || !(maxGapMs >= 0))
    throw new Error("maxGapMs is a number of milliseconds, or Infinity");
  return maxGapMs * 1000 >= 2 ** 64
    ? 2n ** 64n - 1n
    : BigInt(Math.max(1, Math.floor(maxGapMs * 1000)));
}

/** Makes `verify` of the light client's module. */
export async function lightClient(module) {
  const { exports } = (await WebAssembly.instantiate(module, {})).instance;
  /**
   * What `file` shows of the network with this genesis hash (64 hex digits); throws if it shows nothing.
   *
   * `key` is `{ bytes, hash }` from the verified genesis file, or "development" for the built-in keys, under which anybody can forge a proof.
   * `bytes` is the key of Step, followed by that of Join if the network has one.
   *
   * The result has two dates: `time_us` of the header in the file's path, and `oldest_us` of the proof's oldest header. The sums of money are
   * only as recent as the second, so this throws a `GapError` if they are more than `maxGapMs` apart. The default is a minute, or 30 minutes
   * above nine shards, and at least ten times `epochMs`. `Infinity` allows any gap.
   *
   * @param {{ maxGapMs?: number, epochMs?: number }} [options]
   */
  return function verify(file, genesis, key, options = {}) {
    if (!/^[0-9a-f]{64}$/.test(genesis)) throw new Error("a genesis hash has 64 hex digits");
    const count = key?.bytes?.length / 296;
    if (key !== "development" && (![1, 2].includes(count) || key.hash?.length !== 32))
      throw new Error("one or two keys have 296 bytes each, and their hash 32");
    const named = key === "development" ? [0] : [count, ...key.bytes, ...key.hash];
    const question = Uint8Array.from([
      ...genesis.match(/../g).map((byte) => parseInt(byte, 16)),
      ...named,
      ...file,
    ]);
    const at = exports.smt_input(question.length);
    if (at === 0) throw new Error("the file is too long");
    // The memory may have grown, and then it has another buffer.
    new Uint8Array(exports.memory.buffer).set(question, at);
    const holds = exports.smt_check(options.epochMs ?? 0, gapMicros(options.maxGapMs)) === 1;
    const answer = new Uint8Array(
      exports.memory.buffer,
      exports.smt_output(),
      exports.smt_output_length(),
    );
    const text = new TextDecoder().decode(answer);
    if (!holds) throw text.startsWith("{") ? new GapError(JSON.parse(text)) : new Error(text);
    return JSON.parse(text);
  };
}
