//! Invariant 35: a credit travels along its route and only between adjacent shards. The credits
//! between two shards arrive in order, and a shard that passes a credit on keeps no account, event,
//! history row or index row for it.

use crate::hold;
use crate::watch::model::Totals;
use crate::watch::plain_routes::NAME;
use crate::watch::{Check, Watch};
use smt_consensus::ports::{Column, Write};
use smt_types::credit::{Channel, Parcel, Stretch};
use smt_types::header::ChannelChanges;
use smt_types::message::{Ask, Message, NodeId};
use smt_types::{Address, Digest, Epoch, PaymentId, ShardAddress};
use std::collections::BTreeMap;

impl Watch {
    /// A replica sends a message to another one.
    ///
    /// # Errors
    /// Credits or a request for them go to a shard that is not adjacent, or the credits are not
    /// those of the plain ledger.
    pub fn sends(&self, from: NodeId, to: NodeId, message: &Message) -> Check {
        let (source, parcels) = match message {
            _ if self.liars.contains(&from) => return Ok(()),
            Message::Credits(bundle) => (bundle.header.header.shard, Some(&bundle.parcels)),
            Message::Chain(part) => (part.source, Some(&part.parcels)),
            Message::Ask(Ask::Credits { source: peer, .. } | Ask::Chain { source: peer, .. })
            | Message::Ask(Ask::Consumed { by: peer, .. }) => (*peer, None),
            _ => return Ok(()),
        };
        let destination = if parcels.is_some() { to.shard } else { from.shard };
        let is_between = [from, to].iter().all(|node| [source, destination].contains(&node.shard));
        hold!(
            NAME,
            is_between && self.model.routes.are_adjacent(source, destination),
            "{from} sends {} about the channel between {source} and {destination} to {to}",
            message.kind()
        );
        let Some(Stretch(parcels)) = parcels.filter(|_| self.rogue != Some(source)) else {
            return Ok(());
        };
        let outbox = self.model.outboxes.get(&(source, destination)).map_or(&[][..], Vec::as_slice);
        for (number, credit) in parcels.iter().flat_map(Parcel::numbered) {
            let issued = outbox.get(number as usize);
            hold!(
                NAME,
                issued == Some(&(credit.payment, credit.payee, credit.amount.0)),
                "{from} sends {credit:?} as credit {number} from {source} to {destination}, which \
                 is {issued:?}"
            );
        }
        Ok(())
    }

    /// The channels that a header lists are those of the plain ledger.
    pub(super) fn lists_channels(
        &self,
        node: NodeId,
        epoch: Epoch,
        changes: &ChannelChanges,
    ) -> Check {
        let Totals { sent, received, .. } = &self.model.totals[&node.shard][epoch.0 as usize];
        for change in changes.0.iter() {
            let is_same = |plain: &BTreeMap<ShardAddress, (u64, u128)>, listed: Channel| {
                plain.get(&change.peer).copied().unwrap_or_default() == (listed.count, listed.sum)
            };
            let is_right = is_same(sent, change.sent) && is_same(received, change.received);
            hold!(
                NAME,
                is_right && self.model.routes.are_adjacent(node.shard, change.peer),
                "header {epoch} of {node} lists {change:?}, and the plain ledger has {sent:?} and \
                 {received:?}"
            );
        }
        Ok(())
    }

    /// A replica writes histories only for its own accounts, and indexes only the credits that
    /// begin or end in its shard.
    pub(super) fn indexes_its_own(&self, node: NodeId, write: &Write) -> Check {
        let Some(key) = write.key.first_chunk::<32>().filter(|_| write.value.is_some()) else {
            return Ok(());
        };
        let is_own = match write.column {
            Column::History => node.shard.contains(&Address(*key)),
            Column::Credited => {
                let id = PaymentId(Digest(*key));
                let signed = self.payments.get(&id).map(|signed| [signed.payment.payee; 2]);
                let ends = signed.or(self
                    .model
                    .objects
                    .sent
                    .get(&id)
                    .map(|credit| [credit.payer, credit.payee]));
                ends.is_none_or(|ends| ends.iter().any(|end| node.shard.contains(end)))
            }
            _ => true,
        };
        hold!(NAME, is_own, "{node} writes {write:?} for a credit that it only passes on");
        Ok(())
    }
}
