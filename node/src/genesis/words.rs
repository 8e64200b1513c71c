//! Formats the summary of a genesis that the `smt-node genesis` commands print for review.
//!
//! All sections but `network` begin with an empty line, so callers can simply concatenate them.

use smt_base::host::socket_addr;
use smt_base::table::columns;
use smt_genesis::address_book::{AddressBook, Assignment};
use smt_genesis::limits::{Bounds, explain, explain_bounds};
use smt_genesis::operator::Operator;
use smt_genesis::restart::REPORT_FILE;
use smt_genesis::seating::{Power, fewest, is_mixed};
use smt_genesis::{GENESIS_FILE, LightKey, NETWORK_FILE};
use smt_ledger::history::Body;
use smt_replica::seat::Fingerprint;
use smt_restart::LastCut;
use smt_restart::report::ShardEnd;
use smt_types::committee::quorum;
use smt_types::message::NodeId;
use smt_types::{
    Access, Address, Amount, Bounded, Digest, Genesis, Limits, NetworkKind, ReplicaIndex,
    ShardAddress,
};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The maximum number of accounts that are listed with their balances.
const ACCOUNTS_MAX: usize = 20;

/// Returns the fingerprint of the public file in which an operator offers replicas for a new
/// network. Operators compare fingerprints to confirm that they have the same file.
pub(super) fn fingerprint(operator: &Operator) -> Fingerprint {
    Fingerprint::of(operator.digest().as_bytes())
}

/// Formats the first section of the summary, with the network's kind and hash.
pub(super) fn network(genesis: &Genesis, hash: &Digest) -> anyhow::Result<String> {
    let kind = match genesis.kind() {
        NetworkKind::Development => {
            "a development network. INSECURE: anybody can derive all its keys"
        }
        NetworkKind::Test => "a test network: its keys are secret, and its money is worthless",
        NetworkKind::Value => "a network of value: its keys are secret, and its money is real",
    };
    let sizes: BTreeSet<usize> =
        genesis.committees.iter().map(|committee| committee.len()).collect();
    let sizes: Vec<_> = sizes
        .iter()
        .map(|size| format!("{size} replicas, of which {} must sign", quorum(*size)))
        .collect();
    let faucet = match &*genesis.faucets {
        [] => "none".to_owned(),
        [address] => address.to_bech32(genesis.hrp()),
        all => format!("{} accounts", all.len()),
    };
    let fees = match genesis.fee_accounts.len() {
        0 => "none",
        _ if burns_fees(genesis) => "burned: they go to the fee accounts, whose keys nobody has",
        _ => "go to the fee account of each shard",
    };
    let access = match genesis.access {
        Access::Open => "open: anybody can read all objects and run a follower",
        Access::Closed => {
            "closed: only an object's owner sees its state and log, and followers must be admitted"
        }
    };
    let coin = genesis
        .currency
        .map(|coin| format!("; one {} is 10^{} base units", coin.name(), coin.decimals()));
    let proofs = LightKey::of(genesis)?.map(|key| key.trust.to_string());
    let pool = match &genesis.pool {
        Some(pool) => {
            format!(
                "a shielded pool, whose key is {}",
                smt_pool::VerifyingKey::read(&pool.verifying_key)?.trust()
            )
        }
        None if genesis.is_development() => "a shielded pool with the development key".to_owned(),
        None => "none: the network has no private payments".to_owned(),
    };
    let rows = [
        ["genesis".to_owned(), hash.to_hex()],
        ["network".to_owned(), genesis.network.to_string()],
        ["kind".to_owned(), format!("{kind}. Addresses begin with {}1", genesis.hrp().as_str())],
        ["access".to_owned(), access.to_owned()],
        [
            "shards".to_owned(),
            format!("{}, each with {}", genesis.committees.len(), sizes.join(", or ")),
        ],
        ["epochs".to_owned(), format!("{} ms", genesis.epoch_ms)],
        ["rules".to_owned(), genesis.rules.to_string()],
        [
            "money".to_owned(),
            format!(
                "{} base units in {}{}",
                genesis.supply()?,
                if genesis.predecessor.is_some() {
                    "the old network's accounts".to_owned()
                } else {
                    count(genesis.accounts.len(), "account")
                },
                coin.unwrap_or_default()
            ),
        ],
        ["faucet".to_owned(), faucet],
        ["fees".to_owned(), fees.to_owned()],
        [
            "proofs".to_owned(),
            proofs.unwrap_or("none: the network has no key for proofs of its state".to_owned()),
        ],
        ["pool".to_owned(), pool],
    ];
    let continued = genesis.ancestors().first().map(|old| {
        [
            "continues".to_owned(),
            format!("network {}, genesis {}", old.network, old.genesis_hash.to_hex()),
        ]
    });
    Ok(columns(&rows.into_iter().chain(continued).collect::<Vec<_>>()))
}

/// Lists what a restart from version 0 of the exports cannot carry over.
pub(crate) fn not_carried(cut: &LastCut) -> Option<String> {
    let list = cut.report.converted.as_ref()?.not_carried.join("\n  - ");
    Some(format!(
        "The exports are from before the first release. The new network cannot carry:\n  - {list}\n"
    ))
}

/// Describes a restart: the epoch at which each old shard ended, and what the [`LastCut`] did.
pub(crate) fn restart(cut: &LastCut) -> String {
    let (report, sum) = (&cut.report, |of: fn(&Body) -> usize| cut.bodies().map(of).sum());
    let row = |end: &ShardEnd| {
        let seats: Vec<String> =
            end.seats.iter().map(|seat| format!("{}/{seat}", end.shard)).collect();
        // `doubt` explains why the exports may lack something that was final in this shard.
        let verdict = end
            .doubt
            .as_ref()
            .map_or("has all that was final".to_owned(), |doubt| format!("WARNING: {doubt}"));
        [end.shard.clone(), end.epoch.to_string(), seats.join(", "), verdict]
    };
    let head = ["old shard", "newest epoch", "exported seats", ""].map(str::to_owned);
    let rows: Vec<_> = [head].into_iter().chain(report.shards.iter().map(row)).collect();
    let mut lines = vec![format!(
        "The last cut has made {}, run {}, and delivered {} between shards.",
        count(sum(|body| body.payments.len()), "payment"),
        count(sum(|body| body.outcomes().count()), "operation"),
        count(report.delivered, "credit")
    )];
    let troubles = [
        (report.left_out.len(), "payments that it has left out"),
        (report.discrepancies.len(), "credits and sums that the exports do not explain"),
    ];
    for (number, what) in troubles.into_iter().filter(|(number, _)| *number > 0) {
        lines.push(format!("WARNING: the report {REPORT_FILE} lists {what}: {number}."));
    }
    if let voids @ 1.. = sum(|body| body.voids.len()) {
        lines.push(format!("WARNING: it has voided {} of lost payments.", count(voids, "seq")));
    }
    for (address, amount) in &report.adjustments {
        lines.push(format!(
            "WARNING: restart.adjustments changes the balance of {address} by {amount}."
        ));
    }
    format!("\n{}{}\n", columns(&rows), lines.join("\n"))
}

/// Lists the settings in which the genesis `new` differs from `old`.
pub(super) fn changes(old: &Genesis, new: &Genesis) -> anyhow::Result<String> {
    let settings = |genesis: &Genesis| -> anyhow::Result<_> {
        let Limits { prices, fuel_per_second, bytes_per_second, .. } = genesis.limits;
        let addresses = |all: &[Address]| {
            list(&Vec::from_iter(all.iter().map(|it| it.to_bech32(genesis.hrp()))))
        };
        let fee_accounts = (!burns_fees(genesis)).then(|| addresses(&genesis.fee_accounts));
        Ok([
            ("shards", Some(genesis.committees.len().to_string())),
            ("replicas", genesis.committees.first().map(|it| it.len().to_string())),
            ("epoch_ms", Some(genesis.epoch_ms.to_string())),
            ("access", Some(if genesis.is_closed() { "closed" } else { "open" }.to_owned())),
            (
                "currency",
                genesis.currency.map(|it| format!("{} of 10^{}", it.name(), it.decimals())),
            ),
            ("faucet", Some(addresses(&genesis.faucets)).filter(|text| !text.is_empty())),
            ("fee_accounts", fee_accounts),
            ("verifying_key", LightKey::of(genesis)?.map(|key| key.trust.to_string())),
            ("limits.fee", prices.map(|it| it.fee.to_string())),
            ("limits.unit_price", prices.map(|it| it.unit_price.to_string())),
            ("limits.units", prices.map(|it| it.units_max.to_string())),
            ("limits.fuel_per_second", Some(fuel_per_second.to_string())),
            ("limits.bytes_per_second", Some(bytes_per_second.to_string())),
        ])
    };
    let changed = settings(old)?.into_iter().zip(settings(new)?).filter(|(old, new)| old != new);
    let lines = changed.map(|((name, old), (_, new))| {
        let [old, new] = [old, new].map(|value| value.unwrap_or("none".to_owned()));
        format!("{name} changes from {old} to {new}\n")
    });
    let has_new_pool = new.pool.is_some() && old.pool.is_none();
    Ok(lines.chain(has_new_pool.then(|| "pool_key adds a shielded pool\n".to_owned())).collect())
}

pub(super) fn limits(genesis: &Genesis) -> String {
    format!(
        "\nlimits\n{}{}",
        explain(&genesis.limits, genesis.supply().unwrap_or(Amount::ZERO)),
        explain_bounds(genesis)
    )
}

/// Lists the largest balances, and the accounts that collect fees. Returns an empty string if the
/// genesis continues an older network, because the accounts then come from that network's state.
pub(super) fn accounts(genesis: &Genesis) -> String {
    if genesis.predecessor.is_some() {
        return String::new();
    }
    let mut largest = genesis.accounts.to_vec();
    largest.sort_by_key(|(_, balance)| Reverse(*balance));
    let rest = largest.split_off(largest.len().min(ACCOUNTS_MAX));
    let are_burned = burns_fees(genesis);
    let collectors = genesis.fee_accounts.iter().filter(|_| !are_burned);
    let unlisted =
        collectors.filter(|collector| largest.iter().all(|(address, _)| address != *collector));
    let balance = |address: &Address| {
        let at = genesis.accounts.binary_search_by_key(address, |(other, _)| *other).ok()?;
        genesis.accounts.get(at).map(|(_, balance)| *balance)
    };
    let [faucets, fees] = [&*genesis.faucets, &*genesis.fee_accounts].map(BTreeSet::from_iter);
    let unlisted: Vec<_> =
        unlisted.map(|address| (*address, balance(address).unwrap_or(Amount::ZERO))).collect();
    let row = |(address, balance): &(Address, Amount)| {
        let roles = [(&faucets, "faucet"), (&fees, "fees")];
        let roles: Vec<&str> =
            roles.iter().filter(|(all, _)| all.contains(address)).map(|(_, role)| *role).collect();
        [
            address.to_bech32(genesis.hrp()),
            address.shard(genesis.level).to_string(),
            balance.to_string(),
            roles.join(", "),
        ]
    };
    let head = ["account", "shard", "balance", ""].map(str::to_owned);
    let rows: Vec<_> = [head].into_iter().chain(largest.iter().chain(&unlisted).map(row)).collect();
    let more = rest.first().map(|(_, most)| {
        format!("{} with at most {most} each\n", count(rest.len(), "further account"))
    });
    format!("\n{}{}", columns(&rows), more.unwrap_or_default())
}

pub(super) fn seats(genesis: &Genesis, book: Option<&AddressBook>) -> String {
    let assignments =
        book.map(|book| &book.assignments).filter(|assignments| !assignments.is_empty());
    let heading =
        |text: &str, is_known: bool| if is_known { text.to_owned() } else { String::new() };
    let (is_held, is_placed) = (assignments.is_some(), book.is_some());
    let head = [
        ("seat", true),
        ("key", true),
        ("address", is_placed),
        ("operator", is_held),
        ("key file", is_held),
    ];
    let mut rows = vec![head.map(|(text, is_known)| heading(text, is_known))];
    for (shard, committee) in ShardAddress::all(genesis.level).zip(genesis.committees.iter()) {
        for (keys, replica) in committee.iter().zip(0..=u8::MAX) {
            let node = NodeId { shard, replica: ReplicaIndex(replica) };
            let (place, assignment) = (
                book.and_then(|book| book.places.get(&node)),
                assignments.and_then(|all| all.get(&node)),
            );
            rows.push([
                format!("{shard}-{replica}"),
                Fingerprint::from(&keys.ed25519).to_string(),
                place.map(|place| place.addr.to_string()).unwrap_or_default(),
                assignment.map(|assignment| assignment.operator.to_string()).unwrap_or_default(),
                assignment.map(|assignment| assignment.keys.clone()).unwrap_or_default(),
            ]);
        }
    }
    let size = genesis.committees.first().map_or(0, |committee| committee.len());
    let risks = assignments.map(|assignments| risks(assignments, size)).unwrap_or_default();
    format!("\n{}{risks}{}", columns(&rows), book.and_then(loopback_warning).unwrap_or_default())
}

pub(super) fn start(genesis: &Genesis, dir: &Path, keys: &str) -> String {
    format!(
        "\nGive each replica a state directory of its own. Once, before its very first start, \
         run:\n  smt-node init --first-start --state STATE\nThen start each replica with its own \
         key file, in any order and at any time:\n  {}\n\
         Watch all your replicas with the shipped alerts, or you will not notice fraud.\n",
        run_command(genesis, dir, keys, "STATE")
    )
}

pub(super) fn run_command(genesis: &Genesis, dir: &Path, keys: &str, state: &str) -> String {
    let retain = Bounds::of(genesis)
        .map(|bounds| format!(" --retain-bytes {}", bounds.retention()))
        .unwrap_or_default();
    let dir = dir.display();
    format!(
        "smt-node run --genesis {dir}/{GENESIS_FILE} --address-book {dir}/{NETWORK_FILE} --keys \
         {keys} --state {state}{retain}"
    )
}

/// Describes how many operators it takes to stop the network and to create money, given committees
/// of `size` seats.
fn risks(assignments: &BTreeMap<NodeId, Assignment>, size: usize) -> String {
    let seats = || assignments.iter().map(|(node, assignment)| (*node, &assignment.operator));
    let (first, stopped) = if is_mixed(seats()) {
        let warning = "WARNING: the committees are mixed, so all money is only as safe as the \
                       weakest one. No operator verifies the whole network,\n  and dishonest \
                       operators can evade or raise the alarms about forged credits.";
        (warning, "stop a shard")
    } else {
        ("Each seat has the same operator in all shards.", "stop the network")
    };
    let mut lines = vec![first.to_owned()];
    for (power, harm) in [(Power::Stop, stopped), (Power::Fork, "create or steal money")] {
        let names: Vec<String> = fewest(seats(), power).iter().map(ToString::to_string).collect();
        let (needed, example) = (power.seats(size), list(&names));
        let who = match names.len() {
            1 => "WARNING: one operator alone".to_owned(),
            count => format!("{count} operators together"),
        };
        lines.push(format!(
            "{who} could {harm}, for example {example}: it takes {needed} of a committee's {size} \
             seats."
        ));
        if needed == 1 {
            lines.push(format!(
                "  A committee of {size} survives one crash, but no dishonest replica. Unless you \
                 trust every operator,\n  found the network with `replicas = 4` and four operators."
            ));
        } else if names.len() == 1 {
            let operators = size.div_ceil(needed.saturating_sub(1).max(1));
            lines.push(format!("  To prevent that, each shard needs {operators} operators."));
        }
    }
    format!("\n{}\n", lines.join("\n"))
}

/// Returns a warning if some replicas have a loopback address and others do not.
fn loopback_warning(book: &AddressBook) -> Option<String> {
    let is_loopback = |text: String| {
        socket_addr(&text).map_or(text.contains("/localhost/"), |addr| addr.ip().is_loopback())
    };
    let hidden = book.places.values().filter(|place| is_loopback(place.addr.to_string())).count();
    (1..book.places.len()).contains(&hidden).then(|| {
        format!(
            "WARNING: other machines cannot reach the {} with a loopback address.\n",
            count(hidden, "replica")
        )
    })
}

/// Returns whether fees are burned, which is the case if they go to the default accounts for which
/// no key exists.
fn burns_fees(genesis: &Genesis) -> bool {
    // Obtain the default fee accounts by building an empty genesis for the same network.
    let empty = Genesis::development(
        genesis.network,
        genesis.level,
        Bounded::default(),
        Bounded::default(),
    );
    empty.with_limits(genesis.limits).fee_accounts == genesis.fee_accounts
}

/// Formats a number with a noun in the singular or plural, such as `3 accounts`.
fn count(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

fn list(words: &[String]) -> String {
    match words {
        [rest @ .., last] if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => words.concat(),
    }
}
