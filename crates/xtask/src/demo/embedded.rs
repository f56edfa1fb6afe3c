//! The demo under `denobridge try`, which needs only Deno.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, bail};
use serde_json::Value;

use super::HostContext;
use super::lifecycle::{DesiredFile, Host, PlannedAction};
use crate::process;

/// The host that runs `denobridge try` with a local state file.
pub(super) struct EmbeddedHost<'stage> {
    stage: HostContext<'stage>,
}

impl<'stage> EmbeddedHost<'stage> {
    /// Starts with an empty directory.
    pub(super) fn prepare(stage: HostContext<'stage>) -> Self {
        Self { stage }
    }

    fn run(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(&self.stage.binary);
        command.current_dir(self.stage.dir()).env("PATH", self.stage.tools.path_env(&[])?);
        command.arg("try").arg(&self.stage.script).args(["--state", "state.json"]);
        command.args(["--allow", "read,write"]).args(arguments);

        let quoted: Vec<String> = arguments.iter().map(|argument| process::shell_quote(argument)).collect();
        println!("    $ denobridge try file.ts --state state.json --allow read,write {}", quoted.join(" "));

        let output = process::capture(&mut command)?.into_stdout()?;
        self.stage.print_verbose(&output);
        Ok(output)
    }
}

impl Host for EmbeddedHost<'_> {
    fn dir(&self) -> &Path {
        self.stage.dir()
    }

    fn plan(&mut self, desired: &DesiredFile) -> Result<PlannedAction> {
        let output = self.run(&["--props", &desired.props().to_string(), "--plan"])?;
        match output.lines().find_map(|line| line.strip_prefix("plan: ")) {
            Some("no change") => Ok(PlannedAction::None),
            Some("create") => Ok(PlannedAction::Create),
            Some("update") => Ok(PlannedAction::Update),
            Some("replace") => Ok(PlannedAction::Replace),
            other => bail!("`denobridge try` plans {other:?}:\n{output}"),
        }
    }

    fn apply(&mut self, desired: &DesiredFile) -> Result<()> {
        self.run(&["--props", &desired.props().to_string()]).map(drop)
    }

    fn reimport(&mut self, desired: &DesiredFile) -> Result<()> {
        std::fs::remove_file(self.stage.path("state.json"))?;
        let id = desired.path.display().to_string();
        self.run(&["--props", &desired.props().to_string(), "--import", &id]).map(drop)
    }

    fn state(&mut self) -> Result<Option<Value>> {
        let path = self.stage.path("state.json");
        if !path.exists() {
            return Ok(None);
        }

        let mut stored: Value = serde_json::from_str(&std::fs::read_to_string(path)?)?;
        // A dynamic value is stored with its type.
        Ok(stored.pointer_mut("/attributes/state/value").map(Value::take))
    }

    fn destroy(&mut self) -> Result<()> {
        self.run(&["--destroy"]).map(drop)
    }
}
