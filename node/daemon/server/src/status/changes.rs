//! Logs what an operator needs to know: each change of readiness, peers, signing seats and
//! sequencer, and a progress line every minute.
//!
//! A separate task polls the node's state twice a second, and logs the differences. So the log
//! agrees with the `status` command, and a peer that keeps connecting and disconnecting cannot
//! flood it.

use super::Status;
use crate::signing;
use smt_api::schema::Readiness;
use smt_api::stage::Stage;
use smt_types::message::NodeId;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

const INTERVAL: Duration = Duration::from_millis(500);

const PROGRESS_INTERVAL: Duration = Duration::from_secs(60);

struct Logged {
    readiness: Option<Readiness>,
    peers: BTreeSet<NodeId>,
    silent_seats: BTreeSet<NodeId>,
    sequencer: Option<u8>,
    progress_at: Instant,
    payments: u64,
}

pub(crate) async fn log(status: Arc<Status>) {
    let (peers, silent_seats) = Default::default();
    let mut logged = Logged {
        readiness: None,
        peers,
        silent_seats,
        sequencer: None,
        progress_at: Instant::now(),
        payments: 0,
    };
    loop {
        sleep(INTERVAL).await;
        logged.log_peers(&status);
        logged.log_seats(&status);
        logged.log_readiness(&status);
        if logged.progress_at.elapsed() >= PROGRESS_INTERVAL {
            logged.log_progress(&status);
        }
    }
}

impl Logged {
    /// Logs new and lost connections to the replicas that this node stays connected to. Temporary
    /// connections, which are made only for a query, are ignored.
    fn log_peers(&mut self, status: &Status) {
        let (view, node) = (&status.node.view, status.node.id());
        let partners = view.network.partners(node);
        let connected = status
            .node
            .handle
            .swarm()
            .connected()
            .into_iter()
            .filter_map(|peer| view.peer_book.node(&peer));
        let peers: BTreeSet<NodeId> =
            connected.filter(|peer| peer.shard == node.shard || partners.contains(peer)).collect();
        peers
            .difference(&self.peers)
            .for_each(|peer| info!(%node, %peer, "connected to a replica"));
        self.peers
            .difference(&peers)
            .for_each(|peer| info!(%node, %peer, "lost the connection to a replica"));
        self.peers = peers;
    }

    fn log_seats(&mut self, status: &Status) {
        let (node, inputs) = (status.node.id(), status.health_inputs());
        // Report no silent seats while this node or the committee is new, because the seats have
        // not had time to sign yet. A member that has just fetched a state is new too.
        let silence_max_us = signing::silence_max_us(&status.node);
        let is_new = inputs.pulse.uptime_us <= silence_max_us
            || inputs.signing() == 0 && (inputs.behind.is_none() || !inputs.follows);
        for signing::Signing { seat, signs, .. } in inputs.seats.into_iter().filter(|_| !is_new) {
            if signs && self.silent_seats.remove(&seat) {
                info!(%node, %seat, "a seat signs again");
            } else if !signs && self.silent_seats.insert(seat) {
                warn!(%node, %seat, "a seat does not sign");
            }
        }
        if self.sequencer.replace(inputs.status.sequencer) != Some(inputs.status.sequencer) {
            info!(
                %node,
                sequencer = %format_args!("{}/{}", node.shard, inputs.status.sequencer),
                "a seat is now the sequencer"
            );
        }
    }

    fn log_readiness(&mut self, status: &Status) {
        let (node, health) = (status.node.id(), status.health_inputs().health());
        let (state, reasons) = (health.readiness.word(), health.reasons.join("; "));
        match self.readiness.replace(health.readiness) {
            Some(before) if before == health.readiness => {}
            _ if health.readiness == Readiness::Ready => info!(%node, "the node is ready"),
            Some(Readiness::Ready) => warn!(%node, state, reasons, "the node is no longer ready"),
            _ => info!(%node, state, reasons, "the node is not ready"),
        }
    }

    fn log_progress(&mut self, status: &Status) {
        let (node, inputs) = (status.node.id(), status.health_inputs());
        let total = inputs.pulse.reached(Stage::Final);
        let payments = total.saturating_sub(std::mem::replace(&mut self.payments, total));
        let (state, epoch, peers) =
            (inputs.health().readiness.word(), inputs.status.epoch, self.peers.len());
        info!(
            %node,
            state,
            epoch,
            payments,
            peers,
            signing = (!inputs.follows).then(|| inputs.signing()),
            "progress of the last minute"
        );
        self.progress_at = Instant::now();
    }
}
