/// <reference types="node" />
// Lets `Key` use Node's built-in ed25519, which produces the same signatures as the JavaScript
// implementation and is twenty times as fast.
import { concatBytes, hexToBytes } from "@noble/hashes/utils.js";

/** What precedes an ed25519 secret in PKCS #8 (RFC 8410). */
const PKCS8_HEAD = "302e020100300506032b657004220420";

/** Returns a function that signs with this secret, or undefined if `node:crypto` is unusable. */
export function nativeSigner(
  secret: Uint8Array,
): ((message: Uint8Array) => Uint8Array) | undefined {
  try {
    // Avoid an import, because this module must also load in browsers.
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
