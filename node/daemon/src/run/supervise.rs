//! Supervises the running [`Member`], and restarts it when its role changes.

use super::settings::RunSettings;
use super::start::start;
use crate::prove::child;
use anyhow::bail;
use smt_base::clock;
use smt_base::process::{self, Interrupts};
use smt_server::member::Member;
use smt_types::Genesis;
use std::net::SocketAddr;
use std::process::ExitCode;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// The interval at which to check that the replica is still running, whether its role has changed,
/// and whether the system clock was set back.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A callback that looks at the running node.
pub type Observer<'a> = &'a mut dyn FnMut(&Member);

/// Runs a node until it is interrupted, and calls `observe` several times a second meanwhile.
pub fn run_observed(settings: &RunSettings, observe: Observer<'_>) -> anyhow::Result<ExitCode> {
    // The async runtime gets half of the cores, because the replica has other threads too.
    let ended =
        process::block_on(Some(process::half_of_cores()), serve(settings, Instant::now(), observe));
    // Shut down the JSON-RPC runtime, so that no subscription still reads the store while the
    // process exits.
    smt_server::http::end();
    ended
}

/// Starts the node and supervises it.
async fn serve(
    settings: &RunSettings,
    started: Instant,
    observe: Observer<'_>,
) -> anyhow::Result<ExitCode> {
    process::raise_open_files();
    let mut interrupts = Interrupts::of_service()?;
    let (mut settings, mut started, mut prover) = (settings.clone(), started, None);
    loop {
        let (member, discovery, genesis) = tokio::select! {
            running = start(&settings, started, None) => running?,
            // It is safe to abandon the start, because nothing has been signed yet.
            // 130 is the shell's exit code for a process that Ctrl-C has ended.
            () = interrupts.next() => return Ok(ExitCode::from(130)),
        };
        prover = prover.or_else(|| start_prover(&settings, &genesis, member.rpc()));
        let end = watch(&member, discovery, &mut interrupts, observe).await;
        if let End::NewRole | End::ClockSetBack = end {
            // Restart at the same RPC address, even if the system chose the port, so that clients
            // keep their endpoint.
            (settings.rpc_addr, started) = (Some(member.rpc()), Instant::now());
            member.stop().await;
            if let End::ClockSetBack = end {
                // Now that no replica runs, the node's clock may follow the system clock back.
                clock::set_back();
            }
            continue;
        }
        if let Some(prover) = prover {
            prover.abort();
        }
        // Shut down within a time limit. A second signal aborts the process at once.
        process::end(member.stop(), &mut interrupts).await;
        return match end {
            End::Failed(why) => bail!("{why}"),
            End::Interrupted | End::NewRole | End::ClockSetBack => Ok(ExitCode::SUCCESS),
        };
    }
}

fn start_prover(
    settings: &RunSettings,
    genesis: &Genesis,
    rpc: SocketAddr,
) -> Option<JoinHandle<()>> {
    let circuits = settings.circuits.as_deref()?;
    match child::provable(genesis, Some(circuits)) {
        Ok(_) => Some(child::spawn(Some(circuits.to_owned()), format!("http://{rpc}"))),
        Err(why) => {
            tracing::warn!("this node makes no proofs: {why}");
            None
        }
    }
}

/// Why a member has to stop.
enum End {
    Interrupted,
    Failed(String),
    /// The node has gained or lost its seat. It must restart, because followers and replicas
    /// connect in different ways.
    NewRole,
    /// The system clock was set back. The node must restart, because a running replica's time
    /// cannot go back.
    ClockSetBack,
}

/// Waits until the member has to stop, and then aborts its discovery task.
async fn watch(
    member: &Member,
    discovery: JoinHandle<Option<String>>,
    interrupts: &mut Interrupts,
    observe: Observer<'_>,
) -> End {
    let mut discovery = Some(discovery);
    let mut poll = tokio::time::interval(POLL_INTERVAL);
    let end = loop {
        tokio::select! {
            () = interrupts.next() => break End::Interrupted,
            why = discovery_failure(&mut discovery) => break End::Failed(why),
            _ = poll.tick() => {
                let status = member.replica().status();
                if let Some(reason) = status.stopped {
                    break End::Failed(format!(
                        "replica {} has stopped: {reason}",
                        member.replica().node()
                    ));
                }
                if status.has_new_role {
                    break End::NewRole;
                }
                // The node's clock never goes back, so it is ahead if the system clock was set
                // back.
                if clock::is_far_ahead() {
                    break End::ClockSetBack;
                }
                observe(member);
            }
        }
    };
    if let Some(discovery) = &discovery {
        discovery.abort();
    }
    end
}

/// Resolves to the reason if the discovery task fails permanently, and never resolves otherwise.
/// This is cancel-safe.
async fn discovery_failure(discovery: &mut Option<JoinHandle<Option<String>>>) -> String {
    if let Some(search) = discovery {
        let end = search.await;
        *discovery = None;
        match end {
            Ok(Some(why)) => return why,
            Ok(None) => {}
            // Keep running after a panic in discovery. Existing connections still work, but
            // replicas that move are no longer found.
            Err(error) => {
                tracing::error!(
                    %error,
                    "the search for other replicas has failed; restart the node"
                )
            }
        }
    }
    std::future::pending().await
}
