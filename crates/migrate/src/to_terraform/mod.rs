//! Moves a Pulumi stack into a Terraform workspace.

mod code;
mod destination;
mod instances;
mod plan;
mod providers;
mod references;
mod rehearsal;

use self::plan::MigrationPlan;
use crate::console::Console;
use crate::hcl_generator::GeneratedCode;
use crate::partial::Exclusions;
use crate::pulumi::ResolvedStack;
use crate::rehearsal::{print_changes, rehearsal_error};
use crate::report::MigrationReport;
use crate::rollback::Rollback;
use crate::terraform::Workspace;
use crate::terraform::configuration::{Configuration, configuration_files};
use crate::terraform::scratch::ScratchBackend;
use crate::terraform::state::{parse_state, state_revision};
use crate::terraform::variables::VariableSources;
use crate::work_dir::{WorkDir, concurrent_change_error, private_temp_dir};
use crate::{Error, Host, Options, Result};

/// Moves resources from Pulumi to Terraform.
///
/// # Errors
/// A tool fails, or [`Options::write`] is set and the migration is not safe.
pub async fn to_terraform(host: &dyn Host, options: &Options) -> Result<()> {
    let mut console = Console::new();
    let mut exclusions = Exclusions::default();

    while let Err(error) = migrate(host, options, &exclusions, &mut console).await {
        exclusions.add(&error, options, &mut console)?;
    }
    Ok(())
}

async fn migrate(host: &dyn Host, options: &Options, exclusions: &Exclusions, console: &mut Console) -> Result<()> {
    let ResolvedStack { project, stack, deployment } = ResolvedStack::read(options).await?;
    if project.is_none() {
        let error = Error::new(format!("{} has no Pulumi project", options.pulumi_folder.display()));
        return Err(error.hint("specify the project's folder with --from"));
    }

    let Some(deployment) = deployment else {
        return Err(Error::new(format!("the stack {} does not exist", stack.name)).hint("specify one with --stack"));
    };
    stack.print(project.as_ref(), true, console);

    let workspace = Workspace::new(options)?;
    let configuration = Configuration::read(workspace.dir, options.flavor)?;
    let pulled = workspace.pull_state().await?;
    let state = parse_state(&pulled)?;
    workspace.print(console).await?;

    let mut report = MigrationReport::default();
    if !stack.environments.is_empty() {
        report.warn(
            "Terraform does not get the stack's ESC variables; set them yourself, or use `pulumi env run`".to_owned(),
        );
    }

    let mut plan = MigrationPlan::new(host, options, &deployment, &configuration, &state, &mut report, console).await?;
    plan.finish(exclusions, &deployment, &mut report);

    // `retainOnDelete` becomes `destroy = false` where that is supported, and `prevent_destroy` otherwise.
    let needs_retain = plan.resources.iter().any(|resource| resource.entry.retain_on_delete);
    let can_retain = needs_retain && workspace.supports_retain().await?;
    plan.add_to_report(can_retain, options, &configuration, &mut report);

    let code = code::generate(&plan, &configuration, &mut report, console);
    report.variables = code.variables.iter().filter(|variable| variable.is_new).map(ToString::to_string).collect();

    // Stop after the report if this is a dry run or there are no resources.
    if !report.print_summary(options, console)? {
        return Ok(());
    }

    // A new project stays after a failure, so that the user can correct its code. `--partial` generates it again.
    let mut rollback = Rollback::default();
    rollback.keep_changes = !options.partial && configuration_files(workspace.dir, options.flavor).is_empty();

    let dir = WorkDir::create(workspace.dir)?;
    if plan.resources.iter().any(|resource| !resource.is_moved || !resource.is_declared) {
        prepare_workspace(host, &workspace, &plan, &code, &dir, &mut rollback, console).await?;
    }

    // The environment cannot hold every value, so the variables are passed in a private file.
    let private_dir = private_temp_dir()?;
    let loaded = VariableSources::discover(&workspace)?.loaded;
    let file = private_dir.path().join("migrated.tfvars.json");
    if options.verify {
        let variables = code.to_tfvars(|name| loaded.contains(name));
        std::fs::write(&file, variables.to_string()).map_err(Error::io("write", &file))?;
    }

    let command = format!("{} plan", options.flavor.program());
    let flags = [format!("-var-file={}", file.display())];
    let mut changes = None;

    // Rehearse and write the new state. If an earlier run has moved every resource, only the plan remains.
    if plan.resources.iter().any(|resource| !resource.is_moved) {
        let new_state = instances::add_to_state(state, &plan, &configuration)?;
        let state = serde_json::to_string(&new_state).map_err(Error::new)?;
        let is_encrypted = configuration.has_encryption();

        if options.verify {
            console.print_step(&format!("Rehearsing `{command}` with a copy of the new state"));
            let rehearsed = match ScratchBackend::new(&workspace, &state, is_encrypted).await {
                Ok(scratch) => scratch.plan(&flags).await,
                Err(error) => Err(error),
            };
            if !options.overrides.accept_changes {
                let planned = rehearsed.as_ref().map_err(rehearsal_error)?;
                rehearsal::ensure_changes_expected(&command, planned, &plan, &stack, console).await?;
            }
            changes = Some(rehearsed);
        }

        write_state(&workspace, &dir, (&pulled, &state), is_encrypted, &mut rollback, console).await?;
    } else if options.verify {
        console.print_step(&format!("Running `{command}`"));
        changes = Some(Ok(workspace.plan(&flags, |command| command).await?));
    }
    rollback.keep_changes = true;

    exclusions.warn_if_declared(changes.as_ref(), console);
    print_changes(&command, changes, console);

    // List the variables that the user still has to set, including those that an earlier run generated.
    let declared = configuration.variable_names();
    let unset = code
        .variables
        .iter()
        .filter(|variable| variable.is_new || declared.contains(&variable.name))
        .filter(|variable| !loaded.contains(&variable.name));
    let title = "Every plan needs these variables. Copy their values from `pulumi stack export --show-secrets` now:";
    console.print_list(title, unset.map(ToString::to_string));

    // Pulumi refuses to remove a resource before its dependents.
    let urns = plan.resources.iter().rev().map(|resource| &resource.entry.urn);
    let title = "Pulumi still manages these resources. Once the plan is correct, delete them from the program and run:";
    console.print_list(title, urns.map(|urn| stack.format_command(["state", "delete", "--force", "--yes", urn])));
    Ok(())
}

/// Backs up the `old` state and replaces it with the `new` one.
async fn write_state(
    workspace: &Workspace<'_>,
    dir: &WorkDir,
    (old, new): (&str, &str),
    is_encrypted: bool,
    rollback: &mut Rollback,
    console: &mut Console,
) -> Result<()> {
    console.print_step("Writing the state");
    let current = workspace.pull_state().await?;
    let revision = state_revision(&current)?;
    if revision != state_revision(old)? {
        return Err(concurrent_change_error());
    }

    let backup = match revision {
        // The state was never written, so there is nothing to back up.
        None => String::new(),
        Some(_) if is_encrypted => {
            // The pulled state is plaintext, so encrypt it again through a scratch backend.
            let scratch = ScratchBackend::new(workspace, &current, true).await?;
            let stored = std::fs::read_to_string(&scratch.state).map_err(Error::io("read", &scratch.state))?;
            let path = dir.write_backup(&stored)?;
            format!(" The previous one is in {}, with the same encryption.", path.display())
        }
        Some(_) => {
            let path = dir.write_backup(&current)?;
            format!(" The previous one is in {}, with its secrets in plaintext.", path.display())
        }
    };

    // Terraform would destroy resources without code, so the code is only removed if the state is known to be
    // unchanged.
    let is_new_project = std::mem::replace(&mut rollback.keep_changes, true);
    if let Err(error) = workspace.push_state(new).await {
        if workspace.pull_state().await.and_then(|state| state_revision(&state)) == Ok(revision) {
            rollback.keep_changes = is_new_project;
        }
        return Err(error);
    }

    console.print(&format!("\nWrote the Terraform state.{backup}"));
    Ok(())
}

/// Writes the generated code and installs the providers.
async fn prepare_workspace(
    host: &dyn Host,
    workspace: &Workspace<'_>,
    plan: &MigrationPlan<'_>,
    code: &GeneratedCode,
    dir: &WorkDir,
    rollback: &mut Rollback,
    console: &mut Console,
) -> Result<()> {
    // `init` may change the lock file.
    rollback.track(&workspace.dir.join(".terraform.lock.hcl"))?;

    for package in &plan.providers.packages {
        if let Some(scripts) = &package.scripts_to_install {
            console.print_step(&format!("Installing the package {}", package.local_name));
            host.install_scripts(scripts, workspace.dir).await?;
        }
    }

    let files = workspace.write_code("migrated", code, console).await?;
    if !rollback.keep_changes {
        // A rollback removes the generated files, so keep copies for the user to inspect.
        for file in &files {
            rollback.track_created(file);

            let copy = dir.path(&file.file_name().unwrap_or_default().to_string_lossy());
            std::fs::copy(file, &copy).map_err(Error::io("write", &copy))?;
            console.print_step(&format!("If the migration fails, this code remains only in {}", copy.display()));
        }
    }

    console.print_step(&format!("Running `{} init`", workspace.flavor.program()));
    workspace
        .init()
        .await
        .map_err(|error| error.hint("no state was written. Fix the error, then run this command again"))
}
