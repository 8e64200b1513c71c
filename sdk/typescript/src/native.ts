/// <reference types="node" />
// Node's own ed25519, which signs twenty times as fast as JavaScript, with the same result.
import { concatBytes, hexToBytes } from "@noble/hashes/utils.js";

/** What precedes an ed25519 secret in PKCS #8 (RFC 8410). */
const PKCS8_HEAD = "302e020100300506032b657004220420";

/** A function that signs with this secret, unless the platform has none. */
export function nativeSigner(
  secret: Uint8Array,
): ((message: Uint8Array) => Uint8Array) | undefined {
  try {
    // No import, because the same module has to load in browsers.
    const { createPrivateKey, sign } = process.getBuiltinModule("node:crypto");
    const key = createPrivateKey({
      key: Buffer.from(concatBytes(hexToBytes(PKCS8_HEAD), secret).buffer),
      format: "der",
      type: "pkcs8",
    });
    return (message) => new Uint8Array(sign(null, message, key));
  } catch {
    return undefined;
  }
}
