//! Checks links to files and anchors with lychee. Links to other sites are not checked.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};

use crate::{files, process};

/// rustdoc copies a comment from the blanket implementations of `tracing`, and cannot resolve this link in it.
const COPIED_RUSTDOC_LINK: &str = "/dispatcher#";

/// Checks every Markdown file below `root`.
pub(crate) fn check_markdown(lychee: &Path, root: &Path) -> Result<()> {
    let pages = files::find(root, &|name| name.ends_with(".md"))?;

    run(Command::new(lychee).arg("--include-fragments"), &pages)
}

/// Checks the built site. mdBook can derive other anchors than GitHub, so valid Markdown is not enough.
///
/// Links from the `generated` folders only need their file. `deno doc` links to type parameters that have no anchor,
/// and rustdoc resolves line ranges with a script.
pub(crate) fn check_site(lychee: &Path, site: &Path, generated: &[&Path]) -> Result<()> {
    let pages = files::find(site, &|name| name.ends_with(".html"))?;
    let (generated_pages, manual_pages): (Vec<_>, Vec<_>) =
        pages.into_iter().partition(|page| generated.iter().any(|folder| page.starts_with(folder)));

    run(site_command(lychee, site).arg("--include-fragments"), &manual_pages)?;
    run(site_command(lychee, site).args(["--exclude", COPIED_RUSTDOC_LINK]), &generated_pages)
}

fn site_command(lychee: &Path, site: &Path) -> Command {
    let mut command = Command::new(lychee);
    command.args(["--index-files", "index.html"]);

    // A file outside the site exists only on this machine. The first rule that matches a link applies.
    let folder = site.file_name().unwrap_or_default().to_string_lossy();
    command.args(["--remap", &format!("^file://.*/{folder}/ $0")]);
    command.args(["--remap", "^file:// file:///outside-the-site"]);
    command
}

fn run(lychee: &mut Command, pages: &[PathBuf]) -> Result<()> {
    // lychee reads each path as a glob pattern, and some pages of `deno doc` have brackets in their names.
    let patterns: Vec<_> = pages.iter().map(|page| page.to_string_lossy().replace('[', "[[]")).collect();

    // The API references have too many pages for a command line.
    let list = tempfile::NamedTempFile::new()?;
    std::fs::write(&list, patterns.join("\n"))?;

    lychee.args(["--offline", "--no-progress", "--mode", "plain", "--files-from"]).arg(list.path());
    process::capture(lychee)?.into_stdout().context("found broken links")?;

    println!("checked the links of {} pages", pages.len());
    Ok(())
}
