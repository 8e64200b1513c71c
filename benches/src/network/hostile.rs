//! A hostile peer beside a network: `smt-bench flood`, in a process of its own, which `tps --flood`
//! starts and stops.
//!
//! It connects as anybody with the genesis file can, without a committee's keys, and tries on every
//! replica all that `smt_hostile::ATTACKS` has for sockets and the multiplexer. What members may do
//! beyond that is tried against a swarm alone (`gossip/tests/hostile.rs`).

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Args;
use smt_genesis::{AddressBook, network_of};
use smt_gossip::{PeerAddr, keypair_from_seed};
use smt_harness::Process;
use smt_hostile::{ATTACKS, Attack, Ground, Hostile, Material, Tally};
use smt_replica::peers::{Authenticator, tag};

use super::target;
use crate::interrupt::interrupted;

/// How long one attack on one replica goes on.
const TURN: Duration = Duration::from_millis(300);

/// Floods every replica of a network, until it is stopped; then prints what it has sent and how the
/// replicas reacted.
#[derive(Clone, Debug, Args)]
pub struct Options {
    /// Directory with the network's `genesis.bin` and `network.toml`, as `smt-node genesis` makes
    /// it.
    #[arg(value_name = "DIR")]
    network: PathBuf,
    /// Frames a second, all replicas together; large ones count for several.
    #[arg(long, value_name = "N", default_value_t = 5_000.0)]
    rate: f64,
}

/// Runs until SIGTERM or Ctrl-C.
///
/// # Errors
/// Files that are no network's.
pub fn run(options: &Options) -> Result<Tally> {
    ensure!(options.rate.is_finite() && options.rate > 0.0, "--rate is above 0");
    let genesis = target::read(&options.network.join("genesis.bin"))?;
    let book = AddressBook::read(&options.network.join("network.toml"))?;
    let (network, hash) = network_of(&genesis)?;
    let hostile = Hostile {
        keypair: keypair_from_seed(&mut [66; 32]).context("making an identity")?,
        network: tag(genesis.network, hash),
        admission: Arc::new(Authenticator::stranger(hash, network)),
        material: Material::default(),
    };
    let victims: Vec<PeerAddr> = book.places.values().map(|place| place.peer_addr()).collect();
    let attacks: Vec<&'static Attack> =
        ATTACKS.iter().filter(|attack| attack.ground <= Ground::Yamux).collect();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("starting the runtime")?;
    runtime.block_on(until_told(&hostile, &victims, &attacks, options.rate))
}

async fn until_told(
    hostile: &Hostile,
    victims: &[PeerAddr],
    attacks: &[&'static Attack],
    rate: f64,
) -> Result<Tally> {
    let stop = AtomicBool::new(false);
    let told = async {
        let told = interrupted().await;
        stop.store(true, Ordering::Relaxed);
        told
    };
    let (told, tallies) = tokio::join!(told, hostile.flood(victims, attacks, rate, TURN, &stop));
    told?;
    Ok(tallies.into_values().sum())
}

/// The process.
#[derive(Debug)]
pub struct HostilePeer(Process);

impl HostilePeer {
    /// Starts it against the network in `dir`.
    ///
    /// # Errors
    /// A program that cannot be started.
    pub fn start(dir: &Path, rate: f64) -> Result<HostilePeer> {
        let mut command =
            Command::new(std::env::current_exe().context("looking for this program")?);
        command.arg("flood").arg(dir.join("net")).args(["--rate", &rate.to_string()]);
        Ok(HostilePeer(Process::spawn(
            "the hostile peer",
            command,
            Some(&dir.join("log/hostile.log")),
        )?))
    }

    /// Stops it.
    ///
    /// # Errors
    /// It ended by itself.
    pub fn stop(mut self) -> Result<Tally> {
        self.0.check_running()?;
        let said = self.0.stop().pop().context("the hostile peer said nothing at its end")?;
        serde_json::from_str(&said).context("what the hostile peer said at its end")
    }
}
