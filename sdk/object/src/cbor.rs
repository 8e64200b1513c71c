//! The byte form of values: a part of CBOR (RFC 8949) in which a value has one form. Lengths are shortest and known in advance, floats
//! take 8 bytes, and there are no tags.

/// The bytes are not a value of the wanted type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Malformed;

/// Major types: the first three bits of a value.
pub const UNSIGNED: u8 = 0;
/// A negative number n is written as −1 − n.
pub const NEGATIVE: u8 = 1;
/// A string of bytes.
pub const BYTES: u8 = 2;
/// A string in UTF-8.
pub const TEXT: u8 = 3;
/// An array of values.
pub const ARRAY: u8 = 4;

/// First bytes of the values that have no major type of their own.
pub const FALSE: u8 = 0xf4;
/// See [`FALSE`].
pub const TRUE: u8 = 0xf5;
/// See [`FALSE`].
pub const NULL: u8 = 0xf6;
/// See [`FALSE`]. The 8 bytes of the number follow.
pub const FLOAT: u8 = 0xfb;

/// Bytes that are being written.
#[derive(Debug, Default)]
pub struct Writer(pub Vec<u8>);

impl Writer {
    /// A major type and its number: the value of an integer, or the length of all others.
    pub fn head(&mut self, major: u8, number: u64) {
        let bytes = number.to_be_bytes();
        let (short, from) = match number {
            0..24 => (bytes[7], 8),
            24..0x100 => (24, 7),
            0x100..0x1_0000 => (25, 6),
            0x1_0000..0x1_0000_0000 => (26, 4),
            _ => (27, 0),
        };
        self.0.push(major << 5 | short);
        self.0.extend_from_slice(&bytes[from..]);
    }

    /// An integer that may be negative.
    pub fn signed(&mut self, number: i64) {
        if number < 0 { self.head(NEGATIVE, !number as u64) } else { self.head(UNSIGNED, number as u64) }
    }

    /// The head of an array. Its values follow.
    pub fn array(&mut self, len: usize) {
        self.head(ARRAY, len as u64);
    }

    /// A string: `major` is [`BYTES`] or [`TEXT`].
    pub fn string(&mut self, major: u8, bytes: &[u8]) {
        self.head(major, bytes.len() as u64);
        self.0.extend_from_slice(bytes);
    }
}

/// Bytes that have not been read yet.
#[derive(Debug)]
pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    /// The next byte, which stays.
    pub fn peek(&self) -> Option<u8> {
        self.0.first().copied()
    }

    /// The next bytes.
    pub fn take(&mut self, len: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self.0.split_at_checked(len).ok_or(Malformed)?;
        self.0 = rest;
        Ok(taken)
    }

    /// A major type and its number.
    pub fn head(&mut self) -> Result<(u8, u64), Malformed> {
        let first = self.take(1)?[0];
        let (major, short) = (first >> 5, first & 31);
        let (len, least) = match short {
            0..24 => return Ok((major, short.into())),
            24 => (1, 24),
            25 => (2, 0x100),
            26 => (4, 0x1_0000),
            27 => (8, 0x1_0000_0000),
            _ => return Err(Malformed),
        };
        let number = self.take(len)?.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        if number < least { Err(Malformed) } else { Ok((major, number)) }
    }

    /// The number of a value of this major type.
    pub fn number(&mut self, wanted: u8) -> Result<u64, Malformed> {
        let (major, number) = self.head()?;
        if major == wanted { Ok(number) } else { Err(Malformed) }
    }

    /// An integer that may be negative.
    pub fn signed(&mut self) -> Result<i64, Malformed> {
        let (major, number) = self.head()?;
        let number = i64::try_from(number).map_err(|_| Malformed)?;
        match major {
            UNSIGNED => Ok(number),
            NEGATIVE => Ok(!number),
            _ => Err(Malformed),
        }
    }

    /// The length of an array, whose values follow.
    pub fn array(&mut self) -> Result<usize, Malformed> {
        self.number(ARRAY)?.try_into().map_err(|_| Malformed)
    }

    /// The length of an array that has at most this many values.
    #[doc(hidden)]
    pub fn record(&mut self, most: usize) -> Result<usize, Malformed> {
        let len = self.array()?;
        if len <= most { Ok(len) } else { Err(Malformed) }
    }

    /// Fails unless everything has been read.
    pub fn end(&self) -> Result<(), Malformed> {
        if self.0.is_empty() { Ok(()) } else { Err(Malformed) }
    }

    /// A string: `major` is [`BYTES`] or [`TEXT`].
    pub fn string(&mut self, major: u8) -> Result<&'a [u8], Malformed> {
        let len = self.number(major)?.try_into().map_err(|_| Malformed)?;
        self.take(len)
    }
}
