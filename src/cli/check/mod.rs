//! `denobridge check`: takes the resources of a typed package through their lifecycle against the real service.
//!
//! [`subject`] selects the resources and validates their examples, [`parents`] creates the objects that they
//! need, [`lifecycle`] runs them, [`difference`] finds out why a plan is not empty, and [`report`] prints the findings.

mod arguments;
mod difference;
mod lifecycle;
mod parents;
mod report;
mod subject;

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::process::ExitCode;
use std::sync::Arc;

use denobridge_scripts::generic::Runtime;
use serde_json::json;

use super::local::findings::Findings;
use super::local::interrupt::Interrupts;
use super::local::package::{PermissionHint, Settings};
use super::local::permissions::PermissionFlags;
use super::local::printer::{Printer, Verbosity};
use super::local::style::Style;
use super::local::{self, Failure};
use lifecycle::Lifecycle;
use parents::Parents;
use subject::Subject;

pub(super) use arguments::Arguments;

const PERMISSION_HINT: PermissionHint = PermissionHint(|entry| {
    format!("hint: add {entry:?} to `permissions` in denobridge.json, then grant it with --allow or --allow-requested")
});

/// Runs the command. Exits with 1 if there is any finding.
pub(super) async fn run(arguments: &Arguments) -> ExitCode {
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

async fn check(arguments: &Arguments, printer: &Arc<Printer>, runtime: &Runtime) -> Result<bool, Failure> {
    printer.text("denobridge check creates, updates and deletes real objects.");
    let settings =
        Settings::parse(arguments.config.as_deref(), arguments.sensitive_config.as_deref(), arguments.deno.as_deref())?;
    let permissions = PermissionFlags::parse(arguments.allow_requested, &arguments.allow, &arguments.deny)?;
    let (package, subjects) = subject::load(arguments, &settings, &permissions).await?;
    require_grant(&subjects, &permissions)?;

    let interrupts = Interrupts::default();
    let host = local::start(settings.provider(&package, runtime, PERMISSION_HINT)?, printer, &interrupts.stop).await?;
    settings.configure(&host, json!(permissions), printer).await?;
    let cleanup = host.with_call(local::call(printer, &interrupts.abort));

    let mut findings = Findings::new(printer);
    let mut ready = Vec::new();
    let selected: Vec<_> = subjects.iter().filter(|subject| subject.is_selected).collect();
    for &subject in &selected {
        let validated = async {
            let parents = parents::required_parents(subject, &subjects, &host)?;
            // Where possible, an invalid example is found before anything is created.
            if parents.is_empty() {
                subject.configurations(&subject.examples, &host, printer).await?;
            }
            Ok::<_, String>(parents)
        };
        match validated.await {
            Ok(parents) => ready.push((subject, parents)),
            Err(reason) => findings.fail(&subject.type_name, &reason),
        }
    }
    if !ready.is_empty() {
        let names: Vec<_> = ready.iter().map(|(subject, _)| subject.type_name.as_str()).collect();
        printer.text(&format!("Resources: {}", names.join(", ")));
        if !arguments.yes {
            confirm()?;
        }
    }

    let _listener = interrupts.listen(printer);
    let mut leftovers = Vec::new();
    for (subject, required) in ready.iter().take_while(|_| !interrupts.stop.is_cancelled()) {
        printer.heading(&format!("{} ({})", subject.type_name, subject.script.file));
        let (resource, resource_cleanup) = (subject.resource(&host)?, subject.resource(&cleanup)?);
        let mut parents = Parents::default();
        let prepared = async {
            for parent in required {
                (!interrupts.stop.is_cancelled()).then_some(())?;
                parents.create(parent, &host, &mut findings).await?;
            }
            let examples: Vec<_> = subject.examples.iter().map(|example| parents.resolve(example, &host)).collect();
            let configurations = subject.configurations(&examples, &host, printer).await;
            configurations.inspect_err(|reason| findings.fail(&subject.type_name, reason)).ok()
        };
        if let Some(configurations) = prepared.await {
            let reporter = report::Reporter::new(subject, &resource, &mut findings);
            let mut lifecycle = Lifecycle::new(&resource, reporter, &interrupts.stop);
            lifecycle.exercise(&configurations, !arguments.skip_import).await;
            leftovers.extend(lifecycle.clean_up(&resource_cleanup).await);
        }
        leftovers.extend(parents.clean_up(&cleanup, &mut findings).await);
    }
    if interrupts.stop.is_cancelled() {
        findings.fail("interrupted", "the check was interrupted");
    }
    if !leftovers.is_empty() {
        printer.blank();
        findings.fail("cleanup", "these objects may still exist; delete them manually:");
        leftovers.iter().for_each(|object| printer.note(object));
    }
    Ok(findings.print_summary(&format!("{} of {} resources passed", ready.len(), selected.len())))
}

/// Fails early if the scripts request permissions and the command line grants none.
fn require_grant(subjects: &[Subject], permissions: &PermissionFlags) -> Result<(), String> {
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
