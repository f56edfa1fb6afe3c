//! Reads and writes a Terraform or OpenTofu workspace.

pub(crate) mod configuration;
pub(crate) mod sensitivity;
pub(crate) mod state;

use std::path::Path;

use serde_json::Value as Json;

use self::state::State;
use crate::command::{Command, shell_word};
use crate::report::Change;
use crate::{Error, Options, Result};

/// The tool that manages a Terraform state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flavor {
    /// Terraform.
    Terraform,
    /// OpenTofu.
    OpenTofu,
}

impl Flavor {
    pub(crate) fn program(self) -> &'static str {
        if self == Self::OpenTofu { "tofu" } else { "terraform" }
    }

    /// The hostname of provider addresses that specify none.
    pub(crate) fn registry(self) -> &'static str {
        if self == Self::OpenTofu { "registry.opentofu.org" } else { "registry.terraform.io" }
    }
}

/// The selected workspace of a root module.
pub(crate) struct Workspace<'a> {
    pub folder: &'a Path,
    pub flavor: Flavor,
}

impl<'a> Workspace<'a> {
    pub fn new(options: &'a Options) -> Self {
        Self { folder: &options.terraform_folder, flavor: options.flavor }
    }

    fn command(&self, subcommand: &str) -> Command {
        Command::new(self.flavor.program(), self.folder, subcommand).arguments(["-no-color"])
    }

    /// The start of a command for the user to run. It names the workspace, because the user may select another one.
    pub async fn command_line(&self, subcommand: &str) -> Result<String> {
        let workspace = shell_word(self.command("workspace show").run().await?.trim());
        let folder = shell_word(&self.folder.to_string_lossy());
        Ok(format!("TF_WORKSPACE={workspace} {} -chdir={folder} {subcommand}", self.flavor.program()))
    }

    /// The state as JSON, or an empty string if there is none.
    pub async fn pull(&self) -> Result<String> {
        if !self.folder.is_dir() {
            return Ok(String::new());
        }
        self.command("state pull").run().await.map_err(|error| match self.flavor {
            Flavor::Terraform if error.0.contains("Unsupported") => error.hint("for OpenTofu, pass --tool opentofu"),
            _ => error,
        })
    }

    /// Replaces the state. The tool takes the lock, and rejects the state unless its serial is the highest.
    pub async fn push(&self, state: &State) -> Result<()> {
        let json = serde_json::to_vec(state).map_err(Error::new)?;
        self.command("state push").arguments(["-"]).input(json).run().await.map(drop)
    }

    pub async fn init(&self) -> Result<()> {
        self.command("init").arguments(["-input=false"]).run().await.map(drop)
    }

    pub async fn format(&self, code: String) -> Result<String> {
        self.command("fmt").arguments(["-"]).input(code).run().await
    }

    /// Runs a plan with these input variables, unless the environment already sets them.
    pub async fn plan<'v>(&self, variables: impl Iterator<Item = (&'v str, &'v str)>) -> Result<Vec<Change>> {
        let variables = variables.map(|(name, value)| (format!("TF_VAR_{name}"), value));
        let variables = variables.filter(|(name, _)| std::env::var_os(name).is_none());
        let plan = self.command("plan").arguments(["-input=false", "-json"]);
        let output = variables.fold(plan, |plan, (name, value)| plan.variable(&name, value)).output().await?;
        let events = output.stdout.lines().filter_map(|line| serde_json::from_str::<Json>(line).ok());
        let text = |json: &Json| json.as_str().unwrap_or_default().to_owned();
        let (mut changes, mut errors) = (Vec::new(), String::new());
        for event in events {
            let (change, diagnostic) = (&event["change"], &event["diagnostic"]);
            if event["type"] == "planned_change" && change["action"] != "read" {
                let (action, resource) = (text(&change["action"]), text(&change["resource"]["addr"]));
                changes.push(Change { action, resource, properties: Vec::new() });
            } else if diagnostic["severity"] == "error" {
                let parts = ["address", "summary", "detail"].map(|field| text(&diagnostic[field]));
                errors += &(parts.into_iter().filter(|it| !it.is_empty()).collect::<Vec<_>>().join(": ") + "\n");
            }
        }
        if output.succeeded { Ok(changes) } else { Err(output.failure(&errors)) }
    }
}
