//! What a cut does with messages for objects when too many wait.

use crate::common::{NETWORK, owners, parcels, value};
use crate::store::Store;
use smt_consensus::Ledger;
use smt_ledger::ShardLedger;
use smt_types::credit::{Content, Credit, Parcel};
use smt_types::{Address, Amount, Bounded, Domain, Genesis, PaymentId, Seq, ShardAddress, hash};

/// Addresses of objects in a shard.
fn objects(shard: ShardAddress) -> impl Iterator<Item = Address> {
    let all = (0u32..).map(|number| Address::of_object(hash::hash_of(Domain::Object, &number).0));
    all.filter(move |address| shard.contains(address))
}

#[test]
fn a_full_shard_refuses_the_busiest_receiver_first_and_free_messages_before_payments() {
    let [here, there] = [0, 1].map(|index| ShardAddress::new(1, index).unwrap());
    let owner = &owners(1, 1)[0][0];
    let accounts = Bounded::truncated(vec![(owner.address, Amount(100))]);
    let mut genesis = Genesis::development(NETWORK, 1, Bounded::default(), accounts);
    genesis.limits.arrivals_max = 4;
    let (mut ledger, mut store) =
        (ShardLedger::genesis(&genesis, here).unwrap().0, Store::default());
    store.write(ledger.writes());
    let [object, other] = objects(here).take(2).collect::<Vec<_>>()[..] else { panic!() };
    let payer = objects(there).next().unwrap();
    let mut numbers = 0u64..;
    let mut credit = |payee, amount, content| {
        let seq = Seq(numbers.next().unwrap());
        Credit {
            payer,
            seq,
            payment: PaymentId(hash::hash_of(Domain::Object, &seq)),
            payee,
            amount: Amount(amount),
            content,
        }
    };
    let (paid, message) =
        (Content::default, || Content::Memo(smt_types::payment::call_memo(1, &[]).unwrap()));
    // One receiver gets half of the places, and the next one half of the rest. No message is
    // pending, so the reply is forged.
    let first =
        [credit(object, 0, message()), credit(object, 1, paid()), credit(object, 2, paid())];
    let second = [
        credit(other, 4, paid()),
        credit(object, 8, paid()),
        credit(object, 16, Content::refusal("", "")),
    ];
    let signed = owner.pay(0, other, 32);

    for (epoch, count, credits, payments) in
        [(1, 3, &first[..], vec![]), (2, 6, &second[..], vec![(&signed).into()])]
    {
        let (value, credits) = (
            value(here, epoch, &[], &[(there, count, epoch)]),
            [(there, parcels(ledger.cursor(there), credits))],
        );
        let mut writes = Vec::new();
        ledger.check_cut(&value, &payments, &credits).unwrap();
        let (arrivals, _) = ledger.decide(&value, &payments, &credits, &mut writes).unwrap();
        assert_eq!(
            arrivals.paid.iter().map(|back| back.amount.0).sum::<u64>(),
            if epoch == 1 { 0 } else { 4 + 8 }
        );
        store.write(writes);
    }
    let returns = [&first[0], &second[0], &second[1]].map(|credit| {
        credit.refused("shard_busy", "too many messages wait for this object and its shard")
    });
    let after_first = parcels(Default::default(), &returns[..1])[0].after();
    assert_eq!(
        ledger.outbox(there),
        Parcel::new(after_first, returns[1..].to_vec()).unwrap().after()
    );
    assert_eq!(ledger.live_objects().arrivals(), 2 + 1);
    let balances = [owner.address, object, other]
        .map(|address| ledger.cut_account(&address).map(|account| account.balance.0));
    assert_eq!((balances, ledger.supply()), ([Some(68), Some(1 + 2 + 16), Some(32)], Amount(119)));
    assert_eq!(ShardLedger::open(here, &store).unwrap().state_root(), ledger.state_root());
}
