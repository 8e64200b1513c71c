//! A faulty replica burns the pool's gas, and a user withdraws all the same.

use super::proxy::Proxy;
use super::user::User;
use super::{SUBMIT, operation, refusal};
use crate::support::join::{Home, Network, Running, SEED};
use crate::support::liar::Inside;
use crate::support::net::{LONG, Person, Rng, eventually, turn};
use futures::future::join_all;
use serde_json::json;
use smt_client::Key;
use smt_genesis::load_account;
use smt_harness::{output, probe};
use smt_pool::{Data as _, Transfer};
use smt_types::address::Hrp;
use smt_types::{Bounded, Operation, Payer, ShardAddress};

#[test]
#[ignore = "slow: scripts/test networks"]
fn a_funded_key_pays_for_an_exit_after_a_replica_has_burnt_the_gas_of_the_pool() {
    let _turn = turn();
    let home = Home::empty("1", 4);
    let flags = format!(
        "--seed {SEED} --epoch-ms 400 --public-limits --accounts 1 --balance 1000000000000"
    );
    output(&mut home.genesis(&flags)).unwrap();
    let nodes = home.nodes();
    let faulty = Inside::start(&home.listed(nodes[3]), None);
    let start = |node: &_| (*node, Running::start(home.listed(*node)));
    let network = Network { running: nodes[..3].iter().map(start).collect() };
    let honest = &network.endpoints()[0];
    probe::wait_ready(honest.client.url(), LONG).unwrap();
    let (proxy, key) = (Proxy::before(honest), load_account(SEED, ShardAddress::ROOT, 0));
    let alice = User::with_account(&proxy.url, &Key::from(key.clone()).export());
    alice.done("shield KEY --amount 100000000 --timeout 120");
    let (mut rng, pool) = (Rng(1), alice.get("pool", "pool"));
    let shop = Person::new(rng.key(), 0);
    let exit = format!("unshield KEY --to {} --amount all", shop.text());

    // The replica copies a transfer and swaps its nullifiers, which makes its proof false. Honest
    // gateways would try such a call and refuse it, but this one passes it straight to the log.
    proxy.lie(SUBMIT, |_, _| refusal("bad_proof"));
    alice.fails(&exit, 3, "bad_proof");
    proxy.be_honest();
    let submitted = proxy.seen().into_iter().rfind(|(request, _)| request["method"] == SUBMIT);
    let call = operation(&submitted.unwrap().0);
    let (mut transfer,) = <(Transfer,)>::from_bytes(&call.arguments).unwrap();
    transfer.spend.nullifiers.reverse();
    let call = Operation { arguments: Bounded::truncated(transfer.to_arguments()), ..call };
    let gas = || {
        let reply =
            honest.client.call_value("smt_getResources", json!({ "address": pool })).unwrap();
        ["balance", "kept"].map(|name| reply["gas"][name].as_str().unwrap().parse::<u64>().unwrap())
    };
    eventually("the pool's gas is burnt", LONG, || {
        let calls = (0..16).map(|_| rng.key()).map(|key| {
            faulty
                .member()
                .replica()
                .operate(Operation { caller: key.public(), ..call.clone() }.sign(&key))
        });
        faulty.runtime.block_on(join_all(calls));
        let [balance, kept] = gas();
        (balance < kept + smt_types::gas::CALL_GAS).then_some(()).ok_or(balance)
    });

    let before = proxy.seen().len();
    let printed = alice.fails(&exit, 3, "no_gas");
    assert!(printed.contains("--gas-from"), "{printed}");
    let with_key = format!("{exit} --gas-from own");
    let unconfirmed = alice.command(&with_key).output().unwrap();
    assert!(!unconfirmed.status.success(), "the wallet asks before it links the key");
    let payers = || -> Vec<_> {
        let sent =
            proxy.seen().split_off(before).into_iter().filter(|(it, _)| it["method"] == SUBMIT);
        sent.map(|(request, _)| operation(&request)).map(|it| (it.payer, it.caller)).collect()
    };
    assert!(
        payers().iter().all(|(payer, caller)| *payer == Payer::Object && *caller != key.public())
    );

    // A withdrawal that cannot be made buys no gas.
    let too_much = with_key.replace("all", "900000000");
    alice.fails(&format!("{too_much} --yes"), 1, "insufficient_funds");
    let address = key.public().address().to_bech32(Hrp::Dev);
    let bought =
        honest.client.call_value("smt_getResources", json!({ "address": address })).unwrap();
    assert_eq!(bought["gas"]["balance"], "0");

    let balance = alice.balance();
    alice.sees(&format!("{with_key} --yes"), "everybody will see that the key of --gas-from");
    assert_eq!((payers().pop(), alice.balance()), (Some((Payer::Caller, key.public())), 0));
    let paid = eventually("the shop is paid", LONG, || match honest.account(&shop) {
        Ok(account) if account.balance.0 > 0 => Ok(account.balance.0),
        other => Err(format!("{other:?}")),
    });
    assert!(paid > balance * 9 / 10 && paid < balance, "{paid} of {balance}");
}
