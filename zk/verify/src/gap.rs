//! The light client's limit on how far apart the [two dates](crate) of a proof file may be.

/// The maximum time by which the header in a file's path may be newer than the proof's oldest
/// header.
///
/// A prover may keep an old header of any shard, so the proof's sums of money are only as recent as
/// its oldest header. Without a limit, a dishonest committee could pay another shard and later take
/// the payment back. It could then have its new state proven together with an old header of the
/// payee's shard, from before the payment arrived. The sums would add up, although both shards hold
/// the money.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MaxGap {
    /// The default limit, which is one minute for networks of up to nine shards. Larger networks
    /// get 30 minutes, because their triangles may be proven at different times, and idle triangles
    /// only every ten minutes. If ten epochs last longer than this limit, it is raised to ten
    /// epochs.
    Usual {
        /// The length of the network's epochs in milliseconds, or 0 if the caller does not know it.
        epoch_ms: u32,
    },
    /// A limit that the caller chooses, in microseconds.
    Micros(u64),
}

impl MaxGap {
    /// The limit for a caller who knows only the genesis hash.
    pub const DEFAULT: MaxGap = MaxGap::Usual { epoch_ms: 0 };
    /// No limit. The caller must then check both dates itself.
    pub const ANY: MaxGap = MaxGap::Micros(u64::MAX);

    /// Returns the limit in microseconds, for a network of 3^`level` shards.
    pub(crate) fn micros(self, level: u8) -> u64 {
        let usual_ms = if level <= 2 { 60_000 } else { 30 * 60_000 };
        match self {
            MaxGap::Usual { epoch_ms } => (u64::from(epoch_ms) * 10).max(usual_ms) * 1000,
            MaxGap::Micros(max_us) => max_us,
        }
    }
}
