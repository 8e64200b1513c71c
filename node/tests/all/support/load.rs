//! Clients that pay all the time and remember the answers across crashes of the network.

use super::dropsync::Disk;
use super::net::{
    ATTEMPT_MS, Endpoint, LONG, Net, Person, Process, Rng, eventually, is_final, wire,
};
use smt_api::schema::WaitFor;
use smt_harness::Signal;
use smt_types::{PaymentId, Seq, SignedPayment};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Payments of one payer under way at a time, at most.
const PIPELINE: usize = 6;

/// A signed payment and what a client was told of it.
pub struct Sent {
    pub signed: SignedPayment,
    /// The receipt, once somebody was told that it is final.
    pub receipt: Option<Vec<u8>>,
    /// When that was.
    pub final_at: Option<Instant>,
}

impl Sent {
    pub fn id(&self) -> PaymentId {
        self.signed.payment.id()
    }
}

/// One payer with all it ever signed: seqs without gaps, never two at one.
pub struct Payer {
    pub person: Person,
    pub sent: Vec<Sent>,
}

impl Payer {
    /// Those that nobody was told are final, in seq order.
    fn open(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.sent.len()).filter(|place| self.sent[*place].receipt.is_none())
    }

    pub fn finals(&self) -> usize {
        self.sent.iter().filter(|sent| sent.receipt.is_some()).count()
    }

    /// See [`Load::check_kept`].
    fn check_kept(&self, net: &Net, newest: usize, rng: &mut Rng) {
        for sent in self.sent.iter().rev().take(newest) {
            let Some(receipt) = &sent.receipt else { continue };
            let id = sent.id();
            let entry = &net.endpoints[rng.below(net.endpoints.len())];
            let what =
                format!("payment {id}, reported final before the crash, final at {}", entry.node);
            eventually(&what, LONG, || match entry.transaction(id) {
                Ok(found) if is_final(found.stage) => Ok(()),
                Ok(found) => Err(format!("stage {:?}", found.stage)),
                Err(error) => Err(error.to_string()),
            });
            assert_eq!(net.verify(receipt).expect("a receipt stays valid").id(), id);
        }
        // At least what is final, and of what was sent, no more than all.
        let entry = &net.endpoints[rng.below(net.endpoints.len())];
        let next =
            eventually("the payer's account", LONG, || entry.account(&self.person)).next_seq.0;
        let first_open = self.open().next().unwrap_or(self.sent.len()) as u64;
        assert!(
            (first_open..=self.sent.len() as u64).contains(&next),
            "next seq of {} is {next} at {}: {first_open} payments in a row are final, {} were \
             sent",
            self.person.text(),
            entry.node,
            self.sent.len()
        );
    }
}

/// Sends everything open of a payer once more, in seq order, and notes what became final. Answers
/// how many did, or the first answer that no honest network gives.
fn send_open(net: &Net, payer: &mut Payer, entry: &Endpoint) -> Result<usize, String> {
    let open: Vec<usize> = payer.open().collect();
    if open.is_empty() {
        return Ok(0);
    }
    let payments = open.iter().map(|place| wire(&payer.sent[*place].signed)).collect();
    let outcomes = match entry.submit_all(payments, WaitFor::Final, ATTEMPT_MS) {
        Ok(outcomes) => outcomes,
        Err(error) if error.retryable() => return Ok(0),
        Err(error) => return Err(format!("{}: {error}", entry.node)),
    };
    let mut done = 0;
    for (place, outcome) in open.iter().zip(outcomes) {
        let sent = &mut payer.sent[*place];
        match (outcome.result, outcome.error) {
            (Some(submitted), _) => {
                if submitted.receipt.is_none() && is_final(submitted.stage) {
                    // It is in a cut; the signatures of its receipt may be with another replica of
                    // the shard.
                    let elsewhere = net
                        .of(payer.person.shard)
                        .filter_map(|other| Some((other.node, other.receipt(sent.id()).ok()?)))
                        .next();
                    println!(
                        "{} says {:?} of {} without a receipt; elsewhere: {:?}",
                        entry.node,
                        submitted.stage,
                        sent.id(),
                        elsewhere.as_ref().map(|(node, _)| node)
                    );
                    continue;
                }
                sent.receipt = Some(net.check_final(&sent.signed, &submitted));
                sent.final_at = Some(Instant::now());
                done += 1;
            }
            (None, Some(error)) if error.retryable => {}
            (None, error) => {
                return Err(format!(
                    "{}: payment {:?} is refused for good: {error:?}",
                    entry.node,
                    sent.signed.payment.slot()
                ));
            }
        }
    }
    Ok(done)
}

/// Clients and their memory.
pub struct Load {
    pub payers: Vec<Payer>,
    start_balance: u64,
    rng: Rng,
}

impl Load {
    pub fn new(net: &Net, rng: Rng) -> Load {
        let payers = net
            .people
            .iter()
            .map(|person| Payer { person: person.clone(), sent: Vec::new() })
            .collect();
        Load { payers, start_balance: net.start_balance, rng }
    }

    pub fn finals(&self) -> usize {
        self.payers.iter().map(Payer::finals).sum()
    }

    /// Pays from several threads, among all accounts at all endpoints, while `meanwhile` runs.
    pub fn run<T>(&mut self, net: &Net, threads: usize, meanwhile: impl FnOnce() -> T) -> T {
        self.run_to(net, threads, 0, meanwhile)
    }

    /// The same, and afterwards until `finals_min` payments are final.
    pub fn run_to<T>(
        &mut self,
        net: &Net,
        threads: usize,
        finals_min: usize,
        meanwhile: impl FnOnce() -> T,
    ) -> T {
        let (stop, finals) = (&AtomicBool::new(false), &AtomicUsize::new(self.finals()));
        let payees: Vec<Person> = self.payers.iter().map(|payer| payer.person.clone()).collect();
        let share = self.payers.len().div_ceil(threads);
        std::thread::scope(|scope| {
            let workers: Vec<_> = self
                .payers
                .chunks_mut(share)
                .map(|payers| {
                    let (mut rng, payees) = (Rng(self.rng.next()), &payees);
                    scope.spawn(move || -> Result<(), String> {
                        while !stop.load(Ordering::Acquire) {
                            let payer = &mut payers[rng.below(payers.len())];
                            for _ in 0..=rng.below(PIPELINE) {
                                if payer.open().count() >= PIPELINE {
                                    break;
                                }
                                let payee = loop {
                                    let payee = &payees[rng.below(payees.len())];
                                    if payee.address != payer.person.address {
                                        break payee;
                                    }
                                };
                                let seq = payer.sent.len() as u64;
                                let amount = 1 + rng.below(1000) as u64;
                                let signed = net.sign(&payer.person, seq, payee, amount);
                                payer.sent.push(Sent { signed, receipt: None, final_at: None });
                            }
                            let entry = &net.endpoints[rng.below(net.endpoints.len())];
                            let done = send_open(net, payer, entry)?;
                            finals.fetch_add(done, Ordering::Relaxed);
                            if done == 0 {
                                std::thread::sleep(Duration::from_millis(5));
                            }
                        }
                        Ok(())
                    })
                })
                .collect();
            // The clients must stop after a failure too.
            let outcome = catch_unwind(AssertUnwindSafe(|| {
                let outcome = meanwhile();
                eventually(&format!("{finals_min} final payments"), LONG, || {
                    match finals.load(Ordering::Relaxed) {
                        count if count >= finals_min => Ok(()),
                        count => Err(count),
                    }
                });
                outcome
            }));
            stop.store(true, Ordering::Release);
            for worker in workers {
                worker
                    .join()
                    .expect("a client thread ends")
                    .unwrap_or_else(|error| panic!("{error}"));
            }
            outcome.unwrap_or_else(|panic| resume_unwind(panic))
        })
    }

    /// What every account must hold once all payments are credited: balance and next seq.
    pub fn model(&self) -> BTreeMap<smt_types::Address, (u64, u64)> {
        let mut model: BTreeMap<_, _> = self
            .payers
            .iter()
            .map(|payer| (payer.person.address, (self.start_balance, payer.sent.len() as u64)))
            .collect();
        for sent in self.payers.iter().flat_map(|payer| &payer.sent) {
            let payment = &sent.signed.payment;
            model.get_mut(&payment.payer.address()).expect("a payer").0 -= payment.amount.0;
            model.get_mut(&payment.payee).expect("a payee").0 += payment.amount.0;
        }
        model
    }

    /// Nothing that a client was told is forgotten: every final payment is known as final at any
    /// endpoint, its receipt still verifies, no payer's next seq lies below its finals. Looks at
    /// the `newest` payments of each payer.
    pub fn check_kept(&mut self, net: &Net, newest: usize) {
        let share = self.payers.len().div_ceil(4);
        std::thread::scope(|scope| {
            for payers in self.payers.chunks(share) {
                let mut rng = Rng(self.rng.next());
                scope.spawn(move || {
                    payers.iter().for_each(|payer| payer.check_kept(net, newest, &mut rng));
                });
            }
        });
    }

    /// Sends the same bytes of everything without an answer until all of it is final.
    pub fn finish(&mut self, net: &Net) {
        let share = self.payers.len().div_ceil(4);
        std::thread::scope(|scope| {
            for (turn, payers) in self.payers.chunks_mut(share).enumerate() {
                scope.spawn(move || {
                    for payer in payers {
                        let mut entry = turn;
                        eventually(
                            &format!("all payments of {} final", payer.person.text()),
                            LONG,
                            || {
                                entry += 1;
                                let at = &net.endpoints[entry % net.endpoints.len()];
                                send_open(net, payer, at).unwrap_or_else(|error| panic!("{error}"));
                                match payer.open().next() {
                                    None => Ok(()),
                                    Some(place) => {
                                        Err(format!("seq {:?} is open", Seq(place as u64)))
                                    }
                                }
                            },
                        );
                    }
                });
            }
        });
    }

    /// Everything sent is final: balances become those of the model, nothing stays in flight,
    /// replicas agree.
    pub fn check_settled(&mut self, net: &Net) {
        let model = self.model();
        for payer in &self.payers {
            let (balance, next_seq) = model[&payer.person.address];
            let entry = &net.endpoints[self.rng.below(net.endpoints.len())];
            entry.expect_account(&payer.person, balance, next_seq);
        }
        net.wait_nothing_in_flight();
        net.check_same_history(5);
    }

    /// Everything that was final is there, and everything else becomes so.
    pub fn check_all(&mut self, net: &Net) {
        self.check_kept(net, usize::MAX);
        self.finish(net);
        self.check_settled(net);
    }
}

/// How many crashes a test makes: as many as usual, or `SMT_TEST_CRASHES`.
pub fn crashes(usual: usize) -> usize {
    std::env::var("SMT_TEST_CRASHES")
        .map_or(usual, |text| text.parse().expect("SMT_TEST_CRASHES is a number"))
}

/// Start, pay, kill -9 at a drawn moment; again and again on one state directory; each time
/// everything is checked. A `disk` also loses power at each kill; without one, what was written is
/// there, synced or not.
pub fn crash_cycles(
    name: &str,
    state: &Path,
    cycles: usize,
    mut rng: Rng,
    load_ms: usize,
    disk: Option<&Disk>,
) {
    let start = || {
        Process::on(state, &["--epoch-ms", "250"], |command| {
            disk.iter().for_each(|disk| disk.attach(command))
        })
    };
    let lose_power = || disk.iter().for_each(|disk| disk.lose_power());
    let mut load: Option<Load> = None;
    for cycle in 0.. {
        // A slow machine pays less before each kill, so it needs more cycles for the same load.
        if cycle >= cycles && load.as_ref().is_some_and(|load| load.finals() > cycles * 10) {
            break;
        }
        assert!(cycle < cycles + 100, "hardly any load in {cycle} cycles");
        let begin = Instant::now();
        // Every fourth cycle the process dies once more, somewhere in its start.
        if cycle % 4 == 3 {
            let moment = Duration::from_millis(rng.below(400) as u64);
            let mut process = start();
            std::thread::sleep(moment);
            process.kill();
            lose_power();
            println!("{name}: cycle {cycle}: killed {} ms after its start", moment.as_millis());
        }
        let mut process = start();
        let line = process.ready();
        let up = process.started.elapsed();
        assert_eq!(line["resumed"], cycle > 0, "resumed, in cycle {cycle}");
        let net = Process::net(&line);
        net.wait_ready();
        let load = load.get_or_insert_with(|| Load::new(&net, Rng(rng.next())));
        // What the cycle before did, and a bit more; the last start looks at everything.
        load.check_kept(&net, 30);
        let checked = load.finals();
        load.finish(&net);
        load.check_settled(&net);
        let settled = begin.elapsed();
        let moment = Duration::from_millis(rng.below(load_ms) as u64 + 20);
        load.run(&net, 4, || {
            std::thread::sleep(moment);
            process.kill();
        });
        lose_power();
        let open: usize = load.payers.iter().map(|payer| payer.sent.len() - payer.finals()).sum();
        println!(
            "{name}: cycle {cycle}: up after {} ms, {checked} final payments were there, all \
             settled {} ms after the start, killed after {} ms of load; final so far {}, without \
             an answer {open}",
            up.as_millis(),
            settled.as_millis(),
            moment.as_millis(),
            load.finals(),
        );
    }
    // And once more up, whole, and down gracefully.
    let mut process = start();
    let net = Process::net(&process.ready());
    net.wait_ready();
    let load = load.as_mut().expect("there was a cycle");
    load.check_all(&net);
    let evidence: usize =
        net.endpoints.iter().map(|endpoint| endpoint.accused().unwrap().len()).sum();
    assert_eq!(evidence, 0, "a crash makes no honest replica look dishonest");
    process.stop(Signal::INT);
    println!("{name}: {} payments, all final, all credited", load.finals());
}
