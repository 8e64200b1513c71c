//! The processes of a test network. Each gets the genesis, its key file and the bootnode's address,
//! but no address book.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result};
use smt_api::Client;
use smt_genesis::Shape;
use smt_harness::{Home, Process, Ready, home, output, probe};
use smt_replica::peers::PROTOCOL_VERSION_MIN;

use super::{LONG, Options};
use crate::network::namespaces::{self, Links};
use crate::network::processes::program;

/// Nodes go by their index: the replicas in the order of their shards, then a follower.
pub(super) struct Network<'a> {
    pub(super) options: &'a Options,
    pub(super) home: Home,
    pub(super) epoch_ms: u32,
    /// The number of replicas.
    pub(super) count: usize,
    /// The names of the nodes' key files and state directories.
    pub(super) names: Vec<String>,
    /// Whether the next node starts limited to its oldest wire version.
    pub(super) is_limited: bool,
    pub(super) kills: usize,
    /// The first replica's address at its first start. Later nodes get it too, although it may have
    /// moved since.
    bootnode: Option<String>,
    running: BTreeMap<usize, Process>,
    /// Last, so that it ends after the nodes.
    shaper: Option<Process>,
}

impl Network<'_> {
    /// Makes a network in `dir`, and waits until its replicas are ready and connected.
    pub(super) fn start<'a>(options: &'a Options, dir: &Path) -> Result<Network<'a>> {
        let Options { shards, replicas, delay_ms, loss, .. } = *options;
        let count = usize::from(shards) * usize::from(replicas);
        // As `smt-node dev` chooses it.
        let epoch_ms =
            options.epoch_ms.unwrap_or(u32::try_from((count / 10 / cores()).max(1) * 1000)?);
        let names = Shape::new(shards, replicas, 1, epoch_ms).nodes().into_iter().map(home::name);
        let program = program(options.from.as_deref().or(options.node.as_deref()))?;
        let mut network = Network {
            options,
            home: Home { program, dir: dir.to_owned() },
            epoch_ms,
            count,
            names: names.chain(["follower".to_owned()]).collect(),
            is_limited: options.upgrade && options.from.is_none(),
            kills: 0,
            bootnode: None,
            running: BTreeMap::new(),
            shaper: None,
        };
        let accounts = options.accounts.max(network.payers());
        let flags = format!(
            "--shards {shards} --replicas {replicas} --seed 1 --accounts {accounts} --epoch-ms \
             {epoch_ms}"
        );
        eprint!("{}", output(&mut network.home.genesis(&flags))?);
        for name in network.names.iter().take(count) {
            output(&mut network.home.first_start(name))?;
        }

        if delay_ms > 0.0 || loss > 0.0 {
            if let Err(why) = output(Command::new(&options.shaper).arg("--probe")) {
                eprintln!(
                    "{why:#}\nPLAIN LOOPBACK: this machine makes no namespaces, so there is \
                     neither delay nor loss."
                );
            } else {
                let links = Links { delay_ms, jitter_ms: 0.0, loss, seed: 1 };
                network.shaper =
                    Some(links.start(&options.shaper, count + 1, &dir.join("shaper.log"))?);
                eprintln!(
                    "{count} network namespaces: {delay_ms} ms one way, a share of {loss} of the \
                     packets lost"
                );
            }
        }

        let begin = Instant::now();
        let late = options.late.then_some(usize::from(replicas) - 1);
        network.launch(&[0])?;
        network.launch(&(1..count).filter(|index| Some(*index) != late).collect::<Vec<_>>())?;
        network.wait_all()?;
        eprintln!(
            "{} replicas found each other: ready after {:.0?}",
            network.running.len(),
            begin.elapsed()
        );
        Ok(network)
    }

    /// Accounts that pay, in each shard. Each has one payment under way, and those wait while their
    /// replica is down.
    pub(super) fn payers(&self) -> u32 {
        self.options.rate * 30
    }

    fn host(&self, index: usize) -> String {
        if self.shaper.is_some() { namespaces::host(index) } else { "127.0.0.1".into() }
    }

    /// A client of a node's endpoint.
    pub(super) fn client(&self, index: usize) -> Client {
        Client::new(self.url(index).parse().expect("a node listens there"))
    }

    /// A node's endpoint, which stays the same after a restart.
    pub(super) fn url(&self, index: usize) -> String {
        format!("http://{}:{}", self.host(index), usize::from(self.options.base_port) + index)
    }

    /// The endpoints of the running replicas.
    pub(super) fn urls(&self) -> Vec<String> {
        self.running.range(..self.count).map(|(index, _)| self.url(*index)).collect()
    }

    /// Starts nodes, each on a new port for peers, and waits until they serve.
    pub(super) fn launch(&mut self, indices: &[usize]) -> Result<()> {
        for &index in indices {
            let (name, rpc) = (&self.names[index], self.url(index).replace("http://", ""));
            let flags = format!("--rpc {rpc} --listen /ip4/{}/tcp/0", self.host(index));
            let mut command = if index < self.count {
                self.home.replica(name, &flags)
            } else {
                self.home.node(name, &format!("{flags} --follow {}", self.first_shard()))
            };
            command.args(self.bootnode.iter().flat_map(|peer| ["--bootnode", peer]));
            if self.is_limited {
                command.args(["--wire-version-max", &PROTOCOL_VERSION_MIN.to_string()]);
            }
            if self.shaper.is_some() {
                command = namespaces::inside(index, &command);
            }
            // With a thread for each core in each process, the threads would only wake one another.
            if self.count > cores() && std::env::var_os("TOKIO_WORKER_THREADS").is_none() {
                command.env("TOKIO_WORKER_THREADS", "1");
            }
            let log = self.home.path(&format!("{name}.log"));
            self.running
                .insert(index, Process::spawn(&format!("node {name}"), command, Some(&log))?);
        }
        for index in indices {
            let ready: Ready = self.running[index].ready(2 * LONG)?;
            self.bootnode.get_or_insert(ready.peer);
        }
        Ok(())
    }

    pub(super) fn first_shard(&self) -> &str {
        self.names[0].trim_end_matches("-0")
    }

    /// Takes a node's process out of the network; fails if it has ended by itself.
    pub(super) fn take(&mut self, index: usize) -> Result<Process> {
        let mut process = self.running.remove(&index).context("no such node")?;
        process.check_running()?;
        Ok(process)
    }

    pub(super) fn kill(&mut self, index: usize) -> Result<()> {
        self.take(index)?.kill();
        self.kills += 1;
        Ok(())
    }

    /// Waits until all running replicas are ready and connected to their partners.
    pub(super) fn wait_all(&mut self) -> Result<()> {
        self.running.values_mut().try_for_each(Process::check_running)?;
        // Up to 27 replicas all connect to all. Above that, each connects to its shard and to its
        // own seat in the others.
        let (shards, replicas) =
            (usize::from(self.options.shards), usize::from(self.options.replicas));
        let partners = if self.count > 27 { shards + replicas - 2 } else { self.count - 1 };
        let urls = self.urls();
        for rpc in &urls {
            probe::wait_ready(rpc, LONG)?;
            probe::wait_connected(rpc, partners - (self.count - urls.len()), LONG)?;
        }
        Ok(())
    }
}

fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}
