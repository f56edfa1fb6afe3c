//! Finds the files of a package folder that a release lacks.

use std::path::Path;

use denobridge_core::hinted::Hinted;

use super::discovery::{is_declaration_file, is_test_file};
use super::listing::{Listing, file_name};
use super::{MANIFEST, is_single_script, root};

/// The files that only tools read.
const TOOL_FILES: [&str; 8] = [
    MANIFEST,
    "deno.json",
    "deno.jsonc",
    "deno.lock",
    "generator.json",
    "package-lock.json",
    "package.json",
    "skipped.txt",
];

/// The names of documents about the package, up to the first dot or dash.
const DOCUMENTS: [&str; 7] = ["AGENTS", "CHANGELOG", "COPYING", "LICENCE", "LICENSE", "NOTICE", "README"];

/// The maximum number of lines in the list.
const MAX_LINES: usize = 20;

/// Lists the files of the package at `path` that a script might need, but that are missing from its copy in `staged`.
#[must_use]
pub fn left_out_notice(path: &Path, staged: &Path) -> Option<String> {
    if is_single_script(path) {
        return None;
    }

    let mut lines: Vec<_> = Listing::read(&root(path), "")
        .files
        .iter()
        .filter(|file| !is_for_development(file_name(file)))
        .filter_map(|file| outermost_missing(file, staged))
        .collect();
    lines.dedup();
    if lines.is_empty() {
        return None;
    }

    if lines.len() > MAX_LINES {
        let rest = lines.split_off(MAX_LINES - 1);
        lines.push(format!("and {} more", rest.len()));
    }
    let message = format!("these files are left out, because no script imports them:\n  {}", lines.join("\n  "));
    let hint = format!("if a script reads one of them, add it to `data` in {MANIFEST}");
    Some(Hinted::new(message).or_hint(hint).to_string())
}

fn is_for_development(name: &str) -> bool {
    let stem = name.split(['.', '-']).next().unwrap_or(name);

    name.starts_with('.')
        || TOOL_FILES.contains(&name)
        || DOCUMENTS.contains(&stem)
        || is_test_file(name)
        || is_declaration_file(name)
}

/// Returns the outermost folder of `file` that `staged` lacks, or else the file if it is missing.
fn outermost_missing(file: &str, staged: &Path) -> Option<String> {
    let folders = file.match_indices('/').map(|(end, _)| &file[..=end]);
    folders.chain([file]).find(|path| !staged.join(path).exists()).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::super::discovery::tests::temp_dir_with;
    use super::*;

    #[test]
    fn names_missing_files_and_whole_folders() {
        let shipped = ["a.ts", "sql/1.sql"];
        let ignored = ["AGENTS.md", "README.md", "deno.json", "a_test.ts", ".env", "node_modules/a/index.js"];
        let missing = ["sql/2.psql", "site/a.html", "site/img/b.png"];
        let staged = temp_dir_with(&shipped);

        let complete = temp_dir_with(&[&shipped[..], &ignored].concat());
        assert_eq!(left_out_notice(complete.path(), staged.path()), None);

        let incomplete = temp_dir_with(&[&shipped[..], &missing].concat());
        let notice = left_out_notice(incomplete.path(), staged.path()).unwrap();
        assert!(notice.contains(":\n  site/\n  sql/2.psql\nhint"), "{notice}");
    }
}
