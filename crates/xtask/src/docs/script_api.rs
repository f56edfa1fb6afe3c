//! Builds the script library's API reference with `deno doc`.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value as Json;

use super::repository::Repository;
use crate::project::Project;
use crate::{files, process};

const LIBRARY: &str = "libraries/typescript";
const PACKAGE: &str = "@denobridge/script-sdk";
/// The module that documents the types that no entry point exports.
const SUPPORTING_TYPES: &str = "docs/supporting_types.ts";
/// Hides the suggested import, which lacks the package's name.
const HIDE_USAGE: &str = "\n.ddoc .usageContent { display: none; }\n";

/// The reference's folder, relative to the page that links to it.
pub(super) const FOLDER: &str = "typescript";

/// The Markdown page that leads from the manual to each entry point.
pub(super) fn landing_page(project: &Project) -> Result<String> {
    let mut lines = vec![
        "# Script library API\n".to_owned(),
        format!("Choose an entry point, or [browse and search all symbols]({FOLDER}/all_symbols.html).\n"),
    ];

    for name in entry_points(project)?.keys() {
        let subpath = name.trim_start_matches('.');
        lines.push(format!("- [`{PACKAGE}{subpath}`]({FOLDER}{subpath}/index.html)"));
    }

    lines.push(format!(
        "\nSome signatures name [supporting types]({FOLDER}/{SUPPORTING_TYPES}/index.html), which scripts cannot import.\n"
    ));
    Ok(lines.join("\n"))
}

/// Writes the reference to `output`. Fails if an exported item has no comment.
pub(super) fn build(project: &Project, deno: &Path, output: &Path, repository: Option<&Repository>) -> Result<()> {
    let mut modules: Vec<_> = entry_points(project)?.into_values().collect();
    modules.push(SUPPORTING_TYPES.to_owned());

    let library = project.path(LIBRARY);
    process::run(deno_doc(deno, &library, &modules).arg("--lint"))?;

    let dir = tempfile::tempdir()?;
    let copy = dir.path().join(LIBRARY);
    copy_without_internals(&library, &copy)?;
    process::run(deno_doc(deno, &copy, &modules).args(["--html", "--name", PACKAGE, "--output"]).arg(output))?;

    for page in files::find(output, &|name| name.ends_with(".html"))? {
        let html = fs::read_to_string(&page)?;
        fs::write(&page, adapt_source_links(&html, repository)?)?;
    }

    let stylesheet = output.join("page.css");
    fs::write(&stylesheet, fs::read_to_string(&stylesheet)? + HIDE_USAGE)?;
    Ok(())
}

fn deno_doc(deno: &Path, library: &Path, modules: &[String]) -> Command {
    let mut command = Command::new(deno);
    command.current_dir(library).env_remove("RUST_BACKTRACE").arg("doc").args(modules);
    command
}

/// Copies the library, and turns each `@internal` into `@ignore`, which hides a member from `deno doc`.
/// The library cannot use `@ignore` itself, because the compatibility check must still find those members.
fn copy_without_internals(library: &Path, destination: &Path) -> Result<()> {
    for file in files::find(library, &|name| name.ends_with(".ts") || name == "deno.json")? {
        let copy = destination.join(file.strip_prefix(library)?);
        fs::create_dir_all(copy.parent().unwrap_or(destination))?;
        fs::write(copy, fs::read_to_string(&file)?.replace("@internal", "@ignore"))?;
    }
    Ok(())
}

/// The file of each entry point, by its name in `deno.json`.
fn entry_points(project: &Project) -> Result<BTreeMap<String, String>> {
    let text = fs::read_to_string(project.path(LIBRARY).join("deno.json"))?;
    let mut manifest: Json = serde_json::from_str(&text)?;

    serde_json::from_value(manifest["exports"].take()).context("failed to read the library's exports")
}

/// Points the source buttons at the repository, because `deno doc` links them to files on this machine.
/// Without a repository, the buttons are hidden.
fn adapt_source_links(html: &str, repository: Option<&Repository>) -> Result<String> {
    let mut parts = html.split("href=\"file:");
    let mut adapted = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        let (url, rest) = part.split_once('"').context("a source link has no closing quote")?;
        let url = url.replace("&#x2F;", "/");
        let start = url.rfind(&format!("/{LIBRARY}/")).with_context(|| format!("{url} is outside the library"))?;

        let attribute = match repository {
            Some(repository) => format!("href=\"{}\"", repository.file_url(&url[start + 1..])),
            None => "style=\"display: none\"".to_owned(),
        };
        adapted.push_str(&attribute);
        adapted.push_str(rest);
    }

    Ok(adapted)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUTTON: &str =
        r#"<a href="file:&#x2F;&#x2F;&#x2F;home&#x2F;libraries&#x2F;typescript&#x2F;mod.ts">source</a>"#;

    #[test]
    fn source_links_point_at_repository() {
        let html = adapt_source_links(BUTTON, Some(&Repository::example())).unwrap();

        assert_eq!(html, r#"<a href="https://example.com/owner/name/blob/abc/libraries/typescript/mod.ts">source</a>"#);
    }

    #[test]
    fn hides_source_links_without_repository() {
        assert_eq!(adapt_source_links(BUTTON, None).unwrap(), r#"<a style="display: none">source</a>"#);
    }
}
