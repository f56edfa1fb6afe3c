//! Writes and checks documentation files.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use super::page::GENERATED_MARKER;
use super::{Error, Page, PageKind};

/// Writes the pages under `root` and removes stale generated pages. Other files are preserved.
///
/// # Errors
/// Fails if a file cannot be written or removed.
pub fn write(root: &Path, pages: &[Page]) -> Result<(), Error> {
    for page in pages {
        let path = root.join(&page.path);
        if read_normalized(&path)?.as_deref() != Some(page.text.as_str()) {
            write_atomically(&path, &page.text).map_err(|error| Error::from_io(&path, &error))?;
        }
    }

    for page in find_stale_pages(root, pages)? {
        let path = root.join(page);
        fs::remove_file(&path).map_err(|error| Error::from_io(&path, &error))?;
    }
    Ok(())
}

/// Compares the pages with the files under `root`.
///
/// # Errors
/// Fails if they differ or a file cannot be read.
pub fn check(root: &Path, pages: &[Page]) -> Result<(), Error> {
    let mut differences = Vec::new();
    for page in pages {
        match read_normalized(&root.join(&page.path))? {
            None => differences.push(format!("{}: missing", page.path)),
            Some(text) if text == page.text => {}
            Some(text) => {
                let line = first_differing_line(&text, &page.text);
                differences.push(format!("{}: differs at line {line}", page.path));
            }
        }
    }

    for page in find_stale_pages(root, pages)? {
        differences.push(format!("{page}: no matching component"));
    }

    if differences.is_empty() { Ok(()) } else { Err(Error::NotCurrent { differences }) }
}

/// Returns the one-based number of the first line that differs.
fn first_differing_line(left: &str, right: &str) -> usize {
    left.lines().zip(right.lines()).take_while(|(left, right)| left == right).count() + 1
}

/// Finds generated files that are not in `pages`.
fn find_stale_pages(root: &Path, pages: &[Page]) -> Result<BTreeSet<String>, Error> {
    let mut stale = BTreeSet::new();

    for kind in PageKind::ALL {
        let relative_dir = format!("docs/{}", kind.dir_name());
        let dir = root.join(&relative_dir);
        let entries = match fs::read_dir(&dir) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => continue,
            Err(error) => return Err(Error::from_io(&dir, &error)),
        };

        for entry in entries {
            let name = entry.map_err(|error| Error::from_io(&dir, &error))?.file_name();
            let path = format!("{relative_dir}/{}", name.to_string_lossy());
            if !path.ends_with(".md") || pages.iter().any(|page| page.path == path) {
                continue;
            }

            // Preserve hand-written pages. Generated pages have a marker right after the front matter's opening `---`.
            let Some(text) = read_normalized(&root.join(&path))? else { continue };
            if text.lines().nth(1) == Some(GENERATED_MARKER) {
                stale.insert(path);
            }
        }
    }

    Ok(stale)
}

/// Reads a file and normalizes its line endings. Returns `None` if it does not exist.
fn read_normalized(path: &Path) -> Result<Option<String>, Error> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text.replace("\r\n", "\n"))),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Error::from_io(path, &error)),
    }
}

/// Writes atomically, so that a file watcher never sees a partial page.
fn write_atomically(path: &Path, text: &str) -> std::io::Result<()> {
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir)?;
    }

    let temp_path = PathBuf::from(format!("{}.new", path.display()));
    fs::write(&temp_path, text)?;
    fs::rename(&temp_path, path)
}
