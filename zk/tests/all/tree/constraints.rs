//! Nodes and roots against the constraints that are compiled. The keys' secrets are known, so that any claim has a proof, and what is
//! false about it is for the constraints to refuse. A witness follows from the inputs constraint by constraint: where one does not hold, there is none.

use super::{leaf, nine};
use crate::trapdoor::Trapdoor;
use ark_bn254::{Fq, Fr};
use smt_types::crypto::Field;
use smt_zk::recursion::RecursionError;
use smt_zk::tree::{self, ProvenBranch, key_set};
use smt_zk::verifier::{Section, Shape, Verification, Word};
use smt_zk::{Branch, Inputs, PublicState, R1cs, Solver, Statement, artefacts};
use std::path::PathBuf;

/// Keys of leaves, nodes and roots.
fn keys() -> [Trapdoor; 3] {
    [1, 2, 3].map(Trapdoor::new)
}

fn set(keys: &[Trapdoor]) -> Field {
    let keys: Vec<_> = keys.iter().map(Trapdoor::key).collect();
    key_set(&keys.iter().collect::<Vec<_>>()).unwrap()
}

fn proven(branch: Branch, below: &[Trapdoor], key: &Trapdoor) -> ProvenBranch {
    let keys = set(below);
    let proof = key.prove(branch.hash(&keys).to_ark(), 3);
    ProvenBranch { branch, keys, proof }
}

/// The branches of a statement, altered, each with a proof.
fn branches(statement: &Statement, key: &Trapdoor, alter: impl Fn(&mut [Branch; 3])) -> [ProvenBranch; 3] {
    let mut three = [0, 1, 2].map(|index| leaf(statement, index).unwrap());
    alter(&mut three);
    three.map(|branch| proven(branch, &[], key))
}

struct Circuit {
    r1cs: R1cs,
    solver: Solver,
    failed: usize,
}

impl Circuit {
    fn open(name: &str) -> Circuit {
        let folder = PathBuf::from(std::env::var_os("SMT_CIRCUITS").unwrap());
        let r1cs = artefacts::r1cs(&folder, name).unwrap();
        eprintln!("{name}: {} constraints", r1cs.constraints());
        Circuit { solver: Solver::new(&r1cs).unwrap(), r1cs, failed: 0 }
    }

    /// The public value, if every constraint holds.
    fn public(&self, inputs: &Inputs) -> Option<Field> {
        let elements: Vec<Fr> = inputs.0.iter().flat_map(|(_, values)| values).map(Field::to_ark).collect();
        let signals = self.solver.signals(&self.r1cs, &elements).unwrap();
        self.r1cs.violated(&signals).is_none().then(|| Field::from_ark(&signals[1]))
    }

    fn expect(&mut self, what: &str, inputs: &Inputs, public: Option<Field>) {
        let good = self.public(inputs) == public;
        eprintln!("{} {what}", if good { "ok     " } else { "FAILED " });
        self.failed += usize::from(!good);
    }

    /// Words of an honest verification altered one at a time, with everything after them computed anew.
    fn refuses_altered(&mut self, honest: &Inputs, count: usize, verification: impl Fn(usize) -> Verification) {
        let altered = std::env::var("SMT_ALTERED").map_or(12, |count| count.parse().unwrap());
        let sections = [(Section::Points, 1209), (Section::Quotient, 190), (Section::Values, 371)];
        for i in 0..altered {
            // Steps that are prime to the sizes: every word in the end.
            let ((section, size), own) = (sections[i % 3], i / 3 % count);
            let index = (i / 3 * 59 + 7) % size;
            let (inputs, holds) = verification(own).altered(|of, at, word: Word| {
                if (of, at) == (section, index) { Word::from(word.value() + Fq::from(1)) } else { word }
            });
            assert!(!holds);
            self.expect(&format!("proof {own}, {section:?} {index} plus 1"), &with(honest, own, count, &inputs), None);
        }
    }
}

impl Drop for Circuit {
    fn drop(&mut self) {
        assert_eq!(self.failed, 0, "cases that fail");
    }
}

/// The inputs with another verification instead of the `own`-th of `count`. A key that all have in common stays.
fn with(inputs: &Inputs, own: usize, count: usize, verification: &Inputs) -> Inputs {
    let mut out = inputs.clone();
    for (name, values) in &verification.0 {
        let (_, all) = out.0.iter_mut().find(|(other, _)| other == name).unwrap();
        if all.len() == count * values.len() {
            all[own * values.len()..(own + 1) * values.len()].copy_from_slice(values);
        }
    }
    out
}

fn replace(inputs: &Inputs, name: &str, change: impl Fn(&mut Field)) -> Inputs {
    let mut out = inputs.clone();
    out.0.iter_mut().filter(|(other, _)| *other == name).for_each(|(_, values)| change(values.last_mut().unwrap()));
    out
}

#[test]
#[ignore = "needs compiled circuits: scripts/circuits --tree"]
fn nodes_show_three_proven_neighbours_and_nothing_else() {
    let [leaf_key, other, _] = keys();
    let [_, _, statement] = nine(Field::ZERO);
    let honest = branches(&statement, &leaf_key, |_| ());
    let whole = Branch::join(&honest.clone().map(|proven| proven.branch)).unwrap();
    let inputs = tree::node(&honest, &leaf_key.key()).unwrap();
    let mut node = Circuit::open("tree-node-1-0");
    node.expect("three neighbours", &inputs, Some(whole.hash(&set(&[leaf_key]))));
    // A key whose secrets everybody knows verifies as well: the claim says which it was, and the root asks.
    let foreign = tree::node(&branches(&statement, &other, |_| ()), &other.key()).unwrap();
    node.expect("another key, shown in the claim", &foreign, Some(whole.hash(&set(&[other]))));
    assert_eq!(tree::node(&honest, &other.key()), Err(RecursionError::Invalid));

    let altered =
        |alter: fn(&mut [Branch; 3])| tree::node(&branches(&statement, &leaf_key, alter), &leaf_key.key()).unwrap();
    node.expect("more received than sent", &altered(|three| three[2].flows[0][0][1] += 100u32), None);
    node.expect("neighbours exchanged", &altered(|three| three.swap(1, 2)), None);
    node.expect("one branch twice", &altered(|three| three[1] = three[0].clone()), None);
    node.expect("a branch of another network", &altered(|three| three[1].network.0 += 1), None);
    let add = |value: &mut Field| *value = Field::from_ark(&(value.to_ark() + Fr::from(1)));
    for name in ["cutEpoch", "cutTime", "keys", "root", "moved", "money", "flow"] {
        node.expect(&format!("another {name}"), &replace(&inputs, name, add), None);
    }

    let shape = Shape::whole();
    let words = shape.key(&leaf_key.key()).unwrap();
    let claim = |own: usize| honest[own].branch.hash(&Field::ZERO).to_ark();
    for own in 0..3 {
        let forged = Verification::of_invalid(&shape, &words, &honest[(own + 1) % 3].proof, claim(own)).unwrap();
        node.expect(&format!("branch {own} without its proof"), &with(&inputs, own, 3, &forged.inputs()), None);
    }
    node.refuses_altered(&inputs, 3, |own| Verification::new(&shape, &words, &honest[own].proof, claim(own)).unwrap());
}

#[test]
#[ignore = "needs compiled circuits: scripts/circuits --tree"]
fn roots_continue_from_genesis_under_one_set_of_keys() {
    let keys @ [leaf_key, node_key, root_key] = keys();
    let statements = nine(set(&keys));
    let verifying = [node_key.key(), root_key.key()];
    // The branch of a statement, altered, and the state before, with proofs of both.
    let make = |statement: &Statement, alter: &dyn Fn(&mut Branch)| {
        let mut branch = Branch::join(&[0, 1, 2].map(|index| leaf(statement, index).unwrap())).unwrap();
        alter(&mut branch);
        let top = proven(branch, &[leaf_key], &node_key);
        let before = statement.previous.as_ref().map(|state| (state, root_key.prove(state.hash().to_ark(), 4)));
        let previous = before.as_ref().map(|(state, proof)| (*state, proof));
        (tree::root(&statement.origin, previous, &top, &statement.current, verifying.each_ref()), top)
    };
    let inputs = |statement: &Statement| make(statement, &|_| ()).0.unwrap();
    let mut root = Circuit::open("tree-root");
    for statement in &statements {
        let number = statement.current.number;
        root.expect(&format!("number {number}"), &inputs(statement), Some(statement.current.hash()));
    }

    let [genesis, one, two] = &statements;
    let previous = |change: &dyn Fn(&mut PublicState)| {
        let mut statement = two.clone();
        change(statement.previous.as_mut().unwrap());
        inputs(&statement)
    };
    let first = one.previous.clone().unwrap();
    root.expect("a number left out", &previous(&|state| *state = first.clone()), None);
    root.expect("another genesis before", &previous(&|state| state.genesis = Field::ZERO), None);
    root.expect("other keys before", &previous(&|state| state.vk_hash = Field::ZERO), None);
    root.expect("other headers before", &previous(&|state| state.global_root = Field::ZERO), None);
    let current = |statement: &Statement, change: &dyn Fn(&mut PublicState)| {
        let mut statement = statement.clone();
        change(&mut statement.current);
        inputs(&statement)
    };
    root.expect("another root", &current(two, &|state| state.global_root = Field::ZERO), None);
    root.expect("another time", &current(two, &|state| state.time_us += 1), None);
    root.expect("a branch with one unit more", &make(two, &|branch| branch.money += 1u32).0.unwrap(), None);
    root.expect("a branch of another network", &make(two, &|branch| branch.network.0 += 1).0.unwrap(), None);
    root.expect("counters at genesis", &make(genesis, &|branch| branch.moved += 1u32).0.unwrap(), None);
    let mut restart = one.clone();
    restart.previous = None;
    restart.current.number = 0;
    root.expect("number 0 with another root", &inputs(&restart), None);

    // Proofs of other claims, under other keys, and none.
    let (honest, top) = make(two, &|_| ());
    let honest = honest.unwrap();
    let shape = Shape::whole();
    let claims = [top.branch.hash(&top.keys).to_ark(), one.current.hash().to_ark()];
    let own = [node_key, root_key];
    let words = verifying.each_ref().map(|key| shape.key(key).unwrap());
    let stranger = Trapdoor::new(9);
    let strange = shape.key(&stranger.key()).unwrap();
    for (i, what) in ["the branch", "the root before"].into_iter().enumerate() {
        let forged = Verification::of_invalid(&shape, &words[i], &own[i].prove(Fr::from(1), 5), claims[i]).unwrap();
        root.expect(&format!("{what} without its proof"), &with(&honest, i, 2, &forged.inputs()), None);
        let valid = Verification::new(&shape, &strange, &stranger.prove(claims[i], 1), claims[i]).unwrap();
        root.expect(&format!("{what} under a key that everybody knows"), &with(&honest, i, 2, &valid.inputs()), None);
        let none = Verification::none(&shape, &words[i]).unwrap();
        root.expect(&format!("{what} with no proof, as at number 0"), &with(&honest, i, 2, &none.inputs()), None);
    }
    root.refuses_altered(&honest, 2, |i| {
        Verification::new(&shape, &words[i], &own[i].prove(claims[i], 6), claims[i]).unwrap()
    });
}
