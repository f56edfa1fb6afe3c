//! The contents that wheels and npm packages share.

use denobridge_archive::{Content, Entry};

/// The one-line description.
pub(super) const SUMMARY: &str = "Write an infrastructure provider once and use it from Terraform, OpenTofu and Pulumi";

/// The Markdown page that registries show.
pub(super) const DESCRIPTION: &str = include_str!("../../../../packaging/description.md");

/// The SPDX licence expression.
pub(super) const LICENCE: &str = env!("CARGO_PKG_LICENSE");

/// The oldest Deno 2 that a package accepts as its dependency. Both PyPI and npm must have this version.
pub(crate) const DENO_VERSION: &str = "2.9.6";

/// A text file, with Unix line endings even if the checkout has others.
pub(super) fn text_entry(name: impl Into<String>, text: &str) -> Entry {
    let content = Content::Bytes(text.replace("\r\n", "\n").into());

    Entry { name: name.into(), content, is_program: false }
}

/// Copies of `entries` in the folder `dir`.
pub(super) fn in_folder(dir: &str, entries: &[Entry]) -> Vec<Entry> {
    entries.iter().map(|entry| Entry { name: format!("{dir}/{}", entry.name), ..entry.clone() }).collect()
}
