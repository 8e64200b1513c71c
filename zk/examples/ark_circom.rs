//! An independent check of our prover: ark-circom computes the witness and the proof from our
//! circuit and key, and the light client accepts the proof. Prints what each step costs.
//!
//!     ark_circom FOLDER CIRCUITS
//!
//! FOLDER: what `smt-bench yardsticks` has written. CIRCUITS: the compiled circuits.

#![allow(clippy::arithmetic_side_effects, reason = "it only measures")]

use anyhow::{Context, Result, anyhow};
use ark_bn254::{Bn254, Fr};
use ark_circom::{CircomBuilder, CircomConfig, CircomReduction, read_zkey};
use ark_groth16::Groth16;
use ark_serialize::CanonicalSerialize;
use rustix::time::{ClockId, clock_gettime};
use smt_verify::ProofFile;
use smt_zk::Seeded;
use std::fs::File;
use std::io::BufReader;
use std::path::PathBuf;
use std::time::{Duration, Instant};

const NAME: &str = "step-3-3-2";

fn cpu() -> Duration {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    Duration::from_secs(time.tv_sec.unsigned_abs())
        + Duration::from_nanos(time.tv_nsec.unsigned_abs())
}

/// Most memory so far, MiB.
fn memory() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok()).unwrap_or(0) / 1024
}

fn timed<T>(what: &str, work: impl FnOnce() -> T) -> T {
    let (start, before) = (Instant::now(), cpu());
    let out = work();
    let (wall, spent) = (start.elapsed().as_secs_f64(), (cpu() - before).as_secs_f64());
    println!("{what:<28} {spent:>8.1} CPU s {wall:>8.1} s, at most {} MiB", memory());
    out
}

fn main() -> Result<()> {
    let [_, folder, circuits] = <[String; 3]>::try_from(std::env::args().collect::<Vec<_>>())
        .map_err(|_| anyhow!("usage: ark_circom FOLDER CIRCUITS"))?;
    let file = |folder: &str, kind: &str| PathBuf::from(folder).join(format!("{NAME}.{kind}"));
    let (key, mut builder) = timed("reading key and circuit", || {
        let mut zkey =
            BufReader::new(File::open(file(&folder, "zkey")).context("opening the key")?);
        let (key, _) = read_zkey(&mut zkey)?;
        let config = CircomConfig::<Fr>::new(file(&circuits, "wasm"), file(&circuits, "r1cs"));
        anyhow::Ok((key, CircomBuilder::new(config.map_err(|error| anyhow!("{error:#}"))?)))
    })?;
    builder.load_input_json(file(&folder, "json")).map_err(|error| anyhow!("{error:#}"))?;
    let circuit = timed("witness", || builder.build()).map_err(|error| anyhow!("{error:#}"))?;
    let proof = timed("proof", || {
        Groth16::<Bn254, CircomReduction>::create_random_proof_with_reduction(
            circuit,
            &key,
            &mut Seeded::new(&[0; 32]),
        )
    })?;

    let blank = std::fs::read(file(&folder, "blank")).context("reading the blank proof file")?;
    let mut filled = ProofFile::from_bytes(&blank)?;
    proof.serialize_compressed(filled.proof.as_mut_slice())?;
    let verified = timed("verification", || {
        smt_verify::verify_development(&filled.to_bytes(), &filled.state.genesis)
    })?;
    println!(
        "the light client accepts ark-circom's proof of a supply of {}",
        verified.state.supply
    );
    Ok(())
}
