//! The macros of `smt-object`, which documents them.

mod data;

use proc_macro::TokenStream;
use proc_macro2::{Span, TokenStream as Tokens, TokenTree};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{Attribute, DeriveInput, Error, Expr, ExprLit, Fields, FnArg, Ident, ImplItem, ImplItemFn};
use syn::{
    ItemImpl, ItemStruct, Lit, LitInt, LitStr, Meta, MetaNameValue, Pat, Result, ReturnType, Type, parse_macro_input,
};

/// Most bytes of a field's name: it stands in the key of each entry.
const NAME_BYTES_MAX: usize = 64;

/// The marks of methods.
const KINDS: [&str; 3] = ["getter", "mutator", "receiver"];

/// Makes a struct the state of a program, and the marked methods of its `impl` callable.
#[proc_macro_attribute]
pub fn shared_object(_: TokenStream, item: TokenStream) -> TokenStream {
    // The item itself always stays, so that one mistake gives one error.
    let (item, made) = match parse_macro_input!(item as syn::Item) {
        syn::Item::Struct(item) => (quote!(#item), state(&item)),
        syn::Item::Impl(mut item) => {
            let marked = take_marked(&mut item);
            let checks = undeclared(&item.self_ty, quote!(#item));
            (quote!(#item #checks), methods(&item.self_ty, &marked))
        }
        other => {
            (quote!(#other), Err(Error::new_spanned(other, "`#[shared_object]` belongs on a struct and on its `impl`")))
        }
    };
    let made = made.unwrap_or_else(Error::into_compile_error);
    quote!(#item #made).into()
}

/// Lets clients call a method that changes nothing: `#[getter(1)]`, with an id that no other method has.
#[proc_macro_attribute]
pub fn getter(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Lets clients call a method that may change the object: `#[mutator(2)]`, with an id that no other method has.
#[proc_macro_attribute]
pub fn mutator(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// Marks the method that gets each payment to the object: `#[receiver(3)] pub fn paid(&mut self, payment: Payment)`. If it fails, or if there is
/// none, the money goes back to the payer. Only the network can call it.
#[proc_macro_attribute]
pub fn receiver(_: TokenStream, item: TokenStream) -> TokenStream {
    misplaced(item)
}

/// `#[shared_object]` removes the marks that it understands, so only others get here.
fn misplaced(item: TokenStream) -> TokenStream {
    let text = "`#[getter]`, `#[mutator]` and `#[receiver]` belong on methods in an `impl` with `#[shared_object]`";
    let error = TokenStream::from(Error::new(Span::call_site(), text).into_compile_error());
    [item, error].into_iter().collect()
}

/// Makes a struct or an enum a value that can be stored, taken as an argument and returned.
#[proc_macro_derive(Data)]
pub fn data(item: TokenStream) -> TokenStream {
    data::derive(&parse_macro_input!(item as DeriveInput)).unwrap_or_else(Error::into_compile_error).into()
}

fn state(item: &ItemStruct) -> Result<Tokens> {
    let (name, text) = (&item.ident, documentation(&item.attrs));
    let (fields, types) = named(&item.fields)?;
    let names: Vec<_> = fields.iter().map(|field| field.unraw().to_string()).collect();
    if let Some(long) = fields.iter().find(|field| field.unraw().to_string().len() > NAME_BYTES_MAX) {
        return Err(Error::new_spanned(long, format!("the name of a field has at most {NAME_BYTES_MAX} bytes")));
    }
    let texts = item.fields.iter().map(|field| documentation(&field.attrs));
    Ok(quote! {
        impl ::smt_object::state::State for #name {
            const NAME: &'static str = stringify!(#name);
            const TEXT: &'static str = #text;
            const FIELDS: &'static [::smt_object::description::Field] = &[#(::smt_object::description::Field {
                name: #names,
                text: #texts,
                kind: <#types as ::smt_object::state::Stored>::KIND,
            }),*];
            fn load() -> Self {
                Self { #(#fields: <#types as ::smt_object::state::Stored>::load(#names)),* }
            }
            fn store(&self) {
                #(<#types as ::smt_object::state::Stored>::store(&self.#fields, #names);)*
            }
        }
    })
}

/// Checks that no `emit("name", …)` in the code names a declared event, because it could send another type than clients expect.
fn undeclared(object: &Type, code: Tokens) -> Tokens {
    let (mut checks, mut before) = (Tokens::new(), [String::new(), String::new()]);
    for token in code {
        let TokenTree::Group(group) = token else {
            before.rotate_left(1);
            before[1] = token.to_string();
            continue;
        };
        let [receiver, function] = std::mem::take(&mut before);
        let first = group.stream().into_iter().take(1).collect();
        if let (true, Ok(name)) = (function == "emit" && receiver != ".", syn::parse2::<LitStr>(first)) {
            let text = format!("the event `{0}` is declared: write `self.{0}.emit(&value)`", name.value());
            checks.extend(quote_spanned! { name.span() =>
                const _: () = assert!(
                    !::smt_object::description::declares(<#object as ::smt_object::state::State>::FIELDS, #name), "{}", #text
                );
            });
        }
        checks.extend(undeclared(object, group.stream()));
    }
    checks
}

/// The kind of method that an attribute marks.
fn kind(attribute: &Attribute) -> Option<&'static str> {
    KINDS.into_iter().find(|kind| attribute.path().is_ident(kind))
}

/// Removes the marks from the methods, and returns both.
fn take_marked(item: &mut ItemImpl) -> Vec<(Attribute, ImplItemFn)> {
    let is_mark = |attribute: &Attribute| kind(attribute).is_some();
    let mut marked = Vec::new();
    for part in &mut item.items {
        let ImplItem::Fn(method) = part else { continue };
        while let Some(place) = method.attrs.iter().position(is_mark) {
            marked.push((method.attrs.remove(place), method.clone()));
        }
    }
    marked
}

fn methods(object: &Type, marked: &[(Attribute, ImplItemFn)]) -> Result<Tokens> {
    let (mut ids, mut descriptions, mut calls) = (Vec::new(), Vec::new(), Vec::new());
    if let Some((second, _)) = marked.iter().filter(|(mark, _)| kind(mark) == Some("receiver")).nth(1) {
        return Err(Error::new_spanned(&second.meta, "an object has one receiver; tell payments apart by their memos"));
    }
    for (mark, method) in marked {
        let word = kind(mark).unwrap_or_default();
        let missing =
            |_| Error::new_spanned(&mark.meta, format!("a method for clients has a number as its id: `#[{word}(1)]`"));
        let id = mark.parse_args::<LitInt>().and_then(|id| id.base10_parse::<u32>()).map_err(missing)?;
        if ids.contains(&id) {
            return Err(Error::new_spanned(&mark.meta, format!("another method has the id {id} already")));
        }
        let (description, call) = self::method(id, word, method)?;
        ids.push(id);
        descriptions.push(description);
        calls.push(call);
    }
    // With this span, arguments can have the names of the variables here.
    Ok(quote_spanned! { Span::mixed_site() =>
        impl ::smt_object::call::Object for #object {
            const METHODS: &'static [::smt_object::description::Method] = &[#(#descriptions),*];
            fn call(&mut self, method: u32, arguments: &[u8]) -> ::smt_object::Result<::std::vec::Vec<u8>> {
                let from = &mut ::smt_object::cbor::Reader(arguments);
                match method {
                    #(#ids => { #calls })*
                    _ => Err(::smt_object::Refusal::new("unknown_method", format!("there is no method {method}"))),
                }
            }
        }
        ::smt_object::export!(#object);
    })
}

/// The method's description, and the code that calls it.
fn method(id: u32, kind: &str, method: &ImplItemFn) -> Result<(Tokens, Tokens)> {
    let (signature, mutates) = (&method.sig, kind != "getter");
    match signature.receiver() {
        Some(of) if of.reference.is_some() && of.mutability.is_some() == mutates => (),
        _ if mutates => return Err(Error::new_spanned(signature, format!("a {kind} takes `&mut self`"))),
        _ => {
            return Err(Error::new_spanned(signature, "a getter takes `&self`; only a mutator can change the object"));
        }
    }
    let (mut arguments, mut types) = (Vec::new(), Vec::new());
    for argument in &signature.inputs {
        let FnArg::Typed(argument) = argument else { continue };
        let Pat::Ident(name) = &*argument.pat else {
            return Err(Error::new_spanned(argument, "an argument has a name, which clients see"));
        };
        arguments.push(name.ident.clone());
        types.push((*argument.ty).clone());
    }
    let returns = match &signature.output {
        ReturnType::Default => syn::parse_quote!(()),
        ReturnType::Type(_, of) => (**of).clone(),
    };
    if kind == "receiver" {
        if types.len() != 1 {
            return Err(Error::new_spanned(signature, "a receiver takes one argument: `payment: Payment`"));
        }
        // With another type, the call below does not compile.
        types = vec![syn::parse_quote!(::smt_object::Payment)];
    }
    if id == 0 && !(kind == "mutator" && arguments.is_empty() && quote!(#returns).to_string() == "bool") {
        let text =
            "the id 0 is for upgrades: `#[mutator(0)] pub fn upgrade(&mut self) -> bool`, called until it returns true";
        return Err(Error::new_spanned(signature, text));
    }
    let (name, text) = (&signature.ident, documentation(&method.attrs));
    let described = name.unraw().to_string();
    let named = descriptions(&arguments, &types);
    let read = read(&arguments, &types);
    let description = quote!(::smt_object::description::Method {
        id: #id,
        name: #described,
        text: #text,
        kind: #kind,
        arguments: &[#(#named),*],
        returns: <#returns as ::smt_object::call::Answer>::TYPE,
    });
    let call = quote_spanned! { Span::mixed_site() =>
        #read
        from.end()?;
        <#returns as ::smt_object::call::Answer>::into_bytes(self.#name(#(#arguments),*))
    };
    Ok((description, call))
}

/// Names and types of a struct's fields.
fn named(of: &Fields) -> Result<(Vec<Ident>, Vec<Type>)> {
    if !matches!(of, Fields::Named(_)) {
        return Err(Error::new_spanned(of, "the fields have names: `struct Point { x: i32, y: i32 }`"));
    }
    Ok(of.iter().filter_map(|field| Some((field.ident.clone()?, field.ty.clone()))).unzip())
}

fn descriptions(names: &[Ident], types: &[Type]) -> Vec<Tokens> {
    let description = |(name, of): (&Ident, &Type)| {
        let name = name.unraw().to_string();
        quote!(::smt_object::description::Named { name: #name, of: <#of as ::smt_object::Data>::TYPE })
    };
    names.iter().zip(types).map(description).collect()
}

/// Reads arguments into variables with their names.
fn read(names: &[Ident], types: &[Type]) -> Tokens {
    let (most, places) = (names.len(), 0..names.len());
    quote_spanned! { Span::mixed_site() =>
        let count = from.record(#most)?;
        #(let #names = <#types as ::smt_object::Data>::read_if(#places < count, from)?;)*
    }
}

/// The doc comment as one line.
fn documentation(attributes: &[Attribute]) -> String {
    let lines = attributes.iter().filter_map(|attribute| match &attribute.meta {
        Meta::NameValue(MetaNameValue { path, value: Expr::Lit(ExprLit { lit: Lit::Str(text), .. }), .. }) => {
            path.is_ident("doc").then(|| text.value().trim().to_owned())
        }
        _ => None,
    });
    lines.collect::<Vec<_>>().join(" ").trim().to_owned()
}
