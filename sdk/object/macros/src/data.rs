//! Expands `#[derive(Data)]`, which lets a program store a type, accept it as an argument and
//! return it.
//!
//! The trait `Data` has three items. `write` encodes a value as CBOR to the writer `to`, and `read`
//! decodes it from the reader `from`. `TYPE` is the type's entry in the program's description.
//!
//! The generated code has the span `mixed_site`, so that its variables never collide with a
//! program's names.

use proc_macro2::{Span, TokenStream as Tokens, TokenTree};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{
    Data, DataEnum, DeriveInput, Error, Field, Fields, Ident, Member, Result, Type, parse_quote,
};

struct Bodies {
    described: Tokens,
    write: Tokens,
    read: Tokens,
}

pub(crate) fn derive(item: &DeriveInput) -> Result<Tokens> {
    if let Some(lifetime) = item.generics.lifetimes().next() {
        let text = "`Data` owns its values: use `String` instead of `&str`, and `Vec<T>` instead \
                    of `&[T]`";
        return Err(Error::new_spanned(lifetime, text));
    }
    let (name, title) = (&item.ident, item.ident.unraw().to_string());
    let parameters: Vec<_> =
        item.generics.type_params().map(|parameter| &parameter.ident).collect();
    let title = quote!(name: #title, parameters: &[#(<#parameters as ::smt_object::Data>::TYPE),*]);
    let Bodies { described, write, read } = match &item.data {
        Data::Struct(of) => {
            refuse_recursion(name, of.fields.iter())?;
            struct_bodies(&title, &of.fields)
        }
        Data::Enum(of) => {
            refuse_recursion(name, of.variants.iter().flat_map(|variant| &variant.fields))?;
            enum_bodies(&title, of, &ascends(item, of))
        }
        Data::Union(_) => {
            return Err(Error::new_spanned(name, "a union cannot be `Data`: use an enum"));
        }
    };
    let mut generics = item.generics.clone();
    for parameter in parameters {
        generics.make_where_clause().predicates.push(parse_quote!(#parameter: ::smt_object::Data));
    }
    let (declared, used, bounds) = generics.split_for_impl();
    Ok(quote_spanned! { Span::mixed_site() =>
        #[automatically_derived]
        impl #declared ::smt_object::Data for #name #used #bounds {
            const TYPE: &'static ::smt_object::description::Type = #described;
            fn write(&self, to: &mut ::smt_object::cbor::Writer) {
                #write
            }
            fn read(
                from: &mut ::smt_object::cbor::Reader
            ) -> ::core::result::Result<Self, ::smt_object::Malformed> {
                ::core::result::Result::Ok({ #read })
            }
        }
    })
}

/// Generates the `Data` implementation of a struct. `title` is the code for the type's name and
/// type parameters in its description.
///
/// A struct with named fields is encoded as an array of its fields, and so is a tuple struct with
/// several fields. A unit struct is encoded like `()`, and a newtype like its only field.
fn struct_bodies(title: &Tokens, fields: &Fields) -> Bodies {
    let (count, members, types) =
        (fields.len(), fields.members().collect::<Vec<_>>(), types(fields));
    let span = Span::mixed_site();
    let write =
        quote_spanned!(span => #(<#types as ::smt_object::Data>::write(&self.#members, to);)*);
    let read =
        quote_spanned!(span => Self { #(#members: <#types as ::smt_object::Data>::read(from)?),* });
    let parts = quote!(#(<#types as ::smt_object::Data>::TYPE),*);
    match (fields, count) {
        (Fields::Named(_), _) => {
            // `from.record` reads the array's length, and accepts fewer fields than the struct has.
            // `from.tuple`, further down, requires the exact number.
            let (described, read) = (describe(fields), read_fields(fields));
            Bodies {
                described: quote!(&::smt_object::description::Type::Record {
                    #title, fields: #described
                }),
                write: quote_spanned!(span => to.array(#count); #write),
                read: quote_spanned!(span => let count = from.record(#count)?; Self #read),
            }
        }
        (_, 0) => Bodies {
            described: quote!(<() as ::smt_object::Data>::TYPE),
            write: quote_spanned!(span => ::smt_object::Data::write(&(), to)),
            read: quote_spanned!(span => <() as ::smt_object::Data>::read(from)?; #read),
        },
        (_, 1) => Bodies { described: parts, write, read },
        _ => Bodies {
            described: quote!(&::smt_object::description::Type::Tuple(&[#parts])),
            write: quote_spanned!(span => to.array(#count); #write),
            read: quote_spanned!(span => from.tuple(#count)?; #read),
        },
    }
}

/// Generates the `Data` implementation of an enum. A variant is encoded by its position in the
/// enum, whatever its discriminant.
fn enum_bodies(title: &Tokens, of: &DataEnum, ascends: &Tokens) -> Bodies {
    let span = Span::mixed_site();
    let (mut cases, mut writes, mut reads) = (Vec::new(), Vec::new(), Vec::new());
    for (variant, number) in of.variants.iter().zip(0u32..) {
        let (name, word, fields) =
            (&variant.ident, variant.ident.unraw().to_string(), &variant.fields);
        let (count, members, types) = (fields.len(), fields.members(), types(fields));
        let values: Vec<_> =
            (0..count).map(|place| format_ident!("field{place}", span = span)).collect();
        let (described, read) = (describe(fields), read_fields(fields));
        cases.push(quote!(::smt_object::description::Case { name: #word, fields: #described }));
        writes.push(quote_spanned! { span =>
            Self::#name { #(#members: ref #values),* } => {
                to.variant(#number, #count);
                #(<#types as ::smt_object::Data>::write(#values, to);)*
            }
        });
        // `from.variant()` returns the variant's number and how many fields the input has, which
        // can be fewer than the variant has now.
        reads.push(quote_spanned!(span => (#number, count @ 0..=#count) => Self::#name #read,));
    }
    Bodies {
        described: quote!(&::smt_object::description::Type::Choice {
            #title, cases: &[#(#cases),*], ascends: #ascends
        }),
        write: quote_spanned!(span => match *self { #(#writes)* }),
        read: quote_spanned! { span =>
            match from.variant()? {
                #(#reads)*
                _ => ::core::result::Result::Err(::smt_object::Malformed)?,
            }
        },
    }
}

/// Generates a constant expression that is true if the enum's discriminants ascend. Only then can
/// the enum be part of a table's key, because stored keys sort by a variant's position, while a
/// derived `Ord` sorts by its discriminant.
///
/// An implicit discriminant is its predecessor's plus one, so only the first and the explicit ones
/// are compared.
fn ascends(item: &DeriveInput, of: &DataEnum) -> Tokens {
    let lists = item.attrs.iter().filter_map(|attribute| attribute.meta.require_list().ok());
    let mut words =
        lists.filter(|list| list.path.is_ident("repr")).flat_map(|list| list.tokens.clone());
    let integer = words
        .find(|word| word.to_string().starts_with(['i', 'u']))
        .map_or(quote!(isize), Tokens::from);
    let values =
        of.variants.iter().enumerate().filter_map(|(place, variant)| match &variant.discriminant {
            Some((_, value)) => Some(quote!(#value)),
            None => (place == 0).then(|| quote!(0)),
        });
    let values = values.map(|value| quote!(::core::convert::identity::<#integer>(#value)));
    let comparisons =
        values.clone().zip(values.skip(1)).map(|(earlier, later)| quote!(#earlier < #later));
    quote!(true #(&& #comparisons)*)
}

fn types(fields: &Fields) -> Vec<&Type> {
    fields.iter().map(|field| &field.ty).collect()
}

/// Generates the description of `fields`.
fn describe(fields: &Fields) -> Tokens {
    let types = types(fields);
    let names = fields.members().map(|member| match member {
        Member::Named(name) => name.unraw().to_string(),
        Member::Unnamed(place) => place.index.to_string(),
    });
    quote!(&[#(::smt_object::description::Named {
        name: #names, of: <#types as ::smt_object::Data>::TYPE
    }),*])
}

/// Generates the braced part of a struct expression that reads `fields`. The generated code expects
/// a variable `count` with the number of fields that the input contains. Older data may lack the
/// last fields. `read_if` reads such a field as `None` if it is an `Option`, and fails otherwise.
fn read_fields(fields: &Fields) -> Tokens {
    let (members, types, places) = (fields.members(), types(fields), 0..fields.len());
    quote_spanned! { Span::mixed_site() =>
        { #(#members: <#types as ::smt_object::Data>::read_if(#places < count, from)?),* }
    }
}

/// Fails if a type directly contains itself. Mutual recursion needs no check here, because the
/// compiler refuses it as a cycle of constants.
fn refuse_recursion<'a>(name: &Ident, mut fields: impl Iterator<Item = &'a Field>) -> Result<()> {
    let Some(field) = fields.find(|field| mentions(field.ty.to_token_stream(), name)) else {
        return Ok(());
    };
    let text = format!(
        "`{name}` cannot contain itself; keep the parts in a `Table`, and refer to them by their \
         keys"
    );
    Err(Error::new_spanned(&field.ty, text))
}

/// Returns whether `code` refers to the type `name` or to `Self`. A segment of a longer path does
/// not count: `old::Post` is not `Post`, and `Self::LEN` is a constant.
fn mentions(code: Tokens, name: &Ident) -> bool {
    let tokens: Vec<_> = code.into_iter().collect();
    let is_colon =
        |place| matches!(tokens.get(place), Some(TokenTree::Punct(mark)) if mark.as_char() == ':');
    tokens.iter().enumerate().any(|(place, token)| match token {
        TokenTree::Group(group) => mentions(group.stream(), name),
        TokenTree::Ident(word) if word == name || word == "Self" => {
            !is_colon(place.wrapping_sub(1)) && !is_colon(place + 1)
        }
        _ => false,
    })
}
