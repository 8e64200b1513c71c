// The wallet's side of the exchange with a site that has opened its window. `WebWallet` in the
// client library is the other side.
//
// A window takes one message in its life, so a site can neither change its request nor flood the
// user. Until the user has acted, the site learns nothing that depends on the account.
import { type WalletReply } from "../../../../sdk/typescript/src/web-wallet.js";

export interface Site {
  /** The site's origin, as the browser vouches for it. */
  origin: string;
  /** What the site has sent. */
  message: { request?: unknown; connect?: unknown };
  /** Sends the one reply. The browser drops it if the site's tab has gone to another origin. */
  reply(reply: WalletReply): void;
}

export function awaitSite(opener: Window): Promise<Site> {
  return new Promise((found) => {
    const receive = ({ source, origin, data }: MessageEvent) => {
      if (source !== opener) return;
      removeEventListener("message", receive);
      // Detach from the site, which could otherwise load another page into this window.
      window.opener = null;
      let hasReplied = false;
      const reply = (reply: WalletReply) => {
        if (!hasReplied && isNamed(origin)) opener.postMessage(reply, origin);
        hasReplied = true;
      };
      found({ origin, message: Object(data), reply });
    };
    addEventListener("message", receive);
    opener.postMessage("ready", "*");
  });
}

/** Returns whether an origin names a site. That of a sandboxed frame or a file does not. */
export const isNamed = (origin: string) => /^https?:\/\//.test(origin);
