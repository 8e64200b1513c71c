//! The lists that the explorer shows, as a node of another shard serves them.

use crate::support::net::{Caller, Endpoint, LONG, Local, Net, Rng, eventually, node};
use serde_json::json;
use smt_api::methods;
use smt_api::schema::{
    Activity, ActivityQuery, ActivityStep, ById, Empty, LISTED_MAX, OperationQuery,
    OperationsQuery, WaitFor,
};
use smt_api::wire::{Decimal, Hex32};
use smt_types::ShardAddress;
use std::time::Instant;

fn activity(at: &Endpoint, is_wanted: impl Fn(&Activity) -> bool) -> Activity {
    eventually("the activity is complete", LONG, || {
        match at.client.call::<methods::GetActivity>(&ActivityQuery::default()) {
            Ok(activity) if is_wanted(&activity) => Ok(activity),
            other => Err(format!("{other:?}")),
        }
    })
}

fn total(activity: &Activity, of: fn(&ActivityStep) -> Decimal<u64>) -> u64 {
    activity.series.iter().map(|step| of(step).0).sum()
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn any_node_lists_payments_operations_and_objects_of_all_shards() {
    let mut local = Local::start(3, 3, 500);
    let (net, shards) = (local.net.clone(), local.net.shards());
    let far = net.at(node(shards[0], 0));
    payments_have_the_times_that_their_gateways_have_measured(&net, shards[1], far);
    operations_are_listed_and_paged_backwards(net.at(node(shards[1], 0)), far);

    let accounts = far.client.call::<methods::GetDevelopmentAccounts>(&Empty {}).unwrap().accounts;
    assert_eq!(
        (&accounts[0].address, &accounts[0].secret.0),
        (&net.people[0].text(), net.people[0].key.seed())
    );
    assert!(
        far.client
            .call::<methods::GetProofStatus>(&Empty {})
            .unwrap()
            .reason
            .unwrap()
            .contains("prover")
    );

    net.of(shards[2]).for_each(|endpoint| local.stop(endpoint.node));
    let rest = activity(far, |activity| {
        activity.silent == [shards[2].into()] && activity.payments.len() == 3
    });
    assert_eq!(
        Vec::from_iter(rest.shards.into_iter().map(|shard| shard.connected)),
        [[0, 1, 2]; 2]
    );
}

fn payments_have_the_times_that_their_gateways_have_measured(
    net: &Net,
    shard: ShardAddress,
    far: &Endpoint,
) {
    let [payer, payee] = net.pair(shard);
    let pay = |(gateway, seq): (&Endpoint, u64)| {
        let begin = Instant::now();
        (
            gateway.pay(&net.sign(&payer, seq, &payee, 7), WaitFor::Final).id,
            begin.elapsed().as_micros(),
        )
    };
    let paid: Vec<(Hex32, u128)> = net.of(shard).zip(0..).map(pay).collect();
    let seen = activity(far, |activity| {
        [total(activity, |step| step.payments), total(activity, |step| step.timed)] == [3, 3]
    });
    assert_eq!(seen.payments.len(), 3);
    for (listed, (id, waited_us)) in seen.payments.iter().rev().zip(paid) {
        assert_eq!((listed.id, &listed.payer, listed.amount.0), (id, &payer.text(), 7));
        assert!(
            (1..=waited_us).contains(&listed.final_us.0.into()),
            "{listed:?} after {waited_us} µs"
        );
        let timing = eventually("its gateway answers", LONG, || {
            far.client
                .call::<methods::GetTiming>(&ById { id })
                .ok()
                .and_then(|timing| timing.time_us.zip(timing.final_us))
                .ok_or("no time")
        });
        assert_eq!(timing, (listed.time_us, listed.final_us));
    }
}

fn operations_are_listed_and_paged_backwards(near: &Endpoint, far: &Endpoint) {
    let mut caller = Caller::new(near, Rng(1).key());
    let mut ordinals: Vec<u64> =
        (0..25).map(|_| caller.call(near, "add", &json!(["n", 1])).1).collect();
    ordinals.reverse();
    let seen = activity(far, |activity| total(activity, |step| step.operations) == 25);
    assert_eq!(
        Vec::from_iter(seen.operations.iter().map(|operation| operation.ordinal.0)),
        ordinals[..LISTED_MAX]
    );
    assert_eq!(seen.operations[0].method_name.as_deref(), Some("add"));
    assert_eq!((&seen.objects[0].object, seen.objects[0].operations.0), (&caller.object, 25));
    let query = OperationQuery { ordinal: Some(Decimal(ordinals[0])), ..OperationQuery::default() };
    assert_eq!(far.client.call::<methods::GetOperation>(&query).unwrap().id, seen.operations[0].id);

    // Another object is busy afterwards. Calls of a method that it lacks are operations too.
    let registry =
        Caller { object: near.info().unwrap().registry, ..Caller::new(near, Rng(2).key()) };
    for seq in 0..12 {
        let signed = Caller { seq, ..registry.clone() }.sign("999", &json!([]));
        assert!(near.operate(&signed).is_err());
    }
    activity(far, |activity| activity.operations.first().is_some_and(|operation| operation.failed));
    let mut query = OperationsQuery {
        object: caller.object,
        from: None,
        before: Some(Decimal(u64::MAX)),
        limit: Some(5),
    };
    for wanted in ordinals.chunks(5) {
        let page = far.client.call::<methods::GetOperations>(&query).unwrap();
        assert_eq!(
            Vec::from_iter(page.operations.iter().map(|operation| operation.ordinal.0)),
            wanted
        );
        query.before = Some(page.next);
    }
    assert_eq!(query.before, Some(Decimal(0)));
}
