//! The request and reply of `smt_getPayerReceipts`, which proves how each of a payer's seqs was
//! used.

use super::SeqProof;
use crate::wire::{AddressText, Decimal, HexBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The maximum number of receipts in a reply of `smt_getPayerReceipts`.
pub const RECEIPTS_LIMIT_MAX: u32 = 64;

/// Request of `smt_getPayerReceipts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayerReceiptsQuery {
    /// The payer.
    pub address: AddressText,
    /// The reply begins with the seq `before` − 1.
    pub before: Decimal<u64>,
    /// The maximum number of receipts to return, from 1 to 64. The default is 64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl PayerReceiptsQuery {
    /// Returns the requested number of receipts, or the default.
    #[must_use]
    pub fn page_size(&self) -> u32 {
        self.limit.unwrap_or(RECEIPTS_LIMIT_MAX)
    }
}

/// Reply of `smt_getPayerReceipts`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PayerReceipts {
    /// The receipts of consecutive seqs, in descending order. A short list does not mean that there
    /// are no more, so request the next page from where it ends.
    pub receipts: Vec<HexBytes>,
    /// The proof that the first requested seq is void, if it is. `receipts` is then empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub void: Option<SeqProof>,
}
