export { Connection, type ConnectionOptions, type Network } from "./connection.js";
export { SmtError } from "./error.js";
export { type Address, foreign, type Form, formOf, t, textOf, type Type } from "./form.js";
export { addressBytes, addressPrefix, addressText, Key } from "./key.js";
export { type Answer, type ObjectProof, type Operation, SharedObject } from "./object.js";
export { type Committees, type FinalPayment, verifyReceipt } from "./receipt.js";
export { type Payment, type Stage, type Store, Wallet } from "./wallet.js";
export { decode, encode, type Plain } from "./cbor.js";
