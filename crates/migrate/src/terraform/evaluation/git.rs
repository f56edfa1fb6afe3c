//! Queries about the Git repository that contains a path. Each returns `None` or `false` if Git fails.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use denobridge_process::files::relative;
use denobridge_process::program;

/// Finds the work tree that contains `folder`, which need not exist yet.
pub(super) fn find_work_tree(folder: &Path) -> Option<PathBuf> {
    let folder = std::path::absolute(folder).ok()?;
    let existing = folder.ancestors().find(|ancestor| ancestor.is_dir())?;

    let output = String::from_utf8(run_git(existing, &["rev-parse", "--show-toplevel"])?).ok()?;
    Path::new(output.trim_end_matches(['\r', '\n'])).canonicalize().ok()
}

/// Returns `true` if `folder` or an ancestor looks like a work tree. This does not run Git.
pub(super) fn has_metadata(folder: &Path) -> bool {
    folder.ancestors().any(|ancestor| ancestor.join(".git/HEAD").is_file() || ancestor.join(".git").is_file())
}

pub(super) fn is_submodule(work_tree: &Path) -> bool {
    run_git(work_tree, &["rev-parse", "--show-superproject-working-tree"]).is_some_and(|output| !output.is_empty())
}

/// Returns the content of `file` in `HEAD`. The path must be canonical.
pub(super) fn committed_content(work_tree: &Path, file: &Path) -> Option<Vec<u8>> {
    file.strip_prefix(work_tree).ok()?;

    // Unlike `status` and `diff`, `cat-file` applies no filter, so an encrypted blob differs from its file.
    let object = format!("HEAD:{}", relative(file, work_tree)?);
    run_git(work_tree, &["cat-file", "blob", &object])
}

/// Returns `true` if an untracked file or folder matches an ignore rule.
pub(super) fn is_ignored(path: &Path) -> bool {
    run_for_path(path, &["check-ignore", "--quiet"]).is_some()
}

/// Returns `true` if Git stores the file through a filter, as under git-crypt.
pub(super) fn is_filtered(file: &Path) -> bool {
    let output = run_for_path(file, &["check-attr", "-z", "filter"]).unwrap_or_default();

    // The fields are the path, the attribute and its value.
    let value = output.split(|byte| *byte == 0).nth(2);
    !matches!(value, None | Some(b"unspecified" | b"unset"))
}

fn run_for_path(path: &Path, arguments: &[&str]) -> Option<Vec<u8>> {
    let name = format!("./{}", path.file_name()?.to_str()?);
    run_git(path.parent()?, &[arguments, &["--", &name]].concat())
}

/// Returns the output of a Git command, if it succeeds.
fn run_git(folder: &Path, arguments: &[&str]) -> Option<Vec<u8>> {
    let mut git = Command::new(program::resolve("git"));
    git.args(["--no-replace-objects", "-c", "core.fsmonitor="]).args(arguments);
    git.current_dir(folder).stdin(Stdio::null()).env("GIT_NO_LAZY_FETCH", "1");

    // In a Git hook, these variables would select another repository.
    for name in ["GIT_COMMON_DIR", "GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"] {
        git.env_remove(name);
    }

    let output = git.output().ok()?;
    output.status.success().then_some(output.stdout)
}
