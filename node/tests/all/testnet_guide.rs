//! Runs the pages "Found a testnet", "Join a testnet", "Run provers" and "Measure a network's
//! capacity", each person in a shell and a home folder of their own.
//!
//! `who$ command` is a command of that founder, or of `each`, and `$ command` one of the stranger.
//! A block of `toml` is the coordinator's file.
//!
//! A real key for proofs and a real proof take minutes. So in place of `zk setup` most tests write
//! a key whose secrets they know, and make the proof with them. The nodes and the light client
//! verify it like any other.

use crate::network_watches::metric;
use crate::support::net::{self, Endpoint, LONG, PROGRAM, eventually, node, reserve_ports, turn};
use crate::support::prover::Prover;
use crate::trapdoor::Trapdoor;
use crate::verifying_keys::of_coordinator;
use ark_serialize::CanonicalSerialize as _;
use smt_genesis::{AddressBook, load_account};
use smt_harness::probe;
use smt_types::ShardAddress;
use smt_types::address::Hrp;
use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use std::{env, fs};
use tempfile::TempDir;

const FOUND: &str = include_str!("../../../docs/operate/found-a-testnet.md");
const JOIN: &str = include_str!("../../../docs/operate/join.md");
const PROVERS: &str = include_str!("../../../docs/operate/provers.md");
const CAPACITY: &str = include_str!("../../../docs/operate/capacity.md");

/// Lines of a page that fit on one screen.
const SCREEN: usize = 45;

/// For one command, which may have to compile the SDK's libraries or make a key on a busy machine.
const PATIENCE: Duration = LONG.saturating_mul(15);

/// Somebody's shell. It ends with all that it has started when its input is closed.
struct Person {
    name: &'static str,
    bash: Child,
    home: TempDir,
    commands: usize,
}

impl Person {
    fn new(name: &'static str) -> Person {
        smt_fixtures::prepare_compiler();
        let (home, program) = (tempfile::tempdir().unwrap(), Path::new(PROGRAM));
        let mut bash = Command::new("bash");
        for (variable, _) in
            env::vars().filter(|(name, _)| name.starts_with("SMT_") || name.starts_with("XDG_"))
        {
            bash.env_remove(variable);
        }
        // The tools stay where they are, and share compiled libraries with the other guides.
        for (variable, folder) in [("CARGO_HOME", ".cargo"), ("RUSTUP_HOME", ".rustup")] {
            bash.env(
                variable,
                env::var_os(variable).map_or(env::home_dir().unwrap().join(folder), PathBuf::from),
            );
        }
        bash.env("CARGO_TARGET_DIR", program.ancestors().nth(2).unwrap().join("guide"))
            .env("CARGO_NET_OFFLINE", "true");
        bash.env(
            "PATH",
            format!("{}:{}", program.parent().unwrap().display(), env::var("PATH").unwrap()),
        );
        bash.env("HOME", home.path()).env("name", name).current_dir(&home);
        let bash = bash.stdin(Stdio::piped()).process_group(0).spawn().unwrap();
        let mut person = Person { name, bash, home, commands: 0 };
        person.run("trap 'kill -KILL 0' EXIT");
        person
    }

    fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    /// What the command with this number has printed so far.
    fn output(&self, number: usize) -> String {
        fs::read_to_string(self.path(&format!("{number}.out"))).unwrap_or_default()
    }

    fn try_run(&mut self, command: &str) -> Result<String, String> {
        self.commands += 1;
        let number = self.commands;
        let input = self.bash.stdin.as_mut().unwrap();
        writeln!(
            input,
            "{{ {command}\n}} </dev/null >>~/{number}.out 2>&1; echo $? >~/{number}.code"
        )
        .unwrap();
        let read = || {
            fs::read_to_string(self.path(&format!("{number}.code")))
                .ok()
                .filter(|code| !code.is_empty())
        };
        let code = eventually(command, PATIENCE, || read().ok_or_else(|| self.output(number)));
        let output = self.output(number);
        println!("{}$ {command}\n{output}", self.name);
        if code == "0\n" { Ok(output) } else { Err(output) }
    }

    fn run(&mut self, command: &str) -> String {
        self.try_run(command).unwrap_or_else(|output| panic!("{}$ {command}\n{output}", self.name))
    }

    /// Waits until the nodes of the last command have started.
    fn wait_started(&self, nodes: usize) {
        eventually("nodes start", LONG, || {
            let output = self.output(self.commands);
            if output.matches("ready {").count() >= nodes { Ok(()) } else { Err(output) }
        });
    }
}

impl Drop for Person {
    fn drop(&mut self) {
        // This closes its input.
        drop(self.bash.wait());
        if std::thread::panicking() {
            (1..=self.commands).for_each(|number| eprint!("{}", self.output(number)));
        }
    }
}

/// The language and the text of each block of code.
fn blocks(page: &str) -> impl Iterator<Item = (&str, &str)> {
    assert!(
        page.lines().count() <= SCREEN,
        "a page of {} lines does not fit on one screen",
        page.lines().count()
    );
    page.split("```").skip(1).step_by(2).map(|block| block.split_once('\n').unwrap())
}

/// The word after `label` at the start of a line.
fn value(output: &str, label: &str) -> String {
    let line = output.lines().find_map(|line| line.strip_prefix(label));
    line.unwrap_or_else(|| panic!("no {label} in {output}"))
        .split_whitespace()
        .next()
        .unwrap()
        .to_owned()
}

/// Copies a file of one founder to the others.
fn send(founders: &[Person], from: usize, file: &str) {
    for other in founders.iter().filter(|other| other.name != founders[from].name) {
        fs::copy(founders[from].path(file), other.path(file)).unwrap();
    }
}

/// Follows the first page, with the faucet at `rpc`. Without a `trapdoor` it makes a real key for
/// proofs, and leaves the proving to others. Returns the genesis hash.
fn found(founders: &mut [Person], rpc: &str, trapdoor: Option<Trapdoor>) -> String {
    let (mut faucet, mut hashes) = (String::new(), Vec::new());
    for founder in founders.iter_mut() {
        founder.run(&format!("address=127.0.0.1:{}", reserve_ports(6)));
    }
    for (language, text) in blocks(FOUND) {
        if language == "toml" {
            let file = value(text, "# ");
            fs::write(founders[0].path(&file), text.replace("smttest1…", &faucet)).unwrap();
            [&file, "proof.vk"].iter().for_each(|file| send(founders, 0, file));
            continue;
        }
        for (who, command) in text.lines().map(|line| line.split_once("$ ").unwrap()) {
            if let Some(trapdoor) = trapdoor.filter(|_| command.starts_with("smt-node zk setup")) {
                // Its flags have to exist.
                founders[0].run(&format!("{command} --help"));
                trapdoor
                    .key()
                    .serialize_compressed(fs::File::create(founders[0].path("proof.vk")).unwrap())
                    .unwrap();
                continue;
            }
            for index in 0..founders.len() {
                let founder = &mut founders[index];
                if who != "each" && who != founder.name {
                    continue;
                }
                let mut line = command.replace("0.0.0.0:9500", rpc);
                if trapdoor.is_none() {
                    line = line.replace("--circuits proving-keys --state", "--state");
                }
                let (name, output) = (founder.name, founder.run(&line));
                match command {
                    _ if command.contains("genesis operator") => {
                        send(founders, index, &format!("{name}.operator"))
                    }
                    _ if command.contains("faucet --new") => faucet = value(&output, "address"),
                    _ if command.contains("genesis build") => {
                        assert!(!output.contains("WARNING"), "{output}");
                        hashes.push(value(&output, "genesis"));
                    }
                    _ if command.ends_with("& done") => founder.wait_started(3),
                    _ if command.ends_with('&') => founder.wait_started(1),
                    _ => {}
                }
            }
        }
    }
    assert!(
        hashes.len() == founders.len() && hashes.iter().all(|hash| *hash == hashes[0]),
        "{hashes:?}"
    );
    hashes.remove(0)
}

/// Checks that each of the owner's secrets is in its key file and nowhere else: in no other file or
/// output, of anybody.
fn check_secrets_stay(owner: &Person, everybody: &[&Person]) {
    let keys = fs::read_dir(owner.path("keys")).unwrap().map(|entry| entry.unwrap().path());
    let genesis = hex::encode(fs::read(owner.path("net/genesis.bin")).unwrap());
    for file in keys.chain(Some(owner.path("faucet.key")).filter(|file| file.exists())) {
        let text = fs::read_to_string(&file).unwrap();
        let secrets: Vec<&str> = text
            .split(['"', '\n'])
            .filter(|word| word.len() == 64 && hex::decode(word).is_ok())
            .collect();
        assert!(
            !secrets.is_empty() && secrets.iter().all(|secret| !genesis.contains(secret)),
            "{}",
            file.display()
        );
        let homes = everybody.iter().map(|person| person.home.path());
        let found = Command::new("grep")
            .args(["-rlF", &secrets.join("\n")])
            .args(homes)
            .output()
            .unwrap()
            .stdout;
        assert_eq!(String::from_utf8(found).unwrap().trim_end(), file.to_str().unwrap());
    }
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn four_operators_found_a_testnet_and_a_stranger_uses_it() {
    let _turn = turn();
    let (rpc, trapdoor) = (format!("127.0.0.1:{}", reserve_ports(1)), of_coordinator());
    let mut founders = ["ada", "bob", "eve", "joe"].map(Person::new);
    let (hash, url) = (found(&mut founders, &rpc, Some(trapdoor)), format!("http://{rpc}"));
    let book = AddressBook::read(&founders[0].path("net/network.toml")).unwrap();
    let replicas: Vec<Endpoint> = book
        .places
        .iter()
        .map(|(node, place)| Endpoint::new(*node, format!("http://{}", place.rpc)))
        .collect();
    for url in replicas.iter().map(|replica| replica.client.url()).chain([url.as_str()]) {
        probe::wait_ready(url, LONG).unwrap();
    }
    assert!(replicas.iter().all(|replica| replica.info().unwrap().faucet.is_none()));
    // Each founder has one seat, the same in all shards, and three of them begin as sequencers.
    for (node, assignment) in &book.assignments {
        assert_eq!(assignment.operator.to_string(), founders[usize::from(node.replica.0)].name);
    }
    let sequencers = replicas.iter().step_by(4).map(|it| metric(it, "smt_log_sequencer"));
    assert_eq!(sequencers.collect::<Vec<_>>(), [0, 1, 2]);

    let shard = ShardAddress::new(1, 2).unwrap();
    let friend =
        net::Person { prefix: Hrp::Test, ..net::Person::new(load_account(1, shard, 0), 1) };
    let mut stranger = Person::new("stranger");
    stranger.run(&format!("url={url} hash={hash} friend={}", friend.address.to_bech32(Hrp::Test)));
    stranger.run("curl -fsS -H 'Origin: https://shop.example' $url/openrpc.json -o /dev/null");
    // Instead of a terminal, and of the usual port.
    stranger.run(
        "(umask 077; echo 'correct horse battery' >pass); export SMT_PASSPHRASE_FILE=pass \
         SMT_RPC_ADDR=127.0.0.1:0",
    );
    let commands: Vec<&str> = blocks(JOIN)
        .flat_map(|(_, text)| text.lines())
        .filter_map(|line| line.strip_prefix("$ "))
        .collect();
    assert!(commands.len() <= 8, "{commands:?}");
    let mut outputs = Vec::new();
    for command in commands {
        if command.contains("light fetch") {
            let prover = Prover::at(&Endpoint::new(node(shard, 0), url.clone())).knowing(trapdoor);
            for (index, replica) in replicas.iter().step_by(4).enumerate() {
                prover.prove_until(
                    index,
                    replica.snapshot(replica.node.shard, None).unwrap().epoch.0,
                );
            }
            // The proof has to reach the stranger's node.
            eventually(command, LONG, || stranger.try_run(command));
            continue;
        }
        outputs.push(stranger.run(command));
        if command.ends_with('&') {
            stranger.wait_started(1);
        }
    }
    let address = outputs[1].split_whitespace().find(|word| word.starts_with("smttest1")).unwrap();
    let verified = outputs.last().unwrap();
    assert!(verified.contains(address) && verified.contains("its coordinator"), "{verified}");
    replicas.last().unwrap().expect_account(&friend, 100, 0);

    let everybody: Vec<&Person> = founders.iter().chain([&stranger]).collect();
    founders.iter().for_each(|founder| check_secrets_stay(founder, &everybody));
}

#[test]
#[ignore = "needs compiled circuits: scripts/test byzantine"]
fn real_prover_of_a_stranger_needs_only_what_the_founders_publish() {
    let _turn = turn();
    // As in a release, the compiled circuits lie beside the program.
    let prefix = tempfile::tempdir().unwrap();
    let (bin, share) = (prefix.path().join("bin"), prefix.path().join("share/smt-node"));
    [&bin, &share].iter().for_each(|folder| fs::create_dir_all(folder).unwrap());
    fs::copy(PROGRAM, bin.join("smt-node")).unwrap();
    let circuits = env::var("SMT_CIRCUITS").expect("SMT_CIRCUITS names the compiled circuits");
    std::os::unix::fs::symlink(circuits, share.join("circuits")).unwrap();
    let [mut stranger, mut founders @ ..] = ["stranger", "ada", "bob", "eve", "joe"].map(|name| {
        let mut person = Person::new(name);
        person.run(&format!("PATH={}:$PATH", bin.display()));
        person
    });

    let (rpc, web) = (format!("127.0.0.1:{}", reserve_ports(1)), reserve_ports(1));
    let hash = found(&mut founders, &rpc, None);
    let key = founders[0].run("mkdir site; cp proving-keys/*.key site; ls site");
    founders[0].run(&format!("python3 -m http.server {web} -b 127.0.0.1 -d site &"));
    probe::wait_ready(&format!("http://{rpc}"), LONG).unwrap();

    stranger.run(&format!("url=http://{rpc} key_url=http://127.0.0.1:{web}/{}", key.trim()));
    let refusal = stranger.try_run("smt-node prove --rpc $url").unwrap_err();
    assert!(refusal.contains("that its founders publish"), "{refusal}");
    for command in PROVERS.lines().filter_map(|line| line.strip_prefix("$ ")) {
        stranger.run(command);
    }
    stranger.run(&format!("smt-node network add aurora $url --genesis-hash {hash}"));
    stranger.run("until smt-node light fetch --out state.proof; do sleep 5; done");
    let verified = stranger.run("smt-node light verify state.proof --max-gap any");
    assert!(verified.contains("its coordinator"), "{verified}");
}

/// The page's load and thresholds are for real machines, while this one runs all twelve replicas.
const SMALLER: [(&str, &str); 4] = [
    ("--accounts 1000", "--accounts 60 --give-up 60"),
    ("--rate 100 --duration 20", "--rate 5 --duration 2 --warm-up 0"),
    ("--rate 200", "--rate 10 --warm-up 0"),
    ("rate>=190,p99<=500", "rate>=1,p99<=60000"),
];

#[test]
#[ignore = "slow: scripts/test networks"]
fn an_operator_measures_a_testnet_with_two_generators() {
    let _turn = turn();
    let mut commands = CAPACITY
        .lines()
        .filter_map(|line| line.split_once("$ ").filter(|(who, _)| !who.contains(' ')));
    let (_, exempt) = commands.next().unwrap();
    let mut founders = ["ada", "bob", "eve", "joe"].map(Person::new);
    for founder in &mut founders {
        // As clients of a proxy, the generators would have a rate limit, and this one would allow
        // no run.
        founder.run(
            "export SMT_RPC_PROXIES=127.0.0.1 SMT_RPC_RATE_PER_S=1; generators=127.0.0.0/28 \
             host=localhost",
        );
        founder.run(exempt);
    }
    let rpc = format!("127.0.0.1:{}", reserve_ports(1));
    let hash = found(&mut founders, &rpc, Some(of_coordinator()));
    let book = AddressBook::read(&founders[0].path("net/network.toml")).unwrap();
    let listed = book.places.iter().filter(|(node, _)| node.replica.0 >= 2);
    let replicas: Vec<String> =
        listed.map(|(_, place)| format!("http://localhost:{}", place.rpc.port())).collect();
    let url = format!("http://{rpc}");
    replicas.iter().chain([&url]).for_each(|url| probe::wait_ready(url, LONG).unwrap());

    let [mut one, mut two] = ["one", "two"].map(Person::new);
    for machine in [&mut one, &mut two] {
        machine.run(&format!("url={url} hash={hash} replicas='{}'", replicas.join(" ")));
        machine.run(
            "(umask 077; echo 'correct horse battery' >pass); export SMT_PASSPHRASE_FILE=pass",
        );
    }
    let mut outputs = String::new();
    for (who, command) in commands {
        let command = SMALLER
            .iter()
            .fold(command.to_owned(), |command, (from, to)| command.replace(from, to));
        if command.contains("--part 1/2") {
            fs::copy(one.path("load.key"), two.path("load.key")).unwrap();
            one.run(&format!("{command} &"));
            continue;
        }
        outputs += &if who == "one" { one.run(&command) } else { two.run(&command) };
        if command.contains("--part 2/2") {
            one.run("wait $!");
            fs::copy(two.path("2.json"), one.path("2.json")).unwrap();
        }
    }
    assert!(
        outputs.contains("180 of 180 accounts need money")
            && outputs.contains("90 of 90 accounts need money")
    );
    assert!(
        !outputs.contains("rate_limited")
            && !outputs.contains("returned 0 ")
            && one.path("report.html").exists()
    );

    let mut code_of =
        |flags: &str| value(&one.run(&format!("smt-bench merge {flags}; echo exit: $?")), "exit:");
    assert_eq!(code_of("1.json 2.json --json all.json"), "0");
    assert_eq!(code_of("1.json 2.json --require 'rate>=1000'"), "99");
    assert_eq!(code_of("1.json 2.json --require 'p99<0.01'"), "99");
    assert_eq!([code_of("1.json"), code_of("1.json 1.json")], ["1", "1"]);
    let all: serde_json::Value =
        serde_json::from_slice(&fs::read(one.path("all.json")).unwrap()).unwrap();
    // Ten payments a second for 20 seconds in each of three shards.
    assert!(
        all["counts"]["final"] == 600 && all["latency_ms"]["certified"]["count"] == 600,
        "{all}"
    );
    assert_eq!(all["checks"]["balances"]["verdict"], "pass");
}
