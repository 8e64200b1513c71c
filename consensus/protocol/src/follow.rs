//! Answers to followers, read from the store of any replica.
//!
//! A follower is a [`Replica`](crate::Replica) without a seat in the committee
//! ([`NodeId::follower`](smt_types::message::NodeId::follower)): it signs nothing, and nobody sends it anything unasked. It sends the same requests
//! as a replica that was away.
//! They are answered from stored records alone and take no time of the replica's thread.

use crate::config::ANSWER_BYTES;
use crate::ports::Reader;
use crate::{links, stored};
use smt_types::message::{Ask, Message, Time};
use smt_types::{Epoch, ShardAddress};

/// Headers in one answer.
const HEADERS_MAX: usize = 16;

/// Bytes of batches that come with a decided cut; the rest are asked for one by one.
const BATCH_BYTES_MAX: usize = 5 << 20;

/// Answers a follower's request to a replica of shard `here`. Empty where there is nothing to say, and for requests that only replicas
/// ask. `now_us`: the wall clock.
#[must_use]
pub fn answer(reader: &dyn Reader, here: ShardAddress, now_us: u64, ask: &Ask) -> Vec<Message> {
    match ask {
        Ask::Time(asked_us) => vec![Message::Time(Time { asked_us: *asked_us, now_us })],
        Ask::Headers(epoch) => {
            let headers = stored::headers(reader, here, *epoch, HEADERS_MAX);
            headers.into_iter().map(|header| Message::Header(Box::new(header))).collect()
        }
        Ask::Credits { source, destination, first } => {
            links::credits_for(reader, here, (*source, *destination), *first).into_iter().collect()
        }
        Ask::Chain { source, first, count } => {
            links::chain_part(reader, here, (*source, here), *first, *count).into_iter().collect()
        }
        Ask::Consumed { by, of, .. } if *of == here => {
            stored::linked_header(reader, *by).map(|header| Message::Header(Box::new(header))).into_iter().collect()
        }
        Ask::Cut(epoch) => cut(reader, here, *epoch),
        Ask::HandOvers(known) => stored::hand_overs_for(reader, known),
        Ask::Batch(digest) => {
            let batch = stored::batch(reader, digest).map(|(batch, _)| Message::Batch(Box::new(batch), None));
            let certificates = stored::certificates(reader, digest).into_iter();
            batch.into_iter().chain(certificates.map(|votes| Message::Certificate(Box::new(votes)))).collect()
        }
        Ask::Log(term, position) => {
            let entries = stored::answer_entries(reader, *term, *position, ANSWER_BYTES).into_iter();
            entries.map(|entry| Message::Entry(Box::new(entry), None)).collect()
        }
        _ => Vec::new(),
    }
}

/// A decided cut: its batches first, then the decision, then its header. Each can be used as it comes.
fn cut(reader: &dyn Reader, here: ShardAddress, epoch: Epoch) -> Vec<Message> {
    let Some(decision) = stored::decision(reader, epoch) else { return Vec::new() };
    let mut bytes = 0usize;
    let stored = decision.value.bits.iter().map_while(|entry| {
        let (batch, _) = stored::batch(reader, &entry.header)?;
        bytes = bytes.saturating_add(borsh::object_length(&batch).ok()?);
        (bytes <= BATCH_BYTES_MAX).then(|| Message::Batch(Box::new(batch), None))
    });
    let mut messages: Vec<Message> = stored.collect();
    messages.push(Message::Decision(Box::new(decision)));
    let header = stored::header(reader, here, epoch);
    messages.extend(header.map(|header| Message::Header(Box::new(header))));
    messages
}
