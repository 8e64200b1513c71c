//! Three peers that send a replica what honest ones would, and do almost no work themselves.
//!
//! They are the gateways of all batches. They keep no ledger: each signs a copy of every record
//! that the replica broadcasts, and proposes the replica's own report when it is its turn.

use anyhow::{Context, Result, ensure};
use smt_base::clock::now_us;
use smt_gossip::{Bytes, SwarmEvent};
use smt_replica::sync;
use smt_types::batch::Batch;
use smt_types::clock::HybridClock;
use smt_types::cut::Proposal;
use smt_types::message::{Ask, MAX_MESSAGE_BYTES, Message, Time};
use smt_types::report::Report;
use smt_types::vote::{Certificate, Vote};
use smt_types::{
    BatchHeader, BatchNumber, Bounded, Canonical as _, Committee, CutValue, Epoch, Lamport,
    LogHead, NetworkId, ReplicaIndex, Signature, Signer as _,
};

use super::recording::{BATCH, Recorded};
use crate::network::seat::Seat;

/// The seat of the replica that is measured.
pub(super) const MEASURED: ReplicaIndex = ReplicaIndex(3);

/// The batches that may await the replica's vote.
const UNANSWERED_MAX: u64 = 6;

/// The batches that may await a cut. It is a little less than the gateways' windows hold.
const UNCUT_MAX: u64 = 180;

/// Signs `record` as the record of `seat`.
macro_rules! signed {
    ($seat:expr, $record:expr) => {{
        let mut record = $record;
        record.replica = $seat.index;
        record.signature = $seat.secrets.sign(&record.digest());
        record
    }};
}

/// The peers, and how far the replica has come. All counts are of batches.
pub(super) struct Peers {
    network: NetworkId,
    committee: Committee,
    seats: Vec<Seat>,
    sent: u64,
    answered: u64,
    /// The batches in the replica's newest report.
    reported: u64,
    executed: u64,
    /// The newest cut that the replica has executed.
    epoch: Epoch,
}

impl Peers {
    pub(super) fn new(network: NetworkId, committee: Committee, seats: Vec<Seat>) -> Peers {
        let epoch = Epoch(0);
        Peers { network, committee, seats, sent: 0, answered: 0, reported: 0, executed: 0, epoch }
    }

    /// Returns the number of payments that the replica has executed in cuts.
    pub(super) fn executed(&self) -> u64 {
        self.executed.saturating_mul(BATCH.into())
    }

    /// Returns whether the replica is ready for another batch, and fewer than `all` are sent.
    pub(super) fn may_send(&self, all: u64) -> bool {
        self.epoch > Epoch(0)
            && self.sent < all
            && self.sent.saturating_sub(self.answered) < UNANSWERED_MAX
            && self.sent.saturating_sub(self.executed) < UNCUT_MAX
    }

    /// Sends a batch from the gateway whose turn it is.
    pub(super) fn send_batch(&mut self, (root, payments): Recorded) -> Result<()> {
        let seat = self.seats.get(usize::try_from(self.sent % 3)?).context("three seats")?;
        let header = BatchHeader {
            network: self.network,
            shard: self.committee.shard(),
            committee: self.committee.digest(),
            gateway: seat.index,
            number: BatchNumber(self.sent / 3),
            root,
            count: BATCH,
            lamport: Lamport(self.sent.saturating_add(1)),
            dense: HybridClock::new(0, seat.index.0).stamp(now_us()),
        };
        self.sent = self.sent.saturating_add(1);
        let signature = seat.secrets.sign(&header.digest());
        let batch = Batch { header, signature, payments: Bounded::truncated(payments) };
        send(seat, &Message::Batch(Box::new(batch), None))
    }

    /// Answers what the peer in the seat `number` has received from the replica.
    pub(super) fn handle(&mut self, number: usize, event: SwarmEvent) -> Result<()> {
        match event {
            SwarmEvent::Message { body, .. } => {
                let heard = Message::from_bytes(&body, MAX_MESSAGE_BYTES)?;
                self.count(&heard)?;
                self.answer(self.seats.get(number).context("no such seat")?, heard)
            }
            SwarmEvent::Request { reply, .. } => {
                let standing = sync::Standing { decided: self.epoch, oldest: Epoch(0), held: None };
                reply.send(sync::Answer::Standing(standing).to_bytes().into()).ok();
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn count(&mut self, heard: &Message) -> Result<()> {
        match heard {
            Message::Vote(vote, refusals) => {
                ensure!(vote.bits.is_full(), "the replica refuses: {:?}", refusals.first());
                self.answered = self.answered.saturating_add(1);
            }
            Message::Report(report) if report.epoch > self.epoch => {
                self.reported = report.bits.len() as u64;
            }
            Message::HeaderSignature(signed) if signed.header.epoch > self.epoch => {
                self.epoch = signed.header.epoch;
                self.executed = self.executed.saturating_add(std::mem::take(&mut self.reported));
            }
            _ => {}
        }
        Ok(())
    }

    fn answer(&self, seat: &Seat, heard: Message) -> Result<()> {
        let answer = match heard {
            Message::Vote(vote, _) => Message::Certificate(Box::new(self.certify(*vote))),
            Message::Applied(applied) => Message::Applied(signed!(seat, applied)),
            Message::Report(report) => {
                send(seat, &Message::Report(signed!(seat, report.clone())))?;
                if self.committee.proposer(report.epoch, report.view) != seat.index {
                    return Ok(());
                }
                Message::Proposal(Box::new(signed!(seat, self.propose(seat, *report)?)))
            }
            Message::CutVote(vote) => Message::CutVote(signed!(seat, vote)),
            Message::HeaderSignature(mut signed) => {
                signed.signature = signed.header.sign(seat.index, &seat.secrets);
                Message::HeaderSignature(signed)
            }
            Message::Ask(Ask::Time(asked_us)) => Message::Time(Time { asked_us, now_us: now_us() }),
            Message::Ask(Ask::Records) => Message::Records(Box::default()),
            _ => return Ok(()),
        };
        send(seat, &answer)
    }

    /// Returns a quorum of votes like the replica's.
    fn certify(&self, vote: Vote) -> Certificate {
        let Vote { committee, gateway, number, header, .. } = vote;
        let votes = Bounded::default();
        let mut certificate = Certificate { committee, gateway, number, header, votes };
        for seat in self.seats.iter().take(2) {
            certificate.add(signed!(seat, vote.clone()).into());
        }
        certificate.add(vote.into());
        certificate
    }

    /// Returns the unsigned proposal for a cut in which everybody has made the same report.
    fn propose(&self, proposer: &Seat, report: Report) -> Result<Proposal> {
        let mut clock = HybridClock::new(0, proposer.index.0);
        clock.resume(&report.dense);
        let value = CutValue {
            network: report.network,
            shard: report.shard,
            epoch: report.epoch,
            base: report.base,
            bits: Bounded::truncated(report.bits.to_vec()),
            voids: Bounded::default(),
            consumed: Bounded::default(),
            lamport: report.lamport.tick()?,
            dense: clock.stamp(now_us()),
            log: LogHead::first(&self.committee),
            announced: None,
        };
        let copies = self.seats.iter().map(|seat| signed!(seat, report.clone()));
        Ok(Proposal {
            committee: report.committee,
            epoch: report.epoch,
            view: report.view,
            value,
            reports: Bounded::truncated(copies.chain([report.clone()]).collect()),
            view_changes: Bounded::default(),
            replica: proposer.index,
            signature: Signature([0; 64]),
        })
    }
}

fn send(from: &Seat, message: &Message) -> Result<()> {
    let measured = from.committee.iter().find(|(replica, _)| *replica == MEASURED);
    let (_, peer) = measured.context("the address book lacks the replica")?;
    Ok(from.swarm.send(*peer, Bytes::from(message.to_bytes()))?)
}
