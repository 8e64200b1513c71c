//! Warns before money goes into a shard that has long been silent. The payment would be final, but
//! its payee would not get it.

use smt_api::methods::{CUT_AGE_EPOCHS, CUT_AGE_SECONDS, GetGlobalCut, MethodDef as _};
use smt_api::schema::{GlobalCut, GlobalCutQuery};
use smt_base::output::{duration, say};
use smt_client::blocking::block_on;
use smt_types::{Address, ShardAddress};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use std::time::Duration;

/// The longest wait for one answer. A payment must not fail or stall because this check does.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Prints a warning if the payee's shard has signed nothing for twice as long as its own nodes
/// would tolerate.
pub(super) fn warn(network: &Network, remote: &Remote, payer: &Address, payee: &Address) {
    let genesis = network.genesis();
    let shard = payee.shard(genesis.level);
    if shard == payer.shard(genesis.level) {
        return;
    }
    let epochs = Duration::from_millis(CUT_AGE_EPOCHS.saturating_mul(genesis.epoch_ms.into()));
    let long = epochs.max(Duration::from_secs(CUT_AGE_SECONDS)).saturating_mul(2);
    if let Some(silence) =
        silence_of(remote, shard, genesis.epoch_ms.into()).filter(|silence| *silence > long)
    {
        say(&format!(
            "warning: the payee's shard {shard} has signed nothing for {}. The money will stay in \
             flight until that shard is back or the network is restarted",
            duration(silence)
        ));
    }
}

/// Walks down the global cut towards a shard, as long as some part is silent. Usually that takes
/// one query.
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
        // A triangle's time is that of its newest shard, so the shard has been silent at least
        // since then.
        let part = cut.parts.iter().find(|part| part.triangle.0 == inner)?;
        // A genesis header has no time, so then the other parts show how long the network has run.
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
        if cut.open == 0 {
            break;
        }
    }
    silence
}
