//! Runs `tests/support/key_service.py`, the secrets provider of the cases' Pulumi stacks.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result};
use denobridge_test_support::project_root;

/// The running service. It exits when its stdin is closed, even if this process is killed.
pub(crate) struct KeyService {
    process: Child,
    /// The variables that make Pulumi use the service.
    pub environment: BTreeMap<String, String>,
}

impl KeyService {
    pub(crate) fn start() -> Result<Self> {
        let mut command = Command::new("python3");
        command.arg(project_root().join("tests/support/key_service.py")).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().context("failed to run python3")?;
        let mut line = String::new();
        BufReader::new(process.stdout.take().context("stdout is not piped")?).read_line(&mut line)?;
        let environment = serde_json::from_str(&line).context("the key service did not start")?;
        Ok(Self { process, environment })
    }
}

impl Drop for KeyService {
    fn drop(&mut self) {
        // `wait` closes stdin first.
        let _ = self.process.wait();
    }
}
