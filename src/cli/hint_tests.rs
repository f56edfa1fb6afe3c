//! Checks that product code leaves the label of a hint to `denobridge_core::hinted`.

use std::fs;
use std::path::{Path, PathBuf};

use regex::Regex;

/// The crates that may spell the label: the development tools, and `archive`, which `xtask` builds without `core`.
const EXEMPT_CRATES: [&str; 3] = ["archive", "bench", "xtask"];

const WRITER: &str = "crates/core/src/hinted.rs";

/// Matches the label at the start of a string literal, of a line in it, or of a continuation line.
const LABEL_PATTERN: &str = r#"("|\\n|\\\r?\n) *hint: "#;

#[test]
fn product_code_spells_no_hint_label() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let label = Regex::new(LABEL_PATTERN).unwrap();

    let mut files = ["src", "proto", "sdk-gen"].map(|dir| product_files(&root.join(dir))).concat();
    for entry in fs::read_dir(root.join("crates")).unwrap() {
        let dir = entry.unwrap().path();
        let is_exempt = EXEMPT_CRATES.iter().any(|name| dir.ends_with(name));
        if dir.join("Cargo.toml").is_file() && !is_exempt {
            files.extend(product_files(&dir));
        }
    }

    files.retain(|file| {
        let source = fs::read_to_string(file).unwrap();
        let product_code = source.split("\nmod tests {").next().unwrap_or_default();
        label.is_match(product_code)
    });

    assert_eq!(files, [root.join(WRITER)], "use `Hinted` or `Hint` instead of writing the label");
}

/// Returns the Rust files under `path`, except for test modules.
fn product_files(path: &Path) -> Vec<PathBuf> {
    let name = path.file_name().unwrap().to_string_lossy();
    if ["tests", "target", "node_modules"].contains(&&*name) || name.ends_with("tests.rs") {
        return Vec::new();
    }

    if path.is_dir() {
        return fs::read_dir(path).unwrap().flat_map(|entry| product_files(&entry.unwrap().path())).collect();
    }
    if name.ends_with(".rs") { vec![path.to_owned()] } else { Vec::new() }
}
