//! Files of light clients and provers.

use super::answer::{Answer, exact, text};
use smt_api::example;
use smt_ledger::history::{Fate, MAX_SEQ_PROOF_BYTES, SeqProof};
use smt_types::{Epoch, Slot, SnapshotHeader};
use smt_verify::{ProofFile, VerifyingKey};
use smt_zk::ceremony::Zkey;
use std::io::Cursor;
use std::sync::LazyLock;

pub(crate) fn proof_file(bytes: &[u8]) -> Answer {
    // The first needs no curve, so it says more of the bytes.
    let read = ProofFile::from_bytes(bytes);
    let shown = match smt_verify::verify_development(bytes, &[7; 32]) {
        Ok(_) => "shown".to_owned(),
        Err(refused) => refused.to_string(),
    };
    let again = read.ok().map(|file| file.to_bytes());
    assert!(again.is_none_or(|again| again == bytes), "one proof file has two byte forms");
    read.map(|_| shown).map_err(text)
}

/// A proven global root, then the path under it.
pub(crate) fn path(bytes: &[u8]) -> Answer {
    let (root, path) = bytes.split_first_chunk::<32>().ok_or("no root")?;
    let shown = smt_verify::verify_path(path, root).map_err(text)?.shown;
    Ok(shown
        .account()
        .map_or("a payment".to_owned(), |account| format!("{}", account.entry.is_some())))
}

/// Of the first payment of the worked example in `docs/reference/formats.md`.
pub(crate) fn seq_proof(bytes: &[u8]) -> Answer {
    static ASKED: LazyLock<(SnapshotHeader, Slot)> = LazyLock::new(|| {
        let (parts, ..) = example::seq_proofs();
        let header = SnapshotHeader::genesis(&example::committee(), parts.digest(), parts.supply);
        let header = SnapshotHeader { epoch: Epoch(3), ..header };
        (header, example::signed_payment().payment.slot())
    });
    let (header, slot) = &*ASKED;
    let fate = exact::<SeqProof>(bytes, MAX_SEQ_PROOF_BYTES)?.verify(header, slot).map_err(text)?;
    Ok(if fate == Fate::Void { "void" } else { "a payment" }.to_owned())
}

pub(crate) fn verifying_key(bytes: &[u8]) -> Answer {
    VerifyingKey::read(bytes).map(|_| "sound".to_owned()).map_err(text)
}

pub(crate) fn zkey(bytes: &[u8]) -> Answer {
    let key = Zkey::read(Cursor::new(bytes)).map_err(text)?;
    key.into_key().map(|_| "sound".to_owned()).map_err(text)
}

pub(crate) fn r1cs(bytes: &[u8]) -> Answer {
    smt_zk::R1cs::read(bytes)
        .map(|r1cs| format!("{} constraints", r1cs.constraints()))
        .map_err(text)
}
