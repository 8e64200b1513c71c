//! Fills in the settings that the user has left out, and then runs the node as `smt-node run` does.

use super::endpoint::{self, Verified};
use super::progress::Progress;
use crate::run::addresses::RPC_DEFAULT;
use crate::run::supervise::run_observed;
use crate::run::{RunSettings, admission};
use anyhow::Context as _;
use smt_api::Client;
use smt_api::methods::GetGenesis;
use smt_api::schema::GenesisQuery;
use smt_base::config::Layered;
use smt_base::durable;
use smt_base::output::{chain, say};
use smt_client::EndpointUrl;
use smt_genesis::{GENESIS_FILE, LightKey};
use smt_replica::peers::records;
use smt_replica::start;
use smt_store::Store;
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::message::NodeId;
use smt_types::{Digest, NetworkKind, ShardAddress};
use smt_wallet::defaults::wallet_dir;
use smt_wallet::names::{self, NetworkName};
use std::hash::{BuildHasher as _, RandomState};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The default amount of history that a joined node keeps, in bytes.
const RETAIN_BYTES: u64 = 4 << 30;

/// The network to join, and how the wallet saves it.
#[derive(Debug)]
pub struct Join {
    /// Any endpoint of the network. It is not trusted.
    pub url: EndpointUrl,
    /// The hash that the genesis must have.
    pub genesis_hash: Digest,
    /// The network's name in the wallet, or `None` for the usual one of its kind.
    pub name: Option<NetworkName>,
    /// The wallet's directory, or `None` for the default one.
    pub wallet_dir: Option<PathBuf>,
}

impl Join {
    /// Obtains the genesis and the bootnodes, completes the settings, saves the network in the
    /// wallet, and runs the node until it is interrupted.
    ///
    /// # Errors
    /// The endpoint is unusable or belongs to another network, or `smt-node run` fails.
    pub fn run(self, layered: &Layered<RunSettings>) -> anyhow::Result<ExitCode> {
        let mut settings = layered.settings().clone();
        let state = match &settings.state {
            Some(state) => state.clone(),
            None => {
                let wallet = wallet_dir(None).ok().context("HOME is not set: use --state")?;
                wallet.with_file_name("nodes").join(format!("{:.16}", self.genesis_hash.to_hex()))
            }
        };
        let (client, kept_file) = (Client::new(self.url.clone()), state.join(GENESIS_FILE));
        let kept = kept_file.exists().then(|| self.read(&kept_file)).transpose()?;
        let is_kept = kept.is_some();
        let given = settings.genesis.as_deref().map(|file| self.read(file)).transpose()?;
        // With a local genesis file, one request is enough to compare the endpoint's hash. Without
        // a local file, download the whole file, which can take several requests.
        let reply = if is_kept || given.is_some() {
            client.call::<GetGenesis>(&GenesisQuery::default())
        } else {
            client.genesis()
        };
        let verified = endpoint::genesis(client.url(), reply, self.genesis_hash, kept, given)?;
        describe(&verified, &state)?;
        admission::check(&settings, &verified.genesis, &state)?;

        let shard = shard(&verified, &state)?;
        // Choose a shard to follow, unless a key file determines the node's shard.
        if settings.keys.is_none() && settings.next_keys.is_none() && settings.faucet_key.is_none()
        {
            settings.follow.get_or_insert_with(|| shard.to_string());
        }
        let shard =
            settings.follow.as_ref().and_then(|follow| follow.parse().ok()).unwrap_or(shard);
        // `records::FILE` has the replicas' addresses that an earlier run has learned.
        let knows_others = !settings.bootnodes.is_empty()
            || settings.address_book.is_some()
            || state.join(records::FILE).exists();
        match endpoint::bootnodes(&client, &verified, shard) {
            Ok(bootnodes) => settings.bootnodes.extend(bootnodes.iter().map(ToString::to_string)),
            Err(error) if knows_others => {
                say(&format!("warning: {error:#}. Trying the replicas that this node knows"))
            }
            Err(error) => return Err(error),
        }
        if !is_kept {
            let written = durable::make_own_dir(&state)
                .and_then(|()| durable::replace(&kept_file, &verified.file));
            written.with_context(|| format!("cannot write {}", kept_file.display()))?;
        }
        if ["retain_bytes", "retain_epochs"].iter().all(|key| layered.origin(key) == "default") {
            settings.retain_bytes = RETAIN_BYTES;
        }
        if verified.genesis.kind() == NetworkKind::Development && settings.faucet_url.is_none() {
            settings.faucet_url = endpoint::faucet_url(&client, &self.url)
                .filter(|url| settings.check_faucet_url(url).is_ok());
        }
        // Use a free port if the default one is busy. With an address book, leave the port unset,
        // because the book names it.
        if settings.rpc_addr.is_none()
            && settings.address_book.is_none()
            && TcpListener::bind(RPC_DEFAULT).is_err()
        {
            settings.rpc_addr = Some(SocketAddr::new(RPC_DEFAULT.ip(), 0));
        }
        (settings.genesis, settings.state) = (Some(kept_file), Some(state));

        // The network is saved in the wallet twice. Save it now, so that the wallet can use the
        // given endpoint at once. As soon as this node's own port is known, save it again with this
        // node as the first endpoint.
        let mut unsaved =
            self.save_in_wallet(&verified, None).inspect(|saved| say(saved)).map(|_| verified);
        let mut progress = Progress::new(&settings.bootnodes);
        run_observed(&settings, &mut |member| {
            if let Some(verified) = unsaved.take() {
                self.save_in_wallet(&verified, Some(member.rpc()));
            }
            progress.report(member);
        })
    }

    fn read(&self, file: &Path) -> anyhow::Result<Verified> {
        let bytes = durable::read(file, MAX_GENESIS_BYTES)
            .with_context(|| format!("cannot read {}", file.display()))?;
        Verified::new(bytes, self.genesis_hash).with_context(|| {
            format!(
                "{} is not this network's genesis (after a restart, use a new --state)",
                file.display()
            )
        })
    }

    /// Saves the network and its endpoints in the wallet. `own` is this node's endpoint, which is
    /// listed first if it is known. Returns a line for the user. A failure only prints a warning,
    /// because the node needs no wallet.
    fn save_in_wallet(&self, verified: &Verified, own: Option<SocketAddr>) -> Option<String> {
        let own = own.map(|mut addr| {
            if addr.ip().is_unspecified() {
                addr.set_ip(Ipv4Addr::LOCALHOST.into());
            }
            EndpointUrl::from(addr)
        });
        let saved = wallet_dir(self.wallet_dir.clone())
            .map_err(|failure| failure.message.clone())
            .and_then(|dir| {
                let saved =
                    names::save(&dir, self.name.as_ref(), verified.hash, &verified.file, &[])
                        .map_err(|error| chain(&error))?;
                let is_listed = names::add_joined(&dir, &saved.name, self.url.clone(), own.clone())
                    .map_err(|error| chain(&error))?;
                if !is_listed && own.is_some() {
                    say("warning: the wallet has no room for more endpoints of this network");
                }
                Ok(saved)
            });
        let saved = saved
            .inspect_err(|why| {
                say(&format!("warning: the network is not saved in the wallet: {why}"))
            })
            .ok()?;
        Some(match saved.is_default {
            true => format!("wallet   knows it as {}, its default network", saved.name),
            false => format!(
                "wallet   knows it as {0}: use --network {0}, or `smt-node network use {0}`",
                saved.name
            ),
        })
    }
}

fn describe(Verified { genesis, hash, .. }: &Verified, state: &Path) -> anyhow::Result<()> {
    let shards = ShardAddress::count(genesis.level);
    say(&format!("genesis  {hash}, verified\nnetwork  kind: {}, shards: {shards}", genesis.kind()));
    if let Some(key) = LightKey::of(genesis)? {
        say(&format!("proofs   {}", key.trust));
    }
    say(&format!("state    {}", state.display()));
    Ok(())
}

/// Returns the shard that the store in `state` follows. A new node gets a random shard, which
/// spreads followers over the committees.
fn shard(verified: &Verified, state: &Path) -> anyhow::Result<ShardAddress> {
    let (identity, random) = (Store::identity(state)?, RandomState::new());
    let is_followed = |shard| {
        identity == Some(hex::encode(start::identity(verified.hash, NodeId::follower(shard))))
    };
    let shards = ShardAddress::all(verified.genesis.level);
    Ok(shards
        .max_by_key(|shard| (is_followed(*shard), random.hash_one(shard.index())))
        .unwrap_or(ShardAddress::ROOT))
}
