//! Writes the TypeScript client of an object from the description of its program.
//!
//! It imports `./smt-client/index.js`: the files of `node/client/dist`, which belong beside it.

use smt_ledger::objects::{Description, Method, MethodKind, Plain, Type};

/// Words that TypeScript does not take as a parameter, and `t`, which the code below needs.
const NO_PARAMETERS: &str = "arguments await break case catch class const continue debugger default delete do else enum eval export extends \
    false finally for function if implements import in instanceof interface let new null package private protected public return static \
    super switch t this throw true try typeof undefined var void while with yield";

/// Names of types that are taken, by TypeScript or by the code below.
const NO_TYPES: &str = "Address Answer Array Promise SharedObject any bigint boolean never null number object string symbol t undefined unknown void";

/// Methods of the class that clients extend. An object with a method `then` could not be awaited.
const NO_METHODS: &str = "ask change constructor operations then";

pub(crate) fn typescript(of: &Description) -> String {
    let mut taken = words(NO_TYPES);
    let class = free(&of.name, &mut taken);
    let mut types = Types { taken, declared: Vec::new(), text: String::new() };
    let mut names = words(NO_METHODS);
    let methods: Vec<_> = of
        .methods
        .iter()
        .filter(|method| method.is_callable())
        .map(|method| types.method(&free(&camel(&method.name), &mut names), method))
        .collect();
    let Types { text: types, .. } = types;
    let class =
        format!("\n{}export class {class} extends SharedObject {{\n{}}}\n", comment(&of.text, ""), methods.join("\n"));
    // Strict projects refuse imports that nothing needs.
    let code = types + &class;
    let needed = |word, name| if code.contains(word) { name } else { "" };
    format!(
        "// The client of {}, made by `smt-node object client`. Do not edit.\nimport {{ {}{}SharedObject{} }} from \"./smt-client/index.js\";\n{code}",
        of.name,
        needed("t.address", "type Address, "),
        needed("): Answer<", "type Answer, "),
        needed("t.", ", t"),
    )
}

/// The records and choices that the methods need.
struct Types {
    taken: Vec<String>,
    /// Two modules of a program can have types of the same name.
    declared: Vec<(Type, String)>,
    text: String,
}

impl Types {
    fn method(&mut self, name: &str, method: &Method) -> String {
        let (types, forms): (Vec<_>, Vec<_>) = method.arguments.iter().map(|argument| self.of(&argument.of)).unzip();
        let (shown, form) = self.of(&method.returns);
        let mut taken = words(NO_PARAMETERS);
        taken.extend(self.declared.iter().map(|(_, name)| name.clone()));
        let names: Vec<_> = method.arguments.iter().map(|argument| free(&camel(&argument.name), &mut taken)).collect();
        let parameters: Vec<_> = names.iter().zip(types).map(|(name, of)| format!("{name}: {of}")).collect();
        let (answer, verb) = match method.kind {
            MethodKind::Getter => ("Answer", "ask"),
            MethodKind::Mutator | MethodKind::Receiver => ("Promise", "change"),
        };
        format!(
            "{}  {name}({}): {answer}<{shown}> {{\n    return this.{verb}({}, t.tuple({}), [{}], {form});\n  }}\n",
            comment(&method.text, "  "),
            parameters.join(", "),
            method.id,
            forms.join(", "),
            names.join(", "),
        )
    }

    /// A type as TypeScript has it, and the form that turns its values into bytes and back.
    fn of(&mut self, of: &Type) -> (String, String) {
        match of {
            Type::Plain(word) => {
                let shown = match word {
                    Plain::Unit => "void",
                    Plain::Bool => "boolean",
                    Plain::U64 | Plain::I64 => "bigint",
                    Plain::String | Plain::Bytes => "string",
                    Plain::Address => "Address",
                    _ => "number",
                };
                (shown.into(), format!("t.{word}"))
            }
            Type::Option { option } => {
                let (shown, form) = self.of(option);
                (format!("{shown} | null"), format!("t.option({form})"))
            }
            Type::List { list } => {
                let (shown, form) = self.of(list);
                (format!("Array<{shown}>"), format!("t.list({form})"))
            }
            Type::Tuple { tuple } => {
                let (shown, forms): (Vec<_>, Vec<_>) = tuple.iter().map(|part| self.of(part)).unzip();
                (format!("[{}]", shown.join(", ")), format!("t.tuple({})", forms.join(", ")))
            }
            Type::Record { record: name, .. } | Type::Choice { choice: name, .. } => {
                let known = self.declared.iter().find(|(known, _)| known == of).map(|(_, name)| name.clone());
                let name = known.unwrap_or_else(|| self.declare(name, of));
                (name.clone(), format!("{name}()"))
            }
        }
    }

    fn declare(&mut self, name: &str, of: &Type) -> String {
        let name = free(name, &mut self.taken);
        self.declared.push((of.clone(), name.clone()));
        let text = match of {
            Type::Record { fields, .. } => {
                let mut taken = Vec::new();
                let (mut shown, mut forms) = (String::new(), Vec::new());
                for field in fields {
                    let (type_name, form) = self.of(&field.of);
                    let field = free(&camel(&field.name), &mut taken);
                    shown += &format!("  {field}: {type_name};\n");
                    forms.push(format!("{field}: {form}"));
                }
                format!(
                    "\nexport interface {name} {{\n{shown}}}\nconst {name} = () => t.record<{name}>({{ {} }});\n",
                    forms.join(", ")
                )
            }
            Type::Choice { cases, .. } => {
                let cases: Vec<_> = cases.iter().map(|case| format!("{case:?}")).collect();
                let (shown, forms) = (cases.join(" | "), cases.join(", "));
                format!("\nexport type {name} = {shown};\nconst {name} = () => t.choice<{name}>({forms});\n")
            }
            _ => String::new(),
        };
        self.text += &text;
        name
    }
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

/// The name, followed by as many `_` as it takes to be the first of its kind.
fn free(name: &str, taken: &mut Vec<String>) -> String {
    let mut name = name.trim_start_matches("r#").to_owned();
    while taken.contains(&name) {
        name.push('_');
    }
    taken.push(name.clone());
    name
}

/// `set_name` as `setName`.
fn camel(name: &str) -> String {
    let mut words = name.trim_start_matches("r#").split('_').filter(|word| !word.is_empty());
    let first = words.next().unwrap_or("_").to_owned();
    let all = words.fold(first, |all, word| {
        let mut letters = word.chars();
        all + &letters.next().map(|letter| letter.to_uppercase().to_string()).unwrap_or_default() + letters.as_str()
    });
    if all.starts_with(|letter: char| letter.is_ascii_digit()) { format!("_{all}") } else { all }
}

fn comment(text: &str, indent: &str) -> String {
    if text.is_empty() { String::new() } else { format!("{indent}/** {} */\n", text.replace("*/", "* /")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `node/client/test/generated.test.ts` compiles and runs the client of this program.
    #[test]
    fn the_client_of_the_example_is_as_kept() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/client/test/generated");
        let description = std::fs::read_to_string(format!("{folder}/awkward.json")).unwrap();
        let client = typescript(&serde_json::from_str(&description).unwrap());
        if std::env::var_os("SMT_UPDATE").is_some() {
            std::fs::write(format!("{folder}/awkward.ts"), &client).unwrap();
        }
        assert_eq!(
            client,
            std::fs::read_to_string(format!("{folder}/awkward.ts")).unwrap(),
            "renew it with SMT_UPDATE=1"
        );
    }

    #[test]
    fn names_become_those_of_typescript() {
        let names = ["set_name", "r#type", "_a__b", "__proto__", "_", "_1", "élan_vital", "Message"];
        assert_eq!(names.map(camel), ["setName", "type", "aB", "proto", "_", "_1", "élanVital", "Message"]);
    }
}
