//! Parses the attributes that expose a program's methods, such as `#[getter(1)]` or `#[init]`.
//!
//! A method may be under `#[cfg]`, and an attribute may be inside `#[cfg_attr]`. The macro cannot
//! evaluate these conditions. So each attribute records its condition, and the code that is
//! generated for it is put under the same condition.

use proc_macro2::TokenStream as Tokens;
use quote::{ToTokens, quote};
use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::{Attribute, Error, Ident, ImplItemFn, LitBool, LitInt, Meta, Result, Token};

const WITH_ID: [&str; 4] = ["getter", "mutator", "receiver", "reply"];
/// The attributes of methods that run when an object is created or a user joins or leaves.
const WITHOUT_ID: [&str; 3] = ["init", "joined", "left"];

/// The attributes of the mutators that assets call, with the ids of `assets::Receiver`.
const ASSET_RECEIVERS: [(&str, u32); 2] =
    [("token_receiver", 1000), ("inscription_receiver", 1001)];

/// The words that may follow the id of a mutator.
const OPTIONS: [&str; 2] = ["payable", "caller_pays"];

/// The lowest of the method ids that are reserved for the SDK.
const FIRST_RESERVED: u32 = 0xFFFF_FF00;

/// An attribute that exposes a method.
pub(crate) struct MethodAttribute {
    pub(crate) kind: &'static str,
    pub(crate) meta: Meta,
    /// The `#[cfg]` predicate under which the attribute applies.
    pub(crate) condition: Tokens,
}

impl MethodAttribute {
    /// Returns the kind of the method in the program's description.
    pub(crate) fn described_kind(&self) -> &'static str {
        if self.asset_receiver().is_some() { "mutator" } else { self.kind }
    }

    /// Returns the method's id if an asset calls it.
    pub(crate) fn asset_receiver(&self) -> Option<u32> {
        ASSET_RECEIVERS.into_iter().find(|(kind, _)| *kind == self.kind).map(|(_, id)| id)
    }

    /// Returns whether one of the `OPTIONS` follows the id, as in `#[mutator(1, payable)]`. The
    /// sender of an asset always pays for its receiver.
    pub(crate) fn has(&self, option: &str) -> bool {
        (option == "caller_pays" && self.kind.ends_with("_receiver"))
            || self.arguments().is_ok_and(|(_, words)| words.iter().any(|word| word == option))
    }

    fn arguments(&self) -> Result<(u32, Punctuated<Ident, Token![,]>)> {
        self.meta.require_list()?.parse_args_with(|input: ParseStream| {
            let id = input.parse::<LitInt>()?.base10_parse()?;
            if !input.is_empty() {
                input.parse::<Token![,]>()?;
            }
            Ok((id, Punctuated::parse_terminated(input)?))
        })
    }

    /// Validates the arguments, and returns the method's id, or `None` for an attribute in
    /// `WITHOUT_ID`. Only a mutator can have options, and not the one with id 0, which is for
    /// upgrades.
    pub(crate) fn id(&self) -> Result<Option<u32>> {
        let (kind, error) = (self.kind, |text: String| Err(Error::new_spanned(&self.meta, text)));
        if !WITH_ID.contains(&kind) {
            let text = format!("you cannot choose the id of this method: write `#[{kind}]`");
            let id = self.asset_receiver();
            return self.meta.require_path_only().map_or_else(|_| error(text), |_| Ok(id));
        }
        let is_allowed = |word: &Ident, id| {
            kind == "mutator" && id != 0 && OPTIONS.iter().any(|option| word == option)
        };
        match self.arguments() {
            Ok((id, words)) if !words.iter().all(|word| is_allowed(word, id)) => error(
                "only the words `payable` and `caller_pays` may follow an id, and only that of a \
                 mutator: `#[mutator(1, payable)]`"
                    .to_owned(),
            ),
            Ok((FIRST_RESERVED.., _)) => {
                error(format!("ids from {FIRST_RESERVED:#X} on are reserved for the SDK"))
            }
            Ok((id, _)) => Ok(Some(id)),
            Err(_) => error(format!("a method for clients has a number as its id: `#[{kind}(1)]`")),
        }
    }
}

/// Returns the `cfg` predicate under which an item with these attributes is compiled.
///
/// All `#[cfg]` attributes must hold. `#[cfg_attr(a, cfg(b))]` requires `b` only if `a` holds, so
/// it contributes `any(not(a), b)`. The empty predicate `all()` is always true.
pub(crate) fn condition(attributes: &[Attribute]) -> Tokens {
    let all = attributes.iter().flat_map(|attribute| unfold(&attribute.meta, quote!(all())));
    let predicates =
        all.filter(|(meta, _)| meta.path().is_ident("cfg")).filter_map(|(meta, applies)| {
            let predicate = &meta.require_list().ok()?.tokens;
            Some(quote!(any(not(#applies), #predicate)))
        });
    quote!(all(#(#predicates),*))
}

/// Removes the attributes that expose a method, and returns them. If a `#[cfg_attr]` also contains
/// other attributes, those stay on the method under the same condition.
pub(crate) fn take(method: &mut ImplItemFn) -> Vec<MethodAttribute> {
    let (compiled, mut taken) = (condition(&method.attrs), Vec::new());
    for attribute in std::mem::take(&mut method.attrs) {
        let parts = unfold(&attribute.meta, compiled.clone());
        if parts.iter().all(|(meta, _)| kind(meta).is_none()) {
            method.attrs.push(attribute);
            continue;
        }
        for (meta, condition) in parts {
            match kind(&meta) {
                Some(kind) => taken.push(MethodAttribute { kind, meta, condition }),
                None => method.attrs.push(syn::parse_quote!(#[cfg_attr(#condition, #meta)])),
            }
        }
    }
    taken
}

/// Returns the attribute's name if it exposes a method, with or without the prefix `smt_object::`.
fn kind(meta: &Meta) -> Option<&'static str> {
    let path = meta.path();
    let written = quote!(#path).to_string().replace(' ', "");
    let name = written.trim_start_matches("::").trim_start_matches("smt_object::");
    let receivers = ASSET_RECEIVERS.map(|(kind, _)| kind);
    WITH_ID.into_iter().chain(WITHOUT_ID).chain(receivers).find(|kind| name == *kind)
}

/// Expands `cfg_attr` recursively. Returns the attributes inside it, each with the predicate under
/// which it applies. Any other attribute is returned as it is, with the predicate `outer`.
fn unfold(meta: &Meta, outer: Tokens) -> Vec<(Meta, Tokens)> {
    let list = meta.require_list().ok().filter(|list| list.path.is_ident("cfg_attr"));
    let parse = |input: ParseStream| {
        let predicate = if input.peek(LitBool) {
            input.parse::<LitBool>()?.into_token_stream()
        } else {
            input.parse::<Meta>()?.into_token_stream()
        };
        input.parse::<Token![,]>()?;
        Ok((predicate, Punctuated::<Meta, Token![,]>::parse_terminated(input)?))
    };
    match list.and_then(|list| list.parse_args_with(parse).ok()) {
        Some((predicate, parts)) => {
            parts.iter().flat_map(|part| unfold(part, quote!(all(#outer, #predicate)))).collect()
        }
        None => vec![(meta.clone(), outer)],
    }
}
