// The public API of the package `smt-client`. Start with `Connection`, then use `Wallet` for
// payments and `SharedObject` for calls. A page lets its users pay with `WebWallet`. The React
// hooks are in `react.ts`.

export { BrowserKey } from "./browser-key.js";
export { decode, encode, type Plain } from "./cbor.js";
export { Connection, type ConnectionOptions, type NodeInfo } from "./connection.js";
export { SmtError } from "./error.js";
export { type Address, foreign, type Form, formOf, t, type Type } from "./form.js";
export { type Cost, type Gas, type Simulation } from "./gas.js";
export { addressBytes, addressOf, addressPrefix, addressText, Key, type Signer } from "./key.js";
export {
  type Answer,
  type CallOptions,
  type ClientOptions,
  type ObjectEvent,
  type ObjectProof,
  type PayingOptions,
  SharedObject,
} from "./object.js";
export { type Emitted, type Operation, type Sent } from "./operation.js";
export { type CreateOptions, programHash } from "./registry.js";
export { type Stream } from "./stream.js";
export { type Signal, type WaitOptions } from "./wait.js";

export { type AnswerState, LiveAnswer } from "./live-answer.js";
export { LivePages, type PagesState } from "./live-pages.js";
export { type LoginOptions } from "./login.js";
export { optimistic } from "./optimistic.js";
export { type Cursor, type Page, type PagedQuery, type PageRange, queryKey, rows } from "./page.js";
export { type PagesOptions } from "./pager.js";
export { type JoinOptions, Presence, type PresenceSession } from "./presence.js";

export {
  type AccountStream,
  type Change,
  type HistoryEntry,
  type IncomingOptions,
  type IncomingPayment,
} from "./history.js";
export { type Currency, type Network, type Prices, verifyGenesis } from "./network.js";
export { type RequestState } from "./payment.js";
export { type Ancestor, type FinalPayment, type Refusal } from "./receipt.js";
export { newId } from "./request.js";
export {
  type BuyOptions,
  type Payment,
  type PayOptions,
  type Payout,
  type PayoutResult,
  type Settlement,
  type Stage,
  Wallet,
} from "./wallet.js";

export { parseRequest, requestText, signedId, type WalletRequest } from "./wallet-request.js";
export { type WebPayOptions, WebWallet } from "./web-wallet.js";
