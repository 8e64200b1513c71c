//! State sync: a late replica fetches the state of a later cut from a peer, and adopts it.
//!
//! The state takes the same way as in the node, through the ledger's chunks and the protocol's
//! writes. Only the choice of peers is left out, because the node's tests cover it with a liar.

use crate::keys::StandInChecker;
use crate::store::Store;
use crate::watch::Broken;
use smt_consensus::{Network, Replica, Write, adopt, channels, stored};
use smt_ledger::ShardLedger;
use smt_ledger::snapshot::{Assembly, Held, Outbox};
use smt_types::Epoch;
use smt_types::message::NodeId;

/// A state on its way to the replica that fetches it.
pub(crate) struct Fetched {
    pub(crate) ledger: ShardLedger,
    /// The rows beside the ledger's: the cut, the outboxes with their parcels, and the hand-overs.
    writes: Vec<Write>,
}

impl Fetched {
    /// Returns the cut that `replica` can serve: its newest, or else the one that it holds.
    pub(crate) fn offer(replica: &Replica<ShardLedger>, store: &Store) -> Option<Epoch> {
        let held = replica.ledger().held().map(Held::epoch);
        let is_complete = |epoch: &Epoch| {
            replica.state_header(store, *epoch).is_some()
                && stored::decision(store, *epoch).is_some()
        };
        [replica.decided()].into_iter().chain(held).find(is_complete)
    }

    /// Transfers the cut that `replica` offers, and verifies it as the replica `me` would, whose own
    /// newest cut is `before`. Returns `None` if the cut's committee has been replaced since,
    /// because nobody accepts such a state.
    pub(crate) fn download(
        network: &Network,
        (replica, store): (&mut Replica<ShardLedger>, &Store),
        (me, before): (NodeId, Epoch),
    ) -> Result<Option<Fetched>, Broken> {
        let refused = |error| ("a fetched state is accepted", format!("{error}"));
        let (shard, checker) = (me.shard, &StandInChecker);
        let epoch = Fetched::offer(replica, store).unwrap();
        let succession = stored::succession(store, network.committee(shard).unwrap());
        if succession.newest().since().0 > epoch.0 + 1 {
            replica.ledger_mut().release();
            return Ok(None);
        }

        if epoch == replica.decided() {
            replica.ledger_mut().hold();
        }
        let (certified, decision) =
            replica.state_header(store, epoch).zip(stored::decision(store, epoch)).unwrap();
        let manifest = replica.ledger().held().unwrap().manifest(certified, decision);
        manifest.verify(&succession, checker).map_err(refused)?;
        let mut assembly = Assembly::new(manifest);
        while let Some((tree, path)) = assembly.coverage().first_missing() {
            assembly.take(&replica.ledger().held_chunk(tree, &path).unwrap()).map_err(refused)?;
        }
        replica.ledger_mut().release();
        let (manifest, ledger) =
            assembly.finish(network.limits, network.fee_account(shard)).map_err(refused)?;

        let (quorum, header) = (replica.committee().quorum(), &manifest.opening.certified);
        let mut writes = adopt::cut(me.replica, before, quorum, header, &manifest.decision);
        for link in manifest.opening.channels.0.iter().filter(|link| link.sent.count > 0) {
            let (destination, consumed) = (link.peer, replica.consumed_by(link.peer));
            let shown_by = channels::own_header_for(store, shard, destination);
            let outbox = Outbox { destination, consumed, shown_by };
            let outbox = match outbox.verify(&manifest, &succession, checker) {
                Ok(_) => outbox,
                Err(_) => Outbox { shown_by: None, ..outbox },
            };
            let mut backlog = outbox.verify(&manifest, &succession, checker).map_err(refused)?;
            while let missing = backlog.missing()
                && !missing.is_empty()
                && let Some(stretch) =
                    stored::stretch(store, stored::OUTBOX, destination, missing.start, missing.end)
            {
                backlog.take(&stretch).map_err(refused)?;
                let row = |parcel| stored::put_parcel(stored::OUTBOX, destination, parcel);
                writes.extend(stretch.0.iter().map(row));
            }
            writes.extend(outbox.writes());
        }
        writes.extend(succession.hand_overs().map(stored::put_hand_over));
        Ok(Some(Fetched { ledger, writes }))
    }

    /// Makes this the state in `store`, from which its replica then has to start anew.
    pub(crate) fn install(self, store: &mut Store) {
        let Fetched { mut ledger, writes } = self;
        let spare = ShardLedger::spare_rows(ledger.shard(), &*store).unwrap().collect::<Vec<_>>();
        store.write(&spare);
        ledger.move_beside(&*store).unwrap();
        store.write(&[ledger.writes(), writes].concat());
        store.sync();
    }
}
