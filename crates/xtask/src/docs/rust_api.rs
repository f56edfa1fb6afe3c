//! Builds the Rust framework's API reference with rustdoc.

use std::fs;
use std::path::Path;

use anyhow::Result;

use crate::project::Project;
use crate::{process, rustdoc};

/// The crates that have a stable API.
const CRATES: [&str; 3] = ["denobridge_framework", "denobridge_plugin", "denobridge_core"];

/// The reference's folder, relative to the page that links to it.
pub(super) const FOLDER: &str = "rust";

/// The Markdown page that leads from the manual to each crate.
pub(super) fn landing_page() -> String {
    let links = CRATES.map(|name| format!("- [`{name}`]({FOLDER}/{name}/index.html)\n"));

    format!("# Rust framework API\n\nTo write a provider, start with the first crate.\n\n{}", links.concat())
}

/// Writes the reference to `output`.
pub(super) fn build(project: &Project, output: &Path) -> Result<()> {
    // rustdoc links to another crate only if that crate's folder exists.
    for name in CRATES {
        fs::create_dir_all(output.join(name))?;
    }

    // rustdoc's help and settings pages link to an index, which it does not write.
    let redirect = format!(r#"<meta http-equiv="refresh" content="0; url={}/index.html">"#, CRATES[0]);
    fs::write(output.join("index.html"), redirect)?;

    process::run(&mut rustdoc::html_command(project, &CRATES, output))
}
