//! The values of the root module's variables.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_process::files::relative;
use hcl_edit::parser::parse_expr;
use serde_json::Value as Json;

use super::exposure::{Exposure, MapKeys, PartExposures};
use super::inputs::Inputs;
use super::names::{Scope, without_types};
use super::term::{Form, Read, Source, SourceKind, Term, select_path};
use super::{Evaluator, StoredObject};
use crate::Result;
use crate::address::ModulePath;
use crate::credentials::{credential_paths, is_credential_name};
use crate::terraform::configuration::Block;
use crate::terraform::origins::Selector;
use crate::terraform::syntax::{labeled_entries, parse_file, strip_interpolation, to_native_syntax};

/// The value that a variable receives.
#[derive(Clone)]
pub(crate) enum Assignment {
    Json(Json),
    /// An expression in native syntax.
    Expression(String),
    /// The text of `TF_VAR_NAME`, whose syntax depends on the variable's type.
    Environment(String),
    /// A value that was recovered from the state.
    Inferred(Json),
    /// A file sets the variable, but the user has not said whether that file is in use.
    Undecided,
}

/// The values that the root module's variables receive, by name.
#[derive(Clone, Default)]
pub(crate) struct Assignments {
    pub values: HashMap<String, Assignment>,
    /// The file that each value comes from.
    pub files: HashMap<String, PathBuf>,
    /// The variables that another workspace can set differently.
    pub per_workspace: HashSet<String>,
    /// The variables that stay private if their file is only declared readable.
    pub concealed: HashSet<String>,
}

/// A variable of the root module.
pub(crate) struct RootVariable {
    /// The value, or null if it is unknown.
    pub value: Json,
    pub default: Option<Json>,
    pub description: Option<String>,
    pub is_sensitive: bool,
    /// Whether the value is set outside the Terraform code that the repository publishes.
    pub is_external: bool,
    pub is_from_file: bool,
    pub is_per_workspace: bool,
    /// The exposure of the parts that are not credentials.
    pub exposure: Exposure,
    /// The parts that look like credentials. A default has none, since the Terraform code spells it out.
    pub credentials: Vec<Vec<Selector>>,
}

impl RootVariable {
    /// Returns the strings whose copies must be encrypted too.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = &str> {
        let whole = self.is_sensitive.then_some(&self.value);
        let parts = self.credentials.iter().filter_map(|path| select_path(&self.value, path));
        whole.into_iter().chain(parts).filter_map(Json::as_str)
    }

    pub(crate) fn value_at(&self, path: &[Selector]) -> Option<&Json> {
        select_path(&self.value, path)
    }

    /// Returns `true` if a committed file sets a value at or below `path` to `scalar`, and no credential equals it.
    pub(crate) fn has_plain_value(&self, path: &[Selector], scalar: &Json) -> bool {
        let is_at = |path: &[Selector]| self.value_at(path).is_some_and(|value| contains_scalar(value, scalar));
        let is_plain = self.is_from_file && self.exposure != Exposure::Private && !self.is_sensitive;

        is_plain && is_at(path) && !self.credentials.iter().any(|path| is_at(path))
    }

    /// Returns `true` if the part at `path` contains a credential, or lies inside one.
    pub(crate) fn has_credential_at(&self, path: &[Selector]) -> bool {
        self.credentials.iter().any(|credential| credential.starts_with(path) || path.starts_with(credential))
    }
}

/// Reads the environment, the files that Terraform loads from `root`, and `files`, in Terraform's order of precedence.
pub(crate) fn read_assignments(root: &Path, files: &[PathBuf]) -> Result<Assignments> {
    let mut assignments = Assignments::default();
    for (variable, value) in std::env::vars_os() {
        if let Some(variable) = variable.to_str()
            && let Some(name) = variable.strip_prefix("TF_VAR_")
            && let Ok(value) = value.into_string()
        {
            assignments.values.insert(name.to_owned(), Assignment::Environment(value));
        }
    }

    // Each file overrides the environment and the files before it.
    for file in &loaded_files(root, files) {
        let is_json = file.extension().is_some_and(|extension| extension == "json");
        for (name, value) in labeled_entries(&parse_file(file)?) {
            let assignment =
                if is_json { Assignment::Json(value.clone()) } else { Assignment::Expression(to_native_syntax(value)) };
            assignments.values.insert(name.clone(), assignment);
            assignments.files.insert(name.clone(), file.clone());
        }
    }
    Ok(assignments)
}

fn loaded_files(root: &Path, files: &[PathBuf]) -> Vec<PathBuf> {
    // Terraform loads `*.auto.tfvars` and `*.auto.tfvars.json` in lexical order.
    let mut automatic: Vec<_> =
        std::fs::read_dir(root).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    automatic.retain(|path| path.to_string_lossy().trim_end_matches(".json").ends_with(".auto.tfvars"));
    automatic.sort();

    let standard = ["terraform.tfvars", "terraform.tfvars.json"].map(|name| root.join(name));
    standard.iter().chain(&automatic).chain(files).filter(|file| file.is_file()).cloned().collect()
}

impl Evaluator<'_> {
    pub(super) fn root_variable(&mut self, name: &str, block: &Block) -> Term {
        let assignment = self.assignments.values.get(name).cloned();
        let is_uncertain = matches!(assignment, None | Some(Assignment::Inferred(_) | Assignment::Undecided));
        let passed = assignment.map(|assignment| self.assigned_value(assignment, block));
        let term = self.apply_declaration(block, passed);

        // The value includes any defaults from a private file.
        let declared = term.inputs();
        if let Some(file) = declared.names.iter().find(|name| self.private_files.contains_key(*name)) {
            self.private_files.insert(format!("var.{name}").into(), Arc::clone(file));
        }
        let exposure = self.variable_exposure(name, block).max(declared.exposure);
        let is_external = self.is_external(name, block);

        // Terraform never stores an ephemeral value, so discard it and let the user decide whether to add it to the
        // stack.
        let is_ephemeral = block.body["ephemeral"] == true;
        let value = term.value().filter(|value| !is_ephemeral || value.is_null());

        let inputs = Inputs {
            is_secret: block.is_sensitive() || is_ephemeral,
            exposure,
            is_uncertain: is_uncertain || declared.is_uncertain,
            ..Inputs::named(&format!("var.{name}"))
        };
        let credentials = assigned_credentials(name, value.as_ref().filter(|_| is_external));
        let has_private_keys = exposure == Exposure::Private || is_credential_name(name);
        let source = Source {
            kind: SourceKind::Variable(name.to_owned()),
            value,
            inputs,
            sensitive_paths: Vec::new(),
            parts: PartExposures::of_credentials(credentials),
            keys: if has_private_keys { MapKeys::Private } else { MapKeys::Declared },
        };
        let is_set = Some(matches!(term.form, Form::Set(_)));
        Form::Read(Read { source: Arc::new(source), path: Vec::new(), is_set }).into()
    }

    pub(super) fn describe_variable(&mut self, name: &str, block: &Block) -> RootVariable {
        let term = self.variable(&ModulePath::default(), name);
        let inputs = term.inputs();
        let value = term.value().unwrap_or_default();
        let is_external = self.is_external(name, block);
        let credentials = assigned_credentials(name, is_external.then_some(&value));

        let default = self.apply_declaration(block, None);
        let exposure = if let Form::Read(read) = &term.form { read.source.inputs.exposure } else { Exposure::Private };

        RootVariable {
            value,
            default: default.value().filter(|_| default.inputs().exposure != Exposure::Private),
            description: self.description(block),
            is_sensitive: inputs.is_secret,
            is_external,
            is_from_file: self.assignments.files.contains_key(name),
            is_per_workspace: self.assignments.per_workspace.contains(name),
            exposure,
            credentials,
        }
    }

    fn is_external(&mut self, name: &str, block: &Block) -> bool {
        self.assignments.values.contains_key(name) || !self.is_quotable(block, "default")
    }

    fn variable_exposure(&mut self, name: &str, block: &Block) -> Exposure {
        let Assignments { values, files, per_workspace, concealed } = &self.assignments;
        let exposure = match (values.get(name), files.get(name)) {
            (None, _) if block.has_argument("default") => Exposure::Code,
            (Some(Assignment::Json(_) | Assignment::Expression(_)), Some(file)) => {
                if concealed.contains(name) && self.repository.is_only_declared(file) {
                    Exposure::Private
                } else if self.repository.publishes(file, self.root) {
                    Exposure::Committed
                } else {
                    let path = relative(file, self.root).unwrap_or_else(|| file.display().to_string());
                    self.private_files.insert(format!("var.{name}").into(), path.trim_start_matches("./").into());
                    Exposure::Private
                }
            }
            _ => Exposure::Private,
        };

        if per_workspace.contains(name) { exposure.max(Exposure::PerWorkspace) } else { exposure }
    }

    fn assigned_value(&mut self, assignment: Assignment, block: &Block) -> Term {
        let declared_type = block.body["type"].as_str().map(strip_interpolation);
        let is_primitive = matches!(declared_type, None | Some("string" | "number" | "bool"));

        match assignment {
            Assignment::Json(value) | Assignment::Inferred(value) => Term::constant(value),
            Assignment::Environment(text) if is_primitive => Term::constant(text),
            Assignment::Environment(source) | Assignment::Expression(source) => match parse_expr(source.trim()) {
                Ok(expression) => self.evaluate(&Scope::default(), &expression),
                Err(_) => Term::unknown(),
            },
            Assignment::Undecided => Term::unknown(),
        }
    }

    /// Infers the value of each unset variable from the state, if all arguments that use the variable agree.
    pub(super) fn infer_missing_variables(&mut self, objects: &[StoredObject<'_>]) {
        let names = self.configuration.variable_names();
        if !names.iter().any(|name| self.variable(&ModulePath::default(), name).is_unknown()) {
            return;
        }

        // Collect the stored values of the arguments that use each variable.
        let mut uses = HashMap::new();
        for object in objects {
            if let Some(arguments) = self.arguments(object) {
                collect_uses(&arguments, &without_types(object.attributes), &mut uses);
            }
        }

        for (name, mut values) in uses {
            // Exactly one value remains if all uses agree.
            values.dedup();
            if let Ok([value]) = <[Json; 1]>::try_from(values) {
                self.assignments.values.insert(name, Assignment::Inferred(value));
            }
        }

        // The cached terms were evaluated without the inferred values.
        self.cache.clear();
    }
}

/// Returns the parts of a variable's assigned value that look like credentials.
fn assigned_credentials(name: &str, assigned: Option<&Json>) -> Vec<Vec<Selector>> {
    match assigned {
        None | Some(Json::Bool(_) | Json::Number(_)) => Vec::new(),
        Some(_) if is_credential_name(name) => vec![Vec::new()],
        Some(value) => credential_paths(value),
    }
}

fn contains_scalar(value: &Json, scalar: &Json) -> bool {
    match value {
        Json::Array(items) => items.iter().any(|item| contains_scalar(item, scalar)),
        Json::Object(entries) => entries.values().any(|entry| contains_scalar(entry, scalar)),
        _ => value == scalar,
    }
}

fn collect_uses(term: &Term, stored: &Json, uses: &mut HashMap<String, Vec<Json>>) {
    match (&term.form, stored) {
        // Providers store null or an empty string for a null argument.
        (_, Json::Null) => {}
        (_, Json::String(text)) if text.is_empty() => {}
        (Form::Read(read), _) => {
            if let SourceKind::Variable(name) = &read.source.kind
                && read.source.value.is_none()
            {
                uses.entry(name.clone()).or_default().push(stored.clone());
            }
        }
        (Form::Map(entries), _) => {
            for (name, entry) in entries.iter() {
                collect_uses(entry, &stored[name], uses);
            }
        }
        // Only match lists of one element. A longer list may be a set, which the state stores in a different order.
        (Form::List(items), Json::Array(stored)) if items.len() == 1 && stored.len() == 1 => {
            collect_uses(&items[0], &stored[0], uses)
        }
        _ => {}
    }
}
