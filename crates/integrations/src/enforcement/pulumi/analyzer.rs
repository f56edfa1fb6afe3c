//! Checks the values that become known during a Pulumi update, as a policy pack.
//!
//! The process that runs the command serves the protocol. The executable that Pulumi starts only announces its port.

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_command::CommandLine;
use denobridge_process::files::link_executable;
use denobridge_process::{inspect, program};
use serde_json::Value as Json;
use tokio::sync::mpsc;

use super::support::{AnalyzedResource, AnalyzerRequest};
use super::update_plan::UNKNOWN;
use crate::enforcement::runner::{CommandRunner, Session};
use crate::enforcement::{is_at_least, print_line};
use crate::protocol::Action;
use crate::pulumi_preview::{PreviewStep, ResourceChange};
use crate::saved_plan::mute_step_outputs;

const EXECUTABLE_NAME: &str = "pulumi-analyzer-denobridge";
const PORT_ENV_VAR: &str = "DENOBRIDGE_RUN_ANALYZER";

/// The first version that accepts an executable as a policy pack.
const MIN_PULUMI_VERSION: [u32; 2] = [3, 255];

pub(super) struct Analyzer {
    executable: PathBuf,
    port: u16,
    requests: mpsc::Receiver<AnalyzerRequest>,
    /// The values that integrations have checked, by URN.
    checked: HashMap<String, AnalyzedResource>,
}

impl Analyzer {
    /// Starts the analyzer server. Returns `None` if Pulumi is too old to use it.
    pub(super) async fn start(runner: &CommandRunner<'_>, session: &Session) -> io::Result<Option<Self>> {
        if !is_supported(runner.command(None)).await {
            return Ok(None);
        }

        let executable = session.dir.path().join(EXECUTABLE_NAME).with_extension(std::env::consts::EXE_EXTENSION);
        link_executable(&std::env::current_exe()?, &executable)?;

        let (sender, requests) = mpsc::channel(1);
        let port = runner.pulumi.serve_analyzer(sender)?;
        Ok(Some(Self { executable, port, requests, checked: HashMap::new() }))
    }

    /// Adds denobridge's policy pack to `command`, after any policy packs that the user passed.
    pub(super) fn attach(&self, command: &mut Command, line: &CommandLine) {
        // `--policy-pack` and `--policy-pack-config` take comma-separated values, so quote them.
        let path = self.executable.to_string_lossy().replace('"', "\"\"");
        command.arg(format!("--policy-pack=\"{path}\"")).env(PORT_ENV_VAR, self.port.to_string());

        // Pulumi requires a configuration for every pack or for none.
        if line.option("policy-pack-config").is_some() {
            command.arg("--policy-pack-config=\"\"");
        }
    }

    /// Returns the URNs of the steps that the update is certain to check again, because an input is still unknown.
    ///
    /// The plugin of a guarded step checks its own inputs instead.
    pub(super) fn pending_urns(&self, steps: &[PreviewStep]) -> BTreeSet<String> {
        steps
            .iter()
            .filter(|step| !step.is_guarded)
            .filter_map(|step| self.checked.get(&*step.urn))
            .filter(|resource| resource.inputs.values().any(contains_unknown))
            .map(|resource| resource.urn.clone())
            .collect()
    }

    /// Handles the engine's analyzer requests until `command` completes.
    ///
    /// `check` is called for each resource that is new or whose values have changed. Its second argument holds the
    /// values that were last accepted for that resource, if any.
    pub(super) async fn serve_during<T>(
        &mut self,
        command: impl Future<Output = T>,
        mut check: impl AsyncFnMut(&AnalyzedResource, Option<&AnalyzedResource>) -> Result<(), String>,
    ) -> T {
        let serving = async {
            while let Some(AnalyzerRequest { resource, reply }) = self.requests.recv().await {
                let previous = self.checked.get(&resource.urn);
                let result = if previous == Some(&resource) { Ok(()) } else { check(&resource, previous).await };

                if result.is_ok() {
                    self.checked.insert(resource.urn.clone(), resource);
                }

                // Ignore a closed channel, since the engine may have been interrupted.
                let _ = reply.send(result);
            }
            std::future::pending().await
        };

        tokio::select! {
            result = command => result,
            result = serving => result,
        }
    }
}

fn contains_unknown(value: &Json) -> bool {
    match value {
        Json::Array(items) => items.iter().any(contains_unknown),
        Json::Object(fields) => fields.values().any(contains_unknown),
        _ => value == UNKNOWN,
    }
}

async fn is_supported(mut pulumi: Command) -> bool {
    pulumi.arg("version").env("PULUMI_SKIP_UPDATE_CHECK", "true").stdin(Stdio::null());
    mute_step_outputs(&mut pulumi);

    let Ok(output) = tokio::process::Command::from(pulumi).output().await else { return false };
    is_at_least(&String::from_utf8_lossy(&output.stdout), MIN_PULUMI_VERSION)
}

/// Returns the previewed change, updated with the resource's current values.
///
/// The action comes from the preview, because the engine does not send it to analyzers.
pub(super) fn current_change(
    previewed: Option<&ResourceChange>,
    resource: &AnalyzedResource,
    has_new_inputs: bool,
) -> ResourceChange {
    let mut change = match previewed {
        Some(change) => change.clone(),
        None => ResourceChange {
            is_component: resource.provider_inputs.is_none(),
            ..ResourceChange::new(resource.urn.clone(), Action::Create)
        },
    };
    change.is_removal = false;
    change.provider_inputs.clone_from(&resource.provider_inputs);

    if has_new_inputs {
        let state = change.new.get_or_insert_default();
        let previewed_inputs = state.inputs.replace(resource.inputs.clone()).unwrap_or_default();

        // A previewed output is outdated if its input has changed or is gone.
        if let Some(outputs) = &mut state.outputs {
            outputs.retain(|name, _| previewed_inputs.get(name) == resource.inputs.get(name));
        }

        if matches!(change.action, Action::NoOp | Action::Delete) {
            change.action = Action::Update;
        }
    }

    change
}

/// If Pulumi started this process as a policy pack, runs it until the engine exits.
#[must_use]
pub fn run_as_policy_pack(program: &Path, first_argument: Option<&str>) -> Option<ExitCode> {
    if program::normalized_name(program).as_deref() == Some(EXECUTABLE_NAME) {
        println!("{}", std::env::var(PORT_ENV_VAR).ok()?);

        // The engine holds stdin open, and stops the process when it is done.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        return Some(ExitCode::SUCCESS);
    }

    // Pulumi passes the engine's address to policy packs and to providers. Only its own command line tells them apart.
    first_argument?.parse::<std::net::SocketAddr>().ok()?;
    if !is_policy_pack_of_parent(program) {
        return None;
    }

    print_line(
        &Hinted::new(
            "error: denobridge cannot be a policy pack on its own, because Pulumi sends no deletions to a policy pack",
        )
        .or_hint("use `denobridge run -- pulumi up`, which adds the policy pack and checks deletions too")
        .to_string(),
    );
    Some(ExitCode::FAILURE)
}

fn is_policy_pack_of_parent(program: &Path) -> bool {
    let arguments = inspect::parent_id().map(inspect::arguments).unwrap_or_default();
    let line = CommandLine::parse(arguments.get(1..).unwrap_or_default(), |name| std::env::var(name).ok());

    let values = line.values("policy-pack");
    values.iter().flat_map(|value| value.split(',')).any(|pack| Path::new(pack).file_name() == program.file_name())
}
