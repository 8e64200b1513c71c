//! How long to wait for peers: every timeout that distance can outlast, and the round trip that
//! they follow (protocol.md 5.8).
//!
//! A [`Wait`] lasts a fixed time or some round trips, whichever is longer. So up to
//! [`RoundTrip::NEAR`] nothing depends on the measurement.
//!
//! The samples are the answers to the comparison of clocks. Three rules keep anybody from
//! stretching timeouts:
//!
//! | against | rule |
//! | --- | --- |
//! | load, loss and pauses | a peer's round trip is the shortest of its last [`SAMPLES`] |
//! | liars who answer late | the committee's round trip leaves out as many of the slowest peers as may lie |
//! | more faults than the committee bears | it counts as [`RoundTrip::MAX`] at most |

use smt_types::{Committee, ReplicaIndex};
use std::collections::BTreeMap;

/// Samples kept of each peer.
pub const SAMPLES: usize = 4;

/// How long a silent peer's samples count, microseconds. A near peer that has died must not hide
/// how far the others are.
const SILENT_US: u64 = 25_000_000;

/// How often a wait doubles at most.
pub(crate) const DOUBLINGS_MAX: u8 = 4;

/// What a node waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Peers' signatures of a header, before they are requested.
    Signatures,
    /// The answer to a request, before the next peer gets it.
    Answer,
    /// A quorum's answers about this replica's records, before all are asked again.
    Records,
    /// An operation or an entry to become final, before it is retransmitted.
    Resend,
    /// The sequencer, before it is suspected.
    Sequencer,
    /// Votes and applied records for a batch, before it is retransmitted.
    Batch,
    /// The certificate of a locked payment, before a voter takes over from the gateway.
    Lock,
    /// A gateway's full queue to empty.
    Queue,
    /// The answer to a forwarded call, before another replica gets the call too.
    Forwarded,
    /// The first view of a cut. On a near network,
    /// [`Params::view_timeout_us`](crate::Params::view_timeout_us) is longer.
    View,
    /// The proposer's copy of a certified header, before this replica publishes its own.
    Publish,
    /// Another replica's receipts.
    Receipts,
}

impl Wait {
    /// Its length on a near network in microseconds, and in round trips on others.
    const fn length(self) -> (u64, u64) {
        match self {
            Wait::Signatures => (50_000, 1),
            Wait::Answer => (100_000, 2),
            Wait::Records => (200_000, 2),
            // An operation takes two round trips, and a lost packet one more.
            Wait::Resend => (125_000, 3),
            // Twice that, so that a retransmission can still succeed.
            Wait::Sequencer => (250_000, 6),
            // A payment takes two round trips too.
            Wait::Batch => (200_000, 3),
            Wait::Lock => (1_000_000, 4),
            // A payment stays in the queue for the round trip of its votes.
            Wait::Queue => (250_000, 2),
            Wait::Forwarded => (250_000, 3),
            // Proposal and two phases take one and a half, fetching what it names one, and a lost
            // packet one more.
            Wait::View => (0, 4),
            Wait::Publish => (300_000, 2),
            // A large answer has to open TCP's congestion window first.
            Wait::Receipts => (1_000_000, 8),
        }
    }
}

/// The time in which a quorum of the committee answers this node. The default is that of a near
/// network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RoundTrip(u64);

impl RoundTrip {
    /// The longest one that stretches no timeout.
    pub const NEAR: RoundTrip = RoundTrip(40_000);

    /// The longest one that counts. It is more than a cable around half the earth takes.
    pub const MAX: RoundTrip = RoundTrip(500_000);

    /// From microseconds, at most [`RoundTrip::MAX`].
    #[must_use]
    pub fn from_us(us: u64) -> RoundTrip {
        RoundTrip(us).min(RoundTrip::MAX)
    }

    /// In microseconds.
    #[must_use]
    pub fn as_us(self) -> u64 {
        self.0
    }

    /// Whether timeouts depend on it.
    #[must_use]
    pub fn is_far(self) -> bool {
        self > RoundTrip::NEAR
    }

    /// How long to wait, microseconds.
    #[must_use]
    pub fn wait_us(self, wait: Wait) -> u64 {
        let (near_us, round_trips) = wait.length();
        near_us.max(self.0.saturating_mul(round_trips))
    }

    /// The same after `doublings`. A back-off ends at the same length at any distance, so that it
    /// never outlasts a fault for longer.
    #[must_use]
    pub fn backed_off_us(self, wait: Wait, doublings: u32) -> u64 {
        let longest_us = wait.length().0 << DOUBLINGS_MAX;
        (self.wait_us(wait) << doublings.min(DOUBLINGS_MAX.into())).min(longest_us)
    }
}

/// The newest round trips to one peer.
#[derive(Clone, Copy, Debug)]
struct Samples {
    /// Newest first. The first sample fills all places.
    round_trips: [RoundTrip; SAMPLES],
    answered_at: u64,
}

/// Measures the committee's [`RoundTrip`].
#[derive(Clone, Debug, Default)]
pub(crate) struct RoundTrips {
    peers: BTreeMap<ReplicaIndex, Samples>,
    /// The committee's round trip by each peer's shortest sample, and by its longest.
    shortest: RoundTrip,
    longest: RoundTrip,
}

impl RoundTrips {
    pub(crate) fn of_committee(&self) -> RoundTrip {
        self.shortest
    }

    /// Whether some samples say that the committee is far. Then it is measured often: they may stem
    /// from a stall, or be the first of a slower route.
    pub(crate) fn may_be_far(&self) -> bool {
        self.longest.is_far()
    }

    /// A member has answered a request of `asked_at`.
    pub(crate) fn take(
        &mut self,
        now: u64,
        committee: &Committee,
        from: ReplicaIndex,
        asked_at: u64,
    ) {
        self.peers.retain(|_, samples| now.abs_diff(samples.answered_at) <= SILENT_US);
        let sample = RoundTrip::from_us(now.saturating_sub(asked_at));
        let mut round_trips =
            self.peers.get(&from).map_or([sample; SAMPLES], |known| known.round_trips);
        round_trips.rotate_right(1);
        round_trips[0] = sample;
        self.peers.insert(from, Samples { round_trips, answered_at: now });
        self.shortest = self.without_slowest(committee, Ord::min);
        self.longest = self.without_slowest(committee, Ord::max);
    }

    /// The longest round trip but for those of as many peers as may lie. Silent peers count as the
    /// slowest.
    fn without_slowest(
        &self,
        committee: &Committee,
        choose: fn(RoundTrip, RoundTrip) -> RoundTrip,
    ) -> RoundTrip {
        let of_peer = |samples: &Samples| samples.round_trips.into_iter().reduce(choose);
        let mut all: Vec<RoundTrip> = self.peers.values().filter_map(of_peer).collect();
        all.sort_unstable();
        all.truncate(committee.size().saturating_sub(1).saturating_sub(committee.liars()));
        all.pop().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIXED_WHEN_NEAR: [Wait; 11] = [
        Wait::Signatures,
        Wait::Answer,
        Wait::Records,
        Wait::Resend,
        Wait::Sequencer,
        Wait::Batch,
        Wait::Lock,
        Wait::Queue,
        Wait::Forwarded,
        Wait::Publish,
        Wait::Receipts,
    ];

    #[test]
    fn near_peers_stretch_no_timeout() {
        for wait in FIXED_WHEN_NEAR {
            assert_eq!(
                RoundTrip::NEAR.wait_us(wait),
                RoundTrip::default().wait_us(wait),
                "{wait:?}"
            );
        }
    }

    #[test]
    fn back_offs_end_at_the_same_length_at_any_distance() {
        for wait in [Wait::Resend, Wait::Sequencer] {
            let (near, far) = (RoundTrip::default(), RoundTrip::from_us(u64::MAX));
            assert_eq!(far.backed_off_us(wait, 0), far.wait_us(wait));
            assert_eq!(far.backed_off_us(wait, u32::MAX), near.backed_off_us(wait, u32::MAX));
        }
    }
}
