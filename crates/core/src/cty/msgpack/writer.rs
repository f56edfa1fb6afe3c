//! Writes MessagePack primitives in their shortest encoding.

use rmp::encode::{self, ByteBuf};

/// An output buffer. Lengths are truncated to 32 bits, so the caller must reject output larger than 4 GiB.
#[derive(Default)]
pub(super) struct Writer {
    pub(super) bytes: ByteBuf,
}

impl Writer {
    pub(super) fn write_nil(&mut self) {
        let Ok(()) = encode::write_nil(&mut self.bytes);
    }

    pub(super) fn write_bool(&mut self, value: bool) {
        let Ok(()) = encode::write_bool(&mut self.bytes, value);
    }

    /// Writes an integer. Non-negative integers use an unsigned encoding, as in Go's encoder.
    pub(super) fn write_int(&mut self, value: i64) {
        let Ok(_) = encode::write_sint(&mut self.bytes, value);
    }

    pub(super) fn write_uint(&mut self, value: u64) {
        let Ok(_) = encode::write_uint(&mut self.bytes, value);
    }

    pub(super) fn write_f64(&mut self, value: f64) {
        let Ok(()) = encode::write_f64(&mut self.bytes, value);
    }

    pub(super) fn write_str(&mut self, text: &str) {
        let Ok(()) = encode::write_str(&mut self.bytes, text);
    }

    pub(super) fn write_bytes(&mut self, bytes: &[u8]) {
        let Ok(()) = encode::write_bin(&mut self.bytes, bytes);
    }

    pub(super) fn write_array_len(&mut self, length: usize) {
        let Ok(_) = encode::write_array_len(&mut self.bytes, length as u32);
    }

    pub(super) fn write_map_len(&mut self, length: usize) {
        let Ok(_) = encode::write_map_len(&mut self.bytes, length as u32);
    }

    pub(super) fn write_extension(&mut self, code: i8, body: &[u8]) {
        let Ok(_) = encode::write_ext_meta(&mut self.bytes, body.len() as u32, code);
        self.bytes.as_mut_vec().extend_from_slice(body);
    }
}
