//! Generates TypeScript clients, which build on the package `smt-client` in `sdk/typescript`, or on
//! a copy of it.
//!
//! A *form* is the library's codec for a type, such as `t.list(t.u32)`. It converts values to bytes
//! and back.

use crate::clean::{Event, Program, Rules, are_words, camel, each};
use crate::library::Library;
use smt_ledger::objects::{Case, Method, MethodKind, Named, Plain, Type};

pub(super) const RULES: Rules = Rules {
    spell: camel,
    types: "Address Answer Array Connection CreateOptions Map Object ObjectEvent PayingOptions \
            Presence Promise Set SharedObject Signer Stream Uint8Array WaitOptions",
    cases: "",
    members: "",
    // The last five names are reserved because JavaScript calls such methods implicitly.
    methods: "ask change changePaying constructor events objectAddress operations proofOf \
              simulate simulateChange then toJSON toLocaleString toString valueOf",
    parameters: "arguments await break case catch class const continue debugger default delete do \
                 else enum eval export extends false finally for function if implements import in \
                 instanceof interface let new null options package private protected public \
                 return static super switch t this throw true try typeof undefined var void while \
                 with yield",
    tuples: 0..=usize::MAX,
    takes_any_key: true,
};

pub(super) fn write(
    Program { name, text, types, methods, events, create, presence, library }: &Program,
) -> String {
    let types = each(types, "", declare);
    let first: Vec<_> =
        presence.iter().map(presence_field).chain([constructor(name, create)]).collect();
    let code = first.concat() + &each(methods, "", body) + &each(events, "", follow) + &types;
    // Import only what the code uses, because strict projects refuse unused imports.
    let imports = [
        ("type Address", code.contains("t.address")),
        ("type Answer", methods.iter().any(|method| method.kind == MethodKind::Getter)),
        ("type Connection", true),
        ("type CreateOptions", true),
        ("type ObjectEvent", !events.is_empty()),
        ("type PayingOptions", methods.iter().any(|method| method.payable)),
        ("Presence", presence.is_some()),
        ("SharedObject", true),
        ("type Signer", true),
        ("type Stream", !events.is_empty()),
        ("t", true),
        ("type WaitOptions", methods.iter().any(|method| !method.payable)),
    ];
    let methods = methods.iter().map(|method| comment(&method.text, "  ") + &body(method));
    let events = events.iter().map(|event| comment(&event.text, "  ") + &follow(event));
    let from = if *library == Library::Package { "smt-client" } else { "./smt-client/index.js" };
    format!(
        "import {{ {} }} from \"{from}\";\n{types}\n{}export class {name} extends SharedObject \
         {{\n{}}}\n",
        each(imports.iter().filter(|(_, is_needed)| *is_needed), ", ", |(name, _)| (*name)
            .to_owned()),
        comment(text, ""),
        each(first.into_iter().chain(methods).chain(events), "\n", |member| member),
    )
}

fn body(Method { id, name, kind, arguments, returns, payable, .. }: &Method) -> String {
    let (answer, verb, options) = match (kind, payable) {
        (MethodKind::Getter, _) => ("Answer", "ask", "WaitOptions"),
        (_, false) => ("Promise", "change", "WaitOptions"),
        (_, true) => ("Promise", "changePaying", "PayingOptions"),
    };
    format!(
        "  {name}({}): {answer}<{}> {{\n    return this.{verb}({id}, {}, {}, options);\n  }}\n",
        parameters(arguments, options),
        shown(returns),
        values(arguments),
        form(returns),
    )
}

fn constructor(class: &str, (name, arguments): &(String, Vec<Named>)) -> String {
    format!(
        "  /** Creates an object of a published program, owned by the signer. */
  static async {name}(connection: Connection, program: string, signer: Signer, {}): \
         Promise<{class}> {{
    return new {class}(connection, await connection.createWith(program, signer, {}, options), \
         signer);
  }}
",
        parameters(arguments, "CreateOptions"),
        values(arguments),
    )
}

fn parameters(arguments: &[Named], options: &str) -> String {
    each(arguments, "", |Named { name, of }| format!("{name}: {}, ", shown(of)))
        + "options?: "
        + options
}

/// Returns two expressions: the codec for the tuple of arguments, and the array of their values.
fn values(arguments: &[Named]) -> String {
    let forms = each(arguments, ", ", |argument| form(&argument.of));
    format!("t.tuple({forms}), [{}]", each(arguments, ", ", |argument| argument.name.clone()))
}

fn presence_field(Named { name, of }: &Named) -> String {
    format!("  readonly {name}: Presence<{}> = new Presence(this, {});\n", shown(of), form(of))
}

fn follow(Event { name, method, of, .. }: &Event) -> String {
    format!(
        "  {method}(from?: bigint): Stream<ObjectEvent<{}>> {{\n    return \
         this.events(\"{name}\", {}, from);\n  }}\n",
        shown(of),
        form(of),
    )
}

fn declare(of: &Type) -> String {
    match of {
        Type::Record { record, fields } => format!(
            "\nexport interface {record} {{\n{}}}\nconst {record} = () => t.record<{record}>({{ \
             {} }});\n",
            each(fields, "", |field| format!("  {}: {};\n", field.name, shown(&field.of))),
            each(fields, ", ", |field| format!("{}: {}", field.name, form(&field.of))),
        ),
        Type::Choice { choice, cases } if are_words(cases) => format!(
            "\nexport type {choice} = {}\"unknown\";\nconst {choice} = () => \
             t.choice<{choice}>({});\n",
            each(cases, "", |case| format!("\"{}\" | ", case.name)),
            each(cases, ", ", |case| format!("\"{}\"", case.name)),
        ),
        Type::Choice { choice, cases } => format!(
            "\nexport type {choice} =\n{}  | {{ tag: \"unknown\" }};\nconst {choice} = () => \
             t.variants<{choice}>({});\n",
            each(cases, "", variant),
            each(cases, ", ", |case| format!("[\"{}\", {}]", case.name, fields(case, form))),
        ),
        _ => String::new(),
    }
}

fn variant(case: &Case) -> String {
    let value = match case.fields.as_slice() {
        [] => String::new(),
        [only] if case.is_tuple() => format!(", value: {}", shown(&only.of)),
        _ => format!(", value: {}", fields(case, shown)),
    };
    format!("  | {{ tag: \"{}\"{value} }}\n", case.name)
}

/// Writes a variant's fields as an array if they are unnamed, or else as an object. `write`
/// produces either the type or the codec of each field.
fn fields(case: &Case, write: fn(&Type) -> String) -> String {
    match case.is_tuple() {
        true => format!("[{}]", each(&case.fields, ", ", |field| write(&field.of))),
        false => format!(
            "{{ {} }}",
            each(&case.fields, ", ", |Named { name, of }| format!("{name}: {}", write(of)))
        ),
    }
}

fn shown(of: &Type) -> String {
    match of {
        Type::Plain(Plain::Unit) => "void".into(),
        Type::Plain(Plain::Bool) => "boolean".into(),
        Type::Plain(Plain::U64 | Plain::I64 | Plain::U128 | Plain::I128) => "bigint".into(),
        Type::Plain(Plain::String | Plain::Char) => "string".into(),
        Type::Plain(Plain::Bytes) | Type::Bytes { .. } => "Uint8Array".into(),
        Type::Plain(Plain::Address) => "Address".into(),
        Type::Plain(_) => "number".into(),
        Type::Option { option } => format!("{} | null", shown(option)),
        Type::List { list: of } | Type::Array { array: of, .. } => format!("Array<{}>", shown(of)),
        Type::Set { set } => format!("Set<{}>", shown(set)),
        Type::Map { key, map } => format!("Map<{}, {}>", shown(key), shown(map)),
        Type::Tuple { tuple } => format!("[{}]", each(tuple, ", ", shown)),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => name.clone(),
    }
}

/// Returns the expression for the type's codec, which converts its values to bytes and back.
fn form(of: &Type) -> String {
    match of {
        Type::Plain(word) => format!("t.{word}"),
        Type::Option { option } => format!("t.option({})", form(option)),
        Type::List { list } => format!("t.list({})", form(list)),
        Type::Bytes { bytes } => format!("t.byteArray({bytes})"),
        Type::Array { array, len } => format!("t.list({}, {len})", form(array)),
        Type::Set { set } => format!("t.set({})", form(set)),
        Type::Map { key, map } => format!("t.map({}, {})", form(key), form(map)),
        Type::Tuple { tuple } => format!("t.tuple({})", each(tuple, ", ", form)),
        Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => {
            format!("{name}()")
        }
    }
}

/// Formats untrusted `text` as a doc comment. `@` is escaped, because compilers and bundlers obey
/// `@` directives in comments.
fn comment(text: &str, indent: &str) -> String {
    let text = text.replace("*/", "* /").replace('@', "&#64;");
    if text.is_empty() { text } else { format!("{indent}/** {text} */\n") }
}
