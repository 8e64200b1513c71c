//! `smt-node zk verify-setup`.

use super::files::{open, progress, refused};
use clap::Args;
use serde_json::{Value, json};
use smt_base::output::{Exit, Failure, Report, say};
use smt_zk::R1cs;
use smt_zk::ceremony::{Contribution, Origin, Phase1, Zkey};
use std::fs;
use std::path::{Path, PathBuf};

/// Verify a ceremony: each contribution, and that the key belongs to the circuit and the first
/// phase.
///
/// Ceremonies are held with snarkjs. This check is independent of it.
#[derive(Debug, Args)]
pub(super) struct VerifySetup {
    /// The ceremony's result, a .zkey file of snarkjs
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The compiled circuit, an .r1cs file as `smt-node zk circuit` writes it
    #[arg(long, value_name = "FILE")]
    circuit: PathBuf,
    /// The first phase: a powers-of-tau file (.ptau) of snarkjs, prepared for phase 2
    #[arg(long, value_name = "FILE")]
    ptau: PathBuf,
}

fn circuit(file: &Path) -> Result<R1cs, Failure> {
    let bytes = fs::read(file).map_err(|error| Failure::file(file, &error))?;
    R1cs::read(&bytes).map_err(|error| {
        Failure::text(Exit::Failed, "bad_circuit", format!("{}: {error}", file.display()))
    })
}

pub(super) fn read(file: &Path) -> Result<Zkey, Failure> {
    Zkey::read(open(file)?).map_err(refused(file))
}

fn about(contribution: &Contribution) -> Value {
    let hash = hex::encode(contribution.hash());
    match &contribution.origin {
        Origin::Secret => json!({ "name": contribution.name, "hash": hash }),
        Origin::Beacon { value, iterations_log2 } => {
            json!({ "beacon": hex::encode(value), "iterations": iterations_log2, "hash": hash })
        }
    }
}

impl VerifySetup {
    pub(super) fn run(&self) -> Result<Report, Failure> {
        let circuit = circuit(&self.circuit)?;
        let key = read(&self.file)?;
        say(&format!(
            "checking {}; to verify who contributed to it, use snarkjs powersoftau verify",
            self.ptau.display()
        ));
        let phase1 = Phase1::read(
            open(&self.ptau)?,
            Phase1::power_for(&circuit),
            &mut progress("first phase"),
        );
        let phase1 = phase1.map_err(refused(&self.ptau))?;
        key.verify(&circuit, &phase1, &mut progress("key")).map_err(refused(&self.file))?;
        let all: Vec<Value> = key.contributions().iter().map(about).collect();
        let mut human =
            "verified: the key belongs to this circuit, and all contributions are valid".to_owned();
        for (number, contribution) in (1..).zip(key.contributions()) {
            let who = match &contribution.origin {
                Origin::Secret => format!("{:?}", contribution.name),
                Origin::Beacon { value, iterations_log2 } => {
                    format!("beacon {}, hashed 2^{iterations_log2} times", hex::encode(value))
                }
            };
            human.push_str(&format!("\n{number}  {who}\n   {}", hex::encode(contribution.hash())));
        }
        if !matches!(
            key.contributions().last(),
            Some(Contribution { origin: Origin::Beacon { .. }, .. })
        ) {
            human.push_str(
                "\nno beacon ends the ceremony: the last contributor could choose among keys",
            );
        }
        Ok(Report::new(
            human,
            json!({ "circuit": hex::encode(key.circuit()), "contributions": all }),
        ))
    }
}
