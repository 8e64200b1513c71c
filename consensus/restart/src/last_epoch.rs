//! Turns the last cut into one more epoch of each old shard's history, its [`LastEpoch`].
//!
//! So whatever a restart does to a balance is listed and proven like any other change. What no
//! payment, credit or fee explains becomes an adjustment: the operators' settlements, the money
//! that a split moves between registries, and refunds that are taken back.

use crate::error::RestartError;
use crate::export::State;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::ports::history_order;
use smt_ledger::history::{self, Body, TransactionsRoot, postings};
use smt_ledger::{Account, Contents, ShardLedger, StateParts};
use smt_trie::History;
use smt_types::credit::Credit;
use smt_types::crypto::Field;
use smt_types::genesis::StartState;
use smt_types::header::ChannelChanges;
use smt_types::{Address, DenseTime, Epoch, Genesis, LogPoint, Seq, SnapshotHeader};
use std::collections::BTreeMap;

/// The last epoch of an old shard, with all that an archive needs to store it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct LastEpoch {
    /// The header of the shard's base state, and the parts of that state.
    pub before: (SnapshotHeader, StateParts),
    /// The shard's history up to the base state.
    pub history: History,
    /// The last header, which nobody signs.
    pub header: SnapshotHeader,
    /// The parts of its state. They commit to all accounts, but to no objects, because those are in
    /// the new shards' start states.
    pub parts: StateParts,
    /// The root of the body's transactions.
    pub transactions: TransactionsRoot,
    /// What the last cut has decided in this shard.
    pub body: Body,
}

/// A last epoch that lacks its adjustments, because those depend on the new network.
#[derive(Debug)]
pub(crate) struct Draft {
    before: (SnapshotHeader, StateParts),
    history: History,
    pub(crate) body: Body,
    /// The balances that follow from the base state and the body.
    explained: BTreeMap<Address, i128>,
}

impl Draft {
    pub(crate) fn new(genesis: &Genesis, base: &State, body: Body) -> Draft {
        let header = base.opening.certified.header.clone();
        let accounts = base.contents.accounts.iter();
        let mut explained: BTreeMap<_, i128> =
            accounts.map(|(address, account)| (*address, account.balance.0.into())).collect();
        for posting in postings(&body, header.shard, genesis.limits.fee()) {
            let balance = explained.entry(posting.account).or_default();
            *balance = balance.saturating_add(posting.amount);
        }
        Draft {
            before: (header, base.opening.parts),
            history: base.history.clone(),
            body,
            explained,
        }
    }

    pub(crate) fn newest_us(&self, genesis: &Genesis) -> u64 {
        let (header, _) = &self.before;
        let entries = self.body.entries.iter().map(|entry| entry.header.dense.time_us);
        entries.chain(genesis.restart_time_us(header.shard)).fold(header.dense.time_us, u64::max)
    }

    /// Completes the epoch, so that it leads to the final `accounts` of its shard. An adjustment
    /// that debits a key also uses up that key's next seq.
    pub(crate) fn finish(
        &self,
        genesis: &Genesis,
        accounts: &mut BTreeMap<Address, Account>,
        time_us: u64,
    ) -> Result<LastEpoch, RestartError> {
        let (header, parts) = &self.before;
        let (mut body, mut own) = (self.body.clone(), Vec::new());
        self.explained.keys().for_each(|address| _ = accounts.entry(*address).or_default());
        for (address, account) in accounts {
            let explained = self.explained.get(address).copied().unwrap_or(0);
            let change = i128::from(account.balance.0).saturating_sub(explained);
            let credit = Credit::of_adjustment(genesis.network, *address, account.next_seq, change);
            if let Some(slot) = credit.as_ref().and_then(Credit::used_slot) {
                account.next_seq = Seq(slot.seq.0.saturating_add(1));
            }
            body.credits.extend(credit);
            own.extend(account.kept_at(address).map(|kept| (*address, kept)));
        }
        body.credits.sort_by(history_order);

        let (epoch, mut history) = (Epoch(header.epoch.0.saturating_add(1)), self.history.clone());
        let transactions = body.transactions(epoch).expect("the cut uses each slot once").root();
        history.append(&transactions.entry(epoch).0).expect("no shard lives for 2^48 epochs");
        let contents = Contents { accounts: own, rows: Vec::new() };
        let StartState { accounts, supply, objects, .. } =
            ShardLedger::from_contents(genesis, header.shard, contents, 0)?.start_state();
        let log = body.entries.last().map_or(parts.log, |last| LogPoint {
            position: last.header.position,
            entry: last.header.digest(),
        });
        let history = history::commitment(&history);
        let parts = StateParts { accounts, supply, objects, log, history, ..*parts };
        let header = SnapshotHeader {
            epoch,
            predecessor: header.digest(),
            state: parts.digest(),
            supply,
            dense: DenseTime { time_us, ..header.dense },
            next: Field::ZERO,
            links: ChannelChanges::default().digest(),
            ..header.clone()
        };
        let (before, history) = (self.before.clone(), self.history.clone());
        Ok(LastEpoch { before, history, header, parts, transactions, body })
    }
}
