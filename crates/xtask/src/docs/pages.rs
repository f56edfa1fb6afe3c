//! Selects the repository files that the site shows, and adapts the links between them.
//!
//! The manual is at the root of the site. Every other file keeps its path, such as `crates/script-provider/spec/protocol.md`.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::path::Path;

use anyhow::Result;
use pulldown_cmark::{Event, LinkType, Options, Parser, Tag};

use super::repository::Repository;
use crate::files;
use crate::project::Project;

/// An inline link or image.
pub(super) struct Link {
    pub(super) target: String,
    /// The position of `[label](target)` in the page.
    range: Range<usize>,
}

/// The files in the `spec` folder of each crate, as sorted paths from the repository root.
pub(crate) fn specifications(project: &Project) -> Result<BTreeSet<String>> {
    let mut paths = BTreeSet::new();
    for entry in fs::read_dir(project.root())?.chain(fs::read_dir(project.path("crates"))?) {
        let folder = entry?.path().join("spec");
        if folder.is_dir() {
            paths.extend(files_below(project, &folder)?);
        }
    }

    Ok(paths)
}

/// The files below `folder`, as paths from the repository root.
pub(super) fn files_below(project: &Project, folder: &Path) -> Result<BTreeSet<String>> {
    let relative = |file: &Path| Ok(file.strip_prefix(project.root())?.to_string_lossy().replace('\\', "/"));

    files::find(folder, &|_| true)?.iter().map(|file| relative(file)).collect()
}

/// The path of a repository file in the site.
pub(super) fn site_path(path: &str) -> &str {
    path.strip_prefix("docs/").unwrap_or(path)
}

pub(super) fn links(page: &str) -> Vec<Link> {
    let events = Parser::new_ext(page, Options::ENABLE_TABLES).into_offset_iter();

    events
        .filter_map(|(event, range)| match event {
            Event::Start(
                Tag::Link { link_type: LinkType::Inline, dest_url, .. }
                | Tag::Image { link_type: LinkType::Inline, dest_url, .. },
            ) => Some(Link { target: dest_url.into_string(), range }),
            _ => None,
        })
        .collect()
}

/// Adapts the links of the page at `path` to the site, which contains the files `shown`.
/// A link to another file points at the repository. Without a repository, that link becomes a plain path.
pub(super) fn adapt_links(page: &str, path: &str, shown: &BTreeSet<String>, repository: Option<&Repository>) -> String {
    let to_site_root = "../".repeat(site_path(path).matches('/').count());
    let mut adapted = page.to_owned();

    // Replacing a link moves only the text after it.
    for Link { target, range } in links(page).into_iter().rev() {
        if target.is_empty() || target.starts_with('#') || target.contains(':') {
            continue;
        }
        let Some((start, _)) = page[range.clone()].rsplit_once("](") else { continue };

        let target = resolve(path, &target);
        let file = target.split_once('#').map_or(target.as_str(), |(file, _anchor)| file);
        let label = start.trim_start_matches(['!', '[']);

        let text = match repository {
            _ if shown.contains(file) => format!("{start}]({to_site_root}{})", site_path(&target)),
            Some(repository) => format!("{start}]({})", repository.file_url(&target)),
            None if label.contains(file) => label.to_owned(),
            None => format!("{label} (`{file}` in the repository)"),
        };
        adapted.replace_range(range, &text);
    }

    adapted
}

/// Turns a link on the page at `path` into a path from the repository root.
fn resolve(path: &str, link: &str) -> String {
    let mut segments: Vec<_> = path.split('/').collect();
    segments.pop();

    for segment in link.split('/') {
        match segment {
            "." => {}
            ".." => drop(segments.pop()),
            name => segments.push(name),
        }
    }

    segments.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn adapt(page: &str, path: &str, repository: Option<&Repository>) -> String {
        let shown = ["docs/a.md", "docs/guides/b.md", "core/spec/c.md"].map(str::to_owned).into();

        adapt_links(page, path, &shown, repository)
    }

    #[test]
    fn links_manual_and_specifications() {
        assert_eq!(adapt("[c](../../core/spec/c.md#x)", "docs/guides/b.md", None), "[c](../core/spec/c.md#x)");
        assert_eq!(adapt("[a](../../docs/a.md#x)", "core/spec/c.md", None), "[a](../../a.md#x)");
        assert_eq!(adapt("[b](docs/guides/b.md)", "CHANGELOG.md", None), "[b](guides/b.md)");
    }

    #[test]
    fn keeps_anchors_urls_and_code() {
        let page = "[a](#x), [b](https://example.com/b.md), `[c](../c.md)`\n\n```\n[d](../d.md)\n```\n";

        assert_eq!(adapt(page, "docs/a.md", None), page);
    }

    #[test]
    fn links_become_paths_without_repository() {
        let page = "[the\nexample](../examples/dns), [`fuzz`](../fuzz)";

        assert_eq!(adapt(page, "docs/a.md", None), "the\nexample (`examples/dns` in the repository), `fuzz`");
    }

    #[test]
    fn links_point_at_known_repository() {
        assert_eq!(
            adapt("[b](../README.md#status)", "docs/a.md", Some(&Repository::example())),
            "[b](https://example.com/owner/name/blob/abc/README.md#status)"
        );
    }
}
