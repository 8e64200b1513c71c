//! What honest users do and see.

use crate::shard::{STRANGER, Shard};
use crate::world::*;
use smt_pool::*;
use smt_types::{Address, Amount, Limits, Seq};
use smt_zk::artefacts;

fn history(world: &World, user: u8) -> Vec<(EventKind, u64, u64)> {
    world
        .account(user)
        .history
        .into_iter()
        .map(|event| (event.kind, event.amount.0, event.fees.0))
        .collect()
}

#[test]
fn money_goes_in_changes_hands_and_comes_out_with_real_proofs() {
    let (mut world, prover) = (World::new(&[5_000]), Prover::development().unwrap());
    assert_eq!(
        prover.verifying_key(),
        VerifyingKey::development(),
        "run scripts/generate pool --write"
    );
    assert!(prover.verifying_key().is_insecure());
    assert_eq!(world.state::<Terms>(b"terms\0"), world.pool.terms);
    for (user, order, payment) in
        [(ANN, send(BOB, 3_000), None), (BOB, withdraw(1_000), Some(0)), (BOB, exit(), Some(1))]
    {
        let transfer = prover.prove(&world.draft(user, &order).unwrap()).unwrap();
        assert_eq!(world.status(&transfer), Status::Open);
        world.submit(&transfer).unwrap();
        assert_eq!(world.status(&transfer), Status::Done(payment.map(Seq)));
    }
    let sent = EventKind::Sent { payee: Some(key(BOB).viewing_key().address()) };
    assert_eq!(history(&world, ANN), [(EventKind::Deposited, 5_000, 30), (sent, 3_000, 60)]);
    let received = EventKind::Received { memo: "for tea".into() };
    let [part, rest] = [(0, String::new()), (1, "x".repeat(64))]
        .map(|(number, memo)| EventKind::Withdrawn { payee: SHOP, number: Seq(number), memo });
    assert_eq!(
        history(&world, BOB),
        [(received, 3_000, 0), (part, 1_000, 70), (rest, 1_890, GAS_FEE + FEE)]
    );
    assert_eq!((world.shard.balance(SHOP), world.head().shielded), (2_890, 1_940));
    assert_eq!(world.account(3), Account::default());
}

#[test]
fn a_pool_with_its_own_key_takes_only_proofs_under_that_key() {
    let folder = tempfile::tempdir().unwrap();
    let prover = Prover::open(&Prover::solo(folder.path()).unwrap().1).unwrap();
    prover.check().unwrap();
    let own = prover.verifying_key();
    assert!(own.is_solo() && !own.is_insecure());
    let mut shard = Shard::new(Limits::DEVELOPMENT);
    shard.terms.key = own.as_bytes().to_vec();
    let mut world = World::of(shard, 0);
    assert_eq!(VerifyingKey::read(&world.pool.terms.key).unwrap(), own);
    world.deposit(ANN, 5).unwrap();
    assert_eq!(world.run(ANN, &exit()).unwrap_err(), "bad_proof");
    world.submit(&prover.prove(&world.draft(ANN, &exit()).unwrap()).unwrap()).unwrap();
}

#[test]
fn a_trial_notices_a_proving_key_with_the_right_verifying_key_and_wrong_points() {
    let (folder, mut key) = (tempfile::tempdir().unwrap(), artefacts::insecure_key(&R1CS).unwrap());
    key.h_query.swap(0, 1);
    let file = artefacts::keep(folder.path(), CIRCUIT, &key, &Default::default())
        .unwrap()
        .with_extension("key");
    assert!(matches!(Prover::open(&file).unwrap().check(), Err(ProverError::FalseProof)));
}

#[test]
fn equal_notes_are_all_spent_after_as_many_merges_as_it_takes() {
    let mut world = World::new(&[1_000; 4]);
    let short = DraftError::Insufficient { have: Amount(3_880), need: Amount(3_881) };
    assert_eq!(world.draft(ANN, &send(BOB, 3_821)).err(), Some(short));
    for is_merge in [true, true, false] {
        let draft = world.draft(ANN, &send(BOB, 3_820)).unwrap();
        assert_eq!(draft.is_merge, is_merge);
        world.submit(&prove_quickly(&draft)).unwrap();
    }
    assert_eq!([ANN, BOB].map(|user| world.account(user).balance().0), [0, 3_820]);
}

#[test]
fn impossible_orders_have_no_draft() {
    let world = World::new(&[1_000]);
    let error = |user, order| world.draft(user, &order).err().unwrap();
    assert_eq!(error(ANN, send(BOB, 0)), DraftError::ZeroAmount);
    assert_eq!(error(ANN, Order::Exit { payee: SHOP, memo: "x".repeat(65) }), DraftError::LongMemo);
    let payee = Address::of_object([1; 32]);
    assert_eq!(error(ANN, Order::Exit { payee, memo: String::new() }), DraftError::ObjectPayee);
    assert!(matches!(error(ANN, withdraw(u64::MAX)), DraftError::Insufficient { .. }));
    assert!(matches!(error(BOB, exit()), DraftError::Insufficient { .. }));
}

#[test]
fn an_endpoint_can_neither_hide_nor_change_an_entry() {
    let mut world = World::new(&[1_000, 2_000]);
    let earlier = world.head();
    world.run(ANN, &send(BOB, 500)).unwrap();
    let (head, mut entries) = (world.head(), world.log().entries().to_vec());
    assert_eq!(Log::new(entries.clone(), &earlier).unwrap().entries(), &entries[..2]);
    assert_eq!(
        Log::new(entries[..2].to_vec(), &head).unwrap_err(),
        LogError::Short { got: 2, want: 3 }
    );
    assert_eq!(
        Log::new([1, 0, 2].map(|index| entries[index].clone()).into(), &head).unwrap_err(),
        LogError::Digest
    );
    let Action::Spend(spend) = &mut entries[2].action else {
        panic!("the last entry is a transfer")
    };
    spend.outputs.as_mut().unwrap()[0].ciphertext[40] ^= 1;
    assert_eq!(Log::new(entries, &head).unwrap_err(), LogError::Digest);
}

#[test]
fn a_copied_memo_never_shows_in_the_account_whoever_pays_first() {
    let mut world = World::new(&[]);
    let copy = |world: &mut World, amount| {
        world.shard.begin_payments(STRANGER, world.pool.address, amount, &memo(ANN, 0), 1);
        world.shard.settle().remove(0).outcome.unwrap();
    };
    copy(&mut world, 5_000 + STORAGE_FEE);
    assert_eq!(world.account(ANN), Account::default());
    world.deposit(ANN, 5_000 + STORAGE_FEE).unwrap();
    copy(&mut world, 777 + STORAGE_FEE);

    // Nor does it help to copy the salt from the log.
    let Action::Deposit(recorded, _) = world.log().entries()[1].action.clone() else {
        panic!("it is a deposit")
    };
    world.shard.begin_payments(
        STRANGER,
        world.pool.address,
        100 + STORAGE_FEE,
        &recorded.to_memo(),
        1,
    );
    world.shard.settle();
    assert_eq!(history(&world, ANN), [(EventKind::Deposited, 5_000, STORAGE_FEE)]);
    assert_eq!(world.account(ANN).history[0].entry, 1);
    world.run(ANN, &exit()).unwrap();
    assert_eq!((world.shard.balance(SHOP), world.head().shielded), (5_000 - GAS_FEE - FEE, 5_877));
}

#[test]
fn the_log_has_the_number_of_each_withdrawal_between_purchases_refusals_and_returns() {
    for limits in [Limits::PUBLIC, Limits::DEVELOPMENT] {
        let mut world = World::with(limits);
        world.deposit(ANN, 1 << 50).unwrap();
        let log = world.log();
        for number in 0..120 {
            let spend = world.longest([2 * number, 2 * number + 1], number % 5 > 0);
            world.forge(&log, spend.clone()).unwrap();
            match number % 12 {
                0 => assert_eq!(world.forge(&log, spend).unwrap_err(), "spent"),
                1 => assert_eq!(world.pay(5_000, "note").unwrap_err(), "bad_memo"),
                2 => world.deposit(BOB, 5_000).unwrap(),
                _ => {}
            }
        }
        let log = world.log();
        world.check_payments(&log);
        // The purchases have taken the other numbers.
        assert_eq!(
            log.entries().last().unwrap().payment.unwrap() >= 119 + 8,
            limits.prices.is_some()
        );
    }
}
