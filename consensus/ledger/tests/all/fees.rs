//! The flat fee: what covers it, who collects it and when, and which genesis may name it.

use crate::common::{Owner, genesis, owners, value};

use smt_consensus::ports::{ApplyError, CutError, Known, Ledger};
use smt_ledger::ShardLedger;
use smt_types::genesis::GenesisError;
use smt_types::{Address, Amount, Bounded, Genesis, Limits, Prices, ShardAddress, SignedPayment};

const HERE: ShardAddress = ShardAddress::new(1, 0).unwrap();
const PRICES: Prices = Prices { fee: Amount(10), unit_price: Amount(1), units_max: 16 };

/// Three shards with a fee of 10. The payer has 100, and `collector` is the fee account of its
/// shard.
fn priced(payer: &Owner, collector: &Owner) -> Genesis {
    let limits = Limits { prices: Some(PRICES), ..Limits::PUBLIC };
    let genesis = genesis(1, vec![(payer.address, Amount(100))]).with_limits(limits);
    let fee_accounts = [&[collector.address], &genesis.fee_accounts[1..]].concat();
    Genesis { fee_accounts: Bounded::truncated(fee_accounts), ..genesis }
}

fn known(payments: &[SignedPayment]) -> Vec<Known<'_>> {
    payments.iter().map(Known::from).collect()
}

fn balance(ledger: &ShardLedger, owner: &Owner) -> u64 {
    ledger.account(&owner.address).unwrap_or_default().balance.0
}

#[test]
fn a_balance_must_cover_amount_and_fee_when_applied_and_in_a_cut() {
    let all = owners(1, 3);
    let [payer, payee, collector] = &all[0][..] else { panic!("three owners a shard") };
    let (mut ledger, _) = ShardLedger::genesis(&priced(payer, collector), HERE).unwrap();
    for amount in [91, 100, u64::MAX - 9, u64::MAX] {
        let payment = [payer.pay(0, payee.address, amount)];
        assert_eq!(
            ledger.apply(known(&payment)[0]),
            Err(ApplyError::Unfunded { balance: Amount(100) })
        );
        assert!(matches!(
            ledger.check_cut(&value(HERE, 1, &[], &[]), &known(&payment), &[]),
            Err(CutError::Negative(_) | CutError::Overflow)
        ));
    }
    let all_of_it = [payer.pay(0, payee.address, 90)];
    assert_eq!(ledger.apply(known(&all_of_it)[0]), Ok(()));
    assert_eq!(ledger.check_cut(&value(HERE, 1, &[], &[]), &known(&all_of_it), &[]), Ok(()));
    assert_eq!(balance(&ledger, payer), 0);
}

#[test]
fn a_cut_collects_the_fees_of_its_payments_and_none_for_a_void() {
    let all = owners(1, 2);
    let ([payer, collector], far) = (&all[0][..], &all[2][0]) else { panic!("two owners a shard") };
    let (mut ledger, _) = ShardLedger::genesis(&priced(payer, collector), HERE).unwrap();
    let paid = [(0, collector), (1, far), (2, far), (3, far)]
        .map(|(seq, payee)| payer.pay(seq, payee.address, 5));
    known(&paid).into_iter().for_each(|payment| ledger.apply(payment).unwrap());
    ledger.credit(known(&paid)[0]);
    assert_eq!(
        (balance(&ledger, payer), balance(&ledger, collector)),
        (40, 5),
        "no fee can be spent before its cut"
    );

    // The third payment is void, and the fourth stays ahead of the cut.
    let cut = value(HERE, 1, &[payer.slot(2)], &[]);
    let (arrivals, snapshot) =
        ledger.decide(&cut, &known(&paid[..2]), &[], &mut Vec::new()).unwrap();
    assert_eq!(arrivals.fees, Some((collector.address, Amount(20))));
    assert_eq!(
        (snapshot.supply, snapshot.displaced.len()),
        (Amount(95), 1),
        "only what is sent leaves the shard"
    );
    assert_eq!((balance(&ledger, payer), balance(&ledger, collector)), (55, 25));

    // The fee account pays the fee like anybody, and gets it back with the cut.
    let both = [paid[3].clone(), collector.pay(0, payer.address, 15)];
    ledger.apply(known(&both)[1]).unwrap();
    assert_eq!(balance(&ledger, collector), 0);
    let (_, snapshot) =
        ledger.decide(&value(HERE, 2, &[], &[]), &known(&both), &[], &mut Vec::new()).unwrap();
    assert_eq!(
        (balance(&ledger, payer), balance(&ledger, collector), snapshot.supply),
        (70, 20, Amount(90))
    );
}

#[test]
fn a_genesis_with_absurd_limits_or_the_wrong_fee_accounts_is_refused() {
    let all = owners(1, 2);
    let good = priced(&all[0][0], &all[0][1]);
    assert_eq!(good.check_shape(), Ok(()));
    let with = |prices| Limits { prices: Some(prices), ..good.limits };
    for limits in [
        Limits { fuel_per_second: 0, ..good.limits },
        Limits { bytes_per_second: 0, ..good.limits },
        Limits { bytes_per_second: u64::MAX, ..good.limits },
        with(Prices { fee: Amount(0), ..PRICES }),
        with(Prices { fee: Amount(100), ..PRICES }),
        with(Prices { unit_price: Amount(0), ..PRICES }),
        with(Prices { unit_price: Amount(1 << 48), ..PRICES }),
        with(Prices { units_max: 0, ..PRICES }),
    ] {
        assert!(
            matches!(
                Genesis { limits, ..good.clone() }.check_shape(),
                Err(GenesisError::Limits(_))
            ),
            "{limits:?}"
        );
    }
    let [here, second, third] = good.fee_accounts[..] else { panic!("three shards") };
    let object = Address::of_object(here.0);
    for accounts in
        [vec![], vec![here, second], vec![second, here, third], vec![object, second, third]]
    {
        let genesis = Genesis { fee_accounts: Bounded::truncated(accounts), ..good.clone() };
        assert_eq!(genesis.check_shape(), Err(GenesisError::FeeAccounts));
    }
    assert_eq!(
        Genesis { limits: Limits::DEVELOPMENT, ..good }.check_shape(),
        Err(GenesisError::FeeAccounts)
    );
}
