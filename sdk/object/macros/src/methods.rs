//! Expands `#[shared_object]` on an `impl` block of a shared object, which makes its methods
//! callable.
//!
//! For each method with a [`MethodAttribute`], the macro generates a description and a handler. The
//! handler decodes a call's arguments, calls the method and encodes its answer.
//!
//! The method also gets a handle, the constant by which programs name it.
//!
//! The description and the handler go into [`method_constants`], from which the macro on the
//! object's struct builds the method table.

use proc_macro2::{Span, TokenStream as Tokens, TokenTree};
use quote::{format_ident, quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{
    Error, FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, LitStr, Pat, Result, ReturnType,
    Signature, Type,
};

use crate::attributes::{self, MethodAttribute};
use crate::fields::{descriptions, documentation, read};
use crate::method_constants;

/// Expands one `impl` block. Returns the block without its method attributes, blocks with the
/// method constants and the handles, and compile-time checks of the methods' calls of `emit`.
pub(crate) fn attribute(mut item: ItemImpl) -> Tokens {
    let (object, mut exposed, mut checks) = (item.self_ty.clone(), Vec::new(), Tokens::new());
    for part in &mut item.items {
        let ImplItem::Fn(method) = part else { continue };
        let taken = attributes::take(method);
        let is_callable = |attribute: &&MethodAttribute| {
            matches!(attribute.described_kind(), "getter" | "mutator")
        };
        if let Some(attribute) = taken.iter().find(is_callable) {
            measure(attribute, method);
        }
        exposed.extend(taken.into_iter().map(|attribute| (attribute, method.clone())));
        let (condition, check) =
            (attributes::condition(&method.attrs), emit_checks(&object, quote!(#method)));
        checks.extend(quote!(#[cfg(#condition)] { #check }));
    }
    // Emit the `impl` block even after an error, so that one mistake does not cause further errors
    // about missing methods.
    let constants = define_constants(&exposed).unwrap_or_else(Error::into_compile_error);
    let handles = exposed.iter().filter_map(|(attribute, method)| handle(attribute, method));
    quote! {
        #item
        #[allow(dead_code, private_interfaces, clippy::non_minimal_cfg, clippy::type_complexity)]
        impl #object { #(#handles)* }
        #[doc(hidden)]
        #[allow(non_upper_case_globals, clippy::non_minimal_cfg)]
        impl #object { #constants }
        const _: () = { #checks };
    }
}

/// Wraps the method's body so that a unit test, which calls the method directly, can measure the
/// sizes of its arguments and its answer. This adds no code to the program's WebAssembly module.
fn measure(attribute: &MethodAttribute, method: &mut ImplItemFn) {
    let (kind, is_payable) = (attribute.kind, attribute.has("payable"));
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
/// method, and for a mistake, which `define_constants` reports.
fn handle(attribute: &MethodAttribute, method: &ImplItemFn) -> Option<Tokens> {
    let id = attribute.id().ok()?.filter(|id| *id != 0)?;
    let (types, returns) = (arguments(attribute.kind, &method.sig).ok()?.1, returns(&method.sig));
    let (visibility, of) = match (attribute.kind, types.as_slice()) {
        ("receiver", _) | ("reply", []) => return None,
        ("reply", [reply, further @ ..]) => {
            let is_unit = quote!(#reply).to_string().replace(' ', "").ends_with("Result<()>");
            let reply =
                if is_unit { quote!(::smt_object::handle::AnyAnswer) } else { quote!(#reply) };
            // Only an object's own messages can name its reply methods.
            (quote!(pub(crate)), quote!(ReplyHandle<#reply, (#(#further,)*)>))
        }
        _ => {
            let money = if attribute.has("payable") { quote!(Payable) } else { quote!(NotPayable) };
            let (visibility, answer) =
                (&method.vis, quote!(<#returns as ::smt_object::call::Answer>::Value));
            let of = quote!(Handle<Self, (#(#types,)*), #answer, ::smt_object::handle::#money>);
            (quote!(#visibility), of)
        }
    };
    let (name, condition) = (method.sig.ident.unraw(), &attribute.condition);
    let constant = format_ident!("{}", name.to_string().to_uppercase(), span = name.span());
    let text = format!("The handle of `{name}`.");
    Some(quote! {
        #[cfg(#condition)]
        #[doc = #text]
        #visibility const #constant: ::smt_object::handle::#of =
            <::smt_object::handle::#of>::with_id(#id);
    })
}

/// Generates the [`method_constants`] of a block, each under its attribute's `#[cfg]` condition.
fn define_constants(exposed: &[(MethodAttribute, ImplItemFn)]) -> Result<Tokens> {
    let (mut defined, mut large, mut lowest) = (Tokens::new(), Vec::new(), None::<u32>);
    let group = |entries: Tokens| quote!(::smt_object::dispatch::Group = &[#entries]);
    for (attribute, method) in exposed {
        let condition = &attribute.condition;
        let (constant, value) = match attribute.id()? {
            Some(id @ method_constants::SMALL_IDS..) => {
                lowest = Some(lowest.map_or(id, |lowest| lowest.min(id)));
                large.push((condition, entry(Some(id), attribute, method)?));
                continue;
            }
            Some(id) => (method_constants::of(id), group(entry(Some(id), attribute, method)?)),
            None if attribute.kind == "init" => {
                (method_constants::only(attribute.kind), group(entry(None, attribute, method)?))
            }
            None => (method_constants::only(attribute.kind), hook(attribute.kind, &method.sig)?),
        };
        defined.extend(
            quote_spanned!(attribute.meta.span() => #[cfg(#condition)] pub(crate) const #constant: #value;),
        );
    }
    if let Some(constant) = lowest.map(method_constants::of) {
        let (conditions, entries): (Vec<_>, Vec<_>) = large.into_iter().unzip();
        let value = group(quote!(#(#[cfg(#conditions)] #entries),*));
        defined.extend(quote!(#[cfg(any(#(#conditions),*))] pub(crate) const #constant: #value;));
    }
    Ok(defined)
}

/// Generates a method's dispatch entry: its description, and the handler that calls it. `id` is
/// `None` only for `init`.
fn entry(id: Option<u32>, attribute: &MethodAttribute, method: &ImplItemFn) -> Result<Tokens> {
    let (is_payable, caller_pays) = (attribute.has("payable"), attribute.has("caller_pays"));
    let (kind, signature, returns) =
        (attribute.described_kind(), &method.sig, returns(&method.sig));
    let (arguments, mut types) = arguments(attribute.kind, signature)?;
    if attribute.asset_receiver().is_some() {
        if types.len() != 3 {
            let text = "an asset passes the sender as an `Address`, the amount or number as a \
                        `u64`, and the memo as a `String`";
            return Err(Error::new_spanned(signature, text));
        }
        // As for a `#[receiver]` below, the forced types make the compiler check the declared ones.
        let forced = [quote!(::smt_object::Address), quote!(u64), quote!(::std::string::String)];
        types = forced.into_iter().map(Type::Verbatim).collect();
    }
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
    // The first argument of a `#[reply]` method arrives as an untyped `Reply`, which `open`
    // converts to the declared type.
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
            ::smt_object::dispatch::change(
                |object| ::smt_object::call::no_answer::<#returns>(Self::#name(object, user))
            )
        })
    })
}

/// Returns the names and types of a method's arguments after `self`. Fails unless a getter takes
/// `&self` and any other method `&mut self`, and fails if an argument is a pattern or has `#[cfg]`.
fn arguments(kind: &str, signature: &Signature) -> Result<(Vec<Ident>, Vec<Type>)> {
    let mutates = kind != "getter";
    match signature.receiver().map(|receiver| &receiver.kind) {
        Some(syn::ReceiverKind::Reference(.., mutability)) if mutability.is_some() == mutates => (),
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
