//! `smt-node object` with hostile texts, lying endpoints and changes that would lose data.

use crate::network_programs::module;
use crate::support::net::{Local, PROGRAM};
use serde_json::Value;
use smt_api::methods;
use smt_api::schema::OperationsQuery;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::Command;

struct User(tempfile::TempDir, String);

impl User {
    fn of(local: &Local) -> User {
        User(tempfile::tempdir().unwrap(), local.net.endpoints[0].client.url().to_owned())
    }

    /// Standard output and standard error of any command.
    fn run(&self, url: &str, words: &[&str]) -> [String; 2] {
        let mut command = Command::new(PROGRAM);
        command.env_clear().env("HOME", self.0.path()).env("SMT_RPC", url).current_dir(&self.0);
        let output = command.args(words).output().unwrap();
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
    }

    fn object(&self, words: &[&str]) -> String {
        let [out, error] = self.run(&self.1, &[&["object"], words].concat());
        error + &out
    }

    fn json(&self, url: &str, words: &[&str]) -> Value {
        let printed = self.run(url, &[&["object", "--json"], words].concat());
        serde_json::from_str(&printed[0]).unwrap_or_else(|_| panic!("{words:?}: {printed:?}"))
    }

    fn publish(&self, name: &str) -> [String; 2] {
        let made = self.json(&self.1, &["publish", module(name).to_str().unwrap()]);
        ["object", "program"]
            .map(|field| made[field].as_str().unwrap_or_else(|| panic!("{made}")).to_owned())
    }
}

/// An endpoint that replaces texts in the node's replies by others of the same length.
fn liar(url: &str, lies: &[(&str, &str)]) -> String {
    let (listener, node) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), url.trim_start_matches("http://").to_owned());
    let lies: Vec<[Vec<u8>; 2]> =
        lies.iter().map(|(honest, lie)| [(*honest).into(), (*lie).into()]).collect();
    let pass = |mut from: TcpStream, mut to: TcpStream, lies: Vec<[Vec<u8>; 2]>| {
        std::thread::spawn(move || {
            let mut buffer = vec![0; 1 << 20];
            while let Ok(length @ 1..) = from.read(&mut buffer) {
                for [honest, lie] in &lies {
                    if let Some(at) =
                        buffer[..length].windows(honest.len()).position(|part| part == honest)
                    {
                        buffer[at..at + honest.len()].copy_from_slice(lie);
                    }
                }
                drop(to.write_all(&buffer[..length]));
            }
            drop(to.shutdown(Shutdown::Both));
        })
    };
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let node = TcpStream::connect(&node).unwrap();
            pass(client.try_clone().unwrap(), node.try_clone().unwrap(), Vec::new());
            pass(node, client, lies.clone());
        }
    });
    url
}

#[test]
fn an_endpoint_cannot_choose_what_is_signed() {
    let local = Local::start(1, 3, 200);
    let user = User::of(&local);
    assert_eq!(user.json(&user.1, &["show"])["kind"], "no_key");
    assert!(
        !user.0.path().join(".local/share/smt/wallet/objects.key").exists(),
        "a read creates no key"
    );
    assert!(
        user.object(&["call", "table", "put", "colour", "red"])
            .contains("Signing put with your key for objects")
    );
    let getter = r#"4,\"name\":\"get\",\"kind\":\"getter\",\"text\":\"The"#;
    let remover = r#"2,\"name\":\"get\",\"kind\":\"mutator\",\"text\":\"Th"#;
    assert_eq!(
        user.run(
            &liar(&user.1, &[(getter, remover)]),
            &["object", "call", "table", "get", "colour"]
        ),
        ["red\n", ""]
    );

    let ([room, program], [sampler, other]) = (user.publish("chat"), user.publish("sampler"));
    let renaming =
        liar(&user.1, &[(r#"\"post\""#, r#"\"lost\""#), (r#"\"set_name\""#, r#"\"post\"    "#)]);
    assert!(
        user.run(&renaming, &["object", "call", &room])[0].contains("changes lost("),
        "the lie is told"
    );
    assert_eq!(user.run(&renaming, &["object", "call", &room, "post", "hello"])[0], "0\n");
    let [program, other] = [program, other].map(|hash| format!(r#""program":"{hash}"#));
    let unproven = user.json(
        &liar(&user.1, &[(&program, &other)]),
        &["call", &room, "post", "hello", "--timeout", "1"],
    );
    assert_eq!(unproven["kind"], "not_shown", "{unproven}");
    let number = local.net.endpoints[0].info().unwrap().network;
    let renumbering = liar(&user.1, &[(&format!(":{number}"), &format!(":{}", number ^ 1))]);
    assert_eq!(
        user.json(&renumbering, &["call", "table", "remove", "colour"])["kind"],
        "wrong_network"
    );

    // A program's word is never taken for the node's.
    let words = ["seq_used", "timeout", "outcome_unknown"];
    for word in words {
        let refused = user.json(&user.1, &["call", &sampler, "refuse", word]);
        assert!(refused["kind"] == word && refused["retryable"] == false, "{refused}");
    }
    let query = OperationsQuery { object: sampler.into(), from: None, before: None, limit: None };
    let operations =
        local.net.endpoints[0].client.call::<methods::GetOperations>(&query).unwrap().operations;
    assert_eq!(operations.len(), 1 + words.len(), "`init` has run, and then each call once");
}

#[test]
fn foreign_texts_are_escaped_and_secrets_are_not_repeated() {
    let local = Local::start(1, 3, 200);
    let (user, hostile) = (User::of(&local), "\x1b[2J\r\u{9b}\u{202e}\npaid");
    let put = user.json(&user.1, &["call", "table", "put", hostile, hostile]);
    assert_eq!(user.json(&user.1, &["call", "table", "get", hostile])["answer"], hostile);
    let [sampler, _] = user.publish("sampler");
    for words in [
        &["call", "table", "get", hostile][..],
        &["call", "table", "list", "", "9", "--json"],
        &["replay", "table", put["ordinal"].as_str().unwrap()],
        &["call", &sampler, "refuse", hostile],
        &["logs", &sampler, "--once"],
    ] {
        let printed = user.object(words);
        let is_escaped =
            !printed.contains(['\x1b', '\r', '\u{9b}', '\u{202e}']) && !printed.contains("\npaid");
        assert!(is_escaped && printed.contains(r"\npaid"), "{words:?}: {printed:?}");
    }
    let escaped = r"\u001b[2J\r\u009b\u202e\npaid";
    assert_eq!(user.json(&user.1, &["call", &sampler, "refuse", hostile])["kind"], escaped);
    let mut query = serde_json::json!({});
    let row = smt_harness::eventually("a cut has the refusal", crate::support::net::LONG, || {
        let client = &local.net.endpoints[0].client;
        let page = client.call_value("smt_getEpochs", query.clone()).unwrap();
        query["cursor"] = page["next"][0].clone();
        page["operations"]
            .as_array()
            .unwrap()
            .iter()
            .find_map(|row| row.get("error").cloned())
            .ok_or("none")
    });
    assert_eq!(row.unwrap(), escaped, "an indexer gets the same text");
    assert_eq!(user.object(&["call", "table", "get", "nothing"]), "null\n");

    for secret in [
        "c0ffee1f".repeat(8),
        "c0ffee2f".repeat(8),
        format!("0x{}", "c0ffee1f".repeat(8)),
        "c0ffee ".repeat(12),
    ] {
        for line in [
            "object show ?",
            "object show table ?",
            "object remove ?",
            "object create ?",
            "object call registry cancel ?",
            "object call table put a b --from ?",
            "object call table put a b --key-file ?",
            "wallet balance ?",
            "light fetch --object ? --key a --out proof",
        ] {
            let words: Vec<&str> =
                line.split(' ').map(|word| if word == "?" { &secret } else { word }).collect();
            let printed = user.run(&user.1, &words).concat();
            assert!(printed.contains("error") && !printed.contains("c0ffee"), "{line}: {printed}");
        }
    }
}

#[test]
fn commands_name_what_they_would_delete_or_replace() {
    let local = Local::start(1, 3, 200);
    let user = User::of(&local);
    let ([room, _], [other, second]) = (user.publish("chat"), user.publish("chat2"));
    user.object(&["call", &room, "set_name", "Ann"]);
    for words in [
        &["publish", module("chat2").to_str().unwrap(), "--upgrade", &room][..],
        &["call", "registry", "upgrade", &room, &second],
        &["call", "registry", "remove", &room],
        &["remove", &room],
    ] {
        let printed = user.object(words);
        assert!(
            printed.contains("- names: 1 entry is deleted") && printed.contains("--yes"),
            "{printed}"
        );
        assert!(!printed.contains("Signing"), "{printed}");
    }

    (0..2).for_each(|_| assert_eq!(user.json(&user.1, &["client", &room])["library"], "copy"));
    let refused = user.object(&["client", &other]);
    assert!(refused.contains(&room) && refused.contains("--yes"), "{refused}");
    assert_eq!(
        user.json(&user.1, &["client", &other, "--yes", "--library", "package"])["library"],
        "package"
    );
}
