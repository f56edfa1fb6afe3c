//! Reproduces the variables that Pulumi ESC gives to a stack's program and providers.

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_hosts::restart;
use serde_json::Value as Json;

use super::project::Project;
use super::scratch::ORGANIZATION;
use super::{Stack, command};
use crate::command::Command;
use crate::{Error, Result};

/// Pulumi's name for the values that a stack's file defines itself.
const INLINE_ENVIRONMENT: &str = "yaml";

/// The variable that tells a restarted process which stack's environment has been applied. Comparing the values would
/// not work, since dynamic credentials differ each time an environment is opened.
const APPLIED_MARKER: &str = "DENOBRIDGE_INTERNAL_ESC_STACK";

#[derive(Default)]
pub(super) struct Environment {
    variables: BTreeMap<String, String>,
    /// The contents of temporary files, by the variable that holds the path.
    files: BTreeMap<String, String>,
}

impl Environment {
    pub(super) fn is_empty(&self) -> bool {
        self.variables.is_empty() && self.files.is_empty()
    }

    /// Sets the variables of a command, and writes the files to `private_dir`.
    pub(super) fn apply(&self, mut command: Command, private_dir: &Path) -> Result<Command> {
        for (name, value) in &self.variables {
            command = command.env(name, value);
        }

        for (index, (name, content)) in self.files.iter().enumerate() {
            let path = private_dir.join(format!("esc-{index}"));
            std::fs::write(&path, content).map_err(Error::io("write", &path))?;
            command = command.env(name, path);
        }
        Ok(command)
    }
}

/// Merges the `values` of a later ESC import into `target`. ESC exports only scalars.
fn merge(target: &mut BTreeMap<String, String>, values: &Json) {
    for (name, value) in values.as_object().into_iter().flatten() {
        match value {
            Json::Array(_) | Json::Object(_) => target.remove(name),
            Json::Null => target.insert(name.clone(), String::new()),
            Json::String(text) => target.insert(name.clone(), text.clone()),
            Json::Bool(_) | Json::Number(_) => target.insert(name.clone(), value.to_string()),
        };
    }
}

impl Stack<'_> {
    /// Returns the owner of an existing stack in Pulumi Cloud.
    fn organization(&self) -> Option<&str> {
        let (organization, _) = self.name.split_once('/')?;
        (organization != ORGANIZATION).then_some(organization)
    }

    pub(super) async fn list_environments(&self, project: &Project) -> Result<Vec<String>> {
        if self.organization().is_none() {
            return Ok(Vec::new());
        }

        let json = self.command("config env ls").args(["--json"]).run().await?;
        let mut names: Vec<String> =
            serde_json::from_str(&json).map_err(|error| Error::invalid_json("the list of ESC environments", &error))?;

        // List the inline environment only if it sets variables or files. Check the stack's file for this, since Pulumi
        // does not list the inline values of a managed environment.
        if let Some(values) = project.stack_settings(self.short_name())["environment"].get("values") {
            names.retain(|name| name != INLINE_ENVIRONMENT);
            if values.get("environmentVariables").is_some() || values.get("files").is_some() {
                names.push(INLINE_ENVIRONMENT.to_owned());
            }
        }
        Ok(names)
    }

    pub(super) async fn open_environment(&self) -> Result<Environment> {
        let mut environment = Environment::default();
        let organization = self.organization().unwrap_or_default();

        for name in &self.environments {
            if name == INLINE_ENVIRONMENT {
                return Err(Error::new(format!(
                    "the stack {} defines ESC variables inline, which only Pulumi can open",
                    self.name
                ))
                .hint("move them to a named environment, and import that in the stack"));
            }

            // An environment name without a project belongs to the ESC project `default`.
            let default_project = if name.contains('/') { "" } else { "default/" };
            let qualified_name = format!("{organization}/{default_project}{name}");
            let json = command(self.dir, "env open").args([qualified_name.as_str(), "--format=json"]).run().await?;

            let values: Json =
                serde_json::from_str(&json).map_err(|error| Error::invalid_json("the ESC environment", &error))?;
            merge(&mut environment.variables, &values["environmentVariables"]);
            merge(&mut environment.files, &values["files"]);
        }
        Ok(environment)
    }

    /// Restarts this process with the stack's environment variables, if there are any, so that providers use the
    /// stack's servers.
    pub(crate) async fn enter_environment(&self) -> Result<()> {
        // If the marker is set, this process is already the restarted one.
        if let Ok(applied) = std::env::var(APPLIED_MARKER) {
            if applied == self.name {
                return Ok(());
            }
            return Err(Error::new(format!("the ESC environment of {applied} selects another stack, {}", self.name))
                .hint("pass the full name to --stack"));
        }

        let Environment { mut variables, files } = self.open_environment().await?;

        // Restarting replaces this process, so it could not clean up temporary files. Require that `pulumi env run` has
        // already created them.
        for (name, content) in &files {
            let path = std::env::var_os(name).unwrap_or_default();
            if !std::fs::read_to_string(path).is_ok_and(|current| current == *content) {
                return Err(Error::new(format!(
                    "the stack's ESC environment has the file {name}, but this shell does not"
                ))
                .hint("run this command with `pulumi env run ORGANIZATION/PROJECT/ENVIRONMENT -- denobridge ...`"));
            }
            variables.remove(name);
        }
        if variables.is_empty() {
            return Ok(());
        }

        // The restart only returns if it fails.
        variables.insert(APPLIED_MARKER.to_owned(), self.name.clone());
        let error = restart::with_variables(variables);
        Err(Error::new(format!("failed to apply the stack's ESC environment: {error}")))
    }
}
