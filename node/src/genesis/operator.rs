//! `smt-node genesis operator`: prepares a node operator to take part in founding a network.
//!
//! The command writes a secret key file for each replica that the operator offers to run. It also
//! writes one public operator file, with the public keys and addresses of these replicas.

use super::{print, publish, words};
use anyhow::{Context as _, anyhow, ensure};
use clap::Args;
use smt_base::durable;
use smt_genesis::address_book::Host;
use smt_genesis::founding::check_distinct;
use smt_genesis::keys::ReplicaSeeds;
use smt_genesis::operator::{Operator, SEATS_MAX};
use smt_genesis::{KEYS_DIR, KeyFile, Name};
use std::fs;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(super) struct OperatorCommand {
    /// Your name among the operators: lowercase letters, digits and hyphens
    name: Name,
    /// The IP address or host name and the port at which the others reach a replica. Repeat it for
    /// replicas on several machines. A replica serves JSON-RPC on the next port, to its own machine
    /// only
    #[arg(long = "address", value_name = "HOST:PORT", required = true)]
    addresses: Vec<Host>,
    /// The number of replicas that you offer to run. A seat needs one in every shard. With one
    /// address, they take the ports PORT, PORT+2, … [default: one for each address]
    #[arg(long, value_name = "N")]
    seats: Option<usize>,
    /// Directory for the public file NAME.operator and the secret files keys/NAME-1.key,
    /// keys/NAME-2.key, …
    #[arg(long, value_name = "DIR", default_value = ".")]
    out: PathBuf,
}

impl OperatorCommand {
    pub(super) fn run(&self) -> anyhow::Result<()> {
        let (dir, public) =
            (self.out.join(KEYS_DIR), self.out.join(format!("{}.operator", self.name)));
        let (mut files, mut replicas) = (Vec::new(), Vec::new());
        for (index, host) in self.hosts()?.into_iter().enumerate() {
            let seeds = ReplicaSeeds::generate()
                .map_err(|error| anyhow!("cannot get random bytes from the system: {error}"))?;
            // The keys name no seat (`node`) and no genesis (`joins`), because neither exists yet.
            let keys = KeyFile { node: None, development: false, joins: None, seeds, faucet: None };
            replicas.push((host, keys.secrets()));
            files.push((dir.join(self.name.key_file(index)), keys));
        }
        for path in files.iter().map(|(path, _)| path).chain([&public]) {
            ensure!(
                fs::symlink_metadata(path).is_err(),
                "{} already exists and is not overwritten",
                path.display()
            );
        }
        let operator = Operator::sign(self.name.clone(), &replicas)
            .context("making the replicas' identities")?;
        check_distinct(&[(operator.clone(), public.clone())])?;
        // Write the keys first, so that a public file never offers keys that were not saved.
        durable::make_dir(&dir).with_context(|| format!("making {}", dir.display()))?;
        let mut text = format!("fingerprint {}\n", words::fingerprint(&operator));
        for ((path, keys), (host, _)) in files.iter().zip(&replicas) {
            keys.create(path)?;
            text += &format!("secret      {}, for the replica at {host}\n", path.display());
        }
        publish(&public, operator.to_toml().as_bytes())?;
        print(&format!(
            "{text}public      {}\n\nSend the public file to the other operators, and tell them \
             its fingerprint over a separate channel.\n",
            public.display()
        ))
    }

    /// Returns the address of each replica. If only one address is given, the replicas get every
    /// second port starting at that address, because each needs the next port for JSON-RPC.
    fn hosts(&self) -> anyhow::Result<Vec<Host>> {
        let (seats, given) = (self.seats.unwrap_or(self.addresses.len()), self.addresses.len());
        ensure!((1..=SEATS_MAX).contains(&seats), "--seats {seats}: must be 1 to {SEATS_MAX}");
        let [first] = self.addresses.as_slice() else {
            ensure!(
                given == seats,
                "--seats {seats} with {given} addresses: give one address for all, or one for each"
            );
            return Ok(self.addresses.clone());
        };
        let ports = (first.port()..u16::MAX).step_by(2).take(seats);
        let hosts: Vec<Host> =
            ports.filter_map(|port| Host::new(first.machine(), port).ok()).collect();
        ensure!(
            hosts.len() == seats,
            "--address {first}: {seats} replicas need two ports each, up to 65535"
        );
        Ok(hosts)
    }
}
