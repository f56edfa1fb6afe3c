//! Atomic file writes and path normalization.

use std::io::{self, Write as _};
use std::path::{Component, Path, PathBuf};

/// Writes a file atomically by renaming a temporary file. The parent directory must exist.
pub fn write_atomically(path: &Path, content: &[u8]) -> io::Result<()> {
    let mut temporary = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(Path::new(".")))?;
    temporary.write_all(content)?;
    temporary.persist(path).map_err(|error| error.error)?;
    Ok(())
}

/// Writes a file atomically unless it already has this content, creating its parent directory if needed.
///
/// Returns `true` if the file was written.
pub fn write_if_changed(path: &Path, content: &[u8]) -> io::Result<bool> {
    if std::fs::read(path).is_ok_and(|existing| existing == content) {
        return Ok(false);
    }

    let dir = path.parent().unwrap_or(Path::new("."));
    std::fs::create_dir_all(dir)?;

    // Create the file directly to get the usual permissions. By default, a temporary file is private to its owner.
    let mut temporary = tempfile::Builder::new().make_in(dir, |path| std::fs::File::create_new(path))?;
    temporary.write_all(content)?;
    temporary.persist(path).map_err(|error| error.error)?;
    Ok(true)
}

/// Copies a file atomically, preserving its permissions. The destination directory must exist.
pub fn copy_atomically(from: &Path, to: &Path) -> io::Result<()> {
    let dir = to.parent().unwrap_or(Path::new("."));
    let temporary = tempfile::NamedTempFile::new_in(dir)?.into_temp_path();
    std::fs::copy(from, &temporary)?;
    temporary.persist(to).map_err(|error| error.error)
}

/// Removes `.` and `..` without resolving symbolic links. `..` at the root is ignored.
pub fn without_dots(path: &Path) -> PathBuf {
    let mut normalized = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir => {
                normalized.pop();
            }
            other => normalized.push(other),
        }
    }
    normalized
}

/// Returns `path` relative to `dir`, or `None` if a component is not valid Unicode.
///
/// The result has `/` separators and a leading dot, which is how Pulumi plugins recognize a path.
#[must_use]
pub fn relative(path: &Path, dir: &Path) -> Option<String> {
    let components = |path: &Path| -> Option<Vec<String>> {
        without_dots(path).iter().map(|name| name.to_str().map(str::to_owned)).collect()
    };
    let path = components(path)?;
    let dir = components(dir)?;

    let shared = path.iter().zip(&dir).take_while(|(left, right)| left == right).count();
    let levels_up = dir.len() - shared;

    let mut parts = if levels_up == 0 { vec!["."] } else { vec![".."; levels_up] };
    parts.extend(path.get(shared..)?.iter().map(String::as_str));
    Some(parts.join("/"))
}

/// Makes `executable` available as `name`.
#[cfg(unix)]
pub fn link_executable(executable: &Path, name: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(executable, name)
}

/// Makes `executable` available as `name`. Symbolic links need a privilege on Windows.
#[cfg(not(unix))]
pub fn link_executable(executable: &Path, name: &Path) -> io::Result<()> {
    std::fs::hard_link(executable, name).or_else(|_| std::fs::copy(executable, name).map(drop))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn normalizes_dot_components() {
        for (path, plain) in [("/a/./b/../c", "/a/c"), ("/../a", "/a"), ("/a/..", "/"), ("a/../b", "b")] {
            assert_eq!(without_dots(Path::new(path)), Path::new(plain), "{path}");
        }
    }

    #[test]
    fn atomic_copy_replaces_destination() {
        let temp = tempfile::tempdir().unwrap();
        let path = |name: &str| temp.path().join(name);
        std::fs::write(path("new"), "new").unwrap();
        std::fs::write(path("old"), "what was there").unwrap();
        copy_atomically(&path("new"), &path("old")).unwrap();
        assert_eq!(std::fs::read(path("old")).unwrap(), b"new");
        assert!(copy_atomically(&path("none"), &path("old")).is_err());
        assert_eq!(std::fs::read_dir(temp.path()).unwrap().count(), 2);
    }
}
