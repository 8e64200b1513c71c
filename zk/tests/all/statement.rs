//! The statement of a proof over real cuts, and everything that must be refused: `circuits/vectors/statement.json` says for
//! each what the native check says. `scripts/circuits --test` holds the circuits against that file.
//!
//! To write it anew: `SMT_WRITE_VECTORS=1 cargo test --release -p smt-zk`. Then the circuits are about other values.

use crate::attacks::{self, attacks, describe, describe_previous, genesis_attacks, news, replace_committee, three};
use crate::common::{self, Network, keys, sign};

use serde_json::{Map, Value, json};
use smt_types::codec::Canonical;
use smt_types::crypto::Field;
use smt_types::header::CertifiedHeader;
use smt_types::signer::RealChecker;
use smt_types::{Bounded, Committee, Epoch, HandOver, ReplicaIndex, SeatChange, SnapshotHeader, Succession};
use smt_zk::{PublicState, Statement, StatementError};

/// One vector. `of`: the accepted one it was made from, whose inputs it has where it names no others.
struct Row {
    what: String,
    instance: String,
    of: Option<usize>,
    inputs: Map<String, Value>,
    refused: Option<StatementError>,
}

fn inputs(statement: &Statement) -> Map<String, Value> {
    let texts = |fields: &[Field]| fields.iter().map(Field::to_decimal).collect::<Vec<_>>();
    let inputs = smt_zk::statement(statement).unwrap();
    inputs.0.iter().map(|(name, values)| ((*name).to_owned(), json!(texts(values)))).collect()
}

#[derive(Default)]
struct Rows(Vec<Row>);

impl Rows {
    fn add(&mut self, what: &str, statement: &Statement, of: Option<usize>) -> usize {
        let (level, replicas) = statement.shape().unwrap();
        let instance = format!("statement-{level}-{replicas}-{}", statement.steps[0].committee.quorum());
        let mut inputs = inputs(statement);
        if let Some(of) = of {
            inputs.retain(|name, value| self.0[of].inputs[name] != *value);
        }
        let refused = statement.check(&RealChecker).err();
        self.0.push(Row { what: what.into(), instance, of, inputs, refused });
        self.0.len() - 1
    }

    fn accepted(&mut self, what: &str, statement: &Statement) -> usize {
        let row = self.add(what, statement, None);
        assert_eq!(self.0[row].refused, None, "{what}");
        row
    }

    fn json(&self) -> String {
        let line = |row: &Row| {
            let refused = row.refused.as_ref().map(|error| {
                let text = format!("{error:?}");
                text.split(['(', ' ']).next().unwrap().to_owned()
            });
            json!({
                "what": row.what, "instance": row.instance, "of": row.of, "inputs": row.inputs, "refused": refused
            })
            .to_string()
        };
        format!("[\n{}\n]\n", self.0.iter().map(line).collect::<Vec<_>>().join(",\n"))
    }
}

fn rows() -> Rows {
    let mut rows = Rows::default();
    let (network, statements, older) = three();
    let names = ["genesis", "two shards have paid", "two shards have received"];
    let indices: Vec<usize> = names.iter().zip(&statements).map(|(name, s)| rows.accepted(name, s)).collect();
    for (base, attacks) in [(2, attacks(&network, &older)), (0, genesis_attacks())] {
        for (what, attack) in attacks {
            let mut statement = statements[base].clone();
            attack(&mut statement);
            let row = rows.add(what, &statement, Some(indices[base]));
            assert_ne!(rows.0[row].refused, None, "{what}");
        }
    }
    let mut replaced = statements[2].clone();
    replace_committee(&mut replaced);
    replaced.steps[1].old.next = replaced.steps[1].new.committee;
    describe_previous(&mut replaced);
    let row = rows.add("another committee, which the previous header names", &replaced, Some(indices[2]));
    assert_eq!(rows.0[row].refused, None);
    for (level, replicas) in [(1, 9), (2, 3), (3, 3)] {
        let mut network = Network::new(level, replicas, 50);
        let first = network.genesis();
        // To the neighbour, to the other end, and on from there.
        let last = network.shards.len() - 1;
        let certified = [
            network.cut(0, &[(1, 3), (last, 20)], &[]),
            network.cut(last, &[(0, 1), (last - 1, 2)], &[0]),
            network.cut(1, &[(last, 9)], &[0]),
        ];
        let next = network.next(&first, &certified);
        let of = rows.accepted("three shards have paid", &next);
        if level == 2 {
            // What the statement does not show. The unit is for an account of shard 0.0, and full nodes see that it is.
            let mut claimed = next;
            let step = &mut claimed.steps[1];
            step.new.levels.levels[0][1].received += 1;
            step.new.supply.0 += 1;
            step.signatures = Some(sign(&step.new, &step.committee, &network.shards[1].keys));
            describe(&mut claimed);
            let row = rows.add("a committee takes what is in flight to its triangle", &claimed, Some(of));
            assert_eq!(rows.0[row].refused, None);
        }
    }
    rows
}

#[test]
fn vectors_are_what_the_native_check_says() {
    crate::common::check_vectors("statement.json", &rows().json());
}

/// What no circuit can be asked about is an error before.
#[test]
fn statements_of_no_shape_are_errors() {
    let (_, statements, _) = three();
    let good = &statements[1];
    assert_eq!(good.shape(), Ok((1, 3)));
    let mut fewer = good.clone();
    fewer.steps.pop();
    assert_eq!(fewer.check(&RealChecker), Err(StatementError::Shards(2)));
    assert_eq!(fewer.shape(), Err(StatementError::Shards(2)));
    for replicas in [4, 9] {
        let mut mixed = good.clone();
        let proofs = keys(2, replicas, 1).iter().map(common::Keys::prove).collect();
        mixed.steps[2].committee = Committee::new(common::NETWORK, mixed.steps[2].new.shard, proofs).unwrap();
        assert_eq!(mixed.shape(), Err(StatementError::Shape { level: 1, replicas: usize::from(replicas) }));
    }
    let single = Network::new(0, 3, 10);
    assert_eq!(single.genesis().shape(), Err(StatementError::Shape { level: 0, replicas: 3 }));
    let last = PublicState { number: u64::MAX, ..good.current.clone() };
    let committees: Vec<Committee> = good.steps.iter().map(|step| step.committee.clone()).collect();
    let next = Statement::next(good.origin.clone(), last, news(good), &[], &committees, &RealChecker);
    assert_eq!(next, Err(StatementError::Link("number")));
}

/// 128 bytes whatever is in them, and every field counts.
#[test]
fn public_states_have_one_size_and_one_hash() {
    let (_, statements, _) = three();
    let state = statements[2].current.clone();
    let bytes = smt_types::codec::to_bytes(&state);
    assert_eq!(bytes.len(), 128);
    assert_eq!(PublicState::from_bytes(&bytes, 128).unwrap(), state);
    let mut hashes: Vec<Field> = (0..bytes.len())
        .step_by(4)
        .map(|index| {
            let mut other = bytes.clone();
            // The top bytes of elements and of numbers stay.
            other[index + 3] ^= 1;
            PublicState::from_bytes(&other, 128).unwrap().hash()
        })
        .chain([state.hash()])
        .collect();
    hashes.sort();
    hashes.dedup();
    assert_eq!(hashes.len(), 33);
    assert_eq!(statements[1].public(), [statements[1].current.hash(), statements[0].current.hash()]);
    assert_eq!(statements[0].public(), [statements[0].current.hash(), Field::ZERO]);
}

/// Shard 1 replaces a seat, as replicas do it: with real hand-overs.
#[test]
fn proofs_follow_a_change_of_committee_and_cannot_skip_it() {
    let mut network = Network::new(1, 3, 100);
    let (first, shard) = (network.genesis(), network.committees[1].shard());
    let (old, old_keys) = (network.committees[1].clone(), keys(1, 3, 1));
    let newcomer = common::Keys::of([0x77; 32]);
    let change = SeatChange { seat: ReplicaIndex(0), old: old.members()[0].ed25519, new: newcomer.prove() };
    let mut succession = Succession::new(old.clone().into());
    let new = succession.after(&change, Epoch(3)).unwrap();

    let before = network.cut(1, &[(0, 5)], &[]);
    network.shards[1].header.next = new.element();
    let closing = network.cut(1, &[(2, 7)], &[]);
    let (header, signatures) = (closing.header.clone(), closing.signatures.clone());
    let members = Bounded::truncated(new.members().to_vec());
    succession.push(&HandOver { header, signatures, members }, &RealChecker).unwrap();
    (network.shards[1].header.committee, network.shards[1].keys[0]) = (new.element(), newcomer);
    let after = network.cut(1, &[(0, 1)], &[]);

    let prove = |previous: &Statement, news: &[CertifiedHeader], committee: &Committee| {
        let mut committees = network.committees.clone();
        committees[1] = committee.clone();
        let (origin, state) = (previous.origin.clone(), previous.current.clone());
        Statement::next(origin, state, attacks::news(previous), news, &committees, &RealChecker)
    };
    let signed = |header: SnapshotHeader, keys: &[common::Keys]| {
        let signatures = [0, 1].map(|seat| header.sign(ReplicaIndex(seat), &keys[usize::from(seat)]));
        [CertifiedHeader { header, signatures: Bounded::truncated(signatures.to_vec()), ..after.clone() }]
    };
    let by_newcomer = signed(after.header.clone(), &network.shards[1].keys);
    let closed = prove(&first, std::slice::from_ref(&closing), succession.at(Epoch(2))).unwrap();
    // A closing header may stand while others go on.
    let standing = prove(&closed, &[], succession.at(Epoch(2))).unwrap();
    let last = prove(&standing, &by_newcomer, succession.at(Epoch(3))).unwrap();
    assert_eq!((last.current.number, last.current.genesis), (3, first.current.genesis));
    assert_eq!(last.shape(), first.shape());
    smt_zk::statement(&last).unwrap();

    let earlier = prove(&first, &[before], &old).unwrap();
    for previous in [&first, &earlier] {
        assert_eq!(prove(previous, &by_newcomer, &new), Err(StatementError::Committee(shard)), "skipped");
    }
    let signed_on = SnapshotHeader { committee: old.element(), next: old.element(), ..after.header.clone() };
    assert_eq!(prove(&closed, &signed(signed_on, &old_keys), &old), Err(StatementError::Committee(shard)));
    let by_old_key = signed(after.header.clone(), &old_keys);
    assert_eq!(prove(&closed, &by_old_key, &new), Err(StatementError::Quorum(shard)));
    assert_eq!(prove(&closed, &by_old_key, &old), Err(StatementError::Foreign(shard)));

    // Another `next` than the quorum has signed; and one that it has signed, after which this committee has no turn.
    let wrong = SnapshotHeader { next: Field::from_u64(3), ..closing.header.clone() };
    let altered = CertifiedHeader { header: wrong.clone(), ..closing };
    assert_eq!(prove(&first, &[altered], &old), Err(StatementError::Quorum(shard)));
    let elsewhere = prove(&first, &signed(wrong, &old_keys), &old).unwrap();
    assert_eq!(prove(&elsewhere, &by_newcomer, &new), Err(StatementError::Committee(shard)));
}
