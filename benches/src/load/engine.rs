//! One step of load: a thread that sends what is due and enters what comes back into the ledger.
//!
//! The thread sleeps until the next payment is due or something comes back, whichever is first.
//! Payments are grouped into calls by *pulses*: one pulse serves one gateway of each shard, in
//! turn, with everything that is due by then. A pulse of 0 sends every payment as soon as it is
//! due; at high rates a few milliseconds spare both sides most of the cost per call, and count
//! against us as latency.
//!
//! A generator that is short of CPU time must not blame the network. So a turn of its loop sends at
//! most one call to each gateway, and it reads what has come back before it gives anything up or
//! sends it again.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use super::figures::Figures;
use super::ids::Prefix;
use super::ledger::LoadLedger;
use super::pending::Key;
use super::schedule::{SECOND, Schedule};
use super::wire::{Answer, CallText, Refused, Stage};
use crate::result::Second;

/// Longest sleep between checks of retries and deadlines.
const NAP: u64 = 2_000_000;
/// Most events entered in one turn: far more than a turn's calls cause, but other clients' news
/// cannot keep payments from being sent.
const EVENTS_MAX: usize = 4_096;

/// What the sockets deliver. `seen`: when the message was read off the socket.
#[derive(Debug)]
pub enum Event {
    /// The answer to a call.
    Answered {
        /// The call.
        call: u64,
        /// The answer.
        answer: Answer,
    },
    /// Payments reached a stage.
    Reached {
        /// Number of the reporting replica's shard.
        shard: u32,
        /// Its index.
        reader: u8,
        /// The stage.
        stage: Stage,
        /// The payments.
        ids: Vec<Prefix>,
        /// When.
        seen: Instant,
    },
    /// A connection is gone with these calls unanswered.
    Lost {
        /// The calls.
        calls: Vec<u64>,
    },
    /// A subscription had a gap.
    Gap {
        /// What happened.
        reason: String,
    },
}

/// Where calls go. `false`: the socket's queue is full, nothing was taken.
pub trait Wire {
    /// Sends a call to a gateway of a shard.
    fn send(&mut self, shard: u32, gateway: u8, call: u64, text: String) -> bool;
}

/// How payments become due.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Load {
    /// A fixed number a second and shard, whatever happens.
    Open {
        /// Payments a second and shard.
        rate: f64,
        /// Exponential gaps instead of even ones, from this seed.
        poisson: Option<u64>,
    },
    /// A fixed number in flight per shard.
    Closed {
        /// Payments in flight.
        in_flight: u64,
    },
    /// One call per shard, and the next ones when all are final. So the size of batches does not
    /// depend on how busy the machine is.
    Batches {
        /// Payments in a call.
        size: u64,
    },
}

/// One step of a run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step {
    /// The load.
    pub load: Load,
    /// Not measured.
    pub warm_up: Duration,
    /// Measured.
    pub duration: Duration,
    /// Longest wait afterwards for stages after `final`; `None` goes on as soon as nothing is open.
    pub settle: Option<Duration>,
    /// Whether to wait afterwards until nothing is open.
    pub drain: bool,
}

/// Moments of a step at which other measurements are taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mark {
    /// The window begins.
    Begin,
    /// It ends.
    End,
}

/// Observes a step. Called on the generator's thread, so it must be quick.
pub trait Watcher {
    /// A second is over. `false` ends the run.
    fn second(&mut self, second: &Second) -> bool;
    /// The window begins or ends.
    fn mark(&mut self, mark: Mark);
}

/// The generator.
#[derive(Debug)]
pub struct Engine<W> {
    /// The ledger of the whole run.
    pub ledger: LoadLedger,
    wire: W,
    events: Receiver<Event>,
    origin: Instant,
    stop: Arc<AtomicBool>,
    calls: HashMap<u64, Vec<Key>>,
    next_call: u64,
    pulse: u64,
    /// Gaps in subscriptions so far.
    pub gaps: Vec<String>,
}

impl<W: Wire> Engine<W> {
    /// A generator over `wire`; ends early once `stop` is set.
    pub fn new(
        ledger: LoadLedger,
        wire: W,
        events: Receiver<Event>,
        stop: Arc<AtomicBool>,
    ) -> Engine<W> {
        let origin = Instant::now();
        let (calls, gaps) = (HashMap::new(), Vec::new());
        Engine { ledger, wire, events, origin, stop, calls, next_call: 1, pulse: 0, gaps }
    }

    /// Nanoseconds since the engine was made.
    fn now(&self) -> u64 {
        self.at(Instant::now())
    }

    fn at(&self, instant: Instant) -> u64 {
        u64::try_from(instant.saturating_duration_since(self.origin).as_nanos()).unwrap_or(u64::MAX)
    }

    /// Where calls go.
    pub fn wire(&self) -> &W {
        &self.wire
    }

    /// The instant of a time in the figures.
    pub fn instant(&self, ns: u64) -> Instant {
        self.origin.checked_add(Duration::from_nanos(ns)).unwrap_or(self.origin)
    }

    /// Whether the run is to end.
    pub fn stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Runs one step to its end.
    pub fn run(&mut self, step: &Step, pulse: Duration, watcher: &mut dyn Watcher) -> Figures {
        self.ledger.begin_step();
        self.pulse = nanos(pulse);
        let start = self.now().saturating_add(SECOND / 20);
        let begin = start.saturating_add(nanos(step.warm_up));
        let end = begin.saturating_add(nanos(step.duration));
        let shards = self.shards();
        let mut figures = Figures::new(start, (begin, end), shards);
        let mut source = Source::new(step.load, start, end, shards);
        let mut marks = [(begin, Mark::Begin), (end, Mark::End)].into_iter().peekable();
        let (mut last_pulse, mut pulse_before) = (0, 0);
        loop {
            let now = self.now();
            if let Some((_, mark)) = marks.next_if(|(at, _)| *at <= now) {
                watcher.mark(mark);
            }
            if !self.tick(now, &mut figures, watcher) {
                break;
            }
            if now.saturating_sub(last_pulse) >= self.pulse {
                source.issue(now, &mut self.ledger, &mut figures);
                // What was due before the pulse before this one was not kept back by the pulse.
                if self.send(pulse_before, &mut figures) {
                    (pulse_before, last_pulse) = (last_pulse, now);
                }
            }
            // What is due in the last pulse of the window is still to be sent.
            let over = now >= end && source.is_done() && (!step.drain || self.ledger.open() == 0);
            if over || self.stopped() {
                break;
            }
            let next_send = source
                .next()
                .map_or(u64::MAX, |due| due.max(last_pulse.saturating_add(self.pulse)));
            let wake = now.saturating_add(NAP).min(next_send);
            self.listen(wake.saturating_sub(now), &mut figures);
        }
        figures.end_by(self.now());
        for (_, mark) in marks {
            watcher.mark(mark);
        }
        self.settle(step, &mut figures, watcher);
        figures
    }

    /// Handles the ledger's deadlines, and closes all seconds that have passed. `false` if the
    /// watcher ends the run.
    fn tick(&mut self, now: u64, figures: &mut Figures, watcher: &mut dyn Watcher) -> bool {
        self.ledger.tick(now, figures);
        while let Some(second) = figures.tick(now, self.ledger.open()) {
            if !watcher.second(second) {
                return false;
            }
        }
        true
    }

    /// Waits for the later stages of what is final, and for the outcomes of what has timed out.
    fn settle(&mut self, step: &Step, figures: &mut Figures, watcher: &mut dyn Watcher) {
        let Some(patience) = step.settle else { return };
        let until = self.now().saturating_add(nanos(patience));
        while (self.ledger.tails() > 0 || self.ledger.uncertain() > 0)
            && self.now() < until
            && !self.stopped()
        {
            self.listen(NAP, figures);
            if !self.tick(self.now(), figures, watcher) {
                return;
            }
            self.send(until, figures);
        }
    }

    fn shards(&self) -> usize {
        let last = self.ledger.queues().map(|(shard, _)| shard).max().unwrap_or(0);
        usize::try_from(last).unwrap_or(0).saturating_add(1)
    }

    /// Sends one call to each gateway for which something is due. Returns whether that was all.
    fn send(&mut self, since: u64, figures: &mut Figures) -> bool {
        let queues: Vec<(u32, u8)> = self.ledger.queues().collect();
        let (mut now, mut is_all) = (self.now(), true);
        for (queue, (shard, gateway)) in queues.into_iter().enumerate() {
            let outgoing = self.ledger.outgoing(queue, now, since, figures);
            if outgoing.is_empty() {
                continue;
            }
            is_all &= !self.ledger.has_outgoing(queue);
            let mut text = CallText::new(outgoing.len(), self.ledger.rules().is_read_back());
            outgoing.iter().for_each(|payment| text.push(&payment.bytes));
            let keys: Vec<Key> = outgoing.iter().map(|payment| payment.key).collect();
            let call = self.next_call;
            self.next_call = call.saturating_add(1);
            if self.wire.send(shard, gateway, call, text.finish(call)) {
                self.calls.insert(call, keys);
            } else {
                self.ledger.lost(&keys, false, now, figures);
            }
            now = self.now();
        }
        is_all
    }

    /// Waits for events, at most `patience`, then takes all there are.
    fn listen(&mut self, patience: u64, figures: &mut Figures) {
        match self.events.recv_timeout(Duration::from_nanos(patience)) {
            Ok(event) => self.enter(event, figures),
            Err(RecvTimeoutError::Timeout) => return,
            // No more events can come; time still passes.
            Err(RecvTimeoutError::Disconnected) => {
                std::thread::sleep(Duration::from_nanos(patience))
            }
        }
        for _ in 0..EVENTS_MAX {
            let Ok(event) = self.events.try_recv() else { return };
            self.enter(event, figures);
        }
    }

    fn enter(&mut self, event: Event, figures: &mut Figures) {
        let now = self.now();
        match event {
            Event::Answered { call, answer } => {
                let Some(keys) = self.calls.remove(&call) else { return };
                let mut outcomes = match answer {
                    Answer::Outcomes(outcomes) => outcomes.into_iter(),
                    Answer::Refused(refused) => vec![Err(refused); keys.len()].into_iter(),
                };
                // A list that is too short says nothing of the rest.
                let missing = Err(Refused { kind: "no_outcome", retryable: true });
                for key in keys {
                    self.ledger.answered(key, outcomes.next().unwrap_or(missing), now, figures);
                }
            }
            Event::Reached { shard, reader, stage, ids, seen } => {
                let seen = self.at(seen);
                self.ledger.notified(shard, reader, stage, &ids, seen, figures);
            }
            Event::Lost { calls } => {
                for call in calls {
                    if let Some(keys) = self.calls.remove(&call) {
                        self.ledger.lost(&keys, true, now, figures);
                    }
                }
            }
            Event::Gap { reason } => {
                if self.gaps.len() < 100 {
                    self.gaps.push(reason);
                }
            }
        }
    }
}

/// Decides when payments are due.
struct Source {
    load: Load,
    shards: usize,
    schedule: Schedule,
    start: u64,
    end: u64,
    shard: usize,
    /// Chooses the gateway.
    turn: usize,
    closed_due: u64,
}

impl Source {
    fn new(load: Load, start: u64, end: u64, shards: usize) -> Source {
        let schedule = match load {
            Load::Open { rate, poisson } => {
                let shards = u32::try_from(shards).map_or(1.0, f64::from);
                Schedule::new(start, end, rate * shards, poisson)
            }
            Load::Closed { .. } | Load::Batches { .. } => Schedule::new(start, end, 0.0, None),
        };
        Source { load, shards, schedule, start, end, shard: 0, turn: 0, closed_due: start }
    }

    fn next(&self) -> Option<u64> {
        match self.load {
            Load::Open { .. } => self.schedule.next(),
            Load::Closed { .. } => (self.closed_due < self.end).then_some(self.closed_due),
            Load::Batches { .. } => None,
        }
    }

    /// Whether nothing will become due any more, once the end has passed.
    fn is_done(&self) -> bool {
        match self.load {
            Load::Open { .. } => self.schedule.next().is_none(),
            Load::Closed { .. } | Load::Batches { .. } => true,
        }
    }

    /// Makes due what is due at `now`: shards in turn, each at the gateway whose turn it is.
    fn issue(&mut self, now: u64, ledger: &mut LoadLedger, figures: &mut Figures) {
        let (width, shards) =
            (ledger.rules().gateways.len().max(1), u64::try_from(self.shards).unwrap_or(1));
        let gateway = self.turn.checked_rem(width).unwrap_or(0);
        let mut missing = match self.load {
            _ if !(self.start..self.end).contains(&now) => 0,
            Load::Closed { in_flight } => {
                in_flight.saturating_mul(shards).saturating_sub(ledger.open())
            }
            Load::Batches { size } if ledger.open() == 0 => size.saturating_mul(shards),
            Load::Batches { .. } | Load::Open { .. } => 0,
        };
        // A closed loop is looked at again when something comes back, or after this.
        self.closed_due = now.saturating_add(500_000);
        while let Some(intended) = self.schedule.take(now).or((missing > 0).then_some(now)) {
            missing = missing.saturating_sub(1);
            ledger.arrive(
                self.shard.saturating_mul(width).saturating_add(gateway),
                intended,
                figures,
            );
            self.shard = self.shard.saturating_add(1).checked_rem(self.shards).unwrap_or(0);
            // The next gateway's turn comes once every shard has had something, so that all
            // accounts pay equally often.
            if self.shard == 0 {
                self.turn = gateway.saturating_add(1);
            }
        }
    }
}

/// A duration in the unit of the engine's clock.
pub fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::super::accounts::tests::{PLAN, accounts};
    use super::super::pending::Rules;
    use super::super::wire::CALL_MAX;
    use super::*;

    impl Wire for Vec<u8> {
        fn send(&mut self, _: u32, gateway: u8, _: u64, _: String) -> bool {
            self.push(gateway);
            true
        }
    }

    impl Watcher for Vec<Option<u64>> {
        fn second(&mut self, second: &Second) -> bool {
            self.push(second.generator_late_s);
            true
        }
        fn mark(&mut self, _: Mark) {}
    }

    #[test]
    fn a_batch_goes_to_one_gateway_of_each_shard_and_the_next_waits_for_it() {
        let mut ledger = LoadLedger::new(accounts(1, 30, PLAN), 3, Rules::new(3, None, SECOND, 0));
        let mut figures = Figures::new(0, (0, 10 * SECOND), 3);
        let mut source = Source::new(Load::Batches { size: 4 }, 0, 10 * SECOND, 3);
        let mut calls_at = |now| {
            ledger.tick(now, &mut figures);
            source.issue(now, &mut ledger, &mut figures);
            (0..9)
                .map(|queue| ledger.outgoing(queue, now, 0, &mut figures).len())
                .collect::<Vec<_>>()
        };
        assert_eq!(calls_at(0), [4, 0, 0, 4, 0, 0, 4, 0, 0]);
        assert_eq!(calls_at(1), [0; 9]);
        assert_eq!(calls_at(SECOND), [0, 4, 0, 0, 4, 0, 0, 4, 0]);
    }

    #[test]
    fn a_step_that_is_cut_short_reports_the_time_that_it_has_measured() {
        struct OneSecond;
        impl Watcher for OneSecond {
            fn second(&mut self, _: &Second) -> bool {
                false
            }
            fn mark(&mut self, _: Mark) {}
        }
        let hour = Duration::from_secs(3_600);
        let window_s = |warm_up| {
            let ledger = LoadLedger::new(accounts(0, 3, PLAN), 1, Rules::new(3, None, SECOND, 0));
            let events = std::sync::mpsc::channel().1;
            let mut engine = Engine::new(ledger, Vec::<u8>::new(), events, Arc::default());
            let load = Load::Open { rate: 1.0, poisson: None };
            let step = Step { load, warm_up, duration: hour, settle: None, drain: false };
            engine.run(&step, Duration::ZERO, &mut OneSecond).window_s()
        };
        assert!((1.0..600.0).contains(&window_s(Duration::ZERO)));
        assert_eq!(window_s(hour), 0.0);
    }

    #[test]
    fn a_late_generator_says_so_and_sends_its_backlog_in_turns() {
        let ledger =
            LoadLedger::new(accounts(0, 1_100, PLAN), 1, Rules::new(3, Some(2), 10 * SECOND, 0));
        let mut engine =
            Engine::new(ledger, Vec::<u8>::new(), std::sync::mpsc::channel().1, Arc::default());
        let (mut figures, mut delays) =
            (Figures::new(0, (0, 10 * SECOND), 1), Vec::<Option<u64>>::new());
        engine.tick(3 * SECOND, &mut figures, &mut delays);
        engine.tick(4 * SECOND - 1, &mut figures, &mut delays);
        engine.tick(4 * SECOND, &mut figures, &mut delays);
        assert_eq!(delays, [Some(3), Some(3), Some(3), None]);

        (0..=CALL_MAX).for_each(|_| engine.ledger.arrive(0, 0, &mut figures));
        assert!(!engine.send(0, &mut figures));
        assert!(engine.send(0, &mut figures));
        assert_eq!(engine.wire, [2, 2]);
    }
}
