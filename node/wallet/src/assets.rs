//! The list of tokens and collections of inscriptions whose holdings the wallet shows.
//!
//! No node can list what an account holds, because each object keeps its own records. So the user
//! names the objects. Each listed object is an empty file `assets/<genesis hash>-<address>`, so
//! concurrent commands need no lock.

use crate::network::Network;
use smt_base::durable;
use smt_base::output::Failure;
use smt_types::Address;
use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;

/// Returns the listed objects, including those that were added before a restart of the network.
///
/// # Errors
/// The wallet's directory cannot be read.
pub fn list(network: &Network) -> Result<BTreeSet<Address>, Failure> {
    Ok(entries(network)?.map(|(asset, _)| asset).collect())
}

/// Adds an object to the list, unless it is there.
///
/// # Errors
/// The wallet's directory cannot be written.
pub fn add(network: &Network, asset: &Address) -> Result<(), Failure> {
    let dir = network.wallet_dir().join("assets");
    let path = dir.join(format!("{}-{}", network.hash(), network.show(asset)));
    match durable::make_dir(&dir).and_then(|()| durable::create(&path, &[])) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(Failure::file(&path, &error)),
        _ => Ok(()),
    }
}

/// Takes an object off the list, if it is there. That does not change what the user holds.
///
/// # Errors
/// The wallet's directory cannot be written.
pub fn remove(network: &Network, asset: &Address) -> Result<(), Failure> {
    entries(network)?.filter(|(listed, _)| listed == asset).try_for_each(|(_, path)| {
        fs::remove_file(&path).map_err(|error| Failure::file(&path, &error))
    })
}

fn entries(network: &Network) -> Result<impl Iterator<Item = (Address, PathBuf)>, Failure> {
    let dir = network.wallet_dir().join("assets");
    let files = durable::list(&dir).map_err(|error| Failure::file(&dir, &error))?;
    Ok(files.into_iter().filter_map(|file| {
        let (hash, address) = durable::name_of(&file).split_once('-')?;
        let (_, asset) = Address::parse(address).ok()?;
        network.lineage().any(|own| own.to_hex() == hash).then_some((asset, file))
    }))
}
