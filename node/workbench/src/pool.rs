//! Creates a network's shielded pool, and buys gas for withdrawals from it. The genesis fixes the
//! pool's parameters and thereby its address, but somebody still has to create the object. That
//! takes four steps: publish the pool's program, create the object, give it storage and gas, and
//! upload the proving key that wallets need for transfers.
//!
//! Each step first checks what is missing, so repeating an interrupted command continues the work.

use super::operate::{Call, Signing};
use super::publish::{publication_needs, upload};
use super::purchase::{Supplies, buy_missing, buy_missing_gas};
use super::registry::{bytes, call, encode};
use super::session::{Session, usage};
use super::signer::Signer;
use smt_api::methods;
use smt_api::schema::{Faucet, ReadMode, ReadObject, TIMEOUT_MS_MAX, WaitFor};
use smt_api::wire::{Decimal, HexBytes};
use smt_base::durable;
use smt_base::output::{Exit, Failure, say};
use smt_genesis::shape::FAUCET_MAX;
use smt_ledger::objects::{NO_ARGUMENTS, RegistryMethod};
use smt_pool::{
    ADD_KEY_PART, Data as _, FIRST_GAS, GUESTS_RATE, HEAD, Head, KeyFile, PROGRAM, first_units,
    program_hash,
};
use smt_private::{NetworkPool, Node};
use smt_types::Address;
use smt_types::crypto::SecretKey;
use std::path::Path;

/// Loads the key that `--gas-from` names, asks the user to confirm it, and buys the gas that it
/// lacks in the pool's shard.
pub fn buy_gas(
    wallet_dir: &Path,
    node: &Node,
    pool: &NetworkPool,
    signer: &Signer,
    yes: bool,
) -> Result<SecretKey, Failure> {
    let session = &Session::open(node.remote().clone(), Some(wallet_dir))?.near(pool.address);
    let signer = Signing::of(wallet_dir.to_owned(), session, signer)?;
    buy_missing_gas(session, &signer, (Some("Link the withdrawal to this key?"), yes))?;
    Ok(signer.key)
}

/// Creates the pool with the proving key in `key_file`. `payer` is the key that pays, and whether
/// it pays without asking. Without a payer, this creates the pool of a development network, at no
/// cost to the user.
///
/// # Errors
/// The file is not the key that the genesis names, or any error of `object publish`.
pub fn create_pool(
    wallet_dir: &Path,
    node: &Node,
    pool: &NetworkPool,
    key_file: Option<&Path>,
    payer: Option<(&Signer, bool)>,
) -> Result<(), Failure> {
    let key = read_key(pool, key_file)?;
    let session = &Session::open(node.remote().clone(), Some(wallet_dir))?.near(pool.address);
    let (signer, yes) = match payer {
        Some((signer, yes)) => (Signing::of(wallet_dir.to_owned(), session, signer)?, yes),
        None => (funded_by_faucet(session, node)?, true),
    };
    let is_new = !pool.exists(node)?;
    // `module` is the pool's program if it still has to be published.
    let module = if is_new { publication_needs(session, &signer, PROGRAM)?.0 } else { None };
    let supplies = missing_supplies(session, &pool.address, &key)?;
    if is_new || supplies.units > 0 || supplies.gas > 0 {
        if session.prices().is_some() {
            say("The pool is sealed and has no owner, so you never get its storage and gas back.");
        }
        // Buy for the signer's key, asking only about the price. `transfer_to` below moves the
        // supplies to the pool.
        buy_missing(session, &signer, (module, supplies), (None, yes))?;
    }
    if is_new {
        upload(session, &signer, module)?;
        let arguments = (bytes(&program_hash().0), bytes(&pool.terms.to_arguments()), GUESTS_RATE);
        // The registry's method `Found` creates an object that has no owner and can never be
        // upgraded. Ignore the error `exists`, because another wallet may have created the pool
        // meanwhile.
        match call(session, &signer, RegistryMethod::Found, &arguments) {
            Err(failure) if failure.kind != "exists" => return Err(failure),
            _ => {}
        }
    }
    missing_supplies(session, &pool.address, &key)?.transfer_to(session, &signer, &pool.address)?;
    store_key(session, &signer, &pool.address, &key)
}

/// Reads the proving key from `file`, and checks that it is the one that the genesis names. The
/// development key needs no file.
fn read_key(pool: &NetworkPool, file: Option<&Path>) -> Result<KeyFile, Failure> {
    let key = file.map_or(Ok(KeyFile::default()), KeyFile::read);
    let key = key.map_err(|error| Failure::new(Exit::Failed, "bad_proving_key", &error))?;
    match file {
        _ if key.hash() == pool.terms.proving_key => Ok(key),
        Some(_) => Err(Failure::text(
            Exit::Failed,
            "other_key",
            "this is not the proving key that the genesis names",
        )),
        None => Err(usage(
            "name the file of the proving key that the network's description has as `pool_key`",
        )),
    }
}

/// Returns the initial storage and gas that the pool still lacks. Once the pool has had its first
/// gas, it buys more by itself.
fn missing_supplies(session: &Session, pool: &Address, key: &KeyFile) -> Result<Supplies, Failure> {
    if session.prices().is_none() {
        return Ok(Supplies::default());
    }
    let units = first_units(key.parts().len()).saturating_sub(session.quota(pool)?.units);
    Ok(Supplies { units, gas: if session.gas(pool)?.balance.0 == 0 { FIRST_GAS } else { 0 } })
}

/// Uploads the parts of the proving key that the pool still lacks, one operation for each.
///
/// The parts form a hash chain, in which hash i covers part i and all later parts. The pool's
/// status getter `HEAD` returns the hash of the missing parts, which tells where to resume. Each
/// part is sent with the next hash in the chain, so that the pool can verify the part.
fn store_key(
    session: &Session,
    signer: &Signing,
    pool: &Address,
    key: &KeyFile,
) -> Result<(), Failure> {
    let (object, arguments) =
        (session.format_address(pool).into(), HexBytes(NO_ARGUMENTS.to_vec()));
    let query = ReadObject {
        object,
        method: HEAD,
        arguments,
        read: Some(ReadMode::Confirmed),
        after: None,
    };
    let head = Head::from_bytes(&session.remote.call::<methods::ReadObject>(&query)?.answer.0)
        .unwrap_or_default();
    let (hashes, count) = (key.hashes(), key.parts().len());
    let stored = hashes.iter().position(|hash| *hash == head.missing_key).unwrap_or(0);
    for ((part, rest), number) in key.parts().zip(hashes.iter().skip(1)).zip(0usize..).skip(stored)
    {
        if number == stored || number.is_multiple_of(20) {
            say(&format!("The pool has {number} of the {count} parts of its proving key."));
        }
        let arguments = &encode(&(bytes(part), bytes(rest)))?;
        signer.operate(Call {
            object: *pool,
            name: "add_key_part",
            method: ADD_KEY_PART,
            arguments,
        })?;
    }
    Ok(())
}

/// Returns a key that is used only for creating this pool, funded by the faucet if the network has
/// prices.
fn funded_by_faucet(session: &Session, node: &Node) -> Result<Signing, Failure> {
    let dir = node.dir();
    durable::make_dir(&dir).map_err(|error| Failure::file(&dir, &error))?;
    // With default flags, a development network gets an unencrypted key that is created in `dir`.
    let mut signer = Signing::of(dir, session, &Signer::default())?;
    // Never fall back on the user's own money.
    signer.fallback_passphrase = None;
    if session.prices().is_some() {
        let request = Faucet {
            address: session.format_address(&signer.key.public().address()).into(),
            amount: Some(Decimal(FAUCET_MAX)),
            wait: Some(WaitFor::Credited),
            timeout_ms: Some(TIMEOUT_MS_MAX),
        };
        // Ignore a faucet error. If the key is left without money, the later purchase fails with
        // advice.
        drop(session.remote.call_faucet(&request));
    }
    Ok(signer)
}
