//! Finds the file and line that declare a resource. An uncertain location is no location.

mod pulumi;
mod terraform;
mod terraform_files;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_hosts::tool::Tool;

use super::Finding;
use crate::engine::HookCall;
use crate::unit::{Unit, portable_path};

pub(super) use pulumi::source_positions;

/// Where the search for a resource's declaration starts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct SourceRoot {
    /// The canonical path of the root module or project.
    pub(super) directory: Arc<Path>,
    pub(super) dialect: Dialect,
    /// The call stack that registered a Pulumi resource, innermost frame first.
    pub(super) positions: Vec<String>,
}

/// The tool that made a plan, which decides between `a.tf` and `a.tofu`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Dialect {
    Terraform,
    OpenTofu,
    Unknown,
}

impl Dialect {
    fn of(call: &HookCall<'_>, unit: &Unit) -> Self {
        let tool = Tool::from_program(Path::new(&call.host.name));
        let provider = call.context.change.map_or("", |change| &change.resource.provider);

        if tool == Some(Tool::OpenTofu) || provider.starts_with("registry.opentofu.org/") {
            return Self::OpenTofu;
        }

        // A review names Terraform as the host even if OpenTofu wrote the file.
        if tool == Some(Tool::Terraform) && unit.plan_file.is_none() { Self::Terraform } else { Self::Unknown }
    }
}

impl SourceRoot {
    pub(super) fn of(call: &HookCall<'_>) -> Option<Self> {
        let unit = call.context.unit?;
        Some(Self { directory: unit.directory.clone()?, dialect: Dialect::of(call, unit), positions: Vec::new() })
    }
}

/// A line of a file on this machine.
#[derive(Clone, Debug)]
struct Position {
    file: PathBuf,
    line: usize,
}

/// A line of a file in the repository.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Location {
    /// The `/`-separated path from the repository's root.
    pub(super) path: String,
    pub(super) line: usize,
}

/// Locates findings, and reads each configuration file only once.
#[derive(Default)]
pub(super) struct Sources {
    modules: terraform::Modules,
    programs: HashMap<Arc<Path>, Option<pulumi::YamlProgram>>,
}

impl Sources {
    /// Returns the declaration of the finding's resource.
    pub(super) fn locate(&mut self, finding: &Finding) -> Option<Location> {
        let root = finding.source_root.as_ref()?;
        let repository = Repository::containing(&root.directory)?;

        let Some(urn) = &finding.urn else {
            return self.modules.locate(root, finding.address.as_deref()?, &repository);
        };

        let program = self.programs.entry(Arc::clone(&root.directory));
        match program.or_insert_with(|| pulumi::YamlProgram::read(&root.directory)) {
            Some(program) => repository.locate(&program.find(urn)?),
            None => pulumi::locate_call(root, &repository),
        }
    }
}

/// Returns the path of `file` from the root of its repository, if it is in one.
pub(super) fn repository_path(file: &Path) -> Option<String> {
    let file = file.canonicalize().ok()?;
    Repository::containing(&file)?.relative_path(&file)
}

/// A Git working tree, or the working directory if there is none.
struct Repository {
    root: PathBuf,
}

impl Repository {
    fn containing(path: &Path) -> Option<Self> {
        let root = match path.ancestors().find(|dir| is_working_tree(dir)) {
            Some(dir) => dir.to_owned(),
            None => Path::new(".").canonicalize().ok()?,
        };
        Some(Self { root })
    }

    /// Returns `None` if `path` is missing, outside the repository, or in a submodule.
    fn relative_path(&self, path: &Path) -> Option<String> {
        let path = path.canonicalize().ok()?;
        let relative = path.strip_prefix(&self.root).ok()?;

        let is_nested = path.ancestors().take_while(|dir| *dir != self.root).any(is_working_tree);
        if is_nested { None } else { Some(portable_path(relative)) }
    }

    fn locate(&self, position: &Position) -> Option<Location> {
        let path = self.relative_path(&position.file)?;
        Some(Location { path, line: position.line })
    }
}

fn is_working_tree(dir: &Path) -> bool {
    dir.join(".git").exists()
}
