//! Changing, dropping, adding or reordering anything in a segment is detected, even if the forger
//! mends the checksum.

use crate::support::{Shard, busy_lab};
use borsh::BorshDeserialize;
use smt_archive::body::Expected;
use smt_archive::frame::Frame;
use smt_archive::listing::segment_name;
use smt_archive::{ArchiveError, Preface, Segment, Span, segment};
use smt_ledger::history::{Body, RanEntry};
use smt_types::codec::to_bytes;
use smt_types::log::Item;
use smt_types::{Bounded, Epoch};

/// Writes segments as a forger would.
struct Forger {
    shard: Shard,
    preface: Preface,
    bodies: Vec<Body>,
    file: tempfile::NamedTempFile,
}

impl Forger {
    fn new() -> Forger {
        let shard = Shard::of(&busy_lab());
        let preface = shard.preface(shard.span());
        let bodies: Vec<Body> =
            Expected::all(&preface).map(|expected| shard.body(expected.epoch())).collect();
        assert!(bodies.iter().any(|body| !body.voids.is_empty()) && !preface.hand_overs.is_empty());
        assert!(bodies.iter().any(|body| body.payments.len() > 1 && body.entries.len() > 1));
        assert!(bodies.iter().any(|body| body.credits.len() > 1));
        let forger =
            Forger { shard, preface, bodies, file: tempfile::NamedTempFile::new().unwrap() };
        assert!(forger.is_accepted(&forger.preface, &forger.bodies));
        forger
    }

    fn verifies(&self, bytes: &[u8]) -> bool {
        std::fs::write(self.file.path(), bytes).unwrap();
        let trust = self.shard.trust();
        match Segment::open(self.file.path(), &trust)
            .and_then(|segment| segment.verify(&trust, |_| ()))
        {
            Ok(()) => true,
            Err(ArchiveError::Invalid { .. }) => false,
            Err(other) => panic!("a forgery is reported as this: {other}"),
        }
    }

    fn is_accepted(&self, preface: &Preface, bodies: &[Body]) -> bool {
        let mut bytes = segment::beginning(preface);
        bodies.iter().for_each(|body| bytes.extend(Frame::pack(body).as_bytes()));
        bytes.extend(blake3::hash(&bytes).as_bytes());
        self.verifies(&bytes)
    }

    fn refuses_body(&self, index: usize, forged: Body, what: &str) {
        let mut bodies = self.bodies.clone();
        bodies[index] = forged;
        assert!(!self.is_accepted(&self.preface, &bodies), "accepted in body {index}: {what}");
    }
}

/// All lists that differ from `list` by one dropped, repeated or swapped element, or by one of
/// `others` at any position.
fn rearranged<T: Clone + PartialEq>(list: &[T], others: &[T]) -> Vec<Vec<T>> {
    let mut all = Vec::new();
    let mut edit = |change: &dyn Fn(&mut Vec<T>)| {
        let mut changed = list.to_vec();
        change(&mut changed);
        all.extend((changed != list).then_some(changed));
    };
    for index in 0..list.len() {
        edit(&|list| drop(list.remove(index)));
        (0..index).for_each(|other| edit(&|list| list.swap(index, other)));
    }
    for index in 0..=list.len() {
        list.iter().chain(others).for_each(|added| edit(&|list| list.insert(index, added.clone())));
    }
    all
}

/// The values that differ from the one in `bytes` by one bit of one byte, with the offset of that
/// byte.
fn flipped<T: BorshDeserialize>(bytes: Vec<u8>) -> impl Iterator<Item = (usize, T)> {
    (0..bytes.len()).filter_map(move |offset| {
        let mut changed = bytes.clone();
        changed[offset] ^= 1 << (offset % 8);
        Some((offset, borsh::from_slice(&changed).ok()?))
    })
}

#[test]
fn any_change_to_the_bytes_of_a_file_is_detected() {
    let forger = Forger::new();
    let span = Span { first: 1, last: 2 };
    let archive = forger.shard.archive(span.last);
    let bytes = std::fs::read(archive.folder.path(&segment_name(span))).unwrap();
    assert!(forger.verifies(&bytes));
    for offset in 0..bytes.len() {
        let (before, after) = bytes.split_at(offset);
        let changed = [before, &[after[0] ^ (1 << (offset % 8))], &after[1..]].concat();
        for forged in [
            changed,
            before.to_vec(),
            [before, &after[1..]].concat(),
            [before, &[0], after].concat(),
        ] {
            assert!(!forger.verifies(&forged), "a change at byte {offset} is accepted");
        }
    }
    assert!(!forger.verifies(&[&bytes[..], &[0]].concat()));
}

#[test]
fn any_changed_field_of_a_preface_is_detected() {
    let shard = Shard::of(&busy_lab());
    let last = shard.span().last;
    let preface = shard.preface(Span { first: last - 2, last });
    assert!(preface.verify(&shard.trust()).is_ok() && !preface.hand_overs.is_empty());
    // A shorter span is a true preface too, and the name of the file catches it.
    let accepted = flipped::<Preface>(to_bytes(&preface))
        .filter(|(_, forged)| forged.span == preface.span && forged.verify(&shard.trust()).is_ok());
    assert_eq!(
        Vec::from_iter(accepted.map(|(offset, _)| offset)),
        [0usize; 0],
        "changes at these bytes are accepted"
    );
}

#[test]
fn any_changed_field_of_a_body_is_detected() {
    let forger = Forger::new();
    let trust = forger.shard.trust();
    for (expected, body) in Expected::all(&forger.preface).zip(&forger.bodies) {
        let is_accepted = |forged| {
            expected.verify(forged).and_then(|decided| decided.check_payers(&trust)).is_ok()
        };
        let accepted =
            flipped::<Body>(to_bytes(body)).filter(|(_, forged)| is_accepted(forged.clone()));
        assert_eq!(
            Vec::from_iter(accepted.map(|(offset, _)| offset)),
            [0usize; 0],
            "changes at these bytes of {body:?} are accepted"
        );
    }
}

#[test]
fn dropping_adding_or_reordering_any_record_is_detected() {
    let forger = Forger::new();
    for (index, body) in forger.bodies.iter().enumerate() {
        // Records that are added come from other epochs, so they are true and signed.
        let others = forger.bodies.iter().filter(|other| *other != body);
        macro_rules! rearrange {
            ($($list:ident),*) => {$(
                let foreign = Vec::from_iter(others.clone().filter_map(|other| other.$list.first().cloned()));
                for $list in rearranged(&body.$list, &foreign) {
                    forger.refuses_body(index, Body { $list, ..body.clone() }, stringify!($list));
                }
            )*};
        }
        rearrange!(payments, voids, credits, entries);
        for (number, entry) in body.entries.iter().enumerate() {
            for items in rearranged(&entry.items, &[]) {
                let mut forged = body.clone();
                forged.entries[number].items = items;
                forger.refuses_body(index, forged, "items");
            }
            for outcomes in rearranged(&entry.outcomes, &Vec::from_iter(body.outcomes().cloned())) {
                let mut forged = body.clone();
                forged.entries[number].outcomes = outcomes;
                forger.refuses_body(index, forged, "outcomes");
            }
        }
    }
}

#[test]
fn dropping_adding_or_reordering_epochs_or_signatures_is_detected() {
    let forger = Forger::new();
    let Forger { preface, bodies, .. } = &forger;
    for bodies in rearranged(bodies, &[Body::default()]) {
        assert!(!forger.is_accepted(preface, &bodies));
    }
    macro_rules! rearrange {
        ($($list:ident),*) => {$(
            for $list in rearranged(&preface.$list, &[]) {
                let forged = Preface { $list: Bounded::truncated($list), ..preface.clone() };
                // Any quorum certifies a header.
                let is_a_quorum = forged.signatures.len() == 2 && preface.signatures.len() == 3;
                assert!(is_a_quorum || forged.verify(&forger.shard.trust()).is_err(), stringify!($list));
            }
        )*};
    }
    rearrange!(summaries, signatures, hand_overs);
}

#[test]
fn a_segment_of_another_shard_is_refused() {
    let lab = busy_lab();
    let (own, other) = (
        Shard::of(&lab),
        Shard {
            address: lab.places[3].id.shard,
            store: lab.places[3].store.clone(),
            ..Shard::of(&lab)
        },
    );
    for first in [1, 3] {
        assert!(other.preface(Span { first, last: 4 }).verify(&own.trust()).is_err());
    }
}

#[test]
fn a_small_file_cannot_inflate_to_a_huge_value() {
    // Each record is as long as an account in a checkpoint. Anybody can open accounts at
    // consecutive addresses, so honest records can compress well too.
    let consecutive = (0..20_000).map(|at| [0, 0, 0, 0, 0, 0, 0, at, 1, 0, 0, 0]).collect();
    let read = |file: Vec<u8>| Frame::read_file::<Vec<[u32; 12]>>(&mut file.as_slice(), b"magic");
    for records in [vec![[0u32; 12]; 20_000], consecutive] {
        let mut compressed = [b"magic".as_slice(), Frame::pack(&records).as_bytes()].concat();
        compressed.extend(blake3::hash(&compressed).as_bytes());
        assert!(read(compressed).is_err());
        assert!(read(Frame::file_of(b"magic", &records)).unwrap() == records);
    }
}

#[test]
fn a_body_with_longer_lists_than_its_header_allows_is_not_even_decoded() {
    let forger = Forger::new();
    let (expected, body) = Expected::all(&forger.preface)
        .zip(&forger.bodies)
        .find(|(_, body)| !body.payments.is_empty() && !body.entries.is_empty())
        .unwrap();
    assert_eq!(expected.decode(&Frame::pack(body)).as_ref(), Ok(body));
    let outcome = forger.bodies.iter().flat_map(|body| body.outcomes()).next().unwrap();
    let mut forgeries = vec![body.clone(); 4];
    forgeries[0].payments.push(body.payments[0].clone());
    forgeries[1].entries.push(RanEntry { outcomes: Vec::new(), ..body.entries[0].clone() });
    forgeries[2].entries[0].items = vec![Item::Deliver { epoch: Epoch(0) }; 2_000];
    forgeries[3].entries[0].outcomes.push(outcome.clone());
    for forged in &forgeries {
        let frame = Frame::pack(forged);
        assert!(
            frame.unpack::<Body>(expected.bytes_max()).is_ok(),
            "its bytes are within the limit"
        );
        assert!(expected.decode(&frame).is_err());
    }
}

#[test]
fn forged_entries_are_refused_before_the_whole_body_is_in_memory() {
    let forger = Forger::new();
    let epochs = || Expected::all(&forger.preface).zip(&forger.bodies);
    assert!(epochs().all(|(expected, body)| expected.screen(&Frame::pack(body)).is_ok()));
    let (expected, body) = epochs().find(|(_, body)| body.outcomes().next().is_some()).unwrap();
    let at = body.entries.iter().position(|entry| !entry.outcomes.is_empty()).unwrap();
    let mut forgeries = vec![body.clone(); 2];
    forgeries[0].entries[at].items = vec![Item::Deliver { epoch: Epoch(0) }; 1_024];
    forgeries[1].entries[at].outcomes[0].outcome = Ok(vec![0; 1 << 20]);
    for forged in &forgeries {
        let frame = Frame::pack(forged);
        assert!(expected.decode(&frame).is_ok(), "its lists are within the limits");
        assert!(expected.screen(&frame).is_err());
    }
}

#[test]
fn a_frame_may_be_only_a_little_longer_than_its_value() {
    let noise = Vec::from_iter((0..=255u8).map(|seed| *blake3::hash(&[seed]).as_bytes()));
    let frame = Frame::pack(&noise);
    assert!(Frame::read(&mut frame.as_bytes(), to_bytes(&noise).len()).is_ok());
    assert!(Frame::read(&mut frame.as_bytes(), 6_000).is_err());
}
