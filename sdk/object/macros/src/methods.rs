//! Expands `#[shared_object]` on an `impl` block.
//!
//! For each method with a *mark* such as `#[getter(1)]`, it generates a description and a handler.
//! These go into associated constants, the [`slots`], from which the struct's macro collects them.

use proc_macro2::{Span, TokenStream as Tokens, TokenTree};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{
    Error, FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, LitStr, Pat, Result, ReturnType,
    Signature, Type,
};

use crate::marks::{self, Mark};
use crate::{descriptions, documentation, read, slots};

pub(crate) fn attribute(mut item: ItemImpl) -> Tokens {
    let (object, mut marked, mut checks) = (item.self_ty.clone(), Vec::new(), Tokens::new());
    for part in &mut item.items {
        let ImplItem::Fn(method) = part else { continue };
        let marks = marks::take(method);
        if let Some(mark) = marks.iter().find(|mark| matches!(mark.kind, "getter" | "mutator")) {
            measure(mark, method);
        }
        marked.extend(marks.into_iter().map(|mark| (mark, method.clone())));
        let (condition, check) =
            (marks::condition(&method.attrs), undeclared(&object, quote!(#method)));
        checks.extend(quote!(#[cfg(#condition)] { #check }));
    }
    // Emit the `impl` block even after an error, so that one mistake does not cause further errors
    // about missing methods.
    let slots = fill_slots(&marked).unwrap_or_else(Error::into_compile_error);
    quote! {
        #item
        #[doc(hidden)]
        #[allow(non_upper_case_globals, clippy::non_minimal_cfg)]
        impl #object { #slots }
        const _: () = { #checks };
    }
}

/// Wraps the method's body so that a unit test, which calls the method directly, can measure the
/// sizes of its arguments and its answer. This adds no code to a compiled module.
fn measure(mark: &Mark, method: &mut ImplItemFn) {
    let (kind, is_payable) = (mark.kind, mark.is_payable());
    let (Ok((names, types)), None) = (arguments(kind, &method.sig), method.sig.constness) else {
        return;
    };
    let (count, returns, body) = (names.len(), returns(&method.sig), &method.block);
    method.block.stmts = syn::parse_quote_spanned! { Span::mixed_site() =>
        ::smt_object::dispatch::measure_arguments(#is_payable, |to| {
            to.array(#count);
            #(<#types as ::smt_object::Data>::write(&#names, to);)*
        });
        ::smt_object::dispatch::measure_answer::<#returns>(|| -> #returns #body)
    };
}

fn fill_slots(marked: &[(Mark, ImplItemFn)]) -> Result<Tokens> {
    let (mut filled, mut large, mut lowest) = (Tokens::new(), Vec::new(), None::<u32>);
    let group = |entries: Tokens| quote!(::smt_object::dispatch::Group = &[#entries]);
    for (mark, method) in marked {
        let condition = &mark.condition;
        let (slot, value) = match mark.id()? {
            Some(id @ slots::OWN..) => {
                lowest = Some(lowest.map_or(id, |lowest| lowest.min(id)));
                large.push((condition, entry(Some(id), mark, method)?));
                continue;
            }
            Some(id) => (slots::of(id), group(entry(Some(id), mark, method)?)),
            None if mark.kind == "init" => {
                (slots::only(mark.kind), group(entry(None, mark, method)?))
            }
            None => (slots::only(mark.kind), hook(mark.kind, &method.sig)?),
        };
        filled.extend(
            quote_spanned!(mark.meta.span() => #[cfg(#condition)] pub(crate) const #slot: #value;),
        );
    }
    if let Some(slot) = lowest.map(slots::of) {
        let (conditions, entries): (Vec<_>, Vec<_>) = large.into_iter().unzip();
        let value = group(quote!(#(#[cfg(#conditions)] #entries),*));
        filled.extend(quote!(#[cfg(any(#(#conditions),*))] pub(crate) const #slot: #value;));
    }
    Ok(filled)
}

/// Generates a method's dispatch entry: its description, and the handler that calls it. `id` is
/// `None` only for `init`.
fn entry(id: Option<u32>, mark: &Mark, method: &ImplItemFn) -> Result<Tokens> {
    let (kind, is_payable) = (mark.kind, mark.is_payable());
    let (signature, returns) = (&method.sig, returns(&method.sig));
    let (arguments, mut types) = arguments(kind, signature)?;
    if kind == "receiver" {
        if types.len() != 1 {
            return Err(Error::new_spanned(
                signature,
                "a receiver takes one argument: `payment: Payment`",
            ));
        }
        // Force the argument's type, so that the generated call does not compile if the method
        // takes another one.
        types = vec![syn::parse_quote!(::smt_object::Payment)];
    }
    let mut open = Tokens::new();
    if kind == "reply" {
        let (Some(name), Some(of)) = (arguments.first(), types.first_mut()) else {
            return Err(Error::new_spanned(
                signature,
                "a `#[reply]` method takes the reply first: `reply: Result<()>`",
            ));
        };
        open = quote_spanned!(of.span() => let #name: #of = #name.open()?;);
        *of = syn::parse_quote!(::smt_object::reach::Reply);
    }
    if id == Some(0)
        && !(kind == "mutator" && arguments.is_empty() && quote!(#returns).to_string() == "bool")
    {
        let text = "the id 0 is for upgrades: `#[mutator(0)] pub fn upgrade(&mut self) -> bool`, \
                    called until it returns true";
        return Err(Error::new_spanned(signature, text));
    }
    let (name, text) = (&signature.ident, documentation(&method.attrs));
    let (described, named, read) =
        (name.unraw().to_string(), descriptions(&arguments, &types), read(&arguments, &types));
    let access = if kind == "getter" { quote!(view) } else { quote!(change) };
    let (id, encode) = match id {
        Some(id) => (quote!(#id), quote!(<#returns as ::smt_object::call::Answer>::into_bytes)),
        None => (
            quote!(::smt_object::dispatch::INIT),
            quote!(::smt_object::call::no_answer::<#returns>),
        ),
    };
    // The `mixed_site` span keeps the generated variables from colliding with the method's
    // arguments.
    Ok(quote_spanned! { Span::mixed_site() =>
        ::smt_object::dispatch::Entry {
            method: ::smt_object::description::Method {
                id: #id,
                name: #described,
                text: #text,
                kind: #kind,
                is_payable: #is_payable,
                arguments: &[#(#named),*],
                returns: <#returns as ::smt_object::call::Answer>::TYPE,
            },
            handler: |from| {
                #read
                from.end()?;
                #open
                ::smt_object::dispatch::#access::<Self, _>(|object| #encode(Self::#name(object, #(#arguments),*)))
            },
        }
    })
}

/// Generates the type and value of the associated constant that holds a `#[joined]` or `#[left]`
/// method.
fn hook(kind: &str, signature: &Signature) -> Result<Tokens> {
    if arguments(kind, signature)?.0.len() != 1 {
        return Err(Error::new_spanned(
            signature,
            format!("a `#[{kind}]` method takes one argument: `user: Address`"),
        ));
    }
    let (name, returns) = (&signature.ident, returns(signature));
    Ok(quote_spanned! { Span::mixed_site() =>
        ::smt_object::dispatch::Hook = Some(|user| {
            ::smt_object::dispatch::change(|object| ::smt_object::call::no_answer::<#returns>(Self::#name(object, user)))
        })
    })
}

/// The names and types of the arguments after `self`.
fn arguments(kind: &str, signature: &Signature) -> Result<(Vec<Ident>, Vec<Type>)> {
    let mutates = kind != "getter";
    match signature.receiver() {
        Some(of) if of.reference.is_some() && of.mutability.is_some() == mutates => (),
        _ if mutates => {
            return Err(Error::new_spanned(
                signature,
                format!("a `#[{kind}]` method takes `&mut self`"),
            ));
        }
        _ => {
            return Err(Error::new_spanned(
                signature,
                "a getter takes `&self`; only a mutator can change the object",
            ));
        }
    }
    let (mut names, mut types) = (Vec::new(), Vec::new());
    for argument in &signature.inputs {
        let FnArg::Typed(argument) = argument else { continue };
        let Pat::Ident(name) = &*argument.pat else {
            return Err(Error::new_spanned(argument, "an argument has a name, which clients see"));
        };
        if argument.attrs.iter().any(|attribute| attribute.path().is_ident("cfg")) {
            return Err(Error::new_spanned(
                argument,
                "put `#[cfg]` on the method, not on one of its arguments",
            ));
        }
        names.push(name.ident.clone());
        types.push((*argument.ty).clone());
    }
    Ok((names, types))
}

fn returns(signature: &Signature) -> Type {
    match &signature.output {
        ReturnType::Default => syn::parse_quote!(()),
        ReturnType::Type(_, of) => (**of).clone(),
    }
}

/// Generates compile-time checks that no call `emit("name", …)` in `code` uses the name of an event
/// that the object declares as a field. The function `emit` accepts a value of any type, so such a
/// call could send another type than clients expect for that event.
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
        if let (true, Ok(name)) =
            (function == "emit" && receiver != ".", syn::parse2::<LitStr>(first))
        {
            let text =
                format!("the event `{0}` is declared: write `self.{0}.emit(&value)`", name.value());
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
