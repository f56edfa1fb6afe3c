//! Finds the variables that files and the environment set, and evaluates expressions with `terraform console`.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_hosts::terraform_backend::Backend;
use serde_json::{Map, Value as Json};

use super::configuration::Configuration;
use super::scratch::ScratchBackend;
use super::syntax::{labeled_entries, parse_file};
use super::{Flavor, Workspace};
use crate::address::ModulePath;
use crate::{Error, Result};

/// How many folder levels to search for variable files, which are often in a folder such as `environments/prod`.
const MAX_SEARCH_DEPTH: usize = 2;

#[derive(Default)]
pub(crate) struct VariableSources {
    /// The variables that any file or the environment sets.
    pub assigned: HashSet<String>,
    /// The subset of `assigned` that has a value when the migration runs Terraform.
    pub loaded: HashSet<String>,
    /// The variables that are set by a file that Terraform does not load automatically, each with one such file. Empty
    /// if the user passed `--var-file`.
    pub undecided: BTreeMap<String, PathBuf>,
    /// The variables that are set by any file that Terraform does not load automatically.
    pub selectable: HashSet<String>,
    /// Whether the user's commands can select other variable files than those of this run.
    pub has_other_files: bool,
}

impl VariableSources {
    pub(crate) fn discover(workspace: &Workspace<'_>) -> Result<Self> {
        let mut variables = Self::default();
        for (variable, _) in std::env::vars_os() {
            if let Some(name) = variable.to_str().and_then(|variable| variable.strip_prefix("TF_VAR_")) {
                variables.loaded.insert(name.to_owned());
            }
        }

        let names_in = |file: &Json| labeled_entries(file).map(|(name, _)| name.clone()).collect::<Vec<_>>();
        let discovered = find_variable_files(workspace.dir, MAX_SEARCH_DEPTH);
        let is_among = |file: &Path, files: &[PathBuf]| {
            files.iter().any(|other| other.canonicalize().ok() == file.canonicalize().ok())
        };

        for file in workspace.variable_files {
            let names = names_in(&parse_file(file)?);
            variables.loaded.extend(names.iter().cloned());
            variables.selectable.extend(names);
            variables.has_other_files |= !is_among(file, &discovered);
        }

        for file in discovered {
            // A file that cannot be parsed is not in use.
            let Ok(content) = parse_file(&file) else { continue };
            let names = names_in(&content);

            let file_name = file.file_name().unwrap_or_default().to_string_lossy();
            let file_name = file_name.trim_end_matches(".json");
            let is_automatic = file_name == "terraform.tfvars" || file_name.ends_with(".auto.tfvars");
            let is_in_root = file.parent() == Some(workspace.dir);

            // Terraform only loads automatic files from the root. Without `--var-file`, it is unknown whether the
            // user's own commands pass any of the other files.
            if is_automatic && is_in_root {
                variables.loaded.extend(names.iter().cloned());
            } else {
                variables.selectable.extend(names.iter().cloned());
                variables.has_other_files |= !is_among(&file, workspace.variable_files);
                if workspace.variable_files.is_empty() {
                    variables.undecided.extend(names.iter().map(|name| (name.clone(), file.clone())));
                }
            }
            variables.assigned.extend(names);
        }

        variables.assigned.extend(variables.loaded.iter().cloned());
        Ok(variables)
    }
}

/// Returns the variable files in `dir`, and in the folders below it that are not modules.
fn find_variable_files(dir: &Path, depth: usize) -> Vec<PathBuf> {
    let entries = |dir: &Path| std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_module = |dir: &Path| entries(dir).any(|file| file.extension() == Some("tf".as_ref()));

    let mut files = Vec::new();
    for path in entries(dir) {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name.trim_end_matches(".json").ends_with(".tfvars") {
            files.push(path);
        } else if depth > 0 && !name.starts_with('.') && !is_module(&path) {
            files.extend(find_variable_files(&path, depth - 1));
        }
    }

    files.sort();
    files
}

#[derive(Clone)]
pub(crate) struct EvaluatedValue {
    pub value: Json,
    pub is_sensitive: bool,
}

impl Workspace<'_> {
    /// Runs the console, on a copy of the state if possible, because OpenTofu's console always takes the lock.
    pub(super) async fn run_console(&self, input: String) -> Result<String> {
        let may_read_variables = input
            .split(|c: char| !c.is_alphanumeric() && c != '_')
            .any(|word| matches!(word, "var" | "local" | "module"));
        let console = self.command("console").args(self.variable_flags()).stdin(input);

        // Only the real backend supplies the workspace's variables.
        if may_read_variables && matches!(self.backend(), Backend::Cloud) {
            if self.flavor == Flavor::OpenTofu && !self.may_lock {
                return Err(Error::new("OpenTofu cannot read the variables of a remote workspace without locking it")
                    .hint("pass --write to allow the lock"));
            }
            return console.run().await;
        }

        let scratch = ScratchBackend::from_current_state(self).await?;
        scratch.apply_env(console).args([scratch.state_flag()]).run().await
    }

    /// Returns the values of the root variables, including those that HCP Terraform stores.
    pub(super) async fn remote_variables(&self) -> Result<Json> {
        let configuration = Configuration::read(self.dir, self.flavor)?;
        let names = Vec::from_iter(configuration.variable_names());
        if names.is_empty() {
            return Ok(Map::new().into());
        }

        let sources: Vec<_> = names.iter().map(|name| format!("var.{name}")).collect();
        let values = self.evaluate(&Vec::from_iter(sources.iter().map(String::as_str))).await?;

        let mut variables = Map::new();
        for (name, evaluated) in names.into_iter().zip(values) {
            if let Some(evaluated) = evaluated {
                variables.insert(name, evaluated.value);
                continue;
            }

            // A plan would silently use the default in place of a sensitive workspace variable.
            let block = configuration.block(&ModulePath::default(), &format!("var.{name}"));
            if block.is_some_and(|block| block.has_argument("default") && !block.has_argument("ephemeral")) {
                return Err(Error::new(format!("the remote workspace does not reveal its variable `{name}`"))
                    .hint("pass its value with --var-file"));
            }
        }
        Ok(variables.into())
    }

    /// Evaluates expressions of one line each in the root module. An unknown, ephemeral or invalid value is `None`.
    pub(crate) async fn evaluate(&self, sources: &[&str]) -> Result<Vec<Option<EvaluatedValue>>> {
        // Evaluate each expression twice: the console masks the first result if it is sensitive, but not the second.
        let mut elements = Vec::new();
        for source in sources {
            let encoded = format!("base64encode(jsonencode({source}))");
            elements.push(format!("try({encoded}, null)"));
            elements.push(format!("try(nonsensitive(sensitive({encoded})), null)"));
        }
        let output = self.run_console(format!("[{}]\n", elements.join(", "))).await?;

        // The console prints each element on its own line.
        let lines: Vec<_> = output
            .lines()
            .skip_while(|line| *line != "[")
            .skip(1)
            .take_while(|line| *line != "]")
            .map(|line| line.trim().trim_end_matches(','))
            .collect();
        if lines.len() != elements.len() {
            return Err(Error::new(format!("the output of `{} console` has an unknown format", self.flavor.program())));
        }

        let values = lines
            .chunks(2)
            .map(|pair| {
                let [masked, revealed] = pair else { return None };
                let encoded = revealed.strip_prefix('"')?.strip_suffix('"')?;
                let json = STANDARD.decode(encoded).ok()?;
                let value = serde_json::from_slice(&json).ok()?;
                Some(EvaluatedValue { value, is_sensitive: masked != revealed })
            })
            .collect();
        Ok(values)
    }
}
