//! Records as any replica could sign them, true or not: what crafted schedules need of liars.

use crate::keys::StandIn;
use crate::lab::Lab;
use smt_types::batch::{self, Batch, BatchHeader};
use smt_types::codec::Bounded;
use smt_types::credit::{Channel, Credit, CreditBundle, Parcel, Stretch};
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
use smt_types::report::BatchBits;
use smt_types::vote::{Applied, Certificate, Vote, VotePart};
use smt_types::{
    Address, Amount, BatchNumber, Bitmap, DenseTime, Digest, Epoch, Lamport, PaymentId,
    ReplicaIndex, Seq, ShardAddress, Signature, SignedPayment, Signer,
};

/// A batch of replica `gateway`, over any payments.
#[must_use]
pub fn batch(lab: &Lab, gateway: usize, number: u64, payments: Vec<SignedPayment>) -> Batch {
    let at = lab.places[gateway].id;
    let leaves: Vec<_> = payments.iter().map(SignedPayment::leaf).collect();
    let header = BatchHeader {
        network: lab.shape.network.id,
        shard: at.shard,
        committee: lab.shape.network.committee(at.shard).unwrap().digest(),
        gateway: at.replica,
        number: BatchNumber(number),
        root: batch::root(&leaves),
        count: payments.len() as u16,
        lamport: Lamport(number + 1),
        dense: DenseTime {
            time_us: lab.now,
            shard: at.shard.index(),
            replica: at.replica.0,
            counter: number as u32,
        },
    };
    let signature = StandIn::new(gateway as u64).sign(&header.digest());
    Batch { header, signature, payments: Bounded::truncated(payments) }
}

/// A vote of replica `node` of the first shard.
#[must_use]
pub fn vote(node: usize, batch: &Batch, accepts: impl Fn(u16) -> bool) -> Vote {
    let header = &batch.header;
    let mut vote = Vote {
        committee: header.committee,
        gateway: header.gateway,
        number: header.number,
        header: header.digest(),
        replica: ReplicaIndex(node as u8),
        bits: Bitmap::from_fn(header.count, accepts),
        signature: Signature([0; 64]),
    };
    vote.signature = StandIn::new(node as u64).sign(&vote.digest());
    vote
}

/// An applied record of replica `node` of the first shard.
#[must_use]
pub fn applied(
    node: usize,
    committee: Digest,
    header: Digest,
    bits: Bitmap,
    open_epoch: Epoch,
) -> Applied {
    let (replica, signature) = (ReplicaIndex(node as u8), Signature([0; 64]));
    let applied = Applied { committee, header, replica, bits, open_epoch, signature };
    Applied { signature: StandIn::new(node as u64).sign(&applied.digest()), ..applied }
}

/// A credit for a payment that nobody has made.
#[must_use]
pub fn credit(payer: Address, seq: u64, id: [u8; 32], payee: Address, amount: u64) -> Credit {
    let (seq, payment, amount) = (Seq(seq), PaymentId(Digest(id)), Amount(amount));
    Credit { payer, seq, payment, payee, amount, content: Default::default() }
}

/// A chain in which each credit has a parcel of its own, so that a cut can stop after any of them.
#[must_use]
pub fn one_by_one(credits: &[Credit]) -> Vec<Parcel> {
    let next = |channel: &mut Channel, credit: &Credit| {
        Parcel::new(*channel, vec![credit.clone()]).inspect(|parcel| *channel = parcel.after())
    };
    credits.iter().scan(Channel::default(), next).collect()
}

/// Parcels under a header that the keys of the first shard have signed just now. Its outbox ends
/// with the last of them.
#[must_use]
pub fn bundle(
    lab: &Lab,
    epoch: Epoch,
    destination: ShardAddress,
    parcels: Vec<Parcel>,
) -> CreditBundle {
    let (sent, received) = (parcels.last().unwrap().after(), Channel::default());
    let changes = ChannelChanges(Bounded::truncated(vec![ChannelChange {
        peer: destination,
        sent,
        received,
    }]));
    let mut header = lab.shape.network.genesis_headers[0].clone();
    (header.epoch, header.links, header.dense.time_us) = (epoch, changes.digest(), lab.now);
    let sign = |seat: usize| header.sign(ReplicaIndex(seat as u8), &StandIn::new(seat as u64));
    let signatures =
        Bounded::truncated((0..lab.shape.network.committees[0].quorum()).map(sign).collect());
    let header = CertifiedHeader { header, changes, signatures };
    CreditBundle { header, destination, parcels: Stretch(Bounded::truncated(parcels)) }
}

/// A report's entry for a batch that does not exist, before all others in every order.
#[must_use]
pub fn made_up(n: u8) -> BatchBits {
    BatchBits {
        gateway: ReplicaIndex(0),
        number: BatchNumber(0),
        header: Digest(std::array::from_fn(|byte| if byte == 31 { n } else { 0 })),
        bits: Bitmap::from_fn(1, |_| true),
    }
}

/// A certificate of these votes for one batch.
#[must_use]
pub fn certificate(votes: &[Vote]) -> Certificate {
    let first = &votes[0];
    let mut parts: Vec<VotePart> = votes
        .iter()
        .map(|v| VotePart { replica: v.replica, bits: v.bits.clone(), signature: v.signature })
        .collect();
    parts.sort_by_key(|part| part.replica);
    Certificate {
        committee: first.committee,
        gateway: first.gateway,
        number: first.number,
        header: first.header,
        votes: Bounded::truncated(parts),
    }
}
