//! The commands that pay objects, prove outcomes, and manage families, owners and replies.

use crate::network_programs::module;
use crate::support::net::{Endpoint, LONG, Local, Person, eventually, node, smt, text};
use crate::wallet_private::proxy::Proxy;
use serde_json::{Value, json};
use smt_client::blocking::Connection;
use smt_types::{Address, ShardAddress};
use std::sync::Mutex;

/// A person with a wallet. In a command line, `KEY` stands for the flags of the person's key.
struct User {
    dir: tempfile::TempDir,
    url: String,
    address: String,
}

impl User {
    fn new(person: &Person, url: &str) -> User {
        let dir = tempfile::tempdir().unwrap();
        smt_base::durable::create(
            &dir.path().join("key"),
            hex::encode(person.key.seed()).as_bytes(),
        )
        .unwrap();
        User { dir, url: url.to_owned(), address: person.text().0 }
    }

    #[track_caller]
    fn output(&self, line: &str, code: i32) -> std::process::Output {
        let line = line.replace("KEY", "--key-file key");
        let mut command = smt(&line.split(' ').collect::<Vec<_>>());
        command.env("SMT_RPC", &self.url).env("SMT_WALLET_DIR", self.dir.path().join("wallet"));
        let output = command.current_dir(&self.dir).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}: {}", text(&output));
        output
    }

    /// Asserts the exit code, and that the command prints each of these texts.
    #[track_caller]
    fn sees(&self, line: &str, code: i32, wanted: &[&str]) {
        let printed = text(&self.output(line, code));
        assert!(wanted.iter().all(|part| printed.contains(part)), "{line}: {printed}");
    }

    #[track_caller]
    fn json(&self, line: &str, code: i32) -> Value {
        serde_json::from_slice(&self.output(&format!("{line} --json"), code).stdout).unwrap()
    }

    #[track_caller]
    fn get(&self, line: &str, field: &str) -> String {
        self.json(line, 0)[field].as_str().unwrap().to_owned()
    }

    fn publish(&self, name: &str, flags: &str) -> String {
        self.get(
            format!("object publish {} KEY {flags}", module(name).display()).trim_end(),
            "object",
        )
    }

    /// Verifies a saved receipt without a node.
    #[track_caller]
    fn verifies(&self, file: &str, code: i32, wanted: &[&str]) {
        self.output("wallet genesis --out genesis", 0);
        self.sees(&format!("verify {file} --genesis genesis"), code, wanted);
    }
}

fn balance(endpoint: &Endpoint, person: &Person) -> u64 {
    endpoint.account(person).unwrap().balance.0
}

fn raw(address: &str) -> Address {
    Address::parse(address).unwrap().1
}

#[test]
fn a_payer_learns_the_answer_or_the_refusal_and_can_prove_it() {
    let local = Local::start(1, 3, 200);
    let (at, person) = (&local.net.endpoints[0], local.net.person(ShardAddress::ROOT, 0));
    let (user, start) = (User::new(person, at.client.url()), balance(at, person));
    let shop = user.publish("sampler", "");

    user.sees(
        &format!("wallet send KEY --to {shop} --amount 5"),
        0,
        &["paid 5", "accepted by the object"],
    );
    let buy = format!("object call {shop} buy 7 KEY");
    let order = user.get("wallet new-id", "request_id");
    let bought = user.json(&format!("{buy} --pay 700 --id {order}"), 0);
    assert_eq!((&bought["answer"], &bought["paid"]), (&json!("8"), &json!(true)));
    user.sees(&format!("{buy} --pay 700 --id {order}"), 0, &["8\n", "nothing more was paid"]);
    let refused = user.json(&format!("{buy} --pay 6"), 1);
    assert_eq!((&refused["kind"], &refused["paid"]), (&json!("wrong_price"), &json!(false)));
    user.sees(&format!("object call {shop} add 1 KEY --pay 6"), 2, &["takes no money"]);
    user.sees(&format!("{buy} --pay 6 --id {order}"), 1, &["(id_mismatch)"]);

    let nowhere = Address::of_object([7; 32]).to_bech32(smt_types::address::Hrp::Dev);
    user.sees(
        &format!("wallet send KEY --to {nowhere} --amount 9"),
        1,
        &["comes back", "(unknown_object)"],
    );
    user.sees(&format!("wallet faucet {nowhere}"), 1, &["(unknown_object)"]);
    let early = user.json(&format!("wallet send KEY --to {nowhere} --amount 9 --wait final"), 0);
    assert_eq!(early["paid"], Value::Null, "the object has not answered");
    user.sees(
        &format!("wallet receipt {}", early["id"].as_str().unwrap()),
        0,
        &["sent 9", "may have refused"],
    );
    at.expect_account(person, start - 705, 5);
    user.sees(&format!("wallet open {}", user.address), 0, &["no open ids"]);
    user.sees(
        &format!("wallet history {}", user.address),
        0,
        &["calls buy(7)", "returned: ", "(wrong_price)"],
    );
    user.sees(
        &format!("object logs {shop} --once"),
        0,
        &["buy(\"7\") with 700 -> \"8\"", "returned 6 to"],
    );

    user.output(
        &format!("wallet receipt {} --outcome --out reply", refused["id"].as_str().unwrap()),
        0,
    );
    user.verifies("reply", 0, &["refused", "returns 6", "(wrong_price)"]);
    let mut forged = std::fs::read(user.dir.path().join("reply")).unwrap();
    *forged.last_mut().unwrap() ^= 1;
    std::fs::write(user.dir.path().join("forged"), forged).unwrap();
    user.verifies("forged", 1, &["receipt_refused"]);

    let id = user.get(&format!("object call {shop} add 3 KEY"), "id");
    // The operation has a receipt once a certified cut has it, and that is so when a later payment
    // has its reply.
    user.output(&format!("{buy} --pay 700"), 0);
    user.output(&format!("wallet receipt {id} --at {shop} --out operation"), 0);
    user.verifies("operation", 0, &["answered 3", &format!("event added of {shop}: 3")]);
}

#[test]
fn an_endpoint_cannot_decide_an_outcome() {
    let local = Local::start(1, 3, 200);
    let (at, person) = (&local.net.endpoints[0], local.net.person(ShardAddress::ROOT, 0));
    let (proxy, start) = (Proxy::before(at), balance(at, person));
    let user = User::new(person, &proxy.url);
    let shop = user.publish("sampler", "");
    let buy = |amount: u64| format!("object call {shop} buy 1 KEY --pay {amount}");
    let (accepted, refused) = (user.json(&buy(100), 0), user.json(&buy(1), 1));

    // Each lie comes once, and is followed by the truth.
    let lies =
        [&refused["reply_receipt"], &accepted["receipt"], &json!("68697374")].map(Value::clone);
    let lies = Mutex::new(lies.into_iter());
    proxy.lie("smt_getOutcome", move |_, pass_on| match lies.lock().unwrap().next() {
        Some(receipt) => {
            json!({ "result": { "receipt": receipt, "refusal": { "kind": "lie", "text": "" } } })
        }
        None => pass_on(),
    });
    assert_eq!(user.json(&buy(100), 0)["answer"], "2");

    let receipt = accepted["reply_receipt"].clone();
    proxy.lie(
        "smt_getOutcome",
        move |_, _| json!({ "result": { "receipt": receipt, "answer": "02" } }),
    );
    let unknown = user.json(&format!("{} --timeout 2", buy(2)), 3);
    assert_ne!(unknown["paid"], true, "{unknown}");
    assert_eq!(user.json(&format!("{} --timeout 1", buy(2)), 3)["id"], unknown["id"]);
    proxy.be_honest();
    let finished = user.json(&buy(2), 1);
    assert_eq!((&finished["kind"], &finished["id"]), (&json!("wrong_price"), &unknown["id"]));
    at.expect_account(person, start - 200, 4);
}

#[test]
fn a_call_runs_once_under_its_id_and_only_a_verdict_ends_it() {
    let local = Local::start(1, 3, 200);
    let (at, person) = (&local.net.endpoints[0], local.net.person(ShardAddress::ROOT, 0));
    let proxy = Proxy::before(at);
    let (user, laptop) = (User::new(person, &proxy.url), User::new(person, at.client.url()));
    let add = |amount: u64| format!("object call table add n {amount} KEY");
    let sum = |user: &User, line: &str| user.json(line, 0)["answer"].to_string().replace('"', "");

    // The call runs, but its verdict is withheld. Another command does not take its id.
    let error = |kind: &str, details: Value| {
        let data = json!({ "kind": kind, "retryable": false, "final": true, "details": details });
        json!({ "error": { "code": -32000, "message": "no", "data": data } })
    };
    proxy.lie("smt_getVerdict", move |_, _| error("expired", json!({})));
    let unknown = user.json(&format!("{} --timeout 2", add(7)), 3);
    assert_eq!((&unknown["kind"], &unknown["final"]), (&json!("outcome_unknown"), &json!(false)));
    proxy.be_honest();
    assert_eq!([1, 7, 7].map(|amount| sum(&user, &add(amount))), ["8", "7", "15"]);

    // A named id holds on another device, and only for its own arguments.
    let id = unknown["request_id"].as_str().unwrap();
    assert_eq!(sum(&laptop, &format!("{} --id {id}", add(7))), "7");
    laptop.sees(&format!("{} --id {id}", add(8)), 1, &["(id_mismatch)"]);

    // A refusal that the endpoint invents settles nothing, and neither does a missing object.
    let tried = json!({ "refusal": "sold_out", "tried": "true" });
    proxy.lie("smt_submitOperation", move |_, _| error("refused", tried.clone()));
    user.sees(&add(100), 3, &["the node says", "still open", "(sold_out)"]);
    proxy.lie("smt_getObject", move |_, _| error("unknown_object", json!({})));
    user.sees(&add(100), 3, &["an earlier one may have"]);
    proxy.be_honest();
    assert_eq!(sum(&user, &add(100)), "115");
    user.sees(&format!("wallet open {}", user.address), 0, &["no open ids"]);
}

#[test]
fn a_failed_reply_is_shown_and_anybody_can_run_it_again() {
    let local = Local::start(1, 3, 200);
    let people = local.net.pair(ShardAddress::ROOT);
    let [owner, stranger] =
        people.each_ref().map(|person| User::new(person, local.net.endpoints[0].client.url()));
    let [one, two] = [(); 2].map(|()| owner.publish("trader", ""));
    let (show, retry) = (format!("object show {one}"), format!("object retry {one} KEY"));
    stranger.sees(&retry, 0, &["no reply of this object has failed"]);

    // The other trader refuses the money, and the reply method fails while the balance is even.
    owner.output(&format!("object call {one} take 0 KEY --pay 100"), 0);
    let tree =
        ["message `take` of 6", "refused, on_request", "reply `offered`", "failed, on_request"];
    owner.sees(&format!("object call {one} offer {two} 6 1 1 KEY"), 1, &tree);
    let failed = eventually("a failed reply", LONG, || {
        owner.json(&show, 0)["object"]["failed_replies"][0]["number"]
            .as_str()
            .map(str::to_owned)
            .ok_or("none")
    });
    stranger.sees(
        &show,
        0,
        &[
            "pending  1 message waits",
            &format!("`offered` for message {failed} to {two}: on_request"),
        ],
    );
    stranger.sees(&retry, 1, &["has not run", "(on_request)"]);
    owner.output(&format!("object call {one} take 0 KEY --pay 1"), 0);
    assert_eq!(stranger.json(&retry, 0)["retried"], json!([failed]));
    stranger.sees(&format!("{retry} {failed}"), 1, &["has not run"]);
    let shown = owner.json(&show, 0)["object"].take();
    assert_eq!((&shown["pending"], &shown["balance"]), (&json!(0), &json!("101")));

    owner.output(&format!("object call {two} relay {} [[\"{one}\",0]] 0 KEY", owner.address), 0);
    let lines = [
        "reply with 6: offered(",
        "retry of a reply",
        "call within an operation of another object: relay",
    ];
    owner.sees(&format!("object logs {one} --once"), 0, &lines);
}

#[test]
fn a_call_waits_for_all_that_it_causes_in_any_shard_and_reports_a_refusal() {
    let mut local = Local::start(3, 4, 200);
    let (net, shards) = (local.net.clone(), local.net.shards());
    let user = User::new(net.person(shards[0], 0), net.at(node(shards[1], 0)).client.url());
    let gold = user.publish("token", "Gold 100000 GLD 2 --shard 0");
    let silver = user.publish("token", "Silver 100000 --shard 1");
    let exchange = user.publish("exchange", &format!("{gold} {silver} --shard 2"));
    user.sees(&format!("object show {gold}"), 0, &["a supply of 1000 GLD, named Gold"]);
    let offer = |token: &str, memo: &str| {
        format!("object call {token} transfer_and_call {exchange} 1000 {memo} KEY")
    };
    for token in [&gold, &silver] {
        user.output(&offer(token, "reserve"), 0);
    }

    let swap = user.json(&offer(&gold, "1"), 0);
    let steps = swap["trace"]["steps"].as_array().unwrap();
    let places: Vec<_> = steps.iter().map(|step| step["to"].as_str().unwrap()).collect();
    assert_eq!(places, [&exchange, &gold, &silver, &exchange]);
    assert_eq!(
        user.get(&format!("object call {silver} balance {}", user.address), "answer"),
        "99499"
    );
    let refused = user.json(&offer(&gold, "1000"), 1);
    assert_eq!([&refused["kind"], &refused["refusal"]], ["message_refused", "price_moved"]);
    user.sees(&format!("object call {gold} balance {}", user.address), 0, &["980 GLD", "98000"]);

    let message = refused["trace"]["steps"][0]["id"].clone();
    let connection = Connection::new([&user.url]).unwrap();
    let own = connection.insist("smt_getTrace", &json!({ "object": exchange, "id": message }));
    assert_eq!(own.unwrap()["refusal"]["kind"], "price_moved");
    // With this little gas, the exchange fails after it has named a reply method.
    assert_eq!(user.json(&offer(&gold, "1 300000"), 1)["refusal"], "no_gas");
    assert_eq!(user.json(&offer(&gold, "1 100000"), 1)["refusal"], "out_of_fuel");

    // While the exchange's shard is down, the command cannot finish, and does not call again.
    (0..2).for_each(|seat| local.stop(node(shards[2], seat)));
    let stuck = format!("{} --timeout 3", offer(&gold, "2"));
    // On a busy machine, the call itself may not have been answered when the time is over.
    let [first, second] = [(); 2].map(|()| {
        eventually("the call has run", LONG, || match user.json(&stuck, 3) {
            unknown if unknown["kind"] == "outcome_unknown" => Err(unknown),
            known => Ok(known),
        })
    });
    assert_eq!([&first["kind"], &first["id"]], [&json!("messages_pending"), &second["id"]]);
    assert_eq!(user.json(&format!("{stuck} --no-wait"), 0)["id"], first["id"]);
}

#[test]
fn across_shards_objects_are_placed_paid_and_handed_over() {
    let local = Local::start(3, 3, 300);
    let (net, [home, away]) = (&local.net, [0, 1].map(|index| local.net.shards()[index]));
    let (at, [first, second]) = (net.at(node(home, 0)), net.pair(home));
    let [ann, bob] = [&first, &second].map(|person| User::new(person, at.client.url()));
    let (near, start) = (net.person(away, 0), balance(at, &first));
    let shop = ann.publish("sampler", &format!("--near {}", near.text().0));
    assert_eq!(raw(&shop).family(), near.address.family());
    let program = ann.json(&format!("object show {shop}"), 0)["object"]["program"].take();
    let sibling = bob
        .get(&format!("object create {} KEY --near {shop}", program.as_str().unwrap()), "object");
    assert_eq!(raw(&sibling).family(), raw(&shop).family());

    ann.sees(&format!("object call {shop} buy 2 KEY --pay 1"), 1, &["comes back", "(wrong_price)"]);
    assert_eq!(ann.get(&format!("object call {shop} buy 2 KEY --pay 200"), "answer"), "3");
    ann.output(&format!("object call {shop} pay_out {} 30 KEY", ann.address), 0);
    let mut incoming =
        Connection::new([at.client.url()]).unwrap().incoming(ann.address.parse().unwrap(), None);
    let prize = incoming.next_within(LONG).unwrap().unwrap();
    assert_eq!(
        (prize.payer.to_string(), prize.amount, prize.memo_text()),
        (shop.clone(), 30, Some("prize"))
    );
    ann.output(&format!("wallet receipt {} --at {} --out prize", prize.id, ann.address), 0);
    ann.verifies("prize", 0, &[&format!("{shop} paid 30 to {}", ann.address), "has arrived"]);
    at.expect_account(&first, start - 170, 2);
    let plain = ann.json(&format!("wallet send KEY --to {} --amount 1", bob.address), 0);
    let line = format!("wallet receipt {} --at {}", plain["id"].as_str().unwrap(), ann.address);
    ann.sees(&line, 2, &["leave out --at"]);

    let hand_over = format!("object hand-over {shop} {} KEY", bob.address);
    ann.sees(&hand_over, 2, &["--yes"]);
    ann.sees(&format!("object call registry hand_over {shop} {} KEY", bob.address), 2, &["--yes"]);
    bob.sees(&format!("{hand_over} --yes"), 1, &["(not_owner)"]);
    ann.sees(&format!("{hand_over} --yes"), 0, &[&format!("belongs to {}", bob.address)]);
    eventually("the new owner", LONG, || {
        let owner = ann.json(&format!("object show {shop}"), 0)["object"]["owner"].take();
        if owner == bob.address { Ok(()) } else { Err(owner) }
    });
    ann.sees(&format!("{hand_over} --yes"), 1, &["(not_owner)"]);
}
