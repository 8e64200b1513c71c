//! From files to a network, as `smt-node genesis build` does it.
#![allow(clippy::arithmetic_side_effects, clippy::indexing_slicing, reason = "tests")]

use super::*;
use crate::keys::{ReplicaSecrets, ReplicaSeeds};
use crate::{KeyFile, load_account};
use smt_base::output::chain;
use smt_types::message::NodeId;
use smt_types::{ReplicaIndex, Rules};
use std::fs;

fn seeds(seed: u64) -> ReplicaSeeds {
    ReplicaSeeds::development(seed, NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(0) })
}

fn operator(name: &str, seeds: &[ReplicaSeeds]) -> String {
    let replica = |(index, seeds)| {
        (
            format!("{name}.example:{}", 9400 + 2 * index).parse().unwrap(),
            ReplicaSecrets::new(seeds),
        )
    };
    let replicas: Vec<_> = seeds.iter().enumerate().map(replica).collect();
    Operator::sign(name.parse().unwrap(), &replicas).unwrap().to_toml()
}

fn address(kind: NetworkKind, shard: usize) -> String {
    load_account(1, ShardAddress::all(1).nth(shard).unwrap(), 0)
        .public()
        .address()
        .to_bech32(kind.hrp())
}

/// Three operators with three replicas each.
struct Folder {
    dir: tempfile::TempDir,
    description: String,
}

impl Folder {
    fn new() -> Folder {
        let description = format!(
            "name = \"aurora\"\nkind = \"test\"\nshards = 3\nreplicas = 3\noperators = [\"ada\", \
             \"bob\", \"eve\"]\nfaucet = {{ account = \"{}\", balance = 1_000_000_000_000 }}\n",
            address(NetworkKind::Test, 0)
        );
        let folder = Folder { dir: tempfile::tempdir().unwrap(), description };
        for (name, first) in [("ada", 10), ("bob", 20), ("eve", 30)] {
            folder.write(name, &operator(name, &[0, 1, 2].map(|index| seeds(first + index))));
        }
        folder
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.dir.path().join(name), text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.dir.path().join(name)).unwrap()
    }

    fn build(&self, description: &str) -> Result<Founded, String> {
        self.write("net.toml", description);
        let description =
            Description::read(&self.dir.path().join("net.toml")).map_err(|error| chain(&error))?;
        found(&description).map_err(|error| chain(&error))
    }

    #[track_caller]
    fn refuses(&self, description: &str, words: &[&str]) -> String {
        let error = self.build(description).map(drop).expect_err(description);
        assert!(words.iter().all(|word| error.contains(word)), "{words:?} are not in: {error}");
        error
    }
}

#[test]
fn the_network_follows_from_the_content_of_the_files_alone() {
    let (folder, other) = (Folder::new(), Folder::new());
    let founded = folder.build(&folder.description).unwrap();
    let Founded { genesis, book, .. } = &founded;
    assert_eq!(
        (genesis.kind(), genesis.rules, genesis.faucets.len()),
        (NetworkKind::Test, Rules::ALL_CHANNELS, 1)
    );
    assert!(genesis.limits.prices.is_some());
    book.check(genesis).unwrap();
    let assignments: Vec<&str> = book
        .assignments
        .values()
        .map(|assignment| assignment.keys.trim_end_matches(".key"))
        .collect();
    assert_eq!(
        assignments,
        ["ada-1", "bob-1", "eve-1", "ada-2", "bob-2", "eve-2", "ada-3", "bob-3", "eve-3"]
    );
    assert_eq!(genesis.committees[1][2], ReplicaSecrets::new(&seeds(31)).public());
    folder.write("book", &book.to_toml());
    assert_eq!(AddressBook::read(&folder.dir.path().join("book")).unwrap(), *book);

    // Another order, another file name, and what mail does to a text.
    other.write(
        "mailed",
        &format!("\u{feff}# from Ada\n{}", other.read("ada")).replace('\n', "\r\n"),
    );
    let reordered =
        other.description.replace("\"ada\", \"bob\", \"eve\"", "\"eve\", \"mailed\", \"bob\"");
    assert_eq!(other.build(&format!("\u{feff}{reordered}")).unwrap(), founded);

    let renamed = folder.build(&folder.description.replace("aurora", "borealis")).unwrap();
    assert!(
        renamed.genesis.network != genesis.network
            && renamed.book.genesis_hash != book.genesis_hash
    );
}

#[test]
fn a_description_cannot_write_on_the_terminal() {
    let folder = Folder::new();
    let error =
        folder.refuses(&folder.description.replace("eve", "\\u001b[2Jeve"), &["control character"]);
    assert!(!error.contains('\u{1b}'));
}

#[test]
fn a_pool_key_has_to_be_whole_and_strong_enough_for_an_open_network() {
    let folder = Folder::new();
    let (prover, solo) = smt_pool::Prover::solo(folder.dir.path()).unwrap();
    let with = |file: &std::path::Path| {
        format!("{}pool_key = {:?}\n", folder.description, file.file_name().unwrap())
    };
    let (Founded { genesis, book, .. }, without) =
        (folder.build(&with(&solo)).unwrap(), folder.build(&folder.description).unwrap());
    let (named, mut file) = (genesis.pool.unwrap(), smt_pool::KeyFile::read(&solo).unwrap());
    assert_eq!((named.program, named.proving_key.0), (smt_pool::program_hash(), file.hash()));
    assert_eq!(named.verifying_key, prover.verifying_key().as_bytes());
    assert!(without.genesis.pool.is_none() && without.book.genesis_hash != book.genesis_hash);

    folder.refuses(
        &format!("closed = true\n{}", with(&solo)),
        &["a closed network cannot have a pool_key"],
    );
    let fee_accounts = [0, 1, 2].map(|shard| address(NetworkKind::Value, shard));
    let money = format!(
        "fee_accounts = {fee_accounts:?}\naccounts = {{ {} = 1000 }}\n# faucet",
        fee_accounts[0]
    );
    let of_value = with(&solo).replace("\"test\"", "\"value\"").replace("faucet", &money);
    folder.refuses(&of_value, &["pool_key", "made by one person"]);

    let development = smt_zk::artefacts::insecure_key(&smt_pool::constraints()).unwrap();
    let kept = smt_zk::artefacts::keep(
        folder.dir.path(),
        "development",
        &development,
        &smt_types::crypto::Field::ZERO,
    )
    .unwrap();
    folder.refuses(&with(&kept.with_extension("key")), &["pool_key", "the development key"]);

    file.0[100_000] ^= 1;
    fs::write(&solo, file.0).unwrap();
    for bad in [solo.clone(), solo.with_extension("vk"), solo.with_extension("missing")] {
        folder.refuses(&with(&bad), &["pool_key", "missing, damaged, or no proving key"]);
    }
}

#[test]
fn a_changed_operator_file_is_refused() {
    let folder = Folder::new();
    let (good, other) = (folder.read("bob"), operator("bob", &[seeds(1)]));
    let line =
        |text: &str, key: &str| text.lines().find(|line| line.starts_with(key)).unwrap().to_owned();
    let parts: Vec<&str> = good.split("[[replica]]").collect();
    let (_, foreign) = other.split_once("[[replica]]").unwrap();
    let exchanged = ["peer_id", "keys", "signature"]
        .map(|key| good.replace(&line(&good, key), &line(&other, key)));
    let edited = [
        good.replace("name = \"bob\"", "name = \"rob\""),
        good.replace("bob.example:9402", "evil.example:9402"),
        good.replace(":9404", ":9406"),
        good.replacen("keys = \"", "keys = \"00", 1),
        parts[..3].join("[[replica]]"),
        [parts[0], parts[2], parts[1], parts[3]].join("[[replica]]"),
        format!("{good}[[replica]]{foreign}"),
        format!("{}replica = []", parts[0]),
        good[..good.len() - 9].to_owned(),
    ];
    for text in exchanged.iter().chain(&edited) {
        folder.write("bob", text);
        folder.refuses(&folder.description, &["/bob ", "has been changed"]);
    }
}

#[test]
fn a_key_file_in_the_place_of_a_public_one_is_not_shown() {
    let folder = Folder::new();
    let keys =
        KeyFile { node: None, development: false, joins: None, seeds: seeds(1), faucet: None };
    keys.create(&folder.dir.path().join("key")).unwrap();
    let secret = hex::encode(*keys.seeds.identity);
    let errors = [
        folder.refuses(&folder.description.replace("\"bob\"", "\"key\""), &["secret key file"]),
        folder.refuses(&folder.read("key"), &["unknown field"]),
        folder.refuses(
            &folder.description.replace(&address(NetworkKind::Test, 0), &secret),
            &["expected an address"],
        ),
    ];
    assert!(errors.iter().all(|error| !error.contains(&secret[..16])), "{errors:?}");
}

#[test]
fn what_is_used_twice_is_refused_with_both_users() {
    let folder = Folder::new();
    let twice = folder.description.replace("\"eve\"", "\"eve\", \"bob\"");
    folder.refuses(&twice, &["the key", "is used twice", "listed once"]);
    let with = |text: String, words: &[&str]| {
        folder.write("more", &text);
        folder.refuses(&folder.description.replace("\"eve\"", "\"eve\", \"more\""), words);
    };
    // In another shard than Bob's second replica, and without a seat at all.
    with(
        operator("zoe", &[seeds(21)]),
        &["the key", "is used twice", "replica 2 of", "/bob", "replica 1 of", "/more"],
    );
    with(operator("zoe", &[1, 2, 3, 1].map(seeds)), &["the key", "replica 1 of", "replica 4 of"]);
    with(
        operator("zoe", &[ReplicaSeeds { ed25519: seeds(1).ed25519, ..seeds(21) }]),
        &["the BabyJubJub key"],
    );
    with(
        operator("zoe", &[ReplicaSeeds { identity: seeds(21).identity, ..seeds(1) }]),
        &["the peer id"],
    );
    let at = |name: &str, host: &str| {
        let replica = (host.parse().unwrap(), ReplicaSecrets::new(&seeds(1)));
        Operator::sign(name.parse().unwrap(), &[replica]).unwrap().to_toml()
    };
    with(at("zoe", "Bob.example:9405"), &["port 9405 of bob.example is used twice", "two ports"]);
    with(at("bob", "zoe.example:1"), &["the name bob is used twice", "/bob", "/more"]);
}

#[test]
fn committees_have_four_seats_unless_the_description_names_a_number() {
    let folder = Folder::new();
    let sizes = |description: &str| -> Vec<usize> {
        folder
            .build(description)
            .unwrap()
            .genesis
            .committees
            .iter()
            .map(|committee| committee.len())
            .collect()
    };
    assert_eq!(sizes(&folder.description), [3; 3]);
    let unnamed = folder.description.replace("replicas = 3\n", "");
    folder.refuses(&unnamed, &["cannot fill committees of 4", "--seats 6"]);
    folder.write("joe", &operator("joe", &[40, 41, 42].map(seeds)));
    assert_eq!(sizes(&unnamed.replace("\"eve\"", "\"eve\", \"joe\"")), [4; 3]);
}

#[test]
fn an_operator_without_a_seat_is_refused_unless_committees_are_mixed() {
    let folder = Folder::new();
    let four = folder.description.replace("\"eve\"", "\"eve\", \"joe\"");
    // Joe offers too little for a seat, or comes when all seats are taken.
    for (count, why) in
        [(2, "joe cannot run a replica in each of the 3"), (3, "4 operators cannot")]
    {
        folder.write("joe", &operator("joe", &[40, 41, 42].map(seeds)[..count]));
        folder.refuses(&four, &[why]);
        let book = folder.build(&format!("{four}mixed_committees = true")).unwrap().book;
        assert!(seating::is_mixed(book.assignments.iter().map(|(node, it)| (*node, &it.operator))));
    }
}

#[test]
fn an_operator_file_has_room_for_more_than_729_shards() {
    let folder = Folder::new();
    let text = operator("ada", &Vec::from_iter((0..2_187).map(seeds)));
    assert!(text.len() < 2_187 << 10, "the limit on bytes allows 1 KiB for each replica");
    folder.write("ada", &text);
    assert_eq!(Operator::read(&folder.dir.path().join("ada")).unwrap().offers().len(), 2_187);
}

#[test]
fn faults_of_a_description_name_the_key_and_the_rule() {
    let folder = Folder::new();
    let [first, second, third] = [0, 1, 2].map(|shard| address(NetworkKind::Test, shard));
    for (from, to, word) in [
        ("aurora", "Aurora", "line 1: a name has"),
        ("\"test\"", "\"development\"", "--seed"),
        ("\"test\"", "\"value\"", "only a test network can have a faucet"),
        ("shards = 3", "shards = 2", "shards is 2: must be a power of three from 1 to 19683"),
        ("shards", "shard", "line 3: unknown field `shard`"),
        ("replicas = 3", "replicas = 9", "cannot fill committees of 9"),
        ("\"bob\"", "\"rob\"", "cannot read the operator file"),
        ("faucet", "# faucet", "no account has money"),
        ("1_000_000_000_000", "0", "1 or more"),
        (&first, &address(NetworkKind::Value, 0), "begin with \"smttest1\", not \"smt1\""),
    ] {
        folder.refuses(&folder.description.replacen(from, to, 1), &[word]);
    }
    let most = i64::MAX;
    for (more, word) in [
        (format!("[accounts]\n{first} = 1"), "given twice"),
        (format!("[accounts]\n{second} = {most}\n{third} = {most}"), "sum of all balances"),
        (format!("fee_accounts = [\"{first}\", \"{third}\"]"), "no key of shard 1"),
        (format!("fee_accounts = [\"{first}\", \"{first}\"]"), "second account of shard 0"),
        ("[limits]\nfree = true".to_owned(), "must have prices"),
        ("[limits]\nfee = 0".to_owned(), "fee"),
        ("currency = \"GOLD:19\"".to_owned(), "0 to 18 decimals"),
        ("verifying_key = \"none\"".to_owned(), "cannot read the verifying key"),
        ("join_verifying_key = \"none\"".to_owned(), "needs verifying_key"),
    ] {
        folder.refuses(&format!("{}{more}", folder.description), &[word]);
    }
}

#[test]
fn the_description_names_the_currency() {
    let folder = Folder::new();
    let genesis =
        folder.build(&format!("{}currency = \"GOLD:6\"", folder.description)).unwrap().genesis;
    assert_eq!(genesis.currency.map(|currency| currency.to_string()).as_deref(), Some("GOLD:6"));
}

#[test]
fn a_network_of_value_burns_no_fees() {
    let folder = Folder::new();
    let [first, second, third] = [0, 1, 2].map(|shard| address(NetworkKind::Value, shard));
    let (head, _) = folder.description.split_once("faucet").unwrap();
    let with = |more: &str| {
        format!("{}{more}\n[accounts]\n{first} = 1000\n", head.replace("\"test\"", "\"value\""))
    };
    folder.refuses(&with(""), &["needs fee_accounts"]);
    let genesis = folder
        .build(&with(&format!("fee_accounts = {:?}", [&third, &first, &second])))
        .unwrap()
        .genesis;
    assert_eq!((genesis.kind(), genesis.rules), (NetworkKind::Value, Rules::ALL_CHANNELS));
    let collectors: Vec<String> =
        genesis.fee_accounts.iter().map(|address| address.to_bech32(genesis.hrp())).collect();
    assert_eq!(collectors, [first.clone(), second, third]);
    assert_eq!(folder.build(&with("[limits]\nfree = true")).unwrap().genesis.limits.prices, None);
}
