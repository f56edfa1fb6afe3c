//! Links and copies for test directories.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};

/// Makes a program available under another name.
#[cfg(unix)]
pub fn link_executable(from: &Path, to: &Path) -> Result<()> {
    std::os::unix::fs::symlink(from, to).with_context(|| format!("could not link {}", to.display()))
}

/// Makes a program available under another name.
#[cfg(not(unix))]
pub fn link_executable(from: &Path, to: &Path) -> Result<()> {
    let to = to.with_extension("exe");
    fs::copy(from, &to).map(|_| ()).with_context(|| format!("could not copy to {}", to.display()))
}

#[cfg(unix)]
fn is_executable(file: &fs::Metadata) -> bool {
    std::os::unix::fs::MetadataExt::mode(file) & 0o100 != 0
}

#[cfg(not(unix))]
fn is_executable(_: &fs::Metadata) -> bool {
    false
}

/// Copies a directory recursively.
pub fn copy_dir(from: &Path, to: &Path) -> Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from).with_context(|| format!("could not read {}", from.display()))? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_dir(&entry.path(), &target)?;
        } else if is_executable(&entry.metadata()?) {
            crate::write_executable(&target, fs::read(entry.path())?)?;
        } else {
            fs::copy(entry.path(), &target)?;
        }
    }
    Ok(())
}
