//! On a network with prices: the patrons who buy storage and gas, and the liars who pass on and
//! list operations that nobody pays for.

use super::*;
use smt_ledger::objects::{funding_memo, gas_memo, registry_of};
use smt_types::gas::LEAST_GAS;
use smt_types::log::Item;
use smt_types::{Bounded, Payer, SignedOperation};

/// Units of storage that a publisher gets: enough for its programs and their objects, and some to
/// move and release.
const PUBLISHER_UNITS: u32 = 60;

/// Units of storage that a club gets for its pending messages.
const CLUB_UNITS: u32 = 8;

/// Gas below which the table and the keys that pay for themselves get more, and the amount that
/// buys it. They never run dry.
const AMPLE: (u64, u64) = (5_000_000_000, 8_000);

/// The amounts that buy gas for a trader or a club. Each lasts for some seconds.
const REFILLS: [u64; 3] = [130, 300, 400];

impl World {
    /// Gives each shard with callers its patron, who makes the first purchases at once.
    pub(super) fn add_patrons(&mut self) {
        for patron in self.shape.patrons.clone() {
            if self.callers.iter().any(|caller| caller.shard == patron.shard) {
                self.clients.push(Client::patron(patron));
                self.buy(self.clients.len() - 1);
            }
        }
    }

    /// A patron whose payments are all in cuts signs those for what its shard lacks.
    pub(super) fn buy(&mut self, patron: usize) {
        let Client { owner, ref signed, .. } = self.clients[patron];
        if self.watch.spendable(&owner.address).0 < signed.len() as u64 {
            return;
        }
        let live = self.newest_ledger(owner.shard).map(|ledger| ledger.live_objects().clone());
        let gas = |holder: &Address| live.as_ref().map_or(0, |live| live.gas(holder).balance);
        let (mut storage, mut ample, mut scarce) =
            (BTreeMap::new(), BTreeSet::new(), BTreeSet::new());
        for caller in self.callers.iter().filter(|caller| caller.shard == owner.shard) {
            ample.extend((caller.payer == Payer::Caller).then(|| caller.address()));
            if caller.object == registry_of(caller.shard) {
                storage.insert(caller.address(), PUBLISHER_UNITS);
            } else if caller.is_counting() {
                ample.insert(caller.object);
            } else {
                scarce.insert(caller.object);
                storage.extend(
                    self.clubs.contains(&caller.object).then_some((caller.object, CLUB_UNITS)),
                );
            }
        }
        storage.retain(|holder, _| {
            live.as_ref().is_none_or(|live| live.quota(holder).units < CLUB_UNITS / 2)
        });
        // It pays too much for storage, so that the registry gives change.
        let mut wanted: Vec<(String, u64)> = storage
            .iter()
            .map(|(holder, units)| (funding_memo(holder, Some(*units)), 2 * u64::from(*units)))
            .collect();
        wanted.extend(
            ample
                .iter()
                .filter(|holder| gas(holder) < AMPLE.0)
                .map(|holder| (gas_memo(holder), AMPLE.1)),
        );
        for holder in scarce.iter().filter(|holder| gas(holder) < LEAST_GAS) {
            if self.calling.chance(400) {
                wanted.push((gas_memo(holder), self.calling.pick(&REFILLS)));
            }
        }
        for (memo, amount) in wanted {
            self.clients[patron].buy(memo, amount, &mut self.watch);
        }
    }

    /// Whether nobody pays for an operation, as far as a machine knows.
    fn is_unpaid(&self, node: usize, signed: &SignedOperation) -> bool {
        let ledger = self.nodes[node].replica.as_ref().map(Replica::ledger);
        ledger.is_some_and(|ledger| ledger.unpaid(&signed.operation.lane_id(), self.now).is_some())
    }

    /// Whether a machine lies about gas now. Beyond what the committee bears, some liars must sign
    /// nothing false.
    fn lies_about_gas(&self, node: usize) -> bool {
        let is_bearable = self.faults.liars <= self.shape.network.committees[0].liars();
        self.faults.prices && is_bearable && self.nodes[node].is_liar && !self.faults.is_siege
    }

    /// A gateway that lies passes on an operation that it should refuse, to some members or to all.
    pub(super) fn pass_on_unpaid(&mut self, from: usize, signed: &SignedOperation) {
        if !self.lies_about_gas(from) || !self.is_unpaid(from, signed) {
            return;
        }
        self.count("lie: passes on an unpaid operation");
        let (id, reach) = (self.nodes[from].id, self.calling.pick(&[700, 1_000]));
        let message = Rc::new(Message::Operations(Bounded::truncated(vec![signed.clone()])));
        for to in
            self.machines(|node| node.id.shard == id.shard && node.id != id && node.me == node.id)
        {
            if self.calling.chance(reach) {
                self.send(from, to, &message);
            }
        }
    }

    /// Now and then a sequencer that lies adds all unpaid operations to an entry. Its next entries
    /// do not fit that one, so it is replaced.
    pub(super) fn list_unpaid(&mut self, from: usize, mut message: Message) -> Message {
        let id = self.nodes[from].id;
        let is_own = matches!(&message, Message::Entry(entry, _) if entry.signed.header.sequencer == id.replica);
        if !is_own || self.calm || !self.lies_about_gas(from) || !self.calling.chance(200) {
            return message;
        }
        let called = self
            .callers
            .iter()
            .filter(|caller| caller.shard == id.shard)
            .flat_map(|caller| &caller.called);
        let unpaid =
            called.filter(|called| !called.is_answered && self.is_unpaid(from, &called.signed));
        let items: Vec<Item> =
            unpaid.map(|called| Item::Operation(called.signed.clone())).collect();
        if items.is_empty() {
            return message;
        }
        self.count("lie: lists unpaid operations");
        if let Message::Entry(entry, _) = &mut message {
            entry.items = Bounded::truncated([entry.items.to_vec(), items].concat());
        }
        adversary::signed_by(id.replica, self.nodes[from].machine.keys, message)
    }
}
