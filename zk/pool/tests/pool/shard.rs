//! The ledger of a network with one shard, driven without consensus.

use smt_consensus::ports::{Known, Ran};
use smt_ledger::objects::{
    LiveObjects, PART_BYTES, RegistryMethod, funding_memo, gas_memo, program_hash, registry_of,
};
use smt_ledger::{Ledger as _, ShardLedger};
use smt_pool::{Data, Terms};
use smt_types::credit::Credit;
use smt_types::crypto::SecretKey;
use smt_types::log::{Entry, EntryHeader, Item, LogHead, LogPoint, SignedEntryHeader};
use smt_types::operation::Outcome;
use smt_types::{
    Address, Amount, Bounded, CutValue, DenseTime, Digest, Epoch, Genesis, Lamport, Limits,
    NetworkId, Operation, Payer, Payment, ReplicaIndex, Rules, Seq, ShardAddress,
};
use std::sync::Arc;

const NETWORK: NetworkId = NetworkId(7);
const ROOT: ShardAddress = ShardAddress::ROOT;

/// The seeds of the two accounts that have money.
pub const PAYER: u8 = 1;
pub const STRANGER: u8 = 2;

pub fn account(seed: u8) -> Address {
    SecretKey::from_seed([seed; 32]).public().address()
}

pub struct Shard {
    ledger: ShardLedger,
    /// Signs everything but the payments of [`STRANGER`].
    key: SecretKey,
    /// The time of the next entry. Each entry takes a second.
    time_us: u64,
    /// How long after that a call expires.
    pub lifetime_us: u64,
    /// Those of this network's pool.
    pub terms: Terms,
    /// All that objects have sent.
    pub sent: Vec<Credit>,
    /// The gas of each operation and queued call that has run.
    pub costs: Vec<u64>,
}

impl Shard {
    pub fn new(limits: Limits) -> Shard {
        let key = SecretKey::from_seed([PAYER; 32]);
        let accounts = Bounded::truncated(vec![
            (account(PAYER), Amount(1 << 61)),
            (account(STRANGER), Amount(1 << 60)),
        ]);
        let mut genesis = Genesis::development(NETWORK, 0, Bounded::default(), accounts);
        (genesis.rules, genesis.limits) = (Rules::NEWEST, limits);
        genesis.fee_accounts =
            Bounded::truncated(limits.prices.iter().map(|_| Address([0xfe; 32])).collect());
        let (ledger, terms) = (
            ShardLedger::genesis(&genesis, ROOT).unwrap().0,
            smt_pool::terms(&genesis, &Digest([9; 32])),
        );
        let mut shard = Shard {
            ledger,
            key,
            time_us: 1_800_000_000_000_000,
            lifetime_us: 1,
            terms,
            sent: Vec::new(),
            costs: Vec::new(),
        };
        shard.fund(shard.payer(), 100);
        shard.buy_gas(shard.payer(), 1 << 40);
        shard
    }

    pub fn payer(&self) -> Address {
        self.key.public().address()
    }

    pub fn objects(&self) -> &LiveObjects {
        self.ledger.live_objects()
    }

    pub fn balance(&self, address: Address) -> u64 {
        self.ledger.cut_account(&address).map_or(0, |account| account.balance.0)
    }

    pub fn now_ms(&self) -> u64 {
        self.time_us / 1_000
    }

    pub fn wait_until(&mut self, time_ms: u64) {
        assert!(time_ms >= self.now_ms());
        self.time_us = time_ms * 1_000;
    }

    pub fn audit(&self) {
        self.ledger.audit_objects().unwrap();
    }

    /// Raises a quota, if the network has any.
    pub fn fund(&mut self, holder: Address, units: u32) {
        self.pay(registry_of(ROOT), 1 << 40, &funding_memo(&holder, Some(units)));
    }

    /// Adds gas, if the network has any.
    pub fn buy_gas(&mut self, holder: Address, gas: u64) {
        if let Some(prices) = self.objects().limits().prices {
            self.pay(registry_of(ROOT), prices.price_of_gas(gas).unwrap().0, &gas_memo(&holder));
        }
    }

    /// Pays, and returns the calls that this has caused.
    pub fn pay(&mut self, payee: Address, amount: u64, memo: &str) -> Vec<Ran> {
        self.begin_payments(PAYER, payee, amount, memo, 1);
        self.settle()
    }

    /// A cut with `count` equal payments. Their calls have not run yet.
    pub fn begin_payments(
        &mut self,
        payer: u8,
        payee: Address,
        amount: u64,
        memo: &str,
        count: u64,
    ) {
        let (public, first) =
            (SecretKey::from_seed([payer; 32]).public(), self.ledger.cut_seq(&account(payer)).0);
        let payment = |seq| Payment {
            memo: Bounded::truncated(memo.into()),
            ..Payment::new(NETWORK, public, Seq(seq), payee, Amount(amount))
        };
        let payments: Vec<Payment> = (first..first + count).map(payment).collect();
        let known = payments.iter().map(Known::from);
        self.cut(&known.collect::<Vec<_>>());
    }

    pub fn call(&mut self, object: Address, method: u32, arguments: Vec<u8>, fuel: u64) -> Outcome {
        let outcome = self.begin_call(object, method, arguments, fuel);
        self.settle();
        outcome
    }

    /// The same without a cut, so the call's payments are still on their way.
    pub fn begin_call(
        &mut self,
        object: Address,
        method: u32,
        arguments: Vec<u8>,
        fuel: u64,
    ) -> Outcome {
        let operation = Operation {
            network: NETWORK,
            object,
            caller: self.key.public(),
            lane: self.ledger.ran(),
            seq: Seq(0),
            expires_us: self.time_us + self.lifetime_us,
            fuel,
            payer: if object == registry_of(ROOT) { Payer::Caller } else { Payer::Object },
            method,
            arguments: Bounded::new(arguments).unwrap(),
        };
        self.run(Item::Operation(operation.sign(&self.key)))
            .pop()
            .expect("the call is paid for")
            .outcome
    }

    pub fn registry(&mut self, method: RegistryMethod, arguments: &impl Data) -> Outcome {
        self.call(registry_of(ROOT), method as u32, arguments.to_bytes(), u64::MAX)
    }

    /// Publishes the module, and calls `create` or `found` with its hash and the further arguments.
    pub fn start<A: Data>(
        &mut self,
        module: &[u8],
        method: RegistryMethod,
        arguments: impl FnOnce([u8; 32]) -> A,
    ) -> Address {
        let (program, parts) = (program_hash(module).0, module.chunks(PART_BYTES));
        for (part, number) in parts.clone().zip(0u32..) {
            self.registry(RegistryMethod::Upload, &(program, number, part.to_vec())).unwrap();
        }
        self.registry(RegistryMethod::Publish, &(program, parts.len() as u32)).unwrap();
        Address(Data::from_bytes(&self.registry(method, &arguments(program)).unwrap()).unwrap())
    }

    /// Runs the queued calls without a cut, so whatever they send is still on its way.
    pub fn drain(&mut self) -> Vec<Ran> {
        let mut ran = Vec::new();
        while let Some(task) = self.ledger.tasks(self.time_us, 1).pop() {
            ran.extend(self.run(task.item));
        }
        ran
    }

    /// Cuts and runs queued calls until no money is on its way.
    pub fn settle(&mut self) -> Vec<Ran> {
        let mut ran = Vec::new();
        loop {
            self.cut(&[]);
            let Some(task) = self.ledger.tasks(self.time_us, 1).pop() else { return ran };
            ran.extend(self.run(task.item));
        }
    }

    fn run(&mut self, item: Item) -> Vec<Ran> {
        let position = self.ledger.ran() + 1;
        let header = EntryHeader {
            salt: Digest::ZERO,
            network: NETWORK,
            shard: ROOT,
            committee: Digest::ZERO,
            term: Epoch(0),
            sequencer: ReplicaIndex(0),
            position,
            before: Digest::ZERO,
            root: Digest::ZERO,
            count: 1,
            lamport: Lamport(position),
            dense: DenseTime { time_us: self.time_us, ..DenseTime::ZERO },
        };
        let signed = SignedEntryHeader { header, signature: self.key.sign(&[]) };
        let entry = Arc::new(Entry { signed, items: Bounded::truncated(vec![item]) });
        let (mut executed, changes) = self.ledger.lend_objects().run(&[entry]);
        self.ledger.return_objects(changes);
        let ran = executed.pop().unwrap().ran;
        self.costs.extend(ran.iter().map(|ran| ran.outputs.gas));
        self.sent.extend(ran.iter().flat_map(|ran| ran.outputs.sent.iter().cloned()));
        self.time_us += 1_000_000;
        ran
    }

    pub fn cut(&mut self, payments: &[Known<'_>]) {
        let epoch = self.ledger.epoch().0 + 1;
        let value = CutValue {
            network: NETWORK,
            shard: ROOT,
            epoch: Epoch(epoch),
            base: Digest::ZERO,
            bits: Bounded::default(),
            voids: Bounded::default(),
            consumed: Bounded::default(),
            lamport: Lamport(epoch),
            dense: DenseTime { time_us: self.time_us, ..DenseTime::ZERO },
            log: LogHead {
                end: LogPoint { position: self.ledger.ran(), entry: Digest::ZERO },
                ..LogHead::default()
            },
            announced: None,
        };
        self.ledger.decide(&value, payments, &[], &mut Vec::new()).unwrap();
    }
}
