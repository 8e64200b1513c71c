//! Invariant 30: whatever another shard signs, a cut consumes only credits that it has signed and
//! that are on their route, and keeps its supply within that of genesis.

use crate::hold;
use crate::store::Store;
use crate::watch::{Check, Watch};
use smt_consensus::stored;
use smt_types::credit::{CreditBundle, Parcel};
use smt_types::message::NodeId;
use smt_types::{CutValue, ShardAddress};

const NAME: &str = "30 another shard breaks nothing here";

impl Watch {
    /// The rogue shard has signed a header over these credits.
    pub fn forges(&mut self, bundle: &CreditBundle) {
        self.forged.extend(
            bundle
                .parcels
                .0
                .iter()
                .flat_map(Parcel::credits)
                .map(|credit| (credit.payment, credit.clone())),
        );
    }

    /// The plain ledger takes the rogue's credits from the first replica that executes a cut. The
    /// headers show whether the others agree.
    pub(super) fn consumes_forged(
        &mut self,
        node: NodeId,
        value: &CutValue,
        store: &Store,
    ) -> Check {
        let Some(named) = value.consumed.iter().find(|named| self.rogue == Some(named.source))
        else {
            return Ok(());
        };
        let outbox = self.model.outboxes.entry((named.source, node.shard)).or_default();
        for number in outbox.len() as u64..named.count {
            let signed = stored::credit(store, named.source, number)
                .filter(|credit| self.forged.get(&credit.payment) == Some(credit))
                .ok_or_else(|| {
                    (
                        NAME,
                        format!("{node} consumes credit {number}, which the source has not signed"),
                    )
                })?;
            let [start, home] =
                [signed.payer, signed.payee].map(|address| address.shard(self.shape.level));
            let is_on_route = self.model.routes.has_hop(start, home, [named.source, node.shard]);
            hold!(
                NAME,
                is_on_route,
                "{node} consumes a credit from {start} to {home}, which has left its route"
            );
            outbox.push((signed.payment, signed.payee, signed.amount.0));
            self.model.objects.sent.insert(signed.payment, signed);
        }
        Ok(())
    }

    pub(super) fn keeps_within_supply(&self, shard: ShardAddress) -> Check {
        let (held, all) = (
            self.model.totals[&shard].last().map_or(0, |totals| totals.supply),
            self.shape.network.supply,
        );
        hold!(
            NAME,
            held <= i128::from(all.0),
            "shard {shard} holds {held}, and genesis has {}",
            all.0
        );
        Ok(())
    }

    /// Whether the rogue has paid out more than it had. Honest credits may then find no room in
    /// their shard.
    #[must_use]
    pub fn is_inflated(&self) -> bool {
        self.rogue.is_some_and(|rogue| {
            let outboxes = self.model.outboxes.iter().filter(|((source, _), _)| *source == rogue);
            let paid: i128 = outboxes
                .flat_map(|(_, credits)| credits)
                .map(|(_, _, amount)| i128::from(*amount))
                .sum();
            paid > self.model.totals[&rogue][0].supply
        })
    }
}
