//! The settings of `smt-node dev`, which runs a whole network in one process, with their defaults
//! and their validation.

use crate::run::settings::check_retained;
use serde::{Deserialize, Serialize};
use smt_api::RpcConfig;
use smt_base::config::{Broken, Settings};
use smt_genesis::LOAD_ACCOUNTS_MAX;
use smt_genesis::shape::{CurrencyText, check_size};
use smt_replica::disk_space::DISK_RESERVE_MIB;
use smt_types::genesis::MAX_GENESIS_ACCOUNTS;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

/// Settings of `smt-node dev`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DevSettings {
    /// Number of shards: 1, 3, 9, 27 or 81.
    pub shards: u16,
    /// Replicas per shard: 3, 4, 9 or 27.
    pub replicas: u8,
    /// The seed of all keys but dev0 to dev9.
    pub seed: u64,
    /// The state directory, relative to the working directory; temporary if unset.
    pub state: Option<PathBuf>,
    /// The length of an epoch, in milliseconds. 0 chooses one second, or longer if this machine
    /// needs more time for this many replicas.
    pub epoch_ms: u32,
    /// The number of funded accounts per shard for load tests.
    pub accounts: u32,
    /// The balance of each account for load tests, in base units.
    pub balance: u64,
    /// Use the limits and prices of a public network.
    pub public_limits: bool,
    /// Run a closed network, where only an object's owner sees its state, log and events.
    pub closed: bool,
    /// The name and decimals of money, such as `GOLD:6`; plain base units if unset.
    pub currency: Option<CurrencyText>,
    /// Address that the endpoints listen on.
    pub host: IpAddr,
    /// Port of the first endpoint; 0 lets the system choose.
    pub rpc_port: u16,
    /// Fail if a port is in use, instead of taking the next free one.
    pub exact_ports: bool,
    /// Delete payments older than this many epochs; 0 keeps all.
    pub retain_epochs: u64,
    /// Keep about this many bytes of history, but at least 64 epochs; 0 sets no limit.
    pub retain_bytes: u64,
    /// The directory of an archive with the history of all shards.
    pub archive: Option<PathBuf>,
    /// Pause when fewer MiB of disk space are free.
    pub disk_reserve_mib: u32,
    /// Whether a second process proves the network's state.
    pub prove: bool,
    /// Directory for the prover's keys, instead of the user's cache. Compiled circuits in it are
    /// used instead of the installed ones.
    pub circuits: Option<PathBuf>,
    /// The log filter, such as `info` or `smt_node=debug,info`.
    pub log: String,
    /// Limits of the endpoints.
    pub rpc: RpcConfig,
}

impl Default for DevSettings {
    fn default() -> DevSettings {
        DevSettings {
            shards: 3,
            replicas: 3,
            seed: 1,
            state: None,
            epoch_ms: 0,
            accounts: 0,
            balance: 1_000_000_000,
            public_limits: false,
            closed: false,
            currency: None,
            host: Ipv4Addr::LOCALHOST.into(),
            rpc_port: 9100,
            exact_ports: false,
            retain_epochs: 0,
            retain_bytes: 0,
            archive: None,
            disk_reserve_mib: DISK_RESERVE_MIB,
            prove: true,
            circuits: None,
            log: "warn".to_owned(),
            rpc: RpcConfig { local_pages: true, ..RpcConfig::default() },
        }
    }
}

/// The CPU time to allow for each replica per epoch, in milliseconds. It covers an idle epoch and
/// leaves room for payments.
const EPOCH_CPU_MS: u32 = 100;

/// The CPU time to allow for each replica per epoch when there are more than 81 replicas, in
/// milliseconds. It leaves room for opening thousands of connections, because a process that falls
/// behind by whole epochs does not recover.
const CROWDED_EPOCH_CPU_MS: u32 = 500;

impl DevSettings {
    /// Returns the length of an epoch in milliseconds. If the setting is 0, the length is computed
    /// from the numbers of replicas and cores.
    #[must_use]
    pub fn epoch_ms(&self) -> u32 {
        let cores = std::thread::available_parallelism()
            .map_or(1, |cores| u32::try_from(cores.get()).unwrap_or(1));
        let count = u32::from(self.shards).saturating_mul(self.replicas.into());
        let each_ms = if count > 81 { CROWDED_EPOCH_CPU_MS } else { EPOCH_CPU_MS };
        let needed = count.saturating_mul(each_ms).checked_div(cores).unwrap_or(0);
        if self.epoch_ms == 0 {
            (needed / 1000).clamp(1, 60).saturating_mul(1000)
        } else {
            self.epoch_ms
        }
    }
}

/// Maximum number of replicas in one process: each has its own store, endpoint and connections.
const IN_PROCESS_MAX: u32 = 243;

impl Settings for DevSettings {
    fn check(&self) -> Result<(), Broken> {
        check_size(self.shards, self.replicas, self.epoch_ms())?;
        let count = u32::from(self.shards).saturating_mul(self.replicas.into());
        if count > IN_PROCESS_MAX {
            let rule = format!(
                "{} shards of them are {count}, but one process runs at most {IN_PROCESS_MAX}",
                self.shards
            );
            let rule = rule + "; `smt-node genesis` makes larger networks";
            return Err(Broken::new("replicas", self.replicas, rule));
        }
        check_retained(self.retain_epochs)?;
        // Leave room in the genesis for the faucets' accounts and the funded accounts that `dev`
        // prints.
        let in_all =
            u64::from(self.accounts).saturating_add(100).saturating_mul(u64::from(self.shards));
        if self.accounts > LOAD_ACCOUNTS_MAX
            || in_all > u64::try_from(MAX_GENESIS_ACCOUNTS).unwrap_or(u64::MAX)
        {
            let rule = format!(
                "must be at most {LOAD_ACCOUNTS_MAX} per shard and about {MAX_GENESIS_ACCOUNTS} \
                 in all"
            );
            return Err(Broken::new("accounts", self.accounts, rule));
        }
        Ok(())
    }
}
