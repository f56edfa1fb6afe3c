//! Reads MessagePack primitives, checking every length against the remaining input.

use rmp::Marker;
use rmp::decode::{self, ValueReadError};

use crate::cty::error::TraversalError;

/// A cursor over the input. Reading past the end is an error.
#[derive(Clone)]
pub(super) struct Reader<'b> {
    bytes: &'b [u8],
}

/// A number in its wire encoding.
pub(super) enum RawNumber<'b> {
    Signed(i64),
    Unsigned(u64),
    Double(f64),
    Text(&'b str),
}

/// An extension value.
pub(super) struct Extension<'b> {
    pub(super) code: i8,
    pub(super) body: &'b [u8],
}

fn unexpected_eof() -> TraversalError {
    TraversalError::new("unexpected end of data")
}

/// Converts an `rmp` error. `required` is the message for a type mismatch.
fn map_read_error<T>(result: Result<T, ValueReadError>, required: &'static str) -> Result<T, TraversalError> {
    result.map_err(|error| match error {
        ValueReadError::TypeMismatch(_) => TraversalError::new(required),
        _ => unexpected_eof(),
    })
}

impl<'b> Reader<'b> {
    pub(super) fn new(bytes: &'b [u8]) -> Self {
        Self { bytes }
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.bytes.is_empty()
    }

    fn peek(&self) -> Result<Marker, TraversalError> {
        self.bytes.first().copied().map(Marker::from_u8).ok_or_else(unexpected_eof)
    }

    fn take(&mut self, count: u32) -> Result<&'b [u8], TraversalError> {
        self.bytes.split_off(..count as usize).ok_or_else(unexpected_eof)
    }

    /// Consumes the next item if it is nil.
    pub(super) fn eat_nil(&mut self) -> bool {
        matches!(self.peek(), Ok(Marker::Null)) && self.take(1).is_ok()
    }

    pub(super) fn read_bool(&mut self) -> Result<bool, TraversalError> {
        map_read_error(decode::read_bool(&mut self.bytes), "a bool is required")
    }

    /// Reads a string or binary item. Older encoders do not distinguish them.
    pub(super) fn read_bytes(&mut self, required: &'static str) -> Result<&'b [u8], TraversalError> {
        let length = match self.peek()? {
            Marker::Bin8 | Marker::Bin16 | Marker::Bin32 => decode::read_bin_len(&mut self.bytes),
            _ => decode::read_str_len(&mut self.bytes),
        };
        self.take(map_read_error(length, required)?)
    }

    pub(super) fn read_str(&mut self, required: &'static str) -> Result<&'b str, TraversalError> {
        std::str::from_utf8(self.read_bytes(required)?)
            .map_err(|_| TraversalError::new("the string is not valid UTF-8"))
    }

    pub(super) fn read_number(&mut self) -> Result<RawNumber<'b>, TraversalError> {
        use Marker::{F32, F64, FixNeg, FixPos, I8, I16, I32, I64, U8, U16, U32, U64};

        let numeral = match self.peek()? {
            F32 => decode::read_f32(&mut self.bytes).ok().map(f64::from).map(RawNumber::Double),
            F64 => decode::read_f64(&mut self.bytes).ok().map(RawNumber::Double),
            U8 | U16 | U32 | U64 => decode::read_int(&mut self.bytes).ok().map(RawNumber::Unsigned),
            FixPos(_) | FixNeg(_) | I8 | I16 | I32 | I64 => {
                decode::read_int(&mut self.bytes).ok().map(RawNumber::Signed)
            }
            _ => return self.read_str("a number is required").map(RawNumber::Text),
        };

        numeral.ok_or_else(unexpected_eof)
    }

    /// Reads an array header. Each item needs at least one byte of the remaining input.
    pub(super) fn read_array_len(&mut self, required: &'static str) -> Result<usize, TraversalError> {
        let length = map_read_error(decode::read_array_len(&mut self.bytes), required)? as usize;
        if length > self.bytes.len() { Err(unexpected_eof()) } else { Ok(length) }
    }

    /// Reads a map header. Each entry needs at least two bytes of the remaining input.
    pub(super) fn read_map_len(&mut self, required: &'static str) -> Result<usize, TraversalError> {
        let length = map_read_error(decode::read_map_len(&mut self.bytes), required)? as usize;
        if length > self.bytes.len() / 2 { Err(unexpected_eof()) } else { Ok(length) }
    }

    /// Skips one item of any type, with everything inside it.
    pub(super) fn skip(&mut self) -> Result<(), TraversalError> {
        use Marker::{Bin8, Bin16, Bin32, FixStr, Str8, Str16, Str32};
        const EXPECTED_VALUE_MESSAGE: &str = "a value is required";

        // Count the items left to skip instead of recursing. An array adds its elements, and a map its keys and values.
        let mut pending = 1_usize;
        while pending > 0 {
            let children = match self.peek()? {
                Marker::FixMap(_) | Marker::Map16 | Marker::Map32 => 2 * self.read_map_len(EXPECTED_VALUE_MESSAGE)?,
                Marker::FixArray(_) | Marker::Array16 | Marker::Array32 => {
                    self.read_array_len(EXPECTED_VALUE_MESSAGE)?
                }
                Marker::Null | Marker::False | Marker::True => self.take(1).map(|_| 0)?,
                FixStr(_) | Str8 | Str16 | Str32 | Bin8 | Bin16 | Bin32 => {
                    self.read_bytes(EXPECTED_VALUE_MESSAGE).map(|_| 0)?
                }
                _ if self.read_extension()?.is_some() => 0,
                _ => self.read_number().map(|_| 0)?,
            };
            pending = (pending - 1).saturating_add(children);
        }

        Ok(())
    }

    /// Consumes the next item if it is an extension value.
    pub(super) fn read_extension(&mut self) -> Result<Option<Extension<'b>>, TraversalError> {
        use Marker::{Ext8, Ext16, Ext32, FixExt1, FixExt2, FixExt4, FixExt8, FixExt16};

        if !matches!(self.peek()?, FixExt1 | FixExt2 | FixExt4 | FixExt8 | FixExt16 | Ext8 | Ext16 | Ext32) {
            return Ok(None);
        }

        let header = decode::read_ext_meta(&mut self.bytes).map_err(|_| unexpected_eof())?;
        Ok(Some(Extension { code: header.typeid, body: self.take(header.size)? }))
    }
}
