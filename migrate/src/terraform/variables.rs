//! Finds the variables that files and the environment set, and evaluates expressions with `terraform console`.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;

use super::Workspace;
use super::syntax::{labeled_entries, parse_file};
use crate::{Error, Result};

/// Variable files are often in a folder such as `environments/prod`.
const MAX_SEARCH_DEPTH: usize = 2;

#[derive(Default)]
pub(crate) struct VariableSources {
    /// The variables that any file or the environment sets.
    pub assigned: HashSet<String>,
    /// Those of them that the migration's own commands get a value for.
    pub loaded: HashSet<String>,
    /// For each variable, a file that sets it but that only `-var-file` loads. Empty if the user has chosen the files.
    pub undecided: BTreeMap<String, PathBuf>,
}

impl VariableSources {
    pub(crate) fn discover(workspace: &Workspace<'_>) -> Result<Self> {
        let environment =
            std::env::vars_os().filter_map(|(name, _)| Some(name.to_str()?.strip_prefix("TF_VAR_")?.into()));
        let mut variables = Self { loaded: environment.collect(), ..Self::default() };
        let names = |file: &Json| labeled_entries(file).map(|(name, _)| name.clone()).collect::<Vec<_>>();
        for file in workspace.variable_files {
            variables.loaded.extend(names(&parse_file(file)?));
        }
        for file in find_variable_files(workspace.dir, MAX_SEARCH_DEPTH) {
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            let name = name.trim_end_matches(".json");
            let is_loaded = name == "terraform.tfvars" || name.ends_with(".auto.tfvars");
            let is_in_root = file.parent() == Some(workspace.dir);
            // A file that cannot be parsed is not in use.
            let names = parse_file(&file).map(|file| names(&file)).unwrap_or_default();
            if is_loaded && is_in_root {
                variables.loaded.extend(names.iter().cloned());
            } else if workspace.variable_files.is_empty() {
                variables.undecided.extend(names.iter().map(|name| (name.clone(), file.clone())));
            }
            variables.assigned.extend(names);
        }
        variables.assigned.extend(variables.loaded.iter().cloned());
        Ok(variables)
    }
}

/// The variable files in `dir`, and in the folders below it that are not modules.
fn find_variable_files(dir: &Path, depth: usize) -> Vec<PathBuf> {
    let entries = |dir: &Path| std::fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut files = Vec::new();
    for path in entries(dir) {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name.trim_end_matches(".json").ends_with(".tfvars") {
            files.push(path);
        } else if depth > 0 && !name.starts_with('.') && !entries(&path).any(|it| it.extension() == Some("tf".as_ref()))
        {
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
    /// Evaluates expressions of one line each in the root module. An unknown, ephemeral or invalid value is `None`.
    pub(crate) async fn evaluate(&self, sources: &[&str]) -> Result<Vec<Option<EvaluatedValue>>> {
        // The console prints each element on a line, and replaces the first of a pair if the value is sensitive.
        let pair = |source: &&str| {
            let encoded = format!("base64encode(jsonencode({source}))");
            format!("try({encoded}, null), try(nonsensitive(sensitive({encoded})), null)")
        };
        let input = format!("[{}]\n", sources.iter().map(pair).collect::<Vec<_>>().join(", "));
        // Without the empty flag, OpenTofu's console reads `terraform.tfstate` in every local workspace.
        let output = self.command("console").args(["-state="]).args(self.variable_flags()).stdin(input).run().await?;
        let lines = output.lines().skip_while(|line| *line != "[").skip(1).take_while(|line| *line != "]");
        let lines: Vec<_> = lines.map(|line| line.trim().trim_end_matches(',')).collect();
        if lines.len() != 2 * sources.len() {
            return Err(Error::new(format!("the output of `{} console` has an unknown format", self.flavor.program())));
        }
        let evaluated = |pair: &[&str]| {
            let json = STANDARD.decode(pair[1].strip_prefix('"')?.strip_suffix('"')?).ok()?;
            Some(EvaluatedValue { value: serde_json::from_slice(&json).ok()?, is_sensitive: pair[0] != pair[1] })
        };
        Ok(lines.chunks(2).map(evaluated).collect())
    }
}
