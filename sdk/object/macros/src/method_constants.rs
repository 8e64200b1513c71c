//! Names the constants through which `#[shared_object]` on a struct finds the methods in the
//! struct's `impl` blocks.
//!
//! The macro on the struct builds the table of all methods, but a macro sees only the item that it
//! is attached to. It cannot keep state between expansions, because that would break incremental
//! builds. Collecting the methods in a linker section would need different code for WebAssembly
//! modules and for native tests.
//!
//! So each `impl` block puts its methods into associated *method constants*, whose names are
//! derived from the method ids (the 1 in `#[getter(1)]`). The struct's macro refers to every
//! possible constant, and a trait supplies empty defaults for those that no block has defined.
//!
//! The compiler refuses a constant that is defined twice and prints its name, so the names are
//! worded as error messages.
//!
//! Since the struct's macro lists every constant, there cannot be one for each 32-bit id. Each
//! small id, up to 255, has its own. All larger ids of one block share a constant, which is chosen
//! by the lowest of them, modulo 251. So two blocks can clash even if their ids differ, for example
//! if they start at 300 and 551.

use quote::format_ident;
use syn::Ident;

/// The number of small ids.
pub(crate) const SMALL_IDS: u32 = 256;

/// The number of constants for large ids. The number is prime, so that blocks whose ids start at
/// round numbers get different constants.
const SHARED_CONSTANTS: u32 = 251;

/// Returns the name of the constant for `id`. For a large id, pass the lowest large id of its
/// block.
pub(crate) fn of(id: u32) -> Ident {
    if id < SMALL_IDS {
        format_ident!("only_one_method_can_have_the_id_{id}")
    } else {
        format_ident!(
            "two_blocks_clash_so_change_the_lowest_id_above_255_in_one_{}",
            id % SHARED_CONSTANTS
        )
    }
}

/// Returns the name of the constant for an attribute that has no id, such as `init`.
pub(crate) fn only(kind: &str) -> Ident {
    format_ident!("only_one_method_can_be_marked_{kind}")
}

/// Returns the names of all constants from which the method table is built: those for ids, and the
/// one for `init`. The hooks `joined` and `left` are not in that table.
pub(crate) fn all() -> Vec<Ident> {
    (0..SMALL_IDS + SHARED_CONSTANTS).map(of).chain([only("init")]).collect()
}
