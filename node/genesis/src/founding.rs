//! Founds a network for `smt-node genesis build`: creates its genesis and its address book from a
//! [`Description`].
//!
//! The result depends only on the content of public files, and not on their names or order, the
//! time or the machine. So every operator can repeat this step and compare the genesis hash.

use crate::address_book::{AddressBook, Assignment, Place};
use crate::description::Description;
use crate::operator::{Offer, Operator};
use crate::{NetworkError, network_of, seating};
use smt_restart::{LastCut, RestartError, Start};
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{
    Amount, Bounded, Digest, Genesis, NetworkId, NetworkKind, Purpose, Rules, ShardAddress,
};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

/// Everything that founding a network produces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Founded {
    /// The network's genesis.
    pub genesis: Genesis,
    /// The address book, with the genesis hash and the operator of each seat.
    pub book: AddressBook,
    /// For a restart, what its nodes start from. Empty otherwise.
    pub start: Start,
}

/// Why no network can be built from a description.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FoundingError {
    /// Two replicas or operators use the same key, peer id, port or name.
    #[error("{what} is used twice: by {first} and by {second}. {remedy}")]
    Twice {
        /// The value that is used twice.
        what: String,
        /// The replica or operator file that uses the value first.
        first: String,
        /// The replica or operator file that uses the value again.
        second: String,
        /// Advice on how to resolve the conflict.
        remedy: &'static str,
    },
    /// The operators offer too few replicas.
    #[error(
        "the operators' replicas cannot fill committees of {replicas}. Add operators, use fewer \
         shards, or have each operator offer --seats {each}"
    )]
    TooFew {
        /// The number of seats per shard.
        replicas: u8,
        /// A number of replicas that is enough if each operator offers it.
        each: usize,
    },
    /// An operator would get no seat. The text says why, and how to mend that.
    #[error(
        "{0}. An operator without a seat can run a follower. `mixed_committees = true` lets a seat \
         have other operators in other shards, but makes all money only as safe as the weakest \
         committee"
    )]
    Unseated(String),
    /// The genesis is invalid.
    #[error(transparent)]
    Genesis(#[from] NetworkError),
    /// The network cannot continue the old one.
    #[error(transparent)]
    Restart(#[from] RestartError),
}

/// Builds the genesis and the address book of a network that is not a restart.
///
/// # Errors
/// [`FoundingError`].
pub fn found(description: &Description) -> Result<Founded, FoundingError> {
    found_after(description, None)
}

/// Assigns the operators' replicas to seats, and builds the genesis and the address book. For a
/// restart, `old` is the stopped network's last cut, from which the new network continues.
///
/// # Errors
/// [`FoundingError`].
pub fn found_after(
    description: &Description,
    old: Option<&LastCut>,
) -> Result<Founded, FoundingError> {
    let (genesis, book) = draft(description, old.map(LastCut::old_genesis))?;
    let (mut genesis, start) = match old {
        Some(old) => old.continue_in(genesis)?,
        None => (genesis, Start::default()),
    };
    genesis.network = derive_network_id(description, &genesis);
    let (_, genesis_hash) = network_of(&genesis)?;
    Ok(Founded { genesis, book: AddressBook { genesis_hash, ..book }, start })
}

/// Returns the settings and seats of the network that is to continue `old`, as a genesis without
/// balances and an address book. Also returns the plan, a digest of them that operators approve
/// before `old` ends.
///
/// # Errors
/// [`FoundingError`].
pub fn plan_after(
    description: &Description,
    old: &Genesis,
) -> Result<(Genesis, AddressBook, Digest), FoundingError> {
    let (genesis, book) = draft(description, Some(old))?;
    let plan = ("plan", fingerprint(description, &genesis), old.file_digest());
    Ok((genesis, book, hash::hash_of(Domain::GenesisFile, &plan)))
}

/// Builds the genesis without its network id and its predecessor, and the address book without the
/// genesis hash.
fn draft(
    description: &Description,
    old: Option<&Genesis>,
) -> Result<(Genesis, AddressBook), FoundingError> {
    let Description { level, operators, .. } = description;
    check_distinct(operators)?;
    let (mut places, mut assignments) = (BTreeMap::new(), BTreeMap::new());
    let mut committees: BTreeMap<ShardAddress, Vec<_>> = BTreeMap::new();
    for (node, (operator, index)) in deal_seats(description)? {
        let (operator, _) = operators.get(operator).expect("seats are dealt to these operators");
        let Offer { host, peer, keys } =
            operator.offers().get(index).expect("seats are dealt to offered replicas");
        // Bind the RPC endpoint to localhost, because only the operator may decide to expose it.
        let rpc = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), host.rpc_port());
        places.insert(node, Place { peer: *peer, addr: host.multiaddr(), rpc });
        assignments.insert(
            node,
            Assignment { operator: operator.name().clone(), keys: operator.name().key_file(index) },
        );
        committees.entry(node.shard).or_default().push(keys.clone());
    }
    let committees = Bounded::truncated(committees.into_values().map(Bounded::truncated).collect());
    let accounts = Bounded::truncated(description.accounts.clone().into_iter().collect());
    let bare = Genesis::development(NetworkId(0), *level, committees, accounts);
    // If the supply overflows, `network_of` refuses the genesis later.
    let supply = old.unwrap_or(&bare).supply().unwrap_or(Amount(u64::MAX));
    let book = AddressBook { genesis_hash: Digest::ZERO, development: false, places, assignments };
    Ok((with_settings(bare, description, supply), book))
}

/// Picks an operator and one of that operator's replicas for each seat, both by index.
fn deal_seats(
    description: &Description,
) -> Result<BTreeMap<NodeId, (usize, usize)>, FoundingError> {
    let Description { level, replicas, mixed_committees, ref operators, .. } = *description;
    let offered: Vec<usize> = operators.iter().map(|(it, _)| it.offers().len()).collect();
    let (shards, count) = (ShardAddress::all(level).count(), operators.len());
    let mut problems = Vec::new();
    if count > replicas.into() {
        problems.push(format!(
            "{count} operators cannot share {replicas} seats, so list fewer or raise `replicas`"
        ));
    }
    if let Some((short, _)) = operators.iter().find(|(it, _)| it.offers().len() < shards) {
        problems.push(format!(
            "{} cannot run a replica in each of the {shards} shards, so ask for a new operator \
             file with --seats {shards}, or use fewer shards",
            short.name()
        ));
    }
    if !mixed_committees && !problems.is_empty() {
        return Err(FoundingError::Unseated(problems.join("; and ")));
    }
    let each = usize::from(replicas).div_ceil(count.max(1)).saturating_mul(shards);
    seating::deal(level, replicas, &offered, mixed_committees)
        .ok_or(FoundingError::TooFew { replicas, each })
}

/// Copies the description's remaining settings into a genesis that so far has only committees and
/// balances. `supply` is the sum of all balances, from which default prices are derived.
fn with_settings(genesis: Genesis, description: &Description, supply: Amount) -> Genesis {
    // `false` means that this is no development network. If there are prices, `with_limits` also
    // adds fee accounts whose keys nobody has. They stay unless the description names others.
    let genesis = genesis.with_limits(description.limits.limits(supply, false));
    let rules = description.operators.iter().map(|(operator, _)| operator.rules());
    Genesis {
        purpose: match (description.kind, description.verifying_keys.clone()) {
            (NetworkKind::Test, key) => Purpose::Test(key),
            (_, Some(key)) => Purpose::Proven(key),
            (_, None) => Purpose::Value,
        },
        epoch_ms: description.epoch_ms,
        rules: rules.min().unwrap_or(Rules::OBJECTS),
        access: description.access,
        currency: description.currency,
        pool: description.pool.clone(),
        faucets: Bounded::truncated(description.faucet.into_iter().collect()),
        fee_accounts: description
            .fee_accounts
            .clone()
            .map_or(genesis.fee_accounts, Bounded::truncated),
        ..genesis
    }
}

/// Hashes a genesis together with the network's name and the operators' files, which the genesis
/// does not contain.
fn fingerprint(description: &Description, unnumbered: &Genesis) -> Digest {
    let operators: Vec<_> =
        description.operators.iter().map(|(operator, _)| operator.digest()).collect();
    let all = ("network number", description.name.to_string(), operators, unnumbered.file_digest());
    hash::hash_of(Domain::GenesisFile, &all)
}

/// Derives the network's number by hashing the description and the genesis. A restart never gets
/// the number of an earlier network that it continues.
///
/// Signatures identify a network by its number, so different descriptions should get different
/// numbers. The number also makes the genesis hash depend on the operators' names and addresses,
/// which the genesis itself does not contain.
fn derive_network_id(description: &Description, unnumbered: &Genesis) -> NetworkId {
    let [a, b, c, d, ..] = fingerprint(description, unnumbered).0;
    let mut numbers = (0..=u32::MAX).map(|step| {
        description.kind.number_from(u32::from_le_bytes([a, b, c, d]).wrapping_add(step))
    });
    let is_new = |number: &NetworkId| unnumbered.ancestor(*number).is_none();
    numbers.find(is_new).expect("a network has fewer ancestors than its kind has numbers")
}

/// Checks that no key, peer id, port of a machine, or operator's name occurs twice in the
/// operators' files. The check includes offered replicas that will not get a seat.
///
/// # Errors
/// [`FoundingError::Twice`].
pub fn check_distinct(operators: &[(Operator, PathBuf)]) -> Result<(), FoundingError> {
    const KEYS: &str = "Each replica needs keys of its own, and each operator file is listed once";
    const PORTS: &str =
        "Each replica takes two ports: that of its address, and the next one for JSON-RPC";
    let mut users: BTreeMap<String, String> = BTreeMap::new();
    let mut reserve =
        |what: String, user: &String, remedy| match users.insert(what.clone(), user.clone()) {
            Some(first) => Err(FoundingError::Twice { what, first, second: user.clone(), remedy }),
            None => Ok(()),
        };
    for (operator, file) in operators {
        let file = file.display().to_string();
        for (Offer { host, peer, keys }, number) in operator.offers().iter().zip(1..=usize::MAX) {
            let user = format!("replica {number} of {file}");
            reserve(format!("the key {}", hex::encode(keys.ed25519.as_bytes())), &user, KEYS)?;
            reserve(
                format!("the BabyJubJub key {}", hex::encode(keys.jub.as_bytes())),
                &user,
                KEYS,
            )?;
            reserve(format!("the peer id {peer}"), &user, KEYS)?;
            for port in [host.port(), host.rpc_port()] {
                reserve(format!("port {port} of {}", host.machine()), &user, PORTS)?;
            }
        }
        reserve(
            format!("the name {}", operator.name()),
            &file,
            "Each operator sends one file, under a name of their own",
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests;
