//! Creates the draft release with the GitHub CLI, or uploads the assets that it lacks.

use std::fs;
use std::process::Command;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use super::uploads::{self, Published, Upload};
use super::{artifacts, is_prerelease, notes, tag};
use crate::process;
use crate::project::Project;

const CONFLICT_HINT: &str =
    "if the release is still a draft, delete it and repeat this job; otherwise, release a new version";

/// Makes sure that the tag has one release with all assets.
pub(super) fn draft(project: &Project) -> Result<()> {
    let tag = tag();
    let assets = uploads::by_file_name(artifacts::assets()?)?;

    // GitHub allows several drafts for one tag, so creating one never reports that it exists.
    match count_releases(&tag)? {
        0 => create(&tag, &notes::read(project)?, &assets),
        1 => complete(&tag, assets),
        count => bail!("the tag {tag} has {count} releases\nhint: delete the duplicate drafts"),
    }
}

fn count_releases(tag: &str) -> Result<usize> {
    let releases = query(&["list", "--limit", "1000", "--json", "tagName"])?;
    let releases = releases.as_array().context("gh printed no list of releases")?;

    Ok(releases.iter().filter(|release| release["tagName"] == tag).count())
}

fn create(tag: &str, notes: &str, assets: &[Upload]) -> Result<()> {
    let notes_file = tempfile::NamedTempFile::new().context("failed to create a temporary file")?;
    fs::write(&notes_file, notes)?;

    let mut gh = Command::new("gh");
    gh.args(["release", "create", tag, "--draft", "--verify-tag", "--title", tag]);
    gh.arg("--notes-file").arg(notes_file.path());
    if is_prerelease() {
        gh.arg("--prerelease");
    }

    process::run(gh.args(assets.iter().map(|asset| &asset.file)))
}

fn complete(tag: &str, assets: Vec<Upload>) -> Result<()> {
    let release = query(&["view", tag, "--json", "assets"])?;
    let remaining = uploads::remaining(assets, &uploaded_assets(&release)?, CONFLICT_HINT)?;
    if remaining.is_empty() {
        return Ok(());
    }

    // An interrupted upload leaves an incomplete asset. `--clobber` replaces it.
    let mut gh = Command::new("gh");
    gh.args(["release", "upload", tag, "--clobber"]);

    process::run(gh.args(remaining.iter().map(|asset| &asset.file)))
}

fn uploaded_assets(release: &Value) -> Result<Published> {
    let assets = release["assets"].as_array().context("gh printed no list of assets")?;

    let mut published = Published::new();
    for asset in assets.iter().filter(|asset| !matches!(asset["state"].as_str(), Some("starter" | "open"))) {
        let name = asset["name"].as_str().context("gh printed an asset without a name")?;
        let digest = asset["digest"].as_str().and_then(|digest| digest.strip_prefix("sha256:"));
        let digest = digest.with_context(|| format!("gh printed no checksum for {name}\nhint: upgrade gh"))?;

        published.insert(name.to_owned(), digest.to_owned());
    }

    Ok(published)
}

fn query(arguments: &[&str]) -> Result<Value> {
    let output = process::capture(Command::new("gh").arg("release").args(arguments))?.into_stdout()?;

    serde_json::from_str(&output).context("gh printed invalid JSON")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ignores_interrupted_uploads() {
        let release = json!({ "assets": [
            { "name": "a", "state": "uploaded", "digest": "sha256:12" },
            { "name": "b", "state": "starter", "digest": null },
        ] });

        assert_eq!(uploaded_assets(&release).unwrap(), [("a".to_owned(), "12".to_owned())].into());
    }

    #[test]
    fn rejects_assets_without_checksum() {
        let release = json!({ "assets": [{ "name": "a", "state": "uploaded" }] });

        assert!(uploaded_assets(&release).unwrap_err().to_string().contains("no checksum for a"));
    }
}
