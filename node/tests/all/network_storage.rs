//! Storage deposits on the command line, against `smt-node dev --public-limits`.

use crate::network_programs::{module, object};
use crate::support::net::{LONG, Process, eventually, turn};
use serde_json::{Value, json};
use smt_types::ShardAddress;
use smt_wallet::keystore::{Cost, Keystore};
use smt_wallet::secret::Seed;

fn number(value: &Value) -> u64 {
    value.as_str().unwrap_or_else(|| panic!("{value}")).parse().unwrap()
}

#[test]
fn a_developer_locks_a_deposit_and_gets_it_back_and_users_need_no_money() {
    let _turn = turn();
    let [state, wallet, stranger] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let mut process = Process::on(
        state.path(),
        &["--shards", "1", "--epoch-ms", "200", "--public-limits"],
        |_| {},
    );
    let net = Process::net(&process.ready());
    let (endpoint, developer) = (&net.endpoints[0], net.person(ShardAddress::ROOT, 0));
    let prices = endpoint.info().unwrap().limits.prices.unwrap();
    let key_file = wallet.path().join("developer.key");
    smt_base::durable::create(&key_file, hex::encode(developer.key.seed()).as_bytes()).unwrap();
    let run = |words: &[&str]| {
        object(endpoint, &wallet, &[words, &["--key-file", key_file.to_str().unwrap()]].concat())
    };
    let done = |words: &[&str]| {
        let answer = run(words);
        assert_eq!(answer["ok"], true, "{words:?}: {answer}");
        answer
    };
    let balance = || endpoint.account(developer).unwrap().balance.0;
    let (start, files) = (balance(), [module("chat"), module("chat2")]);
    let [chat, chat2] = files.each_ref().map(|file| file.to_str().unwrap());

    let poor = object(endpoint, &stranger, &["publish", chat, "--yes"]);
    assert!(
        poor["kind"] == "insufficient_funds" && poor.to_string().contains("object fund"),
        "{poor}"
    );
    assert_eq!(
        (&run(&["publish", chat])["kind"], balance()),
        (&json!("usage"), start),
        "it asks before it pays"
    );

    let made = done(&["publish", chat, "--units", "2", "--yes"]);
    let (room, program) = (made["object"].as_str().unwrap(), made["program"].as_str().unwrap());
    let (own, its) = (done(&["show"])["quota"].clone(), done(&["show", room])["quota"].clone());
    let own_units = own["units"].as_u64().unwrap();
    assert_eq!((&own["programs"], &its["units"]), (&json!([program]), &json!(2)));
    let gas =
        start - balance() - number(&own["deposit"]) - number(&its["deposit"]) - 2 * prices.fee.0;
    assert!(
        (2_064..2_100).contains(&(gas / prices.fee.0)),
        "the object's gas, and a little for the key: {gas}"
    );
    assert_eq!(object(endpoint, &stranger, &["call", room, "set_name", "Bob"])["ok"], true);

    let before = balance();
    (0..2).for_each(|_| {
        assert_eq!(done(&["fund", room, "--units", "5", "--yes"])["quota"]["units"], 5)
    });
    assert_eq!(
        before - balance(),
        3 * prices.unit_price.0 + prices.fee.0,
        "the second command has paid nothing"
    );
    assert_eq!(done(&["release", room])["released"], 4);

    assert_eq!(run(&["release", room, "--units", "99"])["kind"], "too_few_units");
    assert_eq!(
        run(&["call", "registry", "seal", room])["kind"],
        "usage",
        "it asks before it seals"
    );
    for command in [
        &["release", room][..],
        &["remove", room, "--yes"],
        &["call", "registry", "seal", room, "--yes"],
    ] {
        assert_eq!(object(endpoint, &stranger, command)["kind"], "not_owner");
    }

    // An owner whose key has no unit and no gas left gets the deposit back, with that for another
    // key's program.
    let (own, other) = (net.person(ShardAddress::ROOT, 1), stranger.path().join("other.key"));
    smt_base::durable::create(&other, hex::encode(own.key.seed()).as_bytes()).unwrap();
    let by_other = |words: &[&str]| {
        object(endpoint, &stranger, &[words, &["--key-file", other.to_str().unwrap()]].concat())
    };
    let copy = by_other(&["create", program, "--units", "3", "--yes"]);
    let copy = copy["object"].as_str().unwrap();
    assert_eq!(
        (&by_other(&["release", "--gas"])["ok"], &by_other(&["show"])["quota"]["units"]),
        (&json!(true), &json!(0))
    );
    assert_eq!(by_other(&["release", copy])["kind"], "usage", "it asks before it buys gas");
    let released = [&["release", copy, "--yes"], &["remove", copy, "--yes"]]
        .map(|words| by_other(words)["released"].clone());
    assert_eq!(released.iter().filter_map(Value::as_u64).sum::<u64>(), own_units + 3);

    let upgraded = done(&["publish", chat2, "--upgrade", room, "--yes"]);
    let second = upgraded["program"].as_str().unwrap();
    assert_eq!(run(&["remove", second])["kind"], "in_use");
    // The upgrade may still be deleting its copy.
    eventually("the removal", LONG, || {
        Some(run(&["remove", room, "--yes"])).filter(|it| it["ok"] == true).ok_or("refused")
    });
    assert_eq!(run(&["show", room])["kind"], "unknown_object");
    [program, second].into_iter().for_each(|program| drop(done(&["remove", program, "--yes"])));
    assert_eq!(run(&["remove", program])["kind"], "unknown_program");
    assert_eq!(done(&["show"])["quota"]["units_in_use"], 0);
    // Less than a unit's price has gone into the fees of the purchases and releases, and into the
    // gas of the calls.
    eventually("the deposits are back", LONG, || match start - balance() {
        lost if lost < prices.unit_price.0 => Ok(()),
        lost => Err(format!("{lost} are missing")),
    });

    // A user who names no key: the key for objects has no money, so the wallet's only key pays.
    let (seed, cost) =
        (Seed::new(*developer.key.seed()), Cost { memory_kib: 8, passes: 1, lanes: 1 });
    let keys = Keystore::open(wallet.path()).unwrap();
    keys.create(&"only".parse().unwrap(), &seed, &"correct horse".to_owned().into(), cost).unwrap();
    let (pass, before) = (wallet.path().join("pass"), balance());
    smt_base::durable::create(&pass, b"correct horse").unwrap();
    let made = object(
        endpoint,
        &wallet,
        &["fund", "--units", "1", "--yes", "--passphrase-file", pass.to_str().unwrap()],
    );
    assert_eq!(
        (&made["quota"]["units"], before - balance()),
        (&json!(1), prices.unit_price.0 + prices.fee.0),
        "{made}"
    );
}
