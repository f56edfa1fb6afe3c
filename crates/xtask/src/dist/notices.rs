//! Collects the licences of the third-party code in the executable.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;
use spdx::{Expression, ParseMode};

use crate::dependencies;
use crate::project::Project;

/// The libraries that the linker adds, with their SPDX licence expressions.
const SYSTEM_LIBRARIES: [(&str, &str); 2] = [
    ("The Rust standard library", "MIT"),
    (
        "The GNU C Library, in Linux releases. Its source code is at https://sourceware.org/glibc/. To link denobridge with \
         another version of the library, build denobridge from source.",
        "LGPL-2.1-or-later",
    ),
];

/// Returns a document with each distinct licence text and the components that it covers.
pub(super) fn third_party_licences(project: &Project) -> Result<String> {
    let mut components_by_text = BTreeMap::<String, Vec<String>>::new();
    let packages = dependencies::packages(project, &["--package", "denobridge", "--edges", "normal,no-proc-macro"])?;
    for package in packages.iter().filter(|package| !package["source"].is_null()) {
        for text in licence_texts(package)? {
            components_by_text.entry(text).or_default().push(dependencies::package_label(package));
        }
    }

    for (name, licence) in SYSTEM_LIBRARIES {
        for text in spdx_licence_texts(licence)? {
            components_by_text.entry(text).or_default().push(name.to_owned());
        }
    }

    let mut document = "The denobridge executable includes third-party software under these licences.\n".to_owned();
    for (text, components) in components_by_text {
        document += &format!("\n{}\n{}\n\n{text}\n", "=".repeat(80), components.join("\n"));
    }
    Ok(document)
}

/// The licence files of a package, or the standard texts of its licences if it has none.
fn licence_texts(package: &Value) -> Result<Vec<String>> {
    let manifest = Path::new(package["manifest_path"].as_str().context("a package has no manifest path")?);

    let mut texts = Vec::new();
    for entry in fs::read_dir(manifest.with_file_name(""))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().to_uppercase();
        let is_licence =
            ["LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE"].iter().any(|word| name.contains(word));
        if is_licence && entry.path().is_file() {
            texts.push(String::from_utf8_lossy(&fs::read(entry.path())?).trim().replace("\r\n", "\n"));
        }
    }

    if texts.is_empty() { spdx_licence_texts(package["license"].as_str().unwrap_or_default()) } else { Ok(texts) }
}

fn spdx_licence_texts(expression: &str) -> Result<Vec<String>> {
    let expression = Expression::parse_mode(expression, ParseMode::LAX)?;
    let licences = expression.requirements().filter_map(|requirement| requirement.req.license.id());
    Ok(licences.map(|licence| licence.text().trim().to_owned()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_linked_dependency_licences() {
        let document = third_party_licences(&Project::locate()).unwrap();
        for expected in ["\ntokio v", "Copyright (c) Tokio Contributors", "\nwin32job v", "GNU LESSER GENERAL PUBLIC"] {
            assert!(document.contains(expected), "{expected}");
        }
        for unlinked in ["\nproptest v", "\nprotox v", "\ndenobridge-core v"] {
            assert!(!document.contains(unlinked), "{unlinked}");
        }
    }
}
