// Implements the methods of `Connection` that call a shard's registry: publishing programs,
// creating objects, transferring their ownership and giving them gas. See "The registry" in
// `docs/reference/formats.md`.
import { bytesToHex, isBytes } from "@noble/hashes/utils.js";
import { unsignedCall } from "./calls.js";
import { decode, encode, type Plain } from "./cbor.js";
import { shardOf } from "./committee.js";
import { type Connection } from "./connection.js";
import { badReply, SmtError } from "./error.js";
import { type Address, t } from "./form.js";
import { addressBytes, addressText, digest, hex32, type Signer } from "./key.js";
import { bytesField, textField } from "./reply.js";
import { overall, type WaitOptions } from "./wait.js";

export interface CreateOptions extends WaitOptions {
  /**
   * Creates the object in the *family* of this address. The objects of a family share an address
   * prefix, so they are always in one shard and can `call` each other directly. The program must be
   * published in that shard.
   */
  near?: Address | undefined;
}

const [UPLOAD, PUBLISH, CREATE, HAND_OVER, GIVE_GAS] = [1, 2, 3, 12, 13];
const MODULE_BYTES_MAX = 512 << 10;
/** A module is uploaded in parts of this size, so that each fits into a call's arguments. */
const PART_BYTES = 64_000;
/** The fuel limit of a call of the registry, which is enough to publish the largest module. */
const FUEL = 60_000_000;

/** Returns the hash that identifies a program, in hex. */
export const programHash = (module: Uint8Array): string =>
  bytesToHex(digest("smt 2026-12-22 program", module));

/**
 * Uploads a WebAssembly module in parts and publishes it in the endpoint's shard, unless it is
 * already there. Returns the program's hash in hex. @internal
 */
export async function publish(
  connection: Connection,
  module: Uint8Array,
  signer: Signer,
  options?: WaitOptions,
): Promise<string> {
  // Every WebAssembly module begins with the bytes "\0asm".
  if (!isBytes(module) || bytesToHex(module.subarray(0, 4)) !== "0061736d") {
    throw new SmtError(
      "invalid_value",
      "a module is a Uint8Array with WebAssembly, as `smt-node object build` makes it",
    );
  }
  if (module.length > MODULE_BYTES_MAX)
    throw new SmtError(
      "invalid_value",
      `the module has ${module.length} bytes; at most ${MODULE_BYTES_MAX} are allowed`,
    );
  const [program, wait] = [programHash(module), overall(options)];
  const call = await registryCaller(connection, signer, wait);
  if (await isPublished(connection, program, wait)) return program;
  const [name, parts] = [hex32(program, "a program's hash"), Math.ceil(module.length / PART_BYTES)];
  for (let part = 0; part < parts; part++)
    await call(UPLOAD, name, part, module.subarray(part * PART_BYTES, (part + 1) * PART_BYTES));
  await call(PUBLISH, name, parts);
  return program;
}

/**
 * Creates an object of a published program, and returns its address. `init` receives the network's
 * address prefix, and returns the arguments for the program's initialiser. @internal
 */
export async function create(
  connection: Connection,
  program: string,
  signer: Signer,
  init: (prefix: string) => Plain[],
  options?: CreateOptions,
): Promise<Address> {
  const [name, wait] = [hex32(program, "a program's hash"), overall(options)];
  const { address_prefix } = await connection.network(wait);
  const near = options?.near === undefined ? undefined : addressBytes(options.near, address_prefix);
  const call = await registryCaller(connection, signer, wait, near);
  const values = init(address_prefix);
  // The last two arguments are optional and positional. So with `near`, the initialiser's arguments
  // are sent even if there are none.
  const answer = await call(
    CREATE,
    name,
    ...(near || values.length > 0 ? [encode(values)] : []),
    ...(near ? [near] : []),
  );
  // The answer must be a CBOR byte string of 32 bytes.
  if (answer.length !== 34 || answer[0] !== 0x58 || answer[1] !== 32)
    throw new SmtError("unexpected_answer", "the registry has answered no address");
  return addressText(decode(answer) as Uint8Array, address_prefix);
}

/** Makes `owner` the owner of an object. The signer must be its current owner. @internal */
export async function handOver(
  connection: Connection,
  object: Address,
  owner: Address,
  signer: Signer,
  options?: WaitOptions,
): Promise<void> {
  const wait = overall(options);
  const { address_prefix } = await connection.network(wait);
  const values = [addressBytes(object, address_prefix), addressBytes(owner, address_prefix)];
  await (
    await registryCaller(connection, signer, wait, values[0])
  )(HAND_OVER, ...values);
}

/** Gives an object gas from the signer's balance in the object's shard. @internal */
export async function giveGas(
  connection: Connection,
  object: Address,
  gas: bigint,
  signer: Signer,
  options?: WaitOptions,
): Promise<void> {
  // Encoding checks that `gas` is a valid u64. The empty address prefix is not used.
  const [amount, wait] = [t.u64.write(gas, ""), overall(options)];
  const holder = addressBytes(object, (await connection.network(wait)).address_prefix);
  await (
    await registryCaller(connection, signer, wait, holder)
  )(GIVE_GAS, holder, amount);
}

function isPublished(
  connection: Connection,
  program: string,
  options: WaitOptions,
): Promise<boolean> {
  return connection.repeat(async () => {
    try {
      return (
        programHash(bytesField(await connection.call("smt_getProgram", { program }), "module")) ===
        program
      );
    } catch (error) {
      if (error instanceof SmtError && error.is("unknown_program")) return false;
      throw error;
    }
  }, options);
}

/**
 * Returns the address of the registry in the shard of `near`, or else in the endpoint's shard. The
 * address is computed locally, because an endpoint that supplied it could trick the client into
 * calling or paying any object. @internal
 */
export async function findRegistry(
  connection: Connection,
  options: WaitOptions,
  near?: Uint8Array,
): Promise<Address> {
  const network = await connection.network(options);
  const { level, address_prefix } = network;
  const shard = await connection.repeat(async () => {
    if (near) return shardOf(near, level);
    const info = await connection.call("smt_nodeInfo");
    const trits = level === 0 ? [] : textField(info, "shard").split(".");
    if (trits.length !== level || !trits.every((trit) => /^[012]$/.test(trit)))
      throw badReply("it names no shard of this network");
    return trits.reduce((index, trit) => 3 * index + Number(trit), 0);
  }, options);
  return addressText(network.registry(shard), address_prefix);
}

/**
 * Returns a function that calls a method of the registry that `findRegistry` selects, and returns
 * the answer in CBOR. The function adds advice to errors about missing gas or storage.
 */
async function registryCaller(
  connection: Connection,
  signer: Signer,
  options: WaitOptions,
  near?: Uint8Array,
) {
  const object = await findRegistry(connection, options, near);
  return async (method: number, ...values: Plain[]) => {
    try {
      return (
        await connection
          .calls()
          .make(signer, { ...unsignedCall(object, method, values), fuel: FUEL }, options)
      ).answer;
    } catch (error) {
      if (error instanceof SmtError && error.kind === "no_gas")
        error.message += "; in code, buy gas for the signer's key with `wallet.buyGas`";
      if (error instanceof SmtError && ["state_full", "too_few_units"].includes(error.kind)) {
        error.message +=
          "; buy storage for the signer's key with `wallet.buyStorage` or `smt-node object fund`";
      }
      throw error;
    }
  };
}
