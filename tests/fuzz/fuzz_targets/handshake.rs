//! Fuzzes plugin handshake lines and reattach configurations.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| denobridge_properties::handshake(data));
