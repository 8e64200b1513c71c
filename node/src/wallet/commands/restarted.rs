//! Decides for `smt-node receipt verify` whether a receipt from before a network's restart is still
//! valid.
//!
//! A *restart* continues a stopped network under a new genesis. The new genesis lists the earlier
//! networks, its *ancestors*. An old receipt still verifies against its own network's genesis, but
//! that is not enough, because the restart may have lost the last payments and operations.
//!
//! The new genesis records the last header of each old shard, and everything up to that header was
//! kept. A receipt from a later epoch is valid only if the *restart's report*, the file
//! `restart.json`, lists its payment or operation. The report is also needed if the shard had
//! forked, because the receipt may then belong to the abandoned branch.
//!
//! The type `Report` in this file is the command's output, not the restart's report.

use crate::wallet::cli::VerifyReceipt;
use crate::wallet::input::read_input;
use smt_base::output::{Exit, Failure, Report};
use smt_client::Network;
use smt_types::genesis::{LastHeader, MAX_GENESIS_BYTES};
use smt_types::proof::HistoryReceipt;
use smt_types::{Canonical as _, Digest, Receipt};
use smt_wallet::network::read_genesis;

/// The maximum size of a restart's report, in bytes.
const REPORT_BYTES_MAX: usize = 1 << 32;

/// The earlier network that issued a receipt, and what the genesis of its successor records about
/// the restart.
pub(super) struct Origin {
    pub(super) network: Network,
    /// The last header of the receipt's shard before the restart.
    last: LastHeader,
    /// The hash of the restart's report.
    report: Digest,
}

/// Finds the ancestor of `newest` that issued a receipt. Returns `None` if the receipt does not
/// belong to an ancestor.
pub(super) fn origin_of(
    receipt: &[u8],
    newest: &Network,
    flags: &VerifyReceipt,
) -> Result<Option<Origin>, Failure> {
    let named = match HistoryReceipt::is_one(receipt) {
        true => HistoryReceipt::from_bytes(receipt, receipt.len())
            .map(|read| (read.header.network, read.header.shard)),
        false => Receipt::from_bytes(receipt, receipt.len())
            .map(|read| (read.header.network, read.header.shard)),
    };
    let Ok((number, shard)) = named else { return Ok(None) };
    let ancestors = newest.genesis().ancestors();
    let Some(at) = ancestors.iter().position(|old| old.network == number) else { return Ok(None) };
    // Ancestors are listed newest first, so a network's successor is at the preceding index. The
    // successor of ancestor 0 is `newest`, which `load` returns for an index out of range.
    let load = |index: usize| {
        ancestors
            .get(index)
            .map_or(Ok(newest.clone()), |old| load_ancestor(old.genesis_hash, flags))
    };
    let (network, successor) = (load(at)?, load(at.checked_sub(1).unwrap_or(usize::MAX))?);
    let Some(old) = &successor.genesis().predecessor else { return Ok(None) };
    let last = usize::try_from(shard.index()).ok().and_then(|index| old.last_headers.get(index));
    Ok(last.map(|last| Origin { network, last: *last, report: old.report }))
}

/// Loads the network with this genesis hash from a file given with `--old-genesis`, or else from
/// the wallet.
fn load_ancestor(hash: Digest, flags: &VerifyReceipt) -> Result<Network, Failure> {
    for path in &flags.old_genesis {
        let (genesis, found) = read_genesis(&read_input(path, MAX_GENESIS_BYTES)?, None)?;
        if found == hash {
            return Ok(Network::trusted(genesis, hash));
        }
    }
    let known = flags
        .choice
        .dir()
        .ok()
        .and_then(|dir| smt_wallet::network::Network::by_hash(&dir, hash).ok());
    let text = format!(
        "the receipt is from before a restart, so it needs the earlier genesis {hash}: give \
         --old-genesis FILE"
    );
    known
        .map(|known| Network::clone(&known))
        .ok_or_else(|| Failure::text(Exit::Usage, "no_genesis", text))
}

impl Origin {
    /// Checks that the restart has kept the payment or operation of a verified receipt, and fails
    /// if it has not. `verified` is the command's output about the receipt, which is returned with
    /// a line about the restart added.
    pub(super) fn check_kept(
        &self,
        mut verified: Report,
        flags: &VerifyReceipt,
    ) -> Result<Report, Failure> {
        let field = |name: &str| {
            verified.json.get(name).and_then(|value| value.as_str()).unwrap_or_default().to_owned()
        };
        let (id, epoch) = (field("id"), field("epoch").parse().unwrap_or(u64::MAX));
        let LastHeader { epoch: last, is_forked, .. } = self.last;
        let why = if epoch <= last.0 && !is_forked {
            format!("its shard was continued from epoch {last}")
        } else if self.is_listed(&id, flags)? {
            "the restart's report lists it".to_owned()
        } else {
            let (kind, fate) = match is_forked {
                true => (
                    "forked_before_restart",
                    "its shard had forked. Only the archive of the side that went on shows \
                     whether it counts",
                ),
                false => ("lost_in_restart", "the restart has lost it"),
            };
            let text = format!(
                "the receipt is genuine, but the restart's report does not confirm {id}: {fate}"
            );
            return Err(Failure::text(Exit::Failed, kind, text));
        };
        verified.human += &format!(
            "\nthat network has been restarted since, and this still counts, because {why}"
        );
        verified
            .json
            .as_object_mut()
            .map(|fields| fields.insert("before_restart".to_owned(), true.into()));
        Ok(verified)
    }

    /// Returns whether the restart's report lists `id` as a payment that was made or an operation
    /// that has run. Reads the report from `--report`, and fails if it is missing or does not have
    /// the hash in the successor's genesis.
    fn is_listed(&self, id: &String, flags: &VerifyReceipt) -> Result<bool, Failure> {
        let refused = |text: &str| Failure::text(Exit::Usage, "no_report", text);
        let needed = "the receipt is genuine, but only the restart's report shows whether it \
                      still counts: give --report restart.json";
        let bytes =
            read_input(flags.report.as_ref().ok_or_else(|| refused(needed))?, REPORT_BYTES_MAX)?;
        let has_expected_hash = smt_restart::Report::digest(&bytes) == self.report;
        let report = serde_json::from_slice::<smt_restart::Report>(&bytes)
            .ok()
            .filter(|_| has_expected_hash);
        let report = report.ok_or_else(|| {
            refused(
                "--report is not the report that the genesis after this receipt's network names",
            )
        })?;
        // `settled` lists recent payments that the last headers already included. The other two
        // lists have what the restart itself has completed.
        Ok(report.settled.contains(id)
            || report.operations.contains(id)
            || report.payments.iter().any(|made| made.id == *id))
    }
}
