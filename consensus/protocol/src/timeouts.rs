//! The timeouts that depend on the distance between replicas, and the measurement of the round trip
//! from which they are derived (protocol.md 5.8).
//!
//! A [`Wait`] lasts a fixed time or a number of round trips, whichever is longer. So on a near
//! network, with a round trip up to [`RoundTrip::NEAR`], nothing depends on the measurement.
//!
//! The samples come from the requests by which replicas compare their clocks. Three rules keep
//! misleading samples from stretching the timeouts:
//!
//! - Load, loss and pauses delay single answers. So a peer's round trip is the shortest of its last
//!   [`SAMPLES`] samples. Only the timeouts of views use the longest.
//! - Byzantine peers may answer late on purpose. So the committee's round trip ignores as many of
//!   the slowest peers as may be Byzantine.
//! - More peers may be faulty than the committee tolerates. So the round trip is capped at
//!   [`RoundTrip::MAX`].

use smt_types::{Committee, ReplicaIndex};
use std::collections::BTreeMap;

/// The number of samples kept for each peer.
pub const SAMPLES: usize = 4;

/// How long a peer's samples still count after it has stopped answering, in microseconds. They
/// expire because a nearby peer that has crashed must not hide how far away the others are.
const SILENT_US: u64 = 25_000_000;

const DOUBLINGS_MAX: u8 = 4;

/// The kinds of timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// The wait for peers' signatures of a header, before they are requested.
    Signatures,
    /// The wait for the answer to a request, before it is sent to the next peer.
    Answer,
    /// The wait for peers to send the records that this replica has signed, which it requests after
    /// a start. If too few have answered by then, all peers are asked again.
    Records,
    /// The wait for an operation or a log entry to become final, before it is retransmitted.
    Resend,
    /// The wait for a sign of life from the sequencer, before a member complains.
    Sequencer,
    /// The wait for the votes and applied records of a batch, before it is retransmitted.
    Batch,
    /// The wait for the certificate of a payment that a voter has accepted, before the voter takes
    /// over from the gateway.
    Lock,
    /// The time for which a gateway's empty mempool admits a burst of payments.
    Queue,
    /// The time within which a gateway's batches should become final, however high the load.
    Final,
    /// The wait for the answer to a forwarded call, before it is sent to another replica too.
    Forwarded,
    /// The timeout of a cut's first view. On a near network,
    /// [`Params::view_timeout_us`](crate::Params::view_timeout_us) is longer and applies instead.
    View,
    /// The wait for the proposer to publish a certified header, before this replica publishes it.
    Publish,
    /// The wait for another replica's answer to a request for receipts.
    Receipts,
}

impl Wait {
    /// Returns the timeout's fixed length in microseconds, and its length in round trips. The
    /// longer one applies.
    const fn length(self) -> (u64, u64) {
        match self {
            Wait::Signatures => (50_000, 1),
            Wait::Answer => (100_000, 2),
            Wait::Records => (200_000, 2),
            // An operation takes two round trips, and a lost packet one more.
            Wait::Resend => (125_000, 3),
            // This leaves time for several pings, in case some are lost.
            Wait::Sequencer => (250_000, 6),
            // A payment takes two round trips, and a lost packet one more.
            Wait::Batch => (200_000, 3),
            Wait::Lock => (1_000_000, 4),
            // A payment stays in the mempool for the round trip of its votes.
            Wait::Queue => (250_000, 2),
            // A payment takes two round trips, and the limit in flight needs as many again to grow.
            Wait::Final => (500_000, 4),
            Wait::Forwarded => (250_000, 3),
            // Four round trips: 1.5 for the proposal and both votes, one to fetch missing batches,
            // and one for a lost packet, rounded up.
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
    /// The longest round trip that stretches no timeout.
    pub const NEAR: RoundTrip = RoundTrip(40_000);

    /// The cap on the round trip. It exceeds that of a cable around half the earth.
    pub const MAX: RoundTrip = RoundTrip(500_000);

    /// Converts from microseconds, capped at [`RoundTrip::MAX`].
    #[must_use]
    pub fn from_us(us: u64) -> RoundTrip {
        RoundTrip(us).min(RoundTrip::MAX)
    }

    /// Returns the round trip in microseconds.
    #[must_use]
    pub fn as_us(self) -> u64 {
        self.0
    }

    /// Returns whether the round trip is long enough to stretch timeouts.
    #[must_use]
    pub fn is_far(self) -> bool {
        self > RoundTrip::NEAR
    }

    /// Returns the length of the timeout `wait` at this round trip, in microseconds.
    #[must_use]
    pub fn wait_us(self, wait: Wait) -> u64 {
        let (near_us, round_trips) = wait.length();
        near_us.max(self.0.saturating_mul(round_trips))
    }

    /// Returns the length of the timeout `wait` after `doublings` steps of exponential backoff, in
    /// microseconds. The result is capped at 16 times the timeout's fixed length. That cap does not
    /// depend on the round trip, so a distant committee recovers from an outage as soon as a near
    /// one.
    #[must_use]
    pub fn backed_off_us(self, wait: Wait, doublings: u32) -> u64 {
        let longest_us = wait.length().0 << DOUBLINGS_MAX;
        (self.wait_us(wait) << doublings.min(DOUBLINGS_MAX.into())).min(longest_us)
    }
}

#[derive(Clone, Copy, Debug)]
struct Samples {
    /// The samples, newest first. A peer's first sample fills the whole array.
    round_trips: [RoundTrip; SAMPLES],
    answered_at: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct RoundTrips {
    peers: BTreeMap<ReplicaIndex, Samples>,
    /// The committee's round trip, computed from each peer's shortest sample. `longest` uses each
    /// peer's longest sample instead.
    shortest: RoundTrip,
    longest: RoundTrip,
}

impl RoundTrips {
    pub(crate) fn of_committee(&self) -> RoundTrip {
        self.shortest
    }

    /// Returns the round trip by each peer's longest sample, which includes the time in queues.
    pub(crate) fn under_load(&self) -> RoundTrip {
        self.longest
    }

    /// Returns whether some samples suggest that the committee is far apart. The round trip is then
    /// measured more often, to find out soon whether those samples came from a brief stall or the
    /// route has really become slower.
    pub(crate) fn may_be_far(&self) -> bool {
        self.longest.is_far()
    }

    /// Records that the member `from` has just answered a request that was sent at `asked_at`.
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

    /// Returns the longest round trip among the peers, ignoring the f slowest, where f is the
    /// number of Byzantine replicas that the committee tolerates. Peers without samples count as
    /// the slowest. `choose` is `min` or `max`, and reduces each peer's samples to one value.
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

    const FIXED_WHEN_NEAR: [Wait; 12] = [
        Wait::Signatures,
        Wait::Answer,
        Wait::Records,
        Wait::Resend,
        Wait::Sequencer,
        Wait::Batch,
        Wait::Lock,
        Wait::Queue,
        Wait::Final,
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
