//! Remembers calls that were turned away, so that repeating one never makes a second call.
//!
//! Such a call stays valid until it expires, and a faulty endpoint can run it once the obstacle is
//! gone. So an equal call resends the old bytes, and is signed only if those can never run.
//!
//! A connection with a journal keeps these calls there, so that other processes find them too. They
//! are not open calls, because the user may have given them up.

use super::journal::{Record, TURNED_AWAY_MAX};
use super::{Outcome, Sent, is_conclusive, outcome_unknown};
use crate::lane::{Lane, now_us};
use crate::{Address, Connection, Error, Network, Result, lock};
use smt_types::{Bounded, NetworkId, Operation, Payer, PublicKey, Seq, SignedOperation};
use tokio::time::Instant;

/// How long after its expiry a call is remembered, in microseconds.
const MEMORY_US: u64 = 86_400_000_000;

/// What equal calls have in common.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Terms<'a> {
    pub(super) network: NetworkId,
    pub(super) object: smt_types::Address,
    pub(super) caller: PublicKey,
    pub(super) method: u32,
    pub(super) arguments: &'a [u8],
}

impl<'a> Terms<'a> {
    fn of(signed: &'a SignedOperation) -> Terms<'a> {
        let Operation { network, object, caller, method, .. } = signed.operation;
        Terms { network, object, caller, method, arguments: &signed.operation.arguments }
    }

    /// Returns a hash of the terms, under which the journal files their calls.
    fn name(self) -> String {
        let blank = Operation {
            network: self.network,
            object: self.object,
            caller: self.caller,
            lane: 0,
            seq: Seq(0),
            expires_us: 0,
            fuel: 0,
            payer: Payer::Caller,
            method: self.method,
            arguments: Bounded::truncated(self.arguments.to_vec()),
        };
        blank.id().0.to_hex()
    }
}

impl Connection {
    /// Resends a turned-away call with these terms, and returns its outcome. Returns `None` if no
    /// such call has run or can still run, so that a new one may be signed. `last` is the caller's
    /// current lane.
    pub(super) async fn repeat_turned_away(
        &self,
        network: &Network,
        object: Address,
        terms: Terms<'_>,
        last: &mut Option<Lane>,
    ) -> Result<Option<Outcome>> {
        let start = Instant::now();
        while let Some((signed, record)) = self.take_turned_away(network, terms).await? {
            let Operation { lane, seq, expires_us, payer, .. } = signed.operation;
            if self.signs_again || expires_us.saturating_add(MEMORY_US) <= now_us() {
                record.into_iter().for_each(Record::remove);
                continue;
            }
            // The call may use its seq now, so no lane can offer that seq to the next call.
            let is_at_seq = |at: &mut Lane| at.number == lane && at.next == seq.0;
            let paused = last.take_if(is_at_seq);
            let of_payer = self.objects().shared(object).lane(*terms.caller.as_bytes(), payer);
            if let Ok(mut other) = of_payer.try_lock() {
                other.take_if(is_at_seq);
            }
            let sent = Box::pin(self.since(start).send(&signed, object, false)).await;
            match sent {
                Sent::Settled(Err(error))
                    if !is_conclusive(&error) && !error.is(&["outcome_unknown"]) =>
                {
                    *last = last.or(paused);
                    return Err(self.remember_turned_away(network, signed, record, error).await);
                }
                sent => match sent.report(record) {
                    Err(error) if error.is(&["operation_expired", "seq_used"]) => {}
                    outcome => return outcome.map(Some),
                },
            }
        }
        Ok(None)
    }

    /// Remembers a call, and returns its error with the call's id and expiry. If the journal fails,
    /// the call may stay open, so the error is `outcome_unknown`.
    pub(super) async fn remember_turned_away(
        &self,
        network: &Network,
        signed: SignedOperation,
        record: Option<Record>,
        mut error: Error,
    ) -> Error {
        error.details.insert("id".into(), signed.operation.id().0.to_hex());
        error.details.insert("expires_us".into(), signed.operation.expires_us.to_string());
        if self.payer == Payer::Caller && signed.operation.payer != Payer::Caller {
            error.message.push_str(
                "; your own gas can pay only once the earlier, equal call has expired, so repeat \
                 this one in two minutes",
            );
        }
        if let Some((journal, record)) = self.call_journal(network).zip(record) {
            let stored = journal.set_aside(&Terms::of(&signed).name(), &signed, record).await;
            return stored.map_or_else(|why| outcome_unknown(&signed, &why), |()| error);
        }
        let mut calls = lock(&self.objects().turned_away);
        calls.retain(|call| *call != signed);
        calls.push_back(signed);
        if calls.len() > TURNED_AWAY_MAX {
            calls.pop_front();
        }
        error
    }

    /// Removes the oldest turned-away call with these terms, which thereby becomes open again.
    async fn take_turned_away(
        &self,
        network: &Network,
        terms: Terms<'_>,
    ) -> Result<Option<(SignedOperation, Option<Record>)>> {
        if let Some(journal) = self.call_journal(network) {
            let reopened = journal.reopen(&terms.name()).await?;
            return Ok(reopened.map(|(signed, record)| (signed, Some(record))));
        }
        let mut calls = lock(&self.objects().turned_away);
        let place = calls.iter().position(|call| Terms::of(call) == terms);
        Ok(place.and_then(|place| calls.remove(place)).map(|signed| (signed, None)))
    }
}
