// Computes a circuit's witness by running the WebAssembly program that circom has generated for it.
// The prover embeds this script (see node.rs), because Node is much faster than its interpreter.
//
// Usage: node --input-type=module -e SCRIPT_TEXT PROGRAM < INPUTS > WITNESS
//
// INPUTS is a JSON object that maps each input's name to a list of field elements, each written as
// 64 hex digits. WITNESS receives the value of every signal as 32 little-endian bytes.
//
// If the program fails, the exit code is 10 plus the program's error code. If the inputs do not
// match the circuit, the exit code is 2 and the reason is written to standard error.

import { readFileSync, writeSync } from "node:fs";

/** The functions that circom's program imports. Its messages and logs are discarded. */
const runtime = {
  exceptionHandler: (code) => process.exit(10 + code),
  printErrorMessage: () => {},
  writeBufferMessage: () => {},
  showSharedRWMemory: () => {},
};
/** Reports why the inputs do not match the circuit, and exits. */
const rejectInputs = (text) => {
  writeSync(2, text);
  process.exit(2);
};

const inputs = JSON.parse(readFileSync(0, "utf8"));
const { exports } = new WebAssembly.Instance(
  new WebAssembly.Module(readFileSync(process.argv[1])),
  { runtime },
);
exports.init(1);
let given = 0;
for (const [name, numbers] of Object.entries(inputs)) {
  // The program identifies an input by the 64-bit FNV-1a hash of its name.
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(name))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  const [high, low] = [Number(hash >> 32n), Number(BigInt.asUintN(32, hash))];
  const size = exports.getInputSignalSize(high, low);
  if (size !== numbers.length)
    rejectInputs(`input ${name} has ${numbers.length} elements, the circuit takes ${size}`);
  // A field element is passed through a buffer of eight 32-bit words, least significant first.
  numbers.forEach((number, index) => {
    for (let word = 0; word < 8; word++) {
      exports.writeSharedRWMemory(word, parseInt(number.slice(56 - 8 * word, 64 - 8 * word), 16));
    }
    exports.setInputSignal(high, low, index);
  });
  given += numbers.length;
}
if (given !== exports.getInputSize())
  rejectInputs(`${given} input elements given, the circuit takes ${exports.getInputSize()}`);
// Setting the last input has made the program compute the witness, so it only remains to be read.
const signals = new Int32Array(8 * exports.getWitnessSize());
for (let signal = 0; signal < signals.length / 8; signal++) {
  exports.getWitness(signal);
  for (let word = 0; word < 8; word++)
    signals[8 * signal + word] = exports.readSharedRWMemory(word);
}
const bytes = new Uint8Array(signals.buffer);
for (let at = 0; at < bytes.length;) at += writeSync(1, bytes, at);
