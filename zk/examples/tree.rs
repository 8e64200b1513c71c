//! Nine shards proven as a tree: three leaves at once, then the node above them, then the root, each by a process of its own.
//!
//! `tree FOLDER [CUTS]`, as `scripts/circuits --tree` calls it. FOLDER has the compiled instances; the proofs go there too. Every
//! process has the cuts of the same small network of real ledgers, as nodes have them from headers, and of the others nothing
//! but their proofs. The last word has the light client, which knows the genesis hash and the root's key.
#![allow(clippy::unwrap_used, clippy::indexing_slicing, clippy::arithmetic_side_effects, reason = "a demonstration")]

#[allow(dead_code, reason = "the tests use the rest")]
#[path = "../tests/all/common.rs"]
mod common;

use anyhow::{Context, ensure};
use ark_bn254::Bn254;
use ark_groth16::{Proof, VerifyingKey};
use ark_serialize::{CanonicalDeserialize, CanonicalSerialize};
use common::Network;
use smt_types::crypto::Field;
use smt_types::signer::RealChecker;
use smt_zk::artefacts::{self, Progress};
use smt_zk::tree::{self, ProvenBranch, key_set};
use smt_zk::{Branch, Inputs, Proven, Statement};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Instant;

/// From the leaves up.
const CIRCUITS: [&str; 3] = ["tree-leaf-2-3-2", "tree-node-1-0", "tree-root"];

/// The folder, and what is read of it.
struct Tree {
    folder: PathBuf,
    keys: [VerifyingKey<Bn254>; 3],
    cuts: Vec<Statement>,
}

fn read<T: CanonicalDeserialize>(file: &Path) -> anyhow::Result<T> {
    let bytes = fs::read(file).with_context(|| file.display().to_string())?;
    T::deserialize_compressed(bytes.as_slice()).with_context(|| file.display().to_string())
}

fn write(file: &Path, value: &impl CanonicalSerialize) -> anyhow::Result<()> {
    let mut bytes = Vec::new();
    value.serialize_compressed(&mut bytes)?;
    Ok(fs::write(file, bytes)?)
}

/// Cuts 0 to `last`: in each some shards pay into their own triangle and into others, and take in what has come.
fn cuts(vk_hash: Field, last: usize) -> Vec<Statement> {
    let mut network = Network::new(2, 3, 1000);
    network.origin.vk_hash = vk_hash;
    let mut cuts = vec![network.genesis()];
    while cuts.len() <= last {
        let payer = cuts.len();
        let [near, far] = [(payer + 1) % 9, (payer + 4) % 9];
        let news = [network.cut(payer % 9, &[(near, 3), (far, 20)], &[]), network.cut(far, &[(near, 1)], &[payer % 9])];
        cuts.push(network.next(&cuts[payer - 1], &news));
    }
    cuts
}

impl Tree {
    fn open(folder: &Path, last: usize) -> anyhow::Result<Tree> {
        let [leaf, node, root] = CIRCUITS.map(|name| read(&folder.join(format!("{name}.vk"))));
        let keys = [leaf?, node?, root?];
        let set = key_set(&keys.each_ref())?;
        Ok(Tree { folder: folder.to_owned(), keys, cuts: cuts(set, last) })
    }

    fn file(&self, cut: usize, name: &str) -> PathBuf {
        self.folder.join(format!("{cut}-{name}.proof"))
    }

    fn leaf(&self, cut: usize, index: usize) -> anyhow::Result<(Branch, Inputs)> {
        let steps = &self.cuts[cut].steps.as_chunks().0[index];
        Ok((Branch::leaf(steps, &RealChecker)?, tree::leaf(steps)?))
    }

    fn leaves(&self, cut: usize) -> anyhow::Result<[ProvenBranch; 3]> {
        let leaf = |index: usize| {
            let proof = read(&self.file(cut, &format!("leaf-{index}")))?;
            anyhow::Ok(ProvenBranch { branch: self.leaf(cut, index)?.0, keys: Field::ZERO, proof })
        };
        Ok([leaf(0)?, leaf(1)?, leaf(2)?])
    }

    fn root(&self, cut: usize) -> anyhow::Result<Inputs> {
        let statement = &self.cuts[cut];
        let branch = Branch::join(&self.leaves(cut)?.map(|leaf| leaf.branch))?;
        let top = ProvenBranch { branch, keys: key_set(&[&self.keys[0]])?, proof: read(&self.file(cut, "node"))? };
        let current = top.branch.state(&statement.origin, statement.previous.as_ref())?;
        ensure!(current == statement.current, "the tree's state is not the network's");
        let before: Option<Proof<Bn254>> = if cut == 0 { None } else { Some(read(&self.file(cut - 1, "root"))?) };
        let previous = statement.previous.as_ref().zip(before.as_ref());
        Ok(tree::root(&statement.origin, previous, &top, &current, [&self.keys[1], &self.keys[2]])?)
    }

    /// What the light client says of the newest proof.
    fn verify(&self, cut: usize) -> anyhow::Result<()> {
        let Statement { origin, current: state, .. } = self.cuts[cut].clone();
        let (vk_hash, genesis) = (*state.vk_hash.as_bytes(), *state.genesis.as_bytes());
        let file = Proven { origin, state, proof: read(&self.file(cut, "root"))? }.to_bytes();
        let key = smt_verify::VerifyingKey::read(&fs::read(self.folder.join("tree-root.vk"))?)?;
        let start = Instant::now();
        let verified = smt_verify::verify_under(&key, &vk_hash, &file, &genesis)?.state;
        let (size, took) = (file.len(), start.elapsed());
        println!(
            "cut {cut}: {size} bytes, verified in {took:.1?}: number {}, epoch {}",
            verified.number, verified.epoch
        );
        Ok(())
    }
}

/// What this process has taken so far, where the kernel says it: CPU seconds and most memory.
fn taken() -> Option<String> {
    let stat = fs::read_to_string("/proc/self/stat").ok()?;
    let times = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    let ticks: u64 = times.filter_map(|ticks| ticks.parse::<u64>().ok()).sum();
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let most = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?.trim();
    let megabytes = most.split(' ').next()?.parse::<u64>().ok()? / 1024;
    Some(format!("{}.{:02} CPU seconds, {megabytes} MB", ticks / 100, ticks % 100))
}

/// One proof, by this process.
fn prove(tree: &Tree, circuit: &str, file: &Path, inputs: &Inputs, claim: Field) -> anyhow::Result<()> {
    let prover = artefacts::open(&tree.folder, circuit, None, &mut |_| {})?;
    let opened = taken().unwrap_or_default();
    let start = Instant::now();
    let (proof, public) = prover.prove(inputs)?;
    ensure!(public == [claim], "the proof is about another claim");
    write(file, &proof)?;
    let name = file.file_stem().unwrap_or_default().display();
    println!("{name}: {:.1?} to prove; in all {}; before that {opened}", start.elapsed(), taken().unwrap_or_default());
    Ok(())
}

fn key(folder: &Path, name: &str) -> anyhow::Result<()> {
    let constraints = artefacts::r1cs(folder, name)?;
    let made = artefacts::development_key(folder, name, &constraints, &mut |progress| {
        if let Progress::MakingKey(done) = progress {
            eprint!("\r{name}: {:.0} % of the key ", done * 100.0);
        }
    })?;
    write(&folder.join(format!("{name}.vk")), &made.vk)?;
    println!("{name}: {} constraints, key with {}", constraints.constraints(), taken().unwrap_or_default());
    Ok(())
}

/// This program again, with other arguments.
fn start(folder: &Path, arguments: &[&str]) -> anyhow::Result<Child> {
    Ok(Command::new(std::env::current_exe()?).arg(folder).args(arguments).spawn()?)
}

fn wait(children: impl IntoIterator<Item = anyhow::Result<Child>>) -> anyhow::Result<()> {
    // All are started before the first is waited for.
    for child in children.into_iter().collect::<Vec<_>>() {
        ensure!(child?.wait()?.success(), "a prover fails");
    }
    Ok(())
}

fn all(folder: &Path, count: usize) -> anyhow::Result<()> {
    for name in CIRCUITS {
        wait([start(folder, &["key", name])])?;
    }
    let tree = Tree::open(folder, count.saturating_sub(1))?;
    for cut in 0..count {
        let number = cut.to_string();
        wait(["0", "1", "2"].map(|index| start(folder, &["leaf", &number, index])))?;
        wait([start(folder, &["node", &number])])?;
        wait([start(folder, &["root", &number])])?;
        tree.verify(cut)?;
    }
    Ok(())
}

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let [folder, rest @ ..] = arguments.as_slice() else { anyhow::bail!("usage: tree FOLDER [CUTS]") };
    let folder = Path::new(folder);
    match rest {
        [] => all(folder, 2),
        ["key", name] => key(folder, name),
        ["leaf", cut, index] => {
            let (cut, index) = (cut.parse()?, index.parse()?);
            let tree = Tree::open(folder, cut)?;
            let (branch, inputs) = tree.leaf(cut, index)?;
            prove(&tree, CIRCUITS[0], &tree.file(cut, &format!("leaf-{index}")), &inputs, branch.hash(&Field::ZERO))
        }
        ["node", cut] => {
            let cut = cut.parse()?;
            let tree = Tree::open(folder, cut)?;
            let leaves = tree.leaves(cut)?;
            let inputs = tree::node(&leaves, &tree.keys[0])?;
            let claim = Branch::join(&leaves.map(|leaf| leaf.branch))?.hash(&key_set(&[&tree.keys[0]])?);
            prove(&tree, CIRCUITS[1], &tree.file(cut, "node"), &inputs, claim)
        }
        ["root", cut] => {
            let cut = cut.parse()?;
            let tree = Tree::open(folder, cut)?;
            prove(&tree, CIRCUITS[2], &tree.file(cut, "root"), &tree.root(cut)?, tree.cuts[cut].current.hash())
        }
        [count] => all(folder, count.parse()?),
        _ => anyhow::bail!("usage: tree FOLDER [CUTS]"),
    }
}
