//! Verifies that a snapshot header from an archive file was signed by the right committee.
//!
//! Archive files may come from anybody, so a reader starts by trusting only the shard's genesis
//! committee. Each file carries the hand-overs that lead from that committee to the one that has
//! signed the file's last header.

use crate::error::Flaw;
use smt_base::lock;
use smt_consensus::Network;
use smt_types::genesis::LastHeader;
use smt_types::header::HeaderSignature;
use smt_types::{
    Amount, CachedChecker, Checker, Committee, Epoch, HandOver, ShardAddress, SnapshotHeader,
    Succession,
};
use std::sync::{Arc, Mutex};

/// The root of trust for one shard.
pub struct Trust {
    /// The shard's header of epoch 0.
    pub genesis: SnapshotHeader,
    /// The fee of a payment, which the genesis fixes.
    pub fee: Amount,
    /// The shard's [`LastHeader`], if its network has been restarted.
    pub last: Option<LastHeader>,
    first: Arc<Committee>,
    /// The longest [`Succession`] of committees seen so far.
    known: Mutex<Succession>,
    /// The succession of the last verified header. Most files have the same hand-overs as the
    /// previous file, so this cache avoids verifying them again.
    cached: Mutex<Succession>,
    pub(crate) checker: Box<dyn Checker>,
}

impl Trust {
    /// Creates a root of trust that knows only the genesis of `shard`. Returns `None` if the
    /// network has no such shard.
    #[must_use]
    pub fn new(network: &Network, shard: ShardAddress) -> Option<Trust> {
        let first = network.committee(shard)?.clone();
        let genesis = network.genesis_headers.get(usize::try_from(shard.index()).ok()?)?.clone();
        let [known, cached] = [(); 2].map(|()| Mutex::new(Succession::new(first.clone())));
        Some(Trust {
            genesis,
            fee: network.limits.fee(),
            first,
            known,
            cached,
            last: None,
            checker: Box::new(CachedChecker::default()),
        })
    }

    /// Replaces the signature checker, for example with the simulator's.
    #[must_use]
    pub fn with_checker(self, checker: impl Checker + 'static) -> Trust {
        Trust { checker: Box::new(checker), ..self }
    }

    /// Returns the shard whose headers are verified.
    #[must_use]
    pub fn shard(&self) -> ShardAddress {
        self.genesis.shard
    }

    /// Replaces the known succession with the verified `succession`, if `succession` extends the
    /// known chain by at least one committee.
    pub fn learn(&self, succession: &Succession) {
        let mut known = lock(&self.known);
        if succession.committees().rev().skip(1).any(|committee| committee == known.newest()) {
            known.clone_from(succession);
        }
    }

    /// Returns whether the committee of this header is known to have closed, by a hand-over or a
    /// restart. A closed committee's keys may have leaked, so its signatures prove less than a
    /// chain of headers that leads to a later committee.
    #[must_use]
    pub fn has_closed(&self, header: &SnapshotHeader) -> bool {
        self.last.is_some() || lock(&self.known).hand_over_after(header.epoch).is_some()
    }

    /// Checks that no restart has abandoned `header`: it must be the shard's last header, or have
    /// an earlier epoch.
    ///
    /// # Errors
    /// [`Flaw::Lost`].
    pub fn check_kept(&self, header: &SnapshotHeader) -> Result<(), Flaw> {
        let is_kept =
            |last: LastHeader| header.epoch < last.epoch || header.digest() == last.digest;
        if self.last.is_none_or(is_kept) { Ok(()) } else { Err(Flaw::Lost(header.epoch.0)) }
    }

    /// Verifies that `header` is signed by a quorum of the committee that served in its epoch.
    /// `hand_overs` must lead from the genesis to that committee. The shard's last header needs
    /// neither signatures nor hand-overs.
    ///
    /// # Errors
    /// [`Flaw`] naming the first fault.
    pub fn check(
        &self,
        header: &SnapshotHeader,
        signatures: &[HeaderSignature],
        hand_overs: &[HandOver],
    ) -> Result<(), Flaw> {
        match self.last {
            Some(last) if last.digest == header.digest() => return Ok(()),
            None if header.is_end() && signatures.is_empty() => return Err(Flaw::Restarted),
            _ => {}
        }
        let mut last = lock(&self.cached);
        if !last.hand_overs().eq(hand_overs) {
            *last = Succession::verify(self.first.clone(), hand_overs, &*self.checker)
                .map_err(Flaw::HandOver)?;
            self.learn(&last);
        }
        header
            .check_quorum(signatures, last.newest(), &*self.checker)
            .map_err(Flaw::Certificate)?;
        let Epoch(epoch) = header.epoch;
        // A forger with a closed committee's keys could leave out the later hand-overs. So also
        // check the signing committee against the longest known succession.
        if lock(&self.known).at(header.epoch) == last.newest() {
            Ok(())
        } else {
            Err(Flaw::OtherCommittee(epoch))
        }
    }
}
