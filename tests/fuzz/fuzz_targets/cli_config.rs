//! Fuzzes the HCL 1 parser for Terraform's CLI configuration. The parser is private, so this target includes its source.
#![no_main]
#![allow(dead_code)]

#[path = "../../../crates/registry/src/cli_config/ast.rs"]
mod ast;
#[path = "../../../crates/registry/src/cli_config/hcl.rs"]
mod hcl;

libfuzzer_sys::fuzz_target!(|text: &str| drop(ast::read("terraform.rc".as_ref(), text)));
