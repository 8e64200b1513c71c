//! Starts a swarm, and rebuilds it after a panic.
//!
//! The [`Driver`] and its queues survive a panic, so the caller's handles keep working with the
//! rebuilt swarm.

use std::{
    collections::{BTreeSet, HashMap},
    hash::RandomState,
    panic::AssertUnwindSafe,
    sync::Arc,
    time::Duration,
};

use futures::{FutureExt, StreamExt};
use libp2p::{Multiaddr, Swarm, core::transport::TransportError, swarm::SwarmEvent as Libp2pEvent};
use tokio::sync::{Notify, mpsc, watch};

use super::{Driver, Exit};
use crate::behaviour::{self, Behaviour};
use crate::config::{SpawnError, SwarmConfig};
use crate::event::SwarmEvent;
use crate::handle::{Shared, SwarmHandle, count};
use crate::inbox::{EventReceiver, Inbox};

const COMMANDS_MAX: usize = 1_024;
const LISTEN_TIMEOUT: Duration = Duration::from_secs(5);
/// The wait before rebuilding the swarm, so that a peer that can trigger a panic cannot keep a CPU
/// core busy.
const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Starts a swarm on the current tokio runtime, and waits until it is listening. Returns the handle
/// for sending and the receiver of incoming events.
///
/// # Errors
/// [`SpawnError`]; a port that is in use is [`SpawnError::PortInUse`].
pub async fn spawn(mut config: SwarmConfig) -> Result<(SwarmHandle, EventReceiver), SpawnError> {
    let panicked = Arc::new(Notify::new());
    let local = config.keypair.public().to_peer_id();
    let shared =
        Arc::new(Shared::new(local, config.topics.clone(), config.ask_only, config.limits.clone()));
    let (inbox, events) = Inbox::new(&config.limits, Arc::clone(&config.admission));
    let (swarm, listen) = build_and_listen(&config, &panicked, &shared, &inbox).await?;
    // A swarm that is built again must use the same port.
    config.listen = listen.clone();
    shared.listen.get_or_init(|| listen.clone());
    let (commands, command_queue) = mpsc::channel(COMMANDS_MAX);
    let (answers, answer_queue) = mpsc::unbounded_channel();
    // Nothing is sent on this channel. Dropping `alive` tells the handles that the task has exited.
    let (alive, done) = watch::channel(());
    inbox.offer(SwarmEvent::Listening(listen));
    let driver = Driver {
        config,
        shared: Arc::clone(&shared),
        commands: command_queue,
        answers: answer_queue,
        reply_to: answers.downgrade(),
        inbox,
        peer_states: HashMap::new(),
        pending: HashMap::new(),
        timers: BTreeSet::new(),
        draws: 0,
        random: RandomState::new(),
        refusal_reported_at: None,
        panicked,
    };
    tokio::spawn(async move {
        supervise(driver, swarm).await;
        drop(alive);
    });
    let handle = SwarmHandle { shared, commands, answers, done };
    Ok((handle, events))
}

/// Runs the swarm until it is stopped. After a panic, builds a new swarm on the same port, retrying
/// until it can listen, and redials all known peers.
async fn supervise(mut driver: Driver, mut swarm: Swarm<Behaviour>) {
    loop {
        let run = AssertUnwindSafe(driver.run(&mut swarm)).catch_unwind().await;
        drop(swarm);
        if let Ok(Exit::Stopped) = run {
            return;
        }
        count(&driver.shared.counters.restarts, 1);
        tracing::error!(peer = %driver.shared.local, "the swarm panicked and is built again");
        driver.reset();
        swarm = loop {
            tokio::select! {
                () = tokio::time::sleep(RESTART_DELAY) => {}
                () = driver.shared.stop.notified() => return,
                // The caller has dropped its event receiver.
                () = driver.inbox.closed() => return,
            }
            // Tasks of the old swarm may still panic. They must not stop the new swarm, so it gets
            // a fresh panic signal.
            driver.panicked = Arc::new(Notify::new());
            match build_and_listen(&driver.config, &driver.panicked, &driver.shared, &driver.inbox)
                .await
            {
                Ok((swarm, _)) => break swarm,
                Err(error) => {
                    tracing::error!(%error, "the swarm cannot listen; trying again");
                }
            }
        };
        driver.redial_address_book();
    }
}

async fn build_and_listen(
    config: &SwarmConfig,
    panicked: &Arc<Notify>,
    shared: &Arc<Shared>,
    inbox: &Inbox,
) -> Result<(Swarm<Behaviour>, Multiaddr), SpawnError> {
    // libp2p would silently share a port that another node uses, so check for that first.
    behaviour::check_port_free(&config.listen)?;
    let failed = |source| behaviour::listen_error(&config.listen, source);
    let mut swarm = behaviour::build(config, Arc::clone(panicked), shared, inbox)?;
    swarm.listen_on(config.listen.clone()).map_err(|error| match error {
        TransportError::Other(source) => failed(source),
        TransportError::MultiaddrNotSupported(addr) => SpawnError::Config {
            reason: format!("cannot listen on `{addr}`: give /ip4/…/tcp/… or /ip6/…/tcp/…"),
        },
    })?;
    let wait = async {
        loop {
            match swarm.select_next_some().await {
                Libp2pEvent::NewListenAddr { address, .. } => return Ok(address),
                Libp2pEvent::ListenerClosed { reason: Err(source), .. } => {
                    return Err(failed(source));
                }
                _ => {}
            }
        }
    };
    let timed_out = |_| failed(std::io::ErrorKind::TimedOut.into());
    let address = tokio::time::timeout(LISTEN_TIMEOUT, wait).await.map_err(timed_out)??;
    Ok((swarm, address))
}
