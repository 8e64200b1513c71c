//! `smt-node genesis build`: builds a network's genesis and its [`AddressBook`].
//!
//! The inputs are the network's [`Description`] and one public file from each operator. All inputs
//! are public, so every operator can repeat the build and compare the genesis hash.
//!
//! A new network can also continue a stopped one. The old state is then read from its
//! [exports](smt_restart).

use super::{print, publish, words};
use crate::wallet::cli::parse_digest;
use anyhow::{Context as _, bail, ensure};
use clap::Args;
use smt_base::table::columns;
use smt_genesis::description::Description;
use smt_genesis::founding::{Founded, found_after};
use smt_genesis::operator::Operator;
use smt_genesis::restart::{Remains, output_files};
use smt_genesis::{AddressBook, GENESIS_FILE, KEYS_DIR, LIGHT_KEY_FILE, NETWORK_FILE};
use smt_restart::{Choices, LastCut};
use smt_types::{Canonical as _, Digest, Genesis, Rules};
use std::fs;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(super) struct BuildCommand {
    /// The network's description, a TOML file with name, kind, shards, operators, and a faucet or
    /// accounts. Each shard has four replicas, so that it survives a dishonest one, unless the file
    /// sets `replicas`
    pub(super) description: PathBuf,
    /// Directory for genesis.bin, network.toml and, if the network has a key for state proofs,
    /// light.key. All are public
    #[arg(long, value_name = "DIR")]
    pub(super) out: PathBuf,
    /// Write nothing unless the genesis has this hash, which the coordinator has announced
    #[arg(long, value_name = "HASH", value_parser = parse_digest)]
    pub(super) genesis_hash: Option<Digest>,
    /// Continue an old network from these exports, or from directories that hold them. You may
    /// include receipts and archives, to recover payments that no store has. The description needs
    /// a table `[restart]`. The start states and the report restart.json are also written to --out
    #[arg(long, value_name = "PATH", num_args = 1..)]
    pub(super) from: Vec<PathBuf>,
}

impl BuildCommand {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let (genesis, _) = self.build()?;
        print(&words::start(&genesis, &self.out, &format!("{KEYS_DIR}/KEY_FILE")))
    }

    /// Builds the genesis, checks it against `--genesis-hash` if that is given, writes the files,
    /// and prints a summary of the network.
    pub(super) fn build(&self) -> anyhow::Result<(Genesis, AddressBook)> {
        let description = Description::read(&self.description)?;
        let old = self.last_cut(&description)?;
        old.as_ref().and_then(words::not_carried).map_or(Ok(()), |list| print(&list))?;
        let Founded { genesis, book, start } = found_after(&description, old.as_ref())?;
        let hash = book.genesis_hash;
        let named = |(operator, _): &(Operator, PathBuf)| {
            format!("{} {}", operator.name(), words::fingerprint(operator))
        };
        let wanted = self.genesis_hash.unwrap_or(hash);
        ensure!(
            hash == wanted,
            "these files give the genesis hash {}, not {}. Your description, verifying key, \
             exports or operator files differ from the coordinator's. Compare the fingerprints: {}",
            hash.to_hex(),
            wanted.to_hex(),
            description.operators.iter().map(named).collect::<Vec<_>>().join(", ")
        );
        // A network that continues an old one also needs files with its start states, and the
        // report on the old network's last cut.
        let mut files =
            old.as_ref().map(|cut| output_files(&genesis, &start, cut)).unwrap_or_default();
        files.extend([
            (GENESIS_FILE.into(), genesis.to_bytes()),
            (NETWORK_FILE.into(), book.to_toml().into_bytes()),
        ]);
        files.extend(genesis.verifying_keys().map(|keys| (LIGHT_KEY_FILE.into(), keys.concat())));
        self.write(&files)?;
        let parts = [
            words::network(&genesis, &hash)?,
            old.map(|cut| words::restart(&cut)).unwrap_or_default(),
            words::limits(&genesis),
            words::accounts(&genesis),
            operators(&description, &book),
            words::seats(&genesis, Some(&book)),
        ];
        print(parts.concat().trim_end()).map(|()| (genesis, book))
    }

    /// Computes the final state of the old network from its exports. Fails unless the description
    /// names that network. Returns `None` if no network is continued.
    fn last_cut(&self, description: &Description) -> anyhow::Result<Option<LastCut>> {
        if self.from.is_empty() && description.restart.is_none() {
            return Ok(None);
        }
        ensure!(
            !self.from.is_empty(),
            "the description continues an old network, so name its exports with --from"
        );
        let (archives, files): (Vec<_>, Vec<_>) = self
            .from
            .iter()
            .cloned()
            .partition(|path| smt_daemon::archive::restart::is_archive(path));
        let mut remains = Remains::read(&files)?;
        let choices = choices_for(description, remains.genesis_hash)?;
        for dir in archives {
            smt_daemon::archive::restart::add_lost_payments(&dir, &mut remains, choices)?;
        }
        Ok(Some(remains.last_cut(choices)?))
    }

    /// Writes the files that are missing. Fails without writing anything if a file exists with
    /// different content.
    fn write(&self, files: &[(PathBuf, Vec<u8>)]) -> anyhow::Result<()> {
        let paths = files.iter().map(|(name, bytes)| (self.out.join(name), bytes));
        let (present, missing): (Vec<_>, Vec<_>) =
            paths.partition(|(path, _)| fs::symlink_metadata(path).is_ok());
        for (path, bytes) in present {
            let is_equal =
                smt_base::durable::read(&path, bytes.len()).is_ok_and(|found| found == *bytes);
            ensure!(
                is_equal,
                "{} already exists with other content and is not overwritten",
                path.display()
            );
        }
        for (path, bytes) in missing {
            let dir = path.parent().unwrap_or(&self.out);
            fs::create_dir_all(dir).with_context(|| format!("making {}", dir.display()))?;
            publish(&path, bytes)?;
        }
        Ok(())
    }
}

/// Returns the decisions in the description's table `[restart]`, and fails unless it continues the
/// network with the genesis hash `found`.
pub(super) fn choices_for(description: &Description, found: Digest) -> anyhow::Result<&Choices> {
    let Some((wanted, choices)) = &description.restart else {
        bail!(
            "the description does not name the old network. If its genesis hash is right, \
             add:\n[restart]\ncontinues = \"{found}\""
        );
    };
    ensure!(
        *wanted == found,
        "the old network has the genesis hash {found}, but restart.continues is {wanted}"
    );
    Ok(choices)
}

pub(super) fn operators(description: &Description, book: &AddressBook) -> String {
    let row = |(operator, _): &(Operator, PathBuf)| {
        let seats = book
            .assignments
            .values()
            .filter(|assignment| assignment.operator == *operator.name())
            .count();
        let spare: Vec<String> =
            (seats..operator.offers().len()).map(|index| operator.name().key_file(index)).collect();
        let spare = if spare.is_empty() {
            String::new()
        } else {
            format!("; no seat for {}", spare.join(", "))
        };
        [
            operator.name().to_string(),
            words::fingerprint(operator).to_string(),
            format!("{seats}{spare}"),
        ]
    };
    let head = ["operator", "fingerprint", "seats"].map(str::to_owned);
    let rows: Vec<_> = [head].into_iter().chain(description.operators.iter().map(row)).collect();
    let old = description.operators.iter().filter(|(it, _)| it.rules() < Rules::NEWEST);
    let notes = old.map(|(operator, file)| {
        let (file, rules) = (file.display(), operator.rules());
        format!(
            "{file} is from an earlier release, so a new network starts with rules {rules}. You \
             can approve rules {} once it runs.\n",
            Rules::NEWEST
        )
    });
    format!("\n{}{}", columns(&rows), notes.collect::<String>())
}
