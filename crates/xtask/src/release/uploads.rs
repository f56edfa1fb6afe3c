//! Compares the files of a release with those on a server, so that a failed publication can resume.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use sha2::{Digest as _, Sha256};

/// A file to publish.
#[derive(Debug)]
pub(super) struct Upload {
    /// The name on the server.
    pub(super) name: String,
    /// The checksum, in the server's format.
    pub(super) digest: String,
    /// The local file.
    pub(super) file: PathBuf,
}

/// The checksums of the files that a server has for this version, by name.
pub(super) type Published = BTreeMap<String, String>;

/// Describes files that a server identifies by file name and hexadecimal SHA-256 checksum.
pub(super) fn by_file_name(files: Vec<PathBuf>) -> Result<Vec<Upload>> {
    let describe = |file: PathBuf| {
        let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let digest = hex::encode(Sha256::digest(read(&file)?));

        Ok(Upload { name, digest, file })
    };

    files.into_iter().map(describe).collect()
}

/// Reads a file, and names it in the error.
pub(super) fn read(file: &Path) -> Result<Vec<u8>> {
    fs::read(file).with_context(|| format!("failed to read {}", file.display()))
}

/// Returns the uploads that the server lacks, in their original order.
///
/// # Errors
/// The server has a file that is not identical to one of `uploads`. The error ends with `hint`.
pub(super) fn remaining(mut uploads: Vec<Upload>, published: &Published, hint: &str) -> Result<Vec<Upload>> {
    let conflicts: Vec<&str> = published
        .iter()
        .filter(|&(name, digest)| !uploads.iter().any(|upload| upload.name == *name && upload.digest == *digest))
        .map(|(name, _)| name.as_str())
        .collect();

    ensure!(
        conflicts.is_empty(),
        "this version already exists with different content: {}\nhint: {hint}",
        conflicts.join(", ")
    );

    println!("{} of {} files are already uploaded", published.len(), uploads.len());

    uploads.retain(|upload| !published.contains_key(&upload.name));
    Ok(uploads)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remaining_names(published: &[(&str, &str)]) -> Result<Vec<String>> {
        let uploads = ["c", "b", "a"].map(|name| Upload { name: name.into(), digest: "1".into(), file: name.into() });
        let published = published.iter().map(|&(name, digest)| (name.to_owned(), digest.to_owned())).collect();

        let remaining = remaining(uploads.into(), &published, "stop")?;
        Ok(remaining.into_iter().map(|upload| upload.name).collect())
    }

    #[test]
    fn skips_identical_files() {
        assert_eq!(remaining_names(&[]).unwrap(), ["c", "b", "a"]);
        assert_eq!(remaining_names(&[("b", "1")]).unwrap(), ["c", "a"]);
    }

    #[test]
    fn rejects_changed_unverifiable_and_unknown_files() {
        let error = remaining_names(&[("a", "2"), ("b", ""), ("c", "1"), ("d", "1")]).unwrap_err();

        assert_eq!(error.to_string(), "this version already exists with different content: a, b, d\nhint: stop");
    }
}
