//! Runs the upgrade of `docs/operate/upgrades.md`, on real processes under load.
//!
//! The test takes the place of systemd: it starts each replica with the unit's command and the replica's environment file.

use crate::join::{get, smt};
use crate::load::Load;
use crate::net::{Endpoint, LONG, Net, Process, Rng, eventually, seed, turn};
use crate::network_processes::free_ports;
use smt_api::methods::{GetEvidence, GetPeers};
use smt_api::schema::{Empty, Readiness};
use smt_genesis::{AddressBook, load_account};
use smt_replica::peers::{PROTOCOL_VERSION, PROTOCOL_VERSION_MIN};
use smt_types::ShardAddress;
use smt_types::message::NodeId;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

const GUIDE: &str = include_str!("../../../docs/operate/upgrades.md");
const UNIT: &str = include_str!("../../../scripts/deploy/smt-node@.service");

const BALANCE: u64 = 1_000_000_000;

/// On a busy machine, the clients and the replicas may stall for so long without any restart.
const MARGIN: Duration = Duration::from_secs(2);

/// Passes each order to the test and waits until it is carried out.
const SYSTEMCTL: &str = r#"systemctl() { echo "systemctl $*"; read -r; }"#;

/// A replica as systemd runs it.
struct Unit {
    node: NodeId,
    process: Process,
    rpc: String,
}

/// The text with its paths moved below `root`.
fn below(root: &Path, text: &str) -> String {
    let moved = |text: String, path| text.replace(path, &format!("{}{path}", root.display()));
    ["/etc/smt", "/var/lib/smt", "/usr/local/bin"].into_iter().fold(text.to_owned(), moved)
}

fn name(node: NodeId) -> String {
    format!("{}-{}", node.shard, node.replica)
}

impl Unit {
    fn start(root: &Path, node: NodeId) -> Unit {
        let unit = below(root, UNIT).replace("%i", &name(node));
        let value = |key| unit.lines().find_map(|line| line.strip_prefix(key)).unwrap();
        let mut words = value("ExecStart=").split(' ');
        let mut command = Command::new(words.next().unwrap());
        let environment = fs::read_to_string(value("EnvironmentFile=-")).unwrap_or_default();
        command.args(words).envs(environment.lines().map(|line| line.split_once('=').unwrap()));
        let mut process = Process::spawn(command);
        let rpc = process.ready()["rpc"].as_str().unwrap().to_owned();
        Unit { node, process, rpc }
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::new(self.node, self.rpc.clone())
    }

    /// The counters start anew with each process, so each process is asked.
    fn check_blames_nobody(&self) {
        let (_, metrics) = get(&self.rpc, "/metrics").unwrap();
        assert!(metrics.contains("smt_peer_connected{"), "{metrics}");
        let mut faults = metrics.lines().filter(|line| line.starts_with("smt_peer_faults_total{"));
        assert!(faults.all(|line| line.ends_with(" 0.0")), "{}: {metrics}", self.node);
        assert!(self.endpoint().client.call::<GetEvidence>(&Empty {}).unwrap().records.is_empty());
    }
}

fn wait_all_speak(units: &[Unit], version: u16) {
    for unit in units {
        eventually(&format!("{} speaks version {version} with both peers", unit.node), LONG, || {
            let peers = unit.endpoint().client.call::<GetPeers>(&Empty {}).map_err(|error| error.to_string())?.peers;
            let versions: Vec<_> = peers.iter().map(|peer| peer.wire_version).collect();
            if versions == [Some(version); 2] { Ok(()) } else { Err(format!("{versions:?}")) }
        });
    }
}

/// Runs the guide's commands. Returns how long each restart took, until the commands went on.
fn upgrade(root: &Path, units: &mut [Unit]) -> Vec<Duration> {
    let section = GUIDE.split_once("## Upgrade the replicas").unwrap().1;
    let commands = section.split_once("```sh\n").unwrap().1.split_once("```").unwrap().0;
    assert!(commands.lines().count() <= 10, "{commands}");
    let commands = below(root, commands).replace("target/release/smt-node", env!("CARGO_BIN_EXE_smt-node"));
    let path = format!("{}:{}", below(root, "/usr/local/bin"), std::env::var("PATH").unwrap());
    // The commands wait for a replica without a limit.
    let mut shell = Command::new("timeout");
    shell.args(["180", "bash", "-ec", &format!("{SYSTEMCTL}\n{commands}")]).env("PATH", path);
    let mut shell = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut done = shell.stdin.take().unwrap();
    let (mut restarts, mut last) = (Vec::new(), None::<(usize, Instant)>);
    for line in BufReader::new(shell.stdout.take().unwrap()).lines().map(Result::unwrap) {
        println!("{line}");
        if let Some((index, begin)) = last.take() {
            restarts.push(begin.elapsed());
            assert_eq!(units[index].endpoint().info().unwrap().readiness, Readiness::Ready, "the guide has not waited");
        }
        let Some(order) = line.strip_prefix("systemctl ") else { continue };
        let index = units.iter().position(|unit| order == format!("restart smt-node@{}", name(unit.node))).unwrap();
        if restarts.len() == units.len() {
            // After the first round the operator can still go back.
            wait_all_speak(units, PROTOCOL_VERSION_MIN);
        }
        let unit = &mut units[index];
        unit.check_blames_nobody();
        last = Some((index, Instant::now()));
        unit.process.signal("TERM");
        assert!(unit.process.ended(LONG).0.success());
        *unit = Unit::start(root, unit.node);
        writeln!(done).unwrap();
    }
    assert!(shell.wait().unwrap().success());
    restarts
}

#[test]
fn the_guide_upgrades_replicas_one_after_another_while_payments_go_on() {
    let _turn = turn();
    let dir = tempfile::tempdir().unwrap();
    let root = dir.path();
    let (etc, bin) = (below(root, "/etc/smt"), below(root, "/usr/local/bin"));
    let mut genesis = smt(&["genesis", "--out", &etc, "--shards", "1", "--seed", "1", "--accounts", "50"]);
    genesis.args(["--balance", &BALANCE.to_string(), "--base-port", &free_ports(6).to_string()]);
    assert!(genesis.output().unwrap().status.success());
    fs::create_dir_all(&bin).unwrap();
    // In place of the previous release: this one, limited to the previous version.
    let previous = format!(
        "#!/bin/sh\nexec {} \"$@\" --wire-version-max {PROTOCOL_VERSION_MIN}\n",
        env!("CARGO_BIN_EXE_smt-node")
    );
    fs::write(root.join("previous"), previous).unwrap();
    // Not written by this process: a child of another test might inherit the open file and keep it from running.
    assert!(
        Command::new("install").arg(root.join("previous")).arg(format!("{bin}/smt-node")).status().unwrap().success()
    );
    let nodes = AddressBook::read(&Path::new(&etc).join("network.toml")).unwrap().nodes();
    let mut units: Vec<Unit> = nodes.into_iter().map(|node| Unit::start(root, node)).collect();
    let people = (0..24).map(|index| load_account(1, ShardAddress::ROOT, index)).collect();
    let net = Net::attach(units.iter().map(Unit::endpoint).collect(), people, BALANCE);
    net.wait_ready();
    wait_all_speak(&units, PROTOCOL_VERSION_MIN);

    let (mut load, stop) = (Load::new(&net, Rng(seed("upgrade", 28))), AtomicBool::new(false));
    let (begin, mut outcome) = (Instant::now(), None);
    load.run(&net, 6, &stop, || {
        // The clients must stop after a failure too.
        outcome = Some(catch_unwind(AssertUnwindSafe(|| {
            let restarts = upgrade(root, &mut units);
            wait_all_speak(&units, PROTOCOL_VERSION);
            (restarts, Instant::now())
        })));
        stop.store(true, Ordering::Release);
    });
    let (restarts, end) = outcome.unwrap().unwrap_or_else(|panic| resume_unwind(panic));
    assert_eq!(restarts.len(), 2 * units.len());

    let finals = load.payers.iter().flat_map(|payer| &payer.sent).filter_map(|sent| sent.final_at);
    let mut moments: Vec<Instant> = finals.filter(|at| *at < end).chain([begin, end]).collect();
    moments.sort();
    let pause = moments.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap();
    let restart = *restarts.iter().max().unwrap();
    println!("{} payments; longest pause {pause:?}, longest restart {restart:?} of {restarts:?}", load.finals());
    assert!(load.finals() > 50, "hardly any load");
    assert!(pause <= restart + MARGIN, "payments paused for {pause:?}, the longest restart took {restart:?}");

    load.check_kept(&net, 10);
    load.finish(&net);
    // A replica that has fetched its state after a restart has no headers from before that.
    let reached = net.endpoints[0].info().unwrap().epoch.0 + 6;
    net.endpoints[0].wait_epoch(reached);
    load.check_settled(&net);
    units.iter().for_each(Unit::check_blames_nobody);
}
