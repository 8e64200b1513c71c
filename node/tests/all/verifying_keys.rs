//! Networks of value with a key for proofs: it is in their genesis, clients can get it, and keys
//! that permit forgery are refused. The tests make proofs with the key's secrets, which no real
//! ceremony reveals.

use crate::support::join::{Home, Network};
use crate::support::net::{run, turn};
use crate::trapdoor::Trapdoor;
use ark_serialize::CanonicalSerialize as _;
use smt_genesis::{LightKey, NetworkKey, NetworkKeyError, Trust};
use smt_ledger::GenesisState;
use smt_types::genesis::{VERIFYING_KEY_BYTES, VerifyingKeys};
use smt_types::{Canonical as _, Genesis, NetworkKind, Purpose, ShardAddress};
use smt_verify::{Opening, PROOF_BYTES, ProofFile, Refused, State};
use smt_wallet::network::genesis_hash;
use std::fs;
use std::time::{Duration, Instant};

/// The built-in key, as in the folder of such keys: with its hash behind it.
const DEVELOPMENT: &[u8] = include_bytes!("../../../zk/verify/keys/step-3-3-2.vk");

fn key_of(trapdoor: Trapdoor) -> Box<VerifyingKeys> {
    keys_of(&trapdoor.bytes(), &[])
}

fn keys_of(step: &[u8], join: &[u8]) -> Box<VerifyingKeys> {
    Box::new(VerifyingKeys::split(&[step, join].concat()).unwrap())
}

/// A network of value with this key: that of a development network, for the rest.
fn genesis(key: Box<VerifyingKeys>, shards: u16) -> Genesis {
    Genesis {
        purpose: Purpose::Proven(key),
        ..smt_genesis::Shape::new(shards, 3, 7, 1000).genesis()
    }
}

/// Its genesis, "proven" with the key's secrets.
fn proven(genesis: &Genesis, trapdoor: Trapdoor) -> ProofFile {
    let committees = genesis.check().unwrap();
    let state = GenesisState::build(genesis, &committees).unwrap();
    let keys = *LightKey::of(genesis).unwrap().unwrap().hash.as_bytes();
    let (global_root, padding) =
        (*state.global_root.as_bytes(), smt_verify::padding(genesis.level, 3));
    let opening =
        Opening { network: genesis.network.0, file: genesis.file_digest().0, global_root, padding };
    let genesis = genesis_hash(genesis).unwrap().0;
    let state =
        State { keys, genesis, global_root, supply: state.supply.0, epochs: 0, oldest_us: 0 };
    proven_by(ProofFile { state, proof: [0; PROOF_BYTES], opening }, trapdoor)
}

fn proven_by(mut file: ProofFile, trapdoor: Trapdoor) -> ProofFile {
    trapdoor
        .prove(file.claim().unwrap(), 1)
        .serialize_compressed(file.proof.as_mut_slice())
        .unwrap();
    file
}

#[test]
fn a_light_client_takes_the_key_that_the_genesis_hash_names() {
    let trapdoor = Trapdoor::new(1);
    let genesis = genesis(key_of(trapdoor), 3);
    let hash = genesis_hash(&genesis).unwrap();
    let proven = proven(&genesis, trapdoor);
    let bundle = proven.to_bytes();
    let circuit = NetworkKey::of(&genesis).unwrap().unwrap().circuit(ShardAddress::ROOT);
    assert_eq!((circuit.name, circuit.own_hash()), ("step-3-3-2", Some(&circuit.vk_hash)));
    let key = LightKey::of(&genesis).unwrap().unwrap();
    assert_eq!(key.verify(&bundle, &hash).unwrap().state.epochs, 0);

    // Somebody with a key of his own, and a proof under it that says it is of this network.
    let forger = Trapdoor::new(2);
    let forged_key = LightKey::of(&self::genesis(key_of(forger), 3)).unwrap().unwrap();
    let mut forged = proven;
    forged.state.keys = *forged_key.hash.as_bytes();
    let forged = proven_by(forged, forger).to_bytes();
    assert_eq!(forged_key.verify(&forged, &hash), Err(Refused::Opening));
    assert_eq!(key.verify(&forged, &hash), Err(Refused::OtherKey));

    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, bytes: &[u8]| {
        let file = folder.path().join(name);
        fs::write(&file, bytes).unwrap();
        file.to_str().unwrap().to_owned()
    };
    let [bundle, forged] = [file("bundle", &bundle), file("forged", &forged)];
    let [key, forged_key] =
        [file("light.key", &key.bytes.concat()), file("forged.key", &forged_key.bytes.concat())];
    let hash = hash.to_hex();
    let verify = |file: &str, more: &[&str]| {
        run(&[&["light", "verify", file, "--genesis", &hash], more].concat())
    };
    assert!(verify(&bundle, &["--key", &key]).status.success());
    // A named network supplies the hash and the key.
    let (wallet, genesis) = (folder.path().join("wallet"), file("genesis", &genesis.to_bytes()));
    let named = |words: &[&str]| {
        run(&[words, &["--wallet-dir", wallet.to_str().unwrap()]].concat()).status.code()
    };
    assert_eq!(named(&["light", "verify", &bundle]), Some(2));
    assert_eq!(
        named(&["network", "add", "real", "--genesis", &genesis, "--genesis-hash", &hash]),
        Some(0)
    );
    assert_eq!(
        [&bundle, &forged].map(|file| named(&["light", "verify", file])),
        [Some(0), Some(1)]
    );
    for (file, more, why) in [
        (&bundle, ["--development", "--json"], "another verifying key"),
        (&bundle, ["--key", &forged_key], "another verifying key"),
        (&forged, ["--key", &forged_key], "does not commit to the key"),
        (&forged, ["--key", &bundle], "no light.key"),
    ] {
        let refused = verify(file, &more);
        let text = String::from_utf8_lossy(&[refused.stdout, refused.stderr].concat()).into_owned();
        assert!(refused.status.code() == Some(1) && text.contains(why), "{text}");
    }
}

/// Built-in keys have no secrets: a file that they verify says nothing, unless its reader knows
/// that the network is one for development.
#[test]
fn built_in_keys_are_taken_by_the_users_word_alone_and_said_to_be_worth_nothing() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/vectors/genesis.bundle");
    let genesis = hex::encode(&fs::read(file).unwrap()[33..65]);
    let verify =
        |more: &[&str]| run(&[&["light", "verify", file, "--genesis", &genesis], more].concat());
    assert_eq!(verify(&[]).status.code(), Some(2));
    let taken = verify(&["--development"]);
    let text = String::from_utf8_lossy(&taken.stdout).into_owned();
    assert!(taken.status.success() && text.contains("anybody can forge such a proof"), "{text}");
    assert!(text.contains("this state is old"), "{text}");
}

#[test]
fn a_network_of_value_refuses_keys_that_everybody_can_forge_under() {
    let development = keys_of(&DEVELOPMENT[..VERIFYING_KEY_BYTES], &[]);
    assert_eq!(NetworkKey::of(&genesis(development.clone(), 3)), Err(NetworkKeyError::Development));
    assert!(genesis_hash(&genesis(development, 3)).is_err());
    let mut same = Trapdoor::new(1);
    same.delta = ark_bn254::Fr::from(1u64);
    let refused = NetworkKey::of(&genesis(key_of(same), 3));
    assert_eq!(refused, Err(NetworkKeyError::Key(smt_verify::KeyError::Delta)));
    for (level, replicas, shards) in [(0, 27, 1), (9, 9, 19_683)] {
        let shape = NetworkKey::own(level, replicas, &key_of(Trapdoor::new(1)));
        assert_eq!(shape, Err(NetworkKeyError::Shape { shards, replicas }));
    }
    // Without a key of its own it has none, not the built-in one.
    let without = Genesis { purpose: Purpose::Value, ..genesis(key_of(Trapdoor::new(1)), 3) };
    assert_eq!(NetworkKey::of(&without), Ok(None));
}

#[test]
fn a_network_has_a_key_for_join_exactly_if_it_needs_one() {
    let [step, join] = [1, 2].map(|seed| Trapdoor::new(seed).bytes());
    let own = |level, replicas, step: &[u8], join: &[u8]| {
        NetworkKey::own(level, replicas, &keys_of(step, join))
    };
    for (replicas, span, shards, name) in
        [(3, 3, 27, "step-3-3-2"), (4, 2, 9, "step-2-4-3"), (9, 2, 9, "step-2-9-7")]
    {
        assert_eq!(own(span, replicas, &step, &join), Err(NetworkKeyError::NeedlessJoin(shards)));
        assert_eq!(own(span + 1, replicas, &step, &[]), Err(NetworkKeyError::NoJoin(shards)));
        for (level, names) in
            [(0, &[name][..]), (span, &[name]), (span + 1, &[name, "join"]), (8, &[name, "join"])]
        {
            let key = NetworkKey::development(level, replicas).unwrap();
            assert_eq!(key.circuits().map(|circuit| circuit.name).collect::<Vec<_>>(), names);
            let top = smt_verify::top_circuit(key.keys.hash().as_bytes()).unwrap().name;
            assert_eq!([top, key.circuit(ShardAddress::ROOT).name], [*names.last().unwrap(); 2]);
        }
    }
    assert_eq!(own(4, 3, &step, &step), Err(NetworkKeyError::SameKey));
    // The weaker key decides whom a reader trusts.
    let (alone, public) = (of_coordinator().bytes(), smt_verify::JOIN.key.to_vec());
    for (weak, trust) in
        [(alone, Ok(Trust::Coordinator)), (public, Err(NetworkKeyError::Development))]
    {
        assert_eq!(own(4, 3, &step, &weak).map(|key| key.trust()), trust);
        assert_eq!(own(4, 3, &weak, &join).map(|key| key.trust()), trust);
    }
}

#[test]
fn a_proof_of_81_shards_is_verified_and_exported_under_the_key_of_join() {
    let [step, join, other] = [1, 2, 3].map(Trapdoor::new);
    let genesis = genesis(keys_of(&step.bytes(), &join.bytes()), 81);
    let file = proven(&genesis, join);
    let (hash, folder) = (hex::encode(file.state.genesis), tempfile::tempdir().unwrap());
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let accepts = |command: [&str; 3], file: ProofFile, keys: &[Trapdoor]| {
        fs::write(path("proof"), file.to_bytes()).unwrap();
        fs::write(path("key"), keys.iter().flat_map(Trapdoor::bytes).collect::<Vec<u8>>()).unwrap();
        run(&[&["light"][..], &command, &[&path("proof"), "--key", &path("key")]].concat())
            .status
            .success()
    };
    let out = path("out");
    let (verify, export) = (["verify", "--genesis", &hash], ["export", "--out", &out]);
    assert!(accepts(verify, file, &[step, join]) && accepts(export, file, &[step, join]));
    assert!(
        fs::read_to_string(path("out/verification_key.json"))
            .unwrap()
            .contains(&join.key().alpha_g1.x.to_string())
    );
    assert!(!accepts(verify, proven_by(file, step), &[step, join]));
    for keys in [&[step][..], &[join], &[join, step], &[other, join], &[step, other]] {
        let forged = proven_by(file, *keys.last().unwrap());
        assert!(!accepts(verify, forged, keys) && !accepts(export, forged, keys));
    }
}

/// Secrets whose key has the mark of `smt-node zk setup`.
pub fn of_coordinator() -> Trapdoor {
    let trapdoor = Trapdoor::new(1);
    let [alpha, beta, delta] = smt_zk::solo::secrets(&mut smt_zk::Seeded::new(&[5; 32]));
    Trapdoor { alpha, beta, delta, ..trapdoor }
}

#[test]
fn a_coordinators_key_is_for_test_networks_and_readers_are_told() {
    let trapdoor = of_coordinator();
    assert_eq!(NetworkKey::of(&genesis(key_of(trapdoor), 3)), Err(NetworkKeyError::Coordinator));
    let test = |key| Genesis {
        network: NetworkKind::Test.number_from(7),
        purpose: Purpose::Test(key),
        ..genesis(key_of(trapdoor), 3)
    };
    assert_eq!(NetworkKey::of(&test(None)), Ok(None));
    let development = keys_of(&DEVELOPMENT[..VERIFYING_KEY_BYTES], &[]);
    assert_eq!(NetworkKey::of(&test(Some(development))), Err(NetworkKeyError::Development));

    let folder = tempfile::tempdir().unwrap();
    let [file, key] =
        ["proof", "light.key"].map(|name| folder.path().join(name).to_str().unwrap().to_owned());
    for (trapdoor, trust) in [(trapdoor, Trust::Coordinator), (Trapdoor::new(1), Trust::Ceremony)] {
        let genesis = test(Some(key_of(trapdoor)));
        fs::write(&file, proven(&genesis, trapdoor).to_bytes()).unwrap();
        fs::write(&key, trapdoor.bytes()).unwrap();
        let hash = genesis_hash(&genesis).unwrap().to_hex();
        let verify = |more: &[&str]| {
            let output =
                run(&[&["light", "verify", &file, "--genesis", &hash, "--key", &key], more]
                    .concat());
            String::from_utf8(output.stdout).unwrap()
        };
        assert!(verify(&[]).trim_end().ends_with(&trust.to_string()), "{}", verify(&[]));
        let json: serde_json::Value = serde_json::from_str(&verify(&["--json"])).unwrap();
        assert_eq!(
            (json["trust"].as_str(), json["forgeable"].as_bool()),
            (Some(trust.as_str()), Some(false))
        );
    }
}

#[test]
fn setup_names_what_it_lacks_before_it_works() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    fs::write(path("taken"), "").unwrap();
    for (circuit, out, words) in [
        ("--replicas=27", "new", "only for 3, 4 or 9"),
        ("--replicas=3", "taken", "is not overwritten"),
        ("--replicas=4", "new", "circuit step-2-4-3 is not in"),
        ("--replicas=9", "new", "circuit step-2-9-7 is not in"),
        ("--join", "new", "circuit join is not in"),
    ] {
        let refused = run(&["zk", "setup", circuit, "--circuits", &path(""), "--out", &path(out)]);
        let text = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert!(!refused.status.success() && text.contains(words), "{text}");
    }
    let unnamed = run(&["zk", "setup", "--circuits", &path(""), "--out", &path("new")]);
    assert!(String::from_utf8_lossy(&unnamed.stderr).contains("--replicas"), "{unnamed:?}");
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
}

#[test]
fn a_network_is_made_for_a_key() {
    let home = Home::empty("3", 3);
    let path = |name: &str| home.path(name);
    let key = key_of(Trapdoor::new(1));
    fs::write(path("key"), key.concat()).unwrap();
    fs::write(path("development"), &DEVELOPMENT[..VERIFYING_KEY_BYTES]).unwrap();
    fs::write(path("long"), DEVELOPMENT).unwrap();
    let address =
        smt_genesis::load_account(77, smt_types::ShardAddress::ROOT, 0).public().address();
    let account =
        format!("[accounts]\n{} = 1000", address.to_bech32(smt_types::address::Hrp::Main));
    let make =
        |key: &str| home.describe(&format!("verifying_key = {key:?}\n{account}")).output().unwrap();
    for (file, word) in
        [("development", "anybody can forge"), ("long", "longer than 296"), ("missing", "missing")]
    {
        let refused = make(file);
        let text = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert!(!refused.status.success() && text.contains(word), "{file}: {text}");
        assert!(!path("net").exists(), "{file}");
    }
    let both = home
        .describe(&format!("verifying_key = \"key\"\njoin_verifying_key = \"key\"\n{account}"))
        .output()
        .unwrap();
    assert!(
        String::from_utf8_lossy(&both.stderr).contains("remove join_verifying_key"),
        "{both:?}"
    );
    let made = make("key");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let genesis =
        Genesis::from_bytes(&fs::read(path("net/genesis.bin")).unwrap(), 1 << 20).unwrap();
    assert_eq!(fs::read(path("net/light.key")).unwrap(), key.concat());
    assert_eq!(genesis.purpose, Purpose::Proven(key));
}

/// Every new client asks for the genesis, so the node must not check the network's own key for
/// each.
#[test]
#[ignore = "asserts a time: scripts/test release"]
fn timed_a_genesis_with_a_key_is_cheap_to_serve() {
    let _turn = turn();
    let home = Home::empty("3", 3);
    fs::write(home.path("key"), Trapdoor::new(1).bytes()).unwrap();
    let address = smt_genesis::load_account(77, ShardAddress::ROOT, 0).public().address();
    let address = address.to_bech32(smt_types::address::Hrp::Main);
    home.found(&format!("verifying_key = \"key\"\n[accounts]\n{address} = 1000"));
    let first = home.nodes()[0];
    let network = Network::among(&home, |node| *node == first, |_, _| {});
    let replica = network.endpoints().remove(0);
    let time = |_| {
        let began = Instant::now();
        replica.client.call_value("smt_getGenesis", serde_json::json!({})).unwrap();
        began.elapsed()
    };
    let quickest = (0..20).map(time).min().unwrap();
    assert!(quickest < Duration::from_millis(30), "{quickest:?}");
}
