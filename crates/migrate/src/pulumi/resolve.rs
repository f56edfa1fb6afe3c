//! Asks Pulumi which stack a command applies to, before anything is scanned or edited.

use std::path::Path;

use denobridge_hosts::pulumi_state::Deployment;
use serde_json::Value as Json;

use super::project::Project;
use super::{Stack, command};
use crate::console::Console;
use crate::{Error, Options, Result};

/// The stack to use if none is specified or selected.
const DEFAULT_STACK: &str = "dev";

/// A project, its stack and that stack's state. Neither the project nor the stack need exist.
pub(crate) struct ResolvedStack<'a> {
    pub project: Option<Project>,
    pub stack: Stack<'a>,
    pub deployment: Option<Deployment>,
}

impl<'a> ResolvedStack<'a> {
    pub(crate) async fn read(options: &'a Options) -> Result<Self> {
        let dir = options.pulumi_folder.as_path();
        let from_variable = std::env::var("PULUMI_STACK").ok().filter(|name| !name.is_empty());
        let requested = options.stack.as_deref().or(from_variable.as_deref());

        let mut stack = Stack::new(dir, requested.unwrap_or(DEFAULT_STACK));
        let Some(mut project) = Project::read(dir)? else {
            return Ok(Self { project: None, stack, deployment: None });
        };

        // Use the requested stack. Without a request, try the selected stack and then the default one.
        let mut name = qualified_name(dir, requested).await?;
        if name.is_none() && requested.is_none() {
            name = qualified_name(dir, Some(DEFAULT_STACK)).await?;
        }
        let Some(name) = name else {
            // The stack does not exist. Treat it as new, unless the user may have meant an existing one.
            ensure_unambiguous(dir, requested).await?;
            return Ok(Self { project: Some(project), stack, deployment: None });
        };

        stack.name = name;
        stack.environments = stack.list_environments(&project).await?;
        let deployment = stack.export().await?;
        if let Some(deployment) = &deployment {
            project.add_native_packages(deployment);
        }
        Ok(Self { project: Some(project), stack, deployment })
    }

    /// Like [`Self::read`], and prints the result.
    pub(crate) async fn read_and_print(options: &'a Options, console: &mut Console) -> Result<Self> {
        let resolved = Self::read(options).await?;
        resolved.stack.print(resolved.project.as_ref(), resolved.deployment.is_some(), console);
        Ok(resolved)
    }
}

impl Stack<'_> {
    pub(crate) fn print(&self, project: Option<&Project>, exists: bool, console: &mut Console) {
        let status = if exists { "" } else { " (not created yet)" };
        console.print_step(&format!("Stack: {}{status} in {}", self.name, self.dir.display()));

        if !self.environments.is_empty() {
            console.print_step(&format!("ESC environments: {}", self.environments.join(", ")));
        }

        let packages: Vec<_> = project.into_iter().flat_map(Project::package_names).collect();
        if !packages.is_empty() {
            console.print_step(&format!("Existing packages: {}", packages.join(", ")));
        }
    }
}

/// Returns the full name of the given stack, or else of the selected one. Returns `None` if there is no such stack.
async fn qualified_name(dir: &Path, name: Option<&str>) -> Result<Option<String>> {
    let mut show = command(dir, "stack").args(["--show-name", "--fully-qualify-stack-names"]);
    if let Some(name) = name {
        show = show.args([format!("--stack={name}")]);
    }

    let output = show.output().await?;
    if output.succeeded {
        return Ok(Some(output.stdout.trim().to_owned()));
    }

    // Pulumi has no machine-readable form of these errors. Any other failure must not select another stack.
    let is_missing = ["no stack named", "no stack selected"].iter().any(|text| output.stderr.contains(text));
    if is_missing { Ok(None) } else { Err(output.to_error("")) }
}

/// Fails if the user may have meant an existing stack instead of a new one.
async fn ensure_unambiguous(dir: &Path, requested: Option<&str>) -> Result<()> {
    // A name that includes its organization can refer to only one stack.
    if requested.is_some_and(|name| name.contains('/')) {
        return Ok(());
    }

    let json = command(dir, "stack ls").args(["--json", "--fully-qualify-stack-names"]).run().await?;
    let stacks: Vec<Json> =
        serde_json::from_str(&json).map_err(|error| Error::invalid_json("the list of stacks", &error))?;

    // A short name may mean a stack of another organization. Without a name, any stack may be the intended one.
    let candidates: Vec<_> = stacks
        .iter()
        .filter_map(|stack| stack["name"].as_str())
        .filter(|name| requested.is_none() || name.rsplit('/').next() == requested)
        .collect();
    if candidates.is_empty() {
        return Ok(());
    }

    let problem = match requested {
        Some(name) => format!("your default organization has no stack {name}"),
        None => "no stack is selected".to_owned(),
    };
    Err(Error::new(format!("{problem}, but the project has {}", candidates.join(", ")))
        .hint("pass the full name to --stack, or run `pulumi stack select`"))
}
