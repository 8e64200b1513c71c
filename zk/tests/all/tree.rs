//! Trees of proofs: branches against whole statements, and `circuits/vectors/tree.json`, which says what leaves show. Nodes and
//! roots verify proofs: `constraints` has them.

use crate::attacks::{attacks, genesis_attacks, three};
use crate::common::Network;
mod constraints;

use serde_json::json;
use smt_types::crypto::Field;
use smt_types::signer::RealChecker;
use smt_zk::{Branch, Statement, StatementError, Step, tree};

/// The shards of triangle `index`.
fn triangle(statement: &Statement, index: usize) -> &[Step; 3] {
    &statement.steps.as_chunks().0[index]
}

fn leaf(statement: &Statement, index: usize) -> Result<Branch, StatementError> {
    Branch::leaf(triangle(statement, index), &RealChecker)
}

/// What the tree says of a statement about three shards.
fn check(statement: &Statement) -> Result<(), StatementError> {
    let current = leaf(statement, 0)?.state(&statement.origin, statement.previous.as_ref())?;
    if current == statement.current { Ok(()) } else { Err(StatementError::Summary("state")) }
}

/// Nine shards: genesis, then payments inside triangles and between them, then most of it taken in.
fn nine(vk_hash: Field) -> [Statement; 3] {
    let mut network = Network::new(2, 3, 1000);
    network.origin.vk_hash = vk_hash;
    let first = network.genesis();
    let news = [network.cut(0, &[(1, 3), (8, 20)], &[]), network.cut(8, &[(0, 1), (4, 2)], &[0])];
    let second = network.next(&first, &news);
    let news = [network.cut(1, &[(5, 9)], &[0]), network.cut(4, &[(3, 2)], &[8]), network.cut(0, &[], &[8])];
    let third = network.next(&second, &news);
    [first, second, third]
}

#[test]
fn a_tree_says_what_a_statement_says() {
    let (network, statements, older) = three();
    for statement in &statements {
        assert_eq!(check(statement), Ok(()), "number {}", statement.current.number);
    }
    for (base, attacks) in [(2, attacks(&network, &older)), (0, genesis_attacks())] {
        for (what, attack) in attacks {
            let mut statement = statements[base].clone();
            attack(&mut statement);
            assert!(check(&statement).is_err(), "{what}");
        }
    }
}

#[test]
fn three_branches_are_the_triangle_above_them() {
    for statement in nine(Field::from_u64(5)) {
        let branches = [0, 1, 2].map(|index| leaf(&statement, index).unwrap());
        let whole = Branch::join(&branches).unwrap();
        assert_eq!(whole.state(&statement.origin, statement.previous.as_ref()), Ok(statement.current.clone()));
        assert!(whole.flows.is_empty());
        assert!(branches[0].state(&statement.origin, None).is_err(), "a part is not the whole");

        let [a, b, c] = branches;
        assert!(matches!(Branch::join(&[b.clone(), a.clone(), c.clone()]), Err(StatementError::Foreign(_))));
        let mut more = [a, b, c];
        let received = &mut more[2].flows[0][0][1];
        *received += 100u32;
        let flow = StatementError::Flow { from: more[0].triangle, to: more[2].triangle };
        assert_eq!(Branch::join(&more), Err(flow));
    }
}

/// Each field of a branch, and the keys below, count.
#[test]
fn branches_have_one_hash() {
    let branch = leaf(&nine(Field::ZERO)[2], 1).unwrap();
    let one = Field::from_u64(1);
    let changes: [fn(&mut Branch); 10] = [
        |_| (),
        |b| b.network.0 += 1,
        |b| b.triangle = b.triangle.siblings().unwrap()[0],
        |b| b.roots[0] = Field::ZERO,
        |b| b.roots[1] = Field::ZERO,
        |b| b.moved += 1u32,
        |b| b.epoch.0 += 1,
        |b| b.time_us += 1,
        |b| b.money += 1u32,
        |b| b.flows[0][1][0] += 1u32,
    ];
    let hash = |change: &fn(&mut Branch)| {
        let mut other = branch.clone();
        change(&mut other);
        other.hash(&Field::ZERO)
    };
    let mut hashes: Vec<Field> = changes.iter().map(hash).chain([branch.hash(&one)]).collect();
    hashes.sort();
    hashes.dedup();
    assert_eq!(hashes.len(), 11);
}

/// What `circuits/test/tree.mjs` reads: leaves' inputs, and their claim or the kind of their fault.
#[test]
fn vectors_are_what_the_native_check_says() {
    let mut lines: Vec<String> = Vec::new();
    let mut add = |what: &str, instance: &str, statement: &Statement, index: usize| {
        let inputs = tree::leaf(triangle(statement, index)).unwrap();
        let texts = |values: &[Field]| values.iter().map(Field::to_decimal).collect::<Vec<_>>();
        let inputs = inputs.0.iter().map(|(name, values)| ((*name).to_owned(), json!(texts(values))));
        let inputs: serde_json::Map<_, _> = inputs.collect();
        let verdict = leaf(statement, index);
        let claim = verdict.as_ref().ok().map(|branch| branch.hash(&Field::ZERO).to_decimal());
        let refused = verdict.err().map(|error| format!("{error:?}").split(['(', ' ']).next().unwrap().to_owned());
        let constraint =
            json!({ "what": what, "instance": instance, "inputs": inputs, "claim": claim, "refused": refused });
        lines.push(constraint.to_string());
    };
    for (number, statement) in nine(Field::ZERO).iter().enumerate() {
        for index in 0..3 {
            add(&format!("triangle {index} at number {number}"), "tree-leaf-2-3-2", statement, index);
        }
    }
    let (network, statements, older) = three();
    add("three shards", "tree-leaf-1-3-2", &statements[2], 0);
    for (what, attack) in attacks(&network, &older) {
        let mut statement = statements[2].clone();
        attack(&mut statement);
        // A header of another index or network has another digest, which is for the root above to see. Total is, too.
        if !matches!(leaf(&statement, 0), Ok(_) | Err(StatementError::Foreign(_))) {
            add(what, "tree-leaf-1-3-2", &statement, 0);
        }
    }
    crate::common::check_vectors("tree.json", &format!("[\n{}\n]\n", lines.join(",\n")));
}
