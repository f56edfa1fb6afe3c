//! `cargo xtask docs`: builds the manual as a searchable site with mdBook, and adds the API references.

mod pages;
mod recording;
mod repository;
mod rust_api;
mod script_api;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;

pub(crate) use self::pages::specifications;
use self::repository::Repository;
use crate::project::Project;
use crate::tools::{self, Tool};
use crate::{files, links, process};

const CONTENTS: &str = "SUMMARY.md";

/// The stylesheet and the scripts that [`BOOK_SETTINGS`] names.
const ASSETS: [(&str, &str); 3] = [
    ("site.css", include_str!("docs/site.css")),
    ("hcl.js", include_str!("docs/hcl.js")),
    ("tables.js", include_str!("docs/tables.js")),
];

/// Ends with the `output.html` table, so that settings can be appended to it.
const BOOK_SETTINGS: &str = r#"
[book]
title = "denobridge"

[build]
build-dir = "site"
create-missing = false
# One of them renames README.md, but not the links to it.
use-default-preprocessors = false

[output.html]
additional-css = ["site.css"]
additional-js = ["hcl.js", "tables.js"]
fold.enable = true
# mdBook's page for errors only works at the root of a domain.
input-404 = ""
no-section-label = true
smart-punctuation = false
playground.runnable = false
search.use-boolean-and = true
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
    ensure_pages_listed(&project.path("docs"))?;

    let tools = tools::install(project, &[Tool::MdBook, Tool::Deno, Tool::Lychee])?;
    let repository = Repository::from_env();

    let book = project.path("target/docs");
    write_book(project, &book, repository.as_ref())?;
    process::run(Command::new(tools.get(Tool::MdBook)?).arg("build").arg(&book))?;

    let site = book.join("site");
    let script_reference = site.join("api").join(script_api::FOLDER);
    let rust_reference = site.join("api").join(rust_api::FOLDER);
    script_api::build(project, tools.get(Tool::Deno)?, &script_reference, repository.as_ref())?;
    rust_api::build(project, &rust_reference)?;

    // The links are checked last, so that a draft with a broken link can still be previewed.
    let lychee = tools.get(Tool::Lychee)?;
    links::check_markdown(lychee, project.root())?;
    links::check_site(lychee, &site, &[&script_reference, &rust_reference])?;

    println!("{}", site.join("index.html").display());
    Ok(())
}

/// Replaces the folder `book` with mdBook's input.
fn write_book(project: &Project, book: &Path, repository: Option<&Repository>) -> Result<()> {
    if book.exists() {
        fs::remove_dir_all(book)?;
    }

    let pages = book.join("src");
    copy_pages(project, &pages, repository)?;

    let specification_links = specification_links(project)?;
    fs::write(pages.join("specifications.md"), format!("# Specifications\n\n{}", specification_links.concat()))?;

    let contents = fs::read_to_string(pages.join(CONTENTS))?;
    fs::write(pages.join(CONTENTS), add_last_part(&contents, &specification_links)?)?;

    fs::create_dir_all(pages.join("api"))?;
    fs::write(pages.join("api/script-library.md"), script_api::landing_page(project)?)?;
    fs::write(pages.join("api/rust-framework.md"), rust_api::landing_page())?;

    let repository_setting = repository.map(|repository| format!("git-repository-url = {:?}\n", repository.url));
    fs::write(book.join("book.toml"), BOOK_SETTINGS.to_owned() + &repository_setting.unwrap_or_default())?;
    for (name, text) in ASSETS {
        fs::write(book.join(name), text)?;
    }

    Ok(())
}

fn copy_pages(project: &Project, destination: &Path, repository: Option<&Repository>) -> Result<()> {
    let mut shown = pages::files_below(project, &project.path("docs"))?;
    shown.extend(specifications(project)?);

    for path in &shown {
        let file = project.path(path);
        let copy = destination.join(pages::site_path(path));
        fs::create_dir_all(copy.parent().unwrap_or(destination))?;

        if is_markdown(path) {
            let page = fs::read_to_string(&file).with_context(|| format!("failed to read {path}"))?;
            fs::write(copy, pages::adapt_links(&page, path, &shown, repository))?;
        } else {
            fs::copy(&file, copy)?;
        }
    }
    Ok(())
}

fn is_markdown(path: &str) -> bool {
    Path::new(path).extension().is_some_and(|extension| extension == "md")
}

/// A list item for each specification, sorted by title.
fn specification_links(project: &Project) -> Result<Vec<String>> {
    let mut items = Vec::new();
    for path in specifications(project)?.iter().filter(|path| is_markdown(path)) {
        let page = fs::read_to_string(project.path(path))?;
        let title = page.lines().find_map(|line| line.strip_prefix("# "));

        items.push(format!("- [{}]({path})\n", title.with_context(|| format!("{path} has no title"))?));
    }

    items.sort();
    Ok(items)
}

/// Adds the pages from outside `docs` to the table of contents, after its last list item.
fn add_last_part(contents: &str, specification_links: &[String]) -> Result<String> {
    let nested: Vec<_> = specification_links.iter().map(|item| format!("  {item}")).collect();
    let part = format!(
        "
---

- [Script library API](api/script-library.md)
- [Rust framework API](api/rust-framework.md)
- [Specifications](specifications.md)
{}",
        nested.concat().trim_end()
    );

    let mut lines: Vec<_> = contents.lines().collect();
    let last_item = lines.iter().rposition(|line| line.trim_start().starts_with("- "));
    lines.insert(last_item.with_context(|| format!("docs/{CONTENTS} has no list"))? + 1, &part);

    Ok(lines.join("\n") + "\n")
}

/// Fails if the table of contents omits a page, because mdBook would leave that page out of the site.
fn ensure_pages_listed(docs: &Path) -> Result<()> {
    let contents = fs::read_to_string(docs.join(CONTENTS))?;
    let listed: BTreeSet<_> = pages::links(&contents).iter().map(|link| docs.join(&link.target)).collect();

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
    fn last_part_precedes_closing_links() {
        let contents = "- [A](a.md)\n  - [B](b.md)\n\n[All pages](SUMMARY.md)\n";

        let contents = add_last_part(contents, &["- [C](c.md)\n".to_owned()]).unwrap();

        assert!(contents.starts_with("- [A](a.md)\n  - [B](b.md)\n\n---\n"), "{contents}");
        assert!(contents.contains("(specifications.md)\n  - [C](c.md)\n"), "{contents}");
        assert!(contents.ends_with("(c.md)\n\n[All pages](SUMMARY.md)\n"), "{contents}");
    }
}
