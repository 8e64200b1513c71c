//! The settings of `smt-node run` and `smt-node join`, with their defaults and validation.
//!
//! The doc comments of the fields are copied into the book's reference.

use serde::{Deserialize, Deserializer, Serialize};
use smt_api::RpcConfig;
use smt_archive::web::Mirror;
use smt_base::config::{Broken, Settings};
use smt_base::host::{is_place, socket_addr};
use smt_client::EndpointUrl;
use smt_consensus::prune::RETAINED_MIN;
use smt_gossip::{PeerAddr, PeerId};
use smt_replica::archiver::ArchiveSettings;
use smt_replica::caches::{CACHE_MIB, CACHE_MIB_MIN};
use smt_replica::disk_space::DISK_RESERVE_MIB;
use smt_replica::peers::record::{ADDRESSES_MAX, is_plain};
use smt_replica::peers::{PROTOCOL_VERSION, PROTOCOL_VERSION_MIN};
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};

/// Settings of `smt-node run`. A replica needs the genesis, its keys, a state directory, and either
/// an address book or a bootnode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunSettings {
    /// The network's genesis file.
    pub genesis: Option<PathBuf>,
    /// The network's address book. Not needed with `bootnodes`.
    pub address_book: Option<PathBuf>,
    /// Replicas to start from, as multiaddrs that end in `/p2p/…`.
    pub bootnodes: Vec<String>,
    /// Peer ids of the nodes without a seat for which this replica always has room. On a closed
    /// network it serves no others, and on an open one this keeps nobody out.
    pub admit: Vec<String>,
    /// The addresses at which peers reach this replica; by default the listen address. The address
    /// book's entry is used only if `listen` is not set, or covers all addresses of the machine.
    pub announce: Vec<String>,
    /// The replica's key file.
    pub keys: Option<PathBuf>,
    /// A key file from `smt-node seat request`, which replaces `keys` once the committee has
    /// approved it.
    pub next_keys: Option<PathBuf>,
    /// The shard to follow without voting. A follower has no key file.
    pub follow: Option<String>,
    /// The state directory.
    pub state: Option<PathBuf>,
    /// Address for clients; by default from the address book. Port 0 lets the system choose.
    pub rpc_addr: Option<SocketAddr>,
    /// Address for peers; by default from the address book.
    pub listen: Option<String>,
    /// Delete payments older than this many epochs; 0 keeps all.
    pub retain_epochs: u64,
    /// Keep about this many bytes of history, but at least 64 epochs; 0 sets no limit.
    pub retain_bytes: u64,
    /// Remember this many request ids, which take about 70 bytes each on disk. Older ids are
    /// refused as `too_old`, but never one from the last minute.
    pub retain_ids: u64,
    /// The directory of the node's archive. The node seals every epoch into it, and answers queries
    /// about old ones from it.
    pub archive: Option<PathBuf>,
    /// Published archives, from which the node fetches the epochs that its peers do not have.
    pub archive_urls: Vec<EndpointUrl>,
    /// Whether to index the payments of each account. Without the index, a node uses less CPU time
    /// and disk space, and forwards such queries to a replica.
    pub account_histories: bool,
    /// Pause when less than this many MiB of disk space is free.
    pub disk_reserve_mib: u32,
    /// MiB of memory for all caches together: earlier cuts, the store, and the answers of getters.
    pub cache_mib: u32,
    /// The newest wire version to use.
    pub wire_version_max: u16,
    /// Directory with the network's proving keys. With it, a second process proves the network's
    /// state.
    pub circuits: Option<PathBuf>,
    /// The key of a faucet that this node serves.
    pub faucet_key: Option<PathBuf>,
    /// The amount that the faucet pays if a client does not ask for a specific one; by default the
    /// deposit for 200 units of storage.
    #[serde(default, deserialize_with = "amount")]
    pub faucet_amount: Option<NonZeroU64>,
    /// The most that the faucet pays one client in a day; by default 10 times `faucet_amount`.
    #[serde(default, deserialize_with = "amount")]
    pub faucet_client_daily: Option<NonZeroU64>,
    /// The most that the faucet pays all clients in a day; by default 1000 times
    /// `faucet_client_daily`.
    #[serde(default, deserialize_with = "amount")]
    pub faucet_daily: Option<NonZeroU64>,
    /// The endpoint of the network's faucet, to which a node without one refers its clients.
    pub faucet_url: Option<EndpointUrl>,
    /// The log filter, such as `info` or `smt_node=debug,info`.
    pub log: String,
    /// Limits of the endpoint.
    pub rpc: RpcConfig,
}

impl Default for RunSettings {
    fn default() -> RunSettings {
        RunSettings {
            genesis: None,
            address_book: None,
            bootnodes: Vec::new(),
            admit: Vec::new(),
            announce: Vec::new(),
            keys: None,
            next_keys: None,
            follow: None,
            state: None,
            rpc_addr: None,
            listen: None,
            retain_epochs: 0,
            retain_bytes: 0,
            retain_ids: smt_consensus::Params::default().retain_ids,
            archive: None,
            archive_urls: Vec::new(),
            account_histories: true,
            disk_reserve_mib: DISK_RESERVE_MIB,
            cache_mib: CACHE_MIB,
            wire_version_max: PROTOCOL_VERSION,
            circuits: None,
            faucet_key: None,
            faucet_amount: None,
            faucet_client_daily: None,
            faucet_daily: None,
            faucet_url: None,
            log: "smt_node=info,warn".to_owned(),
            rpc: RpcConfig::default(),
        }
    }
}

impl Settings for RunSettings {
    /// Validates the merged settings, and returns the first violated rule. Checks that need the
    /// genesis or other files happen later, when the node starts.
    fn check(&self) -> Result<(), Broken> {
        check_retained(self.retain_epochs)?;
        self.check_faucet()?;
        if self.cache_mib < CACHE_MIB_MIN {
            let rule = format!("must be at least {CACHE_MIB_MIN}");
            return Err(Broken::new("cache_mib", self.cache_mib, rule));
        }
        // Only the validation matters here, so any state directory will do.
        self.archive(Path::new(""))?;
        if !(PROTOCOL_VERSION_MIN..=PROTOCOL_VERSION).contains(&self.wire_version_max) {
            let rule = format!(
                "this release's oldest wire version is {PROTOCOL_VERSION_MIN}, and its newest is \
                 {PROTOCOL_VERSION}"
            );
            return Err(Broken::new("wire_version_max", self.wire_version_max, rule));
        }
        const RULE: &str =
            "must be /ip4/ADDRESS/tcp/PORT or /ip6/ADDRESS/tcp/PORT with a port of 1 to 65535";
        const ADDRESS: &str = "must be /ip4/ADDRESS/tcp/PORT, /ip6/ADDRESS/tcp/PORT or \
                               /dns4/NAME/tcp/PORT with a port of 1 to 65535";
        let broken =
            |key: &str, text: &String, rule: &str| Err(Broken::new(key, format!("{text:?}"), rule));
        if let Some(text) = &self.listen {
            // Port 0 is not allowed with an address book, because peers expect the port that the
            // book lists.
            let is_right = socket_addr(text)
                .is_some_and(|addr| self.address_book.is_none() || addr.port() != 0);
            if !is_right {
                return broken("listen", text, RULE);
            }
        }
        if let Some(text) = self.announce.iter().find(|text| !is_place(text)) {
            return broken("announce", text, ADDRESS);
        }
        // An IP address must be that of a single machine. `true` allows loopback addresses.
        let dialled = |text: &String| socket_addr(text).is_none_or(|addr| is_plain(addr, true));
        if let Some(text) = self.announce.iter().find(|text| !dialled(text)) {
            // Peers would refuse a record with such an address.
            return broken(
                "announce",
                text,
                "must be an address of one machine that others can dial",
            );
        }
        if let (Some(shard), Some(_)) = (&self.follow, &self.keys) {
            return broken("follow", shard, "cannot be combined with keys: a follower has none");
        }
        if let (Some(shard), Some(_)) = (&self.follow, &self.next_keys) {
            return broken(
                "follow",
                shard,
                "cannot be combined with next_keys: a follower has no seat",
            );
        }
        if self.announce.len() > ADDRESSES_MAX {
            let text = self.announce.join(",");
            return broken("announce", &text, &format!("at most {ADDRESSES_MAX} addresses"));
        }
        if let Some(text) = self.admit.iter().find(|text| text.parse::<PeerId>().is_err()) {
            return broken("admit", text, "must be a peer id, as `smt-node init` prints it");
        }
        match self.bootnodes.iter().find(|text| bootnode(text).is_none()) {
            Some(text) => broken(
                "bootnodes",
                text,
                "must be /ip4/ADDRESS/tcp/PORT/p2p/PEER or /dns4/NAME/tcp/PORT/p2p/PEER",
            ),
            None => Ok(()),
        }
    }
}

impl RunSettings {
    /// Returns the archive settings of a node with the state directory `state`, or `None` if the
    /// node keeps no archive.
    ///
    /// A node has one if `archive` is set, or if no `retain_*` setting limits its history. Fails if
    /// `archive_urls` is set for a node without an archive.
    pub fn archive(&self, state: &Path) -> Result<Option<ArchiveSettings>, Broken> {
        let keeps_all = (self.retain_epochs, self.retain_bytes) == (0, 0);
        let chosen = ArchiveSettings::choose(
            self.archive.clone(),
            state,
            keeps_all,
            self.archive_urls.iter().cloned().map(Mirror::new).collect(),
        );
        match self.archive_urls.first().filter(|_| chosen.is_none()) {
            Some(url) => Err(Broken::new(
                "archive_urls",
                format!("{url:?}"),
                "needs archive, because a node with a retention has no other place for old epochs",
            )),
            None => Ok(chosen),
        }
    }

    /// Checks that this node may refer its clients to a faucet at `url`.
    pub(crate) fn check_faucet_url(&self, url: &EndpointUrl) -> Result<(), Broken> {
        let broken = |rule: &str| Broken::new("faucet_url", format!("{url:?}"), rule);
        if url.has_credentials() {
            return Err(broken("every client can read it, so it must have no user or password"));
        }
        if self.faucet_key.is_some() {
            return Err(broken("cannot be combined with faucet_key: this node is the faucet"));
        }
        Ok(())
    }

    fn check_faucet(&self) -> Result<(), Broken> {
        if let Some(url) = &self.faucet_url {
            self.check_faucet_url(url)?;
        }
        let limits = [
            ("faucet_amount", self.faucet_amount),
            ("faucet_client_daily", self.faucet_client_daily),
            ("faucet_daily", self.faucet_daily),
        ];
        let mut set =
            limits.into_iter().filter_map(|(key, amount)| Some((key, amount?))).peekable();
        while let Some((key, amount)) = set.next() {
            if self.faucet_key.is_none() {
                return Err(Broken::new(key, amount, "needs faucet_key"));
            }
            if let Some((next, max)) = set.peek().filter(|(_, max)| amount > *max) {
                return Err(Broken::new(
                    key,
                    amount,
                    format!("must not exceed {next}, which is {max}"),
                ));
            }
        }
        Ok(())
    }
}

/// Deserializes an optional positive amount. It also accepts text, which is how an environment
/// variable arrives.
fn amount<'de, D: Deserializer<'de>>(from: D) -> Result<Option<NonZeroU64>, D::Error> {
    let amount = match serde_json::Value::deserialize(from)? {
        serde_json::Value::Null => return Ok(None),
        serde_json::Value::String(text) => text.parse().ok(),
        other => other.as_u64().and_then(NonZeroU64::new),
    };
    amount.map(Some).ok_or_else(|| serde::de::Error::custom("must be a whole number, 1 or more"))
}

/// Checks the number of epochs to keep: 0 (all) or at least [`RETAINED_MIN`].
pub(crate) fn check_retained(epochs: u64) -> Result<(), Broken> {
    if epochs == 0 || epochs >= RETAINED_MIN {
        return Ok(());
    }
    // The minimum exists because a replica that was briefly offline needs the recent epochs to
    // catch up.
    Err(Broken::new(
        "retain_epochs",
        epochs,
        format!("must be at least {RETAINED_MIN}, or 0 to keep all"),
    ))
}

/// Parses a bootnode's address, `/ip4/…/tcp/…/p2p/…` or the same with IPv6 or a host name. Returns
/// `None` if the address is malformed or has port 0.
#[must_use]
pub fn bootnode(text: &str) -> Option<PeerAddr> {
    let entry: PeerAddr = text.parse().ok()?;
    is_place(&entry.addr.to_string()).then_some(entry)
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_base::config::Layered;

    #[test]
    fn addresses_are_checked_and_the_wallets_variable_is_no_setting() {
        let load = |name: &str, text: &str| {
            let variables =
                vec![(name.into(), text.into()), ("SMT_RPC".into(), "http://127.0.0.1:1".into())];
            Layered::<RunSettings>::load(None, variables, Vec::new())
                .map_err(|error| error.to_string())
        };
        let settings = load("SMT_RPC_ADDR", "127.0.0.1:0").unwrap();
        assert_eq!(settings.settings().rpc_addr, Some("127.0.0.1:0".parse().unwrap()));
        assert_eq!(settings.origin("rpc_addr"), "environment SMT_RPC_ADDR");
        assert!(load("SMT_LISTEN", "/ip4/0.0.0.0/tcp/9400").is_ok());
        assert!(load("SMT_ANNOUNCE", "/dns4/node.example.com/tcp/9400").is_ok());
        let two = "/ip4/10.0.0.1/tcp/1/p2p/12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5, \
                   /ip6/::1/tcp/2/p2p/12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5";
        assert_eq!(load("SMT_BOOTNODES", two).unwrap().settings().bootnodes.len(), 2);
        // With an address book, the port must be fixed.
        let with_book = |port| {
            let variables = [
                ("SMT_ADDRESS_BOOK", "n.toml".to_owned()),
                ("SMT_LISTEN", format!("/ip4/0.0.0.0/tcp/{port}")),
            ];
            let variables = variables.map(|(name, text)| (name.into(), text.into()));
            Layered::<RunSettings>::load(None, variables, Vec::new()).is_ok()
        };
        assert_eq!([0, 9400].map(with_book), [false, true]);
        assert!(load("SMT_LISTEN", "/ip4/0.0.0.0/tcp/0").is_ok());
        assert_eq!(load("SMT_WIRE_VERSION_MAX", "1").unwrap().settings().wire_version_max, 1);
        for (name, text, word) in [
            ("SMT_WIRE_VERSION_MAX", "0", "oldest wire version is 1"),
            ("SMT_WIRE_VERSION_MAX", "3", "newest is 2"),
            ("SMT_RPC_ADDR", "localhost", "rpc_addr"),
            ("SMT_ANNOUNCE", "/ip4/10.0.0.1/tcp/0", "1 to 65535"),
            ("SMT_ANNOUNCE", "/ip4/0.0.0.0/tcp/9400", "others can dial"),
            ("SMT_ANNOUNCE", "/ip4/10.0.0.1/tcp/9400,/ip6/ff02::1/tcp/9400", "others can dial"),
            ("SMT_BOOTNODES", "/ip4/10.0.0.1/tcp/9400", "/p2p/PEER"),
            ("SMT_ANNOUNCE", "node.example.com:9400", "/dns4/NAME/tcp/PORT"),
            ("SMT_LISTEN", "0.0.0.0:1", "/ip4/ADDRESS/tcp/PORT"),
            ("SMT_RETAIN_EPOCHS", "63", "at least 64"),
            ("SMT_BOOTNODE", "3", "Did you mean SMT_BOOTNODES?"),
            ("SMT_RPC_PING_MS", "0", "1 or more"),
        ] {
            let error = load(name, text).unwrap_err();
            assert!(error.contains(word), "{word:?} is not in: {error}");
        }
    }
}
