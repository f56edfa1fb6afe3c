//! Decides which files the Git repository that receives the program has published.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use denobridge_process::files::without_dots;

use super::exposure::Exposure;
use super::git;
use crate::credentials::file_has_credential;
use crate::terraform::data_dir;
use crate::{Error, Result};

/// A Git repository. The default one publishes all code, and no other file.
#[derive(Default)]
pub(crate) struct Repository {
    work_tree: Option<PathBuf>,
    /// The folder into which `init` downloads modules.
    downloads: Option<PathBuf>,
    /// The files and folders that the user has declared readable.
    readable: Vec<PathBuf>,
    /// Whether Git decides which code is private.
    checks_code: bool,
    /// Whether a file must have exactly the committed bytes.
    is_exact: bool,
    audiences: HashMap<PathBuf, Audience>,
    credentials: HashMap<PathBuf, bool>,
    code_exposures: HashMap<PathBuf, Exposure>,
}

/// The code to which a data file is published.
#[derive(Clone)]
enum Audience {
    None,
    /// The code in a submodule or a downloaded module.
    Within(PathBuf),
    All,
}

impl Repository {
    /// Finds the repository that contains `project`, which need not exist yet. `root` is the root module.
    ///
    /// Fails if `root` is in a repository that Git cannot read, because any file could be private.
    pub(crate) fn new(project: &Path, root: &Path, readable: &[PathBuf]) -> Result<Self> {
        let root = canonical(root);
        let readable: Vec<_> = readable.iter().map(|path| canonical(path)).collect();

        let checks_code = match git::find_work_tree(&root) {
            // A tool such as Terragrunt copies the code to an ignored folder.
            Some(work_tree) => work_tree == root || !git::is_ignored(&root),
            None if git::has_metadata(&root) && !readable.iter().any(|path| root.starts_with(path)) => {
                let message = format!("Git cannot report which files in {} it ignores", root.display());
                let hint = "make `git status` work in that folder. If all of its files may be public, pass the folder \
                    to --readable";
                return Err(Error::new(message).hint(hint));
            }
            None => false,
        };

        let work_tree = git::find_work_tree(project);
        let downloads = Some(canonical(&data_dir(&root)));
        Ok(Self { work_tree, downloads, readable, checks_code, ..Self::default() })
    }

    /// Like [`Self::new`], with the rules that chose the keys of a program from version 0.6.0 or earlier.
    pub(crate) fn with_released_rules(project: &Path) -> Self {
        Self { work_tree: git::find_work_tree(project), is_exact: true, ..Self::default() }
    }

    /// Returns `true` if a file was compared, but Git is missing, found no repository or refused it.
    pub(super) fn was_missed(&self) -> bool {
        self.work_tree.is_none() && self.audiences.values().any(|audience| matches!(audience, Audience::None))
    }

    /// Returns `true` if the code at the path `reader` may copy the text of a data file or variable file.
    pub(super) fn publishes(&mut self, file: &Path, reader: &Path) -> bool {
        let audience = self.audiences.get(file).cloned().unwrap_or_else(|| self.find_audience(file));
        self.audiences.insert(file.to_owned(), audience.clone());

        match audience {
            Audience::None => false,
            Audience::Within(folder) => canonical(reader).starts_with(folder),
            Audience::All => true,
        }
    }

    /// Returns `true` if a file is declared readable, but not committed.
    pub(super) fn is_only_declared(&self, file: &Path) -> bool {
        let target = canonical(file);
        self.is_declared_readable(&target)
            && !self.work_tree.as_ref().is_some_and(|tree| self.is_committed(tree, &target))
    }

    /// Returns `true` if any part of a data file looks like a credential.
    pub(super) fn has_credential(&mut self, file: &Path) -> bool {
        *self.credentials.entry(file.to_owned()).or_insert_with(|| match std::fs::read(file) {
            Ok(bytes) => file_has_credential(file, &String::from_utf8_lossy(&bytes)),
            Err(_) => true,
        })
    }

    /// Returns the exposure of the literals in a Terraform file.
    pub(super) fn code_exposure(&mut self, file: &Path) -> Exposure {
        if let Some(exposure) = self.code_exposures.get(file) {
            return *exposure;
        }

        // Git can ignore a symbolic link, or its target.
        let target = canonical(file);
        let is_private = self.checks_code
            && !self.is_downloaded(&target)
            && (git::is_ignored(file) || git::is_filtered(&target) || (file.is_symlink() && git::is_ignored(&target)));

        let exposure = match is_private {
            false => Exposure::Code,
            true if self.is_declared_readable(&target) => Exposure::Committed,
            true => Exposure::Private,
        };
        self.code_exposures.insert(file.to_owned(), exposure);
        exposure
    }

    fn find_audience(&self, file: &Path) -> Audience {
        // A committed symbolic link does not publish its target.
        let target = canonical(file);
        let is_in_own = self.work_tree.as_ref().is_some_and(|work_tree| self.is_committed(work_tree, &target));
        if is_in_own || self.is_declared_readable(&target) {
            return Audience::All;
        }

        match git::find_work_tree(&target) {
            Some(nested) if self.is_module_repository(&nested) && self.is_committed(&nested, &target) => {
                Audience::Within(nested)
            }
            _ => Audience::None,
        }
    }

    fn is_module_repository(&self, folder: &Path) -> bool {
        let is_nested = self.work_tree.as_ref().is_some_and(|own| folder != own && folder.starts_with(own));
        !self.is_exact && (self.is_downloaded(folder) || (is_nested && git::is_submodule(folder)))
    }

    fn is_committed(&self, work_tree: &Path, file: &Path) -> bool {
        let Some(committed) = git::committed_content(work_tree, file) else { return false };
        let Ok(current) = std::fs::read(file) else { return false };

        if self.is_exact {
            return committed == current;
        }
        without_carriage_returns(&committed).eq(without_carriage_returns(&current)) && !git::is_filtered(file)
    }

    fn is_downloaded(&self, path: &Path) -> bool {
        self.downloads.as_ref().is_some_and(|folder| path.starts_with(folder))
    }

    fn is_declared_readable(&self, file: &Path) -> bool {
        self.readable.iter().any(|path| file.starts_with(path))
    }
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| without_dots(path))
}

fn without_carriage_returns(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split(|byte| *byte == b'\n').map(|line| line.strip_suffix(b"\r").unwrap_or(line))
}
