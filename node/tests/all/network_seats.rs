//! Seats get new keys and shards new rules and budgets, in networks of processes. The procedures
//! are the commands of `docs/operate/seats.md`.
//!
//! In its blocks, `who$ command` is a command, and the lines below it are its output, where `…`
//! stands for anything.

use crate::objects_guide::is_as;
use crate::pruning::{RETAINED, wait_pruned};
use crate::support::join::{Home, Network, Running, SEED};
use crate::support::load::Load;
use crate::support::net::{
    Caller, Endpoint, LONG, LONG_MS, Net, PROGRAM, Person, Rng, eventually, node, reserve_ports,
    seed, smt, turn, wire,
};
use crate::support::prover::{Prover, Reader, wait_proven};
use serde_json::json;
use smt_api::admin::Admin;
use smt_api::error::ErrorKind;
use smt_api::methods::GetSeats;
use smt_api::schema::{Empty, Readiness, Seats, WaitFor};
use smt_genesis::{KeyFile, load_account};
use smt_harness::home::name;
use smt_harness::{output, probe};
use smt_proofs::Circuit;
use smt_replica::seat::approvals::Name;
use smt_replica::seat::{Approvals, Fingerprint, Request};
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::{Amount, Bounded, Digest, Payment, Seq, ShardAddress};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const GUIDE: &str = include_str!("../../../docs/operate/seats.md");
const BALANCE: u64 = 1_000_000_000;

/// A network whose operators share one working directory. Machines go by the names of their state
/// directories.
struct Site {
    machines: BTreeMap<String, Running>,
    /// The network as it was at the start.
    net: Net,
    /// The first replica, which no test removes before it has named another bootnode.
    bootnode: String,
    home: Home,
}

impl Site {
    fn start(home: Home, people: Vec<SecretKey>) -> Site {
        fs::copy(home.path("net/genesis.bin"), home.path("genesis.bin")).unwrap();
        let mut machines = BTreeMap::new();
        let mut bootnode = None;
        for node in home.nodes() {
            let key = KeyFile::name(node);
            fs::rename(home.path("net/keys").join(&key), home.path(&key)).unwrap();
            output(smt(&["init", "--first-start", "--state", &name(node)]).current_dir(&home.dir))
                .unwrap();
            let mut command =
                smt(&["run", "--genesis", "genesis.bin", "--keys", &key, "--state", &name(node)]);
            command.args(bootnode.iter().flat_map(|peer| ["--bootnode", String::as_str(peer)]));
            let running = launch(command, &home);
            bootnode.get_or_insert(running.peer.clone());
            machines.insert(node, running);
        }
        let network = Network { running: machines };
        network.wait_meshed();
        let net = Net::attach(network.endpoints(), people, BALANCE);
        net.wait_ready();
        let machines =
            network.running.into_iter().map(|(node, running)| (name(node), running)).collect();
        Site { machines, net, bootnode: bootnode.unwrap(), home }
    }

    fn development(shards: &str, epoch_ms: &str) -> Site {
        let all = ShardAddress::all(u8::from(shards != "1"));
        let people = all
            .flat_map(|shard| (0..4).map(move |index| load_account(SEED, shard, index)))
            .collect();
        let home = Home::empty(shards, 3);
        let mut genesis =
            home.genesis(&format!("--epoch-ms {epoch_ms} --seed {SEED} --accounts 10"));
        output(genesis.current_dir(&home.dir)).unwrap();
        Site::start(home, people)
    }

    /// A line for the shell of a machine's operator.
    fn shell(&self, machine: &str, line: &str) -> Command {
        let programs = Path::new(PROGRAM).parent().unwrap().display();
        let mut bash = Command::new("bash");
        bash.args(["-c", &format!("exec {line}")]).current_dir(&self.home.dir);
        bash.env("PATH", format!("{programs}:{}", std::env::var("PATH").unwrap()));
        bash.env("state", machine).env("bootnode", &self.bootnode);
        bash
    }

    /// What a command prints: its output if it succeeds, and else its error.
    fn try_at(&self, machine: &str, line: &str) -> Result<String, String> {
        let output = self.shell(machine, line).output().unwrap();
        let [out, error] =
            [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        if output.status.success() { Ok(out) } else { Err(error + &out) }
    }

    fn at(&self, machine: &str, line: &str) -> String {
        self.try_at(machine, line).unwrap_or_else(|error| panic!("{machine}$ {line}\n{error}"))
    }

    /// Repeats a command that changes nothing until it prints this.
    fn until(&self, machine: &str, line: &str, expected: &str) -> String {
        eventually(&format!("{machine}$ {line}\n{expected}\n"), LONG, || {
            self.try_at(machine, line)
                .and_then(|out| if is_as(expected, &out) { Ok(out) } else { Err(out) })
        })
    }

    fn until_status(&self, machine: &str, expected: &str) {
        self.until(machine, "smt-node status --seats --state $state", &format!("…{expected}…"));
    }

    fn refuses(&self, machine: &str, words: &str, why: &str) {
        let error =
            self.try_at(machine, &format!("smt-node {words} --state $state")).expect_err(words);
        assert!(error.lines().next().unwrap().contains(why), "{words}: {error}");
    }

    /// Writes `FILE.key` and `FILE.request`; returns the fingerprint.
    fn request(&self, seat: &str, file: &str) -> Fingerprint {
        self.at(
            "",
            &format!("smt-node seat request --genesis genesis.bin --seat {seat} --out {file}.key"),
        );
        Request::read(&self.home.path(&format!("{file}.request"))).unwrap().fingerprint()
    }

    /// Writes a request for the keys in a file.
    fn request_again(&self, keys: &str, file: &str) {
        let named = self.home.nodes().into_iter().find(|node| KeyFile::name(*node) == keys);
        let keys = KeyFile::read(&self.home.path(keys)).unwrap();
        let genesis_hash = Digest(
            self.endpoint(self.machines.keys().next().unwrap()).info().unwrap().genesis_hash.0,
        );
        Request { genesis_hash, node: keys.node.or(named).unwrap(), keys: keys.secrets().public() }
            .create(&self.home.path(file))
            .unwrap();
    }

    fn approve(&self, machines: &[&str], file: &str) {
        for machine in machines {
            self.at(machine, &format!("smt-node seat approve {file}.request --state $state --yes"));
        }
    }

    fn run(&mut self, machine: &str, line: &str) {
        self.kill(machine);
        self.machines.insert(machine.to_owned(), launch(self.shell(machine, line), &self.home));
    }

    /// Starts a machine with the key file of its name.
    fn run_own(&mut self, machine: &str) {
        self.run(
            machine,
            "smt-node run --genesis genesis.bin --keys $state.key --state $state --bootnode \
             $bootnode",
        );
    }

    fn kill(&mut self, machine: &str) {
        self.machines.remove(machine);
    }

    fn endpoint(&self, machine: &str) -> Endpoint {
        let rpc = Admin::read(&self.home.path(machine)).unwrap().rpc.clone();
        let info = eventually(machine, LONG, || {
            Endpoint::new(self.net.endpoints[0].node, rpc.clone()).info()
        });
        Endpoint::new(node(info.shard.0.parse().unwrap(), info.replica), rpc)
    }

    fn seats(&self, machine: &str) -> Seats {
        eventually(machine, LONG, || self.endpoint(machine).client.call::<GetSeats>(&Empty {}))
    }

    /// Runs the commands of a section of the guide. `who` has the machines for each word before
    /// `$`; `shard` takes the place of shard 0.
    fn follow_guide(&mut self, section: &str, shard: &str, who: &[(&str, &[&str])]) {
        let block = GUIDE
            .split_once(&format!("## {section}\n"))
            .unwrap()
            .1
            .split_once("```sh\n")
            .unwrap()
            .1;
        let block = block.split_once("```").unwrap().0;
        let block =
            block.replace(" 0-", &format!(" {shard}-")).replace(" 0/", &format!(" {shard}/"));
        assert!(block.lines().count() <= 10, "{block}");
        let (mut lines, mut fingerprint) = (block.lines().peekable(), String::new());
        while let Some(line) = lines.next() {
            let (role, command) = line.split_once("$ ").unwrap();
            let command = command.replace("$fingerprint", &fingerprint);
            let expected = lines.next_if(|line| !line.contains("$ ")).unwrap_or("…");
            for machine in who.iter().find(|(word, _)| *word == role).unwrap().1 {
                println!("{machine}$ {command}");
                if command.starts_with("smt-node run ") {
                    self.run(machine, &command);
                    continue;
                }
                let out = if command.contains(" status ") {
                    self.until(machine, &command, expected)
                } else {
                    self.at(machine, &command)
                };
                println!("{out}");
                assert!(is_as(expected, &out), "instead of\n{expected}");
                if let Some(told) = out.lines().find_map(|line| line.strip_prefix("fingerprint ")) {
                    fingerprint = told.to_owned();
                }
            }
        }
    }

    /// Pays through a machine until the payee has the money; checks the receipt as a stranger
    /// would, with the genesis alone.
    fn pay(&self, machine: &str, payer: &Person, seq: u64, payee: &Person) -> PathBuf {
        let signed = self.net.sign(payer, seq, payee, 5);
        let endpoint = self.endpoint(machine);
        let receipt = self.net.check_final(&signed, &endpoint.pay(&signed, WaitFor::Final));
        endpoint.pay(&signed, WaitFor::Credited);
        let file = self.home.path(&format!("{}.receipt", signed.payment.id()));
        fs::write(&file, receipt).unwrap();
        self.verify(&file);
        file
    }

    fn verify(&self, receipt: &Path) {
        self.at("", &format!("smt-node verify {} --genesis genesis.bin", receipt.display()));
    }

    fn metrics(&self, machine: &str, name: &str) -> Vec<f64> {
        let found = probe::metrics(self.endpoint(machine).client.url(), name).unwrap();
        found.into_iter().map(|(_, value)| value).collect()
    }

    fn check_nobody_is_blamed(&self) {
        for machine in self.machines.keys() {
            probe::check_blames_nobody(self.endpoint(machine).client.url()).unwrap();
        }
    }
}

/// Starts a node on ports of its own, which it keeps when its role changes.
fn launch(mut command: Command, home: &Home) -> Running {
    let port = reserve_ports(2);
    command.current_dir(&home.dir).env("SMT_RPC_ADDR", format!("127.0.0.1:{port}"));
    command.env("SMT_LISTEN", format!("/ip4/127.0.0.1/tcp/{}", port + 1));
    Running::start(command)
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_lost_disk_is_replaced_under_load_and_the_shard_bears_the_next_failure() {
    let _turn = turn();
    let mut site = Site::development("3", "300");
    let mut rng = Rng(seed("a_lost_disk_is_replaced", 28));
    let mut net = site.net.clone();
    let (home, far) = (net.shards()[0], net.shards()[2]);
    // These two pay by hand, all others are the load.
    let [near_payer, far_payer] = [home, far].map(|shard| net.person(shard, 0).clone());
    net.people.retain(|person| ![near_payer.address, far_payer.address].contains(&person.address));
    let mut caller = Caller::new(&site.endpoint("0-0"), rng.key());
    let mut load = Load::new(&net, rng);
    load.run_to(&net, 2, 21, || {
        let before = site.pay("0-2", &near_payer, 0, &far_payer);
        assert_eq!(caller.call(&site.endpoint("0-2"), "add", &json!(["n", 1])).0, 1);
        site.kill("0-2");
        fs::remove_dir_all(site.home.path("0-2")).unwrap();
        site.follow_guide("A lost disk", "0", &[("new", &["new"]), ("others", &["0-0", "0-1"])]);
        site.check_nobody_is_blamed();

        // The sequencer, and the bootnode of all.
        site.kill("0-0");
        site.pay("new", &near_payer, 1, &far_payer);
        site.pay("2-1", &far_payer, 0, &near_payer);
        site.pay("1-0", &near_payer, 2, &far_payer);
        assert_eq!(caller.call(&site.endpoint("new"), "add", &json!(["n", 1])).0, 2);
        site.verify(&before);
    });
    net.endpoints = site.machines.keys().map(|machine| site.endpoint(machine)).collect();
    load.check_kept(&net, 5);
    load.finish(&net);
    load.check_settled(&net);
    let since = site.seats("new").since.0;
    assert!(since > 0 && site.metrics("0-1", "smt_committee_since") == [since as f64]);

    // The genesis does not know the key of this bootnode.
    site.bootnode = site.machines["new"].peer.clone();
    site.run(
        "late",
        "smt-node run --genesis genesis.bin --follow 0 --state $state --bootnode $bootnode",
    );
    site.endpoint("late").wait_epoch(site.seats("new").epoch.0);
    site.pay("late", &near_payer, 3, &far_payer);
    site.check_nobody_is_blamed();
}

/// Every seat of a shard goes to a node that has fetched its state, while the payee's shard is
/// down. The backlog takes several messages.
#[test]
#[ignore = "slow: scripts/test networks"]
fn a_backlog_of_credits_outlives_all_replicas_that_have_issued_it() {
    const CREDITS: u64 = 25_000;
    let _turn = turn();
    let mut site = Site::development("3", "300");
    let net = site.net.clone();
    let (payer, payee) = (net.person(net.shards()[0], 0), net.person(net.shards()[2], 0));
    site.pay("0-0", payer, 0, payee);
    let down = ["2-0", "2-1", "2-2"];
    down.iter().for_each(|machine| site.kill(machine));
    let gateway = site.endpoint("0-0");
    for seqs in Vec::from_iter(1..=CREDITS).chunks(1_000) {
        let sign = |seq: &u64| {
            let plain =
                Payment::new(net.network, payer.key.public(), Seq(*seq), payee.address, Amount(1));
            wire(&Payment { memo: Bounded::truncated(vec![7; 64]), ..plain }.sign(&payer.key))
        };
        let payments: Vec<_> = seqs.iter().map(sign).collect();
        eventually("a thousand payments", LONG, || {
            let outcomes = gateway.submit_all(payments.clone(), WaitFor::Final, LONG_MS).unwrap();
            outcomes.into_iter().try_for_each(|outcome| outcome.into_result().map(drop))
        });
    }
    let paid_by = site.seats("0-0").epoch.0 + 2;
    gateway.wait_epoch(paid_by + 10);

    // The two replicas that the first newcomer will meet delete the cuts with these payments.
    // Otherwise a newcomer could execute those cuts while it waits for a state, or copy them into
    // its archive afterwards. Now it can get the credits only as part of a state.
    let pruning = format!(
        "smt-node run --genesis genesis.bin --keys $state.key --state $state --bootnode $bootnode \
         --retain-epochs {RETAINED}"
    );
    for machine in ["0-1", "0-2"] {
        site.run(machine, &pruning);
        wait_pruned(&site.endpoint(machine), paid_by);
    }

    site.bootnode = site.machines["1-0"].peer.clone();
    let mut committee = ["0-0", "0-1", "0-2"];
    for (seat, new) in ["first", "second", "third"].into_iter().enumerate() {
        let since = site.seats(committee[seat]).since;
        site.kill(committee[seat]);
        site.request(&format!("0/{seat}"), new);
        site.run_own(new);
        site.approve(&[committee[(seat + 1) % 3], committee[(seat + 2) % 3]], new);
        eventually("the hand-over", LONG, || {
            if site.seats(new).since > since { Ok(()) } else { Err("not yet") }
        });
        site.endpoint(new).wait_epoch(site.seats(new).since.0 + 3);
        assert!(
            site.endpoint(new).info().unwrap().first_epoch.0 > paid_by,
            "{new} has executed the cuts itself"
        );
        committee[seat] = new;
    }
    let file = format!(
        "smt-node db export backlog --genesis genesis.bin --shard 0 --from {}",
        site.machines["third"].peer
    );
    site.at("", &file);
    assert!(site.metrics("third", "smt_outbox_credits")[0] >= CREDITS as f64);
    assert!(fs::metadata(site.home.path("backlog")).unwrap().len() > CREDITS * 181);
    site.at("", "smt-node db import backlog --genesis genesis.bin --follow 0 --state imported");

    down.iter().for_each(|machine| site.run_own(machine));
    down.iter()
        .for_each(|machine| site.endpoint(machine).expect_account(payee, BALANCE + 5 + CREDITS, 0));
    site.check_nobody_is_blamed();
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_network_of_value_changes_keys_and_rules_only_as_its_operators_confirm() {
    let _turn = turn();
    let [alice, bob] = [1, 2].map(|seed| Person::new(SecretKey::from_seed([seed; 32]), 0));
    let home = Home::empty("1", 3);
    let build = home.describe(&format!(
        "epoch_ms = 200\n[accounts]\n{} = {BALANCE}",
        alice.address.to_bech32(Hrp::Main)
    ));
    // One file of release 0.1.0 makes the network start with rules 1.
    home.sign_as_version_1("bob");
    home.found_with(build);
    let mut site = Site::start(home, Vec::new());
    let first = site.pay("root-1", &alice, 0, &bob);

    let key = site.request("root-2", "spare");
    let approve = "seat approve spare.request";
    site.refuses("root-0", &format!("{approve} --yes"), "for development networks");
    site.refuses("root-0", &format!("{approve} --confirm {key}"), "add --although-it-votes");
    let other = Fingerprint::of(&[7; 32]);
    site.refuses(
        "root-0",
        &format!("{approve} --although-it-votes --confirm {other}"),
        "another fingerprint",
    );
    site.refuses("root-2", approve, "has no say");
    let request = Request::read(&site.home.path("spare.request")).unwrap();
    Request { genesis_hash: Digest([7; 32]), ..request }
        .create(&site.home.path("foreign.request"))
        .unwrap();
    site.refuses("root-0", "seat approve foreign.request", "is for the network with genesis 0707");
    site.refuses("root-0", "seat approve --rules 1 --confirm", "only rises");
    site.refuses("root-0", "seat approve --rules 60000 --confirm", "knows rules up to");
    site.refuses("root-0", &format!("seat withdraw {key}"), "no approval");
    assert_eq!(site.seats("root-0").approvals, []);

    // Nobody runs these keys, so a quorum of approvals changes nothing.
    for machine in ["root-0", "root-1"] {
        site.at(
            machine,
            &format!("smt-node {approve} --state $state --although-it-votes --confirm {key}"),
        );
    }
    site.endpoint("root-0").wait_epoch(site.seats("root-0").epoch.0 + 4);
    site.until_status(
        "root-0",
        "committee since epoch 0\n…approved by 0 of 2…but waits: no node with the new key",
    );
    site.at("root-0", &format!("smt-node seat withdraw {key} --state $state"));
    // Now somebody does, and one approval is left.
    site.run_own("spare");
    site.until(
        "spare",
        "smt-node status --state $state",
        &format!("…key {key} waits for seat root/2…"),
    );
    site.until_status("root-0", "approved by 1 of 2; missing: root/0\n  its node follows");
    assert_eq!(site.metrics("root-0", "smt_approvals{"), [0.0, 1.0, 0.0]);
    site.kill("spare");

    site.request_again("root-1.key", "back.request");
    site.follow_guide(
        "A planned change of keys",
        "root",
        &[("own", &["root-1"]), ("others", &["root-0", "root-2"])],
    );
    site.refuses("root-0", "seat approve back.request", "has served in this shard before");
    site.refuses("root-0", "seat approve root-1b.request", "nothing is left to approve");
    let seated = Fingerprint::of(&site.seats("root-0").seats[1].key.0);
    site.refuses("root-0", &format!("seat withdraw {seated}"), "too late");
    site.check_nobody_is_blamed();
    site.run_own("root-1");

    let all = ["root-0", "root-1", "root-2"];
    site.follow_guide("New rules", "root", &[("all", &all), ("quorum", &all[..2])]);
    site.refuses("root-0", "seat withdraw --rules 3", "too late");
    site.kill("root-2");
    site.pay("root-1", &alice, 1, &bob);
    site.verify(&first);
    site.check_nobody_is_blamed();
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn new_budgets_need_a_quorum_reach_followers_and_survive_a_restart() {
    const FOLLOW: &str =
        "smt-node run --genesis genesis.bin --follow root --state $state --bootnode $bootnode";
    let _turn = turn();
    let home = Home::empty("1", 3);
    let flags = format!("--epoch-ms 200 --seed {SEED} --accounts 10 --public-limits");
    output(home.genesis(&flags).current_dir(&home.dir)).unwrap();
    let mut site = Site::start(home, Vec::new());
    site.run("follower", FOLLOW);
    site.refuses("root-0", "seat approve --confirm", "required arguments");
    site.refuses("root-0", "seat approve --fuel-per-second 5 --confirm", "must be between");
    site.refuses("root-0", "seat withdraw --budgets", "no open approval");
    let approve = |fuel: u64| {
        format!("smt-node seat approve --fuel-per-second {fuel} --state $state --confirm")
    };

    // Approvals of different numbers do not add up.
    assert!(site.at("root-0", &approve(7_000_000)).contains("of memory"));
    site.at("root-1", &approve(8_000_000));
    site.until_status("root-2", "7000000 fuel…approved by 1 of 2…8000000 fuel…approved by 1 of 2");
    site.at("root-0", "smt-node seat withdraw --budgets --state $state");
    assert_eq!(site.seats("root-0").budgets.number, 0);

    let all = ["root-0", "root-1", "root-2"];
    site.follow_guide("New budgets", "root", &[("all", &all), ("quorum", &all[..2])]);
    site.run_own("root-1");
    site.run("late", FOLLOW);
    for machine in ["root-0", "root-1", "follower", "late"] {
        site.endpoint(machine)
            .wait_until("has the budgets", |info| info.limits.bytes_per_second.0 == 8 << 20);
        assert_eq!(
            site.metrics(machine, "smt_budget_per_second{"),
            [150_000_000.0, f64::from(8 << 20)]
        );
    }
    site.until(
        "follower",
        "smt-node status --state $state",
        "…150000000 fuel and 8388608 bytes a second…",
    );

    // They can fall again, and what is not named stays.
    all[1..].iter().for_each(|machine| drop(site.at(machine, &approve(50_000_000))));
    site.until_status("follower", "objects have budgets of 50000000 fuel and 8388608 bytes");
    site.until_status("root-0", "objects have budgets of 50000000 fuel");
    assert!(
        site.at("root-0", &approve(50_000_000)).contains("already has these budgets"),
        "after the quorum"
    );
    assert_eq!(site.seats("follower").budgets.number, 2);
    site.check_nobody_is_blamed();
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn rival_requests_old_approvals_and_removed_replicas_do_no_harm() {
    let _turn = turn();
    let mut site = Site::development("1", "200");
    let [alice, bob] = site.net.pair(ShardAddress::ROOT);
    site.pay("root-2", &alice, 0, &bob);

    // Two requests for one seat, both approved: one gets it, and the approvals of the other are
    // void.
    site.kill("root-2");
    let rivals = ["a", "b"].map(|file| (file, site.request("root-2", file)));
    rivals.iter().for_each(|(file, _)| site.approve(&["root-0", "root-1"], file));
    let folders = ["root-0", "root-1"].map(|machine| Approvals::of(&site.home.path(machine)));
    let approved = folders[0].read().unwrap();
    assert_eq!(approved.len(), 2);
    rivals.iter().for_each(|(file, _)| site.run_own(file));
    site.until_status("root-0", "done: seat root/2 votes");
    let once = site.seats("root-0");
    let won = usize::from(Fingerprint::of(&once.seats[2].key.0) == rivals[1].1);
    let (winner, loser) = (rivals[won].0, rivals[1 - won].0);
    let wait_void = || {
        eventually("void approvals are deleted", LONG, || {
            match folders.iter().map(|folder| folder.read().unwrap().len()).sum() {
                0usize => Ok(()),
                left => Err(left),
            }
        })
    };
    wait_void();
    // The same approvals again, as from a backup, while the loser still follows.
    folders
        .iter()
        .for_each(|folder| approved.iter().for_each(|approval| folder.write(approval).unwrap()));
    wait_void();

    // The removed replica returns with its store, and follows. It cannot help to a quorum.
    site.run_own("root-2");
    site.until(
        "root-2",
        "smt-node status --state $state",
        "follower of…has lost seat root/2 and never votes again…",
    );
    site.pay("root-2", &alice, 1, &bob);
    assert_eq!(site.metrics("root-2", "smt_voting"), [0.0]);
    assert_eq!(site.metrics("root-2", "smt_seat_lost"), [1.0]);
    site.refuses("root-2", "seat approve --rules 2", "has no seat");
    assert_eq!(site.seats("root-0").since, once.since);
    site.check_nobody_is_blamed();
    site.kill(loser);
    site.kill("root-2");

    // Requests for two seats at once, whose replicas run. One comes first; the other needs the word
    // of the new member then.
    let both = [("c", "root-1", winner), ("d", winner, "root-1")];
    let keys = [site.request("root-1", "c"), site.request("root-2", "d")];
    both.iter().for_each(|(file, _, other)| site.approve(&["root-0", other], file));
    both.iter().for_each(|(file, ..)| site.run_own(file));
    let first = eventually("one of the two has its seat", LONG, || {
        let seats = site.seats("root-0").seats;
        (0..2).find(|at| Fingerprint::of(&seats[at + 1].key.0) == keys[*at]).ok_or("neither")
    });
    let ((early, ..), (late, late_seat, _)) = (both[first], both[1 - first]);
    site.until_status(
        early,
        &format!("done: seat root/{}…approved by 1 of 2; missing: root/{}", first + 1, first + 1),
    );
    assert!(folders[0].file(Name::Seat(keys[1 - first])).exists());
    site.approve(&[early], late);
    site.until_status(late, &format!("done: seat root/{}", 2 - first));
    site.until(late_seat, "smt-node status --state $state", "follower of…has lost seat…");
    site.check_nobody_is_blamed();
    site.kill("root-0");
    site.pay(late, &alice, 2, &bob);
    assert_eq!(site.endpoint(early).info().unwrap().readiness, Readiness::Ready);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn keys_that_got_their_seat_later_vote_only_from_the_store_that_waited_for_it() {
    let _turn = turn();
    let mut site = Site::development("1", "200");
    let [alice, bob] = site.net.pair(ShardAddress::ROOT);
    site.run(
        "follower",
        "smt-node run --genesis genesis.bin --follow root --state $state --bootnode $bootnode",
    );
    site.kill("root-2");
    site.request("root-2", "new");
    site.run_own("new");
    site.approve(&["root-0", "root-1"], "new");
    site.until_status("new", "done: seat root/2 votes");
    site.kill("new");
    std::thread::sleep(std::time::Duration::from_micros(
        smt_types::clock::MAX_DRIFT_US + 2_000_000,
    ));

    // With an empty directory it has the identity that its peers know as a replica's, and they do
    // not let it in as a follower.
    site.run(
        "unmounted",
        "smt-node run --genesis genesis.bin --keys new.key --state $state --bootnode $bootnode",
    );
    site.machines["root-0"].process.wait_error("does not prove to have its consensus key");
    let reports = |site: &Site, machine: &str, words: &str| {
        let endpoint =
            Endpoint::new(node(ShardAddress::ROOT, 2), site.machines[machine].rpc.clone());
        endpoint.wait_until(words, |info| {
            info.readiness_reasons.iter().any(|reason| reason.contains(words))
        });
    };
    reports(&site, "unmounted", "start it with the state directory in which it waited");
    site.kill("unmounted");

    // These two have identities of their own. The follower's store is older than the seat, but it
    // has not run with these keys.
    site.at("fresh", "smt-node init --state $state");
    for machine in ["fresh", "follower"] {
        site.run(
            machine,
            "smt-node run --genesis genesis.bin --keys new.key --state $state --bootnode $bootnode",
        );
        reports(&site, machine, "had the seat before");
        site.kill(machine);
    }
    site.run_own("new");
    site.kill("root-1");
    site.pay("root-0", &alice, 0, &bob);
    site.check_nobody_is_blamed();
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn provers_snapshots_and_checks_that_come_late_follow_all_hand_overs() {
    let _turn = turn();
    let mut site = Site::development("3", "300");
    let [near, far] = [0, 2].map(|shard| site.net.person(site.net.shards()[shard], 0).clone());
    let first = site.pay("0-0", &near, 0, &far);
    let prover = Prover::at(&site.endpoint("0-0"));
    let reader = Reader::new(&prover);
    let genesis = prover.prove();
    prover.prove_until(0, 3);
    reader.fetch(&site.endpoint("0-0"), &format!("--account {} --out old", near.text()));
    let changes =
        [("0-2", "a", ["0-0", "0-1"]), ("2-2", "b", ["2-0", "2-1"]), ("0-1", "c", ["0-0", "a"])];
    for (seq, (seat, machine, others)) in (1..).zip(changes) {
        site.kill(seat);
        site.request(seat, machine);
        site.run_own(machine);
        site.approve(&others, machine);
        eventually(machine, LONG, || match site.endpoint(machine).info() {
            Ok(info)
                if format!("{}-{}", info.shard.0, info.replica) == seat
                    && info.readiness == Readiness::Ready =>
            {
                Ok(())
            }
            other => Err(format!("{other:?}")),
        });
        site.pay("1-0", &near, seq, &far);
    }
    let id = first.file_stem().unwrap().display();
    // Only 0-0 has the original receipt. A newcomer passes that on until it has copied its peers'
    // archive. From then on it proves the payment under a header that a later committee may sign.
    for (machine, signers) in [("0-0", "committee of epochs 0 to"), ("c", "committee")] {
        let fetch = format!(
            "smt-node wallet receipt {id} --wallet-dir wallet --rpc {}",
            site.endpoint(machine).client.url()
        );
        site.until("", &fetch, &format!("verified: …signed by the {signers}…"));
    }

    // A prover that starts only now, at a newcomer. Statements are checked as the circuit checks
    // them.
    let late = Prover::at(&site.endpoint("c"));
    let proven = late.prove_until(0, site.endpoint("c").info().unwrap().epoch.0);
    let updates = late.jobs.take().into_iter().flat_map(|job| match job.circuit {
        Circuit::Step(step) => step.updates,
        Circuit::Join(_) => Vec::new(),
    });
    let closed: Vec<_> =
        updates.filter(|new| new.header.is_closing()).map(|new| new.header.shard.index()).collect();
    assert_eq!(closed, [0, 2, 0]);
    // Every node follows the proofs through the hand-overs, and so does a reader. The newcomer has
    // to ask another replica for the link.
    wait_proven(
        &site.machines.keys().map(|machine| site.endpoint(machine)).collect::<Vec<_>>(),
        &proven,
    );
    reader.fetch(&site.endpoint("c"), "--after old --out new");
    assert_eq!(reader.check("verify new --after old").unwrap()["account"]["next_seq"], "4");
    let mut leaked = proven.clone();
    let old_keys = genesis[2].committee;
    (leaked[2].epoch.0, leaked[2].committee, leaked[2].next) =
        (leaked[2].epoch.0 + 1, old_keys, old_keys);
    leaked[2].dense.time_us += 1;
    assert_eq!(
        prover.offer(&site.endpoint("c"), &leaked).unwrap_err().kind(),
        Some(ErrorKind::InvalidParams)
    );

    let export = "smt-node db export --genesis genesis.bin";
    site.at("", &format!("{export} running.snapshot --shard 0 --from {}", site.machines["c"].peer));
    site.at(
        "",
        "smt-node db import running.snapshot --genesis genesis.bin --follow 0 --state copy",
    );
    site.at("", &format!("{export} stopped.snapshot --shard 0 --state copy"));
    site.at(
        "",
        "smt-node db import stopped.snapshot --genesis genesis.bin --follow 0 --state late",
    );
    site.run(
        "late",
        "smt-node run --genesis genesis.bin --follow 0 --state $state --bootnode $bootnode",
    );
    site.endpoint("late").wait_epoch(site.seats("c").epoch.0);
    site.pay("late", &near, 4, &far);
    // A follower passes its prover's proofs on.
    let proven = Prover::at(&site.endpoint("late")).prove_until(0, site.seats("c").epoch.0);
    wait_proven([&site.endpoint("c")], &proven);
    site.check_nobody_is_blamed();
    for (machine, hand_overs) in [("copy", 2), ("a", 3), ("1-0", 3)] {
        site.kill(machine);
        let found = site.at(machine, "smt-node db check --genesis genesis.bin --state $state");
        assert!(found.contains(&format!("{hand_overs} hand-overs")), "{machine}: {found}");
    }
}
