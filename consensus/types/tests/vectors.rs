//! Every record that is hashed or signed, compared with `vectors/records.json`.
//! `consensus/vectors/vectors_types.py` recomputes that file from the written rules.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "tests"
)]

#[path = "../../crypto/tests/vectors/values.rs"]
mod values;

use serde_json::Value;
use smt_types::batch::{self, BatchPath, Excerpt};
use smt_types::claim::{Claim, Tiling};
use smt_types::crypto::{Field, JubSecretKey, SecretKey};
use smt_types::cut::Phase;
use smt_types::header::CertifiedHeader;
use smt_types::log::{Entry, LogVote};
use smt_types::operation::{Cause, Failure, MAX_OPERATION_BYTES};
use smt_types::receipt::{AppliedPart, MAX_RECEIPT_BYTES, ReceiptError};
use smt_types::vote::{Applied, Vote};
use smt_types::*;
use std::path::PathBuf;
use values::{data, rows, text};

fn read() -> Value {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("vectors/records.json");
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

fn field(value: &Value, name: &str) -> Field {
    Field::from_decimal(text(value, name)).unwrap()
}

/// Decodes, and checks that encoding gives the same bytes back and that no shorter or longer input
/// is taken.
fn exact<T: Canonical>(bytes: &[u8]) -> T {
    let value = T::from_bytes(bytes, bytes.len()).unwrap();
    assert_eq!(value.to_bytes(), bytes);
    assert!(T::from_bytes(&bytes[..bytes.len() - 1], bytes.len()).is_err());
    let longer = [bytes, &[0]].concat();
    assert!(T::from_bytes(&longer, longer.len()).is_err());
    value
}

fn check_payments(file: &Value) -> Vec<SignedPayment> {
    let check = |row: &Value| {
        let number = |name| text(row, name).parse::<u64>().unwrap();
        let key = SecretKey::from_seed(data(row, "seed").try_into().unwrap());
        let payment = Payment {
            network: NetworkId(u32::try_from(row["network"].as_u64().unwrap()).unwrap()),
            payer: PublicKey::from_bytes(data(row, "payer").try_into().unwrap()).unwrap(),
            seq: Seq(number("seq")),
            payee: Address(data(row, "payee").try_into().unwrap()),
            amount: Amount(number("amount")),
            memo: Bounded::new(data(row, "memo")).unwrap(),
            request: smt_types::RequestId(data(row, "request").try_into().unwrap()),
        };
        assert_eq!(key.public(), payment.payer);
        assert_eq!(payment.request.lane(), number("lane"));
        assert_eq!(payment.request.expires_us(), number("expires_us"));
        assert_eq!(payment.id().to_string(), text(row, "id"));
        let signed = payment.sign(&key);
        assert_eq!(hex::encode(signed.to_bytes()), text(row, "bytes"));
        assert_eq!(exact::<SignedPayment>(&data(row, "bytes")), signed);
        assert_eq!(signed.leaf().to_hex(), text(row, "leaf"));
        assert!(signed.is_signed());
        signed
    };
    rows(file, "payments").iter().map(check).collect()
}

fn check_committee(file: &Value) -> Committee {
    let row = &file["committee"];
    let members: Bounded<ReplicaKeys, 27> = exact(&data(row, "members"));
    for (i, keys) in (0..).zip(members.iter()) {
        let (ed25519, jub) =
            (SecretKey::from_seed([0x10 + i; 32]), JubSecretKey::from_seed([0x20 + i; 32]));
        assert_eq!(*keys, ReplicaKeys::prove(&ed25519, &jub));
    }
    let committee =
        Committee::new(NetworkId(7), text(row, "shard").parse().unwrap(), members.into_inner())
            .unwrap();
    assert_eq!(committee.digest().to_hex(), text(row, "digest"));
    assert_eq!(committee.element().to_decimal(), text(row, "element"));
    committee
}

#[test]
fn records() {
    let file = read();
    let payments = check_payments(&file);
    let committee = check_committee(&file);
    let shard = committee.shard();

    let row = &file["batch"];
    let batch: Batch = exact(&data(row, "bytes"));
    let header = &batch.header;
    let leaves: Vec<Digest> = payments.iter().map(SignedPayment::leaf).collect();
    assert!(batch.is_consistent());
    let second = Excerpt::from(batch.clone()).only(&Bitmap::from_fn(3, |index| index == 1));
    assert_eq!(second, Some(exact(&data(&file["excerpt"], "bytes"))));
    assert_eq!(*batch.payments, *payments);
    assert_eq!(batch::root(&leaves).to_hex(), text(row, "root"));
    assert_eq!(header.digest().to_hex(), text(row, "digest"));
    assert_eq!(
        (header.network, header.shard, header.committee),
        (NetworkId(7), shard, committee.digest())
    );
    assert_eq!((header.gateway, header.number, header.count), (ReplicaIndex(1), BatchNumber(5), 3));
    let dense =
        DenseTime { time_us: 1_770_000_000_000_000, shard: shard.index(), replica: 1, counter: 3 };
    assert_eq!((header.lamport, header.dense), (Lamport(99), dense));
    assert!(
        committee
            .keys(header.gateway)
            .unwrap()
            .ed25519
            .verify(header.digest().as_bytes(), &batch.signature)
    );

    for (row, (replica, bits)) in
        rows(&file, "votes").iter().zip([(0, [true; 3]), (2, [false, true, true])])
    {
        let vote: Vote = exact(&data(row, "bytes"));
        assert_eq!(vote.digest().to_hex(), text(row, "digest"));
        assert_eq!(vote.bits, Bitmap::from_fn(3, |i| bits[usize::from(i)]));
        assert_eq!(
            (vote.replica, vote.header, vote.number),
            (ReplicaIndex(replica), header.digest(), BatchNumber(5))
        );
        let key = SecretKey::from_seed([0x10 + replica; 32]);
        assert_eq!(vote.signature, key.sign(vote.digest().as_bytes()));
    }
    for (row, replica) in rows(&file, "applied").iter().zip([0u8, 2]) {
        let applied: Applied = exact(&data(row, "bytes"));
        assert_eq!(applied.digest().to_hex(), text(row, "digest"));
        assert_eq!(
            (applied.replica, applied.open_epoch),
            (ReplicaIndex(replica), Epoch(4 + u64::from(replica)))
        );
        let key = SecretKey::from_seed([0x10 + replica; 32]);
        assert_eq!(applied.signature, key.sign(applied.digest().as_bytes()));
    }
    for row in rows(&file, "receipts") {
        let bytes = data(row, "bytes");
        let receipt: Receipt = exact(&bytes);
        let index = u16::try_from(row["index"].as_u64().unwrap()).unwrap();
        assert_eq!(receipt.path, BatchPath::of(&leaves, index).unwrap());
        let shown = receipt.verify(&committee, &RealChecker).unwrap();
        assert_eq!(shown.id().to_string(), text(row, "payment"));
        assert_eq!(shown.epoch(), Epoch(row["epoch"].as_u64().unwrap()));
    }
}

#[test]
fn receipt_with_any_bit_flipped_is_refused() {
    let file = read();
    let committee = check_committee(&file);
    // The second has a hand-over before its committee and one after it. Those take milliseconds, so
    // one bit of each byte has to do.
    let (plain, later) = (&rows(&file, "receipts")[0], &rows(&file["seats"], "receipts")[1]);
    for (bytes, step) in [(data(plain, "bytes"), 1), (data(later, "bytes"), 8)] {
        assert!(bytes.len() <= MAX_RECEIPT_BYTES);
        for (position, bit) in
            (0..bytes.len()).flat_map(|at| (at % step..8).step_by(step).map(move |bit| (at, bit)))
        {
            let mut changed = bytes.clone();
            changed[position] ^= 1 << bit;
            let refused = match Receipt::from_bytes(&changed, MAX_RECEIPT_BYTES) {
                Ok(receipt) => receipt.verify(&committee, &RealChecker).is_err(),
                Err(_) => true,
            };
            assert!(refused, "byte {position}, bit {bit}");
        }
    }
}

#[test]
fn snapshot_header() {
    let file = read();
    let committee = check_committee(&file);
    let row = &file["header"];
    let header: SnapshotHeader = exact(&data(row, "bytes"));
    assert_eq!(header.digest().to_hex(), text(row, "digest"));
    assert_eq!(header.poseidon(), field(row, "poseidon"));
    assert_eq!(
        (header.epoch, header.supply, header.lamport),
        (Epoch(3), Amount(10u64.pow(15)), Lamport(1234))
    );
    let [[first, second]] = header.levels.levels.as_slice() else { panic!("one level") };
    assert_eq!((first.sent, first.received, first.epoch), ((1 << 64) + 1, 5, 2));
    assert_eq!((second.sent, second.received, second.epoch), (0, 1 << 127, 1));
    let certified: CertifiedHeader = exact(&data(row, "certified"));
    assert_eq!(certified.header, header);
    assert_eq!(certified.verify(&committee, &RealChecker), Ok(()));
}

#[test]
fn claim_of_a_triangle() {
    let row = &read()["claim"];
    let claim: Claim = exact(&data(row, "bytes"));
    for level in 0..5 {
        let hash = claim.hash(Tiling::new(level, 3).unwrap(), &field(row, "keys"));
        assert_eq!(hash, field(&row["by_level"][usize::from(level)], "hash"), "level {level}");
    }
}

#[test]
fn seat_records() {
    let file = read();
    let (genesis, seats) = (check_committee(&file), &file["seats"]);
    let bytes =
        rows(seats, "hand_overs").iter().map(|text| hex::decode(text.as_str().unwrap()).unwrap());
    let hand_overs: Vec<HandOver> = bytes.map(|bytes| exact(&bytes)).collect();
    let succession = Succession::verify(genesis.clone().into(), &hand_overs, &RealChecker).unwrap();
    assert_eq!(succession.committees().count(), rows(seats, "receipts").len());
    for (row, committee) in rows(seats, "receipts").iter().zip(succession.committees()) {
        assert_eq!(committee.digest().to_hex(), text(row, "committee"));
        let shown = exact::<Receipt>(&data(row, "bytes")).verify(&genesis, &RealChecker).unwrap();
        let epoch = |name: &str| row[name].as_u64().map(Epoch);
        assert_eq!(
            (Some(shown.epoch()), shown.served()),
            (epoch("epoch"), (epoch("since").unwrap(), epoch("until")))
        );
    }
    let (seat, new) = (ReplicaIndex(2), hand_overs[0].members[2].clone());
    let change = Reconfiguration::Seat(Box::new(SeatChange {
        seat,
        old: genesis.members()[2].ed25519,
        new,
    }));
    let report: report::Report = exact(&data(&seats["report"], "bytes"));
    assert_eq!(report.digest().to_hex(), text(&seats["report"], "digest"));
    assert_eq!(*report.approvals, [change.clone(), Reconfiguration::Rules(Rules(2))]);
    assert!(
        report.is_well_formed()
            && genesis.members()[1].ed25519.verify(&report.digest().0, &report.signature)
    );
    assert_eq!(report.run_behind(&report.contested[0]), 9);
    let value: CutValue = exact(&data(&seats["value"], "bytes"));
    assert_eq!(value.digest().to_hex(), text(&seats["value"], "digest"));
    assert_eq!(value.announced, Some(change));
}

#[test]
fn receipt_needs_the_hand_overs_of_its_committee_and_no_others() {
    let file = read();
    let genesis = check_committee(&file);
    let receipts: Vec<Receipt> =
        rows(&file["seats"], "receipts").iter().map(|row| exact(&data(row, "bytes"))).collect();
    let with = |receipt: &Receipt, numbers: &[usize]| {
        let hand_overs = Bounded::truncated(
            numbers.iter().map(|at| receipts[2].hand_overs[*at].clone()).collect(),
        );
        Receipt { hand_overs, ..receipt.clone() }
            .verify(&genesis, &RealChecker)
            .map(|shown| shown.served())
    };
    // As it was made while its committee served.
    assert_eq!(with(&receipts[1], &[0]), Ok((Epoch(4), None)));
    assert_eq!(with(&receipts[1], &[]), Err(ReceiptError::Foreign));
    assert_eq!(with(&receipts[0], &[0, 1]), Err(ReceiptError::Foreign));
    for numbers in [&[1][..], &[1, 0], &[0, 0]] {
        assert!(
            matches!(with(&receipts[2], numbers), Err(ReceiptError::HandOver(_))),
            "{numbers:?}"
        );
    }
    // The first committee signs on after it has closed.
    let mut late = receipts[0].clone();
    let mut parts = late.applied.to_vec();
    parts[0].open_epoch = Epoch(5);
    let AppliedPart { replica, bits, open_epoch, signature } = parts[0].clone();
    let applied = Applied {
        committee: genesis.digest(),
        header: late.header.digest(),
        replica,
        bits,
        open_epoch,
        signature,
    };
    parts[0].signature = SecretKey::from_seed([0x10; 32]).sign(&applied.digest().0);
    late.applied = Bounded::truncated(parts);
    assert_eq!(with(&late, &[0]), Err(ReceiptError::Closed { epoch: Epoch(5), closed: Epoch(3) }));
}

#[test]
fn log_records() {
    let file = read();
    let committee = check_committee(&file);
    let row = &file["log"];
    let caller = SecretKey::from_seed([0x44; 32]);
    for (seq, (row, method)) in (0..).zip(rows(row, "operations").iter().zip([1, 5, u32::MAX])) {
        let signed: SignedOperation = exact(&data(row, "bytes"));
        assert_eq!(signed.operation.id().to_string(), text(row, "id"));
        assert_eq!((signed.operation.seq, signed.operation.method), (Seq(seq), method));
        assert_eq!(
            (signed.operation.lane, signed.operation.expires_us),
            (0x0102_0304_0506_0708, 1_770_000_120_000_000)
        );
        assert_eq!(signed.operation.payer, if seq == 1 { Payer::Caller } else { Payer::Object });
        assert_eq!(signed.operation.clone().sign(&caller), signed);
        assert!(data(row, "bytes").len() <= MAX_OPERATION_BYTES);
    }
    let entry: Entry = exact(&data(row, "entry"));
    let header = &entry.signed.header;
    assert!(entry.is_consistent());
    assert_eq!(
        (header.root.to_hex().as_str(), header.digest().to_hex().as_str()),
        (text(row, "root"), text(row, "digest"))
    );
    assert_eq!((header.term, header.sequencer, header.position), (Epoch(9), ReplicaIndex(1), 77));
    let keys = committee.keys(header.sequencer).unwrap();
    assert!(keys.ed25519.verify(header.digest().as_bytes(), &entry.signed.signature));
    let vote: LogVote = exact(&data(&row["vote"], "bytes"));
    assert_eq!(vote.digest().to_hex(), text(&row["vote"], "digest"));
    assert_eq!(
        (vote.point.entry, vote.phase, vote.replica),
        (header.digest(), Phase::Commit, ReplicaIndex(1))
    );
    assert!(keys.ed25519.verify(vote.digest().as_bytes(), &vote.signature));
}

#[test]
fn history_records_and_parcels() {
    use smt_types::credit::{Channel, Content, Credit, Parcel};
    use smt_types::proof::Record;
    let ([payer, payee], seq) = ([1, 2].map(|byte| Address::of_object([byte; 32])), Seq(5));
    let content = Content::Memo(smt_types::payment::call_memo(2, &[0x81, 7]).unwrap());
    let message = Credit {
        payer,
        seq,
        payment: PaymentId::of_message(&payer, seq),
        payee,
        amount: Amount(100),
        content,
    };
    let answer = message.reply(Amount::ZERO, Content::Answer(Bounded::truncated(vec![0xf6])));
    let credits = [message.clone(), answer, message.refused("sold_out", "too late")];
    let first = Parcel::new(Channel::default(), credits[..1].to_vec()).unwrap().after();
    let second = Parcel::new(first, credits[1..].to_vec()).unwrap().after();
    assert!(
        rows(&read()["log"], "chains")
            .iter()
            .eq([first, second].map(|after| after.chain.to_hex()).iter())
    );
    let credits = credits.map(Record::Credit);
    let failure =
        Failure { cause: Cause::Refused, kind: "sold_out".into(), text: "any text".into() };
    let (id, events) = (OperationId(Digest([3; 32])), [(payer, "sold".to_owned(), vec![7])]);
    let operations = [
        Record::of_operation(id, 77, &Ok(vec![0xf6]), &events),
        Record::of_operation(id, 77, &Err(failure), &[]),
    ];
    let keys: Vec<String> =
        credits.iter().chain(&operations).map(|record| Digest(record.key()).to_hex()).collect();
    assert!(rows(&read()["log"], "records").iter().eq(keys.iter()));
}

/// Decodes every change of one byte: what is accepted must encode to the bytes it came from.
fn one_form<T: Canonical>(bytes: &[u8]) {
    assert!(T::from_bytes(bytes, bytes.len()).is_ok());
    for position in 0..bytes.len() {
        for change in [0x01, 0x02, 0x04, 0x10, 0x40, 0x80, 0xff] {
            let mut changed = bytes.to_vec();
            changed[position] ^= change;
            if let Ok(value) = T::from_bytes(&changed, changed.len()) {
                assert_eq!(value.to_bytes(), changed, "byte {position}, change {change:02x}");
            }
        }
    }
}

#[test]
fn accepted_records_have_one_form() {
    let file = read();
    one_form::<SignedPayment>(&data(&rows(&file, "payments")[1], "bytes"));
    one_form::<Bounded<ReplicaKeys, 27>>(&data(&file["committee"], "members"));
    one_form::<Excerpt>(&data(&file["excerpt"], "bytes"));
    one_form::<Batch>(&data(&file["batch"], "bytes"));
    one_form::<Vote>(&data(&rows(&file, "votes")[0], "bytes"));
    one_form::<Applied>(&data(&rows(&file, "applied")[0], "bytes"));
    one_form::<Receipt>(&data(&rows(&file, "receipts")[1], "bytes"));
    one_form::<Receipt>(&data(&rows(&file["seats"], "receipts")[0], "bytes"));
    one_form::<report::Report>(&data(&file["seats"]["report"], "bytes"));
    one_form::<CutValue>(&data(&file["seats"]["value"], "bytes"));
    one_form::<CertifiedHeader>(&data(&file["header"], "certified"));
    one_form::<SignedOperation>(&data(&rows(&file["log"], "operations")[0], "bytes"));
    one_form::<LogVote>(&data(&file["log"]["vote"], "bytes"));
}

#[test]
fn a_later_version_of_a_genesis_or_receipt_is_told_from_damage() {
    fn check<T: smt_types::Canonical>(mark: &[u8]) {
        let is_newer = |mark: &[u8], version: u8| {
            let error = T::from_bytes(&[mark, &[version]].concat(), 5).err().unwrap();
            matches!(error, smt_types::DecodeError::Newer(_))
        };
        assert_eq!([0, 1, 2].map(|version| is_newer(mark, version)), [false, false, true]);
        assert!(!is_newer(b"junk", 2));
    }
    check::<smt_types::Genesis>(b"gens");
    check::<Receipt>(b"rcpt");
    check::<smt_types::proof::HistoryReceipt>(b"hist");
}
