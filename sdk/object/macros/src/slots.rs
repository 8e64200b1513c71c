//! How the struct's macro finds methods that it cannot see.
//!
//! A macro sees only its own item, and may keep no state. So each `impl` block puts its methods
//! into associated constants, the *slots*, whose names follow from the ids. The struct's macro
//! names every slot, and a trait supplies those that no block has defined. The compiler refuses a
//! slot that is defined twice and prints its name, so the names are written as messages.

use quote::format_ident;
use syn::Ident;

/// Each id below this has a slot of its own.
pub(crate) const OWN: u32 = 256;

/// A block's larger ids share one of so many slots. It is prime, so that blocks that start at round
/// numbers get different ones.
const SHARED: u32 = 251;

/// The slot of an id. For a large one, pass the lowest large id of its block.
pub(crate) fn of(id: u32) -> Ident {
    if id < OWN {
        format_ident!("only_one_method_can_have_the_id_{id}")
    } else {
        format_ident!("two_blocks_clash_so_change_the_lowest_id_above_255_in_one_{}", id % SHARED)
    }
}

/// The slot of a mark without an id.
pub(crate) fn only(mark: &str) -> Ident {
    format_ident!("only_one_method_can_be_marked_{mark}")
}

/// The slots of all methods in a description.
pub(crate) fn all() -> Vec<Ident> {
    (0..OWN + SHARED).map(of).chain([only("init")]).collect()
}
