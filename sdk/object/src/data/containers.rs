//! Implements `Data` for the standard containers and tuples.
//!
//! `Vec<u8>` is encoded as a byte string and not as an array of numbers, so that the obvious type
//! for bytes is also the cheapest. As a consequence, a new version of a program cannot widen a
//! stored `Vec<u8>` to a `Vec<u16>`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{Data, write_array};
use crate::cbor::{self, Malformed, Reader, Writer};
use crate::description::Type;

/// `None` is encoded as null. A value that can itself be null is wrapped in a tuple, which
/// distinguishes `Some(None)` from `None`.
impl<T: Data> Data for Option<T> {
    const TYPE: &'static Type =
        &Type::Option(if T::TYPE.can_be_null() { <(T,)>::TYPE } else { T::TYPE });
    fn write(&self, to: &mut Writer) {
        let Some(value) = self else { return ().write(to) };
        if const { T::TYPE.can_be_null() } {
            to.array(1);
        }
        value.write(to);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        if from.peek() == Some(cbor::NULL) {
            return from.take(1).map(|_| None);
        }
        if const { T::TYPE.can_be_null() } {
            from.tuple(1)?;
        }
        T::read(from).map(Some)
    }
}

impl<T: Data> Data for Box<T> {
    const TYPE: &'static Type = T::TYPE;
    fn write(&self, to: &mut Writer) {
        T::write(self, to);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        T::read(from).map(Box::new)
    }
}

impl<T: Data> Data for Vec<T> {
    const TYPE: &'static Type =
        &if T::IS_BYTE { Type::Plain("bytes") } else { Type::List(T::TYPE) };
    fn write(&self, to: &mut Writer) {
        T::write_many(self, to);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        T::read_many(from)
    }
}

impl<T: Data, const LEN: usize> Data for [T; LEN] {
    const TYPE: &'static Type =
        &if T::IS_BYTE { Type::Bytes(LEN) } else { Type::Array(T::TYPE, LEN) };
    fn write(&self, to: &mut Writer) {
        T::write_many(self, to);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        T::read_many(from)?.try_into().map_err(|_| Malformed)
    }
}

impl<T: Data> Data for VecDeque<T> {
    const TYPE: &'static Type = &Type::List(T::TYPE);
    fn write(&self, to: &mut Writer) {
        write_array(self.iter(), to);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        super::read_array(from).map(Self::from)
    }
}

/// Decoding accepts the items in any order, because clients do not know the type's `Ord`. It
/// refuses duplicates.
impl<T: Data + Ord> Data for BTreeSet<T> {
    const TYPE: &'static Type = &Type::Set(T::TYPE);
    fn write(&self, to: &mut Writer) {
        write_array(self.iter(), to);
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        let (len, mut set) = (from.array()?, Self::new());
        for _ in 0..len {
            set.insert(T::read(from)?);
        }
        if set.len() == len { Ok(set) } else { Err(Malformed) }
    }
}

/// A map is encoded as an array of pairs. Decoding accepts the keys in any order, but refuses
/// duplicates.
impl<K: Data + Ord, V: Data> Data for BTreeMap<K, V> {
    const TYPE: &'static Type = &Type::Map(K::TYPE, V::TYPE);
    fn write(&self, to: &mut Writer) {
        to.array(self.len());
        for (key, value) in self {
            to.array(2);
            key.write(to);
            value.write(to);
        }
    }
    fn read(from: &mut Reader) -> Result<Self, Malformed> {
        let (len, mut map) = (from.array()?, Self::new());
        for _ in 0..len {
            let (key, value) = Data::read(from)?;
            map.insert(key, value);
        }
        if map.len() == len { Ok(map) } else { Err(Malformed) }
    }
}

/// Implements `Data` for tuples of every length, recursively. Each step implements it for the parts
/// in brackets plus the next one, then moves that part into the brackets.
macro_rules! tuples {
    ([$($done:tt)*]) => {};
    ([$($part:ident $place:tt)*] $last:ident $last_place:tt $($rest:tt)*) => {
        impl<$($part: Data,)* $last: Data> Data for ($($part,)* $last,) {
            const TYPE: &'static Type = &Type::Tuple(&[$($part::TYPE,)* $last::TYPE]);
            fn write(&self, to: &mut Writer) {
                to.array($last_place + 1);
                $(self.$place.write(to);)*
                self.$last_place.write(to);
            }
            fn read(from: &mut Reader) -> Result<Self, Malformed> {
                from.tuple($last_place + 1)?;
                Ok(($($part::read(from)?,)* $last::read(from)?,))
            }
        }
        tuples!([$($part $place)* $last $last_place] $($rest)*);
    };
}

tuples!([] A 0 B 1 C 2 D 3 E 4 F 5 G 6 H 7 I 8 J 9 K 10 L 11);
