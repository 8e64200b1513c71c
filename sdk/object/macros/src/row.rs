//! Expands `#[derive(Row)]`, which lets a program store a struct as a row of a `Table`.
//!
//! `#[key]` marks the fields of the primary key, and with `#[key(auto)]` the table numbers the rows
//! itself.

use proc_macro2::{Span, TokenStream as Tokens};
use quote::{format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::meta::ParseNestedMeta;
use syn::parse::Parse;
use syn::{
    Data, DataStruct, DeriveInput, Error, Fields, GenericArgument, Ident, Meta, PathArguments,
    Result, Token, Type,
};

/// The maximum length of an index's name, in bytes. The name is part of the key of each of the
/// index's entries.
const NAME_BYTES_MAX: usize = 64;
/// The maximum number of fields in a key or an index.
const PARTS_MAX: usize = 6;
/// The names of `Table`'s own methods. An index cannot have one of them, because the method would
/// shadow the index's accessor.
const TABLE_METHODS: &str = "contains get insert insert_with_key is_empty iter keys len \
                             prefix query range remove starts_with try_insert try_update update";

const USAGE: &str =
    "an index names one field or several: `#[index(by_owner = owner, by_due = (due, id))]`";

struct Part {
    name: Ident,
    /// The field's type, or the type inside the `Option` if `is_optional` is set.
    of: Type,
    /// Whether the field's type is `Option<of>`. A row whose field is `None` is left out of the
    /// index.
    is_optional: bool,
}

struct Index {
    name: Ident,
    parts: Vec<Part>,
    is_unique: bool,
}

/// Generates the struct's implementation of `Row`, the table's method for each index, and
/// compile-time checks that all fields of the key and the indexes can be sorted.
///
/// In the implementation, `write_primary` encodes the row's primary key, and `write_indexed`
/// encodes its key in the index at position `place`.
pub(crate) fn derive(item: &DeriveInput) -> Result<Tokens> {
    let name = &item.ident;
    let Data::Struct(DataStruct { fields: fields @ Fields::Named(_), .. }) = &item.data else {
        return Err(Error::new_spanned(
            name,
            "a row is a struct with named fields; for other values use a `Map`",
        ));
    };
    if !item.generics.params.is_empty() {
        return Err(Error::new_spanned(&item.generics, "a row has no type parameters"));
    }
    let ((key, is_auto), indexes) = (key(name, fields)?, indexes(item, fields)?);
    let (key_type, key_names, write_key) = (type_of(&key), names(&key), write(&key));
    let described = indexes.iter().map(|index| describe(index, &key));
    let (places, writes) = (0..indexes.len(), indexes.iter().map(|index| write(&index.parts)));
    let checks =
        key.iter().chain(indexes.iter().flat_map(|index| &index.parts)).map(refuse_unordered);
    let set_number = is_auto.then(|| set_number(&key[0]));
    let accessors = (!indexes.is_empty()).then(|| accessors(item, &indexes));
    Ok(quote_spanned! { Span::mixed_site() =>
        #[automatically_derived]
        impl ::smt_object::Row for #name {
            type Key = #key_type;
            const KEYS: ::smt_object::description::Keys = ::smt_object::description::Keys {
                key: <#key_type as ::smt_object::Data>::TYPE,
                fields: &[#(#key_names),*],
                is_auto: #is_auto,
                indexes: &[#(#described),*],
            };
            fn write_primary(&self, to: &mut ::smt_object::cbor::Writer) {
                #write_key
            }
            fn write_indexed(&self, place: usize, to: &mut ::smt_object::cbor::Writer) {
                #(if place == #places { #writes })*
            }
            #set_number
        }
        #accessors
        #(#checks)*
    })
}

/// Returns the fields that have `#[key]`, and whether the attribute is `#[key(auto)]`.
fn key(row: &Ident, fields: &Fields) -> Result<(Vec<Part>, bool)> {
    let (mut parts, mut is_auto) = (Vec::new(), false);
    for field in fields {
        let find = |word| field.attrs.iter().find(|attribute| attribute.path().is_ident(word));
        if let Some(misplaced) = find("index").or(find("unique")) {
            return Err(Error::new_spanned(
                misplaced,
                format!("this belongs above the struct, and {USAGE}"),
            ));
        }
        let (Some(mark), Some(name)) = (find("key"), &field.ident) else { continue };
        match &mark.meta {
            Meta::Path(_) => (),
            Meta::List(list) if list.tokens.to_string() == "auto" => is_auto = true,
            _ => return Err(Error::new_spanned(mark, "write `#[key]` or `#[key(auto)]`")),
        }
        parts.push(Part { name: name.clone(), of: field.ty.clone(), is_optional: false });
    }
    match parts.len() {
        0 => Err(Error::new_spanned(
            row,
            "a row needs a key: mark a field with `#[key]`, or add `#[key(auto)] id: u64`",
        )),
        2.. if is_auto => Err(Error::new_spanned(
            row,
            "an automatic key is the only key; put the other fields into an index",
        )),
        1..=PARTS_MAX => Ok((parts, is_auto)),
        _ => Err(Error::new_spanned(row, format!("a key has at most {PARTS_MAX} fields"))),
    }
}

fn indexes(item: &DeriveInput, fields: &Fields) -> Result<Vec<Index>> {
    let mut indexes: Vec<Index> = Vec::new();
    for attribute in &item.attrs {
        let is_unique = attribute.path().is_ident("unique");
        if !is_unique && !attribute.path().is_ident("index") {
            continue;
        }
        attribute.parse_nested_meta(|meta| {
            let name = meta.path.require_ident()?.clone();
            if TABLE_METHODS.split(' ').any(|method| name == method)
                || indexes.iter().any(|other| other.name == name)
            {
                return Err(meta.error(format!("the table already has a method `{name}`")));
            }
            let listed = listed(&meta).map_err(|error| Error::new(error.span(), USAGE))?;
            if name.to_string().len() > NAME_BYTES_MAX || !(1..=PARTS_MAX).contains(&listed.len()) {
                return Err(meta.error(format!(
                    "an index has 1 to {PARTS_MAX} fields, and a name of at most {NAME_BYTES_MAX} \
                     bytes"
                )));
            }
            let parts = listed.into_iter().map(|name| part(name, fields)).collect();
            indexes.push(Index { name, parts, is_unique });
            Ok(())
        })?;
    }
    Ok(indexes)
}

/// Parses the field names after an index's name: `= field` or `= (field, field)`.
fn listed(meta: &ParseNestedMeta) -> Result<Vec<Ident>> {
    let input = meta.value()?;
    if input.peek(syn::token::Paren) {
        let inner;
        syn::parenthesized!(inner in input);
        return Ok(inner.parse_terminated(Ident::parse, Token![,])?.into_iter().collect());
    }
    let name = input.parse()?;
    if input.is_empty() || input.peek(Token![,]) { Ok(vec![name]) } else { Err(input.error(USAGE)) }
}

/// Looks up the field `name` that an index refers to. If the struct has no such field, the result
/// has a placeholder type (`Type::Verbatim`) that expands to a compile error.
fn part(name: Ident, fields: &Fields) -> Part {
    let Some(field) = fields.iter().find(|field| field.ident.as_ref() == Some(&name)) else {
        // Report the unknown field, but still generate the row and its indexes, to avoid follow-up
        // errors. The field's name serves as a placeholder type, because the compiler reports
        // nothing about the uses of a type that it cannot find.
        let error = Error::new_spanned(&name, format!("the row has no field `{name}`"))
            .into_compile_error();
        return Part { of: Type::Verbatim(quote!((#error, #name))), name, is_optional: false };
    };
    let inner = inside_option(&field.ty);
    Part { name, of: inner.unwrap_or(&field.ty).clone(), is_optional: inner.is_some() }
}

/// Returns `T` if the type is written as `Option<T>`. A macro sees only syntax, so an alias of
/// `Option` is not recognised.
fn inside_option(of: &Type) -> Option<&Type> {
    let last = match of {
        Type::Group(group) => return inside_option(&group.elem),
        Type::Path(path) => path.path.segments.last().filter(|last| last.ident == "Option")?,
        _ => return None,
    };
    let PathArguments::AngleBracketed(arguments) = &last.arguments else { return None };
    if let GenericArgument::Type(inner) = arguments.args.first()? { Some(inner) } else { None }
}

fn names(parts: &[Part]) -> Vec<String> {
    parts.iter().map(|part| part.name.unraw().to_string()).collect()
}

/// Generates the type of a key with these fields: the only field's type, or else a tuple.
fn type_of(parts: &[Part]) -> Tokens {
    let types = parts.iter().map(|part| &part.of);
    if parts.len() == 1 { quote!(#(#types)*) } else { quote!((#(#types),*)) }
}

/// Generates code that encodes the fields as a value of [`type_of`], without cloning them. If an
/// optional field is `None`, the code returns without writing anything, which leaves the row out of
/// the index.
fn write(parts: &[Part]) -> Tokens {
    let (span, count) = (Span::mixed_site(), parts.len());
    let values: Vec<_> =
        (0..count).map(|place| format_ident!("part{place}", span = span)).collect();
    // `Type::Verbatim` marks an unknown field, for which `part` has already generated an error.
    let bindings =
        parts.iter().zip(&values).map(
            |(Part { name, of, is_optional }, value)| match is_optional {
                _ if matches!(of, Type::Verbatim(_)) => quote_spanned!(span => let #value = &();),
                true => quote_spanned!(span =>
                    let ::core::option::Option::Some(#value) = &self.#name else { return };
                ),
                false => quote_spanned!(span => let #value = &self.#name;),
            },
        );
    let head = (count > 1).then(|| quote_spanned!(span => to.array(#count);));
    quote_spanned!(span => #(#bindings)* #head #(::smt_object::Data::write(#values, to);)*)
}

/// Generates an index's entry in the program's description. `key` has the fields of the primary
/// key, and the entry records whether the index includes all of them.
fn describe(Index { name, parts, is_unique }: &Index, key: &[Part]) -> Tokens {
    let (name, fields, of) = (name.unraw().to_string(), names(parts), type_of(parts));
    let includes_key = names(key).iter().all(|name| fields.contains(name));
    quote!(::smt_object::description::Index {
        name: #name,
        fields: &[#(#fields),*],
        key: <#of as ::smt_object::Data>::TYPE,
        is_unique: #is_unique,
        includes_key: #includes_key,
    })
}

/// Generates a compile-time assertion that a field's type can be sorted in a key or an index. That
/// excludes floats, and enums whose discriminants do not ascend.
fn refuse_unordered(Part { name, of, .. }: &Part) -> Tokens {
    let text = format!(
        "`{name}` cannot be in a key or an index: round floats to integers, and sort an enum's \
         variants by their discriminants"
    );
    quote_spanned!(name.span() => const _: () = assert!(
        ::smt_object::table::is_ordered(<#of as ::smt_object::Data>::TYPE), #text
    );)
}

/// Generates `set_number`, which assigns an automatic key. The number is encoded and decoded again,
/// so that the key can also be a newtype around an integer.
fn set_number(Part { name, of, .. }: &Part) -> Tokens {
    let check = quote_spanned! { name.span() =>
        const _: () = assert!(
            <#of as ::smt_object::Data>::TYPE.is_integer(),
            "an automatic key is an integer, such as `u64`"
        );
    };
    quote_spanned! { Span::mixed_site() =>
        fn set_number(&mut self, number: u64) -> ::core::option::Option<()> {
            #check
            ::smt_object::Data::from_bytes(&::smt_object::Data::to_bytes(&number))
                .ok()
                .map(|key| self.#name = key)
        }
    }
}

fn accessors(DeriveInput { ident: row, vis, .. }: &DeriveInput, indexes: &[Index]) -> Tokens {
    let (name, text) =
        (format_ident!("{row}Indexes"), format!("The indexes of a table of [`{row}`]."));
    let texts = indexes
        .iter()
        .map(|index| format!("The rows in the order of `{}`.", names(&index.parts).join(", ")));
    let signature = |Index { name, parts, .. }: &Index| {
        let key = type_of(parts);
        quote!(fn #name(&self) -> ::smt_object::table::Query<#key, #row>)
    };
    let (signatures, places): (Vec<_>, Vec<usize>) = indexes.iter().map(signature).zip(0..).unzip();
    quote! {
        #[doc = #text]
        #[allow(dead_code, private_interfaces)]
        #vis trait #name {
            #(#[doc = #texts] #signatures;)*
        }
        #[allow(private_interfaces)]
        impl #name for ::smt_object::Table<#row> {
            #(#signatures { self.query(<#row as ::smt_object::Row>::KEYS.indexes.get(#places)) })*
        }
    }
}
