//! The tables of byte formats are checked against records of the worked example.

#![allow(clippy::arithmetic_side_effects, reason = "tests")]
use super::*;
use smt_api::example::{MEMO, NETWORK};
use smt_types::clock::SierpinskiClock;
use smt_types::crypto::Field;
use smt_types::evidence::{
    Acceptance, BadPayment, Evidence, Omission, SignedBatchHeader, SignedHeader,
};
use smt_types::log::{EntryHeader, LogVote, SignedEntryHeader};
use smt_types::report::{BatchBits, SourceCount};
use smt_types::vote::{Applied, Vote};
use smt_types::{
    Bitmap, Bounded, Digest, Epoch, Lamport, Receipt, ReplicaIndex, Signature, SnapshotHeader,
    View, hash,
};

fn page(name: &str) -> String {
    pages().into_iter().find(|page| page.0 == name).unwrap().1
}

#[test]
fn every_method_and_error_kind_is_listed() {
    let (methods, errors) = (page("rpc-methods.md"), page("errors.md"));
    for row in METHODS {
        assert!(methods.contains(&format!("## `{}`", row.name)), "{}", row.name);
    }
    for kind in ErrorKind::ALL {
        assert!(errors.contains(&format!("| `{kind}` |")), "{kind}");
    }
}

#[test]
fn the_printed_examples_have_the_types_of_their_methods() {
    for row in METHODS {
        let [params, reply] =
            [(row.params.example)(), (row.reply.example)()].map(|example| realistic("", example));
        assert!(
            smt_api::methods::decodes(row.name, &params, &reply),
            "{}: {params} {reply}",
            row.name
        );
    }
}

/// The cells of the first table behind `mark`, row by row.
fn table(mark: &str) -> Vec<Vec<String>> {
    let text = page("formats.md");
    let (_, rest) = text.split_once(mark).unwrap();
    let rows = rest
        .lines()
        .skip_while(|line| !line.starts_with('|'))
        .take_while(|line| line.starts_with('|'));
    rows.skip(2)
        .map(|row| row.trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect())
        .collect()
}

/// Cuts `bytes` along the fields of a table; those without a fixed length have the lengths given,
/// in order. Nothing may be left.
fn cut(mark: &str, mut bytes: &[u8], lengths: &[usize]) -> BTreeMap<String, Vec<u8>> {
    let mut lengths = lengths.iter().copied();
    let parts = table(mark).into_iter().map(|row| {
        let length = row[1].parse().unwrap_or_else(|_| lengths.next().unwrap());
        let (part, rest) = bytes.split_at_checked(length).unwrap_or_else(|| panic!("{}", row[0]));
        bytes = rest;
        (row[0].clone(), part.to_vec())
    });
    let parts = parts.collect();
    assert!(bytes.is_empty(), "{} bytes left", bytes.len());
    parts
}

#[test]
fn payment_table_is_the_encoding() {
    let signed = example::signed_payment();
    let bytes = signed.payment.to_bytes();
    let parts = cut("## Payment\n", &bytes, &[MEMO.len()]);
    assert_eq!(parts["network"], NETWORK.0.to_le_bytes());
    assert_eq!(parts["payer"], signed.payment.payer.as_bytes());
    assert_eq!(parts["payee"], signed.payment.payee.0);
    assert_eq!(parts["amount"], 1_000u64.to_le_bytes());
    assert_eq!(parts["memo length"], 3u32.to_le_bytes());
    assert_eq!(parts["memo"], MEMO.as_bytes());
    assert_eq!(signed.to_bytes(), [bytes.as_slice(), &signed.signature.0].concat());
}

#[test]
fn hand_over_table_is_the_encoding() {
    let committee = example::committee();
    let header = SnapshotHeader::genesis(&committee, Digest([1; 32]), smt_types::Amount(5));
    let signature = [&[2][..], &[3; 64], &[4; 64]].concat();
    let signatures =
        Bounded::truncated(vec![
            smt_types::header::HeaderSignature::from_bytes(&signature, 129)
                .unwrap();
            2
        ]);
    let members = Bounded::truncated(committee.members().to_vec());
    let hand_over = smt_types::HandOver { header: header.clone(), signatures, members };
    let parts = cut(
        "## Hand-over\n",
        &hand_over.to_bytes(),
        &[header.to_bytes().len(), 4 + 129 * 2, 4 + 192 * 3],
    );
    assert_eq!(parts["header"], header.to_bytes());
    assert_eq!(parts["signatures"], [&2u32.to_le_bytes()[..], &signature, &signature].concat());
    assert_eq!(parts["members"], hand_over.members.to_bytes());
}

#[test]
fn receipt_tables_are_the_encoding() {
    let receipt = example::receipt();
    let header = receipt.header.to_bytes();
    let parts = cut("1. Batch header:", &header, &[]);
    assert_eq!(parts["committee"], receipt.header.committee.0);
    assert_eq!(parts["root"], receipt.header.root.0);
    assert_eq!(parts["count"], 2u16.to_le_bytes());
    let mut whole = header;
    whole.extend(receipt.payment.to_bytes());
    whole.extend(receipt.path.index.to_le_bytes());
    whole.extend(1u32.to_le_bytes());
    for sibling in receipt.path.siblings.iter() {
        whole.extend(sibling.0);
    }
    whole.extend(2u32.to_le_bytes());
    for applied in receipt.applied.iter() {
        let bytes = applied.to_bytes();
        let parts = cut("4. Applied parts:", &bytes, &[3]);
        assert_eq!(parts["bits"], [2, 0, 0b11]);
        assert_eq!(parts["signature"], applied.signature.0);
        whole.extend(bytes);
    }
    whole.extend(0u32.to_le_bytes());
    assert_eq!([b"rcpt\x01".to_vec(), whole].concat(), receipt.to_bytes());
    let committee = example::committee();
    let keys = committee.keys(ReplicaIndex(0)).unwrap().to_bytes();
    assert_eq!(cut("*Committee digest*", &keys, &[])["ed25519"], keys[..32]);
}

#[test]
fn header_table_is_the_encoding() {
    let header = SnapshotHeader {
        network: NETWORK,
        shard: ShardAddress::new(2, 5).unwrap(),
        epoch: Epoch(6),
        predecessor: Digest([1; 32]),
        state: Digest([2; 32]),
        supply: smt_types::Amount(7),
        vector: Digest([3; 32]),
        lamport: Lamport(8),
        dense: smt_types::DenseTime::ZERO,
        committee: Field::from_u64(4),
        next: Field::from_u64(5),
        rules: smt_types::Rules(6),
        more: Field::from_u64(7),
        levels: SierpinskiClock::new(2),
        links: Digest([5; 32]),
    };
    let bytes = header.to_bytes();
    let parts = cut("## Snapshot header\n", &bytes, &[4 + 80 * 2]);
    assert_eq!(parts["shard"], [2, 5, 0, 0, 0]);
    assert_eq!(parts["state root"], [2; 32]);
    assert_eq!(parts["rules"], [6, 0]);
    assert_eq!(parts["links"], [5; 32]);
}

fn vote(receipt: &Receipt) -> Vote {
    Vote {
        committee: receipt.header.committee,
        gateway: receipt.header.gateway,
        number: receipt.header.number,
        header: receipt.header.digest(),
        replica: ReplicaIndex(2),
        bits: Bitmap::from_fn(2, |_| true),
        signature: Signature([9; 64]),
    }
}

/// Fields of a vote before its signature, along the table.
fn vote_fields(vote: &Vote) -> Vec<u8> {
    [
        &vote.committee.0[..],
        &[vote.gateway.0],
        &vote.number.0.to_le_bytes(),
        &vote.header.0,
        &[vote.replica.0],
        &vote.bits.to_bytes(),
    ]
    .concat()
}

#[test]
fn evidence_tables_are_the_encoding() {
    let receipt = example::receipt();
    let (header, payment, path) =
        (receipt.header.clone(), receipt.payment.clone(), receipt.path.clone());
    let vote = vote(&receipt);
    let fields = vote_fields(&vote);
    assert_eq!(vote.to_bytes(), [&fields[..], &[9; 64]].concat());
    assert_eq!(vote.digest(), hash::hash(Domain::Vote, &fields));
    let carried = [header.to_bytes(), payment.to_bytes(), path.to_bytes()].concat();
    let signed = SignedBatchHeader { header: header.clone(), signature: Signature([8; 64]) };
    let acceptance = Acceptance {
        vote: vote.clone(),
        header: header.clone(),
        payment: payment.clone(),
        path: path.clone(),
    };
    let applied = Applied {
        committee: header.committee,
        header: header.digest(),
        replica: ReplicaIndex(2),
        bits: vote.bits.clone(),
        open_epoch: Epoch(4),
        signature: Signature([7; 64]),
    };
    let applied_fields = [
        &header.committee.0[..],
        &header.digest().0,
        &[2],
        &vote.bits.to_bytes(),
        &4u64.to_le_bytes(),
    ]
    .concat();
    assert_eq!(applied.to_bytes(), [&applied_fields[..], &[7; 64]].concat());
    assert_eq!(applied.digest(), hash::hash(Domain::Applied, &applied_fields));
    let report = smt_types::report::Report {
        network: header.network,
        shard: header.shard,
        committee: header.committee,
        epoch: Epoch(5),
        view: View(1),
        replica: ReplicaIndex(2),
        base: Digest([1; 32]),
        bits: Bounded::truncated(vec![BatchBits {
            gateway: header.gateway,
            number: header.number,
            header: header.digest(),
            bits: vote.bits.clone(),
        }]),
        contested: Bounded::truncated(vec![payment.payment.slot()]),
        runs: Bounded::truncated(vec![(payment.payment.slot(), 1)]),
        sources: Bounded::truncated(vec![SourceCount {
            source: header.shard,
            count: 11,
            epoch: Epoch(3),
            chain: Digest([5; 32]),
        }]),
        lamport: Lamport(12),
        dense: header.dense,
        log: smt_types::LogPoint { position: 13, entry: Digest([6; 32]) },
        doubt: true,
        approvals: Bounded::truncated(vec![smt_types::Reconfiguration::Rules(smt_types::Rules(2))]),
        signature: Signature([6; 64]),
    };
    let one = 1u32.to_le_bytes();
    let report_fields = [
        &header.network.0.to_le_bytes()[..],
        &header.shard.to_bytes(),
        &header.committee.0,
        &5u64.to_le_bytes(),
        &1u32.to_le_bytes(),
        &[2],
        &[1; 32],
        &one,
        &[header.gateway.0],
        &header.number.0.to_le_bytes(),
        &header.digest().0,
        &vote.bits.to_bytes(),
        &one,
        &payment.payment.payer.address().0,
        &payment.payment.seq.0.to_le_bytes(),
        &one,
        &payment.payment.payer.address().0,
        &payment.payment.seq.0.to_le_bytes(),
        &1u16.to_le_bytes(),
        &one,
        &header.shard.to_bytes(),
        &11u64.to_le_bytes(),
        &3u64.to_le_bytes(),
        &[5; 32],
        &12u64.to_le_bytes(),
        &header.dense.to_bytes(),
        &13u64.to_le_bytes(),
        &[6; 32],
        &[1],
        &one,
        &[1, 2, 0],
    ]
    .concat();
    assert_eq!(report.to_bytes(), [&report_fields[..], &[6; 64]].concat());
    assert_eq!(report.digest(), hash::hash(Domain::Report, &report_fields));
    let cut_vote = smt_types::cut::CutVote {
        committee: header.committee,
        epoch: Epoch(5),
        view: View(1),
        phase: smt_types::cut::Phase::Commit,
        value: Digest([3; 32]),
        replica: ReplicaIndex(2),
        signature: Signature([5; 64]),
    };
    let cut_fields =
        [&header.committee.0[..], &5u64.to_le_bytes(), &1u32.to_le_bytes(), &[1], &[3; 32], &[2]]
            .concat();
    assert_eq!(cut_vote.to_bytes(), [&cut_fields[..], &[5; 64]].concat());
    assert_eq!(cut_vote.digest(), hash::hash(Domain::CutVote, &cut_fields));
    let snapshot =
        SnapshotHeader::genesis(&example::committee(), Digest([2; 32]), smt_types::Amount(7));
    let signed_snapshot = SignedHeader {
        header: snapshot.clone(),
        signature: smt_types::header::HeaderSignature {
            replica: ReplicaIndex(2),
            ed25519: Signature([1; 64]),
            jub: smt_types::JubSignature([2; 64]),
        },
    };
    let entry = SignedEntryHeader {
        header: EntryHeader {
            salt: smt_types::Digest::ZERO,
            network: header.network,
            shard: header.shard,
            committee: header.committee,
            term: Epoch(5),
            sequencer: ReplicaIndex(2),
            position: 9,
            before: Digest([1; 32]),
            root: Digest([2; 32]),
            count: 3,
            lamport: header.lamport,
            dense: header.dense,
        },
        signature: Signature([5; 64]),
    };
    let (place, stamps) = (
        [header.network.to_bytes(), header.shard.to_bytes()],
        [header.lamport.to_bytes(), header.dense.to_bytes()],
    );
    let entry_fields = [
        &place.concat()[..],
        &header.committee.0,
        &5u64.to_le_bytes(),
        &[2],
        &9u64.to_le_bytes(),
        &[1; 32],
        &[2; 32],
        &3u16.to_le_bytes(),
        &stamps.concat(),
        &[0; 32],
    ]
    .concat();
    assert_eq!(entry.header.digest(), hash::hash(Domain::EntryHeader, &entry_fields));
    let log_vote = LogVote {
        committee: header.committee,
        term: Epoch(5),
        point: smt_types::LogPoint { position: 9, entry: Digest([3; 32]) },
        phase: smt_types::cut::Phase::Commit,
        replica: ReplicaIndex(2),
        signature: Signature([5; 64]),
    };
    let log_vote_fields =
        [&header.committee.0[..], &5u64.to_le_bytes(), &9u64.to_le_bytes(), &[3; 32], &[1], &[2]]
            .concat();
    assert_eq!(log_vote.digest(), hash::hash(Domain::LogVote, &log_vote_fields));
    let twice = |bytes: Vec<u8>| [bytes.clone(), bytes].concat();
    let records: Vec<(Evidence, Vec<u8>)> = vec![
        (
            Evidence::Batches(Box::new([signed.clone(), signed.clone()])),
            twice([header.to_bytes(), vec![8; 64]].concat()),
        ),
        (Evidence::Votes(Box::new([vote.clone(), vote.clone()])), twice(vote.to_bytes())),
        (
            Evidence::Acceptances(Box::new([acceptance.clone(), acceptance])),
            twice([vote.to_bytes(), carried.clone()].concat()),
        ),
        (
            Evidence::Headers(Box::new([signed_snapshot.clone(), signed_snapshot])),
            twice([snapshot.to_bytes(), vec![2], vec![1; 64], vec![2; 64]].concat()),
        ),
        (
            Evidence::CutVotes(Box::new([cut_vote.clone(), cut_vote.clone()])),
            twice(cut_vote.to_bytes()),
        ),
        (
            Evidence::Omission(Box::new(Omission {
                applied: applied.clone(),
                header: header.clone(),
                payment: payment.clone(),
                path: path.clone(),
                report: report.clone(),
            })),
            [applied.to_bytes(), carried.clone(), report.to_bytes()].concat(),
        ),
        (
            Evidence::BadPayment(Box::new(BadPayment {
                batch: signed,
                payment: payment.clone(),
                path: path.clone(),
            })),
            [header.to_bytes(), vec![8; 64], payment.to_bytes(), path.to_bytes()].concat(),
        ),
        (
            Evidence::Entries(Box::new([entry.clone(), entry])),
            twice([entry_fields, vec![5; 64]].concat()),
        ),
        (
            Evidence::LogVotes(Box::new([log_vote, log_vote])),
            twice([log_vote_fields, vec![5; 64]].concat()),
        ),
    ];
    let table = table("## Evidence\n");
    assert_eq!(records.len(), table.len());
    for ((evidence, bytes), row) in records.iter().zip(&table) {
        let (byte, kind) = (&row[0], row[1].trim_matches('`'));
        assert_eq!(evidence.kind(), kind);
        let whole = [vec![byte.parse().unwrap()], bytes.clone()].concat();
        assert_eq!(evidence.to_bytes(), whole, "{kind}");
        assert_eq!(evidence.id(), hash::hash(Domain::Evidence, &whole), "{kind}");
    }
}

#[test]
fn account_proof_tables_are_the_encoding() {
    let (parts, present, absent) = example::account_proofs();
    let bytes = present.to_bytes();
    let proof = &bytes[212..];
    let head = [
        &parts.accounts.0[..],
        &parts.supply.0.to_le_bytes(),
        &parts.outbox.0,
        &parts.cursors.0,
        &parts.history.0,
        &parts.objects.0,
        &parts.log.to_bytes(),
        &u32::try_from(proof.len()).unwrap().to_le_bytes(),
    ]
    .concat();
    assert_eq!(&bytes[..212], &head[..]);
    assert_eq!(parts.digest(), hash::hash(Domain::State, &bytes[..208]));
    // The end is the payer's leaf: tag, sum, length, balance and next seq.
    let end = [
        &[1][..],
        &5_000u64.to_le_bytes(),
        &16u16.to_le_bytes(),
        &5_000u64.to_le_bytes(),
        &1u64.to_le_bytes(),
    ]
    .concat();
    assert!(proof.ends_with(&end));
    assert_eq!(proof[..2], [0, 1], "root depth of a network of level 0, one level");
    let sum = 6_007u64.to_le_bytes();
    assert_eq!(
        proof[2..12],
        [&[0, 3][..], &sum].concat(),
        "no skip, sibling form with both siblings"
    );
    assert_eq!(proof.len(), 2 + 10 + 64 + end.len());
    // The other proof: midstate form, then the third account's leaf with its value.
    let bytes = absent.to_bytes();
    let proof = &bytes[212..];
    assert_eq!(proof[..12], [&[0, 1, 0, 128][..], &sum].concat());
    let end =
        [&7u64.to_le_bytes()[..], &16u16.to_le_bytes(), &7u64.to_le_bytes(), &[0; 8]].concat();
    assert_eq!(proof[44], 2, "tag, after a midstate of 32 bytes");
    assert_eq!(proof[77..], end, "after the key of 32 bytes");
}

#[test]
fn seq_proof_table_is_the_encoding() {
    let (parts, paid, _) = example::seq_proofs();
    let length = |bytes: &[u8]| u32::try_from(bytes.len()).unwrap().to_le_bytes();
    let fields = [
        &parts.to_bytes()[..],
        &2u64.to_le_bytes(),
        &2u32.to_le_bytes(),
        &paid.slot.transactions.0,
        &length(&paid.slot.history),
        &paid.slot.history,
        &length(&paid.slot.trie),
        &paid.slot.trie,
    ];
    let lengths = [fields[5].len(), fields[7].len()];
    let parts = cut("## Seq proof\n", &paid.to_bytes(), &lengths);
    assert_eq!(parts["transactions"], fields[3]);
    assert_eq!(paid.to_bytes(), fields.concat());
}
