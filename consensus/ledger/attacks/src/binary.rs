//! Takes modules apart and puts them together again, for code that is too long to write as text.
#![allow(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "it reads only modules that tests have made"
)]

/// The ids of sections, in the order in which a module has them. Custom sections come last.
const ORDER: [u8; 13] = [TYPES, IMPORTS, FUNCTIONS, 4, 5, 6, EXPORTS, 8, 9, 12, CODE, 11, CUSTOM];

/// The id of a custom section.
pub const CUSTOM: u8 = 0;
/// The id of the type section.
pub const TYPES: u8 = 1;
/// The id of the import section.
pub const IMPORTS: u8 = 2;
/// The id of the function section.
pub const FUNCTIONS: u8 = 3;
/// The id of the export section.
pub const EXPORTS: u8 = 7;
/// The id of the code section.
pub const CODE: u8 = 10;

/// A module's sections: the id and content of each.
#[derive(Clone, Debug)]
pub struct Sections(pub Vec<(u8, Vec<u8>)>);

impl Sections {
    /// Splits a well-formed module, and drops the names that its text has left.
    #[must_use]
    pub fn of(module: &[u8]) -> Sections {
        let (mut rest, mut sections) = (&module[8..], Vec::new());
        while let Some(id) = rest.split_off_first() {
            sections.push((*id, take_sized(&mut rest).to_vec()));
        }
        sections.retain(|(id, content)| *id != CUSTOM || !content.starts_with(b"\x04name"));
        Sections(sections)
    }

    /// The content of the section with this id. If there is none, an empty one is added.
    pub fn get(&mut self, id: u8) -> &mut Vec<u8> {
        let at = self.0.iter().position(|(other, _)| *other == id).unwrap_or_else(|| {
            self.0.push((id, vec![0]));
            self.0.len() - 1
        });
        &mut self.0[at].1
    }

    /// Adds an item at the end of a section. Returns its index there.
    pub fn push(&mut self, id: u8, item: &[u8]) -> usize {
        let section = self.get(id);
        let mut items = section.as_slice();
        let count = take_number(&mut items);
        *section = [&number(count + 1), items, item].concat();
        count
    }

    /// Replaces the body of each function. `change` also gets its index among the bodies.
    pub fn change_bodies(&mut self, mut change: impl FnMut(usize, &[u8]) -> Vec<u8>) {
        let section = self.get(CODE);
        let mut rest = section.as_slice();
        let count = take_number(&mut rest);
        let bodies = (0..count).map(|index| sized(&change(index, take_sized(&mut rest))));
        *section = [number(count)].into_iter().chain(bodies).collect::<Vec<_>>().concat();
    }

    /// The module.
    #[must_use]
    pub fn module(mut self) -> Vec<u8> {
        self.0.sort_by_key(|(id, _)| ORDER.iter().position(|other| other == id));
        let sections = self.0.iter().map(|(id, content)| [vec![*id], sized(content)].concat());
        [b"\0asm\x01\0\0\0".to_vec()].into_iter().chain(sections).collect::<Vec<_>>().concat()
    }
}

/// The bytes of instructions that are written one after the other, with numbers for all indices.
///
/// # Panics
/// If the text is not WebAssembly.
#[must_use]
pub fn instructions(text: &str) -> Vec<u8> {
    let module =
        wat::parse_str(format!("(module (func {text}))")).expect("the text is a function's body");
    let mut code = Vec::new();
    Sections::of(&module).change_bodies(|_, body| {
        code = body[1..body.len() - 1].to_vec();
        Vec::new()
    });
    code
}

/// An unsigned number as a module has it (LEB128).
#[must_use]
pub fn number(value: usize) -> Vec<u8> {
    let low = value.to_le_bytes()[0] & 0x7f;
    if value < 0x80 { vec![low] } else { [vec![low | 0x80], number(value >> 7)].concat() }
}

/// Bytes behind their length.
#[must_use]
pub fn sized(bytes: &[u8]) -> Vec<u8> {
    [&number(bytes.len()), bytes].concat()
}

fn take_number(bytes: &mut &[u8]) -> usize {
    let first = usize::from(bytes[0]);
    *bytes = &bytes[1..];
    if first < 0x80 { first } else { (first & 0x7f) | (take_number(bytes) << 7) }
}

fn take_sized<'a>(bytes: &mut &'a [u8]) -> &'a [u8] {
    let length = take_number(bytes);
    let (taken, rest) = bytes.split_at(length);
    *bytes = rest;
    taken
}
