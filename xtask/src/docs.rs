//! `cargo xtask docs`: builds the manual as a searchable site with mdBook.

mod recording;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use clap::Args;

use crate::project::Project;
use crate::test::links;
use crate::tools::{self, Tool};
use crate::{files, process};

const CONTENTS: &str = "SUMMARY.md";

const BOOK_SETTINGS: &str = r#"
[book]
title = "denobridge"

[build]
build-dir = "site"
create-missing = false

[output.html]
no-section-label = true
smart-punctuation = false
playground.runnable = false
search.use-boolean-and = true

# mdBook renames the first page, but not the links to it.
[output.html.redirect]
"/README.html" = "index.html"
"#;

#[derive(Args)]
pub(crate) struct Options {
    /// Also record the tutorial's picture again.
    #[arg(long)]
    record: bool,
}

pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    if options.record {
        recording::record(project)?;
    }
    links::check(project)?;
    ensure_pages_listed(&project.path("docs"))?;

    let book = project.path("target/docs");
    if book.exists() {
        fs::remove_dir_all(&book)?;
    }
    copy_pages(&project.path("docs"), &book.join("src"))?;
    fs::write(book.join("book.toml"), BOOK_SETTINGS)?;

    let tools = tools::install(project, &[Tool::MdBook])?;
    process::run(Command::new(tools.get(Tool::MdBook)?).arg("build").arg(&book))?;
    println!("{}", book.join("site/index.html").display());
    Ok(())
}

fn copy_pages(docs: &Path, destination: &Path) -> Result<()> {
    for file in files::find(docs, &|_| true)? {
        let relative = file.strip_prefix(docs)?;
        let copy = destination.join(relative);
        fs::create_dir_all(copy.parent().unwrap_or(destination))?;

        if file.extension().is_some_and(|extension| extension == "md") {
            fs::write(copy, adapt_links(&fs::read_to_string(&file)?, relative.components().count()))?;
        } else {
            fs::copy(&file, copy)?;
        }
    }
    Ok(())
}

/// Replaces links that leave the manual with plain paths, because the site lacks the rest of the repository.
/// `depth` is the page's distance from the repository root.
fn adapt_links(page: &str, depth: usize) -> String {
    let mut page = page.to_owned();
    let to_root = "../".repeat(depth);

    for link in links::extract_links(&page) {
        let Some(path) = link.strip_prefix(&to_root) else { continue };
        let ending = format!("]({link})");
        let Some(end) = page.find(&ending) else { continue };
        let Some(start) = page[..end].rfind('[') else { continue };

        let label = &page[start + 1..end];
        let text =
            if label.contains(path) { label.to_owned() } else { format!("{label} (`{path}` in the repository)") };
        page.replace_range(start..end + ending.len(), &text);
    }

    page
}

/// Fails if the table of contents omits a page, because mdBook would leave that page out of the site.
fn ensure_pages_listed(docs: &Path) -> Result<()> {
    let contents = fs::read_to_string(docs.join(CONTENTS))?;
    let listed: BTreeSet<_> = links::extract_links(&contents).iter().map(|link| docs.join(link)).collect();

    let mut unlisted = files::find(docs, &|name| name.ends_with(".md"))?;
    unlisted.retain(|page| !listed.contains(page));

    ensure!(unlisted.is_empty(), "docs/{CONTENTS} does not link to these pages: {unlisted:?}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contents_list_every_page() {
        ensure_pages_listed(&Project::locate().path("docs")).unwrap();
    }

    #[test]
    fn rejects_unlisted_page() {
        let docs = tempfile::tempdir().unwrap();
        fs::write(docs.path().join(CONTENTS), "[All pages](SUMMARY.md)\n").unwrap();
        fs::write(docs.path().join("orphan.md"), "# Orphan\n").unwrap();

        let error = ensure_pages_listed(docs.path()).unwrap_err();
        assert!(error.to_string().contains("orphan.md"), "{error}");
    }

    #[test]
    fn repository_links_become_paths() {
        let page = "[a](../a.md), [the example](../../examples/dns), [`fuzz`](../../fuzz)";
        assert_eq!(adapt_links(page, 2), "[a](../a.md), the example (`examples/dns` in the repository), `fuzz`");
    }
}
