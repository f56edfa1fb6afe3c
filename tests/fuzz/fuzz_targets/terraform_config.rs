//! Fuzzes the scanner for Terraform configurations.
#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Err(message) = denobridge_hosts::terraform_syntax::parse(text) {
        assert!(message.contains("line "));
    }
});
