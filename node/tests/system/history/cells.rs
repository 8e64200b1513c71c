//! The program of the history check. `check/src/main.rs` has its specification.

use smt_object::*;

/// Four numbers. Each is an entry of its own in the state, so a call that is not atomic would show.
#[shared_object]
pub struct Cells {
    cells: Map<u32, u64>,
}

#[shared_object]
impl Cells {
    #[getter(1)]
    pub fn all(&self) -> Vec<u64> {
        (0..4).map(|cell| self.cells.get(&cell).unwrap_or(0)).collect()
    }

    /// Sets a cell. Returns the ordinal and the cell's old value.
    #[mutator(2)]
    pub fn swap(&mut self, cell: u32, value: u64) -> Vec<u64> {
        let old = self.cells.get(&cell).unwrap_or(0);
        self.cells.insert(&cell, &value);
        vec![ordinal(), old]
    }

    /// Moves an amount between two cells. Returns the ordinal and their new values. It writes
    /// before it checks, so a refusal has to undo that.
    #[mutator(3)]
    pub fn shift(&mut self, from: u32, to: u32, amount: u64) -> Result<Vec<u64>> {
        let (left, more) = (self.cells.get(&from).unwrap_or(0), self.cells.get(&to).unwrap_or(0) + amount);
        self.cells.insert(&to, &more);
        ensure!(left >= amount, "too_little", "the cell has {left}");
        self.cells.insert(&from, &(left - amount));
        Ok(vec![ordinal(), left - amount, more])
    }
}
