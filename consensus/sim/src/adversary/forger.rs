//! The trait [`Forge`], and what a forger has to work with: the coalition's keys and memory, the
//! public state of its shard, and a taste.

use crate::keys::StandIn;
use crate::random::Random;
use crate::shape::{Owner, Shape};
use smt_consensus::Replica;
use smt_ledger::ShardLedger;
use smt_types::{Address, BatchNumber, Lamport, ReplicaIndex, Seq, ShardAddress, SignedPayment};
use std::any::{Any, TypeId};
use std::collections::{BTreeMap, VecDeque};

/// The name of a field or of a variant.
pub type Name = &'static str;

/// Is called with each part of a value.
pub(super) type Visit<'a> = &'a mut dyn FnMut(Name, &mut dyn Forge);

/// A message, or a part of one, that the adversary can make up. `name` is that of the field that
/// holds the value.
pub(super) trait Forge: Any {
    /// Makes a value that a replica might believe, unless the material for it is lacking.
    fn invent(forger: &mut Forger<'_>, name: Name) -> Option<Self>
    where
        Self: Sized;

    /// Changes the value to one that is overheard, invented, off by one or extreme.
    fn alter(&mut self, forger: &mut Forger<'_>, name: Name);

    /// Remembers the value, without its parts.
    fn note(&self, _memory: &mut Memory, _name: Name) {}

    /// Visits the value's direct parts.
    fn parts(&mut self, _name: Name, _visit: Visit<'_>) {}
}

/// An enum whose variants can be forged by name.
pub(super) trait Variants: Sized {
    const NAMES: &[Name];

    fn variant(&self) -> Name;

    fn invent_variant(forger: &mut Forger<'_>, variant: Name) -> Option<Self>;
}

/// Visits all parts of a value, however deep.
pub(super) fn walk(value: &mut dyn Forge, name: Name, visit: Visit<'_>) {
    value.parts(name, &mut |name, part| {
        walk(part, name, visit);
        visit(name, part);
    });
}

/// Values of one type and name that the coalition remembers.
const REMEMBERED: usize = 256;

/// The name under which records are remembered, because their type says enough about them.
pub(super) const RECORD: Name = "";

/// Values that the coalition has seen, newest first. Fields of one name and type share their
/// values, so the `header` of a vote can turn up in an applied record.
#[derive(Default)]
pub(super) struct Memory(BTreeMap<(TypeId, Name), Box<dyn Any>>);

impl Memory {
    pub(super) fn keep<T: Any + Clone + PartialEq>(&mut self, name: Name, value: &T) {
        let values = self.0.entry((TypeId::of::<T>(), name));
        let values = values.or_insert_with(|| Box::new(VecDeque::<T>::new()));
        let values: &mut VecDeque<T> = values.downcast_mut().unwrap();
        if values.front() != Some(value) {
            values.truncate(REMEMBERED - 1);
            values.push_front(value.clone());
        }
    }

    /// Remembers a value with all its parts.
    pub(super) fn learn(&mut self, mut value: impl Forge) {
        walk(&mut value, RECORD, &mut |name, part| part.note(self, name));
        value.note(self, RECORD);
    }

    pub(super) fn all<T: Any>(&self, name: Name) -> std::collections::vec_deque::Iter<'_, T> {
        let values = self.0.get(&(TypeId::of::<T>(), name));
        values.and_then(|values| values.downcast_ref()).map(VecDeque::<T>::iter).unwrap_or_default()
    }
}

/// What the liars and hostile clients of one shard share.
#[derive(Default)]
pub(super) struct Coalition {
    pub(super) keys: BTreeMap<ReplicaIndex, StandIn>,
    pub(super) accounts: Vec<Owner>,
    /// Whether the accounts sign calls as well as payments.
    pub(super) signs_calls: bool,
    /// What replicas and clients have sent.
    pub(super) heard: Memory,
    /// Its own forgeries. They are kept apart, so that they do not crowd out what is true.
    pub(super) forged: Memory,
    /// Payments that it has signed, and of which the watch does not know yet.
    pub(super) signed: Vec<SignedPayment>,
    /// The seq after each account's newest payment.
    pub(super) seqs: BTreeMap<Address, Seq>,
    pub(super) batches: BatchNumber,
    pub(super) lamport: Lamport,
}

/// The choices that a habit always makes in the same way. An attack often has to repeat one lie
/// for many seconds, which independent draws would never do. `None` stands for a choice that is
/// drawn anew each time.
#[derive(Default)]
pub(super) struct Taste(BTreeMap<(Name, Name), Option<usize>>);

/// The choices are random numbers, which would tell a reader nothing.
impl std::fmt::Debug for Taste {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("..")
    }
}

/// What anybody can know about a shard.
#[derive(Clone, Copy)]
pub struct Scene<'a> {
    /// The network.
    pub shape: &'a Shape,
    /// An honest replica, for the shard's committee, accounts and newest cut.
    pub replica: &'a Replica<ShardLedger>,
    /// The time, in microseconds.
    pub now: u64,
}

/// Fields that the gate checks, or that signing overwrites. They are seldom worth altering.
const DULL: [Name; 8] =
    ["network", "shard", "committee", "signature", "root", "count", "ed25519", "jub"];

/// Forges one message.
pub(super) struct Forger<'a> {
    pub(super) scene: Scene<'a>,
    pub(super) coalition: &'a mut Coalition,
    pub(super) random: &'a mut Random,
    pub(super) taste: &'a mut Taste,
    /// The liar that will send the message.
    pub(super) speaker: ReplicaIndex,
    /// How many more items the message's lists may get.
    pub(super) room: usize,
    /// The accounts that have a payment in the message already.
    pub(super) payers: Vec<Address>,
}

impl Forger<'_> {
    /// Answers a question about the field `name`, mostly as this habit has done before.
    pub(super) fn choose<T: Copy>(&mut self, name: Name, question: Name, options: &[T]) -> T {
        options[self.liking(name, question) % options.len()]
    }

    /// The same for a question whose answer is yes in `permille` of a thousand cases.
    pub(super) fn likes(&mut self, name: Name, question: Name, permille: usize) -> bool {
        self.liking(name, question) % 1_000 < permille
    }

    /// Whether to do something that is likely to get the message refused. A message has dozens of
    /// such choices, so it gets deep into the protocol only if most habits hardly ever dare.
    pub(super) fn dares(&mut self, name: Name, what: Name) -> bool {
        let boldness = self.choose(RECORD, "boldness", &[0, 0, 0, 100, 300]);
        self.likes(name, what, boldness)
    }

    fn liking(&mut self, name: Name, question: Name) -> usize {
        let drawn = self.random.index(1 << 30);
        let fixed = self.taste.0.entry((name, question));
        fixed.or_insert_with(|| self.random.chance(750).then_some(drawn)).unwrap_or(drawn)
    }

    /// The value that was heard last.
    pub(super) fn newest<T: Any + Clone>(&self, name: Name) -> Option<T> {
        self.coalition.heard.all(name).next().cloned()
    }

    /// A value that was heard or forged before, mostly a recent one.
    pub(super) fn recall<T: Any + Clone>(&mut self, name: Name) -> Option<T> {
        let what = std::any::type_name::<T>();
        let reach = self.choose(what, "age", &[1, 2, 4, 4, 8, 8, 32, REMEMBERED]);
        let prefers_own = self.likes(what, "own", 650);
        let (own, heard) = (self.coalition.forged.all(name), self.coalition.heard.all(name));
        let mut values = if heard.len() == 0 || prefers_own && own.len() > 0 { own } else { heard };
        values.nth(self.random.index(reach.min(values.len()))).cloned()
    }

    /// Alters one part of a value. The habit ranks the names of all fields, so that it goes for the
    /// same field in every kind of message, however deep that lies.
    pub(super) fn alter_part(&mut self, value: &mut dyn Forge) {
        let mut names = Vec::new();
        walk(value, RECORD, &mut |name, _| names.push(name));
        let mut distinct = names.clone();
        distinct.sort_unstable();
        distinct.dedup();
        if self.likes(RECORD, "skips dull fields", 900) {
            distinct.retain(|name| !DULL.contains(name));
        }
        let is_steady = self.likes(RECORD, "keeps to one field", 750);
        let target = distinct.into_iter().max_by_key(|name| {
            let drawn = Some(self.random.index(1 << 30));
            if is_steady { *self.taste.0.entry((name, "rank")).or_insert(drawn) } else { drawn }
        });
        let Some(target) = target else { return };
        let count = names.iter().filter(|name| **name == target).count();
        let any = self.random.index(count);
        // A list comes after its items, so the last part of a name is the outermost.
        let chosen = self.choose(target, "which", &[0, count - 1, count - 1, any]);
        let mut seen = 0;
        walk(value, RECORD, &mut |name, part| {
            if name == target {
                if seen == chosen {
                    part.alter(self, name);
                }
                seen += 1;
            }
        });
    }

    /// The coalition's shard.
    pub(super) fn here(&self) -> ShardAddress {
        self.scene.replica.me().shard
    }

    /// Another shard, if the network has one.
    pub(super) fn neighbour(&mut self) -> ShardAddress {
        let shards = &self.scene.shape.shards;
        let step = self.choose(RECORD, "neighbour", &[1, 2]);
        shards[(self.here().index() as usize + step) % shards.len()]
    }

    /// An account of a shard.
    pub(super) fn owner_in(&mut self, shard: ShardAddress, name: Name) -> Address {
        let owners = self.scene.shape.owners.iter().filter(|owner| owner.shard == shard);
        let addresses: Vec<Address> = owners.map(|owner| owner.address).collect();
        // A restart with more shards can leave a shard without owners.
        if addresses.is_empty() {
            Address::default()
        } else {
            self.choose(name, "owner", &addresses)
        }
    }

    /// Bytes that nobody has seen before.
    pub(super) fn noise(&mut self) -> [u8; 32] {
        let word = self.random.below(u64::MAX).to_le_bytes();
        std::array::from_fn(|index| word[index % 8])
    }
}
