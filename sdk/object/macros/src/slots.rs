//! Names the constants through which `#[shared_object]` on a struct finds the methods in the
//! struct's `impl` blocks.
//!
//! The macro on the struct builds the table of all methods, but a macro sees only the item that it
//! is attached to. It cannot keep state between expansions, because that would break incremental
//! builds. Collecting the methods in a linker section would need different code for WebAssembly
//! modules and for native tests.
//!
//! So each `impl` block puts its methods into associated constants, the *slots*, whose names are
//! derived from the method ids (the 1 in `#[getter(1)]`). The struct's macro refers to every
//! possible slot, and a trait supplies empty defaults for the slots that no block has defined.
//!
//! The compiler refuses a slot that is defined twice and prints its name, so the names are worded
//! as error messages.
//!
//! Since the struct's macro lists every slot, there cannot be a slot for each 32-bit id. Each
//! *small* id, up to 255, has its own. All *large* ids of one block share a slot, which is chosen
//! by the lowest of them, modulo 251. So two blocks can clash even if their ids differ, for example
//! if they start at 300 and 551.

use quote::format_ident;
use syn::Ident;

/// The number of small ids. Each id below this bound has a slot of its own.
pub(crate) const SMALL_IDS: u32 = 256;

/// The number of slots for large ids. All large ids of one block share one of these slots. The
/// number is prime, so that blocks whose ids start at round numbers get different slots.
const SHARED_SLOTS: u32 = 251;

/// Returns the name of the slot for `id`. For a large id, pass the lowest large id of its block.
pub(crate) fn of(id: u32) -> Ident {
    if id < SMALL_IDS {
        format_ident!("only_one_method_can_have_the_id_{id}")
    } else {
        format_ident!(
            "two_blocks_clash_so_change_the_lowest_id_above_255_in_one_{}",
            id % SHARED_SLOTS
        )
    }
}

/// Returns the name of the slot for an attribute that has no id, such as `init`.
pub(crate) fn only(mark: &str) -> Ident {
    format_ident!("only_one_method_can_be_marked_{mark}")
}

/// Returns the names of all slots from which the method table is built: those for ids, and the one
/// for `init`. The hooks `joined` and `left` are not in that table.
pub(crate) fn all() -> Vec<Ident> {
    (0..SMALL_IDS + SHARED_SLOTS).map(of).chain([only("init")]).collect()
}
