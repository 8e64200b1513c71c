//! Expands `#[shared_object]` on an `impl` block of a shared object, which makes its methods
//! callable.
//!
//! A method is exposed by a *mark*, an attribute such as `#[getter(1)]`, where the number is the
//! method's id. For each marked method, the macro generates two things. The *description* has the
//! method's name, types and documentation, from which clients are generated. The *handler* decodes
//! a call's arguments, calls the method and encodes its answer.
//!
//! The method also gets a *handle*, the constant by which programs name it.
//!
//! The description and the handler go into associated constants with agreed names, the [`slots`].
//! The macro on the object's struct, which cannot see this block, builds the method table from
//! those constants.

use proc_macro2::{Span, TokenStream as Tokens, TokenTree};
use quote::{format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{
    Error, FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, LitStr, Pat, Result, ReturnType,
    Signature, Type,
};

use crate::marks::{self, Mark};
use crate::{descriptions, documentation, read, slots};

/// Expands one `impl` block. Returns the block without its marks, blocks with the slots and the
/// handles, and compile-time checks of the methods' calls of `emit`.
pub(crate) fn attribute(mut item: ItemImpl) -> Tokens {
    let (object, mut marked, mut checks) = (item.self_ty.clone(), Vec::new(), Tokens::new());
    for part in &mut item.items {
        let ImplItem::Fn(method) = part else { continue };
        let marks = marks::take(method);
        let is_callable = |mark: &&Mark| matches!(mark.described_kind(), "getter" | "mutator");
        if let Some(mark) = marks.iter().find(is_callable) {
            measure(mark, method);
        }
        marked.extend(marks.into_iter().map(|mark| (mark, method.clone())));
        let (condition, check) =
            (marks::condition(&method.attrs), emit_checks(&object, quote!(#method)));
        checks.extend(quote!(#[cfg(#condition)] { #check }));
    }
    // Emit the `impl` block even after an error, so that one mistake does not cause further errors
    // about missing methods.
    let slots = fill_slots(&marked).unwrap_or_else(Error::into_compile_error);
    let handles = marked.iter().filter_map(|(mark, method)| handle(mark, method));
    quote! {
        #item
        #[allow(dead_code, private_interfaces, clippy::non_minimal_cfg, clippy::type_complexity)]
        impl #object { #(#handles)* }
        #[doc(hidden)]
        #[allow(non_upper_case_globals, clippy::non_minimal_cfg)]
        impl #object { #slots }
        const _: () = { #checks };
    }
}

/// Wraps the method's body so that a unit test, which calls the method directly, can measure the
/// sizes of its arguments and its answer. This adds no code to the program's WebAssembly module.
fn measure(mark: &Mark, method: &mut ImplItemFn) {
    let (kind, is_payable) = (mark.kind, mark.has("payable"));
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

/// Generates the handle of a getter, a mutator or a reply method. Returns `None` for any other
/// method, and for a mistake, which `fill_slots` reports.
fn handle(mark: &Mark, method: &ImplItemFn) -> Option<Tokens> {
    let id = mark.id().ok()?.filter(|id| *id != 0)?;
    let (types, returns) = (arguments(mark.kind, &method.sig).ok()?.1, returns(&method.sig));
    let (visibility, of) = match (mark.kind, types.as_slice()) {
        ("receiver", _) | ("reply", []) => return None,
        ("reply", [reply, further @ ..]) => {
            let is_unit = quote!(#reply).to_string().replace(' ', "").ends_with("Result<()>");
            let reply =
                if is_unit { quote!(::smt_object::handle::AnyAnswer) } else { quote!(#reply) };
            // Only an object's own messages can name its reply methods.
            (quote!(pub(crate)), quote!(ReplyHandle<#reply, (#(#further,)*)>))
        }
        _ => {
            let money = if mark.has("payable") { quote!(Payable) } else { quote!(NotPayable) };
            let (visibility, answer) =
                (&method.vis, quote!(<#returns as ::smt_object::call::Answer>::Value));
            let of = quote!(Handle<Self, (#(#types,)*), #answer, ::smt_object::handle::#money>);
            (quote!(#visibility), of)
        }
    };
    let (name, condition) = (method.sig.ident.unraw(), &mark.condition);
    let constant = format_ident!("{}", name.to_string().to_uppercase(), span = name.span());
    let text = format!("The handle of `{name}`.");
    Some(quote! {
        #[cfg(#condition)]
        #[doc = #text]
        #visibility const #constant: ::smt_object::handle::#of =
            <::smt_object::handle::#of>::with_id(#id);
    })
}

/// Generates the slots for a block's marked methods, each under its mark's `#[cfg]` condition.
///
/// A method with an id below `slots::SMALL_IDS` gets a slot of its own, and so does a method
/// without an id. The number of slots is limited, so all methods with larger ids share one slot,
/// which the lowest of those ids selects.
fn fill_slots(marked: &[(Mark, ImplItemFn)]) -> Result<Tokens> {
    let (mut filled, mut large, mut lowest) = (Tokens::new(), Vec::new(), None::<u32>);
    let group = |entries: Tokens| quote!(::smt_object::dispatch::Group = &[#entries]);
    for (mark, method) in marked {
        let condition = &mark.condition;
        let (slot, value) = match mark.id()? {
            Some(id @ slots::SMALL_IDS..) => {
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
    let (is_payable, caller_pays) = (mark.has("payable"), mark.has("caller_pays"));
    let (kind, signature, returns) = (mark.described_kind(), &method.sig, returns(&method.sig));
    let (arguments, mut types) = arguments(mark.kind, signature)?;
    if mark.asset_receiver().is_some() {
        let count = if mark.kind == "asset_returned" { 2 } else { 3 };
        if types.len() != count {
            let text = "an asset passes an `Address`, and the amount or number as a `u64`. A \
                        receiver also gets the memo as a `String`";
            return Err(Error::new_spanned(signature, text));
        }
        // As for a `#[receiver]` below, the forced types make the compiler check the declared ones.
        let forced = [quote!(::smt_object::Address), quote!(u64), quote!(::std::string::String)];
        types = forced.into_iter().take(count).map(Type::Verbatim).collect();
    }
    // A `#[receiver]` method handles payments to the object that call no method.
    if kind == "receiver" {
        if types.len() != 1 {
            return Err(Error::new_spanned(
                signature,
                "a receiver takes one argument: `payment: Payment`",
            ));
        }
        // Force the argument's type, so that the generated call does not compile if the method
        // declares a different type.
        types = vec![syn::parse_quote!(::smt_object::Payment)];
    }
    // A `#[reply]` method receives the reply to a message that the object has sent. Its first
    // argument arrives as an untyped `Reply`, which `open` converts to the declared type.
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
    // `named` describes each argument, and `read` is the code that decodes the arguments from the
    // reader `from` into variables.
    let (described, named, read) =
        (name.unraw().to_string(), descriptions(&arguments, &types), read(&arguments, &types));
    // Both functions load the object's state for the call. `change` also stores it afterwards.
    let access = if kind == "getter" { quote!(view) } else { quote!(change) };
    // `init` gets a reserved id, and `no_answer` compiles only if it returns `()` or `Result<()>`.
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
                caller_pays: #caller_pays,
                arguments: &[#(#named),*],
                returns: <#returns as ::smt_object::call::Answer>::TYPE,
            },
            handler: |from| {
                #read
                from.end()?;
                #open
                ::smt_object::dispatch::#access::<Self, _>(
                    |object| #encode(Self::#name(object, #(#arguments),*))
                )
            },
        }
    })
}

/// Generates the type and value of the associated constant that holds a `#[joined]` or `#[left]`
/// method. These methods run when a user comes online at the object or leaves it.
fn hook(kind: &str, signature: &Signature) -> Result<Tokens> {
    if arguments(kind, signature)?.0.len() != 1 {
        return Err(Error::new_spanned(
            signature,
            format!("a `#[{kind}]` method takes one argument: `user: Address`"),
        ));
    }
    // `change` loads the object's state, and stores it if the method succeeds. `no_answer` compiles
    // only if the method returns `()` or `Result<()>`.
    let (name, returns) = (&signature.ident, returns(signature));
    Ok(quote_spanned! { Span::mixed_site() =>
        ::smt_object::dispatch::Hook = Some(|user| {
            ::smt_object::dispatch::change(
                |object| ::smt_object::call::no_answer::<#returns>(Self::#name(object, user))
            )
        })
    })
}

/// Returns the names and types of a method's arguments after `self`. `kind` is the name of its
/// mark. Fails unless a getter takes `&self` and any other method `&mut self`, and fails if an
/// argument is a pattern or has `#[cfg]`.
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

/// Returns a method's return type, which is `()` if it declares none.
fn returns(signature: &Signature) -> Type {
    match &signature.output {
        ReturnType::Default => syn::parse_quote!(()),
        ReturnType::Type(_, of) => (**of).clone(),
    }
}

/// Generates compile-time checks that `code` does not bypass the type of a declared event.
///
/// A program can declare an event as a typed field, and send it with `self.name.emit(&value)`. The
/// free function `emit("name", …)` accepts any value, so with a declared event's name it could send
/// a type that clients do not expect. This searches `code` recursively for calls of the free
/// function, and asserts for each that the name is not declared.
fn emit_checks(object: &Type, code: Tokens) -> Tokens {
    // `before` holds the last two tokens, to tell `emit(…)` from the method call `.emit(…)`.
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
                    !::smt_object::description::declares(
                        <#object as ::smt_object::state::State>::FIELDS, #name
                    ),
                    "{}", #text
                );
            });
        }
        checks.extend(emit_checks(object, group.stream()));
    }
    checks
}
