//! The options of a run.

use smt_types::ShardAddress;

/// How to run a seed.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Simulated seconds with faults.
    pub seconds: u64,
    /// Keep the event log and give its end with a failure.
    pub trace: bool,
    /// Committees of nine with so many Byzantine replicas, in one shard unless `level` is given; 0:
    /// networks of all shapes, and honest.
    pub liars: usize,
    /// 3^level shards of three replicas each, or of nine with `liars`; otherwise the seed draws a
    /// network of three to nine replicas.
    pub level: Option<u8>,
    /// Digest all effects, to tell whether two runs are the same. A sixth of a run's time.
    pub digest: bool,
    /// Whether seats are replaced; otherwise the seed draws that.
    pub seats: Option<bool>,
    /// The adversary attacks from start to end on a timely network, while oracles bound waits,
    /// memory and disk. The seed draws the network, so the options for that are ignored.
    pub siege: bool,
    /// The seed draws small limits, committees of three, four or nine, and opponents without a
    /// script. `liars` and `level` are ignored.
    pub small: bool,
    /// Districts have three shards, so that credits pass through other shards, and only partners
    /// are connected. There are nine shards unless `level` is given. `liars` and `small` are
    /// ignored.
    pub routed: bool,
    /// The network stops at a random moment, and a new genesis continues it. It may have lost
    /// stores by then, and it may grow.
    pub restart: bool,
    /// Pruning does not wait for late replicas, which fetch and adopt a later state instead.
    pub fetch: bool,
    /// Replicas remember few request ids, some owners pay through wallets that store nothing, and
    /// callers repeat calls with ids. A siege has none of that.
    pub ids: bool,
}

impl Options {
    /// A short siege. A wait that has begun is still followed to its end, so many short sieges find
    /// more than a few long ones.
    #[must_use]
    pub fn siege() -> Options {
        Options { siege: true, seconds: 8, ..Options::default() }
    }

    /// Payments that a run must certify to count: 500, or 30 with small limits. Fewer are enough if
    /// its faults last less than 30 s. A siege has its own probes, and needs none.
    pub(crate) fn certified_min(&self) -> u64 {
        let full = if self.siege {
            0
        } else if self.small {
            30
        } else {
            500
        };
        full * self.seconds.min(30) / 30
    }

    /// The command that runs a seed again.
    #[must_use]
    pub fn command(&self, seed: u64) -> String {
        let Options { seconds, liars, .. } = self;
        let fetch = if self.fetch { " --fetch" } else { "" };
        if self.siege {
            return format!("smt-sim --seed {seed} --seconds {seconds} --siege{fetch} --trace");
        }
        let shards = self
            .level
            .map_or(String::new(), |level| format!(" --shards {}", ShardAddress::count(level)));
        let seats = self.seats.map_or("", |seats| if seats { " --seats" } else { " --no-seats" });
        let small = if self.small { " --small" } else { "" };
        let routed = if self.routed { " --routed" } else { "" };
        let restart = if self.restart { " --restart" } else { "" };
        let ids = if self.ids { " --ids" } else { "" };
        let kind = format!("--liars {liars}{shards}{seats}{small}{routed}{restart}{fetch}{ids}");
        format!("smt-sim --seed {seed} --seconds {seconds} {kind} --trace")
    }
}

impl Default for Options {
    fn default() -> Self {
        Options {
            seconds: 30,
            trace: false,
            liars: 0,
            level: None,
            digest: false,
            seats: None,
            siege: false,
            small: false,
            routed: false,
            restart: false,
            fetch: false,
            ids: false,
        }
    }
}
