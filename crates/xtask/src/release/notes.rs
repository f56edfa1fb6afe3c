//! Extracts the release notes from the changelog.

use std::fs;

use anyhow::{Context, Result};

use crate::dist::VERSION;
use crate::project::Project;

/// Returns the changelog's section for the workspace version.
pub(super) fn read(project: &Project) -> Result<String> {
    let changelog = fs::read_to_string(project.path("CHANGELOG.md")).context("failed to read CHANGELOG.md")?;

    let notes = section(&changelog, VERSION)
        .with_context(|| format!("CHANGELOG.md has no section for {VERSION}\nhint: add one headed `## {VERSION}`"))?;

    Ok(notes.to_owned())
}

fn section<'a>(changelog: &'a str, version: &str) -> Option<&'a str> {
    changelog.split("\n## ").skip(1).find_map(|section| {
        let (heading, body) = section.split_once('\n')?;

        (heading.split(' ').next() == Some(version)).then(|| body.trim())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selects_section_by_version() {
        let changelog = "# Changelog\n\n## 1.1.0-rc.1 (unreleased)\n\nNew\n\n### Fixes\n\n## 1.0.0\n\nOld\n";

        assert_eq!(section(changelog, "1.1.0-rc.1"), Some("New\n\n### Fixes"));
        assert_eq!(section(changelog, "1.0.0"), Some("Old"));
        assert_eq!(section(changelog, "1.1.0"), None);
    }
}
