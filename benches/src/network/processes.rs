//! A network that the harness starts itself, in a directory of its own: all replicas in one
//! process, or one process each, on loopback or in network namespaces.
//!
//! The processes end with the value: SIGTERM first, SIGKILL for what has not ended in time.

use std::ffi::OsString;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use smt_api::wire::AddressText;
use smt_genesis::Shape;
use smt_harness::{Home, Process, Ready, Signal, home, output, ports, probe};
use smt_types::ShardAddress;
use smt_types::message::NodeId;

use super::namespaces::{self, Links};
use crate::result::Mode;

/// Longest wait for a replica to be ready: it reads the genesis and builds a tree of all accounts
/// first.
const READY: Duration = Duration::from_secs(120);

/// What network to make.
#[derive(Clone, Debug)]
pub struct Spec {
    /// The `smt-node` program.
    pub node: PathBuf,
    /// Seed of keys and accounts, numbers of shards, replicas and load accounts, length of an
    /// epoch, limits.
    pub shape: Shape,
    /// Where replicas run.
    pub layout: Layout,
    /// Further flags of `smt-node genesis`, which [`Layout::OneProcess`] does not run.
    pub genesis_flags: &'static str,
}

/// Where replicas run.
#[derive(Clone, Debug)]
pub enum Layout {
    /// All in one process, `smt-node dev`.
    OneProcess,
    /// Each in a process of its own, `smt-node run`, on loopback.
    Processes,
    /// The same in a network namespace each, joined by `benches/shaper` (its path is given).
    Namespaces(PathBuf, Links),
}

impl Layout {
    /// The kind of run that it makes.
    pub fn mode(&self) -> Mode {
        match self {
            Layout::OneProcess => Mode::Process,
            Layout::Processes => Mode::Processes,
            Layout::Namespaces(..) => Mode::Namespaces,
        }
    }
}

/// Turns the command line of a process into the one that is run. A wrapper must keep the process
/// id, as `env` does.
pub type Wrap<'a> = &'a dyn Fn(Vec<OsString>) -> Vec<OsString>;

/// A replica that the harness has started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalEndpoint {
    /// Its index in its shard.
    pub replica: u8,
    /// Where it serves clients.
    pub rpc: SocketAddr,
}

/// A running network. Ends when dropped.
#[derive(Debug)]
pub struct Processes {
    home: Home,
    /// Ends after the replicas, so it stands apart.
    shaper: Option<Process>,
    replicas: Vec<Process>,
    /// The command line and the log of each.
    lines: Vec<(Vec<OsString>, PathBuf)>,
    endpoints: Vec<LocalEndpoint>,
}

/// The line that `smt-node dev --json` prints. Its endpoints are in the order of [`Shape::nodes`].
#[derive(Deserialize)]
struct DevReady {
    rpc: Vec<DevEndpoint>,
}

#[derive(Deserialize)]
struct DevEndpoint {
    url: String,
}

impl Processes {
    /// Makes a network in `dir` and starts it; answers when every replica is ready.
    ///
    /// # Errors
    /// What `smt-node` or `benches/shaper` say, a replica that ends or is not ready in time.
    pub fn start(spec: &Spec, dir: &Path, wrap: Wrap<'_>) -> Result<Processes> {
        Processes::start_shards(
            spec,
            &Vec::from_iter(ShardAddress::all(spec.shape.level())),
            dir,
            wrap,
        )
    }

    /// The same with the replicas of some shards, for a layout with a process for each.
    pub(crate) fn start_shards(
        spec: &Spec,
        shards: &[ShardAddress],
        dir: &Path,
        wrap: Wrap<'_>,
    ) -> Result<Processes> {
        fs::create_dir_all(dir.join("log")).context("making a directory for logs")?;
        fs::create_dir_all(dir.join("net")).context("making a directory for the genesis")?;
        let home = Home { program: spec.node.clone(), dir: dir.to_owned() };
        let mut running =
            Processes { home, shaper: None, replicas: vec![], lines: vec![], endpoints: vec![] };
        let nodes: Vec<NodeId> =
            spec.shape.nodes().into_iter().filter(|node| shards.contains(&node.shard)).collect();
        let urls = match &spec.layout {
            Layout::OneProcess => running.start_one(spec, wrap)?,
            Layout::Processes => running.start_each(spec, &nodes, "127.0.0.1", wrap)?,
            Layout::Namespaces(shaper, links) => {
                running.shaper =
                    Some(links.start(shaper, nodes.len(), &dir.join("log/shaper.log"))?);
                let hosts: Vec<String> = (0..nodes.len()).map(namespaces::host).collect();
                running.start_each(spec, &nodes, &hosts.join(","), wrap)?
            }
        };
        for (NodeId { replica, .. }, url) in nodes.into_iter().zip(urls) {
            probe::wait_ready(&url, READY)?;
            let rpc = url
                .trim_start_matches("http://")
                .parse()
                .with_context(|| format!("a replica serves at {url}"))?;
            running.endpoints.push(LocalEndpoint { replica: replica.0, rpc });
        }
        Ok(running)
    }

    /// `smt-node dev`. Returns the replicas' URLs.
    fn start_one(&mut self, spec: &Spec, wrap: Wrap<'_>) -> Result<Vec<String>> {
        let mut command =
            self.home.command(&format!("dev --json --rpc-port 0 {}", shape_flags(&spec.shape)));
        command.arg("--state").arg(self.home.path("state"));
        self.spawn("all replicas", "dev", &command, wrap)?;
        let ready: DevReady = self.replicas.last().context("no process")?.ready(READY)?;
        fs::copy(self.home.path("state/genesis/genesis.bin"), self.genesis_file())
            .context("copying the genesis file")?;
        Ok(ready.rpc.into_iter().map(|endpoint| endpoint.url).collect())
    }

    /// `smt-node genesis`, then `smt-node run` for each replica, on `hosts`: one for all or one
    /// each. Returns their URLs.
    fn start_each(
        &mut self,
        spec: &Spec,
        nodes: &[NodeId],
        hosts: &str,
        wrap: Wrap<'_>,
    ) -> Result<Vec<String>> {
        let port = ports::reserve(
            u16::try_from(spec.shape.nodes().len().saturating_mul(2))
                .context("too many replicas")?,
        )?;
        let flags = format!(
            "{} {} --host {hosts} --base-port {port}",
            shape_flags(&spec.shape),
            spec.genesis_flags
        );
        output(&mut self.home.genesis(&flags))?;
        for name in nodes.iter().map(home::name) {
            output(&mut self.home.first_start(&name))?;
            self.spawn(&format!("replica {name}"), &name, &self.home.listed(&name), wrap)?;
        }
        self.replicas.iter().map(|process| Ok(process.ready::<Ready>(READY)?.rpc)).collect()
    }

    fn spawn(&mut self, name: &str, log: &str, command: &Command, wrap: Wrap<'_>) -> Result<()> {
        let words =
            [command.get_program()].into_iter().chain(command.get_args()).map(OsString::from);
        self.lines.push((wrap(words.collect()), self.home.path(&format!("log/{log}.log"))));
        self.replicas.push(self.launch(name, self.replicas.len())?);
        Ok(())
    }

    fn launch(&self, name: &str, index: usize) -> Result<Process> {
        let (words, log) = self.lines.get(index).context("no such replica")?;
        let mut command = Command::new(words.first().context("an empty command line")?);
        command.args(words.iter().skip(1));
        let command =
            if self.shaper.is_some() { namespaces::inside(index, &command) } else { command };
        Process::spawn(name, command, Some(log))
    }

    /// The genesis file.
    pub fn genesis_file(&self) -> PathBuf {
        self.home.path("net/genesis.bin")
    }

    /// Every replica's index and endpoint.
    pub fn endpoints(&self) -> Vec<LocalEndpoint> {
        self.endpoints.clone()
    }

    /// Name (`replica SHARD-REPLICA` or `all replicas`) and id of every process with replicas.
    pub fn pids(&self) -> Vec<(String, u32)> {
        self.replicas.iter().map(|process| (process.name.clone(), process.pid())).collect()
    }

    /// Publishes a program and creates an object that runs it.
    pub(crate) fn publish(&self, module: &Path) -> Result<AddressText> {
        #[derive(Deserialize)]
        struct Published {
            object: AddressText,
        }
        let rpc = self.endpoints.first().context("no endpoints")?.rpc;
        let mut command =
            self.home.command(&format!("object publish --json --rpc http://{rpc} --wallet-dir"));
        let printed = output(command.arg(&self.home.dir).arg(module))?;
        Ok(serde_json::from_str::<Published>(&printed)
            .context("reading what smt-node object publish printed")?
            .object)
    }

    /// Ends a replica at once, as a crash would.
    ///
    /// # Errors
    /// There is no such replica.
    pub fn kill(&mut self, replica: usize) -> Result<()> {
        self.replicas.get_mut(replica).map(Process::kill).context("no such replica")
    }

    /// Starts a replica again from its state, and waits until it serves.
    ///
    /// # Errors
    /// It ends, or is not ready in time.
    pub fn restart(&mut self, replica: usize) -> Result<()> {
        let process =
            self.launch(&self.replicas.get(replica).context("no such replica")?.name, replica)?;
        process.ready::<Ready>(READY)?;
        *self.replicas.get_mut(replica).context("no such replica")? = process;
        Ok(())
    }

    /// The first process that has ended by itself, with the end of its log.
    pub fn failure(&mut self) -> Option<String> {
        let mut all = self.replicas.iter_mut().chain(&mut self.shaper);
        all.try_for_each(Process::check_running).err().map(|error| error.to_string())
    }

    /// Ends all processes and waits for that; answers with what the shaper says of the packets that
    /// it carried.
    pub fn stop(&mut self) -> Option<String> {
        self.replicas.iter_mut().for_each(|process| process.signal(Signal::TERM));
        self.replicas.drain(..).for_each(|process| drop(process.stop()));
        self.shaper.take()?.stop().pop()
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.stop();
    }
}

/// The `smt-node` program that was named, or the one beside this program.
pub(crate) fn program(named: Option<&Path>) -> Result<PathBuf> {
    if let Some(named) = named {
        // A bare name is looked up in PATH.
        return Ok(named.canonicalize().unwrap_or_else(|_| named.to_owned()));
    }
    let node = std::env::current_exe().context("looking for smt-node")?.with_file_name("smt-node");
    ensure!(
        node.exists(),
        "there is no {}: build it (cargo build --release) or give --node",
        node.display()
    );
    Ok(node)
}

/// The module of an example program, in the build directory of `node`.
pub(crate) fn example(node: &Path, name: &str) -> Result<PathBuf> {
    let module = node
        .ancestors()
        .nth(2)
        .context("where are the programs?")?
        .join(format!("programs/{name}.wasm"));
    ensure!(
        module.exists(),
        "{} is missing: start this benchmark with scripts/bench, which compiles it",
        module.display()
    );
    Ok(module)
}

/// What the network is made of, in flags that `smt-node genesis` and `smt-node dev` share.
pub(crate) fn shape_flags(shape: &Shape) -> String {
    let Shape { shards, replicas, seed, epoch_ms, accounts, balance, public_limits, .. } = *shape;
    let limits = if public_limits { " --public-limits" } else { "" };
    format!(
        "--shards {shards} --replicas {replicas} --seed {seed} --epoch-ms {epoch_ms} --accounts \
         {accounts} --balance {balance}{limits}"
    )
}
