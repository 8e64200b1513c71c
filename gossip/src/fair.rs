//! A channel that divides its capacity and its throughput fairly among the owners of its items,
//! such as the peers that have sent them.
//!
//! Each owner has a portion of its own, in bytes, so a flood blocks only its owner. Items leave in
//! rounds, in which each owner may pass an eighth of a portion. An owner whose item exceeds that
//! sits out the next rounds. This is start-time fair queueing (Goyal, Vin and Cheng, SIGCOMM 1996)
//! with a coarse clock.
//!
//! Within a round, items keep their order of arrival. Strict turns would let one peer's short vote
//! overtake another's long batch all the time, and the receiver would then fetch that batch again.

use std::collections::{BTreeMap, HashMap};
use std::hash::Hash;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

/// The number of rounds in which a full portion drains.
const ROUNDS: usize = 8;

/// Creates a channel in which each owner has room for `bytes_max` bytes in at most `count_max`
/// items. An empty portion takes an item of any size. Portions are never freed, so the number of
/// owners must be bounded.
#[must_use]
pub fn channel<K, T>(count_max: usize, bytes_max: usize) -> (Sender<K, T>, Receiver<K, T>) {
    let bytes_max = bytes_max.clamp(1, 1 << 28);
    let cost_min = bytes_max.div_ceil(count_max.max(1));
    let (queue, arrivals) = mpsc::unbounded_channel();
    let receiver = Receiver {
        arrivals,
        sorted: BTreeMap::new(),
        next_turns: HashMap::new(),
        round: 0,
        arrived: 0,
        round_bytes: bytes_max.div_ceil(ROUNDS),
    };
    (Sender { queue, portions: Arc::default(), cost_min, bytes_max }, receiver)
}

/// An item with the room that it takes until it is received.
type Queued<T> = (T, OwnedSemaphorePermit);

/// The sending end of a [`channel`]. Items are dropped once the receiver is gone.
#[derive(Debug)]
pub struct Sender<K, T> {
    queue: mpsc::UnboundedSender<(K, Queued<T>)>,
    /// The free bytes of each portion.
    portions: Arc<Mutex<HashMap<K, Arc<Semaphore>>>>,
    /// The least that an item is charged, which limits the number of items.
    cost_min: usize,
    bytes_max: usize,
}

impl<K, T> Clone for Sender<K, T> {
    fn clone(&self) -> Self {
        Self { queue: self.queue.clone(), portions: Arc::clone(&self.portions), ..*self }
    }
}

impl<K: Copy + Eq + Hash, T> Sender<K, T> {
    /// Queues an item of `bytes`, or drops it if its owner's portion is full. Returns whether it
    /// was queued.
    pub fn offer(&self, owner: K, bytes: usize, item: T) -> bool {
        let room = self.portion(owner).try_acquire_many_owned(self.cost(bytes));
        room.is_ok_and(|room| self.queue.send((owner, (item, room))).is_ok())
    }

    /// Waits until the owner's portion has room for an item of `bytes`, and queues it.
    pub async fn send(&self, owner: K, bytes: usize, item: T) {
        if let Ok(room) = self.portion(owner).acquire_many_owned(self.cost(bytes)).await {
            drop(self.queue.send((owner, (item, room))));
        }
    }

    /// Waits until the receiver is dropped.
    pub async fn closed(&self) {
        self.queue.closed().await;
    }

    fn portion(&self, owner: K) -> Arc<Semaphore> {
        let mut portions = self.portions.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(portions.entry(owner).or_insert_with(|| Semaphore::new(self.bytes_max).into()))
    }

    fn cost(&self, bytes: usize) -> u32 {
        u32::try_from(bytes.clamp(self.cost_min, self.bytes_max)).unwrap_or(u32::MAX)
    }
}

/// The receiving end of a [`channel`]. The items of one owner arrive in order.
#[derive(Debug)]
pub struct Receiver<K, T> {
    arrivals: mpsc::UnboundedReceiver<(K, Queued<T>)>,
    /// The waiting items, by round and number of arrival.
    sorted: BTreeMap<(u64, u64), Queued<T>>,
    /// The earliest round of each owner's next item, and the bytes that it has used in that round.
    next_turns: HashMap<K, (u64, usize)>,
    /// The round of the item that was received last.
    round: u64,
    arrived: u64,
    round_bytes: usize,
}

impl<K: Eq + Hash, T> Receiver<K, T> {
    /// Waits for the next item. Returns `None` once all senders are gone. This is cancel-safe.
    pub async fn recv(&mut self) -> Option<T> {
        if self.sorted.is_empty() {
            let (owner, queued) = self.arrivals.recv().await?;
            self.sort_in(owner, queued);
        } else {
            // A backlog must not keep the thread from its other tasks.
            tokio::task::coop::consume_budget().await;
        }
        self.try_recv()
    }

    /// Returns the next item without waiting, or `None` if there is none.
    pub fn try_recv(&mut self) -> Option<T> {
        while let Ok((owner, queued)) = self.arrivals.try_recv() {
            self.sort_in(owner, queued);
        }
        let ((round, _), (item, _room)) = self.sorted.pop_first()?;
        self.round = round;
        if self.sorted.is_empty() {
            // The queue is empty, so no owner has to sit out rounds any more.
            self.next_turns.clear();
        }
        Some(item)
    }

    fn sort_in(&mut self, owner: K, (item, room): Queued<T>) {
        let turn = self.next_turns.entry(owner).or_default();
        let (round, used) = (*turn).max((self.round, 0));
        *turn = (round, used.saturating_add(room.num_permits()));
        while let Some(excess) = turn.1.checked_sub(self.round_bytes) {
            *turn = (turn.0.saturating_add(1), excess);
        }
        self.arrived = self.arrived.saturating_add(1);
        self.sorted.insert((round, self.arrived), (item, room));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Fills a portion with items that name their owner, and returns how many have fitted.
    fn flood(sender: &Sender<char, char>, owner: char, bytes: usize) -> usize {
        (0..1_000).take_while(|_| sender.offer(owner, bytes, owner)).count()
    }

    #[test]
    fn each_portion_is_bounded_and_takes_one_item_of_any_size() {
        let (sender, _receiver) = channel(16, 800);
        let floods = [('a', 0), ('b', 200), ('c', 9_999)];
        assert_eq!(floods.map(|(owner, bytes)| flood(&sender, owner, bytes)), [16, 4, 1]);
    }

    #[test]
    fn an_item_waits_for_one_round_of_a_flood_and_a_round_keeps_its_order() {
        let (sender, mut receiver) = channel(16, 800);
        flood(&sender, 'x', 0);
        assert!("aab".chars().all(|owner| sender.offer(owner, 0, owner)));
        let order: String = std::iter::from_fn(|| receiver.try_recv()).take(7).collect();
        assert_eq!(order, "xxaabxx");
    }

    #[test]
    fn lasting_floods_get_equal_bytes() {
        let (sender, mut receiver) = channel(16, 800);
        let next = |_| {
            flood(&sender, 'l', 800);
            flood(&sender, 's', 50);
            receiver.try_recv().unwrap()
        };
        assert_eq!((0..170).map(next).filter(|owner| *owner == 'l').count(), 10);
    }
}
