import type { Accounts } from "./generated/Accounts.js";
import { addressBytes } from "./generated/smt-client/index.js";

/** COSE's number for ECDSA over P-256 with SHA-256, which every passkey can do. */
const ES256 = -7;

const random = () => crypto.getRandomValues(new Uint8Array(32));
const bytes = (buffer: ArrayBuffer) => new Uint8Array(buffer);

/** Makes a passkey, and an account for it. */
export async function register(accounts: Accounts, name: string) {
  const passkey = (await navigator.credentials.create({
    publicKey: {
      rp: { name: document.title },
      user: { id: random(), name, displayName: name },
      challenge: random(),
      pubKeyCredParams: [{ type: "public-key", alg: ES256 }],
      authenticatorSelection: { residentKey: "required", userVerification: "required" },
    },
  })) as PublicKeyCredential;
  // The browser wraps the key in DER, and the point is at the end.
  const key = bytes((passkey.response as AuthenticatorAttestationResponse).getPublicKey()!).slice(
    -65,
  );
  await accounts.register(bytes(passkey.rawId), key, location.origin);
}

/** Asks the user's passkey to approve the key `device` at this object. */
export async function signIn(accounts: Accounts, object: string, device: string) {
  const challenge = await crypto.subtle.digest(
    "SHA-256",
    Uint8Array.from([...addressBytes(object), ...addressBytes(device)]),
  );
  const passkey = (await navigator.credentials.get({
    publicKey: { challenge, userVerification: "required" },
  })) as PublicKeyCredential;
  const { authenticatorData, clientDataJSON, signature } =
    passkey.response as AuthenticatorAssertionResponse;
  await accounts.signIn(bytes(passkey.rawId), {
    authenticatorData: bytes(authenticatorData),
    clientData: bytes(clientDataJSON),
    signature: bytes(signature),
  });
}
