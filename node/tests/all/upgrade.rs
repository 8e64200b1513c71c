//! Runs the upgrade of `docs/operate/upgrades.md`, on real processes under load.
//!
//! The test takes the place of systemd: it starts each replica with the unit's command and the
//! replica's environment file.

use crate::support::join::{Home, Network, Running};
use crate::support::load::Load;
use crate::support::net::{LONG, Net, PROGRAM, Rng, eventually, seed, turn};
use crate::support::times::Times;
use smt_api::schema::Readiness;
use smt_genesis::load_account;
use smt_harness::home::name;
use smt_harness::{Signal, output, probe};
use smt_replica::peers::{PROTOCOL_VERSION, PROTOCOL_VERSION_MIN};
use smt_types::ShardAddress;
use smt_types::message::NodeId;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const GUIDE: &str = include_str!("../../../docs/operate/upgrades.md");
const UNIT: &str = include_str!("../../deploy/smt-node@.service");

const BALANCE: u64 = 1_000_000_000;

/// On a busy machine, the clients and the replicas may stall for so long without any restart.
const MARGIN: Duration = Duration::from_secs(2);

/// Passes each order to the test and waits until it is carried out.
const SYSTEMCTL: &str = r#"systemctl() { echo "systemctl $*"; read -r; }"#;

/// The text with its paths moved below `root`.
fn below(root: &Path, text: &str) -> String {
    let moved = |text: String, path| text.replace(path, &format!("{}{path}", root.display()));
    ["/etc/smt", "/var/lib/smt", "/usr/local"].into_iter().fold(text.to_owned(), moved)
}

/// A replica's command as systemd runs it.
fn unit(root: &Path, node: NodeId) -> Command {
    let unit = below(root, UNIT).replace("%i", &name(node));
    let value = |key| unit.lines().find_map(|line| line.strip_prefix(key)).unwrap();
    let mut words = value("ExecStart=").split(' ');
    let mut command = Command::new(words.next().unwrap());
    let environment = fs::read_to_string(value("EnvironmentFile=-")).unwrap_or_default();
    command.args(words).envs(environment.lines().map(|line| line.split_once('=').unwrap()));
    command
}

fn wait_all_speak(network: &Network, version: u16) {
    for (node, running) in &network.running {
        eventually(&format!("{node} speaks version {version} with both peers"), LONG, || {
            let versions = probe::wire_versions(&running.rpc).map_err(|error| error.to_string())?;
            if versions == [Some(version); 2] { Ok(()) } else { Err(format!("{versions:?}")) }
        });
    }
}

/// Runs the guide's commands. Returns how long each restart took, until the commands went on.
fn upgrade(root: &Path, network: &mut Network) -> Vec<Duration> {
    let section = GUIDE.split_once("## Upgrade the replicas").unwrap().1;
    let commands = section.split_once("```sh\n").unwrap().1.split_once("```").unwrap().0;
    assert!(commands.lines().count() <= 10, "{commands}");
    let commands = below(root, commands);
    let archive = root.join("archive");
    ["bin", "share"].iter().for_each(|folder| fs::create_dir_all(archive.join(folder)).unwrap());
    std::os::unix::fs::symlink(PROGRAM, archive.join("bin/smt-node")).unwrap();
    let path = format!("{}:{}", below(root, "/usr/local/bin"), std::env::var("PATH").unwrap());
    // The commands wait for a replica without a limit.
    let mut shell = Command::new("timeout");
    shell.arg((5 * LONG).as_secs().to_string());
    shell
        .args(["bash", "-ec", &format!("{SYSTEMCTL}\n{commands}")])
        .env("PATH", path)
        .current_dir(archive);
    let mut shell = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut done = shell.stdin.take().unwrap();
    let nodes: Vec<NodeId> = network.running.keys().copied().collect();
    let (mut restarts, mut last) = (Vec::new(), None::<(usize, Instant)>);
    for line in BufReader::new(shell.stdout.take().unwrap()).lines().map(Result::unwrap) {
        println!("{line}");
        if let Some((index, begin)) = last.take() {
            restarts.push(begin.elapsed());
            assert_eq!(
                network.endpoints()[index].info().unwrap().readiness,
                Readiness::Ready,
                "the guide has not waited"
            );
        }
        let Some(order) = line.strip_prefix("systemctl ") else { continue };
        let index = nodes
            .iter()
            .position(|node| order == format!("restart smt-node@{}", name(node)))
            .unwrap();
        if restarts.len() == nodes.len() {
            // After the first round the operator can still go back.
            wait_all_speak(network, PROTOCOL_VERSION_MIN);
        }
        let running = network.running.get_mut(&nodes[index]).unwrap();
        probe::check_blames_nobody(&running.rpc).unwrap();
        last = Some((index, Instant::now()));
        running.process.stop(Signal::TERM);
        *running = Running::start(unit(root, nodes[index]));
        writeln!(done).unwrap();
    }
    assert!(shell.wait().unwrap().success());
    restarts
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_guide_upgrades_replicas_one_after_another_while_payments_go_on() {
    upgrade_under_load(Times::Unbounded);
}

#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_an_upgrade_pauses_payments_no_longer_than_a_restart() {
    upgrade_under_load(Times::Bounded);
}

fn upgrade_under_load(times: Times) {
    let _turn = turn();
    let home = Home::empty("1", 3);
    let (root, bin) = (home.dir.path(), below(home.dir.path(), "/usr/local/bin"));
    output(&mut home.genesis(&format!("--seed 1 --accounts 50 --balance {BALANCE}"))).unwrap();
    fs::create_dir(root.join("etc")).unwrap();
    fs::rename(home.path("net"), below(root, "/etc/smt")).unwrap();
    fs::create_dir_all(&bin).unwrap();
    // In place of the previous release: this one, limited to its oldest wire version.
    let previous =
        format!("#!/bin/sh\nexec {PROGRAM} \"$@\" --wire-version-max {PROTOCOL_VERSION_MIN}\n");
    fs::write(root.join("previous"), previous).unwrap();
    // Not written by this process: a child of another test might inherit the open file and keep it
    // from running.
    output(Command::new("install").arg(root.join("previous")).arg(format!("{bin}/smt-node")))
        .unwrap();
    for node in home.nodes() {
        let state = below(root, &format!("/var/lib/smt/{}", name(node)));
        output(home.command("init --first-start --state").arg(state)).unwrap();
    }
    let mut network = Network::of(&home, |node| unit(root, node));
    let people = (0..24).map(|index| load_account(1, ShardAddress::ROOT, index)).collect();
    let net = Net::attach(network.endpoints(), people, BALANCE);
    net.wait_ready();
    wait_all_speak(&network, PROTOCOL_VERSION_MIN);

    let (mut load, begin) = (Load::new(&net, Rng(seed("upgrade", 28))), Instant::now());
    let (restarts, end) = load.run_to(&net, 6, 51, || {
        let restarts = upgrade(root, &mut network);
        wait_all_speak(&network, PROTOCOL_VERSION);
        (restarts, Instant::now())
    });
    assert_eq!(restarts.len(), 2 * network.running.len());

    let finals = load.payers.iter().flat_map(|payer| &payer.sent).filter_map(|sent| sent.final_at);
    let mut moments: Vec<Instant> = finals.filter(|at| *at < end).chain([begin, end]).collect();
    moments.sort();
    let pause = moments.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap();
    let restart = *restarts.iter().max().unwrap();
    println!(
        "{} payments; longest pause {pause:?}, longest restart {restart:?} of {restarts:?}",
        load.finals()
    );
    times.check("the longest pause of payments", pause, restart + MARGIN);

    load.check_kept(&net, 10);
    load.finish(&net);
    // A replica that has fetched its state after a restart has no headers from before that.
    let reached = net.endpoints[0].info().unwrap().epoch.0 + 6;
    net.endpoints[0].wait_epoch(reached);
    load.check_settled(&net);
    network.running.values().for_each(|running| probe::check_blames_nobody(&running.rpc).unwrap());
}
