//! Checks that product code leaves the label of a hint to `denobridge_core::hinted`.

use std::fs;
use std::path::{Path, PathBuf};

use regex::Regex;

const SOURCE_DIRS: [&str; 5] = ["deno/src", "pulumi/src", "scripts/src", "serve/src", "src"];

/// Matches the label at the start of a string literal, of a line in it, or of a continuation line.
const LABEL_PATTERN: &str = r#"("|\\n|\\\r?\n) *hint: "#;

#[test]
fn product_code_spells_no_hint_label() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let label = Regex::new(LABEL_PATTERN).unwrap();

    let mut files: Vec<_> = SOURCE_DIRS.iter().flat_map(|dir| product_files(&root.join(dir))).collect();
    files.retain(|file| {
        let source = fs::read_to_string(file).unwrap();
        let product_code = source.split("\nmod tests {").next().unwrap_or_default();
        label.is_match(product_code)
    });

    assert!(files.is_empty(), "use `Hinted` or `Hint` instead of writing the label in {files:#?}");
}

/// Returns the Rust files under `path`, except for test modules.
fn product_files(path: &Path) -> Vec<PathBuf> {
    let name = path.file_name().unwrap().to_string_lossy();
    if name == "tests" || name.ends_with("tests.rs") {
        return Vec::new();
    }

    if path.is_dir() {
        return fs::read_dir(path).unwrap().flat_map(|entry| product_files(&entry.unwrap().path())).collect();
    }
    if name.ends_with(".rs") { vec![path.to_owned()] } else { Vec::new() }
}
