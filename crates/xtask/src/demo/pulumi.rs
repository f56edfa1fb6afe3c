//! The demo under Pulumi, with a YAML program, a local backend and the plugin on PATH.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};

use super::HostContext;
use super::lifecycle::{self, DesiredFile, Host, PlannedAction};
use crate::process;
use crate::project::install_binary;

/// The type of a scripted resource in the generic package.
const RESOURCE_TOKEN: &str = "denobridge:index:Script";
const URN: &str = "urn:pulumi:demo::denobridge-demo::denobridge:index:Script::note";

/// A Pulumi project of one resource.
pub(super) struct PulumiHost<'stage> {
    stage: HostContext<'stage>,
    pulumi: PathBuf,
}

impl<'stage> PulumiHost<'stage> {
    /// Installs the plugin and creates a stack.
    pub(super) fn prepare(stage: HostContext<'stage>, pulumi: &Path) -> Result<Self> {
        install_binary(&stage.binary, &stage.path("plugin"), "pulumi-resource-denobridge")?;
        for dir in ["state", "home"] {
            std::fs::create_dir(stage.path(dir)).with_context(|| format!("failed to create the folder {dir}"))?;
        }

        let host = Self { stage, pulumi: pulumi.to_path_buf() };
        host.stage.write("Pulumi.yaml", "name: denobridge-demo\nruntime: yaml\n")?;
        host.run(&["stack", "init", "demo"])?;
        Ok(host)
    }

    fn command(&self, arguments: &[&str]) -> Result<Command> {
        let mut command = Command::new(&self.pulumi);
        xtask::pulumi::isolate(&mut command, &self.stage.path("home"), &self.stage.path("state"));
        command.current_dir(self.stage.dir()).args(arguments).arg("--non-interactive");
        command.env("PATH", self.stage.tools.path_env(&[&self.stage.path("plugin")])?);
        Ok(command)
    }

    fn run(&self, arguments: &[&str]) -> Result<String> {
        println!("    $ pulumi {}", lifecycle::format_subcommand(arguments));
        let output = process::capture(&mut self.command(arguments)?)?.into_stdout()?;
        self.stage.print_verbose(&output);
        Ok(output)
    }

    fn exported_resources(&self) -> Result<Vec<Value>> {
        let exported = process::capture(&mut self.command(&["stack", "export"])?)?.into_stdout()?;
        let mut exported: Value = serde_json::from_str(&exported).context("the exported stack is not valid JSON")?;
        match exported["deployment"]["resources"].take() {
            Value::Array(resources) => Ok(resources),
            _ => Ok(Vec::new()),
        }
    }

    fn write_program(&self, desired: &DesiredFile) -> Result<()> {
        let program = json!({
            "name": "denobridge-demo",
            "runtime": "yaml",
            "resources": {
                "note": {
                    "type": RESOURCE_TOKEN,
                    "properties": {
                        "path": self.stage.script,
                        "props": desired.props(),
                        "permissions": { "allow": ["read", "write"] },
                    },
                },
            },
        });
        // JSON values are valid YAML, and the program stays readable.
        self.stage.write("Pulumi.yaml", &format!("{program:#}\n"))
    }
}

impl Host for PulumiHost<'_> {
    fn dir(&self) -> &Path {
        self.stage.dir()
    }

    fn plan(&mut self, desired: &DesiredFile) -> Result<PlannedAction> {
        self.write_program(desired)?;

        let preview = self.run(&["preview", "--refresh", "--json", "--show-sames"])?;
        let preview: Value = serde_json::from_str(&preview).context("pulumi preview printed invalid JSON")?;
        let steps = preview["steps"].as_array().context("the preview lists no steps")?;

        // The refresh is a separate step, and a replacement is reported as three steps.
        let mut operations: Vec<&str> = steps
            .iter()
            .filter(|step| step["urn"] == URN)
            .filter_map(|step| step["op"].as_str())
            .filter(|operation| *operation != "refresh")
            .collect();
        operations.sort_unstable();

        match operations.as_slice() {
            ["same"] => Ok(PlannedAction::None),
            ["create"] => Ok(PlannedAction::Create),
            ["update"] => Ok(PlannedAction::Update),
            operations if operations.contains(&"replace") => Ok(PlannedAction::Replace),
            other => bail!("unexpected Pulumi plan: {other:?}"),
        }
    }

    fn apply(&mut self, desired: &DesiredFile) -> Result<()> {
        self.write_program(desired)?;
        self.run(&["up", "--yes", "--refresh", "--skip-preview"]).map(drop)
    }

    fn reimport(&mut self, desired: &DesiredFile) -> Result<()> {
        self.run(&["state", "delete", URN, "--yes"])?;

        let id = json!({
            "id": desired.path,
            "path": self.stage.script,
            "props": desired.props(),
            "permissions": { "allow": ["read", "write"] },
        });
        let id = id.to_string();

        let import = [
            "import",
            RESOURCE_TOKEN,
            "note",
            &id,
            "--yes",
            "--protect=false",
            "--generate-code=false",
            "--skip-preview",
        ];
        self.run(&import).map(drop)
    }

    fn state(&mut self) -> Result<Option<Value>> {
        let mut resources = self.exported_resources()?;
        let resource = resources.iter_mut().find(|resource| resource["urn"] == URN);
        Ok(resource.map(|resource| resource["outputs"]["state"].take()))
    }

    fn destroy(&mut self) -> Result<()> {
        self.run(&["destroy", "--yes", "--skip-preview"])?;

        let remaining = self.exported_resources()?.len();
        ensure!(remaining == 0, "{remaining} resources are left in the stack");
        Ok(())
    }
}
