/** Makes `verify` of the light client's module. */
export async function lightClient(module) {
  const { exports } = (await WebAssembly.instantiate(module, {})).instance;
  /**
   * What `file` shows of the network with this genesis hash (64 hex digits); throws if it shows nothing.
   *
   * `key` is `{ bytes, hash }` from the verified genesis file, or "development" for the built-in keys, under which anybody can forge a proof.
   * `bytes` is the key of Step, followed by that of Join if the network has one.
   */
  return function verify(file, genesis, key) {
    if (!/^[0-9a-f]{64}$/.test(genesis)) throw new Error("a genesis hash has 64 hex digits");
    const count = key?.bytes?.length / 296;
    if (key !== "development" && (![1, 2].includes(count) || key.hash?.length !== 32)) throw new Error("one or two keys have 296 bytes each, and their hash 32");
    const named = key === "development" ? [0] : [count, ...key.bytes, ...key.hash];
    const question = Uint8Array.from([...genesis.match(/../g).map((byte) => parseInt(byte, 16)), ...named, ...file]);
    const at = exports.smt_input(question.length);
    if (at === 0) throw new Error("the file is too long");
    // The memory may have grown, and then it has another buffer.
    new Uint8Array(exports.memory.buffer).set(question, at);
    const holds = exports.smt_check() === 1;
    const answer = new Uint8Array(exports.memory.buffer, exports.smt_output(), exports.smt_output_length());
    const text = new TextDecoder().decode(answer);
    if (!holds) throw new Error(text);
    return JSON.parse(text);
  };
}
