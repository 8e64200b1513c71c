//! Parses *marks*, which are the attributes such as `#[getter(1)]` or `#[init]` that expose a
//! method, together with the `#[cfg]` conditions under which they apply.

use proc_macro2::TokenStream as Tokens;
use quote::{ToTokens, quote};
use syn::parse::ParseStream;
use syn::punctuated::Punctuated;
use syn::{Attribute, Error, Ident, ImplItemFn, LitBool, LitInt, Meta, Result, Token};

const WITH_ID: [&str; 4] = ["getter", "mutator", "receiver", "reply"];
const WITHOUT_ID: [&str; 3] = ["init", "joined", "left"];

/// The lowest of the method ids that are reserved for the SDK.
const FIRST_RESERVED: u32 = 0xFFFF_FF00;

pub(crate) struct Mark {
    /// The attribute's name.
    pub(crate) kind: &'static str,
    pub(crate) meta: Meta,
    /// The `#[cfg]` predicate under which the mark applies.
    pub(crate) condition: Tokens,
}

impl Mark {
    /// Whether the word `payable` follows the id.
    pub(crate) fn is_payable(&self) -> bool {
        self.options().is_ok_and(|(_, word)| word.is_some())
    }

    /// Parses the mark's arguments: the id, and the optional word after it.
    fn options(&self) -> Result<(u32, Option<Ident>)> {
        self.meta.require_list()?.parse_args_with(|input: ParseStream| {
            let id = input.parse::<LitInt>()?.base10_parse()?;
            Ok((id, input.parse::<Option<Token![,]>>()?.map(|_| input.parse()).transpose()?))
        })
    }

    /// The method's id, or `None` for the kinds that have none.
    pub(crate) fn id(&self) -> Result<Option<u32>> {
        let (kind, error) = (self.kind, |text: String| Err(Error::new_spanned(&self.meta, text)));
        if WITHOUT_ID.contains(&kind) {
            let text =
                format!("clients cannot call this method, so it has no id: write `#[{kind}]`");
            return self.meta.require_path_only().map_or_else(|_| error(text), |_| Ok(None));
        }
        match self.options() {
            Ok((id, Some(word))) if word != "payable" || kind != "mutator" || id == 0 => error(
                "only the word `payable` may follow an id, and only that of a mutator: \
                 `#[mutator(1, payable)]`"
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

/// The predicate under which an item with these attributes is compiled.
pub(crate) fn condition(attributes: &[Attribute]) -> Tokens {
    let all = attributes.iter().flat_map(|attribute| unfold(&attribute.meta, quote!(all())));
    let predicates =
        all.filter(|(meta, _)| meta.path().is_ident("cfg")).filter_map(|(meta, applies)| {
            let predicate = &meta.require_list().ok()?.tokens;
            Some(quote!(any(not(#applies), #predicate)))
        });
    quote!(all(#(#predicates),*))
}

/// Removes the marks from a method, and returns them.
pub(crate) fn take(method: &mut ImplItemFn) -> Vec<Mark> {
    let (compiled, mut marks) = (condition(&method.attrs), Vec::new());
    for attribute in std::mem::take(&mut method.attrs) {
        let parts = unfold(&attribute.meta, compiled.clone());
        if parts.iter().all(|(meta, _)| kind(meta).is_none()) {
            method.attrs.push(attribute);
            continue;
        }
        for (meta, condition) in parts {
            match kind(&meta) {
                Some(kind) => marks.push(Mark { kind, meta, condition }),
                None => method.attrs.push(syn::parse_quote!(#[cfg_attr(#condition, #meta)])),
            }
        }
    }
    marks
}

fn kind(meta: &Meta) -> Option<&'static str> {
    let path = meta.path();
    let written = quote!(#path).to_string().replace(' ', "");
    let name = written.trim_start_matches("::").trim_start_matches("smt_object::");
    WITH_ID.into_iter().chain(WITHOUT_ID).find(|kind| name == *kind)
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
