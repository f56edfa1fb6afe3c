//! Checks out part of a Git repository with the user's `git`, so that its credentials and URL rewrites apply.

use std::path::{Component, Path, PathBuf};
use std::process::Stdio;

use denobridge_core::hinted::Hint;
use denobridge_core::url::redact_urls;
use tempfile::TempDir;
use thiserror::Error;
use tokio::process::Command;

/// Environment variables that are set inside Git hooks. If inherited, they redirect commands to the hook's repository.
const REPOSITORY_VARIABLES: [&str; 5] =
    ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_OBJECT_DIRECTORY", "GIT_COMMON_DIR"];

/// The number of hexadecimal digits in a SHA-256 object ID.
const SHA256_ID_LENGTH: usize = 64;

/// A folder in a repository, in the syntax of Terraform's module sources: `git::URL//FOLDER?ref=REF`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GitSource {
    pub url: String,
    /// The folder's path within the repository. Empty for the root.
    pub folder: String,
    /// A branch, tag or commit. `None` selects the default branch.
    pub reference: Option<String>,
}

#[derive(Debug, Error)]
pub enum GitError {
    #[error("invalid Git URL: {0}")]
    Invalid(&'static str),
    #[error("failed to run git: {0}")]
    Start(#[source] std::io::Error),
    #[error("`git {command}` failed: {output}")]
    Failed { command: String, output: String },
    #[error("the repository has no branch, tag or commit {0:?}")]
    UnknownReference(String),
}

impl Hint for GitError {
    fn hint(&self) -> Option<String> {
        let hint = match self {
            Self::Invalid(_) => "use git::URL//FOLDER?ref=REF, in which the folder and the ref are optional",
            Self::Start(_) => "install Git 2.25 or later",
            Self::Failed { .. } | Self::UnknownReference(_) => return None,
        };
        Some(hint.to_owned())
    }
}

impl GitSource {
    /// Returns `true` if `location` refers to a repository: it starts with `git::` or `git+`, or is a URL that ends in
    /// `.git`.
    pub fn is_git(location: &str) -> bool {
        let path = location.split('?').next().unwrap_or(location);
        let has_suffix = path.contains("://") && (path.ends_with(".git") || path.contains(".git//"));

        has_suffix || location.starts_with("git::") || location.starts_with("git+")
    }

    pub fn parse(location: &str) -> Result<Self, GitError> {
        let location = location.strip_prefix("git::").or(location.strip_prefix("git+")).unwrap_or(location);

        let (path, reference) = match location.split_once('?') {
            Some((path, query)) => {
                let reference = query.strip_prefix("ref=").filter(|reference| !reference.contains('&'));
                (path, Some(reference.ok_or(GitError::Invalid("the only supported parameter is `ref`"))?))
            }
            None => (location, None),
        };

        // Reject anything that `git fetch` would interpret as an option or a refspec.
        if let Some(reference) = reference
            && (reference.is_empty() || reference.starts_with(['-', '+']) || reference.contains(':'))
        {
            return Err(GitError::Invalid("`ref` must name a branch, a tag or a commit"));
        }

        // The folder follows the first `//` after the scheme.
        let scheme_length = path.find("://").map_or(0, |index| index + "://".len());
        let (url, folder) = match path[scheme_length..].find("//") {
            Some(index) => path.split_at(scheme_length + index),
            None => (path, ""),
        };
        let folder = folder.trim_matches('/');

        if url.starts_with('-') || !url.contains(':') {
            return Err(GitError::Invalid("expected a URL such as https://example.com/repository.git"));
        }
        if !Path::new(folder).components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(GitError::Invalid("the folder must be inside the repository"));
        }

        Ok(Self { url: url.to_owned(), folder: folder.to_owned(), reference: reference.map(str::to_owned) })
    }

    /// Returns the repository's name, without `.git`.
    pub fn repository_name(&self) -> &str {
        let name = self.url.trim_end_matches('/').rsplit(['/', ':']).next().unwrap_or_default();
        name.strip_suffix(".git").unwrap_or(name)
    }

    /// Returns the location of this folder, pinned to `commit`.
    pub fn pinned_location(&self, commit: &str) -> String {
        let separator = if self.folder.is_empty() { "" } else { "//" };
        format!("git::{}{separator}{}?ref={commit}", self.url, self.folder)
    }

    /// Writes the files that match the sparse-checkout `patterns` to the existing folder `dir`. Returns the commit.
    pub async fn check_out(&self, dir: &Path, patterns: &[&str]) -> Result<String, GitError> {
        // The local repository needs the server's hash format. Most servers use SHA-1, so query the format only after
        // a failure. `git clone` would detect it, but cannot fetch a single commit.
        let result = self.check_out_as("sha1", dir, patterns).await;
        if !matches!(result, Err(GitError::Failed { .. })) || !self.uses_sha256(dir).await {
            return result;
        }

        std::fs::remove_dir_all(dir.join(".git")).map_err(GitError::Start)?;
        self.check_out_as("sha256", dir, patterns).await
    }

    /// Returns `true` if the server lists SHA-256 object IDs.
    async fn uses_sha256(&self, dir: &Path) -> bool {
        let references = run_git(dir, &["ls-remote", "--heads", "--tags", &self.url]).await.unwrap_or_default();
        references.split_whitespace().next().is_some_and(|id| id.len() == SHA256_ID_LENGTH)
    }

    async fn check_out_as(&self, hash_format: &str, dir: &Path, patterns: &[&str]) -> Result<String, GitError> {
        // Git 2.25 has no `--object-format`, but ignores this variable.
        run_git_with(dir, &["init", "--quiet"], &[("GIT_DEFAULT_HASH", hash_format)]).await?;
        run_git(dir, &["remote", "add", "origin", &self.url]).await?;

        let sparse_file = dir.join(".git/info/sparse-checkout");
        denobridge_process::files::write_if_changed(&sparse_file, patterns.join("\n").as_bytes())
            .map_err(GitError::Start)?;
        run_git(dir, &["config", "core.sparseCheckout", "true"]).await?;
        run_git(dir, &["config", "core.sparseCheckoutCone", "false"]).await?;

        let commit = self.fetch(dir).await?;
        run_git(dir, &["checkout", "--quiet", "--detach", &commit]).await?;
        Ok(commit)
    }

    async fn fetch(&self, dir: &Path) -> Result<String, GitError> {
        let reference = self.reference.as_deref().unwrap_or("HEAD");

        let shallow = run_git(dir, &["fetch", "--quiet", "--depth=1", "--filter=blob:none", "origin", reference]).await;
        if shallow.is_ok() {
            return run_git(dir, &["rev-parse", "FETCH_HEAD^{commit}"]).await;
        }

        // Fall back to a full fetch: the ref may be an abbreviated commit, or the server may not support shallow
        // fetches.
        let refspecs = ["+HEAD:refs/remotes/origin/HEAD", "+refs/heads/*:refs/remotes/origin/*"];
        run_git(dir, &[["fetch", "--quiet", "--tags", "origin"].as_slice(), &refspecs].concat()).await?;

        for candidate in [reference.to_owned(), format!("origin/{reference}")] {
            if let Ok(commit) = run_git(dir, &["rev-parse", "--verify", &format!("{candidate}^{{commit}}")]).await {
                return Ok(commit);
            }
        }
        Err(GitError::UnknownReference(reference.to_owned()))
    }
}

/// A temporary copy of a local repository's files at one revision.
pub struct Revision {
    folder: PathBuf,
    _dir: TempDir,
}

impl Revision {
    /// Copies a revision of the repository that contains `folder`, without changing its index or working tree.
    ///
    /// # Errors
    /// `folder` is not in a repository, or the revision does not exist.
    pub async fn export(folder: &Path, revision: &str) -> Result<Self, String> {
        // The repository may have files that other users of the machine must not read.
        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));

        let dir = builder
            .prefix("denobridge-revision-")
            .tempdir()
            .map_err(|error| format!("failed to create a temporary folder: {error}"))?;
        let folder = export_files(folder, revision, dir.path()).await.map_err(|error| error.to_string())?;
        Ok(Self { folder, _dir: dir })
    }

    /// Returns the copy of the folder. It does not exist if the revision lacks the folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }
}

/// Writes every file of `revision` below `dir`, because scripts can import from outside their folder. Returns the copy
/// of `folder`.
async fn export_files(folder: &Path, revision: &str, dir: &Path) -> Result<PathBuf, GitError> {
    let repository = PathBuf::from(run_git(folder, &["rev-parse", "--show-toplevel"]).await?);
    let relative_path = run_git(folder, &["rev-parse", "--show-prefix"]).await?;

    let commit = run_git(folder, &["rev-parse", "--verify", &format!("{revision}^{{commit}}")]).await;
    let commit = commit.map_err(|_| GitError::UnknownReference(revision.to_owned()))?;

    let files = dir.join("files");
    let index = dir.join("index").display().to_string();
    let variables = [("GIT_INDEX_FILE", index.as_str())];
    run_git_with(&repository, &["read-tree", &commit], &variables).await?;
    run_git_with(&repository, &["checkout-index", "--all", &format!("--prefix={}/", files.display())], &variables)
        .await?;

    Ok(files.join(relative_path))
}

/// Runs a command without prompts, hooks or changes to line endings, and returns its output.
async fn run_git(dir: &Path, arguments: &[&str]) -> Result<String, GitError> {
    run_git_with(dir, arguments, &[]).await
}

/// Like [`run_git`], with additional environment variables.
async fn run_git_with(dir: &Path, arguments: &[&str], variables: &[(&str, &str)]) -> Result<String, GitError> {
    let mut git = Command::new("git");
    git.args(["-c", "core.hooksPath=/dev/null", "-c", "core.autocrlf=false", "-c", "core.eol=lf"]);
    git.args(arguments);
    git.current_dir(dir).env("GIT_TERMINAL_PROMPT", "0").stdin(Stdio::null()).kill_on_drop(true);
    for variable in REPOSITORY_VARIABLES {
        git.env_remove(variable);
    }
    git.envs(variables.iter().copied());

    let output = git.output().await.map_err(GitError::Start)?;
    if !output.status.success() {
        let command = arguments.first().copied().unwrap_or_default().to_owned();
        return Err(GitError::Failed { command, output: redact_urls(String::from_utf8_lossy(&output.stderr).trim()) });
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_url_folder_and_reference() {
        for (location, url, folder, reference) in [
            ("https://host/a/b.git", "https://host/a/b.git", "", None),
            ("https://host/a/b.git//c/d/?ref=v1", "https://host/a/b.git", "c/d", Some("v1")),
            ("git+ssh://git@host/b//c", "ssh://git@host/b", "c", None),
            ("git::git@host:a/b.git//c?ref=fix/one", "git@host:a/b.git", "c", Some("fix/one")),
            ("git::file:///srv/b//c", "file:///srv/b", "c", None),
        ] {
            assert!(GitSource::is_git(location), "{location}");

            let source = GitSource::parse(location).unwrap();
            assert_eq!((source.url.as_str(), source.folder.as_str()), (url, folder));
            assert_eq!(source.reference.as_deref(), reference);
            assert_eq!(source.repository_name(), "b");
        }
    }

    #[test]
    fn ignores_files_on_git_servers() {
        assert!(!GitSource::is_git("https://host/a/b.git/raw/main/denobridge.json"));
        assert!(!GitSource::is_git("./checkout.git"));
    }

    #[test]
    fn rejects_invalid_locations() {
        for location in [
            "git::--upload-pack=a:b",
            "git::https://h/b//../c",
            "git::https://h/b?ref=-x",
            "git::https://h/b?depth=1",
            "git::b",
        ] {
            assert!(matches!(GitSource::parse(location), Err(GitError::Invalid(_))), "{location}");
        }
    }
}
