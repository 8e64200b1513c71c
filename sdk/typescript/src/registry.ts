// Publishes programs, creates objects and hands them over: "The registry" in `docs/reference/formats.md`.
import { bytesToHex, concatBytes, isBytes } from "@noble/hashes/utils.js";
import { decode, encode, type Plain } from "./cbor.js";
import { shardOf } from "./committee.js";
import { type Connection } from "./connection.js";
import { badReply, SmtError } from "./error.js";
import { type Address } from "./form.js";
import { addressBytes, addressText, digest, hex32, little, type Signer } from "./key.js";
import { unsigned } from "./object.js";
import { bytesField, textField } from "./reply.js";
import { overall, type WaitOptions } from "./wait.js";

export interface CreateOptions extends WaitOptions {
  /** The new object joins the family of this address, so it can `call` the objects there. The program must be published in that shard. */
  near?: Address | undefined;
}

const [UPLOAD, PUBLISH, CREATE, HAND_OVER] = [1, 2, 3, 12];
const MODULE_BYTES_MAX = 512 << 10;
const PART_BYTES = 64_000;
const FUEL = 60_000_000;

/** The hash that names a program, in hex. */
export const programHash = (module: Uint8Array): string => bytesToHex(digest("smt 2026-12-22 program", module));

/** See `Connection.publish`. @internal */
export async function publish(connection: Connection, module: Uint8Array, signer: Signer, options?: WaitOptions): Promise<string> {
  if (!isBytes(module) || bytesToHex(module.subarray(0, 4)) !== "0061736d") {
    throw new SmtError("invalid_value", "a module is a Uint8Array with WebAssembly, as `smt-node object build` makes it");
  }
  if (module.length > MODULE_BYTES_MAX) throw new SmtError("invalid_value", `the module has ${module.length} bytes; at most ${MODULE_BYTES_MAX} are allowed`);
  const [program, wait] = [programHash(module), overall(options)];
  const call = await registryOf(connection, signer, wait);
  if (await isPublished(connection, program, wait)) return program;
  const [name, parts] = [hex32(program, "a program's hash"), Math.ceil(module.length / PART_BYTES)];
  for (let part = 0; part < parts; part++) await call(UPLOAD, name, part, module.subarray(part * PART_BYTES, (part + 1) * PART_BYTES));
  await call(PUBLISH, name, parts);
  return program;
}

/** See `Connection.create`. @internal */
export async function create(connection: Connection, program: string, signer: Signer, init: (prefix: string) => Plain[], options?: CreateOptions): Promise<Address> {
  const [name, wait] = [hex32(program, "a program's hash"), overall(options)];
  const { address_prefix } = await connection.network(wait);
  const near = options?.near === undefined ? undefined : addressBytes(options.near, address_prefix);
  const call = await registryOf(connection, signer, wait, near);
  const values = init(address_prefix);
  const answer = await call(CREATE, name, ...(near || values.length > 0 ? [encode(values)] : []), ...(near ? [near] : []));
  // A byte string of 32 bytes.
  if (answer.length !== 34 || answer[0] !== 0x58 || answer[1] !== 32) throw new SmtError("unexpected_answer", "the registry has answered no address");
  return addressText(decode(answer) as Uint8Array, address_prefix);
}

/** See `Connection.handOver`. @internal */
export async function handOver(connection: Connection, object: Address, owner: Address, signer: Signer, options?: WaitOptions): Promise<void> {
  const wait = overall(options);
  const { address_prefix } = await connection.network(wait);
  const values = [addressBytes(object, address_prefix), addressBytes(owner, address_prefix)];
  await (await registryOf(connection, signer, wait, values[0]))(HAND_OVER, ...values);
}

function isPublished(connection: Connection, program: string, options: WaitOptions): Promise<boolean> {
  return connection.repeat(async () => {
    try {
      return programHash(bytesField(await connection.call("smt_getProgram", { program }), "module")) === program;
    } catch (error) {
      if (error instanceof SmtError && error.is("unknown_program")) return false;
      throw error;
    }
  }, options);
}

/**
 * A function that calls the registry in the shard of `beside`, or else in that of the endpoint. The address is computed here, or an endpoint
 * could have any object called.
 */
async function registryOf(connection: Connection, signer: Signer, options: WaitOptions, beside?: Uint8Array) {
  const { level, address_prefix } = await connection.network(options);
  const shard = await connection.repeat(async () => {
    if (beside) return shardOf(beside, level);
    const info = await connection.call("smt_nodeInfo");
    const trits = level === 0 ? [] : textField(info, "shard").split(".");
    if (trits.length !== level || !trits.every((trit) => /^[012]$/.test(trit))) throw badReply("it names no shard of this network");
    return trits.reduce((index, trit) => 3 * index + Number(trit), 0);
  }, options);
  const object = addressText(registryAddress(level, shard), address_prefix);
  return async (method: number, ...values: Plain[]) => {
    try {
      return (await connection.calls().make(signer, { ...unsigned(object, method, values), fuel: FUEL }, options)).answer;
    } catch (error) {
      if (error instanceof SmtError && ["no_quota", "state_full", "too_few_units"].includes(error.kind)) {
        error.message += "; buy storage for the signer's key with `smt-node object fund`";
      }
      throw error;
    }
  };
}

/** A shard's built-in objects have the first two candidates that lie in it. The second is the registry. */
function registryAddress(level: number, shard: number): Uint8Array {
  for (let [number, found] = [0, 0]; ; number++) {
    const half = digest("smt 2026-12-22 built-in object", concatBytes(little(1, level), little(4, shard), little(4, number))).subarray(0, 16);
    const address = concatBytes(half, half.map((byte) => ~byte));
    if (shardOf(address, level) === shard && ++found === 2) return address;
  }
}
