//! Checks the settings for admission to a closed network, before `smt-node run` or `smt-node join`
//! starts a node.
//!
//! Anybody can run a follower of an open network. On a closed network, a replica serves a node that
//! has no seat only if the replica was started with `--admit` and that node's peer id. On both
//! kinds of network, strangers cannot displace an admitted node's connection.
//!
//! Operators admit peers by a setting instead of a certificate or a vote, because one organisation
//! runs all nodes of a closed network.

use super::settings::RunSettings;
use anyhow::ensure;
use smt_gossip::PeerId;
use smt_replica::peers::Identity;
use smt_types::Genesis;
use std::path::Path;

/// Rejects settings that cannot work. On a closed network, a follower needs a libp2p identity saved
/// in `state`. Without one, it would get a new peer id at each start, which no replica can have
/// admitted.
pub(crate) fn check(settings: &RunSettings, genesis: &Genesis, state: &Path) -> anyhow::Result<()> {
    if !genesis.is_closed() {
        return Ok(());
    }
    ensure!(
        settings.keys.is_some() || Identity::read(state)?.is_some(),
        "this network is closed, so only its operators can run a follower. To use it, `smt-node \
         network add` is enough. If you are an operator, create a peer id with `smt-node init \
         --state {}`, and start the replicas with --admit PEER",
        state.display()
    );
    Ok(())
}

/// Returns the reminder that a follower of a closed network prints at its start. It is needed
/// because a replica gives no reason when it refuses a peer.
pub(crate) fn reminder(peer: PeerId) -> String {
    format!(
        "smt-node: this network is closed, so only replicas that run with --admit {peer} serve \
         this node"
    )
}
