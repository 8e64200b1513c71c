//! Finds the epoch in which a payer has used a seq, by a binary search of its history.
//!
//! Each step scans forward to the account's next own payment. That takes one read for each epoch in
//! which the account has only received money, and any stranger can add such epochs. A request has a
//! limited number of reads. So long *stretches* of these epochs are remembered, and a repeated
//! request continues where the last one has stopped.

use crate::lock;
use smt_consensus::{Reader, stored};
use smt_types::{Address, Epoch, Slot};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;

/// A stretch is remembered if it has taken this many reads. A search has at most 64 steps, so
/// shorter stretches cannot use up a call's reads.
const STRETCH_READS_MIN: usize = 256;

/// The number of stretches at which all are forgotten. They take about 1.5 MiB.
const STRETCHES_MAX: usize = 16_384;

#[derive(Default)]
pub(crate) struct SeqSearch {
    /// Maps an account and a stretch's first epoch to the first epoch after the stretch. No payment
    /// can appear in a stretch later, because it ends at a stored row, and later cuts add rows only
    /// after that.
    stretches: Mutex<BTreeMap<(Address, u64), u64>>,
}

impl SeqSearch {
    /// Returns the epoch, below `high`, of the payer's last payment at or before `slot`, or 0 if
    /// there is none. Each read consumes one item of `reads`. Returns `None` if that runs out.
    pub(super) fn last_paid_in(
        &self,
        reader: &dyn Reader,
        slot: &Slot,
        mut high: u64,
        reads: &mut Range<usize>,
    ) -> Option<Epoch> {
        let mut low = 0u64;
        while high.saturating_sub(low) > 1 {
            let (middle, reads_before) = (low.midpoint(high), reads.len());
            let (mut epoch, mut paid_in) = (self.skip(slot.payer, middle), None);
            while epoch < high && reads.next().is_some() {
                let history = stored::HISTORY.scan(reader).under(slot.payer);
                let mut keys = history.from((slot.payer, Epoch(epoch), false, 0)).limit(1).keys();
                let Some((_, found, is_received, seq)) = keys.next() else { break };
                if !is_received {
                    paid_in = (seq <= slot.seq.0).then_some(found.0);
                    break;
                }
                epoch = self.skip(slot.payer, found.0.saturating_add(1));
            }
            if reads_before.saturating_sub(reads.len()) >= STRETCH_READS_MIN {
                self.remember(slot.payer, middle, epoch);
            }
            match paid_in {
                Some(epoch) => low = epoch,
                None if Range::is_empty(reads) => return None,
                None => high = middle,
            }
        }
        Some(Epoch(low))
    }

    /// Returns the end of the known stretch that contains `epoch`, or else `epoch`.
    fn skip(&self, payer: Address, epoch: u64) -> u64 {
        let stretches = lock(&self.stretches);
        let last = stretches.range((payer, 0)..=(payer, epoch)).next_back();
        last.map_or(epoch, |(_, end)| epoch.max(*end))
    }

    /// Records the stretch `first..end`, in place of those that begin within it.
    fn remember(&self, payer: Address, first: u64, end: u64) {
        let mut stretches = lock(&self.stretches);
        stretches.extract_if((payer, first)..(payer, end), |_, _| true).for_each(drop);
        if stretches.len() >= STRETCHES_MAX {
            stretches.clear();
        }
        stretches.insert((payer, first), end);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::payments::accounts::HISTORY_READS_MAX;
    use smt_consensus::stored::Key as _;
    use smt_consensus::{Column, Unreadable};
    use smt_types::Seq;
    use std::collections::BTreeSet;

    /// The keys of one account's history.
    struct History(BTreeSet<Vec<u8>>);

    impl Reader for History {
        fn get(&self, _: Column, _: &[u8]) -> Option<Vec<u8>> {
            None
        }

        fn range(&self, _: Column, _: &[u8], from: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
            self.0.range(from.to_vec()..).take(limit).map(|key| (key.clone(), Vec::new())).collect()
        }

        fn unreadable(&self, row: Unreadable) {
            panic!("{row}");
        }
    }

    #[test]
    fn repeated_searches_get_past_a_strangers_payments() {
        let (payer, paid) = (Address([1; 32]), [(0, 7), (1, 90_000), (2, 90_001)]);
        let received = (1..100_000).map(|epoch| (payer, Epoch(epoch), true, 0u64).to_key());
        let made = paid.map(|(seq, epoch)| (payer, Epoch(epoch), false, seq).to_key());
        let (history, search) = (History(received.chain(made).collect()), SeqSearch::default());
        let find = |seq, high| {
            let slot = Slot { payer, seq: Seq(seq) };
            search.last_paid_in(&history, &slot, high, &mut (0..HISTORY_READS_MAX))
        };
        assert_eq!(find(0, 100_000), None);
        for (seq, epoch) in paid {
            assert_eq!((100_001..100_005).find_map(|high| find(seq, high)), Some(Epoch(epoch)));
        }
    }
}
