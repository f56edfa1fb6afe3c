//! Installs an executable atomically, as a link or a copy. Shared by `install`, `switch`, `wrap` and `dev`.

use std::fs;
use std::io::{self, Error, ErrorKind};
use std::path::{Path, PathBuf};

use denobridge_process::files::copy_atomically;
use denobridge_registry::Platform;

pub(super) const TERRAFORM_REGISTRY: &str = "registry.terraform.io";
pub(super) const OPENTOFU_REGISTRY: &str = "registry.opentofu.org";

/// The executable for this platform in an unpacked filesystem mirror. `dir` ends in the provider's address.
pub(super) fn provider_path(dir: &Path, name: &str, version: &str) -> PathBuf {
    let file = format!("terraform-provider-{name}_v{version}{}", std::env::consts::EXE_SUFFIX);
    dir.join(version).join(Platform::current().to_string()).join(file)
}

/// How the executable was installed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LinkOutcome {
    /// A symbolic link was created.
    Linked,
    /// The file was copied.
    Copied,
    /// The destination already resolves to the executable, or is an identical copy.
    Unchanged,
}

/// Installs `program` at `file`. Replaces an existing file or link, but not a folder.
///
/// # Errors
/// Returns file system errors.
pub(super) fn link_or_copy(program: &Path, file: &Path, copy: bool) -> io::Result<LinkOutcome> {
    let there = match fs::symlink_metadata(file) {
        Ok(there) if there.is_dir() => return Err(Error::new(ErrorKind::AlreadyExists, "the destination is a folder")),
        Ok(_) => true,
        Err(error) if error.kind() == ErrorKind::NotFound => false,
        Err(error) => return Err(error),
    };
    let copy = copy || cfg!(windows);
    if there && if copy { is_identical_copy(program, file) } else { is_same_file(program, file) } {
        return Ok(LinkOutcome::Unchanged);
    }
    let dir = file.parent().unwrap_or(Path::new("."));
    fs::create_dir_all(dir)?;
    if copy {
        return copy_atomically(program, file).map(|()| LinkOutcome::Copied);
    }
    tempfile::Builder::new().make_in(dir, |temporary| link(program, temporary))?.persist(file)?;
    Ok(LinkOutcome::Linked)
}

/// Whether the file is the program itself, or a link to it.
fn is_same_file(program: &Path, file: &Path) -> bool {
    matches!((fs::canonicalize(program), fs::canonicalize(file)), (Ok(program), Ok(file)) if program == file)
}

/// Whether the file is an identical copy of the program, and not a link.
fn is_identical_copy(program: &Path, file: &Path) -> bool {
    let (Ok(original), Ok(copy)) = (fs::metadata(program), fs::symlink_metadata(file)) else { return false };
    copy.is_file()
        && (copy.len(), copy.permissions()) == (original.len(), original.permissions())
        && matches!((fs::read(program), fs::read(file)), (Ok(original), Ok(copy)) if original == copy)
}

#[cfg(unix)]
fn link(program: &Path, file: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(program, file)
}

#[cfg(not(unix))]
fn link(program: &Path, file: &Path) -> io::Result<()> {
    fs::copy(program, file).map(drop)
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn switches_between_link_and_copy() {
        let dir = tempfile::tempdir().unwrap();
        let (program, other) = (dir.path().join("program"), dir.path().join("other"));
        fs::write(&program, "one").unwrap();
        fs::write(&other, "two").unwrap();
        let plugins = dir.path().join("a/b");
        let file = plugins.join("plugin");
        assert_eq!(link_or_copy(&program, &file, false).unwrap(), LinkOutcome::Linked);
        assert_eq!(link_or_copy(&program, &file, false).unwrap(), LinkOutcome::Unchanged);
        assert_eq!(link_or_copy(&other, &file, false).unwrap(), LinkOutcome::Linked);
        assert_eq!(fs::read_to_string(&file).unwrap(), "two");
        assert_eq!(link_or_copy(&program, &file, true).unwrap(), LinkOutcome::Copied);
        assert_eq!(link_or_copy(&program, &file, true).unwrap(), LinkOutcome::Unchanged);
        assert!(!fs::symlink_metadata(&file).unwrap().is_symlink());
        assert_eq!(fs::read_to_string(&file).unwrap(), "one");
        // The link is replaced, not what it leads to.
        assert_eq!(fs::read_to_string(&other).unwrap(), "two");
        assert_eq!(fs::read_dir(&plugins).unwrap().count(), 1);
    }

    #[test]
    fn replaces_dangling_link_but_not_dir() {
        let dir = tempfile::tempdir().unwrap();
        let (program, file) = (dir.path().join("program"), dir.path().join("plugin"));
        fs::write(&program, "one").unwrap();
        link(Path::new("nowhere"), &file).unwrap();
        assert_eq!(link_or_copy(&program, &file, false).unwrap(), LinkOutcome::Linked);
        fs::remove_file(&file).unwrap();
        fs::create_dir(&file).unwrap();
        assert_eq!(link_or_copy(&program, &file, false).unwrap_err().to_string(), "the destination is a folder");
    }
}
