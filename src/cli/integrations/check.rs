//! `denobridge integrations check`: validates a configuration and tests its integrations.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::hinted::{Hint, Hinted};
use denobridge_integrations::configuration::{
    AmbiguousConfigError, ConfigSearch, Configuration, ConfigurationErrors, Discovery, GATE, Integration, VARIABLE,
};
use denobridge_integrations::process::{self, Client, Limits};
use denobridge_integrations::protocol::{Host, Initialize, PROTOCOL_VERSION, ShutdownReason};
use denobridge_integrations::{CheckEvents, Hook, ci_commands};
use denobridge_package_support::identity::VERSION;
use denobridge_process::children::Watcher;
use denobridge_process::shell;
use thiserror::Error;

use super::events::{EventSet, HookEvent, LoadEventsError};
use super::{CheckArgs, display};
use crate::integrations::ProcessLauncher;

const MISSING_PLAN_WARNING: &str =
    "  warning: the next event lacks `plan`, because a report does not store the plan document";

/// An error that occurs before any integration starts.
#[derive(Debug, Error)]
pub(super) enum CheckError {
    #[error("{0}")]
    Configuration(#[from] ConfigurationErrors),
    #[error("{0}")]
    MultipleFiles(#[from] AmbiguousConfigError),
    #[error("no integration configuration file found")]
    NotFound,
    #[error("found {file}, but automatically discovered files are not trusted to start programs")]
    Untrusted { file: String },
    #[error("{0}")]
    Events(#[from] LoadEventsError),
    #[error("invalid built-in sample plan: {0}")]
    SamplePlan(String),
    #[error("unknown integration {name:?}, expected one of: {known}")]
    UnknownName { name: String, known: String },
}

impl Hint for CheckError {
    fn hint(&self) -> Option<String> {
        match self {
            Self::NotFound => Some("pass the path to a file, or create integrations.toml".to_owned()),
            Self::Untrusted { file } => Some(format!(
                "run `denobridge integrations check {}`, set {VARIABLE} or {GATE}=1, or pass `--no-start` to only \
                 validate the file",
                shell::quote_path(Path::new(file))
            )),
            Self::Events(error) => error.hint(),
            Self::Configuration(_) | Self::MultipleFiles(_) | Self::SamplePlan(_) | Self::UnknownName { .. } => None,
        }
    }
}

/// Returns whether every integration responded.
pub(super) async fn run(arguments: &CheckArgs) -> Result<bool, CheckError> {
    let file = match arguments.file.as_ref().or(arguments.integrations.as_ref()) {
        Some(file) => file.clone(),
        None => find_config(arguments.no_start)?,
    };
    let configuration = Configuration::read(&file)?;
    println!("{}: {}", file.display(), display::format_count(configuration.integrations.len()));

    let selected = select_integrations(&configuration, &arguments.only)?;

    // `--no-start` only validates and prints the configuration, so no integration can fail to respond.
    if arguments.no_start {
        for integration in &selected {
            print!("{}", display::format_integration(integration));
        }
        return Ok(true);
    }

    let events = match &arguments.events {
        Some(path) => EventSet::read(path)?,
        None => EventSet::samples(),
    };
    let adapter = CheckEvents::new(&configuration).map_err(CheckError::SamplePlan)?;

    let mut succeeded = true;
    for integration in selected {
        print!("\n{}", display::format_integration(&integration));
        succeeded &= check_integration(integration, &events, &adapter).await;
    }
    Ok(succeeded)
}

/// Locates the configuration file. As in a run, a discovered file is untrusted, but it can still be validated.
fn find_config(validate_only: bool) -> Result<PathBuf, CheckError> {
    let variable = |name: &str| std::env::var_os(name);
    let working_dir = std::env::current_dir().unwrap_or_default();
    let search = ConfigSearch { variable: &variable, named: None, working_directory: &working_dir };

    let to_relative = |file: PathBuf| file.strip_prefix(&working_dir).map(Path::to_path_buf).unwrap_or(file);
    match search.find()? {
        Discovery::Nothing => Err(CheckError::NotFound),
        Discovery::File(file) => Ok(to_relative(file)),
        Discovery::Gated(file) if validate_only => {
            println!("This file is not enabled. To enable it, set {VARIABLE} to its path, or set {GATE}=1.");
            Ok(to_relative(file))
        }
        Discovery::Gated(file) => Err(CheckError::Untrusted { file: to_relative(file).display().to_string() }),
    }
}

fn select_integrations(configuration: &Configuration, only: &[String]) -> Result<Vec<Arc<Integration>>, CheckError> {
    let configured_names: Vec<&str> = configuration.integrations.iter().map(|integration| &*integration.name).collect();
    if let Some(name) = only.iter().find(|name| !configured_names.contains(&name.as_str())) {
        return Err(CheckError::UnknownName { name: name.clone(), known: configured_names.join(", ") });
    }

    let mut selected = configuration.integrations.clone();
    if !only.is_empty() {
        selected.retain(|integration| only.iter().any(|name| **name == *integration.name));
    }
    Ok(selected)
}

/// Starts an integration, sends it each matching event in order, and prints the results. Returns whether every call got a
/// response.
async fn check_integration(integration: Arc<Integration>, events: &EventSet, adapter: &CheckEvents) -> bool {
    let Some(first) = events.all.first() else { return true };

    let launcher = Arc::new(ProcessLauncher::new(Watcher::shared()));
    let params = initialize_params(&integration, first);
    let client = Client::new(integration, launcher, params, Limits::default(), Arc::new(StderrSink));

    let succeeded = match client.start().await {
        Ok(()) => send_events(&client, events, adapter).await,
        Err(failure) => {
            print_escaped(&format!("  error: {failure}\n"));
            false
        }
    };

    for warning in client.take_remarks() {
        print_escaped(&format!("  warning: {warning}\n"));
    }

    client.shutdown(ShutdownReason::Complete).await;
    succeeded
}

/// Sends the events to a running integration.
async fn send_events(client: &Client, events: &EventSet, adapter: &CheckEvents) -> bool {
    // A hard integration that would never be called cannot enforce its policy, so it fails the check.
    if let Some(denial) = client.unenforceable().await {
        print_escaped(&format!("  error: {}\n", process::lines(&denial).join("\n  ")));
        return false;
    }

    let integration = client.integration();
    let mut succeeded = true;
    let mut in_scope = 0;
    let mut calls = 0;

    for event in &events.all {
        // Skip the events of other providers. Count the rest, to explain the outcome if no hook is called.
        let provider = event.summary.run.provider.as_ref();
        let type_name = event.summary.resource.as_ref().map(|resource| &*resource.type_name);
        if provider.is_some_and(|provider| !integration.is_for(&provider.address, type_name)) {
            continue;
        }
        in_scope += 1;

        let outcome = match client.wants(event.hook, type_name, event.summary.action).await {
            // The integration does not subscribe to this event.
            Ok(false) => continue,
            Ok(true) => {
                let params = events.params_for(event, integration, adapter);
                if adapter.includes_plan(integration, event.hook) && params.get("plan").is_none() {
                    let hint = "test this rule with `denobridge integrations review`";
                    println!("{}", Hinted::new(MISSING_PLAN_WARNING).or_hint(hint).indented());
                }

                let payload = params.to_string();
                if let Some(lines) = CheckEvents::literals_warning(&payload) {
                    println!("  warning: {}", lines.join("\n  "));
                }
                client.call(event.hook, &Arc::from(payload)).await
            }
            Err(failure) => Err(failure),
        };
        calls += 1;

        match outcome {
            Ok(result) => print_escaped(&display::format_result(event, &result)),
            Err(failure) => {
                succeeded = false;
                print_escaped(&display::format_row(event, &format!("error: {failure}")));

                // Every later call would fail too, so report the failure only once.
                if failure.is_lasting() {
                    break;
                }
            }
        }
    }

    if calls == 0 {
        println!("  initialized, but no hooks were called: {}", events.explain_no_events(integration, in_scope));
    }
    succeeded
}

/// Prints text that quotes an integration or an event.
fn print_escaped(text: &str) {
    print!("{}", ci_commands::escape(text));
}

fn initialize_params(integration: &Integration, first: &HookEvent) -> Initialize {
    let run = first.summary.run.clone();
    let kind = run.host;
    let name = kind.tool().executable_name();

    Initialize {
        core_version: VERSION.to_owned(),
        protocol_version: PROTOCOL_VERSION,
        available_hooks: Hook::ALL.to_vec(),
        host: Host { name: name.to_owned(), version: None, kind },
        run,
        settings: integration.settings.clone(),
    }
}

/// Writes integration logs to stderr.
struct StderrSink;

impl LogSink for StderrSink {
    fn enabled(&self, level: LogLevel) -> bool {
        level >= LogLevel::Info
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, _: &[(&str, &str)]) {
        if self.enabled(level) {
            let name = module.strip_prefix("integration.").unwrap_or(module);
            eprintln!("[{name}] {}", ci_commands::escape(message));
        }
    }
}
