//! Builds the sample payment, receipt, genesis and proofs whose bytes `docs/reference/formats.md`
//! shows as a worked example.
//!
//! All keys come from fixed seeds, so the bytes are reproducible. They are computed by the same
//! code that the node runs, so the document matches the real formats.

use smt_ledger::history::{Entry, Fate, SeqProof, Transactions, commitment};
use smt_ledger::objects::built_in;
use smt_ledger::{Account, AccountProof, GenesisState, StateParts};
use smt_trie::{HistoryLog, Leaf, Trie};
use smt_types::address::Hrp;
use smt_types::batch::{self, BatchPath};
use smt_types::codec::Bounded;
use smt_types::crypto::{JubSecretKey, SecretKey};
use smt_types::receipt::AppliedPart;
use smt_types::vote::Applied;
use smt_types::{
    Amount, BatchHeader, BatchNumber, Bitmap, Canonical, Committee, DenseTime, Digest, Epoch,
    Genesis, Lamport, NetworkId, Operation, Payment, Purpose, Receipt, ReplicaIndex, ReplicaKeys,
    RequestId, Rules, Seq, ShardAddress, SignedOperation, SignedPayment, Slot,
};

/// The example's network number.
pub const NETWORK: NetworkId = NetworkId(7);
/// The byte that, repeated 32 times, is the seed of the payer's key.
pub const PAYER_SEED: u8 = 1;
/// The byte that, repeated 32 times, is the seed of the payee's key.
pub const PAYEE_SEED: u8 = 2;
/// The seed byte of the example committee's first replica. The other two use the next values.
pub const REPLICA_SEED: u8 = 16;
/// The seed byte of the first replica in the example genesis. The other eight use the next values.
pub const GENESIS_SEED: u8 = 32;
/// The request id of the example payment, which is dated 2027-01-01 at midnight UTC.
pub const REQUEST_ID: RequestId =
    RequestId(0x01a2_ce8b_d400_7123_8456_789a_bcde_f012_u128.to_be_bytes());
/// The memo of the example payment.
pub const MEMO: &str = "tea";

/// Returns the payer's secret key.
#[must_use]
pub fn payer() -> SecretKey {
    SecretKey::from_seed([PAYER_SEED; 32])
}

/// Returns the example payment, signed by the payer.
#[must_use]
pub fn signed_payment() -> SignedPayment {
    Payment {
        network: NETWORK,
        payer: payer().public(),
        seq: Seq(0),
        payee: SecretKey::from_seed([PAYEE_SEED; 32]).public().address(),
        amount: Amount(1_000),
        memo: Bounded::truncated(MEMO.as_bytes().to_vec()),
        request: REQUEST_ID,
    }
    .sign(&payer())
}

/// Returns the example operation, signed by the payer. It calls `put("colour", "red")` on the
/// built-in key-value object of a network with one shard.
#[must_use]
pub fn signed_operation() -> SignedOperation {
    let mut arguments = Vec::new();
    ciborium::into_writer(&("colour", "red"), &mut arguments).expect("texts have a CBOR form");
    Operation {
        network: NETWORK,
        object: built_in(ShardAddress::ROOT),
        caller: payer().public(),
        lane: 0x1122_3344_5566_7788,
        seq: Seq(0),
        expires_us: 1_800_000_120_000_000,
        fuel: 1_000_000,
        payer: smt_types::Payer::Object,
        method: 1,
        arguments: Bounded::truncated(arguments),
    }
    .sign(&payer())
}

pub(crate) fn address() -> String {
    signed_payment().payment.payee.to_bech32(Hrp::Dev)
}

/// Returns a committee of three in the only shard of its network.
#[must_use]
pub fn committee() -> Committee {
    let keys = replicas().map(|(_, ed25519)| {
        ReplicaKeys::prove(&ed25519, &JubSecretKey::from_seed(*ed25519.seed()))
    });
    Committee::assume_possessed(NETWORK, ShardAddress::ROOT, keys.collect())
        .expect("three replicas with different seeds are a committee")
}

fn replicas() -> impl Iterator<Item = (ReplicaIndex, SecretKey)> {
    (0..3u8).map(|i| (ReplicaIndex(i), SecretKey::from_seed([REPLICA_SEED.saturating_add(i); 32])))
}

/// Returns a receipt of the example payment. The payment is the first of two in its batch, and
/// replicas 0 and 2 have applied it. Their applied records name the open epochs 4 and 5.
#[must_use]
pub fn receipt() -> Receipt {
    let committee = committee();
    let payment = signed_payment();
    let mut other = payment.payment.clone();
    other.seq = Seq(1);
    let leaves = [payment.leaf(), other.sign(&payer()).leaf()];
    let header = BatchHeader {
        network: NETWORK,
        shard: ShardAddress::ROOT,
        committee: committee.digest(),
        gateway: ReplicaIndex(1),
        number: BatchNumber(3),
        root: batch::root(&leaves),
        count: 2,
        lamport: Lamport(9),
        dense: DenseTime { time_us: 1_000_000, shard: 0, replica: 1, counter: 0 },
    };
    let applied = replicas().filter(|(replica, _)| replica.0 != 1).map(|(replica, key)| {
        let open_epoch = if replica.0 == 0 { Epoch(4) } else { Epoch(5) };
        let mut record = Applied {
            committee: committee.digest(),
            header: header.digest(),
            replica,
            bits: Bitmap::from_fn(2, |_| true),
            open_epoch,
            // This is a placeholder, which the digest does not cover. It is replaced below.
            signature: payment.signature,
        };
        record.signature = key.sign(record.digest().as_bytes());
        AppliedPart { replica, bits: record.bits, open_epoch, signature: record.signature }
    });
    Receipt {
        path: BatchPath::of(&leaves, 0).expect("the batch has a first payment"),
        applied: Bounded::truncated(applied.collect()),
        header,
        payment,
        hand_overs: smt_types::Bounded::default(),
    }
}

/// Returns an example genesis and the initial state built from it. The network has three shards,
/// three accounts and no verifying key for recursive proofs.
#[must_use]
pub fn genesis() -> (Genesis, GenesisState) {
    let keys = |place: u8| {
        let key = SecretKey::from_seed([GENESIS_SEED.saturating_add(place); 32]);
        ReplicaKeys::prove(&key, &JubSecretKey::from_seed(*key.seed()))
    };
    let committee = |shard: u8| {
        Bounded::truncated(
            (0..3).map(|i| keys(shard.saturating_mul(3).saturating_add(i))).collect(),
        )
    };
    let account = |seed: u8| (SecretKey::from_seed([seed; 32]).public().address(), Amount(1_000));
    let mut accounts: Vec<_> = [PAYER_SEED, PAYEE_SEED, 3].map(account).to_vec();
    accounts.sort_unstable_by_key(|(address, _)| *address);
    let genesis = Genesis {
        network: NETWORK,
        purpose: Purpose::Value,
        level: 1,
        epoch_ms: 1_000,
        committees: Bounded::truncated((0..3).map(committee).collect()),
        accounts: Bounded::truncated(accounts),
        faucets: Bounded::default(),
        rules: Rules::OBJECTS,
        limits: smt_types::Limits::DEVELOPMENT,
        fee_accounts: Bounded::default(),
        access: smt_types::Access::Open,
        currency: None,
        pool: None,
        predecessor: None,
    };
    let committees =
        genesis.check().expect("nine replicas with different seeds are three committees");
    let state = GenesisState::build(&genesis, &committees).expect("three balances make a state");
    (genesis, state)
}

/// Builds a state with three accounts. Returns the components from which the state root is hashed,
/// a proof of the payer's account, and a proof that the address `[0xee; 32]` has no account.
#[must_use]
pub fn account_proofs() -> (StateParts, AccountProof, AccountProof) {
    let payer = payer().public().address().0;
    let payee = signed_payment().payment.payee.0;
    let third = SecretKey::from_seed([3; 32]).public().address().0;
    let leaf = |balance: u64, next_seq: u64| Leaf {
        value: Account { balance: Amount(balance), next_seq: Seq(next_seq) }.to_bytes(),
        sum: balance,
    };
    // The trie's root is at depth 0, as in a network with only one shard.
    let mut trie = Trie::new(0);
    let accounts =
        [(payer, Some(leaf(5_000, 1))), (payee, Some(leaf(1_000, 0))), (third, Some(leaf(7, 0)))];
    let root = trie.update(&accounts).expect("three small balances fit a sum");
    // Only the accounts are real. The other components have made-up or empty values.
    let parts = StateParts {
        accounts: Digest(root.hash),
        supply: Amount(root.sum),
        outbox: Digest([0x0a; 32]),
        cursors: Digest([0x0b; 32]),
        history: Digest([0x0c; 32]),
        objects: Digest::ZERO,
        log: Default::default(),
    };
    let proof = |key| AccountProof { parts, trie: Bounded::truncated(trie.prove(&key).encode()) };
    (parts, proof(payer), proof([0xee; 32]))
}

/// Builds a history of three epochs. In the second epoch, the example payment uses the payer's seq
/// 0, and seq 1 becomes void. Returns the components from which the state root is hashed, the proof
/// for seq 0, and the proof for seq 1.
#[must_use]
pub fn seq_proofs() -> (StateParts, SeqProof, SeqProof) {
    let paid = signed_payment().payment;
    let (first, second) = (paid.slot(), Slot { seq: Seq(1), ..paid.slot() });
    let fates = [
        Entry { slot: first, fate: Fate::Payment(paid.id()) },
        Entry { slot: second, fate: Fate::Void },
    ];
    let mut log = HistoryLog::new();
    let epochs = [&[][..], &fates, &[]].into_iter().zip(1..).map(|(entries, epoch)| {
        let transactions = Transactions::new(Epoch(epoch), entries).expect("each slot comes once");
        log.append(&transactions.entry().0).expect("three entries fit a history");
        transactions
    });
    let transactions = epochs.collect::<Vec<_>>().swap_remove(1);
    let parts = StateParts { history: commitment(log.history()), ..account_proofs().0 };
    let proof = |slot: &Slot| SeqProof {
        parts,
        slot: transactions.prove(slot, &log).expect("the log keeps all its nodes"),
    };
    (parts, proof(&first), proof(&second))
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::RealChecker;

    #[test]
    fn the_example_receipt_verifies_and_reads_back() {
        let receipt = receipt();
        let shown = receipt.verify(&committee(), &RealChecker).unwrap();
        assert_eq!((shown.id(), shown.epoch()), (signed_payment().payment.id(), Epoch(5)));
        assert_eq!(Receipt::from_bytes(&receipt.to_bytes(), 8_192).unwrap(), receipt);
    }
}
