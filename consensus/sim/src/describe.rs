//! Effects and messages in a line, for the event log.

use smt_consensus::{Effect, Event};
use smt_types::credit::Stretch;
use smt_types::message::Message;

/// An event.
#[must_use]
pub fn describe_event(event: &Event) -> String {
    match event {
        Event::Header(header) => format!("header {}", header.header.epoch),
        Event::Evidence(evidence, replica) => {
            format!("evidence {} against {replica}", evidence.kind())
        }
        Event::HandOver(hand_over) => {
            format!("hand-over {} of {}", hand_over.header.epoch, hand_over.header.shard)
        }
        other => format!("{other:?}"),
    }
}

/// An effect.
#[must_use]
pub fn describe(effect: &Effect) -> String {
    match effect {
        Effect::Send(to, message) => format!("-> {to}: {}", brief(message)),
        Effect::Broadcast(message) => format!("-> all: {}", brief(message)),
        Effect::Publish(header) => format!("publishes header {}", header.header.epoch),
        Effect::Reply(_, id, answer) => format!("answers {id:?}: {answer:?}"),
        Effect::Done(token, answer) => format!("answers call {token}: {answer:?}"),
        Effect::Event(event) => describe_event(event),
    }
}

/// A message.
#[must_use]
pub fn brief(message: &Message) -> String {
    let bits =
        |bits: &smt_types::Bitmap| bits.iter().map(|i| i.to_string()).collect::<Vec<_>>().join(",");
    match message {
        Message::Batch(b, _) => {
            let ids = b
                .payments
                .iter()
                .map(|p| format!("{:?}", p.payment.id()))
                .collect::<Vec<_>>()
                .join(" ");
            format!("batch {}/{} {:?}: {ids}", b.header.gateway, b.header.number, b.header.digest())
        }
        Message::Vote(v, _) => format!("vote {:?} [{}]", v.header, bits(&v.bits)),
        Message::Certificate(c) => {
            let votes =
                c.votes.iter().map(|vote| format!(" {}[{}]", vote.replica, bits(&vote.bits)));
            format!("certificate {:?} by{}", c.header, votes.collect::<String>())
        }
        Message::Applied(a) => {
            format!(
                "applied {:?} by {} [{}] open {}",
                a.header,
                a.replica,
                bits(&a.bits),
                a.open_epoch
            )
        }
        Message::Report(r) => format!("report {}/{} of {} batches", r.epoch, r.view, r.bits.len()),
        Message::Proposal(p) => {
            format!(
                "proposal {}/{} {:?}, {} reports",
                p.epoch,
                p.view,
                p.value.digest(),
                p.reports.len()
            )
        }
        Message::CutVote(v) => {
            format!("{:?} {}/{} {:?} by {}", v.phase, v.epoch, v.view, v.value, v.replica)
        }
        Message::ViewChange(c, _) => format!("view change {}/{} by {}", c.epoch, c.view, c.replica),
        Message::Decision(d) => format!("decision {}", d.value.epoch),
        Message::HeaderSignature(s) => {
            format!("header signature {} by {}", s.header.epoch, s.signature.replica)
        }
        Message::Header(h) => format!("header {} of {}", h.header.epoch, h.header.shard),
        Message::Credits(b) => {
            format!("credits {} under header {}", numbers(&b.parcels), b.header.header.epoch)
        }
        Message::Excerpt(excerpt, _) => format!(
            "payments {:?} of batch {}/{}",
            excerpt.bits.iter().collect::<Vec<_>>(),
            excerpt.header.gateway,
            excerpt.header.number
        ),
        Message::Chain(part) => format!("credits {} of {}", numbers(&part.parcels), part.source),
        Message::Ask(ask) => format!("{ask:?}"),
        Message::Operations(list) => {
            format!("operations {:?}", list.iter().map(|s| s.operation.id()).collect::<Vec<_>>())
        }
        Message::Entry(entry, vote) => {
            let header = &entry.signed.header;
            let with = if vote.is_some() { " with vote" } else { "" };
            format!(
                "entry {} of term {} {:?}, {} items{with}",
                header.position,
                header.term,
                header.digest(),
                header.count
            )
        }
        Message::LogVote(vote) => {
            format!(
                "{:?} entry {} {:?} by {}",
                vote.phase, vote.point.position, vote.point.entry, vote.replica
            )
        }
        Message::Cursor(cursor) => format!("cursor {} {:?}", cursor.count, cursor.chain),
        Message::Standing(standing) => format!("{standing:?}"),
        Message::LogCertificate(c) => {
            format!("quorum of {:?} for entry {}", c.phase, c.point.position)
        }
        other => other.kind().into(),
    }
}

/// The numbers of the credits in a stretch.
fn numbers(Stretch(parcels): &Stretch) -> String {
    let ends = parcels.first().zip(parcels.last());
    ends.map_or("none".into(), |(first, last)| {
        format!("{}..{}", first.before().count, last.after().count)
    })
}
