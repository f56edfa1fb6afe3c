//! `denobridge try`: runs one script in the embedded host, which validates every response against Terraform's rules,
//! and prints each request and response.

mod args;
mod generic;
mod lifecycle;
mod schema;
mod session;
mod state_file;
mod stateless;
#[cfg(test)]
mod tests;
mod typed;
mod used_permissions;

use std::fs::File;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;
use denobridge_deno::command::{ConfigurationFile, Location};
use denobridge_deno::imports::Project;
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::host::Host;
use denobridge_script_provider::generic::{RESOURCE, Runtime};

use super::local::interrupt::InterruptHandler;
use super::local::printer::Printer;
use super::local::style::Style;
use super::local::summary::RunSummary;
use super::local::{self, SetupError, permission_list};
use args::{InspectMode, ScriptInputs, ScriptKind};
use session::ResourceSession;
use state_file::StateFile;

pub(super) use args::TryArgs;

/// One invocation of the command.
struct TryContext<'r> {
    arguments: &'r TryArgs,
    inputs: ScriptInputs,
    printer: &'r Arc<Printer>,
    interrupts: &'r InterruptHandler,
    runtime: &'r Runtime,
}

/// The script as a component of a running provider, with the inputs in that provider's format.
struct ScriptTarget {
    host: Host,
    kind: ScriptKind,
    type_name: String,
    /// The configuration to create, followed by each update.
    configurations: Vec<Value>,
    import: Option<String>,
    /// Function arguments.
    call: Vec<Value>,
    is_typed: bool,
    /// The methods and options that a resource's schema declares.
    lifecycle: Option<Lifecycle>,
}

/// Runs the command. Exits with 1 on failure.
pub(super) async fn run(arguments: &TryArgs) -> ExitCode {
    let mut printer = Printer::new(Box::new(std::io::stdout()), Style::for_stdout(), arguments.verbosity());
    if let Some(path) = &arguments.record {
        match File::create(path) {
            Ok(file) => printer = printer.with_recording(Box::new(file)),
            Err(error) => {
                printer.failure(&format!("failed to write --record {}: {error}", path.display()));
                return ExitCode::FAILURE;
            }
        }
    }
    printer.redactor().hide_credentials(&arguments.script);
    let printer = Arc::new(printer);
    super::library_copy::warn_about_edits(arguments.script.as_ref());

    let runtime = Runtime::with_dev_tools(arguments.dev_tools());
    let interrupts = InterruptHandler::default();
    let _listener = interrupts.listen(&printer, &runtime);

    let succeeded = run_with(arguments, &printer, &interrupts, &runtime).await;
    if succeeded { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

async fn run_with(
    arguments: &TryArgs,
    printer: &Arc<Printer>,
    interrupts: &InterruptHandler,
    runtime: &Runtime,
) -> bool {
    let outcome = match arguments.read_inputs() {
        Ok(inputs) => TryContext { arguments, inputs, printer, interrupts, runtime }.execute().await,
        Err(message) => Err(message.into()),
    };
    runtime.shutdown().await;

    match outcome {
        Ok(succeeded) => succeeded,
        Err(error) => {
            error.print(printer);
            false
        }
    }
}

impl TryContext<'_> {
    async fn execute(mut self) -> Result<bool, SetupError> {
        let arguments = self.arguments;
        if let Some(error) = self.config_encoding_error() {
            self.printer.diagnostic(&Diagnostic::warning("Invalid Deno configuration", error));
        }

        if arguments.only == Some(InspectMode::Schema) {
            let outcome = self.load_schema().await?.outcome;
            self.printer.print_line(&schema::render_schema(&arguments.script, outcome)?);
            return Ok(true);
        }

        let recorder = self.runtime.dev_tools().recorder.as_deref();
        if recorder.is_some() {
            permission_list::ensure_supported(&self.inputs.settings).await?;
        }

        let mut use_schema = !arguments.no_schema;
        if let Some(path) = &arguments.state
            && let Some((state, launch)) = StateFile::new(path.clone()).read_with_launch()?
        {
            // Keep using the generic provider if it created the object, whose stored props may not match the schema.
            use_schema &= state.type_name != RESOURCE;

            // `--refresh` and `--destroy` use the stored launch settings for any that the command line omits.
            if let Some(launch) = launch
                && (arguments.refresh || arguments.destroy)
            {
                self.inputs.launch.merge_defaults(launch);
            }
        }

        // A script without a usable schema runs through the generic provider.
        let typed = if use_schema { typed::build_target(&self).await? } else { None };
        let target = match typed {
            Some(target) => target,
            None => generic::build_target(&self, arguments.kind.unwrap_or(ScriptKind::Resource)).await?,
        };
        let has_passed = run_target(&self, &target).await?;

        if let Some(recorder) = recorder {
            // Scripts may use permissions while they shut down.
            self.runtime.shutdown().await;
            used_permissions::print(&self, recorder, &target, has_passed);
        }
        Ok(has_passed)
    }

    fn config_encoding_error(&self) -> Option<Hinted> {
        let working_dir = std::env::current_dir().ok()?;
        let location = Location::parse(&self.arguments.script, &working_dir).ok()?;
        let configuration = ConfigurationFile::parse(self.inputs.launch.config_file.as_deref(), &working_dir).ok()?;

        Project::find(&configuration, location.file().and_then(Path::parent)).encoding_error()
    }

    async fn load_schema(&self) -> Result<schema::ScriptSchemaResult, String> {
        let config_file = self.inputs.launch.config_file.as_deref();
        schema::load_schema(&self.arguments.script, config_file, &self.inputs.settings, &self.interrupts.stop).await
    }
}

async fn run_target(run: &TryContext<'_>, target: &ScriptTarget) -> Result<bool, SetupError> {
    let TryContext { arguments, printer, .. } = run;
    let name = instance_name(&redact_urls(&arguments.script));

    // Cleanup uses a host that the first interrupt does not cancel.
    let cleanup = target.host.with_call(local::call_context(printer, &run.interrupts.abort));

    if target.kind != ScriptKind::Resource {
        let mut summary = RunSummary::new(printer);
        stateless::run(target, &cleanup, &mut summary, &name).await?;
        return Ok(summary.print_summary("all steps passed"));
    }

    let resource = target.host.resource(&target.type_name, &name)?;
    let mut session = ResourceSession::new(resource, printer, target, run.runtime);

    // With a state file, run a single operation and keep the object for later commands.
    if let Some(path) = &arguments.state {
        let launch = target.is_typed.then(|| run.inputs.launch.clone());
        let file = StateFile::new(path.clone()).with_launch(launch);
        lifecycle::run_step(&mut session, printer, arguments, target, &file).await?;
        return Ok(session.print_summary("done"));
    }

    // Without a state file, `--import` and `--plan` only show their result.
    if let Some(id) = &target.import {
        printer.heading("import");
        session.import(id).await;
        return Ok(session.print_summary("the object can be imported; nothing was changed"));
    }

    if arguments.plan {
        printer.heading("plan");
        if let Some(raw_config) = target.configurations.first()
            && let Some(config) = session.validate_config(raw_config)
        {
            session.plan(&config, None).await;
        }
        return Ok(session.print_summary("planned; nothing was changed"));
    }

    // By default, run the whole lifecycle, and delete the object even if a step failed.
    let state = lifecycle::run_lifecycle(&mut session, printer, target).await;
    if let Some(state) = state {
        session.set_resource(cleanup.resource(&target.type_name, &name)?);
        lifecycle::clean_up(&mut session, printer, &state).await;
    }
    Ok(session.print_summary("all lifecycle steps passed"))
}

/// The instance name for messages: the script's file stem, converted to an identifier.
fn instance_name(script: &str) -> String {
    let stem = Path::new(script).file_stem().unwrap_or_default().to_string_lossy();
    let name = stem.replace(|c: char| !c.is_ascii_alphanumeric(), "_");

    if name.trim_matches('_').is_empty() { "script".to_owned() } else { name }
}
