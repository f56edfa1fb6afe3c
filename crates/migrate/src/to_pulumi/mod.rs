//! Moves a Terraform workspace into a Pulumi stack.

mod arguments;
mod config_inputs;
mod confirmation;
mod data_sources;
mod declarations;
mod defaults;
mod dependencies;
mod depends_on;
mod destination;
mod dropped;
mod entries;
mod existing_program;
mod expressions;
mod frozen_uses;
mod identifiers;
mod imported;
mod inputs;
mod matching;
mod null_arguments;
mod outputs;
mod packages;
mod plan;
mod private_files;
mod program;
mod references;
mod rehearsal;
mod released_keys;
mod sensitive_uses;
pub(crate) mod settings;
mod setup;
mod source;
mod stack_config;
mod summary;
mod variables;

use std::collections::HashSet;

use denobridge_hosts::pulumi_state::Deployment;

use self::entries::EntryBuilder;
pub(crate) use self::imported::{ImportedResources, write_imported};
use self::plan::MigrationPlan;
use self::program::ProgramSource;
use self::rehearsal::{Baseline, Rehearsal};
use self::setup::ProjectSetup;
use self::source::SourceWorkspace;
use crate::console::Console;
use crate::partial::Exclusions;
use crate::program::Language;
use crate::pulumi::ResolvedStack;
use crate::pulumi::project::Project;
use crate::rehearsal::{PlannedChange, print_changes, rehearsal_error};
use crate::report::MigrationReport;
use crate::rollback::Rollback;
use crate::terraform::Workspace;
use crate::terraform::state::parse_state;
use crate::work_dir::{WorkDir, concurrent_change_error};
use crate::{Error, Host, Options, Result};

/// Moves resources from Terraform to Pulumi. A new project is generated in `language`.
///
/// # Errors
/// A tool fails, or [`Options::write`] is set and the migration is not safe.
pub async fn to_pulumi(host: &dyn Host, options: &Options, language: &str) -> Result<()> {
    let mut console = Console::new();
    let mut exclusions = Exclusions::default();

    // With `--partial`, retry without the resources that failed. `add` returns the error if a retry cannot help.
    while let Err(error) = migrate(host, options, language, &exclusions, &mut console).await {
        exclusions.add(&error, options, &mut console)?;

        // The failed attempt has registered all encrypted keys, whose text is not secret everywhere.
        console = Console::new();
    }
    Ok(())
}

async fn migrate(
    host: &dyn Host,
    options: &Options,
    language: &str,
    exclusions: &Exclusions,
    console: &mut Console,
) -> Result<()> {
    let workspace = Workspace::new(options)?;
    if !workspace.dir.is_dir() {
        return Err(Error::new(format!("the folder {} does not exist", workspace.dir.display())));
    }

    let state = parse_state(&workspace.pull_state().await?)?;
    workspace.print(console).await?;

    let ResolvedStack { project, ref stack, deployment: existing } =
        ResolvedStack::read_and_print(options, console).await?;
    // The runtime of an existing project takes precedence over the requested language.
    let language = &Language::from_name(project.as_ref().map_or(language, Project::runtime));

    let mut source = SourceWorkspace::read(host, options, &state, project.as_ref(), exclusions).await?;
    let mut report = MigrationReport::default();
    let mut plan = MigrationPlan::new(&source, existing.as_ref(), &mut report, console).await?;
    dropped::report_losses(&plan, &source.configuration, &mut report);
    if !options.overrides.readable.is_empty() {
        source.conceal(sensitive_uses::find_variables(&plan, &source))?;
    }
    if options.write && options.verify {
        defaults::omit_default_inputs(&mut plan, &source, console).await;
    }

    // `--partial` may replace the unedited program of an unfinished attempt, as long as the stack is still empty.
    let is_empty = existing.as_ref().is_none_or(|stack| stack.resources.is_empty());
    let has_draft = language.program_file().is_some_and(|file| WorkDir::is_draft(&options.pulumi_folder, file));
    let code = ProgramSource {
        replaces_draft: options.partial && is_empty && has_draft,
        tracer: source.tracer(),
        addresses: &source.addresses,
        evaluation: &source.evaluation,
        released_evaluation: source.released_evaluation.as_ref(),
        root: &options.terraform_folder,
        project: &options.pulumi_folder,
    };
    let generated = &program::generate(&mut plan, code, language, &mut report);
    for resource in &mut plan.resources {
        resource.store_sensitive_paths()?;
    }
    summary::complete_report(&mut report, &source, generated, language);
    if let Some(section) = summary::frozen_outputs(generated) {
        console.print(&format!("{section}\n"));
    }

    // Stop after the report if this is a dry run or there are no resources.
    if !report.print_summary(options, console)? {
        return Ok(());
    }

    // If an earlier run has moved every resource, there is no state to write and only the preview remains.
    let changes = if plan.new_resources().next().is_some() {
        host.require_plugin()?;
        let dir = &WorkDir::create(&options.pulumi_folder)?;
        let plugins = &plan.packages.plugins()?;
        let summary = summary::render(&mut report, generated, &stack.name, console);
        let setup =
            ProjectSetup { options, stack, dir, plan: &plan, plugins, generated, language, summary: Some(&summary) };
        write_stack(&setup, existing, Baseline::Plan(&workspace), options.overrides.accept_changes, console).await?
    } else if options.verify {
        console.print_step("Running `pulumi preview`");
        let steps = stack.preview(false).await?;
        Some(Ok(steps.iter().filter_map(PlannedChange::from_step).collect()))
    } else {
        None
    };

    exclusions.warn_if_declared(changes.as_ref(), console);
    print_changes("pulumi preview", changes, console);

    let title = "Terraform still manages these resources. Once the preview is correct, delete their blocks and run:";
    console.print_list(title, workspace.removal_commands(&moved_addresses(&source, &plan)).await?);

    let title = "These resources did not move. Keep their blocks and modules, or Terraform will destroy them:";
    console.print_list(title, report.blocked.iter().map(|(address, _)| address));
    Ok(())
}

/// Adds the new resources to the stack's state. Returns the result of the rehearsal, if there was one.
async fn write_stack(
    setup: &ProjectSetup<'_>,
    existing: Option<Deployment>,
    baseline: Baseline<'_>,
    accepts_changes: bool,
    console: &mut Console,
) -> Result<Option<Result<Vec<PlannedChange>>>> {
    let ProjectSetup { options, stack, plan, plugins, .. } = setup;
    let mut rollback = Rollback::default();
    let (project, is_new) = setup.ensure_project(&mut rollback, console).await?;

    // No migration has finished for a draft, so any other resources in its stack belong to another project.
    let is_draft = setup.language.program_file().is_some_and(|file| WorkDir::is_draft(&options.pulumi_folder, file));
    let is_foreign = |deployment: &Deployment| {
        let has_objects = deployment.resources.iter().any(|entry| entry.custom && entry.provided_package().is_none());
        is_draft && has_objects && !plan.resources.iter().any(|resource| resource.is_moved)
    };

    let deployment = match existing.filter(|deployment| !is_foreign(deployment)) {
        Some(deployment) => deployment,
        None => setup.create_empty_stack(console).await?,
    };
    let mut deployment = stack.ensure_secrets_provider(deployment).await?;
    let settings = &setup.apply_configuration(&project, &deployment, baseline, &mut rollback, console).await?;

    let mut builder = EntryBuilder {
        plan,
        plugins,
        dir: &options.pulumi_folder,
        project: &project.name,
        stack: stack.short_name(),
        settings,
        variables: &setup.generated.variables,
        exports_outputs: is_new || is_draft,
        declared: Vec::new(),
    };

    // An existing program must already declare the resources. If it does not, stop and provide the code to merge.
    let mut initial_steps = Vec::new();
    if options.verify && !is_new {
        console.print_step("Running `pulumi preview` to find the resources in the program");
        let hint = "no state was written. Fix the program or its configuration, then run this command again";
        initial_steps = stack.preview(false).await.map_err(|error| Error::new(error).hint(hint))?;

        let undeclared = builder.apply_preview(&initial_steps);
        if !undeclared.is_empty() {
            return Err(setup.write_code_to_merge(&project, &undeclared, baseline).await?);
        }
    }

    let mut entries = builder.build(&deployment)?;
    // With missing or conflicting settings, a default provider could use the wrong server, account or region.
    if !entries.unmatched.is_empty() && !accepts_changes {
        return Err(setup.settings_mismatch_error(&entries.unmatched));
    }

    let mut changes = None;
    if options.verify {
        console.print_step("Rehearsing `pulumi preview` with a copy of the new state");
        let rehearsal = Rehearsal { plan, stack, project: &project.name, placed: &entries };
        let steps = rehearsal.preview(deployment.clone(), settings, &initial_steps).await;
        let rehearsed = steps.as_ref().map(|steps| rehearsal.changes(steps)).map_err(Error::clone);
        if !accepts_changes {
            rehearsal.ensure_changes_expected(rehearsed.as_ref().map_err(rehearsal_error)?, baseline, console).await?;
        }

        // Only a preview can supply the inputs of an explicit provider, which depend on the language.
        if let Ok(steps) = steps
            && builder.apply_preview(&steps).is_empty()
        {
            entries = builder.build(&deployment)?;
        }
        changes = Some(rehearsed);
    }
    console.print_list("Warnings:", &entries.warnings);

    // Back up the stack, and check that it has not changed since it was read.
    console.print_step("Writing the state");
    let backup = stack.export_encrypted().await?;
    if !stack.export().await?.is_some_and(|current| current.has_same_state(&deployment)) {
        return Err(concurrent_change_error());
    }
    let backup = setup.dir.write_backup(&backup)?;

    entries.add_to(&mut deployment)?;
    setup.import_state(&deployment, rollback).await?;

    console.print(&format!("\nWrote the stack {}. Its previous state is in {}.", stack.name, backup.display()));
    if setup.summary.is_some() {
        console
            .print(&format!("Saved the summary in {}.", options.pulumi_folder.join(summary::SUMMARY_FILE).display()));
    }
    Ok(changes)
}

/// Returns the addresses that moved: a whole resource if all of its instances moved, and otherwise each moved instance.
fn moved_addresses(source: &SourceWorkspace<'_>, plan: &MigrationPlan) -> Vec<String> {
    let moved: HashSet<_> = plan.selected_resources().map(|resource| &resource.address).collect();
    let staying: HashSet<_> = source
        .addresses
        .iter()
        .filter(|address| !moved.contains(address))
        .map(|address| address.resource_address())
        .collect();

    let mut seen = HashSet::new();
    let mut addresses = Vec::new();
    for resource in plan.selected_resources() {
        let mut address = resource.address.resource_address();
        if staying.contains(&address) {
            address = resource.address.to_string();
        }

        if seen.insert(address.clone()) {
            addresses.push(address);
        }
    }
    addresses
}
