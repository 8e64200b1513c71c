//! Layers of settings, tried with those of `smt-node dev`.
use figment::value::Value;
use smt_api::RpcConfig;
use smt_base::config::*;
use smt_daemon::dev::DevSettings;
use smt_daemon::run::RunSettings;
use std::ffi::OsString;
use std::path::Path;

fn vars(list: &[(&str, &str)]) -> Vec<(OsString, OsString)> {
    list.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect()
}

fn with_file(
    text: &str,
    env: &[(&str, &str)],
    flags: Vec<(&'static str, &'static str, Value)>,
) -> Result<Layered<DevSettings>, String> {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("dev.toml");
    std::fs::write(&file, text).unwrap();
    Layered::load(Some(&file), vars(env), flags).map_err(|error| {
        let text = error.to_string();
        text.replace(dir.path().to_str().unwrap(), "DIR")
    })
}

#[test]
fn later_layers_win_and_every_value_knows_its_own() {
    let file =
        "shards = 9\nepoch_ms = 500\nreplicas = 9\n[rpc]\nbatch_calls_max = 7\nping_ms = 5\n";
    let env = [
        ("SMT_EPOCH_MS", "700"),
        ("SMT_RPC_PING_MS", "6"),
        ("SMT_RPC_ALLOWED_HOSTS", "a.test, b.test"),
        ("PATH", "x"),
    ];
    let layered =
        with_file(file, &env, vec![("--replicas", "replicas", Value::from(3u8))]).unwrap();
    let settings = layered.settings();
    assert_eq!(
        (settings.shards, settings.epoch_ms, settings.replicas, settings.seed),
        (9, 700, 3, 1)
    );
    assert_eq!((settings.rpc.batch_calls_max, settings.rpc.ping_ms), (7, 6));
    assert_eq!(settings.rpc.allowed_hosts, ["a.test", "b.test"]);
    assert_eq!(settings.rpc.subscriptions_max, RpcConfig::default().subscriptions_max);
    assert!(layered.origin("shards").starts_with("file "), "{}", layered.origin("shards"));
    assert_eq!(layered.origin("epoch_ms"), "environment SMT_EPOCH_MS");
    assert_eq!(layered.origin("replicas"), "flag --replicas");
    assert_eq!(layered.origin("seed"), "default");
    assert_eq!(layered.origin("state"), "default");
    assert_eq!(layered.origin("rpc.ping_ms"), "environment SMT_RPC_PING_MS");
    assert!(layered.origin("rpc.batch_calls_max").starts_with("file "));
}

#[test]
fn what_is_printed_reads_back_as_the_same_settings() {
    let file =
        "seed = 77\nstate = \"with \\\"quote\\\"\"\n[rpc]\nallowed_origins = [\"http://a.test\"]\n";
    let layered = with_file(file, &[("SMT_SHARDS", "1")], Vec::new()).unwrap();
    for with_origins in [false, true] {
        let again = with_file(&layered.print(with_origins), &[], Vec::new()).unwrap();
        assert_eq!(again.settings(), layered.settings());
    }
    for (path, _) in flat(layered.settings()) {
        let name = path.rsplit('.').next().unwrap();
        assert!(layered.print(false).contains(name), "{name}");
    }
    assert!(layered.print(true).contains("# environment SMT_SHARDS"));
    assert!(!layered.print(false).contains("environment"));
}

#[test]
fn unknown_keys_are_named_with_their_layer_and_the_known_ones() {
    for (file, env, key) in [
        ("shrads = 3", &[][..], "`shrads` in file DIR/dev.toml"),
        ("[rpc]\nbatch = 3", &[], "`rpc.batch` in file DIR/dev.toml"),
        ("[rcp]\nping_ms = 3", &[], "`rcp` in file DIR/dev.toml"),
        ("[shards]\nnumber = 3", &[], "`shards` in file DIR/dev.toml"),
        ("", &[("SMT_DEV_SHARDS", "3")], "`SMT_DEV_SHARDS` in the environment"),
        ("", &[("SMT_RPC_PRT", "3")], "`SMT_RPC_PRT` in the environment"),
    ] {
        let error = with_file(file, env, Vec::new()).unwrap_err();
        assert!(error.contains(key), "{error}");
        let known = if env.is_empty() { "epoch_ms" } else { "SMT_EPOCH_MS" };
        assert!(error.contains(known), "{error}");
    }
    // The wallet's variables are allowed.
    assert!(with_file("", &[("SMT_WALLET_DIR", "x"), ("SMT_RPC", "y")], Vec::new()).is_ok());
}

#[test]
fn only_a_mistyped_setting_stops_a_command() {
    fn load<S: Settings>(name: &str) -> Result<Vec<String>, String> {
        let loaded = Layered::<S>::load(None, vars(&[(name, "x")]), Vec::new());
        loaded.map(|layered| layered.ignored().to_vec()).map_err(|error| error.to_string())
    }
    let (dev, run) = (variables::<DevSettings>(), variables::<RunSettings>());
    let others = "NODE RPC NETWORK WALLET_DIR GENESIS_HASH TEST_SEED CPU CASES NAMES PORT UPDATE \
                  REPLAY HOME URL VERSION IMAGE";
    let others: Vec<String> = others.split(' ').map(|name| format!("SMT_{name}")).collect();
    for name in dev.iter().chain(&run).chain(&others) {
        assert!(
            dev.contains(name) || load::<DevSettings>(name) == Ok(vec![name.clone()]),
            "dev: {name}"
        );
        assert!(
            run.contains(name) || load::<RunSettings>(name) == Ok(vec![name.clone()]),
            "run: {name}"
        );
    }
    for (name, meant) in [
        ("SMT_GENISIS", "SMT_GENESIS"),
        ("SMT_STAET", "SMT_STATE"),
        ("SMT_KEY", "SMT_KEYS"),
        ("SMT_state", "SMT_STATE"),
        ("SMT_BOOT_NODES", "SMT_BOOTNODES"),
        ("SMT_ANOUNSE", "SMT_ANNOUNCE"),
        ("SMT_DISK_RESERVE", "SMT_DISK_RESERVE_MIB"),
        ("SMT_RUN_LISTEN", "SMT_LISTEN"),
        ("SMT_CONFG", "SMT_CONFIG"),
    ] {
        let error = load::<RunSettings>(name).unwrap_err();
        assert!(error.ends_with(&format!("Did you mean {meant}?")), "{error}");
    }
}

#[test]
fn a_file_may_begin_with_a_byte_order_mark() {
    assert_eq!(with_file("\u{feff}shards = 9\r\n", &[], Vec::new()).unwrap().settings().shards, 9);
}

#[test]
fn what_an_orchestrator_sets_and_what_is_empty_are_no_settings() {
    let of_service = |name: &str| {
        let set = |tail: &str, value: &str| (format!("{name}{tail}"), value.to_owned());
        vec![
            set("_SERVICE_HOST", "10.96.0.7"),
            set("_SERVICE_PORT", "9401"),
            set("_SERVICE_PORT_JSON_RPC", "9401"),
            set("_PORT", "tcp://10.96.0.7:9401"),
            set("_PORT_9401_TCP", "tcp://10.96.0.7:9401"),
            set("_PORT_9401_TCP_PROTO", "tcp"),
            set("_PORT_9401_TCP_PORT", "9401"),
            set("_PORT_9401_TCP_ADDR", "10.96.0.7"),
        ]
    };
    let mut variables: Vec<_> =
        ["SMT", "SMT_NODE", "SMT_RPC"].into_iter().flat_map(of_service).collect();
    variables.extend([("SMT_STATE".into(), String::new()), ("SMT_SHARDS".into(), String::new())]);
    let variables: Vec<_> =
        variables.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let layered = with_file("state = \"kept\"", &variables, Vec::new()).unwrap();
    assert_eq!(
        layered.settings(),
        &DevSettings { state: Some("kept".into()), ..DevSettings::default() }
    );
    // A number is a setting all the same.
    assert_eq!(
        with_file("", &[("SMT_RPC_PORT", "9300")], Vec::new()).unwrap().settings().rpc_port,
        9300
    );
}

#[test]
fn wrong_values_are_named_with_their_layer_and_the_rule() {
    for (file, env, texts) in [
        (
            "shards = 4",
            &[][..],
            ["shards is 4 in file DIR/dev.toml", "a power of three from 1 to 19683"],
        ),
        ("shards = \"3\"", &[], ["shards is string \"3\" in file DIR/dev.toml", "u16"]),
        ("shards = 70000", &[], ["shards is", "u16"]),
        ("shards = -1", &[], ["shards is", "u16"]),
        ("rpc = 3", &[], ["rpc is", "file DIR/dev.toml"]),
        (
            "",
            &[("SMT_RPC_ALLOWED_HOSTS", "node.test:8443")],
            ["rpc.allowed_hosts is \"node.test:8443\"", "every port"],
        ),
        (
            "[rpc]\nallowed_origins = [\"https://a.test/\"]",
            &[],
            ["rpc.allowed_origins is", "without a path"],
        ),
        ("[rpc]\nexempt = [\"10.0.0.0/33\"]", &[], ["rpc.exempt is \"10.0.0.0/33\"", "10.0.0.0/8"]),
        ("[rpc]\nproxies = [\"nginx\"]", &[], ["rpc.proxies is \"nginx\"", "10.0.0.0/8"]),
        ("[rpc]\nping_ms = 0", &[], ["rpc.ping_ms is 0 in file DIR/dev.toml", "1 or more"]),
        (
            "",
            &[("SMT_EPOCH_MS", "1")],
            ["epoch_ms is 1 in environment SMT_EPOCH_MS", "100 to 60000"],
        ),
        ("", &[("SMT_SEED", "x")], ["seed is \"x\" in environment SMT_SEED", "whole number"]),
        (
            "",
            &[("SMT_EXACT_PORTS", "yes")],
            ["exact_ports is \"yes\" in environment SMT_EXACT_PORTS", "true or false"],
        ),
        ("", &[("SMT_RPC_PORT", "65536")], ["rpc_port is", "u16"]),
        (
            "accounts = 1000001",
            &[],
            ["accounts is 1000001 in file DIR/dev.toml", "1000000 per shard"],
        ),
        (
            "accounts = 900000\nshards = 9",
            &[],
            ["accounts is 900000 in file DIR/dev.toml", "in all"],
        ),
        (
            "",
            &[("SMT_REPLICAS", "5")],
            ["replicas is 5 in environment SMT_REPLICAS", "3, 4, 9 or 27"],
        ),
        (
            "shards = 81",
            &[("SMT_REPLICAS", "9")],
            ["replicas is 9 in environment SMT_REPLICAS", "81 shards of them are 729"],
        ),
        ("x = ", &[], ["DIR/dev.toml is not a valid configuration file", "line 1"]),
    ] {
        let error = with_file(file, env, Vec::new()).unwrap_err();
        for text in texts {
            assert!(error.contains(text), "{text:?} is not in: {error}");
        }
    }
    let missing =
        Layered::<DevSettings>::load(Some(Path::new("no-such-file.toml")), Vec::new(), Vec::new())
            .unwrap_err();
    assert_eq!(missing.to_string(), "cannot read the configuration file no-such-file.toml");
}
