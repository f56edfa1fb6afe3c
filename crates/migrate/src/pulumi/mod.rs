//! Reads and writes a Pulumi stack.

mod environment;
pub(crate) mod project;
mod resolve;
pub(crate) mod scratch;

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_hosts::pulumi_preview::{Digest, Step};
use denobridge_hosts::pulumi_state::{Deployment, DeploymentError, Properties, STACK_TYPE, urn_name, urn_token};
use denobridge_process::shell::Shell;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use serde::Deserialize;
use serde_json::Value as Json;

pub(crate) use self::resolve::ResolvedStack;
use crate::command::Command;
use crate::rehearsal::PlannedChange;
use crate::work_dir::concurrent_change_error;
use crate::{Error, Result};

pub(crate) fn command(dir: &Path, subcommand: &str) -> Command {
    Command::new("pulumi", dir, subcommand)
        .args(["--non-interactive", "--color=never"])
        .env("PULUMI_ENABLE_STREAMING_JSON_PREVIEW", "false")
}

/// A stack, which need not exist.
pub(crate) struct Stack<'a> {
    dir: &'a Path,
    /// The name, which is fully qualified if the stack exists.
    pub name: String,
    /// The ESC environments that the stack imports, in order.
    pub environments: Vec<String>,
    /// Whether the objects were read with overridden provider settings, so that a rehearsal must refresh them.
    pub has_overridden_settings: bool,
}

/// A stack's configuration, by `NAMESPACE:KEY`.
pub(crate) type StackConfig = BTreeMap<String, ConfigValue>;

/// A value in a stack's configuration.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ConfigValue {
    #[serde(default)]
    pub value: String,
    #[serde(default)]
    pub secret: bool,
    /// The parsed form of `value`, if it is a list or an object.
    pub object_value: Option<Json>,
}

/// Returns the keys in a package's namespace, which the engine passes to its default provider.
pub(crate) fn default_provider_settings(config: &StackConfig, package: &str) -> PropertyMap {
    let prefix = format!("{package}:");

    let mut settings = PropertyMap::new();
    for (key, setting) in config.range(prefix.clone()..) {
        let Some(name) = key.strip_prefix(&prefix) else { break };
        let value = PropertyValue::from(setting.value.as_str());
        settings.insert(name.to_owned(), if setting.secret { value.into_secret() } else { value });
    }
    settings
}

/// Parses the output of `pulumi stack export`.
pub(crate) fn parse_deployment(text: &str) -> Result<Deployment> {
    Deployment::parse(text).map_err(|error| match error {
        DeploymentError::Invalid(error) => Error::invalid_json("the Pulumi state", &error),
        DeploymentError::UnsupportedVersion(_) => Error::new(error),
    })
}

pub(crate) type PreviewStep = Step<Properties>;

impl PlannedChange {
    pub(crate) fn from_step(step: &PreviewStep) -> Option<Self> {
        // Skip steps that change nothing, and the `create-replacement` and `delete-replaced` steps that duplicate a
        // `replace`.
        if matches!(step.op.as_str(), "same" | "read" | "refresh") || step.op.contains("-replace") {
            return None;
        }

        let token = urn_token(&step.urn);
        if token == STACK_TYPE {
            return None;
        }

        Some(Self {
            action: step.op.clone(),
            id: step.urn.clone(),
            title: format!("{token} {}", urn_name(&step.urn)),
            properties: step.diff_reasons.clone().unwrap_or_default(),
            before: step.old_state.as_ref().map(|entry| entry.outputs.clone()).into(),
            after: step.new_state.as_ref().map(|entry| entry.inputs.clone()).into(),
            unknown: Vec::new(),
        })
    }
}

impl<'a> Stack<'a> {
    fn new(dir: &'a Path, name: &str) -> Self {
        Self { dir, name: name.to_owned(), environments: Vec::new(), has_overridden_settings: false }
    }

    fn command(&self, subcommand: &str) -> Command {
        command(self.dir, subcommand).args(["--stack", &self.name])
    }

    /// Formats a `pulumi` command on this stack for the user to run.
    pub(crate) fn format_command<'w>(&self, words: impl IntoIterator<Item = &'w str>) -> String {
        let shell = Shell::current();
        let prefix = shell.format_command(["pulumi", "-C", &self.dir.to_string_lossy(), "-s", &self.name]);
        format!("{prefix} {}", shell.format_command(words))
    }

    /// Returns the unqualified stack name, as it appears in URNs.
    pub(crate) fn short_name(&self) -> &str {
        self.name.rsplit('/').next().unwrap_or(&self.name)
    }

    /// Returns the state with its secrets in plaintext, or `None` if the stack does not exist.
    pub(crate) async fn export(&self) -> Result<Option<Deployment>> {
        let output = self.command("stack export").args(["--show-secrets"]).output().await?;
        if output.succeeded {
            parse_deployment(&output.stdout).map(Some)
        } else if output.stderr.contains("no stack named") {
            Ok(None)
        } else {
            Err(output.to_error(""))
        }
    }

    /// Exports the state with its secrets still encrypted.
    pub(crate) async fn export_encrypted(&self) -> Result<String> {
        self.command("stack export").run().await
    }

    /// Replaces the state. Pulumi checks its integrity and encrypts its secrets.
    pub(crate) async fn import(&self, deployment: &Deployment) -> Result<()> {
        let document = deployment.document().to_string();
        self.command("stack import").stdin(document).run().await?;
        Ok(())
    }

    /// Ensures that the state has a secrets provider, which `pulumi stack import` needs to encrypt secrets.
    ///
    /// A new stack in Pulumi Cloud has none until its first operation, so this refreshes the stack if it is empty. Such
    /// a refresh calls no resource provider.
    pub(crate) async fn ensure_secrets_provider(&self, mut deployment: Deployment) -> Result<Deployment> {
        if !deployment.has_secrets_provider() && deployment.resources.is_empty() {
            self.command("refresh").args(["--yes", "--skip-preview"]).run().await?;
            deployment = self
                .export()
                .await?
                .filter(|exported| exported.resources.is_empty())
                .ok_or_else(concurrent_change_error)?;
        }

        if deployment.has_secrets_provider() {
            return Ok(deployment);
        }
        Err(Error::new("the stack's state has no secrets provider").hint("run `pulumi stack change-secrets-provider`"))
    }

    /// Creates the stack, and selects it only if no other one is selected.
    pub(crate) async fn create(&self) -> Result<()> {
        let has_selection = command(self.dir, "stack").args(["--show-name"]).output().await?.succeeded;

        let mut init = self.command("stack init");
        if has_selection {
            init = init.args(["--no-select"]);
        }
        init.run().await?;
        Ok(())
    }

    pub(crate) async fn read_config(&self) -> Result<StackConfig> {
        let json = self.command("config").args(["--json", "--show-secrets"]).run().await?;
        serde_json::from_str(&json).map_err(|error| Error::invalid_json("the stack's configuration", &error))
    }

    pub(crate) async fn set_config(&self, key: &str, value: &str, is_secret: bool) -> Result<()> {
        let flag = if is_secret { "--secret" } else { "--plaintext" };
        // Pulumi strips one trailing line break from stdin, so append one to keep the value intact.
        let line_ending = if cfg!(windows) { "\r\n" } else { "\n" };

        self.command("config set").args([flag, key]).stdin(format!("{value}{line_ending}")).run().await?;
        Ok(())
    }

    /// Sets plaintext values with one command. Each has the format of `pulumi config --json`.
    pub(crate) async fn set_all_config(&self, values: &[(String, Json)]) -> Result<()> {
        let values: Json = values.iter().cloned().collect();
        self.command("config set-all").args(["--json", &values.to_string()]).run().await?;
        Ok(())
    }

    /// Runs a preview. The steps include unchanged resources.
    pub(crate) async fn preview(&self, refreshes: bool) -> Result<Vec<PreviewStep>> {
        run_preview(self.command("preview"), refreshes).await
    }
}

async fn run_preview(preview: Command, refreshes: bool) -> Result<Vec<PreviewStep>> {
    let mut arguments = vec!["--json", "--show-sames"];
    if refreshes {
        arguments.push("--refresh");
    }

    let output = preview.args(arguments).output().await?;
    let parsed = serde_json::from_str::<Digest<Properties>>(&output.stdout);
    if output.succeeded {
        let preview = parsed.map_err(|error| Error::invalid_json("the output of `pulumi preview`", &error))?;
        return Ok(preview.steps);
    }

    // A failed preview may print no valid JSON, in which case the error contains only stderr.
    let diagnostics = parsed.unwrap_or_default().diagnostics;
    let messages: Vec<_> = diagnostics
        .iter()
        .filter(|diagnostic| diagnostic["severity"] == "error" || diagnostic["severity"] == "info#err")
        .filter_map(|diagnostic| diagnostic["message"].as_str())
        .collect();
    let resources = diagnostics.iter().filter_map(failed_resource);
    Err(output.to_error(&messages.join("\n")).with_resources(resources))
}

/// Returns the URN and the message of an error about a single resource.
fn failed_resource(diagnostic: &Json) -> Option<(String, String)> {
    if diagnostic["severity"] != "error" {
        return None;
    }

    // Ignore Pulumi's built-in types, such as the stack and its providers.
    let urn = diagnostic["urn"].as_str().filter(|urn| !urn.contains("::pulumi:"))?;
    let message = diagnostic["message"].as_str()?;
    Some((urn.to_owned(), message.to_owned()))
}

/// Generates a random ID for a provider resource or a state's lineage.
pub(crate) fn random_uuid() -> String {
    let digits = format!("{:032x}", rand::random::<u128>());
    [0..8, 8..12, 12..16, 16..20, 20..32].map(|group| &digits[group]).join("-")
}
