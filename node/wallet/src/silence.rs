//! Warns the user before a payment to a shard that appears to be down.
//!
//! The payer's shard alone makes a payment final, so the payment would succeed, but the payee would
//! not receive the money while its shard is down. The wallet detects this from how long the payee's
//! shard has signed no snapshot header.

use crate::network::Network;
use crate::remote::Remote;
use smt_api::methods::{CUT_AGE_EPOCHS, CUT_AGE_SECONDS, GetGlobalCut, MethodDef as _};
use smt_api::schema::{GlobalCut, GlobalCutQuery};
use smt_base::output::{duration, say};
use smt_client::blocking::block_on;
use smt_types::{Address, ShardAddress};
use std::time::Duration;

/// The timeout of each query. It is short, because this check must not stall a payment or make it
/// fail.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Prints a warning if the payee is in another shard than the payer, and that shard has been silent
/// for too long.
///
/// A node considers its newest cut too old after `CUT_AGE_EPOCHS` epochs or `CUT_AGE_SECONDS`,
/// whichever is longer. The threshold for the warning is twice that time.
pub fn warn(network: &Network, remote: &Remote, payer: &Address, payee: &Address) {
    let genesis = network.genesis();
    let shard = payee.shard(genesis.level);
    if shard == payer.shard(genesis.level) {
        return;
    }
    let epochs = Duration::from_millis(CUT_AGE_EPOCHS.saturating_mul(genesis.epoch_ms.into()));
    let threshold = epochs.max(Duration::from_secs(CUT_AGE_SECONDS)).saturating_mul(2);
    if let Some(silence) =
        silence_of(remote, shard, genesis.epoch_ms.into()).filter(|silence| *silence > threshold)
    {
        say(&format!(
            "warning: the payee's shard {shard} has signed nothing for {}. The money will stay in \
             flight until that shard is back or the network is restarted",
            duration(silence)
        ));
    }
}

/// Estimates how long `shard` has been silent, or returns `None` if the endpoint cannot tell.
///
/// Queries the summary of each triangle that contains the shard, from the top triangle down. The
/// descent stops at a triangle in which every shard is up to date, so usually one query is enough.
fn silence_of(remote: &Remote, shard: ShardAddress, epoch_ms: u64) -> Option<Duration> {
    let connection = remote.connection().ok()?.with_timeout(TIMEOUT);
    let mut silence = None;
    for level in 0..shard.level() {
        let (triangle, inner) =
            (shard.prefix(level)?, shard.prefix(level.saturating_add(1))?.to_string());
        let query =
            serde_json::to_value(GlobalCutQuery { round: None, triangle: Some(triangle.into()) })
                .ok()?;
        let reply = block_on(connection.call(GetGlobalCut::NAME, &query)).ok();
        let Some(cut) = reply.and_then(|reply| serde_json::from_value::<GlobalCut>(reply).ok())
        else {
            break;
        };
        // A summary has three parts, each a shard or a smaller triangle, and the time of a part is
        // that of the newest header in it. So `shard` has signed nothing since the time of the part
        // that contains it.
        let part = cut.parts.iter().find(|part| part.triangle.0 == inner)?;
        // A genesis header has no time. For a part that is still at genesis, use the network's age,
        // estimated from the epochs of the other parts.
        let age_us = cut
            .parts
            .iter()
            .map(|other| other.epoch.0)
            .max()?
            .saturating_mul(epoch_ms)
            .saturating_mul(1_000);
        let silence_us =
            if part.time_us.0 == 0 { age_us } else { cut.end_us.0.saturating_sub(part.time_us.0) };
        silence = silence.max(Some(Duration::from_micros(silence_us)));
        // `open` counts the shards and triangles that may have newer headers for this round than
        // the summary has. That includes the silent ones.
        if cut.open == 0 {
            break;
        }
    }
    silence
}
