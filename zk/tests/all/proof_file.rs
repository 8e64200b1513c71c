//! Proof files and account paths under `smt-verify`, made from real ledgers' cuts. Their proofs are
//! made with the keys' secrets, because these tests are about bytes, keys and paths, not about
//! circuits.

use crate::common::{self, Keys, Network};
use crate::trapdoor::Trapdoor;
use ark_bn254::{Bn254, G1Affine, G2Affine};
use ark_ec::AffineRepr as _;
use ark_groth16::VerifyingKey;
use ark_serialize::CanonicalSerialize;
use smt_ledger::history::{Entry, Fate, StoredHistory, Transactions};
use smt_ledger::{AccountProof, light};
use smt_types::claim::{Claim, Tiling};
use smt_types::clock::SierpinskiClock;
use smt_types::crypto::{Field, poseidon};
use smt_types::hierarchy::global_root;
use smt_types::payment::{MAX_MEMO_BYTES, check_form};
use smt_types::seat::SeatChange;
use smt_types::{
    Address, Amount, Bounded, Canonical as _, Epoch, HandOver, RealChecker, ReplicaIndex,
    ShardAddress, SignedPayment, SnapshotHeader, Succession,
};
use smt_verify::{
    Account, KeyError, LinkError, MaxGap, Path, PathError, Payment, ProofFile, Refused, Turnover,
    Verified, audit,
};
use smt_zk::Origin;
use std::sync::Arc;

const TOP: ShardAddress = ShardAddress::ROOT;

fn bytes(points: &impl CanonicalSerialize) -> Vec<u8> {
    let mut bytes = Vec::new();
    points.serialize_compressed(&mut bytes).unwrap();
    bytes
}

/// A network of three shards after some cuts, and its proof file.
fn proven() -> (Network, Vec<u8>) {
    let mut network = Network::new(1, 3, 1000);
    network.cut(0, &[(1, 10), (2, 5)], &[]);
    network.cut(1, &[(0, 3)], &[0]);
    let file = network.origin.proof_file(&network.proof()).unwrap();
    (network, file)
}

/// Where the first shard's header is among the present ones.
fn place(network: &Network) -> light::Place {
    light::Place::among(&network.headers(), network.shards[0].header.shard).unwrap()
}

/// Checks files for the network's genesis hash, under its keys. It allows any gap, because the
/// tests leave shards at genesis.
fn reader(network: &Network) -> impl Fn(&[u8]) -> Result<Verified, Refused> + use<> {
    let key = smt_verify::VerifyingKey::read(&network.trapdoor(TOP).bytes()).unwrap();
    let (keys, genesis) = (network.keys.hash(), network.origin.hash());
    move |file| {
        smt_verify::verify_under_within(
            &key,
            keys.as_bytes(),
            file,
            genesis.as_bytes(),
            MaxGap::ANY,
        )
    }
}

#[test]
fn a_proof_file_is_refused_with_any_bit_flipped_and_for_another_genesis() {
    let (network, file) = proven();
    let check = reader(&network);
    assert_eq!((file.len(), smt_verify::PROOF_FILE_BYTES), (326, 326));
    let Verified { state, time_us, .. } = check(&file).unwrap();
    assert_eq!((state.epochs, time_us, state.supply), (2, 0, 3000));
    assert_eq!(state.global_root, *network.proof().claim.root.as_bytes());
    assert_eq!(ProofFile::from_bytes(&file).unwrap().to_bytes(), file);
    assert_eq!(reader(&Network::new(1, 3, 1001))(&file), Err(Refused::Genesis));
    for byte in 0..file.len() {
        // One bit of each byte: a check takes some milliseconds.
        let mut flipped = file.clone();
        flipped[byte] ^= 1 << (byte % 8);
        assert!(check(&flipped).is_err(), "byte {byte}");
    }
    for length in 0..file.len() {
        assert!(check(&file[..length]).is_err(), "{length} bytes");
    }
    // No built-in key has this hash.
    assert_eq!(smt_verify::verify_development(&file, &state.genesis), Err(Refused::OtherKey));
}

/// Whoever knows a key's secrets proves any state under it, also one that names a foreign genesis.
/// That this genesis hash commits to the key is what the forger cannot show.
#[test]
fn a_genesis_hash_is_that_of_one_key() {
    let (mut network, file) = proven();
    let (mut forged, mut richer) =
        (ProofFile::from_bytes(&file).unwrap(), ProofFile::from_bytes(&file).unwrap());
    richer.state.supply += 1;
    richer.proof =
        bytes(&network.trapdoor(TOP).prove(richer.claim().unwrap(), 1)).try_into().unwrap();
    assert_eq!(reader(&network)(&richer.to_bytes()), Err(Refused::Opening));
    // The same network, but its genesis hash has other keys.
    network.origin.keys = Field::from_u64(1);
    forged.state.genesis = *network.origin.hash().as_bytes();
    assert_eq!(reader(&network)(&forged.to_bytes()), Err(Refused::Opening));
}

/// The circuits prove all these claims.
#[test]
fn a_valid_proof_is_refused_unless_its_claim_is_global() {
    let (network, file) = proven();
    let (check, file) = (reader(&network), ProofFile::from_bytes(&file).unwrap());
    let refusal = |change: fn(&mut Claim)| {
        let mut claim = network.proof().claim;
        change(&mut claim);
        check(&ProofFile { proof: network.forge(TOP, claim).proof, ..file }.to_bytes()).err()
    };
    assert_eq!(refusal(|_| {}), None);
    assert_eq!(refusal(|claim| claim.balanced = false), Some(Refused::Proof));
    assert_eq!(refusal(|claim| claim.money += 1), Some(Refused::Proof));
    assert_eq!(refusal(|claim| claim.money += 1 << 64), Some(Refused::Proof));
    assert_eq!(refusal(|claim| claim.origin = claim.root), Some(Refused::Proof));
    assert_eq!(refusal(|claim| claim.flows[0][0].sent = 1), Some(Refused::Proof));
    assert_eq!(refusal(|claim| claim.flows[5][1].received = 1), Some(Refused::Proof));
}

/// The account of a network's only shard, as if that shard were one of 3^`level`, with made-up
/// flows and neighbours: the root and the path.
fn among_others(network: &Network, level: u8) -> (Field, Vec<u8>) {
    let (alone, shard) = (&network.shards[0].header, network.owner(0).shard(level));
    let entries = (1..=251u8).cycle().take(80 * usize::from(level));
    let clock: Vec<u8> = u32::from(level).to_le_bytes().into_iter().chain(entries).collect();
    let header = SnapshotHeader {
        shard,
        levels: SierpinskiClock::from_bytes(&clock, 1000).unwrap(),
        ..alone.clone()
    };
    let (mut root, mut path) = (header.poseidon(), [vec![1], header.to_bytes()].concat());
    for height in 0..u32::from(level) {
        let mut children =
            [10, 20].map(|number| Field::from_u64((number + height).into())).to_vec();
        path.extend(children.iter().flat_map(|sibling| *sibling.as_bytes()));
        children.insert((shard.index() / 3u32.pow(height) % 3) as usize, root);
        root = poseidon(&[children[0], children[1], children[2]]);
    }
    path.extend(&account_path(network)[1 + alone.to_bytes().len()..]);
    (root, path)
}

#[test]
fn an_account_is_shown_at_every_height_with_only_one_padding_and_one_key() {
    let mut network = Network::new(0, 3, 1000);
    network.cut(0, &[], &[]);
    let (alone, [step, join]) = (network.proof().claim, [1, 2].map(Trapdoor::new));
    for (level, replicas) in
        (0..=9).map(|level| (level, 3)).chain([0, 1, 2, 3, 8].map(|level| (level, 9)))
    {
        let tiling = Tiling::new(level, replicas).unwrap();
        let join_key = tiling.has_joins().then(|| join.bytes());
        network.keys = smt_zk::Keys::new(tiling, &step.bytes(), join_key.as_deref()).unwrap();
        network.origin = Origin { tiling, keys: network.keys.hash(), ..network.origin.clone() };
        let (check, (root, path)) = (reader(&network), among_others(&network, level));
        let file = network
            .origin
            .proof_file(&network.forge(TOP, Claim { root, ..alone.clone() }))
            .unwrap();
        let Path { header, shown, .. } = check(&[&file[..], &path].concat()).unwrap().path.unwrap();
        assert_eq!((header.level, shown.account().unwrap().entry), (level, Some((1000, 0))));
        let (_, of_other_height) = among_others(&network, (level + 1) % 10);
        assert_eq!(
            check(&[&file[..], &of_other_height].concat()),
            Err(Refused::Path(PathError::Root))
        );

        let file = ProofFile::from_bytes(&file).unwrap();
        for padding in (0..=u8::MAX).filter(|padding| *padding != file.opening.padding) {
            let other =
                ProofFile { opening: smt_verify::Opening { padding, ..file.opening }, ..file };
            assert!(check(&other.to_bytes()).is_err(), "level {level}, padding {padding}");
        }
        let other_key = if tiling.has_joins() { step } else { join };
        let proof = bytes(&other_key.prove(file.claim().unwrap(), 1)).try_into().unwrap();
        assert_eq!(check(&ProofFile { proof, ..file }.to_bytes()), Err(Refused::Proof));
    }
}

#[test]
fn a_path_is_refused_if_its_header_is_much_newer_than_the_oldest() {
    const SECOND: u64 = 1_000_000;
    let mut network = Network::new(0, 3, 1000);
    network.cut(0, &[], &[]);
    let (alone, [step, join]) = (network.proof().claim, [1, 2].map(Trapdoor::new));
    let time_us = network.shards[0].header.dense.time_us;
    for (level, usual_us) in
        [(1, 60 * SECOND), (2, 60 * SECOND), (3, 1800 * SECOND), (9, 1800 * SECOND)]
    {
        let tiling = Tiling::new(level, 3).unwrap();
        let join_key = tiling.has_joins().then(|| join.bytes());
        network.keys = smt_zk::Keys::new(tiling, &step.bytes(), join_key.as_deref()).unwrap();
        network.origin = Origin { tiling, keys: network.keys.hash(), ..network.origin.clone() };
        let (root, path) = among_others(&network, level);
        let file = |oldest_us: u64| {
            let proof = network.forge(TOP, Claim { root, oldest_us, ..alone.clone() });
            [network.origin.proof_file(&proof).unwrap(), path.clone()].concat()
        };
        let key = smt_verify::VerifyingKey::read(&network.trapdoor(TOP).bytes()).unwrap();
        let (keys, genesis) = (network.keys.hash(), network.origin.hash());
        let within = |oldest_us: u64, max_gap: MaxGap| {
            smt_verify::verify_under_within(
                &key,
                keys.as_bytes(),
                &file(oldest_us),
                genesis.as_bytes(),
                max_gap,
            )
            .map(|verified| (verified.time_us, verified.state.oldest_us))
        };
        for (max_gap, max_us) in [
            (MaxGap::DEFAULT, usual_us),
            (MaxGap::Usual { epoch_ms: 1000 }, usual_us),
            (MaxGap::Usual { epoch_ms: 200_000 }, 2000 * SECOND),
            (MaxGap::Micros(SECOND), SECOND),
        ] {
            let (allowed, oldest_us) = (time_us - max_us, time_us - max_us - 1);
            assert_eq!(within(allowed, max_gap), Ok((time_us, allowed)));
            assert_eq!(
                within(oldest_us, max_gap),
                Err(Refused::Gap { time_us, oldest_us, max_us })
            );
        }
        // Another shard is still at genesis.
        assert_eq!(
            network.verify(&file(0)),
            Err(Refused::Gap { time_us, oldest_us: 0, max_us: usual_us })
        );
        assert_eq!(within(0, MaxGap::ANY), Ok((time_us, 0)));
    }
}

#[test]
fn a_file_has_no_gap_without_a_path_or_with_a_path_at_genesis() {
    let mut network = Network::new(1, 3, 1000);
    network.cut(1, &[], &[]);
    let file = network.origin.proof_file(&network.proof()).unwrap();
    assert_eq!(network.verify(&file).unwrap().time_us, 0);
    assert_eq!(network.verify(&[file, account_path(&network)].concat()).unwrap().time_us, 0);
}

#[test]
fn an_account_is_shown_under_the_proven_root_and_nothing_else_is() {
    let (mut network, file) = proven();
    let (place, check) = (place(&network), reader(&network));
    let (address, never_paid) = (network.owner(0), Address([0; 32]));
    let with = |proof: &AccountProof, address: &Address, sums: &[u8]| {
        let path = light::account(&place, address, proof, sums).unwrap();
        [file.as_slice(), &path].concat()
    };
    let shown = |network: &Network, address: &Address| {
        let trie = network.shards[0].ledger.accounts_at(Epoch(1)).unwrap().build().unwrap();
        with(&trie.account_proof(address), address, &trie.sums(address))
    };
    let account = |file: &[u8]| check(file).unwrap().path.unwrap().shown.account().unwrap();
    let file = shown(&network, &address);
    let Account { address: whose, epoch, entry } = account(&file);
    assert_eq!((whose, epoch, entry), (address.0, 1, Some((985, 2))));
    assert_eq!(account(&shown(&network, &never_paid)).entry, None);
    for byte in (smt_verify::PROOF_FILE_BYTES..file.len()).step_by(3) {
        let mut altered = file.clone();
        altered[byte] ^= 1 << (byte % 8);
        assert!(check(&altered).is_err(), "byte {byte}");
    }
    for length in (smt_verify::PROOF_FILE_BYTES + 1..file.len()).step_by(7) {
        assert!(check(&file[..length]).is_err(), "{length} bytes");
    }
    // While the ledger goes on, the proven cut stays provable.
    network.cut(0, &[(1, 100)], &[1]);
    network.cut(0, &[(1, 100)], &[]);
    assert_eq!(shown(&network, &address), file);
    let ledger = &network.shards[0].ledger;
    let trie = ledger.accounts_at(Epoch(3)).unwrap().build().unwrap();
    let newest = trie.account_proof(&address);
    assert_eq!(Some(&newest), ledger.account_proof(&address).as_ref());
    assert_eq!(
        check(&with(&newest, &address, &trie.sums(&address))),
        Err(Refused::Path(PathError::State))
    );
    // Without what shows that balances add up.
    let trie = ledger.accounts_at(Epoch(1)).unwrap().build().unwrap();
    assert_eq!(
        check(&with(&trie.account_proof(&address), &address, &[])),
        Err(Refused::Path(PathError::Sums))
    );
    assert!(ledger.accounts_at(Epoch(4)).is_none());
    // An account of another shard is not absent here: this shard has nothing to say about it.
    let foreign = network.owner(1);
    assert_eq!(check(&shown(&network, &foreign)), Err(Refused::Path(PathError::Shard)));
}

/// The first shard's newest cut: what a path under the root over all headers shows.
fn follow(network: &Network, path: &[u8]) -> Result<Path, PathError> {
    let leaves: Vec<Field> = network.headers().iter().map(SnapshotHeader::poseidon).collect();
    smt_verify::verify_path(path, global_root(1, &leaves).unwrap().as_bytes())
}

/// The path to a payment of the first shard's owner, of which the cut of `epoch` has these.
fn payment_path(
    network: &Network,
    paid: &SignedPayment,
    epoch: u64,
    kept: &[SignedPayment],
) -> Vec<u8> {
    let (shard, now) = (&network.shards[0], network.shards[0].header.epoch);
    let entry = |paid: &SignedPayment| Entry {
        slot: paid.payment.slot(),
        fate: Fate::Payment(paid.payment.id()),
    };
    let transactions =
        Transactions::new(Epoch(epoch), &kept.iter().map(entry).collect::<Vec<_>>()).unwrap();
    let proof =
        transactions.prove(&paid.payment.slot(), &StoredHistory::new(&shard.rows, now)).unwrap();
    let parts = shard.ledger.parts_at(now).unwrap();
    light::payment(&place(network), &parts, paid, &proof).unwrap()
}

/// The path to the first shard's account.
fn account_path(network: &Network) -> Vec<u8> {
    let (shard, address) = (&network.shards[0], network.owner(0));
    let trie = shard.ledger.accounts_at(shard.header.epoch).unwrap().build().unwrap();
    let (proof, sums) = (trie.account_proof(&address), trie.sums(&address));
    light::account(&place(network), &address, &proof, &sums).unwrap()
}

/// The same with a link to the state of an earlier epoch.
fn linked_path(network: &Network, succession: &Succession, from: u64) -> Vec<u8> {
    let history = StoredHistory::new(&network.shards[0].rows, network.shards[0].header.epoch);
    [light::link(&history, succession, Epoch(from)).unwrap(), account_path(network)].concat()
}

/// A network, and the committees of its first shard.
fn with_succession(replicas: u8) -> (Network, Succession) {
    let network = Network::new(1, replicas, 1000);
    let succession = Succession::new(Arc::new(network.committees[0].clone()));
    (network, succession)
}

/// A cut of the first shard that closes its committee: seat 0 gets the keys of `seed`. Returns the
/// account in that cut.
fn replace_seat(network: &mut Network, succession: &mut Succession, seed: u8, from: u64) -> Path {
    network.cut(0, &[], &[]);
    let (keys, old, shard) = (Keys::of([seed; 32]), &network.committees[0], &mut network.shards[0]);
    let change =
        SeatChange { seat: ReplicaIndex(0), old: old.members()[0].ed25519, new: keys.prove() };
    let next = succession.after(&change, Epoch(shard.header.epoch.0 + 1)).unwrap();
    shard.header.next = next.element();
    let signatures = Bounded::truncated(common::sign(&shard.header, old, &shard.keys));
    let members = Bounded::truncated(next.members().to_vec());
    succession
        .push(&HandOver { header: shard.header.clone(), signatures, members }, &RealChecker)
        .unwrap();
    let closing = follow(network, &linked_path(network, succession, from)).unwrap();
    network.shards[0].header.committee = next.element();
    (network.shards[0].keys[0], network.committees[0]) = (keys, next);
    closing
}

#[test]
fn a_link_is_refused_unless_the_history_begins_with_the_earlier_one() {
    let [(mut network, succession), (mut fork, _)] = [3; 2].map(with_succession);
    let mut states = vec![follow(&network, &account_path(&network)).unwrap()];
    for epoch in 1..=9 {
        network.cut(0, &[(1, 10)], &[]);
        // The fork lacks the payment of epoch 4, and nothing else.
        fork.cut(0, if epoch == 4 { &[] } else { &[(1, 10)] }, &[]);
        states.push(follow(&network, &account_path(&network)).unwrap());
        for (from, earlier) in (0..).zip(&states) {
            let [kept, lost] = [&network, &fork]
                .map(|network| follow(network, &linked_path(network, &succession, from)).unwrap());
            assert_eq!(kept.follows(earlier), Ok(()));
            let expected = match from {
                0..4 => Ok(()),
                _ if from == epoch => Err(LinkError::Header(from)),
                _ => Err(LinkError::History(from)),
            };
            assert_eq!(lost.follows(earlier), expected, "{from} to {epoch}");
        }
    }
    assert_eq!(states[9].follows(&states[4]), Err(LinkError::Missing(4)));
    assert_eq!(states[4].follows(&states[9]), Err(LinkError::Older { earlier: 9, epoch: 4 }));
    // The true history's link does not fit the fork's state.
    let history = StoredHistory::new(&network.shards[0].rows, Epoch(9));
    let borrowed =
        [light::link(&history, &succession, Epoch(5)).unwrap(), account_path(&fork)].concat();
    assert_eq!(follow(&fork, &borrowed), Err(PathError::Consistency));
    let mut elsewhere = states[4].clone();
    elsewhere.header.index = 1;
    assert_eq!(states[9].follows(&elsewhere), Err(LinkError::Shard));
}

#[test]
fn a_link_is_refused_if_money_from_another_shard_is_missing() {
    let [(mut network, succession), (mut fork, _)] = [3; 2].map(with_succession);
    for (network, sources) in [(&mut network, &[1][..]), (&mut fork, &[])] {
        network.cut(1, &[(0, 10)], &[]);
        network.cut(0, &[], sources);
    }
    let earlier = follow(&network, &account_path(&network)).unwrap();
    let [kept, lost] = [&mut network, &mut fork].map(|network| {
        network.cut(0, &[], &[]);
        follow(network, &linked_path(network, &succession, 1)).unwrap()
    });
    assert_eq!(
        (kept.follows(&earlier), lost.follows(&earlier)),
        (Ok(()), Err(LinkError::History(1)))
    );
}

#[test]
fn a_link_is_refused_if_the_sum_of_money_sent_has_fallen() {
    let (mut network, succession) = with_succession(3);
    network.cut(0, &[(1, 900)], &[]);
    let earlier = follow(&network, &account_path(&network)).unwrap();
    network.cut(0, &[], &[]);
    let later = |network: &Network| follow(network, &linked_path(network, &succession, 1)).unwrap();
    assert_eq!(later(&network).follows(&earlier), Ok(()));
    // The committee keeps the true history, but declares that it has sent nothing.
    network.shards[0].header.levels.clone_from(&network.genesis[0].levels);
    assert_eq!(later(&network).follows(&earlier), Err(LinkError::Debits(1)));
}

#[test]
fn a_link_is_refused_unless_hand_overs_lead_to_the_later_committee() {
    for replicas in [3, 4, 9] {
        let (mut network, mut succession) = with_succession(replicas);
        network.cut(0, &[(1, 10)], &[]);
        let first = follow(&network, &account_path(&network)).unwrap();
        let closing = replace_seat(&mut network, &mut succession, 50, 1);
        assert_eq!(closing.follows(&first), Ok(()));
        assert_eq!(replace_seat(&mut network, &mut succession, 51, 2).follows(&closing), Ok(()));
        network.cut(0, &[], &[]);
        let path = linked_path(&network, &succession, 1);
        let last = follow(&network, &path).unwrap();
        assert_eq!(last.follows(&first), Ok(()));
        let genesis = Succession::new(succession.at(Epoch(0)).clone());
        let without = follow(&network, &linked_path(&network, &genesis, 1)).unwrap();
        assert_eq!(without.follows(&first), Err(LinkError::Committee));
        for byte in
            (0..path.len() - account_path(&network).len()).step_by(usize::from(replicas) * 4 + 1)
        {
            let mut altered = path.clone();
            altered[byte] ^= 1 << (byte % 8);
            assert!(
                !follow(&network, &altered).is_ok_and(|path| path.follows(&first).is_ok()),
                "byte {byte}"
            );
        }
        // One member signs in place of two.
        let signatures = &succession.hand_overs().next().unwrap().signatures;
        let [one, other] =
            [0, 1].map(|at| (signatures[at].replica, signatures[at].ed25519).to_bytes());
        let at = path.windows(other.len()).position(|bytes| bytes == other).unwrap();
        assert_eq!(
            follow(&network, &[&path[..at], &one, &path[at + one.len()..]].concat()),
            Err(PathError::HandOver)
        );

        // The keys of genesis have leaked. The thief keeps the true history, and goes on with them
        // or hands over to keys of his own.
        let (mut stolen, mut forged) = with_succession(replicas);
        stolen.cut(0, &[(1, 10)], &[]);
        (2..=5).for_each(|_| drop(stolen.cut(0, &[], &[])));
        let signed = follow(&stolen, &linked_path(&stolen, &forged, 4)).unwrap();
        assert_eq!(signed.follows(&last), Err(LinkError::Committee));
        assert_eq!(
            follow(&stolen, &linked_path(&stolen, &succession, 1)),
            Err(PathError::HandOver)
        );
        assert_eq!(
            replace_seat(&mut stolen, &mut forged, 60, 4).follows(&last),
            Err(LinkError::Committee)
        );
        stolen.cut(0, &[], &[]);
        let handed = follow(&stolen, &linked_path(&stolen, &forged, 4)).unwrap();
        assert_eq!(handed.follows(&last), Err(LinkError::Committee));
    }
}

#[test]
fn payments_are_shown_in_every_later_state_and_balances_follow_from_them() {
    let (mut network, succession) = with_succession(3);
    let address = network.owner(0);
    network.cut(0, &[(1, 10), (2, 5)], &[]);
    let before = follow(&network, &account_path(&network)).unwrap();
    network.cut(1, &[(0, 7)], &[]);
    for (payments, sources) in [(&[(1, 20)][..], &[][..]), (&[], &[1]), (&[(2, 30), (1, 1)], &[])] {
        network.cut(0, payments, sources);
    }
    let paid = network.shards[0].paid.clone();
    let paths = [
        payment_path(&network, &paid[2], 2, &paid[2..3]),
        payment_path(&network, &paid[3], 4, &paid[3..]),
    ];
    let shown = paths.each_ref().map(|path| follow(&network, path).unwrap());
    let Payment { id, payer, seq, payee, amount, epoch } =
        shown[1].shown.clone().payment().unwrap();
    assert_eq!((id, payer, payee), (paid[3].payment.id().0.0, address.0, network.owner(2).0));
    assert_eq!((seq, amount, epoch), (3, 30, 4));
    let last = follow(&network, &payment_path(&network, &paid[4], 4, &paid[3..])).unwrap();
    let all = [&shown[..], &[last]].concat();
    let after = follow(&network, &linked_path(&network, &succession, 1)).unwrap();
    assert_eq!(audit(&before, &after, &all, 0), Ok(Turnover { paid: 51, fees: 0, received: 7 }));

    for byte in (0..paths[1].len()).step_by(3) {
        let mut altered = paths[1].clone();
        altered[byte] ^= 1 << (byte % 8);
        assert!(follow(&network, &altered).is_err(), "byte {byte}");
    }
    for length in (0..paths[1].len()).step_by(7) {
        assert!(follow(&network, &paths[1][..length]).is_err(), "{length} bytes");
    }
    // A payment that its payer has signed and the shard has not kept, and one in another epoch than
    // it says.
    network.cut(0, &[], &[]);
    let mut never = paid[3].payment.clone();
    never.amount = smt_types::Amount(31);
    let never = network.sign(0, never);
    assert_eq!(
        follow(&network, &payment_path(&network, &never, 4, &paid[3..])),
        Err(PathError::History)
    );
    assert_eq!(
        follow(&network, &payment_path(&network, &paid[3], 3, &paid[3..])),
        Err(PathError::History)
    );
    // The form of a payment: the same rules as in `smt-types`.
    let form = |change: &dyn Fn(&mut smt_types::Payment)| {
        let mut payment = paid[3].payment.clone();
        change(&mut payment);
        let is_valid = payment.check_form(&address).is_ok();
        let shown =
            follow(&network, &payment_path(&network, &network.sign(0, payment), 4, &paid[3..]));
        assert_eq!(matches!(shown, Err(PathError::Malformed(_))), !is_valid, "{shown:?}");
        is_valid
    };
    let long = |memo: usize| Bounded::new(vec![7; memo]).unwrap();
    assert!(form(&|_| {}) && form(&|payment| payment.memo = long(MAX_MEMO_BYTES)));
    assert!(
        !form(&|payment| payment.amount = Amount::ZERO)
            && !form(&|payment| payment.payee = address)
    );
    let call = |payment: &mut smt_types::Payment| {
        payment.memo = smt_types::payment::call_memo(1, &[7; 1024]).unwrap()
    };
    let object = smt_types::Address::of_object([7; 32]);
    assert!(
        !form(&call)
            && form(&|payment| {
                call(payment);
                payment.payee = object;
            })
    );
    let path = payment_path(&network, &paid[3], 4, &paid[3..]);
    let signed = paid[3].to_bytes();
    let at = path.windows(signed.len()).position(|bytes| bytes == signed).unwrap() + 84;
    let too_long = MAX_MEMO_BYTES + 1;
    let length = u32::try_from(too_long).unwrap().to_le_bytes();
    let path = [&path[..at], &length, &vec![7; too_long], &path[at + 4..]].concat();
    assert!(matches!(follow(&network, &path), Err(PathError::Malformed(_))));
    assert!(check_form(&address, &network.owner(1), Amount(1), &vec![7; too_long]).is_err());

    let forged = SignedPayment { signature: paid[2].signature, ..paid[3].clone() };
    assert_eq!(
        follow(&network, &payment_path(&network, &forged, 4, &paid[3..])),
        Err(PathError::Signature)
    );
}

#[test]
fn keys_that_let_anybody_forge_are_refused() {
    let good = Trapdoor::new(1).key();
    let refused = |change: &dyn Fn(&mut VerifyingKey<Bn254>)| {
        let mut altered = good.clone();
        change(&mut altered);
        smt_verify::VerifyingKey::read(&bytes(&altered)).unwrap_err()
    };
    assert_eq!(refused(&|key| key.delta_g2 = key.gamma_g2), KeyError::Delta);
    assert_eq!(refused(&|key| key.gamma_g2 = key.beta_g2), KeyError::Gamma);
    assert_eq!(refused(&|key| key.alpha_g1 = G1Affine::zero()), KeyError::Identity("alpha"));
    assert_eq!(refused(&|key| key.beta_g2 = G2Affine::zero()), KeyError::Identity("beta"));
    assert_eq!(refused(&|key| key.delta_g2 = G2Affine::zero()), KeyError::Identity("delta"));
    assert!(matches!(
        refused(&|key| key.gamma_abc_g1[0] = G1Affine::zero()),
        KeyError::Identity(_)
    ));
    assert!(matches!(
        refused(&|key| key.gamma_abc_g1[1] = G1Affine::zero()),
        KeyError::Identity(_)
    ));
    assert_eq!(refused(&|key| key.gamma_abc_g1.truncate(1)), KeyError::PublicInputs(0));
    assert_eq!(refused(&|key| key.gamma_abc_g1.push(key.alpha_g1)), KeyError::PublicInputs(2));
    let longer = [bytes(&good), vec![0]].concat();
    assert_eq!(smt_verify::VerifyingKey::read(&longer), Err(KeyError::Malformed));
}

/// The built-in keys are the ones their hashes name.
#[test]
fn built_in_keys_are_sound_and_have_their_hashes() {
    use ark_serialize::CanonicalDeserialize as _;
    for circuit in smt_verify::CIRCUITS {
        smt_verify::VerifyingKey::read(circuit.key).unwrap();
        let key = VerifyingKey::deserialize_compressed(circuit.key.as_slice()).unwrap();
        assert_eq!(
            smt_zk::recursion::vk_hash(&key).unwrap().as_bytes(),
            &circuit.vk_hash,
            "{}",
            circuit.name
        );
    }
    for replicas in 1..=27 {
        assert_eq!(
            smt_verify::step_circuit(replicas).is_some(),
            Tiling::new(0, replicas).is_some()
        );
    }
}
