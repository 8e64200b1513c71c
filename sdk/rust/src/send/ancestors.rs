//! Keeps a request from being paid both before and after a restart of the network.
//!
//! A network can be restarted from its last state with a new genesis. It then has a new network
//! number, so the wallet starts a new journal. The networks before the restart are its *ancestors*.
//! A repeated request would not find its earlier payment in the new journal, so the sender also
//! checks the ancestors' journals before it signs.
//!
//! An account's seqs continue across the restart. Every payment of the old network is either
//! included in the new network's initial state, or can never be applied. So a request that was
//! signed in an old journal may be signed again only if its seq was still unused at the restart.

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
                    // The old payment was never applied if its seq is still unused, or if this
                    // network's journal has paid at that seq.
                    let is_seq_unused = sign_at <= seq;
                    if is_seq_unused || self.journal.state(seq)? == State::Paid {
                        continue;
                    }
                    // Refuse a request without an idempotency key only once. Marking the old
                    // payment as reported keeps it from matching the next request.
                    let advice = match &entry.key {
                        Some(key) => {
                            format!("Use another idempotency key than {key:?} for another payment")
                        }
                        None => old
                            .reported(seq)
                            .map(|()| "Repeating the request makes a second payment".to_owned())?,
                    };
                    let known = if matches!(old.state(seq), Ok(State::Paid)) {
                        "It was paid on the old network, and this wallet has its receipt. If it \
                         was among the last payments, the restart's report shows whether it counts"
                    } else {
                        "So it may be paid. The restart's report and the old network's archive \
                         show whether it is"
                    };
                    let message = format!(
                        "this request was signed as payment {} before the network's restart, and \
                         its seq {seq} is used. {known}. {advice}",
                        entry.id()
                    );
                    return Err(SendError::Refused { kind: "signed_before_restart", message });
                }
            }
        }
        Ok(())
    }
}

/// Returns the payments in the journal `old` of which `request` could be a retry.
///
/// With an idempotency key, that is the key's payment. Without a key, it is every payment with the
/// same payee, amount and memo whose outcome no caller has received, unless the request explicitly
/// asks to pay `again`.
fn signed_for(old: &Journal, request: &Request) -> Result<Vec<Entry>> {
    if let Some(key) = &request.idempotency_key {
        return Ok(old.by_key(key)?.into_iter().collect());
    }
    let mut equal = Vec::new();
    for entry in old.open_entries()? {
        let note = old.note(entry.seq())?;
        let is_same_request = entry.key.is_none() && !request.again && request.is_for(&entry);
        // A caller who was told that the payment is on its way (`is_accepted`) does not retry it. A
        // `Dead` payment is proven never to be applied.
        let is_resumable = !note.is_accepted && note.state != State::Dead;
        if is_same_request && is_resumable {
            equal.push(entry);
        }
    }
    Ok(equal)
}
