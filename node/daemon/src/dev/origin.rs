//! Creates the genesis of a network for `smt-node dev`.
//!
//! Usually the genesis is derived only from the network's [`Shape`]. With `--from`, the network
//! instead starts as a copy of another network. That network's state is read from its
//! [exports](smt_restart).

use super::state::StateDir;
use crate::run::replica_files::read_genesis;
use anyhow::{Context as _, ensure};
use smt_base::durable;
use smt_genesis::GENESIS_FILE;
use smt_genesis::restart::{Remains, output_files};
use smt_genesis::shape::{CurrencyText, Shape};
use smt_restart::{Choices, LastCut, Start};
use smt_types::{Canonical as _, Genesis, Rules};
use std::path::PathBuf;

/// Computes the final state of the network whose exports are in `paths`. Returns `None` if
/// there are no paths.
pub fn last_cut(paths: &[PathBuf]) -> anyhow::Result<Option<LastCut>> {
    if paths.is_empty() {
        return Ok(None);
    }
    // `is_copy` accepts the exports even if final payments may be missing from them.
    let cut = Remains::read(paths)?.last_cut(&Choices { is_copy: true, ..Choices::default() })?;
    Ok(Some(cut))
}

/// Adapts `shape` for a copy of the network `original`. The copy has prices if the original has
/// them. It has as many shards as the original, unless the user has asked for a number in `shards`.
pub fn shape_of_copy(shape: Shape, shards: Option<u16>, original: &Genesis) -> Shape {
    Shape {
        shards: shards.unwrap_or(u16::try_from(original.committees.len()).unwrap_or(u16::MAX)),
        public_limits: original.limits.prices.is_some(),
        currency: shape.currency.or(original.currency.map(CurrencyText)),
        ..shape
    }
}

/// Returns the genesis of the network in `state`. For a new network, this first writes the genesis
/// file, and for a copy of `original` also the shards' start states.
pub fn prepare(state: &StateDir, original: Option<&LastCut>) -> anyhow::Result<Genesis> {
    let dir = state.genesis_dir();
    if dir.join(GENESIS_FILE).exists() {
        let kept = read_genesis(&dir.join(GENESIS_FILE))?;
        // The genesis of a copy names the original's last headers.
        let is_copy_of = |cut: &LastCut| {
            copy(state, cut).is_ok_and(|(genesis, _)| genesis.ancestors() == kept.ancestors())
        };
        let path = state.path().display();
        ensure!(
            original.is_none_or(is_copy_of),
            "{path} has a network that does not continue these exports. --fresh replaces it"
        );
        return Ok(kept);
    }
    let (mut genesis, mut files) = (newest(state), Vec::new());
    if let Some(cut) = original {
        let start;
        (genesis, start) = copy(state, cut)?;
        files = output_files(&genesis, &start, cut);
    }
    // Write the genesis last, because its presence marks the directory as complete.
    for (name, bytes) in files.into_iter().chain([(GENESIS_FILE.into(), genesis.to_bytes())]) {
        let path = dir.join(name);
        let written = path
            .parent()
            .map_or(Ok(()), durable::make_dir)
            .and_then(|()| durable::replace(&path, &bytes));
        written.with_context(|| format!("writing {}", path.display()))?;
    }
    Ok(genesis)
}

/// Returns the genesis with which the network in `state` continues `cut`, and its shards' start
/// states.
fn copy(state: &StateDir, cut: &LastCut) -> anyhow::Result<(Genesis, Start)> {
    Ok(cut.continue_in(Genesis { limits: cut.old_genesis().limits, ..newest(state) })?)
}

/// Returns the genesis of the shape in `state`, with the newest rules.
fn newest(state: &StateDir) -> Genesis {
    Genesis { rules: Rules::NEWEST, ..state.shape().genesis() }
}
