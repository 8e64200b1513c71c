// The part of CBOR (RFC 8949) that programs speak: no tags, no maps, no indefinite lengths. CBOR libraries write 1.0 as the integer 1, and
// the network wants one form.

/** A number that is written as a float even if it is whole. */
export class Float {
  constructor(readonly value: number) {}
}

/** Whole numbers that a `number` cannot hold exactly are read as `bigint`. */
export type Plain = null | boolean | number | bigint | string | Uint8Array | Float | Plain[];

function head(kind: number, value: bigint): number[] {
  if (value < 24n) return [(kind << 5) | Number(value)];
  const size = [1, 2, 4, 8].find((size) => value < 1n << BigInt(8 * size))!;
  const bytes = Array.from({ length: size }, (_, at) => Number((value >> BigInt(8 * (size - 1 - at))) & 255n));
  return [(kind << 5) | (24 + Math.log2(size)), ...bytes];
}

function write(value: Plain, out: number[]): void {
  const run = (kind: number, bytes: Uint8Array) => {
    out.push(...head(kind, BigInt(bytes.length)));
    for (const byte of bytes) out.push(byte);
  };
  if (value === null) out.push(0xf6);
  else if (typeof value === "boolean") out.push(value ? 0xf5 : 0xf4);
  else if (typeof value === "string") run(3, new TextEncoder().encode(value));
  else if (value instanceof Uint8Array) run(2, value);
  else if (value instanceof Float) {
    const bytes = new DataView(new ArrayBuffer(8));
    // Programs take one pattern of "not a number".
    if (Number.isNaN(value.value)) bytes.setUint16(0, 0x7ff8);
    else bytes.setFloat64(0, value.value);
    out.push(0xfb, ...new Uint8Array(bytes.buffer));
  } else if (Array.isArray(value)) {
    out.push(...head(4, BigInt(value.length)));
    for (const item of value) write(item, out);
  } else {
    const whole = BigInt(value);
    out.push(...(whole < 0n ? head(1, -1n - whole) : head(0, whole)));
  }
}

export function encode(value: Plain): Uint8Array {
  const out: number[] = [];
  write(value, out);
  return Uint8Array.from(out);
}

/** Throws on anything else than one value. */
export function decode(bytes: Uint8Array): Plain {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let at = 0;
  const take = (count: number) => {
    if (at + count > bytes.length) throw new Error("the bytes end too early");
    return (at += count) - count;
  };
  const read = (): Plain => {
    const first = view.getUint8(take(1));
    const [kind, low] = [first >> 5, first & 31];
    if (kind === 7) {
      if (low === 27) return view.getFloat64(take(8));
      if (low >= 20 && low <= 22) return [false, true, null][low - 20]!;
      throw new Error(`unknown simple value ${low}`);
    }
    if (low > 27) throw new Error(`unknown length ${low}`);
    const size = low < 24 ? 0 : 2 ** (low - 24);
    let value = size === 0 ? BigInt(low) : 0n;
    for (let end = take(size) + size, place = end - size; place < end; place++) value = (value << 8n) | BigInt(bytes[place]!);
    const number = (whole: bigint) => (Number.isSafeInteger(Number(whole)) ? Number(whole) : whole);
    if (kind === 0) return number(value);
    if (kind === 1) return number(-1n - value);
    const length = Number(value);
    if (kind === 2) return bytes.slice(take(length), at);
    if (kind === 3) return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes.subarray(take(length), at));
    if (kind !== 4) throw new Error(`unknown kind ${kind}`);
    const items = [];
    while (items.length < length) items.push(read());
    return items;
  };
  const value = read();
  if (at !== bytes.length) throw new Error("bytes follow the value");
  return value;
}
