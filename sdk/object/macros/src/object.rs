//! Expands `#[shared_object]` on a struct, whose fields are the state of a shared object.
//!
//! The generated code loads and stores the fields, lists the object's methods, and exports the
//! entry point of the WebAssembly module.

use proc_macro2::{Span, TokenStream as Tokens};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{Attribute, Error, Ident, ItemStruct, Result, Type};

use crate::fields::{documentation, named};
use crate::method_constants;

/// The maximum length of a field's name, in bytes. The name is part of every storage key under
/// which the field's data is stored.
const NAME_BYTES_MAX: usize = 64;

/// Adds a derive attribute to the struct, so that [`derive()`] generates the actual code. The
/// detour is needed for `#[cfg]`: the compiler removes disabled fields from the input of a derive
/// macro, but not from the input of an attribute macro.
///
/// Also generates a compile-time check that rejects a hand-written `impl Default`. Its author would
/// expect it to set a new object's state, but it is never called.
pub(crate) fn attribute(item: &ItemStruct) -> Tokens {
    let derives_default = |attribute: &Attribute| {
        let list = attribute.meta.require_list().ok().filter(|list| list.path.is_ident("derive"));
        list.is_some_and(|list| {
            list.tokens.clone().into_iter().any(|token| token.to_string() == "Default")
        })
    };
    let name = &item.ident;
    let text = format!(
        "a new `{name}` does not use `impl Default for {name}`: remove it, and set the first \
         state in `#[init] fn init(&mut self)`"
    );
    // `Probe::<T>::HAS_DEFAULT` is true if `T` implements `Default`. For any other type, the name
    // resolves to the constant of the trait `Absent`, which is false.
    let check = quote_spanned! { name.span() =>
        const _: () = {
            #[allow(unused_imports)]
            use ::smt_object::dispatch::Absent as _;
            assert!(!::smt_object::dispatch::Probe::<#name>::HAS_DEFAULT, #text);
        };
    };
    // A derived `Default` is allowed, because it yields the state that a new object has anyway.
    let check = (item.generics.params.is_empty() && !item.attrs.iter().any(derives_default))
        .then_some(check);
    quote!(#[derive(::smt_object::SharedObject)] #item #check)
}

/// Generates the struct's implementation of `State`, its method table and the module's entry point.
pub(crate) fn derive(item: &ItemStruct) -> Result<Tokens> {
    if !item.generics.params.is_empty() {
        return Err(Error::new_spanned(&item.generics, "a shared object has no type parameters"));
    }
    let (name, text) = (&item.ident, documentation(&item.attrs));
    let (fields, types) = named(&item.fields)?;
    let names: Vec<_> = fields.iter().map(|field| field.unraw().to_string()).collect();
    if let Some(long) = fields.iter().find(|field| field.unraw().to_string().len() > NAME_BYTES_MAX)
    {
        return Err(Error::new_spanned(
            long,
            format!("the name of a field has at most {NAME_BYTES_MAX} bytes"),
        ));
    }
    let texts = item.fields.iter().map(|field| documentation(&field.attrs));
    let methods = methods(name, &types);
    // `load_noting` records a plain field's bytes in `loaded`, so that `store` can detect a change.
    // `fill_index` tries each field until one has the index that `prefix` identifies.
    Ok(quote_spanned! { Span::mixed_site() =>
        impl ::smt_object::state::State for #name {
            const NAME: &'static str = stringify!(#name);
            const TEXT: &'static str = #text;
            const FIELDS: &'static [::smt_object::description::Field] =
                &[#(::smt_object::description::Field {
                    name: #names,
                    text: #texts,
                    kind: <#types as ::smt_object::state::Stored>::KIND,
                }),*];
            #[inline(never)]
            fn load(loaded: &mut ::smt_object::state::Loaded) -> Self {
                Self {
                    #(#fields: <#types as ::smt_object::state::Stored>
                        ::load_noting(#names, loaded)),*
                }
            }
            #[inline(never)]
            fn store(&self, loaded: &mut ::smt_object::state::Loaded) {
                #(<#types as ::smt_object::state::Stored>::store(&self.#fields, #names, loaded);)*
            }
            fn fill_index(
                prefix: &[u8], cursor: &[u8]
            ) -> ::core::option::Option<::smt_object::state::Filled> {
                ::core::option::Option::None
                    #(.or_else(|| <#types as ::smt_object::state::Stored>::fill_index(
                        #names, prefix, cursor
                    )))*
            }
        }
        #methods
        ::smt_object::export!(#name);
    })
}

/// Generates the object's method table, which is built at compile time.
///
/// The table refers to all possible [`method_constants`]. The trait `__Empty` supplies an empty
/// default for each one that no `impl` block defines. The `#[joined]` and `#[left]` hooks are found
/// in the same way.
///
/// A field's type, such as `Presence`, can add methods of its own. `Probe::METHODS` yields those
/// methods, and is empty for other types.
fn methods(name: &Ident, fields: &[Type]) -> Tokens {
    let constants = method_constants::all();
    let [joined, left] = ["joined", "left"].map(method_constants::only);
    quote! {
        const _: () = {
            use ::smt_object::dispatch::{self as __dispatch, Absent as _};

            #[allow(dead_code, non_upper_case_globals)]
            trait __Empty {
                #(const #constants: __dispatch::Group = &[];)*
                const #joined: __dispatch::Hook = None;
                const #left: __dispatch::Hook = None;
            }
            impl __Empty for #name {}

            const __GROUPS: &[__dispatch::Group] =
                &[#(#name::#constants,)* #(__dispatch::Probe::<(#name, #fields)>::METHODS,)*];
            const __COUNT: usize = __dispatch::count(__GROUPS);
            const __TABLE: __dispatch::Methods<__COUNT> =
                __dispatch::collect::<#name, __COUNT>(__GROUPS);

            // The compiler prints this name if another crate tries to schedule a method.
            #[allow(non_camel_case_types)]
            pub(crate) struct a_program_can_schedule_only_its_own_methods;
            impl ::smt_object::handle::Own<a_program_can_schedule_only_its_own_methods> for #name {}

            impl __dispatch::Object for #name {
                const METHODS: &'static [::smt_object::description::Method] =
                    &{ __TABLE.descriptions };
                const HANDLERS: &'static [(u32, __dispatch::Handler)] = &{ __TABLE.handlers };
                const JOINED: __dispatch::Hook = #name::#joined;
                const LEFT: __dispatch::Hook = #name::#left;
            }
        };
    }
}
