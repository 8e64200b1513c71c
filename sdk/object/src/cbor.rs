//! Encodes and decodes a program's arguments, answers and stored values.
//!
//! The format is a subset of CBOR (RFC 8949) in which each value has exactly one encoding. Lengths
//! are definite and use the shortest form, floats take 8 bytes, and there are no tags.
//!
//! A value starts with a *head*, which holds its major type and a number. The number is the value
//! of an integer, or the length of a string or an array. The major type is in the top three bits of
//! the first byte, and a number below 24 is in the low five bits. For a larger number, those five
//! bits are 24, 25, 26 or 27, and the number follows in 1, 2, 4 or 8 bytes.
//!
//! The WebAssembly engine charges fuel for the whole body of a function or loop, including branches
//! that are not taken. Rare cases therefore have functions of their own, which are never inlined.

/// The bytes are not a value of the wanted type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Malformed;

/// The major type of an unsigned integer.
pub const UNSIGNED: u8 = 0;
/// The major type of a negative integer n, which is written as −1 − n.
pub const NEGATIVE: u8 = 1;
/// The major type of a byte string.
pub const BYTES: u8 = 2;
/// The major type of a UTF-8 string.
pub const TEXT: u8 = 3;
/// The major type of an array.
pub const ARRAY: u8 = 4;

/// The byte that encodes `false`.
pub const FALSE: u8 = 0xf4;
/// The byte that encodes `true`.
pub const TRUE: u8 = 0xf5;
/// The byte that encodes null.
pub const NULL: u8 = 0xf6;
/// The first byte of a float. The 8 bytes of the number follow.
pub const FLOAT: u8 = 0xfb;

/// An encoder that appends values to a buffer.
#[derive(Debug, Default)]
pub struct Writer(pub Vec<u8>);

impl Writer {
    /// Writes a head. `number` is the value of an integer, or the length of a string or an array.
    pub fn head(&mut self, major: u8, number: u64) {
        if number < 24 {
            self.put(&[major << 5 | number as u8])
        } else {
            self.long_head(major << 5, number)
        }
    }

    /// Writes a head whose number is at least 24, in the shortest form. `first` is the major type,
    /// already shifted into the top three bits.
    #[inline(never)]
    fn long_head(&mut self, first: u8, number: u64) {
        match number {
            ..0x100 => self.put_number::<1>(first | 24, number),
            0x100..0x1_0000 => self.put_number::<2>(first | 25, number),
            0x1_0000..0x1_0000_0000 => self.put_number::<4>(first | 26, number),
            _ => self.put_number::<8>(first | 27, number),
        }
    }

    /// Appends the byte `first`, then the low `LEN` bytes of `number` in big-endian order.
    #[inline(never)]
    pub(crate) fn put_number<const LEN: usize>(&mut self, first: u8, number: u64) {
        let byte = |place: u32| (number >> (8 * place)) as u8;
        let mut bytes = [0, byte(7), byte(6), byte(5), byte(4), byte(3), byte(2), byte(1), byte(0)];
        bytes[8 - LEN] = first;
        self.put(&bytes[8 - LEN..]);
    }

    /// Appends bytes. Unlike `extend_from_slice` it is always inlined, so that a few bytes take a
    /// few instructions.
    #[inline(always)]
    pub(crate) fn put(&mut self, bytes: &[u8]) {
        let len = self.0.len();
        if self.0.capacity().wrapping_sub(len) < bytes.len() {
            self.grow(bytes.len());
        }
        // SAFETY: the vector has enough spare capacity for `bytes`. The two cannot overlap, because
        // the vector is borrowed mutably.
        unsafe {
            self.0.as_mut_ptr().add(len).copy_from_nonoverlapping(bytes.as_ptr(), bytes.len());
            self.0.set_len(len.wrapping_add(bytes.len()));
        }
    }

    #[inline(never)]
    fn grow(&mut self, more: usize) {
        self.0.reserve(more);
    }

    /// Writes an unsigned integer.
    pub fn unsigned(&mut self, number: u64) {
        self.head(UNSIGNED, number);
    }

    /// Writes a signed integer.
    pub fn signed(&mut self, number: i64) {
        let (major, number) = if number < 0 { (NEGATIVE, !number) } else { (UNSIGNED, number) };
        self.head(major, number as u64);
    }

    /// Writes the head of an array. The caller then writes its `len` values.
    pub fn array(&mut self, len: usize) {
        self.head(ARRAY, len as u64);
    }

    /// Writes the start of an enum's variant. The caller then writes its fields. A variant without
    /// fields is just its number. Any other variant is an array of its number and its fields.
    #[inline]
    pub fn variant(&mut self, number: u32, fields: usize) {
        if fields > 0 {
            self.array(fields + 1);
        }
        self.unsigned(number.into());
    }

    /// Writes a string. `major` is [`BYTES`] or [`TEXT`].
    pub fn string(&mut self, major: u8, bytes: &[u8]) {
        self.head(major, bytes.len() as u64);
        self.put(bytes);
    }
}

/// A decoder that holds the bytes that have not been read yet.
#[derive(Debug)]
pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    /// Returns the next byte without consuming it.
    pub fn peek(&self) -> Option<u8> {
        self.0.first().copied()
    }

    /// Consumes the next `len` bytes.
    #[inline(always)]
    pub fn take(&mut self, len: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self.0.split_at_checked(len).ok_or(Malformed)?;
        self.0 = rest;
        Ok(taken)
    }

    #[inline(always)]
    pub(crate) fn chunk<const LEN: usize>(&mut self) -> Result<&'a [u8; LEN], Malformed> {
        let (taken, rest) = self.0.split_first_chunk().ok_or(Malformed)?;
        self.0 = rest;
        Ok(taken)
    }

    /// Reads a head, and returns its major type and its number.
    #[inline]
    pub fn head(&mut self) -> Result<(u8, u64), Malformed> {
        let major = self.peek().ok_or(Malformed)? >> 5;
        Ok((major, self.number(major)?))
    }

    /// Reads a head and returns its number. Fails unless the head has the major type `major`.
    #[inline(never)]
    pub fn number(&mut self, major: u8) -> Result<u64, Malformed> {
        // The XOR clears the top three bits if the byte has the expected major type. If it has
        // another type, the result is at least 32, and `long_number` refuses that.
        let short = self.chunk::<1>()?[0] ^ major << 5;
        if short < 24 { Ok(short.into()) } else { self.long_number(short) }
    }

    /// Reads the number that follows a head's first byte. `short` must be 24 to 27, and selects the
    /// number's length. Fails if the number would have fitted a shorter form.
    #[inline(never)]
    fn long_number(&mut self, short: u8) -> Result<u64, Malformed> {
        let &(len, least) = [(1, 24), (2, 1 << 8), (4, 1 << 16), (8, 1 << 32)]
            .get(usize::from(short.wrapping_sub(24)))
            .ok_or(Malformed)?;
        let number = self.take(len)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        if number < least { Err(Malformed) } else { Ok(number) }
    }

    /// Reads an unsigned integer.
    pub fn unsigned(&mut self) -> Result<u64, Malformed> {
        self.number(UNSIGNED)
    }

    /// Reads a signed integer.
    pub fn signed(&mut self) -> Result<i64, Malformed> {
        let (major, number) = self.head()?;
        let number = i64::try_from(number).map_err(|_| Malformed)?;
        match major {
            UNSIGNED => Ok(number),
            NEGATIVE => Ok(!number),
            _ => Err(Malformed),
        }
    }

    /// Reads the head of an array, and returns its length.
    #[inline(always)]
    pub fn array(&mut self) -> Result<usize, Malformed> {
        self.number(ARRAY)?.try_into().map_err(|_| Malformed)
    }

    /// Reads the head of an array that holds a struct's fields or a method's arguments, and returns
    /// its length, which must be at most `max_len`. A shorter array is accepted, because it may
    /// have been written before the last fields were added.
    #[doc(hidden)]
    pub fn record(&mut self, max_len: usize) -> Result<usize, Malformed> {
        let len = self.array()?;
        if len <= max_len { Ok(len) } else { Err(Malformed) }
    }

    /// Reads the head of an array with exactly `len` values.
    pub fn tuple(&mut self, len: usize) -> Result<(), Malformed> {
        if self.array()? == len { Ok(()) } else { Err(Malformed) }
    }

    /// Reads the start of an enum's variant. Returns its number, and how many fields follow.
    pub fn variant(&mut self) -> Result<(u32, usize), Malformed> {
        let (number, fields) = match self.head()? {
            (UNSIGNED, number) => (number, 0),
            (ARRAY, len @ 2..) => (self.unsigned()?, len - 1),
            _ => return Err(Malformed),
        };
        number.try_into().ok().zip(fields.try_into().ok()).ok_or(Malformed)
    }

    /// Fails unless everything has been read.
    pub fn end(&self) -> Result<(), Malformed> {
        if self.0.is_empty() { Ok(()) } else { Err(Malformed) }
    }

    /// Reads a string. `major` is [`BYTES`] or [`TEXT`].
    pub fn string(&mut self, major: u8) -> Result<&'a [u8], Malformed> {
        let len = self.number(major)?.try_into().map_err(|_| Malformed)?;
        self.take(len)
    }

    /// Reads a UTF-8 string.
    pub fn text(&mut self) -> Result<&'a str, Malformed> {
        crate::utf8::text(self.string(TEXT)?).ok_or(Malformed)
    }
}
