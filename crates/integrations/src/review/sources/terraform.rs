//! Follows a Terraform address through module calls to the block that declares it.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use super::terraform_files::{Declaration, read_module};
use super::{Dialect, Location, Repository, SourceRoot};
use crate::saved_plan::without_instance_keys;

/// The declarations of the modules that have been read, by directory and dialect.
#[derive(Default)]
pub(super) struct Modules(HashMap<(PathBuf, Dialect), Vec<Declaration>>);

impl Modules {
    /// Returns the block of a resource, or the last module call before its address leaves the repository.
    pub(super) fn locate(&mut self, root: &SourceRoot, address: &str, repository: &Repository) -> Option<Location> {
        let block_address = without_instance_keys(address);
        let names: Vec<&str> = block_address.split('.').collect();

        let mut names = names.as_slice();
        let mut dir = root.directory.to_path_buf();

        while let ["module", name, rest @ ..] = names {
            let call = self.find(&dir, root.dialect, &["module", name])?;

            let child = call.source.as_deref().and_then(|source| local_module(&dir, source));
            match child {
                Some(child) if repository.relative_path(&child).is_some() => dir = child,
                _ => return repository.locate(&call.position),
            }
            names = rest;
        }

        let declaration = match names {
            [type_name, name] => self.find(&dir, root.dialect, &["resource", type_name, name]),
            _ => self.find(&dir, root.dialect, names),
        };
        repository.locate(&declaration?.position)
    }

    /// Returns the only block with this type and these labels, with the `source` of any override file.
    fn find(&mut self, dir: &Path, dialect: Dialect, header: &[&str]) -> Option<Declaration> {
        let declarations = self.0.entry((dir.to_owned(), dialect)).or_insert_with(|| read_module(dir, dialect));

        let matching = declarations.iter().filter(|declaration| declaration.header == header);
        let (overrides, originals): (Vec<_>, Vec<_>) = matching.partition(|declaration| declaration.is_override);
        let [original] = originals[..] else { return None };

        let overridden_source = overrides.iter().rev().find_map(|declaration| declaration.source.clone());
        let source = overridden_source.or_else(|| original.source.clone());
        Some(Declaration { source, ..original.clone() })
    }
}

/// Returns the directory of a module that is read in place. Terraform downloads every other source.
fn local_module(parent: &Path, source: &str) -> Option<PathBuf> {
    let source = source.replace('\\', "/");
    let is_local = source.starts_with("./") || source.starts_with("../") || Path::new(&source).is_absolute();

    if is_local { parent.join(source).canonicalize().ok() } else { None }
}
