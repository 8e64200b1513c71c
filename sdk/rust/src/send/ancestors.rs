//! Keeps a request from being paid both before and after a restart of the network.
//!
//! A restarted network has a new number, and therefore a new journal. The networks that it
//! continues are its *ancestors*. An account's seqs continue across the restart, and every payment
//! of the old network is either in the start state or void. So a request that was signed in an old
//! journal may be signed again only if its seq was still unused at the restart.

use super::outcome::{Request, SendError};
use super::{Result, Sender};
use crate::journal::{Entry, Journal, State};
use smt_types::Seq;

impl Sender<'_> {
    /// Refuses a request that may already have been paid on an ancestor network. `sign_at` is the
    /// seq that would be signed now.
    ///
    /// An endpoint could report too low a next seq, so that the old payment's seq looks unused.
    /// That does no harm: the new payment would then be signed at a used seq, and would never be
    /// paid.
    pub(super) fn check_ancestors(&self, requests: &[&Request], sign_at: Seq) -> Result<()> {
        for old in self.journal.ancestors(self.network.genesis()) {
            for request in requests {
                for entry in signed_for(&old, request)? {
                    let seq = entry.seq();
                    // The old payment is void if its seq is still unused, or if this network's
                    // journal has paid at that seq.
                    let is_seq_unused = sign_at <= seq;
                    if is_seq_unused || self.journal.state(seq)? == State::Paid {
                        continue;
                    }
                    let advice = match &entry.key {
                        Some(key) => {
                            format!("Use another idempotency key than {key:?} for another payment")
                        }
                        None => old
                            .reported(seq)
                            .map(|()| "Repeating the request makes a second payment".to_owned())?,
                    };
                    let message = format!(
                        "this request was signed as payment {} before the network's restart, and \
                         its seq {seq} is used. So it may be paid. The restart's report and the \
                         old network's archive show whether it is. {advice}",
                        entry.id()
                    );
                    return Err(SendError::Refused { kind: "signed_before_restart", message });
                }
            }
        }
        Ok(())
    }
}

/// Returns the payments in the journal `old` that `request` would have resumed.
fn signed_for(old: &Journal, request: &Request) -> Result<Vec<Entry>> {
    if let Some(key) = &request.idempotency_key {
        return Ok(old.by_key(key)?.into_iter().collect());
    }
    let mut equal = Vec::new();
    for entry in old.open_entries()? {
        let note = old.note(entry.seq())?;
        let is_same_request = entry.key.is_none() && !request.again && request.is_for(&entry);
        let is_resumable = !note.is_accepted && note.state != State::Dead;
        if is_same_request && is_resumable {
            equal.push(entry);
        }
    }
    Ok(equal)
}
