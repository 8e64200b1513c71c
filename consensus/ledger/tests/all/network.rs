//! A whole network of ledgers under random schedules, against a ledger that counts signed balances
//! naively.
//!
//! Three replicas a shard. Owners sign payments in their own order, replicas apply them in orders
//! and subsets of their own, each cut is the union of two replicas' reports, credits are delivered
//! late, in parts and again. Districts have three shards, so larger networks relay credits. After
//! every cut the invariants are checked (numbers as in `docs/internals/protocol.md`): 2 confluence,
//! 3 conservation with per-level sums, 4 cursor ≤ outbox, 6 exactly-once credit, 14 non-negative
//! unions, and that the store gives the same state back.

use crate::common::{Owner, Random, genesis, owners, value};
use crate::store::Store;

use proptest::prelude::*;
use smt_consensus::ports::{Known, Ledger, arrived};
use smt_consensus::routes::Routes;
use smt_consensus::stored;
use smt_ledger::ShardLedger;
use smt_types::clock::SierpinskiClock;
use smt_types::credit::Parcel;
use smt_types::{Address, Amount, Genesis, PaymentId, ShardAddress, SignedPayment, Slot};
use std::collections::{BTreeMap, BTreeSet};

const OWNERS: usize = 3;
const FUNDS: u64 = 100;
const ROUTES: Routes = Routes { district_levels: 1 };

struct Shard {
    address: ShardAddress,
    replicas: Vec<ShardLedger>,
    stores: Vec<Store>,
    /// All payments of owners here, as certified, and what a cut holds of them.
    certified: BTreeMap<Slot, SignedPayment>,
    joined: BTreeSet<Slot>,
    /// The payments from other shards that were credited here, and the last seq of each pair of
    /// payer and payee among them.
    credited: BTreeSet<PaymentId>,
    last_seqs: BTreeMap<(Address, Address), u64>,
    naive: BTreeMap<Address, i128>,
}

#[derive(Default)]
struct Stats {
    joined: usize,
    credited: usize,
    relayed: usize,
    replayed: usize,
    refused: usize,
    new_accounts: usize,
}

struct Network {
    level: u8,
    owners: Vec<Owner>,
    supply: u128,
    shards: Vec<Shard>,
    next_seq: BTreeMap<Address, u64>,
    random: Random,
    stats: Stats,
}

impl Network {
    fn new(level: u8, seed: u64) -> Network {
        let by_shard = owners(level, OWNERS);
        // The last owner of each shard starts with nothing, not even an account.
        let funded = by_shard.iter().flat_map(|own| &own[..OWNERS - 1]);
        let accounts: Vec<_> = funded.map(|owner| (owner.address, Amount(FUNDS))).collect();
        let genesis = genesis_of(level, &accounts);
        let shards = ShardAddress::all(level).map(|address| {
            let (mut ledger, snapshot) = ShardLedger::genesis(&genesis, address).unwrap();
            ledger.follow(ROUTES);
            assert_eq!(snapshot.state, ledger.state_root());
            let mut store = Store::default();
            store.write(ledger.writes());
            Shard {
                address,
                replicas: vec![ledger; 3],
                stores: vec![store; 3],
                certified: BTreeMap::new(),
                joined: BTreeSet::new(),
                credited: BTreeSet::new(),
                last_seqs: BTreeMap::new(),
                naive: genesis
                    .accounts_of(address)
                    .map(|(a, balance)| (a, i128::from(balance.0)))
                    .collect(),
            }
        });
        Network {
            level,
            supply: u128::from(genesis.supply().unwrap().0),
            shards: shards.collect(),
            owners: by_shard.into_iter().flatten().collect(),
            next_seq: BTreeMap::new(),
            random: Random::new(seed),
            stats: Stats::default(),
        }
    }

    fn step(&mut self) {
        match self.random.below(10) {
            0..=4 => self.pay(),
            5..=7 => self.apply(),
            _ => self.cut(),
        }
    }

    fn pay(&mut self) {
        let from = self.random.below(self.owners.len());
        let to = self.random.below(self.owners.len());
        if from == to {
            return;
        }
        let (payer, payee) = (&self.owners[from], self.owners[to].address);
        let seq = self.next_seq.entry(payer.address).or_default();
        let payment = payer.pay(*seq, payee, 1 + u64::try_from(self.random.below(60)).unwrap());
        *seq += 1;
        let home = index(payer.address.shard(self.level));
        self.shards[home].certified.insert(payment.payment.slot(), payment);
    }

    /// One replica applies some of the certified payments, in an order of its own.
    fn apply(&mut self) {
        let shard_index = self.random.below(self.shards.len());
        let shard = &mut self.shards[shard_index];
        let replica = &mut shard.replicas[self.random.below(3)];
        let mut payments: Vec<_> = shard.certified.values().collect();
        self.random.shuffle(&mut payments);
        payments.retain(|_| self.random.below(4) > 0);
        for payment in payments {
            let before = replica.account(&payment.payment.slot().payer);
            if replica.apply(payment.into()).is_err() {
                self.stats.refused += 1;
                assert_eq!(replica.account(&payment.payment.slot().payer), before);
            } else if self.random.below(5) > 0 {
                replica.credit(payment.into());
            }
        }
    }

    /// Credits of `source` to `own` that its newest cut has numbered, read from its store.
    fn outbox(&self, source: &Shard, own: ShardAddress) -> Vec<Parcel> {
        let with = |number| stored::parcel(&source.stores[0], stored::OUTBOX, own, number);
        std::iter::successors(with(0), |parcel| with(parcel.after().count)).collect()
    }

    fn cut(&mut self) {
        let shard_index = self.random.below(self.shards.len());
        let own = self.shards[shard_index].address;
        let left_out = self.random.below(3);
        // The union of two reports.
        let reports =
            self.shards[shard_index].replicas.iter().enumerate().filter(|(i, _)| *i != left_out);
        let union: BTreeSet<Slot> =
            reports.flat_map(|(_, replica)| replica.ahead().map(|(slot, _)| slot)).collect();

        let (mut consumed, mut credits, mut taken) = (Vec::new(), Vec::new(), Vec::new());
        for source in 0..self.shards.len() {
            if !ROUTES.are_adjacent(self.shards[source].address, own) || self.random.below(3) == 0 {
                continue;
            }
            let list = self.outbox(&self.shards[source], own);
            let count =
                self.shards[shard_index].replicas[0].cursor(self.shards[source].address).count;
            let cursor = list.partition_point(|parcel| parcel.after().count <= count);
            let replay = cursor > 0 && self.random.below(4) == 0;
            let (end, given) = if replay {
                // Credits consumed before, named and delivered again.
                self.stats.replayed += 1;
                (cursor, list[..cursor].to_vec())
            } else {
                // Some of what is there; what is given beyond the count agreed on does not count.
                (cursor + self.random.below(list.len() - cursor + 1), list[cursor..].to_vec())
            };
            let epoch = self.shards[source].replicas[0].epoch().0;
            consumed.push((
                self.shards[source].address,
                list[..end].last().map_or(0, |last| last.after().count),
                epoch,
            ));
            taken.push((self.shards[source].address, list[cursor..end].to_vec()));
            credits.push((self.shards[source].address, given));
        }
        let epoch = self.shards[shard_index].replicas[0].epoch().0 + 1;
        let value = value(own, epoch, &[], &consumed);

        let shard = &mut self.shards[shard_index];
        let mut snapshots = Vec::new();
        for (replica, store) in shard.replicas.iter_mut().zip(&mut shard.stores) {
            // Any order, each at least once, some twice, and some of earlier cuts.
            let old = shard.joined.iter().filter(|_| self.random.below(2) == 0);
            let mut payments: Vec<_> =
                union.iter().chain(old).map(|slot| &shard.certified[slot]).collect();
            payments.extend(
                union
                    .iter()
                    .filter(|_| self.random.below(3) == 0)
                    .map(|slot| &shard.certified[slot]),
            );
            self.random.shuffle(&mut payments);
            let root = replica.state_root();
            let payments: Vec<Known<'_>> = payments.into_iter().map(Known::from).collect();
            assert_eq!(
                replica.check_cut(&value, &payments, &credits),
                Ok(()),
                "14: a union of reports is non-negative"
            );
            assert_eq!(replica.state_root(), root);
            let mut writes = Vec::new();
            let slice = 1 + self.random.below(8);
            let mut arrivals = replica.begin_cut(&value, &payments, &credits, slice).unwrap();
            let snapshot = std::iter::repeat_with(|| replica.continue_cut(1, &mut writes))
                .find_map(|done| done)
                .unwrap();
            assert_eq!(snapshot.displaced, []);
            for joined in &mut arrivals.joined {
                let given = &payments[usize::try_from(joined.index).unwrap()];
                assert_eq!(
                    (given.slot, given.id),
                    (joined.slot, joined.id),
                    "it says which payment it means"
                );
                // Each replica was given them in an order of its own.
                joined.index = 0;
            }
            snapshots.push((arrivals, snapshot));
            store.write(writes);
        }
        let (arrivals, snapshot) = snapshots[0].clone();
        assert!(snapshots.iter().all(|other| *other == snapshots[0]), "2: equal sets, equal roots");
        assert_eq!(shard.stores[0], shard.stores[1]);
        assert!(snapshot.changes.is_well_formed());

        // The naive ledger.
        let joined: BTreeSet<Slot> = arrivals.joined.iter().map(|joined| joined.slot).collect();
        assert_eq!(joined, union);
        assert!(arrivals.joined.is_sorted());
        for slot in &union {
            assert!(shard.joined.insert(*slot), "1: one payment a slot");
            let payment = &shard.certified[slot].payment;
            *shard.naive.entry(slot.payer).or_default() -= i128::from(payment.amount.0);
            if own.contains(&payment.payee) {
                *shard.naive.entry(payment.payee).or_default() += i128::from(payment.amount.0);
            }
        }
        for (_, _, credit) in arrived(own, &taken) {
            assert!(shard.credited.insert(credit.payment), "6: exactly once");
            assert!(
                shard.last_seqs.insert((credit.payer, credit.payee), credit.seq.0)
                    < Some(credit.seq.0),
                "in order"
            );
            self.stats.new_accounts += usize::from(!shard.naive.contains_key(&credit.payee));
            *shard.naive.entry(credit.payee).or_default() += i128::from(credit.amount.0);
            self.stats.credited += 1;
        }
        let all = taken.iter().flat_map(|(_, parcels)| parcels).flat_map(Parcel::credits);
        self.stats.relayed += all.filter(|credit| !own.contains(&credit.payee)).count();
        self.stats.joined += union.len();
        assert_eq!(
            shard.replicas[0].account_count(),
            shard.naive.len(),
            "a relay opens no account"
        );
        self.check(shard_index);
    }

    fn check(&self, shard_index: usize) {
        let shard = &self.shards[shard_index];
        for (replica, store) in shard.replicas.iter().zip(&shard.stores) {
            // The cut is the naive ledger's, live is that and what is ahead: credited only where it
            // is final.
            let mut live = shard.naive.clone();
            let credited: BTreeSet<_> = replica.credited().collect();
            for (slot, id) in replica.ahead() {
                let payment = &shard.certified[&slot].payment;
                *live.entry(slot.payer).or_default() -= i128::from(payment.amount.0);
                if shard.address.contains(&payment.payee) {
                    let amount = if credited.contains(&(slot, id)) { payment.amount.0 } else { 0 };
                    *live.entry(payment.payee).or_default() += i128::from(amount);
                }
            }
            for owner in self.owners.iter().filter(|owner| shard.address.contains(&owner.address)) {
                let address = owner.address;
                let cut =
                    replica.cut_account(&address).map(|account| i128::from(account.balance.0));
                assert_eq!(cut, shard.naive.get(&address).copied());
                let now = replica.account(&address).map(|account| i128::from(account.balance.0));
                assert_eq!(now, live.get(&address).copied());
                let joined = shard.joined.iter().filter(|slot| slot.payer == address).count();
                assert_eq!(replica.cut_seq(&address).0, u64::try_from(joined).unwrap());
                let ahead = replica.ahead().filter(|(slot, _)| slot.payer == address).count();
                let next = replica.account(&address).unwrap_or_default().next_seq;
                assert_eq!(next.0, u64::try_from(joined + ahead).unwrap());
            }
            let reopened = ShardLedger::open(shard.address, store).unwrap();
            assert_eq!(reopened.state_root(), replica.state_root());
            assert_eq!(reopened.levels(), replica.levels());
            assert_eq!(reopened.epoch(), replica.epoch());
            assert!(reopened.channel_pairs().eq(replica.channel_pairs()));
            assert_eq!(reopened.writes(), replica.writes());
        }
        self.check_conservation();
    }

    /// 3 and 4, over the newest cuts of all shards, and every per-level sum against the payments
    /// themselves.
    fn check_conservation(&self) {
        let mut total = 0u128;
        for shard in &self.shards {
            let ledger = &shard.replicas[0];
            total += u128::from(ledger.supply().0);
            let mut levels = SierpinskiClock::new(self.level);
            // It has sent its own payments and all that it has consumed for others, each towards
            // its payee.
            let own = shard
                .joined
                .iter()
                .map(|slot| &shard.certified[slot].payment)
                .map(|paid| (paid.payee, paid.amount));
            let consumed = self.shards.iter().flat_map(|peer| {
                let cursor = ledger.cursor(peer.address).count;
                self.outbox(peer, shard.address)
                    .into_iter()
                    .filter(move |parcel| parcel.after().count <= cursor)
            });
            let consumed = consumed
                .flat_map(|parcel| parcel.credits().to_vec())
                .map(|credit| (credit.payee, credit.amount));
            for (payee, amount) in
                own.chain(consumed).filter(|(payee, _)| !shard.address.contains(payee))
            {
                levels
                    .send(&shard.address, &payee.shard(self.level), u128::from(amount.0))
                    .unwrap();
            }
            for peer in self.shards.iter().filter(|peer| peer.address != shard.address) {
                let (sent, received) =
                    (ledger.outbox(peer.address), peer.replicas[0].cursor(shard.address));
                assert!(received.count <= sent.count && received.sum <= sent.sum, "4");
                total += sent.sum - received.sum;
                levels
                    .receive(&shard.address, &peer.address, ledger.cursor(peer.address).sum, 0)
                    .unwrap();
            }
            for (got, want) in
                ledger.levels().levels.iter().flatten().zip(levels.levels.iter().flatten())
            {
                assert_eq!((got.sent, got.received), (want.sent, want.received));
                assert!((got.epoch > 0) >= (got.received > 0));
            }
        }
        assert_eq!(total, self.supply, "3: conservation");
    }
}

fn genesis_of(level: u8, accounts: &[(Address, Amount)]) -> Genesis {
    let mut genesis = genesis(0, accounts.to_vec());
    // Ledgers do not read the committees; proving possession of 27 pairs of keys would take longer
    // than the test.
    genesis.level = level;
    genesis
}

fn index(shard: ShardAddress) -> usize {
    usize::try_from(shard.index()).unwrap()
}

fn run(level: u8, seed: u64, steps: usize) -> Stats {
    let mut network = Network::new(level, seed);
    for _ in 0..steps {
        network.step();
    }
    network.stats
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn three_shards_keep_all_invariants(seed in any::<u64>(), steps in 1usize..250) {
        run(1, seed, steps);
    }
}

#[test]
fn three_shards_in_a_long_run_do_all_there_is() {
    let stats = run(1, 20_261_120, 1_200);
    let Stats { joined, credited, replayed, refused, new_accounts, .. } = stats;
    for (what, count) in
        [("joined", joined), ("credited", credited), ("replayed", replayed), ("refused", refused)]
    {
        assert!(count > 20, "{what}: {count}");
    }
    assert!(new_accounts > 0);
}

#[test]
fn nine_shards_sum_up_by_level() {
    for seed in [1, 2, 3] {
        let stats = run(2, seed, 500);
        assert!(stats.joined > 30 && stats.credited > 10, "{} {}", stats.joined, stats.credited);
    }
}

#[test]
fn one_shard_alone_has_no_levels() {
    let stats = run(0, 5, 300);
    assert!(stats.joined > 10 && stats.credited == 0);
}

#[test]
fn relays_pass_on_every_credit_once_and_in_order() {
    let mut network = Network::new(2, 73);
    (0..600).for_each(|_| network.step());
    let crossing = |network: &Network| {
        let leaves = |shard: &Shard| {
            shard
                .joined
                .iter()
                .filter(|slot| !shard.address.contains(&shard.certified[slot].payment.payee))
                .count()
        };
        network.shards.iter().map(leaves).sum::<usize>()
    };
    for cuts in 0.. {
        if network.stats.credited == crossing(&network) {
            break;
        }
        assert!(
            cuts < 3_000,
            "{} of {} credits have arrived",
            network.stats.credited,
            crossing(&network)
        );
        network.cut();
    }
    assert!(network.stats.relayed > 10, "{}", network.stats.relayed);
}
