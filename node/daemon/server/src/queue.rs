//! A priority queue for the forwarded RPC calls, or their answers, that wait to be sent to another
//! node.
//!
//! All clients of a node share its connection to a replica, so an attacker could fill that
//! connection with long items. Honest calls and their answers are mostly short, so this queue lets
//! short items overtake long ones. The attacker then delays only items that are about as long as
//! its own, or longer.
//!
//! Items are ordered by *weight*, lightest first. An item's weight is its length in bytes, unless
//! the caller specifies another weight.

use std::collections::BTreeMap;

/// Items up to this weight form one class. Heavier items are grouped into classes by powers of two.
/// Within a class, the order is first in, first out.
const LIGHT: usize = 4 << 10;

pub(crate) struct Queue<T> {
    /// Each item with its length, keyed by its weight class and its arrival number.
    items: BTreeMap<(usize, u64), (usize, T)>,
    pushed: u64,
}

impl<T> Queue<T> {
    pub(crate) fn new() -> Queue<T> {
        Queue { items: BTreeMap::new(), pushed: 0 }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub(crate) fn push(&mut self, bytes: usize, item: T) {
        self.push_weighted(bytes, bytes, item);
    }

    pub(crate) fn push_weighted(&mut self, bytes: usize, weight: usize, item: T) {
        self.pushed = self.pushed.wrapping_add(1);
        self.items.insert((class(weight), self.pushed), (bytes, item));
    }

    /// Removes the newest item of the heaviest class, if that class is above the class of `weight`.
    pub(crate) fn pop_heavier_than(&mut self, weight: usize) -> Option<T> {
        Some(
            self.items.last_entry().filter(|heaviest| heaviest.key().0 > class(weight))?.remove().1,
        )
    }

    /// Removes as many items as fit into one message, lightest first, and returns them in the order
    /// of their arrival. The first item is taken even if it exceeds `bytes_max`.
    pub(crate) fn take(&mut self, bytes_max: usize, count_max: usize) -> Vec<T> {
        let (mut taken, mut total) = (BTreeMap::new(), 0usize);
        while let Some(next) = self.items.first_entry().filter(|_| taken.len() < count_max) {
            total = total.saturating_add(next.get().0);
            if total > bytes_max && !taken.is_empty() {
                break;
            }
            let ((_, number), (_, item)) = next.remove_entry();
            taken.insert(number, item);
        }
        taken.into_values().collect()
    }
}

fn class(weight: usize) -> usize {
    weight.max(LIGHT).checked_next_power_of_two().unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_items_pass_long_ones_only_if_not_all_fit() {
        let mut queue = Queue::new();
        [90_000, 5_000, 300, 200, 60_000, 100]
            .into_iter()
            .for_each(|bytes| queue.push(bytes, bytes));
        assert_eq!(queue.take(usize::MAX, 1), [300]);
        assert_eq!(queue.take(10_000, 9), [5_000, 200, 100]);
        assert_eq!(
            [80_000, 60_000].map(|bytes| queue.pop_heavier_than(bytes)),
            [None, Some(90_000)]
        );
        assert_eq!((queue.take(1, 9), queue.is_empty()), (vec![60_000], true));
    }
}
