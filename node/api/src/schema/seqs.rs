//! What became of a payer's seqs.

use super::SeqProof;
use crate::wire::{AddressText, Decimal, HexBytes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Most receipts in a reply of `smt_getPayerReceipts`.
pub const RECEIPTS_LIMIT_MAX: u32 = 64;

/// Request of `smt_getPayerReceipts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PayerReceiptsQuery {
    /// The payer.
    pub address: AddressText,
    /// The reply begins with the seq below this one.
    pub before: Decimal<u64>,
    /// Most receipts in the reply, from 1 to 64; by default 64.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl PayerReceiptsQuery {
    /// Most receipts in the reply.
    #[must_use]
    pub fn page_size(&self) -> u32 {
        self.limit.unwrap_or(RECEIPTS_LIMIT_MAX)
    }
}

/// Reply of `smt_getPayerReceipts`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PayerReceipts {
    /// The receipts of consecutive seqs, downwards. A short list does not mean that there are no
    /// more: ask again from where it ends.
    pub receipts: Vec<HexBytes>,
    /// If the first seq is void, `receipts` is empty and this proves it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub void: Option<SeqProof>,
}
