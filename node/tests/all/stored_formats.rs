//! Holds version 1 of each stored file still, and checks that a later version is refused as such.
//!
//! The files in `stored_formats/version-1` are what release 0.1.0 stores. They never change: a new
//! version of a format gets samples of its own beside them. Formats whose types are private have
//! the same two tests in their modules.
use smt_api::admin::Admin;
use smt_archive::balances::Balances;
use smt_archive::frame::Frame;
use smt_archive::listing::Listing;
use smt_archive::{ArchivedNetwork, Folder, Span};
use smt_base::config::Layered;
use smt_base::durable;
use smt_base::output::{Failure, chain};
use smt_daemon::dev::state::StateDir;
use smt_daemon::run::settings::RunSettings;
use smt_genesis::description::Description;
use smt_genesis::operator::Operator;
use smt_genesis::{AddressBook, KeyFile, Shape, network_of, restart};
use smt_replica::peers::{Identity, Records};
use smt_replica::seat::approvals::Name;
use smt_replica::seat::{Approval, Approvals, Request};
use smt_replica::sync::file::{Part, Reader, Writer};
use smt_replica::sync::state::ShardState;
use smt_types::{
    Address, Budgets, Canonical, Digest, Epoch, Genesis, RealChecker, Reconfiguration, Rules,
    ShardAddress, SignedPayment,
};
use smt_wallet::keystore::Keystore;
use smt_wallet::names::{self, Names};
use smt_wallet::network::Network;
use smt_wallet::{ids, receipts, secret};
use smt_workbench::dev::remembered::Remembered;
use std::fmt::Debug;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const GENESIS: &str = "0694792d2ab09b89e45ce61694dbf67bb76acda9ac49247c225f1fbb4394cc74";
const ALICE: &str = "smtdev19quyv5mxcd6qxngmyx0jcq38sf0ytgy3fz4eszkfmx5lm5u8gxzs88ugtg";
const BOB: &str = "smtdev13l6tuj8xnxqfxzw8vex2gja6xvcy2dl73kgtlq43w4w4jz6aly2skh2tpj";
const PAYMENT: &str = "c06927508dad62a7cacc1a120b1df85a18eadc4a92a7434e7c4a9d6928e23686";
const OPEN_ID: &str = "wallet/open/01a2e7c3-add8-73e1-88d5-ccb7a1da68d6";
const APPROVAL: &str = "state/approvals/seat-d284-191b-c679-e2ed-ace0";
const PIN: &str = "wallet/networks/3784272065/pin.json";
const PINNED_GENESIS: &str = "wallet/networks/3784272065/genesis";
const SEGMENT: &str = "archive/0/0000/0000000001-0000000005.segment";

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// A private copy of the samples.
struct Samples {
    dir: tempfile::TempDir,
    /// Whether a failure of the test means that a format has changed.
    is_pinning: bool,
}

impl Drop for Samples {
    fn drop(&mut self) {
        if self.is_pinning && std::thread::panicking() {
            eprintln!(
                "A stored format has changed, but users' files must keep opening. Add a version \
                 and a migration, and leave the samples as they are: see \
                 docs/reference/stored-formats.md"
            );
        }
    }
}

fn files_in(dir: &Path) -> Vec<PathBuf> {
    let paths = durable::list(dir).unwrap().into_iter();
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

impl Samples {
    fn copy(is_pinning: bool) -> Samples {
        let samples = Samples { dir: tempfile::tempdir().unwrap(), is_pinning };
        let source = Path::new(REPOSITORY).join("node/tests/all/stored_formats/version-1");
        for file in files_in(&source) {
            samples.write(file.strip_prefix(&source).unwrap(), fs::read(&file).unwrap());
        }
        samples
    }

    fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.dir.path().join(name)
    }

    fn bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.path(name)).unwrap()
    }

    fn text(&self, name: &str) -> String {
        String::from_utf8(self.bytes(name)).unwrap()
    }

    fn write(&self, name: impl AsRef<Path>, bytes: impl AsRef<[u8]>) {
        let path = self.path(name);
        durable::make_dir(path.parent().unwrap()).unwrap();
        drop(fs::remove_file(&path));
        durable::create_unsynced(&path, bytes.as_ref()).unwrap();
    }

    /// Asserts that the file which today's code has `written` equals the sample.
    #[track_caller]
    fn reproduces(&self, sample: &str, written: &str) {
        let [sample, written] = [sample, written].map(|name| self.bytes(name));
        assert_eq!(written.escape_ascii().to_string(), sample.escape_ascii().to_string());
    }

    /// Decodes a sample, and asserts that encoding it again gives the same bytes.
    #[track_caller]
    fn decoded<T: Canonical>(&self, name: &str) -> T {
        let bytes = self.bytes(name);
        let value = T::from_bytes(&bytes, bytes.len()).unwrap();
        assert!(value.to_bytes() == bytes, "{name} is written differently");
        value
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_smt-node"));
        command.current_dir(self.dir.path()).env_clear().env("HOME", self.dir.path());
        command.env("SMT_WALLET_DIR", "wallet").env("SMT_PASSPHRASE_FILE", "passphrase");
        command.args(line.split_whitespace());
        command
    }

    /// Returns what a command prints: as an error, if it fails.
    fn run(&self, line: &str) -> Result<String, String> {
        let output = self.command(line).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        if output.status.success() { Ok(text) } else { Err(text) }
    }

    fn genesis(&self) -> Genesis {
        self.decoded("net/genesis.bin")
    }

    fn network(&self) -> Result<Network, String> {
        Network::by_hash(&self.path("wallet"), hash()).map_err(text)
    }

    fn folder(&self) -> Result<Folder, String> {
        let network = ArchivedNetwork::new(self.genesis()).unwrap();
        network.folder(&self.path("archive"), shard()).map_err(text)
    }

    fn records(&self) -> Records {
        Records::new(hash(), network_of(&self.genesis()).unwrap().0.into(), true)
    }

    fn settings(&self) -> Result<Layered<RunSettings>, String> {
        Layered::load(Some(&self.path("settings/0-0.toml")), Vec::new(), Vec::new()).map_err(text)
    }

    fn receipt(&self) -> String {
        let all = files_in(&self.path("wallet/networks/3784272065/receipts"));
        all[0].strip_prefix(self.dir.path()).unwrap().display().to_string()
    }

    /// Replaces a file by `content` while `reader` runs, which must fail and leave the file as it
    /// is. Returns the error, which must name the file.
    #[track_caller]
    fn refusal<T>(
        &self,
        name: &str,
        content: &[u8],
        reader: &dyn Fn() -> Result<T, String>,
    ) -> String {
        let before = fs::read(self.path(name));
        self.write(name, content);
        let Err(error) = reader() else { panic!("{name} is not refused") };
        assert!(fs::read(self.path(name)).is_ok_and(|now| now == content), "{name} has changed");
        let named = error.replace("the genesis in archive", "archive/genesis.bin");
        assert!(named.contains(durable::name_of(name.as_ref())), "{name} is not in: {error}");
        match before {
            Ok(before) => self.write(name, before),
            Err(_) => fs::remove_file(self.path(name)).unwrap(),
        }
        error
    }

    /// Asserts that `reader` refuses version 2 of a file as such, however the file states it.
    #[track_caller]
    fn refuses_later<T>(&self, name: &str, reader: impl Fn() -> Result<T, String>) {
        self.refuses_after(1, name, reader);
    }

    /// The same for the version after the `known` one.
    #[track_caller]
    fn refuses_after<T>(&self, known: u8, name: &str, reader: impl Fn() -> Result<T, String>) {
        let next = known + 1;
        let sample = fs::read(self.path(name)).unwrap_or_default();
        let novel = "novel ".repeat(3_000);
        let later = match sample.as_slice() {
            [b's', b'm', b't', b' ' | b'-', ..] => {
                let at = sample.iter().position(|byte| *byte == b'1').unwrap();
                vec![[&sample[..at], format!("{next}\n").as_bytes(), novel.as_bytes()].concat()]
            }
            [mark @ .., _]
                if [b"gens", b"rcpt", b"hist"].iter().any(|it| mark.starts_with(*it)) =>
            {
                vec![[&mark[..4], &[next], novel.as_bytes()].concat()]
            }
            _ => vec![
                format!("smt-later {next}\n{novel}").into_bytes(),
                format!("{{\"novel\": \"{novel}\", \"version\": {next}}}").into_bytes(),
                format!("novel = \"{novel}\"\nversion = {next}\n").into_bytes(),
            ],
        };
        for content in later {
            let error = self.refusal(name, &content, &reader);
            let words = format!(
                "format version {next}, but this release reads version {known}: install a newer \
                 release"
            );
            assert!(error.contains(&words), "{name}: {error}");
            assert!(!error.contains("damaged") && !error.contains("set-aside"), "{name}: {error}");
        }
    }
}

fn hash() -> Digest {
    Digest::from_hex(GENESIS).unwrap()
}

fn shard() -> ShardAddress {
    "0".parse().unwrap()
}

fn alice() -> Address {
    Address::parse(ALICE).unwrap().1
}

fn text(error: impl std::error::Error) -> String {
    chain(&error)
}

fn message(failure: Failure) -> String {
    failure.message.clone()
}

#[track_caller]
fn shows(printed: Result<String, impl Debug>, parts: &[&str]) {
    let printed = printed.unwrap();
    parts.iter().for_each(|part| assert!(printed.contains(part), "{part:?} is not in: {printed}"));
}

/// Replaces keys, salts and other long words by their lengths, because writers draw them anew.
fn masked(text: &str) -> String {
    let words = text.split_inclusive(|it: char| !it.is_ascii_alphanumeric());
    words.map(|it| if it.len() > 30 { it.len().to_string() } else { it.to_owned() }).collect()
}

#[test]
fn the_files_of_founders_keep_version_1() {
    let samples = Samples::copy(true);
    let operator = Operator::read(&samples.path("ada.operator")).unwrap();
    assert_eq!(operator.offers()[0].host.to_string(), "192.0.2.1:9000");
    assert_eq!(operator.to_toml(), samples.text("ada.operator"));
    samples.run("genesis build aurora.toml --out again").unwrap();
    samples.reproduces("aurora/genesis.bin", "again/genesis.bin");
    samples.reproduces("aurora/network.toml", "again/network.toml");
    for name in ["aurora/network.toml", "net/network.toml"] {
        assert_eq!(AddressBook::read(&samples.path(name)).unwrap().to_toml(), samples.text(name));
    }
    assert_eq!(network_of(&samples.genesis()).unwrap().1, hash());

    for (name, seat) in
        [("keys/ada-1.key", None), ("net/keys/0-0.key", Some(0)), ("next.key", Some(2))]
    {
        let keys = KeyFile::read(&samples.path(name)).unwrap();
        assert_eq!(keys.node.map(|node| node.replica.0), seat);
        keys.create(&samples.path(format!("{name}.again"))).unwrap();
        samples.reproduces(name, &format!("{name}.again"));
    }
    let keys = KeyFile::read(&samples.path("keys/ada-1.key")).unwrap().secrets();
    assert_eq!(keys.public(), operator.offers()[0].keys);
    assert_eq!(keys.peer_id().unwrap(), operator.offers()[0].peer);
}

#[test]
fn operator_files_of_version_2_found_a_network_with_rules_3() {
    let samples = Samples::copy(true);
    let rules = |out: &str| {
        let said = samples.run(&format!("genesis build aurora.toml --out {out}")).unwrap();
        let rules = samples.decoded::<Genesis>(&format!("{out}/genesis.bin")).rules;
        assert_eq!(said.contains("eve.operator is from an earlier release"), rules == Rules(1));
        rules
    };
    let newer = Path::new(REPOSITORY).join("node/tests/all/stored_formats/version-2");
    for (number, file) in files_in(&newer).iter().enumerate() {
        assert_eq!(rules(&format!("mixed-{number}")), Rules(1), "an old file is left");
        assert_eq!(Operator::read(file).unwrap().to_toml(), fs::read_to_string(file).unwrap());
        samples.write(file.file_name().unwrap(), fs::read(file).unwrap());
    }
    assert_eq!(rules("new"), Rules(3));
}

#[test]
fn the_files_of_a_node_keep_version_1() {
    let samples = Samples::copy(true);
    let (state, again) = (samples.path("state"), samples.path("again"));
    let peer = Identity::read(&state).unwrap().unwrap().peer;
    assert_eq!(peer.to_string(), "12D3KooWAGCpCbj7BxNXpLPZr5bGPh2EDweYBR41jJVQCqASUY9u");
    Identity::create(&again).unwrap();
    let admin = Admin::read(&state).unwrap();
    assert!(admin.rpc == "http://127.0.0.1:23401" && admin.token.starts_with("3a1db4b0"));
    Admin::create(&again, admin.rpc.clone()).unwrap();
    for name in ["identity.key", "admin.toml"] {
        let [old, new] = ["state", "again"].map(|dir| samples.text(&format!("{dir}/{name}")));
        assert_eq!(masked(&new), masked(&old));
    }

    let records = samples.records();
    // One record is refused, because the genesis lacks the key that has since taken seat 0/2.
    assert_eq!(records.load(&state).unwrap(), 1);
    records.save(&again).unwrap();
    let [old, new] =
        ["state/addresses", "again/addresses"].map(|it| samples.decoded::<Vec<Vec<u8>>>(it));
    assert!(new.len() == 8 && new.iter().all(|record| old.contains(record)), "{}", new.len());

    let proven: Vec<smt_api::schema::TriangleProof> =
        serde_json::from_slice(&samples.bytes("state/proven.json")).unwrap();
    assert_eq!(serde_json::to_string(&proven).unwrap(), samples.text("state/proven.json"));

    let settings = samples.settings().unwrap().settings().clone();
    assert_eq!((settings.retain_bytes, settings.archive), (1 << 34, Some("archive".into())));

    let shape = Shape { public_limits: true, ..Shape::new(3, 3, 1, 1_000) };
    let kept =
        *StateDir::prepare(Some(&samples.path("dev")), &shape, false, false).unwrap().shape();
    assert_eq!(kept.nonce, 3_204_140_479);
    StateDir::prepare(Some(&samples.path("dev-again")), &kept, false, false).unwrap();
    samples.reproduces("dev/dev-network.json", "dev-again/dev-network.json");
}

#[test]
fn requests_and_approvals_keep_version_1() {
    let samples = Samples::copy(true);
    let request = Request::read(&samples.path("next.request")).unwrap();
    assert_eq!((request.genesis_hash, request.node.to_string()), (hash(), "0/2".into()));
    request.create(&samples.path("again.request")).unwrap();
    samples.reproduces("next.request", "again.request");

    samples.write(format!("{APPROVAL}.bak"), samples.bytes(APPROVAL));
    let [approval] = &Approvals::of(&samples.path("state")).read().unwrap()[..] else { panic!() };
    assert_eq!(Name::from(&approval.change), Name::Seat(request.fingerprint()));
    assert_eq!(approval.lapses.0 / 100, 864);
    let again = Approvals::of(&samples.path("again/state"));
    again.write(approval).unwrap();
    samples.reproduces(APPROVAL, &format!("again/{APPROVAL}"));

    let budgets = Budgets { number: 1, fuel_per_second: 2, bytes_per_second: 3 };
    for (change, name, hex) in [
        (Reconfiguration::Rules(Rules(3)), "rules-3", "010300".to_owned()),
        (
            Reconfiguration::Budgets(budgets),
            "budgets-1",
            format!("0201000000{:0<16}{:0<16}", "02", "03"),
        ),
        (Reconfiguration::End(Digest([7; 32])), "end", format!("03{}", "07".repeat(32))),
    ] {
        let approval = Approval { change, lapses: Epoch(9) };
        again.write(&approval).unwrap();
        let written = samples.bytes(&format!("again/state/approvals/{name}"));
        assert_eq!(hex::encode(written), format!("{hex}0900000000000000"));
        assert!(again.read().unwrap().contains(&approval));
    }
}

#[test]
fn snapshots_and_the_files_of_a_restart_keep_version_1() {
    let samples = Samples::copy(true);
    let (network, _) = network_of(&samples.genesis()).unwrap();
    let state = ShardState::read(&samples.path("snapshot"), &network, &RealChecker).unwrap();
    assert_eq!((state.ledger.account_count(), state.hand_overs.len()), (6, 1));
    let mut reader = Reader::open(&samples.path("snapshot")).unwrap();
    let mut writer = Writer::create(&samples.path("again")).unwrap();
    let mut kinds = std::collections::HashSet::new();
    while let Some(part) = reader.part().unwrap() {
        kinds.insert(std::mem::discriminant::<Part>(&part));
        writer.append(&part).unwrap();
    }
    drop(writer);
    assert_eq!(kinds.len(), 6);
    samples.reproduces("snapshot", "again");

    let remains = restart::Remains::read(&[samples.path("0-0.export")]).unwrap();
    assert_eq!(remains.genesis_hash, hash());
    assert_eq!(remains.base_epoch(shard(), &Default::default()), Some(Epoch(21)));
    let file = samples.bytes("0-0.export");
    let body = &file["smt-export 1\n".len()..file.len() - 32];
    let (_, export) = <(Vec<u8>, smt_restart::Export)>::from_bytes(body, body.len()).unwrap();
    assert!(restart::export_file(&remains.genesis, &export) == file);

    // The genesis has the hashes of both, so they are read whole or not at all.
    let restarted: Genesis = samples.decoded("dev/genesis/genesis.bin");
    let start = samples.path("dev/genesis/start/0.state");
    assert_eq!(restart::read_start(&start, &restarted, shard()).unwrap().account_count(), 10);
    let last = restart::read_last_epoch(&start.with_extension("epoch")).unwrap();
    assert_eq!((last.before.0.epoch, last.header.epoch), (Epoch(21), Epoch(22)));
    let file = samples.bytes("dev/genesis/start/0.epoch");
    assert!(file["smt-last-epoch 1\n".len()..file.len() - 32] == last.to_bytes());

    let (folder, checkpoint) = (samples.folder().unwrap(), samples.bytes("checkpoint"));
    let accounts: Vec<_> = Frame::read_file(&mut &checkpoint[..], b"smt accounts 1\n").unwrap();
    Balances::save_start(&folder, &accounts).unwrap();
    assert_eq!(accounts.len(), 10);
    samples.reproduces("checkpoint", "archive/0/accounts/0000000000.accounts");
}

#[test]
fn archives_and_proofs_keep_version_1() {
    let samples = Samples::copy(true);
    let pinned = format!("--genesis-hash {GENESIS}");
    let index = samples.text("archive/0/index.json");
    let folder = samples.folder().unwrap();
    assert_eq!(serde_json::from_str::<Listing>(&index).unwrap(), *folder.listing());
    assert_eq!(serde_json::to_string(&*folder.listing()).unwrap(), index);
    assert_eq!(folder.read(Span { first: 1, last: 21 }).filter(Result::is_ok).count(), 21);
    shows(samples.run(&format!("archive verify archive {pinned}")), &["verified epochs 1 to 21"]);
    let table = |name| samples.run(&format!("archive export {name} archive --shard 0 {pinned}"));
    shows(table("payments"), &[PAYMENT, &format!("{ALICE},0,{BOB},250,1,")]);
    shows(table("credits"), &[&format!("{BOB},0,{ALICE},7,")]);
    shows(table("operations"), &["shape", "round"]);

    samples.run(&format!("archive statement archive {ALICE} --out again {pinned}")).unwrap();
    samples.reproduces("statement", "again");
    shows(samples.run(&format!("archive verify-statement statement {pinned}")), &["-251"]);
    samples.run(&format!("archive receipt archive {PAYMENT} --out receipt {pinned}")).unwrap();
    samples.reproduces("history-receipt", "receipt");
    shows(samples.run("verify history-receipt"), &[PAYMENT, "250"]);

    samples.write("archive/0/start", "6\n");
    assert_eq!(samples.folder().unwrap().listing().start, 6);

    let verdict: smt_types::verdict::Verdict = samples.decoded("verdict");
    assert_eq!(verdict.finding.call.object, Address([7; 32]));
    let proven = "2f6b3a5c714a8995fb2c15dd3b299a84dabb328b3afc928a5e57f5f503eed81f";
    let verify = format!("light verify account.proof --genesis {proven} --development --json");
    shows(samples.run(&verify), &[r#""balance":"272""#]);
}

#[test]
fn the_files_of_a_wallet_keep_version_1() {
    let samples = Samples::copy(true);
    let (wallet, again) = (samples.path("wallet"), samples.path("again/wallet"));
    let (name, passphrase) =
        ("alice".parse().unwrap(), "grüne Wiese, blauer Himmel".to_owned().into());
    let phrase = Keystore::open(&wallet).unwrap().phrase(&name, &passphrase).unwrap();
    assert_eq!(*phrase.words(), *secret::read_words(Some(&samples.path("alice.phrase"))).unwrap());
    assert_eq!(smt_wallet::address_of(&phrase.key(0)), alice());
    let cost = smt_wallet::keystore::Cost::DEFAULT;
    Keystore::open(&again).unwrap().create_with_phrase(&name, &phrase, &passphrase, cost).unwrap();
    let key = |dir| masked(&samples.text(&format!("{dir}/keys/alice.json")));
    assert_eq!(key("again/wallet"), key("wallet"));

    let (net, names) = ("net".parse().unwrap(), Names::read(&wallet).unwrap());
    let named = names.get(&names.default_name()).unwrap().unwrap();
    let genesis = samples.bytes("net/genesis.bin");
    names::save(&again, Some(&net), named.genesis_hash, &genesis, &named.endpoints).unwrap();
    for name in ["wallet/networks.json", PIN, PINNED_GENESIS] {
        samples.reproduces(name, &format!("again/{name}"));
    }
    let [url, follower] =
        ["http://127.0.0.1:1", "http://127.0.0.1:2"].map(|it| it.parse().unwrap());
    names::add_joined(&again, &net, url, Some(follower)).unwrap();
    let joined = samples.text("again/wallet/networks.json");
    assert!(
        joined.ends_with("\"followers\": {\n    \"net\": \"http://127.0.0.1:2\"\n  }\n}"),
        "{joined}"
    );

    let network = samples.network().unwrap();
    let [(id, terms)] = &ids::open_ids(&network, &alice()).unwrap()[..] else { panic!() };
    assert!(terms.starts_with("call put of smtdev1xgdn"));
    let other = Network::by_hash(&again, hash()).unwrap();
    ids::Request::begin(&other, &alice(), terms.clone(), &Default::default(), || *id).unwrap();
    samples.reproduces(OPEN_ID, &format!("again/{OPEN_ID}"));

    let payer = alice();
    let kept = receipts::of_payer(&network, &payer).unwrap().map(Result::unwrap);
    assert_eq!(Vec::from_iter(kept.map(|paid| (paid.seq, paid.amount))), [(2, 11), (0, 250)]);
    samples.decoded::<smt_types::Receipt>(&samples.receipt());
    smt_wallet::assets::add(&network, &alice()).unwrap();
    assert!(samples.bytes(&format!("wallet/assets/{GENESIS}-{ALICE}")).is_empty());
    assert_eq!(smt_wallet::assets::list(&network).unwrap(), [alice()].into());

    let log =
        <Vec<smt_pool::Entry> as smt_pool::Data>::from_bytes(&samples.bytes("pool-log")).unwrap();
    assert!(log.len() == 2 && smt_pool::Data::to_bytes(&log) == samples.bytes("pool-log"));

    let record = r#"{"genesis_hash":"07","object":"smtdev1object"}"#;
    samples.write("program/target/smt-object.json", record);
    let remembered = Remembered::read(&samples.path("program"), false).unwrap().unwrap();
    assert_eq!(remembered.object, "smtdev1object");
    remembered.write(&again).unwrap();
    assert_eq!(samples.text("again/wallet/target/smt-object.json"), record);
}

#[test]
fn bare_values_keep_version_1() {
    let samples = Samples::copy(true);
    let faucet = smt_wallet::address_of(&secret::read_seed(&samples.path("faucet.key")).unwrap());
    assert!(samples.text("aurora.toml").contains(&faucet.to_bech32(smt_types::address::Hrp::Test)));
    samples.run("faucet --new again.key").unwrap();
    assert_eq!(masked(&samples.text("again.key")), masked(&samples.text("faucet.key")));

    let view = samples.text("bob.view");
    let (prefix, key) = smt_pool::ViewingKey::parse(&view).unwrap();
    assert_eq!(key.to_bech32(prefix), view);

    let bytes = hex::decode(samples.text("signed").trim_end()).unwrap();
    let signed = SignedPayment::from_bytes(&bytes, bytes.len()).unwrap();
    assert!(signed.is_signed() && signed.to_bytes() == bytes);
    assert_eq!((signed.payment.payee, signed.payment.amount.0), (alice(), 5));
    samples
        .run(&format!(
            "wallet sign --key-file faucet.key --to {ALICE} --amount 5 --seq 1 --out again"
        ))
        .unwrap();
    assert_eq!(masked(&samples.text("again")), masked(&samples.text("signed")));
}

#[test]
fn later_versions_of_operators_files_are_refused_as_such() {
    let samples = Samples::copy(false);
    let (path, state) = (|name| samples.path(name), samples.path("state"));
    samples
        .refuses_after(2, "ada.operator", || Description::read(&path("aurora.toml")).map_err(text));
    samples.refuses_later("aurora.toml", || Description::read(&path("aurora.toml")).map_err(text));
    samples.refuses_later("net/network.toml", || {
        AddressBook::read(&path("net/network.toml")).map_err(text)
    });
    samples.refuses_later("net/genesis.bin", || samples.run("genesis show net"));
    samples.refuses_later("next.key", || KeyFile::read(&path("next.key")).map_err(text));
    samples.refuses_later("next.request", || Request::read(&path("next.request")).map_err(text));
    samples.refuses_later("settings/0-0.toml", || samples.settings());
    samples.refuses_later("state/identity.key", || Identity::read(&state).map_err(text));
    samples.refuses_later("state/admin.toml", || Admin::read(&state).map_err(text));
    samples
        .refuses_later("state/admin.toml", || Admin::create(&state, String::new()).map_err(text));
    samples.refuses_later("state/addresses", || samples.records().load(&state).map_err(text));
    samples.refuses_later("state/addresses", || samples.records().save(&state).map_err(text));

    let approvals = Approvals::of(&state);
    let approval = approvals.read().unwrap().remove(0);
    samples.refuses_later(APPROVAL, || approvals.read().map_err(text));
    samples.refuses_later(APPROVAL, || approvals.write(&approval).map_err(text));
    samples.refuses_later(APPROVAL, || approvals.remove((&approval.change).into()).map_err(text));

    let fresh = || StateDir::prepare(Some(&path("dev")), &Shape::new(1, 3, 1, 500), true, true);
    samples.refuses_later("dev/dev-network.json", || fresh().map_err(text));

    samples.refuses_later("snapshot", || Reader::open(&path("snapshot")).map_err(text));
    samples.refuses_later("0-0.export", || {
        restart::Remains::read(&[path("0-0.export")]).map_err(text)
    });
    let (start, last) = ("dev/genesis/start/0.state", "dev/genesis/start/0.epoch");
    samples.refuses_later(start, || {
        restart::read_start(&path(start), &samples.genesis(), shard()).map_err(text)
    });
    samples.refuses_later(last, || restart::read_last_epoch(&path(last)).map_err(text));
}

#[test]
fn later_versions_in_an_archive_are_refused_and_not_set_aside() {
    let samples = Samples::copy(false);
    let run = |line| samples.run(&format!("archive {line} --genesis-hash {GENESIS}"));
    let verify = || run("verify archive --set-aside");
    for name in [SEGMENT, "archive/0/index.json", "archive/0/start", "archive/genesis.bin"] {
        samples.refuses_later(name, verify);
    }
    samples.refuses_later("archive/genesis.bin", || samples.folder());
    samples.refuses_later("archive/0/index.json", || samples.folder()?.publish().map_err(text));
    samples.refuses_later("statement", || run("verify-statement statement"));
    samples
        .refuses_later("table.progress", || run("export payments archive --shard 0 --out table"));

    let archive = samples.path("archive").canonicalize().unwrap();
    let name = blake3::hash(format!("{GENESIS} {archive:?}").as_bytes());
    samples.refuses_later(&format!(".cache/smt-node/archive-verify-{name}.json"), verify);

    let checkpoint = "archive/0/accounts/0000000005.accounts";
    samples.write(checkpoint, samples.bytes("checkpoint"));
    samples.refuses_later(checkpoint, verify);

    for name in [SEGMENT, checkpoint] {
        samples.refuses_later(name, || samples.folder()?.keep_from(11).map_err(text));
    }
}

#[test]
fn later_versions_of_users_files_are_refused_as_such() {
    let samples = Samples::copy(false);
    let network = samples.network().unwrap();
    for (name, line) in [
        ("wallet/keys/alice.json", "wallet list"),
        ("wallet/networks.json", "network remove net"),
        ("faucet.key", "wallet recover --name other --key-file faucet.key"),
        ("alice.phrase", "wallet recover --name other --phrase-file alice.phrase"),
        ("signed", "wallet submit signed"),
        (PIN, "verify history-receipt"),
    ] {
        samples.refuses_later(name, || samples.run(line));
    }
    samples.refuses_later("history-receipt", || samples.run("verify history-receipt"));
    let view = samples.path("bob.view");
    samples.refuses_later("bob.view", || secret::read_words(Some(&view)).map_err(text));
    let pin = || Network::pin(&samples.path("wallet"), hash(), &samples.bytes("net/genesis.bin"));
    for name in [PIN, PINNED_GENESIS] {
        samples.refuses_later(name, || samples.network());
        samples.refuses_later(name, || pin().map_err(text));
    }
    samples.refuses_later(OPEN_ID, || ids::open_ids(&network, &alice()).map_err(message));
    let payment = smt_types::PaymentId(Digest::from_hex(PAYMENT).unwrap());
    samples.refuses_later(&samples.receipt(), || {
        receipts::by_hash(&network, payment).map_err(message)
    });
    for fresh in [false, true] {
        let read = || Remembered::read(samples.dir.path(), fresh).map_err(text);
        samples.refuses_later("target/smt-object.json", read);
    }
    let error =
        samples.refusal("account.proof", &[2], &|| samples.run("light verify account.proof"));
    assert!(error.contains("version 2, install a newer release"), "{error}");
}

#[test]
fn a_node_names_and_keeps_a_proof_of_a_later_version() {
    let samples = Samples::copy(false);
    let shape = Shape::new(1, 3, 1, 1_000);
    drop(StateDir::prepare(Some(&samples.path("running")), &shape, true, false).unwrap());
    let name = "running/shard-root-replica-0/proven.json";
    samples.write(name, "smt-proven 2\n");
    let mut command = samples.command("dev --state running --shards 1 --prove=false --rpc-port 0");
    let mut node = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut log = BufReader::new(node.stderr.take().unwrap()).lines().map(Result::unwrap);
    let line = log.find(|line| line.contains("stored proof"));
    node.kill().unwrap();
    node.wait().unwrap();
    shows(line.ok_or("the node has ended"), &["proven.json has format version 2", "newer release"]);
    assert_eq!(samples.text(name), "smt-proven 2\n");
}

#[test]
fn a_damaged_file_is_not_absent_unless_it_is_a_cache() {
    let samples = Samples::copy(false);
    let (network, state) = (samples.network().unwrap(), samples.path("state"));
    let payment = smt_types::PaymentId(Digest::from_hex(PAYMENT).unwrap());
    let mut flipped = samples.bytes(&samples.receipt());
    flipped[200] ^= 1;
    for content in [&b"{"[..], &flipped] {
        samples.refusal(&samples.receipt(), content, &|| {
            receipts::by_hash(&network, payment).map_err(message)
        });
    }
    samples.refusal(APPROVAL, b"{", &|| Approvals::of(&state).read().map_err(text));
    samples.refusal(PIN, b"{", &|| samples.network());
    samples.refusal("target/smt-object.json", b"{", &|| {
        Remembered::read(samples.dir.path(), false).map_err(text)
    });

    // An open id that cannot be read may be the one of a command that has failed early.
    let guarded = || {
        let early = Failure::text(smt_base::output::Exit::Failed, "early", "");
        ids::Once::default().guard(&samples.path("wallet"), "pay ", early).exit
    };
    assert_eq!(guarded(), smt_base::output::Exit::Failed);
    samples.write(OPEN_ID, "{");
    assert_eq!(guarded(), smt_base::output::Exit::Unfinished);
    // Not even root can list a link to itself.
    fs::remove_dir_all(samples.path("wallet/open")).unwrap();
    std::os::unix::fs::symlink("open", samples.path("wallet/open")).unwrap();
    assert_eq!(ids::open_ids(&network, &alice()).unwrap_err().kind, "file");

    samples.write("state/addresses", "{");
    assert_eq!(samples.records().load(&state).unwrap(), 1);
    samples.records().save(&state).unwrap();
    assert_eq!(samples.records().load(&state).unwrap(), 0);
    samples.write("table.progress", "{");
    samples
        .run(&format!(
            "archive export payments archive --shard 0 --out table --genesis-hash {GENESIS}"
        ))
        .unwrap();
    assert!(samples.text("table").contains(PAYMENT));
}

#[test]
fn files_that_people_write_may_state_version_1() {
    let samples = Samples::copy(false);
    for name in ["aurora.toml", "settings/0-0.toml"] {
        samples.write(name, format!("version = 1\n{}", samples.text(name)));
    }
    samples.settings().unwrap();
    samples.run("genesis build aurora.toml --out again").unwrap();
    samples.reproduces("aurora/genesis.bin", "again/genesis.bin");
}

#[test]
fn the_reference_lists_each_format_with_its_version() {
    let page =
        fs::read_to_string(format!("{REPOSITORY}/docs/reference/stored-formats.md")).unwrap();
    let folders = ["api", "base", "daemon", "genesis", "src", "wallet", "workbench/src"];
    let files =
        folders.iter().flat_map(|it| files_in(&Path::new(REPOSITORY).join("node").join(it)));
    let mut count = 0;
    for file in files.filter(|file| file.extension().is_some_and(|it| it == "rs")) {
        for declared in fs::read_to_string(&file).unwrap().split("Format::new(\"").skip(1) {
            let (name, version) = declared.split_once(')').unwrap().0.split_once("\", ").unwrap();
            let row = format!("\n| {name} | {version} |");
            assert!(page.contains(&row), "stored-formats.md lacks the row{row}");
            count += 1;
        }
    }
    assert!(count > 20, "{count}");
    // These state their version in their first bytes, and today's writers reproduce the samples.
    let samples = Samples::copy(false);
    let start = ["dev/genesis/start/0.state", "dev/genesis/start/0.epoch"];
    for name in [SEGMENT, "checkpoint", "statement", "snapshot", "0-0.export"].iter().chain(&start)
    {
        let line = samples.bytes(name).lines().next().unwrap().unwrap();
        assert!(page.contains(&format!("`{line}`")), "stored-formats.md lacks {line}");
    }
}
