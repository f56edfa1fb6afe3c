//! Discovers the scripts in a package directory.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use denobridge_deno::library::VENDOR_DIR as LIBRARY_FOLDER;
use globset::GlobMatcher;

use super::{FolderError, glob_matcher, is_glob};

const SCRIPT_EXTENSIONS: [&str; 4] = [".ts", ".mts", ".js", ".mjs"];

/// The maximum number of source files. A larger number suggests that the user specified the wrong directory.
const MAX_FILES: usize = 5_000;

/// A file that may be a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ScriptCandidate {
    /// The `/`-separated path, relative to the package directory.
    pub file: String,
    /// Whether the file is listed explicitly, and so must declare a schema.
    pub is_named: bool,
}

/// How to treat a missing script or an unreadable subfolder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OnMissing {
    Fail,
    Skip,
}

/// Returns the sorted files that match the paths and globs in `named`, or all discovered files if `named` is `None`.
pub(super) fn find_candidates(
    dir: &Path,
    named: Option<&[String]>,
    missing: OnMissing,
) -> Result<Vec<ScriptCandidate>, FolderError> {
    let discovered = DirWalker { dir, files: Vec::new() }.walk(missing)?;
    let Some(named) = named else {
        return Ok(discovered.into_iter().map(|file| ScriptCandidate { file, is_named: false }).collect());
    };

    // Maps each file to whether it was listed explicitly, rather than only matched by a glob.
    let mut files: BTreeMap<String, bool> = BTreeMap::new();
    for name in named {
        let not_found = || FolderError::NoSuchScript { folder: dir.to_owned(), named: name.clone() };
        let relative = name.strip_prefix("./").unwrap_or(name);

        if is_glob(relative) {
            let matcher = compile_glob(relative)?;
            let mut matching = discovered.iter().filter(|file| matcher.is_match(file)).peekable();
            if matching.peek().is_none() && missing == OnMissing::Fail {
                return Err(not_found());
            }

            for file in matching {
                files.entry(file.clone()).or_insert(false);
            }
        } else if stays_inside_dir(relative) && dir.join(relative).is_file() {
            files.insert(relative.to_owned(), true);
        } else if missing == OnMissing::Fail {
            return Err(not_found());
        }
    }

    Ok(files.into_iter().map(|(file, is_named)| ScriptCandidate { file, is_named }).collect())
}

/// Returns `true` if the package in `dir` loads `file`. `named` is the manifest's `scripts`.
#[must_use]
pub fn is_discovered(dir: &Path, named: Option<&[String]>, file: &str) -> bool {
    let candidates = find_candidates(dir, named, OnMissing::Skip).unwrap_or_default();
    candidates.iter().any(|candidate| candidate.file == file)
}

fn stays_inside_dir(path: &str) -> bool {
    Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}

/// Returns `true` if an entry of `scripts` matches `file`.
pub(super) fn matches_entry(entry: &str, file: &str) -> bool {
    glob_matcher(entry.strip_prefix("./").unwrap_or(entry)).is_ok_and(|matcher| matcher.is_match(file))
}

fn compile_glob(name: &str) -> Result<GlobMatcher, FolderError> {
    glob_matcher(name)
        .map_err(|error| FolderError::Pattern { pattern: name.to_owned(), problem: error.kind().to_string() })
}

/// Returns `true` if a file or directory is excluded by its name.
pub(super) fn is_excluded(name: &str) -> bool {
    name.starts_with(['_', '.']) || name == "node_modules" || name == LIBRARY_FOLDER
}

pub(super) fn is_test_file(name: &str) -> bool {
    let stem = SCRIPT_EXTENSIONS.iter().find_map(|extension| name.strip_suffix(extension)).unwrap_or(name);
    stem.ends_with("_test") || stem.ends_with(".test")
}

pub(super) fn is_declaration_file(name: &str) -> bool {
    name.ends_with(".d.ts") || name.ends_with(".d.mts")
}

pub(super) fn may_be_script(name: &str) -> bool {
    SCRIPT_EXTENSIONS.iter().any(|extension| name.ends_with(extension)) && !is_declaration_file(name)
}

/// A recursive directory traversal.
struct DirWalker<'a> {
    dir: &'a Path,
    files: Vec<String>,
}

impl DirWalker<'_> {
    fn walk(mut self, missing: OnMissing) -> Result<Vec<String>, FolderError> {
        let mut pending = vec![(self.dir.to_owned(), String::new())];
        while let Some((dir, prefix)) = pending.pop() {
            // Only subdirectories may be skipped. An unreadable package root is always an error.
            let may_skip = missing == OnMissing::Skip && !prefix.is_empty();
            match self.visit_dir(&dir, &prefix, &mut pending) {
                Err(FolderError::Unreadable { .. }) if may_skip => {}
                result => result?,
            }
        }

        self.files.sort();
        Ok(self.files)
    }

    fn visit_dir(&mut self, dir: &Path, prefix: &str, pending: &mut Vec<(PathBuf, String)>) -> Result<(), FolderError> {
        let unreadable =
            |error: std::io::Error| FolderError::Unreadable { path: dir.to_owned(), reason: error.to_string() };

        for entry in std::fs::read_dir(dir).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            let file_type = entry.file_type().map_err(unreadable)?;
            if is_excluded(&name) {
                continue;
            }

            // Symlinks to directories are skipped because they may form a cycle.
            if file_type.is_dir() {
                pending.push((entry.path(), format!("{prefix}{name}/")));
            } else if may_be_script(&name) && !is_test_file(&name) {
                self.files.push(format!("{prefix}{name}"));
                if self.files.len() > MAX_FILES {
                    return Err(FolderError::TooMany { folder: self.dir.to_owned(), most: MAX_FILES });
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(crate) fn temp_dir_with(files: &[&str]) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        for file in files {
            let path = dir.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
        }
        dir
    }

    fn candidate_names(dir: &Path, named: &[&str]) -> Result<Vec<String>, String> {
        let named: Vec<String> = named.iter().map(|name| (*name).to_owned()).collect();
        let named = Some(named).filter(|named| !named.is_empty());
        find_candidates(dir, named.as_deref(), OnMissing::Fail)
            .map(|found| found.into_iter().map(|found| found.file).collect())
            .map_err(|error| error.to_string().replace(dir.to_str().unwrap(), "DIR"))
    }

    #[test]
    fn excludes_non_script_file_names() {
        let dir = temp_dir_with(&[
            "bucket.ts",
            "deeper/zone.mjs",
            "deeper/_shared/zone.ts",
            "_api.ts",
            ".hidden.ts",
            "node_modules/x/index.js",
            "denobridge-sdk/mod.ts",
            "bucket_test.ts",
            "bucket.test.ts",
            "types.d.ts",
            "README.md",
        ]);
        assert_eq!(candidate_names(dir.path(), &[]).unwrap(), ["bucket.ts", "deeper/zone.mjs"]);
    }

    #[test]
    fn selects_by_pattern_or_explicit_name() {
        let dir = temp_dir_with(&["a.ts", "b.ts", "deeper/c.ts", "_d.ts", "deeper/e_test.ts"]);
        let found = |named: &[&str]| candidate_names(dir.path(), named);
        assert_eq!(found(&["*.ts"]).unwrap(), ["a.ts", "b.ts"]);
        assert_eq!(found(&["**/*.ts"]).unwrap(), ["a.ts", "b.ts", "deeper/c.ts"]);
        assert_eq!(found(&["./a.ts", "[ab].ts", "_d.ts"]).unwrap(), ["_d.ts", "a.ts", "b.ts"]);
        let wrong = [found(&["a.ts", "x.ts"]), found(&["../a.ts"]), found(&["x/*.ts"]), found(&["[a.ts"])];
        insta::assert_snapshot!(wrong.map(Result::unwrap_err).join("\n"));
    }
}
