//! `denobridge check`: takes the resources of a typed package through their lifecycle against the real service.

mod args;
mod earlier;
mod permission_hint;
mod target;
mod terminal;
mod used_permissions;

use std::collections::BTreeSet;
use std::io::IsTerminal;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use denobridge_check::{
    Checker, Environment, Finding, Hosts, Options, Questions, ResourceReport, Status, required_settings,
};
use denobridge_core::hinted::Hinted;
use denobridge_deno::dev_tools::DevTools;
use denobridge_script_provider::generic::{GenericOptions, Runtime};
use serde_json::json;

use self::earlier::{Changes, EarlierVersion};
use self::target::Selection;
use self::terminal::Terminal;
use super::local::SetupError;
use super::local::interrupt::InterruptHandler;
use super::local::package::ProviderSettings;
use super::local::permission_list::{self, UsedPermissions};
use super::local::permissions::PermissionFlags;
use super::local::printer::{Printer, Verbosity};
use super::local::style::Style;

pub(super) use args::CheckArgs;

/// The results of a run, which may be partial.
#[derive(Default)]
struct CheckResults {
    reports: Vec<ResourceReport>,
    /// The result of `--list-permissions`.
    permissions: Option<UsedPermissions>,
    /// The changes since the version of `--from`.
    changes: Option<Changes>,
    /// The findings of `--from` that belong to no resource.
    findings: Vec<Finding>,
}

/// Runs the command. Exits with 1 if any finding is an error.
pub(super) async fn run(arguments: &CheckArgs) -> ExitCode {
    let verbosity = if arguments.verbose { Verbosity::Script } else { Verbosity::Results };
    // With `--json`, stdout is reserved for the report.
    let printer = if arguments.json {
        Printer::new(Box::new(std::io::stderr()), Style::PLAIN, verbosity)
    } else {
        Printer::new(Box::new(std::io::stdout()), Style::for_stdout(), verbosity)
    };
    let printer = Arc::new(printer);

    denobridge_deno::imports::preserve_lock_files();
    super::library_copy::warn_about_edits(&arguments.package);

    let recorder = arguments.list_permissions.then(|| permission_list::new_recorder(&arguments.allow));
    let runtime = Runtime::with_dev_tools(DevTools { recorder, inspector: None });
    let mut results = CheckResults::default();
    let outcome = check(arguments, &printer, &runtime, &mut results).await;
    runtime.shutdown().await;

    // `Ok(false)` means that the checks ran and failed, whereas `Err` means that the setup failed.
    let has_passed = matches!(outcome, Ok(true));
    if let Err(error) = &outcome {
        error.print(&printer);
    }
    if arguments.json {
        let error = outcome.err().map(|error| printer.redact(&error.to_string()));
        let mut document = json!({ "passed": has_passed, "error": error, "resources": results.reports });
        if let Some(permissions) = results.permissions {
            document["permissions"] = json!(permissions);
        }
        if let Some(changes) = results.changes {
            document["changes"] = json!(changes);
            document["findings"] = json!(results.findings);
        }
        println!("{document:#}");
    }

    if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

async fn check(
    arguments: &CheckArgs,
    printer: &Arc<Printer>,
    runtime: &Runtime,
    results: &mut CheckResults,
) -> Result<bool, SetupError> {
    printer.print_line("denobridge check creates, updates and deletes real objects.");

    let settings = ProviderSettings::parse(
        arguments.config.as_deref(),
        arguments.sensitive_config.as_deref(),
        arguments.deno.as_deref(),
    )?;

    let recorder = runtime.dev_tools().recorder.as_deref();
    if recorder.is_some() {
        permission_list::ensure_supported(&settings).await?;
        printer.print_line("The scripts run with all permissions, including those that the package does not request.");
    }

    let permissions = PermissionFlags::parse(arguments.allows_requested(), &arguments.allow, &arguments.deny)?;
    let selection = target::load(arguments, &settings, &permissions).await?;
    let interrupts = InterruptHandler::default();
    let terminal = Terminal { printer, runtime, settings, permissions, interrupts, skipped: std::rc::Rc::default() };
    if let Some(from) = &arguments.from {
        let interrupts = terminal.interrupts.clone();
        let outcome =
            interrupts.cancel_setup(Box::pin(check_upgrade(arguments, from, terminal, selection, results))).await;
        return outcome.ok_or_else(|| Hinted::new("interrupted; nothing was created"))?;
    }

    let selection = selection.narrow(arguments, &[])?;
    if selection.selected.is_empty() {
        // Building the provider validates the schemas.
        let options = GenericOptions { runtime: runtime.clone(), deno: None };
        denobridge_script_package::provider(&selection.package, options).map_err(|error| error.to_string())?;

        printer.success("the schemas are valid, and there are no resources to check");
        printer.note("run other scripts with `denobridge try`");
        return Ok(true);
    }
    ensure_permissions_granted(&selection, &terminal.permissions)?;

    let hosts = terminal.start_hosts(&selection.package, &terminal.settings, printer).await?;
    let checker = new_checker(arguments, &terminal, &hosts, &selection);
    let has_passed = check_resources(arguments, &terminal, checker, &selection.selected, &mut results.reports).await?;

    if let Some(recorder) = recorder {
        // Scripts may use permissions while they shut down.
        runtime.shutdown().await;
        results.permissions = Some(used_permissions::report(&terminal, recorder, &selection.package, has_passed));
    }
    Ok(has_passed)
}

/// Checks the upgrade from the version `from` to `next`.
async fn check_upgrade(
    arguments: &CheckArgs,
    from: &str,
    terminal: Terminal<'_>,
    next: Selection,
    results: &mut CheckResults,
) -> Result<bool, SetupError> {
    let printer = terminal.printer;
    let version = EarlierVersion::locate(from, &next.root).await?;
    let earlier = version.load(&next, arguments, &terminal.settings, &terminal.permissions).await;
    let earlier = earlier.map_err(|error| with_revision_hint(error, from, &next.root))?;

    let changes = Changes::between(&earlier.package, &next.package).await?;
    changes.print(printer);
    results.changes = Some(changes);

    results.findings = required_settings(&earlier.package, &next.package, &terminal);
    terminal.print_findings(&results.findings);

    if earlier.selected.is_empty() {
        printer.success("the earlier version has no resources to upgrade");
        return Ok(true);
    }
    ensure_permissions_granted(&earlier, &terminal.permissions)?;
    ensure_permissions_granted(&next, &terminal.permissions)?;

    let terminal_for = |package, other| Terminal {
        settings: earlier::settings_for(package, other, &terminal.settings),
        ..terminal.clone()
    };
    let next_terminal = terminal_for(&next.package, &earlier.package);
    let earlier_terminal = terminal_for(&earlier.package, &next.package);

    let next_hosts = next_terminal.start_hosts(&next.package, &next_terminal.settings, printer).await?;
    let earlier_hosts = earlier_terminal.start_earlier_hosts(&earlier.package).await?;

    let next_checker = new_checker(arguments, &next_terminal, &next_hosts, &next);
    let checker =
        Checker { next: Some(&next_checker), ..new_checker(arguments, &earlier_terminal, &earlier_hosts, &earlier) };
    check_resources(arguments, &earlier_terminal, checker, &earlier.selected, &mut results.reports).await
}

/// Replaces Deno's advice to run `deno install`, which cannot help in the temporary copy of a Git revision.
fn with_revision_hint(error: Hinted, from: &str, root: &Path) -> Hinted {
    let root = std::path::absolute(root).unwrap_or_default();
    let has_node_modules = root.ancestors().any(|folder| folder.join("node_modules").is_dir());
    if Path::new(from).exists() || !has_node_modules || !error.to_string().contains("deno install") {
        return error;
    }

    let hint = "a Git revision lacks an ignored `node_modules`. Check out the revision with `git worktree add`, \
                install its dependencies there, and pass that folder to --from";
    Hinted::new(Hinted::from_rendered(&error.message).message).or_hint(hint).indented()
}

fn new_checker<'e>(
    arguments: &CheckArgs,
    terminal: &'e Terminal<'_>,
    hosts: &'e Hosts,
    selection: &Selection,
) -> Checker<'e> {
    let options = Options {
        is_probing: arguments.probe,
        stores_fixes: arguments.fix,
        skips_import: arguments.skip_import,
        is_named: selection.is_named,
    };

    let mut targets = selection.targets.clone();
    for target in &mut targets {
        target.is_in_upgrade = arguments.from.is_some();
    }
    Checker { environment: terminal, host: &hosts.main, targets, options, next: None }
}

/// Checks the resources at the indexes `selected`. Returns `true` if they all passed.
async fn check_resources(
    arguments: &CheckArgs,
    terminal: &Terminal<'_>,
    mut checker: Checker<'_>,
    selected: &[usize],
    reports: &mut Vec<ResourceReport>,
) -> Result<bool, SetupError> {
    let Terminal { printer, runtime, .. } = terminal;

    // Prepare every resource before asking for confirmation. One that cannot be checked is reported right away.
    let mut ready = Vec::new();
    let mut questions = Questions::default();
    for &index in selected {
        match checker.prepare(index).await {
            Ok(parent_count) => ready.push((parent_count, index)),
            Err(report) => {
                if !checker.collect_questions(index, &mut questions) {
                    terminal.print_findings(&report.findings);
                }
                reports.push(report);
            }
        }
    }
    terminal.print_findings(&questions.into_findings(terminal));

    // Check parent resources first, so that the fixes found for a parent apply when its children are checked.
    ready.sort_unstable();

    if !ready.is_empty() {
        let names: Vec<_> = ready.iter().map(|&(_, index)| checker.targets[index].type_name.as_str()).collect();
        printer.print_line(&format!("Resources: {}", names.join(", ")));
        if !arguments.yes {
            confirm().await?;
        }
    }

    // Real objects are created from here on, so handle Ctrl-C instead of exiting without cleanup.
    let _listener = terminal.interrupts.listen(printer, runtime);
    for (_, index) in ready {
        if terminal.is_interrupted() {
            break;
        }

        let target = &checker.targets[index];
        printer.heading(&format!("{} ({})", target.type_name, target.script.file));

        let report = checker.check(index).await;
        terminal.print_findings(&report.findings);
        reports.push(report);
    }

    // Skipping a singleton that the user has not named is the normal result, except for an upgrade.
    let is_all_skipped = reports.iter().all(|report| report.status == Status::Skipped);
    let is_blocked = reports.iter().any(ResourceReport::is_blocked);
    if is_all_skipped && (is_blocked || checker.next.is_some()) && !terminal.is_interrupted() {
        let hint = if is_blocked {
            "if a check left the existing objects, remove them from the server; otherwise use other values in the examples"
        } else {
            "name a singleton with --resource"
        };

        terminal.print_retained(reports);
        printer.blank_line();
        return Err(Hinted::new("nothing was tested, because every resource was skipped")
            .or_hint(hint)
            .indented()
            .into());
    }
    Ok(terminal.print_summary(reports))
}

/// Fails early if the scripts request permissions and the command line grants none.
fn ensure_permissions_granted(selection: &Selection, permissions: &PermissionFlags) -> Result<(), Hinted> {
    let requested: BTreeSet<_> =
        selection.selected_targets().flat_map(|target| &target.script.asks).map(String::as_str).collect();
    if requested.is_empty() || !permissions.grants_nothing() {
        return Ok(());
    }

    let message =
        format!("the package requests permissions that are not granted: {}", Vec::from_iter(requested).join(", "));
    Err(Hinted::new(message).or_hint("grant all of them with --allow-requested, or some with --allow LIST").indented())
}

async fn confirm() -> Result<(), Hinted> {
    if !std::io::stdin().is_terminal() {
        let message = "cannot ask for confirmation without a terminal; nothing was created";
        return Err(Hinted::new(message).or_hint("pass --yes").indented());
    }

    eprint!("Create real objects? [y/N] ");

    // Read on a detached thread, so that a signal can cancel the wait.
    let (sender, receiver) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || sender.send(std::io::stdin().lines().next()));
    let reply = receiver.await.ok().flatten().transpose();
    let reply = reply.map_err(|error| format!("failed to read the confirmation: {error}"))?.unwrap_or_default();

    match reply.trim().to_lowercase().as_str() {
        "y" | "yes" => Ok(()),
        _ => Err(Hinted::new("cancelled; nothing was created")),
    }
}
