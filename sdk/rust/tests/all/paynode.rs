//! A node for tests of payments: one shard with three real keys that applies payments at once,
//! returns real receipts, and simulates faults. Like a real shard, it applies at most one payment
//! with each request id.

use serde_json::{Value, json};
use smt_api::describe::Describe;
use smt_api::schema::{self, Account, GenesisReply, History, NodeInfo, Stage, Submitted};
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_api::{ErrorKind, RpcError};
use smt_genesis::plan::DEVELOPMENT_NUMBERS;
use smt_ledger::history::{Entry, Fate, SeqProof, Transactions, commitment};
use smt_ledger::{AccountProof, StateParts};
use smt_trie::{HistoryLog, Trie};
use smt_types::address::Hrp;
use smt_types::batch::{self, BatchHeader, BatchPath};
use smt_types::crypto::{JubSecretKey, SecretKey};
use smt_types::payment::Intent;
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::receipt::AppliedPart;
use smt_types::signer::Keys;
use smt_types::verdict::{CallId, Finding, RanCall, Verdict};
use smt_types::vote::Applied;
use smt_types::{
    Address, Amount, BatchNumber, Bitmap, Bounded, Canonical, Committee, DenseTime, Digest, Epoch,
    Genesis, HandOver, Lamport, NetworkId, Payment, PaymentId, Receipt, ReplicaIndex, ReplicaKeys,
    RequestId, Seq, ShardAddress, Signature, SignedPayment, Slot, SnapshotHeader,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Mutex, MutexGuard};

/// Why a call has no result.
#[derive(Debug)]
pub enum CallError {
    /// The request or its reply is lost.
    Lost,
    /// The node's error.
    Rpc(RpcError),
}

impl From<RpcError> for CallError {
    fn from(error: RpcError) -> CallError {
        CallError::Rpc(error)
    }
}

/// What goes wrong with one submit call.
#[derive(Clone, Debug)]
pub enum Fault {
    /// The request never arrives.
    LoseRequest,
    /// It arrives and is acted on; the answer does not come back.
    LoseReply,
    /// This answer, nothing done.
    Answer(RpcError),
    /// Acted on, but said to have come only this far.
    Only(Stage),
    /// Nothing done, answered as a success of this stage.
    End(Stage),
    /// Acted on, with a receipt that has one bit wrong.
    BadReceipt,
    /// Acted on, answered with the receipt of the payer's first payment.
    OtherReceipt,
}

#[derive(Default)]
struct State {
    balances: BTreeMap<Address, u64>,
    applied: BTreeMap<Address, Vec<SignedPayment>>,
    waiting: BTreeMap<(Address, Seq), SignedPayment>,
    shown: Vec<SignedPayment>,
    faults: VecDeque<Fault>,
    /// The next seq that it reports instead of the truth.
    next_seq_claimed: Option<u64>,
    /// Seqs of the funded account that were passed without a payment: what stands there has no
    /// effect.
    void: BTreeSet<Seq>,
    /// What has closed the committee of genesis, for states; receipts stay those of that committee.
    hand_over: Option<HandOver>,
    /// What its faucet can still give, if it has one.
    faucet: Option<u64>,
    /// The payments that its faucet has made, newest first.
    grants: Vec<schema::HistoryEntry>,
    is_behind: bool,
    /// It has deleted the receipts of all lower seqs.
    first_kept: u64,
    /// It has forgotten the ids up to this time, in microseconds since 1970.
    floor_us: u64,
    /// The time of its headers, in microseconds since 1970.
    time_us: u64,
    /// Changes its next answer to `smt_nodeInfo`, and so on.
    lies: VecDeque<fn(&mut NodeInfo)>,
}

impl State {
    /// Returns the first applied payment of `payer` that has used up this id, unless it is nil.
    fn user_of(&self, payer: &Address, id: RequestId) -> Option<&SignedPayment> {
        self.applied.get(payer)?.iter().find(|SignedPayment { payment, .. }| {
            !id.is_nil() && payment.used_id() == id && !self.void.contains(&payment.seq)
        })
    }

    /// Refuses a payment whose id is revoked, used or forgotten.
    fn check_id(&self, payment: &Payment) -> Result<(), RpcError> {
        let (payer, id) = (payment.payer.address(), payment.used_id());
        match self.user_of(&payer, id.revoked()).or(self.user_of(&payer, id)) {
            _ if id.is_nil() => Ok(()),
            _ if id.time_us() <= self.floor_us => {
                Err(RpcError::new(ErrorKind::TooOld, "forgotten"))
            }
            Some(user) => {
                Err(RpcError::new(ErrorKind::IdUsed, "used").with("used_by", user.payment.id()))
            }
            None => Ok(()),
        }
    }
}

/// The node.
pub struct PayNode {
    pub genesis: Genesis,
    committee: Committee,
    keys: Vec<SecretKey>,
    state: Mutex<State>,
}

/// The account that has money.
pub fn payer() -> SecretKey {
    SecretKey::from_seed([77; 32])
}

impl PayNode {
    /// A node of a development network; `number` says which; `variant` makes another genesis of the
    /// same number.
    pub fn new(number: u32, variant: u8) -> PayNode {
        let keys: Vec<_> =
            (0..3u8).map(|i| SecretKey::from_seed([variant * 3 + i + 1; 32])).collect();
        let replicas: Vec<_> = keys.iter().map(|key| ReplicaKeys::prove(key, &jub(key))).collect();
        let funded = payer().public().address();
        let genesis = Genesis::development(
            NetworkId(number | DEVELOPMENT_NUMBERS),
            0,
            Bounded::new(vec![Bounded::new(replicas).unwrap()]).unwrap(),
            Bounded::new(vec![(funded, Amount(1_000))]).unwrap(),
        );
        let committee = genesis.check().unwrap().remove(0);
        let state = State { balances: BTreeMap::from([(funded, 1_000)]), ..State::default() };
        PayNode { genesis, committee, keys, state: Mutex::new(state) }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// The next submit calls go wrong like this, in order.
    pub fn fault(&self, faults: impl IntoIterator<Item = Fault>) {
        self.state().faults = faults.into_iter().collect();
    }

    /// Gives it a faucet with so much money.
    pub fn open_faucet(&self, money: u64) {
        self.state().faucet = Some(money);
    }

    /// From here on it reports that it is catching up.
    pub fn fall_behind(&self) {
        self.state().is_behind = true;
    }

    /// The next answers to `smt_nodeInfo` are changed like this, in order.
    pub fn lie(&self, lies: impl IntoIterator<Item = fn(&mut NodeInfo)>) {
        self.state().lies = lies.into_iter().collect();
    }

    /// Adds to a balance.
    pub fn credit(&self, address: Address, amount: u64) {
        *self.state().balances.entry(address).or_default() += amount;
    }

    fn give(&self, request: &schema::Faucet) -> Result<Submitted, RpcError> {
        let amount = request.amount.map_or(100, |amount| amount.0);
        let left = self
            .state()
            .faucet
            .ok_or_else(|| RpcError::new(ErrorKind::NotAvailable, "no faucet"))?;
        self.open_faucet(
            left.checked_sub(amount)
                .ok_or_else(|| RpcError::new(ErrorKind::FaucetLimit, "wait a day"))?,
        );
        self.credit(Address::parse(&request.address.0).unwrap().1, amount);
        let id = Hex32([u8::try_from(self.state().grants.len()).unwrap(); 32]);
        let grant = schema::HistoryEntry {
            id,
            direction: schema::Direction::In,
            counterparty: example::<schema::FaucetInfo>().address,
            amount: Decimal(amount),
            ..example()
        };
        self.state().grants.insert(0, grant);
        if let Some(Fault::Answer(error)) = self.state().faults.pop_front() {
            Err(error)
        } else {
            Ok(Submitted { id, ..example() })
        }
    }

    /// From here on it reports this next seq; `None` for the truth.
    pub fn claim_next_seq(&self, next: Option<u64>) {
        self.state().next_seq_claimed = next;
    }

    /// Passes the funded account's next seq without a payment, as a cut does where two payments
    /// were signed.
    pub fn void_next(&self, signed: &SignedPayment) {
        let mut state = self.state();
        state.void.insert(signed.payment.seq);
        state.applied.entry(signed.payment.payer.address()).or_default().push(signed.clone());
    }

    /// From here on `smt_getRequests` has no receipt for a seq below this one.
    pub fn prune_below(&self, seq: u64) {
        self.state().first_kept = seq;
    }

    /// Forgets the time of `id`, and all earlier times.
    pub fn forget(&self, id: RequestId) {
        self.state().floor_us = id.time_us();
    }

    /// Sets the time of its headers, in microseconds since 1970.
    pub fn set_time(&self, time_us: u64) {
        self.state().time_us = time_us;
    }

    /// Payments applied for the funded account.
    pub fn applied(&self) -> Vec<SignedPayment> {
        self.state().applied.get(&payer().public().address()).cloned().unwrap_or_default()
    }

    /// Submit calls that arrived.
    pub fn shown(&self) -> usize {
        self.state().shown.len()
    }

    /// Of all payments ever shown, no two differ at one slot, in any byte.
    pub fn assert_one_payment_per_seq(&self) {
        let mut slots = BTreeMap::new();
        for signed in &self.state().shown {
            let first = slots.entry(signed.payment.slot()).or_insert_with(|| signed.clone());
            assert_eq!(first, signed, "two payments at seq {}", signed.payment.seq);
        }
    }

    /// A receipt of an applied payment, as the protocol has it: batch of two, second place.
    pub fn make_receipt(&self, signed: &SignedPayment) -> Vec<u8> {
        self.receipt_of_epochs(signed, [3, 4])
    }

    /// Returns a receipt whose two applied records name these open epochs.
    pub fn receipt_of_epochs(&self, signed: &SignedPayment, [first, second]: [u64; 2]) -> Vec<u8> {
        let leaves = [smt_types::Digest([5; 32]), signed.leaf()];
        let header = BatchHeader {
            network: self.genesis.network,
            shard: ShardAddress::ROOT,
            committee: self.committee.digest(),
            gateway: ReplicaIndex(1),
            number: BatchNumber(signed.payment.seq.0),
            root: batch::root(&leaves),
            count: 2,
            lamport: Lamport(9),
            dense: DenseTime::ZERO,
        };
        let part = |replica: u8, open_epoch: u64| {
            let bits = Bitmap::from_fn(2, |_| true);
            let mut record = Applied {
                committee: header.committee,
                header: header.digest(),
                replica: ReplicaIndex(replica),
                bits: bits.clone(),
                open_epoch: Epoch(open_epoch),
                signature: Signature([0; 64]),
            };
            record.signature = self.keys[usize::from(replica)].sign(record.digest().as_bytes());
            AppliedPart {
                replica: record.replica,
                bits,
                open_epoch: record.open_epoch,
                signature: record.signature,
            }
        };
        let receipt = Receipt {
            applied: Bounded::new(vec![part(0, first), part(2, second)]).unwrap(),
            path: BatchPath::of(&leaves, 1).unwrap(),
            payment: signed.clone(),
            header,
            hand_overs: smt_types::Bounded::default(),
        };
        receipt.to_bytes()
    }

    /// Returns a history receipt for an applied payment, under a header of `epoch`. It has no
    /// hand-overs, so call this before `replace_seat`.
    pub fn history_receipt(&self, signed: &SignedPayment, epoch: u64) -> Vec<u8> {
        let Signed { header, parts, transactions, mut history, .. } = self.signed_state();
        for _ in 1..epoch {
            history.append(&transactions.entry().0).unwrap();
        }
        let parts = StateParts { history: commitment(history.history()), ..parts };
        let header = SnapshotHeader { epoch: Epoch(epoch), state: parts.digest(), ..header };
        let sign =
            |(key, seat)| header.sign(ReplicaIndex(seat), &Keys(SecretKey::clone(key), jub(key)));
        let signatures = Bounded::truncated(self.keys.iter().zip(0..2).map(sign).collect());
        let slot = transactions.prove(&signed.payment.slot(), &history).unwrap();
        let receipt = HistoryReceipt {
            header,
            signatures,
            hand_overs: Bounded::default(),
            proof: SeqProof { parts, slot },
            record: Record::Payment(signed.clone()),
        };
        receipt.to_bytes()
    }

    /// Returns a verdict of the committee of genesis.
    pub fn verdict(&self, call: CallId, ran: Option<RanCall>) -> Vec<u8> {
        let (network, committee) = (self.genesis.network, self.committee.digest());
        let finding = Finding { network, committee, call, ran };
        let sign = |(key, seat): (&SecretKey, u8)| {
            (ReplicaIndex(seat), key.sign(finding.digest().as_bytes()))
        };
        let signatures = Bounded::truncated(self.keys.iter().zip(0..2).map(sign).collect());
        Verdict { finding, signatures, hand_overs: Bounded::default() }.to_bytes()
    }

    /// Gives seat 2 new keys with epoch 5.
    pub fn replace_seat(&self) {
        let (new, old) = (SecretKey::from_seed([99; 32]), self.keys[2].public());
        let change = smt_types::SeatChange {
            seat: ReplicaIndex(2),
            old,
            new: ReplicaKeys::prove(&new, &jub(&new)),
        };
        let next = smt_types::Succession::new(self.committee.clone().into())
            .after(&change, Epoch(6))
            .unwrap();
        let header =
            SnapshotHeader { epoch: Epoch(5), next: next.element(), ..self.signed_state().header };
        let sign =
            |(key, seat)| header.sign(ReplicaIndex(seat), &Keys(SecretKey::clone(key), jub(key)));
        let signatures = Bounded::truncated(self.keys.iter().zip(0..2).map(sign).collect());
        let members = Bounded::truncated(next.members().to_vec());
        self.state().hand_over = Some(HandOver { header, signatures, members });
    }

    /// The present state as its committee signs it: all payments are of epoch 1.
    pub fn signed_state(&self) -> Signed {
        let state = self.state();
        let next = |address: &Address| state.applied.get(address).map_or(0, Vec::len) as u64;
        let leaf = |(address, balance): (&Address, &u64)| {
            let account =
                smt_ledger::Account { balance: Amount(*balance), next_seq: Seq(next(address)) };
            (address.0, smt_trie::Leaf { value: account.to_bytes(), sum: *balance })
        };
        let accounts =
            Trie::build(smt_trie::Settings::small(0), state.balances.iter().map(leaf)).unwrap();
        let paid = state.applied.values().flatten().map(|signed| &signed.payment);
        let entry = |payment: &Payment| match state.void.contains(&payment.seq) {
            true => Entry { slot: payment.slot(), fate: Fate::Void },
            false => Entry { slot: payment.slot(), fate: Fate::Payment(payment.id()) },
        };
        let transactions =
            Transactions::new(Epoch(1), &paid.map(entry).collect::<Vec<_>>()).unwrap();
        let mut history = HistoryLog::new();
        history.append(&transactions.entry().0).unwrap();
        let parts = StateParts {
            accounts: Digest(accounts.root().hash),
            supply: Amount(accounts.root().sum),
            outbox: Digest::default(),
            cursors: Digest::default(),
            history: commitment(history.history()),
            objects: Digest::default(),
            log: Default::default(),
        };
        let committee = state
            .hand_over
            .as_ref()
            .map_or(self.committee.clone(), |last| last.successor().unwrap());
        let header = SnapshotHeader::genesis(&committee, parts.digest(), parts.supply);
        let header = SnapshotHeader {
            epoch: Epoch(committee.since().0 + 1),
            lamport: Lamport(9),
            dense: DenseTime { time_us: state.time_us, ..DenseTime::ZERO },
            ..header
        };
        let signatures = self.keys.iter().zip(0..2).map(|(key, replica)| {
            let signed = header.sign(ReplicaIndex(replica), &Keys(SecretKey::clone(key), jub(key)));
            schema::HeaderSignature {
                replica,
                ed25519: HexBytes(signed.ed25519.0.to_vec()),
                jub: HexBytes(signed.jub.0.to_vec()),
            }
        });
        let signatures = signatures.collect();
        Signed { header, signatures, accounts, parts, transactions, history }
    }

    fn take(&self, signed: &SignedPayment) -> Result<Submitted, RpcError> {
        let (payment, mut state) = (&signed.payment, self.state());
        let (payer, seq) = (payment.payer.address(), payment.seq);
        if payment.network != self.genesis.network {
            return Err(RpcError::new(ErrorKind::WrongNetwork, "another network"));
        }
        state.waiting.entry((payer, seq)).or_insert_with(|| signed.clone());
        loop {
            let done = state.applied.get(&payer).map_or(0, Vec::len) as u64;
            let Some(next) = state.waiting.remove(&(payer, Seq(done))) else {
                break;
            };
            match state.check_id(&next.payment) {
                Err(error) if next == *signed => return Err(error),
                Err(_) => break,
                Ok(()) => {}
            }
            let balance = state.balances.get(&payer).copied().unwrap_or(0);
            let Some(rest) = balance.checked_sub(next.payment.amount.0) else {
                return Err(RpcError::new(ErrorKind::InsufficientFunds, "not enough")
                    .at_stage(Stage::Received));
            };
            state.balances.insert(payer, rest);
            *state.balances.entry(next.payment.payee).or_default() += next.payment.amount.0;
            state.applied.entry(payer).or_default().push(next);
        }
        let id = Hex32(payment.id().0.0);
        match state
            .applied
            .get(&payer)
            .and_then(|all| all.get(usize::try_from(seq.0).unwrap_or(usize::MAX)))
        {
            Some(held) if state.void.contains(&seq) => {
                let kind =
                    if held.payment == *payment { ErrorKind::SlotVoid } else { ErrorKind::Pruned };
                Err(RpcError::new(kind, "two payments"))
            }
            Some(held) if held.payment != *payment => {
                Err(RpcError::new(ErrorKind::SeqUsed, "another payment")
                    .with("used_by", held.payment.id()))
            }
            Some(_) => Ok(Submitted {
                id,
                stage: Stage::Final,
                shard: "root".into(),
                epoch: Some(Decimal(4)),
                receipt: Some(HexBytes(self.make_receipt(signed))),
            }),
            None => Err(RpcError::new(ErrorKind::Timeout, "waited").at_stage(Stage::Received)),
        }
    }
}

fn example<T: Describe + serde::de::DeserializeOwned>() -> T {
    serde_json::from_value(T::example()).unwrap()
}

/// A state of the network, signed: the header, two signatures, and what the header's state root is
/// of.
pub struct Signed {
    pub header: SnapshotHeader,
    pub signatures: Vec<schema::HeaderSignature>,
    accounts: Trie,
    parts: StateParts,
    transactions: Transactions,
    history: HistoryLog,
}

impl Signed {
    /// The reply of `smt_getProof`.
    pub fn account(&self, address: &Address) -> schema::Proof {
        let trie = Bounded::new(self.accounts.prove(&address.0).encode()).unwrap();
        schema::Proof {
            header: HexBytes(self.header.to_bytes()),
            signatures: self.signatures.clone(),
            proof: HexBytes(AccountProof { parts: self.parts, trie }.to_bytes()),
            ..example()
        }
    }

    /// The reply of `smt_getSeqProof`.
    pub fn seq(&self, slot: &Slot) -> schema::SeqProof {
        let slot = self.transactions.prove(slot, &self.history).unwrap();
        schema::SeqProof {
            header: HexBytes(self.header.to_bytes()),
            signatures: self.signatures.clone(),
            proof: HexBytes(SeqProof { parts: self.parts, slot }.to_bytes()),
            ..example()
        }
    }
}

fn jub(key: &SecretKey) -> JubSecretKey {
    JubSecretKey::from_seed(*key.public().as_bytes())
}

/// The methods of a node.
impl PayNode {
    pub fn genesis_hash(&self) -> Digest {
        let state =
            smt_ledger::GenesisState::build(&self.genesis, &self.genesis.check().unwrap()).unwrap();
        smt_genesis::network::genesis_hash(&self.genesis, &state).unwrap()
    }

    fn node_info(&self) -> Result<NodeInfo, CallError> {
        let hash = self.genesis_hash();
        let (mut state, like) = (self.state(), example::<NodeInfo>());
        let mut info = NodeInfo {
            level: self.genesis.level,
            shard: ShardAddress::ROOT.into(),
            limits: schema::LimitsInfo { prices: None, ..like.limits },
            registry: smt_ledger::objects::registry_of(ShardAddress::ROOT)
                .to_bech32(self.genesis.hrp())
                .into(),
            network: self.genesis.network.0,
            kind: self.genesis.kind().into(),
            address_prefix: self.genesis.hrp().as_str().to_owned(),
            genesis_hash: Hex32(hash.0),
            readiness: if state.is_behind {
                schema::Readiness::CatchingUp
            } else {
                schema::Readiness::Ready
            },
            ended: false,
            faucet: state
                .faucet
                .map(|_| schema::FaucetInfo { amount_default: Decimal(100), ..example() }),
            ..example()
        };
        state.lies.pop_front().into_iter().for_each(|lie| lie(&mut info));
        Ok(info)
    }

    pub fn genesis(&self) -> Result<GenesisReply, CallError> {
        let hash = self.genesis_hash();
        let reply: GenesisReply = example();
        let state =
            smt_ledger::GenesisState::build(&self.genesis, &self.genesis.check().unwrap()).unwrap();
        let key = smt_genesis::LightKey::of(&self.genesis).unwrap();
        Ok(GenesisReply {
            hash: Hex32(hash.0),
            root: Hex32(*state.global_root.as_bytes()),
            verifying_key_hash: key.map(|key| Hex32(*key.hash.as_bytes())),
            file: Some(HexBytes(self.genesis.to_bytes())),
            ..reply
        })
    }

    pub fn account(&self, address: &str) -> Result<Account, CallError> {
        let (_, address) = Address::parse(address)
            .map_err(|e| RpcError::new(ErrorKind::BadAddress, e.to_string()))?;
        let state = self.state();
        let Some(balance) = state.balances.get(&address) else {
            return Err(RpcError::new(ErrorKind::UnknownAccount, "nobody ever paid it").into());
        };
        let next = state.applied.get(&address).map_or(0, Vec::len) as u64;
        Ok(Account {
            address: address.to_bech32(Hrp::Dev).into(),
            balance: Decimal(*balance),
            next_seq: Decimal(state.next_seq_claimed.unwrap_or(next)),
            incoming: Vec::new(),
            ..example()
        })
    }

    fn history(&self) -> Result<History, CallError> {
        Ok(History { entries: self.state().grants.clone(), next: None, first_epoch: None })
    }

    pub fn submit(&self, signed: &SignedPayment) -> Result<Submitted, CallError> {
        let fault = self.state().faults.pop_front();
        if matches!(fault, Some(Fault::LoseRequest)) {
            return Err(CallError::Lost);
        }
        self.state().shown.push(signed.clone());
        if let Some(Fault::Answer(error)) = fault {
            return Err(error.into());
        }
        if let Some(Fault::End(stage)) = fault {
            let id = Hex32(signed.payment.id().0.0);
            return Ok(Submitted { id, stage, shard: "root".into(), epoch: None, receipt: None });
        }
        let mut answer = self.take(signed)?;
        match fault {
            Some(Fault::LoseReply) => return Err(CallError::Lost),
            Some(Fault::Only(stage)) => {
                return Err(RpcError::new(ErrorKind::Timeout, "waited").at_stage(stage).into());
            }
            Some(Fault::BadReceipt) => {
                let mut bytes = answer.receipt.unwrap().0;
                *bytes.last_mut().unwrap() ^= 1;
                answer.receipt = Some(HexBytes(bytes));
            }
            Some(Fault::OtherReceipt) => {
                answer.receipt = Some(HexBytes(self.make_receipt(&self.applied()[0])))
            }
            _ => {}
        }
        Ok(answer)
    }

    fn proof(&self, address: &str) -> Result<schema::Proof, CallError> {
        let (_, address) = Address::parse(address)
            .map_err(|e| RpcError::new(ErrorKind::BadAddress, e.to_string()))?;
        Ok(self.signed_state().account(&address))
    }

    fn seq_proof(&self, id: PaymentId) -> Result<schema::SeqProof, CallError> {
        let slot = self
            .applied()
            .iter()
            .find(|signed| signed.payment.id() == id)
            .map(|signed| signed.payment.slot());
        let slot = slot.ok_or_else(|| RpcError::new(ErrorKind::UnknownTransaction, "not here"))?;
        Ok(self.signed_state().seq(&slot))
    }

    fn hand_overs(&self, _: ShardAddress) -> Result<schema::HandOvers, CallError> {
        Ok(schema::HandOvers {
            hand_overs: self
                .state()
                .hand_over
                .iter()
                .map(|last| HexBytes(last.to_bytes()))
                .collect(),
        })
    }

    fn receipt(&self, id: PaymentId) -> Result<Vec<u8>, CallError> {
        let is_paid = |signed: &&SignedPayment| {
            signed.payment.id() == id && !self.state().void.contains(&signed.payment.seq)
        };
        match self.applied().iter().find(is_paid) {
            Some(signed) => Ok(self.make_receipt(signed)),
            None => Err(RpcError::new(ErrorKind::UnknownTransaction, "not here").into()),
        }
    }

    fn requests(&self, address: &str, ids: &[Value]) -> Value {
        let ((_, payer), state) = (Address::parse(address).unwrap(), self.state());
        let request = |id: &Value| {
            let id: RequestId = id.as_str().unwrap().parse().unwrap();
            let revocation = state.user_of(&payer, id.revoked());
            match revocation.or(state.user_of(&payer, id)) {
                _ if revocation.is_none() && id.time_us() <= state.floor_us => {
                    json!({ "state": "too_old" })
                }
                None => json!({ "state": "unused" }),
                Some(signed) => {
                    let payment = signed.payment.id().to_string();
                    let word = match signed.payment.intent() {
                        _ if signed.payment.seq.0 < state.first_kept => {
                            return json!({ "state": "too_old", "payment": payment });
                        }
                        Intent::Pay => "paid",
                        Intent::Cancel => "cancelled",
                        Intent::Revoke => "revoked",
                    };
                    let receipt = hex::encode(self.make_receipt(signed));
                    json!({ "state": word, "payment": payment, "receipt": receipt })
                }
            }
        };
        let next = state.applied.get(&payer).map_or(0, Vec::len) as u64;
        json!({
            "next_seq": state.next_seq_claimed.unwrap_or(next).to_string(),
            "balance": state.balances.get(&payer).unwrap_or(&0).to_string(),
            "requests": ids.iter().map(request).collect::<Vec<_>>(),
        })
    }

    /// Answers a JSON-RPC call.
    pub fn call(&self, method: &str, params: &Value) -> Result<Value, CallError> {
        let text = |name: &str| params[name].as_str().unwrap_or_default().to_owned();
        let id = || PaymentId(smt_types::Digest::from_hex(&text("id")).unwrap());
        Ok(match method {
            "smt_nodeInfo" => json!(self.node_info()?),
            "smt_getGenesis" => json!(self.genesis()?),
            "smt_getAccount" => json!(self.account(&text("address"))?),
            "smt_getAccountHistory" => json!(self.history()?),
            "smt_getRequests" => self.requests(&text("address"), params["ids"].as_array().unwrap()),
            "smt_getHandOvers" => json!(self.hand_overs(ShardAddress::ROOT)?),
            "smt_getProof" => json!(self.proof(&text("address"))?),
            "smt_getSeqProof" => json!(self.seq_proof(id())?),
            "smt_faucet" => json!(self.give(&serde_json::from_value(params.clone()).unwrap())?),
            "smt_getReceipt" => json!({ "receipt": hex::encode(self.receipt(id())?) }),
            "smt_submitTransaction" => json!(self.submit(&read_payment(&params["payment"]))?),
            "smt_submitTransactions" => {
                let outcome = |payment| match self.submit(&read_payment(payment)) {
                    Err(CallError::Rpc(error)) => Ok(json!({ "error": error })),
                    submitted => submitted.map(|result| json!({ "result": result })),
                };
                let outcomes = params["payments"].as_array().unwrap().iter().map(outcome);
                json!({ "outcomes": outcomes.collect::<Result<Vec<_>, _>>()? })
            }
            other => return Err(RpcError::new(ErrorKind::UnknownMethod, other).into()),
        })
    }
}

/// Decodes a signed payment in hex.
pub fn read_payment(text: &Value) -> SignedPayment {
    SignedPayment::from_bytes(&hex::decode(text.as_str().unwrap()).unwrap(), 2_000).unwrap()
}
