//! `denobridge check`: takes the resources of a typed package through their lifecycle against the real service.
//!
//! [`target`] selects the resources and validates their examples, [`parents`] creates the objects that they
//! need, [`lifecycle`] runs them, [`diff`] finds out why a plan is not empty, and [`report`] prints the findings.

mod args;
mod diff;
mod lifecycle;
mod parents;
mod report;
mod target;

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::process::ExitCode;
use std::sync::Arc;

use denobridge_scripts::generic::Runtime;
use serde_json::json;

use super::local::interrupt::InterruptHandler;
use super::local::package::{PermissionHint, ProviderSettings};
use super::local::permissions::PermissionFlags;
use super::local::printer::{Printer, Verbosity};
use super::local::style::Style;
use super::local::summary::RunSummary;
use super::local::{self, SetupError};
use lifecycle::LifecycleRunner;
use parents::ParentResources;
use target::CheckTarget;

pub(super) use args::CheckArgs;

const PERMISSION_HINT: PermissionHint = PermissionHint(|entry| {
    format!("hint: add {entry:?} to `permissions` in denobridge.json, then grant it with --allow or --allow-requested")
});

/// Runs the command. Exits with 1 if there is any finding.
pub(super) async fn run(arguments: &CheckArgs) -> ExitCode {
    let verbosity = if arguments.verbose { Verbosity::Script } else { Verbosity::Results };
    let printer = Arc::new(Printer::new(Box::new(std::io::stdout()), Style::for_stdout(), verbosity));
    let runtime = Runtime::default();
    let outcome = check(arguments, &printer, &runtime).await;
    runtime.shutdown().await;
    match outcome.inspect_err(|failure| failure.print(&printer)) {
        Ok(true) => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    }
}

async fn check(arguments: &CheckArgs, printer: &Arc<Printer>, runtime: &Runtime) -> Result<bool, SetupError> {
    printer.print_line("denobridge check creates, updates and deletes real objects.");
    let settings = ProviderSettings::parse(
        arguments.config.as_deref(),
        arguments.sensitive_config.as_deref(),
        arguments.deno.as_deref(),
    )?;
    let permissions = PermissionFlags::parse(arguments.allow_requested, &arguments.allow, &arguments.deny)?;
    let (package, subjects) = target::load(arguments, &settings, &permissions).await?;
    ensure_permissions_granted(&subjects, &permissions)?;

    let interrupts = InterruptHandler::default();
    let host =
        local::start_host(settings.build_provider(&package, runtime, PERMISSION_HINT)?, printer, &interrupts.stop)
            .await?;
    settings.configure(&host, json!(permissions), printer).await?;
    let cleanup = host.with_call(local::call_context(printer, &interrupts.abort));

    let mut summary = RunSummary::new(printer);
    let mut ready = Vec::new();
    let selected: Vec<_> = subjects.iter().filter(|subject| subject.is_selected).collect();
    for &subject in &selected {
        let validated = async {
            let parents = parents::required_parents(subject, &subjects, &host)?;
            // Where possible, an invalid example is found before anything is created.
            if parents.is_empty() {
                subject.validate_examples(&subject.examples, &host, printer).await?;
            }
            Ok::<_, String>(parents)
        };
        match validated.await {
            Ok(parents) => ready.push((subject, parents)),
            Err(reason) => summary.fail(&subject.type_name, &reason),
        }
    }
    if !ready.is_empty() {
        let names: Vec<_> = ready.iter().map(|(subject, _)| subject.type_name.as_str()).collect();
        printer.print_line(&format!("Resources: {}", names.join(", ")));
        if !arguments.yes {
            confirm()?;
        }
    }

    let _listener = interrupts.listen(printer);
    let mut leftovers = Vec::new();
    for (subject, required) in ready.iter().take_while(|_| !interrupts.stop.is_cancelled()) {
        printer.heading(&format!("{} ({})", subject.type_name, subject.script.file));
        let (resource, resource_cleanup) = (subject.resource_host(&host)?, subject.resource_host(&cleanup)?);
        let mut parents = ParentResources::default();
        let prepared = async {
            for parent in required {
                (!interrupts.stop.is_cancelled()).then_some(())?;
                parents.create(parent, &host, &mut summary).await?;
            }
            let examples: Vec<_> =
                subject.examples.iter().map(|example| parents.resolve_refs(example, &host)).collect();
            let configurations = subject.validate_examples(&examples, &host, printer).await;
            configurations.inspect_err(|reason| summary.fail(&subject.type_name, reason)).ok()
        };
        if let Some(configurations) = prepared.await {
            let reporter = report::Reporter::new(subject, &resource, &mut summary);
            let mut lifecycle = LifecycleRunner::new(&resource, reporter, &interrupts.stop);
            lifecycle.run(&configurations, !arguments.skip_import).await;
            leftovers.extend(lifecycle.clean_up(&resource_cleanup).await);
        }
        leftovers.extend(parents.clean_up(&cleanup, &mut summary).await);
    }
    if interrupts.stop.is_cancelled() {
        summary.fail("interrupted", "the check was interrupted");
    }
    if !leftovers.is_empty() {
        printer.blank_line();
        summary.fail("cleanup", "these objects may still exist; delete them manually:");
        leftovers.iter().for_each(|object| printer.note(object));
    }
    Ok(summary.print_summary(&format!("{} of {} resources passed", ready.len(), selected.len())))
}

/// Fails early if the scripts request permissions and the command line grants none.
fn ensure_permissions_granted(subjects: &[CheckTarget], permissions: &PermissionFlags) -> Result<(), String> {
    let requested: BTreeSet<_> =
        subjects.iter().filter(|it| it.is_selected).flat_map(|it| &it.script.asks).map(String::as_str).collect();
    if requested.is_empty() || !permissions.grants_nothing() {
        return Ok(());
    }
    Err(format!(
        "the package requests permissions that are not granted: {}\n  \
         hint: grant all of them with --allow-requested, or some with --allow LIST",
        Vec::from_iter(requested).join(", ")
    ))
}

fn confirm() -> Result<(), String> {
    if !std::io::stdin().is_terminal() {
        return Err(
            "cannot ask for confirmation without a terminal; nothing was created\n  hint: pass --yes".to_owned()
        );
    }
    eprint!("Create real objects? [y/N] ");
    let mut reply = String::new();
    std::io::stdin().read_line(&mut reply).map_err(|error| format!("failed to read the confirmation: {error}"))?;
    match reply.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err("cancelled; nothing was created".to_owned()),
    }
}
