// Keeps the request ids of this browser's open payments, so that a reload can continue them.
//
// A payment is *open* from the moment the user asks for it until it has a verified answer. It may
// still go through, so the page repeats it under its id instead of making another.
import { equalBytes } from "@noble/curves/utils.js";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import {
  addressOf,
  type Connection,
  type Network,
  type Payment,
  type Signer,
  SmtError,
  type WaitOptions,
  Wallet,
} from "../../../../sdk/typescript/src/index.js";

/** A payment that has no verified answer yet. */
export interface OpenPayment {
  /** The request id. */
  id: string;
  payee: string;
  amount: bigint;
  memo: Uint8Array;
  /** Whether the user has asked to cancel it. */
  isUnwanted?: boolean;
}

/** A wallet that stores each open payment as an item of `localStorage`, which all tabs share. */
export class BrowserWallet extends Wallet {
  readonly #connection: Connection;
  readonly #address: string;
  /** What precedes the request id in the name of an item. */
  readonly #prefix: string;

  constructor(connection: Connection, network: Network, signer: Signer) {
    super(connection, signer);
    this.#connection = connection;
    this.#address = addressOf(signer.publicKey, network.address_prefix);
    this.#prefix = `smt open payment ${network.hash} ${this.#address} `;
  }

  /** Returns the open payments, oldest first, or none if the browser blocks storage. */
  openPayments(): OpenPayment[] {
    try {
      const names = Object.keys(localStorage).filter((name) => name.startsWith(this.#prefix));
      return names.sort().map((name) => {
        const { amount, memo, ...rest } = JSON.parse(localStorage.getItem(name)!);
        return { ...rest, amount: BigInt(amount), memo: hexToBytes(memo) };
      });
    } catch {
      return [];
    }
  }

  /** Continues the open payment that has these terms, or else begins a new one. */
  async payOnce(payee: string, amount: bigint, memo: Uint8Array): Promise<Payment> {
    const earlier = this.openPayments().find(
      (open) =>
        open.payee === payee.toLowerCase() && open.amount === amount && equalBytes(open.memo, memo),
    );
    if (earlier) return this.resume(earlier);
    const id = await this.#connection.newId(this.#address);
    const open = { id, payee: payee.toLowerCase(), amount, memo };
    this.keep(open);
    return this.resume(open).catch((error) => {
      // Nothing can happen under a new id that was never signed.
      if (error instanceof SmtError && !error.details.signed) this.forget(open);
      throw error;
    });
  }

  /** Repeats an open payment, after cancelling it if it is unwanted. An answer closes it. */
  async resume(open: OpenPayment, options?: WaitOptions): Promise<Payment> {
    const { id, payee, amount, memo, isUnwanted } = open;
    try {
      if (isUnwanted) await this.cancel(id, options);
      const payment = await this.pay(payee, amount, { ...options, id, memo });
      this.forget(open);
      return payment;
    } catch (error) {
      if (error instanceof SmtError && error.final) this.forget(open);
      throw error;
    }
  }

  /** Returns whether an error has left its payment open. */
  isOpen(error: unknown): boolean {
    const id = error instanceof SmtError && error.details.request_id;
    return this.openPayments().some((open) => open.id === id);
  }

  keep(open: OpenPayment): void {
    const item = { ...open, amount: String(open.amount), memo: bytesToHex(open.memo) };
    localStorage.setItem(this.#prefix + open.id, JSON.stringify(item));
  }

  forget({ id }: OpenPayment): void {
    localStorage.removeItem(this.#prefix + id);
  }
}
