//! Chooses the replica of a shard that is asked first.
//!
//! Usually that is the preferred replica, which was the quickest to answer. But a Byzantine replica
//! can be quick too, and this node passes most answers on without verifying them. So if a client
//! repeats a call whose answer it may have rejected, the next replica is asked first.
//!
//! A replica that another one has overtaken is *slow*, and is asked last for a while. A shard has
//! at most one slow replica, so a quick liar cannot get ahead of all honest ones in that way.

use smt_types::{ReplicaIndex, ShardAddress};
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

const SLOW_PERIOD: Duration = Duration::from_secs(20);

const CALLS_MAX: u64 = 1 << 14;

/// What an answer implies for later calls.
#[derive(Clone, Copy)]
pub(super) enum AnswerKind {
    /// The client has to believe the reply, as with a balance. It repeats such a call to get a
    /// newer state, and another replica might have an older one.
    Believed,
    /// The client may reject the reply, for example because its receipt is forged.
    Doubtful,
    /// A query has failed. That is too common to change the preferred replica.
    Failed,
    /// A call such as a submitted operation has failed. The client may sign a new one instead of
    /// repeating it, so the next replica becomes the preferred one.
    Refused,
}

/// The preferred replicas, and the exceptions for repeated calls. A call is identified by a hash of
/// its shard, method and parameters.
#[derive(Default)]
pub(super) struct Preference {
    preferred: HashMap<ShardAddress, ReplicaIndex>,
    slow: HashMap<ShardAddress, (ReplicaIndex, Instant)>,
    /// Recent calls, each with the replica to ask if it is repeated. The key is the call modulo
    /// `CALLS_MAX`, so new calls displace old ones.
    repeats: HashMap<u64, (u64, ReplicaIndex)>,
}

impl Preference {
    pub(super) fn first(&self, shard: ShardAddress, call: Option<u64>) -> Option<ReplicaIndex> {
        call.and_then(|call| self.for_repeat(call)).or_else(|| self.preferred.get(&shard).copied())
    }

    /// Returns the replica to ask last, even if `first` names it.
    pub(super) fn slow(&self, shard: ShardAddress, now: Instant) -> Option<ReplicaIndex> {
        let (replica, since) = *self.slow.get(&shard)?;
        (now.saturating_duration_since(since) < SLOW_PERIOD).then_some(replica)
    }

    pub(super) fn mark_slow(&mut self, shard: ShardAddress, replica: ReplicaIndex, now: Instant) {
        self.slow.insert(shard, (replica, now));
    }

    pub(super) fn prefer(&mut self, shard: ShardAddress, replica: ReplicaIndex) {
        self.preferred.insert(shard, replica);
    }

    /// Records that the client gets the answer of `replica`. `next` is the committee's next
    /// replica. A replica at which a repeated call succeeds becomes the preferred one.
    pub(super) fn record(
        &mut self,
        shard: ShardAddress,
        call: u64,
        [replica, next]: [ReplicaIndex; 2],
        answer_kind: AnswerKind,
    ) {
        match answer_kind {
            AnswerKind::Refused => self.prefer(shard, next),
            AnswerKind::Believed | AnswerKind::Doubtful if self.for_repeat(call).is_some() => {
                self.repeats.remove(&(call % CALLS_MAX));
                self.prefer(shard, replica);
            }
            _ => {}
        }
        if !matches!(answer_kind, AnswerKind::Believed) {
            self.repeats.insert(call % CALLS_MAX, (call, next));
        }
    }

    fn for_repeat(&self, call: u64) -> Option<ReplicaIndex> {
        let (known, replica) = *self.repeats.get(&(call % CALLS_MAX))?;
        (known == call).then_some(replica)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_call_passes_over_the_replica_that_has_answered_it() {
        let (shard, [liar, honest, third]) = (ShardAddress::ROOT, [0, 1, 2].map(ReplicaIndex));
        for (answer_kind, for_repeat, for_others) in [
            (AnswerKind::Believed, liar, liar),
            (AnswerKind::Doubtful, honest, liar),
            (AnswerKind::Failed, honest, liar),
            (AnswerKind::Refused, honest, honest),
        ] {
            let mut preference = Preference::default();
            preference.prefer(shard, liar);
            preference.record(shard, 7, [liar, honest], answer_kind);
            assert_eq!(preference.first(shard, Some(8)), Some(for_others));
            // Answering other calls quickly does not win the repeated call back.
            preference.prefer(shard, liar);
            assert_eq!(preference.first(shard, Some(7)), Some(for_repeat));
            preference.record(shard, 7, [honest, third], AnswerKind::Doubtful);
            assert_eq!(preference.first(shard, Some(8)), Some(for_repeat));
        }
    }
}
