//! Keeps a request from being paid both before and after a restart of the network.
//!
//! A restarted network has a new number, and so a new journal. Seqs go on, and every payment of the
//! old network is either in the start state or void. So a request that an old journal has signed
//! may be signed again only if its seq was still free at the restart.

use super::outcome::{Request, SendError};
use super::{Result, Sender};
use crate::journal::{Entry, Journal, State};
use smt_types::Seq;

impl Sender<'_> {
    /// Refuses a request whose payment on an earlier network may have been made. `sign_at` is the
    /// seq that would be signed now.
    ///
    /// An endpoint cannot defeat this by naming too low a seq, because the new payment would then
    /// never be paid.
    pub(super) fn check_ancestors(&self, requests: &[&Request], sign_at: Seq) -> Result<()> {
        for old in self.journal.ancestors(self.network.genesis()) {
            for request in requests {
                for entry in signed_for(&old, request)? {
                    let seq = entry.seq();
                    if sign_at <= seq || self.journal.state(seq)? == State::Paid {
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

/// The payments in an old journal that a request would have continued.
fn signed_for(old: &Journal, request: &Request) -> Result<Vec<Entry>> {
    if let Some(key) = &request.idempotency_key {
        return Ok(old.by_key(key)?.into_iter().collect());
    }
    let mut equal = Vec::new();
    for entry in old.open_entries()? {
        let note = old.note(entry.seq())?;
        if entry.key.is_none()
            && !request.again
            && request.is_for(&entry)
            && !note.is_accepted
            && note.state != State::Dead
        {
            equal.push(entry);
        }
    }
    Ok(equal)
}
