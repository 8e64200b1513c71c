//! Explains to a node without a seat how it gets into a closed network.

use super::settings::RunSettings;
use anyhow::ensure;
use smt_gossip::PeerId;
use smt_replica::peers::Identity;
use smt_types::Genesis;
use std::path::Path;

/// Refuses a follower that no replica can have admitted, and a list of peers that would keep nobody
/// out.
pub(crate) fn check(settings: &RunSettings, genesis: &Genesis, state: &Path) -> anyhow::Result<()> {
    if !genesis.is_closed() {
        ensure!(
            settings.admit.is_empty(),
            "admit is set, but this network is open: anybody can follow it"
        );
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

/// A replica gives no reason when it refuses a peer.
pub(super) fn reminder(peer: PeerId) -> String {
    format!(
        "smt-node: this network is closed, so only replicas that run with --admit {peer} serve \
         this node"
    )
}
