//! A unit test predicts the network. The same random scripts run in the SDK's `Local` and in the
//! ledger, under the same random schedule. The program is `sdk/fixtures/puppet`.
//!
//! The ledger lets a sequencer choose which object runs next, and when a cut comes. [`Network`]
//! makes the choices that `Local` documents, and the ledger does all the rest.

use super::quotas::{Market, NONE, PRICES, key};
use super::*;
use puppet::{Line, Puppet, Script, Step};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use smt_object::Data;
use smt_object::test::Local;
use smt_types::credit::Credit;
use smt_types::{Amount, Prices};
use std::collections::BTreeMap;

const PUPPETS: usize = 3;
const BALANCE: u64 = 1_000;

fn in_sdk(address: Address) -> smt_object::Address {
    smt_object::Address(address.0)
}

/// The ledger, with the part of a sequencer and of the cuts.
#[derive(Clone)]
struct Network {
    live: LiveObjects,
    puppets: [Address; PUPPETS],
    now_us: u64,
    /// What has been sent to objects since the last cut.
    sent: Vec<Credit>,
    /// When each queued call is due, and its place among all calls that have ever been queued.
    turns: BTreeMap<(Address, u64), (u64, u64)>,
    queued_ever: u64,
}

impl Network {
    fn new(prices: Option<Prices>) -> Network {
        let mut market = Market::new(prices);
        market.fund(key(ANN), 40);
        market.world.publish(&module("puppet")).unwrap();
        let puppets = [(); PUPPETS].map(|()| market.create(ANN, &module("puppet")).unwrap());
        for puppet in puppets {
            market.fund(puppet, 16);
            market.bring(puppet, BALANCE, "", 1);
            market.work();
        }
        let (live, turns) = (market.world.live, BTreeMap::new());
        Network { now_us: live.time_us(), live, puppets, sent: Vec::new(), turns, queued_ever: 0 }
    }

    /// Runs an item, and then a step of each removal, which cancels the object's scheduled calls.
    fn run(&mut self, item: Item) -> Vec<Ran> {
        let ran = self.run_alone(item);
        for object in self.live.upgrading().collect::<Vec<_>>() {
            self.run_alone(Item::Due { object, call: smt_types::log::UPGRADE_STEP });
        }
        ran
    }

    fn run_alone(&mut self, item: Item) -> Vec<Ran> {
        let world = World { live: self.live.clone(), ..World::new(Rules::OBJECTS) };
        let mut entry = world.entry(vec![item]);
        entry.signed.header.dense.time_us = self.now_us;
        let ran = self.live.run(&entry).ran;
        let sent = ran.iter().flat_map(|ran| &ran.outputs.sent);
        self.sent.extend(sent.filter(|credit| credit.payee.is_object()).cloned());
        let (states, before) = (&self.live.states, std::mem::take(&mut self.turns));
        for object in self.puppets {
            let mut calls = queue::due(&self.live.registry, states, &object, u64::MAX, usize::MAX);
            calls.sort_unstable();
            for call in calls {
                self.queued_ever += 1;
                let due_us = queue::scheduled_us(states, &object, call).unwrap_or(self.now_us);
                let turn = before.get(&(object, call)).copied();
                self.turns.insert((object, call), turn.unwrap_or((due_us, self.queued_ever)));
            }
        }
        ran
    }

    fn call(&mut self, object: Address, script: &Script) -> Result<Vec<u8>, String> {
        let world = World { live: self.live.clone(), ..World::new(Rules::OBJECTS) };
        let signed = world.sign(ANN, object, Puppet::RUN.id(), &(bytes(script),));
        let ran = self.run(Item::Operation(signed)).remove(0);
        ran.outcome.map_err(|failure| failure.word().to_owned())
    }

    /// Runs the oldest call of all queues, unless it is due after `end_us`.
    fn run_next(&mut self, end_us: u64) -> bool {
        let next = self.turns.iter().map(|(call, turn)| (*turn, *call)).min();
        let Some(((due_us, _), (object, call))) = next.filter(|((due_us, _), _)| *due_us <= end_us)
        else {
            return false;
        };
        self.now_us = self.now_us.max(due_us);
        self.run(Item::Due { object, call });
        assert!(!self.turns.contains_key(&(object, call)), "the ledger has not run a due call");
        true
    }

    fn deliver_next(&mut self) -> bool {
        while !self.run_next(self.now_us) {
            if self.sent.is_empty() {
                return false;
            }
            // One credit at a time, so that `turns` learns their order.
            for credit in std::mem::take(&mut self.sent) {
                let epoch = Epoch(self.live.ran);
                self.live.apply(queue::arrivals(epoch, self.now_us, &[credit]));
                self.run(Item::Deliver { epoch });
            }
        }
        true
    }

    fn pass(&mut self, milliseconds: u64) {
        let end_us = self.now_us + 1_000 * milliseconds;
        while self.run_next(end_us) {}
        self.now_us = end_us;
    }

    fn observe(&self, puppet: Address) -> Option<Observed> {
        self.live.has(&puppet).then(|| {
            let lines = self.live.query(&puppet, Puppet::LINES.id(), &cbor(&NONE), 0, None);
            let lines = Vec::from_bytes(&lines.unwrap().outcome.unwrap()).unwrap();
            let Amount(balance) = self.live.balance(&puppet);
            (lines, balance, self.live.pending(&puppet) as usize)
        })
    }
}

/// A puppet's lines, its balance, and the number of its pending messages.
type Observed = (Vec<Line>, u64, usize);

fn observe(puppet: &mut Local<Puppet>) -> Option<Observed> {
    (!puppet.is_destroyed())
        .then(|| (puppet.get(Puppet::lines), puppet.balance(), puppet.pending()))
}

/// Makes up scripts.
struct Author {
    random: ChaCha8Rng,
    puppets: [Address; PUPPETS],
    scheduled: u64,
}

impl Author {
    fn below(&mut self, end: u64) -> u64 {
        self.random.next_u64() % end
    }

    fn puppet(&mut self) -> Address {
        self.puppets[self.below(PUPPETS as u64) as usize]
    }

    /// A script in a nested call queues nothing for the present moment. Otherwise one operation
    /// could fill two queues, and the ledger would not say which was first.
    fn script(&mut self, depth: u32, is_nested: bool) -> Script {
        let count = if depth == 0 { 0 } else { self.below(4) };
        let steps: Vec<Step> = (0..count).map(|_| self.step(depth - 1, is_nested)).collect();
        steps.to_bytes()
    }

    fn step(&mut self, depth: u32, is_nested: bool) -> Step {
        let to = in_sdk(match self.below(12) {
            0 => {
                // This object does not exist, but would be of the puppets' family.
                let mut missing = self.puppets[0];
                missing.0[16] ^= 1;
                missing
            }
            1 if !is_nested => key(BOB),
            _ => self.puppet(),
        });
        let amount = [0, 0, 2, 7, 300, 600][self.below(6) as usize];
        let then = (self.below(2) == 0).then(|| self.script(depth, false));
        match self.below(32) {
            0..12 => Step::Send { to, amount, script: self.script(depth, false), then },
            12..14 => {
                // The first is too little for any postage. `Local` only estimates the other costs.
                let gas = [1_200_000, 20_000_000][self.below(2) as usize];
                Step::SendPrepaid { to, gas, script: self.script(depth, false) }
            }
            14..20 => Step::Pay { to, amount, then: then.filter(|_| amount > 0 || !is_nested) },
            20..25 => Step::Call { to, script: self.script(depth, true) },
            25..29 => {
                self.scheduled += 1;
                let is_now = !is_nested && self.below(2) == 0;
                let delay = if is_now { 0 } else { 1_000 * self.below(3) + self.scheduled };
                Step::Schedule { delay, script: self.script(depth, false) }
            }
            29 => Step::Refuse,
            30 => Step::Panic,
            _ => Step::Destroy,
        }
    }
}

/// Runs one schedule on both sides, and returns the lines that the puppets have written.
fn compare(mut network: Network, seed: u64) -> Vec<Line> {
    let replay = format!("SMT_SEED={seed} cargo nextest run -p smt-ledger local::the_first");
    let (puppets, ann) = (network.puppets, in_sdk(key(ANN)));
    let mut author = Author { random: ChaCha8Rng::seed_from_u64(seed), puppets, scheduled: 0 };
    let mut local = Local::<Puppet>::new(ann).with_fee(network.live.limits.fee().0);
    for puppet in puppets {
        let mut funded = Local::<Puppet>::new(ann);
        funded.pay(ann, BALANCE, "").unwrap();
        local.put(in_sdk(puppet), funded);
    }
    for round in 0..=8 {
        let puppet = author.puppet();
        match author.below(4) {
            _ if round == 8 => {
                while network.deliver_next() {}
                local.deliver();
            }
            0 | 1 if network.live.has(&puppet) => {
                let script = author.script(3, false);
                let arguments = cbor(&(bytes(&script),));
                let call = |it: &mut Local<Puppet>| it.call(ann, Puppet::RUN.id(), &arguments);
                let predicted = local.at(in_sdk(puppet), call).map_err(|refusal| refusal.kind);
                assert_eq!(predicted, network.call(puppet, &script), "{replay}");
            }
            2 => {
                let milliseconds = author.below(2_000);
                network.pass(milliseconds);
                local.try_pass(milliseconds);
            }
            _ => (0..author.below(8)).for_each(|_| {
                assert_eq!(local.deliver_next(), network.deliver_next(), "{replay}");
            }),
        }
        for puppet in puppets {
            let predicted = local.at(in_sdk(puppet), observe);
            assert_eq!(predicted, network.observe(puppet), "round {round}: {replay}");
        }
    }
    puppets.iter().filter_map(|puppet| network.observe(*puppet)).flat_map(|seen| seen.0).collect()
}

/// Odd seeds run on a network with prices.
#[expect(clippy::disallowed_methods, reason = "a failure is replayed by its seed")]
fn compare_all(seeds: std::ops::Range<u64>) {
    let networks = [None, Some(PRICES)].map(Network::new);
    if let Ok(seed) = std::env::var("SMT_SEED") {
        let seed = seed.parse().unwrap();
        return drop(compare(networks[seed as usize % 2].clone(), seed));
    }
    let lines = seeds.flat_map(|seed| compare(networks[seed as usize % 2].clone(), seed));
    let seen: std::collections::BTreeSet<String> = lines.map(|line| line.0).collect();
    for outcome in ["on_request", "panicked", "unknown_object", "odd", "payment, returned: true"] {
        assert!(seen.contains(outcome), "no script has met {outcome}");
    }
}

#[test]
fn the_first_schedules_end_alike_in_a_unit_test_and_in_the_ledger() {
    compare_all(0..300);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn two_thousand_schedules_end_alike_in_a_unit_test_and_in_the_ledger() {
    compare_all(300..2_300);
}
