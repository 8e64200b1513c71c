//! A deposit's id holds on every device. A transfer's id holds only on its own, and stays there.

use super::user::User;
use super::{Dev, SUBMIT, operation};
use crate::support::net::{smt, text, turn};
use serde_json::json;
use smt_client::new_id;

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_deposit_repeats_on_another_device_after_the_fee_has_risen() {
    let _turn = turn();
    let dev = Dev::start(&["--public-limits"]);
    let (phone, laptop) = (dev.user(0), dev.user(0));
    let least = |user: &User| user.get("pool", "least_deposit").parse::<u64>().unwrap();
    let (id, amount) = (new_id(), least(&phone));
    let shield = format!("shield KEY --amount {amount} --id {id} --timeout 120");
    let first = phone.done(&shield);

    // The price of storage doubles as the shard sells it.
    for units in (1..).map(|step: u32| (step * 1_000).to_string()) {
        let mut fund = smt(&["object", "fund", "--units", &units, "--from", "dev1", "--yes"]);
        fund.args(["--rpc", &phone.url, "--wallet-dir", "wallet"]).current_dir(&phone.dir);
        let output = fund.output().unwrap();
        assert!(output.status.success(), "{}", text(&output));
        if least(&laptop) > amount {
            break;
        }
    }
    let again = laptop.done(&shield);
    for field in ["id", "shielded", "storage_fee"] {
        assert_eq!(again[field], first[field], "{field}");
    }
    assert_eq!(
        (&again["resumed"], json!(laptop.balance().to_string())),
        (&json!(true), first["shielded"].clone())
    );
    let more = format!("shield KEY --amount {}", least(&laptop));
    dev.user(0).fails(&format!("{more} --id {id}"), 1, "id_mismatch");
    laptop.fails(
        &format!("shield KEY --amount {amount} --id {}", new_id()),
        3,
        "deposit_too_small",
    );

    // Another id makes another memo, so that observers cannot tell whose notes these are.
    laptop.done(&more);
    let history = laptop.done(&format!("history {}", dev.account(0)));
    let [second, first] =
        [0, 1].map(|at| history["entries"][at]["memo"].as_str().unwrap().to_owned());
    assert_ne!(first[..80], second[..80]);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn the_id_of_a_transfer_never_reaches_the_network() {
    let _turn = turn();
    let dev = Dev::start(&[]);
    let proxy = dev.proxy();
    let (phone, laptop, bob) =
        (dev.user_behind(&proxy, 0), dev.user_behind(&proxy, 0), dev.user(1));
    bob.done("pool");
    phone.done("shield KEY --amount 1000");
    let id = new_id();
    let send = format!("send KEY --to {} --amount 100 --id {id}", bob.address());
    assert_eq!(phone.done(&send)["request_id"], id.to_string());
    assert_eq!((&phone.done(&send)["resumed"], bob.balance()), (&json!(true), 100));
    phone.fails(&format!("cancel {id} KEY"), 1, "id_mismatch");
    assert_eq!((&laptop.done(&send)["resumed"], bob.balance()), (&json!(false), 200));

    let seen = proxy.seen();
    let all = json!(seen).to_string();
    assert!(!all.contains(&id.to_string()) && !all.contains(&hex::encode(id.0)));
    for (request, _) in seen.iter().filter(|(request, _)| request["method"] == SUBMIT) {
        let call = operation(request);
        assert!(call.lane != id.lane() && call.expires_us != id.expires_us());
    }
}
