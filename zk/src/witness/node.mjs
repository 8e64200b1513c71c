// Runs a witness program of circom under Node: node --input-type=module -e THIS PROGRAM < INPUTS > WIRES
//
// INPUTS: JSON, {name: [hex numbers]}. WIRES: 32 bytes each, little endian. Exit code: 10 + the program's own where it stops,
// 2 for inputs of another circuit, which are said on standard error.

import { readFileSync, writeSync } from "node:fs";

const runtime = {
  exceptionHandler: (code) => process.exit(10 + code),
  printErrorMessage: () => {},
  writeBufferMessage: () => {},
  showSharedRWMemory: () => {},
};
const refuse = (text) => {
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
  // FNV-1a, 64 bits.
  let hash = 0xcbf29ce484222325n;
  for (const byte of Buffer.from(name))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  const [high, low] = [Number(hash >> 32n), Number(BigInt.asUintN(32, hash))];
  const size = exports.getInputSignalSize(high, low);
  if (size !== numbers.length)
    refuse(`input ${name} has ${numbers.length} elements, the circuit takes ${size}`);
  numbers.forEach((number, place) => {
    for (let word = 0; word < 8; word++) {
      exports.writeSharedRWMemory(word, parseInt(number.slice(56 - 8 * word, 64 - 8 * word), 16));
    }
    exports.setInputSignal(high, low, place);
  });
  given += numbers.length;
}
if (given !== exports.getInputSize())
  refuse(`${given} input elements given, the circuit takes ${exports.getInputSize()}`);
const signals = new Int32Array(8 * exports.getWitnessSize());
for (let signal = 0; signal < signals.length / 8; signal++) {
  exports.getWitness(signal);
  for (let word = 0; word < 8; word++)
    signals[8 * signal + word] = exports.readSharedRWMemory(word);
}
const bytes = new Uint8Array(signals.buffer);
for (let at = 0; at < bytes.length;) at += writeSync(1, bytes, at);
