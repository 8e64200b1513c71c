//! What the node does around the core when committees change. [`crate::world`] and [`crate::lab`]
//! share it.

use crate::keys::{self, Credulous, StandIn, StandInChecker};
use crate::shape::Shape;
use crate::store::Store;
use smt_consensus::config::{Config, Params};
use smt_consensus::verify::Gate;
use smt_consensus::{Event, Reader, Replica, Roster, follow, stored};
use smt_ledger::{LedgerError, ShardLedger};
use smt_types::message::{Ask, Message, NodeId};
use smt_types::{Committee, Epoch, Reconfiguration, SeatChange, ShardAddress};
use std::sync::Arc;

/// Time between two questions of a follower for news: half an epoch.
pub const PACE_US: u64 = 500_000;

/// A machine's keys, by their numbers, and its gate.
pub struct Machine {
    /// The seat that its keys are meant for.
    pub seat: NodeId,
    /// The keys that it signs with.
    pub keys: u64,
    /// The keys that it takes up when the committee has them.
    pub next_keys: Option<u64>,
    /// Checks what comes in.
    pub gate: Gate,
}

impl Machine {
    /// A machine that knows genesis.
    #[must_use]
    pub fn new(shape: &Shape, seat: NodeId, keys: u64) -> Machine {
        let gate = Gate::new(seat, shape.network.clone(), Arc::new(StandInChecker)).unwrap();
        Machine { seat, keys, next_keys: None, gate }
    }

    /// From now on its gate accepts any signature.
    pub fn trust_all_signatures(&mut self, shape: &Shape) {
        self.gate = Gate::new(self.seat, shape.network.clone(), Arc::new(Credulous)).unwrap();
    }

    /// The same once more. What one of the two learns, the other does not. A clone of a gate would
    /// share its memory of certificates, so the copy gets a new gate, which remembers none.
    #[must_use]
    pub fn copy(&self, shape: &Shape) -> Machine {
        let Machine { gate, .. } = Machine::new(shape, self.seat, self.keys);
        Machine { gate: gate.sharing(self.gate.roster().copy()), ..*self }
    }

    /// Starts from a store: the gate forgets what the store does not have.
    ///
    /// # Errors
    /// The store does not open.
    pub fn start(
        &mut self,
        shape: &Shape,
        store: &Store,
        params: Params,
        now: u64,
    ) -> Result<Replica<ShardLedger>, LedgerError> {
        let roster = Roster::new(&shape.network);
        roster.restore(store);
        self.gate = self.gate.clone().sharing(roster);
        let genesis = shape.network.committee(self.seat.shard).unwrap();
        if self.next_keys.is_some() && self.is_rotated(stored::succession(store, genesis).newest())
        {
            self.keys = self.next_keys.take().unwrap();
        }
        let config = Config { node: self.seat, network: shape.network.clone(), params };
        let ledger = ShardLedger::open(self.seat.shard, store)?;
        let replica =
            Replica::recover(config, Box::new(StandIn::new(self.keys)), ledger, store, now);
        Ok(replica.expect("the network has this seat"))
    }

    /// Whether a committee has its next keys: it has to start again then.
    #[must_use]
    pub fn is_rotated(&self, committee: &Committee) -> bool {
        self.next_keys.is_some_and(|next| {
            committee.seats(self.seat.replica, &keys::replica_keys(next).ed25519)
        })
    }

    /// The change that gives its seat to other keys.
    #[must_use]
    pub fn change_to(&self, keys: u64) -> Reconfiguration {
        let (old, new) = (keys::replica_keys(self.keys).ed25519, keys::replica_keys(keys));
        Reconfiguration::Seat(Box::new(SeatChange { seat: self.seat.replica, old, new }))
    }

    /// The gate learns of a hand-over that the core has stored.
    pub fn hear(&self, event: &Event) {
        if let Event::HandOver(hand_over) = event {
            self.gate
                .roster()
                .take(hand_over, self.gate.checker())
                .expect("the core stores what the gate has checked");
        }
    }

    /// The question to whoever names an unknown committee.
    #[must_use]
    pub fn ask_for_hand_overs(&self) -> Message {
        Message::Ask(self.gate.roster().ask())
    }
}

/// A replica's answer to a follower. A node sends a whole cut in its stream of cuts, and the
/// simulator sends it when the core asks for it.
#[must_use]
pub fn answer_follower(
    store: &dyn Reader,
    here: ShardAddress,
    now_us: u64,
    ask: &Ask,
) -> Vec<Message> {
    match ask {
        Ask::Cut(epoch) => follow::cut(store, here, *epoch, 0).into_iter().flatten().collect(),
        _ => follow::answer(store, here, now_us, ask),
    }
}

/// A follower's question for news.
#[must_use]
pub fn ask_for_news(follower: &Replica<ShardLedger>) -> Message {
    Message::Ask(Ask::Headers(Epoch(follower.decided().0 + 1)))
}
