//! Serves followers' requests from the store of any replica.
//!
//! A follower signs nothing and receives no broadcasts. It fetches whole cuts as a stream
//! ([`cut`]), like a replica that has been offline, and requests whatever else it lacks
//! ([`answer`]).

use crate::config::ANSWER_BYTES;
use crate::ports::Reader;
use crate::{channels, index, stored};
use smt_types::credit::{ChainPart, Stretch};
use smt_types::cut::Decision;
use smt_types::message::{Ask, Message, Time};
use smt_types::vote::Certificate;
use smt_types::{Bitmap, Digest, Epoch, Excerpt, ShardAddress};

const HEADERS_MAX: usize = 16;

/// Answers a follower's request to a replica of shard `here`. The answer is empty if the store has
/// nothing for it, or if only committee members may make that request.
#[must_use]
pub fn answer(reader: &dyn Reader, here: ShardAddress, now_us: u64, ask: &Ask) -> Vec<Message> {
    match ask {
        Ask::Time(asked_us) => vec![Message::Time(Time { asked_us: *asked_us, now_us })],
        Ask::Headers(epoch) => {
            let headers = stored::headers(reader, here, *epoch, HEADERS_MAX);
            headers.into_iter().map(|header| Message::Header(Box::new(header))).collect()
        }
        Ask::Credits { source, destination, first } => {
            channels::credits_for(reader, here, (*source, *destination), *first)
                .into_iter()
                .collect()
        }
        Ask::Chain { source, first, count } => {
            channels::chain_part(reader, here, (*source, here), *first, *count)
                .into_iter()
                .collect()
        }
        Ask::Consumed { by, of, .. } if *of == here => stored::linked_header(reader, *by)
            .map(|header| Message::Header(Box::new(header)))
            .into_iter()
            .collect(),
        Ask::HandOvers(known) => stored::hand_overs_for(reader, known),
        Ask::Excerpt(digest, bits) => stored_excerpt(reader, digest, bits).into_iter().collect(),
        Ask::Log(term, position) => {
            let entries =
                stored::answer_entries(reader, *term, *position, ANSWER_BYTES).into_iter();
            entries.map(|entry| Message::Entry(Box::new(entry), None)).collect()
        }
        Ask::LogBack { term, after, last } => {
            let entries = stored::answer_entries_back(reader, *term, (*after, *last), ANSWER_BYTES);
            entries.into_iter().map(|entry| Message::Entry(Box::new(entry), None)).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the messages that a node needs to execute the cut of `epoch`, in the order in which the
/// node can use them: the decision, the credits, the log entries, the batches, and the certified
/// header if that exists yet.
///
/// The first `skip` messages are left out, so that a transfer can resume. Log entries, batches and
/// the header are read from the store only when the iterator reaches them.
///
/// Returns `None` if this replica has not executed the cut itself, or has pruned it.
pub fn cut(
    reader: &dyn Reader,
    here: ShardAddress,
    epoch: Epoch,
    skip: usize,
) -> Option<impl Iterator<Item = Message>> {
    // A cut that came with a state fetched from peers (`is_fetched`) has no batches in this store.
    let decision =
        stored::decision(reader, epoch).filter(|_| !stored::is_fetched(reader, epoch))?;
    let batches: Vec<Part> = decision
        .value
        .bits
        .iter()
        .map(|entry| Part::Excerpt(entry.header, entry.bits.clone()))
        .collect();
    let mut parts = vec![Part::Decision(Box::new(decision))];
    for (source, ends) in index::consumed_parcels(reader, epoch) {
        parts.extend(
            stretches(reader, source, &ends)
                .map(|parcels| Part::Chain(ChainPart { source, parcels })),
        );
    }
    parts.extend(
        stored::entry_keys(reader, epoch).map(|(position, term)| Part::Entry(position, term)),
    );
    let read = move |part| match part {
        Part::Decision(decision) => Some(Message::Decision(decision)),
        Part::Chain(part) => Some(Message::Chain(Box::new(part))),
        Part::Entry(position, term) => {
            Some(Message::Entry(Box::new(stored::ENTRIES.get(reader, (position, term))?), None))
        }
        Part::Excerpt(digest, bits) => stored_excerpt(reader, &digest, &bits),
        Part::Header => {
            Some(Message::Header(Box::new(stored::HEADERS.get(reader, (here, epoch))?)))
        }
    };
    Some(parts.into_iter().chain(batches).chain([Part::Header]).skip(skip).filter_map(read))
}

fn stored_excerpt(reader: &dyn Reader, digest: &Digest, bits: &Bitmap) -> Option<Message> {
    excerpt(stored::BATCHES.get(reader, *digest)?.0, bits, None)
}

/// Returns the message with the payments `bits` of `source`. Returns `None` if one of them is
/// missing, or if there are none, because peers refuse an empty excerpt.
pub(crate) fn excerpt(
    source: Excerpt,
    bits: &Bitmap,
    votes: Option<Certificate>,
) -> Option<Message> {
    let excerpt = source.only(bits).filter(|_| !bits.is_empty())?;
    Some(Message::Excerpt(Box::new(excerpt), votes.map(Box::new)))
}

enum Part {
    Decision(Box<Decision>),
    Chain(ChainPart),
    /// A log entry's position and term.
    Entry(u64, Epoch),
    Excerpt(Digest, Bitmap),
    Header,
}

/// Reads the parcels that a cut has consumed from `source`, and groups them into [`Stretch`]es.
/// `ends` has the channel's count after each parcel.
///
/// The last stretch comes first, because the receiver verifies the parcels' hash chain backwards.
fn stretches(
    reader: &dyn Reader,
    source: ShardAddress,
    ends: &[u64],
) -> impl Iterator<Item = Stretch> {
    let first = ends.first().map_or(0, |end| end.saturating_sub(1));
    let ending_at = move |count| stored::stretch(reader, stored::INBOX, source, first, count);
    let earlier = move |later: &Stretch| ending_at(later.0.first()?.before().count);
    std::iter::successors(ends.last().copied().and_then(ending_at), earlier)
}
