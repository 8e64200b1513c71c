//! The limit on the time between a file's two dates.

/// How much newer than the proof's oldest header the header in a file's path may be.
///
/// A prover may keep an old header of any shard, so the sums of money are only as recent as the
/// oldest header. Without a limit, a dishonest committee could take back a payment, and have that
/// proven beside a header from before the payee received it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MaxGap {
    /// One minute for up to nine shards, and at least ten epochs. Larger networks get 30 minutes,
    /// because their triangles may be proven at different times, and idle ones only every ten
    /// minutes.
    Usual {
        /// The length of the network's epochs, or 0 if the reader does not know it.
        epoch_ms: u32,
    },
    /// The reader's own limit, in microseconds.
    Micros(u64),
}

impl MaxGap {
    /// The limit for a reader who has only the genesis hash.
    pub const DEFAULT: MaxGap = MaxGap::Usual { epoch_ms: 0 };
    /// No limit. The reader has to judge both dates.
    pub const ANY: MaxGap = MaxGap::Micros(u64::MAX);

    /// The limit in microseconds, for a network of 3^`level` shards.
    pub(crate) fn micros(self, level: u8) -> u64 {
        let usual_ms = if level <= 2 { 60_000 } else { 30 * 60_000 };
        match self {
            MaxGap::Usual { epoch_ms } => (u64::from(epoch_ms) * 10).max(usual_ms) * 1000,
            MaxGap::Micros(max_us) => max_us,
        }
    }
}
