//! A private payment that has failed is shown until another one supersedes it or it expires. No
//! other command sends it.

use super::user::User;
use super::{Dev, Proxy, SUBMIT, operation, refusal};
use crate::support::net::{Process, Rng, turn};
use crate::support::preload;
use serde_json::{Value, json};
use smt_types::operation::CALL_US;
use smt_types::{Canonical as _, Operation, ShardAddress};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, UNIX_EPOCH};

/// More than the lifetime of a wallet's transfer.
const JUMP: Duration = Duration::from_secs(200);

/// The amounts of the open payments that `balance --private` and `wallet open` show.
fn shown(user: &User) -> [Value; 2] {
    [("balance --private KEY", "open"), ("open KEY", "private")].map(|(line, field)| {
        user.done(line)[field]
            .as_array()
            .unwrap()
            .iter()
            .map(|payment| payment["amount"].clone())
            .collect()
    })
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_failed_payment_is_shown_until_the_next_one_supersedes_it() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let proxy = dev.proxy();
    let (alice, bob, carol) = (dev.user_behind(&proxy, 0), dev.user(1), dev.user(2));
    bob.done("pool");
    alice.done("shield KEY --amount 1000");
    proxy.lie(SUBMIT, |_, _| refusal("bad_proof"));
    let printed =
        alice.fails(&format!("send KEY --to {} --amount 600", bob.address()), 3, "bad_proof");
    assert!(printed.contains("to drop it, wait until"), "{printed}");
    proxy.be_honest();
    assert_eq!((shown(&alice), alice.balance()), ([json!(["600"]), json!(["600"])], 1000));
    alice.sees("balance --private KEY", "not deducted yet: a private payment of 600");
    alice.sees("open KEY", "a private payment of 600");
    proxy.lie(SUBMIT, |_, _| refusal("superseded"));
    alice.fails(&format!("send KEY --to {} --amount 600", bob.address()), 3, "outcome_unknown");
    proxy.be_honest();

    alice.done(&format!("send KEY --to {} --amount 10", carol.address()));
    let submitted: Vec<Value> = proxy
        .seen()
        .into_iter()
        .map(|(request, _)| request)
        .filter(|request| request["method"] == SUBMIT)
        .collect();
    let [withheld, _repeated, later @ ..] = submitted.as_slice() else { panic!("{submitted:?}") };
    assert!(
        later.iter().all(|request| operation(request).arguments != operation(withheld).arguments)
    );
    let reply = proxy.forward(withheld);
    assert_eq!(reply["error"]["data"]["details"]["refusal"], "spent", "{reply}");

    // `wallet open` asks no node, so it lists the payment until a command has shown its outcome.
    assert_eq!(shown(&alice), [json!([]), json!(["600"])]);
    assert_eq!(alice.done("open --finish KEY")["payments"][0]["outcome"], "void");
    assert_eq!(shown(&alice), [json!([]), json!([])]);
    assert_eq!([&alice, &bob, &carol].map(User::balance), [990, 0, 10]);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn an_expired_payment_never_runs_and_repeating_its_command_pays_once() {
    let _turn = turn();
    let (library, dir) = (preload::compile("wrongclock"), tempfile::tempdir().unwrap());
    let switch = dir.path().join("later");
    let dev = Dev::start_with(&[], |command| {
        command.env("LD_PRELOAD", &library).env("WRONGCLOCK_WHILE", &switch);
        command.env("WRONGCLOCK_S", JUMP.as_secs().to_string());
    });
    let proxy = dev.proxy();
    let (alice, bob, carol) = (dev.user_behind(&proxy, 0), dev.user_behind(&proxy, 1), dev.user(2));
    carol.done("pool");
    let send = format!("send KEY --to {} --amount 600", carol.address());
    let exit = format!("unshield KEY --to {} --amount all", dev.account(2));
    proxy.lie(SUBMIT, |_, _| refusal("bad_proof"));
    for (user, line) in [(&alice, &send), (&bob, &exit)] {
        user.done("shield KEY --amount 1000");
        user.fails(line, 3, "bad_proof");
    }
    proxy.be_honest();
    let withheld: Vec<Operation> = proxy
        .seen()
        .iter()
        .filter(|(request, _)| request["method"] == SUBMIT)
        .map(|(request, _)| operation(request))
        .collect();
    assert_eq!(withheld.len(), 2);

    std::fs::write(&switch, "").unwrap();
    let endpoint = &Process::endpoints(&dev.line)[0];
    endpoint.wait_epoch(endpoint.snapshot(ShardAddress::ROOT, None).unwrap().epoch.0 + 3);
    assert_eq!(alice.done("open --finish KEY")["payments"][0]["outcome"], "void");
    assert_eq!(shown(&alice), [json!([]), json!([])]);
    assert_eq!(shown(&bob), [json!([]), json!(["1000"])]);

    // The call that carries a transfer expires too, but an endpoint can sign a new one.
    let mut rng = Rng(1);
    for old in withheld {
        let now_us = u64::try_from((UNIX_EPOCH.elapsed().unwrap() + JUMP).as_micros()).unwrap();
        let key = rng.key();
        let signed =
            Operation { caller: key.public(), expires_us: now_us + CALL_US / 2, ..old }.sign(&key);
        let params = json!({ "operation": hex::encode(signed.to_bytes()) });
        let reply = proxy
            .forward(&json!({ "jsonrpc": "2.0", "id": 1, "method": SUBMIT, "params": params }));
        assert_eq!(reply["error"]["data"]["details"]["refusal"], "expired", "{reply}");
    }
    assert_eq!([&alice, &bob, &carol].map(User::balance), [1000, 1000, 0]);

    // Alice's command makes a new payment, and Bob's continues his open one.
    for (user, line, is_resumed) in [(&alice, &send, false), (&bob, &exit, true)] {
        let paid = user.done(line);
        assert_eq!((&paid["resumed"], &paid["transfers"]), (&json!(is_resumed), &json!(1)));
        assert_eq!(user.done("open --finish KEY")["payments"], json!([]));
    }
    assert_eq!([&alice, &bob, &carol].map(User::balance), [400, 0, 600]);
    assert_eq!(carol.get("pool", "shielded"), "1000");
}

/// Makes the endpoint pass on one more transfer, and refuse all later ones.
fn pass_only_one(proxy: &Proxy) {
    let has_passed = AtomicBool::new(false);
    proxy.lie(SUBMIT, move |_, pass_on| {
        if has_passed.swap(true, Ordering::Relaxed) { refusal("bad_proof") } else { pass_on() }
    });
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_payment_that_ends_halfway_keeps_its_id_and_makes_no_transfer_after_its_deadline() {
    let _turn = turn();
    let (library, dir) = (preload::compile("wrongclock"), tempfile::tempdir().unwrap());
    let switch = dir.path().join("later");
    let dev = Dev::start_with(&[], |command| {
        command.env("LD_PRELOAD", &library).env("WRONGCLOCK_WHILE", &switch);
        command.env("WRONGCLOCK_S", JUMP.as_secs().to_string());
    });
    let proxy = dev.proxy();
    let (alice, bob, carol) = (dev.user_behind(&proxy, 0), dev.user_behind(&proxy, 1), dev.user(2));
    carol.done("pool");
    for user in [&alice, &bob].repeat(3) {
        user.done("shield KEY --amount 1000");
    }

    // Bob's first exit runs, and another payment takes the note of his second one.
    let exit =
        format!("unshield KEY --to {} --amount all --id {}", dev.account(2), smt_client::new_id());
    pass_only_one(&proxy);
    bob.fails(&exit, 3, "bad_proof");
    proxy.be_honest();
    bob.done(&format!("send KEY --to {} --amount 10", carol.address()));
    let ended = &bob.done("open --finish KEY")["payments"][0];
    assert_eq!((&ended["outcome"], &ended["amount"]), (&json!("paid"), &json!("2000")));
    let repeated = bob.done(&exit);
    assert_eq!(
        (&repeated["resumed"], &repeated["left"], bob.balance()),
        (&json!(true), &json!("990"), 990)
    );

    // Alice's merge runs only after her command has ended.
    proxy.lie(SUBMIT, |_, _| refusal("bad_proof"));
    alice.fails(&format!("send KEY --to {} --amount 2500", carol.address()), 3, "bad_proof");
    proxy.be_honest();
    let (merge, _) =
        proxy.seen().into_iter().rfind(|(request, _)| request["method"] == SUBMIT).unwrap();
    assert!(proxy.forward(&merge)["result"].is_object());
    std::fs::write(&switch, "").unwrap();
    let endpoint = &Process::endpoints(&dev.line)[0];
    endpoint.wait_epoch(endpoint.snapshot(ShardAddress::ROOT, None).unwrap().epoch.0 + 3);
    assert_eq!(alice.done("open --finish KEY")["payments"][0]["outcome"], "void");
    assert_eq!([&alice, &carol].map(User::balance), [3000, 10]);
}
