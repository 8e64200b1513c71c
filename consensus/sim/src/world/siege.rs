//! Invariant 37: waits are bounded while an attack lasts.
//!
//! In a *siege*, the adversary attacks the first shard from start to end. The network is timely,
//! and the only honest load consists of *probes*: a few payments and a call at a time. So every
//! long wait is the adversary's doing. With more liars than the committee bears, only safety is
//! checked.

use super::*;
use crate::lab::pay;
use crate::shape::Owner;
use smt_consensus::budget::Cost;
use smt_consensus::stored;
use smt_ledger::objects::{built_in, gas_memo};
use smt_types::operation::CALL_US;
use smt_types::{Limits, Operation, Payer, SignedOperation, Slot};

const CUTS: &str = "37 cuts go on under attack";
const HEADERS: &str = "37 headers go on under attack";
const PAYMENTS: &str = "37 payments go on under attack";
const CALLS: &str = "37 calls go on under attack";
const SLOTS: &str = "37 contested slots are decided under attack";

/// The longest wait for a cut or for its certified header, in seconds for each faulty member.
const CUT_S: u64 = 10;

/// The same for a payment to reach its payee through cuts, for the answer to a call, and for the
/// decision of a slot that all honest replicas list as contested.
const PROBE_S: u64 = 20;

/// How much longer a call may wait while the sequencer serves hostile calls from the pool.
const EXCUSE_S: u64 = 60;

/// How long each lying sequencer may delay a call while paid work keeps the shard busy, in seconds.
const BUSY_S: u64 = 25;

/// How long a hiccup holds the sequencer's messages up, in microseconds. Its peers give up on their
/// pings in that time, unless their links take more than some 40 ms.
const HICCUP_US: u64 = 800_000;

/// The shortest time from one hiccup to the next, in microseconds. It keeps the network timely.
const HICCUP_PAUSE_US: u64 = 2_500_000;

/// The owners of the attacked shard that send probes. Each other shard has one.
pub(super) const PROBERS: usize = 2;

/// The time that a byte takes on a link, in nanoseconds. That is 100 Mbit/s.
const BYTE_NS: u64 = 80;

/// Draws the limits of a besieged network. Often the budgets are so small that cheap forgeries
/// can use them up.
pub(super) fn limits(faults: &Faults, random: &mut Random) -> Limits {
    let medium = Limits { bytes_per_second: 1 << 20, ..Limits::PUBLIC };
    let budgets = random.pick(&[HOSTILE, medium, Limits::PUBLIC]);
    Limits { prices: PRICED.prices.filter(|_| faults.prices), ..budgets }
}

/// A request that an honest client repeats at one honest gateway until it is done.
pub(super) struct Probe<T> {
    pub(super) request: T,
    gateway: usize,
    pub(super) since: u64,
}

/// What the oracles of a siege remember.
#[derive(Default)]
pub(super) struct Siege {
    /// Each machine's newest cut and header, and since when it has had them.
    newest: BTreeMap<(usize, &'static str), (Epoch, u64)>,
    payments: BTreeMap<Address, Probe<SignedPayment>>,
    pub(super) call: Option<Probe<SignedOperation>>,
    /// How many operations had run when that call was made.
    ran_before: usize,
    /// How much of its budget the shard had used by then.
    used_before: Cost,
    /// Whether the adversary has offered calls to the pools of honest replicas.
    pub(super) has_pooled: bool,
    /// The gateways whose queues were clogged at the last look.
    pub(super) clogged: BTreeSet<usize>,
    /// Since when all honest replicas have listed each contested slot.
    contested: BTreeMap<Slot, u64>,
    /// When the last hiccup began.
    hiccup_at: u64,
    /// When the last message on each link arrives.
    arrivals: BTreeMap<(usize, usize), u64>,
}

impl Siege {
    /// Returns when a message arrives that would do so `at` this time if it had no size. Links keep
    /// their order, as the node's streams do, so a replica cannot rely on luck to undo a bad order.
    pub(super) fn arrival(&mut self, link: (usize, usize), at: u64, message: &Message) -> u64 {
        let last = self.arrivals.entry(link).or_default();
        *last = at.max(*last) + borsh::object_length(message).unwrap() as u64 * BYTE_NS / 1_000;
        *last
    }
}

impl World {
    /// Whether the liars of a siege are so many that they may stop their shard.
    pub(super) fn is_overrun(&self) -> bool {
        self.faults.is_siege && self.faults.liars > self.shape.network.committees[0].liars()
    }

    /// Is called about once a second, and returns whether the siege is over. It goes on until every
    /// wait that began in the planned time has ended.
    pub(super) fn withstands(&mut self) -> Result<bool, Broken> {
        let pause = self.random.between(700_000, 1_200_000);
        self.at(pause, Event::Probe);
        if self.faults.deaths && self.lasting.chance(100) {
            self.deaths();
        }
        if self.faults.hiccups && self.now >= self.siege.hiccup_at + HICCUP_PAUSE_US {
            self.hiccup();
        }
        let mut waits = self.waits_for_cuts();
        waits.extend(self.waits_for_slots());
        waits.extend(self.probe_payments()?);
        waits.extend(self.probe_calls()?);
        if self.is_overrun() {
            return Ok(self.now >= self.end);
        }
        let faulty = self.shape.network.committees[0].liars().max(1) as u64;
        let has_run = self.watch.ordered.count() > self.siege.ran_before;
        for &(name, node, since) in &waits {
            let allowed = match name {
                CUTS | HEADERS => CUT_S * faulty,
                CALLS if has_run && self.siege.has_pooled => PROBE_S * faulty + EXCUSE_S,
                CALLS if has_run && self.is_busy(since) => (BUSY_S + CUT_S) * faulty,
                _ => PROBE_S * faulty,
            };
            let (id, waited) = (self.nodes[node].id, (self.now - since) / 1_000_000);
            if name == CUTS {
                self.counts.standstill_s = self.counts.standstill_s.max(waited);
            }
            hold!(name, waited <= allowed, "{id} has waited for {waited} s");
        }
        let is_over = self.now >= self.end && waits.iter().all(|(.., since)| *since >= self.end);
        self.keeps_room(is_over)?;
        Ok(is_over)
    }

    /// Whether the attacked shard has used a sixteenth of its budget `since` the probing call was
    /// made. A lying sequencer can bring that about with paid calls that no pool has seen.
    fn is_busy(&self, since: u64) -> bool {
        let (now, before) = (self.watch.budgets.used(self.shape.shards[0]), self.siege.used_before);
        let used = Cost { fuel: now.fuel - before.fuel, bytes: now.bytes - before.bytes };
        used.time_ns(&self.shape.genesis.limits.budgets()) / 1_000 >= (self.now - since) / 16
    }

    /// Holds up the messages of the attacked shard's sequencer, if that is honest.
    fn hiccup(&mut self) {
        self.siege.hiccup_at = self.now;
        let is_sequencer = |node: &Node| {
            node.replica.as_ref().is_some_and(|it| it.log_head().sequencer == node.id.replica)
        };
        for from in self.machines(|node| self.is_besieged(node) && is_sequencer(node)) {
            self.count("hiccup");
            for to in 0..self.nodes.len() {
                let last = self.siege.arrivals.entry((from, to)).or_default();
                *last = (self.now + HICCUP_US).max(*last);
            }
        }
    }

    /// Whether this is an honest replica of the attacked shard.
    pub(super) fn is_besieged(&self, node: &Node) -> bool {
        self.faults.is_siege && node.id.shard.index() == 0 && self.is_honest(node)
    }

    fn waits_for_slots(&mut self) -> Vec<Wait> {
        let honest = self.machines(|node| self.is_besieged(node));
        let newest_report = |node: &usize| {
            let Node { store, replica, .. } = &self.nodes[*node];
            stored::reports(store, replica.as_ref()?.decided()).pop()
        };
        let reports: Vec<_> =
            honest.iter().map(newest_report).collect::<Option<_>>().unwrap_or_default();
        let listed = reports.first().into_iter().flat_map(|report| report.contested.iter());
        let before = std::mem::take(&mut self.siege.contested);
        self.siege.contested = listed
            .filter(|slot| reports.iter().all(|report| report.lists(slot)))
            .map(|slot| (*slot, before.get(slot).copied().unwrap_or(self.now)))
            .collect();
        self.siege.contested.values().map(|since| (SLOTS, honest[0], *since)).collect()
    }

    fn waits_for_cuts(&mut self) -> Vec<Wait> {
        let mut waits = Vec::new();
        for node in self.machines(|node| self.is_honest(node)) {
            let Node { id, store, replica: Some(replica), .. } = &self.nodes[node] else {
                continue;
            };
            let mut epochs = (1..=replica.decided().0).rev().map(Epoch);
            let certified =
                epochs.find(|epoch| stored::HEADERS.get(store, (id.shard, *epoch)).is_some());
            for (name, epoch) in
                [(CUTS, replica.decided()), (HEADERS, certified.unwrap_or_default())]
            {
                let newest = self.siege.newest.entry((node, name)).or_insert((epoch, self.now));
                if epoch > newest.0 {
                    *newest = (epoch, self.now);
                }
                waits.push((name, node, newest.1));
            }
        }
        waits
    }

    fn probe<T>(&mut self, shard: ShardAddress, request: T) -> Probe<T> {
        let gateways = self.machines(|node| node.id.shard == shard && self.is_honest(node));
        Probe { request, gateway: self.random.pick(&gateways), since: self.now }
    }

    /// A client whose gateway has died turns to another.
    fn rerouted<T>(&mut self, probe: Probe<T>) -> Probe<T> {
        let Node { id, is_gone, .. } = self.nodes[probe.gateway];
        if is_gone { self.probe(id.shard, probe.request) } else { probe }
    }

    fn probe_payments(&mut self) -> Result<Vec<Wait>, Broken> {
        let (shape, mut waits) = (self.shape.clone(), Vec::new());
        let probers = shape.shards.iter().flat_map(|shard| {
            let owners = shape.owners.iter().filter(move |owner| owner.shard == *shard);
            owners.take(if shard.index() == 0 { PROBERS } else { 1 })
        });
        // With prices, a patron makes the calls, and first buys the gas for them.
        let patron = shape.patrons.first().filter(|it| self.watch.spendable(&it.address).0 == 0);
        for owner in probers.chain(patron) {
            let probe = match self.siege.payments.remove(&owner.address) {
                Some(probe) if !self.has_arrived(owner, &probe.request) => self.rerouted(probe),
                _ if patron.is_some_and(|patron| patron.key == owner.key) => {
                    let purchase = clients::purchase(owner, 0, gas_memo(&owner.address), 100_000);
                    self.probe(owner.shard, purchase)
                }
                _ => {
                    let others = shape.owners.iter().filter(|other| other.key != owner.key);
                    let payee = self.random.pick(&others.collect::<Vec<_>>()).address;
                    let payment = pay(owner, self.watch.spendable(&owner.address).0, payee, 1);
                    self.probe(owner.shard, payment)
                }
            };
            self.watch.signed(&probe.request);
            self.submit(probe.gateway, probe.request.clone())?;
            waits.push((PAYMENTS, probe.gateway, probe.since));
            self.siege.payments.insert(owner.address, probe);
        }
        Ok(waits)
    }

    fn has_arrived(&self, payer: &Owner, SignedPayment { payment, .. }: &SignedPayment) -> bool {
        if payer.shard.contains(&payment.payee) {
            self.watch.model.joined.contains_key(&payment.id())
        } else {
            self.watch.model.credited.contains_key(&payment.id())
        }
    }

    fn probe_calls(&mut self) -> Result<Option<Wait>, Broken> {
        let shard = self.shape.shards[0];
        let open = self.siege.call.take().filter(|Probe { request, gateway, .. }| {
            stored::OUTCOMES.get(&self.nodes[*gateway].store, request.operation.id()).is_none()
        });
        let probe = if let Some(probe) = open {
            self.rerouted(probe)
        } else {
            let (key, payer) = match self.shape.patrons.first() {
                Some(patron) if self.watch.spendable(&patron.address).0 == 0 => return Ok(None),
                Some(patron) => (patron.key, Payer::Caller),
                None => (crate::keys::public_key(4, 0), Payer::Object),
            };
            let call = callers::add(key, built_in(shard), 0, callers::COUNT, 1).operation;
            let call = Operation { lane: self.now, expires_us: self.now + CALL_US, payer, ..call };
            self.siege.ran_before = self.watch.ordered.count();
            self.siege.used_before = self.watch.budgets.used(shard);
            self.probe(shard, crate::keys::sign_operation(call))
        };
        self.operate(probe.gateway, Call::Stray, probe.request.clone())?;
        if self.now >= probe.since + IMPATIENCE_US {
            self.confirm(probe.gateway)?;
        }
        let wait = (CALLS, probe.gateway, probe.since);
        self.siege.call = Some(probe);
        Ok(Some(wait))
    }
}

/// An oracle's name, the machine that waits, and since when.
type Wait = (&'static str, usize, u64);
