//! Errors for data that was deleted or never existed here. A node that keeps only recent epochs, or has fetched its
//! state, must not claim that a payment does not exist.
//!
//! Old epochs are deleted while queries are answered. So a result is compared with the first kept epoch *after* reading
//! it. That epoch is updated before the first row is deleted ([`smt_consensus::prune`]), so no answer is based on
//! partly deleted data.

use crate::payments::accounts::Local;
use smt_api::error::{ErrorKind, RpcError};
use smt_consensus::archive;
use smt_types::{Epoch, PaymentId};

/// The error for data from before `first`, or of unknown age.
pub(crate) fn pruned(what: &str, first: Epoch) -> RpcError {
    let text = format!("{what}; this node keeps data from epoch {first} on");
    RpcError::new(ErrorKind::Pruned, text).with("first_epoch", first)
}

/// Whether an error means that another node may have the data.
pub(crate) fn is_missing(error: &RpcError) -> bool {
    matches!(error.kind, ErrorKind::UnknownTransaction | ErrorKind::Pruned)
}

impl Local {
    /// The first epoch that is not being deleted.
    pub(crate) fn pruned(&self) -> Epoch {
        archive::pruned(&self.committed())
    }

    /// The first epoch with all its payments; 0 if this node has all payments ever made.
    pub(crate) fn first_kept(&self) -> Epoch {
        archive::first_kept(&self.committed())
    }

    /// The error for an unknown payment.
    pub(crate) fn unknown(&self, id: &PaymentId) -> RpcError {
        match self.first_kept() {
            Epoch(0) => RpcError::new(ErrorKind::UnknownTransaction, format!("this node does not know payment {id}")),
            first => pruned(&format!("this node does not know payment {id}"), first),
        }
    }
}
