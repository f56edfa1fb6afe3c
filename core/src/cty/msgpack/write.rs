//! Writes MessagePack primitives in their shortest encoding.

use rmp::encode::{self, ByteBuf};

/// An output buffer. Lengths are truncated to 32 bits, so the caller must reject output larger than 4 GiB.
#[derive(Default)]
pub(super) struct Writer {
    pub(super) bytes: ByteBuf,
}

impl Writer {
    pub(super) fn nil(&mut self) {
        let Ok(()) = encode::write_nil(&mut self.bytes);
    }

    pub(super) fn bool(&mut self, value: bool) {
        let Ok(()) = encode::write_bool(&mut self.bytes, value);
    }

    /// Non-negative integers use an unsigned encoding, as in Go's encoder.
    pub(super) fn integer(&mut self, value: i64) {
        let Ok(_) = encode::write_sint(&mut self.bytes, value);
    }

    pub(super) fn unsigned(&mut self, value: u64) {
        let Ok(_) = encode::write_uint(&mut self.bytes, value);
    }

    pub(super) fn double(&mut self, value: f64) {
        let Ok(()) = encode::write_f64(&mut self.bytes, value);
    }

    pub(super) fn text(&mut self, text: &str) {
        let Ok(()) = encode::write_str(&mut self.bytes, text);
    }

    pub(super) fn blob(&mut self, bytes: &[u8]) {
        let Ok(()) = encode::write_bin(&mut self.bytes, bytes);
    }

    pub(super) fn array_length(&mut self, length: usize) {
        let Ok(_) = encode::write_array_len(&mut self.bytes, length as u32);
    }

    pub(super) fn map_length(&mut self, length: usize) {
        let Ok(_) = encode::write_map_len(&mut self.bytes, length as u32);
    }

    pub(super) fn extension(&mut self, code: i8, body: &[u8]) {
        let Ok(_) = encode::write_ext_meta(&mut self.bytes, body.len() as u32, code);
        self.bytes.as_mut_vec().extend_from_slice(body);
    }
}
