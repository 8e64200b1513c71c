//! Invariant 2 for live states, invariants 7 and 27, and the plain ledger against the real ones.
//! Nothing is expected of a liar.

use crate::hold;
use crate::random::Random;
use crate::store::Store;
use crate::watch::{Check, Watch};
use smt_consensus::Ledger;
use smt_ledger::ShardLedger;
use smt_trie::{Leaf, Trie};
use smt_types::message::NodeId;
use smt_types::{Address, Amount, Canonical, Digest, Epoch, Payment, PaymentId, Slot};

impl Watch {
    /// Replicas of one shard that stand at the same cut and have applied the same payments since
    /// show the same balances.
    pub fn live_states(&self, ledgers: &[(NodeId, &ShardLedger)]) -> Check {
        type Payments = Vec<(Slot, PaymentId)>;
        type Seen<'a> = ((Epoch, Payments, Payments), NodeId, &'a ShardLedger);
        let mut seen: Vec<Seen<'_>> = Vec::new();
        for (node, ledger) in ledgers.iter().filter(|(node, _)| !self.liars.contains(node)) {
            let set = (ledger.epoch(), ledger.ahead().collect(), ledger.credited().collect());
            let same = seen.iter().find(|(other, at, _)| at.shard == node.shard && *other == set);
            if let Some((_, at, other)) = same {
                for (address, _) in self.model.accounts_of(node.shard) {
                    let (a, b) = (ledger.account(address), other.account(address));
                    hold!(
                        "2 confluence",
                        a == b,
                        "{node} shows {a:?} for {address:?}, {at} {b:?}, same set applied"
                    );
                }
            } else {
                seen.push((set, *node, ledger));
            }
        }
        Ok(())
    }

    /// The trie built anew from the stored accounts, in any order, has the ledger's root; the store
    /// opens to the same state.
    pub fn trie(
        &self,
        node: NodeId,
        ledger: &ShardLedger,
        store: &Store,
        random: &mut Random,
    ) -> Check {
        const NAME: &str = "7 trie root independent of order";
        if self.liars.contains(&node) {
            return Ok(());
        }
        let refused = |error: smt_ledger::LedgerError| (NAME, format!("{node}: {error}"));
        let mut rows = smt_ledger::accounts(node.shard, store).map_err(refused)?;
        let foreign = rows.iter().find(|(address, _)| !node.shard.contains(address));
        hold!(
            super::plain_routes::NAME,
            foreign.is_none(),
            "{node} keeps {foreign:?}, an account of another shard"
        );
        random.shuffle(&mut rows);
        let mut trie = Trie::new(self.shape.level);
        let half = rows.len() / 2;
        for part in [&rows[..half], &rows[half..]] {
            let leaves = part.iter().map(|(address, account)| {
                (address.0, Some(Leaf { value: account.to_bytes(), sum: account.balance.0 }))
            });
            if let Err(error) = trie.update(&leaves.collect::<Vec<_>>()) {
                return Err((NAME, format!("{node}: {error}")));
            }
        }
        let (root, want) = (Digest(trie.root().hash), ledger.parts().accounts);
        hold!(NAME, root == want, "{node}: {root} rebuilt, {want} kept");
        let opened = ShardLedger::open(node.shard, store).map_err(refused)?;
        hold!(
            NAME,
            opened.state_root() == ledger.state_root(),
            "{node}: the store opens to another state"
        );
        Ok(())
    }

    /// A ledger's quotas and deposits are what a recount gives. At the newest agreed cut, it holds
    /// what the plain one holds.
    pub fn ledger(&self, node: NodeId, ledger: &ShardLedger) -> Check {
        if !self.liars.contains(&node) {
            ledger
                .audit_objects()
                .map_err(|fault| ("27 storage is paid for", format!("{node}: {fault}")))?;
        }
        if self.liars.contains(&node) || ledger.epoch() != self.model.epoch(node.shard) {
            return Ok(());
        }
        for (address, account) in self.model.accounts_of(node.shard) {
            let got = ledger.cut_account(address).unwrap_or_default();
            let same =
                i128::from(got.balance.0) == account.balance && got.next_seq.0 == account.next;
            hold!(
                "3 conservation",
                same,
                "{node} keeps {got:?} for {address:?}, the plain ledger {account:?}"
            );
            let is_left = address.is_object()
                && account.balance == 0
                && ledger.cut_account(address).is_some();
            hold!(super::objects::NAME, !is_left, "{node} keeps an empty account for {address:?}");
        }
        let supply: i128 =
            self.model.accounts_of(node.shard).map(|(_, account)| account.balance).sum();
        hold!(
            "3 conservation",
            i128::from(ledger.supply().0) == supply,
            "{node}: supply {:?}",
            ledger.supply()
        );
        Ok(())
    }

    /// Whether a payer has the amount of a payment and its fee at the newest cut.
    #[must_use]
    pub fn affords(&self, payment: &Payment) -> bool {
        let cost = i128::from(payment.amount.0) + i128::from(self.shape.genesis.limits.fee().0);
        self.model.account(&payment.payer.address()).balance >= cost
    }

    /// An account's next seq at the newest cut, and the most that it can pay beside the fee.
    #[must_use]
    pub fn spendable(&self, address: &Address) -> (u64, Amount) {
        let account = self.model.account(address);
        let most = account.balance - i128::from(self.shape.genesis.limits.fee().0);
        (account.next, Amount(u64::try_from(most).unwrap_or(0)))
    }
}
