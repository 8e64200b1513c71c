// Keeps the ids that a web page makes for requests that have none, so that trying again is safe.
//
// Such an id is *open* until it has a verified answer. Meanwhile a request with the same terms
// continues it, also after a reload or in another tab. The command line does the same with files.
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Terms } from "./payment.js";
import { readItem } from "./stored.js";
import { termsDigest } from "./wallet-request.js";

/** An item is the id, with a mark once it has had a second attempt. */
const FORM = /^[0-9a-f-]{32,36}( repeated)?$/i;

/** The open ids of a page whose browser blocks storage. They last until the page is closed. */
const unstored = new Map<string, string | undefined>();

/** Stores the open id for one payee, amount and memo. @internal */
export class OpenId {
  readonly #name: string;

  /** `owner` tells apart the accounts or wallets for which one page keeps ids. */
  constructor(owner: string, terms: Terms) {
    this.#name = `smt open id ${bytesToHex(termsDigest(terms, utf8ToBytes(owner)))}`;
  }

  /** The open id, if there is one. */
  get id(): string | undefined {
    return this.#read()?.split(" ")[0];
  }

  /** Begins an attempt. Returns the open id, which is `fresh` if there was none. */
  begin(fresh: string): string {
    const earlier = this.id;
    this.#write(earlier ? `${earlier} repeated` : fresh);
    return earlier ?? fresh;
  }

  /** Closes `id`, so that the same terms make a new request from now on. */
  close(id: string): void {
    if (this.id === id) this.#write(undefined);
  }

  /** Ends an attempt that has signed nothing. The id stays open if there was another attempt. */
  abandon(id: string): void {
    if (this.#read() === id) this.#write(undefined);
  }

  #read(): string | undefined {
    return readItem(this.#name, FORM) ?? unstored.get(this.#name);
  }

  #write(item: string | undefined): void {
    unstored.delete(this.#name);
    try {
      if (item) localStorage.setItem(this.#name, item);
      else localStorage.removeItem(this.#name);
    } catch {
      unstored.set(this.#name, item);
    }
  }
}
