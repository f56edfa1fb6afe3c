//! The demo under Terraform. A development override replaces the registry.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};

use super::HostContext;
use super::lifecycle::{self, DesiredFile, Host, PlannedAction};
use crate::process;
use crate::project::install_binary;
use crate::terraform::{isolate, quote_hcl, render_cli_config};

const RESOURCE_ADDRESS: &str = "denobridge_resource.note";

/// A Terraform working directory.
pub(super) struct TerraformHost<'stage> {
    stage: HostContext<'stage>,
    terraform: PathBuf,
}

impl<'stage> TerraformHost<'stage> {
    /// Installs the provider and writes a CLI configuration that uses it.
    pub(super) fn prepare(stage: HostContext<'stage>, terraform: &Path) -> Result<Self> {
        let provider_folder = stage.path("provider");
        install_binary(&stage.binary, &provider_folder, "terraform-provider-denobridge")?;

        let cli_config = render_cli_config(&[("denobridge.invalid/local/denobridge", &provider_folder)]);
        stage.write("terraform.rc", &cli_config)?;
        Ok(Self { stage, terraform: terraform.to_path_buf() })
    }

    fn command(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = Command::new(&self.terraform);
        isolate(&mut command, &self.stage.path("terraform.rc"));
        command.current_dir(self.stage.dir()).args(arguments).env("PATH", self.stage.tools.path_env(&[])?);
        Ok(command)
    }

    fn run(&self, arguments: &[&str]) -> Result<String> {
        let mut command = self.command(arguments)?;
        println!("    $ terraform {}", lifecycle::format_subcommand(arguments));
        let output = process::capture(&mut command)?.into_stdout()?;
        self.stage.print_verbose(&output);
        Ok(output)
    }

    fn write_configuration(&self, desired: &DesiredFile) -> Result<()> {
        let script = quote_hcl(&self.stage.script.display());
        let path = quote_hcl(&desired.path.display());
        let content = quote_hcl(&desired.content);
        let mode = quote_hcl(&desired.mode);

        let text = format!(
            r#"terraform {{
  required_providers {{
    denobridge = {{ source = "denobridge.invalid/local/denobridge" }}
  }}
}}

resource "denobridge_resource" "note" {{
  path = {script}
  props = {{
    path    = {path}
    content = {content}
    mode    = {mode}
  }}
  permissions = {{ allow = ["read", "write"] }}
}}
"#
        );
        self.stage.write("main.tf", &text)
    }
}

impl Host for TerraformHost<'_> {
    fn dir(&self) -> &Path {
        self.stage.dir()
    }

    fn plan(&mut self, desired: &DesiredFile) -> Result<PlannedAction> {
        self.write_configuration(desired)?;
        self.run(&["plan", "-input=false", "-no-color", "-out=plan.bin"])?;

        // Only needed to read the plan as JSON.
        let output = process::capture(&mut self.command(&["show", "-json", "plan.bin"])?)?.into_stdout()?;
        let plan: Value = serde_json::from_str(&output).context("terraform show printed invalid JSON")?;
        let changes = plan["resource_changes"].as_array().context("the plan lists no resources")?;
        ensure!(changes.len() == 1, "the plan contains {} resources, expected 1", changes.len());

        match &changes[0]["change"]["actions"] {
            actions if *actions == json!(["no-op"]) => Ok(PlannedAction::None),
            actions if *actions == json!(["create"]) => Ok(PlannedAction::Create),
            actions if *actions == json!(["update"]) => Ok(PlannedAction::Update),
            actions if *actions == json!(["delete", "create"]) => Ok(PlannedAction::Replace),
            actions => bail!("unexpected Terraform plan: {actions}"),
        }
    }

    fn apply(&mut self, desired: &DesiredFile) -> Result<()> {
        self.write_configuration(desired)?;
        self.run(&["apply", "-input=false", "-no-color", "-auto-approve"]).map(drop)
    }

    fn reimport(&mut self, desired: &DesiredFile) -> Result<()> {
        self.run(&["state", "rm", RESOURCE_ADDRESS])?;

        let id = json!({
            "id": desired.path,
            "path": self.stage.script,
            "props": desired.props(),
            "permissions": { "allow": ["read", "write"] },
        });
        self.run(&["import", "-input=false", "-no-color", RESOURCE_ADDRESS, &id.to_string()]).map(drop)
    }

    fn state(&mut self) -> Result<Option<Value>> {
        let output = process::capture(&mut self.command(&["show", "-json"])?)?.into_stdout()?;
        let mut state: Value = serde_json::from_str(&output).context("terraform show printed invalid JSON")?;
        let resource = state.pointer_mut("/values/root_module/resources/0/values/state");
        Ok(resource.map(Value::take))
    }

    fn destroy(&mut self) -> Result<()> {
        self.run(&["destroy", "-input=false", "-no-color", "-auto-approve"]).map(drop)
    }
}
