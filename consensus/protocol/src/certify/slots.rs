//! The states of the slots for which a live batch has a payment.
//!
//! Each live batch has a *page*: an array with one cell for each of its payments. A slot's state
//! lies in the cell of one batch that names the slot. So the work on a batch reads memory in order,
//! and the hash table that finds a cell is small enough for the processor's cache.

use super::Position;
use crate::table::capacity_after_cut;
use foldhash::fast::RandomState;
use hashbrown::HashTable;
use slab::Slab;
use smallvec::SmallVec;
use smt_types::{Digest, PaymentId, Slot};
use std::hash::BuildHasher;
use std::mem::take;

/// The state of a slot for which a live batch has a payment.
#[derive(Clone, Debug, Default)]
pub(crate) struct SlotState {
    /// The payment this replica has voted for.
    pub(crate) lock: Option<PaymentId>,
    /// The payment that is certified in the window or included in a cut, and its position.
    pub(crate) certified: Option<PaymentId>,
    pub(crate) certified_at: Option<Position>,
    pub(crate) applied: Option<PaymentId>,
    /// Whether the payee of the applied payment has been credited, on finality or by a cut.
    pub(crate) credited: bool,
    /// Whether a cut has passed the slot without a payment.
    pub(crate) void: bool,
    /// Whether the slot is *forked*: two different payments are certified there. That happens only
    /// with more faulty replicas than the committee tolerates. This replica then neither votes for
    /// nor applies a payment at the slot.
    pub(crate) forked: bool,
    /// Every occurrence of this slot in a live batch, as (payment, batch, index) in ascending
    /// order.
    pub(crate) positions: SmallVec<[(PaymentId, Digest, u16); 1]>,
}

impl SlotState {
    pub(crate) fn add_position(&mut self, position: (PaymentId, Digest, u16)) {
        if let Err(at) = self.positions.binary_search(&position) {
            self.positions.insert(at, position);
        }
    }

    /// Returns whether the live batches and our lock name more than one payment for this slot.
    pub(crate) fn is_contested(&self) -> bool {
        let mut ids = self.positions.iter().map(|(id, _, _)| *id).chain(self.lock);
        ids.next().is_some_and(|first| ids.any(|id| id != first))
    }
}

/// The number of a live batch's page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Page(u32);

/// A page, and the index of a payment in its batch.
pub(crate) type Cell = (Page, u16);

type Pages = Slab<Vec<(Slot, SlotState)>>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Slots {
    pages: Pages,
    /// The cell of each slot's state.
    cells: HashTable<Cell>,
    /// It has a random seed, so that an attacker cannot choose slots that collide.
    hasher: RandomState,
}

#[expect(clippy::indexing_slicing, reason = "only the cells of live batches are named")]
fn at(pages: &Pages, (page, index): Cell) -> &(Slot, SlotState) {
    &pages[page.0 as usize][usize::from(index)]
}

#[expect(clippy::indexing_slicing, reason = "only the cells of live batches are named")]
fn state_at(pages: &mut Pages, (page, index): Cell) -> &mut SlotState {
    &mut pages[page.0 as usize][usize::from(index)].1
}

impl Slots {
    /// Adds the page of a batch, and an empty state for each of its `slots` that has none.
    pub(crate) fn add_page(&mut self, slots: &[Slot]) -> Page {
        let Slots { pages, cells, hasher } = self;
        let page = pages.insert(slots.iter().map(|slot| (*slot, SlotState::default())).collect());
        let page = Page(u32::try_from(page).expect("the window is bounded"));
        for (index, slot) in (0..).zip(slots) {
            let hash = |cell: &Cell| hasher.hash_one(at(pages, *cell).0);
            let entry =
                cells.entry(hasher.hash_one(slot), |cell| at(pages, *cell).0 == *slot, hash);
            entry.or_insert((page, index));
        }
        page
    }

    /// Moves the state of `slot` to the cell of another batch, or drops it for `None`.
    pub(crate) fn move_to(&mut self, slot: &Slot, to: Option<Cell>) {
        let Slots { pages, cells, hasher } = self;
        let found = cells.find_entry(hasher.hash_one(slot), |cell| at(pages, *cell).0 == *slot);
        let Ok(mut entry) = found else { return };
        match to {
            Some(to) => {
                let from = std::mem::replace(entry.get_mut(), to);
                *state_at(pages, to) = take(state_at(pages, from));
            }
            None => drop(entry.remove()),
        }
    }

    /// Frees a page, whose states must have been moved.
    pub(crate) fn remove_page(&mut self, page: Page) {
        self.pages.remove(page.0 as usize);
    }

    /// Frees the memory that an earlier burst has left behind.
    pub(crate) fn shrink(&mut self) {
        let Slots { pages, cells, hasher } = self;
        cells
            .shrink_to(capacity_after_cut(cells.len()), |cell| hasher.hash_one(at(pages, *cell).0));
    }

    fn cell(&self, slot: &Slot) -> Option<Cell> {
        let is_its = |cell: &Cell| at(&self.pages, *cell).0 == *slot;
        self.cells.find(self.hasher.hash_one(slot), is_its).copied()
    }

    /// Returns where the state of a live payment's slot lies. That is usually the payment's own
    /// cell, which takes no look-up.
    fn home(&self, cell: Cell) -> Cell {
        let (slot, state) = at(&self.pages, cell);
        if state.positions.is_empty() { self.cell(slot).unwrap_or(cell) } else { cell }
    }

    /// Returns the state of the slot of the payment in `cell`, whose batch must be live.
    pub(crate) fn of(&self, cell: Cell) -> &SlotState {
        &at(&self.pages, self.home(cell)).1
    }

    pub(crate) fn of_mut(&mut self, cell: Cell) -> &mut SlotState {
        let home = self.home(cell);
        state_at(&mut self.pages, home)
    }

    pub(crate) fn get(&self, slot: &Slot) -> Option<&SlotState> {
        Some(&at(&self.pages, self.cell(slot)?).1)
    }

    pub(crate) fn get_mut(&mut self, slot: &Slot) -> Option<&mut SlotState> {
        let cell = self.cell(slot)?;
        Some(state_at(&mut self.pages, cell))
    }

    pub(crate) fn contains_key(&self, slot: &Slot) -> bool {
        self.cell(slot).is_some()
    }
}
