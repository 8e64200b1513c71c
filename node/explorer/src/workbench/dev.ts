// The server of `smt-node object dev`, if this page comes from there.
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import { type Signer, SmtError } from "../../../../sdk/typescript/src/index.js";
import { preset } from "../net.js";

/** The address of the object that is being developed. */
export const developed = preset("smt-object");

/** `/object.json`, in part. */
export interface DevStatus {
  object: string;
  /** Counts the upgrades. */
  version: number;
  /** The owner's public key, if the server signs with it. */
  owner_key?: string;
  build: { state: "ok" | "building" | "failed"; message?: string };
}

export const devStatus = async (): Promise<DevStatus> =>
  (await fetch("./object.json", { cache: "no-store" })).json();

/** The owner's key stays in the server, which signs only logins and calls of this object. */
export const devSigner = (publicKey: string): Signer => ({
  publicKey: hexToBytes(publicKey),
  async sign(_, signed) {
    const body = JSON.stringify({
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

/** `object.html#ADDRESS` opens an object's workbench, and so does the page of `object dev`. */
export function routeToObject() {
  const address =
    /^#(smt\w+)$/i.exec(location.hash)?.[1] ?? (location.hash === "" ? developed : undefined);
  if (address) history.replaceState(null, "", `#/object/${address}`);
}
