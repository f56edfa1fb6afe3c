//! Fuzzes the scanner for Terraform configurations. The scanner is private, so this target includes its source.
#![no_main]

#[path = "../../migrate/src/terraform/syntax/scanner.rs"]
mod scanner;

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Err(line) = scanner::parse(text) {
        assert!((1..=text.split('\n').count()).contains(&line));
    }
});
