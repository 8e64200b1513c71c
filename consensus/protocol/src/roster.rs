//! The known committees of all shards (protocol.md 10.3). They start from genesis, and each later
//! one is proven by a [`HandOver`].

use crate::config::Network;
use crate::ports::Reader;
use crate::stored;
use crate::verify::verified::Refused;
use smt_types::message::Ask;
use smt_types::{
    Bounded, Checker, Committee, Epoch, HandOver, ShardAddress, SnapshotHeader, Succession,
};
use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

type Shards = BTreeMap<ShardAddress, Arc<Succession>>;

/// The *roster*: the committees whose signatures count. Clones share their state, and a committee
/// is never removed once it is known.
///
/// The node or simulator uses the roster to verify incoming messages. The replica's state machine
/// does not use it, and reads its committee from the store instead.
#[derive(Clone, Debug)]
pub struct Roster(Arc<RwLock<Shards>>);

impl Roster {
    /// Creates a roster with the committees of genesis.
    #[must_use]
    pub fn new(network: &Network) -> Roster {
        let genesis = |committee: &Arc<Committee>| {
            (committee.shard(), Arc::new(Succession::new(committee.clone())))
        };
        Roster(Arc::new(RwLock::new(network.committees.iter().map(genesis).collect())))
    }

    /// Returns an independent copy, which does not share later changes as a clone does.
    #[must_use]
    pub fn copy(&self) -> Roster {
        Roster(Arc::new(RwLock::new(self.read().clone())))
    }

    /// Poisoning is ignored, because each change is complete before the lock is released.
    fn read(&self) -> RwLockReadGuard<'_, Shards> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn learn(&self, later: Succession) {
        let mut shards = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = shards.get_mut(&later.newest().shard())
            && known.newest().since() < later.newest().since()
        {
            *known = Arc::new(later);
        }
    }

    /// Adds the hand-overs that a store holds.
    pub fn restore(&self, reader: &dyn Reader) {
        let genesis: Vec<Arc<Committee>> =
            self.read().values().map(|known| known.at(Epoch(0)).clone()).collect();
        genesis.iter().for_each(|genesis| self.learn(stored::succession(reader, genesis)));
    }

    /// Returns the committees of a shard.
    #[must_use]
    pub fn of(&self, shard: ShardAddress) -> Option<Arc<Succession>> {
        self.read().get(&shard).cloned()
    }

    /// Returns the newest committee of a shard.
    #[must_use]
    pub fn newest(&self, shard: ShardAddress) -> Option<Arc<Committee>> {
        self.read().get(&shard).map(|known| known.newest().clone())
    }

    /// Returns the committee that must have signed `header`, and whether the header is obsolete. A
    /// header is obsolete if its committee has closed and it is not that committee's last header.
    /// No signatures are verified here.
    ///
    /// # Errors
    /// [`Refused::Closed`] if the header names a committee that did not serve in its epoch, and
    /// [`Refused::Unknown`] if it names no known committee.
    pub fn signer_of(&self, header: &SnapshotHeader) -> Result<(Arc<Committee>, bool), Refused> {
        let known = self.of(header.shard).ok_or(Refused::Foreign("header"))?;
        let committee = known.at(header.epoch);
        if committee.element() == header.committee {
            let last = known.hand_over_after(header.epoch);
            Ok((committee.clone(), last.is_some_and(|last| last.header != *header)))
        } else if known.committees().any(|other| other.element() == header.committee) {
            Err(Refused::Closed("header"))
        } else {
            Err(Refused::Unknown("header"))
        }
    }

    /// Verifies a hand-over, adds it to the roster and returns it. If it is known already, this
    /// returns the known copy without verifying the signatures again.
    ///
    /// # Errors
    /// [`Refused`] if it is invalid, and [`Refused::Unknown`] if earlier hand-overs are missing.
    pub fn take(&self, hand_over: &HandOver, checker: &dyn Checker) -> Result<HandOver, Refused> {
        let header = &hand_over.header;
        let known = self.of(header.shard).ok_or(Refused::Foreign("hand-over"))?;
        self.signer_of(header)?;
        if let Some(first) = known.hand_over_after(header.epoch) {
            return if first.header == *header {
                Ok(first.clone())
            } else {
                Err(Refused::Closed("hand-over"))
            };
        }
        if known.newest().element() != header.committee {
            // Another thread has only just added the previous hand-over.
            return Err(Refused::Unknown("hand-over"));
        }
        let mut later = Succession::clone(&known);
        later.push(hand_over, checker).map_err(|_| Refused::Signature("hand-over"))?;
        self.learn(later);
        Ok(hand_over.clone())
    }

    /// Builds a request for the hand-overs that this roster lacks.
    #[must_use]
    pub fn ask(&self) -> Ask {
        let shards = self.read();
        let known = shards.iter().map(|(shard, known)| (*shard, known.newest().since()));
        Ask::HandOvers(Bounded::truncated(known.filter(|(_, since)| *since > Epoch(0)).collect()))
    }
}
