//! Proofs about a shard's state, which a client verifies against a certified snapshot header.
//!
//! | proof | shows |
//! | --- | --- |
//! | [`AccountProof`] | an account's balance and next seq, or its absence |
//! | [`ObjectProof`] | a value of an object's state, or its absence |
//! | [`SeqProof`] | which payment used a payer's seq, or that the seq is void |
//! | [`HistoryReceipt`] | a credit, the outcome of a message, or the outcome and the events of an operation; it includes its header |

mod entry;
mod record;
mod seq;
mod state;

pub use entry::{
    AccountProof, AccountProofError, MAX_ACCOUNT_PROOF_BYTES, MAX_OBJECT_PROOF_BYTES,
    MAX_VALUE_BYTES, ObjectProof, VerifiedAccount, row_key, trie_key, value_digest,
};
pub use record::{
    Authority, HistoryReceipt, HistoryReceiptError, MAX_HISTORY_RECEIPT_BYTES, RECORD_LEAF,
    RanOperation, Record,
};
pub use seq::{
    Fate, MAX_SEQ_PROOF_BYTES, SeqProof, SlotProof, SlotProofError, slot_key, slot_keys,
};
pub use state::{ACCOUNT_BYTES, Account, StateParts};

pub(crate) use record::read_outcome;
