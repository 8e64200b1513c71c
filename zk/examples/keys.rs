//! Writes the built-in verifying keys: `keys FOLDER OUT NAME…`, as
//! `scripts/generate circuits --keys` calls it.
//!
//! FOLDER has the compiled instances; their proving keys are made there where they are missing. OUT
//! gets `NAME.vk`: ark-groth16's compressed form, then the 32 bytes of its hash.

use anyhow::Context;
use ark_serialize::CanonicalSerialize as _;
use smt_zk::artefacts::{self, Progress};
use smt_zk::recursion;
use std::path::Path;

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [folder, out, names @ ..] = arguments.as_slice() else {
        anyhow::bail!("usage: keys FOLDER OUT NAME…")
    };
    for name in names {
        let mut told = 0u32;
        let prover =
            artefacts::open(Path::new(folder), Path::new(folder), name, None, &mut |progress| {
                if let Progress::MakingKey(done) = progress
                    && done * 10.0 >= f64::from(told)
                {
                    eprintln!("{name}: {:.0} % of the key", done * 100.0);
                    told = told.saturating_add(1);
                }
            })?;
        let key = prover.verifying_key();
        let mut bytes = Vec::new();
        key.serialize_compressed(&mut bytes).map_err(|error| anyhow::anyhow!("{error}"))?;
        let hash = recursion::vk_hash(key).context("the circuit cannot verify under this key")?;
        bytes.extend(hash.as_bytes());
        std::fs::write(Path::new(out).join(format!("{name}.vk")), &bytes)?;
        eprintln!("{name}: {} bytes, hash {}", bytes.len(), hash.to_decimal());
    }
    Ok(())
}
