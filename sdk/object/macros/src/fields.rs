//! What several macros need to know about fields and their documentation.

use proc_macro2::{Span, TokenStream as Tokens};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{Attribute, Error, Expr, ExprLit, Fields, Ident, Lit, Meta, MetaNameValue, Result, Type};

pub(crate) fn named(of: &Fields) -> Result<(Vec<Ident>, Vec<Type>)> {
    if !matches!(of, Fields::Named(_)) {
        return Err(Error::new_spanned(
            of,
            "the fields have names: `struct Point { x: i32, y: i32 }`",
        ));
    }
    Ok(of.iter().filter_map(|field| Some((field.ident.clone()?, field.ty.clone()))).unzip())
}

/// Generates the name and type of each of a method's arguments, for the program's description.
pub(crate) fn descriptions(names: &[Ident], types: &[Type]) -> Vec<Tokens> {
    let description = |(name, of): (&Ident, &Type)| {
        let name = name.unraw().to_string();
        quote!(::smt_object::description::Named {
            name: #name, of: <#of as ::smt_object::Data>::TYPE
        })
    };
    names.iter().zip(types).map(description).collect()
}

/// Generates code that decodes a method's arguments into variables of the same names. The code
/// reads from a CBOR reader called `from`. A call may omit trailing arguments of type `Option`,
/// which `read_if` then reads as `None`.
pub(crate) fn read(names: &[Ident], types: &[Type]) -> Tokens {
    let (max_count, places) = (names.len(), 0..names.len());
    quote_spanned! { Span::mixed_site() =>
        let count = from.record(#max_count)?;
        #(let #names = <#types as ::smt_object::Data>::read_if(#places < count, from)?;)*
    }
}

pub(crate) fn documentation(attributes: &[Attribute]) -> String {
    let lines = attributes.iter().filter_map(|attribute| match &attribute.meta {
        Meta::NameValue(MetaNameValue {
            path,
            value: Expr::Lit(ExprLit { lit: Lit::Str(text), .. }),
            ..
        }) => path.is_ident("doc").then(|| text.value().trim().to_owned()),
        _ => None,
    });
    lines.collect::<Vec<_>>().join(" ").trim().to_owned()
}
