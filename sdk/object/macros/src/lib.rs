//! The procedural macros with which programs for shared objects are written. Programs use them
//! through the crate `smt-object`, which has the guide to them.
//!
//! The macros generate the code that loads and stores an object's state, dispatches calls and
//! encodes values. They also generate the program's description, from which clients are generated.
//!
//! The attributes for methods, such as `#[getter]`, are processed and removed by
//! `#[shared_object]`. Their functions in this file only carry the documentation, and report an
//! attribute that is used in the wrong place.

mod attributes;
mod data;
mod fields;
mod method_constants;
mod methods;
mod object;
mod row;

use proc_macro::TokenStream;
use proc_macro2::Span;
use quote::quote;
use syn::{DeriveInput, Error, parse_macro_input};

/// Declares a shared object. On a struct, it makes the struct the object's state. On an `impl`
/// block of that struct, it exposes the methods that have an attribute such as `#[getter(1)]`.
/// There can be several such blocks, in any modules of the crate.
#[proc_macro_attribute]
pub fn shared_object(_: TokenStream, item: TokenStream) -> TokenStream {
    match parse_macro_input!(item as syn::Item) {
        syn::Item::Struct(item) => object::attribute(&item).into(),
        syn::Item::Impl(item) => methods::attribute(item).into(),
        other => with_error(
            quote!(#other).into(),
            "`#[shared_object]` belongs on a struct and on its `impl` blocks",
        ),
    }
}

/// The derive macro that `#[shared_object]` adds to a struct. It generates the actual code.
#[doc(hidden)]
#[proc_macro_derive(SharedObject)]
pub fn derive_object(item: TokenStream) -> TokenStream {
    object::derive(&parse_macro_input!(item)).unwrap_or_else(Error::into_compile_error).into()
}

/// Lets clients call a method that changes nothing: `#[getter(1)]`, with an id that no other method
/// has.
#[proc_macro_attribute]
pub fn getter(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Lets clients call a method that may change the object: `#[mutator(2)]`, with an id that no other
/// method has. With `#[mutator(2, payable)]` a call may carry money, which `amount()` returns, and
/// which goes back if the method fails. With `#[mutator(2, caller_pays)]` the object never pays the
/// gas of a call, so strangers cannot stop the method by using up that gas.
#[proc_macro_attribute]
pub fn mutator(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks the method that receives each payment to the object that calls no method:
/// `#[receiver(3)] pub fn paid(&mut self, payment: Payment)`. If the method fails, or if the object
/// has no receiver, the money goes back to the payer. Only the network can call this method.
#[proc_macro_attribute]
pub fn receiver(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks the mutator that a token calls for `transfer_and_call`:
/// `#[token_receiver] pub fn receive(&mut self, from: Address, amount: u64, memo: String)`. The
/// object gets the tokens unless the method fails. Anybody can call it and claim anything, so check
/// that `caller()` is a token that you trust. The method is `caller_pays`.
#[proc_macro_attribute]
pub fn token_receiver(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Like `#[token_receiver]`, for an inscription. The second argument is the inscription's number.
#[proc_macro_attribute]
pub fn inscription_receiver(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks a method that receives the replies to messages that this object has sent:
/// `#[reply(4)] fn settled(&mut self, reply: Result<()>, order: u64)`. See `Sent::then`. Only the
/// network can call this method. If it fails, the reply and its money stay pending until somebody
/// runs it again.
#[proc_macro_attribute]
pub fn reply(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks the method that sets a new object's initial state:
/// `#[init] fn init(&mut self, title: String)`. It runs once, in the operation that creates the
/// object. If it fails, no object is created.
#[proc_macro_attribute]
pub fn init(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks the method that runs when a user enters the object's `Presence`, its list of online users:
/// `#[joined] fn joined(&mut self, user: Address)`. An error keeps the user out.
#[proc_macro_attribute]
pub fn joined(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks the method that runs after a user's last session in the object's `Presence` has ended:
/// `#[left] fn left(&mut self, user: Address)`. The method runs as a separate, scheduled call, so
/// the user is removed even if the method fails.
#[proc_macro_attribute]
pub fn left(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Reports a method attribute that is used outside a `#[shared_object]` block.
fn misplaced(item: TokenStream) -> TokenStream {
    with_error(item, "this attribute belongs on a method in an `impl` with `#[shared_object]`")
}

fn with_error(item: TokenStream, text: &str) -> TokenStream {
    let error = TokenStream::from(Error::new(Span::call_site(), text).into_compile_error());
    [item, error].into_iter().collect()
}

/// Makes a struct or an enum a value that can be stored, taken as an argument and returned.
#[proc_macro_derive(Data)]
pub fn data(item: TokenStream) -> TokenStream {
    data::derive(&parse_macro_input!(item as DeriveInput))
        .unwrap_or_else(Error::into_compile_error)
        .into()
}

/// Makes a struct usable as the row of a `Table`, and implements `Data` for it.
///
/// `#[key]` marks the fields of the row's key, and `#[key(auto)]` marks an integer key that the
/// table assigns. Above the struct, `#[index(by_due = (due, id))]` and `#[unique(by_name = name)]`
/// declare indexes. Each index becomes a method of the table, through a generated trait such as
/// `TaskIndexes` for a struct `Task`.
#[proc_macro_derive(Row, attributes(key, index, unique))]
pub fn row(item: TokenStream) -> TokenStream {
    let item = parse_macro_input!(item as DeriveInput);
    let [data, row] = [data::derive(&item), row::derive(&item)]
        .map(|made| made.unwrap_or_else(Error::into_compile_error));
    quote!(#data #row).into()
}
