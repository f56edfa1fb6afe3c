//! Finding files by name.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// Directories of generated files.
const GENERATED_DIRS: [&str; 4] = ["node_modules", "out", "target", "sdks"];

/// The files below `root` with a wanted name, sorted. Hidden and generated directories are skipped.
pub fn find(root: &Path, is_wanted: &dyn Fn(&str) -> bool) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    collect(root, is_wanted, &mut files)?;
    files.sort();
    Ok(files)
}

fn collect(dir: &Path, is_wanted: &dyn Fn(&str) -> bool, files: &mut Vec<PathBuf>) -> Result<()> {
    let entries = std::fs::read_dir(dir).with_context(|| format!("failed to read {}", dir.display()))?;
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_dir() {
            if !GENERATED_DIRS.contains(&name.as_str()) && !name.starts_with('.') {
                collect(&entry.path(), is_wanted, files)?;
            }
        } else if is_wanted(&name) {
            files.push(entry.path());
        }
    }
    Ok(())
}
