// Re-exports the hooks that verify a node's replies in the browser, and the components that show
// the results.
//
// The explorer uses green only for what the browser has verified. Two rules ensure that: only
// `verify/verified.ts` can create a `Verified` value, and only `verify/marks.tsx` renders green,
// for which it requires such a value.
import "./verify/verify.css";

export { ProofChip, TrustAlerts } from "./verify/alerts.js";
export { EndpointForm } from "./verify/endpoint-form.js";
export { Claim, Statement, Unverified } from "./verify/marks.js";
export { ProofDates, ProofPage, Unproven } from "./verify/proof-page.js";
export * from "./verify/verified.js";
