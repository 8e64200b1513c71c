//! Clients in TypeScript. They stand on the files of `sdk/typescript/dist`.

use crate::clean::{Program, Rules, camel, each};
use crate::library::Library;
use smt_ledger::objects::{Method, MethodKind, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: camel,
    types: "Address Answer Array Object Promise SharedObject",
    cases: "",
    members: "",
    // JavaScript calls the last five by itself.
    methods: "ask change constructor operations proofOf then toJSON toLocaleString toString valueOf",
    parameters: "arguments await break case catch class const continue debugger default delete do else enum eval export extends \
        false finally for function if implements import in instanceof interface let new null package private protected public return \
        static super switch t this throw true try typeof undefined var void while with yield",
    tuples: 0..=usize::MAX,
};

pub(super) fn write(Program { name, text, types, methods, library, .. }: &Program) -> String {
    // Strict projects refuse imports that nothing needs.
    let needed = |name, needs: fn(&Method) -> bool| if methods.iter().any(needs) { name } else { "" };
    let types = each(types, "", declare);
    let has_address = (each(methods, "", body) + &types).contains("t.address");
    let from = if *library == Library::Package { "smt-client" } else { "./smt-client/index.js" };
    format!(
        "import {{ {}{}SharedObject{} }} from \"{from}\";\n{types}\n{}export class {name} extends SharedObject {{\n{}}}\n",
        if has_address { "type Address, " } else { "" },
        needed("type Answer, ", |method| method.kind == MethodKind::Getter),
        needed(", t", |_| true),
        comment(text, ""),
        each(methods, "\n", |method| comment(&method.text, "  ") + &body(method)),
    )
}

fn body(Method { id, name, kind, arguments, returns, .. }: &Method) -> String {
    let (answer, verb) = if *kind == MethodKind::Getter { ("Answer", "ask") } else { ("Promise", "change") };
    format!(
        "  {name}({}): {answer}<{}> {{\n    return this.{verb}({id}, t.tuple({}), [{}], {});\n  }}\n",
        each(arguments, ", ", |argument| format!("{}: {}", argument.name, shown(&argument.of))),
        shown(returns),
        each(arguments, ", ", |argument| form(&argument.of)),
        each(arguments, ", ", |argument| argument.name.clone()),
        form(returns),
    )
}

fn declare(of: &Type) -> String {
    match of {
        Type::Record { record, fields } => format!(
            "\nexport interface {record} {{\n{}}}\nconst {record} = () => t.record<{record}>({{ {} }});\n",
            each(fields, "", |field| format!("  {}: {};\n", field.name, shown(&field.of))),
            each(fields, ", ", |field| format!("{}: {}", field.name, form(&field.of))),
        ),
        Type::Choice { choice, cases } => {
            let [any, all] = [" | ", ", "].map(|separator| each(cases, separator, |case| format!("\"{case}\"")));
            let any = if cases.is_empty() { "never" } else { &any };
            format!("\nexport type {choice} = {any};\nconst {choice} = () => t.choice<{choice}>({all});\n")
        }
        _ => String::new(),
    }
}

fn shown(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "void".into(),
        Type::Plain(Plain::Bool) => "boolean".into(),
        Type::Plain(Plain::U64 | Plain::I64) => "bigint".into(),
        Type::Plain(Plain::String | Plain::Bytes) => "string".into(),
        Type::Plain(Plain::Address) => "Address".into(),
        Type::Plain(_) => "number".into(),
        Type::Option { option } => format!("{} | null", shown(option)),
        Type::List { list } => format!("Array<{}>", shown(list)),
        Type::Tuple { tuple } => format!("[{}]", each(tuple, ", ", shown)),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// What turns the type's values into bytes and back.
fn form(of: &Type) -> String {
    match of {
        Type::Plain(word) => format!("t.{word}"),
        Type::Option { option } => format!("t.option({})", form(option)),
        Type::List { list } => format!("t.list({})", form(list)),
        Type::Tuple { tuple } => format!("t.tuple({})", each(tuple, ", ", form)),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => format!("{name}()"),
    }
}

/// Compilers and bundlers obey words with `@` in comments.
fn comment(text: &str, indent: &str) -> String {
    let text = text.replace("*/", "* /").replace('@', "&#64;");
    if text.is_empty() { text } else { format!("{indent}/** {text} */\n") }
}
