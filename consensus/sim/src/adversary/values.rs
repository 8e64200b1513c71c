//! Forgers for plain values and for containers.

use super::forger::{Forge, Forger, Memory, Name, Visit};
use crate::keys;
use crate::wallets::new_id;
use smt_consensus::Ledger as _;
use smt_ledger::objects::built_in;
use smt_types::clock::{MAX_DRIFT_US, MAX_TIME_US, SierpinskiClock};
use smt_types::committee::MAX_REPLICAS;
use smt_types::credit::{Credit, MAX_PARCEL_CREDITS, Parcel};
use smt_types::crypto::Field;
use smt_types::{
    Address, Amount, BatchNumber, Bitmap, Bounded, DenseTime, Digest, Epoch, JubPublicKey,
    JubSignature, Lamport, NetworkId, PaymentId, PublicKey, ReplicaIndex, RequestId, Rules, Seq,
    ShardAddress, Signature, View,
};
use std::any::TypeId;

/// Implements [`Forge`] for types without parts, from an expression for a plausible value and one
/// for a false value. A false value may also be an overheard one.
macro_rules! plain {
    ($($type:ty: |$forger:ident, $name:ident, $old:pat_param| $usual:expr, $false:expr;)*) => {$(
        impl Forge for $type {
            #[allow(unused_variables, reason = "some plausible values are constants")]
            fn invent($forger: &mut Forger<'_>, $name: Name) -> Option<Self> {
                Some($usual)
            }

            fn alter(&mut self, $forger: &mut Forger<'_>, $name: Name) {
                let overheard = $forger.likes($name, "overheard", 200);
                let $old = &*self;
                *self = $forger.recall($name).filter(|_| overheard).unwrap_or_else(|| $false);
            }

            fn note(&self, memory: &mut Memory, name: Name) {
                memory.keep(name, self);
            }
        }
    )*};
}

plain! {
    bool: |f, name, _| f.likes(name, "true", 500), f.likes(name, "true", 500);
    u8: |f, name, old| newest(f, name), number(f, name, *old) as u8;
    u16: |f, name, old| newest(f, name), number(f, name, *old) as u16;
    u32: |f, name, old| newest(f, name), number(f, name, *old) as u32;
    u64: |f, name, old| newest(f, name), number(f, name, *old);
    u128: |f, name, old| newest(f, name), f.choose(name, "sum", &[0, old ^ 1, u128::MAX]);
    [u8; MAX_REPLICAS]: |f, name, old| newest(f, name), old.map(|byte| !byte);
    Amount: |f, name, old| Amount(1), Amount(number(f, name, old.0));
    BatchNumber: |f, name, old| newest(f, name), BatchNumber(number(f, name, old.0));
    Epoch: |f, name, old| epoch(f, name), Epoch(number(f, name, old.0));
    NetworkId: |f, name, old| f.scene.shape.network.id, NetworkId(old.0 ^ 1);
    ReplicaIndex: |f, name, old| f.speaker, ReplicaIndex(number(f, name, old.0) as u8);
    RequestId: |f, name, old| request(f, name),
        new_id(time(f, name, old.time_us()), f.random);
    Rules: |f, name, old| newest(f, name), Rules(number(f, name, old.0) as u16);
    Seq: |f, name, old| newest(f, name), Seq(number(f, name, old.0));
    View: |f, name, old| newest(f, name), View(number(f, name, old.0) as u32);
    Lamport: |f, name, old| lamport(f), Lamport(time(f, name, old.0));
    DenseTime: |f, name, old| dense(f),
        DenseTime { time_us: time(f, name, old.time_us).min(MAX_TIME_US), ..*old };
    SierpinskiClock: |f, name, _| newest(f, name), SierpinskiClock::new(f.random.below(3) as u8);
    Digest: |f, name, _| digest(f, name), Digest(f.noise());
    PaymentId: |f, name, _| PaymentId(Digest(f.noise())), PaymentId(Digest::ZERO);
    Field: |f, name, _| newest(f, name), Field::from_digest_halves(&Digest(f.noise())).0;
    Address: |f, name, _| address(f, name), address(f, name);
    ShardAddress: |f, name, _| shard(f, name), f.neighbour();
    Bitmap: |f, name, old| bits(f, 1), other_bits(f, old);
    PublicKey: |f, name, _| key(f, name), key(f, name);
    JubPublicKey: |f, name, _| keys::replica_keys(1 << 20).jub, keys::replica_keys(0).jub;
    Signature: |f, name, _| Signature([0; 64]), Signature([0; 64]);
    JubSignature: |f, name, _| JubSignature([0; 64]), JubSignature([0; 64]);
    Parcel: |f, name, old| parcel(f)?, parcel(f).unwrap_or_else(|| old.clone());
}

fn newest<T: Clone + Default + 'static>(forger: &Forger<'_>, name: Name) -> T {
    forger.newest(name).unwrap_or_default()
}

/// A number near `old`, or an extreme one.
pub(super) fn number(forger: &mut Forger<'_>, name: Name, old: impl Into<u64>) -> u64 {
    let old = old.into();
    if name.ends_with("_us") {
        return time(forger, name, old);
    }
    let [before, next, near, far] = [-1, 1, 5, 2_000].map(|step| old.wrapping_add_signed(step));
    forger.choose(name, "number", &[before, next, next, near, far, 0, u64::MAX - 1, u64::MAX])
}

/// A time at the edge of what replicas accept, or far beyond it.
fn time(forger: &mut Forger<'_>, name: Name, old: u64) -> u64 {
    const TEN_YEARS_US: u64 = 3_650 * 86_400_000_000;
    let (now, cut) = (forger.scene.now, forger.scene.replica.cut_time_us());
    let lead = forger.choose(name, "lead", &[MAX_DRIFT_US / 2, MAX_DRIFT_US]) - 1_000;
    let next = old.wrapping_add(1);
    let times = [next, now + lead, cut + lead, cut + lead, now + TEN_YEARS_US, 0, u64::MAX];
    forger.choose(name, "time", &times)
}

/// No request id, or one that was heard or forged before, and so may be used.
fn request(forger: &mut Forger<'_>, name: Name) -> RequestId {
    if forger.likes(name, "known", 250) {
        forger.recall(name).unwrap_or_default()
    } else {
        RequestId::NIL
    }
}

fn epoch(forger: &Forger<'_>, name: Name) -> Epoch {
    let replica = forger.scene.replica;
    if name == "term" { replica.log_head().term } else { Epoch(replica.decided().0 + 1) }
}

fn lamport(forger: &mut Forger<'_>) -> Lamport {
    let last = forger.coalition.lamport.max(forger.scene.replica.lamport());
    forger.coalition.lamport = Lamport(last.0.saturating_add(1));
    forger.coalition.lamport
}

fn dense(forger: &mut Forger<'_>) -> DenseTime {
    let now = forger.scene.now;
    DenseTime {
        time_us: if forger.dares("dense", "false time") { time(forger, "dense", now) } else { now },
        shard: forger.here().index(),
        replica: forger.speaker.0,
        counter: forger.coalition.lamport.0 as u32,
    }
}

fn digest(forger: &Forger<'_>, name: Name) -> Digest {
    if name == "committee" {
        forger.scene.replica.committee().digest()
    } else {
        newest(forger, name)
    }
}

fn shard(forger: &mut Forger<'_>, name: Name) -> ShardAddress {
    if matches!(name, "source" | "by") { forger.neighbour() } else { forger.here() }
}

fn address(forger: &mut Forger<'_>, name: Name) -> Address {
    let (here, there) = (forger.here(), forger.neighbour());
    let (table, unknown) = (built_in(here), Address::of_object(forger.noise()));
    if name == "object" {
        let overheard = forger.recall(name).unwrap_or(table);
        return forger.choose(name, "object", &[table, overheard, unknown, unknown]);
    }
    let [near, far] = [here, there].map(|shard| forger.owner_in(shard, name));
    forger.choose(name, "address", &[near, near, near, near, far, far, table, unknown])
}

fn key(forger: &mut Forger<'_>, name: Name) -> PublicKey {
    let own: Vec<PublicKey> = forger.coalition.accounts.iter().map(|owner| owner.key).collect();
    if own.is_empty() {
        keys::public_key(8, 0)
    } else if forger.likes(name, "any account", 500) {
        forger.random.pick(&own)
    } else {
        forger.choose(name, "account", &own)
    }
}

/// Selects all of `count` payments, some of them, or one.
pub(super) fn bits(forger: &mut Forger<'_>, count: u16) -> Bitmap {
    let share = forger.choose("bits", "share", &[0, 0, 500, 500, 1_000]);
    let one = forger.random.below(count.into()) as u16;
    Bitmap::from_fn(count, |index| index == one || forger.random.chance(share))
}

fn other_bits(forger: &mut Forger<'_>, old: &Bitmap) -> Bitmap {
    if forger.likes("bits", "opposite", 300) {
        Bitmap::from_fn(old.count(), |index| !old.get(index))
    } else {
        bits(forger, old.count())
    }
}

/// Credits that continue the channel from a neighbour.
fn parcel(forger: &mut Forger<'_>) -> Option<Parcel> {
    let cursor = forger.scene.replica.ledger().cursor(forger.neighbour());
    let credits = Bounded::<Credit, MAX_PARCEL_CREDITS>::invent(forger, "credits")?;
    Parcel::new(cursor, credits.into_inner())
}

/// Items of a list that are remembered and altered one by one. Visiting all would make long lists
/// slow to simulate.
const VISITED: usize = 9;

/// Bytes of a string that count as one item of a list.
const ITEM_BYTES: usize = 32;

fn is_byte<T: 'static>() -> bool {
    TypeId::of::<T>() == TypeId::of::<u8>()
}

fn items<T: Forge + Clone>(forger: &mut Forger<'_>, name: Name, max: usize) -> Vec<T> {
    let is_long = forger.likes(name, "long", 350);
    let count =
        forger.choose(name, "length", if is_long { &[32, 100, 256] } else { &[1, 2, 2, 3, 6] });
    let count = count.min(max).min(forger.room);
    forger.room -= count;
    if is_byte::<T>() {
        return T::invent(forger, name).map_or(Vec::new(), |byte| vec![byte; count * ITEM_BYTES]);
    }
    (0..count).filter_map(|_| T::invent(forger, name)).collect()
}

impl<T: Forge + Clone + PartialEq, const MAX: usize> Forge for Bounded<T, MAX> {
    fn invent(forger: &mut Forger<'_>, name: Name) -> Option<Self> {
        // Strings, and lists that honest senders always leave empty, are mostly copied. Otherwise a
        // record with several of them would hardly ever be believed.
        let mut heard = forger.coalition.heard.all::<Self>(name);
        let is_rare = heard.len() > 0 && heard.all(|list| list.is_empty());
        if (is_rare || is_byte::<T>()) && !forger.dares(name, "unusual list") {
            return Some(newest(forger, name));
        }
        let known = forger.likes(name, "known list", 100).then(|| forger.recall(name)).flatten();
        known.or_else(|| Some(Bounded::truncated(items(forger, name, MAX))))
    }

    fn alter(&mut self, forger: &mut Forger<'_>, name: Name) {
        let mut list = std::mem::take(self).into_inner();
        match forger.choose(name, "edit", &[0, 1, 2, 3, 4, 4]) {
            0 => list.clear(),
            1 => list.retain(|_| forger.random.chance(600)),
            2 => list.reverse(),
            3 => list = items(forger, name, MAX),
            _ => list.extend(items(forger, name, MAX)),
        }
        *self = Bounded::truncated(list);
    }

    fn note(&self, memory: &mut Memory, name: Name) {
        memory.keep(name, self);
    }

    fn parts(&mut self, name: Name, visit: Visit<'_>) {
        if !is_byte::<T>() {
            edit(self, |list| list.iter_mut().take(VISITED).for_each(|item| visit(name, item)));
        }
    }
}

/// Changes a bounded list in place.
pub(super) fn edit<T, const MAX: usize>(list: &mut Bounded<T, MAX>, how: impl FnOnce(&mut Vec<T>)) {
    let mut items = std::mem::take(list).into_inner();
    how(&mut items);
    *list = Bounded::truncated(items);
}

impl<T: Forge> Forge for Option<T> {
    fn invent(forger: &mut Forger<'_>, name: Name) -> Option<Self> {
        Some(forger.dares(name, "present").then(|| T::invent(forger, name)).flatten())
    }

    fn alter(&mut self, forger: &mut Forger<'_>, name: Name) {
        *self = if self.is_some() { None } else { T::invent(forger, name) };
    }

    fn parts(&mut self, name: Name, visit: Visit<'_>) {
        if let Some(value) = self {
            visit(name, value);
        }
    }
}

impl<T: Forge> Forge for Box<T> {
    fn invent(forger: &mut Forger<'_>, name: Name) -> Option<Self> {
        T::invent(forger, name).map(Box::new)
    }

    fn alter(&mut self, forger: &mut Forger<'_>, name: Name) {
        T::alter(self, forger, name);
    }

    fn note(&self, memory: &mut Memory, name: Name) {
        T::note(self, memory, name);
    }

    fn parts(&mut self, name: Name, visit: Visit<'_>) {
        T::parts(self, name, visit);
    }
}

/// Pairs prove conflicts, so the second item is a variation of the first.
impl<T: Forge + Clone> Forge for [T; 2] {
    fn invent(forger: &mut Forger<'_>, name: Name) -> Option<Self> {
        let first = T::invent(forger, name)?;
        let mut second = first.clone();
        forger.alter_part(&mut second);
        Some([first, second])
    }

    fn alter(&mut self, _: &mut Forger<'_>, _: Name) {
        self.reverse();
    }

    fn parts(&mut self, name: Name, visit: Visit<'_>) {
        self.iter_mut().for_each(|item| visit(name, item));
    }
}

impl<A: Forge, B: Forge> Forge for (A, B) {
    fn invent(forger: &mut Forger<'_>, name: Name) -> Option<Self> {
        A::invent(forger, name).zip(B::invent(forger, name))
    }

    fn alter(&mut self, forger: &mut Forger<'_>, _: Name) {
        forger.alter_part(self);
    }

    fn parts(&mut self, name: Name, visit: Visit<'_>) {
        visit(name, &mut self.0);
        visit(name, &mut self.1);
    }
}
