//! Gas on the command line, against `smt-node dev --public-limits`.

use crate::network_programs::{module, object};
use crate::support::net::{Endpoint, Net, PROGRAM, Process, turn};
use serde_json::{Value, json};
use smt_types::ShardAddress;
use smt_types::gas::{CALL_GAS, FEE_GAS};
use std::process::Command;

/// Somebody with a wallet, and perhaps with one of the network's funded keys.
struct User<'a> {
    endpoint: &'a Endpoint,
    wallet: tempfile::TempDir,
    flags: Vec<String>,
}

impl<'a> User<'a> {
    fn without_money(net: &'a Net) -> User<'a> {
        User {
            endpoint: &net.endpoints[0],
            wallet: tempfile::tempdir().unwrap(),
            flags: Vec::new(),
        }
    }

    fn funded(net: &'a Net, index: usize) -> User<'a> {
        let user = User::without_money(net);
        let (file, key) =
            (user.wallet.path().join("own.key"), &net.person(ShardAddress::ROOT, index).key);
        smt_base::durable::create(&file, hex::encode(key.seed()).as_bytes()).unwrap();
        User { flags: vec!["--key-file".into(), file.to_str().unwrap().into()], ..user }
    }

    fn run(&self, line: &str) -> Value {
        let words: Vec<&str> =
            line.split(' ').chain(self.flags.iter().map(String::as_str)).collect();
        object(self.endpoint, &self.wallet, &words)
    }

    fn done(&self, line: &str) -> Value {
        let answer = self.run(line);
        assert_eq!(answer["ok"], true, "{line}: {answer}");
        answer
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command
            .args(["object", "--rpc", self.endpoint.client.url(), "--wallet-dir"])
            .arg(self.wallet.path());
        command.args(line.split(' ')).args(&self.flags);
        command
    }

    /// The exit code, and all that the command prints for people.
    fn prints(&self, line: &str) -> (Option<i32>, String) {
        let output = self.command(line).output().unwrap();
        (output.status.code(), String::from_utf8([output.stderr, output.stdout].concat()).unwrap())
    }

    /// Returns the error as text.
    fn fails(&self, line: &str, kind: &str) -> String {
        let answer = self.run(line);
        assert_eq!(answer["kind"], kind, "{line}: {answer}");
        answer.to_string()
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value}"))
}

fn number(value: &Value) -> u64 {
    text(value).parse().unwrap()
}

/// Runs a test with a network and its fee.
fn on_a_priced_network(test: impl FnOnce(&Net, u64)) {
    let (_turn, state) = (turn(), tempfile::tempdir().unwrap());
    let mut process = Process::on(
        state.path(),
        &["--shards", "1", "--epoch-ms", "200", "--public-limits"],
        |_| {},
    );
    let net = Process::net(&process.ready());
    test(&net, net.endpoints[0].info().unwrap().limits.prices.unwrap().fee.0);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_developer_sees_what_calls_cost_and_decides_who_pays() {
    on_a_priced_network(|net, fee| {
        let (owner, payer, guest) =
            (User::funded(net, 0), User::funded(net, 1), User::without_money(net));
        let balance =
            || net.endpoints[0].account(net.person(ShardAddress::ROOT, 0)).unwrap().balance.0;
        let (start, publish) =
            (balance(), format!("publish {} --yes", module("counter").display()));
        let least = 64 * fee;
        assert!(
            owner
                .fails(&format!("{publish} --gas-money {}", least - 1), "usage")
                .contains(&format!("at least {least}"))
        );
        assert!(
            owner
                .fails(&format!("{publish} --gas-money {start}"), "insufficient_funds")
                .contains("nothing was bought")
        );
        assert_eq!(balance(), start, "not even the storage was bought");

        // An interrupted command leaves what it has bought with the key, like this.
        owner.done(&format!("fund --gas-money {} --units 40 --yes", 3_000 * fee));
        let (before, made) = (balance(), owner.done(&publish));
        assert_eq!(balance(), before, "the key had all that it needs");
        assert_eq!(made["gas"]["calls"], json!({ "members": "20000", "guests": "20000" }));
        let counter = text(&made["object"]);
        let (add, gas) = (format!("call {counter} add 2"), || {
            guest.done(&format!("show {counter}"))["gas"].clone()
        });

        let simulated = guest.done(&format!("{add} --simulate"));
        assert_eq!((&simulated["answer"], number(&gas()["balance"])), (&json!(2), 2_000 * FEE_GAS));
        assert_eq!(guest.done(&add)["answer"], 2);
        let warning = |user: &User| user.done(&format!("{add} --simulate"))["warning"].clone();
        assert_eq!(warning(&guest), Value::Null);
        let cost = 2_000 * FEE_GAS - number(&gas()["balance"]);
        assert_eq!(number(&gas()["methods"]["add"]), cost);
        assert!(cost.abs_diff(number(&simulated["gas"])) < cost / 10, "{cost}, {simulated}");

        payer.fails(&format!("rates {counter} --guests 0 --yes"), "not_owner");
        assert_eq!(owner.done(&format!("rates {counter} --guests 0"))["member_rate"], "1000000");
        assert!(guest.fails(&add, "no_gas").contains("object rates"));
        assert_eq!(gas()["calls"]["guests"], "0");
        assert!(text(&warning(&guest)).contains("no gas for guests") && warning(&owner).is_null());
        let (own, left) = (format!("{add} --own-gas"), gas()["balance"].clone());
        assert!(guest.fails(&format!("{own} --yes"), "insufficient_funds").contains("--gas"));
        payer.fails(&own, "usage");
        assert_eq!(
            (&payer.done(&format!("{own} --yes"))["answer"], &gas()["balance"]),
            (&json!(4), &left)
        );

        assert!(guest.fails("call table put colour red", "no_gas").contains("object fund"));
        payer.fails("call table put colour red", "no_gas");
        payer.done("call table put colour red --own-gas");
        payer.fails("fund registry --gas-money 500000 --yes", "usage");
        payer.done("fund table --gas-money 500000 --yes");
        guest.done("call table put shape round");

        owner.done(&format!("release {counter} --gas"));
        let (refusal, refill) = (
            owner.fails(&add, "no_gas"),
            format!("object fund {counter} --gas-money {}", 2_000 * fee),
        );
        assert!(refusal.contains(&refill) && refusal.matches(" pay ").count() == 1, "{refusal}");
        assert!(text(&warning(&owner)).contains(&refill));
        assert!(
            owner
                .prints(&format!("fund {counter}"))
                .1
                .contains("<--units <N>|--gas-money <MONEY>>")
        );
        let first = owner.run(&add);
        assert!(refusal.contains(text(&first["request_id"])), "a repeat has the same id: {first}");
        owner.fails(&format!("call {counter} add 100"), "no_gas");
        for total in [200, 400] {
            let funded = payer.done(&format!("fund {counter} --gas-money {} --yes", 200 * fee));
            assert_eq!(number(&funded["gas"]["balance"]), total * FEE_GAS);
        }
        // The repeat runs the first call, and the call that was given up does not run.
        let repeated = owner.done(&add);
        assert_eq!(
            (&repeated["answer"], &repeated["request_id"]),
            (&json!(6), &first["request_id"])
        );
        assert_eq!(owner.done(&add)["answer"], 8);

        assert!(number(&owner.done("release --gas")["paid"]) > 0);
        assert_eq!(owner.done("release --gas")["paid"], "0");
        owner.done(&format!("call registry seal {counter} --yes"));
        owner.fails(&format!("release {counter} --gas"), "sealed");
        owner.fails(&format!("rates {counter} --member 5 --yes"), "sealed");
        owner.fails(&format!("rates {counter} --guests 5"), "usage");
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn objects_of_others_pay_for_a_program_so_its_publisher_gets_everything_back() {
    on_a_priced_network(|net, fee| {
        let (publisher, other) = (User::funded(net, 0), User::funded(net, 1));
        let [chat, chat2] = ["chat", "chat2"].map(|name| module(name).display().to_string());
        let made = publisher.done(&format!("publish {chat} --units 1 --gas-money 0 --yes"));
        let (room, program) = (text(&made["object"]), text(&made["program"]));
        let copy = other.done(&format!("create {program} --units 2 --yes"));
        let copy = text(&copy["object"]);

        publisher.fails(&format!("remove {program} --yes"), "in_use");
        let heir = other.done("show")["quota"]["address"].clone();
        publisher.done(&format!("hand-over {room} {} --yes", text(&heir)));
        publisher.done(&format!("remove {program} --yes"));
        let left = publisher.done("show");
        assert_eq!((&left["quota"]["units"], &left["gas"]["balance"]), (&json!(0), &json!("0")));
        publisher.done(&format!("call {copy} set_name Ann"));

        // The first object has no gas for its conversion. The second one is upgraded to a program
        // of another key.
        other.done(&format!("publish {chat2} --upgrade {room} --yes"));
        assert!(number(&other.done(&format!("show {room}"))["gas"]["balance"]) >= CALL_GAS);
        let second = publisher.done(&format!("create {program} --units 2 --yes"));
        publisher.done(&format!("publish {chat2} --upgrade {} --yes", text(&second["object"])));

        let gas = number(&other.done(&format!("show {copy}"))["gas"]["balance"]);
        let (_, removed) = other.prints(&format!("remove {copy} --yes"));
        let key = other.done("show");
        assert!(
            removed.contains(&format!("object remove {}", text(&key["quota"]["programs"][0]))),
            "{removed}"
        );
        assert!(number(&key["gas"]["balance"]) > gas, "a key with a program keeps the gas: {key}");
        assert!(number(&other.done("release --gas")["paid"]) > gas / FEE_GAS * fee);
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_user_learns_that_a_rate_or_the_storage_runs_out() {
    on_a_priced_network(|net, _| {
        let (owner, guest) = (User::funded(net, 0), User::without_money(net));
        let made = owner.done(&format!("publish {} --yes", module("counter").display()));
        let counter = text(&made["object"]);
        let add = format!("call {counter} add 1");

        // At this rate, one call takes about ten seconds to repay, and the burst covers only the
        // first.
        let cost = number(&guest.done(&format!("{add} --simulate"))["gas"]);
        owner.done(&format!("rates {counter} --guests {}", cost / 10));
        let hasty = format!("{add} --timeout 3");
        let refused =
            (0..9).map(|_| guest.run(&hasty)).find(|answer| answer["ok"] == false).unwrap();
        assert!(refused["kind"] == "rate_used_up" && refused["retryable"] == true, "{refused}");
        assert!(
            refused["retry_after_ms"].is_u64()
                && text(&refused["message"]).contains("Repeat the command in")
        );
        guest.done(&add);
        let (code, printed) = guest.prints(&add);
        assert!(code == Some(0) && printed.contains("Waiting up to 30 s"), "{printed}");

        let made = owner.done(&format!("publish {} --units 1 --yes", module("chat").display()));
        let room = text(&made["object"]);
        let is_flagged = || owner.prints(&format!("show {room}")).1.contains("nearly full");
        assert!(!is_flagged());
        let post = format!("call {room} post {}", "x".repeat(500));
        let refused =
            (0..99).map(|_| owner.run(&post)).find(|answer| answer["ok"] == false).unwrap();
        assert!(refused["kind"] == "state_full" && is_flagged(), "{refused}");
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_repeated_purchase_continues_a_payment_whose_money_has_left() {
    on_a_priced_network(|net, fee| {
        let balance =
            || net.endpoints[0].account(net.person(ShardAddress::ROOT, 0)).unwrap().balance.0;
        let (user, fund) =
            (User::funded(net, 0), format!("fund --gas-money {} --yes", balance() - fee));
        // A command that cannot print its outcome leaves its id open.
        let full = std::fs::File::create("/dev/full").unwrap();
        assert!(!user.command(&fund).stdout(full).status().unwrap().success());
        assert_eq!(balance(), 0);
        user.done(&fund);
        user.fails(&fund, "insufficient_funds");
    });
}
