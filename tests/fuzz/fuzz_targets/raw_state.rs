//! Fuzzes state and identity upgrades.
#![no_main]

libfuzzer_sys::fuzz_target!(|data: &[u8]| denobridge_properties::raw_state(data));
