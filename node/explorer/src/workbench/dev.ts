// The explorer's client for the local server of `smt-node object dev`. That server serves this
// page, reports the build status, and can sign as the object's owner.
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { type Signer, SmtError } from "../../../../sdk/typescript/src/index.js";
import { preset } from "../net.js";

/**
 * The address of the object under development, which the server puts into a `<meta>` tag. It is
 * `undefined` unless `object dev` serves the page.
 */
export const developed = preset("smt-object");

/** The fields of the server's `/object.json` that this page uses. */
export interface DevStatus {
  object: string;
  /** A counter that increases with each upgrade of the object. */
  version: number;
  /** The owner's public key, if the server signs with it. */
  owner_key?: string;
  build: { state: "ok" | "building" | "failed"; message?: string };
}

export const devStatus = async (): Promise<DevStatus> =>
  (await fetch("./object.json", { cache: "no-store" })).json();

/**
 * Returns a signer that asks the server to sign with the owner's key, which never leaves the
 * server. The server signs only logins and calls of this object. So that it can check this, the
 * signer sends the whole record, and ignores its first argument, the record's hash.
 */
export const devSigner = (publicKey: string): Signer => ({
  publicKey: hexToBytes(publicKey),
  async sign(_, signed) {
    const body = JSON.stringify({
      // The last word of the hash's domain separator names the kind of record.
      domain: signed!.domain.split(" ").at(-1),
      record: bytesToHex(signed!.record),
    });
    const response = await fetch("./object/sign", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    });
    const { signature, message } = await response.json();
    if (!response.ok) throw new SmtError("signer_failed", message);
    return hexToBytes(signature);
  },
});

/**
 * Rewrites two short forms of URL to the route of an object's page, `#/object/ADDRESS`. One is
 * `object.html#ADDRESS`. The other is a URL without a fragment, if `object dev` serves the page.
 */
export function routeToObject() {
  const address =
    /^#(smt\w+)$/i.exec(location.hash)?.[1] ?? (location.hash === "" ? developed : undefined);
  if (address) history.replaceState(null, "", `#/object/${address}`);
}
