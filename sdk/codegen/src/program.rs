//! Generates the module with which a program calls another one: a handle for each method, and the
//! types that those use. It needs only the SDK, `smt-object`.

use crate::clean::{Names, Program, is_fieldless, is_page_range, map_join, page_item};
use crate::rust::{comment, syntax};
use smt_ledger::objects::{Case, Method, Named, Plain, Type};

pub(super) fn write(Program { name, text, types, methods, .. }: &Program) -> String {
    // Handles are in upper case, so two different method names can collide.
    let mut names = Names::new("");
    let handles: String =
        methods.iter().map(|of| handle(of, &names.reserve(of.name.to_uppercase()))).collect();
    format!(
        "#![allow(dead_code, missing_docs, nonstandard_style, clippy::all)]\n{}\n{}pub struct \
         {name};\n\nimpl {name} {{{handles}}}\n",
        map_join(types, "", declare),
        comment(text, ""),
    )
}

fn handle(
    Method { id, name, text, arguments, returns, payable, .. }: &Method,
    constant: &str,
) -> String {
    let names = map_join(arguments, ", ", |argument| argument.name.clone());
    let tuple =
        Type::Tuple { tuple: arguments.iter().map(|argument| argument.of.clone()).collect() };
    format!(
        "\n{}    pub const {constant}: smt_object::Handle<Self, {}, {}{}> = \
         smt_object::Handle::with_id({id});\n",
        comment(format!("`{name}({names})` {text}").trim_end(), "    "),
        type_name(&tuple),
        type_name(returns),
        if *payable { ", smt_object::handle::Payable" } else { "" },
    )
}

/// Generates the declaration of a struct or an enum. The SDK's types for pages become aliases.
fn declare(of: &Type) -> String {
    let derive = "\n#[derive(smt_object::Data, Clone, Debug, PartialEq";
    match of {
        Type::Record { fields, .. } if is_page_range(fields) => {
            format!("\npub type {of} = smt_object::PageRange;\n")
        }
        Type::Record { fields, .. } => match page_item(fields) {
            Some(item) => format!("\npub type {of} = smt_object::Page<{}>;\n", type_name(item)),
            None => {
                let lines = map_join(fields, "", |field| format!("    pub {},\n", named(field)));
                format!("{derive})]\npub struct {of} {{\n{lines}}}\n")
            }
        },
        Type::Choice { cases, .. } => {
            let order = if is_fieldless(cases) { ", Copy, Eq, PartialOrd, Ord" } else { "" };
            let lines = map_join(cases, "", |case| format!("    {},\n", variant(case)));
            format!("{derive}{order})]\npub enum {of} {{\n{lines}}}\n")
        }
        _ => String::new(),
    }
}

fn variant(case @ Case { name, fields }: &Case) -> String {
    match case {
        _ if case.is_unit() => name.clone(),
        _ if case.is_tuple() => {
            format!("{name}({})", map_join(fields, ", ", |it| type_name(&it.of)))
        }
        _ => format!("{name} {{ {} }}", map_join(fields, ", ", named)),
    }
}

fn named(Named { name, of }: &Named) -> String {
    format!("{name}: {}", type_name(of))
}

fn type_name(of: &Type) -> String {
    syntax(of, |leaf| match leaf {
        Type::Bytes { bytes } => format!("[u8; {bytes}]"),
        Type::Plain(Plain::Bytes) => "smt_object::Bytes".into(),
        _ => "smt_object::Address".into(),
    })
}
