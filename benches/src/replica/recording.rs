//! Batches of signed payments in a file, so that nothing is signed while a replica is measured.

use std::fs::File;
use std::io::{BufReader, BufWriter, Seek as _, Write as _};

use anyhow::{Context, Result};
use borsh::BorshDeserialize as _;
use rayon::prelude::*;
use smt_base::clock::now_us;
use smt_genesis::{Shape, load_account};
use smt_types::crypto::SecretKey;
use smt_types::{
    Amount, Digest, NetworkId, Payment, RequestId, Seq, ShardAddress, SignedPayment, batch,
};

use crate::index::{below, noise};

/// The payments in a batch.
pub(super) const BATCH: u16 = 1_000;

const HOUR_US: u64 = 3_600_000_000;

/// The root of a batch's tree, and its payments.
pub(super) type Recorded = (Digest, Vec<SignedPayment>);

/// The dates of the payments' request ids.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub(super) enum Ids {
    /// The time of signing.
    Fresh,
    /// An hour before that, so they still rise for each payer.
    Old,
    /// At random within the hour before that.
    Shuffled,
}

/// A temporary file of batches.
pub(super) struct Recording(File);

impl Recording {
    /// Signs `batches` batches. The accounts pay in turn, each to a random other one.
    pub(super) fn make(
        shape: &Shape,
        network: NetworkId,
        batches: u64,
        ids: Ids,
    ) -> Result<Recording> {
        let key = |index| load_account(shape.seed, ShardAddress::ROOT, index);
        let keys: Vec<SecretKey> = (0..shape.accounts).into_par_iter().map(key).collect();
        let accounts = u64::from(shape.accounts);
        let key = |number: u64| keys.get(usize::try_from(number.checked_rem(accounts)?).ok()?);
        let sign = |number: u64| {
            let further = below(accounts.saturating_sub(1), 0, number).saturating_add(1);
            let (payer, payee) = (key(number)?, key(number.saturating_add(further))?);
            let age_us = match ids {
                Ids::Fresh => 0,
                Ids::Old => HOUR_US,
                Ids::Shuffled => below(HOUR_US, 1, number),
            };
            let random = *noise(2, number).first_chunk()?;
            let request = RequestId::new(now_us().saturating_sub(age_us), random);
            let (seq, payee) = (Seq(number.checked_div(accounts)?), payee.public().address());
            let plain = Payment::new(network, payer.public(), seq, payee, Amount(1));
            let signed = Payment { request, ..plain }.sign(payer);
            Some((signed.leaf(), signed))
        };
        let mut file = BufWriter::new(tempfile::tempfile().context("making a file")?);
        for first in (0..batches).map(|number| number.saturating_mul(BATCH.into())) {
            let signed = (first..first.saturating_add(BATCH.into())).into_par_iter().map(sign);
            let (leaves, payments): (Vec<_>, Vec<_>) =
                signed.collect::<Option<_>>().context("too few accounts")?;
            borsh::to_writer(&mut file, &(batch::root(&leaves), payments))?;
        }
        file.flush()?;
        let file = file.into_inner()?;
        // Otherwise the kernel would write it beside the measurement.
        file.sync_all()?;
        Ok(Recording(file))
    }

    /// Returns a function that reads the batches in turn, from the first.
    pub(super) fn play(&mut self) -> Result<impl FnMut() -> Result<Recorded>> {
        self.0.rewind()?;
        let mut reader = BufReader::with_capacity(1 << 20, &self.0);
        Ok(move || Ok(Recorded::deserialize_reader(&mut reader)?))
    }
}
