//! Input files for other provers: ark-circom and snarkjs prove with the same circuit and key.

use super::chain::{self, Chain};
use anyhow::{Context, Result};
use serde_json::{Map, Value};
use smt_types::ShardAddress;
use smt_types::crypto::Field;
use smt_zk::{Inputs, artefacts, ceremony};
use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

/// The circuit that networks of up to 27 shards are proven with.
const STEP: &str = "step-3-3-2";

/// Where from and to.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Folder to write into: key, inputs and a blank proof file for snarkjs and ark-circom.
    #[arg(value_name = "DIR")]
    out: PathBuf,
    /// Folder with the compiled circuit step-3-3-2.
    #[arg(long, value_name = "DIR")]
    circuits: PathBuf,
}

/// Writes inputs as circom's witness programs take them.
pub(super) fn write_inputs(file: &Path, inputs: &Inputs) -> Result<()> {
    let text = |values: &Vec<Field>| values.iter().map(Field::to_decimal).collect::<Value>();
    let inputs: Map<String, Value> =
        inputs.0.iter().map(|(name, values)| ((*name).to_owned(), text(values))).collect();
    fs::write(file, Value::Object(inputs).to_string())
        .with_context(|| format!("writing {}", file.display()))
}

/// Writes all files.
///
/// # Errors
/// Circuits that are not there, a folder that cannot be written.
pub fn write(options: &Options) -> Result<()> {
    let Options { out, circuits } = options;
    fs::create_dir_all(out).with_context(|| format!("making {}", out.display()))?;
    let create = |name: &str| {
        let file = out.join(name);
        Ok::<_, anyhow::Error>(BufWriter::new(
            File::create(&file).with_context(|| format!("making {}", file.display()))?,
        ))
    };
    let constraints = artefacts::r1cs(circuits, STEP)?;
    let key = artefacts::development_key(circuits, STEP, &constraints, &mut |_| {})?;
    let mut chain = Chain::new(chain::tiling(STEP, None)?)?;
    let statement = chain.step(ShardAddress::ROOT)?.statement(&chain.keys)?;
    write_inputs(&out.join(format!("{STEP}.json")), &statement.inputs)?;
    let blank = chain
        .origin
        .proof_file(&statement.with_proof(&Default::default()))
        .context("the sums are false")?;
    create(&format!("{STEP}.blank"))?.write_all(&blank)?;
    ceremony::export(&key, &constraints, create(&format!("{STEP}.zkey"))?)?;
    Ok(())
}
