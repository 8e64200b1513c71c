// Green means verified. `verify/verified.ts` alone makes `Verified` values, and `verify/marks.tsx` alone shows green, from such a value.
import "./verify/verify.css";

export { ProofChip, TrustAlerts } from "./verify/alerts.js";
export { EndpointForm } from "./verify/endpoint-form.js";
export { Claim, Statement, Unverified } from "./verify/marks.js";
export { ProofDates, ProofPage, Unproven } from "./verify/proof-page.js";
export * from "./verify/verified.js";
