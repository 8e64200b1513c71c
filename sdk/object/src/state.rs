//! The types that the fields of a shared object can have, and how they are loaded and stored.
//!
//! - A plain field is an ordinary value such as a `u32`. It is read before each call and written
//!   back if it has changed, so it suits small values.
//! - [`Value`], [`List`] and [tables](crate::table) read and write only what a method touches.
//! - An [`Event`] stores nothing.
//!
//! An object's state consists of key-value entries. A field's entry has the field's name and a zero
//! byte as its key. For a list, that entry holds the length, and each item's key continues with the
//! item's index in CBOR.

use core::marker::PhantomData;

use crate::call::Refusal;
use crate::data::{Data, Malformed};
use crate::description::{Field, Kind};
use crate::host;

/// The maximum size of an entry's key, including the field's name, in bytes.
pub const KEY_BYTES_MAX: usize = 256;
/// The maximum size of an entry's value, in bytes.
pub const VALUE_BYTES_MAX: usize = 64 * 1024;

/// An object's fields. `#[shared_object]` on a struct implements it.
pub trait State: Sized {
    /// The struct's name.
    const NAME: &'static str;
    /// The struct's doc comment.
    const TEXT: &'static str;
    /// The fields, for the program's [description](crate::description).
    const FIELDS: &'static [Field];

    /// Builds the object at the start of a call. Only the plain fields are read, and their bytes
    /// are recorded in `loaded`.
    fn load(loaded: &mut Loaded) -> Self;
    /// Writes the plain fields that have changed.
    fn store(&self, loaded: &mut Loaded);
    /// Forwards to [`Stored::fill_index`] of each field, until one of them has the index.
    fn fill_index(prefix: &[u8], cursor: &[u8]) -> Option<Filled>;
}

/// The result of one step of adding a table's existing rows to a new index: the cursor for the next
/// step, or `None` after the last.
pub type Filled = Result<Option<Vec<u8>>, Refusal>;

/// The bytes that the plain fields had when the call began, in the order of the fields.
#[derive(Debug, Default)]
pub struct Loaded {
    fields: Vec<Option<Vec<u8>>>,
    /// The number of fields that `store` has processed, and so the index of the next field.
    stored: usize,
}

/// A type that a field of an object can have: [`Data`] with a default, [`Value`], [`List`], a
/// [table](crate::table) or [`Event`].
#[diagnostic::on_unimplemented(
    message = "a field of a shared object cannot be a `{Self}`",
    label = "not a type for fields",
    note = "a field is a `Table`, a `Map`, a `List`, a `Value`, an `Event`, or any `Data` with a \
            `Default`",
    note = "write `#[derive(Data, Default)]` on your own types",
    note = "instead of `HashMap` use `Map`, instead of `usize` use `u32` or `u64`"
)]
pub trait Stored: Sized {
    /// How the field appears in the program's description.
    const KIND: Kind;
    /// Loads the field called `name`.
    fn load(name: &'static str) -> Self;
    /// Loads the field called `name`. A plain field also records its bytes, so that `store` can
    /// detect a change.
    fn load_noting(name: &'static str, _: &mut Loaded) -> Self {
        Self::load(name)
    }
    /// Writes a plain field, if it has changed.
    fn store(&self, _name: &'static str, _: &mut Loaded) {}
    /// Runs one step of filling an index that an upgrade of the program has added to a table.
    /// `prefix` is the start of the index's keys, and identifies the index. Adds a batch of the
    /// rows after `cursor`, or returns `None` if the index does not belong to this field.
    fn fill_index(_name: &'static str, _prefix: &[u8], _cursor: &[u8]) -> Option<Filled> {
        None
    }
}

impl<T: Data + Default> Stored for T {
    const KIND: Kind = Kind::Plain(T::TYPE);
    fn load(name: &'static str) -> Self {
        read(&key(name, &[])).unwrap_or_default()
    }
    fn load_noting(name: &'static str, loaded: &mut Loaded) -> Self {
        let bytes = host::read(&key(name, &[]));
        let value = bytes.as_ref().map(|bytes| expect_decoded(T::from_bytes(bytes)));
        loaded.fields.push(bytes);
        value.unwrap_or_default()
    }
    /// Writes the field unless its bytes are unchanged. Fields must be stored in the order in which
    /// they were loaded.
    fn store(&self, name: &'static str, loaded: &mut Loaded) {
        let bytes = self.to_bytes();
        if !loaded.fields[loaded.stored].as_ref().is_some_and(|old| are_equal(old, &bytes)) {
            write_bytes(&key(name, &[]), &bytes);
        }
        loaded.stored += 1;
    }
}

/// Compares two byte strings, 16 bytes at a time. In WebAssembly, `==` compares byte by byte, which
/// costs more fuel than writing the bytes would.
fn are_equal(one: &[u8], other: &[u8]) -> bool {
    let ((words, rest), (other_words, other_rest)) = (one.as_chunks(), other.as_chunks());
    let mut pairs = words.iter().zip(other_words);
    one.len() == other.len()
        && pairs.all(|(a, b)| u128::from_le_bytes(*a) == u128::from_le_bytes(*b))
        && rest == other_rest
}

/// Returns a field as the previous version of the program stored it. Use it in `upgrade` to migrate
/// data: `old::<Map<Address, u32>>("scores")`.
pub fn old<T: Stored>(name: &'static str) -> T {
    T::load(name)
}

/// An event that clients can subscribe to, with values of one type. It has the name and the doc
/// comment of its field, and generated clients have a typed stream for it.
///
/// ```
/// # use smt_object::*;
/// #[shared_object]
/// pub struct Bell {
///     /// Somebody has rung so many times.
///     rang: Event<u8>,
/// }
///
/// #[shared_object]
/// impl Bell {
///     #[mutator(1)]
///     pub fn ring(&mut self, times: u8) {
///         self.rang.emit(&times);
///     }
/// }
/// ```
///
/// [`emit`](crate::emit) accepts any type, and so could send clients a value that they cannot
/// decode. Passing it the name of a declared event is therefore a compile error:
///
/// ```compile_fail,E0080
/// # use smt_object::*;
/// # #[shared_object]
/// # pub struct Bell { rang: Event<u8> }
/// # #[shared_object]
/// # impl Bell {
/// #[mutator(1)]
/// pub fn ring(&mut self) {
///     emit("rang", &true);
/// }
/// # }
/// ```
#[derive(Debug)]
pub struct Event<T> {
    name: &'static str,
    of: PhantomData<T>,
}

impl<T: Data> Event<T> {
    /// Sends the value to the clients that subscribe to the object, unless the call fails. Costs as
    /// much fuel as writing an entry.
    pub fn emit(&mut self, value: &T) {
        host::emit(self.name, &value.to_bytes());
    }
}

impl<T: Data> Stored for Event<T> {
    const KIND: Kind = Kind::Event(T::TYPE);
    fn load(name: &'static str) -> Self {
        Event { name, of: PhantomData }
    }
}

/// A value that is read only when a method asks for it.
#[derive(Debug)]
pub struct Value<T> {
    name: &'static str,
    of: PhantomData<T>,
}

impl<T: Data> Value<T> {
    /// Reads the value. Returns `None` before the first [`Value::set`].
    pub fn get(&self) -> Option<T> {
        read(&key(self.name, &[]))
    }

    /// Replaces the value.
    pub fn set(&mut self, value: &T) {
        write(&key(self.name, &[]), value);
    }
}

/// A list of values, indexed from 0.
#[derive(Debug)]
pub struct List<T> {
    name: &'static str,
    of: PhantomData<T>,
}

impl<T: Data> List<T> {
    /// Returns how many values there are.
    pub fn len(&self) -> u32 {
        read(&key(self.name, &[])).unwrap_or(0)
    }

    /// Returns whether there are no values.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Reads the value at `index`. Returns `None` if the index is out of bounds.
    pub fn get(&self, index: u32) -> Option<T> {
        read(&self.key(index))
    }

    /// Replaces the value at `index`. Panics if the index is out of bounds.
    pub fn set(&mut self, index: u32, value: &T) {
        let len = self.len();
        assert!(index < len, "index {index} in the list `{}` of {len} values", self.name);
        write(&self.key(index), value);
    }

    /// Adds a value at the end and returns its index.
    pub fn push(&mut self, value: &T) -> u32 {
        let index = self.len();
        write(&self.key(index), value);
        write(&key(self.name, &[]), &(index + 1));
        index
    }

    /// Removes and returns the last value, or returns `None` if the list is empty.
    pub fn pop(&mut self) -> Option<T> {
        let last = self.len().checked_sub(1)?;
        let value = self.get(last);
        host::remove(&self.key(last));
        write(&key(self.name, &[]), &last);
        value
    }

    /// Returns the last `count` values, in the order of the list.
    pub fn last(&self, count: u32) -> Vec<T> {
        let len = self.len();
        (len.saturating_sub(count)..len).filter_map(|index| self.get(index)).collect()
    }

    fn key(&self, index: u32) -> Vec<u8> {
        key(self.name, &index.to_bytes())
    }
}

/// Implements `Stored` for types that read on demand, so that loading only records the field's
/// name.
macro_rules! stored {
    ($($type:ident<$($part:ident),+>)+) => { $(
        impl<$($part: Data),+> Stored for $type<$($part),+> {
            const KIND: Kind = Kind::$type($($part::TYPE),+);
            fn load(name: &'static str) -> Self {
                $type { name, of: PhantomData }
            }
        }
    )+ };
}

stored! { Value<T> List<T> }

/// Builds the key of an entry of the field `name`: the name, a zero byte, and `rest`. Panics if the
/// key is too long.
pub(crate) fn key(name: &str, rest: &[u8]) -> Vec<u8> {
    let key = [name.as_bytes(), &[0], rest].concat();
    assert!(
        key.len() <= KEY_BYTES_MAX,
        "a key in `{name}` has {} bytes; {KEY_BYTES_MAX} are allowed",
        key.len()
    );
    key
}

pub(crate) fn read<T: Data>(key: &[u8]) -> Option<T> {
    host::read(key).map(|bytes| expect_decoded(T::from_bytes(&bytes)))
}

pub(crate) fn write<T: Data>(key: &[u8], value: &T) {
    write_bytes(key, &value.to_bytes());
}

fn write_bytes(key: &[u8], bytes: &[u8]) {
    assert!(
        bytes.len() <= VALUE_BYTES_MAX,
        "a value in `{}` has {} bytes; {VALUE_BYTES_MAX} are allowed",
        String::from_utf8_lossy(key.split(|byte| *byte == 0).next().unwrap_or_default()),
        bytes.len()
    );
    host::write(key, bytes);
}

/// Unwraps a value that was decoded from the object's state. Decoding cannot fail, because the host
/// refuses an upgrade whose types do not fit what is stored.
pub(crate) fn expect_decoded<T>(value: Result<T, Malformed>) -> T {
    value.expect("a stored value has another type")
}
