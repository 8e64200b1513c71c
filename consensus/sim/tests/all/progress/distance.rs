//! Committees whose members are far apart: timeouts follow the round trip, and nobody can stretch
//! them.

use super::*;
use smt_consensus::timeouts::RoundTrip;
use smt_sim::lab::Mail;
use smt_sim::random::Random;
use std::collections::{BTreeMap, VecDeque};

const MS: u64 = 1_000;

/// What TCP waits beyond a round trip before it retransmits the last packet.
const RETRANSMIT_US: u64 = 200 * MS;

struct Packet {
    sent_at: u64,
    arrives_at: u64,
    mail: Vec<Mail>,
}

/// One shard on connections like TCP's: a lost packet comes late, and holds up those behind it.
struct Wire {
    lab: Lab,
    /// One way, by sender and receiver.
    delay_us: fn(usize, usize) -> u64,
    /// Packets lost, permille.
    loss: u64,
    random: Random,
    connections: BTreeMap<(usize, usize), VecDeque<Packet>>,
    sent: BTreeMap<&'static str, u64>,
    suspicions: u64,
}

impl Wire {
    /// Replicas that have just started, and have never been nearer to each other.
    fn new(replicas: u8, delay_us: fn(usize, usize) -> u64, loss: u64) -> Wire {
        let mut lab = Lab::with(0, replicas);
        (0..lab.places.len()).for_each(|node| lab.restart(node));
        let (connections, sent) = Default::default();
        Wire { lab, delay_us, loss, random: Random::new(1), connections, sent, suspicions: 0 }
    }

    /// Messages that leave in the same millisecond share a packet.
    fn send(&mut self, mail: Mail) {
        *self.sent.entry(mail.message.kind()).or_default() += 1;
        self.suspicions +=
            u64::from(matches!(&mail.message, Message::Report(report) if report.doubt));
        let (now, delay) = (self.lab.now, (self.delay_us)(mail.from, mail.to));
        let packets = self.connections.entry((mail.from, mail.to)).or_default();
        if let Some(packet) = packets.back_mut().filter(|packet| packet.sent_at == now) {
            return packet.mail.push(mail);
        }
        let mut arrives_at = now + delay;
        if self.random.chance(self.loss) {
            arrives_at += 2 * delay + RETRANSMIT_US;
        } else {
            // Its acknowledgement reveals earlier losses, which are repaired a quarter of a round
            // trip later (RFC 8985).
            let repaired_at = now + 2 * delay + delay / 2 + delay;
            packets
                .iter_mut()
                .for_each(|packet| packet.arrives_at = packet.arrives_at.min(repaired_at));
        }
        packets.push_back(Packet { sent_at: now, arrives_at, mail: vec![mail] });
    }

    fn tick(&mut self) {
        std::mem::take(&mut self.lab.mail).into_iter().for_each(|mail| self.send(mail));
        self.lab.pass(MS);
        for packets in self.connections.values_mut() {
            while let Some(packet) =
                packets.pop_front_if(|packet| packet.arrives_at <= self.lab.now)
            {
                packet
                    .mail
                    .into_iter()
                    .for_each(|Mail { from, to, message }| self.lab.hand(from, to, message));
            }
        }
    }

    fn live(&mut self, us: u64) {
        (0..us / MS).for_each(|_| self.tick());
    }

    /// Sends `count` operations, one every `gap_us` and each to another gateway, and as many
    /// payments if `pays`. Returns the median times until a payment is final and an operation
    /// answered.
    fn load(&mut self, count: u64, gap_us: u64, pays: bool) -> [u64; 2] {
        let (mut payments, mut operations) = (BTreeMap::new(), BTreeMap::new());
        let mut times = [Vec::new(), Vec::new()];
        let (start, mut number) = (self.lab.now, 0);
        while number < count || !payments.is_empty() || !operations.is_empty() {
            let lab = &mut self.lab;
            assert!(lab.now < start + count * gap_us + 5 * SECOND, "calls are not answered");
            if number < count && lab.now >= start + number * gap_us {
                let gateway = number as usize % lab.places.len();
                lab.operate(gateway, lab.now, &call(lab, lab.now, 0));
                operations.insert(lab.now, lab.now);
                if pays {
                    let owner = lab.owner(0, gateway);
                    let seq =
                        lab.replica(gateway).ledger().account(&owner.address).unwrap().next_seq;
                    let payment = pay(&owner, seq.0, lab.owner(0, 9).address, 1);
                    lab.submit(gateway, &payment);
                    payments.insert((gateway, payment.payment.id()), lab.now);
                }
                number += 1;
            }
            self.tick();
            let now = self.lab.now;
            for (node, event) in self.lab.events.drain(..) {
                let Event::Stages { stage: Stage::Final, payments: ids, .. } = event else {
                    continue;
                };
                times[0].extend(
                    ids.iter().filter_map(|(id, _)| Some(now - payments.remove(&(node, *id))?)),
                );
            }
            for (_, token, answer) in self.lab.done.drain(..) {
                answer.unwrap();
                times[1].extend(operations.remove(&token).map(|since| now - since));
            }
        }
        times.map(|mut times| {
            times.sort_unstable();
            times.get(times.len() / 2).copied().unwrap_or(0)
        })
    }

    /// Kills the first sequencer. Returns how long an operation takes that is sent then.
    fn failover_us(&mut self) -> u64 {
        self.lab.stop(0);
        let start = self.lab.now;
        self.lab.operate(1, 1, &call(&self.lab, 0, 0));
        while !is_answered(&self.lab, 1) {
            assert!(self.lab.now < start + 10 * SECOND, "no other sequencer");
            self.tick();
        }
        self.lab.now - start
    }

    fn round_trip_ms(&self, node: usize) -> u64 {
        self.lab.replica(node).round_trip().as_us() / MS
    }

    /// Nobody has suspected the sequencer or left a view.
    #[track_caller]
    fn assert_calm(&self) {
        assert_eq!((self.suspicions, self.sent.get("view_change")), (0, None));
        assert_eq!(self.lab.replica(0).log_head().term, Epoch(0));
    }
}

#[test]
fn nine_distant_replicas_keep_their_sequencer_and_need_few_round_trips() {
    let mut wire = Wire::new(9, |_, _| 75 * MS, 10);
    wire.live(SECOND);
    // Lone calls meet the timeouts, because nothing else becomes final meanwhile. Many operations
    // meet the limit of open entries.
    for (count, gap_us, pays) in
        [(18, 1_100 * MS, true), (45, 100 * MS, true), (300, 10 * MS, false)]
    {
        let medians = wire.load(count, gap_us, pays);
        println!("a call every {gap_us} µs: payment and operation take {medians:?} µs");
        // Each needs two round trips.
        assert!(medians.iter().all(|median| *median <= 300 * MS * 13 / 10), "{medians:?}");
    }
    wire.assert_calm();
}

/// Three replicas each in Europe, America and Asia.
#[test]
fn a_committee_on_three_continents_repeats_nothing_without_loss() {
    let one_way =
        |from: usize, to: usize| [[2, 45, 125], [45, 2, 90], [125, 90, 2]][from % 3][to % 3] * MS;
    let mut wire = Wire::new(9, one_way, 0);
    wire.live(2 * SECOND);
    assert_eq!([0, 1, 2].map(|node| wire.round_trip_ms(node)), [250, 180, 250]);
    wire.load(9, 700 * MS, true);
    wire.assert_calm();
    // Each goes to the eight others once. The sequencer's own operation goes with its entry.
    assert_eq!(["batch", "operations"].map(|kind| wire.sent[kind]), [9 * 8, 8 * 8]);
}

#[test]
fn a_distant_triad_keeps_its_sequencer() {
    let mut wire = Wire::new(3, |_, _| 150 * MS, 10);
    wire.live(SECOND);
    let medians = wire.load(15, 1_100 * MS, true);
    assert!(medians.iter().all(|median| *median <= 300 * MS * 13 / 10), "{medians:?}");
    wire.assert_calm();
}

#[test]
fn a_dead_sequencer_is_replaced_at_any_distance() {
    let near: fn(usize, usize) -> u64 = |_, _| MS;
    for (one_way, limit_us) in [(near, 300 * MS), (|_, _| 75 * MS, 2 * SECOND)] {
        let mut wire = Wire::new(9, one_way, 0);
        wire.live(1_500 * MS);
        let took_us = wire.failover_us();
        assert!(took_us <= limit_us, "{took_us} µs");
    }
}

#[test]
fn liars_who_answer_late_stretch_no_timeout() {
    // The sequencer is one of the two.
    let mut wire = Wire::new(9, |from, _| if from % 8 == 0 { 900 * MS } else { MS }, 0);
    wire.live(2_500 * MS);
    assert!((1..8).all(|node| wire.round_trip_ms(node) <= 3));
    assert!(wire.failover_us() <= 300 * MS);
}

#[test]
fn more_late_peers_than_may_lie_stretch_timeouts_only_to_a_bound() {
    let mut wire = Wire::new(3, |from, _| if from == 2 { 4 * SECOND } else { MS }, 0);
    wire.live(5 * SECOND);
    assert_eq!(wire.lab.replica(0).round_trip(), RoundTrip::MAX);
    assert!(
        wire.load(1, 0, true).iter().all(|time| *time < 10 * MS),
        "the two near ones wait for nothing"
    );
}

#[test]
fn timeouts_follow_a_change_of_distance() {
    let mut wire = Wire::new(3, |_, _| 100 * MS, 0);
    wire.live(SECOND);
    assert_eq!(wire.round_trip_ms(0), 200);
    wire.delay_us = |_, _| MS;
    wire.live(1_500 * MS);
    assert_eq!(wire.round_trip_ms(0), 2, "one quick answer proves that a peer is near");
    wire.live(5 * SECOND);
    wire.delay_us = |_, _| 100 * MS;
    wire.live(15 * SECOND);
    assert_eq!(wire.round_trip_ms(0), 200);
}
